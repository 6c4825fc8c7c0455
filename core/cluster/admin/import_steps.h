// The changes of CopyState, and the entries for the shards, that begin, end or undo an import
// (docs/internals/migration.md). Each may be repeated, also by several nodes at once.
//
// Deterministic thread only.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "core/cluster/control/context.h"
#include "proto/shard.pb.h"

namespace graphdb::cluster::admin::import_steps {

// The stored state after a step, which is another request's if that one came first.
using State = Task<absl::StatusOr<v1::CopyState>>;

// Phase changes of one request, including those that lost to another request.
inline constexpr int kStepsMax = 32;
absl::Status ContendedError();

State Load(const control::Context& context);
// Replaces the state that `next` was derived from.
State Store(const control::Context& context, v1::CopyState next);

v1::ShardControl StepOf(const v1::CopyState& copy, v1::ImportStep step);
Task<absl::Status> SendStep(const control::Context& context, v1::CopyState copy,
                            v1::ImportStep step);

State TakeOver(const control::Context& context, v1::CopyState copy, uint64_t run);
// Lets the shards resume service once the outcome is decided.
State End(const control::Context& context, v1::CopyState copy);

// A load of rows is a write, so it must not end while the database is read-only (rule M2). Call it
// after loading the state from which the end is decided.
Task<absl::Status> CheckNotFenced(const control::Context& context);
// Once every shard is fenced: ends a load of rows that is decided, and makes any other check again.
Task<absl::Status> SettleRowLoad(const control::Context& context);

// Takes the unfinished import over in order to remove it.
State BeginAbort(const control::Context& context, v1::CopyState copy, uint64_t run);
bool IsAborting(const v1::CopyState& copy);
// Removes what unfinished imports have written, and decides that the earlier copy stays.
State Undo(control::JobRef job, v1::CopyState copy);
// An interrupted abort can leave parts of a relationship without its out edge, where no import
// finds them. This uses the abort's token, so a late page cannot remove what is imported next.
State FinishAbort(control::JobRef job, v1::CopyState copy);

}  // namespace graphdb::cluster::admin::import_steps
