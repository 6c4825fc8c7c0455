// Buggify: the sites of GRAPHDB_BUGGIFY (core/base/buggify.h) that a run has on, and when
// each of them fires.
//
//   Buggify buggify(loop, {"raft.short_append"});
//   SetBuggify([&](const char* site) { return buggify.Fires(site); });  // sim/env/mutants_on.h
//
// A site that is on fires one time in four, drawn from the seed, the site, the node and how
// often this node has asked at it. Choices has the last word, so a tape lists what fired.
//
// Invariants:
//   1. The world between events is no node: nothing fires for it.
//   2. Nothing fires once the faults have ended.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "core/base/lookup_map.h"
#include "sim/env/event_loop.h"

namespace graphdb::sim {

// Every site there is, sorted. `tools/dev lint buggify` compares it with the code.
absl::Span<const char* const> BuggifySites();
bool IsBuggifySite(absl::string_view name);

// The number of a choice: the site's name, and how often it has been asked at before.
uint64_t BuggifyNumber(absl::string_view site, uint32_t asked);
// The site that such a number names; null where there is none.
const char* SiteOfBuggifyNumber(uint64_t number);

class Buggify {
 public:
  Buggify(EventLoop& loop, const std::vector<std::string>& sites) : loop_(loop), sites_(sites) {}

  bool Fires(const char* site);
  // The sites that have fired in this run.
  const std::vector<absl::string_view>& fired() const { return fired_; }

 private:
  struct Site {
    bool on = false;
    bool fired = false;
    std::vector<uint32_t> asked;  // by node
  };

  EventLoop& loop_;
  const std::vector<std::string> sites_;
  // By the address of the literal; a name that stands in two files has two of them.
  LookupMap<const char*, Site> known_;
  std::vector<absl::string_view> fired_;
};

}  // namespace graphdb::sim
