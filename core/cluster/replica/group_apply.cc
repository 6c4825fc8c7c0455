// The applying side of GroupHost: committed entries, and the pause for one that has a load or
// has to read the disk.
#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/group_host.h"
#include "core/raft/codec.h"

namespace graphdb::cluster {
namespace {

// The collector seeks in the engine for each key that it deletes, usually in a cold block.
constexpr size_t kPutsPerDeletion = 8;

size_t WorkOf(const env::KvBatch& batch) {
  size_t work = 0;
  for (const env::KvBatch::Op& op : batch.ops()) {
    work += op.kind == env::KvBatch::Kind::kPut ? 1 : kPutsPerDeletion;
  }
  return work;
}

// Returns false if the entry has to read the disk.
absl::StatusOr<bool> FillBatch(StateMachine& machine, const raft::Entry& entry,
                               raft::Config* config, env::KvBatch* batch) {
  if (entry.kind == raft::EntryKind::kNormal) {
    GRAPHDB_ASSIGN_OR_RETURN(const bool applied, machine.ApplyFromMemory(entry, batch));
    return applied || GRAPHDB_MUTANT("rule-L11.discards-refused");
  }
  machine.Advance(entry, batch);
  if (entry.kind == raft::EntryKind::kConfig) {
    GRAPHDB_ASSIGN_OR_RETURN(*config, raft::DecodeConfig(entry.data));
    config->epoch = entry.index;
  }
  return true;
}

}  // namespace

void GroupHost::ApplyEntries(std::vector<raft::Entry> entries) {
  for (raft::Entry& entry : entries) {
    if (loading_) {
      behind_load_.push_back(std::move(entry));
    } else if (entry.kind == raft::EntryKind::kNormal && machine_->NeedsLoad(entry)) {
      PauseFor(std::move(entry), /*has_load=*/true);
    } else {
      env::KvBatch batch;
      const absl::StatusOr<bool> filled = FillBatch(*machine_, entry, &applied_.config, &batch);
      if (!filled.ok()) return Halt(filled.status());
      if (*filled) {
        WriteApplied(entry, std::move(batch));
      } else {
        PauseFor(std::move(entry), /*has_load=*/false);
      }
      if (halted_) return;
    }
  }
}

void GroupHost::WriteApplied(const raft::Entry& entry, env::KvBatch batch) {
  GRAPHDB_CHECK_SIM(entry.index == applied_.index.Next() && entry.term >= applied_.term)
      << "entry " << entry.index << " after " << applied_.index;
  GRAPHDB_CHECK_SIM(install_ == nullptr && !install_pending_);
  GRAPHDB_CHECK_SIM((entry.kind == raft::EntryKind::kConfig) ==
                    (applied_.config.epoch == entry.index));
  applied_.index = entry.index;
  applied_.term = entry.term;
  applied_ops_ += WorkOf(batch);
  absl::Status status;
  if (GRAPHDB_MUTANT("rule-L5.applied-with-data")) {
    env::KvBatch applied_only;
    PutApplied(&applied_only, group_, applied_);
    status = env_.kv.Write(group_, entry.index, std::move(applied_only));
  } else {
    PutApplied(&batch, group_, applied_);
  }
  if (status.ok()) status = env_.kv.Write(group_, entry.index, std::move(batch));
  if (!status.ok() && !GRAPHDB_MUTANT("cluster.engine-error-ignored")) return Halt(status);
  raft_->ApplyDone(entry.index);
  machine_->Applied(entry);
  NoticeRole();
}

void GroupHost::AnnounceValid(const raft::Entry& entry) {
  if (!is_leader() || !may_serve_ || options_.tuning.verdict_sample == 0) return;
  for (const auto& [replica, node] : raft_->config().voters) {
    if (replica != self_) link_.QueueValidEntry(node, group_, entry.term, entry.index);
  }
}

// The work starts in an event of its own, because it may end without waiting for anything.
void GroupHost::PauseFor(raft::Entry entry, bool has_load) {
  GRAPHDB_CHECK_SIM(behind_load_.empty() && entry.index == applied_.index.Next());
  loading_ = true;
  env_.scheduler.Post("group.load", [this, has_load, entry = std::move(entry)]() mutable {
    Spawn(ApplyInPause(std::move(entry), has_load), [this](const absl::Status& status) {
      if (halted_) return;
      if (!status.ok()) return Halt(status);
      loading_ = false;
      // A follower that waited for its next burst after each load could fall behind without limit.
      const Burst before = std::exchange(burst_, Burst::kRunning);
      PumpAfter([this] { ApplyEntries(std::exchange(behind_load_, {})); });
      burst_ = before;
    });
  });
}

// If prefetched blocks have left the memory again, the loop waits for them, so the entry always
// ends.
Task<absl::Status> GroupHost::ApplyInPause(raft::Entry entry, bool has_load) {
  absl::StatusOr<std::string> note = std::string();
  if (has_load) note = co_await load_.Run(*machine_, entry);
  if (!has_load) co_await load_.Prefetch(*machine_, entry);
  if (!note.ok() || halted_) co_return note.status();
  env::KvBatch batch;
  GRAPHDB_CO_RETURN_IF_ERROR(has_load ? machine_->ApplyLoaded(entry, *note, &batch)
                                      : machine_->Apply(entry, &batch));
  if (has_load) batch.Delete(LoadingRecordKey(group_));
  PumpAfter([&] { WriteApplied(entry, std::move(batch)); });
  co_return absl::OkStatus();
}

void GroupHost::PumpAfter(absl::FunctionRef<void()> apply) {
  GRAPHDB_CHECK_SIM(!pumping_);
  raft_->Tick(env_.clock.Monotonic());
  pumping_ = true;
  apply();
  if (!halted_) ReleaseReads();
  pumping_ = false;
  Pump();
}

}  // namespace graphdb::cluster
