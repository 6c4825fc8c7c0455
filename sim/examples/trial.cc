#include "sim/examples/trial.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "sim/examples/value_text.h"

namespace graphdb::sim {
namespace {

constexpr size_t kShownBytesMax = 1500;

std::string CountersText(const v1::QueryCounters& c) {
  const std::pair<const char*, uint64_t> counts[] = {{"nodes+", c.nodes_created()},
                                                     {"nodes-", c.nodes_deleted()},
                                                     {"rels+", c.relationships_created()},
                                                     {"rels-", c.relationships_deleted()},
                                                     {"props+", c.properties_set()},
                                                     {"labels+", c.labels_added()},
                                                     {"labels-", c.labels_removed()},
                                                     {"indexes+", c.indexes_added()},
                                                     {"indexes-", c.indexes_removed()},
                                                     {"constraints+", c.constraints_added()},
                                                     {"constraints-", c.constraints_removed()}};
  std::string text;
  for (const auto& [name, count] : counts) {
    if (count > 0) absl::StrAppend(&text, " ", name, count);
  }
  return text;
}

std::vector<std::string> RowsAndCounters(const v1::QueryRows& rows) {
  std::vector<std::string> parts;
  for (const v1::Row& row : rows.rows()) {
    parts.push_back(absl::StrJoin(
        row.values(), " | ",
        [](std::string* out, const v1::Value& value) { *out += ExampleText(value); }));
  }
  if (const std::string counters = CountersText(rows.counters()); !counters.empty()) {
    parts.push_back("stats:" + counters);
  }
  return parts;
}

std::string ResultText(const v1::QueryRows& rows) {
  std::vector<std::string> parts = RowsAndCounters(rows);
  if (rows.columns_size() > 0) parts.insert(parts.begin(), absl::StrJoin(rows.columns(), " | "));
  for (const v1::Notification& note : rows.notifications()) {
    parts.push_back(absl::StrCat(note.code(), " (", note.title(), "): ", note.description()));
  }
  for (const v1::OperatorProfile& step : rows.profile()) {
    parts.push_back(absl::StrCat(
        std::string(step.depth() + 1, '.'), step.name(), "(", step.details(), ")",
        step.rows() > 0 ? absl::StrCat(" ", step.rows()) : "", step.calls() > 0 ? " reads" : ""));
  }
  return parts.empty() ? "none" : absl::StrJoin(parts, kPartSeparator);
}

// A `**` matches within one part of the answer, unless it is a whole part at the end.
bool MatchesParts(absl::string_view actual, absl::string_view pattern) {
  std::vector<absl::string_view> parts = absl::StrSplit(actual, kPartSeparator);
  const std::vector<absl::string_view> patterns = absl::StrSplit(pattern, kPartSeparator);
  if (patterns.back() == "**") parts.resize(patterns.size());
  return std::equal(parts.begin(), parts.end(), patterns.begin(), patterns.end(), MatchesPattern);
}

size_t Characters(absl::string_view text) {
  return static_cast<size_t>(
      std::count_if(text.begin(), text.end(), [](char c) { return (c & 0xc0) != 0x80; }));
}

// What an error message has before and after its cause. A long line is cut to 100 bytes, of which
// 75 precede the error.
std::pair<std::string, std::string> PositionTexts(absl::string_view text, size_t offset) {
  const std::vector<absl::string_view> lines = absl::StrSplit(text.substr(0, offset), '\n');
  absl::string_view before = lines.back();
  const std::string position =
      absl::StrCat("line ", lines.size(), ", column ", Characters(before) + 1, ": ");
  const absl::string_view after = text.substr(offset, text.find('\n', offset) - offset);
  std::string line = absl::StrCat(before, after);
  if (line.size() > 75 && Characters(line) != line.size()) return {position, "\n**^"};
  const size_t cut = before.size() > 75 ? before.size() - 75 : 0;
  const std::string lead = cut > 0 ? "..." : "";
  line = lead + line.substr(cut, 100) + (line.size() > cut + 100 ? "..." : "");
  std::replace(line.begin(), line.end(), '\t', ' ');
  const std::string indent(lead.size() + Characters(before.substr(cut)), ' ');
  return {position, absl::StrCat("\n", line, "\n", indent, "^")};
}

bool IsSchemaChange(absl::string_view text) {
  return absl::StartsWith(text, "DROP ") || absl::StartsWith(text, "CREATE INDEX") ||
         absl::StartsWith(text, "CREATE RANGE") || absl::StartsWith(text, "CREATE CONSTRAINT");
}

// These errors depend on nothing but the statement and the elements of its case.
bool IsOfStatement(absl::string_view type, const ExampleStep& step) {
  for (const char* name : {"SemanticError", "EntityNotFound", "ProcedureNotFound"}) {
    if (step.compared && absl::EndsWith(type, name)) return true;
  }
  for (const char* name : {"SyntaxError", "TypeError", "ArgumentError", "ArithmeticError",
                           "ParameterMissing", "ExternalResourceFailed"}) {
    if (absl::EndsWith(type, name)) return true;
  }
  return false;
}

}  // namespace

ExampleTrial::ExampleTrial(ExampleStep step, TrialSetting setting, Random& rng)
    : step_(std::move(step)), setting_(std::move(setting)) {
  step_.expected = ExpandMacros(step_.expected, setting_.tag);
  std::string text = ExpandMacros(step_.text, setting_.tag);
  if (step_.dialogue) {
    dialogue_ = ParseDialogue(text, rng).value();
    query_.set_text(text);
    return;
  }
  // After a scan, the shards compute the expressions that they can.
  if (!step_.column_origins.empty() && absl::StartsWith(text, "RETURN") && rng.Chance(1, 3)) {
    text = absl::StrCat("MATCH (:", setting_.anchor, ") ", text);
  }
  if (const size_t mark = text.find(std::string(kPositionMark)); mark != std::string::npos) {
    error_offset_ = mark;
    text.erase(mark, kPositionMark.size());
  }
  query_.set_text(text);
  *query_.mutable_parameters() = step_.parameters;
  query_.set_read_only(step_.read_only || (!step_.writes && rng.Chance(1, 2)));
  query_.set_administrative_only(step_.on_system);
  query_.set_plan_as_profile(!step_.api_only);
  if (step_.api_only || rng.Chance(1, 2)) return;
  style_ = DrawBoltStyle(rng);
  if (step_.auto_commit || IsSchemaChange(text) || absl::StrContains(text, "TRANSACTIONS")) {
    style_.in_transaction = false;
  }
  dialogue_ = StatementDialogue(query_, style_, rng);
}

v1::StatementKind ExampleTrial::ExpectedKind(const v1::QueryRows& rows) const {
  if (!step_.writes) return v1::STATEMENT_READ;
  if (IsSchemaChange(absl::StripPrefix(query_.text(), "EXPLAIN "))) return v1::STATEMENT_SCHEMA;
  return rows.columns_size() == 0 ? v1::STATEMENT_WRITE : v1::STATEMENT_READ_WRITE;
}

TrialVerdict ExampleTrial::Judge(const v1::ErrorInfo& error, const v1::QueryRows& rows,
                                 v1::StatementKind kind) const {
  if (error.code() == 0) {
    const bool explains = absl::StrContains(query_.text(), "EXPLAIN ");
    const v1::StatementKind expected = explains ? v1::STATEMENT_EXPLAIN : ExpectedKind(rows);
    if (kind == expected) return JudgeRows(rows);
    return Compare(v1::StatementKind_Name(kind), v1::StatementKind_Name(expected));
  }
  const ErrorClass& wanted = step_.error;
  const auto describe = [](absl::string_view type, absl::string_view detail, int reason, int code) {
    return absl::StrCat(type, " ", detail, ", reason ", reason, ", code ", code);
  };
  const bool refused = error.error_type().empty();
  const std::string actual =
      describe(refused ? "Refused" : error.error_type(),
               refused ? v1::ErrorReason_Name(error.reason()) : error.error_detail(),
               error.reason(), error.code());
  const std::string expected =
      describe(wanted.type, wanted.detail, wanted.reason, static_cast<int>(wanted.code));
  if (actual == expected && (setting_.calm || !refused)) return JudgeMessage(error.message());
  const std::string shown = absl::StrCat(actual, ": ", error.message());
  if (!IsOfStatement(error.error_type(), step_)) return Disturbed(shown);
  return Mismatch(shown, wanted.type.empty() ? step_.expected : expected);
}

TrialVerdict ExampleTrial::Judge(const BoltTranscript& transcript) const {
  if (step_.dialogue) return Compare(TranscriptText(transcript, query_.text()), step_.expected);
  if (transcript.broken) return Disturbed("a broken connection");
  const absl::StatusOr<BoltAnswer> answer = ReadStatementAnswers(transcript, query_, style_);
  if (!answer.ok()) return Mismatch(answer.status().message(), step_.expected);
  if (!answer->failure.has_value()) {
    const v1::StatementKind kind = ExpectedKind(answer->rows);
    const absl::string_view type = kind == v1::STATEMENT_SCHEMA       ? "s"
                                   : kind == v1::STATEMENT_WRITE      ? "w"
                                   : kind == v1::STATEMENT_READ_WRITE ? "rw"
                                                                      : "r";
    return answer->type == type ? JudgeRows(answer->rows) : Compare(answer->type, type);
  }
  const v1::Value& failure = *answer->failure;
  const std::string& message = EntryOf(failure, "message").string_value();
  const std::string expected = ExpectedFailure(step_.error, message, style_.version);
  const std::string actual = ExampleText(failure);
  const std::string code =
      EntryOf(failure, "code").string_value() + EntryOf(failure, "neo4j_code").string_value();
  if (actual == expected && (setting_.calm || IsOfStatement(code, step_)))
    return JudgeMessage(message);
  if (!IsOfStatement(code, step_)) return Disturbed(actual);
  return Mismatch(actual, step_.error.type.empty() ? step_.expected : expected);
}

TrialVerdict ExampleTrial::JudgeRows(const v1::QueryRows& rows) const {
  if (step_.compared) {
    std::vector<std::string> parts = RowsAndCounters(rows);
    if (!step_.ordered) std::sort(parts.begin(), parts.end());
    const std::string answer = absl::StrJoin(parts, kPartSeparator);
    if (step_.repeats && answer != setting_.previous) return Mismatch(answer, setting_.previous);
    return {.answer = answer};
  }
  const std::string actual = ResultText(rows);
  if (!step_.error.type.empty()) return Mismatch(actual, step_.error.type);
  TrialVerdict whole = Compare(actual, step_.expected);
  const size_t columns = step_.column_origins.size();
  if (whole.kind == TrialVerdict::Kind::kPassed || columns == 0 || rows.rows_size() != 1)
    return whole;
  // Name the expressions that are wrong.
  const std::vector<std::string> parts = absl::StrSplit(step_.expected, kPartSeparator);
  const std::vector<std::string> cells = absl::StrSplit(parts.back(), " | ");
  const auto& values = rows.rows(0).values();
  if (cells.size() != columns || static_cast<size_t>(values.size()) != columns) return whole;
  std::vector<std::string> wrong;
  for (size_t i = 0; i < columns; ++i) {
    const std::string cell = ExampleText(values[static_cast<int>(i)]);
    if (MatchesPattern(cell, cells[i])) continue;
    wrong.push_back(absl::StrCat(step_.column_origins[i], ": the expression gave ", cell,
                                 " instead of ", cells[i]));
  }
  if (!wrong.empty()) whole.message = absl::StrJoin(wrong, "\n");
  return whole;
}

TrialVerdict ExampleTrial::JudgeMessage(const std::string& message) const {
  std::string pattern = absl::StrCat("**", step_.expected, "**");
  if (error_offset_.has_value()) {
    const auto [position, excerpt] = PositionTexts(query_.text(), *error_offset_);
    pattern = absl::StrCat(position, pattern, " (", step_.error.type, ": ", step_.error.detail, ")",
                           excerpt);
  }
  if (step_.error.reason == v1::PARTIALLY_APPLIED || message.starts_with("Committed: ")) {
    pattern = absl::StrCat("Committed: ** batch**. ", pattern);
  }
  return MatchesPattern(message, pattern) ? TrialVerdict() : Mismatch(message, pattern);
}

TrialVerdict ExampleTrial::Compare(absl::string_view actual, absl::string_view pattern) const {
  return MatchesParts(actual, pattern) ? TrialVerdict() : Mismatch(actual, pattern);
}

TrialVerdict ExampleTrial::Mismatch(absl::string_view actual, absl::string_view expected) const {
  const std::string protocol =
      step_.dialogue || dialogue_.messages.empty()
          ? ""
          : absl::StrCat(" over Bolt ", style_.version / 10, ".", style_.version % 10,
                         style_.in_transaction ? " in a transaction" : "");
  return {TrialVerdict::Kind::kMismatch,
          absl::StrCat(step_.origin, ": a wrong answer", protocol,
                       "\n    sent:     ", query_.text().substr(0, kShownBytesMax),
                       "\n    expected: ", expected.substr(0, kShownBytesMax),
                       "\n    received: ", actual.substr(0, kShownBytesMax))};
}

TrialVerdict ExampleTrial::Disturbed(absl::string_view what) const {
  if (!setting_.calm) return {TrialVerdict::Kind::kAbandoned};
  return Mismatch(what, absl::StrCat(step_.error.type, " ", step_.expected));
}

}  // namespace graphdb::sim
