// The result of a run, what its caller may observe of it, and the run that is under way.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "sim/check/client_reports.h"
#include "sim/check/history.h"
#include "sim/env/engine_store.h"
#include "sim/env/event_loop.h"
#include "sim/env/sim_fabric.h"
#include "sim/env/trace_log.h"
#include "sim/scenario/run_options.h"
#include "sim/world/program.h"

namespace graphdb::sim {

struct RunResult {
  enum class Verdict : uint8_t { kOk, kViolation, kUndecided };

  uint64_t seed = 0;
  Verdict verdict = Verdict::kOk;
  std::string oracle;  // kViolation, kUndecided
  std::string message;
  Clue clue;  // of the message; stays in the process that ran it
  uint64_t events = 0;
  Duration virtual_time;
  uint64_t trace_hash = 0;

  SessionCounters clients;
  NetworkCounters network;
  std::map<std::string, uint64_t> faults;  // by kind, as they happened
  uint64_t leader_changes = 0;             // during the load
  // Serialization conflicts: those a client was told of and those the node
  // settled itself by running the batch again.
  uint64_t conflicts = 0;
  uint64_t self_halts = 0;
  uint64_t commits_observed = 0;
  // Of the end of the faults: who had one for ever, and what for.
  std::string left_out;
  Duration slowest_ack;                     // of a write that every shard owes each gateway
  std::map<std::string, uint64_t> excused;  // of those: never acknowledged, by WhyNotName
  std::string unrecoverable;                // kOk: why the run ended early
  std::vector<uint64_t> operations;         // under load, by client
  Tape tape;                                // where it was recorded
  std::vector<FaultMoment> moments;         // where they were asked for
  std::map<std::string, uint64_t> cover;
  std::vector<uint32_t> constellations;  // see Observer
  std::string attachment;  // further results, in a format that the kind of run defines

  uint64_t fault_count() const;
  void AddClients(const SessionCounters& more);
};

struct RunTrace {
  TraceLog::Detail detail = TraceLog::Detail::kOff;
  TraceLog::Sink sink;
  Recorder* recorder = nullptr;  // outlives the run
  // Each workload that has one, after the verdict.
  absl::AnyInvocable<void(absl::string_view workload, const History& history)> history;
  // After each event until the verdict; it may turn the loop aside.
  absl::AnyInvocable<void(EventLoop& loop)> after_event;
  // After each event: true ends the run there, undecided, with how things are.
  absl::AnyInvocable<bool(Duration now)> stop;
  EngineStoreFactory engines;  // what the nodes keep their data in; empty: the modelled engine
  bool moments = false;        // note what comes before each action of the plan
  bool tape = false;           // record it
};

// What a run under way is asked when its process dies of it.
class PresentRun {
 public:
  virtual ~PresentRun() = default;
  virtual uint64_t seed() const = 0;
  virtual EventLoop& loop() = 0;
  // Also where a signal interrupts the event.
  virtual std::optional<uint64_t> event_under_way() const = 0;
  virtual RunResult SoFar() = 0;
};
// Null: there is none any more.
void SetPresentRun(PresentRun* run);

// What is known of the present run, for a process that dies of it.
RunResult PresentResult();
// The number of the event that the present run is dispatching; none between two events.
std::optional<uint64_t> EventUnderWay();
// Where the present run is, for a failed check: node, virtual time, seed.
std::string DescribePresentRun();

}  // namespace graphdb::sim
