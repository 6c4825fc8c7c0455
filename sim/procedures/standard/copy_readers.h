// CopyReaders: clients that read the cluster while an import runs. Each read must see the earlier
// copy or the complete new one. The new copy must not be visible before the import's last request,
// and the earlier one must not be visible once the new one has been.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "sim/check/history.h"
#include "sim/client/session.h"
#include "sim/model/graph_ledger.h"
#include "sim/world/world.h"

namespace graphdb::sim {

class CopyReaders {
 public:
  // `world` outlives it. The readers are as many and as fast as the plan's clients.
  CopyReaders(World& world, const MigrationPlan& plan);

  // Requires idle(). Both graphs must stay valid until the readers are idle again.
  void Start(const LedgerGraph& earlier, const LedgerGraph& next);
  // The import is about to send its last request.
  void AllowNext() { next_allowed_ = true; }
  void Stop() { running_ = false; }
  bool idle() const;

  uint64_t reads() const { return counters_.acknowledged; }
  const MaybeViolation& violation() const { return violation_; }

 private:
  void Read(Session& session);
  void Check(const v1::BatchRequest& batch, const OpOutcome& outcome);

  World& world_;
  const Duration think_max_;
  SessionCounters counters_;
  std::vector<std::unique_ptr<Session>> sessions_;
  const LedgerGraph* earlier_ = nullptr;
  const LedgerGraph* next_ = nullptr;
  std::vector<uint64_t> changed_;  // nodes whose content or relationships differ between the two
  bool running_ = false;
  bool next_allowed_ = false;
  std::optional<Duration> next_seen_;  // when the first read of the new copy ended
  MaybeViolation violation_;           // the first one
};

}  // namespace graphdb::sim
