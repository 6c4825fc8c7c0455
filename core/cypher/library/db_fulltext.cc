// db.index.fulltext: full-text search.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/index_calls.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace library {
namespace {

constexpr size_t kMemoryPerPostingByte = 4;  // with the lists that ranking builds
constexpr size_t kPostingBytesPerRow = 64;   // of work
constexpr uint64_t kBestOnShardsMax = 1'000;

// An error of the query's text must not look like one of the transaction.
absl::Status SearchError(const ProcedureCall& call, const absl::Status& status) {
  std::string message = absl::StrCat(call.name(), ": ", status.message());
  if (absl::IsResourceExhausted(status)) return LimitError("fulltext", std::move(message));
  if (!absl::IsInvalidArgument(status)) return status;
  return RuntimeError("ProcedureError", "ProcedureCallFailed", std::move(message));
}

// The best match comes first.
txn::AsyncOr<std::vector<text::Hit>> FindMatches(ProcedureCall& call, const text::Query& query,
                                                 txn::TermSearch search) {
  std::vector<text::Postings> parts;
  size_t bytes = 0;
  std::optional<std::string> cursor;
  for (bool open = !search.patterns.empty(); open; open = cursor.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::PostingsPage page,
                                co_await call.transaction().FindPostings(search, cursor));
    if (page.best.has_value()) co_return *std::move(page.best);
    for (text::Postings& part : page.parts) {
      bytes += part.packed.size();
      GRAPHDB_CO_RETURN_IF_ERROR(call.Hold(part.packed.size() * kMemoryPerPostingByte));
      parts.push_back(std::move(part));
    }
    cursor = std::move(page.next);
  }
  // Much work leaves the event loop here, before it is done.
  GRAPHDB_CO_RETURN_IF_ERROR(
      co_await call.Work(bytes * search.patterns.size() / kPostingBytesPerRow));
  absl::Status stopped;
  const text::CountSteps count = [&](uint64_t steps) {
    return stopped = CountWork(call.eval(), steps);
  };
  absl::StatusOr<std::vector<text::Hit>> hits =
      text::Rank(query, parts, text::kRankingStepsMax, count);
  GRAPHDB_CO_RETURN_IF_ERROR(stopped);
  if (!hits.ok()) co_return SearchError(call, hits.status());
  co_return hits;
}

template <bool kOfRelationships>
Task<absl::Status> QueryText(ProcedureCall& call) {
  Config config(call.name(), call[2]);
  const int64_t skip = config.Integer("skip", 0);
  const int64_t limit = config.Integer("limit", INT64_MAX);
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      graph::IndexDefinition index,
      co_await IndexOfCall(call, graph::IndexKind::kFullText, kOfRelationships));
  graph::IndexDefinition of_query = index;
  of_query.analyzer = config.String("analyzer", index.analyzer);
  of_query.analyzer_version = text::VersionWithAnalyzer(of_query.analyzer, index.analyzer_version);
  GRAPHDB_CO_RETURN_IF_ERROR(config.status());
  if (skip < 0 || limit < 0)
    co_return InvalidArgument(call.name(), "skip and limit cannot be negative");
  if (!text::IsAnalyzer(of_query.analyzer)) {
    co_return InvalidArgument(call.name(), "there is no analyzer '" + of_query.analyzer + "'");
  }
  GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(call[1].string().size()));
  const absl::StatusOr<text::Query> query = text::ParseQuery(call[1].string(), of_query);
  if (!query.ok()) co_return SearchError(call, query.status());
  txn::TermSearch search{std::move(index), query->patterns};
  const uint64_t rows = std::min(static_cast<uint64_t>(limit), call.rows_wanted());
  if (const uint64_t best = static_cast<uint64_t>(skip) + rows; best <= kBestOnShardsMax) {
    search.ranking = {call[1].string(), of_query.analyzer, of_query.analyzer_version,
                      static_cast<uint32_t>(best)};
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto hits,
                              co_await FindMatches(call, *query, std::move(search)));
  const size_t first = std::min(hits.size(), static_cast<size_t>(skip));
  co_return co_await YieldHits(call, kOfRelationships,
                               absl::MakeConstSpan(hits).subspan(first, rows));
}

Task<absl::Status> ListAnalyzers(ProcedureCall& call) {
  for (const text::AnalyzerInfo& one : text::Analyzers()) {
    GRAPHDB_CO_RETURN_IF_ERROR(
        call.Yield({Text(one.name), Text(one.description), Texts(one.stop_words)}));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> AwaitRefresh(ProcedureCall&) { co_return absl::OkStatus(); }

constexpr BuiltinProcedure kFullTextProcedures[] = {
    {"db.index.fulltext.awaitEventuallyConsistentIndexRefresh()", ProcedureMode::kRead,
     "Returns at once, because a search always sees every committed write.", AwaitRefresh,
     kRepeatable},
    {"db.index.fulltext.listAvailableAnalyzers() :: (analyzer :: STRING, description :: STRING, "
     "stopwords :: LIST<STRING>)",
     ProcedureMode::kRead, "Lists the analyzers of full-text indexes.", ListAnalyzers, kRepeatable},
    {"db.index.fulltext.queryNodes(indexName :: STRING, queryString :: STRING, options = {} :: "
     "MAP) "
     ":: (node :: NODE, score :: FLOAT)",
     ProcedureMode::kRead,
     "Searches a full-text index, and gives the best match first. The options are skip, limit and "
     "analyzer.",
     QueryText<false>},
    {"db.index.fulltext.queryRelationships(indexName :: STRING, queryString :: STRING, options = "
     "{} "
     ":: MAP) :: (relationship :: RELATIONSHIP, score :: FLOAT)",
     ProcedureMode::kRead, "As db.index.fulltext.queryNodes, for an index on relationships.",
     QueryText<true>},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> FullTextProcedures() { return library::kFullTextProcedures; }

}  // namespace graphdb::cypher
