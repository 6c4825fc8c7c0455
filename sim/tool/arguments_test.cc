#include "sim/tool/arguments.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "sim/swarm/swarm.h"
#include "sim/tool/command_table.h"
#include "sim/tool/explore_arguments.h"
#include "sim/tool/explore_command.h"
#include "sim/tool/run_spec.h"
#include "sim/tool/wire.h"

namespace graphdb::sim {
namespace {

// As ToolMain does it, for run and explain.
absl::StatusOr<Arguments> Parse(const std::vector<std::string>& args) {
  GRAPHDB_ASSIGN_OR_RETURN(const CommandLine line, ParseCommandLine(args));
  return ParseArguments(line.command, line.options);
}

absl::StatusOr<ExploreArguments> ParseExplore(std::vector<std::string> args) {
  args.insert(args.begin(), "explore");
  GRAPHDB_ASSIGN_OR_RETURN(const CommandLine line, ParseCommandLine(args));
  return ParseExploreArguments(line.options);
}

std::string ErrorOf(const std::vector<std::string>& args) {
  const auto parsed = Parse(args);
  return parsed.ok() ? "ok" : std::string(parsed.status().message());
}

TEST(ArgumentsTest, ReadsBothFormsOfAValue) {
  const auto parsed =
      Parse({"run", "--scenario", "a.txt", "--seed=7", "--mutate=rule-L3.crc", "--log=full"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->scenario, "a.txt");
  EXPECT_EQ(parsed->seed, 7u);
  EXPECT_EQ(parsed->mutant, "rule-L3.crc");
  EXPECT_EQ(parsed->log, LogDetail::kFull);
}

TEST(ArgumentsTest, MistakesNameOptionValueAndExpectation) {
  EXPECT_EQ(ErrorOf({"run", "--seed", "x"}), "--seed 'x': expected a number from 0 to 2^64-1");
  EXPECT_EQ(ErrorOf({"run", "--seeds", "9..1"}),
            "--seeds '9..1': expected A..B with A <= B, for example 1..500");
  EXPECT_EQ(ErrorOf({"run", "--log", "loud"}), "--log 'loud': expected none, short or full");
  EXPECT_EQ(ErrorOf({"run", "--jobs", "0"}), "--jobs '0': expected a number from 1 to 256");
  EXPECT_EQ(ErrorOf({"run", "--sead", "1"}), "unknown option '--sead'; did you mean '--seed'?");
  EXPECT_EQ(ErrorOf({"run", "--mutate"}), "--mutate requires a value");
  EXPECT_EQ(ErrorOf({"run", "--mutate=rule-T99"}),
            "--mutate 'rule-T99': expected an ID in sim/mutants/mutants.txt");
  EXPECT_EQ(ErrorOf({"run", "--swarm", "--scenario", "a"}),
            "give either --swarm or --scenario FILE");
  EXPECT_EQ(ErrorOf({"run"}), "give either --swarm or --scenario FILE");
  EXPECT_NE(ErrorOf({"run", "--swarm", "--reverse"}), "ok");
  EXPECT_EQ(ErrorOf({"explain", "--swarm", "--seeds", "1..2"}),
            "explain takes a single run; use --seed N instead of --seeds");
  EXPECT_EQ(ErrorOf({"run", "--swarm", "--html", "a"}), "--html requires the explain command");
}

TEST(CommandLineTest, MistakesGetASuggestionWhereOneIsClose) {
  EXPECT_EQ(ErrorOf({}), "no command given; see 'graphdb-sim --help'");
  EXPECT_EQ(ErrorOf({"explian"}), "unknown command 'explian'; did you mean 'explain'?");
  EXPECT_EQ(ErrorOf({"perambulate"}), "unknown command 'perambulate'; see 'graphdb-sim --help'");
  EXPECT_EQ(ErrorOf({"--versoin"}), "unknown option '--versoin'; did you mean '--version'?");
  EXPECT_EQ(ErrorOf({"shrink", "--second=5"}),
            "unknown option '--second'; did you mean '--seconds'?");
  EXPECT_EQ(ErrorOf({"run", "--moments", "5"}),
            "unknown option '--moments'; see 'graphdb-sim run --help'");
  EXPECT_EQ(ErrorOf({"run", "--swarm", "a\x1b"}),
            "unexpected argument 'a\\033'; see 'graphdb-sim run --help'");
}

TEST(CommandLineTest, EachCommandHasItsOwnHelpAndItsExamplesParse) {
  for (const CommandSpec& command : Commands()) {
    const std::string help = ParseCommandLine({command.name, "--help"})->text;
    EXPECT_EQ(ParseCommandLine({"help", command.name})->text, help);
    int examples = 0;
    for (absl::string_view line : absl::StrSplit(help, '\n')) {
      if (!absl::ConsumePrefix(&line, "  graphdb-sim ")) continue;
      ++examples;
      const auto parsed = ParseCommandLine(absl::StrSplit(line.substr(0, line.find(" <")), ' '));
      ASSERT_TRUE(parsed.ok()) << line << ": " << parsed.status();
      EXPECT_EQ(parsed->command, command.name);
    }
    EXPECT_GE(examples, 2) << command.name;
  }
}

TEST(CommandLineTest, TheLastValueWinsAndAValueMayBeEmptyOrLookLikeAnOption) {
  const auto parsed =
      Parse({"run", "--seed", "1", "--mutate=", "--swarm", "--seed=2", "--break-on", "--x [a,b]"});
  ASSERT_TRUE(parsed.ok()) << parsed.status();
  EXPECT_EQ(parsed->seed, 2u);
  EXPECT_EQ(parsed->mutant, "");
  EXPECT_EQ(parsed->break_on, "--x [a,b]");
}

TEST(ExploreArgumentsTest, ARangeIsRunAsItIsAndTimeSeeksPairs) {
  const auto range = ParseExplore({"--seeds", "3..9", "--json=x"});
  ASSERT_TRUE(range.ok());
  EXPECT_EQ(range->options.first_seed, 3u);
  EXPECT_EQ(range->options.last_seed, 9u);
  EXPECT_FALSE(range->options.seeks_pairs_after.has_value());
  EXPECT_EQ(range->json, "x");
  const auto timed = ParseExplore({"--seconds", "60", "--seed-base", "7"});
  ASSERT_TRUE(timed.ok());
  EXPECT_TRUE(timed->options.seeks_pairs_after.has_value());
  EXPECT_EQ(timed->options.first_seed, 7u);
  EXPECT_FALSE(ParseExplore({"--seeds", "3..9", "--seed-base", "7"}).ok());
}

TEST(ExploreArgumentsTest, TheFilesThatTheJsonNamesHaveAPlace) {
  const auto out_of = [](std::vector<std::string> args) {
    args.insert(args.end(), {"--seeds", "1..2"});
    const auto arguments = ParseExplore(args);
    return arguments->out + (arguments->out_given ? " given" : " of the JSON");
  };
  EXPECT_EQ(out_of({"--json", "a/x.json"}), "a/x.json.d of the JSON");
  EXPECT_EQ(out_of({"--json", "x.json", "--out", "kept"}), "kept given");
  EXPECT_EQ(out_of({"--json", "/dev/stdout"}), " given");
  EXPECT_EQ(out_of({}), " given");
}

TEST(ExploreArgumentsTest, TheReplayLineNamesTheMutantAndTheCommit) {
  EXPECT_EQ(TrialReplayLine(9, "toy.b", ""),
            "tools/dev sim run --swarm --seed 9 --mutate=toy.b --at unknown");
  EXPECT_EQ(TrialReplayLine(9, "", "abc"), "tools/dev sim run --swarm --seed 9 --at abc");
}

TEST(ArgumentsTest, ReplayLineCanBePasted) {
  const auto swarm = Parse({"run", "--swarm", "--seeds", "1..9", "--mutate=toy.b"});
  ASSERT_TRUE(swarm.ok());
  EXPECT_EQ(ReplayLine(*swarm, 4),
            "tools/dev sim run --swarm --seed 4 --mutate=toy.b --at unknown");
  const auto scenario = Parse({"run", "--scenario=s.txt", "--commit=abc"});
  ASSERT_TRUE(scenario.ok());
  EXPECT_EQ(ReplayLine(*scenario, 4), "tools/dev sim run --scenario s.txt --seed 4 --at abc");
}

TEST(ArgumentsTest, AnotherCommitIsRefused) {
  const auto check = [](const std::string& at, const std::string& commit, bool force) {
    std::vector<std::string> args = {"run", "--swarm", "--seed=4", "--at", at, "--commit", commit};
    if (force) args.push_back("--force");
    return CheckCommit(*Parse(args));
  };
  EXPECT_TRUE(check("0123456789ab", "0123456789ab", false).ok());
  EXPECT_TRUE(check("0123456", "0123456789ab", false).ok());
  EXPECT_TRUE(check("unknown", "0123456789ab", false).ok());
  EXPECT_TRUE(check("ffffffff", "0123456789ab", true).ok());
  EXPECT_FALSE(check("0123456789ab", "unknown", false).ok());
  EXPECT_TRUE(check("0123456789ab", "unknown", true).ok());
  EXPECT_TRUE(check("0123456789ab-dirty", "0123456789ab", false).ok());
  EXPECT_TRUE(check("0123456", "0123456789ab-dirty", false).ok());
  EXPECT_FALSE(check("ffffffff-dirty", "0123456789ab-dirty", false).ok());
  EXPECT_EQ(check("ffffffff", "0123456789ab", false).message(),
            "--at 'ffffffff': this program was built from commit 0123456789ab, where the same seed "
            "may give a different run; check out the other commit, or add --force");
}

TEST(ArgumentsTest, UntilIsAVirtualTimeOrAnEvent) {
  EXPECT_EQ(Parse({"run", "--swarm", "--until=12500ms"})->until, Duration::Milliseconds(12'500));
  EXPECT_EQ(Parse({"run", "--swarm", "--until=event:6638"})->until_event, 6638u);
  for (const char* bad : {"12", "s", "0s", "-3s", "1h", "99999999999s", "20000s",
                          "event:", "event:0", "event:-1", "event:5s"}) {
    EXPECT_FALSE(Parse({"run", "--swarm", "--until", bad}).ok()) << bad;
  }
  EXPECT_FALSE(Parse({"run", "--swarm", "--seeds=1..2", "--until=1s"}).ok());
  EXPECT_FALSE(Parse({"run", "--swarm", "--seeds=1..2", "--until=event:5"}).ok());
}

TEST(WireTest, AResultSurvivesThePipe) {
  RunResult result;
  result.seed = 12;
  result.verdict = RunResult::Verdict::kViolation;
  result.oracle = "bank";
  result.message = "sum 3";
  result.trace_hash = 0xfedcba9876543210u;
  result.virtual_time = Duration::Seconds(31);
  result.clients.multi_shard = 5;
  result.faults = {{"crash", 2}};
  result.cover = {{"toy.b", 9}};
  result.attachment = "\xff is not UTF-8";
  result.operations = {7, 0};
  result.constellations = {0xffffffffu};
  result.tape = {{ChoiceKind::kTie, ActorId(1), ActorId(2), 3}};
  result.moments = {{4, {Trigger::Kind::kElects, ShardId(5), 6}, Duration::Seconds(7)}};
  const std::string bytes = EncodeResult(result);
  RunResult back;
  ASSERT_TRUE(DecodeResult(bytes, &back));
  EXPECT_EQ(EncodeResult(back), bytes);
  EXPECT_EQ(back.trace_hash, result.trace_hash);
  EXPECT_EQ(back.faults, result.faults);
  EXPECT_EQ(back.attachment, result.attachment);
  EXPECT_EQ(back.operations, result.operations);
  EXPECT_EQ(back.constellations, result.constellations);
  EXPECT_EQ(back.tape, result.tape);
  EXPECT_EQ(back.moments.at(0).trigger, result.moments.at(0).trigger);
  for (size_t n = 0; n < bytes.size(); ++n) {
    RunResult torn;
    EXPECT_FALSE(DecodeResult(bytes.substr(0, n), &torn));
  }
}

TEST(ArgumentsTest, MigrationHasNoTape) {
  uint64_t seed = 1;
  while (!DrawSwarmOptions(seed).migration) ++seed;
  const auto arguments = Parse(
      {"run", "--swarm", "--seed", absl::StrCat(seed), "--write-scenario", "run.txt", "--tape"});
  ASSERT_TRUE(arguments.ok()) << arguments.status();
  EXPECT_EQ(LoadRunSpec(*arguments, /*statements=*/true).status().message(),
            "--tape is not available for a migration run; --write-scenario alone saves all of it");
}

}  // namespace
}  // namespace graphdb::sim
