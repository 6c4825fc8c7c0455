// LonePorts: the ports of one process in a virtual time of its own, with its link to the peers.
// What it sends, and whether it halts, is only recorded.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "core/cluster/api/node_options.h"
#include "core/cluster/peer/peer_link.h"
#include "core/env/env.h"
#include "core/storage/memory_kv.h"
#include "sim/cluster_trials/meta_model.h"
#include "sim/env/sim_disk.h"
#include "sim/env/sim_random_source.h"
#include "sim/env/sim_scheduler.h"

namespace graphdb::sim {

// Records the kinds of what a link hands on.
struct NotedMessages final : cluster::PeerHandler {
  bool declines_leadership() const override { return false; }
  uint32_t newest_version() const override { return shard::kNewestClusterVersion; }
  bool Accepts(NodeId, StoreId store) override { return store != retired; }
  void OnDeclines(NodeId) override { kinds += "declines "; }
  void OnNewest(NodeId, uint32_t) override {}
  void OnRaftMessage(NodeId, absl::string_view) override { kinds += "raft "; }
  void OnHello(NodeId, const v1::PeerMessage&) override { kinds += "hello "; }
  void OnStranger(NodeId, const v1::PeerMessage&) override { kinds += "stranger "; }
  void OnPresence(NodeId, StoreId, const v1::Presence&) override { kinds += "presence "; }
  void OnSnapshotPiece(NodeId, v1::SnapshotPiece) override { kinds += "piece "; }
  void OnSnapshotAck(NodeId, const v1::SnapshotAck&) override { kinds += "ack "; }
  void OnRequest(NodeId, StoreId, cluster::RpcRequest) override { kinds += "request "; }

  StoreId retired{1};
  std::string kinds;
};

struct LonePorts final : env::Network, env::Process, env::EventLog {
  // The process is node 0 of a cluster with these peers, and a member.
  LonePorts(uint64_t seed, uint32_t peers);

  void Pass(Duration time) { loop.RunUntil(loop.now() + time); }
  // Runs events until none is left. Returns false if that does not end.
  bool Settle();

  void Send(NodeId to, std::string bytes) override;
  void SetReceiver(Receiver) override {}
  bool IsConnected(NodeId to) const override { return connected.contains(to.value()); }
  void SetClusterKeys(const std::string& key, const std::string& next) override {
    keys = {key, next};
  }
  void SetPeers(NodeId, const std::vector<Peer>& peers) override { network_peers = peers; }
  void Halt(const absl::Status& reason) override { halt.Update(reason); }
  void Log(env::LogLevel, absl::string_view, absl::string_view) override {}

  NodeNumbers connected;
  // If set, it receives the messages in place of `sent`.
  std::function<void(uint32_t to, const v1::PeerMessage&)> on_send;
  std::vector<std::pair<uint32_t, v1::PeerMessage>> sent;
  std::pair<std::string, std::string> keys;
  std::vector<Peer> network_peers;
  absl::Status halt;

  EventLoop loop;
  SimClock clock{loop, ClockModel()};
  SimScheduler scheduler{loop, clock, loop.Begin(NodeActor(NodeId(0)))};
  SimRandomSource random{loop.seed(), scheduler.life()};
  DiskFaults disk_faults;
  SimDiskState platter;
  SimDisk disk{scheduler, platter, Random(loop.seed()), disk_faults};
  storage::MemoryKv kv;
  env::Env ports{clock, scheduler, *this, disk, kv, random, *this, *this};

  cluster::NodeOptions options;
  cluster::Identity identity;
  NotedMessages received;
  cluster::PeerLink link{ports, identity, received};
};

}  // namespace graphdb::sim
