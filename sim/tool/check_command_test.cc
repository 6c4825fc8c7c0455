#include "sim/tool/check_command.h"

#include <gtest/gtest.h>

namespace graphdb::sim {
namespace {

std::string Refusal(std::vector<std::string> args) {
  args.insert(args.begin(), "check");
  const auto line = ParseCommandLine(args);
  return std::string(
      (line.ok() ? ParseCheckArguments(line->options).status() : line.status()).message());
}

TEST(CheckCommandTest, ArgumentsAreNamedInRefusals) {
  EXPECT_EQ(Refusal({"a.edn", "--model", "set"}), "--model 'set': expected register, kv or append");
  EXPECT_EQ(Refusal({"a.edn"}), "check requires --model register, kv or append");
  EXPECT_EQ(Refusal({"--model=kv"}), "check requires a history file, or - for standard input");
  EXPECT_EQ(Refusal({"-", "--model=kv"}), "");
  EXPECT_EQ(Refusal({"a", "b", "--model=kv"}),
            "unexpected argument 'b'; see 'graphdb-sim check --help'");
  EXPECT_EQ(Refusal({"a", "--model=kv", "--budget", "0"}),
            "--budget '0': expected a number of steps above 0");
  EXPECT_EQ(Refusal({"a", "--fast"}), "unknown option '--fast'; see 'graphdb-sim check --help'");
}

CheckAnswer Check(const char* model, uint64_t budget, const char* text) {
  const auto answer = CheckHistory({"h.edn", model, budget}, text);
  EXPECT_TRUE(answer.ok()) << answer.status();
  return answer.ok() ? *answer : CheckAnswer{-1, ""};
}

TEST(CheckCommandTest, EachVerdictHasItsStatusAndFirstLine) {
  constexpr char kStale[] =
      "{:process 0, :type :invoke, :f :write, :value 1}\n"
      "{:process 0, :type :ok, :f :write, :value 1}\n"
      "{:process 0, :type :invoke, :f :read, :value nil}\n"
      "{:process 0, :type :ok, :f :read, :value 2}\n";
  const CheckAnswer stale = Check("register", 100, kStale);
  EXPECT_EQ(stale.status, 1);
  EXPECT_EQ(stale.text,
            "linearizable=false\n"
            "register is not linearizable; an operation saw a value that was never written:\n"
            "    process 0 in line 3 (answered in line 4) read 2\n");
  // A value that was written twice takes a search.
  const CheckAnswer twice = Check("register", 1,
                                  "{:process 0, :type :invoke, :f :write, :value 1}\n"
                                  "{:process 0, :type :ok, :f :write, :value 1}\n"
                                  "{:process 0, :type :invoke, :f :write, :value 1}\n"
                                  "{:process 0, :type :ok, :f :write, :value 1}\n"
                                  "{:process 0, :type :invoke, :f :read, :value nil}\n"
                                  "{:process 0, :type :ok, :f :read, :value 1}\n");
  EXPECT_EQ(twice.status, 3);
  const CheckAnswer skew = Check("append", 1,
                                 "{:process 7, :type :invoke, :f :txn, :value [[:r :x nil]]}\n"
                                 "{:process 7, :type :ok, :f :txn, :value [[:r :x [9]]]}\n");
  EXPECT_EQ(skew.status, 1);
  EXPECT_EQ(skew.text,
            "linearizable=false\n"
            "list-append.garbage: a read returned 9, which no transaction appended\n"
            "    T0 (process 7 in line 1) read :x [9]\n");
  EXPECT_EQ(Check("kv", 10,
                  "{:process 0, :type :invoke, :f :get, :key \"k\", :value nil}\n"
                  "{:process 0, :type :ok, :f :get, :key \"k\", :value \"\"}\n")
                .text,
            "linearizable=true\n");
}

}  // namespace
}  // namespace graphdb::sim
