// Story: what led to a failure, in order, and how things stood when it came: for
// the text of `graphdb-sim explain` and for its page.
//
// Pure functions; thread-safe.
#pragma once

#include <string>
#include <vector>

#include "sim/explain/cause_block.h"
#include "sim/explain/failure.h"
#include "sim/explain/recording.h"
#include "sim/run/run.h"

namespace graphdb::sim {

struct Step {
  Duration at;
  ActorId actor;       // to look at; the world: nobody's
  bool named = false;  // by the oracle, or done by an operation that is
  std::string text;
};

// What the journal of a run (sim/explain/cause) adds to its story.
struct Evidence {
  std::vector<std::string> subjects = {};
  std::vector<Step> steps = {};  // that touched them
  Cause cause = {};
};

// The message of the verdict, without the state of the cluster and with protobuf messages in brief.
std::string VerdictText(const RunResult& result);

// The events that led to the failure, in time: the witness, the entries and messages that concern
// it, the writes to its elements, the leader changes and snapshot installs of its shards, and the
// last `others_max` faults, crashes and starts. Repeated events are folded into the first.
std::vector<Step> TellStory(const Recording& recording, const Failure& failure,
                            const MessageDescriber& describe, size_t others_max,
                            const Evidence& evidence);

// "node3 is down since 5.744012s: process"; "shard=1 is led by node2, term 7, since
// 26.167135s"; "node4 -> node2: nothing arrives".
std::vector<std::string> StandingAt(const Recording& recording, Duration at);

// The cause, the verdict and the story for a terminal; `lines_max` as `others_max`.
std::string Explain(const Recording& recording, const RunResult& result,
                    const MessageDescriber& describe, size_t lines_max,
                    const Evidence& evidence = {});

// "node2 leads shard 1, term 4", "node3 crashes: power": one line for a mark.
std::string DescribeMark(const RecordedMark& mark);

}  // namespace graphdb::sim
