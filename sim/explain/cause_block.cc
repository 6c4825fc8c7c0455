#include "sim/explain/cause_block.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "sim/explain/brief.h"
#include "sim/explain/rows.h"
#include "sim/explain/rules.h"

namespace graphdb::sim {
namespace {

constexpr size_t kBlockLineMax = 300;
constexpr size_t kSubjectMax = 1'000;  // A statement is of little use unless it is whole.
constexpr size_t kRowsShown = 5;       // of each kind
constexpr size_t kEvidentAnswerMax = 16;
constexpr size_t kWholeAnswerMax = 100;
constexpr size_t kSharedBytesShown = 60;

std::string BlockLine(absl::string_view label, absl::string_view text, size_t size_max) {
  const std::string plain = WithoutBytes(BriefWithin(text.substr(0, text.find('\n'))));
  return absl::StrFormat("  %-11s %s\n", label.empty() ? "" : absl::StrCat(label, ":"),
                         Shorten(plain, size_max));
}

void AddRows(absl::string_view label, const std::vector<std::string>& rows, Cause* to) {
  for (size_t i = 0; i < rows.size() && i < kRowsShown; ++i) to->Add(label, rows[i]);
  if (rows.size() > kRowsShown)
    to->Add(label, absl::StrCat("and ", rows.size() - kRowsShown, " more"));
}

// Adds the lines that say how two answers differ, and replaces a long answer by its size.
void AddDifferingRows(Cause* cause) {
  const std::optional<RowDifference> rows = CompareRows(cause->expected, cause->observed);
  if (!rows || (rows->missing.empty() && rows->extra.empty() && rows->order.empty())) return;
  if (rows->expected_count + rows->observed_count == 0) return;
  if (std::max(cause->expected.size(), cause->observed.size()) <= kEvidentAnswerMax) return;
  AddRows("Missing", rows->missing, cause);
  AddRows("Extra", rows->extra, cause);
  cause->Add("Order", rows->order);
  if (cause->expected.size() <= kWholeAnswerMax && cause->observed.size() <= kWholeAnswerMax)
    return;
  const auto count = [](size_t n) { return absl::StrCat(n, n == 1 ? " row" : " rows"); };
  cause->expected = count(rows->expected_count);
  cause->observed = count(rows->observed_count);
}

// Two long values must not be cut off before they differ.
void DropSharedBeginning(Cause* cause) {
  const std::string expected = BriefWithin(cause->expected);
  const std::string observed = BriefWithin(cause->observed);
  const auto part =
      std::mismatch(expected.begin(), expected.end(), observed.begin(), observed.end());
  const auto shared = static_cast<size_t>(part.first - expected.begin());
  if (shared <= 2 * kSharedBytesShown) return;
  const size_t from = expected.rfind(' ', shared - kSharedBytesShown);
  if (from == std::string::npos) return;
  cause->expected = "..." + expected.substr(from);
  cause->observed = "..." + observed.substr(from);
}

}  // namespace

void Cause::Add(absl::string_view label, absl::string_view text) {
  if (!text.empty()) lines.push_back({std::string(label), std::string(text)});
}

std::string CauseBlock(const RunResult& result, Cause cause) {
  if (result.verdict != RunResult::Verdict::kViolation) return "";
  const auto fill = [](std::string* field, absl::string_view text) {
    if (field->empty()) *field = std::string(text);
  };
  const std::string headline = result.message.substr(0, result.message.find('\n'));
  fill(&cause.expected, result.clue.expected);
  fill(&cause.observed, result.clue.observed);
  if (!cause.observed.empty())
    fill(&cause.subject, headline.substr(0, headline.find(": expected ")));
  fill(&cause.subject, "not named by the oracle");
  fill(&cause.expected, RuleOf(result.oracle));
  fill(&cause.observed, headline);
  fill(&cause.last_right, "not known");
  fill(&cause.step, "not known");
  fill(&cause.summary, "no recorded step is shown to have caused the failure");
  const std::vector<Cause::Line> context = std::exchange(cause.lines, {});
  AddDifferingRows(&cause);
  DropSharedBeginning(&cause);
  for (const absl::string_view line : absl::StrSplit(result.message, '\n')) {
    AddRows("Unusual", UnusualParts(line), &cause);
  }
  cause.lines.insert(cause.lines.end(), context.begin(), context.end());
  std::string text =
      absl::StrCat("Cause: ", cause.established ? "" : "not established; ", cause.summary, ".\n",
                   BlockLine("Subject", cause.subject, kSubjectMax),
                   BlockLine("Expected", cause.expected, kBlockLineMax),
                   BlockLine("Observed", cause.observed, kBlockLineMax),
                   BlockLine("Last right", cause.last_right, kBlockLineMax),
                   BlockLine("Step", cause.step, kBlockLineMax));
  absl::string_view above;
  for (const Cause::Line& line : cause.lines) {
    text += BlockLine(line.label == above ? "" : line.label, line.text, kBlockLineMax);
    above = line.label;
  }
  return cause.stop.empty() ? text : absl::StrCat(text, "  Stop there: ", cause.stop, "\n");
}

}  // namespace graphdb::sim
