#include "sim/history/time_client.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/cluster/api/moment.h"

namespace graphdb::sim {
namespace {

// An election after a timeout interrupts the service for longer than this.
constexpr Duration kTransferTimeMax = Duration::Milliseconds(400);
// The database takes a time that is at most one second ahead for the present.
constexpr Duration kDriftMax = Duration::Milliseconds(400);

// The most by which the clock of a node has drifted until `time`.
Duration DriftUntil(const World& world, Duration time) {
  return Duration::Nanoseconds((time.milliseconds() + 1) * world.options().clock_error_ppb_max /
                               1000);
}

}  // namespace

bool TimeClient::OnlyTransfers() const {
  const World& world = caller_.world();
  const auto& faults = world.fault_counts();
  for (uint32_t node = 0; node < world.options().nodes; ++node) {
    if (world.incarnation(NodeId(node)) > 1) return false;
  }
  return faults.size() == faults.count(FaultKindName(FaultKind::kTransfer));
}

Task<Timestamp> TimeClient::Read(std::string moment) {
  const Duration asked = caller_.world().now();
  const Term term = caller_.MetaTerm();
  v1::ClientRequest request;
  request.set_at(moment);
  request.mutable_query()->set_text("RETURN 1");
  auto call = caller_.Call(request);
  const CallResult result = co_await call;
  const bool quick = caller_.world().now() - served_at_ < kTransferTimeMax;
  if (caller_.MetaTerm() != served_term_ && !(quick && OnlyTransfers())) ++losses_;
  const v1::ErrorInfo& error = result.response.error();
  too_old_ = absl::StrContains(error.message(), "is no longer kept");
  const bool excused = absl::StrContains(moment, 'T') && caller_.ClockWasSet();
  if (!excused && absl::StrContains(error.message(), "is in the future")) {
    caller_.Fail(Violation{"past", "a read of the past was refused: " + error.message()});
  }
  if (result.kind != CallResult::Kind::kAnswered || error.code() != 0) co_return Timestamp();
  served_at_ = asked;
  served_term_ = term;
  co_return Timestamp(result.response.commit_timestamp());
}

Task<void> TimeClient::CheckTime(Sample sample, bool after) {
  const World& world = caller_.world();
  if (DriftUntil(world, world.now()) > kDriftMax) co_return;
  const Duration drift = DriftUntil(world, sample.answered);
  const int64_t ms = after ? (sample.answered + drift).milliseconds() + 1
                           : (sample.asked - drift).milliseconds() - 1;
  const std::string time = cluster::MomentTimeText(ClockModel().wall_unix_ms_at_start + ms);
  const Timestamp at = co_await Read(time);
  if (caller_.ClockWasSet() || (after && sample.losses != losses_)) co_return;
  const Duration retention = Duration::Seconds(world.options().knobs.history_seconds);
  if (after && too_old_ && world.now() - sample.asked < retention / 2) {
    caller_.Fail(Violation{"past", "a read at " + time + " was refused within the retention"});
  }
  if (at == Timestamp()) co_return;
  if (after && sample.term != served_term_) GRAPHDB_COVER("past.time_before_transfer");
  if ((at >= sample.timestamp) == after) co_return;
  caller_.Fail(Mismatch(
      "past", "a read at " + time,
      absl::StrCat(after ? "at least" : "less than", " timestamp ", sample.timestamp.value()),
      TimestampText(at)));
}

Task<void> TimeClient::Run() {
  Random& rng = caller_.rng();
  bool past_is_kept = false;
  while (!caller_.finishing) {
    co_await caller_.Pause(Duration::Milliseconds(200));
    Sample sample{{}, caller_.world().now(), {}, caller_.MetaTerm(), losses_};
    sample.timestamp = co_await Read("");
    sample.answered = caller_.world().now();
    if (sample.timestamp == Timestamp()) continue;
    if (past_is_kept) samples_.push_back(sample);
    if (samples_.size() > 1 && samples_.rbegin()[1].term != sample.term) {
      // The last marks of a leader are the most likely to be lost.
      co_await CheckTime(samples_.rbegin()[1], /*after=*/true);
    } else if (!past_is_kept || rng.Chance(1, 3)) {
      const Timestamp at = co_await Read(absl::StrCat(sample.timestamp.value()));
      past_is_kept = past_is_kept || at != Timestamp();
    } else if (rng.Chance(1, 2)) {
      const Sample earlier = samples_[rng.Below(samples_.size())];
      co_await CheckTime(earlier, /*after=*/rng.Chance(2, 3));
    }
  }
}

}  // namespace graphdb::sim
