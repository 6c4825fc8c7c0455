// MemoryBudget: the memory that all requests of a node may hold together (query.memory_budget).
//
// Invariants:
//   1. The reservations never add up to more than the budget.
//   2. Large requests together leave an eighth of the budget to small ones, so that point reads and
//      writes continue while a heavy statement runs into the limit.
//
// MemoryBudget may be called on any thread. A Reservation belongs to the thread of its request.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "core/env/workers.h"

namespace graphdb::cluster::statement {

class MemoryBudget {
 public:
  // `workers` is null if everything runs on one thread.
  MemoryBudget(uint64_t bytes, env::Workers* workers) : bytes_(bytes), workers_(workers) {}

  uint64_t bytes() const { return bytes_; }
  uint64_t reserved() { return Add(0); }
  // What all reservations may add up to when one of them grows to `size`.
  uint64_t LimitFor(uint64_t size) const;
  // The same, less a margin for the small requests that a node nearly always has.
  uint64_t AttainableFor(uint64_t size) const;
  // Returns the new sum of all reservations.
  uint64_t Add(int64_t bytes);
  absl::Status Exceeded() const;

 private:
  const uint64_t bytes_;
  env::Workers* const workers_;
  int64_t reserved_ = 0;  // without workers
};

class Reservation {
 public:
  enum class Part : uint8_t { kRequest, kOperators, kResults, kTransaction };
  // Reservations are multiples of this, so that most changes do not touch the shared count.
  static constexpr uint64_t kStepBytes = 16u << 10;

  explicit Reservation(MemoryBudget& budget) : budget_(budget) {}

  // Sets the size of one part. If the budget has no room, it changes nothing and fails: with
  // kResourceExhausted if the request is too large by itself, and otherwise with kUnavailable.
  absl::Status Hold(Part part, uint64_t bytes);
  // Reserves several times the size that was refused, for a new execution. Requires crowded_out().
  // With `takes_the_rest`, any spare memory above that size will do. Returns false if the budget
  // has no room.
  bool ReserveAhead(bool takes_the_rest);
  // Adopts the effect of ReserveAhead on a copy, which has changed it from `before` to `after`.
  void TakeOver(const Reservation& before, const Reservation& after);
  // Gives back what ReserveAhead has reserved and no part uses.
  void ReleaseAhead();
  // Must be called at the end. The destructor does not, because it may run after the node's.
  void ReleaseAll();

  const MemoryBudget& budget() const { return budget_; }
  // By how much a large request could grow now.
  uint64_t Spare() const;
  uint64_t bytes() const { return reserved_; }
  uint64_t peak() const { return peak_; }
  // The highest sum of all reservations that this one has brought about.
  uint64_t node_peak() const { return node_peak_; }
  // These two describe the last attempt to grow.
  bool refused() const { return refused_bytes_ > 0; }
  bool crowded_out() const {
    return refused() && refused_bytes_ <= budget_.AttainableFor(refused_bytes_);
  }

 private:
  // Returns false, and changes nothing, if the budget has no room.
  bool Resize(uint64_t bytes);

  MemoryBudget& budget_;
  std::array<uint64_t, 4> parts_{};
  uint64_t held_ = 0;   // the sum of the parts
  uint64_t ahead_ = 0;  // the reservation does not shrink below it
  uint64_t reserved_ = 0;
  uint64_t peak_ = 0;
  uint64_t node_peak_ = 0;
  uint64_t refused_bytes_ = 0;
};

}  // namespace graphdb::cluster::statement
