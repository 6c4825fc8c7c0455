// FileStream: turns elements into the bytes of a snapshot or delta file and sends them to the
// client of a job in chunks.
//
// Deterministic thread only.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "core/cluster/api/snapshot_service.h"
#include "core/cluster/control/context.h"

namespace graphdb::cluster::admin {

class FileStream {
 public:
  explicit FileStream(control::JobRef job)
      : job_(std::move(job)), writer_(job_->context.options.make_snapshot_writer()) {}

  absl::Status Begin(const SnapshotHeader& header) {
    timestamp_ = header.at;
    chunk_.set_snapshot_id(header.snapshot_id);
    return writer_->Begin(header, chunk_.mutable_data());
  }

  absl::Status Add(const ElementVersion& element) {
    ++records_;
    return writer_->Add(element, chunk_.mutable_data());
  }

  // Call between pages. Sends a chunk once one is full, and lets other events run.
  Task<absl::Status> Flush(const char* phase, double done) {
    if (chunk_.data().size() >= job_->context.options.tuning.snapshot_piece_bytes) {
      chunk_.set_phase(phase);
      chunk_.set_phase_done(done);
      job_->caller.reply(TakeChunk());
      co_await job_->context.router.Sleep(Duration());
    }
    co_return co_await job_->WaitForCaller();
  }

  // Returns the last response.
  absl::StatusOr<v1::ClientResponse> Finish() {
    GRAPHDB_RETURN_IF_ERROR(writer_->Finish(chunk_.mutable_data()));
    chunk_.set_phase_done(1);
    v1::ClientResponse last = TakeChunk();
    last.set_commit_timestamp(timestamp_.value());
    return last;
  }

 private:
  v1::ClientResponse TakeChunk() {
    chunk_.set_records(records_);
    v1::ClientResponse part;
    *part.mutable_admin()->mutable_snapshot() = std::exchange(chunk_, {});
    return part;
  }

  const control::JobRef job_;
  const std::unique_ptr<SnapshotFileWriter> writer_;
  v1::SnapshotChunk chunk_;
  Timestamp timestamp_;
  uint64_t records_ = 0;
};

}  // namespace graphdb::cluster::admin
