// TopologySync: tells the leader of a shard whether its node knows every change of the topology
// that was committed before its election. Only then may it give a replica a vote; otherwise it
// could promote a node that its predecessor has released for removal (rule P1).
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <utility>

#include "core/base/ids.h"
#include "core/base/mutant.h"

namespace graphdb::cluster {

class TopologySync {
 public:
  // Receives the revision of the topology, or nothing if the read failed.
  using Done = std::function<void(std::optional<uint64_t>)>;
  // Starts a linearizable read. It must not complete after this object has been destroyed.
  using Read = std::function<void(Done)>;

  explicit TopologySync(Read read) : read_(std::move(read)) {}

  // `applied` is the revision that this node has. Starts a read if the answer is false.
  bool IsCurrent(ShardId shard, Term term, uint64_t applied) {
    Leadership& led = shards_[shard];
    if (led.term != term) led = {.term = term};
    if (led.revision.has_value() && applied >= *led.revision) return true;
    if (GRAPHDB_MUTANT("rule-P1.promote-when-current")) return true;
    // Reading again also covers `cluster recover`, which can lower the revision.
    if (std::exchange(led.reading, true)) return false;
    read_([&led, term](std::optional<uint64_t> revision) {
      if (led.term != term) return;
      led.reading = false;
      if (revision.has_value()) led.revision = revision;
    });
    return false;
  }

 private:
  struct Leadership {
    Term term;
    std::optional<uint64_t> revision = {};  // read during this term
    bool reading = false;
  };

  Read read_;
  std::map<ShardId, Leadership> shards_;
};

}  // namespace graphdb::cluster
