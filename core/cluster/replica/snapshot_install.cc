#include "core/cluster/replica/snapshot_install.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/env/workers.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kStallPoll = Duration::Milliseconds(10);

// False if the range cannot be read.
bool IsEmpty(const env::KvReader& reader, const storage::KeyRange& range) {
  const std::unique_ptr<env::KvIterator> it = reader.Iterate(range.begin, range.end);
  return !it->Valid() && it->status().ok();
}

}  // namespace

SnapshotInstall::SnapshotInstall(env::Env& env, ShardId group, StagedSnapshot staged,
                                 AppliedRecord applied, std::vector<storage::KeyRange> ranges,
                                 const Tuning& tuning, Done done)
    : env_(env),
      group_(group),
      staged_(std::move(staged)),
      applied_(std::move(applied)),
      ranges_(std::move(ranges)),
      step_bytes_(tuning.install_step_bytes),
      done_(std::move(done)),
      reader_(env_.disk, staged_),
      pairs_(staged_),
      load_(tuning.ingests_snapshots && staged_.bytes > step_bytes_ ? env.kv.NewLoad() : nullptr) {}

SnapshotInstall::~SnapshotInstall() { env_.scheduler.Cancel(timer_); }

void SnapshotInstall::Start() {
  if (env_.kv.Stalled()) {
    timer_ = env_.scheduler.After(kStallPoll, "snapshot.install", [this] { Start(); });
    return;
  }
  env::KvBatch batch;
  batch.Delete(AppliedRecordKey(group_));
  if (!GRAPHDB_MUTANT("rule-L6.clear")) ClearRanges(&batch);
  const absl::Status status = env_.kv.Write(group_, applied_.index, std::move(batch));
  if (!status.ok()) {
    Finish(status);
    return;
  }
  if (load_ == nullptr) {
    timer_ = env_.scheduler.After(Duration(), "snapshot.install", [this] { Step(); });
    return;
  }
  // With nothing left to read, Step writes the applied record and flushes.
  Spawn(Load(), [this](const absl::Status& loaded) { loaded.ok() ? Step() : Finish(loaded); });
}

// The engine rewrites a load that lies above a range deletion, together with the shards beside it.
// A new replica therefore leaves its empty ranges alone. Another one does not look for them,
// because a seek may have to pass any number of its deleted keys.
void SnapshotInstall::ClearRanges(env::KvBatch* batch) const {
  bool is_new = false;
  if (load_ != nullptr) {
    const auto applied = env_.kv.Get(AppliedRecordKey(group_));
    is_new = applied.ok() && !applied->has_value();
  }
  for (const storage::KeyRange& range : ranges_) {
    if (!is_new || !IsEmpty(env_.kv, range)) batch->DeleteRange(range.begin, range.end);
  }
}

Completion<absl::Status> SnapshotInstall::Flush() {
  Completion<absl::Status> flushed;
  env_.kv.RequestFlush(
      [flushed](absl::Status status) mutable { flushed.Resolve(std::move(status)); });
  return flushed;
}

Task<absl::Status> SnapshotInstall::Load() {
  Completion<absl::Status> cleared = Flush();
  while (!reader_.done()) {
    const absl::StatusOr<std::string> bytes = reader_.Next(step_bytes_);
    if (!bytes.ok()) co_return bytes.status();
    pairs_.Append(*bytes);
    auto step = env::OnWorker(env_.workers, env::Workers::Lane::kBackground, "snapshot.load",
                              [this, last = reader_.done()] { return LoadBuffered(last); });
    const absl::Status loaded = co_await step;
    if (!loaded.ok()) co_return loaded;
  }
  const absl::Status flushed = co_await cleared;
  if (!flushed.ok()) co_return flushed;
  while (env_.kv.Stalled()) {
    Completion<void> later;
    timer_ = env_.scheduler.After(kStallPoll, "snapshot.install",
                                  [later]() mutable { later.Resolve(); });
    co_await later;
  }
  Completion<absl::Status> ingested;
  env_.kv.Ingest(group_, applied_.index, std::move(load_),
                 [ingested](absl::Status status) mutable { ingested.Resolve(std::move(status)); });
  co_return co_await ingested;
}

absl::Status SnapshotInstall::LoadBuffered(bool last) {
  const std::string applied_key = AppliedRecordKey(group_);
  const auto add = [&](absl::string_view key, absl::string_view value) -> absl::Status {
    for (; range_ < ranges_.size() && key >= ranges_[range_].end; ++range_) {
      GRAPHDB_RETURN_IF_ERROR(load_->EndRun());
    }
    return key == applied_key ? absl::OkStatus() : load_->Add(key, value);
  };
  do {
    GRAPHDB_RETURN_IF_ERROR(pairs_.Take(add));
  } while (pairs_.has_frame());
  return last ? load_->EndRun() : absl::OkStatus();
}

void SnapshotInstall::Step() {
  if (env_.kv.Stalled()) {
    timer_ = env_.scheduler.After(kStallPoll, "snapshot.install", [this] { Step(); });
    return;
  }
  GRAPHDB_CHECK(load_ == nullptr) << "the load has not been ingested";
  env::KvBatch batch;
  absl::Status status = FillBatch(&batch);
  const bool last = reader_.done() && !pairs_.has_frame();
  if (status.ok() && last && !pairs_.empty()) {
    status = absl::DataLossError(absl::StrCat("file ", staged_.file, " ends within a record"));
  }
  if (status.ok() && last) PutApplied(&batch, group_, applied_);
  if (status.ok()) status = env_.kv.Write(group_, applied_.index, std::move(batch));
  if (!status.ok()) {
    Finish(status);
  } else if (!last) {
    timer_ = env_.scheduler.After(Duration(), "snapshot.install", [this] { Step(); });
  } else if (GRAPHDB_MUTANT("rule-L6.flush")) {
    Finish(absl::OkStatus());
  } else {
    env_.kv.RequestFlush([this](absl::Status flushed) { Finish(std::move(flushed)); });
  }
}

absl::Status SnapshotInstall::FillBatch(env::KvBatch* batch) {
  if (!reader_.done() && !pairs_.has_frame()) {
    GRAPHDB_ASSIGN_OR_RETURN(const std::string bytes, reader_.Next(step_bytes_));
    pairs_.Append(bytes);
  }
  const std::string applied_key = AppliedRecordKey(group_);
  return pairs_.Take([&](absl::string_view key, absl::string_view value) {
    if (key != applied_key) batch->Put(std::string(key), std::string(value));
    return absl::OkStatus();
  });
}

void SnapshotInstall::Finish(absl::Status status) {
  GRAPHDB_CHECK(done_ != nullptr);
  GRAPHDB_CHECK_SIM(!status.ok() || (reader_.done() && pairs_.empty()));
  Done done = std::move(done_);
  done(std::move(status));  // may destroy this object
}

}  // namespace graphdb::cluster
