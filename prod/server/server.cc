#include "prod/server/server.h"

#include <unistd.h>

#include <atomic>
#include <deque>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/functional/bind_front.h"
#include "absl/strings/str_cat.h"
#include "core/base/program_version.h"
#include "core/base/status_macros.h"
#include "core/cluster/node/node.h"
#include "core/env/env.h"
#include "core/storage/write_back_table.h"
#include "prod/backup/targets.h"
#include "prod/bolt/server.h"
#include "prod/console/files.h"
#include "prod/env/os_random.h"
#include "prod/env/posix_cache_files.h"
#include "prod/env/posix_disk.h"
#include "prod/env/prod_process.h"
#include "prod/env/stderr_event_log.h"
#include "prod/env/stderr_queue.h"
#include "prod/env/system_clock.h"
#include "prod/env/thread_pool.h"
#include "prod/frontend/first_user.h"
#include "prod/frontend/frontend.h"
#include "prod/frontend/loop_frontend.h"
#include "prod/metrics/http_server.h"
#include "prod/metrics/request_metrics.h"
#include "prod/metrics/sample.h"
#include "prod/operator/operator_service.h"
#include "prod/operator/status_statements.h"
#include "prod/rocks/rocks_kv.h"
#include "prod/rpc/client_service.h"
#include "prod/rpc/grpc_network.h"
#include "prod/rpc/grpc_remote.h"
#include "prod/rpc/loopback_network.h"
#include "prod/rpc/message_pool.h"
#include "prod/rpc/queue_loop.h"
#include "prod/server/damage_note.h"
#include "prod/server/data_folder.h"
#include "prod/server/disk_space.h"
#include "prod/server/gateway_threads.h"
#include "prod/server/import_folder.h"
#include "prod/server/monitor.h"
#include "prod/server/options_of_config.h"
#include "prod/server/preflight.h"
#include "prod/server/process_setup.h"
#include "prod/server/process_stats.h"
#include "prod/server/rebuild.h"
#include "prod/server/reloaded.h"
#include "prod/server/warnings.h"

namespace graphdb::prod {
namespace {

constexpr Duration kReadinessEvery = Duration::Milliseconds(100);
constexpr Duration kExpiryCheckEvery = Duration::Seconds(86'400);
// The gateway loops stop giving signs of life when the node's loop has stood still for this long.
constexpr Duration kStandstill = Duration::Seconds(2);
// For answers that are on their way when the node has drained.
constexpr Duration kLastAnswers = Duration::Milliseconds(500);
}  // namespace

// Members are destroyed from the last to the first: services, node, ports, loop.
struct Server::Impl {
  Impl(const config::Config& given, AdminPassword password)
      : config(given),
        admin(std::move(password)),
        log(given.node_id, env::LogLevel::kInfo),
        process(&log),
        loop(&clock, given.resources.gateway_loops > 0 ? QueueLoop::Waits::kOutsideGrpc
                                                       : QueueLoop::Waits::kInGrpc) {}

  absl::Status OpenStorage();
  absl::Status OpenNetwork();
  absl::Status StartNode();
  absl::Status OpenServices();
  // The options of the client port for each loop that serves it.
  std::vector<ClientService::Options> ClientLoops();
  absl::Status OpenBolt(const std::vector<ClientService::Options>& loops);
  void Handle(v1::ClientRequest request, ClientService::Reply reply, ClientService::Backlog backlog,
              const cluster::Principal& principal);
  // Null stays null.
  std::optional<ServerTls> Reloading(std::optional<ServerTls> TlsMaterial::* port);
  void AddPorts(Sample* sample);
  bool IsOpen() const { return !admin.requires_login && node->serves_everybody(); }
  bool LacksFirstUser() const { return admin.requires_login && !node->has_users(); }
  std::string WhyNotReady() const;
  MachineSample LookAtMachine();
  void AnswerMetrics(const v1::MetricsQuestion& question, OperatorService::MetricsDone done);
  void WatchReadiness();
  void WatchExpiry();
  void WaitForSignals();
  void Drain();

  const config::Config config;
  const AdminPassword admin;
  const cypher::ProcedureRegistry* procedures = nullptr;
  ImportFolder import_folder{config.import_dir, config.import_urls, config.storage.data_dir};
  SystemClock clock;
  StderrEventLog log;
  ProdProcess process;
  OsRandom random;
  QueueLoop loop;
  std::optional<Reloaded<TlsMaterial>> tls;
  MachineMetrics machine_metrics;
  std::optional<DataFolder> folder;
  std::optional<DiskSpace> space;
  std::unique_ptr<PosixDisk> disk;
  std::unique_ptr<RocksKv> kv;
  std::optional<storage::WriteBackTable> write_back;
  std::unique_ptr<LoopbackNetwork> loopback;
  std::unique_ptr<GrpcNetwork> grpc_network;
  std::unique_ptr<GrpcRemote> remote;
  std::unique_ptr<env::CacheFiles> cache_files;
  std::optional<ThreadPool> workers;
  std::optional<GatewayThreads> gateways;
  backup::Targets backup_targets{config.backup, &loop};
  std::optional<env::Env> env;
  std::unique_ptr<OperatorService> operator_service;
  std::unique_ptr<cluster::Node> node;
  RequestMetrics request_metrics;
  std::optional<Monitor> monitor;
  AuditLog audit{config.security.audit_log.empty() ? config.storage.data_dir + "/audit.log"
                                                   : config.security.audit_log,
                 config.node_id, &clock, &log};
  std::optional<FirstUser> first_user;
  std::optional<ThreadPool> login_worker;
  std::optional<Frontend> frontend;
  std::deque<LoopFrontend> loop_frontends;
  std::unique_ptr<ClientService> service;
  std::unique_ptr<bolt::Server> bolt_server;
  std::unique_ptr<HttpServer> http;
  std::thread signals;
  std::optional<bool> has_users;
  std::atomic<Instant> last_alive = clock.Monotonic();  // of the node's loop
  bool serving = false;
  bool awaited_shards = false;
  bool draining = false;
  // Any thread may halt the node, and the loop runs on until the process has ended.
  std::mutex note_mutex;
  bool halting = false;
};

absl::Status Server::Impl::OpenStorage() {
  GRAPHDB_ASSIGN_OR_RETURN(DataFolder opened, DataFolder::Open(config));
  folder.emplace(std::move(opened));
  process.SetFolders(folder->engine_folder(), folder->log_folder());
  process.SetRepairAdvice(RepairAdvice(config));
  process.SetLastStep([this](const absl::Status& reason) {
    {
      const std::lock_guard<std::mutex> lock(note_mutex);
      halting = true;
      NoteDamage(config, reason);
    }
    RestartIfReplaced(config, reason, log);
  });
  space.emplace(config);
  cache_files = OpenCacheFiles(
      config.storage.data_dir,
      config.resources.read_cache_bytes > 0 ? config.resources.read_cache_disk_bytes : 0,
      2 * space->min_free());
  const auto post = [this](absl::AnyInvocable<void()> callback) {
    loop.Post("io.done", std::move(callback));
  };
  GRAPHDB_ASSIGN_OR_RETURN(disk, PosixDisk::Open(folder->log_folder(), post));
  disk->SetFreeBytes([this] { return space->Look(); });
  disk->SetSyncObserver([this](double seconds) { machine_metrics.NoteSync(seconds); });
  RocksKv::Options options;
  options.folder = folder->engine_folder();
  options.post = post;
  options.block_cache_bytes = config.resources.block_cache_bytes;
  options.write_buffer_bytes = config.resources.write_buffer_bytes;
  options.compaction_threads = config.resources.compaction_threads;
  options.subcompactions = config.resources.subcompactions;
  options.reports_stalls = true;
  options.queues_large_writes = true;
  options.compacts_when_idle = true;
  options.reclaims_ranges = true;
  GRAPHDB_ASSIGN_OR_RETURN(kv, RocksKv::Open(options));
  write_back.emplace(*kv, loop, process);
  return absl::OkStatus();
}

std::optional<ServerTls> Server::Impl::Reloading(std::optional<ServerTls> TlsMaterial::* port) {
  std::optional<ServerTls> first = tls->Get().*port;
  if (first.has_value()) first->reload = [this, port] { return *(tls->Get().*port); };
  return first;
}

absl::Status Server::Impl::OpenNetwork() {
  remote = std::make_unique<GrpcRemote>(GrpcRemote::Options{
      .clock = &clock,
      .loop = &loop,
      .tls_for = [this](const std::string&) { return tls->Get().migration; },
      .authorization_for =
          [login = tls->Get().migration_authorization](const std::string&) { return login; }});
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
  options.server_tls = Reloading(&TlsMaterial::raft_server);
  options.channel_tls = tls->Get().raft_channel;
  if (options.channel_tls.has_value())
    options.reload_channel_tls = [this] { return *tls->Get().raft_channel; };
  options.join_secret = tls->Get().join_secret;
  options.loop = &loop;
  options.log = &log;
  GRAPHDB_ASSIGN_OR_RETURN(grpc_network, GrpcNetwork::Start(std::move(options)));
  return absl::OkStatus();
}

void Server::Impl::Handle(v1::ClientRequest request, ClientService::Reply reply,
                          ClientService::Backlog backlog, const cluster::Principal& principal) {
  if (IsStatusStatement(request)) {
    const auto ask = [&](v1::ClientRequest part, cluster::Reply answer) {
      node->HandleClient(std::move(part), std::move(answer), nullptr, principal);
    };
    const auto after = [this](Duration delay, absl::AnyInvocable<void()> callback) {
      loop.After(delay, "status.timeout", std::move(callback));
    };
    return RunStatusStatement(request, {ask, after, principal.user}, std::move(reply));
  }
  if (!request.admin().has_stats()) {
    node->HandleClient(std::move(request), std::move(reply), std::move(backlog), principal);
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
      std::move(backlog), principal);
}

absl::Status Server::Impl::OpenServices() {
  login_worker.emplace(&loop, 1);
  if (admin.requires_login)
    first_user.emplace(FirstUser::Options{admin.hash, node.get(), &clock, &audit, &log});
  const auto hash_of = [this](const std::string& user) {
    return first_user.has_value() ? first_user->PasswordHash(user) : node->PasswordHash(user);
  };
  frontend.emplace(
      Frontend::Options{.logins = {.clock = &clock,
                                   .workers = &*login_worker,
                                   .hash_of = hash_of,
                                   .recovery_password = tls->Get().recovery_password},
                        .audit = &audit,
                        .has_users = [this] { return node->has_users(); },
                        .node = absl::bind_front(&Impl::Handle, this),
                        .first_user = first_user.has_value() ? &*first_user : nullptr});
  std::vector<ClientService::Options> loops = ClientLoops();
  if (config.bolt.has_value()) GRAPHDB_RETURN_IF_ERROR(OpenBolt(loops));
  GRAPHDB_ASSIGN_OR_RETURN(service, ClientService::StartOnAll(std::move(loops)));
  if (!config.metrics.listen_addr.has_value()) return absl::OkStatus();
  const config::HostPort& address = *config.metrics.listen_addr;
  GRAPHDB_ASSIGN_OR_RETURN(http, HttpServer::Start(address.host, address.port, monitor->Pages()));
  return absl::OkStatus();
}

std::vector<ClientService::Options> Server::Impl::ClientLoops() {
  ClientService::Options options;
  options.listen_address = config.grpc.listen_addr.ToString();
  options.tls = Reloading(&TlsMaterial::grpc);
  options.loop = &loop;
  options.origin_handler = absl::bind_front(&Frontend::Handle, &*frontend);
  options.requires_login = [this] { return !IsOpen(); };
  options.login_handler = absl::bind_front(&Frontend::LogIn, &*frontend);
  options.workers = &*workers;
  options.memory = std::make_shared<MessagePool>(config.resources.memory_budget_bytes, &*workers);
  options.observer = [this](const char* method, int code, int64_t microseconds) {
    request_metrics.Count(method, code, microseconds);
  };
  options.operation_observer = [this](bool write, int code, int64_t microseconds) {
    request_metrics.CountOperation(write, code, microseconds);
  };
  if (gateways->gateway_loops() == 0) return {options};
  options.is_responsive = [this] { return clock.Monotonic() - last_alive.load() < kStandstill; };
  std::vector<ClientService::Options> loops;
  for (env::LoopId id(1); id.value() <= gateways->gateway_loops(); id = id.Next()) {
    const LoopFrontend* const own = &loop_frontends.emplace_back(LoopFrontend::Options{
        &node->client_loop(id), &*frontend, admin.requires_login, IsStatusStatement});
    options.loop = &gateways->loop(id);
    options.workers = gateways->EnvOf(id).workers;
    options.origin_handler = absl::bind_front(&LoopFrontend::Handle, own);
    options.login_handler = absl::bind_front(&LoopFrontend::LogIn, own);
    options.requires_login = [own] { return !own->ServesEverybody(); };
    loops.push_back(options);
  }
  return loops;
}

absl::Status Server::Impl::OpenBolt(const std::vector<ClientService::Options>& loops) {
  const config::HostPort& address = config.bolt->listen_addr;
  bolt::Site site{config.bolt->allowed_origins, config.bolt->advertised_addr.ToString()};
  if (config.bolt->console) site.files = console::Files();
  std::vector<bolt::Server::Options> all;
  for (const ClientService::Options& like : loops) {
    all.push_back({address.host, address.port, Reloading(&TlsMaterial::bolt), &clock, like.loop,
                   like.origin_handler, like.observer, like.operation_observer, site, like.memory,
                   like.loop->sockets()});
    all.back().is_responsive = like.is_responsive;
  }
  GRAPHDB_ASSIGN_OR_RETURN(bolt_server, bolt::Server::StartOnAll(std::move(all)));
  log.Log(env::LogLevel::kInfo, "server",
          absl::StrCat("listening for Bolt on ", address.ToString()));
  return absl::OkStatus();
}

void Server::Impl::AddPorts(Sample* sample) {
  sample->gateway_loops = gateways->gateway_loops();
  sample->gateway_cpu_seconds = gateways->CpuSeconds();
  sample->worker_jobs_queued = workers->queued();
  sample->write_stall = kv->Stalled();
  if (grpc_network == nullptr) return;
  const GrpcNetwork::Counters counters = grpc_network->counters();
  sample->peer_messages_sent = counters.sent;
  sample->peer_messages_received = counters.received;
  sample->peer_messages_dropped = counters.dropped;
  sample->peers_connected = counters.connected_peers;
}

MachineSample Server::Impl::LookAtMachine() {
  const RocksKv::Statistics engine = kv->statistics();
  return {.disk_free_bytes = space->Free(),
          .disk_min_free_bytes = space->min_free(),
          .failed_logins = frontend->failed_logins(),
          .log_lines_dropped = StderrLinesDropped(),
          .table_bytes = engine.table_bytes,
          .level0_files = engine.level0_files,
          .memtable_bytes = engine.memtable_bytes,
          .block_cache_bytes = engine.block_cache_bytes,
          .pending_compaction_bytes = engine.pending_compaction_bytes,
          .running_compactions = engine.running_compactions,
          .compactions = engine.compactions,
          .stalls = engine.stalls,
          .deferred_reads = engine.deferred_reads,
          .certificates_expire = CertificatesExpire(tls->Get())};
}

void Server::Impl::AnswerMetrics(const v1::MetricsQuestion& question,
                                 OperatorService::MetricsDone done) {
  if (!question.disk()) return monitor->Metrics(std::move(done));
  monitor->Metrics([this, done = std::move(done)](v1::MetricsAnswer metrics) mutable {
    const auto answer = std::make_shared<v1::MetricsAnswer>(std::move(metrics));
    workers->Run(
        env::Workers::Lane::kRead, "operator.disk",
        [this, answer] {
          answer->set_disk_bytes(DiskBytes({folder->engine_folder(), folder->log_folder()}));
          if (const uint64_t free = space->Free(); free != UINT64_MAX)
            answer->set_disk_free_bytes(free);
        },
        [answer, done = std::move(done)]() mutable { done(std::move(*answer)); });
  });
}

absl::Status Server::Impl::StartNode() {
  operator_service = std::make_unique<OperatorService>(
      &loop, absl::bind_front(&Impl::AnswerMetrics, this),
      [this] { return ConnectivityOptionsOf(config, tls->Get(), node->peers()); },
      [this] {
        v1::DiagnosticsAnswer answer;
        answer.set_version(VersionOf(config));
        answer.set_config(config.shareable_text);
        answer.set_metrics(monitor->LastMetricsText());
        return answer;
      });
  cluster::NodeOptions options = NodeOptionsOf(config);
  options.procedures = procedures;
  options.min_free_bytes = space->min_free();
  options.scrub.last_damage = ReadDamageNote(config).message;
  options.answer_question = [this](const std::string& question, OperatorService::Done done) {
    operator_service->Answer(question, std::move(done));
  };
  node = std::make_unique<cluster::Node>(std::move(options), *env);
  GRAPHDB_RETURN_IF_ERROR(process.WithFolders(node->Start()));
  monitor.emplace(Monitor::Sources{.node_name = config.node_id,
                                   .version = VersionOf(config),
                                   .loop = &loop,
                                   .clock = &clock,
                                   .node = node.get(),
                                   .requests = &request_metrics,
                                   .machine = &machine_metrics,
                                   .why_not_ready = [this] { return WhyNotReady(); },
                                   .is_open = [this] { return IsOpen(); },
                                   .add_ports = [this](Sample* sample) { AddPorts(sample); },
                                   .look_at_machine = [this] { return LookAtMachine(); }});
  return absl::OkStatus();
}

std::string Server::Impl::WhyNotReady() const {
  if (std::string reason = node->WhyNotReady(); !reason.empty()) return reason;
  return LacksFirstUser() ? "the first user has not been added yet" : "";
}

void Server::Impl::WatchReadiness() {
  last_alive = clock.Monotonic();
  if (first_user.has_value()) first_user->Tick();
  const bool now = node->ready() && !draining && !LacksFirstUser();
  service->SetServing(now && WhyNotReady().empty());
  const bool awaits_shards = now && !node->shards_serve();
  if (awaits_shards && !std::exchange(awaited_shards, true)) {
    log.Log(env::LogLevel::kInfo, "server", "waiting for the replicas of the shards to arrive");
  }
  if ((now && !awaits_shards) != serving) {
    serving = !serving;
    if (const std::lock_guard<std::mutex> lock(note_mutex); serving && !halting) {
      SettleDamageNote(config);
    }
    log.Log(env::LogLevel::kInfo, "server", serving ? "ready" : "not ready");
  }
  if (now && has_users != node->has_users()) {
    has_users = node->has_users();
    NoteUsers(config, *has_users);
  }
  loop.After(kReadinessEvery, "server.ready", [this] { WatchReadiness(); });
}

void Server::Impl::WatchExpiry() {
  loop.After(kExpiryCheckEvery, "server.expiry", [this] {
    for (const std::string& warning : ExpiryWarnings(tls->Get()))
      log.Log(env::LogLevel::kWarning, "security", warning);
    WatchExpiry();
  });
}

void Server::Impl::WaitForSignals() {
  if (!WaitForStopSignal()) return;
  loop.Post("server.signal", [this] { Drain(); });
  // Whoever asks a second time doesn't want to wait.
  if (!WaitForStopSignal()) return;
  log.Log(env::LogLevel::kWarning, "server", "received a second signal; exiting without draining");
  FlushStderr();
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
  if (impl_->gateways.has_value()) impl_->gateways->Stop();
  if (impl_->bolt_server != nullptr) impl_->bolt_server->Stop();
  if (impl_->workers.has_value()) impl_->workers->Stop();
  if (impl_->login_worker.has_value()) impl_->login_worker->Stop();
  impl_->backup_targets.Stop();
  impl_->loop.DropAll();
  if (impl_->gateways.has_value()) impl_->gateways->DropAll();
  if (impl_->remote != nullptr) impl_->remote->Stop();
  if (impl_->http != nullptr) impl_->http.reset();
  impl_->service.reset();
  if (impl_->grpc_network != nullptr) impl_->grpc_network->Stop();
}

absl::StatusOr<std::unique_ptr<Server>> Server::Start(const config::Config& config,
                                                      const AdminPassword& admin,
                                                      const cypher::ProcedureRegistry* procedures) {
  auto server = std::unique_ptr<Server>(new Server(std::make_unique<Impl>(config, admin)));
  Impl& impl = *server->impl_;
  impl.procedures = procedures;
  GRAPHDB_ASSIGN_OR_RETURN(const TlsMaterial tls, CheckMachine(config));
  GRAPHDB_RETURN_IF_ERROR(CheckPorts(config));
  const std::string release =
      config.milestone2() ? absl::StrCat(" (release ", kProgramVersion, " as a single node)") : "";
  impl.log.Log(
      env::LogLevel::kInfo, "server",
      absl::StrCat("graphdb ", VersionOf(config), release, " starting with ", config.file));
  for (const std::string& warning : config.warnings) {
    impl.log.Log(env::LogLevel::kWarning, "config", warning);
  }
  for (const std::string& warning : StartWarnings(config, tls, admin)) {
    impl.log.Log(env::LogLevel::kWarning, "security", warning);
  }
  impl.tls.emplace(tls, [&impl] { return LoadTls(impl.config); }, &impl.log);
  GRAPHDB_RETURN_IF_ERROR(impl.OpenStorage());
  GRAPHDB_RETURN_IF_ERROR(impl.OpenNetwork());
  env::Network& network =
      impl.loopback != nullptr ? static_cast<env::Network&>(*impl.loopback) : *impl.grpc_network;
  impl.workers.emplace(&impl.loop, config.resources.worker_threads);
  impl.env.emplace(env::Env{
      impl.clock, impl.loop, network, *impl.disk, *impl.write_back, impl.random, impl.log,
      impl.process, impl.remote.get(), &*impl.workers,
      config.import_dir.empty() && config.import_urls.empty() ? nullptr : &impl.import_folder,
      &impl.backup_targets, impl.cache_files.get()});
  impl.gateways.emplace(config.resources.gateway_loops, impl.env->OfNodeLoop(), impl.loop,
                        *impl.workers);
  if (impl.gateways->gateway_loops() > 0) impl.env->loops = &*impl.gateways;
  GRAPHDB_RETURN_IF_ERROR(impl.StartNode());
  GRAPHDB_RETURN_IF_ERROR(impl.OpenServices());
  impl.WatchReadiness();
  impl.WatchExpiry();
  impl.log.Log(env::LogLevel::kInfo, "server",
               absl::StrCat("listening for clients on ", config.grpc.listen_addr.ToString()));
  return server;
}

void Server::Run() {
  impl_->signals = std::thread([this] { impl_->WaitForSignals(); });
  impl_->signals.detach();  // it waits for a second signal until the process ends
  impl_->gateways->Start();
  impl_->loop.Run();
  impl_->gateways->Stop();
  // RocksDB flushes when it is closed, so the next start has no entries to apply again.
  impl_->write_back->Drain().IgnoreError();
  impl_->log.Log(env::LogLevel::kInfo, "server", "stopped");
}

}  // namespace graphdb::prod
