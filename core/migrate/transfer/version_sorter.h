// VersionSorter: puts the keys of an import into the order in which the shards store them.
//
// A relationship has three keys in three slots, so no order of the input spares this step. The key
// space is divided among several sorters, which may work at the same time.
//
// The client sorts the whole import. If the nodes sorted, each replica would repeat the work, and
// would need space and a way to resume. If each batch were sorted alone, every run would overlap
// the whole shard.
//
// Errors: those of env::Sorter; kDataLoss if the output is not the input.
// Not synchronised. Different threads may fill different SortEntries.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "core/env/sorter.h"
#include "core/snapshot/snapshot_record.h"
#include "core/storage/keys.h"
#include "core/storage/packed_versions.h"

namespace graphdb::migrate {

using SorterFactory = std::function<std::unique_ptr<env::Sorter>()>;

// The keys and values of some elements.
class SortEntries {
 public:
  // `record` is the stored form of the element (docs/formats/element.md).
  void Add(const snapshot::ElementKey& element, Timestamp ts, absl::string_view record);
  void Clear();

 private:
  friend class VersionSorter;

  // These two return a part of `key_`. The caller fills the `more_bytes` at its end.
  absl::string_view KeyOf(storage::Tag tag, uint64_t id, size_t more_bytes = 0);
  absl::string_view EdgeKeyOf(const snapshot::ElementKey& edge, bool incoming);
  void Put(absl::string_view key, Timestamp ts, absl::string_view value);

  std::string bytes_;
  size_t used_ = 0;  // of `bytes_`
  // Reused between calls.
  std::string key_;
  std::string stamp_;
  std::string ends_;
  uint64_t checksum_ = 0;
};

class VersionSorter {
 public:
  using Visit = absl::FunctionRef<absl::Status(const storage::VersionView&)>;

  explicit VersionSorter(const SorterFactory& new_sorter);

  absl::Status Add(const SortEntries& entries);
  // Ends the input.
  absl::Status Finish();
  // Visits the edges, then the records by id, then the nodes, each in the order of their keys.
  // The label index lies between the records that every run changes, so compactions rewrite it
  // throughout the rest of an import. That is why the nodes are last. Call it once, after Finish.
  absl::Status Drain(Visit visit);

 private:
  static constexpr size_t kPartsPerTag = 2;

  static size_t PartOf(absl::string_view key);

  std::array<std::unique_ptr<env::Sorter>, 3 * kPartsPerTag> parts_;
  uint64_t checksum_ = 0;  // the sum over the entries that were added and not yet visited
};

}  // namespace graphdb::migrate
