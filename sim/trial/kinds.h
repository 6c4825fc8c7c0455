// The kinds of transaction in the run without faults, and the aim of a fault at one of them.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/trial/observed_run.h"

namespace graphdb::sim::trial {

struct Kind {
  // Seed 1 takes the last one, after which a retry cannot be mistaken for the next operation. Seed
  // 2 takes the first, and the others draw one.
  uint64_t OccurrenceFor(uint64_t seed) const;
  // A transaction that only reads meets no conflict, and its outcome does not matter. The server
  // itself repeats an auto-commit statement after a conflict.
  bool Suits(CommitFault fault) const;

  std::string id;
  std::string title = {};
  bool writes = false;
  bool auto_commit = false;
  // It has no parameters, and only creates a separate part of the graph, on which a later
  // transaction with parameters works.
  bool looks_like_fixture = false;
  uint64_t commits = 0;  // that a fault could have hit
  std::vector<uint64_t> effective =
      {};                       // the places among those of the ones that changed the graph
  std::string why_spared = {};  // if `commits` is 0
};

// In the order of their first transactions.
std::vector<Kind> KindsOf(const ObservedRun& run, bool hits_auto_commit);

// For TestHooks::aim. It hits the transaction that would be a certain commit of its kind.
class Aim {
 public:
  Aim(std::string kind, uint64_t occurrence, CommitFault fault)
      : kind_(std::move(kind)), occurrence_(occurrence), fault_(fault) {}

  // The transactions must exist until the last call.
  std::optional<CommitFault> operator()(const ClientTransaction& transaction);

 private:
  std::string kind_;
  uint64_t occurrence_;
  CommitFault fault_;
  uint64_t committed_ = 0;
  std::vector<const ClientTransaction*> committing_;
  const ClientTransaction* hit_ = nullptr;
};

}  // namespace graphdb::sim::trial
