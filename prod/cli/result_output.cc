#include "prod/cli/result_output.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "core/base/escape.h"
#include "nlohmann/json.hpp"
#include "prod/cli/format_value.h"
#include "prod/cli/table.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

// Deeper operators are not indented further.
constexpr uint32_t kIndentLevelsMax = 32;

std::string CsvText(std::string text, const CsvStyle& style) {
  if (style.escape_control) text = EscapeControl(text);
  const absl::string_view bare = absl::StripAsciiWhitespace(text);
  double number = 0;
  const bool numeric = absl::SimpleAtod(bare, &number);
  const bool formula = !bare.empty() && absl::StrContains("=+-@", bare[0]) &&
                       bare.find_first_not_of("0123456789.", bare[0] == '-' ? 1 : 0) != bare.npos;
  // Quotes also tell a string from null, from a number and from a boolean.
  const bool quoted = bare.empty() || bare.size() != text.size() || numeric ||
                      absl::EqualsIgnoreCase(bare, "true") ||
                      absl::EqualsIgnoreCase(bare, "false") ||
                      text.find_first_of(",;|\t\"\r\n") != std::string::npos;
  if (style.guard_formulas && formula) text.insert(0, "'");
  return quoted ? absl::StrCat("\"", absl::StrReplaceAll(text, {{"\"", "\"\""}}), "\"") : text;
}

std::string CsvCell(const v1::Value& value, const CsvStyle& style) {
  switch (value.kind_case()) {
    case v1::Value::KIND_NOT_SET:
      return "";
    case v1::Value::kBoolValue:
    case v1::Value::kIntValue:
    case v1::Value::kFloatValue:
      return ValueText(value);
    case v1::Value::kStringValue:
      return CsvText(value.string_value(), style);
    case v1::Value::kBytesValue:
      return CsvText(absl::Base64Escape(value.bytes_value()), style);
    case v1::Value::kTemporalValue:
      return CsvText(ValueJson(value).is_string() ? ValueJson(value).get<std::string>() : "",
                     style);
    default:
      return CsvText(ValueJson(value).dump(-1, ' ', false, Json::error_handler_t::replace), style);
  }
}

std::string ProfileText(const std::vector<v1::OperatorProfile>& profile, size_t width = 0) {
  if (profile.empty()) return "";
  Table table({{"Operator"}, {"Estimated"}, {"Rows"}, {"Calls"}, {"Time"}, {"Details"}});
  for (const v1::OperatorProfile& step : profile) {
    table.AddRow(
        {std::string(size_t{2} * std::min(step.depth(), kIndentLevelsMax), ' ') + step.name(),
         absl::StrCat(step.estimated_rows()), absl::StrCat(step.rows()), absl::StrCat(step.calls()),
         absl::StrFormat("%.3f ms", static_cast<double>(step.time_ns()) / 1e6), step.details()});
  }
  return "\n" + table.ToString(width);
}

Json StatementJson(const StatementResult& statement) {
  Json json = ResultJson(statement.result);
  for (const v1::OperatorProfile& step : statement.profile) {
    json["profile"].push_back({{"name", step.name()},
                               {"details", step.details()},
                               {"depth", step.depth()},
                               {"estimated_rows", step.estimated_rows()},
                               {"rows", step.rows()},
                               {"calls", step.calls()},
                               {"time_ns", step.time_ns()}});
  }
  for (const v1::Notification& notification : statement.result.notifications) {
    json["notifications"].push_back({{"code", notification.code()},
                                     {"title", notification.title()},
                                     {"description", notification.description()}});
  }
  return json;
}

}  // namespace

ResultPrinter::ResultPrinter(const Console& console, std::string format, bool script,
                             CsvStyle style)
    : console_(console), format_(std::move(format)), script_(script), style_(style) {}

void ResultPrinter::Print(const StatementResult& statement) {
  if (format_ == "csv") {
    PrintCsv(statement);
  } else if (format_ == "json") {
    if (script_) console_.out << (std::exchange(printed_, true) ? "," : "[");
    PrintJson(StatementJson(statement), console_);
  } else {
    console_.out << ResultText(statement.result, width_) << ProfileText(statement.profile, width_);
  }
  console_.out.flush();
  for (const v1::Notification& notification : statement.result.notifications) {
    PrintError("warning: " + notification.description(), console_);
  }
}

void ResultPrinter::Finish() {
  if (format_ == "json" && script_) console_.out << (printed_ ? "]\n" : "[]\n");
}

// Standard output gets nothing but CSV, so the counters and the profile go to standard error.
void ResultPrinter::PrintCsv(const StatementResult& statement) {
  const client::QueryResult& result = statement.result;
  const auto print_line = [&](const auto& cell_of) {
    std::string line;
    for (size_t i = 0; i < result.columns.size(); ++i) {
      absl::StrAppend(&line, i == 0 ? "" : ",", cell_of(i));
    }
    // Readers skip an empty line.
    console_.out << (line.empty() ? "\"\"" : line) << "\n";
  };
  if (!result.columns.empty()) {
    if (std::exchange(printed_, true)) console_.out << "\n";
    print_line([&](size_t i) { return CsvText(result.columns[i], style_); });
    for (const v1::Row& row : result.rows) {
      print_line([&](size_t i) {
        const int index = static_cast<int>(i);
        return index < row.values_size() ? CsvCell(row.values(index), style_) : "";
      });
    }
  }
  console_.err << ChangesText(result.counters) << ProfileText(statement.profile);
}

}  // namespace graphdb::cli
