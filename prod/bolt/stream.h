// Stream: the bytes of one Bolt client, from a socket or from a WebSocket on top of it.
//
// At most one read and one write are in progress at a time. A callback never runs inside the call
// that was given it, and it must keep the stream and the buffer alive.
//
// The network thread only.
#pragma once

#include <boost/asio/buffer.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>

#include "absl/functional/any_invocable.h"

namespace graphdb::bolt {

namespace asio = boost::asio;
using ErrorCode = boost::system::error_code;

class Stream {
 public:
  using Done = absl::AnyInvocable<void(ErrorCode, size_t bytes)>;

  virtual ~Stream() = default;
  virtual void ReadSome(asio::mutable_buffer buffer, Done done) = 0;
  virtual void WriteAll(asio::const_buffer buffer, Done done) = 0;
};

}  // namespace graphdb::bolt
