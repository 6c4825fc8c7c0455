#include "core/bolt/inbox.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/bolt/packstream.h"

namespace graphdb::bolt {
namespace {

// A message takes this much memory beyond its bytes.
constexpr size_t kMessageOverheadBytes = 256;
constexpr absl::string_view kResetMessage = "\xb0\x0f";
constexpr absl::string_view kGoodbyeMessage = "\xb0\x02";

size_t CostOf(const absl::StatusOr<std::string>& message) {
  return kMessageOverheadBytes + (message.ok() ? message->size() : 0);
}

bool Equals(const absl::StatusOr<std::string>& message, absl::string_view bytes) {
  return message.ok() && *message == bytes;
}

absl::Status TooLargeForLogin() {
  return absl::ResourceExhaustedError(
      absl::StrCat("bolt.message_bytes_max: a message before the login has more than ",
                   Inbox::kLoginBytesMax, " bytes"));
}

}  // namespace

void Inbox::Add(absl::string_view bytes) {
  while (!bytes.empty() && !refused_) {
    absl::StatusOr<std::optional<std::string>> taken = dechunker_.Take(&bytes);
    if (taken.ok() && !taken->has_value()) return;
    messages_.push_back(taken.ok() ? RawMessage(std::move(**taken)) : RawMessage(taken.status()));
    bytes_ += CostOf(messages_.back());
    if (Equals(messages_.back(), kResetMessage)) ++resets_;
    if (Equals(messages_.back(), kGoodbyeMessage)) saw_goodbye_ = true;
  }
}

Inbox::RawMessage Inbox::Pop() {
  RawMessage message = std::move(messages_.front());
  messages_.pop_front();
  bytes_ -= CostOf(message);
  if (Equals(message, kResetMessage)) --resets_;
  return message;
}

bool Inbox::ExceedsLoginLimit() const {
  if (messages_.empty()) return dechunker_.message_bytes() > kLoginBytesMax;
  return !messages_.front().ok() || messages_.front()->size() > kLoginBytesMax;
}

std::vector<Received> Inbox::Take(SessionState session) {
  std::vector<Received> taken;
  if (!session.logged_in && session.unreleased_bytes == 0 && ExceedsLoginLimit()) {
    *this = Inbox();
    refused_ = true;
    taken.push_back({TooLargeForLogin(), kMessageOverheadBytes, /*fatal=*/true});
  }
  while (!messages_.empty()) {
    const bool has_room = session.logged_in ? session.unreleased_bytes < kUnreleasedBytesMax
                                            : session.unreleased_bytes == 0;
    if (!has_room && (resets_ == 0 || !session.logged_in)) break;
    RawMessage message = Pop();
    // The session ignores what comes before a RESET, so that need not be decoded.
    if (!has_room && !Equals(message, kResetMessage) && !Equals(message, kGoodbyeMessage)) {
      message = absl::CancelledError("interrupted by RESET");
    }
    const size_t values_max = session.logged_in ? kValuesMax : kLoginValuesMax;
    taken.push_back(
        {message.ok() ? Decode(*message, values_max) : message.status(), CostOf(message)});
    session.unreleased_bytes += taken.back().bytes;
  }
  return taken;
}

bool Inbox::IsFull(SessionState session) const {
  if (session.unreleased_bytes == 0) return false;
  if (session.logged_in) return session.unreleased_bytes + bytes_ >= kReadAheadBytesMax;
  return bytes_ + dechunker_.message_bytes() > kLoginBytesMax;
}

}  // namespace graphdb::bolt
