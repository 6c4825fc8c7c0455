// CorkedSocket: makes the kernel hold back what gRPC writes to an accepted connection.
//
// gRPC 1.51 answers every message of a stream with an HTTP/2 window update. That doubles the
// packets between nodes and wakes the sender for nothing. The receiver of a peer stream sends only
// such frames, and the sender's window is megabytes wide, so they can wait until the next Flush.
//
// If the socket cannot be found, nothing is held back. The connection must outlive the object.
#pragma once

#include <string>

namespace graphdb::prod {

class CorkedSocket {
 public:
  // `peer` is the remote address as gRPC names it, such as "ipv4:10.0.0.1:50000".
  CorkedSocket(const std::string& peer, int local_port);
  ~CorkedSocket();
  CorkedSocket(const CorkedSocket&) = delete;
  CorkedSocket& operator=(const CorkedSocket&) = delete;

  // Sends what is held. The kernel also does that after 200 ms.
  void Flush() const;

 private:
  const int descriptor_;
};

}  // namespace graphdb::prod
