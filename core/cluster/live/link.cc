#include "core/cluster/live/link.h"

#include <google/protobuf/io/coded_stream.h>

#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/threshold.h"
#include "core/base/utf8.h"
#include "core/cluster/api/client_call.h"
#include "core/graph/proto_convert.h"

namespace graphdb::cluster::live {
namespace {

constexpr uint32_t kCallTimeoutMs = 3'000;
constexpr Duration kWayBack = Duration::Milliseconds(200);
constexpr Duration kRepeatedSoon = Duration::Milliseconds(60);
constexpr Duration kRepeatedLate = Duration::Milliseconds(300);
// Half of what a server accepts in a request.
constexpr Threshold kApplyBytesMax{"live-apply-bytes", 4u << 20};
// A statement may return values that are nested far deeper than protobuf's default limit.
constexpr int kMessageDepthMax = 1700;

bool Parse(const std::string& bytes, v1::ClientResponse* response) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(bytes.data()),
                                            static_cast<int>(bytes.size()));
  in.SetRecursionLimit(kMessageDepthMax);
  return response->ParseFromCodedStream(&in) && in.ConsumedEntireMessage();
}

// An error of another process may end up in the state of the migration, which holds only UTF-8.
std::string Excerpt(absl::string_view message) {
  constexpr size_t kBytesMax = 1024;
  message = message.substr(0, kBytesMax);
  return FirstInvalidUtf8(message).has_value() ? absl::CHexEscape(message) : std::string(message);
}

SideResult CallSide(const Context& context, Link& link, SourceName source, Side side,
                    v1::SideRequest request) {
  if (side == Side::kCluster) {
    request.set_cluster_id(absl::BytesToHexString(context.identity.cluster_id));
    control::Caller caller;
    caller.end = context.env.clock.Monotonic() + Duration::Milliseconds(kCallTimeoutMs);
    const auto job = std::make_shared<control::Job>(
        control::Job{context, v1::AdminRequest(), std::move(caller)});
    co_return co_await ServeSide(job, std::move(request));
  }
  request.set_cluster_id(source.cluster_id);
  v1::ClientRequest wrapped;
  wrapped.set_timeout_ms(kCallTimeoutMs);
  wrapped.mutable_admin()->set_migration_link(request.SerializeAsString());
  v1::ClientResponse last;
  const Link::OnResponse keep = [&last](v1::ClientResponse response) {
    last = std::move(response);
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await link.Forward(source.addresses, std::move(wrapped), keep));
  if (last.error().code() != 0) {
    co_return absl::Status(static_cast<absl::StatusCode>(last.error().code()),
                           absl::StrCat("the source reports: ", Excerpt(last.error().message())));
  }
  v1::SideReply reply;
  if (!last.admin().has_migration_link() || !reply.ParseFromString(last.admin().migration_link())) {
    co_return absl::InvalidArgumentError("the source does not answer migration calls");
  }
  co_return reply;
}

// As a deposed driver does, whose call arrives after those of its successor.
Task<void> RepeatLater(const Context& context, Duration delay, SourceName source, Side side,
                       v1::SideRequest request) {
  co_await context.router.Sleep(delay);
  Link link(context);
  (void)co_await CallSide(context, link, std::move(source), side, std::move(request));
}

}  // namespace

Task<absl::Status> Link::Forward(std::string addresses, v1::ClientRequest request,
                                 OnResponse on_response, Backlog backlog) {
  const std::vector<std::string> choices = SplitAddresses(addresses);
  if (context_.env.remote == nullptr || choices.empty()) {
    co_return absl::FailedPreconditionError("this program cannot call another database");
  }
  const size_t chosen = address_;
  const std::string& address = choices[chosen % choices.size()];
  const uint32_t timeout_ms = request.timeout_ms() == 0 ? kDefaultTimeoutMs : request.timeout_ms();
  Completion<absl::Status> ended;
  absl::Status decoded;
  bool unavailable = false;
  env::RemoteCall call;
  call.address = address;
  call.method = MethodOf(request);
  graph::UnpackForEarlierReleases(&request);
  call.request = request.SerializeAsString();
  call.timeout = Duration::Milliseconds(timeout_ms) + kWayBack;
  call.backlog = std::move(backlog);
  call.on_response = [&](const std::string& bytes) {
    v1::ClientResponse response;
    if (!Parse(bytes, &response)) decoded = absl::DataLossError("cannot decode its response");
    unavailable = response.error().code() == static_cast<int>(absl::StatusCode::kUnavailable);
    if (decoded.ok()) on_response(std::move(response));
  };
  call.on_end = [ended](absl::Status status, bool) mutable { ended.Resolve(std::move(status)); };
  context_.env.remote->Call(std::move(call));
  absl::Status status = co_await ended;
  status.Update(decoded);
  if (!status.ok() || unavailable) address_ = chosen + 1;
  if (status.ok()) co_return status;
  co_return absl::UnavailableError(
      absl::StrCat("cannot reach the source at ", address, ": ", Excerpt(status.message())));
}

SideResult Link::Call(SourceName source, Side side, v1::SideRequest request) {
  const auto repeats = [] { return GRAPHDB_BUGGIFY("live.call_repeated"); };
  if (repeats()) {
    const Duration delay = repeats() ? kRepeatedLate : kRepeatedSoon;
    Spawn(RepeatLater(context_, delay, source, side, request), [] {});
  }
  return CallSide(context_, *this, std::move(source), side, std::move(request));
}

SideResult Link::Apply(SourceName source, Side side, v1::ApplyCopy copy, bool every_shard,
                       size_t items_max) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::vector<v1::ApplyCopy> parts,
                              SplitCopy(std::move(copy), kApplyBytesMax(), items_max));
  v1::SideReply reply;
  for (size_t i = 0; i < parts.size() && !reply.refused(); ++i) {
    v1::SideRequest request;
    *request.mutable_apply() = std::move(parts[i]);
    request.set_every_shard(every_shard && i + 1 == parts.size());
    GRAPHDB_CO_ASSIGN_OR_RETURN(reply, co_await Call(source, side, std::move(request)));
  }
  co_return reply;
}

}  // namespace graphdb::cluster::live
