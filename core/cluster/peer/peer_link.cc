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

bool PeerLink::IsOurs(absl::string_view cluster_id) const {
  return !cluster_id.empty() && cluster_id == identity_.cluster_id;
}

void PeerLink::OnMessage(NodeId from, absl::string_view bytes) {
  if (muted_) return;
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
  if (message.declines_leadership()) handler_.OnDeclines(from);
  handler_.OnNewest(from, shard::VersionOf(message.newest_version()));
  for (const v1::ValidEntries& entries : message.valid_entries()) handler_.OnValidEntries(entries);
  if (!message.raft().empty()) {
    Cork();
    for (const std::string& raft : message.raft()) handler_.OnRaftMessage(from, raft);
    Uncork();
  }
  OnBody(from, message);
}

void PeerLink::OnBody(NodeId from, v1::PeerMessage& message) {
  const StoreId store(message.store_id());
  if (message.has_request()) {
    v1::RpcRequest& request = *message.mutable_request();
    handler_.OnRequest(from, store,
                       {request.id(), ShardId(static_cast<uint16_t>(request.group())),
                        std::move(*request.mutable_body()), request.pass_on(),
                        NodeId(request.node()), Term(request.term())});
  } else if (message.has_response()) {
    v1::RpcResponse& response = *message.mutable_response();
    const absl::Status status(static_cast<absl::StatusCode>(response.code()), response.message());
    FinishCall(response.id(),
               RpcResponse{response.id(), status, std::move(*response.mutable_body())});
  } else if (message.has_presence()) {
    handler_.OnPresence(from, store, message.presence());
  } else if (message.has_link_probe()) {
    handler_.OnLinkProbe(from, message.link_probe());
  } else if (message.has_snapshot_piece()) {
    handler_.OnSnapshotPiece(from, std::move(*message.mutable_snapshot_piece()));
  } else if (message.has_snapshot_ack()) {
    handler_.OnSnapshotAck(from, message.snapshot_ack());
  }
}

void PeerLink::QueueRaft(NodeId to, std::string bytes, bool urgent) {
  (urgent ? urgent_out_ : raft_out_)[to].push_back(std::move(bytes));
  raft_queued_ = true;
}

void PeerLink::QueueValidEntry(NodeId to, ShardId group, Term term, LogIndex index) {
  constexpr int kRunsMax = 1024;
  auto& runs = valid_out_[to];
  if (!runs.empty()) {
    v1::ValidEntries& last = *runs.rbegin();
    const bool follows = last.first() + last.count() == index.value();
    if (last.group() == group.value() && last.term() == term.value() && follows) {
      return last.set_count(last.count() + 1);
    }
  }
  if (runs.size() == kRunsMax) return;
  v1::ValidEntries& run = *runs.Add();
  run.set_group(group.value());
  run.set_term(term.value());
  run.set_first(index.value());
  run.set_count(1);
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

std::string PeerLink::Encode(v1::PeerMessage& message) const {
  message.set_cluster_id(identity_.cluster_id);
  message.set_store_id(identity_.store.value());
  message.set_declines_leadership(handler_.declines_leadership());
  const uint32_t newest = handler_.newest_version();
  const bool states_newest = handler_.holds_version()
                                 ? message.has_hello() || message.has_hello_reply()
                                 : newest > shard::kFirstClusterVersion;
  message.set_newest_version(states_newest ? newest : 0);
  return message.SerializeAsString();
}

// As many in a message as fit. It takes their bytes.
void PeerLink::SendRaft(NodeId to, std::vector<std::string>& messages, bool urgent) {
  for (auto next = messages.begin(); next != messages.end() && !muted_ && !holds_raft_;) {
    v1::PeerMessage message;
    message.mutable_valid_entries()->Swap(&valid_out_[to]);
    size_t bytes = 0;
    do {
      bytes += next->size();
      message.add_raft(std::move(*next++));
    } while (next != messages.end() && bytes + next->size() <= env::kNetworkMessageBytesMax / 2);
    Send(to, std::move(message), urgent);
  }
}

void PeerLink::Send(NodeId to, v1::PeerMessage message, bool urgent) {
  if (muted_) return;
  urgent ? env_.network.SendUrgent(to, Encode(message)) : env_.network.Send(to, Encode(message));
}

Completion<CallResult> PeerLink::Call(NodeId to, RpcRequest request, Duration timeout) {
  const uint64_t id = next_call_++;
  PendingCall call;
  call.timer = env_.scheduler.After(timeout, "rpc.timeout", [this, id] {
    ++calls_timed_out_;
    FinishCall(id, absl::UnavailableError("no answer in time"));
  });
  Completion<CallResult> completion = call.completion;
  calls_.Insert(id, std::move(call));

  v1::PeerMessage message;
  v1::RpcRequest& sent = *message.mutable_request();
  sent.set_id(id);
  sent.set_group(request.group.value());
  sent.set_body(std::move(request.body));
  sent.set_pass_on(request.pass_on);
  sent.set_node(request.node.value());
  sent.set_term(request.term.value());
  Send(to, std::move(message));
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
  v1::PeerMessage message;
  v1::RpcResponse& sent = *message.mutable_response();
  sent.set_id(response.id);
  if (!response.status.ok()) {
    sent.set_code(static_cast<int32_t>(response.status.code()));
    sent.set_message(std::string(response.status.message()));
  }
  sent.set_body(std::move(response.body));
  Send(to, std::move(message));
}

}  // namespace graphdb::cluster
