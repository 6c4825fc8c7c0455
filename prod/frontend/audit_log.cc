#include "prod/frontend/audit_log.h"

#include <sys/stat.h>

#include <cstdio>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "prod/env/stderr_queue.h"
#include "spdlog/logger.h"
#include "spdlog/sinks/rotating_file_sink.h"

namespace graphdb::prod {
namespace {

constexpr size_t kFieldBytesMax = 512;

std::string WithoutHash(v1::UserRequest request) {
  if (request.has_add()) request.mutable_add()->clear_password_hash();
  if (request.has_set_password()) request.mutable_set_password()->clear_password_hash();
  request.clear_keep_last();  // The client has not asked for it.
  return absl::StrCat("user { ", request.ShortDebugString(), " }");
}

bool IsAudited(const v1::AdminRequest& request) {
  const v1::MigrateRequest& migrate = request.migrate();
  const v1::MembershipRequest& members = request.membership();
  if (request.has_migrate())
    return !migrate.has_status() && !migrate.has_route() && !migrate.has_audit();
  if (request.has_membership()) return !members.has_list() && !members.balance().dry_run();
  if (request.has_upgrade()) return !request.upgrade().has_status();
  if (request.has_scrub()) return request.scrub().start();
  if (request.has_key()) return request.key().rotate_generation() != 0;
  if (request.has_backup()) {
    const v1::BackupRequest& backup = request.backup();
    return backup.has_stop() || backup.has_now() || backup.forget().confirmed();
  }
  return request.has_snapshot() || request.has_read_only() || request.has_compact_log() ||
         request.hold().has_release() || request.recover().apply() || request.repair().apply();
}

}  // namespace

std::optional<std::string> AuditedAction(const v1::AdminRequest& request) {
  if (request.has_user() && !request.user().has_list()) return WithoutHash(request.user());
  if (request.backup().has_start()) {
    // A URL with credentials is refused, but its record must not keep them.
    v1::AdminRequest shown = request;
    std::string& url = *shown.mutable_backup()->mutable_start()->mutable_url();
    if (!url.starts_with("file:") && url.find_first_of("@?") != std::string::npos) url = "...";
    return shown.ShortDebugString();
  }
  if (request.has_import() && !request.import().has_batch()) {
    const auto* const step =
        v1::ImportRequest::descriptor()->FindFieldByNumber(request.import().step_case());
    return absl::StrCat("import { ", step == nullptr ? "" : step->name(), " }");
  }
  return IsAudited(request) ? std::optional(request.ShortDebugString()) : std::nullopt;
}

AuditLog::AuditLog(std::string path, std::string node, env::Clock* clock, env::EventLog* log)
    : path_(std::move(path)),
      node_(std::move(node)),
      clock_(clock),
      log_(log),
      minute_ends_(clock->Monotonic()) {}

void AuditLog::Fail(const std::string& reason) {
  failed_ = true;
  log_->Log(env::LogLevel::kError, "audit", absl::StrCat("cannot write to ", path_, ": ", reason));
}

void AuditLog::Write(const Record& record) {
  const absl::Time now = absl::FromUnixMillis(clock_->WallUnixMilliseconds());
  nlohmann::ordered_json object = {
      {"time", absl::FormatTime("%Y-%m-%dT%H:%M:%E3SZ", now, absl::UTCTimeZone())},
      {"node", node_},
      {"event", record.event},
      {"user", record.user.substr(0, kFieldBytesMax)},
      {"client", record.client},
      {"action", record.action.substr(0, kFieldBytesMax)},
      {"outcome", record.outcome.substr(0, kFieldBytesMax)}};
  if (omitted_ > 0) object["refusals_omitted"] = std::exchange(omitted_, 0);
  const std::string line =
      object.dump(-1, ' ', /*ensure_ascii=*/true, nlohmann::json::error_handler_t::replace);
  if (path_ == "/dev/stderr") return WriteToStderr(line + "\n");
  failed_ = false;
  try {
    if (file_ == nullptr) {
      spdlog::file_event_handlers events;
      events.after_open = [](const std::string&, std::FILE* file) {
        struct stat info{};
        if (fstat(fileno(file), &info) == 0 && S_ISREG(info.st_mode) && info.st_size == 0)
          fchmod(fileno(file), 0600);
      };
      file_ = std::make_shared<spdlog::logger>(
          "audit", std::make_shared<spdlog::sinks::rotating_file_sink_st>(
                       path_, kFileBytesMax, kOldFilesMax, false, events));
      file_->set_pattern("%v");
      file_->set_error_handler([this](const std::string& reason) { Fail(reason); });
    }
    file_->log(spdlog::level::info, spdlog::string_view_t(line));
    file_->flush();
  } catch (const spdlog::spdlog_ex& error) {
    Fail(error.what());
  }
  // An operator must be able to act while the disk is full, so the record goes to the log instead.
  if (failed_) log_->Log(env::LogLevel::kWarning, "audit", line);
}

void AuditLog::WriteRefusal(const Record& record) {
  if (const Instant now = clock_->Monotonic(); now >= minute_ends_) {
    minute_ends_ = now + Duration::Seconds(60);
    refusals_ = 0;
  }
  if (refusals_ >= kRefusalsPerMinuteMax) {
    ++omitted_;
    return;
  }
  ++refusals_;
  Write(record);
}

}  // namespace graphdb::prod
