#include "sim/check/history.h"

#include <utility>

#include "absl/strings/str_format.h"

namespace graphdb::sim {

std::string OpName(uint32_t client, Duration at) {
  const int64_t us = at.nanoseconds() / 1'000;
  return absl::StrFormat("client%d@%d.%06ds", client, us / 1'000'000, us % 1'000'000);
}

Clue WithValues(const absl::AlphaNum& expected, const absl::AlphaNum& observed, Clue clue) {
  clue.expected = std::string(expected.Piece());
  clue.observed = std::string(observed.Piece());
  return clue;
}

Violation Mismatch(absl::string_view oracle, absl::string_view subject,
                   const absl::AlphaNum& expected, const absl::AlphaNum& observed, Clue clue) {
  return {std::string(oracle),
          absl::StrCat(subject, ": expected ", expected, ", observed ", observed),
          WithValues(expected, observed, std::move(clue))};
}

std::string AtMost(const absl::AlphaNum& bound) { return absl::StrCat("at most ", bound); }

std::string AtLeast(const absl::AlphaNum& bound) { return absl::StrCat("at least ", bound); }

std::string TimestampText(Timestamp at) { return absl::StrCat("timestamp ", at.value()); }

std::string SizeText(uint64_t nodes, uint64_t relationships) {
  return absl::StrCat(nodes, " nodes and ", relationships, " relationships");
}

}  // namespace graphdb::sim
