#include "core/cluster/live/index_follower.h"

#include "absl/strings/str_cat.h"
#include "core/cluster/live/side_indexes.h"
#include "core/graph/schema_proto.h"

namespace graphdb::cluster::live {
namespace {

constexpr Duration kSettledPeriod = Duration::Seconds(1);
constexpr Duration kUnsettledPeriod = Duration::Milliseconds(100);

}  // namespace

void IndexFollower::Poll() {
  const Instant begun = context_.env.clock.Monotonic();
  if (running_ || begun < due_) return;
  running_ = true;
  Spawn(Compare(), [self = shared_from_this(), begun](const absl::Status& status) {
    self->running_ = false;
    self->error_ = std::string(status.message());
    self->due_ = self->context_.env.clock.Monotonic() +
                 (self->settled() && status.ok() ? kSettledPeriod : kUnsettledPeriod);
    if (self->settled()) self->was_ever_settled_ = true;
    if (status.ok()) self->compared_at_ = begun;
  });
}

bool IndexFollower::ComparedSince(Instant instant) {
  if (compared_at_.has_value() && *compared_at_ >= instant) return true;
  if (error_.empty()) due_ = Instant();
  Poll();
  return false;
}

// A program without indexes does not know the call. Its empty reply says that it has none.
SideResult IndexFollower::Call(Side side, v1::SideRequest request) {
  absl::StatusOr<v1::SideReply> reply =
      co_await ends_.link->Call(ends_.source, side, std::move(request));
  if (absl::IsInvalidArgument(reply.status())) co_return v1::SideReply();
  if (reply.ok() && reply->refused()) co_return absl::AbortedError("a side has another role");
  co_return reply;
}

Task<absl::Status> IndexFollower::Compare() {
  v1::SideRequest read;
  read.mutable_read_indexes()->set_stream(ends_.stream);
  read.mutable_read_indexes()->set_known_revision(primary_.indexes_revision());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideReply primary,
                              co_await Call(ends_.primary, std::move(read)));
  if (primary.state().indexes_revision() != primary_.indexes_revision()) state_ = State::kDifferent;
  primary_ = primary.state();
  v1::SideRequest adopt;
  adopt.mutable_adopt()->set_stream(ends_.stream);
  adopt.mutable_adopt()->set_revision(primary_.indexes_revision());
  *adopt.mutable_adopt()->mutable_indexes() = primary_.indexes();
  graph::GuardAnalyzerVersion(adopt.mutable_adopt()->mutable_indexes());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::SideReply adopted,
                              co_await Call(ends_.follower, std::move(adopt)));
  const v1::SideState& follower = adopted.state();
  if (!HasIndexesOf(primary_, follower)) {
    state_ = follower.has_indexes() ? State::kDifferent : State::kUnsupported;
  } else {
    const bool built = follower.indexes_built() || primary_.indexes().indexes().empty();
    state_ = built ? State::kReady : State::kBuilding;
  }
  co_return absl::OkStatus();
}

v1::MigrationCheck IndexFollower::Check(const IndexFollower* indexes) {
  const State state = indexes == nullptr ? State::kUnknown : indexes->state_;
  v1::MigrationCheck check;
  check.set_name("indexes");
  check.set_limit("built");
  check.set_passed(state == State::kReady);
  if (!check.passed()) check.set_remedy("run `graphdb-cli migrate status --wait-synced`");
  switch (state) {
    case State::kUnknown:
      check.set_value("unknown");
      break;
    case State::kDifferent:
      check.set_value("being copied");
      break;
    case State::kUnsupported:
      check.set_value("not supported by the follower");
      check.set_remedy(
          "upgrade every node of the follower and finalize a held upgrade, or drop the indexes and "
          "constraints");
      break;
    case State::kBuilding:
      check.set_value("being built");
      break;
    case State::kReady:
      check.set_value("built");
      break;
  }
  if (!check.passed() && indexes != nullptr && !indexes->error_.empty()) {
    absl::StrAppend(check.mutable_value(), " (", indexes->error_, ")");
  }
  return check;
}

}  // namespace graphdb::cluster::live
