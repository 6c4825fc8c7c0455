// TextInput: reads a text file or standard input as UTF-8. It decompresses like
// InputFile, recognizes UTF-16 and UTF-32, and removes a byte order mark. If a pipe is to be read
// several times, its text is kept in a temporary file.
//
// Input that is taken to be UTF-8 is passed on unchecked, because only the caller can say where in
// its format an invalid byte is. Every error names the file.
// Calls block. Not synchronised.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/files/input_file.h"
#include "prod/files/temp_scratch_file.h"

namespace graphdb::prod {

// What to tell the user about text that is not valid UTF-8.
inline constexpr char kEncodingAdvice[] =
    "save the file as UTF-8, or name its encoding, for example with --encoding windows-1252";

class TextInput {
 public:
  enum Passes { kOnce, kSeveral };

  // The path "-" stands for standard input. `encoding` is a name that iconv knows, or empty for
  // UTF-8; a byte order mark overrides it. The file is opened by the first call of Next, and a
  // regular file is closed at its end. `written` is as for InputFile.
  TextInput(std::string path, std::string encoding, Passes passes,
            const PieceChecksums* written = nullptr);
  ~TextInput();

  // Returns the next bytes, which stay valid until the next call; none at the end.
  absl::StatusOr<absl::string_view> Next();
  // Starts again at the first byte. It needs kSeveral.
  void Rewind();

  // The path, or "standard input".
  const std::string& name() const { return name_; }
  // The part of the file that has been read, from 0 to 1, if its size is known.
  std::optional<double> fraction() const;

 private:
  class Converter;

  absl::Status Open();
  absl::StatusOr<absl::string_view> Decode();
  // Chooses the encoding from the first bytes, which it leaves in `buffer_` without their mark.
  absl::Status Start();

  const std::string path_;
  const std::string name_;
  const std::string encoding_;
  const Passes passes_;
  const PieceChecksums* const written_;
  std::unique_ptr<InputFile> file_;
  std::unique_ptr<Converter> converter_;  // null for UTF-8
  bool started_ = false;
  bool ended_ = false;
  std::string buffer_;
  std::optional<TempScratchFile> kept_;  // set for input that cannot be opened again
  uint64_t kept_bytes_ = 0;
  uint64_t kept_position_ = 0;
};

}  // namespace graphdb::prod
