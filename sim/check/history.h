// History: what the clients of a run asked for and heard back, as plain data.
// An oracle takes a history and gives back a violation or nothing.
//
// Invariants (of a well-formed history):
//   1. invoked <= completed. An operation whose outcome is not known (kInfo) may
//      have taken effect at any time after `invoked`, or never; its `completed`
//      means nothing.
//   2. A value is written to a key at most once.
//
// Plain values; deterministic thread only.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "core/base/ids.h"
#include "core/env/time.h"

namespace graphdb::sim {

enum class Outcome : uint8_t { kOk, kFail, kInfo };

// One micro-operation of a transaction. A kMismatch is a compare-and-set that was
// compared and did not match: it read something other than `expected`.
struct Mop {
  enum class Kind : uint8_t { kAppend, kReadList, kWrite, kRead, kCas, kMismatch };
  Kind kind = Kind::kRead;
  uint64_t key = 0;
  std::optional<int64_t> value;     // written, read (unset: nothing there), new value of a cas
  std::optional<int64_t> expected;  // cas; kMismatch: what was not there
  std::vector<int64_t> list;        // kReadList
};

struct Op {
  uint32_t client = 0;
  Duration invoked;
  Duration completed;
  Outcome outcome = Outcome::kInfo;
  std::vector<Mop> mops;
};

using History = std::vector<Op>;  // in order of `invoked`

// "client3@12.345678s": how a message of an oracle names what a client was doing
// at a time, so that a person finds it in the trace, and //sim/explain on its page.
std::string OpName(uint32_t client, Duration at);

// Where in the run to look for what a message speaks of; empty: it doesn't say.
struct Clue {
  std::vector<NodeId> nodes = {};
  std::vector<ShardId> groups = {};
  LogIndex index = {};  // of an entry of the first group
  Term term = {};       // of its leader
  Timestamp txn = {};   // the start of a transaction
  // The ids of graph nodes and relationships, the most specific one first.
  std::vector<uint64_t> elements = {};
  // A property value that identifies one write, where the client does not know the element's id.
  std::optional<uint64_t> tag = {};
  // When the first of `nodes` halted, if the message leads with that.
  std::optional<Duration> halted_at = {};
  // The two values that the oracle compared. Without them, `explain` shows the oracle's rule and
  // its message.
  std::string expected = {};
  std::string observed = {};
};

struct Violation {
  std::string oracle;   // "list-append.G-single-realtime"
  std::string message;  // with the operations that prove it
  Clue clue = {};       // to what else it names
};

using MaybeViolation = std::optional<Violation>;

// Returns `clue` with the two values. Call it only after the comparison has failed.
Clue WithValues(const absl::AlphaNum& expected, const absl::AlphaNum& observed, Clue clue = {});

// A failed comparison. Its message is "SUBJECT: expected EXPECTED, observed OBSERVED", and its clue
// has both values.
Violation Mismatch(absl::string_view oracle, absl::string_view subject,
                   const absl::AlphaNum& expected, const absl::AlphaNum& observed, Clue clue = {});

// The expected value of a bound: "at most 7".
std::string AtMost(const absl::AlphaNum& bound);
std::string AtLeast(const absl::AlphaNum& bound);
// "timestamp 12", from which `explain` takes a subject.
std::string TimestampText(Timestamp at);
// "3 nodes and 2 relationships"
std::string SizeText(uint64_t nodes, uint64_t relationships);

}  // namespace graphdb::sim
