#include "sim/run/index_check.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/meta_state_machine.h"
#include "core/shard/records.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/run/key_check.h"
#include "sim/world/world.h"

namespace graphdb::sim {
namespace {

using storage::Tag;

struct NodeVersion {
  graph::Node node;
  std::string suffix;  // slot, id and timestamp, as in the engine key
};

// What a scan of one shard finds. It shares no code with the shard's own maintenance.
struct Scan {
  std::vector<NodeVersion> versions;
  std::vector<graph::Node> newest;
  std::map<std::string, uint64_t> counts;  // by the suffix of their keys
};

absl::Status ScanRange(const env::KvReader& engine, const storage::KeyRange& range, Scan* scan) {
  std::string last;
  for (const auto it = engine.Iterate(range.begin, range.end); it->Valid(); it->Next()) {
    absl::string_view logical;
    Timestamp ts;
    if (!storage::SplitVersionedKey(it->key(), &logical, &ts)) continue;
    const bool newest = std::exchange(last, std::string(logical)) != logical;
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(it->key(), it->value()));
    GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key, storage::ParseLogicalKey(logical));
    if (tombstone) continue;
    if (key.tag == Tag::kEdge) {
      if (!newest || !key.outgoing) continue;
      ++scan->counts["r"];
      ++scan->counts["r" + key.type];
      continue;
    }
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node node,
                             graph::DecodeNode(key.node, it->value().substr(1)));
    scan->versions.push_back({node, std::string(it->key().substr(storage::kKeyHeadBytes))});
    if (!newest) continue;
    scan->newest.push_back(node);
    ++scan->counts["n"];
    for (const std::string& label : node.labels) ++scan->counts["n" + label];
  }
  return absl::OkStatus();
}

std::vector<std::string> EntriesOf(ShardId shard, const v1::ShardIndex& index,
                                   const NodeVersion& version) {
  std::vector<std::string> entries;
  if (index.properties().empty()) {
    for (const std::string& label : version.node.labels) {
      std::string size;
      PutBig16(&size, static_cast<uint16_t>(label.size()));
      entries.push_back(
          storage::ShardKey(Tag::kLabelIndex, shard, absl::StrCat(size, label, version.suffix)));
    }
    return entries;
  }
  const std::optional<graph::IndexKey> key = graph::IndexKeyOf(
      version.node.properties, {index.properties().begin(), index.properties().end()});
  if (!key || (!index.label().empty() && !version.node.HasLabel(index.label()))) return entries;
  std::string number;
  PutBig32(&number, index.number());
  entries.push_back(storage::ShardKey(Tag::kPropertyIndex, shard,
                                      absl::StrCat(number, key->bytes, version.suffix)));
  return entries;
}

using Faults = std::vector<IndexFault>;

IndexFault FaultOf(IndexFault::Kind kind, ShardId shard, absl::string_view key,
                   absl::string_view what) {
  Violation violation{"indexes", absl::StrCat(GroupName(shard), " ", what), {.groups = {shard}}};
  // An entry ends with the node's id and the timestamp of its version.
  constexpr size_t kTailBytes = 2 * sizeof(uint64_t);
  if (kind == IndexFault::Kind::kEntry && key.size() >= kTailBytes) {
    violation.clue.elements = {LoadBig64(key.data() + key.size() - kTailBytes)};
  }
  return {kind, std::string(key), std::move(violation)};
}

void CheckEntries(const env::KvReader& engine, ShardId shard, const v1::IndexState& state,
                  const Scan& scan, Faults* faults) {
  std::map<std::string, bool> expected;  // -> whether it must be there already
  for (const v1::ShardIndex& index : state.indexes()) {
    for (const NodeVersion& version : scan.versions) {
      for (std::string& entry : EntriesOf(shard, index, version)) expected[entry] = index.built();
    }
  }
  for (const Tag tag : {Tag::kPropertyIndex, Tag::kLabelIndex}) {
    const storage::KeyRange all = storage::ShardKeyRange(tag, shard);
    for (const auto it = engine.Iterate(all.begin, all.end); it->Valid(); it->Next()) {
      if (expected.erase(std::string(it->key())) != 0) continue;
      faults->push_back(
          FaultOf(IndexFault::Kind::kEntry, shard, it->key(),
                  absl::StrCat("has the index entry ", storage::DescribeKey(it->key()),
                               ", which no index and version of a node explains")));
    }
  }
  for (const auto& [entry, needed] : expected) {
    if (!needed) continue;
    faults->push_back(FaultOf(IndexFault::Kind::kEntry, shard, entry,
                              "lacks the index entry " + storage::DescribeKey(entry)));
  }
}

void CheckCounts(const env::KvReader& engine, ShardId shard, const Scan& scan, Faults* faults) {
  std::map<std::string, uint64_t> stored;
  const storage::KeyRange all = storage::ShardKeyRange(Tag::kCount, shard);
  for (const auto it = engine.Iterate(all.begin, all.end); it->Valid(); it->Next()) {
    stored[std::string(it->key().substr(all.begin.size()))] = LoadFixed64(it->value().data());
  }
  std::map<std::string, uint64_t> scanned = scan.counts;
  for (const auto& [name, count] : stored) scanned.emplace(name, 0);
  for (const auto& [name, count] : scanned) {
    if (stored[name] == count) continue;
    faults->push_back(FaultOf(IndexFault::Kind::kCount, shard, all.begin + name,
                              absl::StrCat("has the count ", stored[name], " for ",
                                           name[0] == 'n' ? "nodes" : "relationships", " `",
                                           name.substr(1), "`, but a scan finds ", count)));
  }
}

void CheckFilterIntents(const env::KvReader& engine, ShardId shard, Faults* faults) {
  const storage::KeyRange all = storage::ShardKeyRange(Tag::kFilterIntent, shard);
  for (const auto it = engine.Iterate(all.begin, all.end); it->Valid(); it->Next()) {
    if (it->key().size() != all.begin.size() + sizeof(uint64_t)) continue;
    const Timestamp start(LoadBig64(it->key().data() + all.begin.size()));
    const auto prepared = engine.Get(shard::PreparedKey(shard, start));
    if (prepared.ok() && prepared->has_value()) continue;
    faults->push_back(FaultOf(IndexFault::Kind::kFilterIntent, shard, it->key(),
                              absl::StrCat("has a filter intent of transaction ", start.value(),
                                           ", which is not prepared")));
    faults->back().violation.clue.txn = start;
  }
}

void CheckConstraint(const v1::IndexDefinition& constraint, const std::vector<graph::Node>& nodes,
                     Faults* faults) {
  const std::vector<std::string> names(constraint.properties().begin(),
                                       constraint.properties().end());
  std::map<std::string, uint64_t> owners;
  for (const graph::Node& node : nodes) {
    const std::optional<std::string> key = graph::ExactKeyOf(node.properties, names);
    if (!key || (!constraint.label().empty() && !node.HasLabel(constraint.label()))) continue;
    const auto [owner, first] = owners.emplace(*key, node.id.value());
    if (first) continue;
    faults->push_back(
        {IndexFault::Kind::kConstraint, constraint.name(),
         Violation{"constraints",
                   absl::StrCat("nodes ", owner->second, " and ", node.id.value(),
                                " violate the uniqueness constraint `", constraint.name(), "`"),
                   {.elements = {owner->second, node.id.value()}}}});
  }
}

}  // namespace

absl::StatusOr<Faults> FindIndexFaults(const env::KvReader& engine, uint32_t shards,
                                       bool mid_commit) {
  Faults faults;
  std::vector<graph::Node> nodes;
  bool settled = true;  // the newest versions are those of one moment
  for (uint32_t number = 0; number < shards; ++number) {
    const ShardId shard(static_cast<uint16_t>(number));
    GRAPHDB_ASSIGN_OR_RETURN(const auto state, shard::GetRecord<v1::ShardStateRecord>(
                                                   engine, "shard state", shard::StateKey(shard)));
    if (!state.has_value()) continue;
    Scan scan;
    for (const v1::SlotRange& slots : state->slots()) {
      const storage::SlotRange span{Slot(static_cast<uint16_t>(slots.first())),
                                    Slot(static_cast<uint16_t>(slots.last()))};
      for (const Tag tag : {Tag::kEdge, Tag::kNode}) {
        GRAPHDB_RETURN_IF_ERROR(ScanRange(engine, storage::LogicalRange(tag, span), &scan));
      }
    }
    CheckEntries(engine, shard, state->indexes(), scan, &faults);
    if (state->indexes().counted()) CheckCounts(engine, shard, scan, &faults);
    CheckFilterIntents(engine, shard, &faults);
    nodes.insert(nodes.end(), scan.newest.begin(), scan.newest.end());
    const storage::KeyRange prepared = shard::PreparedRange(shard);
    settled = settled && !state->import().copying() &&
              state->live().role().mode() != v1::LIVE_FOLLOWER &&
              !engine.Iterate(prepared.begin, prepared.end)->Valid();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const v1::MetaStateView meta, shard::MetaStateMachine::Load(engine));
  for (const v1::SchemaIndex& index : meta.schema().indexes()) {
    const bool holds = index.phase() == v1::INDEX_ONLINE || index.phase() == v1::INDEX_REBUILDING;
    if (!(settled || mid_commit) || !holds || !index.definition().unique()) continue;
    CheckConstraint(index.definition(), nodes, &faults);
  }
  return faults;
}

MaybeViolation CheckIndexes(const env::KvReader& engine, uint32_t shards) {
  const absl::StatusOr<Faults> faults = FindIndexFaults(engine, shards, /*mid_commit=*/false);
  if (!faults.ok()) return Violation{"indexes", std::string(faults.status().message())};
  if (faults->empty()) return CheckUniqueKeys(engine, shards);
  return faults->front().violation;
}

}  // namespace graphdb::sim
