#include "prod/rpc/read_meter.h"

#include <netdb.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "prod/rpc/grpc_version.h"

namespace graphdb::prod {
namespace {

// gRPC does not report closed sockets, so a meter stays until its descriptor is used again.
struct MeterTable {
  std::mutex mutex;
  std::map<int, std::shared_ptr<ReadMeter>> by_descriptor;
  std::map<std::string, std::shared_ptr<ReadMeter>> by_key;
};

// It is never destroyed, because gRPC's threads may read while the process exits.
MeterTable& Meters() {
  static auto* const table = new MeterTable;
  return *table;
}

// gRPC and getnameinfo write the zone of an IPv6 address differently, so it is left out.
std::string MeterKey(int local_port, absl::string_view host, absl::string_view port) {
  host = absl::StripPrefix(host.substr(0, host.find('%')), "::ffff:");
  return absl::StrCat(local_port, " ", host, " ", port);
}

std::string MeterKeyOfSocket(int descriptor, int local_port) {
  sockaddr_storage storage{};
  socklen_t bytes = sizeof(storage);
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  char host[NI_MAXHOST] = "";
  char port[NI_MAXSERV] = "";
  if (getpeername(descriptor, address, &bytes) == 0) {
    (void)getnameinfo(address, bytes, host, sizeof(host), port, sizeof(port),
                      NI_NUMERICHOST | NI_NUMERICSERV);
  }
  return MeterKey(local_port, host, port);
}

ssize_t ReceiveFromKernel(int descriptor, msghdr* message, int flags) {
  return syscall(SYS_recvmsg, descriptor, message, flags);
}

// gRPC polls for edges. Setting SO_RCVLOWAT, here to its default, makes Linux report unread input
// as a new edge.
void SignalUnreadInput(int descriptor) {
  const int bytes = 1;
  (void)setsockopt(descriptor, SOL_SOCKET, SO_RCVLOWAT, &bytes, sizeof(bytes));
}

}  // namespace

ino_t SocketInode(int descriptor) {
  struct stat info{};
  return fstat(descriptor, &info) == 0 && S_ISSOCK(info.st_mode) ? info.st_ino : 0;
}

ReadMeter::ReadMeter(int descriptor, std::string key, OnSpent on_spent)
    : descriptor_(descriptor),
      inode_(SocketInode(descriptor)),
      key_(std::move(key)),
      on_spent_(std::move(on_spent)) {}

void ReadMeter::Attach(int descriptor, int local_port, OnSpent on_spent) {
  const std::shared_ptr<ReadMeter> meter(
      new ReadMeter(descriptor, MeterKeyOfSocket(descriptor, local_port), std::move(on_spent)));
  MeterTable& table = Meters();
  const std::lock_guard<std::mutex> lock(table.mutex);
  const auto old = std::exchange(table.by_descriptor[descriptor], meter);
  if (old != nullptr) old->Unlist();
  table.by_key[meter->key_] = meter;
}

std::shared_ptr<ReadMeter> ReadMeter::Find(int local_port, const std::string& peer) {
  const std::string address =
      absl::StrReplaceAll(peer, {{"ipv4:", ""}, {"ipv6:", ""}, {"%5B", ""}, {"%5D", ""}});
  const size_t colon = address.rfind(':');
  const std::string key = MeterKey(local_port, address.substr(0, colon), address.substr(colon + 1));
  MeterTable& table = Meters();
  const std::lock_guard<std::mutex> lock(table.mutex);
  const auto found = table.by_key.find(key);
  return found == table.by_key.end() ? nullptr : found->second;
}

ssize_t ReadMeter::Receive(int descriptor, msghdr* message, int flags) {
  MeterTable& table = Meters();
  std::unique_lock<std::mutex> lock(table.mutex);
  const auto found = table.by_descriptor.find(descriptor);
  std::shared_ptr<ReadMeter> meter =
      flags != 0 || found == table.by_descriptor.end() ? nullptr : found->second;
  const uint64_t credit = meter == nullptr ? 0 : meter->bytes_granted_ - meter->bytes_read_;
  if (meter != nullptr && credit == 0 && !meter->OwnsDescriptor()) {
    std::exchange(meter, nullptr)->Unlist();
  }
  if (meter == nullptr || credit > 0) {
    lock.unlock();
    return meter == nullptr ? ReceiveFromKernel(descriptor, message, flags)
                            : meter->ReceiveWithin(credit, message);
  }
  if (meter->closed_) return 0;
  // gRPC reads until it is refused, and only then parses. Its next read shows that it has done so.
  if (std::exchange(meter->unparsed_, false)) {
    SignalUnreadInput(descriptor);
    errno = EAGAIN;
    return -1;
  }
  const bool reported = std::exchange(meter->spent_, true);
  lock.unlock();
  if (!reported) meter->on_spent_(meter);
  errno = EAGAIN;
  return -1;
}

ssize_t ReadMeter::ReceiveWithin(size_t credit, msghdr* message) {
  std::vector<iovec> buffers;
  for (size_t i = 0; i < message->msg_iovlen && credit > 0; ++i) {
    buffers.push_back(
        {message->msg_iov[i].iov_base, std::min(message->msg_iov[i].iov_len, credit)});
    credit -= buffers.back().iov_len;
  }
  iovec* const given = std::exchange(message->msg_iov, buffers.data());
  const size_t given_count = std::exchange(message->msg_iovlen, buffers.size());
  const ssize_t bytes = ReceiveFromKernel(descriptor_, message, 0);
  message->msg_iov = given;
  message->msg_iovlen = given_count;
  if (bytes <= 0) return bytes;
  const std::lock_guard<std::mutex> lock(Meters().mutex);
  bytes_read_ += static_cast<uint64_t>(bytes);
  unparsed_ = true;
  return bytes;
}

uint64_t ReadMeter::bytes_read() const {
  const std::lock_guard<std::mutex> lock(Meters().mutex);
  return bytes_read_;
}

bool ReadMeter::spent() const {
  const std::lock_guard<std::mutex> lock(Meters().mutex);
  return spent_;
}

void ReadMeter::Grant(size_t bytes) {
  const std::lock_guard<std::mutex> lock(Meters().mutex);
  if (!closed_) bytes_granted_ += bytes;
  Resume();
}

void ReadMeter::Remove() {
  const std::lock_guard<std::mutex> lock(Meters().mutex);
  Unlist();
  Resume();
}

void ReadMeter::Close() {
  const std::lock_guard<std::mutex> lock(Meters().mutex);
  closed_ = true;
  Resume();
}

bool ReadMeter::OwnsDescriptor() const { return SocketInode(descriptor_) == inode_; }

void ReadMeter::Unlist() {
  const auto erase = [this](auto& meters, const auto& key) {
    const auto found = meters.find(key);
    if (found != meters.end() && found->second.get() == this) meters.erase(found);
  };
  erase(Meters().by_key, key_);
  erase(Meters().by_descriptor, descriptor_);
}

void ReadMeter::Resume() {
  if (std::exchange(spent_, false) && OwnsDescriptor()) SignalUnreadInput(descriptor_);
}

}  // namespace graphdb::prod

// NOLINTNEXTLINE(readability-identifier-naming): it replaces the function of the C library.
extern "C" ssize_t recvmsg(int descriptor, msghdr* message, int flags) {
  return graphdb::prod::ReadMeter::Receive(descriptor, message, flags);
}
