#include "core/bolt/notifications.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace graphdb::bolt {
namespace {

std::string CodeOf(const v1::Notification& notification) {
  if (absl::StartsWith(notification.code(), "Neo.")) return notification.code();
  return absl::StrCat("Neo.ClientNotification.Statement.", notification.code());
}

struct NotificationClass {
  absl::string_view code;
  absl::string_view gql_status;
  absl::string_view category;
  bool is_warning = true;

  absl::string_view severity() const { return is_warning ? "WARNING" : "INFORMATION"; }
};

// The last row is for all other codes.
constexpr NotificationClass kNotificationClasses[] = {
    {"UnknownLabelWarning", "01N50", "UNRECOGNIZED"},
    {"UnknownRelationshipTypeWarning", "01N51", "UNRECOGNIZED"},
    {"UnknownPropertyKeyWarning", "01N52", "UNRECOGNIZED"},
    {"CartesianProduct", "03N90", "PERFORMANCE", false},
    {"", "01000", "GENERIC"},
};

const NotificationClass& ClassOf(const v1::Notification& notification) {
  const auto* const last = std::end(kNotificationClasses) - 1;
  return *std::ranges::find(kNotificationClasses, last, notification.code(),
                            &NotificationClass::code);
}

// One entry of a dictionary, or none if the notification has no position.
void PackPosition(const char* key, const v1::Notification& notification, Packer& out) {
  if (notification.line() == 0) return;
  out.String(key).Map(3).String("offset").Integer(notification.offset());
  out.String("line").Integer(notification.line()).String("column").Integer(notification.column());
}

void PackNotification(const v1::Notification& notification, Packer& out) {
  const NotificationClass& kind = ClassOf(notification);
  out.Map(notification.line() == 0 ? 5 : 6).String("code").String(CodeOf(notification));
  out.String("title").String(notification.title());
  out.String("description").String(notification.description());
  out.String("severity").String(kind.severity()).String("category").String(kind.category);
  PackPosition("position", notification, out);
}

void PackStatuses(const Notifications& notifications, bool warnings, Packer& out) {
  for (const v1::Notification* const notification : notifications) {
    const NotificationClass& kind = ClassOf(*notification);
    if (kind.is_warning != warnings) continue;
    out.Map(6).String("gql_status").String(kind.gql_status).String("status_description");
    out.String((warnings ? "warn: " : "info: ") + notification->description());
    out.String("neo4j_code").String(CodeOf(*notification));
    out.String("title").String(notification->title());
    out.String("description").String(notification->description());
    out.String("diagnostic_record").Map(notification->line() == 0 ? 2 : 3);
    out.String("_severity").String(kind.severity()).String("_classification").String(kind.category);
    PackPosition("_position", *notification, out);
  }
}

void PackOutcome(const char* status, const char* description, Packer& out) {
  out.Map(2).String("gql_status").String(status).String("status_description").String(description);
}

}  // namespace

NotificationFilter NotificationFilter::With(const v1::Value& extra) const {
  NotificationFilter filter = *this;
  const v1::Value& severity = Entry(extra, "notifications_minimum_severity");
  if (severity.has_string_value()) {
    filter.off = severity.string_value() == "OFF";
    filter.only_warnings = severity.string_value() == "WARNING";
  }
  for (const char* key :
       {"notifications_disabled_categories", "notifications_disabled_classifications"}) {
    const v1::Value& hidden = Entry(extra, key);
    if (!hidden.has_list_value()) continue;
    filter.hidden_categories.clear();
    for (const v1::Value& item : hidden.list_value().items()) {
      const std::string& name = item.string_value();
      if (std::ranges::count(kNotificationClasses, name, &NotificationClass::category) > 0) {
        filter.hidden_categories.insert(name);
      }
    }
  }
  return filter;
}

Notifications NotificationFilter::Shown(const v1::QueryRows& rows) const {
  Notifications shown;
  for (const v1::Notification& notification : rows.notifications()) {
    const NotificationClass& kind = ClassOf(notification);
    const bool hidden = off || (only_warnings && !kind.is_warning) ||
                        hidden_categories.contains(std::string(kind.category));
    if (!hidden) shown.push_back(&notification);
  }
  return shown;
}

void PackNotifications(const Notifications& notifications, Version version, bool had_columns,
                       bool had_rows, Packer& out) {
  const size_t count = notifications.size();
  if (version < kSinceGqlStatuses) {
    out.String("notifications").List(count);
    for (const v1::Notification* const each : notifications) PackNotification(*each, out);
    return;
  }
  // GQL lists "no data" first, then the warnings, then success, and then information.
  out.String("statuses").List(count + 1);
  if (had_columns && !had_rows) PackOutcome("02000", "note: no data", out);
  PackStatuses(notifications, /*warnings=*/true, out);
  if (!had_columns) PackOutcome("00001", "note: successful completion - omitted result", out);
  if (had_columns && had_rows) PackOutcome("00000", "note: successful completion", out);
  PackStatuses(notifications, /*warnings=*/false, out);
}

}  // namespace graphdb::bolt
