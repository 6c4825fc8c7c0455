// ObservedRun: the transactions of one run of an application, each with the changes that the
// database has stored for it.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "sim/rehearse/stored_history.h"
#include "sim/serve/client_transaction.h"

namespace graphdb::sim::trial {

using rehearse::Changes;
using rehearse::ElementChange;
using rehearse::ElementRef;
using rehearse::ModelGraph;
using rehearse::StoredHistory;

struct Observed {
  bool committed() const { return sent->end == ClientTransaction::End::kCommitted; }
  // Indented lines with its outcome, its statements and its changes.
  std::string Describe(const std::string& role, bool with_statements = true) const;

  std::shared_ptr<const ClientTransaction> sent;
  std::string kind;
  // A retry has the same opening, but may continue differently.
  std::string opening;
  std::vector<std::string> arguments = {};  // the exact texts and each parameter, sorted
  Changes changes = {};
};

using ObservedRun = std::vector<Observed>;  // in the order of the log

// Eight hex digits for the shapes of its statements. A statement in a loop counts once.
std::string KindOf(const ClientTransaction& transaction);

// Requires that the served run has finished without a failure.
StoredHistory HistoryOf(Deployment& deployment);
ObservedRun Observe(const TransactionLog& log, StoredHistory& history);
// Those that have changed the graph, in the order of their commits.
std::vector<const Observed*> CommitsOf(const ObservedRun& run);
// The commit of `reference` that has the same place among those of its kind. May be null.
const Observed* CounterpartOf(const Observed& one, const ObservedRun& run,
                              const ObservedRun& reference);

// Null if the element or the property is missing.
graph::Value PropertyOf(const std::optional<graph::Node>& element, const std::string& key);
// Empty if the element was created or deleted.
std::vector<std::string> ChangedProperties(const ElementChange& change);
// For example "(:Order)" or "[:PAID]".
std::string SortOf(ElementRef ref, const ElementChange& change);

}  // namespace graphdb::sim::trial
