// The gateway's side of a fragment: it sends the program with a search and decodes the outputs.
#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/status_macros.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/operators/nodes.h"
#include "core/cypher/operators/search.h"
#include "core/cypher/runtime/fragment_format.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kPageGrowth = 4;

absl::Status BadOutput() { return absl::InternalError("a shard's output does not fit the plan"); }

absl::StatusOr<graph::Node> NodeOf(const v1::NodeValue& value) {
  graph::Node node;
  node.id = ElementId(value.id());
  node.labels.assign(value.labels().begin(), value.labels().end());
  for (const v1::MapEntry& entry : value.properties().entries()) {
    const absl::StatusOr<Datum> datum = FromProto(entry.value(), Limits().nesting_depth_max);
    if (!datum.ok() || !ToGraphValue(*datum, &node.properties[entry.key()])) return BadOutput();
  }
  return node;
}

// During a rolling upgrade, a shard may run a program that would read these as null.
bool HoldsTemporalOrPoint(const Datum& value) {
  if (value.is_list()) {
    return std::any_of(value.list().begin(), value.list().end(), HoldsTemporalOrPoint);
  }
  if (!value.is_map()) return value.is_temporal() || value.is_point();
  return std::any_of(value.map().begin(), value.map().end(),
                     [](const auto& entry) { return HoldsTemporalOrPoint(entry.second); });
}

class OnShards : public Operator {
 public:
  OnShards(ExecutionContext& context, const FragmentNode& plan)
      : Operator(context), plan_(plan), charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (!std::exchange(started_, true)) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await EvaluateOnce(context_, [this] { return Start(); }));
    }
    while (true) {
      if (local_ != nullptr) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await local_->Next(out));
        if (more) co_return true;
        local_.reset();
      } else if (next_row_ < rows_.rows_size()) {
        GRAPHDB_CO_RETURN_IF_ERROR(Decode(out));
        GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows()));
        co_return true;
      } else if (next_output_ < outputs_.size()) {
        GRAPHDB_CO_RETURN_IF_ERROR(OpenOutput(outputs_[next_output_++]));
      } else if (complete_) {
        co_return false;
      } else {
        GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadPage());
      }
    }
  }

 private:
  absl::Status Start() {
    search_ = {};
    const bool on_shards = MakeProgram();
    if (context_.eval().postponed) return Postponed();
    if (!on_shards) {
      local_ = plan_.local->Open(context_);
      complete_ = true;
    }
    return absl::OkStatus();
  }

  // False if the shards cannot run it. The local plan then raises any error.
  bool MakeProgram() {
    if (context_.has_buffered_writes()) return false;
    // The gateway must know which relationships a transaction has read in order to validate it.
    if (plan_.expands && context_.validates_reads()) return false;
    search_.expands = plan_.expands;
    DatumList scratch(std::max(plan_.width, plan_.search->width));
    absl::StatusOr<SearchTerms> terms = TermsOf(*plan_.search, scratch.data(), context_.eval());
    if (!terms.ok()) return false;
    search_.label = plan_.search->label;
    search_.properties = plan_.search->properties;
    search_.ranges = std::move(terms->ranges);
    search_.substring = std::move(terms->substring);
    if (!search_.properties.empty() && search_.ranges.empty()) return false;
    if (AsksForValues(*plan_.search)) txn::SetValues(std::move(terms->values), &search_);
    v1::QueryRequest request;
    request.set_text(plan_.program);
    for (size_t i = 0; i < plan_.values.size(); ++i) {
      const absl::StatusOr<Datum> value = Evaluate(*plan_.values[i], nullptr, context_.eval());
      if (!value.ok() || !AddParameter(absl::StrCat(i), *value, request)) return false;
    }
    if (plan_.limit != nullptr) {
      const uint64_t rows =
          std::min<uint64_t>(CountOf(plan_.skip) + CountOf(plan_.limit), INT64_MAX);
      AddParameter(kFragmentLimit, Datum::Integer(static_cast<int64_t>(rows)), request);
      if (!plan_.sorts) search_.enough = std::max<uint64_t>(rows, 1);
    }
    program_ = request.SerializeAsString();
    return program_.size() <= kFragmentProgramBytesMax;
  }

  // Of SKIP or LIMIT, whose operator has refused anything but a count.
  uint64_t CountOf(const Expr* expr) {
    if (expr == nullptr) return 0;
    const absl::StatusOr<Datum> value = Evaluate(*expr, nullptr, context_.eval());
    return static_cast<uint64_t>(value.ok() && value->is_integer() ? value->integer() : INT64_MAX);
  }

  static bool AddParameter(absl::string_view name, const Datum& value, v1::QueryRequest& request) {
    graph::Value plain;
    if (value.depth() > kFragmentDepthMax || value.MemoryBytes() > kFragmentProgramBytesMax ||
        !ToGraphValue(value, &plain) || HoldsTemporalOrPoint(value)) {
      return false;
    }
    v1::MapEntry* entry = request.mutable_parameters()->add_entries();
    entry->set_key(std::string(name));
    ToProto(value, entry->mutable_value());
    return true;
  }

  Task<absl::Status> ReadPage() {
    search_.page_bytes = context_.page_bytes();
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ReducedPage page, co_await context_.transaction().ReduceNodes(
                                                           search_, program_, cursor_));
    outputs_ = std::move(page.outputs);
    next_output_ = 0;
    cursor_ = std::move(page.next);
    complete_ = !cursor_.has_value();
    if (search_.enough <= SIZE_MAX / kPageGrowth) search_.enough *= kPageGrowth;
    size_t bytes = 0;
    size_t largest = 0;
    for (const std::string& output : outputs_) {
      bytes += output.size();
      largest = std::max(largest, output.size());
    }
    charge_.Clear();
    GRAPHDB_CO_RETURN_IF_ERROR(charge_.Add(bytes + largest * txn::kDecodedBytesPerByte));
    // A page may have no rows at all, and the statement must still notice its timeout.
    co_return co_await context_.Work(context_.limits().batch_rows / 4);
  }

  absl::Status OpenOutput(const std::string& output) {
    next_row_ = 0;
    if (!rows_.ParseFromString(output)) return BadOutput();
    if (rows_.columns().empty()) return absl::OkStatus();
    std::vector<graph::Node> nodes;
    for (const v1::Row& row : rows_.rows()) {
      if (row.values_size() != 1 || !row.values(0).has_node_value()) return BadOutput();
      GRAPHDB_ASSIGN_OR_RETURN(nodes.emplace_back(), NodeOf(row.values(0).node_value()));
    }
    rows_.Clear();
    context_.given_nodes = std::move(nodes);
    local_ = plan_.local->Open(context_);
    return absl::OkStatus();
  }

  absl::Status Decode(Batch* out) {
    out->Reset(plan_.width);
    while (next_row_ < rows_.rows_size() && out->rows() < context_.limits().batch_rows) {
      const v1::Row& encoded = rows_.rows(next_row_++);
      if (static_cast<size_t>(encoded.values_size()) != plan_.slots.size()) return BadOutput();
      Datum* row = out->Add();
      size_t column = 0;
      for (const v1::Value& value : encoded.values()) {
        Datum& cell = row[plan_.slots[column++]];
        if (value.has_node_value()) {
          GRAPHDB_ASSIGN_OR_RETURN(graph::Node node, NodeOf(value.node_value()));
          cell = Datum::Node(context_.Adopt(std::move(node)));
        } else {
          GRAPHDB_ASSIGN_OR_RETURN(cell, FromProto(value, Limits().nesting_depth_max));
        }
      }
    }
    return absl::OkStatus();
  }

  const FragmentNode& plan_;
  MemoryCharge charge_;
  bool started_ = false;
  txn::ElementSearch search_;
  std::string program_;
  std::optional<std::string> cursor_;
  bool complete_ = false;
  std::vector<std::string> outputs_;
  size_t next_output_ = 0;
  v1::QueryRows rows_;
  int next_row_ = 0;
  std::unique_ptr<Operator> local_;
};

}  // namespace

std::unique_ptr<Operator> FragmentNode::Open(ExecutionContext& context) const {
  return std::make_unique<OnShards>(context, *this);
}

std::string FragmentNode::Describe() const {
  std::vector<std::string> steps;
  for (const PlanNode* node = local.get(); !node->children.empty();
       node = node->children[0].get()) {
    steps.insert(steps.begin(), node->Describe());
  }
  if (limit != nullptr) steps.emplace_back(sorts ? "Top" : "Limit");
  return absl::StrCat("OnShards ", absl::StrJoin(steps, " > "));
}

}  // namespace graphdb::cypher
