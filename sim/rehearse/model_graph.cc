#include "sim/rehearse/model_graph.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/api/query.h"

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

std::optional<graph::Node> AsNode(const std::optional<graph::Relationship>& relationship) {
  return relationship ? std::optional(txn::AsElement(*relationship)) : std::nullopt;
}

class StandingClock final : public cypher::ExecutionHost {
 public:
  explicit StandingClock(int64_t passed_ms) : passed_ms_(passed_ms) {}
  int64_t MillisecondsSinceStart() override { return passed_ms_; }

 private:
  const int64_t passed_ms_;
};

absl::Status ExecuteOnModel(const ModelStatement& statement, uint64_t variant,
                            txn::GraphTransaction& transaction,
                            ModelGraph::Evaluation* evaluation) {
  cypher::PrepareOptions plain;
  plain.optimize = false;
  GRAPHDB_ASSIGN_OR_RETURN(const auto plan, cypher::Prepare(statement.query->text(), plain));
  GRAPHDB_ASSIGN_OR_RETURN(
      cypher::DatumMap values,
      cypher::ParametersFromProto(statement.query->parameters(), plain.limits.nesting_depth_max));
  Random random = statement.inputs.random;
  cypher::ExecuteOptions options;
  options.random = &random;
  options.unix_ms = statement.inputs.unix_ms;
  options.transaction_unix_ms = statement.inputs.transaction_unix_ms;
  StandingClock host(static_cast<int64_t>(variant * variant));
  options.host = &host;
  cypher::CollectRows sink;
  absl::StatusOr<cypher::QuerySummary> summary =
      absl::InternalError("the statement did not finish");
  Spawn(cypher::Execute(plan, std::move(values), transaction, sink, std::move(options)),
        [&summary](const absl::StatusOr<cypher::QuerySummary>& done) { summary = done; });
  GRAPHDB_RETURN_IF_ERROR(summary.status());
  evaluation->properties_set += summary->counters.properties_set;
  v1::QueryRows& rows = evaluation->rows.emplace_back();
  for (const std::string& column : plan->columns()) rows.add_columns(column);
  for (const cypher::DatumList& row : sink.rows) {
    v1::Row* const out = rows.add_rows();
    for (const cypher::Datum& datum : row) cypher::ToProto(datum, out->add_values());
  }
  return absl::OkStatus();
}

}  // namespace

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
    if (search.relationships) co_return ScanRelationships(search.label);
    co_return Scan(search.label);
  }
  txn::AsyncOr<std::optional<graph::IndexDefinition>> FindIndex(std::string name) override {
    for (const graph::IndexDefinition& definition : graph_.definitions_) {
      if (definition.name == name) co_return definition;
    }
    co_return std::nullopt;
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
    if (label.empty()) {
      for (const auto& [id, node] : graph_.nodes_) page.nodes.push_back(node);
    }
    for (const ElementId id : graph_.labeled_[label]) page.nodes.push_back(graph_.nodes_.at(id));
    GRAPHDB_RETURN_IF_ERROR(ChargeAndShuffle(&page.nodes));
    return page;
  }

  absl::StatusOr<txn::ElementPage> ScanRelationships(const std::string& type) {
    txn::ElementPage page;
    for (const auto& [id, relationship] : graph_.relationships_) {
      if (type.empty() || relationship.type == type) page.relationships.push_back(relationship);
    }
    GRAPHDB_RETURN_IF_ERROR(ChargeAndShuffle(&page.relationships));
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
  if (const auto old = nodes_.extract(id)) {
    for (const std::string& label : old.mapped().labels) labeled_[label].erase(id);
  }
  if (!node.has_value()) return;
  for (const std::string& label : node->labels) labeled_[label].insert(id);
  nodes_.emplace(id, *std::move(node));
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

graph::Value ModelGraph::ExchangeProperty(ElementRef element, const std::string& key,
                                          graph::Value value) {
  graph::PropertyMap& properties = element.relationship
                                       ? relationships_.at(RelationshipId(element.id)).properties
                                       : nodes_.at(ElementId(element.id)).properties;
  graph::Value former = std::exchange(properties[key], std::move(value));
  if (properties[key].is_null()) properties.erase(key);
  return former;
}

void ModelGraph::KeepChanges() {
  nodes_before_.clear();
  relationships_before_.clear();
}

Changes ModelGraph::UndoChanges() {
  Changes changes;
  for (const auto& [id, before] : nodes_before_)
    changes[{false, id.value()}] = {before, Lookup(nodes_, id)};
  for (const auto& [id, before] : relationships_before_) {
    const std::optional<graph::Relationship> after = Lookup(relationships_, id);
    changes[{true, id.value()}] = {AsNode(before), AsNode(after),
                                   after ? after->start : ElementId(),
                                   after ? after->end : ElementId()};
  }
  std::erase_if(changes, [](const auto& one) { return one.second.before == one.second.after; });
  for (auto& [id, before] : std::exchange(nodes_before_, {})) Put(id, std::move(before));
  for (auto& [id, before] : std::exchange(relationships_before_, {})) Put(id, std::move(before));
  KeepChanges();
  return changes;
}

absl::StatusOr<ModelGraph::Evaluation> ModelGraph::Evaluate(
    const std::vector<ModelStatement>& statements, uint64_t variant) {
  Transaction transaction(*this, variant);
  Evaluation evaluation;
  absl::Status status;
  for (const ModelStatement& statement : statements) {
    if (status.ok()) status = ExecuteOnModel(statement, variant, transaction, &evaluation);
  }
  evaluation.changes = UndoChanges();
  GRAPHDB_RETURN_IF_ERROR(status);
  return evaluation;
}

absl::StatusOr<ModelGraph::Evaluation> ModelGraph::Evaluate(const std::string& text) {
  v1::QueryRequest query;
  query.set_text(text);
  return Evaluate(std::vector<ModelStatement>{{&query}});
}

}  // namespace graphdb::sim::rehearse
