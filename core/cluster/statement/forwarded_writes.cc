#include "core/cluster/statement/forwarded_writes.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace graphdb::cluster::statement {
namespace {

constexpr size_t kForwardedAnswerBytesMax = 4u << 20;

v1::ForwardedAnswer WithoutEffect() {
  v1::ForwardedAnswer answer;
  answer.set_no_effect(true);
  return answer;
}

// Gathers the responses. Only a statement that has written nothing can have more than
// txn.result_bytes_max; the sender then runs it again.
Reply ReplyToForwarder(Completion<v1::ForwardedAnswer> done) {
  return [done = std::move(done), answer = v1::ForwardedAnswer(),
          bytes = size_t{0}](const v1::ClientResponse& response) mutable {
    bytes += response.ByteSizeLong();
    if (bytes <= kForwardedAnswerBytesMax) answer.add_responses(response.SerializeAsString());
    if (!response.last()) return;
    const v1::ErrorInfo& error = response.error();
    if (error.code() != 0 || bytes > kForwardedAnswerBytesMax) answer.clear_responses();
    const bool is_in_doubt =
        error.reason() == v1::OUTCOME_UNKNOWN || error.reason() == v1::PARTIALLY_APPLIED;
    answer.set_no_effect(error.code() != 0 &&
                         (!is_in_doubt || GRAPHDB_MUTANT("rule-T14.reports-doubt")));
    GRAPHDB_CHECK(!answer.no_effect() ||
                  (error.code() != 0 && error.reason() != v1::OUTCOME_UNKNOWN))
        << "a write that may have committed is reported as having no effect";
    done.Resolve(std::move(answer));
  };
}

}  // namespace

std::optional<v1::ForwardedAnswer> AnswerWithoutRunning(const v1::ForwardedWrite& write,
                                                        const NodeOptions& options, bool is_ready,
                                                        ForwardingTickets* tickets) {
  const NodeId sender(write.sender());
  v1::ForwardedAnswer answer;
  if (sender.value() >= options.peers.size()) return answer;
  if (write.ticket() == 0) {
    answer.set_ticket(tickets->Issue(sender));
    return answer;
  }
  if (!tickets->Admit(sender, write.ticket(), write.number()) &&
      !GRAPHDB_MUTANT("rule-T14.runs-once")) {
    return answer;
  }
  return is_ready ? std::nullopt : std::optional(WithoutEffect());
}

Task<v1::ForwardedAnswer> RunForwardedWrite(Gateway& gateway, v1::ForwardedWrite write) {
  // Half of the requests in flight are left to the node's own clients.
  v1::ClientRequest request;
  if (gateway.running() >= kRequestsInFlightMax / 2 || !request.ParseFromString(write.request()) ||
      (!request.has_batch() && !request.has_query())) {
    co_return WithoutEffect();
  }
  request.set_timeout_ms(write.timeout_ms());
  Completion<v1::ForwardedAnswer> answer;
  gateway.RunForwarded(std::move(request), ReplyToForwarder(answer), write.name());
  co_return co_await answer;
}

}  // namespace graphdb::cluster::statement
