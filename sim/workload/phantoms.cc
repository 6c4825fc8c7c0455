#include "sim/workload/phantoms.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "sim/model/batches.h"
#include "sim/workload/phantom_replay.h"
#include "sim/workload/phantom_statements.h"

namespace graphdb::sim {
namespace {

Seen SeenIn(const v1::Row& row) {
  Seen seen = row.values().empty() ? Seen() : IntList(row.values(0));
  std::sort(seen.begin(), seen.end());
  return seen;
}

class PhantomsWorkload final : public Workload {
 public:
  PhantomsWorkload(uint64_t first_id, absl::string_view name)
      : statements_(first_id), name_(name) {}

  const char* name() const override { return name_.c_str(); }
  bool never_wrong() const override { return true; }
  std::vector<v1::BatchRequest> Setup() override { return {statements_.Setup()}; }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    PlannedOp op;
    if (context.place == 0 && name_ != "visits" &&
        rng.Chance(1, 1 + std::min<uint64_t>(context.number, 8))) {
      op.query = statements_.DrawSchemaChange(rng);
      op.write = true;
      return op;
    }
    const int64_t number =
        (context.client + 1) * kStatementsPerClient + static_cast<int64_t>(context.number);
    const PhantomStatement& statement = asked_[number].step.statement = Draw(number, rng);
    op.earlier = statement.earlier;
    op.query = statement.query;
    op.write = statement.write;
    op.detail = static_cast<uint64_t>(number);
    return op;
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    if (op.detail != 0) Note(op.client, outcome, &asked_[static_cast<int64_t>(op.detail)]);
  }

  // The receipts are read last, so they include every write that another read has seen.
  std::optional<PlannedOp> NextFinal() override {
    if (finished_) return std::nullopt;
    PlannedOp op;
    op.query = graph_read_ ? statements_.ReadReceipts() : statements_.ReadAll().query;
    return op;
  }

  void FinalDone(uint32_t client, const OpOutcome& outcome) override {
    if (!std::exchange(graph_read_, true)) {
      asked_[0].step.statement = statements_.ReadAll();
      return Note(client, outcome, &asked_[0]);
    }
    for (const v1::Row& row : outcome.rows.rows()) {
      receipts_.emplace(row.values_size() == 2 ? row.values(1).int_value() : -1, SeenIn(row));
    }
    finished_ = true;
  }

  Verdict Check() override {
    std::vector<PhantomStep> steps;
    for (const auto& [number, asked] : asked_) {
      const std::string wrong = Judge(number, asked);
      if (!wrong.empty()) {
        return {Violation{"phantoms",
                          absl::StrCat(OpName(asked.step.client, asked.step.invoked), " ", wrong,
                                       "\n    statement: ", asked.step.statement.Text())}};
      }
      const auto receipt = receipts_.find(number);
      if (asked.outcome != Outcome::kOk && receipt == receipts_.end()) continue;
      steps.push_back(asked.step);
      if (asked.outcome == Outcome::kOk) continue;
      GRAPHDB_COVER("phantoms.unknown_write_placed");
      steps.back().seen = receipt->second;
    }
    PhantomReplay replay = ReplayPhantoms(steps);
    if (replay.gave_up) GRAPHDB_COVER("phantoms.too_many_orders");
    return {std::move(replay.violation)};
  }

 private:
  struct Asked {
    PhantomStep step;
    Outcome outcome = Outcome::kInfo;
    int rows = 0;
  };

  PhantomStatement Draw(int64_t number, Random& rng) const {
    if (name_ == "rewrites") return statements_.DrawRewrites(number, rng);
    if (name_ == "visits") return statements_.DrawVisit(number, rng);
    if (name_ == "transactions" && rng.Chance(2, 3))
      return statements_.DrawTransaction(number, rng);
    return statements_.Draw(number, rng);
  }

  static void Note(uint32_t client, const OpOutcome& outcome, Asked* asked) {
    asked->outcome = outcome.outcome;
    asked->step.client = client;
    asked->step.invoked = outcome.invoked;
    asked->step.completed = outcome.completed;
    if (outcome.outcome != Outcome::kOk) return;
    asked->step.at = outcome.commit;
    for (const v1::Row& row : outcome.rows.rows()) {
      if (asked->rows++ > 0) asked->step.seen.push_back(kNextStatement);
      for (const int64_t value : SeenIn(row)) asked->step.seen.push_back(value);
    }
  }

  // Returns what is wrong with a statement's answer and receipts, or nothing.
  std::string Judge(int64_t number, const Asked& asked) const {
    const size_t receipts = receipts_.count(number);
    if (receipts > 1) return absl::StrCat("took effect ", receipts, " times");
    if (asked.outcome == Outcome::kFail && receipts > 0) return "failed, but took effect";
    if (asked.outcome != Outcome::kOk) return "";
    const int64_t rows = 1 + std::ssize(asked.step.statement.earlier);
    if (asked.rows != rows) return absl::StrCat("returned ", asked.rows, " rows instead of ", rows);
    if (!asked.step.statement.write) return "";
    if (receipts == 0) return "was acknowledged, but had no effect";
    const bool same = receipts_.find(number)->second == OfLastStatement(asked.step.seen);
    return same ? "" : "returned another result than it stored";
  }

  const PhantomStatements statements_;
  const std::string name_;
  std::map<int64_t, Asked> asked_;  // by number; 0 is the final read of the graph
  std::multimap<int64_t, Seen> receipts_;
  bool graph_read_ = false;
  bool finished_ = false;
};

}  // namespace

std::unique_ptr<Workload> MakePhantomsWorkload(uint64_t first_id, absl::string_view name) {
  return std::make_unique<PhantomsWorkload>(first_id, name);
}

}  // namespace graphdb::sim
