#include "prod/rpc/corked_socket.h"

#include <linux/tcp.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <filesystem>
#include <optional>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "prod/rpc/grpc_version.h"

namespace graphdb::prod {
namespace {

struct Address {
  std::string host;
  std::string port;
};

template <typename GetName>
std::optional<Address> AddressOf(int descriptor, GetName get_name) {
  sockaddr_storage storage{};
  socklen_t bytes = sizeof(storage);
  auto* const address = reinterpret_cast<sockaddr*>(&storage);
  char host[NI_MAXHOST];
  char port[NI_MAXSERV];
  if (get_name(descriptor, address, &bytes) != 0 ||
      (storage.ss_family != AF_INET && storage.ss_family != AF_INET6) ||
      getnameinfo(address, bytes, host, sizeof(host), port, sizeof(port),
                  NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return std::nullopt;
  }
  return Address{std::string(absl::StripPrefix(host, "::ffff:")), port};
}

// gRPC does not reveal the socket of a call.
int FindSocket(const std::string& peer, int local_port) {
  const std::string wanted =
      absl::StrReplaceAll(peer, {{"ipv4:", ""}, {"ipv6:", ""}, {"%5B", ""}, {"%5D", ""}});
  std::error_code error;
  for (std::filesystem::directory_iterator it("/proc/self/fd", error), end; !error && it != end;
       it.increment(error)) {
    int descriptor = -1;
    if (!absl::SimpleAtoi(it->path().filename().string(), &descriptor)) continue;
    const std::optional<Address> local = AddressOf(descriptor, getsockname);
    if (!local.has_value() || local->port != absl::StrCat(local_port)) continue;
    const std::optional<Address> remote = AddressOf(descriptor, getpeername);
    if (remote.has_value() && absl::StrCat(remote->host, ":", remote->port) == wanted) {
      return descriptor;
    }
  }
  return -1;
}

// A failure costs only speed.
void SetOption(int descriptor, int option, int value) {
  if (descriptor >= 0) (void)setsockopt(descriptor, IPPROTO_TCP, option, &value, sizeof(value));
}

}  // namespace

CorkedSocket::CorkedSocket(const std::string& peer, int local_port)
    : descriptor_(FindSocket(peer, local_port)) {
  SetOption(descriptor_, TCP_CORK, 1);
}

CorkedSocket::~CorkedSocket() { SetOption(descriptor_, TCP_CORK, 0); }

// The kernel's count includes a large message that is only partly there and waits for more window.
bool CorkedSocket::FlushIfBusy() {
  constexpr uint64_t kBusyBytes = 16u << 10;
  if (descriptor_ < 0) return false;
  tcp_info info{};
  socklen_t bytes = sizeof(info);
  const bool counted = getsockopt(descriptor_, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 &&
                       info.tcpi_bytes_received > 0;
  if (counted && info.tcpi_bytes_received - received_at_flush_ < kBusyBytes) return false;
  received_at_flush_ = info.tcpi_bytes_received;
  // Setting TCP_NODELAY sends the pending output even if the socket is corked (tcp(7)).
  SetOption(descriptor_, TCP_NODELAY, 1);
  return true;
}

}  // namespace graphdb::prod
