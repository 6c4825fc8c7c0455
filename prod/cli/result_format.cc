#include "prod/cli/result_format.h"

#include <algorithm>
#include <deque>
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
constexpr size_t kHeldBlockBytes = 64u << 10;

std::string CsvText(std::string text, const ResultStyle& style) {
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

std::string CsvCell(const v1::Value& value, const ResultStyle& style) {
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

// Text in blocks of whole rows, so that it is never copied as a whole.
class HeldText {
 public:
  size_t Add(absl::string_view row) {
    if (blocks_.empty() || blocks_.back().size() + row.size() > kHeldBlockBytes) {
      blocks_.emplace_back().reserve(kHeldBlockBytes);
    }
    blocks_.back().append(row.data(), row.size());
    return row.size();
  }

  void Flush(ResultFormat::Write write) {
    for (; !blocks_.empty(); blocks_.pop_front()) write(blocks_.front());
  }

 private:
  std::deque<std::string> blocks_;
};

class TableFormat final : public ResultFormat {
 public:
  TableFormat(size_t width, const std::vector<std::string>& titles)
      : width_(width), columns_(titles.size()), table_(ColumnsOf(titles)) {}

  size_t Add(const v1::Row& row) override {
    std::vector<std::string> cells(columns_);  // what came from the wire may be short or long
    size_t bytes = sizeof(std::vector<std::string>);
    for (size_t i = 0; i < columns_; ++i) {
      const int index = static_cast<int>(i);
      if (index < row.values_size()) cells[i] = ValueText(row.values(index));
      bytes += sizeof(std::string) + cells[i].size();
    }
    table_.AddRow(std::move(cells));
    ++rows_;
    return bytes;
  }

  void Flush(Write write) override {
    if (columns_ > 0) table_.Flush(width_, write);
  }

  std::string End(const client::QueryResult& result) const override {
    std::string text;
    if (columns_ > 0) text = absl::StrCat("(", rows_, rows_ == 1 ? " row)\n" : " rows)\n");
    text += ChangesText(result.counters);
    return (text.empty() ? "no changes\n" : text) + ProfileText(result.profile, width_);
  }

  std::string BreakOff() const override { return "(the result is incomplete)\n"; }

 private:
  static std::vector<Column> ColumnsOf(const std::vector<std::string>& titles) {
    std::vector<Column> columns;
    for (const std::string& title : titles) columns.push_back({title, 0});
    return columns;
  }

  const size_t width_;
  const size_t columns_;
  Table table_;
  uint64_t rows_ = 0;
};

// The pieces add up to what PrintJson prints for one object with all rows.
class JsonFormat final : public ResultFormat {
 public:
  explicit JsonFormat(const std::vector<std::string>& columns) {
    text_.Add(
        absl::StrCat("{\n  \"columns\": ", Indented(Json(columns), "\n  "), ",\n  \"rows\": ["));
  }

  size_t Add(const v1::Row& row) override {
    Json values = Json::array();
    for (const v1::Value& value : row.values()) values.push_back(ValueJson(value));
    return text_.Add(absl::StrCat(std::exchange(has_rows_, true) ? "," : "", "\n    ",
                                  Indented(values, "\n    ")));
  }

  void Flush(Write write) override { text_.Flush(write); }

  std::string End(const client::QueryResult& result) const override {
    Json rest = {{"counters", CountersJson(result.counters)}, {"timestamp", result.timestamp}};
    for (const v1::OperatorProfile& step : result.profile) {
      rest["profile"].push_back({{"name", step.name()},
                                 {"details", step.details()},
                                 {"depth", step.depth()},
                                 {"estimated_rows", step.estimated_rows()},
                                 {"rows", step.rows()},
                                 {"calls", step.calls()},
                                 {"time_ns", step.time_ns()}});
    }
    for (const v1::Notification& notification : result.notifications) {
      rest["notifications"].push_back({{"code", notification.code()},
                                       {"title", notification.title()},
                                       {"description", notification.description()}});
    }
    return absl::StrCat(has_rows_ ? "\n  ]," : "],", Indented(rest, "\n").substr(1), "\n");
  }

  // The brackets stay open, so that no parser accepts the text.
  std::string BreakOff() const override { return "\n"; }

 private:
  static std::string Indented(const Json& json, absl::string_view line_break) {
    return absl::StrReplaceAll(json.dump(2, ' ', false, Json::error_handler_t::replace),
                               {{"\n", line_break}});
  }

  HeldText text_;
  bool has_rows_ = false;
};

class CsvFormat final : public ResultFormat {
 public:
  CsvFormat(ResultStyle style, const std::vector<std::string>& columns)
      : style_(std::move(style)), columns_(columns.size()) {
    if (columns_ > 0) AddLine([&](size_t i) { return CsvText(columns[i], style_); });
  }

  size_t Add(const v1::Row& row) override {
    return AddLine([&](size_t i) {
      const int index = static_cast<int>(i);
      return index < row.values_size() ? CsvCell(row.values(index), style_) : "";
    });
  }

  void Flush(Write write) override { text_.Flush(write); }
  std::string End(const client::QueryResult& /*result*/) const override { return ""; }
  // A strict reader refuses the open quotation mark, and any other shows the text.
  std::string BreakOff() const override { return "\"the result is incomplete\n"; }

  // Standard output gets nothing but CSV.
  std::string Remarks(const client::QueryResult& result) const override {
    return ChangesText(result.counters) + ProfileText(result.profile);
  }

 private:
  size_t AddLine(absl::FunctionRef<std::string(size_t column)> cell_of) {
    std::string line;
    for (size_t i = 0; i < columns_; ++i) absl::StrAppend(&line, i == 0 ? "" : ",", cell_of(i));
    // Readers skip an empty line.
    return text_.Add(line.empty() ? "\"\"\n" : line + "\n");
  }

  const ResultStyle style_;
  const size_t columns_;
  HeldText text_;
};

}  // namespace

std::unique_ptr<ResultFormat> ResultFormat::Make(const ResultStyle& style,
                                                 const std::vector<std::string>& columns) {
  if (style.format == "csv") return std::make_unique<CsvFormat>(style, columns);
  if (style.format == "json") return std::make_unique<JsonFormat>(columns);
  return std::make_unique<TableFormat>(style.width, columns);
}

}  // namespace graphdb::cli
