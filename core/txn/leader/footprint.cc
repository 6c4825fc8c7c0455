#include "core/txn/leader/footprint.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/shard/index/elements.h"
#include "core/shard/index/version_reader.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::txn {
namespace {

using storage::DescribeForUsers;

// Of more written elements, this many stand for all, and only their labels count.
constexpr Threshold kTestedKeysMax{"footprint-tested-keys", 64};

bool RecordMeets(const shard::NodeFilters& filters, const std::string& key,
                 const std::string& record, bool by_label) {
  if (record.empty()) return false;
  if (!by_label) return shard::RecordMatches(filters, key, record).value_or(false);
  return absl::c_any_of(filters, [&](const v1::NodeFilter& filter) {
    return filter.relationships() == shard::IsEdgeKey(key) &&
           shard::ElementHasLabel(key, record, filter.label()).value_or(false);
  });
}

// A written element that one of `filters` finds before or after the write.
std::optional<std::string> FindSearched(const shard::NodeFilters& filters,
                                        const shard::Touched& touched, const env::KvReader& reader,
                                        bool guesses) {
  for (const bool relationships : {false, true}) {
    if (!shard::AnyIsFor(filters, relationships)) continue;
    const storage::KeyRange keys = shard::AllKeysOf(shard::TagOfElements(relationships));
    auto write = touched.FirstWriteFrom(keys.begin);
    auto end = touched.FirstWriteFrom(keys.end);
    const bool many = static_cast<size_t>(end - write) > kTestedKeysMax();
    if (many) end = write + kTestedKeysMax();
    const bool by_label = many && guesses;
    for (; write != end; ++write) {
      const std::string& key = (*write)->key();
      if (RecordMeets(filters, key, (*write)->value(), by_label)) return DescribeForUsers(key);
      const auto stored = storage::NewestVersion(reader, key).value_or(std::nullopt);
      if (stored.has_value() && RecordMeets(filters, key, stored->value, by_label))
        return DescribeForUsers(key);
    }
  }
  return std::nullopt;
}

}  // namespace

absl::StatusOr<Footprint> Footprint::Of(v1::Reserve* request) {
  Footprint footprint;
  footprint.everything_ = request->everything();
  // An explicit transaction also reserves before any conflict, and must not cause one by a guess.
  footprint.guesses_ = request->number() == 0;
  footprint.part_ = std::make_unique<const v1::TxnPart>(std::move(*request->mutable_footprint()));
  GRAPHDB_ASSIGN_OR_RETURN(footprint.touched_, shard::Touch(*footprint.part_));
  for (const storage::KeyRange& range : footprint.touched_.ranges) {
    footprint.ranges_.push_back({range.begin, range.end});
  }
  footprint.ranges_ = graph::Normalize(std::move(footprint.ranges_));
  return footprint;
}

bool Footprint::Covers(const std::string& key) const {
  if (touched_.WriteOf(key) != nullptr || absl::c_binary_search(touched_.reads, key)) return true;
  const auto range = absl::c_partition_point(
      ranges_, [&](const graph::IndexRange& one) { return one.end <= key; });
  return range != ranges_.end() && range->begin <= key;
}

std::optional<std::string> Footprint::MeetsWrites(const Contender& other,
                                                  const env::KvReader& reader) const {
  for (const v1::TxnWrite* write : other.touched.writes) {
    if (Covers(write->key())) return DescribeForUsers(write->key());
  }
  return FindSearched(part_->read_filters(), other.touched, reader, guesses_);
}

std::optional<std::string> Footprint::MeetsReads(const Contender& other,
                                                 const env::KvReader& reader) const {
  for (const std::string& key : other.touched.reads) {
    if (touched_.WriteOf(key) != nullptr) return DescribeForUsers(key);
  }
  for (const storage::KeyRange& range : other.touched.ranges) {
    const auto first = touched_.FirstWriteFrom(range.begin);
    if (first != touched_.writes.end() && (*first)->key() < range.end) {
      return DescribeForUsers((*first)->key());
    }
  }
  return FindSearched(other.filters, touched_, reader, guesses_);
}

std::optional<std::string> Footprint::Meets(const Contender& other,
                                            const env::KvReader& reader) const {
  if (everything_) return "all data";
  std::optional<std::string> found = MeetsWrites(other, reader);
  return found.has_value() || !other.holds_reads ? found : MeetsReads(other, reader);
}

bool Footprint::MayMeet(const v1::PreparedRecord& prepared) const {
  if (everything_ || !part_->read_filters().empty() || prepared.has_pieces()) return true;
  const auto is_covered = [this](const std::string& key) { return Covers(key); };
  const auto is_written = [this](const std::string& key) {
    return touched_.WriteOf(key) != nullptr;
  };
  return absl::c_any_of(prepared.write_keys(), is_covered) ||
         absl::c_any_of(prepared.read_keys(), is_written);
}

}  // namespace graphdb::txn
