#include "sim/env/sim_kv.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"
#include "sim/env/versioned_map.h"

namespace graphdb::sim {
namespace {

using Op = env::KvBatch::Op;
using Kind = env::KvBatch::Kind;

constexpr size_t kFlushedMax = 4'096;  // batches: bounds the memory of a long run

uint64_t BatchBytes(const env::KvBatch& batch) {
  uint64_t bytes = 0;
  for (const Op& op : batch.ops()) bytes += op.key.size() + op.value.size();
  return bytes;
}

}  // namespace

// --- What outlives the node ----------------------------------------------------------------------

void SimKvState::ApplyDurable(const env::KvBatch& batch) {
  for (const Op& op : batch.ops()) {
    switch (op.kind) {
      case Kind::kPut:
        durable_[op.key] = op.value;
        break;
      case Kind::kDelete:
        durable_.erase(op.key);
        break;
      case Kind::kDeleteRange:
        if (op.key < op.value) {
          durable_.erase(durable_.lower_bound(op.key), durable_.lower_bound(op.value));
        }
        break;
    }
  }
}

void SimKvState::FlushThrough(uint64_t sequence) {
  while (!pending_.empty() && pending_.front().sequence <= sequence) {
    flushed_.push_back(std::move(pending_.front().batch));
    pending_.pop_front();
  }
  if (flushed_.size() >= kFlushedMax) ApplyFlushed();
}

void SimKvState::ApplyFlushed() {
  for (const env::KvBatch& batch : flushed_) ApplyDurable(batch);
  flushed_.clear();
}

std::unique_ptr<SimEngine> SimKvState::Open(SimScheduler& scheduler, Random random,
                                            const KvFaults& faults) {
  ApplyFlushed();
  return std::make_unique<SimKv>(scheduler, *this, random, faults);
}

void SimKvState::Crash(Random& random) {
  ApplyFlushed();
  std::map<ShardId, uint64_t> keep;  // by shard: how many of its batches
  for (const Pending& pending : pending_) ++keep[pending.shard];
  for (auto& [shard, count] : keep) {
    // Often nothing or everything: the ends are where bugs are.
    const uint64_t mode = random.Below(4);
    count = mode == 0 ? 0 : mode == 1 ? count : random.Below(count + 1);
  }
  for (const Pending& pending : pending_) {
    uint64_t& left = keep[pending.shard];
    if (left == 0) {
      GRAPHDB_COVER("sim_kv.batch_lost");
      continue;
    }
    --left;
    ApplyDurable(pending.batch);
  }
  pending_.clear();
}

bool SimKvState::Damage(Random& random) {
  ApplyFlushed();
  if (durable_.empty()) return false;
  // An eighth of the keys, as one of several files.
  const uint64_t count = durable_.size();
  const uint64_t begin = random.Below(count);
  const uint64_t end = std::min(begin + count / 8, count - 1);
  damage_.first = std::next(durable_.begin(), static_cast<ptrdiff_t>(begin))->first;
  damage_.last = std::next(durable_.begin(), static_cast<ptrdiff_t>(end))->first;
  return true;
}

// --- Readers -------------------------------------------------------------------------------------

namespace {

// A pinned state of the map.
class Pinned {
 public:
  Pinned(std::shared_ptr<VersionedMap> versions, uint64_t sequence)
      : versions_(std::move(versions)), sequence_(sequence) {
    versions_->Pin(sequence_);
  }
  ~Pinned() { versions_->Unpin(sequence_); }
  Pinned(const Pinned&) = delete;
  Pinned& operator=(const Pinned&) = delete;

  const VersionedMap& map() const { return *versions_; }
  const std::shared_ptr<VersionedMap>& versions() const { return versions_; }
  uint64_t sequence() const { return sequence_; }

 private:
  const std::shared_ptr<VersionedMap> versions_;
  const uint64_t sequence_;
};

class Iterator : public env::KvIterator {
 public:
  Iterator(std::shared_ptr<VersionedMap> versions, uint64_t sequence, EngineReads& reads,
           absl::string_view lower, absl::string_view upper)
      : pinned_(std::move(versions), sequence), reads_(reads), lower_(lower), upper_(upper) {
    Seek(lower_);
  }

  void Seek(absl::string_view key) override {
    status_ = reads_.Begin(key);
    if (!status_.ok()) {
      valid_ = false;
      return;
    }
    at_ = pinned_.map().LowerBound(std::max<absl::string_view>(key, lower_));
    shape_ = pinned_.map().shape();
    Settle();
  }
  bool Valid() const override { return valid_; }
  void Next() override {
    GRAPHDB_CHECK(valid_);
    if (shape_ == pinned_.map().shape()) {
      ++at_;
    } else {
      at_ = pinned_.map().UpperBound(key_);
      shape_ = pinned_.map().shape();
    }
    Settle();
  }
  absl::string_view key() const override { return key_; }
  absl::string_view value() const override { return value_; }
  absl::Status status() const override { return status_; }

 private:
  // On to the first key whose value this state sees. Copies it: the map's own
  // strings move when somebody writes.
  void Settle() {
    for (; at_ != pinned_.map().end() && at_->row->key < upper_; ++at_) {
      const std::string* value = at_->row->ValueAt(pinned_.sequence());
      if (value == nullptr) continue;
      status_ = reads_.Reach(at_->row->key);
      if (!status_.ok()) break;
      key_ = at_->row->key;
      value_ = *value;
      valid_ = true;
      return;
    }
    valid_ = false;
  }

  const Pinned pinned_;
  EngineReads& reads_;
  const std::string lower_;
  const std::string upper_;
  VersionedMap::Cursor at_;
  uint64_t shape_ = 0;
  bool valid_ = false;
  absl::Status status_;
  std::string key_;
  std::string value_;
};

class SnapshotReader : public env::KvReader {
 public:
  SnapshotReader(std::shared_ptr<VersionedMap> versions, uint64_t sequence, EngineReads& reads)
      : pinned_(std::move(versions), sequence), reads_(reads) {}

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    GRAPHDB_RETURN_IF_ERROR(reads_.Begin(key));
    const std::string* value = pinned_.map().Get(key, pinned_.sequence());
    if (value == nullptr) return std::optional<std::string>();
    return std::optional<std::string>(*value);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    return std::make_unique<Iterator>(pinned_.versions(), pinned_.sequence(), reads_, lower, upper);
  }

 private:
  const Pinned pinned_;
  EngineReads& reads_;
};

}  // namespace

// --- The engine ----------------------------------------------------------------------------------

SimKv::SimKv(SimScheduler& scheduler, SimKvState& state, Random random, const KvFaults& faults)
    : scheduler_(scheduler),
      state_(state),
      random_(random),
      faults_(faults),
      versions_(std::make_shared<VersionedMap>()),
      // A stream of its own: how much is read may not shift what becomes of writes.
      reads_(std::make_unique<EngineReads>(
          scheduler, state.damage_,
          Random(StreamSeed(
              scheduler.loop().seed(), "sim.kv.reads",
              (uint64_t{scheduler.life().actor.value()} << 32) | scheduler.life().incarnation)),
          faults)) {
  GRAPHDB_CHECK(state_.pending_.empty()) << "Crash was not called after the last incarnation";
  for (const auto& [key, value] : state.durable_) versions_->Load(key, value);
}

bool SimKv::Happens(ChoiceKind kind, uint32_t ppm) {
  const bool drawn = ppm != 0 && random_.Chance(ppm, 1'000'000);
  return scheduler_.loop().choices().Happens(kind, scheduler_.life().actor, kWorldActor,
                                             state_.questions_++, drawn);
}

// RocksDB lets the caller wait, which is the one thread of the node.
void SimKv::MaybeStall() {
  EventLoop& loop = scheduler_.loop();
  const ActorId actor = scheduler_.life().actor;
  const bool drawn = faults_.stall_ppm != 0 && random_.Chance(faults_.stall_ppm, 1'000'000);
  if (!loop.choices().Happens(ChoiceKind::kEngineStall, actor, kWorldActor, state_.stalls_asked_++,
                              drawn)) {
    return;
  }
  GRAPHDB_COVER("sim_kv.write_stalled");
  loop.PauseUntil(actor, loop.now() + random_.UniformDuration(faults_.stall_max));
}

absl::Status SimKv::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  if (!sticky_.ok()) return sticky_;
  if (!scheduler_.loop().Alive(scheduler_.life())) {
    return absl::AbortedError("engine: the node has halted");  // in this very event
  }
  MaybeStall();
  if (Happens(ChoiceKind::kEngineError, faults_.write_error_ppm)) {
    GRAPHDB_COVER("sim_kv.sticky_error");
    sticky_ = absl::UnavailableError("engine: background error (injected)");
    return sticky_;
  }
  if (write_listener_) {
    reads_->SetWatching(true);
    write_listener_(shard, index, batch);
    reads_->SetWatching(false);
  }
  const uint64_t sequence = versions_->last() + 1;
  versions_->Apply(batch, sequence);
  tokens_.Add(sequence, shard, index);
  bytes_since_flush_ += BatchBytes(batch);
  state_.pending_.push_back({sequence, shard, index, std::move(batch)});
  if (faults_.flush_every_bytes != 0) {
    if (bytes_until_flush_ == 0) {
      bytes_until_flush_ = faults_.flush_every_bytes / 2 + random_.Below(faults_.flush_every_bytes);
    }
    if (bytes_since_flush_ >= bytes_until_flush_) {
      bytes_until_flush_ = 0;
      RequestFlush([](absl::Status) {});
    }
  }
  return absl::OkStatus();
}

std::unique_ptr<env::KvReader> SimKv::Snapshot() {
  return std::make_unique<SnapshotReader>(versions_, versions_->last(), *reads_);
}

absl::StatusOr<std::optional<std::string>> SimKv::Get(absl::string_view key) const {
  GRAPHDB_RETURN_IF_ERROR(reads_->Begin(key));
  const std::string* value = versions_->Get(key, versions_->last());
  if (value == nullptr) return std::optional<std::string>();
  return std::optional<std::string>(*value);
}

std::unique_ptr<env::KvIterator> SimKv::Iterate(absl::string_view lower,
                                                absl::string_view upper) const {
  return std::make_unique<Iterator>(versions_, versions_->last(), *reads_, lower, upper);
}

void SimKv::RequestFlush(Done done) {
  const uint64_t sequence = versions_->last();
  bytes_since_flush_ = 0;
  absl::Status status = sticky_;
  if (status.ok() && Happens(ChoiceKind::kFlushError, faults_.flush_error_ppm)) {
    GRAPHDB_COVER("sim_kv.flush_failed");
    status = absl::UnavailableError("engine: flush failed (injected)");
  }
  if (status.ok() && faults_.full) {
    GRAPHDB_COVER("sim_kv.no_room_to_flush");
    status = absl::ResourceExhaustedError("engine: flush: no space left");
  }
  const Duration latency = faults_.DrawFlushLatency(random_);
  ++flushes_under_way_;
  scheduler_.Complete(latency, "kv.flush", sequence,
                      [this, sequence, status, done = std::move(done)]() mutable {
                        FinishFlush(sequence, status, std::move(done));
                      });
}

void SimKv::FinishFlush(uint64_t sequence, absl::Status status, Done done) {
  --flushes_under_way_;
  if (status.ok()) {
    state_.FlushThrough(sequence);
    for (const auto& [shard, index] : tokens_.Through(sequence)) {
      if (listener_) listener_(shard, index);
    }
  }
  if (absl::IsResourceExhausted(status)) sticky_ = status;
  done(status);
}

}  // namespace graphdb::sim
