// The analyses that look for the cause of a violation. Each handles some kinds of failure, and
// returns nothing for the others.
//
// Invariants:
//   1. A cause is established only if the journal shows that the subject is right before the step
//      and wrong after it, or that the step broke a rule.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/explain/cause/facts.h"
#include "sim/explain/cause/journal.h"
#include "sim/explain/cause_block.h"
#include "sim/explain/failure.h"

namespace graphdb::sim::cause {

struct Case {
  const Journal& journal;
  const Recording& recording;
  const RunResult& result;
  const Failure& failure;
  const std::vector<Fact>& facts;
  const MessageDescriber& describe;
  std::string headline;             // the first line of the verdict
  std::optional<uint64_t> element;  // the first that the oracle names
  Db db = 0;                        // in which the oracle failed
};

struct Diagnosis {
  Cause cause;
  const Write* write = nullptr;  // the step, if it is a write
  // If set, the block also gets the last facts before this time that touched the subjects.
  std::optional<Duration> context_until = {};
};

// Stored state: repeats the oracle's check after each write, or compares the writes of replicas.
std::optional<Diagnosis> RepeatCheck(const Case& c);

// A cache, an image or a copy has an element in another version than the expected one.
std::optional<Diagnosis> FindOtherVersion(const Case& c);
// The two databases of a migration differ.
std::optional<Diagnosis> CompareDatabases(const Case& c);

// A read by ids fits no state of the stored graph.
std::optional<Diagnosis> FindWrongSnapshot(const Case& c);
// A transaction committed although a key that it read or wrote had changed since its start.
std::optional<Diagnosis> FindMissedConflict(const Case& c);
// A statement got a wrong answer.
std::optional<Diagnosis> FindWrongAnswer(const Case& c);

// A node halted, an internal check failed, or an oracle that checks every event did.
std::optional<Diagnosis> FindFailingEvent(const Case& c);
// An oracle rejected a log entry.
std::optional<Diagnosis> FindRejectedEntry(const Case& c);
// Something did not finish in time.
std::optional<Diagnosis> FindRepetition(const Case& c);
// Any other failure: what the operator was doing, and what the nodes reported meanwhile.
Diagnosis DescribeSurroundings(const Case& c);

}  // namespace graphdb::sim::cause
