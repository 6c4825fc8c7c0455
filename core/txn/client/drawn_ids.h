// DrawnIds: the ids that a transaction has chosen for new elements of one kind. A statement that
// runs again gets the same ids, so that its results can equal those that its client has seen.
//
// Deterministic thread only.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace graphdb::txn {

class DrawnIds {
 public:
  // The next id of an earlier run, or 0 if a new one has to be drawn and passed to Add.
  uint64_t Reuse() { return used_ < ids_.size() ? ids_[used_++] : 0; }
  void Add(uint64_t id) {
    if (ids_.size() == kKeptMax) return;
    ids_.push_back(id);
    ++used_;
  }

  size_t used() const { return used_; }
  void RewindTo(size_t used) { used_ = used; }

 private:
  static constexpr size_t kKeptMax = 1'024;

  std::vector<uint64_t> ids_;
  size_t used_ = 0;
};

}  // namespace graphdb::txn
