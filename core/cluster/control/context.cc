#include "core/cluster/control/context.h"

#include <utility>

#include "core/base/buggify.h"

namespace graphdb::cluster::control {
namespace {

// While more than this waits for a slow client, the next part of an answer is not read.
constexpr size_t kUnreadBytesMax = 16u << 20;
constexpr Duration kReaderPoll = Duration::Milliseconds(20);

}  // namespace

std::string Context::NodeName(NodeId node) const {
  return node.value() < options.peers.size() ? options.peers[node.value()].name : std::string();
}

Task<NodeAnswer> Context::AskNode(NodeId node, v1::NodeRequest request, Duration timeout) const {
  if (node.value() >= options.peers.size() || options.peers[node.value()].removed) {
    co_return absl::NotFoundError("the node is not a member");
  }
  const auto ask = request.has_status() ? &Router::ProbeNode : &Router::ReachNode;
  const CallResult answer = co_await (router.*ask)(node, request.SerializeAsString(), timeout);
  if (!answer.ok()) co_return answer.status();
  if (!answer->status.ok()) co_return answer->status;
  v1::NodeResponse response;
  if (!response.ParseFromString(answer->body)) co_return absl::DataLossError("malformed answer");
  if (response.damaged()) co_return absl::DataLossError(response.refusal());
  if (response.has_refusal()) co_return absl::UnavailableError(response.refusal());
  if (response.body_case() == v1::NodeResponse::BODY_NOT_SET && !request.has_scan()) {
    co_return absl::UnavailableError("the node runs an older version without this command");
  }
  co_return response;
}

std::vector<Completion<NodeAnswer>> Context::AskAll(const v1::NodeRequest& request,
                                                    Duration timeout,
                                                    std::optional<NodeId> except) const {
  std::vector<Completion<NodeAnswer>> answers(options.peers.size());
  for (uint32_t i = 0; i < options.peers.size(); ++i) {
    if (NodeId(i) == except) {
      answers[i].Resolve(absl::UnavailableError("the node was not asked"));
      continue;
    }
    Spawn(AskNode(NodeId(i), request, timeout),
          [answer = answers[i]](NodeAnswer given) mutable { answer.Resolve(std::move(given)); });
  }
  return answers;
}

Task<absl::StatusOr<v1::MetaStateView>> Context::MetaState(
    std::optional<v1::IndexScope> scope) const {
  const auto fails = [] { return GRAPHDB_BUGGIFY("live.meta_read_fails"); };
  if (fails() && fails()) {
    co_return absl::UnavailableError("the meta group did not answer");
  }
  v1::MetaRequest request;
  if (scope.has_value()) *request.mutable_scope() = *std::move(scope);
  request.mutable_get_state();
  absl::StatusOr<v1::MetaResponse> answer = co_await router.AskMeta(std::move(request));
  if (!answer.ok()) co_return absl::UnavailableError(answer.status().message());
  if (answer->state().cluster_id().empty()) {
    co_return absl::UnavailableError("the cluster is forming: it is not founded yet");
  }
  co_return std::move(*answer->mutable_state());
}

Task<absl::Status> Job::WaitForCaller() const {
  for (;;) {  // ends with the caller's deadline or connection
    if (caller.end.has_value() && context.env.clock.Monotonic() >= *caller.end) {
      co_return absl::DeadlineExceededError("the request timed out");
    }
    if (caller.backlog == nullptr) co_return absl::OkStatus();
    const std::optional<size_t> unread = caller.backlog();
    if (!unread.has_value()) co_return absl::CancelledError("the client went away");
    if (*unread <= kUnreadBytesMax) co_return absl::OkStatus();
    co_await context.router.Sleep(kReaderPoll);
  }
}

}  // namespace graphdb::cluster::control
