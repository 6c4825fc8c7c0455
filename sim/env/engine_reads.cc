#include "sim/env/engine_reads.h"

#include <utility>

#include "core/base/buggify.h"
#include "core/base/check.h"
#include "core/base/cover.h"

namespace graphdb::sim {

// Only one step is refused, so a reader that ignores the error goes on with a wrong result.
bool EngineReads::AvoidDisk(bool avoid) {
  constexpr uint64_t kDepths = 6;
  GRAPHDB_CHECK(avoids_disk_ != avoid) << "scopes of MemoryOnly overlap";
  avoids_disk_ = avoid;
  steps_in_memory_ = 0;
  if (avoid && !watching_ && GRAPHDB_BUGGIFY("storage.block_on_disk")) {
    steps_in_memory_ = 1 + damage_.reads / kDepths % (uint64_t{1} << damage_.reads % kDepths);
  }
  return std::exchange(refused_, false);
}

absl::Status EngineReads::Refusal() {
  refused_ = true;
  return absl::CancelledError("engine: the block is not in memory");
}

// One draw for many reads: there are thousands of them in a second.
bool EngineReads::FailsOnce() {
  bool drawn = false;
  if (faults_.read_error_ppm != 0) {
    if (left_ == 0) left_ = 1 + random_.Below(2'000'000 / faults_.read_error_ppm);
    drawn = --left_ == 0;
  }
  Choices& choices = scheduler_.loop().choices();
  if (!drawn && !choices.replaying()) return false;
  return choices.Happens(ChoiceKind::kEngineRead, scheduler_.life().actor, kWorldActor,
                         damage_.reads, drawn);
}

absl::Status EngineReads::Look(absl::string_view key, bool begins) {
  if (scheduler_.loop().running() != scheduler_.life().actor) return absl::OkStatus();
  if (damage_.Covers(key)) {
    GRAPHDB_COVER("sim_kv.damaged_block_read");
  } else if (begins && FailsOnce()) {
    GRAPHDB_COVER("sim_kv.read_failed");
  } else {
    return absl::OkStatus();
  }
  met_damage_ = true;
  return absl::DataLossError("engine: a block's checksum is wrong (injected)");
}

}  // namespace graphdb::sim
