#include "prod/server/server.h"

#include <unistd.h>

#include <algorithm>
#include <future>
#include <map>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/program_version.h"
#include "core/base/status_macros.h"
#include "core/cluster/node.h"
#include "core/env/env.h"
#include "core/migrate/node_seams.h"
#include "prod/env/os_random.h"
#include "prod/env/posix_disk.h"
#include "prod/env/prod_process.h"
#include "prod/env/stderr_event_log.h"
#include "prod/env/system_clock.h"
#include "prod/env/thread_pool.h"
#include "prod/metrics/http_server.h"
#include "prod/metrics/request_metrics.h"
#include "prod/metrics/sample.h"
#include "prod/operator/operator_service.h"
#include "prod/rocks/rocks_kv.h"
#include "prod/rpc/client_service.h"
#include "prod/rpc/grpc_network.h"
#include "prod/rpc/grpc_remote.h"
#include "prod/rpc/library_logs.h"
#include "prod/rpc/loopback_network.h"
#include "prod/rpc/queue_loop.h"
#include "prod/server/data_folder.h"
#include "prod/server/preflight.h"
#include "prod/server/process_setup.h"
#include "prod/server/process_stats.h"

namespace graphdb::prod {
namespace {

constexpr Duration kReadinessEvery = Duration::Milliseconds(100);
// A loop that doesn't come round within this is not healthy.
constexpr std::chrono::seconds kLoopAnswers{2};
constexpr Duration kMigrationStatusWait = Duration::Milliseconds(500);
// For answers that are on their way when the node has drained.
constexpr Duration kLastAnswers = Duration::Milliseconds(500);
// The engine is flushed when a group has applied twice as many. Each flush makes a table file
// that reads must search and a compaction must merge.
constexpr uint64_t kLogEntriesKept = 4096;
// Every create on a node waits while the node obtains its next block of identifiers.
constexpr uint32_t kIdBlock = 16'000;

cluster::NodeOptions NodeOptionsOf(const config::Config& config) {
  cluster::NodeOptions options;
  options.self = NodeId(config.node_index);
  options.num_shards = static_cast<uint16_t>(config.num_shards);
  options.adjacency_cache_lists = config.storage.cache_size;
  options.log_entries_kept = kLogEntriesKept;
  options.tuning.id_block = kIdBlock;
  options.node_cache_bytes = config.resources.node_cache_bytes;
  options.memory_budget_bytes = config.resources.memory_budget_bytes;
  options.slow_statement =
      Duration::Milliseconds(static_cast<int64_t>(config.resources.slow_statement_ms));
  options.holds.retention = Duration::Seconds(static_cast<int64_t>(config.holds.retention_seconds));
  options.holds.lease = Duration::Seconds(static_cast<int64_t>(config.holds.lease_seconds));
  options.holds.budget_bytes = config.holds.budget_bytes;
  migrate::FillNodeSeams(
      absl::StrCat("graphdb ", config.milestone2() ? kMilestone2Version : kProgramVersion),
      &options);
  if (config.milestone2()) {
    const std::string& address = config.AdvertisedClientAddress();
    options.peers = {{config.node_id, address, address}};
    options.bootstrap = true;  // a cluster of itself alone
    return options;
  }
  for (size_t i = 0; i < config.raft->peers.size(); ++i) {
    const config::Peer& peer = config.raft->peers[i];
    options.peers.push_back({peer.name, peer.address.ToString(), config.client_addresses[i]});
  }
  options.bootstrap = config.raft->bootstrap;
  options.max_append_entries = config.raft->max_append_entries;
  return options;
}

ConnectivityOptions ConnectivityOptionsOf(const config::Config& config, const TlsMaterial& tls) {
  ConnectivityOptions options;
  options.self = config.node_id;
  options.source_host = config.bind_addr;
  options.raft_tls = tls.raft_channel;
  for (size_t i = 0; !config.milestone2() && i < config.raft->peers.size(); ++i) {
    if (i == config.node_index) continue;
    const config::Peer& peer = config.raft->peers[i];
    options.peers.push_back({peer.name, peer.address.ToString(), config.client_addresses[i]});
  }
  // A single node has only its own client port to check.
  if (options.peers.empty())
    options.peers = {{config.node_id, "", config.AdvertisedClientAddress()}};
  if (tls.grpc.has_value())
    options.certificates.push_back({"grpc.tls.cert_file", tls.grpc->cert_pem});
  if (tls.raft_server.has_value()) {
    options.certificates.push_back({"raft.tls.cert_file", tls.raft_server->cert_pem});
    options.certificates.push_back({"raft.tls.ca_file", tls.raft_server->client_ca_pem});
  }
  return options;
}

// Counts each group's terms from the one in which this process first saw the group running.
uint64_t CountElections(const v1::RaftStats& raft, std::map<uint32_t, uint64_t>* first_terms) {
  uint64_t sum = 0;
  for (const v1::RaftGroupStats& group : raft.groups()) {
    const uint64_t first = first_terms->emplace(group.group(), group.term()).first->second;
    sum += std::max(group.term(), first) - first;
  }
  return sum;
}

}  // namespace

// Members are destroyed from the last to the first: services, node, ports, loop.
struct Server::Impl {
  explicit Impl(const config::Config& given)
      : config(given), log(given.node_id, env::LogLevel::kInfo), process(&log), loop(&clock) {}

  absl::Status OpenStorage();
  absl::Status OpenNetwork(const TlsMaterial& tls);
  absl::Status OpenServices(const TlsMaterial& tls);
  void Handle(v1::ClientRequest request, ClientService::Reply reply,
              ClientService::Backlog backlog);
  void WatchReadiness();
  void WaitForSignals();
  void Drain();
  absl::Status StartNode(const TlsMaterial& tls);
  // On the loop.
  void Collect(absl::AnyInvocable<void(Sample)> done);
  void AddMigration(Sample sample, absl::AnyInvocable<void(Sample)> done);
  v1::MetricsAnswer MetricsOf(const Sample& sample);
  // From any thread; unset where the loop doesn't answer in time.
  std::optional<Sample> TakeSample(bool with_migration = false);

  const config::Config config;
  SystemClock clock;
  StderrEventLog log;
  ProdProcess process;
  OsRandom random;
  QueueLoop loop;
  std::optional<DataFolder> folder;
  std::unique_ptr<PosixDisk> disk;
  std::unique_ptr<RocksKv> kv;
  std::unique_ptr<LoopbackNetwork> loopback;
  std::unique_ptr<GrpcNetwork> grpc_network;
  std::unique_ptr<GrpcRemote> remote;
  std::optional<ThreadPool> workers;
  std::optional<env::Env> env;
  std::unique_ptr<OperatorService> operator_service;
  std::unique_ptr<cluster::Node> node;
  RequestMetrics request_metrics;
  std::unique_ptr<ClientService> service;
  std::unique_ptr<HttpServer> http;
  std::thread signals;
  const Instant started = clock.Monotonic();
  std::map<uint32_t, uint64_t> first_terms;  // by group
  bool serving = false;
  bool draining = false;
};

absl::Status Server::Impl::OpenStorage() {
  GRAPHDB_ASSIGN_OR_RETURN(DataFolder opened, DataFolder::Open(config));
  folder.emplace(std::move(opened));
  process.SetFolders(folder->engine_folder(), folder->log_folder());
  const auto post = [this](absl::AnyInvocable<void()> callback) {
    loop.Post("io.done", std::move(callback));
  };
  GRAPHDB_ASSIGN_OR_RETURN(disk, PosixDisk::Open(folder->log_folder(), post));
  RocksKv::Options options;
  options.folder = folder->engine_folder();
  options.post = post;
  options.block_cache_bytes = config.resources.block_cache_bytes;
  options.write_buffer_bytes = config.resources.write_buffer_bytes;
  options.reports_stalls = true;
  options.queues_large_writes = true;
  options.compacts_when_idle = true;
  GRAPHDB_ASSIGN_OR_RETURN(kv, RocksKv::Open(options));
  return absl::OkStatus();
}

absl::Status Server::Impl::OpenNetwork(const TlsMaterial& tls) {
  remote = std::make_unique<GrpcRemote>(GrpcRemote::Options{
      .clock = &clock, .loop = &loop, .tls_for = [source = tls.migration](const std::string&) {
        return source;
      }});
  if (config.milestone2()) {
    loopback = std::make_unique<LoopbackNetwork>(NodeId(0), &loop);
    return absl::OkStatus();
  }
  GrpcNetworkOptions options;
  options.self = NodeId(config.node_index);
  for (const config::Peer& peer : config.raft->peers) {
    options.peers.push_back({peer.name, peer.address.ToString()});
  }
  options.listen_address = config.raft->listen_addr.ToString();
  options.source_host = config.bind_addr;
  options.server_tls = tls.raft_server;
  options.channel_tls = tls.raft_channel;
  options.loop = &loop;
  options.log = &log;
  GRAPHDB_ASSIGN_OR_RETURN(grpc_network, GrpcNetwork::Start(std::move(options)));
  return absl::OkStatus();
}

void Server::Impl::Handle(v1::ClientRequest request, ClientService::Reply reply,
                          ClientService::Backlog backlog) {
  if (!request.admin().has_stats()) {
    node->HandleClient(std::move(request), std::move(reply), std::move(backlog));
    return;
  }
  // Memory and disk are this process's: the node can't see them.
  node->HandleClient(
      std::move(request),
      [this, reply = std::move(reply)](v1::ClientResponse response) mutable {
        if (response.admin().has_stats()) {
          v1::Stats* const stats = response.mutable_admin()->mutable_stats();
          stats->set_memory_bytes(ResidentBytes());
          stats->set_disk_bytes(DiskBytes({folder->engine_folder(), folder->log_folder()}));
        }
        reply(std::move(response));
      },
      std::move(backlog));
}

absl::Status Server::Impl::OpenServices(const TlsMaterial& tls) {
  ClientService::Options options;
  options.listen_address = config.grpc.listen_addr.ToString();
  options.tls = tls.grpc;
  options.loop = &loop;
  options.handler = [this](v1::ClientRequest request, ClientService::Reply reply,
                           ClientService::Backlog backlog) {
    Handle(std::move(request), std::move(reply), std::move(backlog));
  };
  options.observer = [this](const char* method, int code, int64_t microseconds) {
    request_metrics.Count(method, code, microseconds);
  };
  options.operation_observer = [this](bool write, int code, int64_t microseconds) {
    request_metrics.CountOperation(write, code, microseconds);
  };
  GRAPHDB_ASSIGN_OR_RETURN(service, ClientService::Start(std::move(options)));
  if (!config.metrics.listen_addr.has_value()) return absl::OkStatus();
  HttpServer::Pages pages;
  const absl::Status stuck = absl::UnavailableError("the event loop is not responding");
  pages.metrics = [this, stuck]() -> absl::StatusOr<std::string> {
    const std::optional<Sample> sample = TakeSample(/*with_migration=*/true);
    if (!sample.has_value()) return stuck;
    return SampleText(*sample) + request_metrics.Text();
  };
  pages.healthy = [this, stuck] { return TakeSample() ? absl::OkStatus() : stuck; };
  pages.ready = [this, stuck] {
    const std::optional<Sample> sample = TakeSample();
    if (!sample.has_value()) return stuck;
    if (PortGivenUp()) {
      return absl::UnavailableError(
          "a port has stopped accepting connections; see 'Failed accept4' in the log and restart "
          "the "
          "node");
    }
    return sample->ready
               ? absl::OkStatus()
               : absl::UnavailableError("the node is forming, has no leader, or is draining");
  };
  const config::HostPort& address = *config.metrics.listen_addr;
  GRAPHDB_ASSIGN_OR_RETURN(http, HttpServer::Start(address.host, address.port, std::move(pages)));
  return absl::OkStatus();
}

void Server::Impl::Collect(absl::AnyInvocable<void(Sample)> done) {
  Sample sample;
  sample.node = config.node_id;
  sample.version = config.milestone2() ? kMilestone2Version : kProgramVersion;
  sample.ready = node->ready() && !draining;
  sample.loop_events = loop.events();
  sample.loop_longest_event_us = loop.longest_event_us();
  sample.resident_bytes = ResidentBytes();
  const cluster::AdjacencyStats adjacency = node->adjacency();
  sample.adjacency_hits = adjacency.hits;
  sample.adjacency_misses = adjacency.misses;
  sample.adjacency_lists = adjacency.lists;
  sample.adjacency_bytes = adjacency.bytes;
  const cluster::WorkStats work = node->work();
  sample.requests_running = work.running;
  sample.requests_waiting_for_memory = work.waiting_for_memory;
  sample.request_memory_bytes = work.memory_bytes;
  sample.request_memory_peak_bytes = work.memory_bytes_peak;
  sample.memory_budget_bytes = work.memory_budget_bytes;
  sample.memory_refusals = work.memory_refusals_total;
  sample.statements_stopped = work.stopped_total;
  sample.slow_statements = work.slow_total;
  sample.worker_jobs_queued = workers->queued();
  sample.write_stall = kv->Stalled();
  if (grpc_network != nullptr) {
    const GrpcNetwork::Counters counters = grpc_network->counters();
    sample.peer_messages_sent = counters.sent;
    sample.peer_messages_received = counters.received;
    sample.peer_messages_dropped = counters.dropped;
    sample.peers_connected = counters.connected_peers;
  }
  v1::ClientRequest request;
  request.mutable_admin()->mutable_raft_stats();
  node->HandleClient(std::move(request), [this, sample = std::move(sample), done = std::move(done)](
                                             const v1::ClientResponse& response) mutable {
    if (!response.last()) return;
    sample.raft = response.admin().raft_stats();
    sample.elections = CountElections(sample.raft, &first_terms);
    done(std::move(sample));
  });
}

// The status may have to come from another node, so the sample does not wait long for it.
void Server::Impl::AddMigration(Sample sample, absl::AnyInvocable<void(Sample)> done) {
  const auto finish = std::make_shared<absl::AnyInvocable<void(const v1::MigrationStatus&)>>(
      [sample = std::move(sample),
       done = std::move(done)](const v1::MigrationStatus& status) mutable {
        sample.migration = status;
        done(std::move(sample));
      });
  const auto once = [finish](const v1::MigrationStatus& status) {
    if (*finish != nullptr) std::exchange(*finish, nullptr)(status);
  };
  loop.After(kMigrationStatusWait, "metrics.migration", [once] { once({}); });
  v1::ClientRequest request;
  request.set_timeout_ms(static_cast<uint32_t>(kMigrationStatusWait.milliseconds()));
  request.mutable_admin()->mutable_migrate()->set_route(true);
  loop.Post("metrics.migration", [this, request, once]() mutable {
    node->HandleClient(request, [this, request, once](const v1::ClientResponse& route) mutable {
      if (route.admin().migrate().route().phase() == v1::MIGRATION_NONE) return once({});
      request.mutable_admin()->mutable_migrate()->set_status(true);
      node->HandleClient(request, [once](const v1::ClientResponse& response) {
        once(response.admin().migrate().status());
      });
    });
  });
}

v1::MetricsAnswer Server::Impl::MetricsOf(const Sample& sample) {
  v1::MetricsAnswer metrics;
  metrics.set_uptime_ms(static_cast<uint64_t>((clock.Monotonic() - started).milliseconds()));
  *metrics.mutable_reads() = request_metrics.Operations(false);
  *metrics.mutable_writes() = request_metrics.Operations(true);
  metrics.set_cache_hits(sample.adjacency_hits);
  metrics.set_cache_misses(sample.adjacency_misses);
  metrics.set_elections(sample.elections);
  metrics.set_resident_bytes(sample.resident_bytes);
  return metrics;
}

absl::Status Server::Impl::StartNode(const TlsMaterial& tls) {
  const auto metrics = [this](absl::AnyInvocable<void(v1::MetricsAnswer)> done) {
    // Posted, because the node is the caller and Collect calls the node.
    loop.Post("operator.metrics", [this, done = std::move(done)]() mutable {
      Collect([this, done = std::move(done)](const Sample& sample) mutable {
        done(MetricsOf(sample));
      });
    });
  };
  operator_service =
      std::make_unique<OperatorService>(&loop, metrics, ConnectivityOptionsOf(config, tls));
  cluster::NodeOptions options = NodeOptionsOf(config);
  options.answer_question = [this](const std::string& question, OperatorService::Done done) {
    operator_service->Answer(question, std::move(done));
  };
  node = std::make_unique<cluster::Node>(std::move(options), *env);
  return process.WithFolders(node->Start());
}

std::optional<Sample> Server::Impl::TakeSample(bool with_migration) {
  auto promise = std::make_shared<std::promise<Sample>>();
  std::future<Sample> future = promise->get_future();
  loop.Post("metrics.sample", [this, promise, with_migration] {
    Collect([this, promise, with_migration](Sample sample) {
      const auto done = [promise](Sample whole) { promise->set_value(std::move(whole)); };
      with_migration ? AddMigration(std::move(sample), done) : done(std::move(sample));
    });
  });
  if (future.wait_for(kLoopAnswers) != std::future_status::ready) return std::nullopt;
  try {
    return future.get();
  } catch (const std::future_error&) {
    return std::nullopt;  // the loop ended and dropped the question
  }
}

void Server::Impl::WatchReadiness() {
  const bool now = node->ready() && !draining;
  if (now != serving) {
    serving = now;
    service->SetServing(now);
    log.Log(env::LogLevel::kInfo, "server", now ? "ready" : "not ready");
  }
  // The shards and the meta group start after Node::Start returns. Sample until each has been seen.
  if (first_terms.size() <= config.num_shards) Collect([](const Sample&) {});
  loop.After(kReadinessEvery, "server.ready", [this] { WatchReadiness(); });
}

void Server::Impl::WaitForSignals() {
  if (!WaitForStopSignal()) return;
  loop.Post("server.signal", [this] { Drain(); });
  // Whoever asks a second time doesn't want to wait.
  if (!WaitForStopSignal()) return;
  log.Log(env::LogLevel::kWarning, "server", "received a second signal; exiting without draining");
  _exit(1);
}

void Server::Impl::Drain() {
  log.Log(env::LogLevel::kInfo, "server", "draining");
  draining = true;
  service->SetServing(false);
  node->Drain(kDrainLimit,
              [this] { loop.After(kLastAnswers, "server.stop", [this] { loop.Stop(); }); });
}

Server::Server(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}

Server::~Server() {
  // Stops from the outside in; a dropped reply ends its call.
  if (impl_->workers.has_value()) impl_->workers->Stop();
  impl_->loop.DropAll();
  if (impl_->remote != nullptr) impl_->remote->Stop();
  if (impl_->http != nullptr) impl_->http.reset();
  impl_->service.reset();
  if (impl_->grpc_network != nullptr) impl_->grpc_network->Stop();
}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const config::Config& config) {
  auto server = std::unique_ptr<Server>(new Server(std::make_unique<Impl>(config)));
  Impl& impl = *server->impl_;
  GRAPHDB_ASSIGN_OR_RETURN(const TlsMaterial tls, CheckMachine(config));
  GRAPHDB_RETURN_IF_ERROR(CheckPorts(config));
  impl.log.Log(env::LogLevel::kInfo, "server",
               absl::StrCat("graphdb ", config.milestone2() ? kMilestone2Version : kProgramVersion,
                            " starting with ", config.file));
  for (const std::string& warning : config.warnings) {
    impl.log.Log(env::LogLevel::kWarning, "config", warning);
  }
  GRAPHDB_RETURN_IF_ERROR(impl.OpenStorage());
  GRAPHDB_RETURN_IF_ERROR(impl.OpenNetwork(tls));
  env::Network& network =
      impl.loopback != nullptr ? static_cast<env::Network&>(*impl.loopback) : *impl.grpc_network;
  impl.workers.emplace(&impl.loop, config.resources.worker_threads);
  impl.env.emplace(env::Env{impl.clock, impl.loop, network, *impl.disk, *impl.kv, impl.random,
                            impl.log, impl.process, impl.remote.get(), &*impl.workers});
  GRAPHDB_RETURN_IF_ERROR(impl.StartNode(tls));
  GRAPHDB_RETURN_IF_ERROR(impl.OpenServices(tls));
  impl.WatchReadiness();
  impl.log.Log(env::LogLevel::kInfo, "server",
               absl::StrCat("listening for clients on ", config.grpc.listen_addr.ToString()));
  return server;
}

void Server::Run() {
  impl_->signals = std::thread([this] { impl_->WaitForSignals(); });
  impl_->signals.detach();  // it waits for a second signal until the process ends
  impl_->loop.Run();
  impl_->log.Log(env::LogLevel::kInfo, "server", "stopped");
}

}  // namespace graphdb::prod
