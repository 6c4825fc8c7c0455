#include "sim/trial/second_effect.h"

#include <algorithm>
#include <cmath>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/trial/experiment.h"
#include "sim/trial/value_leaves.h"

namespace graphdb::sim::trial {
namespace {

// The values of one property before and after a transaction.
struct ValueStep {
  graph::Value from;
  graph::Value to;
};

bool Near(double a, double b) { return std::isfinite(a) && std::abs(a - b) <= 1e-6 * std::abs(a); }

bool Grows(const ValueStep& step) {
  if (step.to.is_list())
    return step.from.is_null() ||
           (step.from.is_list() && step.from.list().size() < step.to.list().size());
  return step.to.is_string() &&
         (step.from.is_null() ||
          (step.from.is_string() && step.to.string().starts_with(step.from.string())));
}

// Whether both add the same amount, multiply by the same factor, append or negate.
bool AreLikeSteps(const ValueStep& one, const ValueStep& other) {
  if (one.from == one.to) return false;
  return Near(AmountOf(one.to) - AmountOf(one.from), AmountOf(other.to) - AmountOf(other.from)) ||
         Near(AmountOf(one.to) / AmountOf(one.from), AmountOf(other.to) / AmountOf(other.from)) ||
         (Grows(one) && Grows(other)) || (one.to.is_boolean() && other.to.is_boolean());
}

std::string PropertyEffect(const std::string& sort, const std::string& key) {
  return absl::StrCat("changes ", sort, ".", key);
}

class Comparison {
 public:
  Comparison(const Observed& first, const Observed& retry, ModelGraph& before_retry)
      : first_(first), retry_(retry), model_(before_retry), as_sent_(RunWith(model_, *retry.sent)) {
    AddEffects(first.changes, &of_first_);
  }

  Effects Run() {
    constexpr int64_t kExaminedPerEffect = 3;
    Tally net_created;  // by sort
    Tally examined;
    for (const auto& [ref, change] : retry_.changes) {
      const std::string sort = SortOf(ref, change);
      const bool met_before = first_.changes.contains(ref);
      if (!change.before) {
        ++net_created[sort];
      } else if (!change.after && met_before && !first_.changes.at(ref).before) {
        --net_created[sort];
      } else if (!change.after) {
        Note("deletes " + sort, of_first_.contains("deletes " + sort) || met_before);
      } else if (change.before->labels != change.after->labels) {
        Note("relabels " + sort, met_before || TakesAnother("relabels " + sort));
      }
      for (const std::string& key : ChangedProperties(change)) {
        const std::string effect = PropertyEffect(sort, key);
        if (examined[effect]++ >= kExaminedPerEffect) continue;
        const Evidence evidence =
            !met_before && TakesAnother(effect) ? Evidence::kStrong : OfProperty(ref, change, key);
        if (evidence != Evidence::kNone) Note(effect, evidence == Evidence::kStrong);
      }
    }
    for (const auto& [sort, count] : net_created) {
      if (count == 0) continue;
      Note((count > 0 ? "creates " : "deletes ") + sort,
           of_first_.contains("creates " + sort) || of_first_.contains("deletes " + sort));
    }
    return found_;
  }

 private:
  void Note(const std::string& effect, bool is_strong) {
    found_[effect] = std::max(found_[effect], is_strong ? Evidence::kStrong : Evidence::kWeak);
  }

  // Of an element that only the retry has changed, as when a worker takes a second job.
  bool TakesAnother(const std::string& effect) const {
    return of_first_.contains(effect) && first_.kind == retry_.kind;
  }

  Evidence OfProperty(ElementRef ref, const ElementChange& change, const std::string& key) {
    if (!as_sent_.ok()) return Evidence::kWeak;
    if (IsLockVersion(model_, *retry_.sent, ref, change, key)) return Evidence::kNone;
    const ElementChange earlier =
        first_.changes.contains(ref) ? first_.changes.at(ref) : ElementChange();
    const ValueStep one{PropertyOf(earlier.before, key), PropertyOf(earlier.after, key)};
    const ValueStep two{PropertyOf(change.before, key), PropertyOf(change.after, key)};
    std::set<std::string> written;
    for (const graph::Value& old : {one.from, two.from, two.to}) {
      const auto value = WrittenValue(RunWith(model_, *retry_.sent, {{ref, key, old}}), ref, key);
      if (value.has_value() && !value->is_null()) written.insert(value->ToString());
    }
    if (written.size() > 1) return Evidence::kStrong;
    if (first_.arguments == retry_.arguments || IsPresentTime(two.to, retry_.sent->unix_ms) ||
        !WasRead({ref, key, two.to})) {
      return Evidence::kNone;
    }
    // The application may have computed the value.
    if (AreLikeSteps(one, two)) return Evidence::kStrong;
    return two.to.is_number() || two.to.is_list() ? Evidence::kWeak : Evidence::kNone;
  }

  // Whether the application saw the property again before it sent the retry's last statement.
  bool WasRead(const Setting& other_value) {
    constexpr ptrdiff_t kLookBack = 8;
    for (const Observed* one = &retry_; one > &first_ && &retry_ - one <= kLookBack; --one) {
      const size_t statements = one->sent->statements.size() - (one == &retry_ ? 1 : 0);
      if (RowsDiffer(RunWith(model_, *one->sent), RunWith(model_, *one->sent, {other_value}),
                     statements))
        return true;
    }
    return false;
  }

  const Observed& first_;
  const Observed& retry_;
  ModelGraph& model_;
  const Experiment as_sent_;
  Tally of_first_;
  Effects found_;
};

}  // namespace

void AddEffects(const Changes& changes, Tally* tally) {
  for (const auto& [ref, change] : changes) {
    const std::string sort = SortOf(ref, change);
    if (!change.before || !change.after) {
      ++(*tally)[(change.after ? "creates " : "deletes ") + sort];
    } else if (change.before->labels != change.after->labels) {
      ++(*tally)["relabels " + sort];
    }
    for (const std::string& key : ChangedProperties(change)) ++(*tally)[PropertyEffect(sort, key)];
  }
}

Effects SecondEffects(const Observed& first, const Observed& retry,
                      const std::vector<std::string>& ignored_properties, StoredHistory& history) {
  Effects effects = Comparison(first, retry, history.Before(retry.sent->ts)).Run();
  for (const std::string& key : ignored_properties) {
    std::erase_if(effects, [&key](const auto& one) { return one.first.ends_with("." + key); });
  }
  return effects;
}

std::string EffectsText(const Effects& effects) {
  return OneLine(
      absl::StrJoin(effects, ", ", [](std::string* out, const auto& one) { *out += one.first; }));
}

std::set<std::string> PropertiesOf(const Effects& effects) {
  std::set<std::string> keys;
  for (const auto& [effect, evidence] : effects) {
    if (!effect.starts_with("changes ")) continue;
    keys.insert(effect.substr(std::min(effect.find(")."), effect.find("].")) + 2));
  }
  return keys;
}

// A counter can be written in the same way, so the name of the property or of the parameter counts.
bool IsLockVersion(ModelGraph& model, const ClientTransaction& sent, ElementRef ref,
                   const ElementChange& change, const std::string& key) {
  constexpr absl::string_view kWords[] = {"version", "ver",     "revision", "rev",
                                          "lock",    "optlock", "etag"};
  const auto is_version = [&kWords](const std::string& name) {
    return absl::c_any_of(kWords, [&name](absl::string_view word) { return HasWord(name, word); });
  };
  const double old = AmountOf(PropertyOf(change.before, key));
  if (!(AmountOf(PropertyOf(change.after, key)) > old)) return false;
  bool is_named = is_version(key);
  for (const ClientStatement& statement : sent.statements) {
    for (const auto& [path, leaf] : LeavesOf(statement.query.parameters())) {
      is_named |= AmountOf(leaf.value) == old && is_version(leaf.name);
    }
  }
  if (!is_named) return false;
  const graph::Value other = graph::Value::Integer(int64_t{1} << 52);
  const Experiment refused = RunWith(model, sent, {{ref, key, other}});
  return !refused.ok() || !refused->changes.contains(ref);
}

}  // namespace graphdb::sim::trial
