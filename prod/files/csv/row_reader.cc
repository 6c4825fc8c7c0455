#include "prod/files/csv/row_reader.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"

namespace graphdb::prod::csv {
namespace {

constexpr size_t kHeadBytes = 64u << 10;
constexpr size_t kExcerptBytes = 40;
constexpr unsigned char kLenient = CSV_EMPTY_IS_NULL;
constexpr unsigned char kStrict = kLenient | CSV_STRICT | CSV_STRICT_FINI;
constexpr absl::string_view kEscapedQuote = "\\\"";

bool EndsLine(char c) { return c == '\n' || c == '\r'; }

// find_first_not_of would fill a table for each call.
bool HasOtherThan(absl::string_view text, absl::string_view characters) {
  return absl::c_any_of(text,
                        [characters](char c) { return !absl::c_linear_search(characters, c); });
}

}  // namespace

bool Row::IsBlank() const {
  for (size_t i = 0; i < size(); ++i) {
    if (HasOtherThan((*this)[i], " \t\x1a")) return false;
  }
  return true;
}

RowReader::RowReader(TextInput* input) : input_(input) {
  const int error = csv_init(&parser_, kStrict);
  GRAPHDB_CHECK_EQ(error, 0);
  csv_set_blk_size(&parser_, kHeadBytes);
}

RowReader::~RowReader() { csv_free(&parser_); }

absl::StatusOr<absl::string_view> RowReader::ReadHead() {
  input_->Rewind();
  while (head_.size() < kHeadBytes) {
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, input_->Next());
    if (bytes.empty()) break;
    head_.append(bytes.data(), bytes.size());
  }
  // The layout must not depend on the size of the pieces in which a pipe delivers its bytes.
  return absl::string_view(head_).substr(0, kHeadBytes);
}

void RowReader::Start(const Layout& layout) {
  Configure(layout);
  if (HeadNeedsEscapes(layout)) escapes_ = Escapes::kOn;
}

bool RowReader::HeadNeedsEscapes(const Layout& layout) const {
  if (!absl::StrContains(head_, kEscapedQuote)) return false;
  RowReader trial(input_);
  trial.head_ = head_.substr(0, kHeadBytes);
  trial.head_only_ = true;
  trial.Configure(layout);
  while (trial.escapes_ != Escapes::kOn) {  // each round consumes input
    if (trial.Next().value_or(nullptr) == nullptr) break;
  }
  return trial.escapes_ == Escapes::kOn;
}

void RowReader::Configure(const Layout& layout) {
  csv_set_delim(&parser_, static_cast<unsigned char>(layout.delimiter));
  if (layout.padded) {
    csv_set_space_func(&parser_, [](unsigned char c) { return c == ' ' ? 1 : 0; });
  } else {
    csv_set_space_func(&parser_, [](unsigned char) { return 0; });
  }
  pending_ = head_;
  for (size_t left = layout.preamble_bytes; left > 0;) left -= TakeLine(left).size();
}

void RowReader::OnCell(void* bytes, size_t size, void* reader) {
  Row& row = static_cast<RowReader*>(reader)->row_;
  if (bytes != nullptr) row.bytes_.append(static_cast<const char*>(bytes), size);
  row.ends_.push_back(row.bytes_.size());
  row.bytes_.push_back(bytes != nullptr ? Row::kPresent : Row::kAbsent);
}

void RowReader::OnRowEnd(int, void* reader) { static_cast<RowReader*>(reader)->row_ready_ = true; }

absl::string_view RowReader::TakeLine(size_t bytes_max) {
  const absl::string_view window = pending_.substr(0, bytes_max);
  const auto size =
      static_cast<size_t>(std::find_if(window.begin(), window.end(), EndsLine) - window.begin());
  const absl::string_view text = window.substr(0, size + 1);
  pending_.remove_prefix(text.size());
  if (EndsLine(text.back()) && !(after_return_ && text == "\n")) ++line_;
  after_return_ = text.back() == '\r';
  return text;
}

absl::Status RowReader::Error(absl::string_view problem) const {
  const absl::string_view value(reinterpret_cast<const char*>(parser_.entry_buf),
                                std::min(parser_.entry_pos, kExcerptBytes));
  return absl::DataLossError(absl::StrCat(input_->name(), ": line ", row_.line_, ", column ",
                                          row_.size() + 1, ": the value that begins with '", value,
                                          "' ", problem));
}

absl::Status RowReader::Parse(absl::string_view text) {
  for (;;) {  // each round consumes input
    text.remove_prefix(csv_parse(&parser_, text.data(), text.size(), OnCell, OnRowEnd, this));
    if (text.empty()) break;
    if (csv_error(&parser_) != CSV_EPARSE) return Error("does not fit into memory");
    if (parser_.quoted != 0) {
      return Error(
          "continues after its closing quotation mark; write a quotation mark within a quoted "
          "value twice");
    }
    csv_set_opts(&parser_, kLenient);
    text.remove_prefix(csv_parse(&parser_, text.data(), 1, OnCell, OnRowEnd, this));
    csv_set_opts(&parser_, kStrict);
  }
  if (row_.bytes_.size() + parser_.entry_pos <= kRowBytesMax) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      input_->name(), ": line ", row_.line_, ": the row exceeds limit import.row_bytes_max (",
      kRowBytesMax, "); check that every quoted value has its closing quotation mark"));
}

// libcsv knows no escapes. It takes a backslash as text, which the escaped character then replaces.
absl::Status RowReader::ParseEscaped(absl::string_view text) {
  while (!text.empty()) {
    if (std::exchange(after_backslash_, false) && (text[0] == '"' || text[0] == '\\')) {
      parser_.entry_buf[parser_.entry_pos - 1] = static_cast<unsigned char>(text[0]);
      text.remove_prefix(1);
      continue;
    }
    const size_t size = std::min(text.find('\\'), text.size() - 1) + 1;
    GRAPHDB_RETURN_IF_ERROR(Parse(text.substr(0, size)));
    after_backslash_ = text[size - 1] == '\\' && parser_.quoted != 0 && parser_.entry_pos > 0;
    text.remove_prefix(size);
  }
  return absl::OkStatus();
}

void RowReader::RestartWithEscapes() {
  escapes_ = Escapes::kOn;
  head_ = absl::StrCat(row_text_, pending_);
  pending_ = head_;
  row_text_.clear();
  csv_set_opts(&parser_, kLenient);
  (void)csv_fini(&parser_, nullptr, nullptr, nullptr);  // it only resets the parser
  csv_set_opts(&parser_, kStrict);
  line_ = row_.line_;
  quoted_breaks_ = breaks_before_row_;
  after_return_ = false;
  row_ready_ = true;  // so that ReadRow discards it
}

absl::StatusOr<const Row*> RowReader::Finish() {
  const bool quoted = parser_.quoted != 0;
  if (csv_fini(&parser_, OnCell, OnRowEnd, this) != 0)
    return Error("has no closing quotation mark");
  // DOS programs end a file with the character SUB.
  const bool end_mark = !quoted && row_.size() == 1 && row_[0] == "\x1a";
  return row_ready_ && !end_mark ? &row_ : nullptr;
}

absl::StatusOr<const Row*> RowReader::Next() {
  absl::StatusOr<const Row*> row = ReadRow();
  if (row.ok() || !malformed_ || !absl::StrContains(row_text_, kEscapedQuote)) return row;
  RestartWithEscapes();
  return ReadRow();
}

absl::StatusOr<const Row*> RowReader::ReadRow() {
  malformed_ = false;
  for (;;) {  // each round consumes input
    if (row_ready_) {
      row_.bytes_.clear();
      row_.ends_.clear();
      row_ready_ = in_row_ = false;
    }
    if (pending_.empty() && !head_only_) {
      GRAPHDB_ASSIGN_OR_RETURN(pending_, input_->Next());
    }
    if (pending_.empty()) {
      if (head_only_ && head_.size() >= kHeadBytes) return nullptr;  // the file may go on
      absl::StatusOr<const Row*> last = Finish();
      malformed_ = !last.ok();
      return last;
    }
    const uint64_t line = line_;
    if (!in_row_) {
      row_.line_ = line;
      row_.number_ = line - quoted_breaks_;
      breaks_before_row_ = quoted_breaks_;
      row_text_.clear();
    }
    const absl::string_view text = TakeLine(pending_.size());
    in_row_ = in_row_ || HasOtherThan(text, " \r\n");
    if (escapes_ == Escapes::kIfNeeded) row_text_.append(text.data(), text.size());
    const absl::Status parsed = escapes_ == Escapes::kOn ? ParseEscaped(text) : Parse(text);
    malformed_ = !parsed.ok();
    GRAPHDB_RETURN_IF_ERROR(parsed);
    if (row_ready_) return &row_;
    if (in_row_) quoted_breaks_ += line_ - line;
  }
}

}  // namespace graphdb::prod::csv
