#include "sim/procedures/migration/schema_changes.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/graph/property_type.h"
#include "core/graph/schema_rules.h"
#include "core/shard/cluster_version.h"
#include "sim/procedures/migration/graph_batches.h"

namespace graphdb::sim {
namespace {

// A database recognizes a late copy of one of its last 64 statements.
constexpr uint64_t kStatementsMax = 56;
constexpr uint32_t kTimeoutMs = 2000;
constexpr uint64_t kOtherSlotsMax = 4;

const char* KindOf(const graph::IndexDefinition& definition) {
  return definition.is_constraint() ? "CONSTRAINT " : "INDEX ";
}

// One of each kind that needs cluster version 8, on names that random elements have.
IndexDefinitions OtherKinds() {
  using Kind = graph::IndexKind;
  IndexDefinitions all;
  for (const bool relationships : {false, true}) {
    const std::string label = relationships ? "KNOWS" : "Person";
    all.push_back({"", label, {"a"}, false, Kind::kText, relationships});
    all.push_back({"", label, {"b"}, false, Kind::kPoint, relationships});
    all.push_back(
        {"", label, {"a", "b", "name"}, false, Kind::kFullText, relationships, {"a"}, "english"});
    all.push_back({"", label, {"a"}, false, Kind::kVector, relationships, {}, "", 2, true});
  }
  all.push_back({"", "KNOWS", {"name"}, false, Kind::kRange, true});
  all.push_back({"", "KNOWS", {"b"}, true, Kind::kRange, true});
  all.push_back({"", "Seen", {"b"}, true, Kind::kKey});
  all.push_back({"", "Seen", {"a"}, false, Kind::kExistence});
  all.push_back({"", "KNOWS", {"a"}, false, Kind::kType, true});
  all.back().types = graph::TypeNamed("INTEGER") | graph::TypeNamed("STRING");
  return all;
}

std::string StatementOfOtherKind(const graph::IndexDefinition& definition) {
  using Kind = graph::IndexKind;
  constexpr const char* kWords[] = {"", "TEXT ", "POINT ", "FULLTEXT ", "VECTOR ", "", "", ""};
  const std::string labels = absl::StrJoin(definition.labels(), "|");
  const std::string properties = "e." + absl::StrJoin(definition.properties, ", e.");
  const std::string head =
      absl::StrCat("CREATE ", kWords[static_cast<size_t>(definition.kind)], KindOf(definition),
                   definition.name, definition.relationships ? " FOR ()-[e:" : " FOR (e:", labels,
                   definition.relationships ? "]-() " : ") ");
  switch (definition.kind) {
    case Kind::kFullText:
      return absl::StrCat(head, "ON EACH [", properties,
                          "] OPTIONS {indexConfig: {`fulltext.analyzer`: '", definition.analyzer,
                          "', `fulltext.analyzer_version`: ", definition.analyzer_version, "}}");
    case Kind::kVector:
      return absl::StrCat(head, "ON ", properties,
                          " OPTIONS {indexConfig: {`vector.dimensions`: ", definition.dimensions,
                          ", `vector.similarity_function`: 'euclidean'}}");
    case Kind::kKey:
      return absl::StrCat(head, "REQUIRE ", properties, " IS KEY");
    case Kind::kExistence:
      return absl::StrCat(head, "REQUIRE ", properties, " IS NOT NULL");
    case Kind::kType:
      return absl::StrCat(head, "REQUIRE ", properties, " IS :: INTEGER | STRING");
    default:
      return definition.unique ? absl::StrCat(head, "REQUIRE ", properties, " IS UNIQUE")
                               : absl::StrCat(head, "ON ", properties);
  }
}

// Unset if the constraint does not apply to the node. The workload writes only integers there.
std::optional<std::string> ValuesOf(const graph::IndexDefinition& constraint,
                                    const graph::Node& node) {
  if (std::count(node.labels.begin(), node.labels.end(), constraint.label) == 0)
    return std::nullopt;
  std::string values;
  for (const std::string& name : constraint.properties) {
    const auto found = node.properties.find(name);
    if (found == node.properties.end()) return std::nullopt;
    absl::StrAppend(&values, found->second.ToString(), ",");
  }
  return values;
}

}  // namespace

std::string CreateStatement(const graph::IndexDefinition& definition) {
  if (!definition.is_basic()) return StatementOfOtherKind(definition);
  return absl::StrCat("CREATE ", KindOf(definition), definition.name, " FOR (n:", definition.label,
                      definition.unique ? ") REQUIRE (n." : ") ON (n.",
                      absl::StrJoin(definition.properties, ", n."),
                      definition.unique ? ") IS UNIQUE" : ")");
}

std::string DropStatement(const graph::IndexDefinition& definition) {
  return absl::StrCat("DROP ", KindOf(definition), definition.name, " IF EXISTS");
}

MaybeViolation CheckConstraintsHold(const IndexDefinitions& definitions, const LedgerGraph& graph,
                                    absl::string_view where) {
  for (const graph::IndexDefinition& constraint : definitions) {
    // The other kinds are checked in the engine (sim/oracles/index_check.h).
    if (!constraint.unique || !constraint.is_basic()) continue;
    std::map<std::string, uint64_t> owners;
    for (const auto& [id, node] : graph.nodes) {
      const std::optional<std::string> values = ValuesOf(constraint, node.element);
      if (!values.has_value() || owners.emplace(*values, id).second) continue;
      return Violation{"definitions",
                       absl::StrCat(where, " has ", graph::Describe(constraint), ", but nodes ",
                                    owners[*values], " and ", id, " violate it"),
                       {.elements = {owners[*values], id}}};
    }
  }
  return std::nullopt;
}

MaybeViolation CheckSameDefinitions(const IndexDefinitions& found, const IndexDefinitions& expected,
                                    absl::string_view where) {
  if (const IndexDefinitions missing = graph::Without(expected, found); !missing.empty()) {
    return Violation{"definitions",
                     absl::StrCat(where, " lacks ", graph::Describe(missing.front())),
                     WithValues(graph::Describe(missing.front()), "none")};
  }
  const IndexDefinitions extra = graph::Without(found, expected);
  if (extra.empty()) return std::nullopt;
  return Violation{"definitions",
                   absl::StrCat(where, " should not have ", graph::Describe(extra[0])),
                   WithValues("none", graph::Describe(extra[0]))};
}

MaybeViolation CheckAcknowledged(const IndexDefinitions& found, const KnownDefinitions& before,
                                 const KnownDefinitions& after, absl::string_view where) {
  for (const graph::IndexDefinition& missing : graph::Without(before.present, found)) {
    if (std::count(after.present.begin(), after.present.end(), missing) == 0) continue;
    return Mismatch("definitions", absl::StrCat(where, " after an acknowledged CREATE"),
                    graph::Describe(missing), "none");
  }
  for (const graph::IndexDefinition& one : found) {
    if (!before.dropped.contains(one.name)) continue;
    return Mismatch("definitions", absl::StrCat(where, " after an acknowledged DROP"), "none",
                    graph::Describe(one));
  }
  return std::nullopt;
}

SchemaChanges::SchemaChanges(World& world, uint64_t seed, uint32_t pace_ms, Send send)
    : world_(world),
      random_(StreamSeed(seed, "migration.schema", 0)),
      pace_ms_(pace_ms),
      send_(std::move(send)),
      slots_{{{"", kTwinLabel, {kTwinProperty}, true}},
             {{"", "Person", {"name"}, false}},
             {{"", "a", {"a", "b"}, false}}} {
  if (!shard::Features{world.options().version}.index_kinds) return;
  IndexDefinitions others = OtherKinds();
  for (graph::IndexDefinition& one : others) {
    const bool possible = shard::Features{world.options().version}.later_analyzers;
    if (possible && !one.analyzer.empty() && !one.relationships) one.analyzer_version = 2;
  }
  for (uint64_t left = random_.Below(kOtherSlotsMax + 1); left > 0; --left) {
    const auto chosen = others.begin() + static_cast<ptrdiff_t>(random_.Below(others.size()));
    slots_.push_back({*chosen});
    others.erase(chosen);
  }
}

void SchemaChanges::Start() {
  running_ = pace_ms_ != 0;
  if (running_) Think();
}

void SchemaChanges::Think() {
  if (statements_ == kStatementsMax) return;
  world_.loop().After(random_.UniformDuration(Duration::Milliseconds(pace_ms_)),
                      world_.ClientLife(kSchemaClient), "client.think", [this] { Act(); });
}

void SchemaChanges::Act() {
  if (!running_) return;
  Slot& slot = slots_[random_.Chance(1, 3) ? 0 : random_.Below(slots_.size())];
  const bool creates = slot.definition.name.empty();
  ++statements_;
  if (creates) slot.definition.name = absl::StrCat("d", statements_);
  std::erase(known_.present, slot.definition);
  v1::ClientRequest request;
  request.set_session(kSchemaClient + 1);
  request.set_sequence(statements_);
  request.set_timeout_ms(kTimeoutMs);
  request.mutable_query()->set_text(creates ? CreateStatement(slot.definition)
                                            : DropStatement(slot.definition));
  busy_ = true;
  send_(request, random_, [this, &slot, creates](bool acknowledged) {
    busy_ = false;
    Note(slot, creates, acknowledged);
    Think();
  });
}

void SchemaChanges::Note(Slot& slot, bool creates, bool acknowledged) {
  if (creates) slot.created = acknowledged;
  if (!acknowledged) return;
  if (creates) return known_.present.push_back(slot.definition);
  if (slot.created) known_.dropped.insert(slot.definition.name);
  slot.definition.name.clear();
}

}  // namespace graphdb::sim
