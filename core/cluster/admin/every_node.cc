// The jobs that send one request to every node and collect the answers.
#include <algorithm>
#include <string>
#include <utility>

#include "core/cluster/admin/jobs.h"

namespace graphdb::cluster::admin {
namespace {

constexpr Duration kCompactFor = Duration::Seconds(20);
// The log removes its unused segments on a later tick.
constexpr Duration kSegmentsGoWithin = Duration::Milliseconds(500);
constexpr uint32_t kQuestionTimeoutMsMax = 60'000;

uint64_t LogEntries(const control::Context& context) {
  uint64_t entries = 0;
  context.host.VisitHosts([&entries](const GroupHost& host) {
    if (!host.running()) return;
    entries += host.raft()->log().last_index().value() + 1;
    entries -= host.raft()->log().first_index().value();
  });
  return entries;
}

}  // namespace

Task<control::NodeAnswer> CompactOwnLog(const control::Context& context) {
  v1::NodeResponse response;
  v1::CompactedLog* const log = response.mutable_compacted_log();
  log->set_entries_before(LogEntries(context));
  log->set_bytes_before(context.host.LogBytes());
  Completion<absl::Status> compacted;
  context.host.CompactLog(
      [compacted](absl::Status status) mutable { compacted.Resolve(std::move(status)); });
  GRAPHDB_CO_RETURN_IF_ERROR(co_await compacted);
  log->set_entries_after(LogEntries(context));
  co_await context.router.Sleep(kSegmentsGoWithin);
  log->set_bytes_after(context.host.LogBytes());
  co_return response;
}

control::JobResult CompactLog(control::JobRef job) {
  v1::NodeRequest request;
  request.mutable_compact_log();
  std::vector<Completion<control::NodeAnswer>> answers = job->context.AskAll(request, kCompactFor);
  v1::ClientResponse response;
  for (uint32_t i = 0; i < answers.size(); ++i) {
    const control::NodeAnswer answer = co_await answers[i];
    if (job->context.options.peers[i].removed) continue;
    v1::CompactedLog* const log = response.mutable_admin()->mutable_compact_log()->add_nodes();
    if (answer.ok()) *log = answer->compacted_log();
    log->set_node(job->context.NodeName(NodeId(i)));
    log->set_error(std::string(answer.status().message()));
  }
  co_return response;
}

control::JobResult AskNodes(control::JobRef job) {
  const v1::AskNodesRequest& ask = job->request.ask_nodes();
  const Duration timeout =
      ask.timeout_ms() == 0
          ? control::kAskNodeFor
          : Duration::Milliseconds(std::min(ask.timeout_ms(), kQuestionTimeoutMsMax));
  v1::NodeRequest request;
  request.set_question(ask.question());
  std::vector<Completion<control::NodeAnswer>> answers = job->context.AskAll(request, timeout);
  v1::ClientResponse response;
  for (uint32_t i = 0; i < answers.size(); ++i) {
    const control::NodeAnswer answer = co_await answers[i];
    if (job->context.options.peers[i].removed) continue;
    const PeerSpec& peer = job->context.options.peers[i];
    v1::NodeAnswer* const node = response.mutable_admin()->mutable_node_answers()->add_nodes();
    node->set_node(peer.name);
    node->set_raft_address(peer.raft_address);
    node->set_client_address(peer.client_address);
    if (answer.ok()) node->set_answer(answer->answer());
    node->set_error(std::string(answer.status().message()));
  }
  co_return response;
}

}  // namespace graphdb::cluster::admin
