// The messages with which a simulated driver runs a transaction on lists.
//
// Each operation becomes a statement that returns the list as one row for each item. A lost,
// repeated or misplaced record therefore shows as a wrong list in the history.
//
// Pure functions; thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "core/bolt/version.h"
#include "core/env/random.h"
#include "core/env/time.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

struct BoltStep {
  const char* name = "";
  std::string message;
  int64_t records_max = 0;            // -1: any number
  std::optional<int> operation = {};  // that it runs, or pulls until there is no more
  bool may_commit = false;            // once it is sent, the transaction can take effect
  bool acknowledges = false;          // its last SUCCESS says that the transaction has committed
  bool must_fail = false;
  bool resets = false;
  bool needs_qid = false;  // the message lacks its last value: the qid that RUN has returned
};
using BoltScript = std::deque<BoltStep>;

std::string BoltHandshake(bolt::Version version);
// Without a user, it sends no credentials.
BoltScript LoginScript(bolt::Version version, const std::string& user);
// `batch` has only get_node and append_to_list. Some scripts roll back or fail on purpose.
BoltScript DrawBoltScript(const v1::BatchRequest& batch, bool write, Duration timeout, Random& rng);
BoltStep ResetStep();

}  // namespace graphdb::sim
