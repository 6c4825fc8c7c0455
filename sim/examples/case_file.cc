#include "sim/examples/case_file.h"

#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "sim/examples/bolt_answers.h"
#include "sim/examples/value_text.h"

namespace graphdb::sim {
namespace {

using Halves = std::pair<absl::string_view, absl::string_view>;

constexpr size_t kExpressionsPerStatement = 12;

Halves SplitAt(absl::string_view text, absl::string_view separator) {
  return absl::StrSplit(text, absl::MaxSplits(absl::ByString(separator), 1));
}

// Replaces each %uXXXX by the character with that code.
std::string WithCharacters(std::string text) {
  constexpr size_t kDigits = 4;
  for (size_t at = text.find("%u"); at != std::string::npos; at = text.find("%u", at + 1)) {
    std::string character;
    if (!absl::CUnescape("\\u" + text.substr(at + 2, kDigits), &character)) continue;
    text.replace(at, 2 + kDigits, character);
  }
  return text;
}

class CaseParser {
 public:
  explicit CaseParser(ExampleSet* set) : set_(*set) {}

  absl::Status Line(absl::string_view line, std::string origin) {
    origin_ = std::move(origin);
    if (absl::StartsWith(line, "#")) return absl::OkStatus();
    if (line.empty() || absl::ConsumePrefix(&line, "given ")) {
      EndExpressions();
      given_ = line.empty() ? "" : absl::StrCat(line, " ");
      continues_ = false;
      return absl::OkStatus();
    }
    if (absl::ConsumePrefix(&line, "error ")) {
      const Halves words = SplitAt(line, " ");
      error_ = FindErrorClass(words.first, words.second);
      return error_.has_value() ? absl::OkStatus() : Malformed("unknown class of errors");
    }
    if (absl::ConsumePrefix(&line, "file ")) return File(line);
    const bool indented = absl::ConsumePrefix(&line, "  ");
    const auto [question, answer] = SplitAt(line, " => ");
    if (question.empty() || answer.empty()) return Malformed("expected ' => ' and an answer");
    ExampleStep step;
    step.origin = origin_;
    absl::string_view expected = answer;
    if (absl::ConsumePrefix(&expected, "!")) {
      if (!error_.has_value()) return Malformed("an 'error' line must precede this line");
      step.error = *error_;
      if (absl::ConsumePrefix(&expected, "Neo.")) {
        const Halves words = SplitAt(expected, " ");
        step.error.bolt_code = std::string(words.first);
        expected = words.second;
      }
    }
    step.expected = std::string(expected);
    if (absl::StrContains(">+~", question[0])) return Statement(question, indented, step);
    if (indented) return Malformed("an indented line must begin with '>', '+' or '~'");
    Expression(question, std::move(step));
    return absl::OkStatus();
  }

  void EndExpressions() {
    if (joined_.column_origins.empty()) return;
    std::string columns = "c1";
    for (size_t i = 2; i <= joined_.column_origins.size(); ++i)
      absl::StrAppend(&columns, " | c", i);
    joined_.expected = absl::StrCat(columns, kPartSeparator, joined_.expected);
    set_.cases.push_back({{std::exchange(joined_, {})}});
  }

 private:
  absl::Status Malformed(absl::string_view problem) const {
    return absl::InvalidArgumentError(absl::StrCat(origin_, ": ", problem));
  }

  absl::Status File(absl::string_view line) {
    const auto [name, content] = SplitAt(line, ": ");
    const auto [file, added] = set_.files.try_emplace(std::string(name));
    if (!added) return Malformed("another file has this name");
    const std::string rows = ExpandMacros(content, "");
    for (const absl::string_view row : absl::StrSplit(rows, kPartSeparator, absl::SkipEmpty())) {
      file->second.damaged = row == "!";
      if (file->second.damaged) break;
      auto& cells = file->second.rows.emplace_back();
      for (const absl::string_view cell : absl::StrSplit(row, ',')) {
        cells.emplace_back();
        if (!cell.empty()) cells.back() = absl::StrReplaceAll(cell, {{"\"", ""}});
      }
    }
    return absl::OkStatus();
  }

  // An expression that fails needs a statement of its own.
  void Expression(absl::string_view text, ExampleStep step) {
    continues_ = false;
    if (!step.error.type.empty()) {
      const bool marked = absl::StrContains(text, kPositionMark);
      step.text = absl::StrCat(given_, "RETURN ", marked ? "" : kPositionMark, text);
      return set_.cases.push_back({{std::move(step)}});
    }
    const bool first = joined_.column_origins.empty();
    if (first) joined_.origin = origin_;
    joined_.column_origins.push_back(origin_);
    absl::StrAppend(&joined_.text, first ? given_ + "RETURN " : ", ", text, " AS c",
                    joined_.column_origins.size());
    absl::StrAppend(&joined_.expected, first ? "" : " | ", step.expected);
    if (joined_.column_origins.size() == kExpressionsPerStatement) EndExpressions();
  }

  absl::Status Statement(absl::string_view question, bool indented, ExampleStep& step) {
    if (indented && !continues_) return Malformed("no statement precedes this indented line");
    if (!indented) {
      EndExpressions();
      set_.cases.emplace_back();
    }
    continues_ = true;
    ExampleCase& current = set_.cases.back();
    const auto [head, body] = SplitAt(question, " ");
    step.writes = head[0] == '+';
    step.dialogue = head[0] == '~';
    const std::map<absl::string_view, bool*> flags = {{"api", &step.api_only},
                                                      {"auto", &step.auto_commit},
                                                      {"calm", &current.calm_only},
                                                      {"readonly", &step.read_only},
                                                      {"system", &step.on_system}};
    for (const absl::string_view flag : absl::StrSplit(head.substr(1), ',', absl::SkipEmpty())) {
      if (flags.count(flag) == 0) return Malformed(absl::StrCat("unknown flag '", flag, "'"));
      *flags.at(flag) = true;
    }
    const auto [text, parameters] = SplitAt(body, " $$ ");
    step.text = std::string(text);
    if (!parameters.empty()) GRAPHDB_RETURN_IF_ERROR(Parameters(parameters, &step));
    if (step.dialogue) {
      current.calm_only = true;
      Random rng(1);
      if (!ParseDialogue(ExpandMacros(text, ""), rng)) return Malformed("malformed dialogue");
    }
    current.steps.push_back(std::move(step));
    return absl::OkStatus();
  }

  absl::Status Parameters(absl::string_view text, ExampleStep* step) const {
    const std::string expanded = ExpandMacros(text, "");
    absl::string_view rest = expanded;
    const std::optional<v1::Value> map = TakeExampleValue(&rest);
    if (!map || !map->has_map_value() || !rest.empty()) return Malformed("malformed parameters");
    step->parameters = map->map_value();
    return absl::OkStatus();
  }

  ExampleSet& set_;
  std::string origin_;
  std::string given_;  // the clauses before the RETURN of expressions
  std::optional<ErrorClass> error_;
  ExampleStep joined_;      // the expressions that are not in a case yet
  bool continues_ = false;  // an indented line may follow
};

}  // namespace

absl::Status ParseCaseFile(absl::string_view name, absl::string_view text, ExampleSet* set) {
  CaseParser parser(set);
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    GRAPHDB_RETURN_IF_ERROR(parser.Line(line, absl::StrCat(name, ":", ++number)));
  }
  parser.EndExpressions();
  return absl::OkStatus();
}

std::string ExpandMacros(absl::string_view text, absl::string_view tag) {
  const std::string replaced =
      WithCharacters(absl::StrReplaceAll(text, {{"@@", tag}, {"%n", "\n"}}));
  std::string out;
  for (absl::string_view rest = replaced; !rest.empty();) {
    const auto [before, macro] = SplitAt(rest, "<<");
    absl::StrAppend(&out, before);
    const auto [count_text, tail] = SplitAt(macro, ":");
    int count = 0;
    if (!absl::SimpleAtoi(count_text, &count)) {
      if (before.size() < rest.size()) out += "<<";
      rest = macro;
      continue;
    }
    const auto [body, after] = SplitAt(tail, ">>");
    const bool numbered = absl::StrContains(body, "##");
    for (int i = 1; i <= count; ++i) {
      out += numbered ? absl::StrReplaceAll(body, {{"##", absl::StrCat(i)}}) : std::string(body);
    }
    rest = after;
  }
  return out;
}

}  // namespace graphdb::sim
