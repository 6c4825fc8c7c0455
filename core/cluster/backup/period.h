// The period that the state of a backup promises, and how a loss in the target narrows it (rule
// B9).
//
// `fulls`, `through` and `newest` of the state say what was written. The period is what is left.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>

#include "core/cluster/backup/survey.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::backup {

// Whether a full snapshot leads to the newest moment that was written.
bool HasUsableFull(const v1::BackupState& state);
// Whether the chain of the present hold has such a snapshot.
bool HasBase(const v1::BackupState& state);
// Call it after `through` or `fulls` has changed.
void UpdateNewest(v1::BackupState* state);
// The newest full snapshot that is older than the moments to keep; null if there is none. Nothing
// before it is needed (rule B3).
const v1::FullBackup* HorizonOf(const v1::MetaStateView& meta);

// The latest period in which every moment can be restored. It begins with one of `fulls`.
std::optional<v1::BackupRange> PeriodOf(const v1::MetaStateView& meta);

// It only ever narrows the period, so findings may arrive late, twice and in any order.
void RecordLoss(const Loss& loss, int64_t now_unix_ms, v1::BackupState* state);

}  // namespace graphdb::cluster::backup
