#include "sim/workload/protocol.h"

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/model/batches.h"
#include "sim/workload/generators.h"
#include "sim/workload/protocol_bolt.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kMarksPerOperation = 100;

// A request of a transaction on the client API.
struct ApiStep {
  const char* name = "";
  bool fails = false;  // also in an open transaction
  int64_t mark = 0;
};

ApiStep DrawApiStep(const ProtocolPlace& place, bool read_only, Random& rng,
                    v1::ClientRequest* request) {
  const uint64_t dice = rng.Below(12);
  if (dice == 0) {
    request->mutable_rollback();
    return {"rollback"};
  }
  if (dice == 1) {
    request->mutable_query()->set_text("RETURN (");
    return {"syntax error", true};
  }
  if (dice == 2) {
    request->mutable_query()->set_text("UNWIND [2, 1, 0] AS i RETURN 2 / i");
    return {"failing read", true};
  }
  if (dice < 5) {
    AddGetNode(request->mutable_batch(), place.first_id);
    return {"read"};
  }
  const bool fails = rng.Chance(1, 4);
  if (dice < 8) {
    AddCreateNode(request->mutable_batch(), 0, place.label + "Mark", "mark", place.first_mark);
    if (fails) AddDelta(request->mutable_batch(), place.first_id + kLaterIdsFrom, "absent", 1);
  } else {
    request->mutable_query()->set_text(MarkingStatement(place.label, place.first_mark, fails));
  }
  return {fails ? "failing write" : "write", fails || read_only, place.first_mark};
}

std::vector<ApiStep> DrawApiScript(ProtocolPlace place, Random& rng, PlannedOp* op) {
  const bool read_only = rng.Chance(1, 8);
  const bool numbered = rng.Chance(2, 3);
  op->script.emplace_back().mutable_begin()->set_read_only(read_only);
  std::vector<ApiStep> steps = {{read_only ? "read-only begin" : "begin"}};
  const uint64_t commit_at = 2 + rng.Below(3);
  const uint64_t last = commit_at + rng.Below(2);
  for (uint64_t number = 1; number <= last; ++number, ++place.first_mark) {
    v1::ClientRequest& request = op->script.emplace_back();
    if (number == commit_at) request.mutable_commit();
    ApiStep& step = steps.emplace_back(
        number == commit_at ? ApiStep{"commit"} : DrawApiStep(place, read_only, rng, &request));
    if (numbered) request.mutable_transaction()->set_step(number);
    if (!numbered || request.has_rollback() || !rng.Chance(1, 12)) continue;
    // As if a request had been lost, or had come twice.
    request.mutable_transaction()->set_step(number > 1 && rng.Chance(1, 2) ? number - 1
                                                                           : number + 1);
    step = {"request out of order", true, step.mark};
  }
  return steps;
}

// Returns what is wrong, or nothing.
std::string JudgeApiScript(const std::vector<ApiStep>& steps, const PlannedOp& op,
                           const OpOutcome& outcome, Marks* marks, Clue* clue) {
  for (const ApiStep& step : steps) (*marks)[step.mark] = Outcome::kFail;
  std::string sent = steps[0].name;
  std::vector<int64_t> written;
  bool open = true;
  for (size_t i = 1; i < steps.size() && i <= outcome.answers.size(); ++i) {
    absl::StrAppend(&sent, ", ", steps[i].name);
    const bool valid = open && !steps[i].fails;
    const bool commits = valid && op.script[i].has_commit();
    for (const int64_t mark : written) {
      if (commits) marks->erase(mark);
    }
    if (i == outcome.answers.size()) break;
    const v1::ErrorInfo& error = outcome.answers[i].error();
    const bool blamed = error.reason() == v1::SEMANTIC || error.reason() == v1::SYNTAX ||
                        error.reason() == v1::READ_ONLY || error.reason() == v1::NO_SUCH_ELEMENT;
    if (error.code() != 0 && !blamed && error.reason() != v1::CONFLICT) {
      // The node may have turned the request away without looking at its transaction.
      for (const ApiStep& step : steps) marks->erase(step.mark);
      break;
    }
    if (blamed && valid) {
      *clue = WithValues("OK", error.message());
      return absl::StrCat(sent, ": the last was refused: ", error.message());
    }
    if (error.code() == 0 && !valid && !op.script[i].has_rollback()) {
      *clue = WithValues("an error", "OK");
      return sent + ": the last succeeded";
    }
    written.push_back(steps[i].mark);
    for (const int64_t mark : written) {
      if (commits) (*marks)[mark] = error.code() == 0 ? Outcome::kOk : Outcome::kFail;
    }
    open = valid && error.code() == 0 && !commits && !op.script[i].has_rollback();
  }
  return "";
}

class ProtocolWorkload final : public Workload {
 public:
  explicit ProtocolWorkload(uint64_t first_id)
      : place_{first_id, absl::StrCat("Protocol", first_id)} {}

  const char* name() const override { return "protocol"; }
  Verdict Check() override { return {violation_, false}; }

  std::vector<v1::BatchRequest> Setup() override {
    v1::BatchRequest batch;
    const uint64_t first = place_.first_id;
    AddCreateNode(&batch, first, place_.label, "tag", 0);
    AddCreateNode(&batch, first + 1, place_.label, "tag", 1);
    for (const int64_t tag : {1, 2}) AddCreateEdge(&batch, first, first + 1, place_.label, tag);
    return {batch};
  }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    ProtocolPlace place = place_;
    place.first_mark = UniqueValue(context.client, context.number, 0) * kMarksPerOperation;
    PlannedOp op;
    op.verbatim = true;
    if (rng.Chance(1, 2)) {
      scripts_[context.client] = DrawApiScript(place, rng, &op);
    } else {
      const auto trial = trials_.insert_or_assign(context.client, BoltTrial(place, rng)).first;
      op.dialogue = trial->second.dialogue();
    }
    return op;
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    Clue clue;
    const std::string wrong =
        op.script.empty() ? trials_.at(op.client).Judge(outcome.transcript, &marks_, &clue)
                          : JudgeApiScript(scripts_.at(op.client), op, outcome, &marks_, &clue);
    if (wrong.empty() || violation_) return;
    violation_ =
        Violation{"protocol", absl::StrCat(OpName(op.client, outcome.invoked), ": ", wrong), clue};
  }

  std::optional<PlannedOp> NextFinal() override {
    if (std::exchange(final_asked_, true)) return std::nullopt;
    PlannedOp op;
    op.query.set_text(absl::StrCat("MATCH (n:", place_.label, "Mark) RETURN n.mark"));
    return op;
  }

  void FinalDone(uint32_t, const OpOutcome& outcome) override {
    std::map<int64_t, int> stored;
    for (const v1::Row& row : outcome.rows.rows()) ++stored[row.values(0).int_value()];
    marks_.erase(0);  // of the requests that do not write
    for (const auto& [mark, known] : marks_) {
      const int due = known == Outcome::kOk ? 1 : 0;
      if (violation_ || stored[mark] == due) continue;
      violation_ = Mismatch("protocol",
                            absl::StrCat("the nodes with the mark ", mark, ", whose transaction ",
                                         due == 1 ? "committed" : "did not commit"),
                            due, stored[mark]);
    }
  }

 private:
  const ProtocolPlace place_;
  std::map<uint32_t, std::vector<ApiStep>> scripts_;  // the latest of each client
  std::map<uint32_t, BoltTrial> trials_;              // likewise
  Marks marks_;
  bool final_asked_ = false;
  MaybeViolation violation_;
};

}  // namespace

std::unique_ptr<Workload> MakeProtocolWorkload(uint64_t first_id) {
  return std::make_unique<ProtocolWorkload>(first_id);
}

}  // namespace graphdb::sim
