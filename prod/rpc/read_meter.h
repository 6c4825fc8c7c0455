// ReadMeter: limits how many bytes gRPC may read from one accepted socket.
//
// gRPC 1.51 buffers a whole message or header block before it applies a size limit, and it has no
// hook for its reads. This file therefore defines recvmsg, the only call by which gRPC reads.
// Waking a paused reader needs Linux 4.18. Other sockets of the process are not affected.
//
// Polling TCP_INFO would notice an excess only after gRPC has read it. A relay in front of gRPC
// would copy every byte, and hide the client's address.
//
// Invariants:
//   1. No byte is read beyond the credit. The sender is then held back by TCP.
//   2. `on_spent` is called once each time that more input waits, no credit is left, and gRPC has
//      parsed what it has read.
//
// Thread-safe, except for `notes`.
#pragma once

#include <sys/socket.h>
#include <sys/types.h>

#include <any>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

namespace graphdb::prod {

// Tells a socket from a later one with the same descriptor. Returns 0 for anything else.
ino_t SocketInode(int descriptor);

class ReadMeter {
 public:
  // The first credit. It is small, because every 14 bytes can make gRPC create a call.
  static constexpr size_t kStepBytes = 8u << 10;

  // Runs inside gRPC's read, on any thread, so it may only post an event.
  using OnSpent = std::function<void(std::shared_ptr<ReadMeter>)>;

  // Call this before gRPC gets the socket.
  static void Attach(int descriptor, int local_port, OnSpent on_spent);
  // `peer` is as ServerContext::peer returns it. Returns null if the meter has been removed.
  static std::shared_ptr<ReadMeter> Find(int local_port, const std::string& peer);
  // Does the work of recvmsg.
  static ssize_t Receive(int descriptor, msghdr* message, int flags);

  uint64_t bytes_read() const;
  // Whether a read is waiting for Grant.
  bool spent() const;
  void Grant(size_t bytes);
  // Ends the limit for good.
  void Remove();
  // Makes gRPC see the end of the input, upon which it closes the connection.
  void Close();

  // State that the owner of the port keeps for the connection. It may be destroyed on any thread.
  std::any& notes() { return notes_; }

 private:
  ReadMeter(int descriptor, std::string key, OnSpent on_spent);

  ssize_t ReceiveWithin(size_t credit, msghdr* message);
  bool OwnsDescriptor() const;
  // These two require the lock of the table of meters, which also guards the fields below.
  void Unlist();
  void Resume();

  const int descriptor_;
  const ino_t inode_;
  const std::string key_;
  const OnSpent on_spent_;
  uint64_t bytes_read_ = 0;
  uint64_t bytes_granted_ = kStepBytes;
  bool unparsed_ = false;  // gRPC may not have parsed the last bytes yet
  bool spent_ = false;
  bool closed_ = false;
  std::any notes_;
};

}  // namespace graphdb::prod
