#include "core/shard/index/element_scan.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/entries.h"

namespace graphdb::shard {
namespace {

constexpr Threshold kSeeksPerCheck{"seeks-per-check", 16};

absl::Status MalformedEntry() { return absl::DataLossError("an index entry is malformed"); }

}  // namespace

EntryWalker::EntryWalker(const SearchContext& context, std::string prefix, absl::string_view end)
    : context_(context), prefix_(std::move(prefix)), end_(absl::StrCat(prefix_, end)) {}

void EntryWalker::MoveTo(absl::string_view position) {
  const std::string key = absl::StrCat(prefix_, position);
  if (!it_.has_value()) it_.emplace(context_.reader, std::min(key, end_), end_, context_.ts);
  AdvanceTo(*it_, key);
}

bool EntryWalker::IsBefore(absl::string_view end) const {
  return it_->Valid() && it_->key().substr(prefix_.size()) < end;
}

absl::StatusOr<VisibleEntry> EntryWalker::Current() const {
  absl::string_view found;
  VisibleEntry entry;
  if (!storage::SplitVersionedKey(it_->key(), &found, &entry.ts) ||
      found.size() < prefix_.size() + kNodePositionBytes) {
    return MalformedEntry();
  }
  entry.position = found.substr(prefix_.size());
  entry.value = it_->value();
  entry.horizon = it_->horizon();
  return entry;
}

absl::StatusOr<bool> EntryWalker::PassIfDead(VisibleEntry entry, TakeVisible take) {
  std::optional<Timestamp> dead_from;
  entry.dead_from = &dead_from;
  GRAPHDB_RETURN_IF_ERROR(take(entry));
  if (!dead_from.has_value()) return false;
  // An index entry has cost the lookup of its element, and a tombstone nothing.
  it_->PassDeadKey(*dead_from, *dead_from == entry.ts ? 0 : storage::kStepsPerSeek);
  return true;
}

absl::StatusOr<std::string> EntryWalker::Seek(absl::string_view from) {
  MoveTo(from);
  GRAPHDB_RETURN_IF_ERROR(it_->status());
  if (!it_->Valid()) return std::string();
  GRAPHDB_ASSIGN_OR_RETURN(const VisibleEntry entry, Current());
  return std::string(entry.position);
}

absl::StatusOr<std::string> EntryWalker::SeekLive(absl::string_view from, absl::string_view end,
                                                  TakeVisible check) {
  MoveTo(from);
  const bool checks = seeks_ % kSeeksPerCheck() == 0 || seeks_ < checked_until_;
  ++seeks_;
  for (size_t passed = 0; checks && free_visits_ > 0 && IsBefore(end); --free_visits_) {
    GRAPHDB_ASSIGN_OR_RETURN(const VisibleEntry entry, Current());
    if (entry.ts > context_.ts) break;
    GRAPHDB_ASSIGN_OR_RETURN(const bool dead, PassIfDead(entry, check));
    if (!dead) break;
    if (++passed > 1) checked_until_ = seeks_ + kSeeksPerCheck();
  }
  return Seek(from);
}

absl::StatusOr<std::string> EntryWalker::Walk(absl::string_view begin, absl::string_view end,
                                              MayVisit may_visit, TakeVisible take) {
  MoveTo(begin);
  // A dead entry adds nothing to the page, so the next one inherits its permission.
  bool allowed = false;
  while (IsBefore(end)) {
    GRAPHDB_ASSIGN_OR_RETURN(VisibleEntry entry, Current());
    if (!std::exchange(allowed, false) && !may_visit()) return std::string(entry.position);
    if (entry.ts > context_.ts) {
      const std::string position(entry.position);
      AdvanceTo(*it_, storage::VersionedKey(prefix_ + position, context_.ts));
      if (!it_->Valid()) break;
      GRAPHDB_ASSIGN_OR_RETURN(entry, Current());
      if (entry.position != position) continue;
    }
    GRAPHDB_ASSIGN_OR_RETURN(const bool dead, PassIfDead(entry, take));
    if (!dead) {
      it_->NextKey();
    } else if (free_visits_ > 0) {
      --free_visits_;
      allowed = true;
    }
  }
  GRAPHDB_RETURN_IF_ERROR(it_->status());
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
  if (tombstone) *entry.dead_from = entry.ts;
  if (tombstone || !storage::IsElementKey(key)) return std::nullopt;
  return entry.value.substr(1);
}

absl::StatusOr<std::optional<absl::string_view>> RecordOfEntry(const SearchContext& context,
                                                               VersionReader& versions,
                                                               const VisibleEntry& entry,
                                                               const std::string& key) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto version, versions.At(key, context.ts));
  // A later version of the element has another label or value.
  if (version.has_value() &&
      (version->ts == entry.ts || GRAPHDB_MUTANT("rule-X1.entry-of-version"))) {
    return version->record;
  }
  Timestamp death = versions.found_ts();
  // The newest version of an element that keeps changing is never old enough.
  if (death > entry.horizon && entry.ts < entry.horizon) {
    GRAPHDB_RETURN_IF_ERROR(versions.At(key, entry.horizon).status());
    if (versions.found_ts() > entry.ts) death = versions.found_ts();
  }
  if (death > entry.ts) *entry.dead_from = death;
  return std::nullopt;
}

}  // namespace graphdb::shard
