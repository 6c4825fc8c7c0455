#include "core/cluster/members/outage_watch.h"

#include <algorithm>
#include <utility>

namespace graphdb::cluster {
namespace {

// A peer names its process a little after it is heard again.
constexpr int64_t kProcessNamedWithinMs = 5000;
// Nodes that start together do not hear each other at once.
constexpr Duration kNeverHeardAfter = Duration::Seconds(10);

}  // namespace

void OutageWatch::Tick(Duration period, absl::FunctionRef<bool(NodeId)> hears) {
  for (const NodeId node : OtherPeers(options_)) {
    Peer& peer = peers_[node];
    if (hears(node)) {
      v1::Outage* const outage = peer.out ? LastOutageOf(node) : nullptr;
      if (outage != nullptr) outage->set_ended_unix_ms(env_.clock.WallUnixMilliseconds());
      peer = {.silence = {}, .heard = true, .out = false, .process = peer.process};
      continue;
    }
    peer.silence = peer.silence + period;
    if (peer.out || peer.silence < (peer.heard ? kOutageAfter : kNeverHeardAfter)) continue;
    peer.out = true;
    Begin(node, peer.silence);
  }
}

void OutageWatch::NoteProcess(NodeId node, uint64_t process) {
  Peer& peer = peers_[node];
  const uint64_t before = std::exchange(peer.process, process);
  if (before == 0 || before == process) return;
  const int64_t now_ms = env_.clock.WallUnixMilliseconds();
  v1::Outage* outage = LastOutageOf(node);
  if (outage == nullptr || (!peer.out && (outage->restarted() || now_ms - outage->ended_unix_ms() >
                                                                     kProcessNamedWithinMs))) {
    outage = &Begin(node, kOutageAfter);
    outage->set_ended_unix_ms(now_ms);
  }
  outage->set_restarted(true);
}

Duration OutageWatch::SilenceOf(NodeId node) const {
  const auto peer = peers_.find(node);
  if (peer == peers_.end()) return Duration();
  return peer->second.heard ? peer->second.silence : std::max(peer->second.silence, kOutageAfter);
}

v1::Outage* OutageWatch::LastOutageOf(NodeId node) {
  for (auto outage = outages_.rbegin(); outage != outages_.rend(); ++outage) {
    if (outage->node() == options_.peers[node.value()].name) return &*outage;
  }
  return nullptr;
}

v1::Outage& OutageWatch::Begin(NodeId node, Duration ago) {
  if (outages_.size() >= kOutagesMax) outages_.pop_front();
  v1::Outage& outage = outages_.emplace_back();
  outage.set_node(options_.peers[node.value()].name);
  outage.set_began_unix_ms(env_.clock.WallUnixMilliseconds() - ago.milliseconds());
  return outage;
}

}  // namespace graphdb::cluster
