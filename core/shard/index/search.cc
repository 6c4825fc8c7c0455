#include "core/shard/index/search.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/node_filter.h"

namespace graphdb::shard {
namespace {

// Positions that a page may pass over, so that one without results still ends soon.
constexpr size_t kVisitsPerNode = 16;

const v1::ShardIndex* FindBuilt(const v1::IndexState& state, const std::string& label,
                                const google::protobuf::RepeatedPtrField<std::string>& properties) {
  for (const v1::ShardIndex& index : state.indexes()) {
    const bool usable = index.built() || GRAPHDB_MUTANT("rule-X1.only-built");
    if (usable && index.label() == label &&
        std::equal(properties.begin(), properties.end(), index.properties().begin(),
                   index.properties().end())) {
      return &index;
    }
  }
  return nullptr;
}

// Collects one page from keys that are a prefix, a position and a timestamp. The versions of the
// nodes themselves have that form, too.
class Page {
 public:
  Page(const env::KvReader& reader, const v1::SearchNodes& search, Timestamp ts,
       const SearchLimits& limits, char mode)
      : reader_(reader),
        search_(search),
        ts_(ts),
        limits_(limits),
        mode_(mode),
        nodes_(reader, storage::Tag::kNode) {
    if (mode == kByNode) *filters_.Add() = search.filter();
  }

  // `ranges` are of positions, sorted and disjoint.
  absl::StatusOr<v1::SearchResult> Collect(const std::string& prefix, bool of_nodes,
                                           const std::vector<storage::KeyRange>& ranges) && {
    const absl::string_view from =
        absl::string_view(search_.from()).substr(search_.from().empty() ? 0 : 1);
    std::unique_ptr<env::KvIterator> it;
    for (const storage::KeyRange& range : ranges) {
      if (range.end <= from) continue;
      const std::string begin =
          absl::StrCat(prefix, std::max<absl::string_view>(range.begin, from));
      if (it == nullptr) it = reader_.Iterate(begin, prefix + ranges.back().end);
      AdvanceTo(*it, begin);
      GRAPHDB_RETURN_IF_ERROR(Walk(*it, prefix, of_nodes, prefix + range.end));
      if (!result_.resume().empty()) break;
    }
    return std::move(result_);
  }

 private:
  absl::Status Walk(env::KvIterator& it, const std::string& prefix, bool of_nodes,
                    const std::string& end) {
    while (it.Valid() && it.key() < end) {
      absl::string_view found;
      Timestamp ts;
      if (!storage::SplitVersionedKey(it.key(), &found, &ts) ||
          found.size() < prefix.size() + kNodePositionBytes) {
        return absl::DataLossError("an index entry is malformed");
      }
      const std::string group(found);
      const absl::string_view position = absl::string_view(group).substr(prefix.size());
      if (IsFull()) {
        result_.set_resume(absl::StrCat(absl::string_view(&mode_, 1), position));
        return absl::OkStatus();
      }
      ++visits_;
      AdvanceTo(it, storage::VersionedKey(group, ts_));
      if (it.Valid() && storage::SplitVersionedKey(it.key(), &found, &ts) && found == group) {
        GRAPHDB_RETURN_IF_ERROR(of_nodes ? TakeVersion(it, group, ts) : TakeEntry(position, ts));
      }
      AdvanceTo(it, storage::VersionedKey(group, Timestamp()));
    }
    return it.status();
  }

  bool IsFull() const {
    return static_cast<size_t>(result_.nodes_size()) >= limits_.nodes_max ||
           visits_ >= limits_.nodes_max * kVisitsPerNode || bytes_ >= limits_.bytes_max;
  }

  absl::Status TakeVersion(const env::KvIterator& it, const std::string& key, Timestamp ts) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it.key(), it.value()));
    return tombstone ? absl::OkStatus() : Take(key, {ts, it.value().substr(1)});
  }

  absl::Status TakeEntry(absl::string_view position, Timestamp ts) {
    const std::string key = NodeKeyAt(position);
    GRAPHDB_ASSIGN_OR_RETURN(const auto node, nodes_.At(key, ts_));
    if (!node.has_value()) return absl::OkStatus();
    // A later version of the node has another label or value.
    if (node->ts != ts && !GRAPHDB_MUTANT("rule-X1.entry-of-version")) return absl::OkStatus();
    return Take(key, *node);
  }

  absl::Status Take(const std::string& key, const VersionReader::Live& node) {
    if (!filters_.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool matches, RecordMatches(filters_, node.record));
      if (!matches) return absl::OkStatus();
    }
    bytes_ += key.size() + node.record.size();
    v1::ReadEntry* const entry = result_.add_nodes();
    entry->set_key(key);
    entry->set_value(node.record.data(), node.record.size());
    entry->set_version(node.ts.value());
    return absl::OkStatus();
  }

  const env::KvReader& reader_;
  const v1::SearchNodes& search_;
  const Timestamp ts_;
  const SearchLimits limits_;
  const char mode_;
  NodeFilters filters_;  // that each node must be tested with
  VersionReader nodes_;
  v1::SearchResult result_;
  size_t visits_ = 0;
  size_t bytes_ = 0;
};

}  // namespace

absl::Status CheckSearch(const v1::SearchNodes& search) {
  const std::string& from = search.from();
  if (!from.empty() && from[0] != kByIndex && (from[0] != kByNode || search.ordered())) {
    return absl::InvalidArgumentError("the cursor of a search is malformed");
  }
  if (!search.filter().hashes().empty()) {
    return absl::InvalidArgumentError("a search names its values by hashes");
  }
  return CheckFilter(search.filter());
}

absl::StatusOr<v1::SearchResult> Search(const env::KvReader& reader, ShardId shard,
                                        const v1::ShardStateRecord& state,
                                        const v1::SearchNodes& search, Timestamp ts,
                                        const SearchLimits& limits) {
  const v1::NodeFilter& filter = search.filter();
  const v1::ShardIndex* const index =
      filter.properties().empty() ? nullptr
                                  : FindBuilt(state.indexes(), filter.label(), filter.properties());
  const bool by_index =
      search.from().empty() ? index != nullptr || search.ordered() : search.from()[0] == kByIndex;
  std::vector<storage::KeyRange> ranges;
  if (by_index) {
    v1::SearchResult missing;
    missing.set_index_missing(true);
    if (index == nullptr) return missing;
    for (const v1::KeyRange& range : filter.ranges())
      ranges.push_back({range.begin(), range.end()});
    return Page(reader, search, ts, limits, kByIndex)
        .Collect(PropertyPrefix(shard, index->number()), false, ranges);
  }
  for (const v1::SlotRange& slots : state.slots()) {
    const storage::KeyRange nodes = storage::NodeRange(
        {Slot(static_cast<uint16_t>(slots.first())), Slot(static_cast<uint16_t>(slots.last()))});
    ranges.push_back(
        {std::string(PositionOfNode(nodes.begin)), std::string(PositionOfNode(nodes.end))});
  }
  Page page(reader, search, ts, limits, kByNode);
  if (!filter.label().empty() && FindBuilt(state.indexes(), "", {}) != nullptr) {
    return std::move(page).Collect(LabelPrefix(shard, filter.label()), false, ranges);
  }
  const std::string head = AllKeysOf(storage::Tag::kNode).begin.substr(0, storage::kKeyHeadBytes);
  return std::move(page).Collect(head, true, ranges);
}

absl::Status Reduce(const graph::RunNodeProgram& run, const std::string& program,
                    const graph::ReadRelationships& relationships, v1::SearchResult* result) {
  if (run == nullptr) return absl::UnimplementedError("this shard cannot run programs");
  if (result->nodes().empty()) return absl::OkStatus();
  std::vector<graph::Node> nodes;
  for (const v1::ReadEntry& entry : result->nodes()) {
    GRAPHDB_ASSIGN_OR_RETURN(graph::Node node,
                             graph::DecodeNode(NodeAt(entry.key()), entry.value()));
    nodes.push_back(std::move(node));
  }
  result->clear_nodes();
  absl::StatusOr<std::string> output = run(program, std::move(nodes), relationships);
  if (output.ok()) {
    result->set_output(*std::move(output));
  } else {
    result->mutable_failure()->set_code(static_cast<int32_t>(output.status().code()));
    result->mutable_failure()->set_message(std::string(output.status().message()));
  }
  return absl::OkStatus();
}

}  // namespace graphdb::shard
