#include "sim/workload/turns.h"

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "sim/model/batches.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

constexpr size_t kTurnCounters = 4;
// Until then the cluster adds replicas, spreads its leaders and switches to its newest version.
constexpr Duration kTurnsBeginAfter = Duration::Milliseconds(2'500);
// A transaction that gets no turn gives up after half of its timeout of 2 s.
constexpr Duration kTurnAnsweredWithin = Duration::Milliseconds(950);
constexpr Duration kIdleClientPause = Duration::Milliseconds(250);
constexpr Duration kDesertedPause = Duration::Seconds(3);
constexpr uint32_t kTurnAttemptsMax = 8;
// Each of the three gateways learns from a conflict which statements are contended.
constexpr uint64_t kLearningConflicts = 6;
constexpr uint64_t kSilentPerConflictMin = 8;

using CounterValues = std::array<int64_t, kTurnCounters>;

struct CounterTransaction {
  CounterValues increments = {};
  bool silent = true;  // no result depends on a counter
  bool idles = false;
  uint32_t attempts = 0;
  bool repeats = false;  // after the last attempt
};

struct CounterCommit {
  Timestamp at;
  std::string name;
  CounterValues increments;
  v1::QueryRows seen;  // each row has a counter and its value before the transaction
};

class TurnsWorkload final : public Workload {
 public:
  TurnsWorkload(uint64_t first_id, bool calm)
      : first_(first_id), label_(absl::StrCat("Counter", first_id)), calm_(calm) {}

  const char* name() const override { return calm_ ? "turns" : "counters"; }
  bool never_wrong() const override { return true; }

  // The node after the counters is only read.
  std::vector<v1::BatchRequest> Setup() override {
    v1::BatchRequest batch;
    for (uint64_t i = 0; i < kTurnCounters; ++i) AddCreateNode(&batch, first_ + i, label_, "v", 0);
    AddCreateNode(&batch, first_ + kTurnCounters, "Customer");
    return {batch};
  }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    if (!begun_.has_value()) begun_ = context.now;
    PlannedOp op;
    op.write = !calm_ || context.now >= *begun_ + kTurnsBeginAfter;
    if (!op.write) {
      AddGetNode(&op.batch, first_);
      return op;
    }
    op.detail = transactions_.size();
    CounterTransaction& transaction = transactions_.emplace_back();
    // The alias tells the gateway which transaction a retry belongs to.
    std::vector<std::string> texts = {
        absl::StrCat(ById(kTurnCounters), "WITH n AS c", op.detail, " WHERE false RETURN 0")};
    DrawStatements(rng, &transaction, &texts);
    for (const std::string& text : texts) op.earlier.emplace_back().set_text(text);
    op.query = op.earlier.back();
    op.earlier.pop_back();
    transaction.idles = context.place == 0 && rng.Chance(1, 4);
    op.pause_before_commit = Duration();
    if (transaction.idles) {
      op.pause_before_commit = rng.Chance(1, 3) ? kDesertedPause : kIdleClientPause;
    }
    return op;
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    if (!op.write) return;
    CounterTransaction& transaction = transactions_[op.detail];
    const std::string op_name = OpName(op.client, outcome.invoked);
    if (outcome.outcome == Outcome::kOk) {
      commits_.push_back({outcome.commit, op_name, transaction.increments, outcome.rows});
    }
    if (outcome.outcome == Outcome::kInfo) Add(transaction.increments, &unknown_);
    const bool lost = outcome.outcome == Outcome::kFail && outcome.reason == v1::CONFLICT;
    ++transaction.attempts;
    transaction.repeats = lost && !transaction.idles && transaction.attempts < kTurnAttemptsMax;
    if (!calm_ || transaction.idles || violation_) return;
    silent_ += transaction.silent ? 1 : 0;
    silent_lost_ += transaction.silent && lost ? 1 : 0;
    const Duration took = outcome.completed - outcome.invoked;
    const bool goes_on = outcome.outcome == Outcome::kOk || transaction.repeats;
    if (goes_on && took <= kTurnAnsweredWithin) return;
    violation_ =
        Mismatch("starvation", absl::StrCat("in a run without faults, the transaction ", op_name),
                 absl::StrCat("a commit within ", kTurnAttemptsMax, " attempts of at most ",
                              DurationText(kTurnAnsweredWithin)),
                 absl::StrCat(v1::ErrorReason_Name(outcome.reason), " after ", DurationText(took),
                              " in attempt ", transaction.attempts));
  }

  std::optional<PlannedOp> FollowUp(const PlannedOp& op) override {
    if (!op.write || !transactions_[op.detail].repeats) return std::nullopt;
    return op;
  }

  std::optional<PlannedOp> NextFinal() override {
    if (std::exchange(final_asked_, true)) return std::nullopt;
    PlannedOp op;
    op.query.set_text(absl::StrCat("MATCH (n:", label_, ") ", Returned(0)));
    return op;
  }

  void FinalDone(uint32_t client, const OpOutcome& outcome) override {
    commits_.push_back({kMaxTimestamp, "the final read", {}, outcome.rows});
  }

  Verdict Check() override {
    if (MaybeViolation wrong = CheckValues()) return {std::move(wrong), false};
    const uint64_t allowed = kLearningConflicts + silent_ / kSilentPerConflictMin;
    if (violation_ || silent_lost_ <= allowed) return {violation_, false};
    return {Mismatch("starvation",
                     absl::StrCat("the conflicts of ", silent_, " transactions without results"),
                     AtMost(allowed), silent_lost_),
            false};
  }

 private:
  static void Add(const CounterValues& increments, CounterValues* values) {
    for (size_t i = 0; i < kTurnCounters; ++i) (*values)[i] += increments[i];
  }

  std::string ById(uint64_t node) const {
    return absl::StrCat("MATCH (n) WHERE id(n) = ", first_ + node, " ");
  }
  std::string Returned(int own_increments) const {
    return absl::StrCat("RETURN id(n) - ", first_, ", n.v - ", own_increments);
  }

  void DrawStatements(Random& rng, CounterTransaction* transaction,
                      std::vector<std::string>* texts) const {
    constexpr char kIncrement[] = "SET n.v = n.v + 1 ";
    const std::string all = absl::StrCat("MATCH (n:", label_, ") ");
    if (rng.Chance(1, 10)) {
      transaction->increments.fill(1);
      return texts->push_back(all + kIncrement);
    }
    const bool reads_first = rng.Chance(1, 4);
    const bool returns = rng.Chance(1, 4);
    transaction->silent = !reads_first && !returns;
    if (reads_first) {
      texts->push_back((rng.Chance(1, 3) ? all : ById(rng.Below(kTurnCounters))) + Returned(0));
    }
    for (int64_t left = rng.Between(1, 3); left > 0; --left) {
      const uint64_t counter = rng.Below(kTurnCounters);
      const auto own = static_cast<int>(++transaction->increments[counter]);
      texts->push_back(absl::StrCat(ById(counter), kIncrement, returns ? Returned(own) : ""));
    }
  }

  MaybeViolation CheckValues() {
    std::stable_sort(commits_.begin(), commits_.end(),
                     [](const CounterCommit& a, const CounterCommit& b) { return a.at < b.at; });
    CounterValues values = {};
    for (const CounterCommit& commit : commits_) {
      for (const v1::Row& row : commit.seen.rows()) {
        const auto counter = static_cast<size_t>(row.values(0).int_value());
        const int64_t seen = row.values(1).int_value();
        const int64_t least = values.at(counter);
        if (least <= seen && seen <= least + unknown_[counter]) continue;
        return Mismatch("counters", absl::StrCat("counter ", counter, " as seen by ", commit.name),
                        absl::StrCat("the ", least, " earlier increments, and at most ",
                                     unknown_[counter], " with an unknown outcome"),
                        seen);
      }
      Add(commit.increments, &values);
    }
    return std::nullopt;
  }

  const uint64_t first_;
  const std::string label_;
  const bool calm_;
  std::optional<Duration> begun_;
  std::vector<CounterTransaction> transactions_;  // by PlannedOp::detail
  std::vector<CounterCommit> commits_;
  CounterValues unknown_ = {};
  uint64_t silent_ = 0;  // attempts
  uint64_t silent_lost_ = 0;
  bool final_asked_ = false;
  MaybeViolation violation_;
};

}  // namespace

std::unique_ptr<Workload> MakeTurnsWorkload(uint64_t first_id, bool calm) {
  return std::make_unique<TurnsWorkload>(first_id, calm);
}

}  // namespace graphdb::sim
