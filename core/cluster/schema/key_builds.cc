#include "core/cluster/schema/key_builds.h"

#include <algorithm>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/schema/barriers.h"
#include "core/cluster/schema/key_sender.h"
#include "core/cluster/schema/scan_pages.h"
#include "core/cluster/schema/sorted_keys.h"
#include "core/shard/key_load.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::cluster::schema {
namespace {

// Named limit "constraint.builds_max". Each needs memory and disk space for its sort.
constexpr size_t kKeyBuildsMax = 3;
constexpr size_t kKeySorterBytes = 16u << 20;
constexpr Threshold kPieceKeys{"key-piece-keys", 20'000};
// Merging a key costs about a sixteenth of what the budget takes for an item.
constexpr uint32_t kKeysPerStepItem = 16;
constexpr Duration kKeyResultKept = Duration::Seconds(30);
constexpr double kReadingPercent = 50;

using BuildResult = absl::StatusOr<std::optional<txn::Breach>>;

// One attempt to build a set.
class KeyBuild {
 public:
  KeyBuild(const control::Context& context, v1::IndexDefinition constraint, v1::KeySet set)
      : context_(context), constraint_(std::move(constraint)), set_(std::move(set)) {}

  uint32_t percent() const { return static_cast<uint32_t>(percent_); }

  Task<BuildResult> Run() {
    std::unique_ptr<env::Sorter> sorter = context_.env.kv.NewSorter(kKeySorterBytes);
    if (sorter == nullptr) co_return absl::UnimplementedError("this engine has no loads");
    keys_ = std::make_shared<SortedKeys>(std::move(sorter));
    BuildResult result = co_await ReadAndSend();
    // Freeing a large file takes long.
    (void)env::OnWorker(
        context_.env.workers, env::Workers::Lane::kBackground, "schema.free",
        [keys = std::move(keys_)]() mutable { return (keys = nullptr) == nullptr; });
    co_return result;
  }

 private:
  Task<BuildResult> ReadAndSend() {
    if (!GRAPHDB_MUTANT("rule-X7.build-waits-for-prepared")) {
      GRAPHDB_CO_RETURN_IF_ERROR((co_await AwaitEarlierTransactions(context_)).status());
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(ts_, co_await context_.router.GetTimestamp());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Read());
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.background.StepOnWorker(
        "schema.sort", [keys = keys_] { return keys->Finish(); }));
    co_return co_await Send();
  }

  absl::Status CheckWanted() const {
    const auto is_unbuilt = [this](const v1::KeySet& set) {
      return set.generation() == set_.generation() && set.complete_from() == 0 && !set.retired();
    };
    const bool wanted = context_.host.LeaderOf(kMetaGroup) == context_.options.self &&
                        absl::c_any_of(context_.host.Meta().schema().key_sets(), is_unbuilt);
    return wanted ? absl::OkStatus()
                  : absl::AbortedError("the build of unique keys has ended here");
  }

  // The shards keep their versions as for an open transaction, however long the read takes.
  void KeepTimestamp() {
    const Instant now = context_.router.Now();
    if (now - kept_at_ < context_.host.transactions().limits().life / 4) return;
    GRAPHDB_COVER("schema.build_kept_alive");
    kept_at_ = now;
    v1::ShardRequest request;
    request.mutable_keep_alive()->set_start_ts(ts_.value());
    for (const shard::ShardEntry& entry : context_.router.map().shards()) {
      Spawn(context_.router.Send(entry.shard, request), [](const auto&) {});
    }
  }

  // Each page is added to the sort while the next one is read.
  Task<absl::Status> Read() {
    BackgroundBudget& budget = context_.background;
    kept_at_ = context_.router.Now();
    std::optional<std::string> cursor;
    txn::PartResults pages;
    for (bool open = true; open || !pages.empty();) {
      const Instant admitted = co_await budget.Admit();
      GRAPHDB_CO_RETURN_IF_ERROR(CheckWanted());
      KeepTimestamp();
      Completion<absl::Status> added = env::OnWorker(
          context_.env.workers, env::Workers::Lane::kBackground, "schema.sort",
          [keys = keys_, read = std::exchange(pages, {})] { return keys->Add(read); });
      absl::StatusOr<txn::PartResults> next = txn::PartResults();
      if (open) next = co_await ReadPackedKeys(context_, constraint_, ts_, cursor);
      const absl::Status status = co_await added;
      budget.Charge(admitted);
      GRAPHDB_CO_RETURN_IF_ERROR(status);
      GRAPHDB_CO_ASSIGN_OR_RETURN(pages, std::move(next));
      cursor = txn::NextCursor(pages);
      open = cursor.has_value();
      percent_ = kReadingPercent * (open ? ShareBefore(context_.router.map(), *cursor) : 1);
    }
    co_return absl::OkStatus();
  }

  Task<BuildResult> Send() {
    KeySender sender(context_, set_.generation(), ts_);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await sender.Begin());
    const uint16_t shards = context_.options.num_shards;
    for (uint16_t number = 0; number < shards; ++number) {
      const ShardId shard(number);
      const Slot last = storage::SlotSet::EvenShare(shard, shards).ranges().back().last;
      for (bool open = true; open;) {
        GRAPHDB_CO_RETURN_IF_ERROR(CheckWanted());
        const size_t most = std::min<size_t>(
            kPieceKeys(), size_t{kKeysPerStepItem} * context_.background.StepItems(UINT16_MAX));
        auto merge = [keys = keys_, last, after = sender.LastOf(shard), most] {
          return keys->Next(last, after, most);
        };
        GRAPHDB_CO_ASSIGN_OR_RETURN(
            SortedKeys::Piece piece,
            co_await context_.background.StepOnWorker("schema.merge", std::move(merge)));
        if (!piece.duplicates.empty()) co_return co_await Describe(std::move(piece.duplicates));
        open = !piece.is_last;
        NoteSent(piece.keys);
        GRAPHDB_CO_RETURN_IF_ERROR(
            co_await sender.Add(shard, std::move(piece.keys), piece.is_last));
      }
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await sender.Finish());
    co_return std::optional<txn::Breach>();
  }

  void NoteSent(absl::string_view keys) {
    uint16_t slot = 0;
    if (!ByteReader(keys).Big16(&slot)) return;
    percent_ = kReadingPercent + (100 - kReadingPercent) * slot / kSlotCount;
  }

  // If one of the nodes has changed since, the key has no holder as of the build's timestamp.
  Task<BuildResult> Describe(std::vector<ElementId> ids) {
    txn::TransactionManager manager(
        context_.router, context_.env.random.Stream("schema.duplicate", ts_.value()), {});
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto transaction, co_await manager.Begin());
    GRAPHDB_CO_ASSIGN_OR_RETURN(auto found, co_await transaction->GetNodes(std::move(ids)));
    std::vector<graph::Node> nodes;
    for (std::optional<graph::Node>& node : found) {
      if (node.has_value() && txn::ConstrainedValue(set_, *node)) nodes.push_back(*std::move(node));
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        std::optional<txn::Breach> breach,
        co_await txn::FindDuplicate(*transaction, constraint_, std::move(nodes)));
    if (breach.has_value()) co_return breach;
    GRAPHDB_COVER("schema.duplicate_has_gone");
    co_return absl::UnavailableError("two nodes had the same value when the build began");
  }

  const control::Context& context_;
  const v1::IndexDefinition constraint_;
  const v1::KeySet set_;
  std::shared_ptr<SortedKeys> keys_;
  Timestamp ts_;
  Instant kept_at_;
  double percent_ = 0;
};

}  // namespace

struct KeyBuilds::Job {
  Job(const control::Context& context, v1::IndexDefinition constraint, v1::KeySet set)
      : build(context, std::move(constraint), std::move(set)) {}

  KeyBuild build;
  std::optional<BuildResult> result;
  Instant ended;
  std::vector<Completion<void>> waiters;
};

Task<absl::StatusOr<KeyBuilds::Progress>> KeyBuilds::Await(v1::IndexDefinition constraint,
                                                           v1::KeySet set, std::string stamp,
                                                           Instant until) {
  const Instant now = context_.router.Now();
  std::erase_if(jobs_, [now](const auto& one) {
    return one.second->result.has_value() && now - one.second->ended > kKeyResultKept;
  });
  const std::pair name(set.generation(), std::move(stamp));
  if (!jobs_.contains(name)) {
    const auto is_running = [](const auto& one) { return !one.second->result.has_value(); };
    if (std::cmp_greater_equal(absl::c_count_if(jobs_, is_running), kKeyBuildsMax)) {
      co_return absl::UnavailableError("other unique keys are being built");
    }
    const auto begun = jobs_[name] =
        std::make_shared<Job>(context_, std::move(constraint), std::move(set));
    Spawn(begun->build.Run(), [this, begun](BuildResult result) {
      if (absl::IsResourceExhausted(result.status())) {
        context_.env.log.Log(env::LogLevel::kWarning, "schema",
                             absl::StrCat("the build of unique keys waits for free space in ",
                                          "storage.data_dir: ", result.status().message()));
      }
      begun->result = std::move(result);
      begun->ended = context_.router.Now();
      for (Completion<void>& waiter : std::exchange(begun->waiters, {})) {
        if (!waiter.resolved()) waiter.Resolve();
      }
    });
  }
  const std::shared_ptr<Job> job = jobs_.at(name);
  if (!job->result.has_value()) {
    Completion<void> woken = job->waiters.emplace_back();
    const env::TimerId timer = context_.env.scheduler.After(std::max(until - now, Duration()),
                                                            "schema.turn", [woken]() mutable {
                                                              if (!woken.resolved())
                                                                woken.Resolve();
                                                            });
    co_await woken;
    context_.env.scheduler.Cancel(timer);
  }
  if (!job->result.has_value()) co_return Progress{.breach = {}, .percent = job->build.percent()};
  if (const auto found = jobs_.find(name); found != jobs_.end() && found->second == job) {
    jobs_.erase(found);
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::optional<txn::Breach> breach, *job->result);
  co_return Progress{.finished = true, .breach = std::move(breach)};
}

}  // namespace graphdb::cluster::schema
