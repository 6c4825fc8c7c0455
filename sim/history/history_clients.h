// HistoryClients: a backup, a change feed and reads of the past, beside the load of a run and under
// its faults.
//
// Deterministic thread only.
#pragma once

#include <string>

#include "sim/history/backup_client.h"
#include "sim/history/feed_client.h"
#include "sim/history/file_client.h"
#include "sim/history/past_client.h"
#include "sim/history/time_client.h"

namespace graphdb::sim {

class HistoryClients {
 public:
  explicit HistoryClients(World& world) : caller_(world) {}

  // TimeClient needs a retention and a dense load. The others need RunOptions::backup_keep.
  // FileClient also needs a budget for holds above the default, which no run uses up.
  void Start();
  // From now on, each client catches up and ends.
  void Finish() { caller_.finishing = true; }
  bool done() const { return running_ == 0; }
  const MaybeViolation& violation() const { return caller_.violation; }
  const std::string& last_error() const { return caller_.last_error; }

  // `engine` has every shard, and `collected` the versions that it no longer has.
  MaybeViolation Judge(const env::KvReader& engine,
                       const std::map<std::string, std::string>& collected) const;

 private:
  Caller caller_;
  BackupClient backup_{caller_};
  FeedClient feed_{caller_};
  FileClient files_{caller_};
  PastClient past_{caller_};
  TimeClient times_{caller_};
  bool started_ = false;
  int running_ = 0;
};

}  // namespace graphdb::sim
