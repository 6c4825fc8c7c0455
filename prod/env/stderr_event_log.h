// StderrEventLog: env::EventLog as structured lines on stderr.
//
//   2026-01-02T03:04:05.678Z info node1 raft: shard 3: became leader in term 7
//
// One line per call: control characters in the text are escaped. It is written
// through stderr_queue.h, and also added to LogRing::OfProcess().
//
// Thread-safe: the transports log from their own threads.
#pragma once

#include <string>

#include "absl/time/time.h"
#include "core/env/event_log.h"

namespace graphdb::prod {

class StderrEventLog : public env::EventLog {
 public:
  StderrEventLog(std::string node, env::LogLevel least);
  void Log(env::LogLevel level, absl::string_view component, absl::string_view text) override;

 private:
  const std::string node_;
  const env::LogLevel least_;
};

// The line without its time stamp and level.
std::string LogLine(absl::string_view node, absl::string_view component, absl::string_view text);
// Adds these two and the line break.
std::string StampedLogLine(absl::Time time, env::LogLevel level, absl::string_view line);

}  // namespace graphdb::prod
