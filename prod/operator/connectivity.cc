#include "prod/operator/connectivity.h"

#include <grpcpp/create_channel.h>
#include <netdb.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <ctime>
#include <future>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "prod/rpc/grpc_network.h"
#include "prod/rpc/source_address.h"
#include "proto/service.grpc.pb.h"

namespace graphdb::prod {
namespace {

using Clock = std::chrono::steady_clock;
using Latency = absl::StatusOr<Clock::duration>;

constexpr std::chrono::milliseconds kGrace{300};
constexpr size_t kLargeProbeBytes = 10'000;  // more than a jumbo frame

absl::Status TimedOut() {
  return absl::UnavailableError(absl::StrCat("no response within ", kProbeTimeout.count(),
                                             " ms; the host is down or a firewall drops packets"));
}

Latency ConnectOnce(const addrinfo& to) {
  const int fd = socket(to.ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return absl::UnavailableError(std::generic_category().message(errno));
  // On Linux the send timeout also limits connect().
  const timeval timeout{kProbeTimeout.count() / 1000, 0};
  setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof(timeout));
  const Clock::time_point begin = Clock::now();
  const int error = connect(fd, to.ai_addr, to.ai_addrlen) == 0 ? 0 : errno;
  const Clock::duration took = Clock::now() - begin;
  close(fd);
  if (error == 0) return took;
  if (error == EINPROGRESS) return TimedOut();
  return absl::UnavailableError(std::generic_category().message(error));
}

Latency ProbeTcp(const std::string& address) {
  const size_t colon = address.rfind(':');
  const std::string host(
      absl::StripSuffix(absl::StripPrefix(absl::string_view(address).substr(0, colon), "["), "]"));
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int error = getaddrinfo(host.c_str(), address.substr(colon + 1).c_str(), &hints, &found);
  if (error != 0) {
    return absl::UnavailableError(absl::StrCat("cannot resolve ", host, ": ", gai_strerror(error)));
  }
  const std::unique_ptr<addrinfo, decltype(&freeaddrinfo)> list(found, &freeaddrinfo);
  Latency latency;
  for (const addrinfo* to = found; to != nullptr && !latency.ok(); to = to->ai_next) {
    latency = ConnectOnce(*to);
  }
  return latency;
}

Latency Handshake(v1::PeerService::Stub* stub, const std::string& self, const std::string& peer,
                  std::chrono::system_clock::time_point deadline, v1::PeerWelcome* welcome,
                  size_t padding_bytes = 0) {
  grpc::ClientContext context;
  context.set_deadline(deadline);
  v1::PeerFrame frame;
  frame.mutable_hello()->set_version(GrpcNetwork::kProtocolVersion);
  frame.mutable_hello()->set_from(self);
  frame.mutable_hello()->set_to(peer);
  frame.mutable_hello()->set_padding(std::string(padding_bytes, '\0'));
  const auto stream = stub->Stream(&context);
  const Clock::time_point begin = Clock::now();
  const bool welcomed = stream->Write(frame) && stream->Read(&frame) && frame.has_welcome();
  const Clock::duration took = Clock::now() - begin;
  stream->WritesDone();
  const grpc::Status status = stream->Finish();
  if (welcomed) {
    *welcome = frame.welcome();
    return took;
  }
  if (status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED) return TimedOut();
  if (status.ok() || status.error_code() == grpc::StatusCode::UNIMPLEMENTED) {
    return absl::UnavailableError("this is not a Raft port; check raft.peers");
  }
  // gRPC's text ends with the cause, after a list of the addresses that it tried.
  const std::string text = status.error_message();
  const size_t cause = text.rfind("last error: ");
  return absl::UnavailableError(cause == std::string::npos ? text : text.substr(cause + 12));
}

Latency ProbeRaft(const ConnectivityOptions& options, const ConnectivityOptions::Peer& peer,
                  v1::PeerWelcome* welcome) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  if (!options.source_host.empty()) {
    absl::Status bound = SetSourceAddress(options.source_host, &arguments);
    if (!bound.ok()) return bound;
  }
  const auto stub = v1::PeerService::NewStub(grpc::CreateCustomChannel(
      peer.raft_address, ChannelCredentials(options.raft_tls), arguments));
  const auto deadline = std::chrono::system_clock::now() + kProbeTimeout;
  // The first handshake sets up the connection, so the second measures one round trip.
  Latency first = Handshake(stub.get(), options.self, peer.name, deadline, welcome);
  if (!first.ok()) return first;
  Latency small = Handshake(stub.get(), options.self, peer.name, deadline, welcome);
  if (!small.ok()) return small;
  if (Handshake(stub.get(), options.self, peer.name, deadline, welcome, kLargeProbeBytes).ok()) {
    return small;
  }
  return absl::UnavailableError(
      "small messages arrive, but large ones do not; check the MTU along the path");
}

int64_t UnixSeconds(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? timegm(&parts) : 0;
}

// A certificate file is judged by its first certificate. A CA file may hold an old and a new CA
// during a rotation, so it is judged by the one that expires last.
void AddValidity(const ConnectivityOptions::Certificate& file, v1::ConnectivityAnswer* answer) {
  const std::unique_ptr<BIO, decltype(&BIO_free)> in(
      BIO_new_mem_buf(file.pem.data(), static_cast<int>(file.pem.size())), &BIO_free);
  v1::CertificateValidity validity;
  do {
    const std::unique_ptr<X509, decltype(&X509_free)> certificate(
        PEM_read_bio_X509(in.get(), nullptr, nullptr, nullptr), &X509_free);
    if (certificate == nullptr) break;
    const int64_t not_after = UnixSeconds(X509_get0_notAfter(certificate.get()));
    if (not_after < validity.not_after_unix_s()) continue;
    validity.set_use(file.use);
    validity.set_not_before_unix_s(UnixSeconds(X509_get0_notBefore(certificate.get())));
    validity.set_not_after_unix_s(not_after);
  } while (file.use.ends_with("ca_file"));
  if (!validity.use().empty()) *answer->add_certificates() = std::move(validity);
}

}  // namespace

bool AwaitsReplacement(const ConnectivityOptions& options) {
  for (const ConnectivityOptions::Peer& peer : options.peers) {
    v1::PeerWelcome welcome;
    if (!peer.raft_address.empty() && ProbeRaft(options, peer, &welcome).ok() &&
        welcome.awaits_replacement())
      return true;
  }
  return false;
}

void CheckConnectivity(const ConnectivityOptions& options,
                       absl::FunctionRef<void(v1::ConnectivityAnswer)> done) {
  const Clock::time_point deadline = Clock::now() + kProbeTimeout + kGrace;
  v1::ConnectivityAnswer answer;
  std::vector<std::future<Latency>> results;  // one for each probe of the answer
  for (const ConnectivityOptions::Peer& peer : options.peers) {
    for (const bool raft : {true, false}) {
      if (raft && peer.raft_address.empty()) continue;
      v1::PortProbe* const probe = answer.add_probes();
      probe->set_node(peer.name);
      probe->set_raft(raft);
      probe->set_address(raft ? peer.raft_address : peer.client_address);
      // If no thread can be started, the probe runs in this one instead of throwing.
      results.push_back(
          std::async(std::launch::async | std::launch::deferred, [&options, &peer, raft] {
            v1::PeerWelcome welcome;
            return raft ? ProbeRaft(options, peer, &welcome) : ProbeTcp(peer.client_address);
          }));
    }
  }
  for (int i = 0; i < answer.probes_size(); ++i) {
    std::future<Latency>& result = results[static_cast<size_t>(i)];
    const bool late = result.wait_until(deadline) == std::future_status::timeout;
    const Latency latency = late ? TimedOut() : result.get();
    v1::PortProbe* const probe = answer.mutable_probes(i);
    if (latency.ok()) {
      probe->set_latency_us(static_cast<uint64_t>(*latency / std::chrono::microseconds(1)));
    } else {
      probe->set_error(absl::StrCat(latency.status().message().empty() ? "connection failed" : "",
                                    latency.status().message()));
    }
  }
  for (const auto& certificate : options.certificates) AddValidity(certificate, &answer);
  answer.set_now_unix_s(std::time(nullptr));
  done(std::move(answer));
}

}  // namespace graphdb::prod
