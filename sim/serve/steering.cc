#include "sim/serve/steering.h"

#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/check.h"
#include "core/cypher/parser/parser.h"
#include "core/graph/proto_convert.h"
#include "core/snapshot/snapshot_reader.h"

namespace graphdb::sim {
namespace {

constexpr absl::string_view kSteeringPrefix = "graphdb.sim.";
// In the order of Steering::Action.
constexpr absl::string_view kProcedures[] = {"pauseFaults", "resumeFaults", "requestFault",
                                             "reset"};

constexpr char kDeleteAll[] = "CALL () { MATCH (n) DETACH DELETE n } ";
constexpr char kCreateAll[] = R"(
CALL () { UNWIND $nodes AS row CREATE (n:$(row[0])) SET n = row[1] RETURN collect(n) AS made }
CALL (made) {
  UNWIND $relationships AS row WITH row, made[row[0]] AS a, made[row[1]] AS b
  CREATE (a)-[r:$(row[2])]->(b) SET r = row[3]
} )";

// The parameters of kCreateAll.
class ElementLists final : public snapshot::SnapshotSink {
 public:
  absl::Status OnNode(const graph::Node& node, Timestamp) override {
    places_[node.id] = Value::Integer(static_cast<int64_t>(nodes_.size()));
    graph::ValueList labels;
    for (const std::string& label : node.labels) labels.push_back(Value::String(label));
    nodes_.push_back(Value::List({Value::List(labels), Value::Map(node.properties)}));
    return absl::OkStatus();
  }
  absl::Status OnRelationship(const graph::Relationship& one, Timestamp) override {
    relationships_.push_back(Value::List({places_[one.start], places_[one.end],
                                          Value::String(one.type), Value::Map(one.properties)}));
    return absl::OkStatus();
  }
  graph::PropertyMap Parameters() const {
    return {{"nodes", Value::List(nodes_)}, {"relationships", Value::List(relationships_)}};
  }

 private:
  using Value = graph::Value;

  std::map<ElementId, Value> places_;
  graph::ValueList nodes_;
  graph::ValueList relationships_;
};

// Empty unless it is a string literal, or a parameter with a string.
std::string TextOfArgument(const cypher::Expr& argument, const v1::QueryRequest& query) {
  for (const v1::MapEntry& entry : query.parameters().entries()) {
    if (argument.kind == cypher::ExprKind::kParameter && entry.key() == argument.name) {
      return entry.value().string_value();
    }
  }
  return argument.literal.is_string() ? std::string(argument.literal.string()) : "";
}

}  // namespace

absl::StatusOr<std::optional<Steering>> SteeringOf(const v1::QueryRequest& query) {
  if (!absl::StrContains(query.text(), kSteeringPrefix)) return std::nullopt;
  const auto parsed = cypher::Parse(query.text(), {});
  if (!parsed.ok() || (*parsed)->explain) return std::nullopt;
  const std::vector<cypher::SingleQuery>& parts = (*parsed)->query.parts;
  const auto* const call = std::get_if<cypher::CallClause>(&parts.at(0).clauses.at(0).body);
  if (call == nullptr || !absl::StartsWith(call->procedure, kSteeringPrefix)) return std::nullopt;
  const auto* const name =
      absl::c_find(kProcedures, absl::StripPrefix(call->procedure, kSteeringPrefix));
  const auto action = static_cast<Steering::Action>(name - kProcedures);
  const bool requests = action == Steering::Action::kRequest;
  if (name == std::end(kProcedures) || parts.size() > 1 || parts[0].clauses.size() > 1 ||
      call->arguments.size() != (requests ? 1 : 0)) {
    return absl::InvalidArgumentError(
        "expected a statement that only calls graphdb.sim.pauseFaults(), "
        "graphdb.sim.resumeFaults(), "
        "graphdb.sim.requestFault(NAME) or graphdb.sim.reset()");
  }
  if (!requests) return Steering{action};
  const std::optional<CommitFault> fault =
      ParseCommitFault(TextOfArgument(*call->arguments[0], query));
  if (fault.has_value()) return Steering{action, *fault};
  return absl::InvalidArgumentError(
      absl::StrCat(call->procedure, ": expected one of ", CommitFaultNames()));
}

v1::QueryRequest StandInFor(const Steering& steering, absl::string_view snapshot) {
  const bool resets = steering.action == Steering::Action::kReset;
  const bool creates = resets && !snapshot.empty();
  v1::QueryRequest query;
  query.set_text(
      absl::StrCat(resets ? kDeleteAll : "", creates ? kCreateAll : "", "RETURN true AS done"));
  if (!creates) return query;
  ElementLists lists;
  snapshot::SnapshotReader reader(&lists);
  GRAPHDB_CHECK_OK(reader.Feed(snapshot));
  GRAPHDB_CHECK_OK(reader.Finish().status());
  graph::ToProto(lists.Parameters(), query.mutable_parameters());
  return query;
}

}  // namespace graphdb::sim
