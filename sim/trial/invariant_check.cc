#include "sim/trial/invariant_check.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sim/client/operator.h"
#include "sim/rehearse/connector.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::trial {
namespace {

Finding BrokenInvariant(const rehearse::Statement& invariant, const v1::QueryRows& rows) {
  return {true, "invariant", BrokenInvariantText(invariant),
          rehearse::FirstRowsText(rows).substr(1) + "\n",
          "Make all writes that the invariant relates in one transaction that is safe to repeat."};
}

}  // namespace

Findings InvariantCheck::AtEnd(Deployment& deployment) const {
  Findings findings;
  for (const rehearse::Statement& invariant : invariants_) {
    const CallResult result = Operator(deployment)
                                  .Ask(CypherCommand(invariant.steps[0].query.text()),
                                       {.side = Side::kSource, .repeats = std::not_fn(Answered)});
    if (!Succeeded(result)) {
      findings.push_back({true, "invariant",
                          absl::StrCat(invariant.place, ": ",
                                       rehearse::CauseOf(result.response.error().message()))});
    } else if (!result.response.rows().rows().empty()) {
      findings.push_back(BrokenInvariant(invariant, result.response.rows()));
    }
  }
  return findings;
}

Findings InvariantCheck::AfterCommits(const ObservedRun& run, StoredHistory& history) {
  const Observed* const first_hit =
      run.data() +
      (absl::c_find_if(run, [](auto& one) { return one.sent->fault.has_value(); }) - run.begin());
  Findings findings;
  std::map<size_t, std::pair<const Observed*, Finding>> broken;  // since that write
  std::set<size_t> too_large;
  for (const Observed* const commit : CommitsOf(run)) {
    const ClientTransaction& sent = *commit->sent;
    for (size_t i = 0; i < invariants_.size(); ++i) {
      if (too_large.contains(i)) continue;
      const std::vector<rehearse::ModelStatement> query = {
          {&invariants_[i].steps[0].query, {.unix_ms = sent.unix_ms}}};
      const auto result = history.At(sent.ts).Evaluate(query);
      if (absl::IsResourceExhausted(result.status())) too_large.insert(i);
      if (!result.ok() || result->rows[0].rows().empty() != broken.contains(i)) continue;
      if (const auto mended = broken.extract(i)) {
        std::set<std::string>& usual = excuses_[i][mended.mapped().first->opening];
        if (commit < first_hit) usual.insert(commit->opening);
        if (!usual.contains(commit->opening)) return {mended.mapped().second};
        continue;
      }
      Finding finding = BrokenInvariant(invariants_[i], result->rows[0]);
      finding.details += commit->Describe("after this transaction");
      broken[i] = {commit, finding};
      if (excuses_[i].contains(commit->opening)) continue;
      if (commit >= first_hit) return {finding};
      finding.fails = false;
      finding.title += " between two transactions, without any fault";
      if (!sent.auto_commit && !sent.paused) findings.push_back(finding);
    }
  }
  return findings;
}

Findings InvariantCheck::UnknownNames(const ObservedRun& run, absl::string_view snapshot) const {
  std::string words;
  for (const Observed& one : run) absl::StrAppend(&words, absl::StrJoin(one.arguments, " "), " ");
  Findings findings;
  for (const std::string& gap : rehearse::UnknownNames(invariants_, {words, snapshot})) {
    findings.push_back({false, "unknown-name", gap});
  }
  return findings;
}

}  // namespace graphdb::sim::trial
