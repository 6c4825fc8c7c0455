#include "sim/trial/experiment.h"

#include <cmath>

#include "absl/algorithm/container.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::trial {

Experiment RunWith(ModelGraph& model, const ClientTransaction& transaction,
                   const std::vector<Setting>& settings) {
  std::vector<rehearse::ModelStatement> statements;
  for (const ClientStatement& statement : transaction.statements) {
    if (statement.effect == ClientStatement::Effect::kUnseen) continue;
    statements.push_back({&statement.query, {Random(statements.size()), transaction.unix_ms}});
  }
  std::vector<Setting> undo = settings;
  for (Setting& one : undo) one.value = model.ExchangeProperty(one.element, one.key, one.value);
  Experiment result = model.Evaluate(statements);
  absl::c_reverse(undo);
  for (const Setting& one : undo) model.ExchangeProperty(one.element, one.key, one.value);
  return result;
}

bool RowsDiffer(const Experiment& one, const Experiment& other, size_t statements) {
  for (size_t i = 0; one.ok() && other.ok() && i < one->rows.size() && i < statements; ++i) {
    if (rehearse::SortedRows(one->rows[i]) != rehearse::SortedRows(other->rows[i])) return true;
  }
  return false;
}

std::optional<graph::Value> WrittenValue(const Experiment& experiment, ElementRef element,
                                         const std::string& key) {
  if (!experiment.ok() || !experiment->changes.contains(element)) return std::nullopt;
  const ElementChange& change = experiment->changes.at(element);
  if (!absl::c_linear_search(ChangedProperties(change), key)) return std::nullopt;
  return PropertyOf(change.after, key);
}

double AmountOf(const graph::Value& value) {
  if (value.is_integer()) return static_cast<double>(value.integer());
  if (value.is_float()) return value.float_value();
  return value.is_null() ? 0 : std::nan("");
}

bool IsPresentTime(const graph::Value& value, int64_t unix_ms) {
  constexpr double kDayMs = 86'400'000;
  const auto is_now = [&](double unit_ms) {
    return std::abs(AmountOf(value) * unit_ms - static_cast<double>(unix_ms)) < kDayMs;
  };
  return is_now(1e3) || is_now(1) || is_now(1e-3) || is_now(1e-6);
}

}  // namespace graphdb::sim::trial
