#include "core/txn/client/search_filters.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/threshold.h"
#include "core/shard/index/entries.h"
#include "core/shard/node_filter.h"

namespace graphdb::txn {
namespace {

// Of one filter in a commit. Beyond it, neighboring ranges are joined.
constexpr Threshold kFilterBytesMax{"filter-bytes", 256u << 10};
constexpr size_t kTinyFilterBytes = 32;

size_t BytesOf(const std::vector<graph::IndexRange>& ranges) {
  size_t bytes = 0;
  for (const graph::IndexRange& range : ranges) bytes += range.begin.size() + range.end.size();
  return bytes;
}

std::vector<graph::IndexRange> Coarsen(std::vector<graph::IndexRange> ranges, size_t bytes_max) {
  const auto exact = CostlyChecksEnabled() ? ranges : std::vector<graph::IndexRange>();
  ranges = graph::Normalize(std::move(ranges));
  while (ranges.size() > 1 && BytesOf(ranges) > bytes_max) {
    std::vector<graph::IndexRange> joined;
    for (size_t i = 0; i < ranges.size(); i += 2) {
      joined.push_back({ranges[i].begin, ranges[std::min(i + 1, ranges.size() - 1)].end});
    }
    ranges = std::move(joined);
  }
  for (const graph::IndexRange& one : exact) {
    const auto wider =
        std::ranges::partition_point(ranges, [&](const auto& kept) { return kept.end < one.end; });
    GRAPHDB_CHECK(one.begin >= one.end || (wider != ranges.end() && wider->begin <= one.begin))
        << "a filter loses values that were searched for";
  }
  return ranges;
}

template <typename Searches>
size_t CountHashes(const Searches& searches) {
  size_t hashes = 0;
  for (const auto& [what, searched] : searches) hashes += searched.hashes.size();
  return hashes;
}

}  // namespace

v1::NodeFilter FilterOf(const ElementSearch& search) {
  v1::NodeFilter filter;
  filter.set_label(search.label);
  filter.set_relationships(search.relationships);
  for (const std::string& name : search.properties) filter.add_properties(name);
  if (search.properties.empty()) return filter;
  for (graph::IndexRange& range : graph::Normalize(search.ranges)) {
    v1::KeyRange* const added = filter.add_ranges();
    added->set_begin(std::move(range.begin));
    added->set_end(std::move(range.end));
  }
  return filter;
}

void SearchFilters::Start(size_t hashes_max) {
  started_ = true;
  hashes_max_ = hashes_max;
}

void SearchFilters::Remember(const ElementSearch& search) {
  Searched& searched = recent_[{search.relationships, search.label, search.properties}];
  if (search.values != nullptr && hashes_max_ > 0) {
    for (const graph::ExactValue& value : *search.values) {
      hashes_ += searched.hashes.insert(shard::HashOfIndexKey(value.range.begin)).second ? 1 : 0;
    }
    return;
  }
  AddRanges(search.ranges, &searched);
}

void SearchFilters::AddRanges(const std::vector<graph::IndexRange>& ranges, Searched* searched) {
  searched->ranges.insert(searched->ranges.end(), ranges.begin(), ranges.end());
  if (searched->ranges.size() > 2 * searched->normalized + kFilterBytesMax() / 16) {
    searched->ranges = Coarsen(std::move(searched->ranges), kFilterBytesMax());
    searched->normalized = searched->ranges.size();
  }
}

void SearchFilters::KeepRecent() {
  kept_.merge(recent_);  // leaves the subjects that both have
  for (auto& [what, recent] : recent_) {
    Searched& kept = kept_[what];
    if (kept.hashes.size() < recent.hashes.size()) kept.hashes.swap(recent.hashes);
    for (const uint64_t hash : recent.hashes) hashes_ -= kept.hashes.insert(hash).second ? 0 : 1;
    AddRanges(recent.ranges, &kept);
  }
  recent_.clear();
  GRAPHDB_CHECK_SIM(hashes_ == CountHashes(kept_));
}

void SearchFilters::ForgetRecent() {
  for (const auto& [what, recent] : recent_) hashes_ -= recent.hashes.size();
  recent_.clear();
  GRAPHDB_CHECK_SIM(hashes_ == CountHashes(kept_));
}

std::vector<v1::NodeFilter> SearchFilters::All() const {
  std::vector<v1::NodeFilter> filters = FiltersOf(kept_);
  for (v1::NodeFilter& filter : FiltersOf(recent_)) filters.push_back(std::move(filter));
  return filters;
}

std::vector<v1::NodeFilter> SearchFilters::FiltersOf(const Searches& searches) const {
  std::vector<v1::NodeFilter> filters;
  for (const auto& [what, searched] : searches) {
    ElementSearch all;
    std::tie(all.relationships, all.label, all.properties) = what;
    const size_t bytes_max = GRAPHDB_BUGGIFY("txn.coarse_filters")
                                 ? kTinyFilterBytes
                                 : kFilterBytesMax() / (kept_.size() + recent_.size());
    const v1::NodeFilter bare = FilterOf(all);
    all.ranges = Coarsen(searched.ranges, bytes_max);
    if (searched.hashes.empty() || !all.ranges.empty()) filters.push_back(FilterOf(all));
    size_t taken = 0;
    for (const uint64_t hash : searched.hashes) {
      if (taken++ % hashes_max_ == 0) filters.push_back(bare);
      filters.back().add_hashes(hash);
    }
  }
  return filters;
}

}  // namespace graphdb::txn
