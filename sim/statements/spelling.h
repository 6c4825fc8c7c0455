// Spelling: one statement can be written in many ways. How its words, names, numbers
// and texts are written is drawn from a number; 0: in the plainest way.
//
//   Spelling(0).Text("it's");    // 'it\'s'
//   Spelling(7).Text("it's");    // "it\u0027s", say
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "core/env/random.h"

namespace graphdb::sim {

class Spelling {
 public:
  explicit Spelling(uint64_t number) : plain_(number == 0), rng_(number) {}

  // Once in so many times, where it isn't plain.
  bool Otherwise(uint64_t times) { return !plain_ && rng_.Chance(1, times); }

  std::string Word(absl::string_view word);  // of the language, spaces included
  std::string Name(absl::string_view name);  // of a variable, label, type or property
  std::string Text(absl::string_view text);  // a literal, as the others
  std::string Integer(int64_t value);
  std::string Float(double value);
  std::string Space();  // between two clauses

 private:
  const bool plain_;
  Random rng_;
};

}  // namespace graphdb::sim
