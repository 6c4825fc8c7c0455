#include "sim/tool/diverge_command.h"

#include <algorithm>
#include <cstdio>

#include "absl/strings/str_format.h"
#include "core/base/coding.h"
#include "sim/run/run.h"
#include "sim/tool/event_story.h"
#include "sim/tool/report.h"
#include "sim/tool/run_apart.h"
#include "sim/tool/run_spec.h"
#include "sim/tool/shrink_run.h"

namespace graphdb::sim {
namespace {

constexpr int kEqual = 0, kDiffer = 1, kUsage = 2, kCannotTell = 3;
constexpr size_t kAround = 6;  // events shown on either side
constexpr size_t kHashBytes = 8;

// Its one note: the rolling hash after each event.
Apart Hashes(const RunOptions& options, const ProgramFactory& factory) {
  std::string hashes;
  RunTrace trace;
  trace.after_event = [&hashes](EventLoop& loop) {
    PutFixed64(&hashes, loop.trace_hash().value());
  };
  return RunApart(options, factory, std::move(trace),
                  [&](const RunResult&) { return Notes{hashes}; });
}

// Prints the events around `first`, which counts from 0, and returns the story of that one.
Notes Show(const RunOptions& options, const ProgramFactory& factory, size_t first,
           const MessageDescriber& describe) {
  EventStory story(first + 1);
  size_t passed = 0;
  std::string shown;
  RunTrace trace;
  trace.recorder = &story;
  trace.after_event = [&](EventLoop& loop) {
    const size_t event = passed++;
    story.Passed();
    if (event + kAround < first || event >= first + kAround) return;
    absl::StrAppendFormat(&shown, "%s event %d %12s %-8s %s\n", event == first ? ">" : " ",
                          event + 1, FormatTime(loop.now()), ActorName(loop.last_ran()),
                          loop.last_kind());
  };
  Apart apart = RunApart(options, factory, std::move(trace), [&](const RunResult&) {
    Notes notes = story.Lines(describe);
    notes.push_back(shown + (passed <= first ? ">  the end of the run\n" : ""));
    return notes;
  });
  if (!apart.notes.empty()) {
    std::printf("%s", apart.notes.back().c_str());
    apart.notes.pop_back();
  }
  std::printf("  %s", VerdictLine(apart.result).c_str());
  return std::move(apart.notes);
}

// Both runs around the first event that differs, and what is not the same in it.
void Tell(const RunOptions& a, const RunOptions& b, const ProgramFactory& factory, size_t first,
          const MessageDescriber& describe) {
  std::printf("first run:\n");
  const Notes story_a = Show(a, factory, first, describe);
  std::printf("second run:\n");
  const Notes story_b = Show(b, factory, first, describe);
  const std::string part = WhereStoriesPart(story_a, story_b);
  std::printf(
      "what differs in event %zu:\n%s", first + 1,
      part.empty() ? "  its kind, actor or time, or the bytes that it writes\n" : part.c_str());
}

absl::StatusOr<RunOptions> OptionsOf(const GivenOptions& args, bool statements) {
  const absl::StatusOr<RunSpec> spec = LoadWholeRun("diverge", args, statements);
  if (!spec.ok()) return spec.status();
  return spec->OptionsFor(spec->arguments.seed);
}

bool EndAlike(const RunResult& a, const RunResult& b) {
  return a.trace_hash == b.trace_hash &&
         SignatureOf(a.oracle, a.message) == SignatureOf(b.oracle, b.message);
}

}  // namespace

int DivergeMain(const CommandLine& line, const ProgramFactory& factory, bool statements,
                const MessageDescriber& describe) {
  const absl::StatusOr<RunOptions> a = OptionsOf(line.options, statements);
  const absl::StatusOr<RunOptions> b = OptionsOf(line.second_run, statements);
  for (const auto* options : {&a, &b}) {
    if (options->ok()) continue;
    std::fprintf(stderr, "graphdb-sim: %s\n", std::string(options->status().message()).c_str());
    return kUsage;
  }
  const Apart whole_a = Hashes(*a, factory);
  const Apart whole_b = Hashes(*b, factory);
  for (const Apart* whole : {&whole_a, &whole_b}) {
    if (!whole->notes.empty()) continue;
    std::printf("cannot compare: a run died before it reported its events\n%s",
                VerdictLine(whole->result).c_str());
    return kCannotTell;
  }
  const std::string& hashes_a = whole_a.notes[0];
  const std::string& hashes_b = whole_b.notes[0];
  if (hashes_a == hashes_b && EndAlike(whole_a.result, whole_b.result)) {
    std::printf("equal: %llu events, trace=%s\n",
                static_cast<unsigned long long>(whole_a.result.events),
                TraceHash::HexOf(whole_a.result.trace_hash).c_str());
    return kEqual;
  }
  const auto differs =
      std::mismatch(hashes_a.begin(), hashes_a.end(), hashes_b.begin(), hashes_b.end()).first;
  const size_t first = static_cast<size_t>(differs - hashes_a.begin()) / kHashBytes;
  std::printf("the first event that differs: %zu\n", first + 1);
  Tell(*a, *b, factory, first, describe);
  return kDiffer;
}

}  // namespace graphdb::sim
