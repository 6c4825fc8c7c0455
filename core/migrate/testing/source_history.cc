#include "core/migrate/testing/source_history.h"

#include <set>
#include <utility>

#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "core/env/random.h"
#include "core/graph/codec.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/storage/keys.h"

namespace graphdb::migrate {
namespace {

graph::PropertyMap PropertiesAt(uint64_t ts) {
  return {{"written", graph::Value::Integer(static_cast<int64_t>(ts))}};
}

std::string OutKey(uint64_t id, uint64_t start, uint64_t end) {
  return storage::OutKey({RelationshipId(id), "KNOWS", ElementId(start), ElementId(end), {}});
}

}  // namespace

void SourceHistory::PutNode(uint64_t ts, uint64_t id) {
  graph::Node node;
  node.id = ElementId(id);
  node.properties = PropertiesAt(ts);
  versions_.push_back({storage::NodeKey(node.id), ts, graph::EncodeNode(node)});
}

void SourceHistory::DeleteNode(uint64_t ts, uint64_t id) {
  versions_.push_back({storage::NodeKey(ElementId(id)), ts, ""});
}

void SourceHistory::PutRelationship(uint64_t ts, uint64_t id, uint64_t start, uint64_t end) {
  versions_.push_back(
      {OutKey(id, start, end), ts, graph::EncodeRelationshipProperties(PropertiesAt(ts))});
}

void SourceHistory::DeleteRelationship(uint64_t ts, uint64_t id, uint64_t start, uint64_t end) {
  versions_.push_back({OutKey(id, start, end), ts, ""});
}

void SourceHistory::AddRandomTransactions(uint64_t seed, uint64_t through) {
  Random random(seed);
  std::set<uint64_t> nodes;
  std::map<uint64_t, std::pair<uint64_t, uint64_t>> ends;
  for (uint64_t ts = 1; ts <= through; ++ts) {
    // The range of ids grows, so that a delta holds ids above those of its base.
    const auto draw = [&] { return 1 + random.Below(4 + ts / 8); };
    const std::pair<uint64_t, uint64_t> pair{draw(), draw()};
    const uint64_t id = draw() + draw();
    if (nodes.count(pair.first) == 0 || nodes.count(pair.second) == 0 || random.Chance(1, 6)) {
      nodes.insert(pair.first);
      PutNode(ts, pair.first);
    } else if (random.Chance(1, 6)) {
      std::erase_if(ends, [&](const auto& entry) {
        const auto [start, end] = entry.second;
        const bool attached = start == pair.first || end == pair.first;
        if (attached) DeleteRelationship(ts, entry.first, start, end);
        return attached;
      });
      nodes.erase(pair.first);
      DeleteNode(ts, pair.first);
    } else {
      const auto old = ends.find(id);
      if (old != ends.end() && old->second != pair) {
        DeleteRelationship(ts, id, old->second.first, old->second.second);
      }
      ends[id] = pair;
      PutRelationship(ts, id, pair.first, pair.second);
    }
  }
}

std::string SourceHistory::IdOf(uint64_t to, uint64_t from) {
  return absl::StrFormat("%016x%016x", from, to);
}

std::string SourceHistory::Snapshot(uint64_t at) const {
  std::map<std::string, const Version*> newest;
  for (const Version& version : versions_) {
    if (version.ts <= at) newest[version.key] = &version;
  }
  std::vector<const Version*> live;
  for (const storage::Tag tag : {storage::Tag::kNode, storage::Tag::kEdge}) {
    for (const auto& [key, version] : newest) {
      const bool wanted = key[storage::kKeyHeadBytes - 1] == static_cast<char>(tag);
      if (wanted && !version->record.empty()) live.push_back(version);
    }
  }
  return File(/*delta=*/false, 0, at, live);
}

std::string SourceHistory::Delta(uint64_t from, uint64_t to) const {
  std::vector<const Version*> changes;
  for (const Version& version : versions_) {
    if (from < version.ts && version.ts <= to) changes.push_back(&version);
  }
  return File(/*delta=*/true, from, to, changes);
}

std::string SourceHistory::File(bool delta, uint64_t from, uint64_t to,
                                const std::vector<const Version*>& versions) const {
  snapshot::SnapshotHeader header;
  header.cluster = cluster_;
  header.snapshot_id = IdOf(to, from);
  header.delta = delta;
  header.from_seq = Timestamp(from);
  header.to_seq = Timestamp(to);
  snapshot::SnapshotWriter writer(header);
  for (const Version* version : versions) {
    const absl::Status added = writer.Add(snapshot::SnapshotRecord{
        version->key, Timestamp(version->ts), version->record, version->record.empty()});
    GRAPHDB_CHECK(added.ok()) << added;
  }
  writer.Finish();
  return writer.TakeOutput();
}

}  // namespace graphdb::migrate
