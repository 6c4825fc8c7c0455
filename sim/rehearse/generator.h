// Generator: the source of the values of one parameter of a statement, as `// @param` declares it.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/env/random.h"
#include "proto/client.pb.h"

namespace graphdb::sim::rehearse {

struct Generator {
  enum class Kind : uint8_t { kInteger, kFloat, kChoice, kSequence, kUuid, kQuery };

  // `request` is a number that no other request of the run has.
  v1::Value Draw(Random& random, uint64_t request) const;
  v1::Value DrawItem(Random& random, uint64_t request) const;

  Kind kind = Kind::kUuid;
  // The arguments. For kQuery, the run stores the result of `query` here before it draws.
  std::vector<v1::Value> values;
  std::string query;
  std::string place;  // "FILE: line N"
  // Set by list(): the least and the greatest number of values.
  std::optional<std::pair<int64_t, int64_t>> list;
};

std::string DrawUuid(Random& random);

// Parses, for example, "integer(1, 20)". The message of an error has no position.
absl::StatusOr<Generator> ParseGenerator(absl::string_view text);

}  // namespace graphdb::sim::rehearse
