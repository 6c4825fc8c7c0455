#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/imported_keys.h"
#include "core/shard/unique_keys.h"
#include "core/storage/mvcc.h"
#include "sim/replica_trials/lone_shard.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

constexpr int kImportsPerTrial = 4;
constexpr uint64_t kImportedNodes = 5;
constexpr int64_t kUniqueValues = 12;
constexpr uint64_t kKeySet = shard::kSetsPerRevision;  // the first one of revision 1
constexpr uint64_t kFileTimestamps = 6;

// By node: 0 if it is deleted, and otherwise the value that is to be unique.
using Values = std::map<uint64_t, int64_t>;

std::string RecordOf(uint64_t node, int64_t value) {
  return graph::EncodeNode({ElementId(node), {"L"}, {{"k", graph::Value::Integer(value)}}});
}

std::string UniqueKeyOfValue(int64_t value) {
  const std::vector<std::string> names = {"k"};
  const auto exact = graph::ExactKeyOf({{"k", graph::Value::Integer(value)}}, names);
  return shard::UniqueKeyOf(exact.value_or(""), kKeySet);
}

class ImportStepTrial {
 public:
  explicit ImportStepTrial(Random& rng) : rng_(rng) {
    key_set_.set_generation(kKeySet);
    key_set_.set_label("L");
    key_set_.add_properties("k");
  }

  MaybeViolation Run() {
    v1::ShardControl control;
    control.mutable_schema()->set_revision(1);
    *control.mutable_schema()->add_key_sets() = key_set_;
    Apply(control);
    control.mutable_write_fence()->set_epoch(fence_epoch_);
    Apply(control);
    for (int i = 0; i < kImportsPerTrial && !violation_ && !has_duplicates_; ++i) Import();
    return violation_;
  }

 private:
  void Expect(absl::string_view what, const absl::AlphaNum& expected, const absl::AlphaNum& found) {
    if (violation_ || expected.Piece() == found.Piece()) return;
    violation_ = Mismatch(
        "import", absl::StrCat(what, " at ", v1::ImportStep_Name(step_), " of import ", token_),
        expected, found);
  }

  void Import() {
    Begin();
    for (uint64_t entries = rng_.Below(5); entries > 0; --entries) {
      AddVersions();
      if (rng_.Chance(1, 6)) Begin();  // another job takes over
    }
    SetStep(v1::IMPORT_SEAL);
    if (rng_.Chance(1, 4)) {
      Undo();
    } else {
      ChangeKeys(/*taken=*/false);
      ChangeKeys(/*taken=*/true);
      through_ += kFileTimestamps;
    }
    SetStep(v1::IMPORT_END);
    CompareGraph();
  }

  void Begin() {
    ++token_;
    yields_ = rng_.Chance(1, 3);
    SetStep(v1::IMPORT_BLOCK);
    SetStep(v1::IMPORT_COPY);
  }

  void SetStep(v1::ImportStep step) {
    step_ = step;
    if (step == v1::IMPORT_END) floor_ = ++now_;
    v1::ShardControl control;
    v1::SetImportStep& set = *control.mutable_import_step();
    set.set_token(token_);
    set.set_step(step);
    set.set_visible_through(through_);
    set.set_floor(now_);
    set.set_yields(yields_);
    Send(control);
  }

  // A file has one version of a node at each timestamp. It may repeat what the copy already has.
  void AddVersions() {
    v1::ShardControl control;
    control.mutable_import_versions()->set_token(token_);
    for (uint64_t count = 1 + rng_.Below(3); count > 0; --count) {
      const uint64_t node = 1 + rng_.Below(kImportedNodes);
      const uint64_t ts = through_ + rng_.Below(kFileTimestamps + 1);
      int64_t value = rng_.Between(0, kUniqueValues);
      if (ts > through_) value = versions_.try_emplace({node, ts}, value).first->second;
      v1::ImportedVersion& version = *control.mutable_import_versions()->add_versions();
      version.set_key(storage::NodeKey(ElementId(node)));
      version.set_commit_ts(ts);
      version.set_tombstone(value == 0);
      if (value != 0) version.set_value(RecordOf(node, value));
    }
    Send(control);
    if (rng_.Chance(2, 3)) return;
    control.mutable_stage_run()->mutable_owner()->set_import_token(token_);
    control.mutable_stage_run()->set_run(++now_);
    Send(control);
  }

  void Undo() {
    std::erase_if(versions_, [this](const auto& one) { return one.first.second > through_; });
    v1::ShardControl control;
    v1::UndoImport& undo = *control.mutable_undo_import();
    undo.set_token(token_);
    undo.set_entries_max(static_cast<uint32_t>(rng_.Between(1, 8)));
    do {
      undo.set_after_key(Send(control).undo_after);
    } while (!undo.after_key().empty() && !violation_);
  }

  v1::ShardControlReply ListChanges(const v1::ListKeyChanges& page) {
    v1::ShardControlReply reply;
    GRAPHDB_CHECK_OK(shard::ListKeyChanges(shard_.engine(), LoneShard::kId, page, &reply));
    return reply;
  }

  // Rule X12.
  void ChangeKeys(bool taken) {
    v1::ListKeyChanges page;
    *page.add_sets() = key_set_;
    page.set_taken(taken);
    page.set_entries_max(static_cast<uint32_t>(rng_.Between(1, 4)));
    page.set_token(token_ - 1);
    Expect("the refusal of an earlier job's listing", 1, ListChanges(page).refused() ? 1 : 0);
    page.set_token(token_);
    do {
      const v1::ShardControlReply reply = ListChanges(page);
      v1::ShardControl control;
      v1::ImportKeys& keys = *control.mutable_import_keys();
      keys.set_token(token_);
      keys.set_timestamp(through_ + kFileTimestamps);
      keys.set_taken(taken);
      *keys.mutable_changes() = reply.key_changes();
      has_duplicates_ |= !Send(control).duplicate_key_sets.empty();
      page.set_from(reply.key_changes_next());
    } while (!page.from().empty() && !violation_);
  }

  bool Accepts(const v1::ShardControl& control) const {
    if (control.has_import_step()) return control.import_step().token() == token_;
    if (control.has_undo_import()) return control.undo_import().token() == token_;
    if (control.has_import_keys()) {
      return control.import_keys().token() == token_ && step_ == v1::IMPORT_SEAL;
    }
    const uint64_t token = control.has_stage_run() ? control.stage_run().owner().import_token()
                                                   : control.import_versions().token();
    return token == token_ && step_ == v1::IMPORT_COPY;
  }

  shard::ApplyResult Apply(const v1::ShardControl& control) {
    v1::ShardCommand command;
    *command.mutable_control() = control;
    return shard_.Apply(std::move(command));
  }

  shard::ApplyResult ApplyAndJudge(const v1::ShardControl& control) {
    shard::ApplyResult result = Apply(control);
    Expect(absl::StrCat("the outcome of an entry of kind ", control.action_case()),
           Accepts(control) ? "accepted" : "refused",
           result.control_refused ? "refused" : "accepted");
    return result;
  }

  // Late copies of earlier entries follow, and must change nothing.
  shard::ApplyResult Send(const v1::ShardControl& control) {
    shard::ApplyResult result = ApplyAndJudge(control);
    sent_.push_back(control);
    while (rng_.Chance(1, 2)) {
      const size_t among = rng_.Chance(1, 2) ? sent_.size() : std::min<size_t>(sent_.size(), 5);
      ApplyAndJudge(sent_[sent_.size() - 1 - rng_.Below(among)]);
    }
    if (rng_.Chance(1, 4)) ChangeFence();
    if (rng_.Chance(1, 2)) TryToWrite();
    return result;
  }

  // Rule M2.
  void ChangeFence() {
    v1::ShardControl control;
    v1::WriteFence& fence = *control.mutable_write_fence();
    fence.set_epoch(fence_epoch_ + rng_.Below(3) - 1);
    fence.set_enabled(fence.epoch() % 3 == 0);
    fence_epoch_ = std::max(fence_epoch_, fence.epoch());
    Apply(control);
  }

  v1::Verdict VerdictOfWrite(uint64_t start_ts) const {
    if (start_ts < floor_) return v1::VERDICT_TOO_OLD;
    if (fence_epoch_ % 3 == 0) return v1::VERDICT_READ_ONLY;
    if (step_ == v1::IMPORT_END) return v1::VERDICT_DONE;
    return yields_ ? v1::VERDICT_CONFLICT : v1::VERDICT_READ_ONLY;
  }

  void TryToWrite() {
    const uint64_t start_ts = ++now_ - rng_.Below(3);
    v1::ShardCommand command;
    v1::TxnId& txn = *command.mutable_prepare()->mutable_txn();
    txn.set_start_ts(start_ts);
    txn.set_session(1);
    txn.set_sequence(now_);
    v1::TxnWrite& write = *command.mutable_prepare()->mutable_part()->add_writes();
    write.set_key(storage::NodeKey(ElementId(kImportedNodes + 1)));
    write.set_tombstone(true);
    Expect("the verdict on a client's write", v1::Verdict_Name(VerdictOfWrite(start_ts)),
           v1::Verdict_Name(shard_.Apply(command).verdict));
    command.mutable_resolve()->set_start_ts(start_ts);
    command.mutable_resolve()->set_state(v1::TXN_ABORTED);
    shard_.Apply(std::move(command));
  }

  void CompareGraph() {
    Values values;
    for (const auto& [version, value] : versions_) values[version.first] = value;
    std::multimap<int64_t, uint64_t> holders;
    for (uint64_t node = 1; node <= kImportedNodes; ++node) {
      const int64_t value = values[node];
      if (value != 0) holders.emplace(value, node);
      Expect(absl::StrCat("node ", node), value == 0 ? "" : RecordOf(node, value),
             LiveValue(storage::NodeKey(ElementId(node))));
    }
    const bool repeats = std::ranges::any_of(
        holders, [&holders](const auto& one) { return holders.count(one.first) > 1; });
    Expect("the report of duplicates", repeats ? 1 : 0, has_duplicates_ ? 1 : 0);
    for (int64_t value = 1; value <= kUniqueValues && !repeats; ++value) {
      const auto holder = holders.find(value);
      Expect(absl::StrCat("the node with the unique value ", value),
             holder == holders.end() ? 0 : holder->second,
             shard::DecodeHolder(LiveValue(UniqueKeyOfValue(value))).value_or(ElementId()).value());
    }
  }

  std::string LiveValue(const std::string& key) const {
    const auto version = storage::NewestVersion(shard_.engine(), key).value();
    return version.has_value() && !version->tombstone ? version->value : "";
  }

  Random& rng_;
  LoneShard shard_{shard::kNewestClusterVersion};
  v1::KeySet key_set_;
  std::vector<v1::ShardControl> sent_;
  uint64_t now_ = 1'000;  // above the timestamps of the files
  MaybeViolation violation_;

  // The model.
  uint64_t token_ = 0;
  v1::ImportStep step_ = v1::IMPORT_END;
  bool yields_ = false;
  uint64_t through_ = 10;
  uint64_t floor_ = 0;
  uint64_t fence_epoch_ = 1;  // Every third one enables the fence.
  bool has_duplicates_ = false;
  std::map<std::pair<uint64_t, uint64_t>, int64_t> versions_;  // by node and timestamp
};

}  // namespace

MaybeViolation TryImportSteps(Random& rng) { return ImportStepTrial(rng).Run(); }

}  // namespace graphdb::sim
