// Checks how scripts are split and run, and how results are printed, against a fake node.
#include "prod/files/script.h"

#include <fstream>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/query.h"
#include "prod/cli/result_output.h"
#include "prod/cli/testing/command_runner.h"
#include "prod/rpc/errors.h"
#include "prod/testing/fresh_folder.h"

namespace graphdb::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

std::vector<std::string> Split(const std::string& text) {
  const absl::StatusOr<std::vector<prod::ScriptStatement>> statements = prod::SplitScript(text);
  if (!statements.ok()) return {std::string(statements.status().message())};
  std::vector<std::string> texts;
  for (const prod::ScriptStatement& s : *statements)
    texts.push_back(absl::StrCat(s.line, " ", s.text));
  return texts;
}

TEST(ScriptTest, OnlySemicolonsOutsideQuotesAndCommentsSeparate) {
  EXPECT_THAT(Split(R"(A 'x;\';' "y;'"; B `z;\`;C)"),
              ElementsAre(R"(1 A 'x;\';' "y;'")", R"(1 B `z;\`)", "1 C"));
  EXPECT_THAT(Split("// it's;\n/* a;\n*/ A /*/;*/ 'http://x' // b;\r\n;;\r\nB\n// end"),
              ElementsAre("3 A /*/;*/ 'http://x'", "5 B"));
  EXPECT_THAT(Split(" ;\n"), ElementsAre());
}

TEST(ScriptTest, AHintStaysWithItsStatement) {
  EXPECT_THAT(Split("// a\n/*+ plain */ A; /*+ plain */;\nB; /*+ plain */"),
              ElementsAre("2 /*+ plain */ A", "3 B"));
}

TEST(ScriptTest, MistakesInTheTextNameTheirPlace) {
  EXPECT_THAT(Split("A;\né 'x;"),
              ElementsAre("line 2, column 3: this quotation mark is not closed"));
  EXPECT_THAT(Split("A; /* x"), ElementsAre(HasSubstr("line 1, column 4: this comment")));
  EXPECT_THAT(Split("A;\n:begin\nB;"), ElementsAre(HasSubstr("line 2, column 1: shell commands")));
  EXPECT_THAT(Split("\n'\xe9'"), ElementsAre(HasSubstr("line 2, column 2: the text is not UTF-8")));
}

class RunScriptTest : public ::testing::Test {
 protected:
  RunScriptTest() {
    cli_.node.responses.emplace_back().set_last(true);
    cli_.node.meanwhile = [this] {
      sent_.push_back(cli_.node.last_request.query().text());
      cli_.node.error = sent_.back() == "BAD" ? error_ : v1::ErrorInfo();
      cli_.node.responses.resize(sent_.back() == "BAD" ? 0 : 1);
    };
  }

  const std::string& Write(const std::string& text) {
    std::ofstream(file_) << text;
    return file_;
  }
  v1::QueryRows* rows() { return cli_.node.responses[0].mutable_rows(); }

  const std::string file_ = prod::FreshFolder() + "/a.cypher";
  CommandRunner cli_{AddQueryCommands};
  std::vector<std::string> sent_;
  v1::ErrorInfo error_;
};

TEST_F(RunScriptTest, TheSizeIsLimited) {
  EXPECT_TRUE(prod::ReadScript(Write("A;B;"), "", 4).ok());
  EXPECT_THAT(std::string(prod::ReadScript(file_, "", 3).status().message()),
              HasSubstr("script.bytes_max"));
}

TEST_F(RunScriptTest, AnErrorEndsTheScriptAndNamesItsLine) {
  error_ = prod::MakeError(absl::StatusCode::kInvalidArgument, v1::SYNTAX, "line 1, column 2: no");
  EXPECT_EQ(cli_.Run({"exec", "--file", Write("\xef\xbb\xbfX;\r// c\r  BAD;Y")}), kRefused);
  EXPECT_THAT(sent_, ElementsAre("X", "BAD"));
  EXPECT_THAT(cli_.err, HasSubstr("a.cypher: line 3, column 4: no\n"));
  EXPECT_THAT(cli_.err, HasSubstr("--from-statement 2"));
  EXPECT_EQ(cli_.Run({"exec", "--file", file_, "--from-statement", "3", "--format=json"}), kOk);
  EXPECT_EQ(sent_.back(), "Y");
  EXPECT_THAT(cli_.out, ::testing::MatchesRegex("\\[\\{.*\\}\n]\n"));
  EXPECT_EQ(cli_.Run({"exec", "--file", file_, "--from-statement", "4"}), kUsage);
  EXPECT_EQ(cli_.Run({"exec", "--file", file_, "X"}), kUsage);
}

TEST_F(RunScriptTest, AnUnknownOutcomeIsSettledBeforeTheScriptContinues) {
  error_ = prod::MakeError(absl::StatusCode::kUnknown, v1::OUTCOME_UNKNOWN, "lost");
  EXPECT_EQ(cli_.Run({"exec", "--timeout=1", "--file", Write("X;BAD;Y")}), kUnknown);
  const v1::ClientRequest lost = cli_.node.last_request;
  const std::string id = cli_.err.substr(cli_.err.find("Request id: ") + 12, 40);
  std::vector<v1::ClientRequest> requests;
  cli_.node.error.Clear();
  cli_.node.meanwhile = [&] { requests.push_back(cli_.node.last_request); };
  EXPECT_EQ(cli_.Run({"exec", "--request-id", id, "--file", file_}), kUsage);
  EXPECT_EQ(cli_.Run({"exec", "--request-id", id, "--file", file_, "--from-statement", "2"}), kOk);
  ASSERT_EQ(requests.size(), 2u);
  EXPECT_TRUE(requests[0].retry());
  EXPECT_EQ(requests[0].session(), lost.session());
  EXPECT_EQ(requests[0].sequence(), 2u);
  EXPECT_FALSE(requests[1].retry());
}

TEST_F(RunScriptTest, OnlyWritesGetTenMinutes) {
  cli_.Run({"exec", "X"});
  EXPECT_GT(cli_.node.last_request.timeout_ms(), 500'000u);
  cli_.Run({"exec", "X", "--timeout=5"});
  EXPECT_LE(cli_.node.last_request.timeout_ms(), 5'000u);
  cli_.Run({"query", "X"});
  EXPECT_LE(cli_.node.last_request.timeout_ms(), 30'000u);
}

TEST_F(RunScriptTest, CsvKeepsTextAsText) {
  rows()->add_columns("a,b");
  rows()->add_columns("=c");
  for (const char* text : {"plain", "", "007", "-5", "=1+1", " @x", "-2+3", "say \"hi\"\nnow"}) {
    v1::Row* const row = rows()->add_rows();
    row->add_values()->set_string_value(text);
    row->add_values();
  }
  v1::Row* const row = rows()->add_rows();
  row->add_values()->set_int_value(-5);
  row->add_values()->mutable_list_value()->add_items()->set_string_value("x");
  rows()->mutable_counters()->set_indexes_added(1);
  ASSERT_EQ(cli_.Run({"exec", "--format", "csv", "X"}), kOk);
  EXPECT_EQ(cli_.out,
            "\"a,b\",'=c\nplain,\n\"\",\n\"007\",\n\"-5\",\n'=1+1,\n\"' @x\",\n'-2+3,\n"
            "\"say \"\"hi\"\"\nnow\",\n-5,\"[\"\"x\"\"]\"\n");
  EXPECT_EQ(cli_.err, "indexes added: 1\n");
  cli_.Run({"exec", "--format", "csv", "--verbatim", "X"});
  EXPECT_THAT(cli_.out, HasSubstr("\n=1+1,\n"));
}

TEST_F(RunScriptTest, AProfileFollowsTheResult) {
  rows()->add_profile()->set_name("Project");
  v1::OperatorProfile* const seek = rows()->add_profile();
  seek->set_name("IndexSeek");
  seek->set_details(":A\x1b(id)");
  seek->set_depth(1);
  seek->set_rows(7);
  seek->set_calls(2);
  seek->set_time_ns(1'500'000);
  cli_.Run({"query", "X"});
  EXPECT_THAT(cli_.out,
              HasSubstr("  IndexSeek  0          7     2      1.500 ms  :A\\u001b(id)\n"));
  cli_.Run({"query", "X", "--format=json"});
  EXPECT_THAT(cli_.out, HasSubstr("\"time_ns\": 1500000"));
}

TEST_F(RunScriptTest, ResultsAreTablesWithCounts) {
  rows()->mutable_counters()->set_nodes_created(2);
  cli_.Run({"exec", "X"});
  EXPECT_EQ(cli_.out, "nodes created: 2\n");
  rows()->clear_counters();
  rows()->add_columns("n.name");
  rows()->add_columns("count(*)");
  v1::Row* const row = rows()->add_rows();
  row->add_values()->set_string_value("Zoë");
  row->add_values()->set_int_value(3);
  cli_.Run({"query", "X"});
  EXPECT_EQ(cli_.out, "n.name  count(*)\n'Zoë'   3\n(1 row)\n");
}

// A result of one column, whose rows exceed what the CLI holds back.
class LargeResultTest : public ::testing::Test {
 protected:
  static constexpr size_t kValueBytes = 1u << 20;
  static constexpr size_t kRows = kHeldBytesMax / kValueBytes + 4;

  static std::string ValueOf(size_t row) {
    return std::string(kValueBytes, static_cast<char>('a' + row));
  }

  // Sends the rows from `first` to before `end`, and then fails for `reason`, if there is one.
  void Answer(size_t first, size_t end, std::optional<v1::ErrorReason> reason = std::nullopt) {
    std::vector<v1::ClientResponse>& responses = cli_.node.responses;
    responses.assign(1, {});
    responses[0].mutable_rows()->add_columns("s");
    for (size_t row = first; row < end; ++row) {
      responses.emplace_back().mutable_rows()->add_rows()->add_values()->set_string_value(
          ValueOf(row));
    }
    responses.back().set_last(!reason.has_value());
    const absl::StatusCode code = reason == v1::UNAVAILABLE_SHARD
                                      ? absl::StatusCode::kUnavailable
                                      : absl::StatusCode::kInvalidArgument;
    cli_.node.error = reason.has_value() ? prod::MakeError(code, *reason, "no") : v1::ErrorInfo();
  }

  // The first attempt breaks off after `rows`, and the second begins with the row `first`.
  ExitCode RunTwice(size_t rows, size_t first, size_t end, const char* command = "query") {
    cli_.node.meanwhile = [=, this, attempts = 0]() mutable {
      attempts++ == 0 ? Answer(0, rows, v1::UNAVAILABLE_SHARD) : Answer(first, end);
    };
    return cli_.Run({command, "--format=csv", "X"});
  }

  static std::string Lines(size_t first, size_t end, const char* quote = "") {
    std::string text = "s\n";
    for (size_t row = first; row < end; ++row) {
      absl::StrAppend(&text, quote, ValueOf(row), quote, "\n");
    }
    return text;
  }

  CommandRunner cli_{AddQueryCommands};
};

TEST_F(LargeResultTest, EachFormatIsComplete) {
  Answer(0, kRows);
  ASSERT_EQ(cli_.Run({"query", "X"}), kOk);
  EXPECT_TRUE(cli_.out == absl::StrCat(Lines(0, kRows, "'"), "(", kRows, " rows)\n"));
  ASSERT_EQ(cli_.Run({"query", "--format=json", "X"}), kOk);
  const auto json = nlohmann::ordered_json::parse(cli_.out);
  EXPECT_EQ(json["rows"].size(), kRows);
  EXPECT_TRUE(cli_.out == json.dump(2) + "\n");
}

TEST_F(LargeResultTest, AnErrorLeavesNoResultOrOneThatIsVisiblyIncomplete) {
  Answer(0, 3, v1::SEMANTIC);
  EXPECT_EQ(cli_.Run({"query", "X"}), kRefused);
  EXPECT_EQ(cli_.out, "");
  Answer(0, kRows, v1::SEMANTIC);
  EXPECT_EQ(cli_.Run({"query", "X"}), kRefused);
  EXPECT_TRUE(cli_.out.ends_with("'\n(the result is incomplete)\n"));
  EXPECT_THAT(cli_.err, HasSubstr("the printed result is incomplete"));
  EXPECT_EQ(cli_.Run({"query", "--format=csv", "X"}), kRefused);
  EXPECT_TRUE(cli_.out.ends_with("\n\"the result is incomplete\n"));
  const std::string script = prod::FreshFolder() + "/a.cypher";
  std::ofstream(script) << "X;";
  EXPECT_EQ(cli_.Run({"query", "--format=json", "--file", script}), kRefused);
  EXPECT_TRUE(cli_.out.starts_with("[{"));
  EXPECT_TRUE(cli_.out.ends_with("\"\n    ]\n"));
}

TEST_F(LargeResultTest, ARetryPrintsEachRowOnceOrFails) {
  EXPECT_EQ(RunTwice(3, 1, 2), kOk);
  EXPECT_TRUE(cli_.out == Lines(1, 2));
  EXPECT_EQ(RunTwice(kRows - 1, 0, kRows), kOk);
  EXPECT_TRUE(cli_.out == Lines(0, kRows));
  for (const auto& [first, end] : {std::pair<size_t, size_t>(1, kRows + 1), {0, 2}}) {
    EXPECT_EQ(RunTwice(kRows - 1, first, end), kUnavailable);
    EXPECT_TRUE(cli_.out == Lines(0, kRows - 1) + "\"the result is incomplete\n");
  }
  EXPECT_EQ(RunTwice(kRows - 1, 0, 2, "exec"), kRefused);
  EXPECT_THAT(cli_.err, HasSubstr("the statement is committed"));
}

}  // namespace
}  // namespace graphdb::cli
