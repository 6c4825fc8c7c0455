// The operator's `migrate` commands. The node that receives one passes it to the driver's node,
// where it changes the state by compare-and-set. The driver then brings the sides into line.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "core/cluster/control/context.h"
#include "proto/live.pb.h"

namespace graphdb::cluster::live {

class Driver;

// Named limits "migration.actor_bytes_max", "migration.schedule_steps_max" and
// "migration.schedule_interval_max".
inline constexpr size_t kActorBytesMax = 128;
inline constexpr int kScheduleStepsMax = 100;
inline constexpr uint64_t kScheduleIntervalMsMax = uint64_t{30} * 24 * 3600 * 1000;

// The admin job.
control::JobResult Migrate(control::JobRef job);

// Sends a request to the leader of the meta group, once.
Task<absl::StatusOr<v1::DriverReply>> AskDriver(const control::Context& context,
                                                v1::DriverRequest request, Duration timeout);
// Answers an encoded DriverRequest with an encoded DriverReply.
Task<std::string> ServeAtDriver(Driver& driver, std::string request);

}  // namespace graphdb::cluster::live
