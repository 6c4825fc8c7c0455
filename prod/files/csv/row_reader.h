// RowReader: the rows of one CSV file with their line numbers. libcsv does the parsing.
//
// Quoting is that of RFC 4180, except that a quotation mark within an unquoted value is text. Empty
// lines are skipped. Errors name the file and the line.
//
// A row that has \" and breaks these rules is read again with escapes: within a quoted value, \" is
// a quotation mark and \\ is a backslash. This applies to all later rows, and to the earlier ones
// too if the row lies in the head of the file.
//
// Not synchronised.
#pragma once

#include <csv.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "prod/files/csv/layout.h"
#include "prod/files/text_input.h"

namespace graphdb::prod::csv {

inline constexpr size_t kRowBytesMax = size_t{4} << 20;  // import.row_bytes_max

class Row {
 public:
  uint64_t line() const { return line_; }  // on which the row begins
  // The same, except that line breaks within quoted values do not count.
  uint64_t number() const { return number_; }
  size_t size() const { return ends_.size(); }
  absl::string_view operator[](size_t i) const {
    const size_t begin = i == 0 ? 0 : ends_[i - 1] + 1;
    return {bytes_.data() + begin, ends_[i] - begin};
  }
  // False for an empty cell, and true for "".
  bool has(size_t i) const { return bytes_[ends_[i]] == kPresent; }
  // Whether no cell has more than spaces and tabs.
  bool IsBlank() const;
  // All cells, in a form that does not depend on the file's layout.
  const std::string& bytes() const { return bytes_; }

 private:
  friend class RowReader;
  // One of these follows each cell. Neither occurs in UTF-8.
  static constexpr char kPresent = '\xff';
  static constexpr char kAbsent = '\xfe';

  uint64_t line_ = 0;
  uint64_t number_ = 0;
  std::string bytes_;
  std::vector<size_t> ends_;
};

class RowReader {
 public:
  // `input` outlives the reader.
  explicit RowReader(TextInput* input);
  ~RowReader();
  RowReader(const RowReader&) = delete;
  RowReader& operator=(const RowReader&) = delete;

  // Call this first. Returns the beginning of the file, from which the caller chooses a layout.
  absl::StatusOr<absl::string_view> ReadHead();
  // Call this second.
  void Start(const Layout& layout);
  // Returns the next row, which stays valid until the next call, or null at the end.
  absl::StatusOr<const Row*> Next();

 private:
  static void OnCell(void* bytes, size_t size, void* reader);
  static void OnRowEnd(int terminator, void* reader);

  void Configure(const Layout& layout);
  bool HeadNeedsEscapes(const Layout& layout) const;
  absl::StatusOr<const Row*> ReadRow();
  // Returns to the beginning of the current row.
  void RestartWithEscapes();
  // Takes the pending bytes up to the end of a line, and counts that line.
  absl::string_view TakeLine(size_t bytes_max);
  absl::Status Parse(absl::string_view text);
  absl::Status ParseEscaped(absl::string_view text);
  absl::StatusOr<const Row*> Finish();
  absl::Status Error(absl::string_view problem) const;

  TextInput* const input_;
  csv_parser parser_{};
  std::string head_;
  absl::string_view pending_;
  uint64_t line_ = 1;
  uint64_t quoted_breaks_ = 0;
  bool after_return_ = false;
  bool in_row_ = false;
  bool row_ready_ = false;
  Row row_;

  enum class Escapes : uint8_t { kIfNeeded, kOn };
  Escapes escapes_ = Escapes::kIfNeeded;
  bool after_backslash_ = false;
  bool malformed_ = false;  // the last error is one of the text, not of input_
  bool head_only_ = false;  // it reads nothing from input_
  // With kIfNeeded: the text of the current row so far, and quoted_breaks_ before it.
  std::string row_text_;
  uint64_t breaks_before_row_ = 0;
};

}  // namespace graphdb::prod::csv
