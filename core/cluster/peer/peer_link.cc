#include "core/cluster/peer/peer_link.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/shard/cluster_version.h"

namespace graphdb::cluster {

PeerLink::PeerLink(env::Env& env, const Identity& identity, PeerHandler& handler)
    : env_(env), identity_(identity), handler_(handler) {
  next_call_ = env.random.Stream("cluster.call", 0).Next();
}

void PeerLink::OnMessage(NodeId from, absl::string_view bytes) {
  if (muted_) return;
  PeerFrame frame;
  if (!DecodeFrame(bytes, &frame)) return OnRareMessage(from, bytes);
  if (IsOurs(frame.cluster_id) && handler_.Accepts(from, frame.store)) {
    OnFrame(from, std::move(frame));
  }
}

void PeerLink::OnStranger(NodeId from, absl::string_view bytes) {
  constexpr size_t kGreetingBytesMax = 64u << 10;
  v1::PeerMessage message;
  if (muted_ || bytes.size() > kGreetingBytesMax ||
      !message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    return;
  }
  if (message.has_hello() || message.has_hello_reply() || message.has_refuse()) {
    handler_.OnStranger(from, message);
  }
}

Duration PeerLink::PaceTransfer(uint64_t bytes, uint64_t bytes_per_second) {
  if (bytes_per_second == 0) return Duration();
  const Instant now = env_.clock.Monotonic();
  const auto cost = static_cast<int64_t>(bytes * 1'000'000 / bytes_per_second);
  transfers_paid_until_ = std::max(transfers_paid_until_, now) + Duration::Microseconds(cost);
  return transfers_paid_until_ - now;
}

void PeerLink::Transmit(NodeId to, std::string bytes) {
  if (!muted_) env_.network.Send(to, std::move(bytes));
}

bool PeerLink::IsOurs(absl::string_view cluster_id) const {
  return !cluster_id.empty() && cluster_id == identity_.cluster_id;
}

void PeerLink::OnRareMessage(NodeId from, absl::string_view bytes) {
  v1::PeerMessage message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
    env_.log.Log(env::LogLevel::kWarning, "cluster",
                 absl::StrCat("dropped a malformed message of ", bytes.size(), " bytes from node ",
                              from.value()));
    return;
  }
  if (message.has_hello() || message.has_hello_reply() || message.has_admit() ||
      message.has_refuse()) {
    handler_.OnHello(from, message);
    return;
  }
  const StoreId store(message.store_id());
  if (!IsOurs(message.cluster_id()) || !handler_.Accepts(from, store)) return;
  OnFrame(from, TakeFrame(&message));
  if (message.has_presence()) {
    handler_.OnPresence(from, store, message.presence());
  } else if (message.has_snapshot_piece()) {
    handler_.OnSnapshotPiece(from, std::move(*message.mutable_snapshot_piece()));
  } else if (message.has_snapshot_ack()) {
    handler_.OnSnapshotAck(from, message.snapshot_ack());
  }
}

void PeerLink::OnFrame(NodeId from, PeerFrame&& frame) {
  if (frame.declines_leadership) handler_.OnDeclines(from);
  handler_.OnNewest(from, shard::VersionOf(frame.newest_version));
  if (!frame.raft.empty()) {
    Cork();
    for (const absl::string_view raft : frame.raft) handler_.OnRaftMessage(from, raft);
    Uncork();
  }
  if (frame.request) handler_.OnRequest(from, frame.store, *std::move(frame.request));
  if (frame.response) {
    const uint64_t id = frame.response->id;
    FinishCall(id, *std::move(frame.response));
  }
}

void PeerLink::QueueRaft(NodeId to, std::string bytes, bool urgent) {
  (urgent ? urgent_out_ : raft_out_)[to].push_back(std::move(bytes));
  raft_queued_ = true;
}

void PeerLink::Uncork() {
  corked_ = false;
  FlushRaft();
}

void PeerLink::FlushRaft() {
  if (corked_ || !raft_queued_) return;
  raft_queued_ = false;
  for (const bool urgent : {false, true}) {
    for (auto& [to, messages] : urgent ? urgent_out_ : raft_out_) {
      SendRaft(to, messages, urgent);
      messages.clear();
    }
  }
}

PeerFrame PeerLink::NewFrame() const {
  PeerFrame frame;
  frame.cluster_id = identity_.cluster_id;
  frame.store = identity_.store;
  frame.declines_leadership = handler_.declines_leadership();
  const uint32_t newest = handler_.newest_version();
  if (newest > shard::kFirstClusterVersion && !handler_.holds_version())
    frame.newest_version = newest;
  return frame;
}

// As many in a frame as fit.
void PeerLink::SendRaft(NodeId to, const std::vector<std::string>& messages, bool urgent) {
  for (auto next = messages.begin(); next != messages.end();) {
    PeerFrame frame = NewFrame();
    size_t bytes = 0;
    do {
      bytes += next->size();
      frame.raft.push_back(*next++);
    } while (next != messages.end() && bytes + next->size() <= env::kNetworkMessageBytesMax / 2);
    if (urgent && !muted_) {
      env_.network.SendUrgent(to, EncodeFrame(frame));
    } else {
      Transmit(to, EncodeFrame(frame));
    }
  }
}

void PeerLink::Send(NodeId to, v1::PeerMessage message) {
  const PeerFrame own = NewFrame();
  message.set_cluster_id(std::string(own.cluster_id));
  message.set_store_id(own.store.value());
  message.set_declines_leadership(own.declines_leadership);
  message.set_newest_version(own.newest_version);
  if (handler_.holds_version() && (message.has_hello() || message.has_hello_reply())) {
    message.set_newest_version(handler_.newest_version());
  }
  Transmit(to, message.SerializeAsString());
}

Completion<CallResult> PeerLink::Call(NodeId to, RpcRequest request, Duration timeout) {
  const uint64_t id = next_call_++;
  PendingCall call;
  call.timer = env_.scheduler.After(timeout, "rpc.timeout", [this, id] {
    FinishCall(id, absl::UnavailableError("no answer in time"));
  });
  Completion<CallResult> completion = call.completion;
  calls_.Insert(id, std::move(call));

  PeerFrame frame = NewFrame();
  request.id = id;
  frame.request = std::move(request);
  Transmit(to, EncodeFrame(frame));
  return completion;
}

void PeerLink::FinishCall(uint64_t id, CallResult&& result) {
  PendingCall* call = calls_.Find(id);
  if (call == nullptr) return;  // too late, a duplicate, or a dead incarnation's
  env_.scheduler.Cancel(call->timer);
  Completion<CallResult> completion = std::move(call->completion);
  calls_.Erase(id);
  completion.Resolve(std::move(result));
}

void PeerLink::Respond(NodeId to, RpcResponse response) {
  PeerFrame frame = NewFrame();
  frame.response = std::move(response);
  Transmit(to, EncodeFrame(frame));
}

}  // namespace graphdb::cluster
