#include "core/shard/index/element_scan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/index/entries.h"

namespace graphdb::shard {
namespace {

absl::Status MalformedEntry() { return absl::DataLossError("an index entry is malformed"); }

}  // namespace

EntryWalker::EntryWalker(const SearchContext& context, std::string prefix, absl::string_view end)
    : context_(context), prefix_(std::move(prefix)), end_(absl::StrCat(prefix_, end)) {}

void EntryWalker::MoveTo(absl::string_view position) {
  const std::string key = absl::StrCat(prefix_, position);
  if (it_ == nullptr) it_ = context_.reader.Iterate(std::min(key, end_), end_);
  AdvanceTo(*it_, key);
}

absl::StatusOr<std::string> EntryWalker::Seek(absl::string_view from) {
  MoveTo(from);
  GRAPHDB_RETURN_IF_ERROR(it_->status());
  if (!it_->Valid()) return std::string();
  absl::string_view found;
  Timestamp ts;
  if (!storage::SplitVersionedKey(it_->key(), &found, &ts) ||
      found.size() < prefix_.size() + kNodePositionBytes) {
    return MalformedEntry();
  }
  return std::string(found.substr(prefix_.size()));
}

absl::StatusOr<std::string> EntryWalker::Walk(absl::string_view begin, absl::string_view end,
                                              MayVisit may_visit, TakeVisible take) {
  MoveTo(begin);
  env::KvIterator& it = *it_;
  std::string group;
  while (it.Valid() && it.key().substr(prefix_.size()) < end) {
    absl::string_view found;
    VisibleEntry entry;
    if (!storage::SplitVersionedKey(it.key(), &found, &entry.ts) ||
        found.size() < prefix_.size() + kNodePositionBytes) {
      return MalformedEntry();
    }
    group.assign(found.data(), found.size());
    entry.position = absl::string_view(group).substr(prefix_.size());
    if (!may_visit()) return std::string(entry.position);
    if (entry.ts > context_.ts) AdvanceTo(it, storage::VersionedKey(group, context_.ts));
    if (it.Valid() && storage::SplitVersionedKey(it.key(), &found, &entry.ts) && found == group) {
      entry.value = it.value();
      GRAPHDB_RETURN_IF_ERROR(take(entry));
    }
    AdvanceTo(it, storage::VersionedKey(group, Timestamp()));
  }
  GRAPHDB_RETURN_IF_ERROR(it.status());
  return std::string();
}

ElementScan::ElementScan(const SearchContext& context, bool relationships, const std::string& label,
                         const v1::ShardIndex* index)
    : context_(context),
      relationships_(relationships),
      position_bytes_(PositionBytes(relationships, label)),
      versions_(context.reader, TagOfElements(relationships)) {
  if (index == nullptr && !label.empty()) {
    v1::ShardIndex of_label;
    of_label.set_relationships(relationships);
    if (relationships) of_label.set_label(label);
    index = FindBuilt(context.state.indexes(), of_label);
  }
  if (index == nullptr) return;
  prefix_ = index->number() == kLabelIndexNumber ? LabelPrefix(context.shard, label)
                                                 : PropertyPrefix(context.shard, index->number());
}

absl::StatusOr<std::string> ElementScan::Walk(const std::vector<storage::KeyRange>& ranges,
                                              absl::string_view from, MayVisit may_visit,
                                              TakeVisible take) {
  if (ranges.empty()) return std::string();
  EntryWalker walker(context_, prefix_.empty() ? KeyAt(relationships_, "") : prefix_,
                     ranges.back().end);
  for (const storage::KeyRange& range : ranges) {
    if (range.end <= from) continue;
    GRAPHDB_ASSIGN_OR_RETURN(
        std::string resume,
        walker.Walk(std::max<absl::string_view>(range.begin, from), range.end, may_visit, take));
    if (!resume.empty()) return resume;
  }
  return std::string();
}

std::string ElementScan::KeyOf(const VisibleEntry& entry) const {
  const size_t size = entry.position.size();
  return KeyAt(relationships_,
               entry.position.substr(prefix_.empty() ? 0 : size - std::min(size, position_bytes_)));
}

absl::StatusOr<std::optional<absl::string_view>> ElementScan::RecordOf(const VisibleEntry& entry,
                                                                       const std::string& key) {
  if (!prefix_.empty()) return RecordOfEntry(context_, versions_, entry, key);
  GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(key, entry.value));
  if (tombstone || !storage::IsElementKey(key)) return std::nullopt;
  return entry.value.substr(1);
}

absl::StatusOr<std::optional<absl::string_view>> RecordOfEntry(const SearchContext& context,
                                                               VersionReader& versions,
                                                               const VisibleEntry& entry,
                                                               const std::string& key) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto version, versions.At(key, context.ts));
  if (!version.has_value()) return std::nullopt;
  // A later version of the element has another label or value.
  if (version->ts != entry.ts && !GRAPHDB_MUTANT("rule-X1.entry-of-version")) return std::nullopt;
  return version->record;
}

}  // namespace graphdb::shard
