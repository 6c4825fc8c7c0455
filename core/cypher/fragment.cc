#include "core/cypher/api/fragment.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/api/datum_proto.h"
#include "core/cypher/api/query.h"
#include "core/cypher/runtime/fragment_format.h"

namespace graphdb::cypher {
namespace {

constexpr Threshold kOutputBytes{"fragment-output-bytes", kFragmentOutputBytesMax};
constexpr uint64_t kMemoryBytesMax = 64u << 20;
// A shard has no memory budget, so it leaves larger values to the gateway.
constexpr Threshold kBuildingBytesMax{"fragment-value-bytes", 1u << 20};
// A shard does not learn that a statement has stopped, so it leaves long work to the gateway too.
constexpr Threshold kPageWorkMax{"fragment-work", 4'000'000};
constexpr uint64_t kBriefPageWorkMax = 100'000;
constexpr size_t kRowsOfWorkPerNode = 64;
constexpr size_t kRowsOfWorkPerRelationship = 8;
constexpr size_t kSpareYields = 32;

absl::Status Malformed(absl::string_view why) {
  return absl::InvalidArgumentError(absl::StrCat("malformed plan fragment: ", why));
}

// It has nothing but the relationships of the page's nodes.
class PageGraph : public txn::GraphTransaction {
 public:
  explicit PageGraph(const graph::ReadRelationships& read) : read_(read) {}

  txn::AsyncOr<std::vector<std::optional<graph::Node>>> GetNodes(std::vector<ElementId>) override {
    co_return Refuse();
  }
  txn::AsyncOr<std::vector<std::optional<graph::Relationship>>> GetRelationships(
      std::vector<RelationshipId>) override {
    co_return Refuse();
  }
  txn::AsyncOr<txn::ElementPage> FindElements(txn::ElementSearch,
                                              std::optional<std::string>) override {
    co_return Refuse();
  }
  txn::AsyncOr<txn::ReducedPage> ReduceNodes(txn::ElementSearch, std::string,
                                             std::optional<std::string>) override {
    co_return Refuse();
  }
  txn::AsyncOr<std::optional<uint64_t>> Count(txn::CountSpec) override { co_return Refuse(); }
  txn::AsyncOr<txn::ElementPage> ScanNodes(std::string, std::optional<std::string>) override {
    co_return Refuse();
  }
  txn::AsyncOr<bool> Expand(txn::ExpandSpec spec, txn::RelationshipSink sink) override {
    if (read_ == nullptr) co_return absl::UnavailableError("the relationships are elsewhere");
    if (spec.cursor != nullptr) spec.cursor->more = false;
    std::set<std::string> types(spec.types.begin(), spec.types.end());
    if (types.empty()) types.emplace();
    for (size_t i = 0; i < spec.from.size(); ++i) {
      for (const std::string& type : types) {
        GRAPHDB_CO_RETURN_IF_ERROR(Give(spec, i, type, sink));
      }
    }
    co_return true;
  }
  txn::AsyncOr<ElementId> CreateNode(graph::Node) override { co_return Refuse(); }
  txn::AsyncOr<RelationshipId> CreateRelationship(graph::Relationship) override {
    co_return Refuse();
  }
  txn::AsyncOr<bool> UpdateNode(graph::Node) override { co_return Refuse(); }
  txn::AsyncOr<bool> UpdateRelationship(graph::Relationship) override { co_return Refuse(); }
  txn::AsyncOr<bool> DeleteNode(ElementId) override { co_return Refuse(); }
  txn::AsyncOr<bool> DeleteRelationship(graph::Relationship) override { co_return Refuse(); }
  txn::AsyncOr<txn::CommitOutcome> Commit() override { co_return Refuse(); }
  bool has_writes() const override { return false; }
  Timestamp start_ts() const override { return Timestamp(); }

  bool used() const { return used_; }

 private:
  absl::Status Give(const txn::ExpandSpec& spec, size_t i, absl::string_view type,
                    const txn::RelationshipSink& sink) const {
    for (const auto direction : {graph::Direction::kOutgoing, graph::Direction::kIncoming}) {
      const bool both = spec.direction == graph::Direction::kBoth;
      if (!both && spec.direction != direction) continue;
      GRAPHDB_ASSIGN_OR_RETURN(auto found, read_(spec.from[i], direction, type));
      for (graph::Relationship& one : found) {
        const bool repeats =
            both && direction == graph::Direction::kIncoming && one.start == one.end;
        if (repeats && !GRAPHDB_MUTANT("query.shard-hop-loops")) continue;
        GRAPHDB_RETURN_IF_ERROR(sink(i, std::move(one)));
      }
    }
    return absl::OkStatus();
  }

  absl::Status Refuse() {
    used_ = true;
    return Malformed("it uses the graph");
  }

  const graph::ReadRelationships& read_;
  bool used_ = false;
};

class EncodeRows : public RowSink {
 public:
  absl::Status OnRow(DatumList row) override {
    v1::Row* encoded = rows.add_rows();
    for (const Datum& value : row) {
      if (value.depth() > kFragmentDepthMax) return absl::ResourceExhaustedError("too deep");
      ToProto(value, encoded->add_values());
    }
    bytes_ += encoded->ByteSizeLong();
    if (bytes_ > kOutputBytes()) return absl::ResourceExhaustedError("too large");
    return absl::OkStatus();
  }

  v1::QueryRows rows;

 private:
  size_t bytes_ = 0;
};

// Ends a program that does far more work than its page justifies.
class PageHost final : public ExecutionHost {
 public:
  PageHost(size_t nodes, bool expands, uint64_t work_max) : work_left_(work_max) {
    const size_t rows =
        nodes * kRowsOfWorkPerNode +
        (expands ? graph::kProgramRelationshipsMax * kRowsOfWorkPerRelationship : 0);
    yields_left_ = kSpareYields + rows / Limits().yield_rows;
  }

  ExecuteOptions Options() {
    ExecuteOptions options;
    options.host = this;
    options.limits.memory_bytes_max = kMemoryBytesMax;
    options.building_bytes_max = kBuildingBytesMax();
    options.limits.interrupt_work = std::min(options.limits.interrupt_work, work_left_);
    return options;
  }

  Task<absl::Status> Yield() override { co_return Spend(1, &yields_left_); }
  absl::Status Interrupt(uint64_t work) override { return Spend(work, &work_left_); }
  void Notify(Notification) override { warned_ = true; }
  // An output has no place for a warning, so the gateway then processes the page.
  bool warned() const { return warned_; }

 private:
  static absl::Status Spend(uint64_t amount, uint64_t* left) {
    if (amount > *left) return absl::ResourceExhaustedError("too much work");
    *left -= amount;
    return absl::OkStatus();
  }

  uint64_t work_left_;
  uint64_t yields_left_;
  bool warned_ = false;
};

std::string Unprocessed(const DatumList& nodes) {
  v1::QueryRows rows;
  rows.add_columns(std::string(kFragmentNodes));
  for (const Datum& node : nodes) ToProto(node, rows.add_rows()->add_values());
  return rows.SerializeAsString();
}

absl::StatusOr<std::string> RunOnPage(absl::string_view program, std::vector<graph::Node> nodes,
                                      const graph::ReadRelationships& relationships,
                                      uint64_t work_max) {
  v1::QueryRequest request;
  if (program.size() > kFragmentProgramBytesMax ||
      !request.ParseFromArray(program.data(), static_cast<int>(program.size())) ||
      !absl::StartsWith(request.text(), kFragmentPrologue)) {
    return Malformed("it is not a program");
  }
  PrepareOptions prepare;
  prepare.optimize = false;
  const absl::StatusOr<std::shared_ptr<const Plan>> plan = Prepare(request.text(), prepare);
  if (!plan.ok()) return Malformed(plan.status().message());
  if ((*plan)->is_write()) return Malformed("it writes");
  absl::StatusOr<DatumMap> parameters =
      ParametersFromProto(request.parameters(), prepare.limits.nesting_depth_max);
  if (!parameters.ok()) return Malformed(parameters.status().message());

  DatumList records;
  records.reserve(nodes.size());
  for (graph::Node& node : nodes) {
    records.push_back(Datum::Node(std::make_shared<NodeRecord>(NodeRecord{std::move(node)})));
  }
  const Datum page = Datum::List(std::move(records));
  (*parameters)[std::string(kFragmentNodes)] = page;
  PageGraph page_graph(relationships);
  EncodeRows sink;
  PageHost host(nodes.size(), relationships != nullptr, work_max);
  bool succeeded = false;
  // Nothing that it awaits suspends, so it has ended when Spawn returns.
  Spawn(Execute(*plan, *std::move(parameters), page_graph, sink, host.Options()),
        [&succeeded](const absl::StatusOr<QuerySummary>& summary) { succeeded = summary.ok(); });
  if (page_graph.used()) return Malformed("it uses the graph");
  return succeeded && !host.warned() ? sink.rows.SerializeAsString() : Unprocessed(page.list());
}

}  // namespace

absl::StatusOr<std::string> RunFragment(absl::string_view program, std::vector<graph::Node> nodes,
                                        const graph::ReadRelationships& relationships) {
  return RunOnPage(program, std::move(nodes), relationships, kPageWorkMax());
}

absl::StatusOr<std::string> RunFragmentBriefly(absl::string_view program,
                                               std::vector<graph::Node> nodes) {
  return RunOnPage(program, std::move(nodes), nullptr,
                   std::min<uint64_t>(kPageWorkMax(), kBriefPageWorkMax));
}

}  // namespace graphdb::cypher
