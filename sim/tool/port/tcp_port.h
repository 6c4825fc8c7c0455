// TcpPort: the real sockets of `graphdb-sim serve`. It turns what happens on them into inputs of
// the run, and knows nothing of Bolt.
//
// Invariant: sockets are touched only inside Listen and Poll, so the simulated world may call Write
// and Close.
//
// One thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "sim/serve/input.h"

namespace graphdb::sim {

class TcpPort {
 public:
  static constexpr size_t kConnectionsMax = 1000;
  // A client that leaves more than this unread is disconnected.
  static constexpr size_t kUnwrittenBytesMax = 256u << 20;

  // `address` is HOST:PORT, or a port on loopback. Port 0 means any free one.
  static absl::StatusOr<std::unique_ptr<TcpPort>> Listen(const std::string& address);
  virtual ~TcpPort() = default;

  virtual std::string address() const = 0;
  virtual bool is_loopback() const = 0;
  virtual std::vector<uint64_t> connections() const = 0;

  // Waits at most `wait` for something to happen. A connection that `is_full` is not read.
  virtual std::vector<ServeInput> Poll(Duration wait,
                                       absl::FunctionRef<bool(uint64_t)> is_full) = 0;
  // These two ignore a connection that has gone.
  virtual void Write(uint64_t connection, const std::string& bytes) = 0;
  virtual void Close(uint64_t connection) = 0;  // after what has been written
};

}  // namespace graphdb::sim
