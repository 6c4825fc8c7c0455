// The full-text and vector searches of a transaction (rules X9 and X10). Any element of the label
// can change a ranking, so the whole label is validated.
//
// Deterministic thread only.
#pragma once

#include <optional>
#include <string>

#include "core/txn/client/element_searcher.h"

namespace graphdb::txn {

// As FindPostings and FindCandidates of GraphTransaction.
AsyncOr<PostingsPage> SearchTerms(TransactionView& view, ElementSearcher& searcher,
                                  TermSearch search, std::optional<std::string> cursor);
AsyncOr<CandidatePage> SearchVectors(TransactionView& view, ElementSearcher& searcher,
                                     VectorSearch search, std::optional<std::string> cursor);

}  // namespace graphdb::txn
