// KeyBuilds: the builds of unique keys that the meta leader runs from cluster version 11 (rule X7,
// ADR 0130). A build reads all nodes at one timestamp, sorts their keys, and sends them to the
// shards in order. That also finds the nodes that share a value.
//
// A build runs in the background, so that the leader can attend to other constraints. A new leader
// reads and sorts again, but sends only the keys that the shards lack.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/cluster/control/context.h"
#include "core/txn/client/property_constraints.h"

namespace graphdb::cluster::schema {

class KeyBuilds {
 public:
  struct Progress {
    bool finished = false;  // with all keys in the shards, or with a breach
    std::optional<txn::Breach> breach;
    uint32_t percent = 0;
  };

  // `context` outlives it.
  explicit KeyBuilds(const control::Context& context) : context_(context) {}

  // Begins the build unless it is running, and waits for its end until `until`. All shards must
  // vouch for `set`. `stamp` is a result of shard::CopyStamp; a build with another one is of no
  // use. After an error, the next call begins again.
  Task<absl::StatusOr<Progress>> Await(v1::IndexDefinition constraint, v1::KeySet set,
                                       std::string stamp, Instant until);

 private:
  struct Job;

  const control::Context& context_;
  std::map<std::pair<uint64_t, std::string>, std::shared_ptr<Job>>
      jobs_;  // by generation and stamp
};

}  // namespace graphdb::cluster::schema
