#include "core/shard/index/derive.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/journal.h"
#include "core/shard/index/label_records.h"
#include "core/shard/index/written_values.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"

namespace graphdb::shard {
namespace {

using Op = env::KvBatch::Op;
using OpKind = env::KvBatch::Kind;
using storage::Tag;

// The journal record and the counts of one client's commit.
class CommitSummary {
 public:
  CommitSummary(const DeriveContext& context, LoadedIndexes& indexes)
      : indexes_(indexes),
        state_(indexes.state()),
        lists_values_(context.journals_values && (state_.by_label() || state_.indexes_size() > 1)),
        stored_(context.reader, context.nodes) {
    const auto is_of_node_values = [](const v1::ShardIndex& index) {
      return index.entries() == v1::ShardIndex::VALUES && !index.relationships();
    };
    // Other indexes need to know whether a record covers them, even if it has no nodes.
    if (lists_values_ &&
        (state_.by_label() || !absl::c_all_of(state_.indexes(), is_of_node_values))) {
      record_.mutable_values()->set_last_number(state_.last_number());
    }
  }

  absl::Status Add(const Op& version, bool is_addition) {
    absl::string_view key;
    Timestamp ts;
    if (!storage::SplitVersionedKey(version.key, &key, &ts)) {
      return absl::DataLossError("a key among the versions has no timestamp");
    }
    if (first_key_.empty()) first_key_ = key;
    commit_ts_ = ts;
    const bool is_node = storage::TagOfKey(key) == Tag::kNode;
    const uint64_t id = IdAt(PositionOfKey(key).substr(0, kNodePositionBytes)).value();
    auto& ids = is_node ? *record_.mutable_nodes() : *record_.mutable_edge_nodes();
    if (ids.empty() || ids[ids.size() - 1] != id) ids.Add(id);
    if (!storage::IsElementKey(key)) return absl::OkStatus();
    if (!is_node) {
      GRAPHDB_RETURN_IF_ERROR(indexes_.LoadLabel(/*relationships=*/true, TypeOfEdge(key)));
    }
    if (!is_node && FindIndexOfType(state_, TypeOfEdge(key)) != nullptr) {
      record_.add_relationships(std::string(PositionOfKey(key)));
    }
    const bool covered =
        state_.counted() || key < state_.count_cursor() || GRAPHDB_MUTANT("rule-X4.count-cursor");
    CountMap* const deltas = covered ? &covered_ : &uncovered_;
    if (!is_addition) {
      GRAPHDB_ASSIGN_OR_RETURN(const storage::Versioned* const before,
                               stored_.At(key, kMaxTimestamp));
      if (!before->tombstone) GRAPHDB_RETURN_IF_ERROR(AddImage(key, before->value, -1, deltas));
    }
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(key, version.value));
    if (tombstone) return absl::OkStatus();
    return AddImage(key, absl::string_view(version.value).substr(1), 1, deltas);
  }

  absl::Status Store(const env::KvReader& reader, ShardId shard, env::KvBatch* batch) {
    if (first_key_.empty()) return absl::OkStatus();
    CountMap all = std::move(uncovered_);
    for (const auto& [name, delta] : covered_) all[name] += delta;
    for (const auto& [name, delta] : all) {
      if (state_.keeps_element_counts() && name.first != Counted::kText) covered_[name] = delta;
      if (name.first == Counted::kNodes && !name.second.empty()) record_.add_labels(name.second);
      if (delta == 0) continue;
      v1::JournalRecord::Delta* const entry = record_.add_deltas();
      entry->set_relationships(name.first == Counted::kRelationships);
      entry->set_text(name.first == Counted::kText);
      entry->set_name(name.second);
      entry->set_delta(delta);
    }
    batch->Put(JournalKey(shard, commit_ts_, first_key_), EncodeRecord(record_));
    return AddToStoredCounts(reader, shard, covered_, batch);
  }

 private:
  absl::Status AddImage(absl::string_view key, absl::string_view record, int64_t step,
                        CountMap* deltas) {
    if (lists_values_ && storage::TagOfKey(key) == Tag::kNode &&
        (step > 0 || !GRAPHDB_MUTANT("rule-X3.journals-old-values"))) {
      GRAPHDB_RETURN_IF_ERROR(indexes_.LoadForElement(key, record));
      GRAPHDB_RETURN_IF_ERROR(AddIndexKeys(state_, record, record_.mutable_values()));
    }
    return CountElement(state_, key, record, step, deltas);
  }

  LoadedIndexes& indexes_;
  const v1::IndexState& state_;
  const bool lists_values_;
  storage::NodeReader stored_;
  v1::JournalRecord record_;
  CountMap covered_;  // deltas of keys that the stored counts include
  CountMap uncovered_;
  absl::string_view first_key_;
  Timestamp commit_ts_;
};

// A range of versions is only ever deleted together with all the others of the shard.
absl::Status FollowElement(const DeriveContext& context, LoadedIndexes& loaded,
                           EntryDeriver& deriver, const Op& op, env::KvBatch* derived) {
  const Indexes& indexes = loaded.state().indexes();
  if (op.kind == OpKind::kPut) {
    GRAPHDB_RETURN_IF_ERROR(loaded.LoadForVersion(op.key, op.value));
    return deriver.ForEachEntry(indexes, op.key, op.value,
                                [&](absl::string_view entry, absl::string_view value) {
                                  derived->Put(std::string(entry), std::string(value));
                                });
  }
  if (op.kind == OpKind::kDeleteRange) {
    for (const Tag tag : {Tag::kPropertyIndex, Tag::kLabelIndex}) {
      storage::KeyRange all = storage::ShardKeyRange(tag, context.shard);
      derived->DeleteRange(std::move(all.begin), std::move(all.end));
    }
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::optional<std::string> value, context.reader.Get(op.key));
  if (!value.has_value() || GRAPHDB_MUTANT("rule-X1.removes-entries")) return absl::OkStatus();
  GRAPHDB_RETURN_IF_ERROR(loaded.LoadForVersion(op.key, *value));
  return deriver.ForEachEntry(
      indexes, op.key, *value,
      [&](absl::string_view entry, absl::string_view) { derived->Delete(std::string(entry)); });
}

}  // namespace

absl::StatusOr<bool> Derive(const DeriveContext& context, v1::IndexState* state,
                            env::KvBatch* batch) {
  const auto& [reader, nodes, shard, origin, additions, journals_values] = context;
  env::KvBatch derived;
  LoadedIndexes loaded(reader, shard, *state);
  EntryDeriver deriver(shard);
  CommitSummary summary(context, loaded);
  auto addition = additions.begin();
  bool has_versions = false;
  const bool indexes = origin != Origin::kCopy || !GRAPHDB_MUTANT("rule-X1.indexes-copies");
  const bool follows_edges = (state->by_label() || HasRelationshipIndex(*state)) &&
                             !GRAPHDB_MUTANT("rule-X8.follows-relationships");
  for (size_t i = 0; i < batch->ops().size(); ++i) {
    const Op& op = batch->ops()[i];
    const bool is_addition = addition != additions.end() && *addition == i;
    if (is_addition) ++addition;
    const Tag tag = storage::TagOfKey(op.key);
    if (tag != Tag::kNode && tag != Tag::kEdge) continue;
    has_versions = true;
    if (indexes && (tag == Tag::kNode || follows_edges)) {
      GRAPHDB_RETURN_IF_ERROR(FollowElement(context, loaded, deriver, op, &derived));
    }
    if (origin == Origin::kClient) GRAPHDB_RETURN_IF_ERROR(summary.Add(op, is_addition));
  }
  GRAPHDB_CHECK_SIM(addition == additions.end());
  GRAPHDB_RETURN_IF_ERROR(summary.Store(reader, shard, &derived));
  for (Op& op : std::move(derived).TakeOps()) {
    if (op.kind == OpKind::kPut) {
      batch->Put(std::move(op.key), std::move(op.value));
    } else if (op.kind == OpKind::kDelete) {
      batch->Delete(std::move(op.key));
    } else {
      batch->DeleteRange(std::move(op.key), std::move(op.value));
    }
  }
  if (origin == Origin::kDelta && has_versions) {
    GRAPHDB_RETURN_IF_ERROR(CountImportedVersions(reader, shard, *state, batch));
  }
  const bool has_counts = HasElementCounts(*state) || !state->count_cursor().empty();
  if (origin != Origin::kCopy || !has_versions || !has_counts) return false;
  if (GRAPHDB_MUTANT("rule-X4.copies-void-counts")) return false;
  VoidCounts(state);
  return true;
}

}  // namespace graphdb::shard
