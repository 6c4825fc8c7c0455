#include "core/cypher/testing/tck_backend.h"

#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/testing/memory_image.h"
#include "core/graph/proto_convert.h"

namespace graphdb::cypher {
namespace {

NodeRef NodeOf(const v1::NodeValue& value) {
  return std::make_shared<NodeRecord>(NodeRecord{{ElementId(value.id()),
                                                  {value.labels().begin(), value.labels().end()},
                                                  graph::FromProto(value.properties()).value()}});
}

RelationshipRef RelationshipOf(const v1::RelationshipValue& value) {
  return std::make_shared<RelationshipRecord>(
      RelationshipRecord{{RelationshipId(value.id()), value.type(), ElementId(value.start()),
                          ElementId(value.end()), graph::FromProto(value.properties()).value()}});
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
Datum DatumOf(const v1::Value& value) {
  if (value.has_node_value()) return Datum::Node(NodeOf(value.node_value()));
  if (value.has_relationship_value()) {
    return Datum::Relationship(RelationshipOf(value.relationship_value()));
  }
  if (value.has_path_value()) {
    PathData path;
    for (const auto& node : value.path_value().nodes()) path.nodes.push_back(NodeOf(node));
    for (const auto& relationship : value.path_value().relationships()) {
      path.relationships.push_back(RelationshipOf(relationship));
    }
    return Datum::Path(std::move(path));
  }
  if (value.has_list_value()) {
    DatumList items;
    for (const v1::Value& item : value.list_value().items()) items.push_back(DatumOf(item));
    return Datum::List(std::move(items));
  }
  if (!value.has_map_value()) return FromProto(value, 1).value();
  DatumMap entries;
  for (const auto& entry : value.map_value().entries())
    entries[entry.key()] = DatumOf(entry.value());
  return Datum::Map(std::move(entries));
}

}  // namespace

absl::Status MemoryBackend::Reset(const ProcedureRegistry* procedures) {
  graph_ = MemoryGraph();
  options_.prepare.procedures = procedures;
  options_.execute.random = &random_;
  return absl::OkStatus();
}

absl::StatusOr<QueryResult> MemoryBackend::Run(const std::string& text,
                                               const DatumMap& parameters) {
  options_.parameters = parameters;
  if (on_image_) {
    GRAPHDB_ASSIGN_OR_RETURN(options_.image, ImageOf(graph_.state));
    options_.prepare.limits.task_rows = options_.execute.limits.task_rows = 1;
    RunTasksInTurn(1, &tasks_, &options_);
  }
  return RunQuery(graph_, text, options_);
}

const Procedure* ClientBackend::Find(absl::string_view name) const {
  return current_ == nullptr ? nullptr : current_->Find(name);
}

absl::Status ClientBackend::Reset(const ProcedureRegistry* procedures) {
  current_ = procedures;
  ++scenarios_;
  return Run("MATCH (n) DETACH DELETE n", {}).status();
}

absl::StatusOr<QueryResult> ClientBackend::Run(const std::string& text,
                                               const DatumMap& parameters) {
  v1::QueryRequest query;
  // A cached plan must not outlive the procedure that it calls.
  const bool calls = absl::StrContains(text, "CALL");
  query.set_text(calls ? absl::StrCat(text, "\n// scenario ", scenarios_) : text);
  v1::Value map;
  ToProto(Datum::Map(parameters), &map);
  *query.mutable_parameters() = map.map_value();
  const v1::ClientResponse response = Send(query);
  const v1::ErrorInfo& failure = response.error();
  if (failure.code() != 0) {
    if (failure.error_type().empty()) return absl::UnknownError(failure.message());
    // EXPLAIN fails exactly for the errors that are found at compile time.
    query.set_text("EXPLAIN " + query.text());
    const bool compiles = Send(query).error().code() == 0;
    return MakeError({failure.error_type(), failure.error_detail(),
                      compiles ? ErrorPhase::kRuntime : ErrorPhase::kCompileTime,
                      failure.message()});
  }
  QueryResult result;
  result.columns.assign(response.rows().columns().begin(), response.rows().columns().end());
  for (const v1::Row& row : response.rows().rows()) {
    DatumList& values = result.rows.emplace_back();
    for (const v1::Value& value : row.values()) values.push_back(DatumOf(value));
  }
  return result;
}

absl::StatusOr<GraphState> ClientBackend::State() {
  GRAPHDB_ASSIGN_OR_RETURN(
      const QueryResult all,
      Run("MATCH (e) RETURN e UNION ALL MATCH ()-[e]->() RETURN e", DatumMap()));
  GraphState state;
  for (const DatumList& row : all.rows) {
    if (row[0].is_node()) {
      state.nodes[row[0].node()->node.id] = row[0].node()->node;
    } else {
      const graph::Relationship& relationship = row[0].relationship()->relationship;
      state.relationships[relationship.id] = relationship;
    }
  }
  return state;
}

}  // namespace graphdb::cypher
