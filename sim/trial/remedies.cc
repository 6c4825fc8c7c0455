#include "sim/trial/remedies.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace graphdb::sim::trial {
namespace {

struct Framework {
  absl::string_view agent;  // a part of ClientTransaction::agent, in lower case
  absl::string_view retry;  // how to have a transaction repeated
  absl::string_view repeated_code = "transaction function";
  absl::string_view one_transaction = "one transaction function";
  absl::string_view key =
      "write only if the key is new: MERGE (o:Operation {id: $key}) ON CREATE "
      "SET ...";
  absl::string_view unknown_error = {};  // if a lost answer is never retried
};

constexpr Framework kSpringData = {
    "spring-data",
    "Repositories and @Transactional do not retry. Call the method from outside its transaction "
    "through a RetryTemplate or a @Retryable method, and retry if one of the causes of the "
    "exception is the driver's RetryableException.",
    "retried method",
    "one @Transactional method",
    "assign it to the @Id of an entity that the same @Transactional method saves, in place of a "
    "@GeneratedValue. Return early if existsById finds it.",
    "a TransactionSystemException"};

// The first row that matches applies.
constexpr Framework kFrameworks[] = {
    kSpringData,
    {"neo4j-ogm",
     "A session of Neo4j-OGM does not retry. Repeat the whole transaction in a loop with a new "
     "session.",
     "retried method", "one transaction of the session"},
    {"neomodel",
     "neomodel does not retry. Put the operation in `with db.transaction:`, and repeat that block "
     "in a loop after neo4j.exceptions.TransientError or SessionExpired.",
     "repeated block", "one `with db.transaction:` block",
     "store it in a property with unique_index=True. Use get_or_create in place of save, or take "
     "UniqueProperty as success.",
     "neo4j.exceptions.IncompleteCommit"},
    {.agent = "neo4j-python",
     .retry = "Use session.execute_write or driver.execute_query, which the driver runs again.",
     .unknown_error = "neo4j.exceptions.IncompleteCommit"},
    {"neo4j-javascript",
     "Use session.executeWrite or driver.executeQuery, which the driver runs again."},
    {"neo4j-java",
     "Use session.executeWrite or driver.executableQuery, which the driver runs again."},
    {"neo4j-go", "Use session.ExecuteWrite or neo4j.ExecuteQuery, which the driver runs again."},
    {"neo4j-dotnet",
     "Use session.ExecuteWriteAsync or driver.ExecutableQuery, which the driver runs again."},
    {"", "Use a transaction function, which the driver runs again."},
};

// Older releases of Spring Data send no name, but their parameters give them away.
const Framework& FrameworkOf(const ClientTransaction& sent) {
  const auto is_of_spring = [](const ClientStatement& statement) {
    return absl::StrContains(statement.query.text(), "$__id__") ||
           absl::StrContains(statement.query.text(), "$__entities__");
  };
  if (absl::c_any_of(sent.statements, is_of_spring)) return kSpringData;
  const std::string agent = absl::AsciiStrToLower(sent.agent);
  return *absl::c_find_if(
      kFrameworks, [&agent](const Framework& one) { return absl::StrContains(agent, one.agent); });
}

// Joins the parts, and breaks the lines to follow "  remedy: ".
template <typename... Parts>
std::string Paragraph(const Parts&... parts) {
  constexpr size_t kColumns = 100;
  constexpr absl::string_view kIndent = "    ";
  const std::string words = absl::StrCat(parts...);
  std::string text;
  size_t column = sizeof("  remedy:");
  for (const absl::string_view word : absl::StrSplit(words, ' ', absl::SkipEmpty())) {
    const bool breaks = column + word.size() >= kColumns;
    if (!text.empty()) text += breaks ? absl::StrCat("\n", kIndent) : " ";
    column = (breaks ? kIndent.size() : column + 1) + word.size();
    absl::StrAppend(&text, word);
  }
  return text;
}

// On a line of its own, so that it can be copied.
std::string IgnoreAdvice(const std::set<std::string>& properties) {
  constexpr size_t kNamedMax = 3;
  if (properties.empty()) return "";
  std::string text = "\n    If a retry may change the value, as with a count of attempts, add";
  size_t named = 0;
  for (const std::string& key : properties) {
    if (named++ < kNamedMax) absl::StrAppend(&text, " --ignore-property ", OneLine(key));
  }
  return text;
}

std::string HowToRetry(const ClientTransaction& sent) {
  return absl::StrCat(sent.auto_commit ? "No driver repeats an auto-commit statement. " : "",
                      FrameworkOf(sent).retry);
}

}  // namespace

std::string RetryRemedy(const ClientTransaction& sent) {
  return Paragraph(HowToRetry(sent), " Do not ignore the error of the last attempt.");
}

std::string FailedCommandRemedy(const ClientTransaction& hit, bool was_retried) {
  const std::string no_effect =
      absl::StrCat(" The ", FrameworkOf(hit).repeated_code,
                   " must have no effect outside its transaction, not even on a variable or an "
                   "iterator. Drivers pause for a second before a retry, so check the timeout of "
                   "the test too.");
  if (hit.fault == CommitFault::kLostAnswer) {
    return Paragraph(
        "After a broken connection, the transaction may have committed. A retry must recognize "
        "that by a key of the operation.",
        no_effect);
  }
  return Paragraph(was_retried ? "The transaction was repeated." : HowToRetry(hit), no_effect);
}

std::string KeyRemedy(const ClientTransaction& sent, const std::set<std::string>& properties) {
  return Paragraph("Choose a key for the operation outside the code that is repeated, and ",
                   FrameworkOf(sent).key,
                   " If this is a fixture, load it between CALL graphdb.sim.pauseFaults() and "
                   "CALL graphdb.sim.resumeFaults().") +
         IgnoreAdvice(properties);
}

std::string OneTransactionRemedy(const ClientTransaction& sent,
                                 const std::set<std::string>& properties) {
  return Paragraph("This write is repeated when another transaction fails. Make both in ",
                   FrameworkOf(sent).one_transaction,
                   ", or give it a key that makes it safe to repeat.") +
         IgnoreAdvice(properties);
}

std::string WholeOperationRemedy(const ClientTransaction& sent) {
  return Paragraph("If these writes are one operation, make them in ",
                   FrameworkOf(sent).one_transaction, ". Otherwise a failure can separate them.");
}

std::string RepeatRemedy(const ClientTransaction& sent) {
  const absl::string_view error = FrameworkOf(sent).unknown_error;
  return Paragraph("None is needed. To go on instead, catch ",
                   error.empty() || sent.auto_commit ? "the error of the connection" : error,
                   " and run the ", sent.auto_commit ? "statement" : "transaction",
                   " again with the same parameters.");
}

std::string StateRemedy(const ClientTransaction& sent, const std::set<std::string>& properties) {
  return Paragraph("The ", FrameworkOf(sent).repeated_code,
                   " changes a variable, an object or an iterator that outlives it. Create that "
                   "inside, and return the result.") +
         IgnoreAdvice(properties);
}

}  // namespace graphdb::sim::trial
