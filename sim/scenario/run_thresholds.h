// RunThresholds: gives the thresholds of core the values of one run.
//
// Deterministic thread only.
#pragma once

#include <cstddef>

#include "core/base/lookup_map.h"
#include "core/base/threshold.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

class RunThresholds final : public ThresholdOverride {
 public:
  // `knobs` outlives it.
  explicit RunThresholds(const NodeKnobs& knobs) : knobs_(knobs) {}
  ~RunThresholds() override {
    if (threshold_override == this) threshold_override = nullptr;
  }

  void Activate() { threshold_override = knobs_.thresholds.empty() ? nullptr : this; }

  size_t ValueOf(const char* name, size_t standard) override {
    size_t& value = by_address_[name];
    if (value != 0) return value;
    const auto set = knobs_.thresholds.find(name);
    return value = set == knobs_.thresholds.end() ? standard : set->second;
  }

 private:
  const NodeKnobs& knobs_;
  LookupMap<const char*, size_t> by_address_;
};

}  // namespace graphdb::sim
