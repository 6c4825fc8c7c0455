#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/graph/codec.h"
#include "core/shard/index/build.h"
#include "core/shard/key_load.h"
#include "core/shard/stored_key_sets.h"
#include "core/shard/unique_keys.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/garbage_check.h"
#include "sim/replica_trials/compacting_pair.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

constexpr int kKeySetSteps = 150;
constexpr uint64_t kKeyedValues = 5;
constexpr uint64_t kFloorLagMax = 8;
constexpr uint32_t kVersionOfKeyLoads = shard::VersionWith(&shard::Features::whole_builds);

using Holders = std::map<uint64_t, uint64_t>;  // the node of each value

// The positions of the keys ascend with the values.
Hash128 HashOfNumber(uint64_t value) { return {.high = 1, .low = value}; }

// As in v1::AddKeys. The value 0 precedes all keys.
std::string PositionAfter(uint64_t value) {
  std::string packed;
  if (value != 0) shard::AppendPackedKey(HashOfNumber(value), ElementId(), &packed);
  return packed.substr(0, shard::kKeyPositionBytes);
}

enum class SetStage : uint8_t { kBeingBuilt, kComplete, kRetired, kRemoved };

// The sort of one meta leader. The next one continues behind the last key that was accepted.
struct KeySort {
  uint64_t ts = 0;
  Holders holders;
};

struct ModelSet {
  std::string Key(uint64_t value) const {
    return storage::UniqueKey(HashOfNumber(value), generation);
  }
  bool is_live() const { return stage <= SetStage::kComplete; }

  uint64_t generation = 0;
  SetStage stage = SetStage::kBeingBuilt;
  Holders holders;
  uint64_t complete_from = 0;
  std::optional<KeySort> sort;
  uint64_t sent_through = 0;  // a value
  bool all_sent = false;
};

class KeySetTrial {
 public:
  explicit KeySetTrial(Random& rng) : rng_(rng) {}

  MaybeViolation Run() {
    Publish();
    for (int step = 0; step < kKeySetSteps && !violation_; ++step) {
      Step();
      CheckSets();
    }
    FinishCollection();
    if (violation_) return violation_;
    if (pair_.difference()) return pair_.difference();
    pair_.Compact();
    return CheckGarbageGoes(pair_.compacted(), LoneShard::kId);
  }

 private:
  void Step() {
    const uint64_t dice = rng_.Below(40);
    if (dice < 2 || sets_.empty()) return AddSet();
    if (dice < 14) return Write();
    if (dice < 24) return Advance(DrawSet());
    if (dice < 27) return IngestRun();
    if (dice < 33) return Collect();
    if (dice < 35) return pair_.Compact();
    if (dice < 37) return BlockOrAllowWrites();
    if (dice < 38) return Retire(DrawSet());
    if (dice < 39 && !sent_.empty()) return Repeat(sent_[rng_.Below(sent_.size())]);
    if (upgrades_) Upgrade();
  }

  ModelSet& DrawSet() {
    return sets_[sets_.size() - 1 - rng_.Below(std::min<size_t>(sets_.size(), 3))];
  }
  bool HasKeyLoads() const { return version_ >= kVersionOfKeyLoads; }
  bool RefusesWrites() const { return fenced_ || importing_; }
  // Rule X15.
  bool IsDropped(const ModelSet& set) const {
    return set.stage == SetStage::kRemoved && HasKeyLoads() &&
           pair_.state().collection().walk() == v1::CollectionState::NONE;
  }

  void Expect(absl::string_view what, const absl::AlphaNum& expected, const absl::AlphaNum& found) {
    if (violation_ || expected.Piece() == found.Piece()) return;
    violation_ =
        Mismatch("unique-keys", absl::StrCat(what, " at timestamp ", now_), expected, found);
  }

  shard::ApplyResult Control(const v1::ShardControl& control) {
    v1::ShardCommand command;
    *command.mutable_control() = control;
    return pair_.Apply(command);
  }

  void Publish() {
    v1::ShardControl control;
    control.mutable_schema()->set_revision(++revision_);
    for (const ModelSet& set : sets_) {
      if (set.stage == SetStage::kRemoved) continue;
      v1::KeySet& listed = *control.mutable_schema()->add_key_sets();
      listed.set_generation(set.generation);
      listed.set_complete_from(set.complete_from);
      listed.set_retired(!set.is_live());
    }
    Control(control);
  }

  // Writers may know the set before the shard does.
  void AddSet() {
    ModelSet& set = sets_.emplace_back();
    set.generation = shard::KeyGeneration(revision_ + 1, 0);
    for (uint64_t value = 1; value <= kKeyedValues; ++value) {
      if (rng_.Chance(2, 3)) set.holders[value] = ++now_;
    }
    while (rng_.Chance(1, 2)) {
      Write();
      if (HasKeyLoads() && rng_.Chance(1, 2)) Collect();
      pair_.Compact();
    }
    Publish();
  }

  void Retire(ModelSet& set) {
    if (set.is_live()) set.stage = SetStage::kRetired;
    Publish();
  }

  void Upgrade() {
    version_ = kVersionOfKeyLoads;
    v1::ShardCommand command;
    command.mutable_cluster_version()->set_version(version_);
    pair_.Apply(command);
  }

  void BlockOrAllowWrites() {
    v1::ShardControl control;
    if (fenced_ || (!importing_ && rng_.Chance(1, 2))) {
      fenced_ = !fenced_;
      control.mutable_write_fence()->set_epoch(++now_);
      control.mutable_write_fence()->set_enabled(fenced_);
    } else {
      importing_ = !importing_;
      control.mutable_import_step()->set_token(++now_);
      control.mutable_import_step()->set_step(importing_ ? v1::IMPORT_BLOCK : v1::IMPORT_END);
    }
    Control(control);
  }

  v1::Verdict Commit(v1::TxnPart part) {
    v1::ShardCommand command;
    v1::OneShardCommit& commit = *command.mutable_commit();
    commit.mutable_txn()->set_start_ts(++now_);
    commit.mutable_txn()->set_session(1);
    commit.mutable_txn()->set_sequence(now_);
    commit.set_commit_ts(++now_);
    *commit.mutable_part() = std::move(part);
    return pair_.Apply(command).verdict;
  }

  // One value changes its holder in several sets. A writer blanks the keys of a retired set.
  void Write() {
    const uint64_t value = rng_.Chance(1, 2) ? busy_value_ : 1 + rng_.Below(kKeyedValues);
    const uint64_t holder = rng_.Chance(2, 3) ? now_ : 0;
    v1::TxnPart part;
    v1::TxnWrite& node = *part.add_writes();
    node.set_key(storage::NodeKey(ElementId(1)));
    node.set_value(graph::EncodeNode({ElementId(1), {}, {}}));
    v1::Verdict verdict = v1::VERDICT_DONE;
    std::vector<ModelSet*> changed;
    for (ModelSet& set : sets_) {
      if (!rng_.Chance(1, set.is_live() ? 2 : 3 * sets_.size())) continue;
      if (IsDropped(set)) verdict = v1::VERDICT_CONFLICT;
      if (rng_.Chance(1, 6)) {
        part.add_read_keys(set.Key(value));
        if (!set.is_live()) verdict = v1::VERDICT_CONFLICT;
        continue;
      }
      v1::TxnWrite& write = *part.add_writes();
      write.set_key(set.Key(value));
      if (!set.is_live()) continue;
      changed.push_back(&set);
      write.set_tombstone(holder == 0);
      if (holder == 0) continue;
      write.set_value(shard::EncodeHolder(ElementId(holder)));
      write.set_create(set.stage == SetStage::kComplete && !set.holders.contains(value));
    }
    if (RefusesWrites()) verdict = v1::VERDICT_READ_ONLY;
    Expect("the verdict on a write of unique keys", v1::Verdict_Name(verdict),
           v1::Verdict_Name(Commit(std::move(part))));
    if (verdict != v1::VERDICT_DONE) return;
    for (ModelSet* const set : changed) {
      set->holders.erase(value);
      if (holder != 0) set->holders[value] = holder;
    }
  }

  void Advance(ModelSet& set) {
    if (set.stage == SetStage::kRetired) {
      set.stage = SetStage::kRemoved;
      return Publish();
    }
    if (set.stage != SetStage::kBeingBuilt) return;
    if (!set.all_sent) return HasKeyLoads() ? SendKeys(set) : WriteNextKey(set);
    if (StagedPieces(set) > 0) return IngestRun();
    set.stage = SetStage::kComplete;
    set.complete_from = ++now_;
    Publish();
  }

  // The build of the earlier cluster version. After an upgrade, the sort begins at the first key.
  void WriteNextKey(ModelSet& set) {
    v1::ShardControl early;
    early.mutable_add_keys()->set_generation(set.generation);
    early.mutable_add_keys()->set_timestamp(now_);
    Expect("the refusal of sorted keys", true, Control(early).control_refused);
    for (const auto& [value, holder] : set.holders) {
      if (StoredHolder(set, value) == holder) continue;
      v1::TxnPart part;
      part.set_builds_keys(true);
      part.add_writes()->set_key(set.Key(value));
      part.mutable_writes(0)->set_value(shard::EncodeHolder(ElementId(holder)));
      Commit(std::move(part));
      return;
    }
    set.all_sent = true;
  }

  void SendKeys(ModelSet& set) {
    if (!set.sort.has_value() || rng_.Chance(1, 8)) set.sort = {++now_, set.holders};
    if (rng_.Chance(1, 3)) return;
    v1::ShardControl control;
    v1::AddKeys& add = *control.mutable_add_keys();
    add.set_generation(set.generation);
    add.set_timestamp(set.sort->ts);
    add.set_after(PositionAfter(set.sent_through));
    uint64_t through = set.sent_through;
    auto next = set.sort->holders.upper_bound(through);
    for (uint64_t left = 1 + rng_.Below(3); left > 0 && next != set.sort->holders.end(); --left) {
      through = next->first;
      shard::AppendPackedKey(HashOfNumber(through), ElementId(next++->second), add.mutable_keys());
    }
    add.set_ends_set(next == set.sort->holders.end());
    add.set_ends_run(rng_.Chance(1, 2));
    add.set_direct(add.ends_set() && rng_.Chance(1, 2));
    if (!add.keys().empty() && rng_.Chance(1, 4)) SendMalformed(control);
    const uint32_t open_end = EndOfOpenRun(set);
    Expect("the refusal of sorted keys", RefusesWrites(), Control(control).control_refused);
    if (open_end != 0) Expect("the end of an open run", open_end, EndOfOpenRun(set));
    if (RefusesWrites()) return;
    set.sent_through = through;
    set.all_sent = add.ends_set();
    sent_.push_back(control);
    if (!set.all_sent) return;
    add.set_after(PositionAfter(through));
    add.clear_keys();
    add.clear_ends_set();
    Expect("the refusal of keys after the last", true, Control(control).control_refused);
  }

  // Returns 0 if the set has no open run.
  uint32_t EndOfOpenRun(const ModelSet& set) const {
    const v1::ShardStateRecord state = pair_.state();
    const v1::KeyLoad* const load = shard::FindKeyLoad(state.indexes().key_loads(), set.generation);
    return load != nullptr && load->open_end() > load->first_piece() ? load->open_end() : 0;
  }

  void SendMalformed(v1::ShardControl control) {
    v1::AddKeys& add = *control.mutable_add_keys();
    const uint64_t fault = rng_.Below(4);
    if (fault == 0) add.clear_timestamp();
    if (fault == 1) add.mutable_keys()->pop_back();
    if (fault == 2) add.mutable_keys()->append(add.keys().substr(0, shard::kPackedKeyBytes));
    if (fault == 3)
      ++(*add.mutable_keys())[add.keys().size() - shard::kPackedKeyBytes + 1];  // slot
    Expect("the refusal of malformed keys", true, Control(control).control_refused);
  }

  void Repeat(const v1::ShardControl& control) {
    Expect("the refusal of repeated keys", true, Control(control).control_refused);
  }

  void IngestRun() {
    const v1::ShardStateRecord state = pair_.state();
    const std::optional<v1::IndexPart> part = shard::NextPart(state.indexes());
    if (!part.has_value()) return;
    pair_.Ingest(
        [&](std::unique_ptr<env::KvReader> snapshot, std::unique_ptr<env::SortedLoad> out) {
          return std::make_unique<shard::KeyRunWriter>(LoneShard::kId,
                                                       *shard::FindOpenKeyRun(state.indexes()),
                                                       std::move(snapshot), std::move(out));
        });
    v1::ShardControl control;
    *control.mutable_build_step()->mutable_ingest_part() = *part;
    Control(control);
  }

  void Collect() {
    v1::ShardCommand command;
    command.mutable_raise_floors()->set_start_ts_floor(now_);
    command.mutable_raise_floors()->set_read_floor(now_ - rng_.Below(kFloorLagMax));
    pair_.Apply(command);
    for (uint64_t steps = 1 + rng_.Below(4); steps > 0; --steps) {
      command.mutable_collect()->set_after_key(pair_.state().collect_after());
      command.mutable_collect()->set_entries_max(static_cast<uint32_t>(rng_.Between(1, 8)));
      pair_.Apply(command);
    }
  }

  // Collection waits for builds only from the version that has loads. Under an earlier one, a
  // replica that waited would differ from those that run the earlier release.
  void FinishCollection() {
    for (ModelSet& set : sets_) {
      if (set.stage == SetStage::kBeingBuilt && HasKeyLoads()) Retire(set);
    }
    now_ += kFloorLagMax;
    const auto has_work = [this] {
      const v1::ShardStateRecord state = pair_.state();
      return state.collection().walk() != v1::CollectionState::NONE ||
             (!HasKeyLoads() && state.collect_due() != 0);
    };
    for (int round = 0; round < kKeySetSteps && has_work(); ++round) Collect();
    Expect("unfinished collection", false, has_work());
  }

  uint64_t StoredHolder(const ModelSet& set, uint64_t value) const {
    const auto version = storage::NewestVersion(pair_.compacted(), set.Key(value)).value();
    if (!version.has_value() || version->tombstone) return 0;
    return shard::DecodeHolder(version->value).value_or(ElementId()).value();
  }

  // The key of a piece is described in docs/formats/commands.md.
  size_t StagedPieces(const ModelSet& set) const {
    std::string prefix = storage::ShardKey(storage::Tag::kShardMeta, LoneShard::kId, "keys/");
    PutBig64(&prefix, set.generation);
    const storage::KeyRange range = storage::PrefixRange(prefix);
    size_t pieces = 0;
    for (auto it = pair_.compacted().Iterate(range.begin, range.end); it->Valid(); it->Next()) {
      ++pieces;
    }
    return pieces;
  }

  void CheckSets() {
    const v1::ShardStateRecord state = pair_.state();
    const auto stored = shard::StoredKeySets::Load(pair_.compacted(), LoneShard::kId).value();
    for (const ModelSet& set : sets_) {
      Expect("whether a key is dropped", IsDropped(set), stored.IsDropped(set.Key(1)));
      const v1::KeyLoad* const load =
          shard::FindKeyLoad(state.indexes().key_loads(), set.generation);
      if (set.stage != SetStage::kBeingBuilt) Expect("a finished load", false, load != nullptr);
      Expect("the number of staged pieces",
             load == nullptr ? 0 : load->next_piece() - load->first_piece(), StagedPieces(set));
      for (uint64_t value = 1; value <= kKeyedValues && set.stage == SetStage::kComplete; ++value) {
        Expect("the node of a unique key", set.holders.contains(value) ? set.holders.at(value) : 0,
               StoredHolder(set, value));
      }
    }
  }

  Random& rng_;
  const uint64_t busy_value_ = 1 + rng_.Below(kKeyedValues);
  const bool upgrades_ = rng_.Chance(2, 3);
  uint32_t version_ = kVersionOfKeyLoads - static_cast<uint32_t>(rng_.Below(2));
  CompactingPair pair_{version_};
  std::vector<v1::ShardControl> sent_;
  uint64_t now_ = 100;
  MaybeViolation violation_;

  // The model.
  std::vector<ModelSet> sets_;
  uint64_t revision_ = 0;
  bool fenced_ = false;
  bool importing_ = false;
};

}  // namespace

MaybeViolation TryKeySets(Random& rng) { return KeySetTrial(rng).Run(); }

}  // namespace graphdb::sim
