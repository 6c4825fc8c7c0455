#include "sim/env/sim_kv.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/status_macros.h"

namespace graphdb::sim {
namespace {

using Op = env::KvBatch::Op;
using Kind = env::KvBatch::Kind;

constexpr Duration kQuickCompaction = Duration::Milliseconds(10);
constexpr Duration kSlowCompaction = Duration::Seconds(3);
constexpr Duration kVerifyTime = Duration::Milliseconds(5);
constexpr Duration kThrottledVerifyTime = Duration::Milliseconds(120);

uint64_t BatchBytes(const env::KvBatch& batch) {
  uint64_t bytes = 0;
  for (const Op& op : batch.ops()) bytes += op.key.size() + op.value.size();
  return bytes;
}

}  // namespace

// --- What outlives the node ----------------------------------------------------------------------

void SimKvState::FlushThrough(uint64_t sequence) {
  while (!pending_.empty() && pending_.front().sequence <= sequence) pending_.pop_front();
}

std::unique_ptr<SimEngine> SimKvState::Open(SimScheduler& scheduler, Random random,
                                            const KvFaults& faults) {
  return std::make_unique<SimKv>(scheduler, *this, random, faults);
}

void SimKvState::Crash(Random& random) {
  std::map<ShardId, uint64_t> lose;  // by shard: how many of its batches
  for (const Pending& pending : pending_) ++lose[pending.shard];
  for (auto& [shard, count] : lose) {
    // Often nothing or everything: the ends are where bugs are.
    const uint64_t mode = random.Below(4);
    count -= mode == 0 ? 0 : mode == 1 ? count : random.Below(count + 1);
  }
  for (; !pending_.empty(); pending_.pop_back()) {
    uint64_t& left = lose[pending_.back().shard];
    if (left == 0) continue;
    GRAPHDB_COVER("sim_kv.batch_lost");
    --left;
    versions_->Revert(pending_.back().undo);
  }
}

std::set<std::string> SimKvState::FlushedKeys() const {
  std::set<std::string> keys;
  for (auto at = versions_->LowerBound(""); at != versions_->end(); ++at) {
    if (at->row->newest.value.has_value()) keys.emplace_hint(keys.end(), at->key());
  }
  for (auto pending = pending_.rbegin(); pending != pending_.rend(); ++pending) {
    for (const Op& op : pending->undo.Ops()) {
      keys.erase(op.key);
      if (op.kind == Kind::kPut) keys.insert(op.key);
    }
  }
  return keys;
}

bool SimKvState::Damage(Random& random) {
  const std::set<std::string> keys = FlushedKeys();
  if (keys.empty()) return false;
  // An eighth of the keys, as one of several files.
  const uint64_t count = keys.size();
  const uint64_t begin = random.Below(count);
  const uint64_t end = std::min(begin + count / 8, count - 1);
  damage_.first = *std::next(keys.begin(), static_cast<ptrdiff_t>(begin));
  damage_.last = *std::next(keys.begin(), static_cast<ptrdiff_t>(end));
  return true;
}

bool SimKvState::Corrupt(Corruption corruption) {
  pending_.clear();  // only files rot, and no crash may undo it
  versions_->Apply(std::move(corruption.changes));
  damage_.first = std::move(corruption.unreadable_first);
  damage_.last = std::move(corruption.unreadable_last);
  fails_checksum_ = corruption.fails_checksum;
  corrupted_ = true;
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
    Begin(lower, lower);
  }

  void Seek(absl::string_view key) override { Begin(key, std::max(key, lower_.view())); }
  bool Valid() const override { return row_ != nullptr; }
  void Next() override {
    GRAPHDB_CHECK(Valid());
    if (shape_ == pinned_.map().shape()) {
      ++at_;
    } else {
      at_ = pinned_.map().UpperBound(key());
      shape_ = pinned_.map().shape();
    }
    Settle();
  }
  absl::string_view key() const override { return row_->key.view(); }
  // A copy: the map's own string moves when somebody writes.
  absl::string_view value() const override {
    if (std::exchange(copied_, row_) != row_) value_ = *row_->ValueAt(pinned_.sequence());
    return value_;
  }
  absl::Status status() const override { return status_; }

 private:
  void Begin(absl::string_view asked, absl::string_view from) {
    row_ = nullptr;
    status_ = reads_.Begin(asked);
    if (!status_.ok()) return;
    at_ = pinned_.map().LowerBound(from);
    shape_ = pinned_.map().shape();
    Settle();
  }
  // On to the first key whose value this state sees.
  void Settle() {
    row_ = nullptr;
    for (; pinned_.map().IsBelow(at_, bound_); ++at_) {
      pinned_.map().PrefetchAfter(at_);
      if (at_->row->ValueAt(pinned_.sequence()) == nullptr) continue;
      status_ = reads_.Reach(at_->key());
      if (status_.ok()) row_ = at_->row.get();
      return;
    }
  }

  const Pinned pinned_;
  EngineReads& reads_;
  const VersionedMap::Key lower_;
  const VersionedMap::Key upper_;
  const VersionedMap::Bound bound_{upper_.view()};
  VersionedMap::Cursor at_;
  uint64_t shape_ = 0;
  absl::Status status_;
  const VersionedMap::Row* row_ = nullptr;             // the pin keeps it
  mutable const VersionedMap::Row* copied_ = nullptr;  // whose value_ it is
  mutable std::string value_;
};

class SnapshotReader : public env::KvReader {
 public:
  SnapshotReader(std::shared_ptr<VersionedMap> versions, uint64_t sequence, EngineReads& reads,
                 const EventLoop& loop)
      : pinned_(std::move(versions), sequence), reads_(reads), loop_(loop) {}

  std::weak_ptr<const Duration> last_use() const { return last_use_; }

  absl::StatusOr<std::optional<std::string>> Get(absl::string_view key) const override {
    *last_use_ = loop_.now();
    GRAPHDB_RETURN_IF_ERROR(reads_.Begin(key));
    const std::string* value = pinned_.map().Get(key, pinned_.sequence());
    if (value == nullptr) return std::optional<std::string>();
    return std::optional<std::string>(*value);
  }
  std::unique_ptr<env::KvIterator> Iterate(absl::string_view lower,
                                           absl::string_view upper) const override {
    *last_use_ = loop_.now();
    return std::make_unique<Iterator>(pinned_.versions(), pinned_.sequence(), reads_, lower, upper);
  }

 private:
  const Pinned pinned_;
  EngineReads& reads_;
  const EventLoop& loop_;
  const std::shared_ptr<Duration> last_use_ = std::make_shared<Duration>(loop_.now());
};

}  // namespace

// --- The engine ----------------------------------------------------------------------------------

SimKv::SimKv(SimScheduler& scheduler, SimKvState& state, Random random, const KvFaults& faults)
    : scheduler_(scheduler),
      state_(state),
      random_(random),
      faults_(faults),
      // A stream of its own: how much is read may not shift what becomes of writes.
      reads_(std::make_unique<EngineReads>(
          scheduler, state.damage_,
          Random(StreamSeed(
              scheduler.loop().seed(), "sim.kv.reads",
              (uint64_t{scheduler.life().actor.value()} << 32) | scheduler.life().incarnation)),
          faults)) {
  GRAPHDB_CHECK(state_.pending_.empty()) << "Crash was not called after the last incarnation";
}

bool SimKv::Happens(ChoiceKind kind, uint32_t ppm) {
  const bool drawn = ppm != 0 && random_.Chance(ppm, 1'000'000);
  return scheduler_.loop().choices().Happens(kind, scheduler_.life().actor, kWorldActor,
                                             state_.questions_++, drawn);
}

// A write that takes long, as when the machine swaps, holds up the one thread of the node.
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

// Stalled changes only between two events, so a caller that asks first never writes during a stall.
void SimKv::MaybeFallBehind(const env::KvBatch& batch) {
  if (falling_behind_) return;
  // As in RocksDB, bulk work such as the install of a snapshot is the likeliest cause.
  constexpr size_t kBulkOps = 24;
  constexpr uint32_t kBulkPpm = 250'000;
  const auto is_range = [](const auto& op) { return op.kind == env::KvBatch::Kind::kDeleteRange; };
  const bool drawn =
      faults_.behind_ppm != 0 &&
      random_.Chance(batch.ops().size() > kBulkOps || std::ranges::any_of(batch.ops(), is_range)
                         ? std::max(kBulkPpm, faults_.behind_ppm)
                         : faults_.behind_ppm,
                     1'000'000);
  falling_behind_ =
      scheduler_.loop().choices().Happens(ChoiceKind::kEngineBehind, scheduler_.life().actor,
                                          kWorldActor, state_.behind_asked_++, drawn);
  falling_behind_ = falling_behind_ || scheduler_.loop().now() < faults_.behind_until;
  if (!falling_behind_) return;
  scheduler_.Post("kv.stall", [this] {
    GRAPHDB_COVER("sim_kv.fell_behind");
    stalled_ = true;
    EndStallAfter(random_.UniformDuration(faults_.behind_max));
  });
}

void SimKv::EndStallAfter(Duration time) {
  constexpr Duration kLookAgain = Duration::Milliseconds(250);
  scheduler_.Complete(time, "kv.stall_ends", 0, [this, kLookAgain] {
    if (scheduler_.loop().now() < faults_.behind_until) return EndStallAfter(kLookAgain);
    stalled_ = falling_behind_ = false;
  });
}

absl::Status SimKv::Write(ShardId shard, LogIndex index, env::KvBatch batch) {
  if (!sticky_.ok()) return sticky_;
  if (!scheduler_.loop().Alive(scheduler_.life())) {
    return absl::AbortedError("engine: the node has halted");  // in this very event
  }
  MaybeStall();
  // The meta group does not pause.
  if (stalled_ && shard != kMetaGroup) written_while_stalled_ = true;
  MaybeFallBehind(batch);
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
  tokens_.Add(++written_, shard, index);
  bytes_since_flush_ += BatchBytes(batch);
  state_.pending_.push_back({written_, shard, state_.versions_->Apply(std::move(batch))});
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
  auto snapshot = std::make_unique<SnapshotReader>(state_.versions_, state_.versions_->last(),
                                                   *reads_, scheduler_.loop());
  std::erase_if(snapshot_uses_, [](const auto& use) { return use.expired(); });
  snapshot_uses_.push_back(snapshot->last_use());
  return snapshot;
}

std::optional<Duration> SimKv::IdlestSnapshot() const {
  std::optional<Duration> idlest;
  for (const auto& one : snapshot_uses_) {
    if (const auto use = one.lock()) idlest = std::min(idlest.value_or(*use), *use);
  }
  return idlest;
}

absl::StatusOr<std::optional<std::string>> SimKv::Get(absl::string_view key) const {
  GRAPHDB_RETURN_IF_ERROR(reads_->Begin(key));
  const std::string* value = state_.versions_->Get(key, state_.versions_->last());
  if (value == nullptr) return std::optional<std::string>();
  return std::optional<std::string>(*value);
}

std::unique_ptr<env::KvIterator> SimKv::Iterate(absl::string_view lower,
                                                absl::string_view upper) const {
  return std::make_unique<Iterator>(state_.versions_, state_.versions_->last(), *reads_, lower,
                                    upper);
}

void SimKv::RequestFlush(Done done) {
  const uint64_t sequence = written_;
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

// A load is durable at once, so a crash may keep it and lose the shard's earlier batches. Without
// such batches it counts as one, whose loss stands for a crash just before it.
void SimKv::Ingest(ShardId shard, LogIndex index, std::unique_ptr<env::SortedLoad> load,
                   Done done) {
  const bool overtakes = std::any_of(state_.pending_.begin(), state_.pending_.end(),
                                     [shard](const auto& batch) { return batch.shard == shard; });
  SimEngine::Ingest(shard, index, std::move(load), [&](absl::Status status) {
    if (status.ok() && overtakes) state_.pending_.pop_back();
    done(std::move(status));
  });
}

std::unique_ptr<env::Sorter> SimKv::NewSorter(size_t) {
  return std::make_unique<env::MemorySorter>([&faults = faults_] {
    return faults.full ? absl::ResourceExhaustedError("sorter: no space left") : absl::OkStatus();
  });
}

void SimKv::DropInCompaction(ShardId shard, std::shared_ptr<const env::KvFilter> filter) {
  SimEngine::DropInCompaction(shard, filter);
  if (filter == nullptr || faults_.full || KeysOf(*filter).empty()) return;
  RequestFlush([this, shard, filter,
                random = Random(random_.Below(UINT64_MAX))](const absl::Status& flushed) {
    if (flushed.ok()) CompactLater(shard, filter, random);
  });
}

std::vector<std::string> SimKv::KeysOf(const env::KvFilter& filter) const {
  const VersionedMap& map = *state_.versions_;
  std::vector<std::string> keys;
  for (const auto& [begin, end] : filter.ranges) {
    for (auto at = map.LowerBound(begin); at != map.end() && at->key() < end; ++at) {
      if (at->row->newest.value.has_value() && filter.drops(at->key()))
        keys.emplace_back(at->key());
    }
  }
  return keys;
}

// Replicas differ for long if one of them is slow.
void SimKv::CompactLater(ShardId shard, std::shared_ptr<const env::KvFilter> filter,
                         Random random) {
  const Duration pause =
      random.UniformDuration(random.Chance(1, 2) ? kQuickCompaction : kSlowCompaction);
  scheduler_.Complete(pause, "kv.compact", 0,
                      [this, shard, filter = std::move(filter), random]() mutable {
                        if (filters_[shard] != filter) return;
                        const std::vector<std::string> keys = KeysOf(*filter);
                        if (keys.empty()) return;
                        GRAPHDB_COVER("sim_kv.keys_dropped");
                        env::KvBatch dropped;
                        for (const std::string& key : keys) {
                          if (random.Chance(2, 3)) dropped.Delete(key);
                        }
                        state_.versions_->Apply(std::move(dropped));
                        CompactLater(shard, std::move(filter), random);
                      });
}

// All keys count as one file, so the ranges select it.
void SimKv::Verify(env::KvVerification what, Done done) {
  const Duration time = what.bytes_per_second == 0 ? kVerifyTime : kThrottledVerifyTime;
  scheduler_.Complete(time, "kv.verify", 0, [this, done = std::move(done)]() mutable {
    const bool damaged = state_.fails_checksum_ || !state_.damage_.last.empty();
    done(damaged ? absl::DataLossError("000007.sst: a block's checksum is wrong (injected)")
                 : absl::OkStatus());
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
