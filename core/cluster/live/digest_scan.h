// DigestScan: drives the scan that computes the digest of one side, beside the stream's steps.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "core/cluster/live/stream_calls.h"

namespace graphdb::cluster::live {

class DigestScan : public std::enable_shared_from_this<DigestScan> {
 public:
  DigestScan(const Context& context, StreamEnds ends, Side side)
      : context_(context), ends_(std::move(ends)), side_(side) {}

  // `throttle` is that of the backfill. A scan that has stopped continues with the next Start.
  void SetThrottle(uint64_t throttle, bool stopped) {
    throttle_ = throttle;
    stopped_ = stopped;
  }
  // Does nothing if the scan is running or complete.
  void Start();
  // Takes the digest that any call to the side has reported.
  void Note(const v1::ShardDigest& digest);

  bool complete() const { return complete_; }
  // Of the side's graph; 0 until the scan is complete.
  uint64_t keys() const { return keys_; }

 private:
  Task<void> Run();

  const Context& context_;
  const StreamEnds ends_;
  const Side side_;
  uint64_t throttle_ = 0;
  bool stopped_ = false;
  bool side_paces_ = false;  // as in SideReply.digest_is_paced
  bool running_ = false;
  bool complete_ = false;
  uint64_t keys_ = 0;
};

}  // namespace graphdb::cluster::live
