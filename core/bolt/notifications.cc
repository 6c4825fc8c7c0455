#include "core/bolt/notifications.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::bolt {
namespace {

std::string CodeOf(const v1::Notification& notification) {
  if (absl::StartsWith(notification.code(), "Neo.")) return notification.code();
  return absl::StrCat("Neo.ClientNotification.Statement.", notification.code());
}

void PackNotification(const v1::Notification& notification, Packer& out) {
  out.Map(5).String("code").String(CodeOf(notification));
  out.String("title").String(notification.title());
  out.String("description").String(notification.description());
  out.String("severity").String("WARNING").String("category").String("GENERIC");
}

void PackWarning(const v1::Notification& notification, Packer& out) {
  out.Map(6).String("gql_status").String("01000");
  out.String("status_description").String("warn: " + notification.description());
  out.String("neo4j_code").String(CodeOf(notification));
  out.String("title").String(notification.title());
  out.String("description").String(notification.description());
  out.String("diagnostic_record").Map(2).String("_severity").String("WARNING");
  out.String("_classification").String("GENERIC");
}

void PackOutcome(const char* status, const char* description, Packer& out) {
  out.Map(2).String("gql_status").String(status).String("status_description").String(description);
}

}  // namespace

NotificationFilter NotificationFilter::With(const v1::Value& extra) const {
  NotificationFilter filter = *this;
  const v1::Value& severity = Entry(extra, "notifications_minimum_severity");
  if (severity.has_string_value()) filter.off = severity.string_value() == "OFF";
  for (const char* key :
       {"notifications_disabled_categories", "notifications_disabled_classifications"}) {
    const v1::Value& hidden = Entry(extra, key);
    if (!hidden.has_list_value()) continue;
    filter.hides_generic = absl::c_any_of(hidden.list_value().items(), [](const v1::Value& item) {
      return item.string_value() == "GENERIC";
    });
  }
  return filter;
}

void PackNotifications(const Notifications& notifications, Version version, bool had_columns,
                       bool had_rows, Packer& out) {
  const auto count = static_cast<size_t>(notifications.size());
  if (version < kSinceGqlStatuses) {
    out.String("notifications").List(count);
    for (const v1::Notification& each : notifications) PackNotification(each, out);
    return;
  }
  // GQL lists "no data" first, then the warnings, and then success.
  out.String("statuses").List(count + 1);
  if (had_columns && !had_rows) PackOutcome("02000", "note: no data", out);
  for (const v1::Notification& each : notifications) PackWarning(each, out);
  if (!had_columns) PackOutcome("00001", "note: successful completion - omitted result", out);
  if (had_columns && had_rows) PackOutcome("00000", "note: successful completion", out);
}

}  // namespace graphdb::bolt
