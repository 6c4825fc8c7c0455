#include "sim/procedures/drills/commands_trial.h"

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/types/span.h"
#include "sim/procedures/drills/batches_trial.h"
#include "sim/procedures/drills/procedures.h"

namespace graphdb::sim {
namespace {

struct SchemaLine {
  const char* statement;
  const char* refusal;           // the detail of its error; empty for a success
  const char* listed = nullptr;  // the trial's indexes afterwards; null: not checked
};

constexpr SchemaLine kCollisions[] = {
    {"CREATE INDEX trial_a FOR (n:Trial) ON (n.a)", ""},
    {"CREATE INDEX trial_a FOR (n:Trial) ON (n.a)", "EquivalentIndexExists"},
    {"CREATE INDEX trial_a FOR (n:Trial) ON (n.b)", "IndexNameExists"},
    {"CREATE INDEX trial_b FOR (n:Trial) ON (n.a)", "IndexExists"},
    {"CREATE INDEX trial_b IF NOT EXISTS FOR (n:Trial) ON (n.a)", "", "labels trial_a"},
    {"CREATE INDEX labels FOR (n:Trial) ON (n.b)", "IndexNameExists"},
    {"CREATE CONSTRAINT trial_b FOR (n:Trial) REQUIRE n.b IS UNIQUE", ""},
    {"CREATE INDEX trial_c FOR (n:Trial) ON (n.b)", "IndexedByConstraint"},
    {"CREATE CONSTRAINT trial_c IF NOT EXISTS FOR (n:Trial) REQUIRE n.b IS UNIQUE", ""},
    {"CREATE CONSTRAINT trial_c IF NOT EXISTS FOR (n:Trial) REQUIRE n.b IS KEY",
     "ConstraintExists"},
    {"CREATE CONSTRAINT trial_b IF NOT EXISTS FOR (n:Trial) REQUIRE n.b IS KEY", ""},
    {"DROP INDEX trial_b", "IndexDropFailed"},
    {"DROP CONSTRAINT trial_a", "ConstraintDropFailed"},
    {"DROP CONSTRAINT labels", "ConstraintDropFailed"},
    {"DROP INDEX trial_c", "IndexDropFailed"},
    {"DROP INDEX trial_c IF EXISTS", "", "labels trial_a trial_b"},
};

constexpr SchemaLine kOtherKinds[] = {
    {"CREATE CONSTRAINT trial_a FOR (n:Trial) REQUIRE n.a IS :: INTEGER", ""},
    {"CREATE CONSTRAINT trial_b IF NOT EXISTS FOR (n:Trial) REQUIRE n.a IS :: INTEGER", ""},
    {"CREATE CONSTRAINT trial_b IF NOT EXISTS FOR (n:Trial) REQUIRE n.a IS :: STRING",
     "ConstraintExists"},
    {"CREATE CONSTRAINT trial_c FOR (n:Trial) REQUIRE n.c IS KEY", ""},
    {"CREATE CONSTRAINT trial_d IF NOT EXISTS FOR (n:Trial) REQUIRE n.c IS KEY", ""},
    {"CREATE CONSTRAINT trial_d IF NOT EXISTS FOR (n:Trial) REQUIRE n.c IS UNIQUE", ""},
    {"CREATE FULLTEXT INDEX trial_e FOR (n:Trial) ON EACH [n.e] "
     "OPTIONS {indexConfig: {`fulltext.analyzer_version`: 1}}",
     ""},
    {"CREATE FULLTEXT INDEX trial_e FOR (n:Trial) ON EACH [n.e]", "EquivalentIndexExists",
     "labels trial_c trial_e"},
};

constexpr SchemaLine kLookups[] = {
    {"CREATE LOOKUP INDEX trial_t IF NOT EXISTS FOR ()-[r]-() ON EACH type(r)", "", "labels"},
    {"CREATE LOOKUP INDEX trial_l FOR (n) ON EACH labels(n)", "IndexExists"},
    {"CREATE INDEX trial_a FOR (n:Trial) ON (n.a)", ""},
    {"DROP INDEX labels", "", "trial_a"},
    {"CREATE INDEX labels FOR (n:Trial) ON (n.b)", "IndexNameExists"},
    {"CREATE LOOKUP INDEX labels FOR ()-[r]-() ON EACH type(r)", "IndexNameExists"},
    {"CREATE LOOKUP INDEX trial_a FOR (n) ON EACH labels(n)", "IndexNameExists"},
    {"CREATE LOOKUP INDEX trial_a IF NOT EXISTS FOR (n) ON EACH labels(n)", "", "trial_a"},
    {"CREATE LOOKUP INDEX trial_t IF NOT EXISTS FOR ()-[r]-() ON EACH type(r)", "",
     "trial_a trial_t"},
    {"CREATE LOOKUP INDEX trial_u IF NOT EXISTS FOR ()-[r]-() ON EACH type(r)", ""},
    {"CREATE INDEX trial_t FOR (n:Trial) ON (n.b)", "IndexNameExists"},
    {"CALL db.awaitIndex('trial_t')", ""},
    {"CREATE LOOKUP INDEX FOR (n) ON EACH labels(n)", "", "labels trial_a trial_t"},
    {"DROP INDEX trial_t", "", "labels trial_a"},
    {"CALL db.awaitIndex('labels')", ""},
    {"CALL db.awaitIndex('trial_t')", "IndexNotFound"},
};

// Neo4j 5 gives these names (prod/testing/drivers/answers.txt).
constexpr SchemaLine kNeo4jNames[] = {
    {"CREATE INDEX FOR ()-[r:KNOWS]-() ON (r.since)", ""},
    {"CREATE INDEX trial_a FOR (n:Person) ON (n.name)", ""},
    {"CREATE FULLTEXT INDEX FOR (n:Person|Film) ON EACH [n.name, n.bio]", ""},
    {"CREATE CONSTRAINT FOR (n:`Zürich😀`) REQUIRE (n.z, n.a) IS UNIQUE", ""},
    {"DROP INDEX index_4b2e9408", "IndexDropFailed"},
    {"DROP INDEX index_6e62c571", ""},
    {"DROP INDEX index_26cccf09", ""},
    {"DROP CONSTRAINT constraint_a0f13946", "", "labels trial_a"},
};

v1::ClientRequest WithMetadata(const std::string& statement, const std::string& mark) {
  v1::ClientRequest request = CypherCommand(statement);
  v1::MapEntry& entry = *request.mutable_metadata()->add_entries();
  entry.set_key("mark");
  entry.mutable_value()->set_string_value(mark);
  return request;
}

v1::ClientRequest AsFirstRetry(v1::ClientRequest request) {
  request.set_retry(true);
  request.set_attempt(1);
  return request;
}

class CommandsTrial {
 public:
  explicit CommandsTrial(Console& console) : console_(console) {}

  void Run() {
    const std::vector<absl::Span<const SchemaLine>> scripts = {kCollisions, kOtherKinds, kLookups,
                                                               kNeo4jNames};
    for (const SchemaLine& line : console_.Pick(scripts)) Follow(line);
    const uint64_t dice = console_.rng().Below(8);
    if (dice < 2) UseMetadata();
    if (dice == 2 || dice == 3) RetryInVain();
    if (dice >= 4 && dice < 7) AwaitBuilds();
    if (dice == 7) RetryLate();
    if (console_.ok() && console_.nodes().size() > 1) TryBatchInDoubt(console_);
  }

 private:
  void Write(const std::string& text) { console_.Insist(console_.Complete(CypherCommand(text))); }

  // The strings in the first column.
  std::string Column(const v1::ClientRequest& request) {
    const v1::ClientResponse response = console_.Insist(request);
    std::vector<std::string> texts;
    for (const v1::Row& row : response.rows().rows()) texts.push_back(row.values(0).string_value());
    return absl::StrJoin(texts, " ");
  }

  void ExpectColumn(const v1::ClientRequest& request, const std::string& expected) {
    const std::string found = Column(request);
    console_.Expect(found == expected, absl::StrCat("`", request.query().text(), "` returns '",
                                                    found, "' instead of '", expected, "'"));
  }

  void ExpectIndexes(const std::string& condition, const std::string& names) {
    ExpectColumn(CypherCommand(absl::StrCat("SHOW INDEXES YIELD name, state, labelsOrTypes WHERE ",
                                            condition, " RETURN name ORDER BY name")),
                 names);
  }

  // A retry may succeed without a change where a first attempt is refused.
  void Follow(const SchemaLine& line) {
    console_.Note(line.statement);
    const CallResult result = console_.Settle(console_.Complete(CypherCommand(line.statement)));
    const bool is_right =
        Succeeded(result)
            ? *line.refusal == '\0' || console_.repeated()
            : *line.refusal != '\0' && result.response.error().error_detail() == line.refusal;
    console_.ExpectAnswer(is_right, "a schema command has the wrong outcome", result, line.refusal);
    if (line.listed == nullptr) return;
    ExpectIndexes("name STARTS WITH 'trial' OR name = 'labels'", line.listed);
  }

  // One attempt, which keeps the session of the request.
  CallResult Attempt(const v1::ClientRequest& request) {
    const Console::Pending call = std::make_shared<std::optional<CallResult>>();
    console_.world().Call(Console::kClient, console_.DrawGateway(), request, /*write=*/false,
                          [call](CallResult result) { *call = std::move(result); });
    return console_.Await(call);
  }

  void UseMetadata() {
    console_.Note("use the metadata of transactions");
    const std::string get = "CALL tx.getMetaData() YIELD metadata RETURN metadata.mark";
    ExpectColumn(WithMetadata(get, "sent"), "sent");
    ExpectColumn(WithMetadata(get, std::string(16u << 10, 'x')), "");
    ExpectColumn(WithMetadata("CALL tx.setMetaData({mark: 'set'}) " + get, "sent"), "set");
    console_.ExpectRefusal(CypherCommand("CALL tx.setMetaData({mark: range(1, 8000)})"), v1::LIMIT,
                           "txn.metadata_bytes_max");
    ExpectColumn(WithMetadata("SHOW TRANSACTIONS YIELD metaData WHERE metaData.mark = 'shown' "
                              "RETURN DISTINCT metaData.mark",
                              "shown"),
                 "shown");
    Write("CALL apoc.schema.assert({Asserted: ['a', 'b']}, null, false)");
    ExpectColumn(CypherCommand("SHOW INDEXES YIELD labelsOrTypes, properties WHERE labelsOrTypes = "
                               "['Asserted'] RETURN properties[0] AS name ORDER BY name"),
                 "a b");
  }

  void RetryInVain() {
    console_.Note("retry statements that cannot be repeated");
    const CallResult batches = Attempt(AsFirstRetry(console_.Complete(
        CypherCommand("UNWIND [1] AS i CALL () { CREATE (:Retried) } IN TRANSACTIONS"))));
    if (!IsTransient(batches)) console_.ExpectError(batches, v1::PARTIALLY_APPLIED, "be repeated");
    v1::ClientRequest large = console_.Complete(
        CypherCommand("CREATE (:Retried) WITH 1 AS one UNWIND range(1, 65) AS i RETURN $text"));
    v1::MapEntry& text = *large.mutable_query()->mutable_parameters()->add_entries();
    text.set_key("text");
    text.mutable_value()->set_string_value(std::string(16u << 10, 'x'));
    if (!Succeeded(Attempt(large))) return;
    const CallResult again = Attempt(AsFirstRetry(large));
    if (!IsTransient(again))
      console_.ExpectError(again, v1::PARTIALLY_APPLIED, "committed in full");
    ExpectColumn(CypherCommand("MATCH (n:Retried) RETURN toString(count(n))"), "1");
  }

  void AwaitBuilds() {
    console_.Note("wait for builds");
    const bool violated = console_.rng().Chance(1, 2);
    Write(absl::StrCat("UNWIND [1, ", violated ? 1 : 2, "] AS a CREATE (:Awaited {a: a})"));
    const Console::Pending creation = console_.Send(
        console_.DrawGateway(),
        CypherCommand("CREATE CONSTRAINT awaited FOR (n:Awaited) REQUIRE n.a IS UNIQUE"));
    const std::string wait =
        absl::StrCat("CALL db.awaitIndex('awaited', ", console_.rng().Chance(1, 3) ? 0 : 300, ")");
    CallResult result;
    std::string detail;
    do {
      result = console_.Settle(CypherCommand(wait));
      detail = result.response.error().error_detail();
    } while (console_.ok() && detail == "IndexNotFound" && !creation->has_value());
    if (Succeeded(result)) {
      console_.ExpectAnswer(!violated, "a constraint that is violated has come online", result);
      ExpectIndexes("name = 'awaited' AND state = 'ONLINE'", "awaited");
    } else {
      const bool has_cause = (detail == "IndexNotFound" && creation->has_value()) ||
                             (detail == "IndexCreationFailed" && violated) ||
                             (detail == "ProcedureTimedOut" && absl::EndsWith(wait, " 0)"));
      console_.ExpectAnswer(has_cause, "the wait for an index fails without a cause", result);
    }
    console_.Await(creation);
  }

  // The schema remembers the last 64 changes.
  void RetryLate() {
    console_.Note("retry a schema command that has been forgotten");
    v1::ClientRequest first =
        console_.Complete(CypherCommand("CREATE INDEX late FOR (n:L) ON n.a"));
    first.set_issued_unix_s(1);
    if (!Succeeded(Attempt(first))) return;
    Write("DROP INDEX late");
    for (int i = 0; i < 32; ++i) {
      Write("CREATE LOOKUP INDEX passing FOR ()-[r]-() ON EACH type(r)");
      Write("DROP INDEX passing");
    }
    const CallResult late = Attempt(AsFirstRetry(first));
    console_.ExpectAnswer(IsTransient(late), "a forgotten command has a known outcome", late);
    ExpectIndexes("name = 'late'", "");
    v1::ClientRequest recent = console_.Complete(first);
    recent.set_issued_unix_s(UINT32_MAX);
    const CallResult result = Attempt(AsFirstRetry(recent));
    console_.ExpectAnswer(!absl::StrContains(result.response.error().message(), "is older than"),
                          "a recent command counts as forgotten", result);
  }

  Console& console_;
};

}  // namespace

void TryCommands(Console& console) { CommandsTrial(console).Run(); }

}  // namespace graphdb::sim
