#include "core/cluster/statement/notifications.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/utf8.h"

namespace graphdb::cluster::statement {

void Notifications::Add(cypher::Notification notification) {
  if (overflowed_) return;
  std::string& text = notification.description;
  text.resize(std::min(text.size(), kNotificationBytesMax));
  text.resize(FirstInvalidUtf8(text).value_or(text.size()));
  const bool known = absl::c_any_of(kept_, [&](const cypher::Notification& other) {
    return other.code == notification.code && other.description == text;
  });
  if (known) return;
  overflowed_ = kept_.size() == kNotificationsMax;
  if (!overflowed_) {
    kept_.push_back(std::move(notification));
    return;
  }
  kept_.back() = {"NotificationsOmitted", "Further notifications were omitted",
                  absl::StrCat("further notifications were omitted, because of limit "
                               "query.notifications_max (",
                               kNotificationsMax, ")")};
}

void Notifications::AppendTo(absl::string_view text, v1::QueryRows* rows) const {
  for (const cypher::Notification& notification : kept_) {
    v1::Notification* const out = rows->add_notifications();
    out->set_code(notification.code);
    out->set_title(notification.title);
    out->set_description(notification.description);
    if (notification.offset > text.size()) continue;
    const cypher::TextPosition position = cypher::PositionAt(text, notification.offset);
    out->set_line(position.line);
    out->set_column(position.column);
    out->set_offset(position.offset);
  }
}

}  // namespace graphdb::cluster::statement
