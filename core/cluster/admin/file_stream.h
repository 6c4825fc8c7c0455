// FileStream: turns elements into the bytes of a snapshot or delta file and sends them to the
// client of a job in chunks.
//
// Deterministic thread only.
#pragma once

#include <string>
#include <utility>

#include "core/cluster/control/context.h"
#include "core/snapshot/snapshot_writer.h"

namespace graphdb::cluster::admin {

class FileStream {
 public:
  FileStream(control::JobRef job, const snapshot::SnapshotHeader& header)
      : job_(std::move(job)), writer_(header), timestamp_(header.to_seq) {
    chunk_.set_snapshot_id(header.snapshot_id);
  }

  absl::Status Add(const snapshot::SnapshotRecord& element) {
    ++records_;
    return writer_.Add(element);
  }

  // Call between pages. Sends a chunk once one is full, and lets other events run.
  Task<absl::Status> Flush(const char* phase, double done) {
    chunk_.mutable_data()->append(writer_.TakeOutput());
    if (chunk_.data().size() >= job_->context.options.tuning.snapshot_piece_bytes) {
      chunk_.set_phase(phase);
      chunk_.set_phase_done(done);
      job_->caller.reply(TakeChunk());
      co_await job_->context.router.Sleep(Duration());
    }
    co_return co_await job_->WaitForCaller();
  }

  // Returns the last response.
  v1::ClientResponse Finish() {
    writer_.Finish();
    chunk_.mutable_data()->append(writer_.TakeOutput());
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
  snapshot::SnapshotWriter writer_;
  v1::SnapshotChunk chunk_;
  Timestamp timestamp_;
  uint64_t records_ = 0;
};

}  // namespace graphdb::cluster::admin
