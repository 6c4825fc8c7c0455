#include "prod/server/load_csv_layout.h"

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "prod/files/csv/shape.h"
#include "prod/terminal/plural.h"

namespace graphdb::prod {
namespace {

using csv::Shape;
using RemarkKind = env::CsvFile::Remark::Kind;

// The text as it looks with one separator.
struct Table {
  char delimiter = ',';
  const char* begin = nullptr;  // of its first row
  size_t rows_above = 0;
  size_t width = 0;      // of its first row
  bool regular = false;  // it has several columns, and most rows agree with the first
};

// Whether the rows above `wide` are the top of a table in which only the first column has a name.
// Like titles, they have one value. But they are as wide as the table, no blank row sets them off,
// and most rows of that table, also below `wide`, have only one value too.
bool HasOneNamedColumn(absl::Span<const Shape> rows, size_t wide) {
  const auto belongs = [&](const Shape& row) {
    return row.extent == 1 && row.cells >= rows[wide].cells;
  };
  if (wide == 0 || !absl::c_all_of(rows.first(wide), belongs)) return false;
  const absl::Span<const Shape> below = rows.subspan(wide + 1);
  const auto sparse = static_cast<size_t>(absl::c_count_if(below, belongs));
  const auto full =
      static_cast<size_t>(absl::c_count_if(below, [](const Shape& row) { return row.extent > 1; }));
  return sparse > 0 && sparse + wide - 1 > full;
}

// The header is the first row that has a value, unless it and the next ones are titles.
size_t FindHeader(absl::Span<const Shape> rows) {
  const auto first = absl::c_find_if(rows, [](const Shape& row) {
    return row.extent > 0 || (row.cells == 1 && absl::StrContains(row.text, '"'));
  });
  if (first == rows.end()) return 0;
  const auto wide = absl::c_find_if(rows, [](const Shape& row) { return row.extent > 1; });
  const auto has_value = [](const Shape& row) { return row.extent > 0; };
  const auto index = static_cast<size_t>(wide - rows.begin());
  const auto top = static_cast<size_t>(first - rows.begin());
  const bool titled =
      wide != rows.end() && absl::c_any_of(rows.subspan(index + 1), has_value) &&
      static_cast<size_t>(absl::c_count_if(rows.first(index), has_value)) <= csv::kTitleLinesMax &&
      csv::FormTable(rows.subspan(index), 2) && !HasOneNamedColumn(rows.subspan(top), index - top);
  return titled ? index : top;
}

Table TableOf(absl::string_view text, char delimiter, bool has_header) {
  const std::vector<Shape> rows = csv::ShapesOf(text, delimiter);
  if (rows.empty()) return {.delimiter = delimiter, .begin = text.data()};
  const size_t index = has_header ? FindHeader(rows) : 0;
  return {
      .delimiter = delimiter,
      .begin = rows[index].text.data(),
      .rows_above = index,
      .width = rows[index].cells,
      .regular = rows[index].cells > 1 && csv::FormTable(absl::MakeSpan(rows).subspan(index), 2)};
}

bool IsMorePlausible(const Table& a, const Table& b) {
  if (a.regular != b.regular) return a.regular;
  return a.begin != b.begin ? a.begin < b.begin : a.width > b.width;
}

// The most plausible table with a separator other than the comma, if any splits its first row.
std::optional<Table> OtherTable(absl::string_view text, bool has_header) {
  std::optional<Table> best;
  for (const char delimiter : {'\t', ';', '|'}) {
    const Table table = TableOf(text, delimiter, has_header);
    if (table.width < 2) continue;
    if (!best.has_value() || IsMorePlausible(table, *best)) best = table;
  }
  return best;
}

// As it is written in Cypher.
std::string Literal(char delimiter) {
  return absl::StrCat("'", absl::CEscape(std::string(1, delimiter)), "'");
}

Table ChooseTable(absl::string_view name, absl::string_view text, bool has_header,
                  std::vector<env::CsvFile::Remark>* remarks) {
  const Table commas = TableOf(text, ',', has_header);
  const std::optional<Table> other = OtherTable(text, has_header);
  if (!other.has_value()) return commas;
  const std::string separator = Literal(other->delimiter);
  // With decimal commas, the header of the other table looks like a title above a table of commas.
  if (has_header && other->regular && (commas.width == 1 || other->begin < commas.begin)) {
    remarks->push_back({RemarkKind::kSeparatorDetected,
                        absl::StrCat(name, ": the header has no comma, so the separator ",
                                     separator, " was used; FIELDTERMINATOR sets the separator")});
    return *other;
  }
  const bool doubtful = other->regular ? other->width > commas.width || !commas.regular
                                       : has_header && commas.width == 1;
  if (doubtful) {
    remarks->push_back({RemarkKind::kSeparatorIgnored,
                        absl::StrCat(name,
                                     ": the separator ',' was used; if the file separates its "
                                     "values with ",
                                     separator, ", add FIELDTERMINATOR ", separator)});
  }
  return commas;
}

}  // namespace

LoadCsvLayout DetectLoadCsvLayout(absl::string_view name, absl::string_view head,
                                  env::CsvFiles::Format format) {
  LoadCsvLayout result;
  absl::string_view text = head;
  const absl::string_view first_line = head.substr(0, head.find_first_of("\r\n"));
  if (const char declared = csv::DeclaredDelimiter(first_line); declared != 0) {
    text.remove_prefix(first_line.size());
    format.delimiter = format.delimiter.value_or(declared);
    result.remarks.push_back(
        {format.delimiter == declared ? RemarkKind::kSeparatorDetected : RemarkKind::kTitleSkipped,
         absl::StrCat(name, ": line 1 declares a separator and was skipped; the separator ",
                      Literal(*format.delimiter), " was used")});
  }
  const Table table = format.delimiter.has_value()
                          ? TableOf(text, *format.delimiter, format.has_header)
                          : ChooseTable(name, text, format.has_header, &result.remarks);
  if (table.rows_above > 0) {
    result.remarks.push_back(
        {RemarkKind::kTitleSkipped,
         absl::StrCat(name, ": skipped ", terminal::Counted(table.rows_above, "row"),
                      " above the header, because a row with at most one value above a wider "
                      "table is a title")});
  }
  result.layout.delimiter = table.delimiter;
  result.layout.preamble_bytes = static_cast<size_t>(table.begin - head.data());
  return result;
}

}  // namespace graphdb::prod
