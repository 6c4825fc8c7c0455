#include "prod/rpc/grpc_network.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/server_builder.h>

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "prod/rpc/grpc_listener.h"
#include "prod/rpc/loopback_network.h"
#include "prod/rpc/peer_link.h"
#include "prod/rpc/peer_service.h"
#include "prod/rpc/source_address.h"

namespace graphdb::prod {
namespace {

// A batch holds one message of the largest size, or several small ones, and its framing.
constexpr int kFrameBytesMax = static_cast<int>(env::kNetworkMessageBytesMax + (2u << 20));
constexpr int kKeepaliveMs = GrpcNetwork::kKeepaliveMs;
constexpr int kConnectMs = 1000;
constexpr size_t kConnectionsMax = 1024;
constexpr int kHandshakeMs = 10'000;
constexpr int kStreamsPerConnectionMax = 4;
// Of all connections to the port together. Near it, gRPC slows senders and then ends streams.
constexpr size_t kBufferBytesMax = size_t{1} << 30;

absl::StatusOr<grpc::ChannelArguments> ChannelArgumentsOf(const GrpcNetworkOptions& options) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(kFrameBytesMax);
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  arguments.SetInt(GRPC_ARG_ENABLE_CHANNELZ, 0);
  // For one connection: PeerLink decides when there is another.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kConnectMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveMs);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // Each link its own connection: one peer's large snapshot delays no other.
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  if (!options.source_host.empty()) {
    GRAPHDB_RETURN_IF_ERROR(SetSourceAddress(options.source_host, &arguments));
  }
  return arguments;
}

}  // namespace

struct GrpcNetwork::Impl {
  struct Links {
    std::shared_ptr<PeerLink> main;
    std::shared_ptr<PeerLink> urgent;
  };

  explicit Impl(GrpcNetworkOptions given)
      : options(std::move(given)),
        trust(options.peers[options.self.value()].name, options.join_secret),
        self_road(NodeId(0), options.loop) {}

  Links& LinksTo(const std::string& name) {
    Links& made = by_name[name];
    if (made.main != nullptr) return made;
    const auto make_channel = [this](const std::string& address, const std::string& tls_host) {
      const auto tls =
          options.reload_channel_tls ? options.reload_channel_tls() : options.channel_tls;
      grpc::ChannelArguments own = arguments;
      if (tls.has_value() && !tls_host.empty()) own.SetSslTargetNameOverride(tls_host);
      return grpc::CreateCustomChannel(address, ChannelCredentials(tls), own);
    };
    for (const bool urgent : {false, true}) {
      (urgent ? made.urgent : made.main) = std::make_shared<PeerLink>(
          PeerLinkOptions{&trust, name, make_channel, options.loop, options.log, &counters, urgent,
                          options.channel_tls.has_value(), options.source_host});
    }
    return made;
  }

  GrpcNetworkOptions options;
  PeerTrust trust;
  grpc::ChannelArguments arguments;
  TransportCounters counters;
  std::shared_ptr<Receiver> receiver = std::make_shared<Receiver>();
  std::shared_ptr<Receiver> strangers = std::make_shared<Receiver>();
  LoopbackNetwork self_road;
  std::unique_ptr<PeerServiceImpl> service;
  std::map<std::string, Links> by_name;  // of every peer that there has been
  std::vector<Links*> by_number;         // null for this node
  bool stopped = false;
};

GrpcNetwork::GrpcNetwork(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

GrpcNetwork::~GrpcNetwork() { Stop(); }

absl::StatusOr<std::unique_ptr<GrpcNetwork>> GrpcNetwork::Start(GrpcNetworkOptions options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  const GrpcNetworkOptions& in = impl->options;
  GRAPHDB_ASSIGN_OR_RETURN(impl->arguments, ChannelArgumentsOf(in));
  const auto note_source = [self = impl.get()](const std::string& peer,
                                               const std::weak_ptr<const std::string>& host) {
    const Impl::Links& links = self->LinksTo(peer);
    links.main->NoteSource(host);
    links.urgent->NoteSource(host);
  };
  impl->service = std::make_unique<PeerServiceImpl>(
      PeerServiceOptions{&impl->trust, in.loop, in.log, &impl->counters, impl->receiver,
                         impl->strangers, note_source, in.server_tls.has_value()});
  grpc::ServerBuilder builder;
  builder.AddChannelArgument(GRPC_ARG_ENABLE_CHANNELZ, 0);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIME_MS, kKeepaliveMs);
  builder.AddChannelArgument(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, kKeepaliveMs);
  builder.AddChannelArgument(GRPC_ARG_HTTP2_MIN_RECV_PING_INTERVAL_WITHOUT_DATA_MS, 500);
  builder.AddChannelArgument(GRPC_ARG_MAX_CONCURRENT_STREAMS, kStreamsPerConnectionMax);
  builder.AddChannelArgument(GRPC_ARG_SERVER_HANDSHAKE_TIMEOUT_MS, kHandshakeMs);
  // Peers do not compress their frames, and gRPC would decompress one without a limit.
  builder.AddChannelArgument(GRPC_ARG_ENABLE_PER_MESSAGE_DECOMPRESSION, 0);
  builder.SetResourceQuota(grpc::ResourceQuota("peers").Resize(kBufferBytesMax));
  builder.SetMaxReceiveMessageSize(kFrameBytesMax);
  const absl::Status started = impl->service->Start(&builder, ServerCredentials(in.server_tls),
                                                    {.address = in.listen_address,
                                                     .connections_max = kConnectionsMax,
                                                     .files_share = 4,
                                                     .unacknowledged_ms_max = kKeepaliveMs});
  if (!started.ok()) {
    return absl::UnavailableError(absl::StrCat("raft.raft_addr: cannot listen on ",
                                               in.listen_address, ": ", started.message()));
  }
  std::vector<Peer> peers;
  for (const GrpcNetworkOptions::Peer& peer : in.peers) peers.push_back({peer.name, peer.address});
  std::unique_ptr<GrpcNetwork> network(new GrpcNetwork(std::move(impl)));
  network->SetPeers(in.self, peers);
  return network;
}

void GrpcNetwork::SetPeers(NodeId self, const std::vector<Peer>& peers) {
  const auto direct = [this](const Peer& peer, bool dormant) {
    Impl::Links& links = impl_->LinksTo(peer.name);
    links.main->Direct(peer.address, dormant);
    links.urgent->Direct(peer.address, dormant);
    return &links;
  };
  const std::vector<Peer> before = impl_->trust.peers();
  impl_->options.self = self;
  impl_->trust.SetPeers(peers);
  impl_->by_number.clear();
  for (const Peer& peer : peers) {
    const bool is_self = peer.name == impl_->trust.self_name();
    impl_->by_number.push_back(is_self ? nullptr : direct(peer, peer.removed));
  }
  for (const Peer& peer : before) {
    if (peer.name != impl_->trust.self_name() && impl_->trust.Find(peer.name) == kNoNode) {
      direct(peer, /*dormant=*/true);
    }
  }
}

void GrpcNetwork::SetClusterKeys(const std::string& key, const std::string& next) {
  impl_->trust.SetClusterKeys(key, next);
  for (const auto& [name, links] : impl_->by_name) {
    links.main->ProveAgain();
    links.urgent->ProveAgain();
  }
}

void GrpcNetwork::SetStrangerReceiver(Receiver receiver) {
  *impl_->strangers = std::move(receiver);
}

void GrpcNetwork::SetReceiver(Receiver receiver) {
  // Both roads use the one receiver.
  *impl_->receiver = std::move(receiver);
  impl_->self_road.SetReceiver([this, shared = impl_->receiver](NodeId, std::string message) {
    if (*shared) (*shared)(impl_->options.self, std::move(message));
  });
}

void GrpcNetwork::Send(NodeId to, std::string message) {
  GRAPHDB_CHECK_LE(message.size(), env::kNetworkMessageBytesMax) << "to node " << to;
  // A Raft config may name a node before this one has learned its address.
  if (to.value() >= impl_->by_number.size()) return;
  const Impl::Links* const links = impl_->by_number[to.value()];
  if (links == nullptr) return impl_->self_road.Send(NodeId(0), std::move(message));
  links->main->Send(std::move(message));
}

void GrpcNetwork::SendUrgent(NodeId to, std::string message) {
  const Impl::Links* const links =
      to.value() < impl_->by_number.size() ? impl_->by_number[to.value()] : nullptr;
  if (links == nullptr || !links->urgent->connected()) return Send(to, std::move(message));
  links->urgent->Send(std::move(message));
}

bool GrpcNetwork::IsConnected(NodeId to) const {
  if (to.value() >= impl_->by_number.size()) return false;
  const Impl::Links* const links = impl_->by_number[to.value()];
  return links == nullptr || links->main->connected();
}

void GrpcNetwork::Stop() {
  if (impl_->stopped) return;
  impl_->stopped = true;
  for (const auto& [name, links] : impl_->by_name) {
    links.main->Stop();
    links.urgent->Stop();
  }
  impl_->service.reset();
}

GrpcNetwork::Counters GrpcNetwork::counters() const {
  const TransportCounters& c = impl_->counters;
  return {c.sent.load(), c.received.load(), c.dropped.load(), c.connected.load(), c.direct.load()};
}

}  // namespace graphdb::prod
