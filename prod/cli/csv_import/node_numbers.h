// NodeNumbers: finds the nodes that the ends of relationships name, as numbers within an import.
//
// An id is kept as 96 bits of its hash, so a node takes 16 bytes in the table however long its id
// is. Two of a billion ids collide with a probability below 10^-11, and are then refused as
// duplicates.
//
// An id of several parts is found by those parts, and also by their concatenation, as in
// neo4j-admin. Its node takes twice the space.
//
// An end that no node has as it is written also finds the same integers with another number of
// zeros after a decimal point, as 1.0 finds 1. The ids 1 and 1.0 remain distinct.
//
// If the table outgrows its budget, ids and ends go into a sorter instead, where each end follows
// its id. Finish then resolves them, and only Finish reports faults.
//
// All nodes are added before the first end. Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/env/sorter.h"
#include "prod/files/temp_scratch_file.h"

namespace graphdb::cli::csv {

// Named limit "import.ids_in_memory_max". The table then takes 136 MiB.
inline constexpr size_t kIdsInMemoryMax = 7'000'000;

class NodeNumbers {
 public:
  using Id = absl::Span<const absl::string_view>;  // its parts

  struct Space {
    uint64_t number = 0;
    bool integers = false;  // 007 and 7 are the same id
  };
  enum class Fault : uint8_t {
    kNone,
    kTaken,      // an earlier node has the id
    kMissing,    // no node has it
    kAmbiguous,  // it is the concatenation or the value of more than one id
  };
  struct LateFault {
    Fault fault = Fault::kNone;
    uint64_t position = 0;  // the number of the node for kTaken, and otherwise of the end
  };

  explicit NodeNumbers(size_t in_memory_max) : in_memory_max_(in_memory_max) {}

  // Ids without a space are in the space "". The first declaration of a name counts.
  void DeclareSpace(const std::string& name, bool integers);
  std::optional<Space> FindSpace(const std::string& name) const;

  // Has the processor fetch the place of an id in the table, for a call that follows soon.
  void Prefetch(const Space& space, Id id) const { ids_.prefetch(EntryOf(space, id, 0)); }
  Fault AddNode(const Space& space, Id id, uint32_t number);
  // Ends are numbered from 0, in the order of the calls.
  Fault AddEnd(const Space& space, Id id);
  // The first error of a temporary file. The object is useless after one.
  const absl::Status& status() const { return status_; }
  // The ends that were found in another spelling. Requires Finish.
  uint64_t respelled_ends() const { return respelled_ends_; }

  // Ends the input, and returns the first fault that has not been reported.
  absl::StatusOr<LateFault> Finish();
  // The numbers of the nodes at `count` consecutive ends. Requires Finish without a fault.
  absl::StatusOr<std::vector<uint32_t>> Ends(uint64_t first, size_t count);

 private:
  struct Entry {
    uint64_t high = 0;
    uint32_t low = 0;
    mutable uint32_t number = 0;

    bool operator==(const Entry& other) const { return high == other.high && low == other.low; }
  };
  struct EntryHash {
    size_t operator()(const Entry& entry) const { return entry.high; }
  };
  using Table = absl::flat_hash_set<Entry, EntryHash>;
  // In the sorter, the entries of one hash are in this order.
  enum class Use : uint8_t { kId, kConcatenation, kEnd, kRespelledEnd };

  static Entry EntryOf(const Space& space, Id id, uint32_t number);
  // The other spellings of an end that a node may have.
  std::vector<Entry> Respellings(const Space& space, Id id) const;
  void Spill();
  void AddToSorter(const Entry& entry, Use use, uint64_t position);
  // Adds to `resolved` what each spelling of an end has found, and returns the first duplicate id.
  absl::StatusOr<LateFault> Join(env::Sorter* resolved);
  absl::StatusOr<LateFault> ChooseEnds(env::Sorter* resolved);
  void AppendEnd(uint32_t number);

  const size_t in_memory_max_;
  std::map<std::string, Space> spaces_;
  Table ids_;
  Table concatenations_;  // of the ids of several parts
  std::unique_ptr<env::Sorter> sorter_;
  std::string key_;
  std::set<size_t> zeros_;  // how many follow the point in the integers among the nodes' ids
  uint64_t ends_ = 0;
  uint64_t respelled_ends_ = 0;
  // The node of each end, in four bytes: the first ones in the file, and the rest in memory.
  prod::TempScratchFile file_;
  uint64_t file_bytes_ = 0;
  std::string tail_;
  absl::Status status_;
};

}  // namespace graphdb::cli::csv
