// SortedKeys: the unique keys of a set, sorted on disk. Nodes with the same value are then
// neighbors.
//
// Errors: those of env::Sorter, and kInternal for a malformed page.
//
// The calls block, so they run on workers, one at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/base/ids.h"
#include "core/env/sorter.h"
#include "core/txn/client/search_pages.h"

namespace graphdb::cluster::schema {

class SortedKeys {
 public:
  struct Piece {
    std::string keys;                   // as in v1::AddKeys
    bool is_last = false;               // of its shard
    std::vector<ElementId> duplicates;  // two nodes with one key; the rest is then void
  };

  explicit SortedKeys(std::unique_ptr<env::Sorter> sorter) : sorter_(std::move(sorter)) {}

  // Takes the results of a search for v1::ConstraintSearch::PACKED_KEYS.
  absl::Status Add(const txn::PartResults& pages);
  absl::Status Finish() { return sorter_->Finish(); }
  // Passes up to `keys_max` keys in the slots through `last`, and returns those above the position
  // `after`. It never returns a key that two nodes have.
  absl::StatusOr<Piece> Next(Slot last, const std::string& after, size_t keys_max);

 private:
  const std::unique_ptr<env::Sorter> sorter_;
};

}  // namespace graphdb::cluster::schema
