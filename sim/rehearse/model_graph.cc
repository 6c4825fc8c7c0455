#include "sim/rehearse/model_graph.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/api/query.h"
#include "core/graph/proto_convert.h"

namespace graphdb::sim::rehearse {
namespace {

constexpr uint64_t kFirstModelId = uint64_t{1} << 62;
constexpr uint64_t kIdsPerVariant = 1'000'003;
// The elements that one statement may read.
constexpr uint64_t kModelReadsMax = 200'000;

template <typename Id, typename Element>
std::optional<Element> Lookup(const std::map<Id, Element>& elements, Id id) {
  const auto found = elements.find(id);
  return found == elements.end() ? std::nullopt : std::optional(found->second);
}

std::string ElementText(const v1::NodeValue& node) {
  return absl::StrCat("(", node.labels().empty() ? "" : ":", absl::StrJoin(node.labels(), ":"), " ",
                      MapText(node.properties()), ")");
}

std::string ElementText(const v1::RelationshipValue& relationship) {
  return absl::StrCat("[:", relationship.type(), " ", MapText(relationship.properties()), "]");
}

template <typename Message, typename Element>
std::string StateText(const std::optional<Element>& element) {
  if (!element.has_value()) return "deleted";
  Message message;
  graph::ToProto(*element, &message);
  return ElementText(message);
}

void AppendValue(std::string* out, const v1::Value& value) { *out += ValueText(value); }

}  // namespace

std::string ValueText(const v1::Value& value) {
  if (value.has_node_value()) return ElementText(value.node_value());
  if (value.has_relationship_value()) return ElementText(value.relationship_value());
  if (value.has_map_value()) return MapText(value.map_value());
  if (value.has_list_value()) {
    return absl::StrCat("[", absl::StrJoin(value.list_value().items(), ", ", AppendValue), "]");
  }
  if (value.has_path_value()) {
    const v1::PathValue& path = value.path_value();
    std::string text;
    for (int i = 0; i < path.nodes_size(); ++i) {
      if (i > 0) absl::StrAppend(&text, "-", ElementText(path.relationships(i - 1)), "-");
      text += ElementText(path.nodes(i));
    }
    return text;
  }
  const absl::StatusOr<graph::Value> scalar = graph::FromProto(value);
  return scalar.ok() ? scalar->ToString() : value.ShortDebugString();
}

std::string MapText(const v1::MapValue& map) {
  const auto append = [](std::string* out, const v1::MapEntry& entry) {
    absl::StrAppend(out, entry.key(), ": ", ValueText(entry.value()));
  };
  return absl::StrCat("{", absl::StrJoin(map.entries(), ", ", append), "}");
}

std::string RowText(const v1::Row& row) { return absl::StrJoin(row.values(), " | ", AppendValue); }

// It writes to the graph directly, and none of its calls suspends.
class ModelGraph::Transaction final : public txn::GraphTransaction {
 public:
  Transaction(ModelGraph& graph, uint64_t variant)
      : graph_(graph), order_(variant), next_id_(kFirstModelId + variant * kIdsPerVariant) {}

  txn::AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(
      std::vector<ElementId> ids) override {
    std::vector<std::optional<graph::Node>> found;
    for (const ElementId id : ids) found.push_back(Lookup(graph_.nodes_, id));
    co_return found;
  }
  txn::AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId> ids) override {
    std::vector<std::optional<graph::Relationship>> found;
    for (const RelationshipId id : ids) found.push_back(Lookup(graph_.relationships_, id));
    co_return found;
  }
  txn::AsyncOr<txn::ElementPage> ScanNodes(std::string label, std::optional<std::string>) override {
    co_return Scan(label);
  }
  txn::AsyncOr<txn::ElementPage> FindElements(txn::ElementSearch search,
                                              std::optional<std::string>) override {
    if (!search.properties.empty()) co_return absl::UnimplementedError("the model has no indexes");
    co_return Scan(search.label);
  }
  txn::AsyncOr<txn::ReducedPage> ReduceNodes(txn::ElementSearch, std::string,
                                             std::optional<std::string>) override {
    co_return absl::UnimplementedError("the model has no shards");
  }
  txn::AsyncOr<std::optional<uint64_t>> Count(txn::CountSpec) override { co_return std::nullopt; }
  txn::AsyncOr<bool> Expand(txn::ExpandSpec spec, txn::RelationshipSink sink) override {
    co_return VisitIncident(spec, sink);
  }

  txn::AsyncOr<ElementId> CreateNode(graph::Node node) override {
    node.id = ElementId(next_id_++);
    graph_.Put(node.id, node);
    co_return node.id;
  }
  txn::AsyncOr<RelationshipId> CreateRelationship(graph::Relationship relationship) override {
    relationship.id = RelationshipId(next_id_++);
    graph_.Put(relationship.id, relationship);
    co_return relationship.id;
  }
  txn::AsyncOr<bool> UpdateNode(graph::Node node) override {
    graph_.Put(node.id, node);
    co_return true;
  }
  txn::AsyncOr<bool> UpdateRelationship(graph::Relationship relationship) override {
    graph_.Put(relationship.id, relationship);
    co_return true;
  }
  txn::AsyncOr<bool> DeleteNode(ElementId id) override {
    graph_.Put(id, std::nullopt);
    co_return true;
  }
  txn::AsyncOr<bool> DeleteRelationship(graph::Relationship relationship) override {
    graph_.Put(relationship.id, std::nullopt);
    co_return true;
  }
  bool has_writes() const override {
    return !graph_.nodes_before_.empty() || !graph_.relationships_before_.empty();
  }
  txn::AsyncOr<txn::CommitOutcome> Commit() override {
    co_return absl::UnimplementedError("the model does not commit");
  }
  Timestamp start_ts() const override { return Timestamp(1); }

 private:
  template <typename Item>
  absl::Status ChargeAndShuffle(std::vector<Item>* items) {
    reads_ += items->size();
    if (reads_ > kModelReadsMax) return absl::ResourceExhaustedError("too much work for the model");
    for (size_t left = items->size(); left > 1; --left) {
      std::swap((*items)[left - 1], (*items)[order_.Below(left)]);
    }
    return absl::OkStatus();
  }

  absl::StatusOr<txn::ElementPage> Scan(const std::string& label) {
    txn::ElementPage page;
    for (const auto& [id, node] : graph_.nodes_) {
      if (label.empty() || node.HasLabel(label)) page.nodes.push_back(node);
    }
    GRAPHDB_RETURN_IF_ERROR(ChargeAndShuffle(&page.nodes));
    return page;
  }

  absl::StatusOr<bool> VisitIncident(const txn::ExpandSpec& spec, txn::RelationshipSink& sink) {
    for (size_t i = 0; i < spec.from.size(); ++i) {
      const ElementId from = spec.from[i];
      std::vector<RelationshipId> ids(graph_.incident_[from].begin(), graph_.incident_[from].end());
      GRAPHDB_RETURN_IF_ERROR(ChargeAndShuffle(&ids));
      for (const RelationshipId id : ids) {
        const graph::Relationship& found = graph_.relationships_.at(id);
        const bool out = found.start == from && spec.direction != graph::Direction::kIncoming;
        const bool in = found.end == from && spec.direction != graph::Direction::kOutgoing;
        const bool typed = spec.types.empty() || absl::c_linear_search(spec.types, found.type);
        if ((out || in) && typed) GRAPHDB_RETURN_IF_ERROR(sink(i, graph::Relationship(found)));
      }
    }
    return true;
  }

  ModelGraph& graph_;
  Random order_;
  uint64_t next_id_;
  uint64_t reads_ = 0;
};

void ModelGraph::Put(ElementId id, std::optional<graph::Node> node) {
  nodes_before_.emplace(id, Lookup(nodes_, id));
  nodes_.erase(id);
  if (node.has_value()) nodes_.emplace(id, *std::move(node));
}

void ModelGraph::Put(RelationshipId id, std::optional<graph::Relationship> relationship) {
  const std::optional<graph::Relationship> before = Lookup(relationships_, id);
  relationships_before_.emplace(id, before);
  if (before.has_value()) {
    for (const ElementId end : {before->start, before->end}) incident_[end].erase(id);
    relationships_.erase(id);
  }
  if (!relationship.has_value()) return;
  for (const ElementId end : {relationship->start, relationship->end}) incident_[end].insert(id);
  relationships_.emplace(id, *std::move(relationship));
}

std::vector<std::string> ModelGraph::DescribeChanges() const {
  const auto name = [this](ElementId id) {
    const auto before = nodes_before_.find(id);
    const bool created = before != nodes_before_.end() && !before->second.has_value();
    return created ? "new node" : absl::StrCat("node ", id.value());
  };
  std::vector<std::string> changes;
  for (const auto& [id, before] : nodes_before_) {
    const std::string state = StateText<v1::NodeValue>(Lookup(nodes_, id));
    if (state != StateText<v1::NodeValue>(before)) changes.push_back(name(id) + " " + state);
  }
  for (const auto& [id, before] : relationships_before_) {
    const std::optional<graph::Relationship> after = Lookup(relationships_, id);
    const std::string state = StateText<v1::RelationshipValue>(after);
    if (state == StateText<v1::RelationshipValue>(before)) continue;
    changes.push_back(before.has_value()
                          ? absl::StrCat("relationship ", id.value(), " ", state)
                          : absl::StrCat("new relationship ", state, " from ", name(after->start),
                                         " to ", name(after->end)));
  }
  absl::c_sort(changes);
  return changes;
}

void ModelGraph::KeepChanges() {
  nodes_before_.clear();
  relationships_before_.clear();
}

std::vector<std::string> ModelGraph::UndoChanges() {
  std::vector<std::string> changes = DescribeChanges();
  for (auto& [id, before] : std::exchange(nodes_before_, {})) Put(id, std::move(before));
  for (auto& [id, before] : std::exchange(relationships_before_, {})) Put(id, std::move(before));
  KeepChanges();
  return changes;
}

absl::StatusOr<ModelGraph::Evaluation> ModelGraph::Evaluate(absl::string_view text,
                                                            const v1::MapValue& parameters,
                                                            uint64_t variant) {
  cypher::PrepareOptions plain;
  plain.optimize = false;
  GRAPHDB_ASSIGN_OR_RETURN(const auto plan, cypher::Prepare(text, plain));
  GRAPHDB_ASSIGN_OR_RETURN(cypher::DatumMap values,
                           cypher::ParametersFromProto(parameters, plain.limits.nesting_depth_max));
  Transaction transaction(*this, variant);
  cypher::CollectRows sink;
  absl::Status status = absl::InternalError("the statement did not finish");
  Spawn(cypher::Execute(plan, std::move(values), transaction, sink, {}),
        [&status](const absl::StatusOr<cypher::QuerySummary>& done) { status = done.status(); });
  Evaluation evaluation;
  evaluation.changes = UndoChanges();
  GRAPHDB_RETURN_IF_ERROR(status);
  for (const cypher::DatumList& row : sink.rows) {
    v1::Row* const out = evaluation.rows.add_rows();
    for (const cypher::Datum& datum : row) cypher::ToProto(datum, out->add_values());
  }
  return evaluation;
}

}  // namespace graphdb::sim::rehearse
