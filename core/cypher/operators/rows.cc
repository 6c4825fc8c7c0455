// Filter, projection, unwind, pagination, paths: row in, rows out.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/lookup_map.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/unwound_items.h"
#include "core/cypher/runtime/columns/evaluate_columns.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

class Filter : public ColumnOperator {
 public:
  Filter(ExecutionContext& context, const FilterNode& plan)
      : ColumnOperator(context), plan_(plan), input_(plan.OpenChild(context)) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    while (true) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(out));
      if (!more) co_return false;
      const size_t tested = out->rows;
      for (size_t i = 0; i < plan_.predicates.size() && out->rows > 0; ++i) {
        GRAPHDB_CO_RETURN_IF_ERROR(
            co_await SelectRows(context_, *plan_.predicates[i], *out, &passed_));
        if (passed_.size() == out->rows) continue;
        out->Keep(passed_, i + 1 == plan_.predicates.size() ? plan_.kept() : nullptr);
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(tested));
      if (out->rows > 0) co_return true;
    }
  }

  void TakeAtMost(uint64_t rows) override { input_->Expect(rows); }
  void Expect(uint64_t rows) override { input_->Expect(rows); }

 private:
  const FilterNode& plan_;
  const std::unique_ptr<Operator> input_;
  Picks passed_;
};

class Project : public ColumnOperator {
 public:
  Project(ExecutionContext& context, const ProjectNode& plan)
      : ColumnOperator(context), plan_(plan), input_(plan.OpenChild(context)), charge_(context) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    Columns rows;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->NextColumns(&rows));
    if (!more) co_return false;
    // Values of the batch before are the next operator's now.
    charge_.Clear();
    out->Reset(plan_.width);
    for (size_t k = 0; k < plan_.exprs.size(); ++k) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await EvaluateColumn(context_, *plan_.exprs[k], rows, charge_,
                                                         &(*out)[plan_.slots[k]]));
    }
    out->rows = rows.rows;
    out->weights = std::move(rows.weights);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(rows.rows));
    co_return true;
  }

  void TakeAtMost(uint64_t rows) override { input_->TakeAtMost(rows); }
  void Expect(uint64_t rows) override { input_->Expect(rows); }

 private:
  const ProjectNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge charge_;
};

class Unwind : public Operator {
 public:
  Unwind(ExecutionContext& context, const UnwindNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    const size_t most = context_.limits().batch_rows;
    while (out->rows() < most) {
      if (items_.empty()) {
        // Rows that are ready go on before more are read.
        if (row_ + 1 >= rows_.rows() && !out->empty()) break;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await Advance());
        if (!more) co_return false;
        continue;
      }
      out->Add(rows_.row(row_))[plan_.slot] = items_.Take();
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows()));
    co_return true;
  }

 private:
  // To the list of the next row. One list is held at a time.
  txn::AsyncOr<bool> Advance() {
    charge_.Clear();
    items_ = UnwoundItems();
    if (++row_ >= rows_.rows()) {
      row_ = 0;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
      if (!more) co_return false;
    }
    while (true) {
      absl::StatusOr<UnwoundItems> items = ItemsOfRow(row_);
      if (items.ok()) {
        items_ = *std::move(items);
        break;
      }
      if (!IsNeedsFetch(items.status())) co_return items.status();
      // The rows after this one will ask likewise: fetch for all of them.
      for (size_t i = row_ + 1; i < rows_.rows() && !context_.eval().postponed; ++i) {
        (void)ItemsOfRow(i);
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.FetchWanted());
    }
    GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(items_.MemoryBytes()));
    co_return true;
  }

  absl::StatusOr<UnwoundItems> ItemsOfRow(size_t row) {
    return context_.Postponable(
        [&] { return UnwoundItems::Of(*plan_.list, rows_.row(row), context_.eval()); });
  }

  const UnwindNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;    // of rows_
  MemoryCharge charge_;  // of items_
  Batch rows_;
  size_t row_ = 0;
  UnwoundItems items_;
};

class Paginate : public Operator {
 public:
  Paginate(ExecutionContext& context, const PaginateNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (!started_) {
      started_ = true;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await EvaluateOnce(context_, [this] { return Start(); }));
    }
    // A writing clause below does all its work when it is first asked, and does it
    // even if nobody wants its rows.
    while (left_ > 0 || (context_.writes() && !asked_) || plan_.drains) {
      asked_ = true;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(out));
      if (!more) co_return false;
      const uint64_t first = std::min<uint64_t>(skip_, out->rows());
      const uint64_t last = first + std::min<uint64_t>(left_, out->rows() - first);
      skip_ -= first;
      left_ -= last - first;
      if (first == last) continue;
      if (first > 0 || last < out->rows()) {
        std::vector<bool> keep(out->rows(), false);
        std::fill(keep.begin() + static_cast<int64_t>(first),
                  keep.begin() + static_cast<int64_t>(last), true);
        out->Keep(keep);
      }
      co_return true;
    }
    co_return false;
  }

 private:
  absl::Status Start() {
    GRAPHDB_RETURN_IF_ERROR(Read(plan_.skip, "SKIP", &skip_));
    GRAPHDB_RETURN_IF_ERROR(Read(plan_.limit, "LIMIT", &left_));
    if (plan_.limit != nullptr && !plan_.drains) input_->TakeAtMost(skip_ + left_);
    return absl::OkStatus();
  }

  absl::Status Read(const Expr* expr, absl::string_view word, uint64_t* to) {
    if (expr == nullptr) return absl::OkStatus();
    // Constants, but a comprehension among them needs its slots.
    DatumList scratch(plan_.width);
    GRAPHDB_ASSIGN_OR_RETURN(const Datum value, Evaluate(*expr, scratch.data(), context_.eval()));
    if (!value.is_integer()) {
      const absl::Status wrong = RuntimeError(
          "SyntaxError", "InvalidArgumentType",
          absl::StrCat(word, " takes an integer, not ", WithArticle(value.kind())), expr->begin);
      if (value.is_null()) return WithNeo4jCode(wrong, kNeo4jTypeError);
      return value.is_float() ? WithNeo4jCode(wrong, kNeo4jArgumentError) : wrong;
    }
    if (value.integer() < 0) {
      return WithNeo4jCode(
          RuntimeError("SyntaxError", "NegativeIntegerArgument",
                       absl::StrCat(word, " can't be negative, it is ", value.integer()),
                       expr->begin),
          kNeo4jArgumentError);
    }
    *to = static_cast<uint64_t>(value.integer());
    return absl::OkStatus();
  }

  const PaginateNode& plan_;
  const std::unique_ptr<Operator> input_;
  uint64_t skip_ = 0;
  uint64_t left_ = UINT64_MAX;
  bool started_ = false;
  bool asked_ = false;
};

class PathBuild : public Operator {
 public:
  PathBuild(ExecutionContext& context, const PathBuildNode& plan)
      : Operator(context), plan_(plan), input_(plan.OpenChild(context)) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await input_->Next(out));
    if (!more) co_return false;
    for (size_t i = 0; i < out->rows() && !plan_.unused; ++i) {
      Datum* row = out->row(i);
      row[plan_.slot] = Build(row);
    }
    inner_nodes_.Clear();
    co_return true;
  }

 private:
  Datum Build(const Datum* row) {
    PathData path;
    if (!row[plan_.nodes[0]].is_node()) return Datum();
    path.nodes.push_back(row[plan_.nodes[0]].node());
    for (size_t i = 0; i < plan_.relationships.size(); ++i) {
      const Datum& hop = row[plan_.relationships[i]];
      const Datum& end = row[plan_.nodes[i + 1]];
      if (!end.is_node()) return Datum();
      if (hop.is_relationship()) {
        path.relationships.push_back(hop.relationship());
        path.nodes.push_back(end.node());
        continue;
      }
      if (!hop.is_list()) return Datum();
      path.nodes.reserve(path.nodes.size() + hop.list().size());
      path.relationships.reserve(path.relationships.size() + hop.list().size());
      for (size_t k = 0; k < hop.list().size(); ++k) {
        const RelationshipRef& step = hop.list()[k].relationship();
        const ElementId at = path.nodes.back()->node.id;
        const ElementId next =
            step->relationship.start == at ? step->relationship.end : step->relationship.start;
        path.relationships.push_back(step);
        path.nodes.push_back(k + 1 == hop.list().size() ? end.node() : InnerNode(next));
      }
    }
    return Datum::Path(std::move(path));
  }

  // The paths of a batch share their records, as Datum::MemoryBytes assumes.
  NodeRef InnerNode(ElementId id) {
    if (const NodeRef* known = inner_nodes_.Find(id.value())) return *known;
    NodeRef record = context_.NodeById(id);
    inner_nodes_.Insert(id.value(), NodeRef(record));
    return record;
  }

  const PathBuildNode& plan_;
  const std::unique_ptr<Operator> input_;
  LookupMap<uint64_t, NodeRef> inner_nodes_;
};

}  // namespace

std::unique_ptr<Operator> FilterNode::Open(ExecutionContext& context) const {
  return std::make_unique<Filter>(context, *this);
}
std::string FilterNode::Describe() const {
  return absl::StrCat("Filter (", predicates.size(), ")");
}

std::unique_ptr<Operator> ProjectNode::Open(ExecutionContext& context) const {
  return std::make_unique<Project>(context, *this);
}
std::string ProjectNode::Describe() const { return absl::StrCat("Project (", exprs.size(), ")"); }

std::unique_ptr<Operator> UnwindNode::Open(ExecutionContext& context) const {
  return std::make_unique<Unwind>(context, *this);
}
std::string UnwindNode::Describe() const { return "Unwind"; }

std::unique_ptr<Operator> PaginateNode::Open(ExecutionContext& context) const {
  return std::make_unique<Paginate>(context, *this);
}
std::string PaginateNode::Describe() const {
  return skip == nullptr ? "Limit" : limit == nullptr ? "Skip" : "SkipLimit";
}

std::unique_ptr<Operator> PathBuildNode::Open(ExecutionContext& context) const {
  return std::make_unique<PathBuild>(context, *this);
}
std::string PathBuildNode::Describe() const { return "Path"; }

}  // namespace graphdb::cypher
