#include "sim/tool/test_report.h"

#include "absl/strings/str_cat.h"
#include "sim/tool/user_output.h"

namespace graphdb::sim {

void TestReport::Print(const std::string& text) {
  printed_ += text;
  PrintEscaped(text);
}

void TestReport::Add(const Case& one, trial::Findings findings) {
  rehearse::TestCase& test = cases_.emplace_back(rehearse::TestCase{one.name});
  const std::string repeat = absl::StrCat("  repeat: ", one.repeat_line, "\n");
  std::string news;
  const uint64_t warnings_before = warnings_;
  for (trial::Finding& finding : findings) {
    finding.fails |= strict_ && !finding.may_be_right;
    warnings_ += finding.fails || finding.is_note ? 0 : 1;
    if (!shown_.contains(one.subject + finding.title)) news += finding.Text();
    if (!finding.fails) continue;
    if (test.oracle.empty()) test.oracle = finding.check;
    test.details += finding.Text();
  }
  for (const trial::Finding& finding : findings) shown_.insert(one.subject + finding.title);
  const bool failed = !test.oracle.empty();
  if (failed) {
    ++failed_;
    test.status = rehearse::TestCase::Status::kFailed;
    test.details += repeat;
  }
  Print(absl::StrCat(one.name, ": ",
                     failed                         ? "FAILED"
                     : warnings_ == warnings_before ? "ok"
                                                    : "warning",
                     news.empty() && !findings.empty() ? ", as above\n" : "\n"));
  if (!news.empty()) Print(absl::StrCat("\n", news, repeat, "\n"));
}

void TestReport::AddError(const std::string& message) {
  cases_.push_back({"verdict", rehearse::TestCase::Status::kUndecided, "untested", message});
}

std::string TestReport::Summary() const {
  std::string failures;
  for (const rehearse::TestCase& one : cases_) {
    if (!one.oracle.empty())
      absl::StrAppend(&failures, "failed: ", one.name, " (", one.oracle, ")\n");
  }
  return absl::StrCat(failures, "runs: ", cases_.size() - failed_, " passed, ", failed_,
                      " failed; warnings: ", warnings_, "\n");
}

}  // namespace graphdb::sim
