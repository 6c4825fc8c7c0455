#include "sim/world/peer_message_describer.h"

#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cluster/topology/router.h"
#include "core/raft/codec.h"
#include "core/raft/describe.h"
#include "proto/peer.pb.h"
#include "proto/shard.pb.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

// "shard=2: Append t5 ...": who talks to whom is known from the frame.
std::string DescribeRaft(absl::string_view bytes) {
  if (raft::IsBeat(bytes)) {
    const absl::StatusOr<raft::Beat> beat = raft::DecodeBeat(bytes);
    if (!beat.ok()) return "unreadable beat";
    const std::string text = raft::DescribeBeat(*beat);
    return text.substr(text.find(' ') + 1);
  }
  const absl::StatusOr<raft::Message> message = raft::DecodeMessage(bytes);
  if (!message.ok()) return "unreadable Raft message";
  const std::string text = raft::DescribeMessage(*message);
  return absl::StrCat(GroupName(message->shard), ": ", text.substr(text.find(' ') + 1));
}

template <typename Message>
std::string Text(const std::string& bytes) {
  Message message;
  return message.ParseFromString(bytes) ? message.ShortDebugString() : "unreadable";
}

// The messages inside a call are bytes to PeerMessage; the group says of which type.
template <typename NodeMessage, typename MetaMessage, typename ShardMessage>
std::string CallText(absl::string_view what, uint64_t id, uint32_t group, const std::string& body) {
  const ShardId to(static_cast<uint16_t>(group));
  const std::string text = to == cluster::kNodeGroup ? Text<NodeMessage>(body)
                           : to == kMetaGroup        ? Text<MetaMessage>(body)
                                                     : Text<ShardMessage>(body);
  return absl::StrCat(what, " ", id, " ", to == cluster::kNodeGroup ? "node" : GroupName(to), ": ",
                      text);
}

}  // namespace

std::string PeerMessageDescriber::operator()(absl::string_view bytes) {
  v1::PeerMessage message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return "unreadable";
  std::vector<std::string> parts;
  for (const std::string& raft : message.raft()) parts.push_back(DescribeRaft(raft));
  if (message.has_request()) {
    const v1::RpcRequest& request = message.request();
    group_of_call_[request.id()] = request.group();
    parts.push_back(CallText<v1::NodeRequest, v1::MetaRequest, v1::ShardRequest>(
        request.pass_on() ? "request to pass on" : "request", request.id(), request.group(),
        request.body()));
  } else if (message.has_response()) {
    const v1::RpcResponse& response = message.response();
    const auto group = group_of_call_.find(response.id());
    parts.push_back(
        !response.message().empty()
            ? absl::StrCat("response ", response.id(), ": ", response.message())
        : group == group_of_call_.end()
            ? absl::StrCat("response ", response.id(), ": ", absl::CHexEscape(response.body()))
            : CallText<v1::NodeResponse, v1::MetaResponse, v1::ShardResponse>(
                  "response", response.id(), group->second, response.body()));
  } else {
    // Ids of the frame are the same in every message.
    message.clear_raft();
    message.clear_cluster_id();
    message.clear_store_id();
    const std::string body = message.ShortDebugString();
    if (!body.empty()) parts.push_back(body);
  }
  return absl::StrJoin(parts, "; ");
}

}  // namespace graphdb::sim
