// TestCluster: a simulated cluster, by default of three nodes and nine shards, with calls that
// block.
//
// Tests only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "sim/world/cluster_program.h"
#include "sim/world/world.h"

namespace graphdb::sim {

struct ClusterShape {
  uint32_t nodes = 3;
  uint16_t shards = 9;
};

class TestCluster {
 public:
  explicit TestCluster(
      RunOptions options = {}, ConfigEdit edit = [](cluster::NodeOptions*) {},
      ClusterShape shape = {})
      : world_(Shaped(std::move(options), shape), EditedClusterProgramFactory(std::move(edit))) {
    world_.StartAll();
    RunFor(Duration::Seconds(20));
  }

  World& world() { return world_; }

  void RunFor(Duration time) {
    const auto over = std::make_shared<bool>(false);
    world_.loop().After(time, world_.ClientLife(0), "test.wait", [over] { *over = true; });
    while (!*over) GRAPHDB_CHECK(world_.Step());
  }

  // Returns the last response, or the first one of a request that opens a transaction.
  CallResult Call(NodeId gateway, const v1::ClientRequest& request) {
    const auto answer = std::make_shared<std::optional<CallResult>>();
    const auto keep = [answer](CallResult result) { *answer = std::move(result); };
    world_.Call(0, gateway, request, true, keep, request.has_begin() ? World::Done(keep) : nullptr);
    while (!answer->has_value()) GRAPHDB_CHECK(world_.Step());
    return std::move(**answer);
  }

  // Runs a statement on the first node. It must succeed.
  v1::QueryRows Query(const std::string& text, const std::string& at = "") {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    request.set_at(at);
    request.set_timeout_ms(60'000);
    const v1::ClientResponse response = Call(NodeId(0), request).response;
    GRAPHDB_CHECK(!response.has_error()) << text << ": " << response.error().message();
    return response.rows();
  }

 private:
  static RunOptions Shaped(RunOptions options, ClusterShape shape) {
    options.nodes = shape.nodes;
    options.shards = shape.shards;
    options.version = shard::kNewestClusterVersion;
    return options;
  }

  World world_;
};

}  // namespace graphdb::sim
