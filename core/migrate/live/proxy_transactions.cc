#include "core/migrate/live/proxy_transactions.h"

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/client/wire.h"
#include "core/cluster/api/client_call.h"

namespace graphdb::migrate {
namespace {

v1::ClientResponse RunAgain(std::string why) {
  return cluster::ErrorResponse(absl::StatusCode::kAborted, v1::CONFLICT, std::move(why));
}

}  // namespace

void ProxyTransactions::Pass(const v1::ClientRequest& request, Duration timeout,
                             WriteProxy::Reply reply, WriteProxy::Backlog backlog) {
  const auto found = addresses_.find(request.transaction().id());
  if (found == addresses_.end()) {
    v1::ClientResponse response =
        RunAgain("the transaction is not open at this write proxy: it has ended or timed out");
    if (request.has_rollback()) response.clear_error();
    return reply(std::move(response));
  }
  const auto answer = std::make_shared<WriteProxy::Reply>(std::move(reply));
  env::RemoteCall call;
  call.address = found->second;
  call.method =
      request.has_batch() ? env::RemoteCall::Method::kBatch : env::RemoteCall::Method::kQuery;
  call.request = request.SerializeAsString();
  call.timeout = timeout;
  call.backlog = std::move(backlog);
  call.on_response = [answer](const std::string& bytes) {
    v1::ClientResponse response;
    if (*answer == nullptr) return;
    if (!client::DecodeResponse(bytes, &response)) {
      response = cluster::ErrorResponse(absl::StatusCode::kInternal, v1::OUTCOME_UNKNOWN,
                                        "cannot decode the response");
    }
    if (!response.last()) return (*answer)(std::move(response));
    if (response.error().has_redirect() && response.error().reason() != v1::OUTCOME_UNKNOWN) {
      response = RunAgain("a live migration has changed the primary; run the transaction again");
    }
    if (response.has_error()) response.mutable_error()->clear_leader_hint();
    std::exchange(*answer, nullptr)(std::move(response));
  };
  call.on_end = [answer, commits = request.has_commit()](const absl::Status& status, bool) {
    if (*answer == nullptr) return;
    std::exchange(*answer, nullptr)(cluster::ErrorResponse(
        absl::StatusCode::kUnavailable, commits ? v1::OUTCOME_UNKNOWN : v1::UNAVAILABLE_SHARD,
        absl::StrCat("the write proxy has no answer from the transaction's node: ",
                     status.message())));
  };
  remote_.Call(std::move(call));
}

}  // namespace graphdb::migrate
