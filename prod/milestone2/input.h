// Input: a buffered stream of bytes with look-ahead, and the streams that read a file,
// a gzip file and UTF-16 text.
//
// Invariants:
//   1. A read error looks like the end of the stream and stays in status(), so a parser
//      that takes a std::istream needs no error path of its own.
//   2. Memory use is one buffer, whatever the size of the stream.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <memory>
#include <streambuf>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace graphdb::milestone2 {

class Input : public std::streambuf {
 public:
  static constexpr size_t kBufferBytes = 64 << 10;
  // Returns the next bytes, about kBufferBytes at most; none only at the end.
  using Source = absl::AnyInvocable<absl::StatusOr<std::string>()>;

  explicit Input(Source source) : source_(std::move(source)) {}

  // Both return fewer bytes only at the end. The view lasts until the next call.
  absl::string_view Peek(size_t bytes);
  std::string Take(size_t bytes);
  // Reads to the end and returns the number of bytes that were left.
  uint64_t Drain();

  const absl::Status& status() const { return status_; }

 private:
  int_type underflow() override;

  Source source_;
  std::string buffer_;
  absl::Status status_;
  bool ended_ = false;
};

enum class Gzip { kNever, kDetect };

// kNotFound or kFailedPrecondition if the file cannot be opened. Messages omit the path.
// A terminal shows the progress of reading until the stream is destroyed.
absl::StatusOr<std::unique_ptr<Input>> OpenFile(const std::string& path, Gzip gzip);

// Returns the text as UTF-8 without a byte order mark. UTF-16 is recognized by its mark.
std::unique_ptr<Input> AsUtf8(std::unique_ptr<Input> text);

}  // namespace graphdb::milestone2
