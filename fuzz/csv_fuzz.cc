// Any bytes as a CSV file, and as the cells of a table.
//
//   1. A table that is written as CSV comes back from LOAD CSV unchanged, with its row numbers.
//   2. Unless it makes a remark, LOAD CSV reads the same rows with and without a header.
//   3. The import converts exactly the rows that its check has accepted.
//   4. Every error names the file.
#include <sys/mman.h>
#include <unistd.h>

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/utf8.h"
#include "prod/cli/csv_import/file_set.h"
#include "prod/server/load_csv_file.h"
#include "prod/terminal/progress.h"

namespace graphdb {
namespace {

namespace csv = cli::csv;
using Rows = std::vector<env::CsvFile::Row>;

class MemoryFile {
 public:
  explicit MemoryFile(absl::string_view bytes) : descriptor_(memfd_create("csv", 0)) {
    GRAPHDB_CHECK(descriptor_ >= 0);
    const ssize_t written = write(descriptor_, bytes.data(), bytes.size());
    GRAPHDB_CHECK(written == static_cast<ssize_t>(bytes.size()));
  }
  ~MemoryFile() { close(descriptor_); }
  MemoryFile(const MemoryFile&) = delete;
  MemoryFile& operator=(const MemoryFile&) = delete;

  std::string path() const { return absl::StrCat("/proc/self/fd/", descriptor_); }

 private:
  const int descriptor_;
};

struct Loaded {
  Rows rows;
  uint64_t last_number = 0;
  bool remarked = false;
  absl::Status status;
};

Loaded Load(const MemoryFile& source, env::CsvFiles::Format format) {
  Loaded loaded;
  const auto file = prod::OpenLoadCsvFile(source.path(), "f.csv", format);
  loaded.status = file.status();
  loaded.remarked = file.ok() && !(*file)->remarks().empty();
  for (env::CsvFile::Row row; loaded.status.ok();) {
    const absl::StatusOr<bool> more = (*file)->Next(&row);
    loaded.status = more.status();
    if (!more.value_or(false)) break;
    const env::CsvFile::Position position = (*file)->position();
    GRAPHDB_CHECK(position.row > loaded.last_number && position.row <= position.line);
    GRAPHDB_CHECK(!row.empty());
    for (const auto& cell : row) GRAPHDB_CHECK(!FirstInvalidUtf8(cell.value_or("")).has_value());
    loaded.last_number = position.row;
    loaded.rows.push_back(row);
  }
  GRAPHDB_CHECK(loaded.status.ok() || absl::StartsWith(loaded.status.message(), "f.csv: "))
      << loaded.status;
  return loaded;
}

// A slash ends a row, and a comma ends a cell. Other bytes stand for the characters that need care.
Rows TableOf(absl::string_view bytes) {
  Rows rows;
  for (const absl::string_view line : absl::StrSplit(bytes, '/', absl::SkipEmpty())) {
    env::CsvFile::Row& row = rows.emplace_back();
    for (const absl::string_view text : absl::StrSplit(line, ',')) {
      std::string cell = absl::StrReplaceAll(text, {{"\x01", ","}, {"\x02", ""}});
      while (const auto bad = FirstInvalidUtf8(cell)) cell.replace(*bad, 1, "\xc3\xa9");
      row.push_back(text.empty() ? std::nullopt : std::optional(cell));
    }
  }
  return rows;
}

std::string CellText(const std::string& cell, char delimiter, bool always_quote) {
  const bool plain = !always_quote && !cell.empty() && cell != "\x1a" &&
                     cell.find_first_of(std::string{delimiter, '"', '\r', '\n'}) == cell.npos;
  return plain ? cell : absl::StrCat("\"", absl::StrReplaceAll(cell, {{"\"", "\"\""}}), "\"");
}

void CheckRoundTrip(absl::string_view bytes) {
  constexpr const char* kLineEnds[] = {"\n", "\r\n", "\r"};
  const size_t style = bytes.size();
  const char delimiter = ",;\t|"[style % 4];
  const Rows rows = TableOf(bytes);
  std::string text;
  for (size_t r = 0; r < rows.size(); ++r) {
    for (size_t i = 0; i < rows[r].size(); ++i) {
      if (i > 0) text += delimiter;
      if (rows[r][i].has_value()) text += CellText(*rows[r][i], delimiter, style % 5 == 0);
    }
    if (r + 1 < rows.size() || style % 7 != 0) text += kLineEnds[style % 3];
  }
  // The mark keeps the first cell from being taken for the signature of another format.
  const Loaded loaded = Load(MemoryFile("\xef\xbb\xbf" + text), {.delimiter = delimiter});
  GRAPHDB_CHECK(loaded.status.ok()) << loaded.status;
  if (loaded.remarked) {
    GRAPHDB_CHECK(absl::StartsWithIgnoreCase(rows[0][0].value_or(""), "sep="));
    return;
  }
  GRAPHDB_CHECK(loaded.rows == rows);
  GRAPHDB_CHECK_EQ(loaded.last_number, rows.size());
}

void CheckNoSilentGuess(const MemoryFile& file) {
  const Loaded guessed = Load(file, {.delimiter = std::nullopt, .has_header = true});
  const Loaded plain = Load(file, {.delimiter = ','});
  if (guessed.remarked) return;
  GRAPHDB_CHECK(guessed.rows == plain.rows && guessed.status == plain.status);
}

void CheckImport(const std::vector<csv::Source>& sources) {
  csv::FileSet files(sources, {});
  terminal::Progress progress("", "", nullptr, {});
  const absl::StatusOr<csv::Summary> summary = files.Check(&progress);
  if (!summary.ok()) {
    GRAPHDB_CHECK(absl::StartsWith(summary.status().message(), "/proc/self/fd/"))
        << summary.status();
    return;
  }
  uint64_t nodes = 0;
  uint64_t relationships = 0;
  const auto count = [&](const csv::Batch& batch) {
    for (const v1::ElementOp& op : batch.request.ops()) {
      if (op.has_create_node()) {
        ++nodes;
        GRAPHDB_CHECK(relationships == 0 && op.create_node().id() == nodes);
        continue;
      }
      ++relationships;
      const v1::CreateEdge& edge = op.create_edge();
      GRAPHDB_CHECK(!edge.type().empty() && edge.start().id() <= nodes && edge.end().id() <= nodes);
    }
    return absl::OkStatus();
  };
  const auto all = [](uint64_t) { return true; };
  const absl::Status status = files.Convert(1, all, count);
  GRAPHDB_CHECK(status.ok()) << status;
  GRAPHDB_CHECK(nodes == summary->nodes && relationships == summary->relationships);
}

void CheckFile(absl::string_view bytes) {
  // A few compressed bytes can stand for more rows than a run has time for.
  if (absl::StrContains(bytes, "\x1f\x8b") || absl::StrContains(bytes, "\xb5\x2f\xfd")) return;
  // A form feed separates the nodes from the relationships.
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(bytes, absl::MaxSplits('\f', 1));
  const MemoryFile nodes(parts.first);
  const MemoryFile relationships(parts.second);
  CheckNoSilentGuess(nodes);
  std::vector<csv::Source> sources = {{csv::Kind::kNodes, {}, {nodes.path()}}};
  if (!parts.second.empty()) {
    sources.push_back({csv::Kind::kRelationships, {"R"}, {relationships.path()}});
  }
  CheckImport(sources);
}

}  // namespace
}  // namespace graphdb

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  graphdb::CheckRoundTrip(bytes);
  graphdb::CheckFile(bytes);
  return 0;
}
