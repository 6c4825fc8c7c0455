#include "sim/trial/unknown_outcome.h"

#include <map>
#include <memory>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/graph/index_key.h"
#include "sim/trial/experiment.h"
#include "sim/trial/remedies.h"
#include "sim/trial/second_effect.h"

namespace graphdb::sim::trial {
namespace {

struct Repeatability {
  bool is_safe = false;
  std::string verdict;  // follows "repeating it"
  std::string details = {};
  std::set<std::string> properties = {};  // that it changes again
};

// By adding, appending or negating.
bool MayBeComputed(const graph::Value& from, const graph::Value& to) {
  if (to.is_string()) {
    return from.is_string() && !from.string().empty() && to.string().starts_with(from.string());
  }
  return to.is_number() || to.is_list() || to.is_boolean();
}

// Runs a committed transaction a second time, a moment after the first.
class Repetition {
 public:
  Repetition(const Observed& first, const Circumstances& given, StoredHistory& history)
      : first_(first), given_(given), history_(history) {}

  Repeatability Judge() {
    constexpr int64_t kPauseMs = 1'000;
    if (first_.changes.empty()) return {true, "is safe, because it changed nothing"};
    const std::optional<std::string> computed = FindComputedValue();
    const Experiment before = RunWith(history_.Before(first_.sent->ts), *first_.sent);
    const auto sent = std::make_shared<ClientTransaction>(*first_.sent);
    sent->ts = first_.sent->ts.Next();
    sent->unix_ms += kPauseMs;
    sent->fault.reset();
    const Experiment again = RunWith(history_.At(first_.sent->ts), *sent);
    if (!again.ok()) {
      return {
          false, "could not be judged",
          absl::StrCat("  its repetition failed with: ", OneLine(again.status().message()), "\n")};
    }
    Observed second = first_;
    second.sent = sent;
    second.changes = again->changes;
    if (const std::optional<std::string> name = FindViolatedConstraint(second.changes)) {
      return {false, absl::StrCat("violates the constraint `", OneLine(*name),
                                  "`, which the application would have to take as success")};
    }
    const Effects effects = SecondEffects(first_, second, given_.ignored_properties, history_);
    const std::string details =
        second.Describe("its repetition by the simulator", /*with_statements=*/false);
    if (!effects.empty()) {
      const char* const unless =
          ReadsOtherwise(before, again) ? " unless its reads prevent it" : "";
      return {false, absl::StrCat("is not safe", unless, ": it ", EffectsText(effects)), details,
              PropertiesOf(effects)};
    }
    if (computed.has_value()) {
      return {false,
              absl::StrCat("is not safe if it computes `", OneLine(*computed),
                           "` from the value that it reads"),
              details,
              {*computed}};
    }
    return {true, "with the same parameters is safe", details};
  }

 private:
  // The model enforces no constraint.
  std::optional<std::string> FindViolatedConstraint(const Changes& again) {
    for (const graph::IndexDefinition& constraint : history_.At(first_.sent->ts).definitions()) {
      if (!constraint.unique) continue;
      Changes both = again;
      both.insert(first_.changes.begin(), first_.changes.end());
      std::set<std::string> values;
      for (const auto& [ref, change] : both) {
        if (!change.after || ref.relationship != constraint.relationships) continue;
        if (!constraint.label.empty() && !change.after->HasLabel(constraint.label)) continue;
        const auto value = graph::ExactKeyOf(change.after->properties, constraint.properties);
        if (value.has_value() && !values.insert(*value).second) return constraint.name;
      }
    }
    return std::nullopt;
  }

  // Whether a statement before the last write only reads, and sees what the first run has done.
  bool ReadsOtherwise(const Experiment& before, const Experiment& again) const {
    size_t place = 0;  // among the statements that the model runs
    bool differs = false;
    for (const ClientStatement& statement : first_.sent->statements) {
      if (statement.effect == ClientStatement::Effect::kUnseen) continue;
      if (statement.writes() && differs) return true;
      differs |= !statement.writes() && before.ok() && again.ok() &&
                 before->rows[place].SerializeAsString() != again->rows[place].SerializeAsString();
      ++place;
    }
    return false;
  }

  // A property that it reads and then overwrites. The application's own repetition would
  // read the new value, and might send another parameter.
  std::optional<std::string> FindComputedValue() {
    constexpr int kExaminedMax = 16;
    const ClientTransaction& sent = *first_.sent;
    ModelGraph& model = history_.Before(sent.ts);
    const Experiment seen = RunWith(model, sent);
    int examined = 0;
    for (const auto& [ref, change] : first_.changes) {
      for (const std::string& key : ChangedProperties(change)) {
        const graph::Value value = PropertyOf(change.after, key);
        if (!MayBeComputed(PropertyOf(change.before, key), value) ||
            IsPresentTime(value, sent.unix_ms) ||
            absl::c_linear_search(given_.ignored_properties, key)) {
          continue;
        }
        if (++examined > kExaminedMax) return std::nullopt;
        if (ReadsOtherwise(seen, RunWith(model, sent, {{ref, key, value}})) &&
            !IsLockVersion(model, sent, ref, change, key)) {
          return key;
        }
      }
    }
    return std::nullopt;
  }

  const Observed& first_;
  const Circumstances& given_;
  StoredHistory& history_;
};

struct FurtherWrites {
  size_t count = 0;
  const Observed* first = nullptr;
  bool are_related = false;  // the first follows at once, and works on the same elements
};

bool BuildsOn(const Observed& later, const Observed& earlier) {
  return later.kind != earlier.kind && absl::c_any_of(later.changes, [&](const auto& one) {
           return earlier.changes.contains(one.first) ||
                  earlier.changes.contains({false, one.second.start.value()}) ||
                  earlier.changes.contains({false, one.second.end.value()});
         });
}

// The writes after `usual` in the reference that the run has left out. The clean-up of a test only
// deletes, or else is made by the run too, like the writes of the next test.
FurtherWrites FindFurtherWrites(const Observed& usual, const ObservedRun& reference,
                                const ObservedRun& run) {
  std::map<std::string, int64_t> missing;  // by kind
  for (const Observed* const one : CommitsOf(reference)) ++missing[one->kind];
  for (const Observed& one : run) {
    if (!one.changes.empty() || (one.sent->fault && !one.committed())) --missing[one.kind];
  }
  FurtherWrites further;
  bool has_read = false;
  for (const Observed* one = &usual + 1; one != reference.data() + reference.size(); ++one) {
    has_read |= !one->sent->writes();
    if (one->changes.empty()) continue;
    const auto deletes = [](const auto& change) { return !change.second.after; };
    if (missing[one->kind]-- <= 0 || one->sent->paused || absl::c_all_of(one->changes, deletes)) {
      break;
    }
    if (further.count++ > 0) continue;
    further.first = one;
    further.are_related = !has_read && BuildsOn(*one, usual);
  }
  return further;
}

}  // namespace

Finding JudgeUnknownOutcome(const ObservedRun& run, const Observed& hit, const Circumstances& given,
                            StoredHistory& history) {
  const Observed* const usual = CounterpartOf(hit, run, *given.reference);
  // If the request was lost, only the reference shows what a commit would have done.
  Repeatability repeated{false, "could not be judged"};
  if (hit.committed()) {
    repeated = Repetition(hit, given, history).Judge();
  } else if (usual != nullptr) {
    repeated = Repetition(*usual, given, *given.reference_history).Judge();
  }
  const FurtherWrites further =
      usual != nullptr ? FindFurtherWrites(*usual, *given.reference, run) : FurtherWrites();
  Finding finding{
      false, "unknown-outcome",
      " after a commit whose outcome it could not know; repeating it " + repeated.verdict,
      hit.Describe("the transaction") + repeated.details,
      repeated.is_safe ? RepeatRemedy(*hit.sent)
                       : "None is needed if the application never repeats the operation.\n    " +
                             KeyRemedy(*hit.sent, repeated.properties)};
  finding.may_be_right = true;
  finding.is_note = repeated.is_safe && !further.are_related;
  if (further.count == 0) return finding;
  absl::StrAppend(&finding.title, "; the run without faults continued with ", further.count,
                  further.count == 1 ? " further write" : " further writes");
  finding.details += further.first->Describe("the next write of the run without faults");
  const std::string whole = WholeOperationRemedy(*hit.sent);
  finding.remedy = repeated.is_safe ? whole : whole + "\n    " + finding.remedy;
  return finding;
}

}  // namespace graphdb::sim::trial
