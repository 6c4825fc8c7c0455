// FeedClient: follows the change feed through random gateways, and resumes at its last cursor.
//
// FeedLog judges what it has received.
//
// Deterministic thread only.
#pragma once

#include "sim/history/caller.h"
#include "sim/history/feed_log.h"
#include "sim/model/version_history.h"

namespace graphdb::sim {

class FeedClient {
 public:
  explicit FeedClient(Caller& caller) : caller_(caller) {}

  // Ends after Caller::finishing has been set, when it has every commit.
  Task<void> Run();
  MaybeViolation Judge(const VersionHistory& model) const;

 private:
  bool HasExpired(const v1::ErrorInfo& error) const;
  void Take(const v1::ChangeBatch& batch);

  Caller& caller_;
  FeedLog log_;
};

}  // namespace graphdb::sim
