#include "sim/oracles/key_check.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/coding.h"
#include "core/base/hash128.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/index_key.h"
#include "core/shard/meta_state_machine.h"
#include "core/shard/records.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"

namespace graphdb::sim {
namespace {

constexpr Hash128 kDocumentedHashKey{0x6772617068646220, 0x756e697175652031};

// What changes at one timestamp. Values are named by their hashes, and "" is no value.
struct Moment {
  std::map<uint64_t, std::string> nodes;
  std::map<std::string, std::optional<uint64_t>> keys;  // unset: deleted; 0: blank
};
using Moments = std::map<Timestamp, Moment>;

struct KeyShards {
  bool settled = true;
  Timestamp read_floor;
  std::map<uint64_t, uint32_t> vouchers;  // by generation
};

absl::StatusOr<KeyShards> SurveyShards(const env::KvReader& engine, uint32_t shards) {
  KeyShards all;
  for (uint32_t number = 0; number < shards; ++number) {
    const ShardId shard(static_cast<uint16_t>(number));
    GRAPHDB_ASSIGN_OR_RETURN(const auto found, shard::GetRecord<v1::ShardStateRecord>(
                                                   engine, "shard state", shard::StateKey(shard)));
    const v1::ShardStateRecord state = found.value_or(v1::ShardStateRecord());
    const storage::KeyRange prepared = shard::PreparedRange(shard);
    all.settled = all.settled && !state.import().copying() &&
                  state.live().role().mode() != v1::LIVE_FOLLOWER &&
                  !engine.Iterate(prepared.begin, prepared.end)->Valid();
    all.read_floor = std::max(all.read_floor, Timestamp(state.read_floor()));
    for (const uint64_t set : state.indexes().key_generations()) ++all.vouchers[set];
  }
  return all;
}

std::string HashOfValue(const v1::KeySet& set, const graph::Node& node) {
  const std::optional<std::string> exact =
      graph::ExactKeyOf(node.properties, {set.properties().begin(), set.properties().end()});
  if (!exact.has_value() || (!set.label().empty() && !node.HasLabel(set.label()))) return "";
  return KeyedHash128(kDocumentedHashKey, *exact).ToHex();
}

absl::Status AddVersion(const v1::KeySet& set, absl::string_view engine_key,
                        absl::string_view value, Moments* moments) {
  absl::string_view logical;
  Timestamp ts;
  if (!storage::SplitVersionedKey(engine_key, &logical, &ts)) {
    return absl::DataLossError("a stored version has a truncated key");
  }
  GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key, storage::ParseLogicalKey(logical));
  GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, storage::IsTombstone(engine_key, value));
  value.remove_prefix(1);
  if (key.tag == storage::Tag::kNode) {
    std::string& hash = (*moments)[ts].nodes[key.node.value()];
    if (tombstone) return absl::OkStatus();
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node node, graph::DecodeNode(key.node, value));
    hash = HashOfValue(set, node);
  } else if (key.generation == set.generation()) {
    std::optional<uint64_t>& holder = (*moments)[ts].keys[key.value.ToHex()];
    if (!tombstone) holder = value.size() == sizeof(uint64_t) ? LoadBig64(value.data()) : 0;
  }
  return absl::OkStatus();
}

// The nodes and the keys of one set, moment by moment.
class KeyReplay {
 public:
  explicit KeyReplay(const v1::KeySet& set) : set_(set) {}

  void Apply(const Moment& moment) {
    for (const auto& [node, hash] : moment.nodes) {
      const std::string before = std::exchange(values_[node], hash);
      holders_[before].erase(node);
      holders_[hash].insert(node);
      unchecked_.insert({before, hash});
    }
    for (const auto& [hash, holder] : moment.keys) {
      keys_[hash] = holder;
      unchecked_.insert(hash);
    }
  }

  MaybeViolation Check(Timestamp ts) {
    unchecked_.erase("");
    for (const std::string& hash : std::exchange(unchecked_, {})) {
      const std::set<uint64_t>& nodes = holders_[hash];
      const std::optional<uint64_t> key = keys_[hash];
      const bool right = set_.complete_from() == 0
                             ? !key.has_value() || nodes.contains(*key)
                             : nodes == (key ? std::set<uint64_t>{*key} : std::set<uint64_t>());
      if (right) continue;
      std::vector<uint64_t> elements(nodes.begin(), nodes.end());
      if (key.has_value()) elements.push_back(*key);
      return Mismatch("unique-keys",
                      absl::StrCat("at timestamp ", ts.value(), ", the key of `", set_.label(),
                                   "` for the value ", hash, " in set ", set_.generation()),
                      absl::StrCat("the nodes [", absl::StrJoin(nodes, ", "), "] of a scan"),
                      key.has_value() ? absl::StrCat("node ", *key) : "none",
                      {.elements = std::move(elements)});
    }
    return std::nullopt;
  }

 private:
  const v1::KeySet& set_;
  std::map<uint64_t, std::string> values_;
  std::map<std::string, std::set<uint64_t>> holders_;
  std::map<std::string, std::optional<uint64_t>> keys_;
  std::set<std::string> unchecked_;
};

absl::StatusOr<MaybeViolation> CheckKeySet(const env::KvReader& engine, const v1::KeySet& set,
                                           Timestamp read_floor) {
  Moments moments;
  for (const storage::Tag tag : {storage::Tag::kNode, storage::Tag::kUniqueKey}) {
    const storage::KeyRange all = storage::LogicalRange(tag, {Slot(0), Slot(kSlotCount - 1)});
    for (const auto it = engine.Iterate(all.begin, all.end); it->Valid(); it->Next()) {
      GRAPHDB_RETURN_IF_ERROR(AddVersion(set, it->key(), it->value(), &moments));
    }
  }
  const Timestamp first = set.complete_from() == 0
                              ? kMaxTimestamp
                              : std::max(read_floor, Timestamp(set.complete_from()));
  moments.try_emplace(first);
  KeyReplay replay(set);
  for (const auto& [ts, moment] : moments) {
    replay.Apply(moment);
    if (ts < first) continue;
    if (MaybeViolation violation = replay.Check(ts)) return violation;
  }
  return std::nullopt;
}

absl::StatusOr<MaybeViolation> CheckKeySets(const env::KvReader& engine, uint32_t shards) {
  GRAPHDB_ASSIGN_OR_RETURN(const v1::MetaStateView meta, shard::MetaStateMachine::Load(engine));
  GRAPHDB_ASSIGN_OR_RETURN(KeyShards all, SurveyShards(engine, shards));
  for (const v1::KeySet& set : meta.schema().key_sets()) {
    if (set.retired() || !all.settled) continue;
    const auto owns = [&](const v1::SchemaIndex& index) {
      const v1::IndexDefinition& definition = index.definition();
      return definition.unique() && !definition.relationships() &&
             definition.label() == set.label() &&
             absl::c_equal(definition.properties(), set.properties());
    };
    const std::string name = absl::StrCat("the key set ", set.generation());
    if (absl::c_none_of(meta.schema().indexes(), owns)) {
      return Violation{"unique-keys", name + " has no constraint"};
    }
    if (all.vouchers[set.generation()] != shards) {
      if (set.complete_from() == 0) continue;
      return Violation{"unique-keys", name + " is complete, but a shard does not vouch for it"};
    }
    GRAPHDB_ASSIGN_OR_RETURN(MaybeViolation violation, CheckKeySet(engine, set, all.read_floor));
    if (violation.has_value()) return violation;
  }
  return std::nullopt;
}

}  // namespace

MaybeViolation CheckUniqueKeys(const env::KvReader& engine, uint32_t shards) {
  const absl::StatusOr<MaybeViolation> violation = CheckKeySets(engine, shards);
  if (!violation.ok()) return Violation{"unique-keys", std::string(violation.status().message())};
  return *violation;
}

}  // namespace graphdb::sim
