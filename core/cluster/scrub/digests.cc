#include "core/cluster/scrub/digests.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/entry_load.h"
#include "core/env/loop_ref.h"
#include "core/env/workers.h"
#include "core/shard/shard_map.h"
#include "core/shard/stored_key_sets.h"
#include "core/storage/keys.h"

namespace graphdb::cluster::scrub {
namespace {

// Named limit "scrub.speedup_max": the rate doubles at most this often.
constexpr uint32_t kDoublingsMax = 4;
constexpr Duration kReachIndexWithin = Duration::Seconds(10);
constexpr Duration kAbandonedAfter = Duration::Seconds(15);
// A small key costs more processor time than its bytes suggest.
constexpr uint64_t kBytesPerKey = 256;
constexpr uint64_t kHashStepBytes = 512u << 10;
constexpr uint32_t kHashStepKeysMin = 16;

std::vector<storage::KeyRange> KeysOfGroup(ShardId group, uint16_t shards) {
  if (group == kMetaGroup) return storage::OwnedRanges(group, storage::SlotSet());
  const shard::ShardMap map = shard::ShardMap::Equal(shards);
  return storage::OwnedRanges(group, storage::SlotSet(map.Entry(group).slots));
}

}  // namespace

uint64_t RateAfter(uint64_t bytes_per_second, uint32_t interruptions) {
  return bytes_per_second << std::min(interruptions, kDoublingsMax);
}

// Reads on any thread. No iterator outlives a step, because it would keep obsolete files.
class Digests::Hasher {
 public:
  Hasher(std::unique_ptr<env::KvReader> reader, std::vector<storage::KeyRange> ranges,
         shard::StoredKeySets key_sets)
      : reader_(std::move(reader)), ranges_(std::move(ranges)), key_sets_(std::move(key_sets)) {}

  void Step(uint64_t keys_max) {
    cost_ = 0;
    const uint64_t last_key = keys_ + keys_max;
    for (; range_ < ranges_.size(); ++range_) {
      storage::KeyRange& range = ranges_[range_];
      const std::unique_ptr<env::KvIterator> at = reader_->Iterate(range.begin, range.end);
      for (; at->Valid(); at->Next()) {
        if (cost_ >= kHashStepBytes || keys_ == last_key) {
          range.begin = std::string(at->key());
          return;
        }
        cost_ += kBytesPerKey + at->key().size() + at->value().size();
        if (key_sets_.IsDropped(at->key()) && !GRAPHDB_MUTANT("rule-X15.scrub-skips")) continue;
        hash_ = KeyedHash128(KeyedHash128(hash_, at->key()), at->value());
        ++keys_;
      }
      failed_ = !at->status().ok();
      if (failed_) return;
    }
  }

  bool failed() const { return failed_; }
  bool done() const { return range_ == ranges_.size(); }
  uint64_t cost() const { return cost_; }  // of the last step, in bytes
  uint64_t keys() const { return keys_; }
  const Hash128& hash() const { return hash_; }

 private:
  const std::unique_ptr<env::KvReader> reader_;
  std::vector<storage::KeyRange> ranges_;
  const shard::StoredKeySets key_sets_;
  size_t range_ = 0;
  Hash128 hash_;
  uint64_t keys_ = 0;
  uint64_t cost_ = 0;
  bool failed_ = false;
};

Digests::Job& Digests::Reset(ShardId group, uint64_t round) {
  Job& job = *(jobs_[group] = std::make_shared<Job>());
  job.round = round;
  job.begun = job.polled = env_.clock.Monotonic();
  return job;
}

std::shared_ptr<Digests::Job> Digests::Find(ShardId group, uint64_t round) const {
  const auto found = jobs_.find(group);
  return found != jobs_.end() && found->second->round == round ? found->second : nullptr;
}

void Digests::Capture(ShardId group, uint64_t round, LogIndex index) {
  if (Has(group, round)) return;
  Job& job = Reset(group, round);
  const GroupHost* const host = groups_.Find(group);
  if (host == nullptr || !host->running()) return;
  job.result.set_state(v1::ReplicaDigest::WORKING);
  job.index = index;
  job.awaits_index = true;
  engine_.SetWriteObserver([this](ShardId shard, LogIndex written) { OnWrite(shard, written); });
  OnWrite(group, host->applied().index);
}

void Digests::Abstain(ShardId group, uint64_t round) {
  Reset(group, round).result.set_state(v1::ReplicaDigest::DAMAGED);
}

void Digests::OnWrite(ShardId group, LogIndex index) {
  const auto found = jobs_.find(group);
  if (found == jobs_.end() || !found->second->awaits_index) return;
  Job& job = *found->second;
  if (index < job.index && !GRAPHDB_MUTANT("rule-D1.same-index")) return;
  job.awaits_index = false;
  job.captured = engine_.Snapshot();
}

bool Digests::Start(ShardId group, uint64_t round, uint32_t interruptions) {
  const std::shared_ptr<Job> job = Find(group, round);
  if (job == nullptr || job->captured == nullptr) return false;
  std::unique_ptr<env::KvReader> reader = std::move(job->captured);
  // The replica may have been past the index, or in the middle of installing a snapshot.
  const absl::StatusOr<std::optional<AppliedRecord>> read = ReadApplied(*reader, group);
  const std::optional<AppliedRecord> applied = read.value_or(std::nullopt);
  if (!applied.has_value() ||
      (applied->index != job->index && !GRAPHDB_MUTANT("rule-D1.same-index"))) {
    job->result.set_state(v1::ReplicaDigest::FAILED);
    return false;
  }
  const auto loading = reader->Get(LoadingRecordKey(group));
  if (!loading.ok() || loading->has_value()) {  // it may hold a part of the next entry (rule L8)
    job->result.set_state(v1::ReplicaDigest::FAILED);
    return false;
  }
  job->result.set_term(applied->term.value());
  job->started = true;
  job->bytes_per_second = RateAfter(options_.scrub.bytes_per_second, interruptions);
  // If they cannot be read, the replica is damaged, and its hash differs anyway.
  shard::StoredKeySets key_sets;
  if (group != kMetaGroup) key_sets = shard::StoredKeySets::Load(*reader, group).value_or(key_sets);
  job->hasher = std::make_shared<Hasher>(std::move(reader), KeysOfGroup(group, options_.num_shards),
                                         std::move(key_sets));
  Step(job);
  return true;
}

void Digests::Step(const std::weak_ptr<Job>& weak) {
  if (weak.expired()) return;
  env::WhenResolved(budget_.Admit(), [this, weak](Instant admitted) { RunStep(weak, admitted); });
}

void Digests::RunStep(const std::weak_ptr<Job>& weak, Instant admitted) {
  const std::shared_ptr<Job> job = weak.lock();
  if (job == nullptr) return;
  const uint32_t keys = std::max(options_.tuning.count_step_entries, kHashStepKeysMin);
  auto work = [hasher = job->hasher, keys] { hasher->Step(keys); };
  auto done = [this, weak, admitted] {
    budget_.Charge(admitted);
    OnStepped(weak);
  };
  if (env_.workers != nullptr) {
    return env_.workers->Run(env::Workers::Lane::kBackground, "scrub.digest", std::move(work),
                             std::move(done));
  }
  work();
  done();
}

void Digests::OnStepped(const std::weak_ptr<Job>& weak) {
  const std::shared_ptr<Job> job = weak.lock();
  if (job == nullptr) return;
  const Hasher& hasher = *job->hasher;
  const Duration pause =
      throttle_.AfterStep(hasher.cost(), job->bytes_per_second, env_.clock.Monotonic());
  if (!hasher.done() && !hasher.failed()) {
    env_.scheduler.After(pause, "scrub.throttle", [this, weak] { Step(weak); });
    return;
  }
  job->result.set_state(hasher.failed() ? v1::ReplicaDigest::FAILED : v1::ReplicaDigest::DONE);
  job->result.set_hash(hasher.hash().ToHex());
  job->result.set_keys(hasher.keys());
  job->hasher = nullptr;
}

v1::ReplicaDigest Digests::Poll(ShardId group, uint64_t round) {
  const std::shared_ptr<Job> job = Find(group, round);
  if (job == nullptr) return {};
  job->polled = env_.clock.Monotonic();
  if (job->awaits_index && job->polled - job->begun > kReachIndexWithin) {
    job->awaits_index = false;
    job->result.set_state(v1::ReplicaDigest::FAILED);
  }
  return job->result;
}

bool Digests::IsStarted(ShardId group) const {
  const auto found = jobs_.find(group);
  return found != jobs_.end() && found->second->started;
}

void Digests::DropAbandoned() {
  const Instant now = env_.clock.Monotonic();
  std::erase_if(jobs_,
                [now](const auto& job) { return now - job.second->polled > kAbandonedAfter; });
  if (jobs_.empty()) engine_.SetWriteObserver(nullptr);
}

}  // namespace graphdb::cluster::scrub
