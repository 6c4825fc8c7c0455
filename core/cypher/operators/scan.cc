// Where rows come from: the single row, arguments, nodes by id.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {
namespace {

class SingleRow : public Operator {
 public:
  SingleRow(ExecutionContext& context, size_t width) : Operator(context), width_(width) {}
  txn::AsyncOr<bool> Next(Batch* out) override {
    if (std::exchange(done_, true)) co_return false;
    out->Reset(width_);
    out->Add();
    co_return true;
  }

 private:
  const size_t width_;
  bool done_ = false;
};

class Argument : public Operator {
 public:
  Argument(ExecutionContext& context, const ArgumentNode& plan) : Operator(context), plan_(plan) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (std::exchange(done_, true)) co_return false;
    if (const Batch* const rows = context_.argument(plan_.id).rows) {
      *out = *rows;
    } else {
      Columns columns = CopyColumns();
      MoveToRows(columns, out);
    }
    co_return !out->empty();
  }

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    if (context_.argument(plan_.id).rows != nullptr) co_return co_await Operator::NextColumns(out);
    if (std::exchange(done_, true)) co_return false;
    *out = CopyColumns();
    co_return out->rows > 0;
  }

 private:
  Columns CopyColumns() const {
    const Columns& given = *context_.argument(plan_.id).columns;
    if (plan_.kept() == nullptr) return given;
    Columns copy;
    copy.Reset(given.slots.size());
    copy.rows = given.rows;
    for (const int slot : *plan_.kept()) copy[slot] = given[slot];
    return copy;
  }

  const ArgumentNode& plan_;
  bool done_ = false;
};

class NodeById : public Operator {
 public:
  NodeById(ExecutionContext& context, const NodeByIdNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    while (out->empty()) {
      if (row_ == rows_.rows()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await Load());
        if (!more) co_return false;
      }
      GRAPHDB_CO_RETURN_IF_ERROR(co_await Fetch(out));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows()));
    co_return true;
  }

 private:
  txn::AsyncOr<bool> Load() {
    charge_.Clear();
    GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
    if (!more) co_return false;
    row_ = 0;
    at_ = 0;
    ids_.assign(rows_.rows(), {});
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(
        context_, rows_.rows(), [&](size_t i) { return IdsOf(rows_.row(i), ids_[i]); }));
    co_return true;
  }

  // The id that is equal to `value`: 1 = 1.0, and '1' is what elementId() gives.
  std::optional<ElementId> IdOf(const Datum& value) const {
    int64_t number = -1;
    if (plan_.text) {
      const bool reads = value.is_string() && absl::SimpleAtoi(value.string(), &number);
      if (!reads || absl::StrCat(number) != value.string()) return std::nullopt;
    } else if (value.is_integer()) {
      number = value.integer();
    } else if (value.is_float() && value.float_value() >= 0 && value.float_value() < 9.0e18) {
      number = static_cast<int64_t>(value.float_value());
      if (static_cast<double>(number) != value.float_value()) return std::nullopt;
    }
    if (number < 0) return std::nullopt;
    return ElementId(static_cast<uint64_t>(number));
  }

  absl::Status IdsOf(Datum* row, std::vector<ElementId>& ids) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum value, Evaluate(*plan_.ids, row, context_.eval()));
    if (!plan_.list || !value.is_list()) {
      if (const std::optional<ElementId> id = IdOf(value)) ids.push_back(*id);
      return absl::OkStatus();
    }
    GRAPHDB_RETURN_IF_ERROR(CountWork(context_.eval(), value.list().size()));
    for (const Datum& item : value.list()) {
      if (const std::optional<ElementId> id = IdOf(item)) ids.push_back(*id);
    }
    std::sort(ids.begin(), ids.end());
    ids.erase(std::unique(ids.begin(), ids.end()), ids.end());
    return charge_.Add(ids.size() * sizeof(ElementId));
  }

  // The next nodes, of one row or many.
  Task<absl::Status> Fetch(Batch* out) {
    std::vector<ElementId> ids;
    std::vector<size_t> rows;  // whose they are
    while (row_ < rows_.rows() && ids.size() < context_.limits().batch_rows) {
      if (at_ == ids_[row_].size()) {
        ++row_;
        at_ = 0;
        continue;
      }
      ids.push_back(ids_[row_][at_++]);
      rows.push_back(row_);
    }
    for (size_t i = 0; i < ids.size() && context_.image() != nullptr; ++i) {
      if (context_.visits() != nullptr && !GRAPHDB_MUTANT("rule-R3.visits-ids")) {
        context_.visits()->AddNode(ids[i]);
      }
      if (context_.image()->Find(ids[i]) == image::kNoNumber) continue;
      out->Add(rows_.row(rows[i]))[plan_.slot] = Datum::Node(context_.NodeById(ids[i]));
    }
    if (ids.empty() || context_.image() != nullptr) co_return absl::OkStatus();
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<std::optional<graph::Node>> nodes,
                                co_await context_.transaction().GetNodes(ids));
    if (nodes.size() != ids.size()) co_return absl::InternalError("GetNodes: one answer per id");
    for (size_t i = 0; i < nodes.size(); ++i) {
      if (!nodes[i].has_value()) continue;
      NodeRef node = context_.Adopt(*nodes[i]);
      if (!node->deleted) out->Add(rows_.row(rows[i]))[plan_.slot] = Datum::Node(std::move(node));
    }
    co_return absl::OkStatus();
  }

  const NodeByIdNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;    // of rows_
  MemoryCharge charge_;  // of ids_
  Batch rows_;
  std::vector<std::vector<ElementId>> ids_;  // of each row
  size_t row_ = 0;
  size_t at_ = 0;
};

}  // namespace

std::unique_ptr<Operator> SingleRowNode::Open(ExecutionContext& context) const {
  return std::make_unique<SingleRow>(context, width);
}
std::string SingleRowNode::Describe() const { return "SingleRow"; }

std::unique_ptr<Operator> ArgumentNode::Open(ExecutionContext& context) const {
  return std::make_unique<Argument>(context, *this);
}
std::string ArgumentNode::Describe() const { return "Argument"; }

std::unique_ptr<Operator> NodeByIdNode::Open(ExecutionContext& context) const {
  return std::make_unique<NodeById>(context, *this);
}
std::string NodeByIdNode::Describe() const { return list ? "NodesById" : "NodeById"; }

}  // namespace graphdb::cypher
