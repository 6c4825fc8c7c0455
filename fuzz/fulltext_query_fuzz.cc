// Any text as a full-text query, with any analyzer: it is refused with its position or a limit, or
// it can be ranked. The text is also the document, so that its terms have postings.
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "core/base/check.h"
#include "core/base/utf8.h"
#include "core/graph/text/ranking.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace text = graphdb::text;
  using graphdb::graph::Value;
  const std::string input(reinterpret_cast<const char*>(data), size);
  const uint32_t version = size == 0 ? 1 : 1 + data[size - 1] % text::kAnalyzerVersion;
  const std::vector<text::AnalyzerInfo> analyzers = text::Analyzers(version);
  graphdb::graph::IndexDefinition index{"words", "Page", {"title", "body"}};
  index.analyzer = std::string(analyzers[size % analyzers.size()].name);
  index.analyzer_version = version;
  const absl::StatusOr<text::Query> query = text::ParseQuery(input, index);
  if (!query.ok()) {
    const absl::string_view message = query.status().message();
    GRAPHDB_CHECK(absl::StrContains(message, " at character ") ||
                  absl::StartsWith(message, "limit fulltext.") ||
                  graphdb::FirstInvalidUtf8(input).has_value())
        << message;
    return 0;
  }
  const absl::StatusOr<text::TermSelector> selector = text::TermSelector::Of(query->patterns);
  GRAPHDB_CHECK_OK(selector.status());
  text::Analyzer analyzer(index.analyzer, version);
  std::vector<text::Postings> parts(1);
  for (const uint64_t id : {1u, 2u}) {
    const Value body = Value::String(id == 1 ? input : "the quick brown fox");
    parts[0].Add(id, text::DocumentOf(analyzer, index.properties, {{"body", body}}), *selector);
  }
  const auto hits = text::Rank(*query, parts);
  GRAPHDB_CHECK(hits.ok() || absl::IsResourceExhausted(hits.status())) << hits.status().ToString();
  for (const text::Hit& hit : hits.value_or(std::vector<text::Hit>())) {
    GRAPHDB_CHECK(std::isfinite(hit.score) && hit.score >= 0) << hit.score;
  }
  return 0;
}
