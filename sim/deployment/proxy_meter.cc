#include "sim/deployment/proxy_meter.h"

#include <cstdlib>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/client/wire.h"

namespace graphdb::sim {
namespace {

using migrate::ProxySideCounters;
using migrate::WriteProxyCounters;

bool Writes(const v1::ElementOp& op) {
  return op.has_create_node() || op.has_update_node() || op.has_delete_node() ||
         op.has_create_edge() || op.has_update_edge() || op.has_delete_edge();
}

// The name of a counter that is not within its bounds, or null.
const char* WrongCounter(const ProxySideCounters& found, const ProxySideCounters& least,
                         const ProxySideCounters& most) {
  if (found.requests != least.requests) return "requests";
  if (found.refusals != least.refusals) return "refusals";
  if (found.errors < least.errors || found.errors > most.errors) return "errors";
  // Each reading advances a simulated clock by a nanosecond, so a time may be rounded differently.
  const int64_t difference_us = std::abs(found.latency_sum_us - least.latency_sum_us);
  if (difference_us > static_cast<int64_t>(found.requests)) return "latency_sum_us";
  // The sums count the sends that took no longer than the bound of a bucket.
  uint64_t found_sum = 0;
  uint64_t least_sum = 0;
  uint64_t most_sum = 0;
  for (size_t i = 0; i < found.latency_buckets.size(); ++i) {
    found_sum += found.latency_buckets[i];
    least_sum += least.latency_buckets[i];
    most_sum += most.latency_buckets[i];
    if (found_sum < least_sum || found_sum > most_sum) return "latency_buckets";
  }
  return nullptr;
}

}  // namespace

void ProxyMeter::Call(env::RemoteCall call) {
  v1::ClientRequest request;
  GRAPHDB_CHECK(request.ParseFromString(call.request));
  if (deployment_.outside().options().users && !request.has_credentials() &&
      !request.admin().has_migrate()) {
    Fail("passed on a request without its client's credentials");
  }
  const bool step = request.has_transaction() && !(request.has_commit() && request.retry());
  if (request.has_admin() || step) return network_.RemoteOf(proxy_).Call(std::move(call));
  const auto send = std::make_shared<Send>();
  send->to_cluster = network_.HostAt(call.address).value_or(Host()).kind == Host::Kind::kCluster;
  send->shifted = request.routing().shadow_only();
  send->sent_at = deployment_.now();
  CheckRouting(request, *send);
  call.on_response = [this, send, next = std::move(call.on_response)](std::string bytes) mutable {
    v1::ClientResponse response;
    GRAPHDB_CHECK(client::DecodeResponse(bytes, &response));
    send->ended = response.last();
    if (send->ended) Count(*send, &response.error());
    next(std::move(bytes));
    Compare();
  };
  call.on_end = [this, send, backlog = call.backlog, next = std::move(call.on_end)](
                    absl::Status status, bool sent) mutable {
    const bool client_gone = backlog != nullptr && !backlog().has_value();
    if (!send->ended && !client_gone) Count(*send, nullptr);
    next(std::move(status), sent);
    Compare();
  };
  network_.RemoteOf(proxy_).Call(std::move(call));
}

void ProxyMeter::CheckRouting(const v1::ClientRequest& request, const Send& send) {
  if (send.to_cluster == request.routing().migration_id().empty()) {
    Fail("must name the migration in a request to the cluster, and in no other");
  }
  if (send.shifted && (request.has_begin() || request.has_commit() ||
                       absl::c_any_of(request.batch().ops(), Writes))) {
    Fail("shifted a request that is not a single read");
  }
  if (request.timeout_ms() == 0) Fail("sent a request without a timeout");
}

void ProxyMeter::Count(const Send& send, const v1::ErrorInfo* error) {
  const int64_t took_us = (deployment_.now() - send.sent_at).nanoseconds() / 1000;
  const bool refused = error != nullptr && error->has_redirect();
  const bool succeeded = error != nullptr && error->code() == 0;
  for (WriteProxyCounters* const counters : {&least_, &most_}) {
    ProxySideCounters& side = send.to_cluster ? counters->cluster : counters->source;
    ++side.requests;
    const int64_t rounded_us = took_us + (counters == &least_ ? 1 : -1);
    const auto bucket = absl::c_count_if(
        migrate::kProxyLatencyBoundsUs, [rounded_us](int64_t bound) { return bound < rounded_us; });
    ++side.latency_buckets[static_cast<size_t>(bucket)];
    side.latency_sum_us += took_us;
    const bool failed =
        error == nullptr || (!succeeded && !refused &&
                             (counters == &most_ || error->reason() == v1::UNAVAILABLE_SHARD));
    if (refused) ++side.refusals;
    if (failed) ++side.errors;
    if (send.shifted && succeeded) ++counters->shifted_reads;
    if (send.shifted && (failed || refused)) ++counters->shadow_errors;
  }
  if (error == nullptr && !send.shifted) ++most_.resends;
}

void ProxyMeter::Compare() {
  const WriteProxyCounters& found = *reported_;
  const char* wrong = WrongCounter(found.source, least_.source, most_.source);
  if (wrong == nullptr) wrong = WrongCounter(found.cluster, least_.cluster, most_.cluster);
  if (found.shifted_reads != least_.shifted_reads) wrong = "shifted_reads";
  if (found.shadow_errors < least_.shadow_errors || found.shadow_errors > most_.shadow_errors) {
    wrong = "shadow_errors";
  }
  if (found.resends > most_.resends) wrong = "resends";
  if (found.held < found.held_now + found.held_timeouts) wrong = "held";
  if ((found.held_now == 0) != (found.held_bytes_now == 0)) wrong = "held_bytes_now";
  if (wrong != nullptr)
    Fail(absl::StrCat("has a counter `", wrong, "` that contradicts its sends"));
}

void ProxyMeter::Fail(const std::string& what) {
  deployment_.Fail("proxy", absl::StrCat(ActorName(proxy_.actor()), " ", what));
}

}  // namespace graphdb::sim
