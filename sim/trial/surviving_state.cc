#include "sim/trial/surviving_state.h"

#include <cmath>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "sim/rehearse/statement_text.h"
#include "sim/rehearse/value_text.h"
#include "sim/trial/experiment.h"
#include "sim/trial/remedies.h"
#include "sim/trial/value_leaves.h"

namespace graphdb::sim::trial {
namespace {

constexpr int kLaterTransactionsMax = 8;
constexpr int kExperimentsMax = 8;
constexpr double kFailedAttemptsMax = 4;
constexpr size_t kShownValueBytes = 60;

// The application may have read something else between the two attempts.
bool MayHaveLearned(const Observed& hit, const Observed& retry) {
  if (&retry < &hit) return true;
  const absl::Span<const Observed> since(&hit, static_cast<size_t>(&retry - &hit));
  return absl::c_any_of(since, [](const Observed& one) { return !one.changes.empty(); }) &&
         absl::c_any_of(since.subspan(1), [](const Observed& one) { return !one.sent->writes(); });
}

// The properties in which the transaction has stored the value.
std::set<std::string> PropertiesWith(const Observed& write, const Leaf& leaf) {
  std::set<std::string> keys;
  for (const auto& [ref, change] : write.changes) {
    for (const auto& [key, value] : change.after.value_or(graph::Node()).properties) {
      const bool holds = leaf.is_size
                             ? value.is_list() && std::ssize(value.list()) == leaf.value.integer()
                             : value == leaf.value;
      if (holds && value != PropertyOf(change.before, key)) keys.insert(key);
    }
  }
  return keys;
}

// The numbers that a transaction has sent, read or replaced.
std::set<double> AmountsOf(const Observed& one) {
  std::set<double> amounts = {0};
  const auto add = [&amounts](const graph::Value& value) {
    if (std::isfinite(AmountOf(value))) amounts.insert(AmountOf(value));
  };
  for (const ClientStatement& statement : one.sent->statements) {
    for (const auto& [path, leaf] : LeavesOf(statement.query.parameters())) add(leaf.value);
    for (const auto& [path, leaf] : LeavesOf(statement.answer.value_or(v1::QueryRows()))) {
      add(leaf.value);
    }
  }
  for (const auto& [ref, change] : one.changes) {
    for (const std::string& key : ChangedProperties(change)) add(PropertyOf(change.before, key));
  }
  return amounts;
}

// Whether each attempt has added or appended the same again, or the first has used up a list. A
// number that rises by 1 may just count the attempts.
bool Accumulates(const Leaf& usual, const Leaf& now, const std::set<double>& amounts) {
  if (usual.value.is_string() && now.value.is_string()) {
    const std::string& before = usual.value.string();
    return now.value.string().starts_with(before) &&
           before.ends_with(now.value.string().substr(before.size()));
  }
  if (!usual.value.is_number() || !now.value.is_number()) return false;
  if (now.is_size) return true;
  const double step = std::abs(AmountOf(now.value) - AmountOf(usual.value));
  const auto is_unit = [step](double unit) {
    const double times = std::round(step / unit);
    return unit != 1 && times >= 1 && times <= kFailedAttemptsMax &&
           std::abs(step - times * unit) <= 1e-6 * step;
  };
  return absl::c_any_of(amounts, [&](double amount) {
    return is_unit(std::abs(amount)) || is_unit(std::abs(AmountOf(usual.value) - amount));
  });
}

class StateSearch {
 public:
  StateSearch(const Observed& hit, const Observed& retry, const Circumstances& given,
              StoredHistory& history)
      : hit_(hit), retry_(retry), given_(given), history_(history) {}

  // `usual` is the failed attempt if `now` is the retry, and otherwise belongs to the reference.
  // Returns whether the search can go on, because nothing was found and the answers were the same.
  bool Compare(const Observed& usual, const Observed& now) {
    const std::vector<ClientStatement>& before = usual.sent->statements;
    const std::vector<ClientStatement>& after = now.sent->statements;
    for (size_t i = 0; i < std::min(before.size(), after.size()); ++i) {
      if (rehearse::ShapeOf(before[i].query.text()) != rehearse::ShapeOf(after[i].query.text())) {
        return false;
      }
      CompareParameters(usual, now, i);
      if (found_.has_value() || !HaveSameAnswer(before[i], after[i])) return false;
    }
    return before.size() == after.size();
  }

  const std::optional<Finding>& found() const { return found_; }

 private:
  // Apart from generated values, which it notes because a later parameter may be one of them.
  bool HaveSameAnswer(const ClientStatement& usual, const ClientStatement& now) {
    if (!usual.answer.has_value() || !now.answer.has_value()) return false;
    const Leaves before = LeavesOf(*usual.answer);
    const Leaves after = LeavesOf(*now.answer);
    return absl::c_equal(before, after, [this](const auto& one, const auto& other) {
      const graph::Value& value = other.second.value;
      if (one.first != other.first) return false;
      if (one.second.value == value) return true;
      generated_.insert(value.is_string() ? value.string() : value.ToString());
      return other.second.LooksGenerated(retry_.sent->unix_ms);
    });
  }

  void CompareParameters(const Observed& usual, const Observed& now, size_t place) {
    const Leaves before = LeavesOf(usual.sent->statements[place].query.parameters());
    const v1::QueryRequest& query = now.sent->statements[place].query;
    const Leaves after = LeavesOf(query.parameters());
    for (const auto& [path, leaf] : after) {
      const auto old = before.find(path);
      if (old == before.end() || !IsUnexplained(old->second, leaf, query)) continue;
      const std::set<std::string> properties = PropertiesWith(now, leaf);
      const auto is_ignored = [&, name = leaf.name](const std::string& key) {
        return key == name || properties.contains(key);
      };
      if (absl::c_any_of(given_.ignored_properties, is_ignored)) continue;
      if (++experiments_ > kExperimentsMax) return;
      const bool is_retry = &now == &retry_;
      const bool accumulates = Accumulates(old->second, leaf, AmountsOf(usual));
      if ((!is_retry && !accumulates) || !Matters(usual, now, place, leaf.root)) continue;
      const auto shown = [](const Leaf& one) {
        return OneLine(one.value.ToString(), kShownValueBytes);
      };
      found_ = {is_retry && accumulates, "surviving-state",
                absl::StrCat("after a retry, ", OneLine(path, kTitleBytes), " is ", shown(leaf),
                             " instead of ", shown(old->second), ", although the reads were equal"),
                hit_.Describe("the transaction") + retry_.Describe("its retry") +
                    (is_retry ? "" : now.Describe("a later transaction")),
                StateRemedy(*hit_.sent, properties)};
      found_->needs_confirmation = true;
      return;
    }
  }

  // The reference has the first value too, so that is not random, and it never has the second.
  bool IsUnexplained(const Leaf& usual, const Leaf& now, const v1::QueryRequest& query) {
    const graph::Value& value = now.value;
    if (usual.value == value || now.LooksGenerated(retry_.sent->unix_ms) ||
        generated_.contains(value.is_string() ? value.string() : value.ToString())) {
      return false;
    }
    const std::set<std::string>& known = ReferenceValues(query);
    return known.contains(FieldAndValue(usual)) && !known.contains(FieldAndValue(now));
  }

  static std::string FieldAndValue(const Leaf& leaf) {
    return absl::StrCat(leaf.field, "=", leaf.value.ToString());
  }

  // The parameters of the reference's statements that have the same shape.
  const std::set<std::string>& ReferenceValues(const v1::QueryRequest& query) {
    const std::string shape = rehearse::ShapeOf(query.text());
    const auto [entry, is_new] = reference_values_.try_emplace(shape);
    if (!is_new) return entry->second;
    for (const Observed& one : *given_.reference) {
      for (const ClientStatement& statement : one.sent->statements) {
        if (rehearse::ShapeOf(statement.query.text()) != shape) continue;
        for (const auto& [path, leaf] : LeavesOf(statement.query.parameters())) {
          entry->second.insert(FieldAndValue(leaf));
        }
      }
    }
    return entry->second;
  }

  // Whether the transaction would have stored something else with the usual value of a parameter.
  bool Matters(const Observed& usual, const Observed& now, size_t place, const std::string& name) {
    if (!now.committed() || !now.sent->writes()) return false;
    ClientTransaction other = *now.sent;
    const v1::MapValue& old = usual.sent->statements[place].query.parameters();
    for (v1::MapEntry& entry :
         *other.statements[place].query.mutable_parameters()->mutable_entries()) {
      if (entry.key() != name) continue;
      entry = *absl::c_find_if(old.entries(), [&name](auto& one) { return one.key() == name; });
    }
    ModelGraph& model = history_.Before(now.sent->ts);
    const Experiment as_sent = RunWith(model, *now.sent);
    const Experiment as_usual = RunWith(model, other);
    if (!as_sent.ok() || !as_usual.ok()) return !now.changes.empty();
    return rehearse::DescribeChanges(as_sent->changes) !=
           rehearse::DescribeChanges(as_usual->changes);
  }

  const Observed& hit_;
  const Observed& retry_;
  const Circumstances& given_;
  StoredHistory& history_;
  std::map<std::string, std::set<std::string>> reference_values_;  // by shape
  std::set<std::string> generated_;
  int experiments_ = 0;
  std::optional<Finding> found_;
};

}  // namespace

std::optional<Finding> FindSurvivingState(const ObservedRun& run, const Observed& hit,
                                          const Observed& retry, const Circumstances& given,
                                          StoredHistory& history) {
  if (MayHaveLearned(hit, retry)) return std::nullopt;
  StateSearch search(hit, retry, given, history);
  const ObservedRun& reference = *given.reference;
  const Observed* usual = CounterpartOf(hit, run, reference);
  // The retry of a commit has other counters, from which a later parameter may be computed.
  bool goes_on = search.Compare(hit, retry) && usual != nullptr && !hit.committed();
  const Observed* now = &retry;
  for (int i = 0; goes_on && i < kLaterTransactionsMax; ++i) {
    goes_on = usual != &reference.back() && now != &run.back() && search.Compare(*++usual, *++now);
  }
  return search.found();
}

}  // namespace graphdb::sim::trial
