// WholeFile: what the lines of a scenario file can only be judged by together: that
// each option is there once, and what a later line may still change (shards, nodes,
// duration). Whatever it refuses it names at its own place.
//
// Deterministic; one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sim/scenario/line_reader.h"
#include "sim/scenario/run_options.h"

namespace graphdb::sim {

class WholeFile {
 public:
  // The next word of `in` begins `what`. An error the second time.
  absl::Status Once(const LineReader& in, absl::string_view what);

  // A shard, the founder's number, a time of the plan, and LineReader::Where() before it.
  void NoteShard(std::string where, uint64_t shard) {
    noted_.push_back({std::move(where), Kind::kShard, shard});
  }
  void NoteFounder(std::string where) { noted_.push_back({std::move(where), Kind::kFounder, 0}); }
  void NoteTime(std::string where, Duration at) {
    noted_.push_back({std::move(where), Kind::kTime, static_cast<uint64_t>(at.nanoseconds())});
  }
  // At the end: the first of them, in the file's order, that the options don't allow.
  absl::Status Check(const RunOptions& options) const;

 private:
  enum class Kind : uint8_t { kShard, kFounder, kTime };
  struct Noted {
    std::string where;
    Kind kind;
    uint64_t value;
  };

  std::map<std::string, size_t> lines_;  // by what is there
  std::vector<Noted> noted_;
};

}  // namespace graphdb::sim
