// StoredHistory: every version that a database has stored, and a model of the graph at any of its
// timestamps.
//
// Deterministic thread only.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/graph/schema.h"
#include "sim/deployment/deployment.h"
#include "sim/rehearse/model_graph.h"

namespace graphdb::sim::rehearse {

// The records by timestamp and logical key. A deletion has an empty record.
using Versions = std::map<std::pair<Timestamp, std::string>, std::string>;

// Requires that the first node of the side holds every shard and has applied everything.
Versions VersionsOf(Deployment& deployment, Side side);
// Steps the deployment. Empty if the run ends.
std::vector<graph::IndexDefinition> DefinitionsOf(Deployment& deployment, Side side);

class StoredHistory {
 public:
  StoredHistory(Versions versions, std::vector<graph::IndexDefinition> definitions)
      : versions_(std::move(versions)), model_(std::move(definitions)) {}

  // The caller must leave the graph as it was. Going back costs as much as starting again.
  ModelGraph& At(Timestamp ts);
  ModelGraph& Before(Timestamp ts) { return At(ts.Prev()); }
  // Leaves the model at Before(ts).
  Changes ChangesAt(Timestamp ts);

 private:
  void PutThrough(Timestamp ts);

  const Versions versions_;
  ModelGraph model_;
  Timestamp at_;
};

}  // namespace graphdb::sim::rehearse
