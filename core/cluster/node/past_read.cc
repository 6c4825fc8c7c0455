#include "core/cluster/node/past_read.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/cluster/api/moment.h"
#include "core/cluster/control/past.h"
#include "core/txn/client/batch_executor.h"

namespace graphdb::cluster {
namespace {

// Nothing conflicts with a read of the past. A shard refuses it only if it lacks the versions, and
// a retry would not bring them back.
Reply ExplainRefusals(Reply reply, const v1::ClientRequest& request) {
  return [reply = std::move(reply), at = request.at(),
          reads = !request.has_begin()](v1::ClientResponse response) mutable {
    if (reads && response.error().reason() == v1::CONFLICT) {
      response = ErrorResponse(absl::StatusCode::kFailedPrecondition, v1::WRONG_STATE,
                               absl::StrCat("the graph of timestamp ", at, " is no longer kept"));
    }
    if (response.error().reason() == v1::READ_ONLY) {
      response.mutable_error()->set_message("the statement writes, but the past can only be read");
    }
    response.set_of_the_past(true);
    reply(std::move(response));
  };
}

v1::ClientResponse Invalid(absl::string_view message) {
  return ErrorResponse(absl::StatusCode::kInvalidArgument, v1::SEMANTIC,
                       absl::StrCat("the moment to read at: ", message));
}

}  // namespace

void ResolvePastRead(const control::Context& context, v1::ClientRequest request, Reply reply,
                     absl::AnyInvocable<void(v1::ClientRequest, Reply)> run) {
  if (request.has_transaction() || request.routing().read_at() != 0 ||
      !(request.has_query() || request.has_batch() || request.has_begin())) {
    return reply(Invalid("only a query, a batch or the begin of a transaction can have one"));
  }
  if (request.has_batch() && !txn::OnlyReads(request.batch())) {
    return reply(ErrorResponse(absl::StatusCode::kPermissionDenied, v1::READ_ONLY,
                               "the batch writes, but the past can only be read"));
  }
  const absl::StatusOr<NamedMoment> moment = ParseMoment(request.at());
  if (!moment.ok()) return reply(Invalid(moment.status().message()));
  if (request.has_query()) request.mutable_query()->set_read_only(true);
  if (request.has_begin()) request.mutable_begin()->set_read_only(true);
  request.set_retry(false);
  const Instant begun = context.env.clock.Monotonic();
  // Whichever comes first takes it: the timestamp or the end of the request's time.
  const auto waiting = std::make_shared<Reply>(std::move(reply));
  const env::TimerId timer =
      request.timeout_ms() == 0
          ? env::TimerId()
          : context.env.scheduler.After(
                Duration::Milliseconds(request.timeout_ms()), "past_read.timeout", [waiting] {
                  std::exchange(*waiting, nullptr)(
                      ErrorResponse(absl::StatusCode::kDeadlineExceeded, v1::TIMED_OUT,
                                    "timed out while looking up the moment to read at"));
                });
  auto go_on = [&context, begun, timer, waiting, request = std::move(request),
                run = std::move(run)](const absl::StatusOr<Timestamp>& at) mutable {
    if (*waiting == nullptr) return;
    if (request.timeout_ms() != 0) context.env.scheduler.Cancel(timer);
    Reply answer = std::exchange(*waiting, nullptr);
    if (!at.ok()) {
      const bool final = absl::IsFailedPrecondition(at.status());
      return answer(ErrorResponse(at.status().code(),
                                  final ? v1::WRONG_STATE : v1::UNAVAILABLE_SHARD,
                                  std::string(at.status().message())));
    }
    if (request.timeout_ms() != 0) {
      const int64_t spent_ms = (context.env.clock.Monotonic() - begun).milliseconds();
      request.set_timeout_ms(
          static_cast<uint32_t>(std::max<int64_t>(request.timeout_ms() - spent_ms, 1)));
    }
    request.set_at(absl::StrCat(at->value()));
    Reply explained = ExplainRefusals(std::move(answer), request);
    run(std::move(request), std::move(explained));
  };
  Spawn(control::ResolveMoment(context, *moment), std::move(go_on));
}

}  // namespace graphdb::cluster
