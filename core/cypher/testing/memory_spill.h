// MemorySpill: a SpillSpace in memory, with faults.
//
// Tests only; one thread.
#pragma once

#include <memory>

#include "core/base/threshold.h"
#include "core/cypher/api/query.h"
#include "core/env/memory_sorter.h"

namespace graphdb::cypher {

class MemorySpill : public SpillSpace {
 public:
  txn::AsyncOr<std::unique_ptr<env::Sorter>> NewSorter(size_t) override {
    if (disk_bytes == 0) co_return absl::UnavailableError("the disk has no room");
    ++sorters;
    co_return std::make_unique<Sorter>(*this);
  }
  Task<absl::Status> CheckDisk(uint64_t bytes) override {
    co_return bytes <= disk_bytes ? absl::OkStatus() : absl::ResourceExhaustedError("over budget");
  }
  uint64_t SpareMemory() override { return UINT64_MAX; }

  uint64_t disk_bytes = UINT64_MAX;
  uint64_t failing_entry = UINT64_MAX;  // counted from 1 on, over all sorters
  uint64_t damaged_entry = UINT64_MAX;
  int sorters = 0;
  uint64_t entries = 0;
  uint64_t written_bytes = 0;

 private:
  class Sorter final : public env::Sorter {
   public:
    explicit Sorter(MemorySpill& space) : space_(space) {}
    absl::Status Add(absl::string_view key, absl::string_view value) override {
      if (++space_.entries == space_.failing_entry)
        return absl::ResourceExhaustedError("no space left");
      space_.written_bytes += key.size() + value.size();
      is_damaged_ = is_damaged_ || space_.entries == space_.damaged_entry;
      return inner_.Add(key, value);
    }
    absl::Status Finish() override { return inner_.Finish(); }
    bool Valid() const override { return inner_.Valid(); }
    absl::string_view key() const override { return inner_.key(); }
    absl::string_view value() const override { return inner_.value(); }
    absl::Status Next() override { return inner_.Next(); }

   private:
    MemorySpill& space_;
    bool is_damaged_ = false;
    env::MemorySorter inner_{absl::OkStatus, [this] {
                               return is_damaged_
                                          ? absl::UnavailableError("a temporary file is damaged")
                                          : absl::OkStatus();
                             }};
  };
};

// While it lives, an operator spills as soon as it holds so many bytes.
class EarlySpills final : private ThresholdOverride {
 public:
  explicit EarlySpills(size_t bytes) : bytes_(bytes) { threshold_override = this; }
  ~EarlySpills() override { threshold_override = nullptr; }
  EarlySpills(const EarlySpills&) = delete;
  EarlySpills& operator=(const EarlySpills&) = delete;

 private:
  size_t ValueOf(const char* name, size_t standard) override {
    return absl::string_view(name) == "spill-bytes" ? bytes_ : standard;
  }

  const size_t bytes_;
};

}  // namespace graphdb::cypher
