#include "sim/explain/cause/cause.h"

#include <algorithm>
#include <initializer_list>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "sim/env/trace_log.h"
#include "sim/explain/cause/inquiry.h"
#include "sim/explain/failure.h"

namespace graphdb::sim::cause {
namespace {

using Tracer = MaybeCause (*)(const Inquiry&);

constexpr size_t kLineBytesMax = 260;
constexpr size_t kNotesMax = 4;

bool IsOneOf(absl::string_view oracle, std::initializer_list<absl::string_view> oracles) {
  return absl::c_linear_search(oracles, oracle);
}

bool IsAboutIndexes(const Inquiry& inquiry) {
  return IsOneOf(inquiry.oracle, {"indexes", "constraints", "searches", "definitions"});
}

// The tracers for the oracle come first. Those that follow apply to any oracle, so that a new one
// is explained by its clue and its message.
std::vector<Tracer> TracersFor(const Inquiry& inquiry) {
  const std::string& oracle = inquiry.oracle;
  std::vector<Tracer> tracers;
  const auto add = [&tracers](bool applies, std::initializer_list<Tracer> more) {
    if (applies) tracers.insert(tracers.end(), more);
  };
  const bool migrates = inquiry.journal.migrates();
  const bool members = oracle == "membership" || inquiry.journal.reshapes();
  const bool indexes = IsAboutIndexes(inquiry);
  add(oracle == "state-equality", {TraceDivergence});
  add(oracle == "digest", {TraceDigest});
  add(oracle == "retry-records", {TraceRetryRecord});
  add(oracle != "definitions" && (indexes || inquiry.Says("count") || inquiry.Says(" index")),
      {TraceIndexes});
  add(oracle == "membership" || (members && oracle == "liveness"), {TraceMembers});
  add(migrates || members, {TraceHalt});
  add(!migrates && !inquiry.witness.empty(), {TraceSearch});
  add(indexes || migrates, {TraceDefinition});
  add(IsOneOf(oracle, {"exactly-once", "phantom", "fence"}), {TraceRequest});
  add(migrates, {TraceFile, TraceNamedCopy, TraceLastEntry, TraceAllocators});
  const bool of_content = IsOneOf(oracle, {"copy", "switch", "comparison", "read-mismatch"}) ||
                          inquiry.Says("ledger") || inquiry.Says("differ") ||
                          inquiry.Says("incompletely") || oracle == "graph-ledger";
  add(migrates && of_content, {TraceAnyCopy});
  add(oracle == "searches" || (migrates && inquiry.Says("read")) || oracle == "live-read",
      {DescribeRead});
  add(members && (!migrates || oracle == "membership" || inquiry.Says("the operator is still")),
      {DescribeMembers});
  add(migrates, {DescribeMigration});
  return tracers;
}

Db DbOfVerdict(absl::string_view message) {
  return absl::StartsWith(message, "on the source: ") ? Db::kSource : Db::kCluster;
}

// Adds what the nodes logged during the step, and what the operator was doing.
void AddContext(const Journal& journal, Cause* cause) {
  const Remark* command = nullptr;
  const Remark* line = nullptr;
  for (const Remark& remark : journal.remarks()) {
    if (remark.event > cause->step.event) break;
    if (remark.kind == TraceEvent::Kind::kLog && remark.event == cause->step.event &&
        remark.actor != kWorldActor && !absl::StrContains(remark.text, "client: ") &&
        !absl::StrContains(remark.text, "world: ")) {
      line = &remark;
    }
    if (absl::StartsWith(remark.text, "operator: ")) command = &remark;
  }
  if (line != nullptr) {
    cause->notes.push_back(absl::StrCat(ActorName(line->actor), " logged: ", line->text));
  }
  if (command != nullptr) {
    cause->notes.push_back(
        absl::StrCat("The operator's last step, at ", FormatTime(command->at),
                     ", was: ", command->text.substr(command->text.find(' ') + 1)));
  }
}

std::string Line(absl::string_view label, absl::string_view text) {
  const std::string flat = absl::StrReplaceAll(text, {{"\n", " "}});
  size_t size = std::min(flat.size(), kLineBytesMax);
  // Never cuts inside a UTF-8 sequence.
  while (size < flat.size() && (static_cast<uint8_t>(flat[size]) & 0xc0) == 0x80) ++size;
  return absl::StrFormat("  %-12s %s%s\n", label, flat.substr(0, size),
                         size < flat.size() ? "..." : "");
}

std::string MomentText(const Journal& journal, const Cause::Moment& moment) {
  if (moment.event == 0) return moment.text;
  return absl::StrCat("at ", TimeText(journal, moment.event), ": ", moment.text);
}

Cause Undetermined(std::string why) {
  Cause cause;
  cause.proven = false;
  cause.notes = {std::move(why)};
  return cause;
}

}  // namespace

std::optional<Cause> FindCause(const Journal& journal, const Recording& recording,
                               const RunResult& result, const MessageDescriber& describe) {
  if (result.verdict != RunResult::Verdict::kViolation) return std::nullopt;
  const Failure failure = FindFailure(recording, result);
  const Past past(journal);
  const size_t state_at = std::min(result.message.find("\n    cluster state:"),
                                   result.message.find("\n    on the source:"));
  Inquiry inquiry{journal,
                  past,
                  describe,
                  result.oracle,
                  result.message.substr(0, state_at),
                  failure.clue,
                  DbOfVerdict(result.message)};
  for (ShardId& group : inquiry.clue.groups) {
    if (!IsSourceGroup(group)) continue;
    group = SourceGroup(group);
    inquiry.db = Db::kSource;
  }
  if (inquiry.clue.groups.empty()) {
    for (const uint64_t shard : inquiry.NumbersAfter("shard=")) {
      inquiry.clue.groups.emplace_back(static_cast<uint16_t>(shard));
    }
    if (inquiry.Says(" meta")) inquiry.clue.groups.push_back(kMetaGroup);
  }
  for (const size_t op : failure.witness) inquiry.witness.push_back(&recording.ops()[op]);
  const bool expected = journal.migrates() || IsAboutIndexes(inquiry) ||
                        IsOneOf(result.oracle, {"membership", "state-equality"});
  if (!journal.complete()) {
    if (!expected) return std::nullopt;
    return Undetermined("The run is too long to be recorded. Shrink it first.");
  }
  for (const Tracer tracer : TracersFor(inquiry)) {
    MaybeCause cause = tracer(inquiry);
    if (!cause) continue;
    AddContext(journal, &*cause);
    return cause;
  }
  if (!expected) return std::nullopt;
  return Undetermined("No stored element, index entry or replica was found to have gone wrong.");
}

std::string CauseText(const Journal& journal, const Cause& cause, absl::string_view replay) {
  std::string text = cause.proven            ? "Cause:\n"
                     : cause.subject.empty() ? "Cause: not determined.\n"
                                             : "Cause: not determined. This is the last step that "
                                               "concerns the subject, and it may be correct:\n";
  if (!cause.subject.empty()) {
    text += Line("Subject:", cause.subject);
    text += Line(cause.proven ? "Last right:" : "Before:", MomentText(journal, cause.before));
    text += Line("Step:", MomentText(journal, cause.step));
    text += Line("Afterwards:", cause.after);
  }
  for (size_t i = 0; i < std::min(cause.notes.size(), kNotesMax); ++i) {
    text += Line(i == 0 ? "Notes:" : "", cause.notes[i]);
  }
  if (cause.step.event == 0) return text;
  return absl::StrCat(text, "  Stop there:  ", replay, " --until event:", cause.step.event, "\n");
}

}  // namespace graphdb::sim::cause
