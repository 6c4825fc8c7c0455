// Sorter: sorts more key-value entries than fit in memory.
//
//   std::unique_ptr<Sorter> sorter = engine.NewSorter(64 << 20);
//   GRAPHDB_RETURN_IF_ERROR(sorter->Add(key, value));  // on a worker, as all that follows
//   GRAPHDB_RETURN_IF_ERROR(sorter->Finish());
//   while (sorter->Valid()) {
//     Use(sorter->key(), sorter->value());
//     GRAPHDB_RETURN_IF_ERROR(sorter->Next());
//   }
//
// Contract:
//   1. The cursor shows each key once, in ascending order, with the greatest of its values.
//   2. The time of a call is bounded by the sorter's memory, not by its input, so the caller can
//      end a time slice between any two calls.
//   3. The scratch space is freed when the cursor reaches the end, when the sorter is destroyed,
//      and by a crash.
//   4. The cursor never shows an entry that the disk has changed, and never omits one.
//
// Faults an implementation may show: kResourceExhausted for a full disk, and kUnavailable for other
// I/O errors and for damaged scratch space. After an error the sorter is useless.
//
// Calls block, so a serving node makes them on workers, one at a time.
#pragma once

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace graphdb::env {

class Sorter {
 public:
  virtual ~Sorter() = default;
  virtual absl::Status Add(absl::string_view key, absl::string_view value) = 0;
  // Ends the input, and puts the cursor at the first key.
  virtual absl::Status Finish() = 0;

  // False before Finish, at the end, and after an error.
  virtual bool Valid() const = 0;
  // These three require Valid(). The views last until Next.
  virtual absl::string_view key() const = 0;
  virtual absl::string_view value() const = 0;
  virtual absl::Status Next() = 0;
};

}  // namespace graphdb::env
