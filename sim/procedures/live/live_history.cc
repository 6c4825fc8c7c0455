#include "sim/procedures/live/live_history.h"

#include <algorithm>
#include <set>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "sim/check/time_order.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

using Request = LiveHistory::Request;
using Commit = LiveHistory::Commit;

std::string NameOf(const Request& request) { return OpName(request.client, request.invoked); }

std::string Where(const Commit& commit) {
  return absl::StrCat("at timestamp ", commit.ts.value(), " on the ",
                      commit.on_cluster ? "cluster" : "source");
}

Clue ClueOf(const Request& write, const Commit& commit) {
  Clue clue;
  for (const v1::ElementResult& result : commit.result.results()) {
    if (result.has_node()) clue.elements.push_back(result.node().id());
    if (result.has_edge()) clue.elements.push_back(result.edge().id());
  }
  for (const v1::ElementOp& op : write.batch.ops()) {
    for (const uint64_t id : {op.update_node().id(), op.delete_node().id(), op.update_edge().id(),
                              op.delete_edge().id()}) {
      if (id != 0) clue.elements.push_back(id);
    }
  }
  return clue;
}

MaybeViolation CheckRead(const Request& request, Timestamp at, const LedgerGraph& graph) {
  const v1::BatchRequest& asked = request.write ? request.first_read : request.batch;
  const v1::BatchResult& result = request.write ? request.first_result : request.response.batch();
  Clue clue;
  const std::string difference = result.results_size() == asked.ops_size()
                                     ? CompareReads(asked, result, graph, &clue)
                                     : absl::StrCat("it has ", result.results_size(), " results");
  if (difference.empty()) return std::nullopt;
  return Violation{
      "live-read",
      absl::StrCat(request.write ? "a read within " : "", NameOf(request),
                   " differs from the ledger at timestamp ", at.value(), ": ", difference),
      clue};
}

Violation Twice(const Request& write, const Commit& first, const Commit& second) {
  return {
      "exactly-once",
      absl::StrCat(NameOf(write), " was committed twice, ", Where(first), " and ", Where(second)),
      ClueOf(write, second)};
}

}  // namespace

size_t LiveHistory::Begin(Request request) {
  if (request.write && request.session != 0) writes_[{request.session, request.sequence}] = size();
  requests_.push_back(std::move(request));
  return size() - 1;
}

void LiveHistory::ReadyToCommit(size_t number, v1::BatchResult first_result,
                                v1::BatchResult step_results) {
  requests_[number].first_result = std::move(first_result);
  requests_[number].step_results = std::move(step_results);
}

void LiveHistory::End(size_t number, Duration now, Outcome outcome, v1::ClientResponse response) {
  Request& request = requests_[number];
  request.completed = now;
  request.outcome = outcome;
  request.response = std::move(response);
}

MaybeViolation LiveHistory::OnCommit(uint64_t session, uint64_t sequence, Commit commit,
                                     const std::string& result) {
  const auto known = writes_.find({session, sequence});
  if (known == writes_.end() || !requests_[known->second].statement) {
    // The result of another client need not be that of a batch.
    if (known != writes_.end() || absl::StrContains(result, kTagProperty)) {
      GRAPHDB_CHECK(commit.result.ParseFromString(result));
    }
  }
  const std::optional<int64_t> tag =
      IntProperty(ResultAt(commit.result, 0).node().properties(), kTagProperty);
  const size_t number =
      known != writes_.end() ? known->second : static_cast<size_t>(tag.value_or(-1));
  newest_commit_ = std::max(newest_commit_, commit.ts);
  if (number >= size() && has_others_) {
    other_commits_.insert(commit.ts);
    const auto [first, fresh] = other_writes_.emplace(std::pair(session, sequence), commit);
    if (fresh) return std::nullopt;
    return Violation{"exactly-once", absl::StrCat("request ", sequence, " of session ", session,
                                                  " was committed twice, ", Where(first->second),
                                                  " and ", Where(commit))};
  }
  if (number >= size()) {
    return Violation{"phantom",
                     absl::StrCat("a write that no client sent was committed ", Where(commit))};
  }
  Request& write = requests_[number];
  if (write.in_steps && !write.step_results.has_value()) {
    return Violation{"exactly-once",
                     absl::StrCat(NameOf(write), " was committed ", Where(commit),
                                  ", but its client had rolled it back or not asked for that"),
                     ClueOf(write, commit)};
  }
  if (write.in_steps) commit.result = *write.step_results;
  write.commits.push_back(std::move(commit));
  if (write.commits.size() == 1 || cluster_lost_) return std::nullopt;
  return Twice(write, write.commits[0], write.commits[1]);
}

void LiveHistory::OnFence(uint64_t session, uint64_t sequence, Commit fence) {
  const auto known = writes_.find({session, sequence});
  if (known == writes_.end()) return;
  // A late attempt writes a fence too, but the reported failure did not rest on that one.
  Request& write = requests_[known->second];
  if (write.outcome != Outcome::kFail) write.fences.push_back(std::move(fence));
}

bool LiveHistory::IsLost(const Commit& commit) const {
  return loss_.has_value() && commit.on_cluster && commit.ts > loss_->kept;
}

bool LiveHistory::IsLost(const Request& request) const {
  if (request.write) {
    return std::any_of(request.commits.begin(), request.commits.end(),
                       [this](const Commit& commit) { return IsLost(commit); });
  }
  return loss_.has_value() && request.invoked < loss_->reopened &&
         request.response.commit_timestamp() > loss_->kept.value();
}

bool LiveHistory::FencesAreLost(const Request& write, const Commit& commit) const {
  return loss_.has_value() && !commit.on_cluster && commit.ts > loss_->kept &&
         !write.fences.empty() &&
         std::all_of(write.fences.begin(), write.fences.end(),
                     [this](const Commit& fence) { return IsLost(fence); });
}

MaybeViolation LiveHistory::CheckOutcome(const Request& write) const {
  const Commit* kept = nullptr;
  bool reported = false;
  for (const Commit& commit : write.commits) {
    reported = reported ||
               (commit.ts.value() == write.response.commit_timestamp() &&
                commit.result.SerializeAsString() == write.response.batch().SerializeAsString());
    if (IsLost(commit)) continue;
    if (kept != nullptr) return Twice(write, *kept, commit);
    kept = &commit;
  }
  if (write.outcome == Outcome::kFail && kept != nullptr && !FencesAreLost(write, *kept)) {
    return Violation{
        "exactly-once",
        absl::StrCat(NameOf(write), " was reported as failed (", write.response.error().message(),
                     "), but was committed ", Where(*kept)),
        WithValues("no commit", "a commit " + Where(*kept), ClueOf(write, *kept))};
  }
  if (write.outcome != Outcome::kOk || reported) return std::nullopt;
  return Violation{
      "exactly-once",
      absl::StrCat(NameOf(write), " was acknowledged at timestamp ",
                   write.response.commit_timestamp(), ", but was ",
                   kept == nullptr ? "never committed" : "committed differently " + Where(*kept)),
      WithValues(absl::StrCat("a commit at ", write.response.commit_timestamp()),
                 kept == nullptr ? "none" : "a commit " + Where(*kept),
                 ClueOf(write, {.ts = {}, .result = write.response.batch()}))};
}

MaybeViolation LiveHistory::CheckIds() const {
  std::map<std::pair<bool, uint64_t>, const Request*> chosen;
  for (const Request& write : requests_) {
    for (const Commit& commit : write.commits) {
      for (int i = 0; i < write.batch.ops_size() && !IsLost(commit); ++i) {
        const v1::ElementOp& op = write.batch.ops(i);
        const bool node = op.has_create_node() && op.create_node().id() == 0;
        if (!node && !op.has_create_edge()) continue;
        const v1::ElementResult& result = ResultAt(commit.result, i);
        const uint64_t id = node ? result.node().id() : result.edge().id();
        const auto [first, fresh] = chosen.emplace(std::pair(node, id), &write);
        if (fresh) continue;
        return Violation{
            "unique-id",
            absl::StrCat(NameOf(*first->second), " and ", NameOf(write), " were both given the ",
                         node ? "node" : "relationship", " id ", id),
            {.elements = {id}}};
      }
    }
  }
  return std::nullopt;
}

MaybeViolation LiveHistory::Replay(LedgerGraph* graph) const {
  std::multimap<Timestamp, std::pair<const Request*, const Commit*>> commits;
  std::multimap<Timestamp, const Request*> reads = {{kMaxTimestamp, nullptr}};
  for (const Request& request : requests_) {
    for (const Commit& commit : request.commits) {
      if (IsLost(commit)) continue;
      commits.emplace(commit.ts, std::pair(&request, &commit));
      if (request.in_steps) reads.emplace(Timestamp(commit.ts.value() - 1), &request);
    }
    if (request.write || request.outcome != Outcome::kOk || IsLost(request)) continue;
    reads.emplace(Timestamp(request.response.commit_timestamp()), &request);
  }
  *graph = LedgerGraph();
  auto next = commits.begin();
  for (const auto& [at, read] : reads) {
    if (next != commits.end() && next->first <= at) {
      GraphLedger ledger(std::move(*graph));
      for (; next != commits.end() && next->first <= at; ++next) {
        ledger.Commit(next->first, next->second.first->batch, next->second.second->result);
      }
      absl::StatusOr<LedgerGraph> later = ledger.At(at);
      if (!later.ok()) return Violation{"graph-ledger", std::string(later.status().message())};
      *graph = *std::move(later);
    }
    if (read == nullptr) continue;
    if (MaybeViolation violation = CheckRead(*read, at, *graph)) return violation;
  }
  return std::nullopt;
}

MaybeViolation LiveHistory::CheckRealTime() const {
  std::vector<TimedAnswer> answers;
  for (const Request& request : requests_) {
    if (request.outcome != Outcome::kOk || IsLost(request)) continue;
    answers.push_back({request.client, request.invoked, request.completed,
                       Timestamp(request.response.commit_timestamp())});
  }
  return CheckTimeOrder(std::move(answers));
}

MaybeViolation LiveHistory::Check(LedgerGraph* graph) const {
  for (const Request& request : requests_) {
    if (!request.write) continue;
    if (MaybeViolation violation = CheckOutcome(request)) return violation;
  }
  if (MaybeViolation violation = CheckRealTime()) return violation;
  if (MaybeViolation violation = CheckIds()) return violation;
  return Replay(graph);
}

}  // namespace graphdb::sim
