// BuiltinCall: the calls of a built-in procedure that one operator makes, one after the other.
//
// One thread at a time.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "core/cypher/api/plan_cache.h"
#include "core/cypher/library/builtin_procedures.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/runtime/execution.h"

namespace graphdb::cypher {

class BuiltinCall final : public ProcedureCall {
 public:
  BuiltinCall(ExecutionContext& context, const BuiltinProcedure& procedure);

  // Returns the first rows of one call, which are none only if it has no more. Their memory is
  // counted until the next rows are asked for.
  txn::AsyncOr<std::vector<DatumList>> Call(DatumList arguments);
  bool has_more() const { return stream_ != nullptr; }
  txn::AsyncOr<std::vector<DatumList>> More();

  void TakeAtMost(uint64_t rows) { rows_wanted_ = rows; }

  uint64_t rows_wanted() const override { return rows_wanted_; }
  absl::string_view name() const override { return procedure_.signature.name; }
  const Datum& operator[](size_t i) const override { return arguments_.at(i); }
  EvalContext& eval() override { return context_.eval(); }
  const ExecuteOptions& options() const override { return context_.options(); }
  txn::GraphTransaction& transaction() override { return context_.transaction(); }
  Datum NodeById(ElementId id) override { return Datum::Node(context_.NodeById(id)); }
  Datum Adopt(graph::Relationship relationship) override {
    return Datum::Relationship(context_.Adopt(std::move(relationship)));
  }
  absl::Status Yield(DatumList row) override;
  void Continue(std::unique_ptr<Stream> rest) override { stream_ = std::move(rest); }
  absl::Status Hold(size_t bytes) override { return charge_.Add(bytes); }
  Task<absl::Status> Work(size_t rows) override { return context_.Work(rows); }
  txn::AsyncOr<Table> Run(std::string text, DatumList values) override;
  txn::AsyncOr<Table> RunGiven(std::string text, DatumMap parameters) override;
  Task<absl::Status> ReadGiven(std::string text, DatumMap parameters, size_t rows_max,
                               TakeRows take) override;
  txn::AsyncOr<Outcome> RunApart(std::string text, DatumMap parameters, DatumList runs,
                                 size_t rows) override;

 private:
  enum class Author : uint8_t { kProcedure, kCaller };
  using PlanRef = std::shared_ptr<const Plan>;

  absl::Status Bind();
  Task<absl::Status> RunQuery();
  txn::AsyncOr<PlanRef> PlanOf(const std::string& text, const DatumMap& parameters, Author author);
  absl::Status CheckAllowed(const Plan& plan, Author author) const;
  txn::AsyncOr<Table> Collect(PlanRef plan, const DatumMap& parameters);
  Task<absl::Status> Attempt(txn::GraphTransaction& transaction, const Plan& plan,
                             DatumMap parameters, DatumList runs, Outcome* outcome);

  ExecutionContext& context_;
  const BuiltinProcedure& procedure_;
  PlanCache plans_;
  MemoryCharge charge_;
  uint64_t rows_wanted_ = UINT64_MAX;
  DatumList arguments_;
  std::vector<DatumList> results_;
  MemoryCharge results_charge_{context_};
  std::unique_ptr<Stream> stream_;
};

}  // namespace graphdb::cypher
