// RequestMetrics: how many client calls there were, how they ended and how long
// they took.
//
// Thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "proto/operator.pb.h"

namespace graphdb::prod {

class RequestMetrics {
 public:
  RequestMetrics();
  ~RequestMetrics();

  // `code` is a google.rpc.Code.
  void Count(const char* method, int code, int64_t microseconds);
  // Counts a statement, a batch or the commit of writes, in addition to Count.
  void CountOperation(bool write, int code, int64_t microseconds);
  v1::OperationCounts Operations(bool write) const;
  // Exposition text.
  std::string Text() const;
  // The part of it that Count produces.
  std::string CallsText() const;

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace graphdb::prod
