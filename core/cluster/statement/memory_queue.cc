#include "core/cluster/statement/memory_queue.h"

#include <iterator>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace graphdb::cluster::statement {
namespace {

// A statement that shrinks tells nobody, and a gateway loop learns late that others wait.
constexpr Duration kMemorySweepPeriod = Duration::Milliseconds(50);

}  // namespace

Task<std::optional<Reservation>> MemoryQueue::AwaitRoom(Place place, Reservation memory) {
  GRAPHDB_CHECK(memory.crowded_out());
  if (waiting_.empty()) moved_ = env_.clock.Monotonic();
  Completion<std::optional<Reservation>> reserved;
  const bool is_new = waiting_.emplace(place, Waiter{memory, memory.bytes(), reserved}).second;
  GRAPHDB_CHECK(is_new);
  held_bytes_ += memory.bytes();
  ArmSweep();
  Advance();
  co_return co_await reserved;
}

void MemoryQueue::Cancel(Place place) {
  const auto waiter = waiting_.find(place);
  if (waiter == waiting_.end()) return;
  Release(waiter, /*has_room=*/false);
  Advance();
}

void MemoryQueue::Advance() {
  while (!waiting_.empty()) {
    Reservation& memory = waiting_.begin()->second.memory;
    const bool gains_nothing =
        memory.Spare() + held_bytes_ >= memory.budget().AttainableFor(UINT64_MAX) &&
        !GRAPHDB_MUTANT("rule-W4.never-wait-for-each-other");
    if (memory.ReserveAhead(/*takes_the_rest=*/gains_nothing)) {
      moved_ = env_.clock.Monotonic();
      Release(waiting_.begin(), /*has_room=*/true);
    } else if (gains_nothing) {
      Release(std::prev(waiting_.end()), /*has_room=*/false);
    } else {
      return;
    }
  }
}

void MemoryQueue::ArmSweep() {
  if (std::exchange(sweep_armed_, true)) return;
  env_.scheduler.After(kMemorySweepPeriod, "statement.memory_sweep", [this] { Sweep(); });
}

void MemoryQueue::Sweep() {
  sweep_armed_ = false;
  Advance();
  if (env_.clock.Monotonic() - moved_ >= kPatience) {
    while (!waiting_.empty()) Release(waiting_.begin(), /*has_room=*/false);
  }
  GRAPHDB_CHECK_EQ(waiting_.empty() ? held_bytes_ : 0, 0u);
  if (!waiting_.empty()) ArmSweep();
}

void MemoryQueue::Release(Waiters::iterator waiter, bool has_room) {
  GRAPHDB_CHECK_GE(held_bytes_, waiter->second.bytes);
  held_bytes_ -= waiter->second.bytes;
  Waiter released = std::move(waiter->second);
  waiting_.erase(waiter);
  released.reserved.Resolve(has_room ? std::optional(released.memory) : std::nullopt);
}

}  // namespace graphdb::cluster::statement
