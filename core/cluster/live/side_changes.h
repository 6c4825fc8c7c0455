// The calls of a live migration that read from the primary: its change log, its graph and its retry
// records. Each returns a bounded amount of data.
//
// Deterministic thread only.
#pragma once

#include "core/cluster/control/copy_check.h"
#include "core/cluster/live/side.h"

namespace graphdb::cluster::live {

SideResult PullChanges(const control::Context& context, v1::PullChanges pull);
// `replies` show every shard fenced and without prepared transactions.
SideResult ReadLastChanges(const control::Context& context, control::ControlReplies replies,
                           v1::LogPosition from);
SideResult ReadCopyPage(const control::Context& context, v1::ReadCopyPage page,
                        control::CopyCheck* check);
SideResult ReadRetries(const control::Context& context, v1::ReadRetries read);

}  // namespace graphdb::cluster::live
