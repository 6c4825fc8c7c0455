// SkippingIterator: an engine iterator that skips the dead spans of its reader, and adds those that
// it finds (dead_spans.h). With a reader that has none, it is an ordinary iterator.
//
//   for (SkippingIterator it(reader, begin, end, ts); it.Valid();) {
//     if (IsDead(it.key())) it.PassDeadKey(death); else it.NextKey();
//   }
//
// Invariants:
//   1. It shows every entry that is not dead at `ts`, and any of the others. With timestamp 0 it
//      shows exactly what the engine's iterator would, so a replicated decision may count entries.
//   2. It moves only forward, and the reader must not change while it exists.
//
// Not synchronized: as its reader.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/storage/dead_spans.h"

namespace graphdb::storage {

// Stepping over so many old versions of a key costs about as much as a seek.
size_t VersionStepsMax();

// The dead keys that a page of a read may pass in addition to its other limits.
size_t DeadKeysPerPage();

class SkippingIterator final : public env::KvIterator {
 public:
  SkippingIterator(const env::KvReader& reader, absl::string_view lower, absl::string_view upper,
                   Timestamp ts = Timestamp());
  ~SkippingIterator() override;
  SkippingIterator(const SkippingIterator&) = delete;
  SkippingIterator& operator=(const SkippingIterator&) = delete;

  void Seek(absl::string_view key) override;
  bool Valid() const override { return valid_; }
  void Next() override;
  absl::string_view key() const override { return key_; }
  absl::string_view value() const override { return it_->value(); }
  absl::Status status() const override { return it_ ? it_->status() : absl::OkStatus(); }

  // These two require a key that ends with a timestamp, and move past its older versions.
  void NextKey();
  // `steps` is what it has cost the caller to find out that the entry is dead.
  void PassDeadKey(Timestamp dead_from, uint64_t steps = 0);

  // A later death is not learned.
  Timestamp horizon() const { return horizon_; }
  // No version that it has skipped is newer.
  Timestamp newest_skipped() const { return newest_skipped_; }

 private:
  // The dead entries and spans from `begin` up to the iterator's position.
  struct Run {
    std::string begin;
    Timestamp dead_from;
    uint64_t new_steps = 0;
    uint64_t skipped_steps = 0;
    size_t spans = 0;
  };

  void BeginRun(absl::string_view begin);
  void EndRun(absl::string_view end);
  void EndRunAtEntry();
  void BeginRunAfterEntry();
  void PassOlderVersions(Timestamp dead_from);
  // These continue the run.
  void Step();
  void MoveTo(absl::string_view target);
  bool Arrive();
  void Open(absl::string_view from);
  void Skip(const DeadSpan& span, std::string* from);

  const env::KvReader& reader_;
  DeadSpans* const spans_;  // may be null
  const Timestamp ts_;
  std::string upper_;
  std::unique_ptr<env::KvIterator> it_;  // ends before the next span; may be null at the end
  std::string limit_;                    // its upper bound; empty if that is `upper_`
  bool valid_ = false;
  absl::string_view key_;  // of `it_`, which would take a chain of virtual calls
  size_t layer_ = 0;
  Timestamp horizon_;
  Timestamp newest_skipped_;
  Run run_;
  std::string left_;  // the last key, without a timestamp, whose versions were passed
};

}  // namespace graphdb::storage
