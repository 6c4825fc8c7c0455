#include "prod/cli/csv_import/bulk_load.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <deque>
#include <future>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "google/protobuf/arena.h"
#include "prod/cli/csv_import/import_method.h"
#include "prod/cli/csv_import/scratch.h"
#include "prod/env/job_thread.h"
#include "prod/env/os_random.h"

namespace graphdb::cli::csv {
namespace {

using LoadOutcome = migrate::RowLoadResult::Outcome;

// One thread reads the files, and cannot keep more than these busy.
constexpr unsigned kEncodingThreadsMax = 8;
constexpr size_t kRowArenaBytes = 16u << 10;
constexpr std::chrono::milliseconds kOtherLoadPoll{250};
constexpr std::chrono::seconds kOtherLoadIdleMax{30};  // import.other_load_idle_max

migrate::AdminCall AdminCallOf(client::Client* client) {
  return [client](v1::AdminRequest request) { return client->Admin(std::move(request)); };
}

bool IsOutage(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status);
}

// Waits while a bulk load of other rows is making progress. One with the same name is probably of
// an earlier version of the files.
absl::StatusOr<v1::LoadTarget> AwaitTurn(const migrate::AdminCall& call,
                                         const migrate::RowsIdentity& identity) {
  uint64_t versions = 0;
  for (auto progressed = std::chrono::steady_clock::now();;) {  // ends with the other load
    GRAPHDB_ASSIGN_OR_RETURN(v1::LoadTarget target, migrate::InspectLoadTarget(call));
    if (target.run() == identity.run()) target.clear_obstacle();
    if (target.obstacle().empty() || target.rows_name().empty()) return target;
    const auto now = std::chrono::steady_clock::now();
    if (std::exchange(versions, target.versions_done()) != target.versions_done()) progressed = now;
    if (target.rows_name() == identity.name || now - progressed > kOtherLoadIdleMax) return target;
    std::this_thread::sleep_for(kOtherLoadPoll);
  }
}

// The result for a load that cannot begin, or nothing if it can.
std::optional<migrate::RowLoadResult> Obstacle(const absl::StatusOr<v1::LoadTarget>& target,
                                               const std::string& name) {
  if (IsOutage(target.status())) return {{LoadOutcome::kFailed, target.status()}};
  if (!target.ok()) {
    return {{LoadOutcome::kDeclined,
             absl::FailedPreconditionError(
                 "sorted tables need the role admin and a cluster of this release")}};
  }
  if (target->obstacle().empty()) return std::nullopt;
  // The first transaction removes a load that yields.
  if (target->rows_name().empty() || (target->yields() && target->rows_name() != name)) {
    return {{LoadOutcome::kDeclined, absl::FailedPreconditionError(target->obstacle())}};
  }
  return {{LoadOutcome::kFailed,
           absl::FailedPreconditionError(absl::StrCat(
               "the unfinished import '", target->rows_name(),
               "' began with other rows or options; repeat it unchanged, or remove what it wrote "
               "with `graphdb-cli import --format=csv --abort`"))}};
}

absl::StatusOr<migrate::EncodedRows> EncodeBatch(const RowBatch& batch, uint64_t first_id,
                                                 const migrate::RowEncoder& encoder) {
  migrate::EncodedRows encoded;
  encoded.file = batch.file;
  // Each row reuses this block, which stays in the processor's cache.
  alignas(std::max_align_t) char block[kRowArenaBytes];
  google::protobuf::Arena arena(block, sizeof(block));
  for (size_t i = 0; i < batch.rows.size(); ++i) {
    arena.Reset();
    auto* const op = google::protobuf::Arena::CreateMessage<v1::ElementOp>(&arena);
    GRAPHDB_RETURN_IF_ERROR(batch.Convert(i, first_id, op));
    GRAPHDB_RETURN_IF_ERROR(
        encoder.Add(*op, RelationshipId(batch.first + i + 1), batch.rows[i].line(), &encoded));
  }
  return encoded;
}

absl::Status SortRows(const BulkLoadJob& job, migrate::RowLoad* load) {
  const size_t threads = std::clamp(std::thread::hardware_concurrency(), 1u, kEncodingThreadsMax);
  terminal::Progress progress("Sorting", "rows");
  const auto total = static_cast<double>(job.summary.nodes + job.summary.relationships);
  uint64_t rows = 0;
  std::deque<prod::JobThread> encoders(threads);  // each waits for its running job when it ends
  std::deque<std::future<absl::StatusOr<migrate::EncodedRows>>> pending;
  const auto collect = [&](size_t left) -> absl::Status {
    for (; pending.size() > left; pending.pop_front()) {
      GRAPHDB_ASSIGN_OR_RETURN(const migrate::EncodedRows encoded, pending.front().get());
      GRAPHDB_RETURN_IF_ERROR(load->Add(encoded));
    }
    return absl::OkStatus();
  };
  GRAPHDB_RETURN_IF_ERROR(job.files.Read([&](RowBatch batch) {
    rows += batch.rows.size();
    progress.Update(rows, static_cast<double>(rows) / total);
    prod::JobThread& encoder = encoders[batch.number % threads];
    std::packaged_task encode([&job, load, batch = std::move(batch)] {
      return EncodeBatch(batch, job.first_id, load->encoder());
    });
    pending.push_back(encode.get_future());
    encoder.Add([encode = std::move(encode)]() mutable { encode(); });
    return collect(threads);
  }));
  GRAPHDB_RETURN_IF_ERROR(collect(0));
  return load->Sort();
}

}  // namespace

migrate::RowLoadResult BulkLoad(const BulkLoadJob& job) {
  const migrate::AdminCall call = AdminCallOf(job.client);
  const migrate::RowsIdentity identity{job.name, job.summary.fingerprint, job.summary.relationships,
                                       job.yields};
  const absl::StatusOr<v1::LoadTarget> target = AwaitTurn(call, identity);
  if (const auto result = Obstacle(target, job.name)) return *result;

  migrate::SortOptions options = ScratchSortOptions(*job.client);
  options.on_progress = job.on_progress;
  migrate::RowLoad load(call, identity, target->constraints(), std::move(options));
  absl::Status sorted = CheckScratchDirectory();
  if (sorted.ok()) sorted = SortRows(job, &load);
  if (!sorted.ok()) {
    const bool of_rows = absl::IsFailedPrecondition(sorted) || absl::IsDataLoss(sorted);
    if (target->run() == identity.run() && (of_rows || !target->yields())) {
      return {LoadOutcome::kUnfinished, sorted};
    }
    return {of_rows ? LoadOutcome::kFailed : LoadOutcome::kDeclined, sorted};
  }
  migrate::RowLoadResult result = load.Store();
  if (result.outcome != LoadOutcome::kDeclined) return result;
  // Another bulk load may have begun meanwhile, during which transactions are refused.
  const std::optional<migrate::RowLoadResult> other = Obstacle(AwaitTurn(call, identity), job.name);
  return other.has_value() && other->outcome != LoadOutcome::kDeclined ? *other : result;
}

absl::StatusOr<std::optional<std::string>> AbortBulkLoad(client::Client* client,
                                                         const std::string& name) {
  const migrate::AdminCall call = AdminCallOf(client);
  const absl::StatusOr<v1::LoadTarget> target = migrate::InspectLoadTarget(call);
  if (IsOutage(target.status())) return target.status();
  if (!target.ok() || target->rows_name().empty()) return std::nullopt;
  if (!name.empty() && name != target->rows_name()) return std::nullopt;
  GRAPHDB_ASSIGN_OR_RETURN(const bool removed,
                           migrate::AbortLoad(call, target->run(), prod::Entropy64() | 1));
  return removed ? std::optional(target->rows_name()) : std::nullopt;
}

}  // namespace graphdb::cli::csv
