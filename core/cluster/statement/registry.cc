#include "core/cluster/statement/registry.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/api/client_call.h"
#include "core/cypher/api/datum_proto.h"
#include "core/graph/proto_memory.h"

namespace graphdb::cluster::statement {
namespace {

constexpr Duration kSweepPeriod = Duration::Milliseconds(100);
// A request is held decoded, as parameters, and again for each attempt.
constexpr uint64_t kMemoryPerRequestByte = 8;
// The parameters of a longer request are measured instead.
constexpr uint64_t kPlainRequestBytesMax = 8u << 20;
// A longer request with packed floats might exceed that size without packing. It is measured too,
// so that packing never raises its charge.
constexpr uint64_t kPackedRequestBytesMax = 5u << 20;
// Numbers start at a random point, so that an id from before a restart names no other statement.
constexpr uint64_t kFirstNumberMax = 1'000'000'000;

// The converted values take about as much as the decoded ones, but three times that if packed.
uint64_t MemoryOfRequest(const v1::ClientRequest& request, uint64_t encoded_bytes) {
  const uint64_t estimated = encoded_bytes * kMemoryPerRequestByte;
  if (!request.has_query() || encoded_bytes <= kPackedRequestBytesMax) return estimated;
  graph::ProtoSize size;
  graph::AddSize(request.query().parameters(), &size);
  const uint64_t measured =
      std::max<uint64_t>(encoded_bytes, request.query().text().size() + 2 * size.bytes +
                                            2 * sizeof(double) * size.values);
  if (encoded_bytes > kPlainRequestBytesMax) return measured;
  return size.packed_floats > 0 ? std::min(estimated, measured) : estimated;
}

std::string Shortened(const std::string& text) {
  if (text.size() <= kShownTextBytesMax) return text;
  size_t end = kShownTextBytesMax;
  while (end > 0 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return absl::StrCat(absl::string_view(text).substr(0, end), "...");
}

std::string StatusOf(const Statement& statement) {
  const bool commits =
      statement.in_batches() ? statement.batches().in_doubt() > 0 : statement.may_commit();
  if (!statement.stopped().ok() && !commits) return "Stopping";
  const std::string& blocker = statement.control()->contention.blocked_by;
  if (!blocker.empty()) return absl::StrCat("Blocked by: [", blocker, "]");
  switch (statement.phase()) {
    case Statement::Phase::kWaitingForMemory:
      return "Waiting for memory";
    case Statement::Phase::kWaitingForClient:
      return "Waiting for the client";
    case Statement::Phase::kRunning:
      break;
  }
  if (statement.is_deferred() && statement.jobs() > 0) return "Waiting for a worker";
  return commits ? "Committing" : "Running";
}

}  // namespace

std::string IdPrefix(const std::string& node) { return absl::StrCat(node, "-transaction-"); }

Registry::Registry(const NodeOptions& options, const HostLoop& loop, NodeServices& node)
    : options_(options),
      loop_(loop),
      id_prefix_(IdPrefix(options.peers.at(options.self.value()).name)),
      budget_(options.memory_budget_bytes, env_.workers),
      around_{env_, budget_, gate_, options, loop.ToNodeLoop(node.files)},
      memory_waits_(env_.clock, loop.ToNodeLoop(node.memory_queue)),
      arbiter_(loop.ToNodeLoop(node.arbiter)),
      last_number_(
          env_.random.Stream("statement.numbers", 0).Below(kFirstNumberMax / loop.count()) *
              loop.count() +
          loop.id.value()) {}

void Registry::Start(v1::ClientRequest request, Statement::Client client, Run run) {
  client.number = last_number_ += loop_.count();
  client.started = env_.clock.Monotonic();
  client.text = request.has_begin() ? "BEGIN" : Shortened(request.query().text());
  if (request.has_metadata() && request.metadata().ByteSizeLong() <= kMetadataBytesMax &&
      cypher::ParametersFromProto(request.metadata(), kMetadataDepthMax).ok()) {
    client.metadata = request.metadata();
  }
  const uint64_t encoded_bytes = request.ByteSizeLong();  // also caches the sizes of its parts
  client.query_bytes = static_cast<size_t>(request.query().GetCachedSize());
  const std::optional<std::string> forwarded_as = client.forwarded_as;
  const auto entry = std::make_shared<Entry>(around_, std::move(client));
  entry->is_query = request.has_query() && !forwarded_as.has_value();
  entry->is_begin = request.has_begin();
  if (entry->statement.may_write()) {
    entry->statement.control()->contention.name = forwarded_as ? *forwarded_as : IdOf(*entry);
  }
  ArmTimeout(entry, request);
  entry->is_huge = request.has_query() && encoded_bytes > kPlainRequestBytesMax;
  entry->request_bytes = MemoryOfRequest(request, encoded_bytes);
  entry->request = std::move(request);
  entry->run = std::move(run);
  entries_.emplace_hint(entries_.end(), entry->statement.number(), entry);
  ArmSweep();
  if (TryToAdmit(entry)) return;
  entry->statement.SetPhase(Statement::Phase::kWaitingForMemory);
  waiting_.push_back(entry);
}

// Rule J4: only a limit that the user has chosen bounds the whole of a statement in batches.
void Registry::ArmTimeout(const EntryRef& entry, const v1::ClientRequest& request) {
  Statement& statement = entry->statement;
  const bool in_batches = statement.in_batches();
  entry->default_timeout = request.timeout_ms() == 0;
  const bool per_batch =
      in_batches && (entry->default_timeout || request.query().timeout_per_batch());
  const uint32_t default_ms = entry->is_begin || in_batches ? kTimeoutMsMax : kDefaultTimeoutMs;
  const uint32_t most_ms = in_batches && !per_batch ? UINT32_MAX : kTimeoutMsMax;
  entry->timeout_ms = entry->default_timeout ? default_ms : std::min(request.timeout_ms(), most_ms);
  const Duration timeout = Duration::Milliseconds(entry->timeout_ms);
  statement.control()->deadline = entry->statement.started() + timeout;
  statement.SetTimeout(timeout);
  if (per_batch) statement.LimitStalls(timeout);
  entry->timer =
      env_.scheduler.After(timeout, "client.timeout", [this, entry] { OnTimeout(entry); });
}

bool Registry::TryToAdmit(const EntryRef& entry) {
  Statement& statement = entry->statement;
  if (statement.outcome().has_value()) {
    Finish(entry, {});
    return true;
  }
  // The memory that becomes free goes first to the statements that wait to run again.
  const bool is_large = budget_.LimitFor(entry->request_bytes) < budget_.bytes();
  if (is_large && memory_waits_.AnyWaits()) return false;
  const absl::Status held =
      statement.memory().Hold(Reservation::Part::kRequest, entry->request_bytes);
  if (!held.ok()) {
    const uint64_t needed = entry->request_bytes + Reservation::kStepBytes;
    const bool fits = needed <= budget_.LimitFor(needed);
    if (fits && !WaitsInVain(*entry)) return false;
    const absl::Status refusal = fits ? held : budget_.Exceeded();
    const v1::ErrorReason reason = absl::IsUnavailable(refusal) ? v1::UNAVAILABLE_SHARD : v1::LIMIT;
    Finish(entry,
           ErrorResponse(refusal.code(), statement.may_commit() ? v1::OUTCOME_UNKNOWN : reason,
                         std::string(refusal.message())));
    return true;
  }
  entry->admitted = true;
  statement.SetPhase(Statement::Phase::kRunning);
  Spawn(entry->run(statement, std::move(entry->request)),
        [this, entry](v1::ClientResponse response) {
          Finish(entry, std::move(response));
          memory_waits_.OnMemoryFreed();
          AdmitWaiting();
        });
  return true;
}

// Huge requests that wait for each other's memory would otherwise wait until their timeouts.
bool Registry::WaitsInVain(const Entry& entry) const {
  const auto will_free_memory = [](const auto& numbered) {
    return numbered.second->is_huge && numbered.second->admitted;
  };
  return entry.is_huge &&
         env_.clock.Monotonic() - entry.statement.started() >= MemoryQueue::kPatience &&
         std::none_of(entries_.begin(), entries_.end(), will_free_memory);
}

// In order of arrival, up to the first request that does not fit.
void Registry::AdmitWaiting() {
  if (std::exchange(admitting_, true)) return;
  while (!waiting_.empty()) {
    const EntryRef next = waiting_.front();
    if (!TryToAdmit(next)) break;
    waiting_.pop_front();
  }
  admitting_ = false;
}

// A client that named no timeout may read a large result at its own pace.
void Registry::OnTimeout(const EntryRef& entry) {
  Statement& statement = entry->statement;
  Duration allowed = Duration::Milliseconds(entry->timeout_ms);
  Duration left;
  if (statement.limits_stalls()) {
    left = *statement.control()->deadline - env_.clock.Monotonic();
  } else if (entry->default_timeout && statement.WaitedForClient() > Duration()) {
    allowed =
        std::min(allowed + statement.WaitedForClient(), Duration::Milliseconds(kTimeoutMsMax));
    left = entry->statement.started() + allowed - env_.clock.Monotonic();
  }
  if (left <= Duration()) return statement.TimeOut(static_cast<uint32_t>(allowed.milliseconds()));
  entry->timer = env_.scheduler.After(std::max(left, kSweepPeriod), "client.timeout",
                                      [this, entry] { OnTimeout(entry); });
}

void Registry::Finish(const EntryRef& entry, v1::ClientResponse response) {
  Statement& statement = entry->statement;
  env_.scheduler.Cancel(entry->timer);
  entries_.erase(entry->statement.number());
  Reservation& memory = statement.memory();
  if (!GRAPHDB_MUTANT("query.releases-memory")) memory.ReleaseAll();
  totals_.memory_bytes_peak = std::max(totals_.memory_bytes_peak, memory.node_peak());
  if (statement.has_spilled()) ++totals_.spilled_total;
  if (memory.refused()) ++totals_.memory_refusals_total;
  if (statement.outcome().has_value() && !statement.is_forwarded()) ++totals_.stopped_total;
  if (response.error().reason() == v1::UNAVAILABLE_SHARD && memory.crowded_out()) {
    response.mutable_error()->set_error_type("MemoryInUse");
  }
  statement.Answer(std::move(response));
  LogIfSlow(*entry);
  if (!IsPreferred(statement.number())) return;
  WorkerArbiter::Report report;
  report.ended.emplace_back(statement.number(), entry->limit);
  Prioritize(std::move(report));
}

bool Registry::IsPreferred(uint64_t number) const {
  return std::ranges::binary_search(priorities_.preferred, number);
}

// A stopped statement keeps the normal priority, so that it soon ends and frees its memory.
void Registry::Prioritize(WorkerArbiter::Report report) {
  if (env_.workers == nullptr || GRAPHDB_MUTANT("rule-W3.prefers-a-few")) return;
  for (const auto& [number, entry] : entries_) {
    const Statement& statement = entry->statement;
    if (!statement.is_heavy() && !statement.waits_at_gate() && !IsPreferred(number)) continue;
    if (!statement.stopped().ok()) {
      report.ended.emplace_back(number, entry->limit);
      continue;
    }
    entry->limit = statement.time_limit();
    report.heavy.push_back({number, entry->limit, statement.jobs()});
    if (statement.waits_at_gate()) report.at_gate.push_back(number);
  }
  const bool had_heavy = std::exchange(has_reported_heavy_, !report.heavy.empty());
  if (!had_heavy && !has_reported_heavy_ && priorities_.preferred.empty()) return;
  auto update = [loop = loop_.id, report = std::move(report)](WorkerArbiter& arbiter) mutable {
    return arbiter.Update(loop, std::move(report));
  };
  env::WhenResolved(
      arbiter_.Call("statement.priorities", std::move(update)),
      [this](env::Workers::Priorities chosen) { ApplyPriorities(std::move(chosen)); });
}

void Registry::ApplyPriorities(env::Workers::Priorities chosen) {
  if (chosen.preferred.empty() && priorities_.preferred.empty()) return;
  GRAPHDB_COVER("statement.overload");
  std::erase_if(chosen.deferred, [this](uint64_t number) { return !entries_.contains(number); });
  priorities_ = std::move(chosen);
  std::set<std::string> heavy_texts;
  for (const auto& [number, entry] : entries_) {
    Statement& statement = entry->statement;
    statement.SetDeferred(std::ranges::binary_search(priorities_.deferred, number));
    if (statement.is_heavy() && !priorities_.preferred.empty())
      heavy_texts.insert(statement.text());
    if (IsPreferred(number)) gate_.Open(statement);
  }
  gate_.SetHeavyTexts(heavy_texts);
}

// An error's message may quote a parameter, so the line has only its reason.
void Registry::LogIfSlow(Entry& entry) {
  if (!entry.is_query || options_.slow_statement == Duration()) return;
  const Duration took = env_.clock.Monotonic() - entry.statement.started();
  if (took < options_.slow_statement) return;
  ++totals_.slow_total;
  const v1::ErrorInfo outcome = entry.statement.outcome().value_or(v1::ErrorInfo());
  const bool client_gone = outcome.code() == static_cast<int>(absl::StatusCode::kCancelled) &&
                           outcome.reason() == v1::TIMED_OUT;
  const std::string ending = outcome.code() == 0 ? "OK"
                             : client_gone       ? "DISCONNECTED"
                                                 : v1::ErrorReason_Name(outcome.reason());
  env_.log.Log(env::LogLevel::kWarning, "query",
               absl::StrCat("slow statement ", IdOf(entry), ": ", took.milliseconds(), " ms, ",
                            entry.statement.memory().peak(), " bytes, ", ending, ": ",
                            entry.statement.text()));
}

void Registry::ArmSweep() {
  if (std::exchange(sweep_armed_, true)) return;
  env_.scheduler.After(kSweepPeriod, "statement.sweep", [this] { Sweep(); });
}

void Registry::Sweep() {
  sweep_armed_ = false;
  std::vector<EntryRef> running;
  running.reserve(entries_.size());
  for (const auto& [number, entry] : entries_) running.push_back(entry);
  for (const EntryRef& entry : running) (void)entry->statement.Unread();
  Prioritize({});
  memory_waits_.Sweep();
  // Here a request may overtake one that is too large for now, and stopped ones leave.
  admitting_ = true;
  for (const EntryRef& entry : std::exchange(waiting_, {})) {
    if (!TryToAdmit(entry)) waiting_.push_back(entry);
  }
  admitting_ = false;
  if (!entries_.empty()) ArmSweep();
}

std::string Registry::IdOf(const Entry& entry) const {
  return absl::StrCat(id_prefix_, entry.statement.number());
}

v1::StatementList Registry::Serve(const v1::StatementsRequest& request) {
  if (!request.terminate().empty()) return Terminate(request.terminate());
  v1::StatementList list;
  const Instant now = env_.clock.Monotonic();
  const int64_t now_unix_ms = env_.clock.WallUnixMilliseconds();
  for (const auto& [number, entry] : entries_) {
    if (!entry->is_query && !entry->is_begin) continue;
    const int64_t elapsed_ms = (now - entry->statement.started()).milliseconds();
    v1::RunningStatement* const shown = list.add_statements();
    shown->set_id(IdOf(*entry));
    shown->set_text(entry->statement.text());
    *shown->mutable_metadata() = entry->statement.metadata();
    shown->set_user(entry->statement.user());
    shown->set_status(StatusOf(entry->statement));
    shown->set_started_unix_ms(now_unix_ms - elapsed_ms);
    shown->set_elapsed_ms(static_cast<uint64_t>(elapsed_ms));
    shown->set_memory_bytes(entry->statement.memory_bytes());
    const txn::Contention& contention = entry->statement.control()->contention;
    if (entry->statement.in_batches()) *shown->mutable_batches() = entry->statement.batches();
    shown->set_conflicts(contention.conflicts);
    if (!contention.blocked_by.empty()) shown->set_waiting_for(contention.resource);
  }
  return list;
}

v1::StatementList Registry::Terminate(const std::string& id) {
  const auto found = std::find_if(entries_.begin(), entries_.end(), [&](const auto& numbered) {
    const Entry& listed = *numbered.second;
    return (listed.is_query || listed.is_begin) && IdOf(listed) == id;
  });
  v1::StatementList answer;
  if (found == entries_.end()) {
    answer.set_outcome(kTransactionNotFound);
    return answer;
  }
  const EntryRef entry = found->second;
  answer.set_user(entry->statement.user());
  if (entry->statement.may_commit() && !entry->statement.has_partial_effect()) {
    answer.set_outcome("The transaction is committing and cannot be stopped.");
    return answer;
  }
  env_.log.Log(env::LogLevel::kInfo, "query", absl::StrCat("terminating statement ", id));
  entry->statement.Terminate();
  answer.set_outcome("Transaction terminated.");
  return answer;
}

WorkStats Registry::Stats() {
  WorkStats stats = totals_;
  stats.running = entries_.size();
  for (const auto& [number, entry] : entries_) {
    if (entry->statement.is_forwarded()) ++stats.running_for_peers;
  }
  stats.waiting_for_memory = waiting_.size();
  stats.waiting_to_run_again = memory_waits_.size();
  stats.deferred = priorities_.deferred.size();
  stats.memory_bytes = budget_.reserved();
  stats.memory_bytes_peak = std::max(stats.memory_bytes_peak, stats.memory_bytes);
  stats.memory_budget_bytes = budget_.bytes();
  return stats;
}

}  // namespace graphdb::cluster::statement
