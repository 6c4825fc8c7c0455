// FeedClient: follows the change feed through random gateways, and resumes at its last cursor.
//
// As the oracle `feed` it checks that it has received exactly the commits between its first and its
// last cursor, each once, whole and in order.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <vector>

#include "sim/history/caller.h"
#include "sim/model/version_history.h"

namespace graphdb::sim {

class FeedClient {
 public:
  explicit FeedClient(Caller& caller) : caller_(caller) {}

  // Ends after Caller::finishing has been set, when it has every commit.
  Task<bool> Run();
  MaybeViolation Judge(const VersionHistory& model) const;

 private:
  bool HasExpired(const v1::ErrorInfo& error) const;
  void Take(const v1::ChangeBatch& batch);
  void MoveTo(const std::string& cursor);

  Caller& caller_;
  std::string cursor_ = "now";
  Timestamp first_;  // of the cursors; 0: there has been none
  Timestamp last_;
  v1::ChangedTransaction partial_;
  std::vector<v1::ChangedTransaction> received_;
};

}  // namespace graphdb::sim
