// Scrubber: one node's part of the search for damage. It verifies the node's files, has the
// replicas of the groups that it leads compared, and keeps the results in the identity file.
//
// The Raft log is not scrubbed: a running node serves entries from memory, and a start verifies
// every block.
//
// Invariants:
//   1. Damage is recorded only for a failed checksum or by the verdict of a comparison, and is
//      forgotten only when the same kind of check passes.
//   2. Every replica records the result of a comparison, so a new leader knows when one is due.
//   3. A node verifies its files for a request before it lets its replicas be read for it, because
//      a read that meets a bad checksum stops the node.
//
// Nothing runs below cluster version 4. Deterministic thread only.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "core/cluster/control/context.h"
#include "core/cluster/members/presence.h"
#include "core/cluster/scrub/digests.h"
#include "core/cluster/scrub/doubts.h"
#include "core/cluster/scrub/findings.h"
#include "core/cluster/scrub/quarantine.h"
#include "core/cluster/topology/roster.h"

namespace graphdb::cluster::scrub {

class Scrubber {
 public:
  using Reply = absl::AnyInvocable<void(const v1::NodeResponse&)>;

  Scrubber(const control::Context& context, KvGuard& engine, Roster& roster, Presence& presence,
           GroupTable& groups);

  // Whether the node must call CheckBeforeStart before it reads the engine. Requires the identity.
  bool DistrustsFiles() const;
  // Called once the identity file has been written at the start.
  void Load();
  // After a stop for damage: verifies the files and tells the peers, who can then rebuild the node
  // even if it stops again at once.
  void CheckBeforeStart(absl::AnyInvocable<void()> then);
  // Halts because the log cannot be opened. If the same damage has stopped the node before, the
  // peers are told first.
  void HaltForLog(const absl::Status& why);

  void RestrictReplicas() { quarantine_.Enforce(record_, doubts_); }
  void Tick();
  void Serve(const v1::NodeScrubRequest& request, Reply reply);

  bool damaged() const { return IsDamaged(record_.damage()); }
  // Whether other nodes should lead instead of this one.
  bool suspect() const { return damaged() || doubts_.AnyOpen(); }
  // A sentence about this node's damage, doubts or disputes; empty if there are none.
  std::string Finding() const;
  // The same, but only if other nodes serve in its place.
  std::string WhyAvoided() const { return quarantine_.isolates() ? Finding() : ""; }
  v1::NodeScrub Describe() const;

 private:
  struct Retry {
    uint32_t failures = 0;
    Instant not_before;
  };

  int64_t NowMs() const { return env_.clock.WallUnixMilliseconds(); }
  void Announce(int times, absl::AnyInvocable<void()> then);
  bool IsDue(int64_t ended_unix_ms) const;
  bool OwesFileCheck() const { return record_.files().request() < record_.request(); }
  void NoteRequest(uint64_t request);
  void TakeContradictions();
  void TakeDisagreements();
  void ForgetDeletedReplicas();
  void VerifyFiles(uint64_t bytes_per_second, Roster::Saved then);
  void OnVerified(const absl::Status& status, uint64_t request);
  bool NeedsComparison(const GroupHost& host);
  void Compare(const GroupHost& host);
  void OnCompared(ShardId group, const std::optional<v1::ReplicaCheck>& check);
  v1::ReplicaDigest ServeDigest(const v1::NodeScrubRequest& request);
  void TakeVerdict(ShardId group, v1::ReplicaCheck verdict, Roster::Saved saved);
  const v1::ReplicaCheck& LastCheck(ShardId group) const;
  v1::ReplicaCheck& MutableCheck(ShardId group);
  // `saved` may be null.
  void Publish(Roster::Saved saved);

  const control::Context& context_;
  env::Env& env_;
  const ScrubOptions& options_;
  Roster& roster_;
  Presence& presence_;
  GroupTable& groups_;
  Digests digests_;
  Doubts doubts_;
  Quarantine quarantine_;
  v1::ScrubRecord record_;
  std::string logged_finding_;
  bool loaded_ = false;
  bool verifying_ = false;
  Instant verify_not_before_;
  bool comparing_ = false;
  uint32_t rounds_ = 0;
  uint64_t disagreements_ = 0;  // of all replicas with their leaders, when last counted
  std::map<ShardId, Retry> retries_;
};

}  // namespace graphdb::cluster::scrub
