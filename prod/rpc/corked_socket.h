// CorkedSocket: makes the kernel hold back what gRPC writes to an accepted connection.
//
// gRPC 1.51 answers every message of a stream with an HTTP/2 window update. That doubles the
// packets between nodes and wakes the sender for nothing. The receiver of a peer stream sends only
// such frames, and the sender's window is megabytes wide, so they can wait.
//
// If the socket cannot be found, nothing is held back. The connection must outlive the object.
#pragma once

#include <cstdint>
#include <string>

namespace graphdb::prod {

class CorkedSocket {
 public:
  // `peer` is the remote address as gRPC names it, such as "ipv4:10.0.0.1:50000".
  CorkedSocket(const std::string& peer, int local_port);
  ~CorkedSocket();
  CorkedSocket(const CorkedSocket&) = delete;
  CorkedSocket& operator=(const CorkedSocket&) = delete;

  // Sends what is held if much has arrived since the last time, and returns whether it did. The
  // kernel sends it in any case after 200 ms.
  bool FlushIfBusy();

 private:
  const int descriptor_;
  uint64_t received_at_flush_ = 0;
};

}  // namespace graphdb::prod
