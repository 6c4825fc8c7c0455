#include "prod/cli/csv_import/batch_writer.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "prod/rpc/errors.h"

namespace graphdb::cli::csv {
namespace {

// A commit that takes longer lowers the number of batches in flight, and any other raises it.
constexpr std::chrono::milliseconds kSlowCommit{400};

// The server names an operation by its position, and the violators of a constraint by their ids.
// `first_id` is that of the batch's first node, or 0 in a batch of relationships.
std::optional<size_t> RowNamedBy(absl::string_view message, uint64_t first_id, size_t rows) {
  const std::vector<absl::string_view> words = absl::StrSplit(message, absl::ByAnyChar(" :"));
  std::optional<size_t> row;
  for (size_t i = 1; i < words.size(); ++i) {
    uint64_t number = 0;
    if (!absl::SimpleAtoi(words[i], &number)) continue;
    if (i == 1 && words[0] == "op" && number < rows) return number;
    if (first_id != 0 && number - first_id < rows) {
      row = std::max<size_t>(row.value_or(0), number - first_id);
    }
  }
  return row;
}

absl::Status NameRows(const Batch& batch, uint64_t first_id, const absl::Status& status) {
  v1::ErrorInfo error = prod::ToErrorInfo(status);
  const v1::ErrorReason reason = error.reason();
  if (reason != v1::CONSTRAINT && reason != v1::SEMANTIC && reason != v1::LIMIT) return status;
  const std::optional<size_t> row = RowNamedBy(error.message(), first_id, batch.lines.size());
  const std::string place =
      row.has_value() ? absl::StrCat("line ", batch.lines[*row])
                      : absl::StrCat("lines ", batch.lines.front(), " to ", batch.lines.back());
  error.set_message(absl::StrCat(batch.file, ": ", place, ": ", error.message()));
  return prod::ToStatus(error);
}

}  // namespace

BatchWriter::BatchWriter(const Ledger* ledger, const std::array<client::Client*, kLanes>& clients)
    : ledger_(ledger) {
  for (size_t lane = 0; lane < kLanes; ++lane) {
    threads_.emplace_back([this, lane, client = clients[lane]] { RunLane(lane, client); });
  }
}

BatchWriter::~BatchWriter() {
  {
    const std::lock_guard lock(mutex_);
    failure_.Update(absl::CancelledError("the import has ended"));
  }
  changed_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

absl::Status BatchWriter::Write(Batch batch) {
  if (std::exchange(kind_, batch.kind) != batch.kind) GRAPHDB_RETURN_IF_ERROR(Flush());
  std::optional<Batch>& slot = waiting_[batch.number % kLanes];
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return !slot.has_value() || !failure_.ok(); });
  GRAPHDB_RETURN_IF_ERROR(failure_);
  slot = std::move(batch);
  ++uncommitted_;
  changed_.notify_all();
  return absl::OkStatus();
}

absl::Status BatchWriter::Flush() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [&] { return uncommitted_ == 0 || !failure_.ok(); });
  return failure_;
}

// The oldest batch goes first, because Write may be waiting for its lane.
bool BatchWriter::MaySend(size_t lane) const {
  if (!waiting_[lane].has_value() || in_flight_.count() >= in_flight_max_) return false;
  for (size_t other = 0; other < kLanes; ++other) {
    if (in_flight_[other] || !waiting_[other].has_value()) continue;
    if (waiting_[other]->number < waiting_[lane]->number) return false;
  }
  return true;
}

void BatchWriter::RunLane(size_t lane, client::Client* client) {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait(lock, [&] { return MaySend(lane) || !failure_.ok(); });
    if (!failure_.ok()) return;
    Batch batch = *std::exchange(waiting_[lane], std::nullopt);
    in_flight_[lane] = true;
    changed_.notify_all();
    lock.unlock();
    const uint64_t first_id = batch.request.ops(0).create_node().id();
    const auto begin = std::chrono::steady_clock::now();
    const absl::Status status =
        ledger_->Commit(batch.number, std::move(batch.request), ClientOfLedger(client));
    const bool slow = std::chrono::steady_clock::now() - begin > kSlowCommit;
    lock.lock();
    in_flight_[lane] = false;
    in_flight_max_ = std::clamp<size_t>(slow ? in_flight_max_ / 2 : in_flight_max_ + 1, 1, kLanes);
    if (!status.ok()) failure_.Update(NameRows(batch, first_id, status));
    --uncommitted_;
    changed_.notify_all();
  }
}

}  // namespace graphdb::cli::csv
