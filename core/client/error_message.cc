#include "core/client/error_message.h"

#include "absl/strings/str_cat.h"
#include "core/base/escape.h"
#include "core/base/utf8.h"

namespace graphdb::client {
namespace {

// Room for the note that replaces the middle of a long message.
constexpr size_t kOmissionBytesMax = 50;

bool IsContinuation(char c) { return (static_cast<unsigned char>(c) & 0xc0) == 0x80; }

}  // namespace

std::string FitErrorMessage(absl::string_view message) {
  std::string text =
      FirstInvalidUtf8(message).has_value() ? EscapeControl(message) : std::string(message);
  if (text.size() <= kErrorMessageBytesMax) return text;
  size_t head = (kErrorMessageBytesMax - kOmissionBytesMax) / 2;
  size_t tail = text.size() - head;
  while (IsContinuation(text[head])) --head;
  while (IsContinuation(text[tail])) ++tail;
  return absl::StrCat(text.substr(0, head), "[... ", tail - head, " bytes omitted ...]",
                      text.substr(tail));
}

}  // namespace graphdb::client
