#include "core/cluster/live/client_entry.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/base/hash128.h"
#include "core/base/mutant.h"
#include "core/cluster/live/commands.h"
#include "core/cluster/live/follower_reads.h"
#include "core/cluster/live/link.h"
#include "core/cluster/live/route.h"
#include "core/graph/element_digest.h"

namespace graphdb::cluster::live {
namespace {

constexpr uint32_t kCompareOneInDefault = 100;
constexpr int kComparisonsMax = 16;  // running at once
constexpr Duration kReportEvery = Duration::Milliseconds(200);

// Which of 1 and 1.0 DISTINCT, a grouping, min or max returns depends on the order of the rows.
// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
void MakeEqualNumbersAlike(v1::Value* value) {
  if (value->has_float_value()) {
    const double number = value->float_value();
    if (std::trunc(number) == number && number >= -0x1p63 && number < 0x1p63) {
      value->set_int_value(static_cast<int64_t>(number));
    }
  } else if (value->has_list_value()) {
    for (v1::Value& item : *value->mutable_list_value()->mutable_items()) {
      MakeEqualNumbersAlike(&item);
    }
  } else if (value->has_map_value()) {
    for (v1::MapEntry& entry : *value->mutable_map_value()->mutable_entries()) {
      MakeEqualNumbersAlike(entry.mutable_value());
    }
  }
}

// Independent of the order of rows and of listed relationships, and of their division into
// responses.
void AddResult(const v1::ClientResponse& response, Hash128* sum) {
  for (v1::Row row : response.rows().rows()) {
    for (v1::Value& value : *row.mutable_values()) {
      if (!GRAPHDB_MUTANT("prop-P28.equal-numbers")) MakeEqualNumbersAlike(&value);
    }
    sum->Add(KeyedHash128(graph::kDefaultDigestKey, row.SerializeAsString()));
  }
  for (int op = 0; op < response.batch().results_size(); ++op) {
    const auto add = [op, sum](const google::protobuf::MessageLite& part) {
      sum->Add(
          KeyedHash128(graph::kDefaultDigestKey, absl::StrCat(op, ":", part.SerializeAsString())));
    };
    const v1::ElementResult& result = response.batch().results(op);
    if (!result.has_edges() || GRAPHDB_MUTANT("prop-P28.any-order")) add(result);
    for (const v1::RelationshipValue& edge : result.edges().edges()) add(edge);
  }
}

// Whether the error says nothing about the request itself.
bool IsTransient(const v1::ErrorInfo& error) {
  return error.has_redirect() || error.reason() == v1::CONFLICT ||
         error.reason() == v1::UNAVAILABLE_SHARD;
}

v1::ClientResponse TryAgain(v1::Redirect::Kind kind, const v1::LiveState& state, bool retry,
                            std::string message) {
  v1::ClientResponse response =
      ErrorResponse(absl::StatusCode::kUnavailable,
                    retry ? v1::OUTCOME_UNKNOWN : v1::UNAVAILABLE_SHARD, std::move(message));
  response.mutable_error()->mutable_redirect()->set_kind(kind);
  response.mutable_error()->mutable_redirect()->set_migration_id(state.migration_id());
  return response;
}

void Explain(const v1::MigrationRoute& route, v1::ErrorInfo* error) {
  v1::Redirect* const redirect = error->mutable_redirect();
  redirect->set_migration_id(route.migration_id());
  *redirect->mutable_addresses() = route.other_side();
  const bool unknown = error->reason() == v1::OUTCOME_UNKNOWN;
  if (route.role() != v1::MigrationRoute::FOLLOWER || route.cluster_is_primary() ||
      route.other_side().empty()) {
    redirect->set_kind(v1::Redirect::PAUSED);
    if (!unknown) error->set_reason(v1::UNAVAILABLE_SHARD);
    error->set_message("a live migration is switching its primary; try again");
    return;
  }
  redirect->set_kind(v1::Redirect::MOVED);
  error->set_leader_hint(route.other_side(0));
  const std::string other = absl::StrJoin(route.other_side(), ",");
  if (route.phase() == v1::MIGRATION_NONE) {
    error->set_message(absl::StrCat("this database has been migrated; connect to ", other));
  } else if (route.phase() == v1::MIGRATION_ABORTED) {
    error->set_message(absl::StrCat("this cluster's migration was aborted; connect to ", other));
  } else {
    error->set_message(
        absl::StrCat("this cluster is a shadow and refuses writes; the primary is at ", other));
  }
  if (error->reason() == v1::WRITES_DISABLED) {
    error->set_code(static_cast<int32_t>(absl::StatusCode::kFailedPrecondition));
  }
}

}  // namespace

class ClientEntry::Impl {
 public:
  Impl(const Context& context, Gateways& gateways)
      : context_(context), gateways_(gateways), store_(context), link_(context) {}

  void Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user);
  bool ShiftsReads() { return IsActive(store_.Known()) && !store_.Known().cluster_is_primary(); }
  void ExplainRedirect(v1::ErrorInfo* error) const { Explain(OwnRoute(context_), error); }

 private:
  // Each returns the last response, and passes the others to `reply`.
  Task<v1::ClientResponse> ShiftedRead(v1::ClientRequest request, Reply* reply, Backlog backlog);
  Task<v1::ClientResponse> ReadAtPrimary(v1::ClientRequest request, Reply* reply, Backlog backlog);
  Task<bool> Compare(v1::ClientRequest request, Hash128 own_result, uint64_t stream);
  // The counts that the driver has not been told, which belong to one stream.
  v1::ComparedReads& Unreported(uint64_t stream);
  void CountNotCompared(uint64_t stream);
  void ReportLater();

  const Context& context_;
  Gateways& gateways_;
  Gateway& gateway_ = gateways_.own();
  StateStore store_;
  Link link_;
  uint64_t reads_ = 0;
  int comparing_ = 0;
  v1::ComparedReads unreported_;
  bool reporting_ = false;
};

void ClientEntry::Impl::Run(v1::ClientRequest request, Reply reply, Backlog backlog,
                            std::string user) {
  const v1::LiveState& state = store_.Known();
  const std::string& meant = request.routing().migration_id();
  const bool aborted = state.phase() == v1::MIGRATION_ABORTED;
  if (!meant.empty() && (meant != state.migration_id() || aborted)) {
    reply(TryAgain(v1::Redirect::MOVED, state, request.retry(),
                   "this cluster is not part of that migration"));
    return;
  }
  if (request.routing().read_at() != 0 && OwnRole(context_).migration_id().empty()) {
    reply(ErrorResponse(absl::StatusCode::kFailedPrecondition, v1::WRONG_STATE,
                        "routing.read_at is only for the two sides of a live migration"));
    return;
  }
  if (ShiftsReads() && request.routing().read_at() == 0 && gateway_.OnlyReads(request)) {
    const auto shared = std::make_shared<Reply>(std::move(reply));
    Spawn(ShiftedRead(std::move(request), shared.get(), std::move(backlog)),
          [shared](v1::ClientResponse last) { (*shared)(std::move(last)); });
    return;
  }
  gateways_.Run(
      std::move(request),
      [this, reply = std::move(reply)](v1::ClientResponse response) mutable {
        if (response.error().has_redirect()) ExplainRedirect(response.mutable_error());
        reply(std::move(response));
      },
      std::move(backlog), std::move(user));
}

Task<v1::ClientResponse> ClientEntry::Impl::ShiftedRead(v1::ClientRequest request, Reply* reply,
                                                        Backlog backlog) {
  const uint64_t stream = store_.Known().stream().id();
  const uint32_t one_in = store_.Known().compare_one_in();
  Timestamp fresh;
  if (!IsSuspect(store_.Known())) fresh = co_await FreshTimestamp(context_);
  if (fresh == Timestamp()) co_return co_await ReadAtPrimary(std::move(request), reply, backlog);
  const bool sampled = reads_++ % (one_in == 0 ? kCompareOneInDefault : one_in) == 0;
  const bool compares = sampled && comparing_ < kComparisonsMax && gateway_.IsRepeatable(request);
  v1::ClientRequest at_fresh = request;
  at_fresh.clear_routing();
  at_fresh.mutable_routing()->set_read_at(fresh.value());
  Hash128 result;
  Completion<v1::ClientResponse> ended;
  // The gateway sends no rows of such a read before the whole statement has succeeded.
  gateway_.Run(
      at_fresh,
      [&result, compares, reply, ended](v1::ClientResponse response) mutable {
        if (compares) AddResult(response, &result);
        if (response.last()) return ended.Resolve(std::move(response));
        (*reply)(std::move(response));
      },
      backlog);
  v1::ClientResponse last = co_await ended;
  if (IsTransient(last.error()))
    co_return co_await ReadAtPrimary(std::move(request), reply, backlog);
  GRAPHDB_COVER("live.read_shifted");
  // Other comparisons may have begun while the read ran.
  const bool has_room = comparing_ < kComparisonsMax || GRAPHDB_MUTANT("prop-P28.few-comparisons");
  if (compares && has_room && last.error().code() == 0) {
    ++comparing_;
    Spawn(Compare(std::move(at_fresh), result, stream), [this, stream](bool compared) {
      --comparing_;
      if (!compared) CountNotCompared(stream);
    });
  } else if (sampled) {
    CountNotCompared(stream);
  }
  co_return last;
}

Task<v1::ClientResponse> ClientEntry::Impl::ReadAtPrimary(v1::ClientRequest request, Reply* reply,
                                                          Backlog backlog) {
  if (request.routing().shadow_only()) {
    co_return TryAgain(v1::Redirect::LAGGING, store_.Known(), false,
                       "the shadow cannot serve this read now; ask the primary");
  }
  GRAPHDB_COVER("live.read_passed_to_primary");
  request.clear_routing();
  request.mutable_routing()->set_shadow_only(true);
  request.set_timeout_ms(std::min(request.timeout_ms(), kTimeoutMsMax));
  v1::ClientResponse last;
  const Link::OnResponse pass = [&last, reply](v1::ClientResponse response) {
    if (response.last()) {
      last = std::move(response);
    } else {
      (*reply)(std::move(response));
    }
  };
  const absl::Status status =
      co_await link_.Forward(store_.Known().source(), std::move(request), pass, std::move(backlog));
  if (!status.ok()) {
    co_return ErrorResponse(absl::StatusCode::kUnavailable, v1::UNAVAILABLE_SHARD,
                            std::string(status.message()));
  }
  if (!last.error().has_redirect()) co_return last;
  co_return TryAgain(v1::Redirect::PAUSED, store_.Known(), false,
                     "a live migration is switching its primary; try again");
}

Task<bool> ClientEntry::Impl::Compare(v1::ClientRequest request, Hash128 own_result,
                                      uint64_t stream) {
  GRAPHDB_CHECK_SIM(comparing_ <= kComparisonsMax) << comparing_ << " reads are being compared";
  const uint64_t timestamp = request.routing().read_at();
  Hash128 result;
  bool failed = false;
  const Link::OnResponse add = [&](const v1::ClientResponse& response) {
    failed = response.error().code() != 0;
    AddResult(response, &result);
  };
  const absl::Status status =
      co_await link_.Forward(store_.Known().source(), std::move(request), add);
  if (!status.ok() || failed) co_return false;
  v1::ComparedReads& counts = Unreported(stream);
  counts.set_reads(counts.reads() + 1);
  if (result != own_result) {
    counts.set_mismatches(counts.mismatches() + 1);
    context_.env.log.Log(
        env::LogLevel::kError, "migration",
        absl::StrCat("a read at timestamp ", timestamp, " had different results on the two sides"));
  }
  ReportLater();
  co_return true;
}

v1::ComparedReads& ClientEntry::Impl::Unreported(uint64_t stream) {
  if (unreported_.stream() != stream) unreported_.Clear();
  unreported_.set_stream(stream);
  return unreported_;
}

void ClientEntry::Impl::CountNotCompared(uint64_t stream) {
  v1::ComparedReads& counts = Unreported(stream);
  counts.set_not_compared(counts.not_compared() + 1);
  ReportLater();
}

void ClientEntry::Impl::ReportLater() {
  if (std::exchange(reporting_, true)) return;
  context_.env.scheduler.After(kReportEvery, "live.report", [this] {
    v1::DriverRequest request;
    *request.mutable_compared() = std::exchange(unreported_, {});
    Spawn(AskDriver(context_, request, kReportEvery * 5),
          [this, sent = request.compared()](const absl::StatusOr<v1::DriverReply>& reply) {
            reporting_ = false;
            // A mismatch must not get lost; counting it twice does no harm.
            if (!reply.ok() && sent.mismatches() != 0 && unreported_.mismatches() == 0) {
              unreported_ = sent;
            }
            if (unreported_.reads() != 0 || unreported_.not_compared() != 0) ReportLater();
          });
  });
}

ClientEntry::ClientEntry(const control::Context& context, Gateways& gateways)
    : impl_(std::make_unique<Impl>(context, gateways)) {}
ClientEntry::~ClientEntry() = default;

void ClientEntry::Run(v1::ClientRequest request, Reply reply, Backlog backlog, std::string user) {
  impl_->Run(std::move(request), std::move(reply), std::move(backlog), std::move(user));
}

bool ClientEntry::ShiftsReads() const { return impl_->ShiftsReads(); }
void ClientEntry::ExplainRedirect(v1::ErrorInfo* error) const { impl_->ExplainRedirect(error); }

}  // namespace graphdb::cluster::live
