#include "core/cluster/schema/key_sender.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/control/shard_control.h"
#include "core/shard/key_load.h"

namespace graphdb::cluster::schema {
namespace {

// Each run costs its shard a flush and a short pause.
constexpr Threshold kKeyRunBytes{"key-run-bytes", 16u << 20};
constexpr Threshold kDirectKeys{"direct-keys", 4'000};
constexpr Duration kKeyPollMin = Duration::Milliseconds(2);
constexpr Duration kKeyPollMax = Duration::Milliseconds(200);
constexpr int kKeyPollDivisor = 8;  // of the time that has passed
constexpr int kKeyEntryAttemptsMax = 5;

absl::Status KeysRefused(ShardId shard) {
  return absl::AbortedError(absl::StrCat("shard ", shard.value(), " takes no unique keys now"));
}

// Returns the shard's load, whether or not it has accepted the entry. An error would cost a new
// sort, so it outlasts an election.
Task<absl::StatusOr<v1::KeyLoad>> ControlKeys(const control::Context& context, ShardId shard,
                                              uint64_t generation, v1::ShardControl control) {
  control.set_brief(true);
  const control::ShardControls controls = {{shard, std::move(control)}};
  absl::StatusOr<control::ControlReplies> replies = absl::UnavailableError("");
  for (int left = kKeyEntryAttemptsMax; left > 0 && absl::IsUnavailable(replies.status()); --left) {
    replies = co_await control::Control(context, controls);
  }
  GRAPHDB_CO_RETURN_IF_ERROR(replies.status());
  const v1::KeyLoad* const load = shard::FindKeyLoad(replies->front().key_loads(), generation);
  if (load == nullptr) co_return KeysRefused(shard);
  co_return *load;
}

// Waits until the shard has ingested all runs that have ended, or all but the last one.
Task<absl::Status> AwaitRuns(const control::Context& context, ShardId shard, v1::KeyLoad load,
                             bool all) {
  const Instant begun = context.router.Now();
  while (load.sealed() || (all && load.first_piece() < load.open_end())) {
    co_await context.router.Sleep(
        std::clamp((context.router.Now() - begun) / kKeyPollDivisor, kKeyPollMin, kKeyPollMax));
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        load, co_await ControlKeys(context, shard, load.generation(), v1::ShardControl()));
  }
  co_return absl::OkStatus();
}

// `last` is the position of the last key. The shard refuses a repeated entry, so its state decides.
Task<absl::Status> SendKeys(const control::Context& context, ShardId shard, v1::AddKeys add,
                            std::string last) {
  const uint64_t generation = add.generation();
  const bool ends_set = add.ends_set();
  v1::ShardControl control;
  *control.mutable_add_keys() = std::move(add);
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::KeyLoad load,
                              co_await context.background.Step(
                                  ControlKeys(context, shard, generation, std::move(control))));
  if (!load.ended() && (ends_set || load.last() != last)) co_return KeysRefused(shard);
  co_return co_await AwaitRuns(context, shard, std::move(load), /*all=*/false);
}

}  // namespace

Task<absl::Status> KeySender::Begin() {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Ask());
  const auto has_begun = [](const v1::KeyLoad& load) { return load.generation() != 0; };
  if (std::ranges::any_of(loads_, has_begun)) GRAPHDB_COVER("schema.key_load_resumed");
  co_return absl::OkStatus();
}

Task<absl::Status> KeySender::Ask() {
  v1::ShardControl nothing;
  nothing.set_brief(true);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await control::ControlAll(context_, nothing));
  for (const v1::ShardControlReply& shard : shards) {
    const v1::KeyLoad* const load = shard::FindKeyLoad(shard.key_loads(), generation_);
    loads_.push_back(load == nullptr ? v1::KeyLoad() : *load);
  }
  co_return absl::OkStatus();
}

Task<absl::Status> KeySender::AwaitSent() {
  if (!in_flight_.has_value()) co_return absl::OkStatus();
  Completion<absl::Status> sent = *std::exchange(in_flight_, std::nullopt);
  co_return co_await sent;
}

Task<absl::Status> KeySender::Add(ShardId shard, std::string keys, bool is_last) {
  v1::KeyLoad& load = loads_[shard.value()];
  if (load.ended() || (keys.empty() && !is_last)) co_return absl::OkStatus();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitSent());
  v1::AddKeys add;
  add.set_generation(generation_);
  add.set_timestamp(ts_.value());
  add.set_after(load.last());
  const uint32_t direct_max = context_.background.StepItems(static_cast<uint32_t>(kDirectKeys()));
  add.set_direct(is_last && run_bytes_ == 0 && keys.size() <= direct_max * shard::kPackedKeyBytes);
  run_bytes_ += keys.size();
  add.set_ends_set(is_last);
  add.set_ends_run(is_last || run_bytes_ >= kKeyRunBytes());
  if (add.ends_run()) run_bytes_ = 0;
  if (!keys.empty())
    load.set_last(&keys[keys.size() - shard::kPackedKeyBytes], shard::kKeyPositionBytes);
  load.set_ended(is_last);
  add.set_keys(std::move(keys));
  Spawn(SendKeys(context_, shard, std::move(add), load.last()),
        [sent = in_flight_.emplace()](absl::Status status) mutable {
          sent.Resolve(std::move(status));
        });
  co_return absl::OkStatus();
}

Task<absl::Status> KeySender::Finish() {
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitSent());
  loads_.clear();
  GRAPHDB_CO_RETURN_IF_ERROR(co_await Ask());
  for (uint16_t number = 0; std::cmp_less(number, loads_.size()); ++number) {
    if (!loads_[number].ended()) co_return KeysRefused(ShardId(number));
    if (GRAPHDB_MUTANT("rule-X7.waits-for-runs")) continue;
    GRAPHDB_CO_RETURN_IF_ERROR(
        co_await AwaitRuns(context_, ShardId(number), loads_[number], /*all=*/true));
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cluster::schema
