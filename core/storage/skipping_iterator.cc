#include "core/storage/skipping_iterator.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "core/base/coding.h"
#include "core/base/cover.h"
#include "core/base/threshold.h"

namespace graphdb::storage {
namespace {

constexpr Threshold kDeadKeysPerPage{"dead-page-keys", 8192};
// A shorter run is cheaper to walk than to remember.
constexpr Threshold kRunStepsMin{"dead-run-steps", 3 * kStepsPerSeek};
// Most keys have few versions, and a step costs far less than a seek.
constexpr Threshold kVersionStepsMax{"version-steps", 12};

}  // namespace

size_t VersionStepsMax() { return kVersionStepsMax(); }

size_t DeadKeysPerPage() { return kDeadKeysPerPage(); }

SkippingIterator::SkippingIterator(const env::KvReader& reader, absl::string_view lower,
                                   absl::string_view upper, Timestamp ts)
    : reader_(reader), spans_(reader.dead_spans()), ts_(ts) {
  if (spans_ == nullptr) {
    it_ = reader.Iterate(lower, upper);
    Arrive();
    return;
  }
  upper_ = std::string(upper);
  horizon_ = ts;
  BeginRun(lower);
  Open(lower);
}

SkippingIterator::~SkippingIterator() {
  if (spans_ == nullptr) return;
  if (valid_) {
    EndRunAtEntry();
  } else if (status().ok()) {
    EndRun(upper_);
  }
}

void SkippingIterator::BeginRun(absl::string_view begin) {
  run_.begin.assign(begin.data(), begin.size());
  run_.dead_from = Timestamp();
  run_.new_steps = 1;
  run_.skipped_steps = 0;
  run_.spans = 0;
}

void SkippingIterator::EndRun(absl::string_view end) {
  if (run_.new_steps < kRunStepsMin() && run_.spans < 2) return;
  // A span must not separate a tombstone from the versions that it hides.
  if (run_.dead_from != Timestamp() && !left_.empty() && absl::StartsWith(end, left_)) end = left_;
  if (run_.begin >= end) return;
  spans_->Learn(
      layer_, {run_.begin, std::string(end), run_.dead_from, run_.new_steps + run_.skipped_steps});
}

// The span leaves room for newer versions of the key, so that they do not split it.
void SkippingIterator::EndRunAtEntry() {
  if (run_.new_steps < kRunStepsMin() && run_.spans < 2) return;
  const absl::string_view logical = WithoutTimestamp(key());
  EndRun(logical >= run_.begin ? logical : key());
}

void SkippingIterator::BeginRunAfterEntry() {
  if (spans_ == nullptr) return;
  EndRunAtEntry();
  BeginRun(key());
  run_.begin.push_back('\0');
}

void SkippingIterator::Next() {
  BeginRunAfterEntry();
  Step();
}

void SkippingIterator::Seek(absl::string_view key) {
  if (!valid_ || key <= key_) return;
  if (spans_ != nullptr) {
    EndRunAtEntry();
    BeginRun(key);
  }
  MoveTo(key);
}

void SkippingIterator::NextKey() {
  const absl::string_view entry = key();
  const Timestamp ts(~LoadBig64(entry.data() + entry.size() - sizeof(uint64_t)));
  BeginRunAfterEntry();
  PassOlderVersions(ts);
}

void SkippingIterator::PassDeadKey(Timestamp dead_from, uint64_t steps) {
  if (dead_from > horizon_ || dead_from == Timestamp()) return NextKey();
  run_.dead_from = std::max(run_.dead_from, dead_from);
  run_.new_steps += 1 + steps;
  PassOlderVersions(dead_from);
}

void SkippingIterator::PassOlderVersions(Timestamp dead_from) {
  const bool learns = dead_from <= horizon_ && dead_from != Timestamp();
  left_.assign(key().data(), key().size() - sizeof(uint64_t));
  for (size_t step = 0, most = kVersionStepsMax(); step < most; ++step) {
    if (step > 0 && !learns) BeginRunAfterEntry();
    Step();
    if (!valid_) return;
    const absl::string_view entry = key();
    if (entry.size() != left_.size() + sizeof(uint64_t) || !absl::StartsWith(entry, left_)) return;
    if (!learns) continue;
    run_.dead_from = std::max(run_.dead_from, dead_from);
    ++run_.new_steps;
  }
  const std::string after = std::string(left_).append(sizeof(uint64_t), '\xff').append(1, '\0');
  if (!learns) return Seek(after);
  run_.new_steps += kStepsPerSeek;
  MoveTo(after);
}

void SkippingIterator::Step() {
  it_->Next();
  if (!Arrive()) Open(limit_);
}

void SkippingIterator::MoveTo(absl::string_view target) {
  if (!limit_.empty() && target >= limit_) return Open(target);
  it_->Seek(target);
  if (!Arrive()) Open(limit_);
}

// Returns false if the iterator has only reached the next span.
bool SkippingIterator::Arrive() {
  valid_ = it_->Valid();
  key_ = valid_ ? it_->key() : absl::string_view();
  if (spans_ != nullptr) run_.new_steps += it_->passed_deletions();
  return valid_ || limit_.empty() || !it_->status().ok();
}

// The engine's iterator is bounded by the next span, or it would walk through its deleted keys.
void SkippingIterator::Open(absl::string_view from) {
  std::string skipped_to;
  while (from < upper_) {
    const DeadSpans::Ahead ahead = spans_->Find(from, ts_);
    if (ahead.skip != nullptr) {
      if (from.data() != skipped_to.data()) skipped_to.assign(from.data(), from.size());
      Skip(*ahead.skip, &skipped_to);
      from = skipped_to;
      continue;
    }
    if (ahead.layer > layer_) {
      GRAPHDB_COVER("storage.dead_span_too_new");
      layer_ = ahead.layer;
      horizon_ = DeadSpans::HorizonOf(layer_, ts_);
      if (run_.dead_from > horizon_) BeginRun(from);
    }
    const bool bounded = !ahead.until.empty() && ahead.until < upper_;
    it_.reset();  // the engine can reuse it
    it_ = reader_.Iterate(from, bounded ? ahead.until : upper_);
    limit_.assign(ahead.until.data(), bounded ? ahead.until.size() : 0);
    if (Arrive()) return;
    from = limit_;
  }
  it_.reset();
  valid_ = false;
}

void SkippingIterator::Skip(const DeadSpan& span, std::string* from) {
  GRAPHDB_COVER("storage.dead_span_skipped");
  newest_skipped_ = std::max(newest_skipped_, span.dead_from);
  if (span.dead_from <= horizon_) {
    run_.dead_from = std::max(run_.dead_from, span.dead_from);
    run_.skipped_steps += span.steps;
    ++run_.spans;
    *from = span.end;
    return;
  }
  std::string end = span.end;  // learning may move the span
  EndRun(*from);
  BeginRun(end);
  from->swap(end);
}

}  // namespace graphdb::storage
