#include "core/cluster/statement/image_cache.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/storage/image/image_editor.h"

namespace graphdb::cluster::statement {
namespace {

// A load begins once statements have read this fraction of the graph from the shards.
constexpr uint64_t kLoadDivisor = 32;
// A statement that reads as much waits for a load of at most so many elements, which takes a few
// seconds. It waits for a longer one only if it reads kWaitDivisor's fraction of the graph.
constexpr Threshold kShortLoadElements{"image-short-load", 4'000'000};
constexpr uint64_t kWaitDivisor = 4;
// No statement waits for a load that, at this speed, ends after half of the statement's time.
constexpr Duration kLoadPerElement = Duration::Microseconds(2);
// Applying a change costs about as much as reading this many elements from the shards.
constexpr uint64_t kReadsPerChange = 16;
constexpr uint64_t kBytesPerChange = 64;
constexpr Threshold kSmallGraphElements{"image-small-graph", 1000};

constexpr Duration kUnusedMax = Duration::Seconds(3600);
constexpr Duration kPauseMin = Duration::Seconds(1);
constexpr int64_t kPausesPerFailedLoad = 10;  // times its duration
constexpr Threshold kCallsPerExpectation{"image-expected-calls", 64};
constexpr Threshold kExpectationsMax{"image-expectations", 1000};
constexpr size_t kExpectedTextBytesMax = 8u << 10;

// It would fail again, unlike a shard that has no leader for a moment.
bool IsLasting(const absl::Status& status) {
  return absl::IsFailedPrecondition(status) || absl::IsResourceExhausted(status) ||
         absl::IsDataLoss(status);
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

}  // namespace

ImageSource ImageCache::Source() const {
  return {transactions_.client(), context_.env.workers,
          static_cast<int>(context_.options.tuning.image_block_bits),
          context_.options.read_cache_bytes};
}

bool ImageCache::IsEnabled() const {
  return context_.options.read_cache_bytes > 0 && Now() >= paused_until_ &&
         transactions_.client().ClusterVersion() >= shard::kKeysClusterVersion;
}

uint64_t ImageCache::ReadsWorthAnImage() const {
  const uint64_t least =
      uint64_t{context_.options.tuning.image_reads_per_shard} * (8 + context_.options.num_shards);
  const uint64_t for_changes = newest_.has_value() ? last_changes_ * kReadsPerChange : 0;
  return least + for_changes - std::min(for_changes, missed_);
}

void ImageCache::NoteReads(absl::string_view text, uint64_t reads) {
  if (reads < uint64_t{context_.options.tuning.image_reads_per_shard} * 8) return;
  missed_ += reads;
  if (reads < ReadsWorthAnImage() || text.size() > kExpectedTextBytesMax) return;
  if (expected_.size() == kExpectationsMax()) expected_.Clear();
  expected_[std::string(text)] = {reads, static_cast<uint32_t>(kCallsPerExpectation())};
}

uint64_t ImageCache::ExpectedReads(absl::string_view text) {
  Expectation* const known = expected_.empty() || !newest_ ? nullptr : expected_.Find(text);
  if (known == nullptr) return 0;
  const uint64_t reads = known->reads;
  if (--known->calls_left == 0) expected_.Erase(text);
  return reads < ReadsWorthAnImage() ? 0 : reads;
}

Task<image::ImageRef> ImageCache::Open(Timestamp ts, uint64_t reads, TimeLimit limit) {
  env::Scheduler& scheduler = context_.env.scheduler;
  const Instant halfway = limit.begun + (limit.deadline - limit.begun) / 2;
  // The second attempt follows an image that has turned out to be too old.
  for (int attempt = 0; attempt < 2 && IsEnabled() && Now() < limit.deadline; ++attempt) {
    if (!newest_.has_value()) {
      if (!LoadFor(reads, halfway)) break;
      Task<bool> loaded = AwaitFor(scheduler, waiting_.emplace_back(), halfway - Now());
      if (!co_await std::move(loaded) || !newest_.has_value()) break;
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
      ++opened_;
      missed_ = 0;
      co_return image;
    }
    if (newest_.has_value()) break;
  }
  co_return nullptr;
}

bool ImageCache::LoadFor(uint64_t reads, Instant until) {
  const graph::Catalog& counts = catalog_.Get();
  const uint64_t elements = counts.nodes + counts.relationships;
  const bool fits =
      (too_large_ == 0 || elements < too_large_) &&
      image::LeastBytes(counts.nodes, counts.relationships) <= context_.options.read_cache_bytes;
  if (!loading_since_ && fits && dropped_.expired() && reads + missed_ >= elements / kLoadDivisor) {
    loading_since_ = Now();
    Spawn(Load(), [this](bool loaded) {
      loading_since_.reset();
      for (Completion<bool>& waiter : std::exchange(waiting_, {})) ResolveOnce(waiter, loaded);
    });
  }
  if (!loading_since_.has_value()) return false;
  const Instant expected_end = *loading_since_ + kLoadPerElement * static_cast<int64_t>(elements);
  return std::max(expected_end, Now()) < until &&
         reads >= elements / (elements <= kShortLoadElements() ? kLoadDivisor : kWaitDivisor);
}

Task<bool> ImageCache::Load() {
  const Instant begun = Now();
  const std::string origin = Origin();
  DatedImage loaded;
  const txn::TransactionManager::Body body =
      [&](txn::GraphTransaction& transaction) -> txn::AsyncOr<std::string> {
    GRAPHDB_CO_ASSIGN_OR_RETURN(loaded, co_await LoadImage(Source(), transaction.start_ts()));
    co_return std::string();
  };
  txn::RunRequest how;
  how.read_only = how.once = true;  // so the shards keep their journals meanwhile
  const absl::Status status = (co_await transactions_.Run(how, body)).status();
  if (!status.ok()) {
    GRAPHDB_COVER("image.load_failed");
    paused_until_ = Now() + std::max(kPauseMin, (Now() - begun) * kPausesPerFailedLoad);
    if (absl::IsResourceExhausted(status)) {
      too_large_ = std::max<uint64_t>(1, catalog_.Get().nodes + catalog_.Get().relationships);
    }
    if (absl::IsResourceExhausted(status) || absl::IsDataLoss(status)) {
      context_.env.log.Log(env::LogLevel::kWarning, "read_cache",
                           absl::StrCat("the read cache is not used: ", status.message()));
    }
    co_return false;
  }
  const image::GraphImage& image = *loaded.image;
  const bool complete =
      image.node_properties.complete() && image.relationship_properties.complete();
  context_.env.log.Log(
      env::LogLevel::kInfo, "read_cache",
      absl::StrCat("the read cache holds ", image.nodes.live(), " nodes and ",
                   image.relationships.live(), " relationships in ", image.bytes() >> 20, " MiB",
                   complete ? "" : ", without some of their properties"));
  if (listener_ && origin == Origin()) listener_(image, loaded.ts);
  newest_ = std::move(loaded);
  origin_ = origin;
  ++loads_;
  moved_at_ = begun;
  used_at_ = Now();
  unused_changes_ = last_changes_ = missed_ = 0;
  co_return true;
}

txn::AsyncOr<DatedImage> ImageCache::MoveTo(Timestamp ts) {
  const uint64_t load = loads_;
  const bool forward = ts >= newest_->ts;
  absl::StatusOr<DatedImage> moved = *newest_;
  if (!GRAPHDB_MUTANT("rule-R2.applies-changes") &&
      (forward || !GRAPHDB_MUTANT("rule-R2.older-statement"))) {
    moved = co_await MoveImage(Source(), *std::move(moved), ts);
  }
  if (!newest_.has_value() || load != loads_) co_return moved;
  if (origin_ != Origin()) {
    Drop("the cluster has been recovered, or damage has been found or repaired");
    co_return absl::FailedPreconditionError("the image is of another origin");
  }
  if (moved.ok() && listener_) listener_(*moved->image, ts);
  if (!moved.ok() && !IsLasting(moved.status())) paused_until_ = Now() + kPauseMin;
  if (!moved.ok() && IsLasting(moved.status()) && forward) Drop(moved.status().message());
  if (!moved.ok() || ts <= newest_->ts) co_return moved;
  newest_ = *moved;
  moved_at_ = Now();
  last_changes_ = moved->changed_bytes / kBytesPerChange;
  if (moved->image->deleted() > moved->image->elements() + kSmallGraphElements() ||
      GRAPHDB_BUGGIFY("image.evicted")) {
    Drop("most of what it holds has been deleted");
  }
  co_return moved;
}

std::string ImageCache::Origin() const {
  return absl::StrCat(context_.host.Meta().history().id(), " ", damage_changes_);
}

// The image may have been loaded from a replica before its damage was known.
void ImageCache::WatchDamage() {
  std::vector<uint32_t> damaged;
  for (const v1::MetaMember& member : context_.host.Meta().members()) {
    const v1::Damage damage = context_.host.DamageOf(NodeId(member.node()));
    if (!damage.files().empty() || !damage.groups().empty()) damaged.push_back(member.node());
  }
  if (std::exchange(damaged_nodes_, damaged) != damaged) ++damage_changes_;
}

// The shards keep their journals for about the life of a transaction.
void ImageCache::Tick() {
  if (!GRAPHDB_MUTANT("rule-D2.empties-caches")) WatchDamage();
  if (!newest_.has_value() || refreshing_ || Now() - moved_at_ < transactions_.limits().life / 4) {
    return;
  }
  const uint64_t elements = newest_->image->elements() + kSmallGraphElements();
  if (Now() - used_at_ > kUnusedMax || unused_changes_ * kReadsPerChange > elements) {
    return Drop("no statement has used it recently");
  }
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

void ImageCache::Drop(absl::string_view why) {
  GRAPHDB_COVER("image.dropped");
  context_.env.log.Log(env::LogLevel::kInfo, "read_cache",
                       absl::StrCat("the read cache is emptied: ", why));
  image::ImageRef image = std::exchange(newest_, std::nullopt)->image;
  // A large image is not loaded again before this one is freed.
  if (2 * image->bytes() > context_.options.read_cache_bytes) dropped_ = image;
  (void)env::OnWorker(
      context_.env.workers, env::Workers::Lane::kBackground, "image.free",
      [freed = std::move(image)]() mutable { return std::exchange(freed, nullptr) != nullptr; });
}

void ImageCache::AddStats(WorkStats* stats) const {
  stats->read_cache_bytes = newest_.has_value() ? newest_->image->bytes() : 0;
  stats->read_cache_loads_total = loads_;
  stats->read_cache_statements_total = opened_;
}

}  // namespace graphdb::cluster::statement
