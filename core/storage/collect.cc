#include "core/storage/collect.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/storage/mvcc.h"

namespace graphdb::storage {
namespace {

// One step's walk over versions, newest first within a logical key.
class Sweep {
 public:
  Sweep(const CollectOptions& options, env::KvBatch* batch) : options_(options), batch_(batch) {}

  // Where the step before ended: what comes next may be hidden by that version.
  absl::Status ResumeBehind(const env::KvReader& reader, const std::string& after) {
    absl::string_view logical;
    Timestamp ts;
    if (!SplitVersionedKey(after, &logical, &ts)) {
      return absl::DataLossError(absl::StrCat(DescribeKey(after), ": collection can't go on here"));
    }
    logical_.assign(logical.data(), logical.size());
    step_.after = after;
    // An import or a migration may have removed that version since, so only a stored one counts.
    const std::string at_floor = VersionedKey(logical_, options_.floor);
    const std::unique_ptr<env::KvIterator> it =
        reader.Iterate(std::min(at_floor, after), after + '\0');
    if (it->Valid()) newer_ = ts;
    GRAPHDB_RETURN_IF_ERROR(it->status());
    return absl::OkStatus();
  }

  // False: the step has looked at enough, and at this one it didn't.
  absl::StatusOr<bool> Visit(absl::string_view key, absl::string_view value) {
    absl::string_view logical;
    Timestamp ts;
    if (!SplitVersionedKey(key, &logical, &ts)) {
      return absl::DataLossError(absl::StrCat(DescribeKey(key), ": too short for a version"));
    }
    if (logical != logical_) {
      EndKey();
      logical_.assign(logical.data(), logical.size());
    }
    if (visited_ >= options_.entries_max) return false;
    ++visited_;
    GRAPHDB_ASSIGN_OR_RETURN(const bool tombstone, IsTombstone(key, value));
    step_.after.assign(key.data(), key.size());
    if (options_.is_obsolete == nullptr || !options_.is_obsolete(logical)) {
      Judge(ts, tombstone);
    } else if (options_.keeps_recent_blanks && ts > options_.floor && value == VersionValue("")) {
      NoteLeft(ts);
    } else {
      Collect(step_.after);
    }
    newer_ = ts;
    return true;
  }

  // The end of a logical key: nothing is left under the tombstone that waits.
  void EndKey() {
    if (tombstone_.has_value()) {
      GRAPHDB_COVER("storage.tombstone_collected");
      Collect(VersionedKey(logical_, *tombstone_));
    }
    tombstone_.reset();
    newer_.reset();
  }

  CollectStep StopHere() {
    if (GRAPHDB_MUTANT("rule-L5.tombstone-last")) EndKey();
    if (tombstone_.has_value()) {
      GRAPHDB_COVER("storage.tombstone_waits");
      NoteLeft(*tombstone_);
    }
    return std::move(step_);
  }
  CollectStep Finish() {
    step_.after.clear();
    return std::move(step_);
  }

 private:
  void Judge(Timestamp ts, bool tombstone) {
    const bool hidden = newer_.has_value() && *newer_ <= options_.floor;
    if (hidden || (GRAPHDB_MUTANT("rule-L5.collect-newest") && ts <= options_.floor)) {
      return Collect(step_.after);
    }
    if (newer_.has_value()) NoteLeft(*newer_);
    if (!tombstone) return;
    if (ts <= options_.floor) {
      tombstone_ = ts;
    } else {
      NoteLeft(ts);
    }
  }
  void Collect(std::string key) {
    batch_->Delete(std::move(key));
    ++step_.collected;
  }
  void NoteLeft(Timestamp due) {
    step_.due = std::min(step_.due, due);
    step_.left.push_back({logical_, due});
  }

  const CollectOptions options_;
  env::KvBatch* const batch_;
  CollectStep step_;
  size_t visited_ = 0;
  std::string logical_;                 // the key we are at
  std::optional<Timestamp> newer_;      // its version before this one
  std::optional<Timestamp> tombstone_;  // at or below the floor, with all under it collected
};

}  // namespace

absl::StatusOr<CollectStep> CollectVersions(const env::KvReader& reader,
                                            const std::vector<KeyRange>& ranges,
                                            const std::string& after, const CollectOptions& options,
                                            env::KvBatch* batch) {
  GRAPHDB_CHECK_GT(options.entries_max, 0u);
  Sweep sweep(options, batch);
  if (!after.empty()) GRAPHDB_RETURN_IF_ERROR(sweep.ResumeBehind(reader, after));
  const std::string begin = after.empty() ? after : after + '\0';
  for (const KeyRange& range : ranges) {
    if (range.end <= begin) continue;
    const std::unique_ptr<env::KvIterator> it =
        reader.Iterate(std::max(range.begin, begin), range.end);
    for (; it->Valid(); it->Next()) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool looked, sweep.Visit(it->key(), it->value()));
      if (!looked) return sweep.StopHere();
    }
    GRAPHDB_RETURN_IF_ERROR(it->status());
    sweep.EndKey();
  }
  return sweep.Finish();
}

}  // namespace graphdb::storage
