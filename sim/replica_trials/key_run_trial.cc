// A run of staged unique keys becomes a sorted load of exactly those keys, wherever its writer
// pauses. A damaged piece and a failing load are reported, and never leave keys out silently.
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/shard/key_load.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/replica_trials/lone_shard.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

using Entries = std::vector<std::pair<std::string, std::string>>;

// Counts its calls from 0, and fails the one with the number `failing`.
class RecordedLoad final : public env::SortedLoad {
 public:
  RecordedLoad(Entries* entries, uint64_t failing) : entries_(entries), failing_(failing) {}

  absl::Status Add(absl::string_view key, absl::string_view value) override {
    entries_->emplace_back(key, value);
    return NextStatus();
  }
  absl::Status EndRun() override { return NextStatus(); }

 private:
  absl::Status NextStatus() {
    return calls_++ == failing_ ? absl::ResourceExhaustedError("the disk is full")
                                : absl::OkStatus();
  }

  Entries* const entries_;
  const uint64_t failing_;
  uint64_t calls_ = 0;
};

class KeyRunTrial {
 public:
  explicit KeyRunTrial(Random& rng) : rng_(rng) {}

  MaybeViolation Run() {
    v1::ShardCommand command;
    command.mutable_control()->mutable_schema()->set_revision(1);
    command.mutable_control()->mutable_schema()->add_key_sets()->set_generation(generation_);
    shard_.Apply(command);
    for (uint64_t left = 1 + rng_.Below(3); left > 0; --left) Stage(/*ends_run=*/left == 1);

    absl::StatusCode expected = absl::StatusCode::kOk;
    uint64_t failing = UINT64_MAX;
    const uint64_t dice = rng_.Below(4);
    if (dice == 0) {
      DamagePiece();
      expected = absl::StatusCode::kDataLoss;
    } else if (dice == 1) {
      failing = rng_.Chance(1, 2) ? expected_.size() : rng_.Below(expected_.size());
      expected = absl::StatusCode::kResourceExhausted;
    }
    const v1::ShardStateRecord state = shard_.state();
    const v1::KeyLoad* const run = shard::FindOpenKeyRun(state.indexes());
    if (run == nullptr) return Mismatch("unique-keys", "the staged keys", "an open run", "none");
    Entries loaded;
    shard::KeyRunWriter writer(LoneShard::kId, *run, shard_.Snapshot(),
                               std::make_unique<RecordedLoad>(&loaded, failing));
    absl::StatusOr<bool> done = false;
    while (done.ok() && !*done) done = writer.Continue([this] { return rng_.Chance(1, 2); });
    if (done.status().code() != expected) {
      return Mismatch("unique-keys", "the result of loading a run of keys",
                      absl::StatusCodeToString(expected), done.status().ToString());
    }
    if (!done.ok() || loaded == expected_) return std::nullopt;
    return Mismatch("unique-keys", "the load of a run of keys", "the staged keys", "others");
  }

 private:
  // A large piece takes the writer several steps.
  void Stage(bool ends_run) {
    const Timestamp ts(100 + expected_.size());
    v1::ShardCommand command;
    v1::AddKeys& add = *command.mutable_control()->mutable_add_keys();
    add.set_generation(generation_);
    add.set_timestamp(ts.value());
    add.set_after(last_);
    add.set_ends_run(ends_run);
    for (uint64_t left = 1 + rng_.Below(rng_.Chance(1, 3) ? 600 : 5); left > 0; --left) {
      const Hash128 hash{.high = 1, .low = expected_.size()};
      const ElementId holder(1 + rng_.Below(1'000));
      shard::AppendPackedKey(hash, holder, add.mutable_keys());
      expected_.emplace_back(storage::VersionedKey(storage::UniqueKey(hash, generation_), ts),
                             storage::VersionValue(shard::EncodeHolder(holder)));
    }
    last_ = add.keys().substr(add.keys().size() - shard::kPackedKeyBytes, shard::kKeyPositionBytes);
    shard_.Apply(command);
  }

  // The key of a piece is described in docs/formats/commands.md.
  void DamagePiece() {
    const storage::KeyRange range =
        storage::PrefixRange(storage::ShardKey(storage::Tag::kShardMeta, LoneShard::kId, "keys/"));
    Entries pieces;
    for (auto it = shard_.engine().Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      pieces.emplace_back(it->key(), it->value());
    }
    auto& [key, value] = pieces[rng_.Below(pieces.size())];
    const size_t at = rng_.Below(value.size());
    const uint64_t dice = rng_.Below(3);
    if (dice == 0) value[at] = static_cast<char>(value[at] ^ 1);
    if (dice == 1) value.resize(at);
    env::KvBatch batch;
    dice == 2 ? batch.Delete(key) : batch.Put(key, value);
    shard_.Write(std::move(batch));
  }

  Random& rng_;
  const uint64_t generation_ = shard::KeyGeneration(1, 0);
  LoneShard shard_{shard::kNewestClusterVersion};
  std::string last_;  // the position of the last staged key
  Entries expected_;
};

}  // namespace

MaybeViolation TryKeyRuns(Random& rng) { return KeyRunTrial(rng).Run(); }

}  // namespace graphdb::sim
