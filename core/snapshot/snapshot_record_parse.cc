#include <algorithm>
#include <charconv>
#include <cstring>
#include <limits>

#include "absl/strings/escaping.h"
#include "core/base/coding.h"
#include "core/graph/codec.h"
#include "core/snapshot/snapshot_lines.h"
#include "core/snapshot/snapshot_record_text.h"

namespace graphdb::snapshot {
namespace {

using Kind = graph::Value::Kind;

constexpr uint64_t kExactInDouble = uint64_t{1} << 53;
// Any number of this many digits fits into 64 bits.
constexpr ptrdiff_t kSafeDigits = 19;

// Reads one canonical record line and appends its stored bytes. A method returns false at the first
// byte that the canonical form would not have there, and for rare forms such as escapes in names.
class RecordParser {
 public:
  RecordParser(absl::string_view line, std::string* out)
      : at_(line.data()), end_(line.data() + line.size()), out_(out) {}

  bool Line(RecordShape* shape) {
    ElementKey key;
    key.is_node = !Take(R"({"r":"e","id":)");
    if (key.is_node && !Take(R"({"r":"n","id":)")) return false;
    uint64_t epoch = 0;
    uint64_t timestamp = 0;
    if (!Positive(&key.id) || !Take(R"(,"v":[)") || !Unsigned(&epoch) || !Take(",")) return false;
    if (!Positive(&timestamp) || !Take(",0]") || (!key.is_node && !Ends(&key))) return false;
    const size_t key_at = out_->size();
    AppendElementKey(out_, key);
    const size_t record_at = out_->size();
    out_->push_back(static_cast<char>(graph::kRecordVersion));
    if (key.is_node && !(Take(R"(,"l":[)") && Names(']', /*with_values=*/false))) return false;
    if (!Take(R"(,"p":{)") || !Names('}', /*with_values=*/true)) return false;
    *shape = {Timestamp(timestamp), record_at - key_at, out_->size() - record_at};
    return Take("}") && at_ == end_;
  }

 private:
  template <size_t kSize>
  bool Take(const char (&literal)[kSize]) {
    if (static_cast<size_t>(end_ - at_) < kSize - 1) return false;
    if (std::memcmp(at_, literal, kSize - 1) != 0) return false;
    at_ += kSize - 1;
    return true;
  }
  bool Take(char c) {
    if (Peek() != c) return false;
    ++at_;
    return true;
  }
  char Peek() const { return at_ < end_ ? *at_ : '\0'; }
  absl::string_view Since(const char* begin) const {
    return {begin, static_cast<size_t>(at_ - begin)};
  }

  bool Digits(uint64_t* number) {
    const char* const begin = at_;
    const char* at = begin;
    uint64_t value = 0;
    for (; at < end_ && *at >= '0' && *at <= '9'; ++at) {
      value = value * 10 + static_cast<uint64_t>(*at - '0');
    }
    at_ = at;
    *number = value;
    if (at == begin || (*begin == '0' && at - begin > 1)) return false;
    return at - begin <= kSafeDigits || std::from_chars(begin, at, *number).ec == std::errc();
  }

  bool Unsigned(uint64_t* value) {
    if (Take(R"({"$i":")")) return Digits(value) && *value > kExactInDouble && Take(R"("})");
    return Digits(value) && *value <= kExactInDouble;
  }
  bool Positive(uint64_t* value) { return Unsigned(value) && *value != 0; }

  // A string without escapes.
  bool PlainText(absl::string_view* text) {
    if (!Take('"')) return false;
    const char* const begin = at_;
    const char* at = begin;
    uint8_t bits = 0;
    for (; at < end_ && *at != '"' && *at != '\\' && static_cast<uint8_t>(*at) >= 0x20; ++at) {
      bits |= static_cast<uint8_t>(*at);
    }
    at_ = at;
    *text = Since(begin);
    return Take('"') && (bits < 0x80 || graph::IsValidUtf8(*text));
  }

  bool Name(absl::string_view* name) {
    return PlainText(name) && !name->empty() && name->size() <= graph::kNameBytesMax;
  }

  bool Ends(ElementKey* key) {
    return Take(R"(,"y":)") && Name(&key->type) && Take(R"(,"s":)") && Positive(&key->start) &&
           Take(R"(,"d":)") && Positive(&key->end);
  }

  // Reads items that are separated by commas, and writes their count in front of them.
  template <typename Item>
  bool Items(char close, const Item& item) {
    const size_t count_at = out_->size();
    out_->push_back('\0');
    uint64_t count = 0;
    for (; !Take(close); ++count) {
      if ((count > 0 && !Take(',')) || !item()) return false;
    }
    if (count < 0x80) {
      (*out_)[count_at] = static_cast<char>(count);
    } else {
      std::string varint;
      PutVarint64(&varint, count);
      out_->replace(count_at, 1, varint);
    }
    return true;
  }

  // Labels, or property keys with their values.
  bool Names(char close, bool with_values) {
    absl::string_view last;
    return Items(close, [&] {
      absl::string_view name;
      if (!Name(&name) || name <= last) return false;
      last = name;
      PutBytes(out_, name);
      return !with_values || (Take(':') && Value());
    });
  }

  void PutKind(Kind kind) { out_->push_back(static_cast<char>(kind)); }

  bool Value() {
    if (!Take('[')) return Scalar();
    PutKind(Kind::kList);
    return Items(']', [this] { return Scalar(); });
  }

  bool Scalar() {
    const char* const begin = at_;
    if (Peek() == '"') return String();
    if (Take(R"({"$i":")")) return Integer(/*wrapped=*/true) && Take(R"("})");
    if (Take(R"({"$b":)")) return Bytes(begin);
    if (Take(R"({"$)")) return TemporalOrPoint(begin);
    if (Take("true") || Take("false")) return Printed(begin, graph::Value::Boolean(*begin == 't'));
    if (Integer(/*wrapped=*/false)) return true;
    double value = 0;
    const auto [end, error] = std::from_chars(begin, end_, value);
    at_ = end;
    return error == std::errc() && Printed(begin, graph::Value::Float(value));
  }

  bool Integer(bool wrapped) {
    const bool negative = Take('-');
    uint64_t magnitude = 0;
    if (!Digits(&magnitude) || Peek() == '.' || Peek() == 'e') return false;
    constexpr uint64_t kLargest = std::numeric_limits<int64_t>::max();
    if (wrapped != (magnitude > kExactInDouble) || (negative && magnitude == 0)) return false;
    if (magnitude > kLargest + (negative ? 1 : 0)) return false;
    PutKind(Kind::kInteger);
    PutFixed64(out_, negative ? 0 - magnitude : magnitude);
    return true;
  }

  bool String() {
    const char* const begin = at_;
    if (absl::string_view text; PlainText(&text)) {
      PutKind(Kind::kString);
      PutBytes(out_, text);
      return true;
    }
    at_ = begin + 1;
    std::string text;
    while (!Take('"')) {
      if (at_ == end_) return false;
      text.push_back(Take('\\') ? Escaped() : *at_++);
    }
    return graph::IsValidUtf8(text) && Printed(begin, graph::Value::String(std::move(text)));
  }

  // A wrong escape gives an arbitrary character, which Printed then refuses.
  char Escaped() {
    uint8_t code = 0;
    if (Take("u00") && end_ - at_ >= 2) {
      at_ = std::from_chars(at_, at_ + 2, code, 16).ptr;
      return static_cast<char>(code);
    }
    if (at_ == end_) return '\0';
    const char c = *at_++;
    const size_t index = absl::string_view("bfnrt").find(c);
    return index == absl::string_view::npos ? c : "\b\f\n\r\t"[index];
  }

  bool Bytes(const char* begin) {
    absl::string_view base64;
    std::string bytes;
    return PlainText(&base64) && Take('}') && absl::Base64Unescape(base64, &bytes) &&
           Printed(begin, graph::Value::OfBytes(std::move(bytes)));
  }

  bool TemporalOrPoint(const char* begin) {
    const char* const name = at_;
    at_ = std::find(at_, end_, '"');
    const absl::string_view kind = Since(name);
    absl::string_view text;
    if (!Take(R"(":)") || !PlainText(&text) || !Take('}')) return false;
    const std::optional<graph::Value> value = ParseTemporalOrPoint(kind, text);
    return value.has_value() && Printed(begin, *value);
  }

  // Appends `value` if the text since `begin` is its canonical form.
  bool Printed(const char* begin, const graph::Value& value) {
    canonical_.clear();
    AppendValueText(&canonical_, value);
    graph::EncodeValue(out_, value);
    return canonical_ == Since(begin);
  }

  const char* at_;
  const char* const end_;
  std::string* const out_;
  std::string canonical_;
};

}  // namespace

bool ParseRecordLine(absl::string_view line, std::string* out, RecordShape* shape) {
  const size_t size = out->size();
  if (RecordParser(line, out).Line(shape)) return true;
  out->resize(size);
  return false;
}

}  // namespace graphdb::snapshot
