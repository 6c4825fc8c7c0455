#include "core/txn/leader/retention_clock.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "core/base/check.h"

namespace graphdb::txn {
namespace {

constexpr uint64_t kClockResolution = 256;
constexpr uint64_t kStoredClockResolution = 8;

}  // namespace

RetentionClock::RetentionClock(const v1::RetentionClock& stored) : period_(stored.period()) {
  Sample sample;
  for (int i = 0; i < stored.periods_size() && i < stored.timestamps_size(); ++i) {
    const Sample next{sample.period + stored.periods(i),
                      Timestamp(sample.ts.value() + stored.timestamps(i))};
    if (next.period <= sample.period || next.period > period_ || next.ts <= sample.ts) break;
    sample = next;
    samples_.push_back(sample);
  }
}

void RetentionClock::Tick(Timestamp newest_issued) {
  ++period_;
  if (newest_issued <= newest()) return;
  samples_.push_back({period_, newest_issued});
  Thin(kClockResolution);
  GRAPHDB_CHECK(newest() == newest_issued && samples_.back().period == period_);
  const auto is_disorder = [](const Sample& a, const Sample& b) {
    return a.period >= b.period || a.ts >= b.ts;
  };
  GRAPHDB_CHECK_SIM(std::ranges::adjacent_find(samples_, is_disorder) == samples_.end());
}

Timestamp RetentionClock::Ago(uint32_t periods) const {
  const auto later = std::partition_point(samples_.begin(), samples_.end(), [&](const Sample& one) {
    return one.period + periods <= period_;
  });
  return later == samples_.begin() ? Timestamp() : std::prev(later)->ts;
}

uint64_t RetentionClock::AgeOf(Timestamp ts) const {
  const auto first = std::partition_point(samples_.begin(), samples_.end(),
                                          [ts](const Sample& one) { return one.ts < ts; });
  return first == samples_.end() ? 0 : period_ - first->period;
}

v1::RetentionClock RetentionClock::Store() const {
  RetentionClock coarse = *this;
  coarse.Thin(kStoredClockResolution);
  v1::RetentionClock stored;
  stored.set_period(period_);
  Sample before;
  for (const Sample& sample : coarse.samples_) {
    stored.add_periods(sample.period - before.period);
    stored.add_timestamps(sample.ts.value() - before.ts.value());
    before = sample;
  }
  if (CostlyChecksEnabled()) {
    const RetentionClock loaded(stored);
    GRAPHDB_CHECK_EQ(loaded.newest(), newest());
    for (const Sample& sample : samples_) {
      GRAPHDB_CHECK_LE(loaded.AgeOf(sample.ts), period_ - sample.period) << "it overstates an age";
    }
  }
  return stored;
}

void RetentionClock::Thin(uint64_t resolution) {
  size_t kept = 0;
  for (size_t i = 0; i < samples_.size(); ++i) {
    if (kept > 0 && i + 1 < samples_.size()) {
      const uint64_t next = samples_[i + 1].period;
      if ((next - samples_[kept - 1].period) * resolution <= period_ - next) continue;
    }
    samples_[kept++] = samples_[i];
  }
  samples_.resize(kept);
}

}  // namespace graphdb::txn
