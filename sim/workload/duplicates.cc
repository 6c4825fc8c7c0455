#include "sim/workload/duplicates.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace graphdb::sim {
namespace {

// Values come into use one after another, so that an unknown outcome spoils only a few requests.
constexpr uint64_t kRequestsPerValue = 6;
constexpr uint64_t kValuesAtOnce = 2;

enum class Use : uint8_t {
  kConstrain,
  kTake,
  kFree,
  kVisit,
  kVisitTwice,   // two of its own elements have a value that nobody else uses
  kVisitInTurn,  // likewise, but one after the other
};

// #L is the label and the type, #O the label of the client's visitors, and #V the value.
struct UseTexts {
  const char* constrain;
  const char* take;
  const char* free;
  const char* visit;
  const char* change;  // the value of the visitors
};
constexpr UseTexts kNodeUses = {
    "CREATE CONSTRAINT #LNodes IF NOT EXISTS FOR (e:#L) REQUIRE e.value IS UNIQUE",
    "CREATE (:#L {value: #V})", "MATCH (n:#L {value: #V}) DELETE n", "CREATE (:#O:#L {value: #V})",
    "MATCH (e:#O) SET e.value = #V"};
constexpr UseTexts kRelationshipUses = {
    "CREATE CONSTRAINT #LRelationships IF NOT EXISTS FOR ()-[e:#L]-() REQUIRE e.value IS UNIQUE",
    "CREATE (n:#LEnd)-[:#L {value: #V}]->(n)",
    "MATCH (n:#LEnd)-[:#L {value: #V}]->() DETACH DELETE n", "CREATE (n:#O)-[:#L {value: #V}]->(n)",
    "MATCH (:#O)-[e]->() SET e.value = #V"};

struct ValueUse {
  bool committed() const { return outcome == Outcome::kOk; }
  bool may_have_committed() const { return outcome != Outcome::kFail; }

  Use use = Use::kConstrain;
  bool of_relationships = false;
  int64_t value = 0;
  uint32_t client = 0;
  Outcome outcome = Outcome::kInfo;
  bool refused = false;  // as a violation
  Duration invoked = {};
  Duration completed = {};
  Timestamp commit = {};
};

class DuplicatesWorkload final : public Workload {
 public:
  DuplicatesWorkload(uint64_t first_id, bool checks_statements)
      : label_(absl::StrCat("Sole", first_id)), checks_statements_(checks_statements) {}

  const char* name() const override { return "duplicates"; }
  bool never_wrong() const override { return true; }
  std::vector<v1::BatchRequest> Setup() override { return {}; }
  std::optional<PlannedOp> NextFinal() override { return std::nullopt; }
  void FinalDone(uint32_t, const OpOutcome&) override {}

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    constexpr Use kUses[] = {Use::kTake,  Use::kTake,  Use::kFree,       Use::kVisit,
                             Use::kVisit, Use::kVisit, Use::kVisitTwice, Use::kVisitInTurn};
    ValueUse one{kUses[rng.Below(std::size(kUses))], rng.Chance(1, 3)};
    if (!constrained_[one.of_relationships]) one.use = Use::kConstrain;
    one.client = context.client;
    one.invoked = context.now;
    one.value = static_cast<int64_t>(context.number / kRequestsPerValue + rng.Below(kValuesAtOnce));
    if (one.use > Use::kVisit) one.value = OwnValue(one);
    PlannedOp op;
    op.write = true;
    op.verbatim = one.use == Use::kConstrain;
    op.detail = uses_.size();
    for (const std::string& text : TextsOf(one, rng)) op.earlier.emplace_back().set_text(text);
    op.query = op.earlier.back();
    op.earlier.pop_back();
    uses_.push_back(one);
    return op;
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    ValueUse& one = uses_[op.detail];
    one.outcome = outcome.outcome;
    one.refused = outcome.outcome == Outcome::kFail && outcome.reason == v1::CONSTRAINT;
    one.invoked = outcome.invoked;
    one.completed = outcome.completed;
    one.commit = outcome.commit;
    if (one.use == Use::kConstrain && one.committed()) constrained_[one.of_relationships] = true;
  }

  Verdict Check() override {
    for (const ValueUse& one : uses_) {
      const char* const wrong = Judge(one);
      if (wrong == nullptr) continue;
      return {
          Violation{"duplicates",
                    absl::StrCat(OpName(one.client, one.invoked), " ", wrong, " (value ", one.value,
                                 " of a ", one.of_relationships ? "relationship" : "node", ")")}};
    }
    return {};
  }

 private:
  // No element keeps a negative value.
  static int64_t OwnValue(const ValueUse& one) { return -2 - 2 * int64_t{one.client}; }

  std::vector<std::string> TextsOf(const ValueUse& one, Random& rng) const {
    const UseTexts& texts = one.of_relationships ? kRelationshipUses : kNodeUses;
    const auto fill = [&](const char* text, int64_t value) {
      return absl::StrReplaceAll(text, {{"#L", label_},
                                        {"#O", absl::StrCat(label_, "C", one.client)},
                                        {"#V", absl::StrCat(value)}});
    };
    const std::string visit = fill(texts.visit, one.value);
    const std::string leave = fill("MATCH (n:#O) DETACH DELETE n", 0);
    switch (one.use) {
      case Use::kConstrain:
        return {fill(texts.constrain, 0)};
      case Use::kTake:
        return {fill(texts.take, one.value)};
      case Use::kFree:
        return {fill(texts.free, one.value)};
      case Use::kVisit:
        if (rng.Chance(2, 3)) return {visit, leave};
        return {fill(texts.visit, OwnValue(one)), fill(texts.change, one.value), leave};
      case Use::kVisitTwice:
        return {visit, visit, leave};
      case Use::kVisitInTurn:
        return {visit, fill(texts.change, one.value + 1), visit, leave};
    }
    return {};
  }

  template <typename Predicate>
  bool Any(Use use, const ValueUse& like, Predicate predicate) const {
    return absl::c_any_of(uses_, [&](const ValueUse& other) {
      return &other != &like && other.use == use && other.value == like.value &&
             other.of_relationships == like.of_relationships && predicate(other);
    });
  }

  bool WasHeldAtCommit(const ValueUse& one) const {
    return Any(Use::kTake, one, [&](const ValueUse& take) {
      const auto may_lie_between = [&](const ValueUse& release) {
        return release.committed() ? take.commit <= release.commit && release.commit <= one.commit
                                   : release.may_have_committed();
      };
      return take.committed() && take.commit < one.commit && !Any(Use::kFree, one, may_lie_between);
    });
  }

  bool MayHaveBeenHeld(const ValueUse& one) const {
    return Any(Use::kTake, one, [&](const ValueUse& take) {
      const auto has_freed = [&](const ValueUse& release) {
        return release.committed() && take.commit < release.commit &&
               release.completed < one.invoked;
      };
      return take.may_have_committed() && take.invoked <= one.completed &&
             !(take.committed() && Any(Use::kFree, one, has_freed));
    });
  }

  // Null if nothing is wrong.
  const char* Judge(const ValueUse& one) const {
    if (one.use == Use::kConstrain) return nullptr;
    const bool is_checked = one.use == Use::kTake || (one.use != Use::kFree && checks_statements_);
    if (one.refused) {
      if (!is_checked) return "was refused, although its commit leaves no duplicate";
      const bool is_true = one.use == Use::kVisitTwice || MayHaveBeenHeld(one);
      return is_true ? nullptr : "was refused, although no other element had the value";
    }
    if (!one.committed() || !is_checked) return nullptr;
    if (one.use == Use::kVisitTwice) return "committed, although it had made a duplicate";
    return WasHeldAtCommit(one) ? "committed, although another element had the value" : nullptr;
  }

  const std::string label_;
  const bool checks_statements_;
  bool constrained_[2] = {false, false};  // nodes, and relationships
  std::vector<ValueUse> uses_;            // by PlannedOp::detail
};

}  // namespace

std::unique_ptr<Workload> MakeDuplicatesWorkload(uint64_t first_id, bool checks_statements) {
  return std::make_unique<DuplicatesWorkload>(first_id, checks_statements);
}

}  // namespace graphdb::sim
