// ClusterTrial: one random case for a part of core/cluster, judged by a model of that part's rule.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/env/random.h"

namespace graphdb::sim {

class ClusterTrial {
 public:
  explicit ClusterTrial(Random& rng) : rng_(rng) {}
  virtual ~ClusterTrial() = default;

  // Returns the first broken rule with its situation, or an empty text.
  template <typename Trial>
  static std::string Try(Random& rng) {
    Trial trial(rng);
    ClusterTrial& base = trial;
    base.Run();
    return base.flaw_;
  }

 protected:
  virtual void Run() = 0;
  // Describes the input and the result. It is called only for a failure.
  virtual std::string Situation() const { return ""; }

  // `complaint` says what is wrong if `holds` is false. Returns whether the trial may go on.
  bool Expect(bool holds, absl::string_view complaint) {
    if (!holds && ok()) flaw_ = absl::StrCat(complaint, "\n    ", Situation());
    return ok();
  }
  bool ok() const { return flaw_.empty(); }

  bool OneIn(uint64_t cases) { return rng_.Chance(1, cases); }
  uint32_t Below(uint64_t bound) { return static_cast<uint32_t>(rng_.Below(bound)); }
  template <typename T>
  T OneOf(std::initializer_list<T> choices) {
    return choices.begin()[Below(choices.size())];
  }
  template <typename Container>
  auto Pick(const Container& choices) {
    return *std::next(choices.begin(), Below(choices.size()));
  }

  Random& rng_;

 private:
  std::string flaw_;
};

}  // namespace graphdb::sim
