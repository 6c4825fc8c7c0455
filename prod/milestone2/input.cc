#include "prod/milestone2/input.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "prod/files/text_input.h"
#include "prod/terminal/progress.h"

namespace graphdb::milestone2 {
namespace {

// Returns a path that does not stand for standard input.
absl::StatusOr<std::string> CheckReadable(const std::string& path) {
  if (access(path.c_str(), R_OK) == 0) return path == "-" ? "./-" : path;
  const absl::StatusCode code =
      errno == ENOENT ? absl::StatusCode::kNotFound : absl::StatusCode::kFailedPrecondition;
  return absl::Status(code, absl::StrCat("cannot open the file: ", std::strerror(errno)));
}

absl::Status WithoutPath(const absl::Status& status, const std::string& path) {
  return {status.code(), absl::StripPrefix(status.message(), path + ": ")};
}

template <typename File>
std::unique_ptr<Input> InputOf(std::unique_ptr<File> opened) {
  auto progress = std::make_unique<terminal::Progress>("Reading", "bytes");
  return std::make_unique<Input>([file = std::move(opened), line = std::move(progress),
                                  read = uint64_t{0}]() mutable -> absl::StatusOr<std::string> {
    const absl::StatusOr<absl::string_view> bytes = file->Next();
    if (!bytes.ok()) return WithoutPath(bytes.status(), file->name());
    read += bytes->size();
    if (const std::optional<double> done = file->fraction()) line->Update(read, *done);
    return std::string(*bytes);
  });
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
  GRAPHDB_ASSIGN_OR_RETURN(const std::string name, CheckReadable(path));
  absl::StatusOr<std::unique_ptr<prod::InputFile>> file = prod::InputFile::Open(name);
  if (!file.ok()) return WithoutPath(file.status(), name);
  if (gzip == Gzip::kNever) (*file)->KeepCompressed();
  return InputOf(*std::move(file));
}

absl::StatusOr<std::unique_ptr<Input>> OpenText(const std::string& path) {
  GRAPHDB_ASSIGN_OR_RETURN(std::string name, CheckReadable(path));
  return InputOf(std::make_unique<prod::TextInput>(std::move(name), "", prod::TextInput::kOnce));
}

}  // namespace graphdb::milestone2
