#include "core/shard/index/build_source.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/applier.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/version_reader.h"

namespace graphdb::shard {
namespace {

// Of the entries of each label or type of `index`. Empty unless the shard has all of them.
std::vector<std::string> ListPrefixesOf(ShardId shard, const v1::ShardStateRecord& state,
                                        const v1::ShardIndex& index) {
  if (!FeaturesOf(state).sorted_builds || index.label().empty()) return {};
  std::vector<std::string> labels = {index.label()};
  if (!GRAPHDB_MUTANT("rule-X1.reads-every-label")) {
    labels.insert(labels.end(), index.more_labels().begin(), index.more_labels().end());
  }
  std::vector<std::string> prefixes;
  for (const std::string& label : labels) {
    v1::ShardIndex wanted;
    wanted.set_relationships(index.relationships());
    if (index.relationships()) wanted.set_label(label);
    const v1::ShardIndex* const list = FindBuilt(state.indexes(), wanted);
    if (list == nullptr) return {};
    prefixes.push_back(index.relationships() ? PropertyPrefix(shard, list->number())
                                             : LabelPrefix(shard, label));
  }
  return prefixes;
}

}  // namespace

BuildSource::BuildSource(const env::KvReader& reader, ShardId shard,
                         const v1::ShardStateRecord& state, const v1::ShardIndex& index, bool scans)
    : reader_(reader), wanted_(KeyAt(index.relationships(), "")) {
  const storage::Tag tag = TagOfElements(index.relationships());
  const std::string& cursor = index.cursor();
  std::vector<std::string> prefixes = ListPrefixesOf(shard, state, index);
  if (scans && !prefixes.empty()) {
    GRAPHDB_COVER("shard.build_scans_nodes");
    labels_ = &index;
    prefixes.clear();
  }
  for (const std::string& prefix : prefixes) {
    const std::string first = absl::StrCat(prefix, cursor.empty() ? "" : PositionOfKey(cursor));
    lists_.push_back({prefix.size(), reader.Iterate(first, storage::PrefixRange(prefix).end)});
  }
  if (!lists_.empty()) {
    const storage::KeyRange all = AllKeysOf(tag);
    versions_ = reader.Iterate(std::max(all.begin, cursor), all.end);
    return;
  }
  const storage::SlotSet slots = SlotsOf(state);
  for (const storage::SlotRange& span : slots.ranges()) {
    storage::KeyRange range = storage::LogicalRange(tag, span);
    range.begin = std::max(range.begin, cursor);
    if (range.begin < range.end) ranges_.push_back(std::move(range));
  }
  std::reverse(ranges_.begin(), ranges_.end());
}

absl::StatusOr<bool> BuildSource::Next() {
  if (labels_ != nullptr) return NextLabeled();
  return lists_.empty() ? NextStored() : NextListed();
}

absl::StatusOr<bool> BuildSource::NextLabeled() {
  for (;;) {  // each round passes a version
    GRAPHDB_ASSIGN_OR_RETURN(const bool more, NextStored());
    if (!more) return false;
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(key(), value()));
    if (tombstone) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const bool applies, AppliesTo(*labels_, key(), value().substr(1)));
    if (applies) return true;
  }
}

absl::StatusOr<bool> BuildSource::NextListed() {
  for (;;) {  // each round passes an entry
    const List* first = nullptr;
    for (const List& list : lists_) {
      if (!list.entries->Valid()) {
        GRAPHDB_RETURN_IF_ERROR(list.entries->status());
      } else if (first == nullptr || list.position() < first->position()) {
        first = &list;
      }
    }
    if (first == nullptr) return false;
    wanted_.resize(storage::kKeyHeadBytes);
    absl::StrAppend(&wanted_, first->position());
    for (const List& list : lists_) {
      if (list.entries->Valid() && list.position() == PositionOfKey(wanted_)) list.entries->Next();
    }
    AdvanceTo(*versions_, wanted_);
    if (versions_->Valid() && versions_->key() == wanted_) return true;
    GRAPHDB_RETURN_IF_ERROR(versions_->status());
  }
}

absl::StatusOr<bool> BuildSource::NextStored() {
  if (versions_ != nullptr && versions_->Valid()) versions_->Next();
  while (versions_ == nullptr || !versions_->Valid()) {
    if (versions_ != nullptr) GRAPHDB_RETURN_IF_ERROR(versions_->status());
    if (ranges_.empty()) return false;
    versions_ = reader_.Iterate(ranges_.back().begin, ranges_.back().end);
    ranges_.pop_back();
  }
  return true;
}

}  // namespace graphdb::shard
