#include "prod/cli/node_poller.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace graphdb::cli {
namespace {

// Added to the nodes' timeout for connecting and for the response.
constexpr Duration kCallMargin = Duration::Seconds(3);

}  // namespace

absl::StatusOr<std::vector<NodeReply>> NodePoller::AskThrough(
    client::Client* client, const v1::OperatorQuestion& question) const {
  if (client == nullptr) return absl::UnavailableError("cannot connect to the node");
  v1::AdminRequest request;
  request.mutable_ask_nodes()->set_question(question.SerializeAsString());
  request.mutable_ask_nodes()->set_timeout_ms(static_cast<uint32_t>(node_timeout_.milliseconds()));
  GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse response, client->Admin(std::move(request)));
  std::vector<NodeReply> replies;
  for (const v1::NodeAnswer& node : response.node_answers().nodes()) {
    NodeReply reply{node.node(), node.client_address(), node.error(), {}};
    if (reply.error.empty()) {
      const bool parsed = reply.answer.ParseFromString(node.answer());
      reply.error = parsed ? reply.answer.error() : "its answer cannot be decoded";
    }
    replies.push_back(std::move(reply));
  }
  if (replies.empty()) return absl::InternalError("the response lists no nodes");
  return replies;
}

client::Client* NodePoller::Direct(const std::string& address) {
  client::Client*& client = direct_[address];
  if (client == nullptr) {
    client = call_->Connect({.timeout = node_timeout_ + kCallMargin, .only_node = address});
  }
  return client;
}

absl::StatusOr<std::vector<NodeReply>> NodePoller::Ask(const v1::OperatorQuestion& question) {
  absl::StatusOr<std::vector<NodeReply>> replies = AskThrough(client_, question);
  for (size_t i = 0; !replies.ok() && i < addresses_.size(); ++i) {
    client::Client* const other = Direct(addresses_[i]);
    absl::StatusOr<std::vector<NodeReply>> second = AskThrough(other, question);
    if (!second.ok()) continue;
    client_ = other;
    replies = std::move(second);
  }
  if (!replies.ok()) return replies;
  addresses_.clear();
  for (const NodeReply& reply : *replies) addresses_.push_back(reply.client_address);
  return replies;
}

void NodePoller::AskMissingDirectly(const v1::OperatorQuestion& question,
                                    std::vector<NodeReply>* replies) {
  for (size_t i = 0; i < replies->size(); ++i) {
    NodeReply& missing = (*replies)[i];
    if (missing.error.empty() || missing.client_address.empty()) continue;
    const absl::StatusOr<std::vector<NodeReply>> direct =
        AskThrough(Direct(missing.client_address), question);
    if (!direct.ok()) {
      absl::StrAppend(&missing.error, "; ", direct.status().message());
      continue;
    }
    // That node may also reach others that are still missing.
    for (NodeReply& reply : *replies) {
      for (const NodeReply& found : *direct) {
        if (found.node == reply.node && found.error.empty() && !reply.error.empty()) reply = found;
      }
    }
  }
}

}  // namespace graphdb::cli
