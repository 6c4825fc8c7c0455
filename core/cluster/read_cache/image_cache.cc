#include "core/cluster/read_cache/image_cache.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/env/workers.h"
#include "core/storage/image/image_editor.h"

namespace graphdb::cluster::read_cache {
namespace {

// A load begins once statements have read this fraction of the graph from the shards.
constexpr uint64_t kLoadDivisor = 32;
// A statement that reads as much waits for a load of at most so many elements, which takes a few
// seconds. It waits for a longer one only if it reads kWaitDivisor's fraction of the graph.
constexpr Threshold kShortLoadElements{"image-short-load", 4'000'000};
constexpr uint64_t kWaitDivisor = 4;
// No statement waits for a load that, at this speed, ends after half of the statement's time.
constexpr Duration kLoadPerElement = Duration::Microseconds(2);
constexpr int64_t kSavedBytesPerMicrosecond = 200;
// Applying a change costs about as much as reading this many elements from the shards.
constexpr uint64_t kReadsPerChange = 16;
constexpr uint64_t kBytesPerChange = 64;
// A graph with at most so many elements is loaded with all its properties and types.
constexpr Threshold kWholeLoadElements{"image-whole-load", 100'000};
constexpr uint64_t kSavedBytesPerElement = 32;
constexpr Threshold kSmallGraphElements{"image-small-graph", 1000};

constexpr Duration kUnusedMax = Duration::Seconds(3600);
constexpr Duration kPauseMin = Duration::Seconds(1);
// A load that did not fit is tried again, because the disk may have more space by then.
constexpr Duration kTooLargePause = Duration::Seconds(600);
constexpr int64_t kPausesPerFailedLoad = 10;  // times its duration

constexpr char kOtherOrigin[] =
    "the cluster has been recovered, a node has been replaced, or damage has been found or "
    "repaired";

// It would fail again, unlike a shard that has no leader for a moment.
bool IsLasting(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) || absl::IsResourceExhausted(status) ||
         absl::IsDataLoss(status) || absl::IsOutOfRange(status);
}

template <typename T>
void ResolveOnce(Completion<T>& completion, T value) {
  if (!completion.resolved()) completion.Resolve(std::move(value));
}

// Returns null or false if `done` is still open after `patience`.
template <typename T>
Task<T> AwaitFor(env::Scheduler& scheduler, Completion<T> done, Duration patience) {
  if (done.resolved()) co_return co_await done;
  const env::TimerId timer = scheduler.After(patience, "image.patience", [done]() mutable {
    GRAPHDB_COVER("image.wait_ended");
    ResolveOnce(done, T());
  });
  T value = co_await done;
  scheduler.Cancel(timer);
  co_return value;
}

std::string DescribeImage(const image::GraphImage& image) {
  const image::Footprint size = image.footprint();
  const bool complete =
      image.node_properties.complete() &&
      (image.relationship_properties.complete() || !image.scope.has_relationships());
  return absl::StrCat(
      "the read cache holds ", image.nodes.live(), " nodes and ", image.relationships.live(),
      " relationships in ", size.memory() >> 20, " MiB",
      size.mapped == 0 ? "" : absl::StrCat(" and ", size.mapped >> 20, " MiB on disk"),
      complete ? "" : ", without some of their properties",
      image.scope.types.all || image.scope.types.empty() ? "" : ", and without some types");
}

}  // namespace

bool ImageCache::IsEnabled() const {
  return context_.options.read_cache_bytes > 0 && Now() >= paused_until_ &&
         transactions_.client().features().unique_keys;
}

ImageCache::Facts ImageCache::facts() const {
  const uint64_t least =
      uint64_t{context_.options.tuning.image_reads_per_shard} * (8 + context_.options.num_shards);
  const uint64_t for_changes = newest_.has_value() ? last_changes_ * kReadsPerChange : 0;
  return {generation_, newest_.has_value(), least + for_changes - std::min(for_changes, missed_)};
}

bool ImageCache::Serves(const Need& need) const {
  return newest_.has_value() && !newest_->image->Lacks(need.scope);
}

uint64_t ImageCache::ElementsFor(const graph::ReadScope& scope) const {
  const graph::Catalog& counts = catalog_.Get();
  return counts.nodes + (scope.has_relationships() ? counts.relationships : 0);
}

const image::GraphImage* ImageCache::Held() const {
  const std::optional<DatedImage>& held = newest_.has_value() ? newest_ : behind_;
  return held.has_value() ? held->image.get() : nullptr;
}

graph::ReadScope ImageCache::ScopeToLoad(graph::ReadScope wanted) const {
  const image::GraphImage* const held = Held();
  const bool is_small = ElementsFor(graph::ReadScope::All()) <= kWholeLoadElements();
  const bool scans_again = held != nullptr && !file_.Adds(held->scope, wanted);
  if (is_small || (scans_again && held->Lacks({wanted.keys}))) wanted.keys = graph::NameSet::All();
  const bool lacks_types = scans_again && held->scope.has_relationships() &&
                           held->Lacks({{}, wanted.types, wanted.relationship_properties});
  if (wanted.has_relationships() && (is_small || lacks_types)) {
    wanted = {std::move(wanted.keys), graph::NameSet::All(), true};
  }
  if (held != nullptr) wanted.Add(held->scope);
  return wanted;
}

Duration ImageCache::TimeToReadFile() const {
  return Duration::Microseconds(static_cast<int64_t>(disk_.saved_bytes()) /
                                kSavedBytesPerMicrosecond);
}

Task<image::ImageRef> ImageCache::Open(Timestamp ts, Need need, TimeLimit limit,
                                       Experience* experience) {
  // It may wait for the file, for a load of nodes alone, and after an image that is too old.
  constexpr int kAttempts = 3;
  env::Scheduler& scheduler = context_.env.scheduler;
  const Instant halfway = limit.begun + (limit.deadline - limit.begun) / 2;
  for (int attempt = 0; attempt < kAttempts && IsEnabled() && Now() < limit.deadline; ++attempt) {
    if (!Serves(need)) {
      if (!LoadFor(need, halfway) || !loading_.has_value()) break;
      const Instant begun = Now();
      // The image will have a later timestamp, from which the journals have to lead back.
      const auto kept = transactions_.KeepJournals(ts);
      Task<bool> load = AwaitFor(scheduler, loading_->waiting.emplace_back(), halfway - begun);
      (void)co_await std::move(load);
      experience->waited = experience->waited.value_or(Duration()) + (Now() - begun);
      if (!Serves(need)) continue;
    }
    used_at_ = Now();
    unused_changes_ = 0;
    Completion<image::ImageRef> moved;
    Spawn(MoveTo(ts), [moved](absl::StatusOr<DatedImage> dated) mutable {
      ResolveOnce(moved, dated.ok() ? std::move(dated->image) : nullptr);
    });
    const Duration patience = std::max({halfway - Now(), (limit.deadline - Now()) / 4, Duration()});
    image::ImageRef image = co_await AwaitFor(scheduler, moved, patience);
    if (image != nullptr) {
      ++totals_.statements_total;
      if (image->scope.has_relationships()) missed_ = 0;
      experience->lack.clear();
      co_return image;
    }
    if (newest_.has_value()) break;
  }
  if (Serves(need)) {
    experience->lack = "the shards did not give their changes";
  } else if (need.reads > 0) {
    experience->lack = loading_.has_value() ? "it is being loaded" : obstacle_;
  }
  co_return nullptr;
}

void ImageCache::Count(const Experience& experience) {
  totals_.waits_total += experience.waited.has_value() ? 1 : 0;
  totals_.misses_total += experience.lack.empty() ? 0 : 1;
}

bool ImageCache::LoadFor(const Need& need, Instant until) {
  const uint64_t nodes = catalog_.Get().nodes;
  const uint64_t elements = ElementsFor(need.scope);
  const bool is_saved = newest_.has_value() && file_.Adds(newest_->image->scope, need.scope);
  // An image that has the right kind of elements is completed at the first request.
  const bool is_partial = newest_.has_value() && (newest_->image->scope.has_relationships() ||
                                                  !need.scope.has_relationships());
  const bool is_earned = need.reads + missed_ >= elements / kLoadDivisor;
  if (!loading_ && Now() >= next_load_ && dropped_.expired() &&
      (is_saved || is_partial || is_earned)) {
    const uint64_t space = context_.options.read_cache_bytes + disk_.budget();
    constexpr char kTooLarge[] =
        "the graph does not fit into query.read_cache and query.read_cache_disk";
    if ((too_large_ == 0 || elements < too_large_) &&
        image::LeastBytes(nodes, elements - nodes) <= space) {
      const bool has_nodes = newest_.has_value() && !newest_->image->Lacks({need.scope.keys});
      const auto scanned = static_cast<int64_t>(elements - (has_nodes ? nodes : 0));
      BeginLoad({ScopeToLoad(need.scope)}, is_saved ? TimeToReadFile() : kLoadPerElement * scanned);
    } else if (too_large_ == 0 && std::exchange(obstacle_, kTooLarge) != kTooLarge) {
      Log(env::LogLevel::kWarning, "the read cache is not used: " + obstacle_);
    }
  }
  return loading_.has_value() && std::max(loading_->expected_end, Now()) < until &&
         need.reads >= elements / (elements <= kShortLoadElements() ? kLoadDivisor : kWaitDivisor);
}

void ImageCache::BeginLoad(Goal goal, Duration expected) {
  loading_ = {Now() + expected, {}};
  Spawn(Load(goal), [this, goal, begun = Now()](const absl::Status& status) {
    // Just after a start, the shards may have no leaders yet.
    has_tried_file_ = !goal.only_saved || !absl::IsUnavailable(status);
    if (!status.ok() && !goal.only_saved) NoteFailedLoad(status, goal, Now() - begun);
    Loading ended = std::exchange(loading_, std::nullopt).value_or(Loading());
    for (Completion<bool>& waiter : ended.waiting) ResolveOnce(waiter, true);
  });
}

void ImageCache::NoteFailedLoad(const absl::Status& status, const Goal& goal, Duration took) {
  GRAPHDB_COVER("image.load_failed");
  next_load_ = Now() + std::max(kPauseMin, took * kPausesPerFailedLoad);
  obstacle_ = std::string(status.message());
  if (absl::IsResourceExhausted(status)) {
    too_large_ = std::max<uint64_t>(1, ElementsFor(goal.scope));
  }
  if (absl::IsResourceExhausted(status) || absl::IsDataLoss(status)) {
    Log(env::LogLevel::kWarning, "the read cache is not used: " + obstacle_);
  }
}

Task<std::optional<DatedImage>> ImageCache::ReadFile(graph::ReadScope scope) {
  if (Held() != nullptr) {
    if (!file_.Adds(Held()->scope, scope)) co_return std::nullopt;
    co_await file_.AwaitIdle();
  }
  if (!file_.readable()) co_return std::nullopt;
  absl::StatusOr<DatedImage> saved =
      co_await file_.Read(origin_.StoreAndHistory(), std::move(scope));
  if (saved.ok()) {
    GRAPHDB_COVER("image.restored");
    co_return *std::move(saved);
  }
  GRAPHDB_COVER("image.file_refused");
  Log(env::LogLevel::kInfo,
      absl::StrCat("the saved read cache is not used: ", saved.status().message()));
  co_return std::nullopt;
}

Task<absl::Status> ImageCache::Load(Goal goal) {
  const std::string origin = origin_.Name();
  if ((newest_ || behind_) && loaded_from_ != origin) Drop(kOtherOrigin);
  loaded_from_ = origin;
  used_at_ = Now();
  std::optional<DatedImage> saved = co_await ReadFile(goal.scope);
  if (saved.has_value() && !newest_.has_value()) {
    Free(&behind_);
    behind_ = std::exchange(saved, std::nullopt);
  }
  const Instant begun = Now();
  std::optional<DatedImage> loaded;
  const txn::TransactionManager::Body body =
      [&](txn::GraphTransaction& transaction) -> txn::AsyncOr<std::string> {
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        loaded, co_await ImageAt(transaction.start_ts(), goal, std::exchange(saved, std::nullopt)));
    co_return std::string();
  };
  txn::RunRequest how;
  how.read_only = how.once = true;  // so the shards keep their journals meanwhile
  absl::Status status = (co_await transactions_.Run(how, body)).status();
  if (origin != origin_.Name()) status.Update(absl::FailedPreconditionError(kOtherOrigin));
  if (!status.ok() || !loaded.has_value()) {
    Free(&loaded);
    co_return status;
  }
  Log(env::LogLevel::kInfo, DescribeImage(*loaded->image));
  if (listener_) listener_(*loaded->image, loaded->ts);
  Free(&newest_);
  Free(&behind_);
  newest_ = std::move(loaded);
  dropped_.reset();
  ++generation_;
  if (too_large_ == 0) obstacle_.clear();
  moved_at_ = begun;
  used_at_ = Now();
  unused_changes_ = last_changes_ = missed_ = 0;
  co_return absl::OkStatus();
}

txn::AsyncOr<DatedImage> ImageCache::ImageAt(Timestamp ts, Goal goal,
                                             std::optional<DatedImage> saved) {
  absl::StatusOr<DatedImage> dated = absl::FailedPreconditionError("there is no image");
  if (saved.has_value()) {
    dated = co_await CatchUp(Source(), *std::move(saved), ts, /*may_scan=*/false);
    if (!dated.ok() && !IsLasting(dated.status())) co_return dated;
    if (!dated.ok()) file_.Discard();
  }
  if (!dated.ok() && newest_.has_value()) dated = co_await MoveTo(ts);
  if (!dated.ok() && behind_.has_value()) {
    dated = co_await CatchUp(Source(), *behind_, ts, /*may_scan=*/!goal.only_saved);
    if (dated.ok()) ++totals_.reuses_total;
    const bool scan_is_left = goal.only_saved && absl::IsOutOfRange(dated.status());
    if (IsLasting(dated.status()) && !scan_is_left) Drop(dated.status().message());
  }
  if (goal.only_saved) co_return dated;
  if (IsLasting(dated.status())) {
    file_.Discard();
    dated = co_await LoadNodes(Source(), ts, goal.scope.keys);
    if (dated.ok()) ++totals_.loads_total;
  }
  if (!dated.ok() || dated->image->scope.Covers(goal.scope)) co_return dated;
  co_return co_await WidenImage(Source(), *std::move(dated), std::move(goal.scope));
}

txn::AsyncOr<DatedImage> ImageCache::MoveTo(Timestamp ts) {
  const uint64_t generation = generation_;
  const bool forward = ts >= newest_->ts;
  absl::StatusOr<DatedImage> moved = *newest_;
  if (!GRAPHDB_MUTANT("rule-R2.applies-changes") &&
      (forward || !GRAPHDB_MUTANT("rule-R2.older-statement"))) {
    moved = co_await MoveImage(Source(), *std::move(moved), ts);
  }
  if (!newest_.has_value() || generation != generation_) co_return moved;
  if (loaded_from_ != origin_.Name()) {
    Drop(kOtherOrigin);
    co_return absl::FailedPreconditionError(kOtherOrigin);
  }
  if (moved.ok() && listener_) listener_(*moved->image, ts);
  if (!moved.ok() && !IsLasting(moved.status())) paused_until_ = Now() + kPauseMin;
  if (absl::IsOutOfRange(moved.status()) && forward) {
    behind_.swap(newest_);
  } else if (IsLasting(moved.status()) && forward) {
    Drop(moved.status().message());
  }
  if (!moved.ok() || ts <= newest_->ts) co_return moved;
  newest_ = *moved;
  moved_at_ = Now();
  last_changes_ = moved->changed_bytes / kBytesPerChange;
  if (moved->image->deleted() > moved->image->elements() + kSmallGraphElements()) {
    Drop("most of what it holds has been deleted");
  } else if (GRAPHDB_BUGGIFY("image.evicted")) {
    Free(&newest_);
  }
  co_return moved;
}

void ImageCache::WatchFiles() {
  if (!disk_.exists()) return;
  if (const std::optional<std::string> damage = disk_.TakeDamage()) {
    GRAPHDB_COVER("image.damage_found");
    Log(env::LogLevel::kError,
        absl::StrCat("the file of the read cache is damaged: ", *damage,
                     "; its content is read from the shards again. Check the disk"));
    Drop("its file is damaged");
  }
  if (Now() > next_load_ + kTooLargePause) too_large_ = 0;
  disk_.Trim([this] { return FootprintOfImage().memory(); });
  if (!newest_ && disk_.bytes() == 0) return;
  if (disk_.IsNearlyFull()) {
    if (disk_.saved_bytes() == 0 && FootprintOfImage().mapped > 0) Drop("the disk is nearly full");
    file_.Discard();
  } else if (newest_.has_value()) {
    const bool is_trusted = loaded_from_ == origin_.Name() && !origin_.has_damaged_nodes();
    if (is_trusted) file_.Follow(*newest_, origin_.StoreAndHistory());
  } else if (!has_tried_file_ && !loading_ && origin_.is_known() && IsEnabled() &&
             file_.readable()) {
    // The nodes suffice to keep the file up to date. The other parts are read at their first use.
    const bool is_small = disk_.saved_bytes() <= kWholeLoadElements() * kSavedBytesPerElement;
    BeginLoad({is_small ? graph::ReadScope::All() : graph::ReadScope(), /*only_saved=*/true},
              TimeToReadFile());
  }
}

// The shards keep their journals for about the life of a transaction.
void ImageCache::Tick() {
  if (!GRAPHDB_MUTANT("rule-D2.empties-caches") && origin_.WatchDamage()) Drop(kOtherOrigin);
  WatchFiles();
  file_.Tick();
  if ((newest_ || behind_) && !loading_ && Now() - used_at_ > kUnusedMax) {
    Log(env::LogLevel::kInfo, "the read cache is emptied: no statement has used it recently");
    Free(&newest_);
    Free(&behind_);
  }
  if (!newest_.has_value() || refreshing_ || Now() - moved_at_ < transactions_.limits().life / 4) {
    return;
  }
  const uint64_t elements = newest_->image->elements() + kSmallGraphElements();
  if (unused_changes_ * kReadsPerChange > elements) return behind_.swap(newest_);
  refreshing_ = true;
  Spawn(Refresh(), [this](bool) { refreshing_ = false; });
}

Task<bool> ImageCache::Refresh() {
  const absl::StatusOr<Timestamp> now = co_await transactions_.client().GetTimestamp();
  if (!now.ok() || !newest_.has_value()) co_return false;
  GRAPHDB_COVER("image.refreshed");
  const absl::StatusOr<DatedImage> moved = co_await MoveTo(*now);
  if (moved.ok()) unused_changes_ += moved->changed_bytes / kBytesPerChange;
  co_return moved.ok();
}

void ImageCache::Free(std::optional<DatedImage>* dated) {
  image::ImageRef image = std::exchange(*dated, std::nullopt).value_or(DatedImage()).image;
  if (image == nullptr) return;
  // A large image is not loaded again before this one is freed.
  if (2 * image->footprint().memory() > context_.options.read_cache_bytes) dropped_ = image;
  (void)env::OnWorker(
      context_.env.workers, env::Workers::Lane::kBackground, "image.free",
      [freed = std::move(image)]() mutable { return std::exchange(freed, nullptr) != nullptr; });
}

void ImageCache::Drop(absl::string_view why) {
  file_.Discard();
  if (!newest_ && !behind_) return;
  GRAPHDB_COVER("image.dropped");
  Log(env::LogLevel::kInfo, absl::StrCat("the read cache is emptied: ", why));
  Free(&newest_);
  Free(&behind_);
}

void ImageCache::Log(env::LogLevel level, const std::string& text) const {
  context_.env.log.Log(level, "read_cache", text);
}

image::Footprint ImageCache::FootprintOfImage() const {
  return Held() == nullptr ? image::Footprint() : Held()->footprint();
}

void ImageCache::AddStats(WorkStats* stats) const {
  stats->read_cache = totals_;
  stats->read_cache.bytes = FootprintOfImage().memory();
  stats->read_cache.disk_bytes = disk_.bytes();
}

}  // namespace graphdb::cluster::read_cache
