#include "core/cluster/read_cache/image_file.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/env/workers.h"
#include "core/storage/image/image_codec.h"

namespace graphdb::cluster::read_cache {
namespace {

constexpr int64_t kPausesPerSave = 10;  // times its duration
constexpr Duration kPauseAfterFailedSave = Duration::Seconds(60);
constexpr Duration kAppendPeriod = Duration::Seconds(1);
// The image is written again when its changes amount to this fraction of it.
constexpr uint64_t kChangesDivisor = 32;
constexpr uint64_t kChangedBytesAllowed = 64u << 10;
constexpr Duration kReaderKept = Duration::Seconds(60);
constexpr Duration kIdlePoll = Duration::Milliseconds(2);

// Calls `step` on workers until it returns true or an error, within the budget for background work.
template <typename Step>
Task<absl::Status> RepeatOnWorker(const control::Context& context, const char* kind, Step& step) {
  const auto slice = [workers = context.env.workers, &step] {
    absl::StatusOr<bool> done = step();
    while (!done.value_or(true) && (workers == nullptr || !workers->SliceIsOver())) done = step();
    return done;
  };
  for (bool done = false; !done;) {
    auto job = context.background.StepOnWorker(kind, slice);
    GRAPHDB_CO_ASSIGN_OR_RETURN(done, co_await job);
  }
  co_return absl::OkStatus();
}

std::string TitleOfFile(const control::Context& context, const std::string& origin) {
  return absl::StrCat("read cache ", image::kImageLayout, " ",
                      context.options.tuning.image_block_bits, " ", origin);
}

}  // namespace

bool ImageFile::readable() const {
  const env::CacheFiles* const files = context_.env.cache_files;
  return files != nullptr && !busy_ && files->saved_bytes() > 0;
}

bool ImageFile::Adds(const graph::ReadScope& held, const graph::ReadScope& wanted) const {
  return content_.has_value() && !discarded_ && !held.Covers(wanted.Within(content_->scope));
}

Task<void> ImageFile::AwaitIdle() const {
  while (busy_) co_await context_.router.Sleep(kIdlePoll);
}

txn::AsyncOr<DatedImage> ImageFile::Read(std::string origin, graph::ReadScope wanted) {
  busy_ = true;
  absl::StatusOr<DatedImage> read = co_await Decode(std::move(origin), std::move(wanted));
  read_at_ = context_.env.clock.Monotonic();
  if (read.ok() && discarded_) read = absl::FailedPreconditionError("it has been discarded");
  if (!read.ok()) discarded_ = true;
  EndOperation();
  co_return read;
}

txn::AsyncOr<DatedImage> ImageFile::Decode(std::string origin, graph::ReadScope wanted) {
  if (reader_ == nullptr) {
    const auto bits = static_cast<int>(context_.options.tuning.image_block_bits);
    reader_ =
        std::make_shared<SavedImageReader>(context_.env.cache_files, TitleOfFile(context_, origin),
                                           image::ImageDecoder(bits, SpaceForImages(context_)));
  } else {
    GRAPHDB_COVER("image.parts_reused");
  }
  reader_->Begin(std::move(wanted));
  const auto step = [reader = reader_] { return reader->Step(); };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await RepeatOnWorker(context_, "image.restore", step));
  SavedContent content = reader_->content();
  DatedImage dated{content.date, nullptr};
  auto apply = ApplyChanges(context_, reader_->image(), reader_->TakeChanges());
  GRAPHDB_CO_ASSIGN_OR_RETURN(dated.image, co_await apply);
  content_ = std::move(content);
  if (dated.image->scope.Covers(content_->scope)) CloseReader();
  co_return dated;
}

void ImageFile::Tick() {
  if (!busy_ && context_.env.clock.Monotonic() - read_at_ > kReaderKept) CloseReader();
}

// It may be the last owner of many blocks.
void ImageFile::CloseReader() {
  if (reader_ == nullptr) return;
  (void)env::OnWorker(
      context_.env.workers, env::Workers::Lane::kBackground, "image.free",
      [freed = std::move(reader_)]() mutable { return std::exchange(freed, nullptr) != nullptr; });
}

void ImageFile::Follow(const DatedImage& newest, const std::string& origin) {
  const Instant begun = context_.env.clock.Monotonic();
  if (context_.env.cache_files == nullptr || busy_ || begun < next_append_) return;
  const image::Footprint size = newest.image->footprint();
  const uint64_t image_bytes =
      std::max<uint64_t>(size.heap + size.mapped, context_.env.cache_files->saved_bytes());
  const uint64_t changed_bytes_max = std::max(
      kChangedBytesAllowed, std::min(ChangedBytesMax(context_), image_bytes / kChangesDivisor));
  const bool has_grown = content_.has_value() && !content_->scope.Covers(newest.image->scope);
  if (content_.has_value() && !has_grown && content_->changed_bytes <= changed_bytes_max) {
    if (newest.ts <= content_->date.ts) return;
    busy_ = true;
    next_append_ = begun + kAppendPeriod;
    Spawn(AppendChanges(*content_, newest.ts), [this](const absl::Status&) { EndOperation(); });
    return;
  }
  // The columns that were dropped would still be missing when there is space again.
  if ((begun < next_write_ && !has_grown) || newest.image->lacked_space) return;
  busy_ = true;
  Spawn(Write(newest, origin), [this, begun](const absl::Status& status) {
    const Instant now = context_.env.clock.Monotonic();
    next_write_ = now + (now - begun) * kPausesPerSave;
    if (!status.ok()) {
      context_.env.log.Log(env::LogLevel::kWarning, "read_cache",
                           absl::StrCat("the read cache is not saved: ", status.message()));
      next_write_ = next_write_ + kPauseAfterFailedSave;
      discarded_ = true;
    }
    EndOperation();
  });
}

Task<absl::Status> ImageFile::Write(DatedImage newest, std::string origin) {
  content_.reset();
  const auto kept = transactions_.KeepJournals(newest.ts);  // for the first AppendChanges
  CloseReader();
  std::optional<SavedContent> content;
  std::optional<SavedImageWriter> writer;
  const auto step = [&]() -> absl::StatusOr<bool> {
    if (!writer) writer.emplace(context_.env.cache_files, TitleOfFile(context_, origin), newest);
    absl::StatusOr<bool> done = writer->Step();
    if (!done.value_or(true)) return done;
    content = writer->content();
    writer.reset();  // these two may be the last owners of the blocks
    newest.image.reset();
    return done;
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await RepeatOnWorker(context_, "image.save", step));
  GRAPHDB_COVER("image.saved");
  content_ = std::move(content);
  co_return absl::OkStatus();
}

Task<absl::Status> ImageFile::AppendChanges(SavedContent content, Timestamp ts) {
  const ImageSource source{context_, transactions_.client()};
  const absl::StatusOr<Pages> pages = co_await ReadJournals(source, content.date, ts);
  if (!absl::IsUnavailable(pages.status())) content_.reset();
  GRAPHDB_CO_RETURN_IF_ERROR(pages.status());
  const auto step = [&]() -> absl::StatusOr<bool> {
    GRAPHDB_RETURN_IF_ERROR(content.AddChanges(ts, *pages));
    return true;
  };
  GRAPHDB_CO_RETURN_IF_ERROR(co_await RepeatOnWorker(context_, "image.save", step));
  content_ = std::move(content);
  co_return absl::OkStatus();
}

void ImageFile::Discard() {
  if (!busy_ && !readable() && !content_.has_value()) return;
  discarded_ = true;
  if (!busy_) EndOperation();
}

void ImageFile::EndOperation() {
  busy_ = discarded_;
  if (!discarded_) return;
  content_.reset();
  CloseReader();
  Spawn(Remove(), [this] { busy_ = discarded_ = false; });
}

Task<void> ImageFile::Remove() {
  const auto step = [files = context_.env.cache_files]() -> absl::StatusOr<bool> {
    files->RemoveSaved();
    return true;
  };
  (void)co_await RepeatOnWorker(context_, "image.remove", step);
}

}  // namespace graphdb::cluster::read_cache
