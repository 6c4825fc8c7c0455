// AuditLog: a file with one JSON object for each administrative action, failed login and refused
// request (docs/operating/security.md). The file is created by the first record.
//
// Not synchronised.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/env/clock.h"
#include "core/env/event_log.h"
#include "proto/client.pb.h"

namespace spdlog {
class logger;
}

namespace graphdb::prod {

// Describes a request that changes or exports the database, without secrets. Unset for others.
std::optional<std::string> AuditedAction(const v1::AdminRequest& request);

class AuditLog {
 public:
  static constexpr size_t kFileBytesMax = size_t{16} << 20;
  static constexpr size_t kOldFilesMax = 7;
  // Anybody can cause refusals, and they must not push the actions out of the files.
  static constexpr uint32_t kRefusalsPerMinuteMax = 60;

  struct Record {
    std::string event;
    std::string user;
    std::string client;
    std::string action;
    std::string outcome;
  };

  AuditLog(std::string path, std::string node, env::Clock* clock, env::EventLog* log);

  void Write(const Record& record);
  // Those above the limit are counted in the next record.
  void WriteRefusal(const Record& record);

 private:
  void Fail(const std::string& reason);

  const std::string path_;
  const std::string node_;
  env::Clock* const clock_;
  env::EventLog* const log_;
  std::shared_ptr<spdlog::logger> file_;
  bool failed_ = false;  // the last write
  Instant minute_ends_;
  uint32_t refusals_ = 0;  // in this minute
  uint64_t omitted_ = 0;
};

}  // namespace graphdb::prod
