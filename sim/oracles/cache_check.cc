#include "sim/oracles/cache_check.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/base/coding.h"
#include "core/shard/image_read.h"
#include "core/shard/index/elements.h"
#include "core/storage/element_keys.h"
#include "sim/oracles/key_text.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

using storage::Tag;

std::string VersionText(ElementId id, const storage::Versioned& version) {
  if (version.ts == Timestamp()) return "no version";
  return ValueInWords(storage::VersionedKey(storage::NodeKey(id), version.ts),
                      static_cast<char>(version.tombstone ? 0 : 1) + version.value);
}

// The timestamps of the relationships, by id.
using ListedVersions = std::map<uint64_t, uint64_t>;

ListedVersions VersionsIn(const storage::AdjacencyList& list) {
  ListedVersions versions;
  storage::ForEachVersion(list.page.packed, [&versions](const storage::VersionView& edge) {
    versions[shard::IdAt(edge.key).value()] = edge.ts.value();
    return absl::OkStatus();
  }).IgnoreError();
  return versions;
}

std::string ListText(const ListedVersions& versions) {
  const auto format = [](std::string* out, const auto& version) {
    absl::StrAppend(out, "relationship ", version.first, " at timestamp ", version.second);
  };
  return absl::StrCat("[", absl::StrJoin(versions, ", ", format), "]");
}

// The similarity of a vector to itself is 1, so the bound of its row must not be lower.
bool HasRow(const shard::VectorPart& part, uint64_t id, Timestamp ts, const graph::Vector& vector) {
  return absl::c_any_of(part.chunks, [&](const auto& chunk) {
    const auto row = absl::c_find(chunk->versions, std::pair(id, ts.value()));
    if (row == chunk->versions.end()) return false;
    std::vector<double> bounds;
    chunk->codes.Bound(graph::CodedQuery(vector, /*is_euclidean=*/true), &bounds);
    return bounds.at(row - chunk->versions.begin()) >= 1;
  });
}

}  // namespace

MaybeViolation CheckCachedNode(const env::KvReader& engine, const storage::NodeCache& cache,
                               const std::string& key) {
  const storage::Versioned* const cached = cache.Peek(key);
  if (cached == nullptr) return std::nullopt;
  const storage::Versioned stored = storage::NewestVersion(engine, key)
                                        .value_or(*cached)
                                        .value_or(storage::Versioned{Timestamp(), true, {}});
  if (stored == *cached) return std::nullopt;
  if (storage::IsUniqueKey(key)) {
    return Mismatch("caches", storage::DescribeKey(key) + " in the node cache",
                    absl::StrCat("the version at ", stored.ts.value()),
                    absl::StrCat("the version at ", cached->ts.value()));
  }
  const ElementId id = storage::NodeOfKey(key);
  return Mismatch("caches", absl::StrCat("node ", id.value(), " in the node cache"),
                  VersionText(id, stored), VersionText(id, *cached), {.elements = {id.value()}});
}

MaybeViolation CheckCachedList(const env::KvReader& engine, const std::string& prefix,
                               const storage::AdjacencyList& list) {
  storage::AdjacencyList stored;
  ForEachNewest(engine, storage::PrefixRange(prefix), kMaxTimestamp,
                [&stored](const storage::VersionView& edge) {
                  stored.valid_from = std::max(stored.valid_from, edge.ts);
                  if (edge.tombstone) return;
                  storage::PackVersion(edge, &stored.page.packed);
                  ++stored.page.entries;
                });
  if (stored.valid_from <= list.valid_from && stored.page.packed == list.page.packed &&
      stored.page.entries == list.page.entries) {
    return std::nullopt;
  }
  const uint64_t id = storage::NodeOfKey(prefix).value();
  const std::string subject = absl::StrCat("a list of node ", id, " in the adjacency cache");
  const ListedVersions expected = VersionsIn(stored);
  const ListedVersions observed = VersionsIn(list);
  std::vector<ListedVersions::value_type> differing;
  absl::c_set_symmetric_difference(expected, observed, std::back_inserter(differing));
  if (!differing.empty()) {
    const uint64_t first = differing.front().first;
    return Mismatch("caches", absl::StrCat("relationship ", first, " in ", subject),
                    ListText(expected), ListText(observed), {.elements = {first, id}});
  }
  const auto summary = [&prefix](const storage::AdjacencyList& of) {
    return absl::StrCat(of.page.entries, " relationships from timestamp ", of.valid_from.value(),
                        " in ", ValueInWords(prefix, of.page.packed));
  };
  return Mismatch("caches", subject, summary(stored), summary(list), {.elements = {id}});
}

MaybeViolation CheckCachedRecords(const env::KvReader& engine, const cluster::RecordCache& cache) {
  for (const Tag tag : {Tag::kFilterIntent, Tag::kCount, Tag::kShardMeta, Tag::kTxnRecord,
                        Tag::kNode, Tag::kRelationship}) {
    const storage::KeyRange all = storage::PrefixRange({'\0', '\0', static_cast<char>(tag)});
    for (const auto it = engine.Iterate(all.begin, all.end); it->Valid(); it->Next()) {
      if (!cache.Contradicts(it->key(), it->value())) continue;
      if (tag == Tag::kNode || tag == Tag::kRelationship) {
        return Mismatch("caches", storage::DescribeKey(it->key()) + " in the record cache",
                        "an id that is in use", "an unused id");
      }
      const std::optional<std::string> cached = cache.Get(it->key()).value_or(std::nullopt);
      return Mismatch("caches", KeyInWords(it->key()) + " in the record cache",
                      ValueInWords(it->key(), it->value()),
                      cached ? ValueInWords(it->key(), *cached) : "none");
    }
  }
  return std::nullopt;
}

MaybeViolation CheckShortList(const env::KvReader& engine, ShardId shard,
                              const txn::ShortLists::Subject& subject, const txn::ShortList& list) {
  const v1::ShardStateRecord state = StoredState(engine, shard);
  if (list.lineage != shard::LineageOf(state)) return std::nullopt;
  MaybeViolation violation;
  const auto check = [&](const storage::VersionView& version) {
    const absl::string_view position = shard::PositionOfKey(version.key);
    if (version.tombstone || !storage::IsElementKey(version.key) || position >= list.scanned_to)
      return;
    const auto& [relationships, label, lacking] = subject;
    const graph::Node element = shard::DecodeElement(version.key, version.value).value();
    if (!element.HasLabel(label) || element.properties.contains(lacking)) return;
    const auto covers = [&](const auto& entry) {
      return position.substr(0, entry.first.size()) == entry.first && entry.second == kMaxTimestamp;
    };
    if (absl::c_any_of(list.until, covers)) return;
    const uint64_t id = element.id.value();
    violation = Mismatch("caches", absl::StrCat("element ", id, " in the short list of :", label),
                         "an entry", "none", {.groups = {shard}, .elements = {id}});
  };
  const Tag tag = std::get<bool>(subject) ? Tag::kEdge : Tag::kNode;
  for (const v1::SlotRange& slots : state.slots()) {
    ForEachNewest(engine, KeysOfSlots(tag, slots.first(), slots.last()), kMaxTimestamp, check);
  }
  return violation;
}

MaybeViolation CheckVectorPart(const env::KvReader& engine, ShardId shard, const std::string& name,
                               const shard::VectorPart& part) {
  const v1::ShardStateRecord state = StoredState(engine, shard);
  if (part.lineage != shard::LineageOf(state) || part.as_of.value() < state.read_floor())
    return std::nullopt;
  absl::string_view kind, label, property;
  uint64_t dimensions = 0, first = 0, last = 0;
  ByteReader in(name);
  GRAPHDB_CHECK(in.Raw(1, &kind) && in.Bytes(&label) && in.Bytes(&property) &&
                in.Varint64(&dimensions) && in.Varint64(&first) && in.Varint64(&last));
  MaybeViolation violation;
  const auto check = [&](const storage::VersionView& version) {
    if (version.tombstone || !storage::IsElementKey(version.key) ||
        shard::PositionOfKey(version.key) >= part.loaded_to) {
      return;
    }
    const graph::Node element = shard::DecodeElement(version.key, version.value).value();
    const auto value = element.properties.find(std::string(property));
    if (!element.HasLabel(label) || value == element.properties.end()) return;
    const std::optional<graph::Vector> vector = graph::VectorOf(value->second, dimensions);
    const uint64_t id = element.id.value();
    if (!vector.has_value() || HasRow(part, id, version.ts, *vector)) return;
    violation = Mismatch(
        "caches",
        absl::StrCat("element ", id, " in the vector cache as of timestamp ", part.as_of.value()),
        absl::StrCat("a code of ", value->second.ToString(), " from timestamp ",
                     version.ts.value()),
        "none", {.groups = {shard}, .elements = {id}});
  };
  ForEachNewest(engine, KeysOfSlots(kind == "r" ? Tag::kEdge : Tag::kNode, first, last), part.as_of,
                check);
  return violation;
}

}  // namespace graphdb::sim
