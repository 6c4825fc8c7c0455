// PastClient: reads all nodes at random earlier timestamps.
//
// As the oracle `past` it checks that each result has exactly the nodes of its moment, and that no
// moment is refused which is younger than half of the retention.
//
// Deterministic thread only.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "sim/history/caller.h"
#include "sim/model/version_history.h"

namespace graphdb::sim {

class PastClient {
 public:
  explicit PastClient(Caller& caller) : caller_(caller) {}

  // Ends after Caller::finishing has been set, when it has read the oldest moment that it may.
  Task<void> Run();
  MaybeViolation Judge(const VersionHistory& model) const;

 private:
  struct Reading {
    Timestamp at;
    std::multiset<std::string> nodes;
  };

  // The oldest moment that the database offers once it has begun to keep its past.
  Task<Timestamp> AskForOldest();

  Caller& caller_;
  std::vector<Reading> readings_;
};

}  // namespace graphdb::sim
