#include "sim/oracles/index_check.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/entry_load.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/graph/property_type.h"
#include "core/graph/schema_proto.h"
#include "core/graph/text/postings.h"
#include "core/shard/cluster_version.h"
#include "core/shard/index/label_records.h"
#include "core/shard/meta_state_machine.h"
#include "core/shard/records.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/oracles/key_check.h"
#include "sim/oracles/key_text.h"
#include "sim/oracles/stored_versions.h"
#include "sim/world/world.h"

namespace graphdb::sim {
namespace {

using storage::Tag;

struct ElementVersion {
  graph::Node node;    // or a relationship, with its type as its label
  std::string suffix;  // the engine key without its head
  bool is_relationship = false;
  bool is_newest = false;
};

// What a scan of one shard finds. It shares no code with the shard's own maintenance.
struct Scan {
  std::vector<ElementVersion> versions;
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
    const std::string suffix(it->key().substr(storage::kKeyHeadBytes));
    if (key.tag == Tag::kEdge) {
      if (!key.outgoing) continue;
      GRAPHDB_ASSIGN_OR_RETURN(graph::PropertyMap properties,
                               graph::DecodeRelationshipProperties(it->value().substr(1)));
      scan->versions.push_back(
          {{ElementId(key.relationship.value()), {key.type}, std::move(properties)},
           suffix,
           true,
           newest});
      if (!newest) continue;
      ++scan->counts["r"];
      ++scan->counts["r" + key.type];
      continue;
    }
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node node,
                             graph::DecodeNode(key.node, it->value().substr(1)));
    scan->versions.push_back({node, suffix, false, newest});
    if (!newest) continue;
    ++scan->counts["n"];
    for (const std::string& label : node.labels) ++scan->counts["n" + label];
  }
  return absl::OkStatus();
}

bool IsCovered(const v1::ShardIndex& index, const ElementVersion& version) {
  const auto has = [&](const std::string& label) { return version.node.HasLabel(label); };
  return index.relationships() == version.is_relationship &&
         (index.label().empty() || has(index.label()) || absl::c_any_of(index.more_labels(), has));
}

text::Document DocumentOf(const v1::ShardIndex& index, const ElementVersion& version) {
  text::Analyzer analyzer(index.analyzer(), index.analyzer_version());
  return text::DocumentOf(analyzer, {index.properties().begin(), index.properties().end()},
                          version.node.properties);
}

// The index keys of a version, with the values of their entries.
std::map<std::string, std::string> IndexKeysOf(const v1::ShardIndex& index,
                                               const ElementVersion& version) {
  if (index.entries() == v1::ShardIndex::TERMS) return DocumentOf(index, version).occurrences;
  const std::optional<graph::IndexKey> key = graph::IndexKeyOf(
      version.node.properties, {index.properties().begin(), index.properties().end()});
  std::map<std::string, std::string> keys;
  if (!key.has_value()) return keys;
  if (index.entries() == v1::ShardIndex::VALUES) return {{key->bytes, ""}};
  const graph::Value& value = version.node.properties.at(index.properties(0));
  if (!value.is_string()) return keys;
  if (value.string().size() > 512) return {{"\xff\xff\xff", ""}};
  for (size_t end = 3; end <= value.string().size(); ++end) keys[value.string().substr(end - 3, 3)];
  return keys;
}

std::map<std::string, std::string> EntriesOf(ShardId shard, const v1::ShardIndex& index,
                                             const ElementVersion& version) {
  std::map<std::string, std::string> entries;
  if (!IsCovered(index, version)) return entries;
  if (index.number() == 0) {
    for (const std::string& label : version.node.labels) {
      std::string size;
      PutBig16(&size, static_cast<uint16_t>(label.size()));
      entries[storage::ShardKey(Tag::kLabelIndex, shard,
                                absl::StrCat(size, label, version.suffix))];
    }
    return entries;
  }
  std::string number;
  PutBig32(&number, index.number());
  for (const auto& [key, value] : IndexKeysOf(index, version)) {
    entries[storage::ShardKey(Tag::kPropertyIndex, shard,
                              absl::StrCat(number, key, version.suffix))] = value;
  }
  return entries;
}

void AddTextTotals(const v1::IndexState& state, Scan* scan) {
  for (const v1::ShardIndex& index : state.indexes()) {
    for (const ElementVersion& version : scan->versions) {
      if (index.entries() != v1::ShardIndex::TERMS || !version.is_newest ||
          !IsCovered(index, version))
        continue;
      const text::Totals totals = DocumentOf(index, version).totals;
      for (size_t i = 0; i < totals.size(); ++i) {
        scan->counts[absl::StrCat("t", index.number(), ".", i)] += static_cast<uint64_t>(totals[i]);
      }
    }
  }
}

using Faults = std::vector<IndexFault>;

IndexFault FaultOf(IndexFault::Kind kind, ShardId shard, absl::string_view key,
                   absl::string_view what, Clue clue = {}) {
  clue.groups = {shard};
  Violation violation{"indexes", absl::StrCat(GroupName(shard), " ", what), std::move(clue)};
  // An entry ends with the node's id and the timestamp of its version.
  constexpr size_t kTailBytes = 2 * sizeof(uint64_t);
  if (kind == IndexFault::Kind::kEntry && key.size() >= kTailBytes) {
    violation.clue.elements = {LoadBig64(key.data() + key.size() - kTailBytes)};
  }
  return {kind, std::string(key), std::move(violation)};
}

void CheckEntries(const env::KvReader& engine, ShardId shard, const v1::IndexState& state,
                  const Scan& scan, Faults* faults) {
  // The value of each entry, and whether it must be there already.
  std::map<std::string, std::pair<std::string, bool>> expected;
  for (const v1::ShardIndex& index : state.indexes()) {
    for (const ElementVersion& version : scan.versions) {
      for (const auto& [key, value] : EntriesOf(shard, index, version))
        expected[key] = {value, index.built()};
    }
  }
  for (const Tag tag : {Tag::kPropertyIndex, Tag::kLabelIndex}) {
    const storage::KeyRange all = storage::ShardKeyRange(tag, shard);
    for (const auto it = engine.Iterate(all.begin, all.end); it->Valid(); it->Next()) {
      const auto entry = expected.extract(std::string(it->key()));
      if (!entry.empty() && entry.mapped().first == it->value()) continue;
      faults->push_back(FaultOf(IndexFault::Kind::kEntry, shard, it->key(),
                                absl::StrCat("has ", KeyInWords(it->key()),
                                             ", which no index and version of an element explains"),
                                entry.empty()
                                    ? WithValues("no entry", "an entry")
                                    : WithValues(ValueInWords(it->key(), entry.mapped().first),
                                                 ValueInWords(it->key(), it->value()))));
    }
  }
  for (const auto& [entry, needed] : expected) {
    if (!needed.second) continue;
    faults->push_back(FaultOf(IndexFault::Kind::kEntry, shard, entry, "lacks " + KeyInWords(entry),
                              WithValues("an entry", "no entry")));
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
                                           name[0] == 'n'   ? "nodes"
                                           : name[0] == 'r' ? "relationships"
                                                            : "the full-text total",
                                           " `", name.substr(1), "`, but a scan finds ", count),
                              WithValues(count, stored[name])));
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

// Whether the element breaks what the constraint requires of each element by itself.
bool BreaksAlone(const v1::IndexDefinition& constraint, const graph::Node& element) {
  return absl::c_any_of(constraint.properties(), [&](const std::string& name) {
    const auto value = element.properties.find(name);
    if (value == element.properties.end()) {
      return constraint.kind() == v1::IndexDefinition::KEY ||
             constraint.kind() == v1::IndexDefinition::EXISTENCE;
    }
    return constraint.types() != 0 && (graph::TypesOf(value->second) & constraint.types()) == 0;
  });
}

void CheckConstraint(const v1::IndexDefinition& constraint,
                     const std::vector<ElementVersion>& newest, Faults* faults) {
  const std::vector<std::string> names(constraint.properties().begin(),
                                       constraint.properties().end());
  const char* const entity = constraint.relationships() ? "relationship" : "node";
  const auto values_of = [&names](const graph::Node& node) {
    return absl::StrJoin(names, ", ", [&node](std::string* out, const std::string& name) {
      const auto it = node.properties.find(name);
      absl::StrAppend(out, name, ": ",
                      it == node.properties.end() ? "absent" : it->second.ToString());
    });
  };
  const auto fail = [&](const std::string& who, Clue clue) {
    faults->push_back(
        {IndexFault::Kind::kConstraint, constraint.name(),
         Violation{"constraints", absl::StrCat(who, " constraint `", constraint.name(), "`"),
                   std::move(clue)}});
  };
  std::map<std::string, uint64_t> owners;
  for (const ElementVersion& version : newest) {
    const graph::Node& node = version.node;
    if (version.is_relationship != constraint.relationships() ||
        (!constraint.label().empty() && !node.HasLabel(constraint.label()))) {
      continue;
    }
    const uint64_t id = node.id.value();
    if (BreaksAlone(constraint, node)) {
      const std::string types = absl::StrJoin(graph::TypeNames(constraint.types()), " | ");
      fail(absl::StrCat(entity, " ", id, " violates the"),
           WithValues(constraint.types() == 0 ? "a value" : types, values_of(node),
                      {.elements = {id}}));
    }
    const std::optional<std::string> key = graph::ExactKeyOf(node.properties, names);
    if (!key || !constraint.unique()) continue;
    const auto [owner, first] = owners.emplace(*key, id);
    if (first) continue;
    fail(absl::StrCat(entity, "s ", owner->second, " and ", id, " violate the uniqueness"),
         WithValues(absl::StrCat("1 ", entity, " with ", values_of(node)), 2,
                    {.elements = {owner->second, id}}));
  }
}

}  // namespace

absl::StatusOr<Faults> FindIndexFaults(const env::KvReader& engine, uint32_t shards,
                                       bool mid_commit) {
  Faults faults;
  std::vector<ElementVersion> newest;
  bool settled = true;  // the newest versions are those of one moment
  for (uint32_t number = 0; number < shards; ++number) {
    const ShardId shard(static_cast<uint16_t>(number));
    GRAPHDB_ASSIGN_OR_RETURN(auto state, shard::GetRecord<v1::ShardStateRecord>(
                                             engine, "shard state", shard::StateKey(shard)));
    if (!state.has_value()) continue;
    // Such a replica is between two log indexes (rule L8).
    GRAPHDB_ASSIGN_OR_RETURN(const auto loading, engine.Get(cluster::LoadingRecordKey(shard)));
    if (loading.has_value()) continue;
    GRAPHDB_RETURN_IF_ERROR(shard::LoadAllIndexes(engine, shard, &*state));
    Scan scan;
    for (const v1::SlotRange& slots : state->slots()) {
      const storage::SlotRange span{Slot(static_cast<uint16_t>(slots.first())),
                                    Slot(static_cast<uint16_t>(slots.last()))};
      for (const Tag tag : {Tag::kEdge, Tag::kNode}) {
        GRAPHDB_RETURN_IF_ERROR(ScanRange(engine, storage::LogicalRange(tag, span), &scan));
      }
    }
    CheckEntries(engine, shard, state->indexes(), scan, &faults);
    AddTextTotals(state->indexes(), &scan);
    if (state->indexes().counted()) CheckCounts(engine, shard, scan, &faults);
    CheckFilterIntents(engine, shard, &faults);
    absl::c_copy_if(scan.versions, std::back_inserter(newest),
                    [](const ElementVersion& version) { return version.is_newest; });
    const storage::KeyRange prepared = shard::PreparedRange(shard);
    settled = settled && !state->import().copying() &&
              state->live().role().mode() != v1::LIVE_FOLLOWER &&
              !engine.Iterate(prepared.begin, prepared.end)->Valid();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const v1::MetaStateView meta, shard::MetaStateMachine::Load(engine));
  for (const v1::SchemaIndex& index : meta.schema().indexes()) {
    const bool holds = index.phase() == v1::INDEX_ONLINE || index.phase() == v1::INDEX_REBUILDING;
    if (!(settled || mid_commit) || !holds || !graph::IsConstraint(index.definition())) continue;
    CheckConstraint(index.definition(), newest, &faults);
  }
  return faults;
}

MaybeViolation CheckIndexes(const env::KvReader& engine, uint32_t shards) {
  const absl::StatusOr<Faults> faults = FindIndexFaults(engine, shards, /*mid_commit=*/false);
  if (!faults.ok()) return Violation{"indexes", std::string(faults.status().message())};
  if (faults->empty()) return CheckUniqueKeys(engine, shards);
  return faults->front().violation;
}

MaybeViolation CheckImportKeeps(ShardId shard, const env::KvReader& before,
                                const env::KvBatch& batch) {
  const std::string state_key = shard::StateKey(shard);
  const std::string* stored = nullptr;
  bool has_versions = false;
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.key == state_key) stored = &op.value;
    const Tag tag = storage::TagOfKey(op.key);
    if (tag != Tag::kNode && tag != Tag::kEdge) continue;
    if (op.kind == env::KvBatch::Kind::kDeleteRange) return std::nullopt;
    has_versions = true;
  }
  if (stored == nullptr) return std::nullopt;
  const auto state = RecordOrEmpty<v1::ShardStateRecord>(*stored);
  if (!state.import().copying() || state.import().visible_through() == 0) return std::nullopt;
  const v1::ShardStateRecord old = StoredState(before, shard);
  if (!shard::FeaturesOf(old).delta_counts) return std::nullopt;
  const bool loses_counts = has_versions && old.indexes().counted() && !state.indexes().counted();
  const bool loses_keys =
      old.indexes().schema_revision() == state.indexes().schema_revision() &&
      !absl::c_equal(old.indexes().key_generations(), state.indexes().key_generations());
  if (!loses_counts && !loses_keys) return std::nullopt;
  return Mismatch("indexes", absl::StrCat(GroupName(shard), " during an import"),
                  loses_counts ? "its counts" : "its unique keys", "that they are void",
                  {.groups = {shard}});
}

MaybeViolation CheckJournalTrim(ShardId shard, const env::KvReader& before,
                                const env::KvBatch& batch) {
  const auto drops = [](const env::KvBatch::Op& op) {
    return op.kind == env::KvBatch::Kind::kDelete &&
           storage::TagOfKey(op.key) == storage::Tag::kJournal;
  };
  if (absl::c_none_of(batch.ops(), drops)) return std::nullopt;
  v1::ShardStateRecord state = StoredState(before, shard);
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (op.key == shard::StateKey(shard)) state = RecordOrEmpty<v1::ShardStateRecord>(op.value);
  }
  const uint64_t from = state.indexes().journal_from();
  std::string first_kept = storage::ShardKey(storage::Tag::kJournal, shard, "");
  PutBig64(&first_kept, from + 1);
  for (const env::KvBatch::Op& op : batch.ops()) {
    if (from == 0 || !drops(op) || op.key < first_kept) continue;
    return Mismatch("indexes", absl::StrCat("the journal of ", GroupName(shard)),
                    absl::StrCat("every commit above timestamp ", from), "the removal of one",
                    {.groups = {shard}});
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
