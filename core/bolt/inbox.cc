#include "core/bolt/inbox.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/threshold.h"
#include "core/bolt/packstream.h"

namespace graphdb::bolt {
namespace {

// A message takes this much memory beyond its bytes.
constexpr size_t kMessageOverheadBytes = 256;
constexpr absl::string_view kResetMessage = "\xb0\x0f";
constexpr absl::string_view kGoodbyeMessage = "\xb0\x02";

constexpr size_t kPartialStepBytes = 1u << 20;
// The session repeats a longer write by decoding it again, instead of keeping a copy.
constexpr Threshold kCopiedBytesMax{"bolt-copied-bytes", 64u << 10};

// The connection still reads, and so sees a RESET, behind one message of any size.
size_t CostOf(const absl::StatusOr<std::string>& message) {
  return kMessageOverheadBytes +
         std::min(message.ok() ? message->size() : 0, Inbox::kReadAheadBytesMax / 2);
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

absl::Status Inbox::HoldPartialMessage(size_t bytes) {
  if (bytes <= std::max(kSmallMessageBytesMax, partial_memory_.bytes())) return absl::OkStatus();
  return partial_memory_.Resize(bytes + kPartialStepBytes);
}

void Inbox::Add(absl::string_view bytes) {
  while (!bytes.empty() && !refused_) {
    absl::StatusOr<std::optional<std::string>> taken = dechunker_.Take(&bytes);
    if (taken.ok() && !taken->has_value()) {
      if (!dechunker_.discards()) {
        const absl::Status held = HoldPartialMessage(dechunker_.message_bytes());
        if (!held.ok()) dechunker_.Discard(held);
      }
      if (dechunker_.discards()) partial_memory_.Release();
      return;
    }
    const absl::Status status = taken.ok() ? HoldPartialMessage((*taken)->size()) : taken.status();
    if (!status.ok()) partial_memory_.Release();
    RawMessage& message = messages_.emplace_back();
    message.bytes = status.ok() ? absl::StatusOr<std::string>(std::move(**taken)) : status;
    message.memory = std::exchange(partial_memory_, MemoryHold(pool_));
    bytes_ += CostOf(message.bytes);
    if (Equals(message.bytes, kResetMessage)) ++resets_;
    if (Equals(message.bytes, kGoodbyeMessage)) saw_goodbye_ = true;
  }
}

Inbox::RawMessage Inbox::Pop() {
  RawMessage message = std::move(messages_.front());
  messages_.pop_front();
  bytes_ -= CostOf(message.bytes);
  if (Equals(message.bytes, kResetMessage)) --resets_;
  return message;
}

bool Inbox::ExceedsLoginLimit() const {
  if (messages_.empty()) return dechunker_.message_bytes() > kLoginBytesMax;
  return !messages_.front().bytes.ok() || messages_.front().bytes->size() > kLoginBytesMax;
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
    auto [message, memory] = Pop();
    // The session ignores what comes before a RESET, so that need not be decoded.
    if (!has_room && !Equals(message, kResetMessage) && !Equals(message, kGoodbyeMessage)) {
      message = absl::CancelledError("interrupted by RESET");
    }
    const size_t values_max = session.logged_in ? kValuesMax : kLoginValuesMax;
    taken.push_back({message.ok() ? DecodeRequest(*message, values_max, &memory) : message.status(),
                     CostOf(message)});
    if (taken.back().message.ok()) {
      if (message->size() > kCopiedBytesMax()) taken.back().encoded = *std::move(message);
      taken.back().memory = std::move(memory);
    }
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
