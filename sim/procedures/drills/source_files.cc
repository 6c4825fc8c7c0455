#include "sim/procedures/drills/source_files.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/shard/import_target.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/storage/element_keys.h"
#include "sim/oracles/stored_versions.h"

namespace graphdb::sim {
namespace {

using State = VersionHistory::State;

constexpr uint32_t kSources = 3;
constexpr uint64_t kMoments = 12;
constexpr uint64_t kIds = 5;
constexpr uint64_t kRelationshipIds = 4;

// Node 1 is never deleted. A relationship may take the id of one that an earlier commit has
// deleted.
void Change(Timestamp at, const State& before, Random& rng,
            std::map<uint64_t, graph::Relationship>* edges, State* state) {
  const auto drop = [state](const graph::Relationship& edge) {
    state->erase(storage::OutKey(edge));
    state->erase(storage::InKey(edge));
    return state->erase(storage::RelationshipKey(edge.id)) > 0;
  };
  graph::PropertyMap properties;
  properties["p"] = graph::Value::Integer(static_cast<int64_t>(rng.Below(3)));
  const ElementId node(state->empty() ? 1 : 1 + rng.Below(kIds));
  const ElementId other(1 + rng.Below(kIds));
  const uint64_t dice = rng.Below(8);
  if (dice == 0 || !state->contains(storage::NodeKey(node))) {
    (*state)[storage::NodeKey(node)] = {at, graph::EncodeNode({node, {"L"}, properties})};
  } else if (dice < 3 && node != ElementId(1)) {
    state->erase(storage::NodeKey(node));
    std::erase_if(*edges, [&](const auto& one) {
      return (one.second.start == node || one.second.end == node) && drop(one.second);
    });
  } else {
    const uint64_t id = 1 + rng.Below(kRelationshipIds);
    if (const auto old = edges->extract(id)) drop(old.mapped());
    const bool was_taken = before.contains(storage::RelationshipKey(RelationshipId(id)));
    if (was_taken || !state->contains(storage::NodeKey(other))) return;
    const graph::Relationship& edge = (*edges)[id] = {RelationshipId(id), "R", node, other, {}};
    (*state)[storage::OutKey(edge)] = {at, graph::EncodeRelationshipProperties(properties)};
    (*state)[storage::InKey(edge)] = {at, ""};
    (*state)[storage::RelationshipKey(edge.id)] = {at, graph::EncodeEnds({"R", node, other})};
  }
}

snapshot::SnapshotHeader HeaderOf(uint32_t source, Timestamp from, Timestamp to) {
  snapshot::SnapshotHeader header;
  header.cluster = std::string(32, source == 2 ? 'c' : 'a');
  if (source == 1) header.history = {std::string(32, 'b'), header.cluster, Timestamp(1)};
  header.snapshot_id = absl::StrFormat("%08x%012x%012x", source, from.value(), to.value());
  header.delta = from != Timestamp();
  header.from_seq = from;
  header.to_seq = to;
  header.id_bound = 100'000 * to.value();
  if (to.value() % 3 == 0) header.indexes.push_back({absl::StrCat("i", to.value()), "L", {"p"}});
  return header;
}

}  // namespace

SourceFiles::SourceFiles(Random& rng) : states_(kSources) {
  for (auto& states : states_) {
    State state;
    std::map<uint64_t, graph::Relationship> edges;
    for (uint64_t at = 1; at <= kMoments; ++at) {
      const State before = state;
      for (uint64_t i = at == 1 ? 8 : 1 + rng.Below(4); i > 0; --i) {
        Change(Timestamp(at), before, rng, &edges, &state);
      }
      states[Timestamp(at)] = state;
    }
  }
}

SourceFiles::File SourceFiles::Draw(uint32_t source, Timestamp through, bool full,
                                    Random& rng) const {
  const auto near = static_cast<int64_t>(through.value());
  const int64_t ahead = rng.Between(-1, full && rng.Chance(1, 2) ? 7 : 3);
  const auto to = std::clamp<int64_t>(near + ahead, full ? 1 : 2, kMoments);
  const int64_t from = full ? 0 : std::clamp<int64_t>(near + rng.Between(-2, 1), 1, to - 1);
  if (rng.Chance(1, 8)) source = static_cast<uint32_t>(rng.Below(kSources));
  return Write(source, Timestamp(from), Timestamp(to), rng.Chance(1, 2));
}

SourceFiles::File SourceFiles::Write(uint32_t source, Timestamp from, Timestamp to,
                                     bool with_users) const {
  snapshot::SnapshotHeader header = HeaderOf(source, from, to);
  if (with_users) {
    header.users = {{absl::StrCat("u", to.value()), graph::UserRecord::Role::kAdmin, ""}};
  }
  snapshot::SnapshotWriter writer(header);
  for (const storage::Tag tag : {storage::Tag::kNode, storage::Tag::kEdge}) {
    const auto add = [&](const std::string& key, const VersionHistory::Version& version) {
      if (storage::TagOfKey(key) != tag || !storage::IsElementKey(key)) return;
      GRAPHDB_CHECK_OK(writer.Add({key, version.at, version.record.value_or(""), !version.record}));
    };
    for (Timestamp at = header.delta ? from.Next() : to; at <= to; at = at.Next()) {
      for (const auto& [key, version] : At(source, at)) {
        if (!header.delta || version.at == at) add(key, version);
      }
      if (!header.delta) break;
      for (const auto& [key, version] : At(source, at.Prev())) {
        if (!At(source, at).contains(key)) add(key, {at, std::nullopt});
      }
    }
  }
  writer.Finish();
  return {source, header, writer.TakeOutput(), writer.digest()};
}

State StoredAt(const env::KvReader& engine, Timestamp at) {
  State state;
  for (const storage::KeyRange& range : shard::VersionRanges(storage::SlotSet::All())) {
    ForEachNewest(engine, range, at, [&state](const storage::VersionView& one) {
      if (!one.tombstone) state[std::string(one.key)] = {one.ts, std::string(one.value)};
    });
  }
  return state;
}

}  // namespace graphdb::sim
