#include "core/graph/text/postings.h"

#include <algorithm>
#include <utility>

#include "absl/types/span.h"
#include "core/base/coding.h"

namespace graphdb::text {
namespace {

// Between the items of a list, so that a phrase does not match across two of them.
constexpr uint32_t kItemGap = 100;

using TakeTerm =
    absl::FunctionRef<void(uint32_t field, const std::string& term, uint64_t position)>;

Totals AnalyzeAll(Analyzer& analyzer, const std::vector<std::string>& fields,
                  const graph::PropertyMap& properties, TakeTerm take) {
  Totals totals(2 * fields.size());
  for (size_t field = 0; field < fields.size(); ++field) {
    const auto found = properties.find(fields[field]);
    if (found == properties.end()) continue;
    const graph::Value& value = found->second;
    uint64_t first = 0;
    for (const graph::Value& item :
         value.is_list() ? absl::MakeConstSpan(value.list()) : absl::MakeConstSpan(&value, 1)) {
      if (!item.is_string()) continue;
      const uint32_t positions =
          analyzer.Analyze(item.string(), [&](const std::string& term, uint32_t position) {
            totals[2 * field] = 1;
            ++totals[2 * field + 1];
            take(static_cast<uint32_t>(field), term, first + position);
          });
      first += positions + kItemGap;
    }
  }
  return totals;
}

}  // namespace

Document DocumentOf(Analyzer& analyzer, const std::vector<std::string>& fields,
                    const graph::PropertyMap& properties) {
  std::vector<std::pair<std::string, uint64_t>> terms;
  Document document;
  document.totals = AnalyzeAll(analyzer, fields, properties,
                               [&](uint32_t field, const std::string& term, uint64_t position) {
                                 terms.emplace_back(TermKey(field, term), position);
                               });
  std::sort(terms.begin(), terms.end());
  uint64_t last = 0;
  for (auto& [key, position] : terms) {
    const size_t field = static_cast<uint8_t>(key[0]);
    std::string& occurrences =
        document.occurrences.try_emplace(document.occurrences.end(), std::move(key))->second;
    if (occurrences.empty()) {
      PutVarint64(&occurrences, static_cast<uint64_t>(document.totals[2 * field + 1]));
      last = 0;
    }
    PutVarint64(&occurrences, position - std::exchange(last, position));
  }
  return document;
}

Totals TotalsOf(Analyzer& analyzer, const std::vector<std::string>& fields,
                const graph::PropertyMap& properties) {
  return AnalyzeAll(analyzer, fields, properties, [](uint32_t, const std::string&, uint64_t) {});
}

void AddTotals(const Totals& more, int64_t factor, Totals* sum) {
  sum->resize(std::max(sum->size(), more.size()));
  for (size_t i = 0; i < more.size(); ++i) (*sum)[i] += factor * more[i];
}

void Postings::Add(const Posting& posting) {
  PutBytes(&packed, posting.key);
  PutFixed64(&packed, posting.id);
  PutBytes(&packed, posting.occurrences);
}

void Postings::Add(uint64_t id, const Document& document, const TermSelector& selector) {
  AddTotals(document.totals, 1, &totals);
  for (const auto& [key, occurrences] : document.occurrences) {
    if (selector.Wants(key)) Add({key, id, occurrences});
  }
}

absl::Status Postings::ForEach(absl::FunctionRef<void(const Posting&)> visit) const {
  for (ByteReader in(packed); !in.empty();) {
    Posting posting;
    if (!in.Bytes(&posting.key) || posting.key.size() < 2 || !in.Fixed64(&posting.id) ||
        !in.Bytes(&posting.occurrences)) {
      return absl::DataLossError("the postings of a full-text search are malformed");
    }
    visit(posting);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::text
