// WriteBuffer: the keys that a transaction has written and not yet committed.
//
// Invariants:
//   1. A key that was created stays marked so when it is written again, for the check at commit.
//   2. After Seal, only derived keys are added.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/storage/key_less.h"
#include "core/storage/keys.h"
#include "core/txn/client/own_elements.h"
#include "core/txn/client/pacer.h"

namespace graphdb::txn {

class WriteBuffer {
 public:
  struct Write {
    std::optional<std::string> value;  // unset: deleted
    bool create = false;
    uint64_t number = 0;  // of the last write of the key, in the order of the writes

    const std::string* record() const { return value.has_value() ? &*value : nullptr; }
  };
  using Entries = std::map<std::string, Write, storage::KeyLess>;
  // What has been written since the savepoint.
  struct Step {
    uint64_t last_write_before = 0;
    size_t bytes_before = 0;
    std::vector<std::pair<Entries::iterator, std::optional<Write>>> replaced = {};
    size_t updates = 0;  // writes that create nothing
  };

  explicit WriteBuffer(TransactionManager& manager) : manager_(manager) {}

  // kResourceExhausted beyond a limit of the transaction.
  absl::Status Put(std::string key, std::optional<std::string> value, bool create);
  // For a unique key, which counts toward no limit and belongs to no step.
  void PutDerived(std::string key, Write write);
  // Likewise, but in ascending order, and without replacing an earlier write.
  void AppendDerived(std::string key, std::string value);
  void ClearCreate(const std::string& key) { entries_.at(key).create = false; }

  const Entries& entries() const { return entries_; }
  // Null if the key has not been written.
  const Write* Find(const std::string& key) const;
  bool HasAnyIn(const storage::KeyRange& range) const;
  // Applies the writes in `range` to a map from keys to values.
  template <typename Found>
  void Overlay(const storage::KeyRange& range, Found* found) const {
    for (auto it = entries_.lower_bound(range.begin); it != entries_.end() && it->first < range.end;
         ++it) {
      if (it->second.value.has_value()) {
        (*found)[it->first] = *it->second.value;
      } else {
        found->erase(it->first);
      }
    }
  }
  // It stays true when the commit takes the entries.
  bool has_writes() const { return last_write_ != 0; }
  size_t bytes() const { return bytes_; }
  // Tells `own` of the elements that have been written, and of all later ones.
  void ReportTo(OwnElements* own);

  void SetSavepoint() { step_ = Step{last_write_, bytes_}; }
  void ReleaseSavepoint() { step_.reset(); }
  const Step& step() const { return *step_; }
  // It also releases the savepoint.
  Task<void> UndoStep(Pacer& pacer);

  void Seal() { sealed_ = true; }
  // For the commit and for freeing the buffer.
  Entries& entries_to_take() { return entries_; }

 private:
  void Report(absl::string_view key);

  TransactionManager& manager_;
  Entries entries_;
  size_t bytes_ = 0;
  uint64_t last_write_ = 0;
  std::optional<Step> step_;
  OwnElements* own_ = nullptr;
  bool sealed_ = false;
};

}  // namespace graphdb::txn
