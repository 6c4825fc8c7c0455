#include "core/shard/index/search.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/graph/codec.h"
#include "core/graph/schema_proto.h"
#include "core/graph/schema_rules.h"
#include "core/graph/vector.h"
#include "core/shard/applier.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/entries.h"

namespace graphdb::shard {
namespace {

// Positions that a page may pass over, so that one without results still ends soon.
constexpr Threshold kVisitsPerElement{"search-visits", 16};
constexpr Threshold kTrigramsMax{"trigrams", 6};  // of a substring, whose lists are intersected
// A smaller page does not repay the lookup of the counts.
constexpr Threshold kDenseScanPageMin{"dense-scan-page", 256};
// After this many matches in a row, the other lists cost more seeks than they save lookups.
constexpr size_t kMatchesToTrust = 2;
// A descending page is read in parts that double from this size, so that little is read in vain.
constexpr size_t kFirstTailEntries = 16;

const v1::ShardIndex* IndexFor(const SearchContext& context, const v1::NodeFilter& filter,
                               v1::ShardIndex::Entries entries) {
  if (filter.properties().empty()) return nullptr;
  v1::ShardIndex wanted;
  wanted.set_label(filter.label());
  *wanted.mutable_properties() = filter.properties();
  wanted.set_relationships(filter.relationships());
  wanted.set_entries(entries);
  return FindBuilt(context.state.indexes(), wanted);
}

absl::StatusOr<bool> IsDense(const SearchContext& context, const v1::NodeFilter& filter) {
  if (filter.relationships() || context.limits.elements_max < kDenseScanPageMin()) return false;
  return IsDenseLabel(context.reader, context.shard, context.state.indexes(), filter.label());
}

// The elements that have some trigrams of a substring, or a text that is too long for trigrams.
class TrigramLists {
 public:
  struct Step {
    std::string position;  // empty at the end
    bool found = false;    // otherwise no element before `position` is found
  };

  TrigramLists(const SearchContext& context, const v1::ShardIndex& index,
               absl::string_view substring)
      : context_(context),
        index_(index),
        long_texts_(context,
                    PropertyPrefix(context.shard, index.number()).append(kLongText.data())) {
    const size_t last = substring.size() - kTrigramBytes;
    const size_t count = std::min(last + 1, kTrigramsMax());
    for (size_t i = 0; i < count; ++i) {
      const size_t at = last * i / std::max<size_t>(count - 1, 1);
      lists_.emplace_back(context, PropertyPrefix(context.shard, index.number())
                                       .append(substring.data() + at, kTrigramBytes));
    }
  }

  // Unless it `intersects` the lists, it finds every element of the first one.
  absl::StatusOr<Step> From(const std::string& from, bool intersects, VersionReader& versions) {
    const auto check = [&](const VisibleEntry& entry) {
      const std::string key = KeyAt(index_.relationships(), entry.position);
      return RecordOfEntry(context_, versions, entry, key).status();
    };
    Step step{"", true};
    for (EntryWalker& list : lists_) {
      // The other lists follow the first one, so only that must avoid dead entries.
      GRAPHDB_ASSIGN_OR_RETURN(std::string next, step.position.empty()
                                                     ? list.SeekLive(from, kEndOfPositions, check)
                                                     : list.Seek(step.position));
      step.found = step.found && (step.position.empty() || step.position == next);
      step.position = std::move(next);
      if (step.position.empty() || !intersects) break;
    }
    if (GRAPHDB_MUTANT("rule-X8.long-texts")) return step;
    GRAPHDB_ASSIGN_OR_RETURN(std::string other, long_texts_.SeekLive(from, kEndOfPositions, check));
    if (other.empty() || (!step.position.empty() && step.position < other)) return step;
    return Step{std::move(other), true};
  }

  // The next step passes the dead entries at its beginning, and remembers them.
  void CheckNext() {
    lists_.front().CheckNext();
    long_texts_.CheckNext();
  }

 private:
  const SearchContext& context_;
  const v1::ShardIndex& index_;
  std::deque<EntryWalker> lists_;
  EntryWalker long_texts_;
};

class Page {
 public:
  Page(const SearchContext& context, const v1::SearchNodes& search, char mode)
      : context_(context), search_(search), mode_(mode) {
    if (mode == kByElement) *filters_.Add() = search.filter();
  }

  // `ranges` are of positions, sorted and disjoint.
  absl::StatusOr<v1::SearchResult> Collect(const v1::ShardIndex* index,
                                           const std::vector<storage::KeyRange>& ranges) && {
    const v1::NodeFilter& filter = search_.filter();
    GRAPHDB_ASSIGN_OR_RETURN(const bool dense,
                             index == nullptr ? IsDense(context_, filter) : false);
    if (dense) GRAPHDB_COVER("shard.dense_label_scan");
    if (dense && GRAPHDB_MUTANT("rule-X1.dense-scan-tests-label")) filters_.Clear();
    ElementScan scan(context_, filter.relationships(), dense ? "" : filter.label(), index);
    const auto take = [&](const VisibleEntry& entry) -> absl::Status {
      const std::string key = scan.KeyOf(entry);
      GRAPHDB_ASSIGN_OR_RETURN(const auto record, scan.RecordOf(entry, key));
      return record.has_value() ? Take(key, {entry.ts, *record}) : absl::OkStatus();
    };
    const auto may_visit = [this] { return MayVisit(); };
    GRAPHDB_ASSIGN_OR_RETURN(const std::string resume,
                             scan.Walk(ranges, PositionOfCursor(search_.from()), may_visit, take));
    result_.set_resume(CursorAt(mode_, resume));
    return std::move(result_);
  }

  // As Collect, from the last entry to the first.
  absl::StatusOr<v1::SearchResult> CollectDownward(const v1::ShardIndex& index,
                                                   std::vector<storage::KeyRange> ranges) && {
    ElementScan scan(context_, search_.filter().relationships(), search_.filter().label(), &index);
    std::string end(PositionOfCursor(search_.from()));
    if (end.empty()) end = std::string(kEndOfPositions);
    size_t entries = std::min(kFirstTailEntries, context_.limits.elements_max);
    const size_t entries_max = context_.limits.elements_max + storage::DeadKeysPerPage();
    for (; !ranges.empty(); ranges.pop_back()) {
      const storage::KeyRange& range = ranges.back();
      for (end = std::min(end, range.end); range.begin < end;) {
        if (entries > entries_max || !MayVisit()) {
          result_.set_resume(CursorAt(mode_, end));
          return std::move(result_);
        }
        GRAPHDB_ASSIGN_OR_RETURN(std::string begin, scan.TailOf({range.begin, end}, entries));
        if (begin != range.begin) entries *= 2;
        GRAPHDB_ASSIGN_OR_RETURN(end, TakeDownward(scan, {std::move(begin), end}));
      }
    }
    return std::move(result_);
  }

  absl::StatusOr<v1::SearchResult> CollectByTrigrams(const v1::ShardIndex& index) && {
    GRAPHDB_COVER("shard.search_by_trigrams");
    TrigramLists lists(context_, index, search_.substring());
    VersionReader versions(context_.reader, TagOfElements(index.relationships()));
    std::string from(PositionOfCursor(search_.from()));
    size_t matches = kMatchesToTrust;  // in a row
    std::string checked;
    while (MayVisit()) {
      GRAPHDB_ASSIGN_OR_RETURN(TrigramLists::Step step,
                               lists.From(from, matches < kMatchesToTrust, versions));
      if (step.position.empty()) return std::move(result_);
      from = std::move(step.position);
      if (!step.found) {
        matches = 0;
        continue;
      }
      const std::string key = KeyAt(index.relationships(), from);
      GRAPHDB_ASSIGN_OR_RETURN(const auto version, versions.At(key, context_.ts));
      if (!version.has_value() && std::exchange(checked, from) != from) {
        lists.CheckNext();
        --visits_;  // or a page might end where it began
        continue;
      }
      const int taken = result_.nodes_size();
      if (version.has_value()) GRAPHDB_RETURN_IF_ERROR(Take(key, *version));
      matches = result_.nodes_size() > taken ? matches + 1 : 0;
      from = storage::PrefixRange(std::move(from)).end;
    }
    result_.set_resume(CursorAt(mode_, from));
    return std::move(result_);
  }

 private:
  bool MayVisit() {
    const SearchLimits& limits = context_.limits;
    return static_cast<size_t>(result_.nodes_size()) < limits.elements_max &&
           visits_++ < limits.elements_max * kVisitsPerElement() && bytes_ < limits.bytes_max;
  }

  // Returns the position from which on it has taken all of `tail`.
  absl::StatusOr<std::string> TakeDownward(ElementScan& scan, const storage::KeyRange& tail) {
    std::vector<std::pair<std::string, std::string>> live;  // position and key
    const auto list = [&](const VisibleEntry& entry) -> absl::Status {
      std::string key = scan.KeyOf(entry);
      GRAPHDB_ASSIGN_OR_RETURN(const auto record, scan.RecordOf(entry, key));
      if (record.has_value()) live.emplace_back(entry.position, std::move(key));
      return absl::OkStatus();
    };
    GRAPHDB_RETURN_IF_ERROR(scan.Walk({tail}, "", [] { return true; }, list).status());
    VersionReader versions(context_.reader, TagOfElements(search_.filter().relationships()));
    for (; !live.empty(); live.pop_back()) {
      const auto& [position, key] = live.back();
      GRAPHDB_ASSIGN_OR_RETURN(const auto version, versions.At(key, context_.ts));
      if (version.has_value()) GRAPHDB_RETURN_IF_ERROR(Take(key, *version));
      if (live.size() == 1 || MayVisit()) continue;
      return GRAPHDB_MUTANT("query.descending-resumes") ? tail.begin : position;
    }
    return tail.begin;
  }

  absl::StatusOr<bool> Wants(const std::string& key, absl::string_view record) const {
    if (!filters_.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool matches, RecordMatches(filters_, key, record));
      if (!matches) return false;
    }
    if (!search_.lacking().empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const graph::Value value,
                               DecodeProperty(key, record, search_.lacking()));
      return value.is_null();
    }
    if (search_.substring().empty()) return true;
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Value value,
                             DecodeProperty(key, record, search_.filter().properties(0)));
    return value.is_string() && absl::StrContains(value.string(), search_.substring());
  }

  absl::Status Take(const std::string& key, const VersionReader::Live& version) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool wanted, Wants(key, version.record));
    if (!wanted) return absl::OkStatus();
    bytes_ += key.size() + version.record.size();
    v1::ReadEntry* const entry = result_.add_nodes();
    entry->set_key(key);
    entry->set_value(version.record.data(), version.record.size());
    entry->set_version(version.ts.value());
    return absl::OkStatus();
  }

  const SearchContext& context_;
  const v1::SearchNodes& search_;
  const char mode_;
  NodeFilters filters_;  // that each element must be tested with
  v1::SearchResult result_;
  size_t visits_ = 0;
  size_t bytes_ = 0;
};

bool IsWellFormed(const v1::VectorSearch& search) {
  const graph::Vector query(search.query().begin(), search.query().end());
  return !query.empty() && query.size() <= graph::kDimensionsMax && graph::IsIndexable(query) &&
         search.candidates() > 0 && search.slots().first() <= search.slots().last() &&
         search.slots().last() < kSlotCount;
}

bool IsWellFormed(const v1::TermSearch& search) {
  const v1::TermRanking& ranking = search.ranking();
  return ranking.counts().keys_size() == ranking.counts().elements_size() &&
         ranking.slots().first() <= ranking.slots().last() && ranking.slots().last() < kSlotCount &&
         search.index().kind() == v1::IndexDefinition::FULLTEXT &&
         graph::ValidateDefinition(graph::FromProto(search.index())).ok();
}

}  // namespace

absl::Status CheckSearch(const v1::SearchNodes& search) {
  const std::string& from = search.from();
  const char other_mode = search.ordered() ? kDownByIndex : kByElement;
  if (!from.empty() && from[0] != kByIndex && from[0] != other_mode) {
    return absl::InvalidArgumentError("the cursor of a search is malformed");
  }
  if (!search.filter().hashes().empty()) {
    return absl::InvalidArgumentError("a search names its values by hashes");
  }
  if ((!search.substring().empty() && search.filter().properties_size() != 1) ||
      (!search.program().empty() && search.filter().relationships()) ||
      (search.has_vectors() && !IsWellFormed(search.vectors())) ||
      (search.has_terms() && !IsWellFormed(search.terms()))) {
    return absl::InvalidArgumentError("a search is malformed");
  }
  return CheckFilter(search.filter());
}

NodeFilters FiltersOf(const v1::SearchNodes& search) {
  NodeFilters filters;
  *filters.Add() = search.filter();
  for (const std::string& label : search.terms().index().more_labels()) {
    v1::NodeFilter& filter = *filters.Add();
    filter.set_label(label);
    filter.set_relationships(search.filter().relationships());
  }
  return filters;
}

absl::StatusOr<v1::SearchResult> Search(
    const SearchContext& context, const v1::SearchNodes& search,
    const std::optional<std::vector<storage::KeyRange>>& positions) {
  const v1::NodeFilter& filter = search.filter();
  const std::string& from = search.from();
  if (search.substring().size() >= kTrigramBytes && !search.ordered() &&
      (from.empty() || from[0] == kByElement)) {
    const v1::ShardIndex* const trigrams = IndexFor(context, filter, v1::ShardIndex::TRIGRAMS);
    if (trigrams != nullptr) return Page(context, search, kByElement).CollectByTrigrams(*trigrams);
  }
  const v1::ShardIndex* const index = IndexFor(context, filter, v1::ShardIndex::VALUES);
  const bool by_index = from.empty() ? index != nullptr || search.ordered() : from[0] != kByElement;
  if (!by_index) {
    return Page(context, search, kByElement)
        .Collect(nullptr,
                 positions.has_value() ? *positions : PositionsOf(SlotsOf(context.state).ranges()));
  }
  v1::SearchResult missing;
  missing.set_index_missing(true);
  if (index == nullptr) return missing;
  std::vector<storage::KeyRange> ranges;
  for (const v1::KeyRange& range : filter.ranges()) ranges.push_back({range.begin(), range.end()});
  if (!from.empty() && from[0] == kDownByIndex) {
    return Page(context, search, kDownByIndex).CollectDownward(*index, std::move(ranges));
  }
  return Page(context, search, kByIndex).Collect(index, ranges);
}

absl::Status Reduce(const graph::RunNodeProgram& run, const SearchContext& context,
                    const v1::SearchNodes& search, const graph::ReadRelationships& relationships,
                    v1::SearchResult* result) {
  if (run == nullptr) return absl::UnimplementedError("this shard cannot run programs");
  if (result->nodes().empty()) return absl::OkStatus();
  std::vector<graph::Node> nodes;
  for (const v1::ReadEntry& entry : result->nodes()) {
    GRAPHDB_ASSIGN_OR_RETURN(graph::Node node, graph::DecodeNode(IdAt(entry.key()), entry.value()));
    nodes.push_back(std::move(node));
  }
  result->clear_nodes();
  if (IndexFor(context, search.filter(), v1::ShardIndex::VALUES) == nullptr) {
    std::ranges::sort(nodes, {}, &graph::Node::id);  // Applications expect the order of creation.
  }
  absl::StatusOr<std::string> output = run(search.program(), std::move(nodes), relationships);
  if (output.ok()) {
    result->set_output(*std::move(output));
  } else {
    result->mutable_failure()->set_code(static_cast<int32_t>(output.status().code()));
    result->mutable_failure()->set_message(std::string(output.status().message()));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
