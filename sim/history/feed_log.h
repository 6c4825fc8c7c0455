// FeedLog: what a consumer of the change feed has received, over any number of streams.
//
// As the oracle `feed` it checks that these are exactly the commits between its first and its last
// cursor, each once, whole and in order, and that a deletion has the element's last state.
//
// Plain value.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "proto/client.pb.h"
#include "sim/model/version_history.h"

namespace graphdb::sim {

class FeedLog {
 public:
  // Whether deletions must have `before`. One that has it must have the right one in either case.
  enum class Before : uint8_t { kOptional, kRequired };

  const std::string& cursor() const { return cursor_; }
  Timestamp first() const { return first_; }
  Timestamp last() const { return last_; }

  // Discards an unfinished transaction.
  void BeginStream() { partial_.Clear(); }
  MaybeViolation Take(const v1::ChangeBatch& batch);
  MaybeViolation Judge(const VersionHistory& model, Before before) const;

 private:
  MaybeViolation MoveTo(const std::string& cursor);

  std::string cursor_ = "now";
  Timestamp first_;  // of the cursors; 0: there has been none
  Timestamp last_;
  v1::ChangedTransaction partial_;
  std::vector<v1::ChangedTransaction> received_;
};

}  // namespace graphdb::sim
