// BoltTrial: a random sequence of Bolt messages, valid or not in their state, and a model of the
// session that judges the answers. Any valid request may also fail for a cause outside the client.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "sim/bolt/transcript.h"
#include "sim/bolt/wire.h"
#include "sim/check/history.h"

namespace graphdb::sim {

// The outcome of each write, by the mark of the node that it creates. It lacks the unknown ones.
using Marks = std::map<int64_t, Outcome>;

struct ProtocolPlace {
  uint64_t first_id = 0;  // of two nodes, with two relationships from the first to the second
  std::string label;      // of those, and their type; the marked nodes have it with a suffix
  int64_t first_mark = 0;
};

// A statement that creates a node with `mark`. If it `fails`, it then divides by zero.
std::string MarkingStatement(const std::string& label, int64_t mark, bool fails);

class BoltTrial {
 public:
  BoltTrial(const ProtocolPlace& place, Random& rng);

  const BoltDialogue& dialogue() const { return dialogue_; }
  // Returns what is wrong, or nothing. `clue` receives the expected and the observed answer.
  std::string Judge(const BoltTranscript& transcript, Marks* marks, Clue* clue) const;

  struct Request {
    std::string name;
    std::string malformed = {};  // the error code that it gets in every state
    std::string error = {};      // the code that it gets in a state that allows it
    bool read_only = false;
    int64_t mark = 0;                  // of a RUN that writes
    std::vector<v1::Value> rows = {};  // of a RUN
    int64_t count = -1;                // of a PULL or DISCARD
    int64_t qid = -1;
  };

 private:
  int version_ = 0;  // 54 for 5.4
  WireDialect dialect_;
  std::vector<Request> requests_;
  BoltDialogue dialogue_;
};

}  // namespace graphdb::sim
