#include "core/cluster/peer/link_watch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"

namespace graphdb::cluster {
namespace {

constexpr uint32_t kLooksPerProbe = 2;
constexpr uint32_t kLooksOfADoubt = 4;
// After so many looks without an answer, the peer is asked to probe its own links.
constexpr uint32_t kLooksUntilSuspect = 4;
constexpr uint32_t kLooksUntilFaulty = 12;

}  // namespace

void LinkWatch::Doubt() { doubting_looks_ = kLooksOfADoubt; }

bool LinkWatch::IsFaulty(const Peer& peer) {
  return std::max(peer.large_unanswered, peer.urgent_unanswered) >= kLooksUntilFaulty;
}

bool LinkWatch::IsFaulty(NodeId node) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && IsFaulty(peer->second);
}

bool LinkWatch::IsCutOff(NodeId node) const {
  const auto peer = peers_.find(node);
  return peer != peers_.end() && peer->second.cut_off;
}

void LinkWatch::Look(absl::FunctionRef<bool(NodeId)> hears) {
  const bool doubts = doubting_looks_ > 0 && !GRAPHDB_MUTANT("rule-H4.probes-links");
  if (doubting_looks_ > 0) --doubting_looks_;
  const bool sends = ++looks_ % kLooksPerProbe == 0;
  size_t heard = 0;
  size_t faulty = 0;
  for (const NodeId node : OtherPeers(options_)) {
    Peer& peer = peers_[node];
    if (!hears(node)) {
      peer = Peer();
      continue;
    }
    ++heard;
    const uint32_t unanswered = std::max(peer.large_unanswered, peer.urgent_unanswered);
    if (unanswered == 0 && !(doubts && sends)) continue;
    // A count begins with a probe, and ends with the answer to any probe of its kind.
    if (sends || peer.large_unanswered > 0) ++peer.large_unanswered;
    if (sends || peer.urgent_unanswered > 0) ++peer.urgent_unanswered;
    if (IsFaulty(peer)) ++faulty;
    if (!sends) continue;
    v1::LinkProbe probe;
    probe.set_suspects(unanswered >= kLooksUntilSuspect);
    Send(node, probe);
    probe.set_urgent(true);
    Send(node, probe);
  }
  cut_off_ = faulty > 1 && 2 * faulty > heard;
  if (faulty > 0) GRAPHDB_COVER("cluster.link_faulty");
}

void LinkWatch::OnProbe(NodeId from, const v1::LinkProbe& probe) {
  Peer& peer = peers_[from];
  peer.cut_off = probe.cut_off();
  if (probe.answers()) {
    (probe.urgent() ? peer.urgent_unanswered : peer.large_unanswered) = 0;
    return;
  }
  if (probe.suspects()) Doubt();
  v1::LinkProbe answer;
  answer.set_answers(true);
  answer.set_urgent(probe.urgent());
  Send(from, std::move(answer));
}

void LinkWatch::Send(NodeId to, v1::LinkProbe probe) {
  const bool urgent = probe.urgent();
  probe.set_cut_off(cut_off_);
  if (!urgent) probe.set_padding(std::string(options_.tuning.link_probe_bytes, '\0'));
  v1::PeerMessage message;
  *message.mutable_link_probe() = std::move(probe);
  link_.Send(to, std::move(message), urgent);
}

}  // namespace graphdb::cluster
