#include "core/cluster/replica/index_parts.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/env/loop_ref.h"
#include "core/env/workers.h"
#include "core/shard/index/build.h"
#include "core/shard/index/build_part.h"
#include "core/shard/key_load.h"
#include "core/shard/records.h"

namespace graphdb::cluster {
namespace {

constexpr size_t kPartSorterBytes = 16u << 20;

}  // namespace

struct IndexParts::Job {
  v1::IndexPart part;  // with its end once it is complete
  std::string position;
  // While a slice runs, only the worker uses these two.
  std::unique_ptr<shard::LoadWriter> writer;
  absl::StatusOr<bool> complete = false;
  std::optional<Instant> admitted;  // of the running slice, if the budget has admitted it
  bool urgent = false;              // its shard is paused
  bool ended = false;
  bool dropped = false;
  std::unique_ptr<env::SortedLoad> load;
  std::vector<Completion<void>> waiters;
};

absl::StatusOr<v1::ShardStateRecord> IndexParts::StateOf(ShardId shard) const {
  GRAPHDB_ASSIGN_OR_RETURN(auto state, shard::GetRecord<v1::ShardStateRecord>(
                                           env_.kv, "shard state", shard::StateKey(shard)));
  return std::move(state).value_or(v1::ShardStateRecord());
}

IndexParts::Job* IndexParts::Find(ShardId shard) const {
  const auto found = jobs_.find(shard);
  return found == jobs_.end() ? nullptr : found->second.get();
}

absl::Status IndexParts::Follow(ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(v1::ShardStateRecord state, StateOf(shard));
  const std::optional<v1::IndexPart> next = shard::NextPart(state.indexes());
  const Job* const job = Find(shard);
  if (!next.has_value()) {
    Drop(shard);
  } else if (job == nullptr || !shard::IsSamePart(job->part, *next)) {
    Begin(shard, std::move(state), std::nullopt);
  }
  return absl::OkStatus();
}

void IndexParts::Drop(ShardId shard) {
  const auto found = jobs_.find(shard);
  if (found == jobs_.end()) return;
  const JobRef job = std::move(found->second);
  jobs_.erase(found);
  std::erase(queue_, job);
  job->dropped = true;
  Wake(*job);
}

void IndexParts::Begin(ShardId shard, v1::ShardStateRecord state, std::optional<std::string> end) {
  Drop(shard);
  const JobRef job = jobs_[shard] = std::make_shared<Job>();
  job->part = shard::NextPart(state.indexes()).value_or(v1::IndexPart());
  shard::PartWriter::Tools tools{env_.kv.Snapshot(), env_.kv.NewSorter(kPartSorterBytes),
                                 env_.kv.NewLoad()};
  if (tools.sorter == nullptr || tools.load == nullptr) {
    job->complete = absl::UnimplementedError("this engine has no loads");
    job->ended = true;
    return;
  }
  if (job->part.generation() != 0) {
    job->writer =
        std::make_unique<shard::KeyRunWriter>(shard, *shard::FindOpenKeyRun(state.indexes()),
                                              std::move(tools.snapshot), std::move(tools.load));
  } else {
    job->writer = std::make_unique<shard::PartWriter>(shard, std::move(state), std::move(end),
                                                      std::move(tools));
  }
  queue_.push_back(job);
  StartQueued();
}

void IndexParts::StartQueued() {
  const size_t threads = env_.workers == nullptr ? 1 : env_.workers->threads();
  const size_t most = std::max<size_t>(1, budget_.limited() ? threads / 2 : threads);
  while (running_ < most && !queue_.empty()) {
    ++running_;
    const JobRef job = std::move(queue_.front());
    queue_.pop_front();
    AskForSlice(job);
  }
}

// A paused shard may be waiting for the turn of any running job.
void IndexParts::AskForSlice(const JobRef& job) {
  if (std::ranges::any_of(jobs_, [](const auto& one) { return one.second->urgent; })) {
    return RunSlice(job);
  }
  pausing_.push_back(job);
  env::WhenResolved(budget_.Admit(), [this](Instant admitted) {
    if (pausing_.empty()) return budget_.Charge(admitted);
    const JobRef next = std::move(pausing_.front());
    pausing_.pop_front();
    next->admitted = admitted;
    RunSlice(next);
  });
}

void IndexParts::RunSlice(const JobRef& job) {
  auto work = [job, workers = env_.workers] {
    job->complete =
        job->writer->Continue([workers] { return workers != nullptr && workers->SliceIsOver(); });
  };
  if (env_.workers == nullptr) {
    work();
    env_.scheduler.Post("index.part", [this, job] { EndSlice(job); });
    return;
  }
  env_.workers->Run(env::Workers::Lane::kBackground, "index.part", std::move(work),
                    [this, job] { EndSlice(job); });
}

void IndexParts::EndSlice(const JobRef& job) {
  if (const auto admitted = std::exchange(job->admitted, std::nullopt)) budget_.Charge(*admitted);
  job->position = job->writer->position();
  if (!job->dropped && job->complete.ok() && !*job->complete) return AskForSlice(job);
  if (!job->dropped && job->complete.ok()) {
    job->part.set_end(job->writer->end());
    job->load = job->writer->TakeLoad();
  }
  // Those who wait for the part derive it again, so nothing else would show the fault.
  if (absl::IsUnavailable(job->complete.status())) {
    env_.log.Log(
        env::LogLevel::kWarning, "cluster",
        absl::StrCat("a part of an index is built again: ", job->complete.status().message()));
  }
  job->writer.reset();
  job->ended = true;
  GRAPHDB_CHECK_GT(running_, 0u);
  --running_;
  Wake(*job);
  StartQueued();
  const auto is_open = [](const auto& one) { return !one.second->ended; };
  GRAPHDB_CHECK_SIM(std::ranges::count_if(jobs_, is_open) <=
                    std::ssize(queue_) + static_cast<ptrdiff_t>(running_))
      << "a job is neither queued nor running";
}

// In events of their own, because the caller may be in the middle of applying an entry.
void IndexParts::Wake(Job& job) {
  for (Completion<void>& waiter : std::exchange(job.waiters, {})) {
    env_.scheduler.Post("index.part", [waiter]() mutable { waiter.Resolve(); });
  }
}

Completion<void> IndexParts::WhenEnded(ShardId shard, bool urgent) {
  const JobRef& job = jobs_.at(shard);
  job->urgent = job->urgent || urgent;
  if (urgent && std::erase(queue_, job) > 0) queue_.push_front(job);
  if (urgent) {
    for (const JobRef& pausing : std::exchange(pausing_, {})) RunSlice(pausing);
  }
  return job->waiters.emplace_back();
}

Task<absl::StatusOr<v1::IndexPart>> IndexParts::Await(ShardId shard) {
  GRAPHDB_CO_RETURN_IF_ERROR(Follow(shard));
  if (Find(shard) != nullptr && !Find(shard)->ended) co_await WhenEnded(shard, false);
  const Job* const job = Find(shard);
  if (job == nullptr || !job->ended) co_return absl::CancelledError("the part has been closed");
  if (job->complete.ok()) co_return job->part;
  const absl::Status failure = job->complete.status();
  Drop(shard);
  co_return failure;
}

std::string IndexParts::PositionOf(ShardId shard) const {
  const Job* const job = Find(shard);
  return job == nullptr ? "" : job->position;
}

Task<absl::StatusOr<std::unique_ptr<env::SortedLoad>>> IndexParts::Take(ShardId shard,
                                                                        v1::ShardCommand command) {
  const v1::IndexPart& part = command.control().build_step().ingest_part();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::ShardStateRecord state, StateOf(shard));
  if (command.epoch() != state.epoch() || !shard::IsNext(state.indexes(), part)) co_return nullptr;
  for (bool own = false;;) {  // each round begins a job, or waits for its end
    const Job* job = Find(shard);
    const bool is_other = job != nullptr && job->ended && job->part.end() != part.end() &&
                          !GRAPHDB_MUTANT("rule-X1.part-has-its-end");
    const bool has_failed = job != nullptr && job->ended && !job->complete.ok();
    if (has_failed && own) {
      const absl::Status failure = job->complete.status();
      Drop(shard);
      co_return failure;
    }
    if (job == nullptr || !shard::IsSamePart(job->part, part) || is_other || has_failed) {
      GRAPHDB_COVER("cluster.index_part_in_pause");
      Begin(shard, state, part.end());
      own = true;
    } else if (job->ended) {
      break;
    } else {
      co_await WhenEnded(shard, /*urgent=*/true);
    }
  }
  const v1::IndexPart& built = Find(shard)->part;
  GRAPHDB_CHECK_SIM(shard::IsSamePart(built, part) && built.end() == part.end());
  std::unique_ptr<env::SortedLoad> load = std::move(Find(shard)->load);
  Drop(shard);
  co_return load;
}

}  // namespace graphdb::cluster
