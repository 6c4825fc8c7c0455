#include "prod/milestone2/input.h"

#include <iconv.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <utility>

#include "absl/strings/str_cat.h"
#include "prod/terminal/progress.h"

namespace graphdb::milestone2 {
namespace {

absl::Status CannotOpen() {
  const absl::StatusCode code =
      errno == ENOENT ? absl::StatusCode::kNotFound : absl::StatusCode::kFailedPrecondition;
  return absl::Status(code, absl::StrCat("cannot open the file: ", std::strerror(errno)));
}

// Returns a function that takes the offset in the file up to which it has been read.
auto ShowProgress(const std::string& path) {
  std::error_code error;
  const uintmax_t size = std::max<uintmax_t>(std::filesystem::file_size(path, error), 1);
  return [size, line = std::make_shared<terminal::Progress>("Reading", "bytes")](off_t offset) {
    line->Update(static_cast<uint64_t>(offset),
                 static_cast<double>(offset) / static_cast<double>(size));
  };
}

absl::StatusOr<std::unique_ptr<Input>> OpenGzip(const std::string& path) {
  gzFile opened = gzopen(path.c_str(), "rbe");
  if (opened == nullptr) return CannotOpen();
  const std::shared_ptr<gzFile_s> file(opened, gzclose);
  const auto progress = ShowProgress(path);
  return std::make_unique<Input>([file, progress]() -> absl::StatusOr<std::string> {
    std::string bytes(Input::kBufferBytes, '\0');
    const int count = gzread(file.get(), bytes.data(), Input::kBufferBytes);
    int error = Z_OK;
    gzerror(file.get(), &error);
    if (count < 0 || (count == 0 && error != Z_OK)) {
      return absl::DataLossError("the gzip stream is damaged or truncated");
    }
    progress(gzoffset(file.get()));
    bytes.resize(static_cast<size_t>(count));
    return bytes;
  });
}

absl::StatusOr<std::string> NextUtf8(Input& text, iconv_t converter) {
  std::string units(text.Peek(Input::kBufferBytes / 2));
  if (!text.status().ok()) return text.status();
  std::string utf8(2 * units.size(), '\0');
  char* in = units.data();
  char* out = utf8.data();
  size_t in_left = units.size();
  size_t out_left = utf8.size();
  // It stops before a character that is invalid or cut off; the next call starts there.
  iconv(converter, &in, &in_left, &out, &out_left);
  if (in_left != 0 && in_left == units.size()) {
    return absl::DataLossError("the file starts as UTF-16 text but is not valid UTF-16");
  }
  text.Take(units.size() - in_left);
  utf8.resize(utf8.size() - out_left);
  return utf8;
}

}  // namespace

absl::string_view Input::Peek(size_t bytes) {
  const auto available = [this] { return static_cast<size_t>(egptr() - gptr()); };
  while (available() < bytes && !ended_) {
    absl::StatusOr<std::string> next = source_();
    status_ = next.status();
    ended_ = !next.ok() || next->empty();
    if (ended_) break;
    buffer_.erase(0, buffer_.size() - available());
    buffer_ += *next;
    setg(buffer_.data(), buffer_.data(), buffer_.data() + buffer_.size());
  }
  return {gptr(), std::min(bytes, available())};
}

std::string Input::Take(size_t bytes) {
  std::string taken(Peek(bytes));
  setg(eback(), gptr() + taken.size(), egptr());
  return taken;
}

uint64_t Input::Drain() {
  uint64_t bytes = 0;
  while (!Peek(1).empty()) bytes += Take(kBufferBytes).size();
  return bytes;
}

Input::int_type Input::underflow() {
  return Peek(1).empty() ? traits_type::eof() : traits_type::to_int_type(*gptr());
}

absl::StatusOr<std::unique_ptr<Input>> OpenFile(const std::string& path, Gzip gzip) {
  FILE* const opened = std::fopen(path.c_str(), "rbe");
  if (opened == nullptr) return CannotOpen();
  const std::shared_ptr<FILE> file(opened, std::fclose);
  const auto progress = ShowProgress(path);
  auto input = std::make_unique<Input>([file, progress]() -> absl::StatusOr<std::string> {
    std::string bytes(Input::kBufferBytes, '\0');
    bytes.resize(std::fread(bytes.data(), 1, bytes.size(), file.get()));
    if (std::ferror(file.get()) != 0) {
      return absl::UnavailableError(absl::StrCat("cannot read the file: ", std::strerror(errno)));
    }
    progress(ftello(file.get()));
    return bytes;
  });
  if (gzip == Gzip::kDetect && input->Peek(3) == "\x1f\x8b\x08") return OpenGzip(path);
  return input;
}

std::unique_ptr<Input> AsUtf8(std::unique_ptr<Input> text) {
  if (text->Peek(3) == "\xef\xbb\xbf") text->Take(3);
  if (text->Peek(2) != "\xff\xfe" && text->Peek(2) != "\xfe\xff") return text;
  iconv_t opened = iconv_open("UTF-8", "UTF-16");
  if (reinterpret_cast<intptr_t>(opened) == -1) {
    return std::make_unique<Input>([]() -> absl::StatusOr<std::string> {
      return absl::FailedPreconditionError("this system cannot read UTF-16; save it as UTF-8");
    });
  }
  const std::shared_ptr<void> converter(opened, iconv_close);
  return std::make_unique<Input>(
      [text = std::move(text), converter] { return NextUtf8(*text, converter.get()); });
}

}  // namespace graphdb::milestone2
