// KnownNames: the labels, types and property keys that this node has seen in the graph, for the
// warnings about those that a statement may have misspelled.
//
// The graph has no dictionary of names, so a name that is not known yet is looked for in a snapshot
// of its own, which adds nothing to the reads of the statement's transaction.
//
// Invariants:
//   1. A name is reported only if a search that began after the statement has not found it.
//   2. At most one search runs, and a statement waits for it for at most kNameSearchWait.
//
// It belongs to the gateway's loop.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/cypher/api/advice.h"
#include "core/env/loop_ref.h"
#include "core/env/task.h"
#include "core/env/time.h"
#include "core/txn/client/transaction_manager.h"

namespace graphdb::cluster::statement {

inline constexpr Duration kNameSearchWait = Duration::Milliseconds(500);

class KnownNames {
 public:
  using Names = std::vector<cypher::GraphName>;

  explicit KnownNames(txn::TransactionManager& transactions) : transactions_(transactions) {}

  // For a gateway loop: `node` then searches, and this one only remembers when that is needless.
  void Delegate(env::LoopRef<KnownNames> node) { node_.emplace(node); }

  // Returns a warning for each of `names` that no element has. It may leave some out.
  Task<std::vector<cypher::Notification>> WarnOfUnknown(const Names& names);

 private:
  using Key = std::pair<cypher::GraphName::Kind, std::string>;
  static constexpr size_t kNamesKeptMax = 50'000;

  // What the node's loop answers to a gateway loop.
  struct Advice {
    std::vector<cypher::Notification> warnings;
    std::vector<std::pair<cypher::GraphName, Instant>> next_searches;
  };

  Task<Advice> AdviseOtherLoop(Names names);
  bool IsDue(const cypher::GraphName& name) const;
  Task<Names> Search(Names names);
  txn::AsyncOr<std::string> SearchIn(txn::GraphTransaction& graph, const Names& names,
                                     Names* missing);
  void Postpone(const cypher::GraphName& name, Duration pause);

  txn::TransactionManager& transactions_;
  std::optional<env::LoopRef<KnownNames>> node_;
  std::map<Key, Instant> next_search_;
  bool searching_ = false;
};

}  // namespace graphdb::cluster::statement
