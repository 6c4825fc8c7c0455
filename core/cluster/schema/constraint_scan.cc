#include "core/cluster/schema/constraint_scan.h"

#include <algorithm>
#include <cmath>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/schema/await.h"
#include "core/cluster/schema/barriers.h"
#include "core/cluster/schema/scan_pages.h"
#include "core/shard/index/entries.h"
#include "core/shard/index/scan_marks.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::cluster::schema {
namespace {

using Stage = v1::ScanMark::Stage;

constexpr Threshold kPagesPerMark{"constraint-mark-pages", 4};
// The meta leader then turns to other constraints, and notices whether it still leads.
constexpr Duration kScanTurn = Duration::Seconds(5);

// Rough shares of the time that a constraint takes.
constexpr double kIndexWeight = 4;
double WeightOf(Stage stage) { return stage == v1::ScanMark::KEYS ? 5 : 1; }

std::vector<Stage> StagesOf(const v1::IndexDefinition& constraint) {
  std::vector<Stage> stages;
  if (txn::ConstrainsProperties(constraint)) stages.push_back(v1::ScanMark::ELEMENTS);
  if (constraint.unique()) stages.push_back(v1::ScanMark::NEIGHBORS);
  if (constraint.unique() && !constraint.relationships()) stages.push_back(v1::ScanMark::KEYS);
  return stages;
}

txn::TransactionLimits LimitsOfScan(const NodeOptions& options) {
  txn::TransactionLimits limits;
  limits.page_nodes_max =
      std::max<uint32_t>(1, options.tuning.scan_page_nodes / options.num_shards);
  limits.piece_keys = options.tuning.piece_keys;
  limits.piece_bytes = options.tuning.piece_bytes;
  limits.one_shard_keys = options.tuning.one_shard_keys;
  return limits;
}

class Scan {
 public:
  struct Start {
    v1::ScanMark mark;  // without the stamp
    std::string stamp;  // a result of shard::CopyStamp
    bool sorts_keys = false;
  };

  // `keys` is null if it cannot write any. `unique` is a timestamp that nothing else has used.
  Scan(const control::Context& context, const v1::SchemaIndex& index, const v1::KeySet* keys,
       Start start, Timestamp unique)
      : context_(context),
        index_(index),
        keys_(keys),
        stamp_(std::move(start.stamp)),
        sorts_keys_(start.sorts_keys),
        mark_(std::move(start.mark)),
        manager_(context.router, context.env.random.Stream("schema.scan", unique.value()),
                 LimitsOfScan(context.options)) {}

  Task<absl::Status> AwaitUncheckedWrites() {
    return schema::AwaitUncheckedWrites(manager_, index_.definition());
  }

  // It stores the position also after an error, so that the pages before it are not read again.
  // A scan during which versions may have been copied does not finish; its next turn begins again.
  Task<absl::StatusOr<ScanOutcome>> Run(ScanDriver driver) {
    absl::StatusOr<ScanOutcome> outcome = co_await RunStages(driver);
    if (outcome.ok() && outcome->finished) {
      const v1::ShardControl nothing;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                                  co_await control::ControlAll(context_, nothing));
      if (shard::CopyStamp(shards) != stamp_) co_return ScanOutcome();
      GRAPHDB_CO_ASSIGN_OR_RETURN(outcome->ended, co_await context_.router.GetTimestamp());
    } else if (unmarked_pages_ > 0) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await StoreMark());
    }
    co_return outcome;
  }

 private:
  Task<absl::StatusOr<ScanOutcome>> RunStages(ScanDriver driver) {
    const Instant end = context_.router.Now() + kScanTurn;
    ScanOutcome outcome;
    for (const Stage stage : StagesOf(index_.definition())) {
      // The elements of a constraint that is online have been tested.
      const bool needless = (stage == v1::ScanMark::KEYS && keys_ == nullptr) ||
                            (stage == v1::ScanMark::ELEMENTS && index_.phase() == v1::INDEX_ONLINE);
      if (stage != v1::ScanMark::ELEMENTS && keys_ != nullptr && sorts_keys_) {
        co_return co_await SortKeys(*driver.key_builds, end);
      }
      if (stage < mark_.stage() || needless) continue;
      if (stage > mark_.stage()) Begin(stage);
      for (bool open = true; open;) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(ScannedPage page, co_await ReadPage());
        if (stage == v1::ScanMark::KEYS) outcome.keys = page.keys;
        outcome.breach = std::move(page.breach);
        outcome.finished =
            outcome.breach.has_value() || page.keys != txn::KeyBuildStep::Outcome::kDone;
        if (outcome.finished) co_return outcome;
        ++unmarked_pages_;
        open = page.next.has_value();
        if (!open) break;
        MoveBehind(page);
        if (driver.is_statement() || context_.router.Now() >= end) {
          co_return ScanOutcome();
        }
        if (unmarked_pages_ >= kPagesPerMark()) GRAPHDB_CO_RETURN_IF_ERROR(co_await StoreMark());
      }
    }
    outcome.finished = true;
    co_return outcome;
  }

  // The mark does not pass NEIGHBORS, at which a scan continues that can no longer write keys.
  Task<absl::StatusOr<ScanOutcome>> SortKeys(KeyBuilds& builds, Instant end) {
    if (mark_.stage() < v1::ScanMark::NEIGHBORS) Begin(v1::ScanMark::NEIGHBORS);
    GRAPHDB_CO_ASSIGN_OR_RETURN(KeyBuilds::Progress progress,
                                co_await builds.Await(index_.definition(), *keys_, stamp_, end));
    ++unmarked_pages_;
    mark_.set_sort_percent(progress.percent);
    ScanOutcome outcome;
    outcome.finished = progress.finished;
    outcome.breach = std::move(progress.breach);
    if (outcome.finished && !outcome.breach) outcome.keys = txn::KeyBuildStep::Outcome::kDone;
    co_return outcome;
  }

  void Begin(Stage stage) {
    mark_.set_stage(stage);
    mark_.clear_cursor();
    mark_.clear_entries();
    mark_.clear_percent();
  }

  void MoveBehind(const ScannedPage& page) {
    mark_.set_cursor(page.next.value_or(""));
    mark_.set_entries(mark_.entries() + page.entries);
    const double share = mark_.stage() == v1::ScanMark::NEIGHBORS
                             ? static_cast<double>(mark_.entries()) /
                                   static_cast<double>(std::max(page.expected, mark_.entries() + 1))
                             : ShareBefore(context_.router.map(), mark_.cursor());
    mark_.set_percent(std::max(mark_.percent(), static_cast<uint32_t>(share * 100)));
  }

  // Only workers handle the pages of index keys, so those stay large while there are clients.
  txn::AsyncOr<ScannedPage> ReadPage() {
    BackgroundBudget& budget = context_.background;
    PageRequest request{context_, manager_, index_.definition(), std::nullopt};
    if (!mark_.cursor().empty()) request.cursor = mark_.cursor();
    request.limit = ElementsPerPage(context_);
    if (mark_.stage() == v1::ScanMark::NEIGHBORS) {
      co_return co_await budget.Step(FindNeighbors(request));
    }
    if (!GRAPHDB_BUGGIFY("schema.scan_ignores_clients")) {
      // A key costs about as much as two elements that are only read.
      request.limit = budget.StepItems(2 * request.limit) / 2;
    }
    if (mark_.stage() == v1::ScanMark::ELEMENTS) {
      co_return co_await budget.Step(TestElements(request));
    }
    if (mark_.cursor().empty() && !GRAPHDB_MUTANT("rule-X7.build-waits-for-prepared")) {
      GRAPHDB_CO_RETURN_IF_ERROR((co_await AwaitEarlierTransactions(context_)).status());
    }
    co_return co_await WriteKeys(request, *keys_, &keys_ahead_);
  }

  // A refusal is no error: without its mark, a scan only begins again.
  Task<absl::Status> StoreMark() {
    unmarked_pages_ = 0;
    control::ShardControls controls(1);
    controls[0].first = ShardId(0);
    *controls[0].second.mutable_scan_mark() = shard::Stamped(mark_, stamp_);
    co_return (co_await control::Control(context_, std::move(controls))).status();
  }

  const control::Context& context_;
  const v1::SchemaIndex& index_;
  const v1::KeySet* const keys_;
  const std::string stamp_;
  const bool sorts_keys_;
  v1::ScanMark mark_;
  txn::TransactionManager manager_;
  std::optional<KeyPage> keys_ahead_;
  size_t unmarked_pages_ = 0;
};

}  // namespace

bool CanScan(const control::ControlReplies& shards) {
  return absl::c_all_of(shards, [](const v1::ShardControlReply& shard) {
    return shard::FeaturesOf(shard).sorted_builds;
  });
}

Task<absl::StatusOr<ScanOutcome>> ContinueScan(const control::Context& context,
                                               const v1::Schema& schema,
                                               const v1::SchemaIndex& index,
                                               const control::ControlReplies& shards,
                                               ScanDriver driver) {
  const v1::KeySet* keys = txn::FindKeySet(schema, index.definition());
  if (keys != nullptr && (keys->complete_from() != 0 || !AllVouchFor(shards, *keys)))
    keys = nullptr;
  v1::ScanMark mark;
  mark.set_name(index.definition().name());
  mark.set_created(index.created());
  if (keys != nullptr) mark.set_generation(keys->generation());
  std::string stamp = shard::CopyStamp(shards);
  const std::optional<v1::ScanMark> stored = shard::FindScanMark(shards.front(), mark, stamp);
  const bool resumes = stored.has_value();
  if (driver.is_statement() && (resumes || keys != nullptr)) co_return ScanOutcome();
  if (resumes) {
    GRAPHDB_COVER("schema.scan_resumed");
    mark = *stored;
  }
  if (!AllAcceptWrites(shards)) keys = nullptr;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp unique, co_await context.router.GetTimestamp());
  const bool sorts_keys = absl::c_all_of(shards, [](const v1::ShardControlReply& shard) {
    return shard::FeaturesOf(shard).whole_builds;
  });
  Scan scan(context, index, keys, {std::move(mark), std::move(stamp), sorts_keys}, unique);
  if (!resumes && index.phase() == v1::INDEX_VALIDATING) {
    GRAPHDB_CO_RETURN_IF_ERROR(co_await scan.AwaitUncheckedWrites());
  }
  co_return co_await scan.Run(driver);
}

double PercentDone(const v1::SchemaIndex& index, const control::ControlReplies& shards) {
  if (index.phase() == v1::INDEX_ONLINE) return 100;
  const v1::IndexDefinition& definition = index.definition();
  double all = shard::StoredIndexesOf(definition).empty() ? 0 : kIndexWeight;
  double done = all * PercentBuilt(shards, definition.name());
  v1::ScanMark mark;
  for (int i = 0; !shards.empty() && i < shards.front().scan_marks_size(); ++i) {
    const v1::ScanMark& one = shards.front().scan_marks(i);
    if (one.name() == definition.name() && one.created() == index.created()) mark = one;
  }
  for (const Stage stage : StagesOf(definition)) {
    if (index.phase() == v1::INDEX_REBUILDING) break;
    all += WeightOf(stage);
    const uint32_t paged = stage < mark.stage() ? 100 : stage == mark.stage() ? mark.percent() : 0;
    done += WeightOf(stage) * std::max(paged, mark.sort_percent());
  }
  return all == 0 ? 0 : std::min(99.0, std::floor(done / all));
}

}  // namespace graphdb::cluster::schema
