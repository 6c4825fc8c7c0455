// CREATE, SET, REMOVE, DELETE and MERGE.
#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/writer.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"
#include "core/txn/client/delete_in_parts.h"

namespace graphdb::cypher {
namespace {

class Create : public EagerOperator {
 public:
  Create(ExecutionContext& context, const CreateNode& plan)
      : EagerOperator(context, plan.OpenChild(context)), plan_(plan) {}

 protected:
  Task<absl::Status> Apply(std::vector<Batch>& batches) override {
    Writer writer(context_);
    if (plan_.paths.size() < kPrefetchPathsMax()) {
      std::vector<const Expr*> exprs;
      for (const PathPattern* path : plan_.paths) AppendExprs(*path, exprs);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Prefetch(batches, exprs));
    }
    for (Batch& batch : batches) {
      for (size_t i = 0; i < batch.rows(); ++i) {
        for (const PathPattern* path : plan_.paths) {
          GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.CreatePath(*path, batch.row(i)));
        }
        GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(plan_.paths.size()));
      }
    }
    co_return absl::OkStatus();
  }

 private:
  // A long CREATE is data, not expressions over matched nodes.
  static constexpr Threshold kPrefetchPathsMax{"create-prefetch-paths", 64};

  const CreateNode& plan_;
};

class SetOrRemove : public EagerOperator {
 public:
  SetOrRemove(ExecutionContext& context, const SetNode& plan)
      : EagerOperator(context, plan.OpenChild(context)), plan_(plan) {}

 protected:
  Task<absl::Status> Apply(std::vector<Batch>& batches) override {
    Writer writer(context_);
    std::vector<const Expr*> exprs;
    AppendExprs(plan_.items, exprs);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Prefetch(batches, exprs));
    int64_t run = 0;
    for (Batch& batch : batches) {
      for (size_t i = 0; i < batch.rows(); ++i) {
        // The transaction may refuse what one run of a subquery leaves, even if the next replaces
        // it.
        const Datum* const number = plan_.numbered ? &batch.row(i)[plan_.width - 1] : nullptr;
        if (number != nullptr && number->is_integer() && number->integer() != run) {
          run = number->integer();
          GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Flush());
        }
        GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Set(plan_.items, plan_.remove, batch.row(i)));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(batch.rows()));
    }
    co_return co_await writer.Flush();
  }

 private:
  const SetNode& plan_;
};

class Delete : public EagerOperator {
 public:
  Delete(ExecutionContext& context, const DeleteNode& plan)
      : EagerOperator(context, plan.OpenChild(context)), plan_(plan), charge_(context) {}

 protected:
  // Relationships first, so that `DELETE n, r` leaves none at n.
  Task<absl::Status> Apply(std::vector<Batch>& batches) override {
    Writer writer(context_);
    for (Batch& batch : batches) {
      for (size_t i = 0; i < batch.rows(); ++i) {
        for (const Expr* target : plan_.targets) {
          GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value,
                                      co_await writer.Value(*target, batch.row(i)));
          absl::Status status = Collect(value);
          if (!status.ok()) co_return WithOffset(status, target->begin);
        }
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(batch.rows()));
    }
    for (auto& [id, record] : relationships_) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await DeleteRelationship(record));
    }
    if (!nodes_.empty()) GRAPHDB_CO_RETURN_IF_ERROR(co_await DeleteNodes());
    co_return absl::OkStatus();
  }

 private:
  absl::Status Collect(const Datum& value) {
    if (value.is_virtual()) return absl::OkStatus();
    switch (value.kind()) {
      case Datum::Kind::kNull:
        return absl::OkStatus();
      case Datum::Kind::kNode:
        if (!value.node()->deleted) nodes_[value.node()->node.id] = value.node();
        context_.WantAll(value);
        return absl::OkStatus();
      case Datum::Kind::kRelationship:
        relationships_[value.relationship()->relationship.id] = value.relationship();
        return absl::OkStatus();
      case Datum::Kind::kPath:
        for (const NodeRef& node : value.path().nodes) {
          GRAPHDB_RETURN_IF_ERROR(Collect(Datum::Node(node)));
        }
        for (const RelationshipRef& relationship : value.path().relationships) {
          GRAPHDB_RETURN_IF_ERROR(Collect(Datum::Relationship(relationship)));
        }
        return absl::OkStatus();
      default:
        return RuntimeError("TypeError", "InvalidArgumentType",
                            absl::StrCat("DELETE takes nodes, relationships and paths, not ",
                                         WithArticle(value.kind())));
    }
  }

  Task<absl::Status> DeleteRelationship(RelationshipRef record) {
    if (std::exchange(record->deleted, true)) co_return absl::OkStatus();
    context_.dangling.erase(record->relationship.id);
    ++context_.counters.relationships_deleted;
    const absl::Status deleted =
        (co_await context_.transaction().DeleteRelationship(record->relationship)).status();
    record->relationship.properties.clear();
    context_.Recount(Datum::Relationship(record));
    co_return deleted;
  }

  // The transaction's own limits only: those of the statement say what they are.
  absl::Status InParts(const absl::Status& status, ElementId node) const {
    if (!plan_.detach || ErrorOf(status).has_value()) return status;
    return txn::HintAtParts(status, node);
  }

  Task<absl::Status> DeleteNodes() {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
    txn::ExpandSpec spec;
    spec.direction = graph::Direction::kBoth;
    spec.properties = false;
    for (const auto& [id, node] : nodes_) spec.from.push_back(id);
    std::vector<RelationshipRef> left;
    const txn::RelationshipSink take = [&](size_t, graph::Relationship relationship) {
      if (!plan_.detach) {
        context_.dangling.emplace(relationship.id, plan_.offset);
        return context_.Charge(kDanglingBytes);
      }
      left.push_back(context_.Adopt(std::move(relationship)));
      return charge_.Add(context_.BytesOf(left.back()));
    };
    const absl::Status expanded =
        (co_await context_.transaction().Expand(std::move(spec), take)).status();
    GRAPHDB_CO_RETURN_IF_ERROR(InParts(expanded, nodes_.begin()->first));
    for (RelationshipRef& record : left) {
      const ElementId start = record->relationship.start;
      const ElementId node = nodes_.count(start) > 0 ? start : record->relationship.end;
      const absl::Status deleted = co_await DeleteRelationship(std::move(record));
      GRAPHDB_CO_RETURN_IF_ERROR(InParts(deleted, node));
    }
    for (auto& [id, node] : nodes_) {
      node->deleted = true;
      node->node.labels.clear();
      node->node.properties.clear();
      context_.Recount(Datum::Node(node));
      ++context_.counters.nodes_deleted;
      GRAPHDB_CO_RETURN_IF_ERROR((co_await context_.transaction().DeleteNode(id)).status());
    }
    co_return absl::OkStatus();
  }

  static constexpr size_t kDanglingBytes = 64;  // of an entry, until the statement ends

  const DeleteNode& plan_;
  MemoryCharge charge_;
  std::map<ElementId, NodeRef> nodes_;
  std::map<RelationshipId, RelationshipRef> relationships_;
};

// The nodes that the rows of one batch of a MERGE match, by the values that they ask for. They are
// searched for at once, and what the MERGE itself writes is noted afterwards.
class MergeMatches {
 public:
  explicit MergeMatches(const NodePattern& pattern) : pattern_(pattern) {}

  void Clear() { nodes_.Clear(); }
  // Returns false if an earlier row has asked for the same values.
  bool Ask(const DatumMap& values) { return nodes_.Insert(KeyOf(values), Nodes()); }

  void Note(const NodeRef& node) {
    const std::optional<DatumMap> values = ValuesOf(node->node);
    Nodes* nodes = values.has_value() ? nodes_.Find(KeyOf(*values)) : nullptr;
    if (nodes != nullptr) nodes->emplace(node->node.id, node);
  }

  // Unset if no row has asked for these values.
  std::optional<std::vector<NodeRef>> Find(const Datum& values) const {
    const Nodes* nodes = nodes_.Find(KeyOf(values.map()));
    if (nodes == nullptr) return std::nullopt;
    std::vector<NodeRef> found;
    for (const auto& [id, node] : *nodes) {
      std::optional<DatumMap> now = ValuesOf(node->node);
      if (now.has_value() && Equals(Datum::Map(*std::move(now)), values) == Ternary::kTrue) {
        found.push_back(node);
      }
    }
    return found;
  }

 private:
  using Nodes = std::map<ElementId, NodeRef>;

  static std::string KeyOf(const DatumMap& values) {
    std::string key;
    for (const auto& [name, value] : values) AppendGroupKey(value, key);
    return key;
  }

  // Unset if it lacks a label or a property of the pattern.
  std::optional<DatumMap> ValuesOf(const graph::Node& node) const {
    for (const std::string& label : pattern_.labels) {
      if (!node.HasLabel(label)) return std::nullopt;
    }
    DatumMap values;
    for (const std::string& name : pattern_.properties->names) {
      const auto found = node.properties.find(name);
      if (found == node.properties.end()) return std::nullopt;
      values[name] = FromGraphValue(found->second);
    }
    return values;
  }

  const NodePattern& pattern_;
  LookupMap<std::string, Nodes> nodes_;
};

// Row by row: what one row creates the next one matches.
class Merge : public EagerOperator {
 public:
  Merge(ExecutionContext& context, const MergeNode& plan)
      : EagerOperator(context, plan.OpenChild(context)),
        plan_(plan),
        node_(plan.merge->path.nodes[0]),
        charge_(context),
        matches_(node_) {}

 protected:
  Task<absl::Status> Apply(std::vector<Batch>& batches) override {
    std::vector<Batch> results;
    for (Batch& batch : batches) {
      if (plan_.batched) GRAPHDB_CO_RETURN_IF_ERROR(co_await SearchFor(batch));
      if (plan_.by_pairs) GRAPHDB_CO_RETURN_IF_ERROR(co_await MatchPairs(batch));
      for (size_t i = 0; i < batch.rows(); ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await MergeRow(batch.row(i), results));
        GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(1));
      }
    }
    batches = std::move(results);
    co_return absl::OkStatus();
  }

 private:
  using Pair = std::pair<ElementId, ElementId>;

  // The two ends in either order; unset unless both are nodes.
  std::optional<Pair> PairOf(const Datum* row) const {
    const Datum& left = row[node_.slot];
    const Datum& right = row[plan_.merge->path.nodes[1].slot];
    if (!left.is_node() || !right.is_node()) return std::nullopt;
    return std::minmax(left.node()->node.id, right.node()->node.id);
  }

  // Matches the first row of each pair at once. What the other rows create cannot concern it.
  Task<absl::Status> MatchPairs(Batch& batch) {
    Batch asking(plan_.width);
    for (size_t i = 0; i < batch.rows(); ++i) {
      const std::optional<Pair> pair = PairOf(batch.row(i));
      if (pair.has_value() && pairs_.try_emplace(*pair, plan_.width).second)
        asking.Add(batch.row(i));
    }
    if (asking.empty()) co_return absl::OkStatus();
    std::vector<Batch> found;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Match(asking, charge_, found));
    for (const Batch& rows : found) {
      for (size_t i = 0; i < rows.rows(); ++i) {
        pairs_[PairOf(rows.row(i)).value_or(Pair())].Add(rows.row(i));
      }
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> SearchFor(Batch& batch) {
    matches_.Clear();
    Batch asking(plan_.width);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context_, batch.rows(), [&](size_t i) {
      const auto values = Evaluate(*node_.properties, batch.row(i), context_.eval());
      if (values.ok() && matches_.Ask(values->map())) asking.Add(batch.row(i));
      // An error comes up again when its row is merged.
      return IsNeedsFetch(values.status()) ? values.status() : absl::OkStatus();
    }));
    MemoryCharge charge(context_);
    std::vector<Batch> found;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Match(asking, charge, found));
    for (const Batch& rows : found) {
      for (size_t i = 0; i < rows.rows(); ++i) matches_.Note(rows.row(i)[node_.slot].node());
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> Match(const Batch& rows, MemoryCharge& charge, std::vector<Batch>& found) {
    context_.SetArgument(plan_.argument, &rows);
    const std::unique_ptr<Operator> match = plan_.OpenChild(context_, 1);
    co_return co_await Drain(context_, *match, charge, found);
  }

  Task<absl::Status> MatchRow(Writer& writer, Batch& one, std::vector<Batch>& found) {
    if (!pairs_.empty()) {
      auto matched = pairs_.extract(PairOf(one.row(0)).value_or(Pair()));
      if (!matched.empty() && !matched.mapped().empty())
        found.push_back(std::move(matched.mapped()));
      if (!matched.empty()) co_return absl::OkStatus();
    }
    std::optional<std::vector<NodeRef>> nodes;
    if (plan_.batched) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum values,
                                  co_await writer.Value(*node_.properties, one.row(0)));
      nodes = matches_.Find(values);
    }
    if (!nodes.has_value()) co_return co_await Match(one, charge_, found);
    if (nodes->empty()) co_return absl::OkStatus();
    Batch& rows = found.emplace_back(plan_.width);
    for (const NodeRef& node : *nodes) rows.Add(one.row(0))[node_.slot] = Datum::Node(node);
    co_return charge_.Add(rows.MemoryBytes());
  }

  Task<absl::Status> MergeRow(const Datum* row, std::vector<Batch>& results) {
    Writer writer(context_);
    const MergeClause& merge = *plan_.merge;
    Batch one(plan_.width);
    one.Add(row);
    if (!merge.reads_itself) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await CheckProperties(writer, one.row(0)));
    }
    std::vector<Batch> found;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await MatchRow(writer, one, found));
    if (found.empty()) {
      GRAPHDB_CO_RETURN_IF_ERROR(
          co_await writer.CreatePath(merge.path, one.row(0), /*merges=*/true));
      if (plan_.batched) matches_.Note(one.row(0)[node_.slot].node());
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Set(writer, plan_.on_create, one.row(0)));
      found.push_back(std::move(one));
    } else {
      for (Batch& batch : found) {
        for (size_t i = 0; i < batch.rows(); ++i) {
          GRAPHDB_CO_RETURN_IF_ERROR(co_await Set(writer, plan_.on_match, batch.row(i)));
        }
      }
    }
    for (Batch& batch : found) {
      for (size_t i = 0; i < batch.rows(); ++i) {
        if (results.empty() || results.back().rows() >= context_.limits().batch_rows) {
          results.emplace_back(plan_.width);
        }
        results.back().Add(batch.row(i));
      }
    }
    co_return co_await Flush(writer);
  }

  Task<absl::Status> Flush(Writer& writer) {
    for (const auto& [id, node] : writer.changed_nodes()) {
      if (plan_.batched) matches_.Note(node);
    }
    return writer.Flush();
  }

  Task<absl::Status> Set(Writer& writer, const std::vector<MergeNode::Stage>& stages, Datum* row) {
    for (const MergeNode::Stage& stage : stages) {
      if (stage.child == 0) {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Set(stage.items, false, row));
        continue;
      }
      if (&stage != &stages.front()) GRAPHDB_CO_RETURN_IF_ERROR(co_await Flush(writer));
      Batch one(plan_.width);
      one.Add(row);
      GRAPHDB_CO_RETURN_IF_ERROR(
          co_await PassThrough(context_, plan_, stage.child, stage.argument, &one));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await writer.Set(stage.items, false, one.row(0)));
    }
    co_return absl::OkStatus();
  }

  // Refuses before the search what could not be created.
  Task<absl::Status> CheckProperties(Writer& writer, Datum* row) {
    std::vector<const Expr*> exprs;
    AppendExprs(plan_.merge->path, exprs);
    for (const Expr* expr : exprs) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum value, co_await writer.Value(*expr, row));
      GRAPHDB_CO_RETURN_IF_ERROR(value.is_map()
                                     ? CheckMergedProperties(value.map(), expr->begin)
                                     : WithOffset(DynamicNames(value).status(), expr->begin));
    }
    co_return absl::OkStatus();
  }

  const MergeNode& plan_;
  const NodePattern& node_;
  MemoryCharge charge_;
  MergeMatches matches_;
  std::map<Pair, Batch> pairs_;  // the matches of the rows that MatchPairs has asked for
};

}  // namespace

std::unique_ptr<Operator> CreateNode::Open(ExecutionContext& context) const {
  return std::make_unique<Create>(context, *this);
}
std::string CreateNode::Describe() const { return absl::StrCat("Create (", paths.size(), ")"); }

std::unique_ptr<Operator> SetNode::Open(ExecutionContext& context) const {
  return std::make_unique<SetOrRemove>(context, *this);
}
std::string SetNode::Describe() const { return remove ? "Remove" : "Set"; }

std::unique_ptr<Operator> DeleteNode::Open(ExecutionContext& context) const {
  return std::make_unique<Delete>(context, *this);
}
std::string DeleteNode::Describe() const { return detach ? "DetachDelete" : "Delete"; }

std::unique_ptr<Operator> MergeNode::Open(ExecutionContext& context) const {
  return std::make_unique<Merge>(context, *this);
}
std::string MergeNode::Describe() const { return "Merge"; }

}  // namespace graphdb::cypher
