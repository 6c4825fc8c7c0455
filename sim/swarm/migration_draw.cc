#include "sim/swarm/migration_draw.h"

#include <initializer_list>
#include <iterator>
#include <vector>

namespace graphdb::sim {
namespace {

using Damage = MigrationPlan::Damage;
using File = MigrationPlan::File;
using Kind = PlannedFault::Kind;
using Transfer = MigrationPlan::Transfer;

constexpr uint32_t kClusterNodes = 3;

// A single node has no links to cut.
constexpr Kind kOnOneNode[] = {Kind::kPowerCut, Kind::kKill,      Kind::kSlowDisk, Kind::kPause,
                               Kind::kFailSync, Kind::kFailWrite, Kind::kRarePath, Kind::kMidWrite,
                               Kind::kMidFlush, Kind::kFullDisk};

uint32_t Between(Dice dice, uint32_t low, uint32_t high) { return low + dice(high - low + 1); }

bool OneIn(Dice dice, uint32_t n) { return dice(n) == n - 1; }

// `value` one time in `n`, otherwise 0.
uint32_t Sometimes(Dice dice, uint32_t n, uint32_t low, uint32_t high) {
  const bool on = OneIn(dice, n);
  const uint32_t value = Between(dice, low, high);
  return on ? value : 0;
}

template <typename T>
T OneOf(Dice dice, std::initializer_list<T> values) {
  return values.begin()[dice(static_cast<uint32_t>(values.size()))];
}

std::vector<uint32_t> Numbers(Dice dice, uint32_t count_max, uint32_t low, uint32_t high) {
  std::vector<uint32_t> numbers;
  for (uint32_t i = 0; i < count_max; ++i) {
    const bool on = OneIn(dice, 2);
    const uint32_t number = Between(dice, low, high);
    if (on) numbers.push_back(number);
  }
  return numbers;
}

std::vector<PlannedFault> Faults(Dice dice, uint32_t nodes, uint32_t count_max,
                                 uint32_t within_ms) {
  std::vector<PlannedFault> faults;
  for (uint32_t i = 0; i < count_max; ++i) {
    const bool on = OneIn(dice, 2);
    const uint32_t kind = dice(kDrawnFaultKinds);
    PlannedFault fault;
    fault.kind = nodes == 1 ? kOnOneNode[kind % std::size(kOnOneNode)] : static_cast<Kind>(kind);
    fault.node = dice(kClusterNodes) % nodes;
    fault.at_ms = dice(within_ms);
    fault.for_ms = Between(dice, 20, 1'500);
    if (on) faults.push_back(fault);
  }
  return faults;
}

void DrawSource(Dice dice, MigrationPlan* plan) {
  plan->buggify = OneIn(dice, 3);
  plan->lost_percent = Sometimes(dice, 5, 1, 3);
  plan->retention_periods = Sometimes(dice, 3, 1, 4);
  plan->source_nodes = OneOf<uint32_t>(dice, {1, 1, 3});
  plan->source_shards = Between(dice, 1, 4);
  plan->clients = Between(dice, 1, 3);
  plan->ids = Between(dice, 1, 40);
  plan->load_ms = dice(1'000);
  plan->think_ms = OneOf<uint32_t>(dice, {60, 20, 5, 1});
  plan->page = OneOf<uint32_t>(dice, {2'000, 10, 3, 1});
  plan->purge_percent = OneOf<uint32_t>(dice, {0, 0, 0, 60, 90, 100});
  plan->source = Faults(dice, plan->source_nodes, 2, 1'500);
  plan->snapshot_crashes = Numbers(dice, 2, 1, 120);
}

void DrawRestore(const MigrationDraw& draw, Dice dice, MigrationPlan* plan) {
  plan->batch = OneOf<uint32_t>(dice, {512, 20, 20, 3});
  const uint32_t last_damage = static_cast<uint32_t>(Damage::kSwapLines);
  plan->damage = static_cast<Damage>(Sometimes(dice, draw.damage_one_in, 1, last_damage));
  const uint32_t damage_at = dice(100'000);
  if (plan->damage != Damage::kNone) plan->damage_at = damage_at;
  plan->restore_crashes = Numbers(dice, 2, 0, 1'000);
  plan->start_unfinished = OneIn(dice, 2);
  plan->read_error_percent = OneIn(dice, 4) ? 10 : 0;
  plan->flush_error_percent = OneIn(dice, 4) ? 10 : 0;
  plan->write_error_percent = OneIn(dice, 40) ? 2 : 0;
}

void DrawCluster(Dice dice, MigrationPlan* plan) {
  plan->shards = Between(dice, 1, 5);
  plan->target_clients = Between(dice, 1, 2);
  plan->node2_ms = dice(4'000);
  plan->node3_ms = dice(4'000);
  plan->forming = Faults(dice, kClusterNodes, 5, 5'500);
}

// A step takes a few tens of milliseconds, so its faults begin early.
void DrawDeltas(Dice dice, MigrationPlan* plan) {
  const uint32_t nodes = plan->source_nodes;
  for (const uint32_t kind : Numbers(dice, 3, 0, static_cast<uint32_t>(File::kFull))) {
    plan->rounds.push_back(static_cast<File>(kind));
  }
  plan->round_ms = dice(400);
  plan->round_faults = Faults(dice, nodes, 1, 60);
  plan->late_purge_percent = OneOf<uint32_t>(dice, {0, 0, 0, 60, 100});
  plan->hold_ms = Sometimes(dice, 8, 100, 5'000);
  plan->hold_bytes = Sometimes(dice, 8, 500, 40'000);
  plan->release_hold = OneIn(dice, 8);
  plan->fence_faults = Faults(dice, nodes, 2, 40);
  plan->fence_restarts = OneOf<uint32_t>(dice, {0, 0, 1, 2});
  plan->last = OneOf(dice, {File::kDefault, File::kDefault, File::kChained, File::kFull});
  plan->delta_faults = Faults(dice, nodes, 2, 60);
  plan->rollback = true;
  plan->rollback_faults = Faults(dice, nodes, 2, 40);
}

void DrawTransfer(Dice dice, MigrationPlan* plan) {
  plan->transfer = OneOf(dice, {Transfer::kRestore, Transfer::kImport, Transfer::kRestoreImport});
  plan->wrong_files = OneIn(dice, 2);
  plan->read_only_first = OneIn(dice, 2);
  plan->import_stops = Numbers(dice, 2, 1, 8);
  plan->import_abort = OneIn(dice, 2);
  plan->abandon_commands = OneIn(dice, 2);
  plan->import_faults = Faults(dice, kClusterNodes, 2, 300);
  plan->repair = OneIn(dice, 6);
  plan->compare_faults = Faults(dice, kClusterNodes, 1, 60);
  plan->cutover_faults = Faults(dice, kClusterNodes, 2, 100);
}

}  // namespace

MigrationPlan DrawMigrationPlan(const MigrationDraw& draw, Dice dice) {
  MigrationPlan plan;
  DrawSource(dice, &plan);
  DrawRestore(draw, dice, &plan);
  DrawCluster(dice, &plan);
  if (draw.type2) {
    DrawDeltas(dice, &plan);
    DrawTransfer(dice, &plan);
  }
  plan.schema_ms = OneOf<uint32_t>(dice, {0, 0, 300, 60, 10});
  plan.inspect = dice(3) != 0;
  if (draw.type2) {
    plan.import_switch = OneOf<uint32_t>(dice, {0, 1, 2, 3, 6});
    plan.lease_ms = OneOf<uint32_t>(dice, {0, 0, 0, 0, 3'000});
  }
  // Most plans spend little time on waiting for nodes.
  if (dice(3) != 0) {
    for (uint32_t* const ms : {&plan.node2_ms, &plan.node3_ms}) *ms /= 8;
    for (PlannedFault& fault : plan.forming) {
      fault.at_ms /= 8;
      fault.for_ms = 20 + fault.for_ms / 8;
    }
  }
  return plan;
}

}  // namespace graphdb::sim
