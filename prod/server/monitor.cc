#include "prod/server/monitor.h"

#include <algorithm>
#include <ctime>
#include <future>
#include <memory>
#include <utility>

#include "prod/server/process_stats.h"

namespace graphdb::prod {
namespace {

const int64_t kStartedUnixS = std::time(nullptr);

constexpr Duration kTick = Duration::Milliseconds(100);
// The groups start a little after the node, and their first terms should not be missed.
constexpr Duration kStartUp = Duration::Seconds(10);
// A loop that does not answer within this time is not healthy.
constexpr std::chrono::milliseconds kLoopAnswers{2'000};
constexpr std::chrono::milliseconds kScrapeWait{1'000};
constexpr std::chrono::milliseconds kPageWait{4'000};
constexpr Duration kMigrationWait = Duration::Milliseconds(400);
constexpr Duration kHealthWait = Duration::Milliseconds(700);
constexpr Duration kClusterWait = Duration::Milliseconds(1'500);
// The page asks every node, and anybody may request it.
constexpr Duration kPageKept = Duration::Seconds(1);
constexpr char kStuck[] = "the event loop is not responding";

double Seconds(Duration duration) { return static_cast<double>(duration.nanoseconds()) / 1e9; }

void AddNode(const cluster::Node& node, Sample* sample) {
  sample->ready = node.ready();
  sample->backup = node.backup();
  sample->scrub = node.scrub();
  sample->fitness = node.fitness();
  sample->started_unix_s = kStartedUnixS;
  sample->holds_upgrade = node.holds_upgrade();
  const auto member = [](const cluster::PeerSpec& peer) { return !peer.removed; };
  sample->peers_configured = static_cast<uint64_t>(
      std::max<int64_t>(std::count_if(node.peers().begin(), node.peers().end(), member) - 1, 0));
  const cluster::AdjacencyStats adjacency = node.adjacency();
  sample->adjacency_hits = adjacency.hits;
  sample->adjacency_misses = adjacency.misses;
  sample->adjacency_lists = adjacency.lists;
  sample->adjacency_bytes = adjacency.bytes;
}

void AddWork(const cluster::WorkStats& work, Sample* sample) {
  sample->requests_running = work.running;
  sample->requests_waiting_for_memory = work.waiting_for_memory + work.waiting_to_run_again;
  sample->statements_deferred = work.deferred;
  sample->request_memory_bytes = work.memory_bytes;
  sample->request_memory_peak_bytes = work.memory_bytes_peak;
  sample->memory_budget_bytes = work.memory_budget_bytes;
  sample->memory_refusals = work.memory_refusals_total;
  sample->statements_stopped = work.stopped_total;
  sample->writes_forwarded = work.forwarded_total;
  sample->background_percent = work.background_percent;
  sample->background_waited_ns = work.background_waited_ns_total;
  sample->slow_statements = work.slow_total;
  sample->conflicts = work.conflicts_total;
  sample->reservations = work.reservations_total;
  sample->requests_waiting_for_turn = work.waiting_for_turn;
  sample->waited_for_turn_ns = work.waited_for_turn_ns_total;
  sample->read_cache_bytes = work.read_cache.bytes;
  sample->read_cache_loads = work.read_cache.loads_total;
  sample->read_cache_statements = work.read_cache.statements_total;
  sample->read_cache_disk_bytes = work.read_cache.disk_bytes;
  sample->read_cache_reuses = work.read_cache.reuses_total;
  sample->read_cache_waits = work.read_cache.waits_total;
  sample->read_cache_misses = work.read_cache.misses_total;
  sample->statements_spilled = work.spilled_total;
}

}  // namespace

Monitor::Monitor(Sources sources)
    : in_(std::move(sources)), started_(in_.clock->Monotonic()), history_at_(started_) {
  Tick(started_);
}

void Monitor::Tick(Instant due) {
  const Instant now = in_.clock->Monotonic();
  in_.machine->NoteLoopDelay(Seconds(std::max(now - due, Duration())));
  tick_due_ms_ = (now + kTick - started_).milliseconds();
  in_.loop->After(kTick, "monitor.tick", [this, next = now + kTick] { Tick(next); });
  const bool records = now - history_at_ >= History::kPeriod;
  if (records) {
    const std::lock_guard<std::mutex> lock(mutex_);
    history_.Add(in_.requests->Operations(false), in_.requests->Operations(true),
                 now - std::exchange(history_at_, now));
  }
  if (records || now - started_ < kStartUp) Collect([](const Sample&) {});
}

void Monitor::Collect(absl::AnyInvocable<void(Sample)> done) {
  in_.node->CollectWork([this, done = std::move(done)](const cluster::WorkStats& work) mutable {
    CollectWith(work, std::move(done));
  });
}

void Monitor::CollectWith(const cluster::WorkStats& work, absl::AnyInvocable<void(Sample)> done) {
  Sample sample;
  AddWork(work, &sample);
  sample.node = in_.node_name;
  sample.version = in_.version;
  sample.loop_events = in_.loop->events();
  sample.loop_longest_event_us = in_.loop->longest_event_us();
  sample.loop_busy_seconds = Seconds(in_.loop->busy());
  sample.loop_cpu_seconds = ThreadCpuSeconds();
  sample.problem = in_.why_not_ready();
  AddNode(*in_.node, &sample);
  in_.add_ports(&sample);
  v1::ClientRequest request;
  request.mutable_admin()->mutable_raft_stats();
  auto finish = [this, sample = std::move(sample),
                 done = std::move(done)](const v1::ClientResponse& response) mutable {
    if (!response.last()) return;
    sample.raft = response.admin().raft_stats();
    for (const v1::RaftGroupStats& group : sample.raft.groups()) {
      // A new replica has no term until it hears from its leader.
      uint64_t& seen = terms_[group.group()];
      if (seen > 0 && group.term() > seen) elections_ += group.term() - seen;
      seen = std::max(seen, group.term());
    }
    sample.elections = elections_;
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      Sample previous = std::exchange(last_, sample);
      last_.migration = std::move(previous.migration);
      last_.health = std::move(previous.health);
    }
    done(std::move(sample));
  };
  in_.node->HandleClient(std::move(request), std::move(finish), nullptr, {.trusted = true});
}

void Monitor::Ask(const v1::AdminRequest& request, Duration wait, const Answer& done) {
  const auto pending = std::make_shared<Answer>(done);
  const auto once = [pending](const v1::ClientResponse& response) {
    if (*pending != nullptr) std::exchange(*pending, nullptr)(response.admin());
  };
  in_.loop->After(wait, "monitor.timeout", [once] { once({}); });
  v1::ClientRequest whole;
  whole.set_timeout_ms(static_cast<uint32_t>(wait.milliseconds() * 9 / 10));
  *whole.mutable_admin() = request;
  // Posted, because the caller may be one of the node's callbacks.
  in_.loop->Post("monitor.ask", [this, whole, once] {
    in_.node->HandleClient(whole, once, nullptr, {.trusted = true});
  });
}

void Monitor::AskMigration(const Answer& done) {
  v1::AdminRequest request;
  request.mutable_migrate()->set_route(true);
  Ask(request, kMigrationWait, [this, request, done](const v1::AdminResponse& route) mutable {
    if (route.migrate().route().phase() == v1::MIGRATION_NONE) return done({});
    request.mutable_migrate()->set_status(true);
    Ask(request, kMigrationWait, done);
  });
}

void Monitor::RefreshHealth(const std::function<void(bool)>& done) {
  v1::AdminRequest request;
  request.mutable_cluster_status()->set_skip_silent(true);
  Ask(request, kHealthWait, [this, done](const v1::AdminResponse& response) {
    {
      const std::lock_guard<std::mutex> lock(mutex_);
      last_.health = response.cluster_status().health();
    }
    done(true);
  });
}

void Monitor::CollectView(const std::function<void(StatusView)>& done) {
  const auto view = std::make_shared<StatusView>();
  const auto arrived = [view, done, missing = std::make_shared<int>(4)] {
    if (--*missing == 0) done(*view);
  };
  Collect([this, view, arrived](const Sample& sample) {
    view->problem = sample.problem;
    view->backup = sample.backup;
    view->shows_backup_target = in_.is_open();
    arrived();
  });
  v1::AdminRequest request;
  request.mutable_cluster_status();
  Ask(request, kClusterWait, [view, arrived](const v1::AdminResponse& response) {
    view->cluster = response.cluster_status();
    arrived();
  });
  request.mutable_membership()->set_list(true);
  Ask(request, kClusterWait, [view, arrived](const v1::AdminResponse& response) {
    view->members = response.membership();
    arrived();
  });
  AskMigration([this, view, arrived](const v1::AdminResponse& response) {
    view->migration = response.migrate().status();
    // The text may quote data, and the page needs no login.
    if (!in_.is_open() && !view->migration.problem().empty()) {
      view->migration.set_problem("There is a problem; run graphdb-cli migrate status.");
    }
    arrived();
  });
}

void Monitor::Metrics(absl::AnyInvocable<void(v1::MetricsAnswer)> done) {
  in_.loop->Post("operator.metrics", [this, done = std::move(done)]() mutable {
    Collect([this, done = std::move(done)](const Sample& sample) mutable {
      v1::MetricsAnswer metrics;
      metrics.set_uptime_ms(
          static_cast<uint64_t>((in_.clock->Monotonic() - started_).milliseconds()));
      *metrics.mutable_reads() = in_.requests->Operations(false);
      *metrics.mutable_writes() = in_.requests->Operations(true);
      metrics.set_cache_hits(sample.adjacency_hits);
      metrics.set_cache_misses(sample.adjacency_misses);
      metrics.set_elections(sample.elections);
      metrics.set_resident_bytes(ResidentBytes());
      done(std::move(metrics));
    });
  });
}

template <typename T>
std::optional<T> Monitor::OnLoop(std::chrono::milliseconds wait,
                                 std::function<void(std::function<void(T)>)> work) {
  auto promise = std::make_shared<std::promise<T>>();
  std::future<T> future = promise->get_future();
  in_.loop->Post("monitor.sample", [promise = std::move(promise), work = std::move(work)] {
    work([promise](T value) { promise->set_value(std::move(value)); });
  });
  if (future.wait_for(wait) != std::future_status::ready) return std::nullopt;
  try {
    return future.get();
  } catch (const std::future_error&) {
    return std::nullopt;  // The loop has ended.
  }
}

std::optional<Sample> Monitor::TakeSample() {
  return OnLoop<Sample>(kLoopAnswers, [this](const auto& done) { Collect(done); });
}

std::string Monitor::MetricsText() {
  OnLoop<bool>(kScrapeWait, [this](const auto& done) {
    const auto arrived = [done, missing = std::make_shared<int>(3)](bool) {
      if (--*missing == 0) done(true);
    };
    Collect([arrived](const Sample&) { arrived(true); });
    RefreshHealth(arrived);
    AskMigration([this, arrived](const v1::AdminResponse& response) {
      const std::lock_guard<std::mutex> lock(mutex_);
      last_.migration = response.migrate().status();
      arrived(true);
    });
  });
  return LastMetricsText();
}

std::string Monitor::LastMetricsText() {
  Sample sample;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    sample = last_;
  }
  sample.resident_bytes = ResidentBytes();
  sample.cpu_seconds = ProcessCpuSeconds();
  MachineSample machine = in_.look_at_machine();
  const Instant due = started_ + Duration::Milliseconds(tick_due_ms_);
  machine.loop_blocked_seconds = Seconds(std::max(in_.clock->Monotonic() - due, Duration()));
  return SampleText(sample) + in_.machine->Text(machine) + in_.requests->Text();
}

absl::Status Monitor::Ready() {
  const std::optional<Sample> sample = TakeSample();
  if (!sample.has_value()) return absl::UnavailableError(kStuck);
  if (sample->problem.empty()) return absl::OkStatus();
  std::string text = sample->problem;
  if (sample->ready) return absl::UnavailableError(text);
  // The cause may lie with other nodes.
  OnLoop<bool>(kScrapeWait, [this](const auto& done) { RefreshHealth(done); });
  const std::lock_guard<std::mutex> lock(mutex_);
  for (const std::string& line : last_.health.problems()) text += "\n" + line;
  for (const std::string& line : last_.health.remedies()) text += "\n" + line;
  return absl::UnavailableError(text);
}

std::string Monitor::Status() {
  const std::lock_guard<std::mutex> page_lock(page_mutex_);
  if (!page_.empty() && in_.clock->Monotonic() - page_at_ < kPageKept) return page_;
  std::optional<StatusView> view =
      OnLoop<StatusView>(kPageWait, [this](const auto& done) { CollectView(done); });
  if (!view.has_value()) view.emplace().problem = kStuck;
  view->node = in_.node_name;
  view->version = in_.version;
  {
    const std::lock_guard<std::mutex> lock(mutex_);
    view->history = history_.points();
  }
  page_ = StatusPage(*view);
  page_at_ = in_.clock->Monotonic();
  return page_;
}

HttpServer::Pages Monitor::Pages() {
  return {.metrics = [this] { return MetricsText(); },
          .healthy =
              [this] { return TakeSample() ? absl::OkStatus() : absl::UnavailableError(kStuck); },
          .ready = [this] { return Ready(); },
          .status = [this] { return Status(); }};
}

}  // namespace graphdb::prod
