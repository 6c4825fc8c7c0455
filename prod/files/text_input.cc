#include "prod/files/text_input.h"

#include <iconv.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"

namespace graphdb::prod {
namespace {

using std::string_view_literals::operator""sv;

constexpr uint64_t kKeptPieceBytes = 256u << 10;
constexpr size_t kSignatureBytes = 8;

struct Mark {
  std::string_view bytes;
  const char* encoding;
};
// The mark of UTF-32LE begins with that of UTF-16LE.
constexpr Mark kMarks[] = {{"\xef\xbb\xbf"sv, ""},
                           {"\xff\xfe\0\0"sv, "UTF-32LE"},
                           {"\0\0\xfe\xff"sv, "UTF-32BE"},
                           {"\xff\xfe"sv, "UTF-16LE"},
                           {"\xfe\xff"sv, "UTF-16BE"}};

// Text that begins with two ASCII characters shows its byte order even without a mark.
const char* UnmarkedEncoding(const std::string& head) {
  if (head.size() < 4) return "";
  if (head[0] != 0 && head[1] == 0 && head[2] == 0 && head[3] == 0) return "UTF-32LE";
  if (head[0] == 0 && head[1] == 0 && head[2] == 0 && head[3] != 0) return "UTF-32BE";
  if (head[0] != 0 && head[1] == 0 && head[2] != 0 && head[3] == 0) return "UTF-16LE";
  if (head[0] == 0 && head[1] != 0 && head[2] == 0 && head[3] != 0) return "UTF-16BE";
  return "";
}

bool IsOfficeFile(const std::string& head) {
  return absl::StartsWith(head, "PK\x03\x04") || absl::StartsWith(head, "\xd0\xcf\x11\xe0");
}

}  // namespace

class TextInput::Converter {
 public:
  explicit Converter(std::string encoding)
      : encoding_(std::move(encoding)), handle_(iconv_open("UTF-8", encoding_.c_str())) {}
  ~Converter() {
    if (known()) iconv_close(handle_);
  }
  Converter(const Converter&) = delete;
  Converter& operator=(const Converter&) = delete;

  bool known() const { return reinterpret_cast<intptr_t>(handle_) != -1; }

  // The result is empty if `bytes` ends within its first character. No bytes mark the end.
  absl::StatusOr<absl::string_view> Convert(absl::string_view bytes) {
    constexpr size_t kGrowthMax = 12;  // one byte of TSCII can stand for four characters
    rest_.append(bytes.data(), bytes.size());
    text_.resize(std::max(text_.size(), rest_.size() * kGrowthMax));
    char* in = rest_.data();
    char* out = text_.data();
    size_t in_left = rest_.size();
    size_t out_left = text_.size();
    const bool stopped = iconv(handle_, &in, &in_left, &out, &out_left) == static_cast<size_t>(-1);
    const bool invalid = stopped && (errno != EINVAL || bytes.empty());
    const absl::string_view text(text_.data(), text_.size() - out_left);
    line_ += static_cast<uint64_t>(std::count(text.begin(), text.end(), '\n'));
    if (invalid) {
      return absl::DataLossError(
          absl::StrCat("line ", line_, ": the text is not valid ", encoding_));
    }
    rest_.erase(0, rest_.size() - in_left);
    return text;
  }

 private:
  const std::string encoding_;
  iconv_t handle_;
  std::string rest_;  // the first bytes of a character
  std::string text_;
  uint64_t line_ = 1;
};

TextInput::TextInput(std::string path, std::string encoding, Passes passes,
                     const PieceChecksums* written)
    : path_(std::move(path)),
      name_(path_ == "-" ? "standard input" : path_),
      encoding_(std::move(encoding)),
      passes_(passes),
      written_(written) {}

TextInput::~TextInput() = default;

absl::Status TextInput::Open() {
  GRAPHDB_ASSIGN_OR_RETURN(file_, InputFile::Open(path_, written_));
  if (passes_ == kSeveral && (path_ == "-" || !file_->rewindable())) kept_.emplace();
  started_ = false;
  return absl::OkStatus();
}

absl::Status TextInput::Start() {
  started_ = true;
  buffer_.clear();
  while (buffer_.size() < kSignatureBytes) {
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, file_->Next());
    if (bytes.empty()) break;
    buffer_.append(bytes.data(), bytes.size());
  }
  if (IsOfficeFile(buffer_)) {
    return absl::DataLossError(
        "this is a workbook, a document or a ZIP archive; save its content as a text file");
  }
  std::string encoding = encoding_.empty() ? UnmarkedEncoding(buffer_) : encoding_;
  for (const Mark& mark : kMarks) {
    if (!buffer_.starts_with(mark.bytes)) continue;
    encoding = mark.encoding;
    buffer_.erase(0, mark.bytes.size());
    break;
  }
  converter_ = encoding.empty() ? nullptr : std::make_unique<Converter>(encoding);
  if (converter_ == nullptr || converter_->known()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("unknown encoding '", encoding, "'; `iconv --list` prints the known ones"));
}

absl::StatusOr<absl::string_view> TextInput::Decode() {
  absl::string_view bytes;
  if (!started_) {
    GRAPHDB_RETURN_IF_ERROR(Start());
    bytes = buffer_;
  }
  for (;; bytes = {}) {  // each round consumes input
    if (bytes.empty()) {
      GRAPHDB_ASSIGN_OR_RETURN(bytes, file_->Next());
    }
    if (converter_ == nullptr) return bytes;
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view text, converter_->Convert(bytes));
    if (!text.empty() || bytes.empty()) return text;
  }
}

absl::StatusOr<absl::string_view> TextInput::Next() {
  if (kept_position_ < kept_bytes_) {
    GRAPHDB_ASSIGN_OR_RETURN(
        buffer_,
        kept_->Read(kept_position_, std::min(kKeptPieceBytes, kept_bytes_ - kept_position_)));
    kept_position_ += buffer_.size();
    return absl::string_view(buffer_);
  }
  if (ended_) return absl::string_view();
  if (file_ == nullptr) GRAPHDB_RETURN_IF_ERROR(Open());
  absl::StatusOr<absl::string_view> text = Decode();
  if (!text.ok()) {
    return absl::Status(text.status().code(), absl::StrCat(name_, ": ", text.status().message()));
  }
  if (text->empty()) {
    ended_ = true;
    file_.reset();
    converter_.reset();
    std::string().swap(buffer_);
  } else if (kept_.has_value()) {
    GRAPHDB_RETURN_IF_ERROR(kept_->Append(*text).status());
    kept_position_ = kept_bytes_ += text->size();
  }
  return text;
}

void TextInput::Rewind() {
  kept_position_ = 0;
  if (kept_.has_value()) return;
  file_.reset();
  ended_ = false;
}

std::optional<double> TextInput::fraction() const {
  if (file_ == nullptr || file_->size().value_or(0) == 0) return std::nullopt;
  return static_cast<double>(file_->position()) / static_cast<double>(*file_->size());
}

}  // namespace graphdb::prod
