#include "prod/cli/csv_import/file_set.h"

#include <unistd.h>

#include <filesystem>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/base/units_row.h"
#include "prod/terminal/plural.h"

namespace graphdb::cli::csv {
namespace {

// Small enough that a server which echoes the created elements can store them for a retry.
constexpr size_t kBatchWeightMax = 256u << 10;

bool Exists(const std::string& path) { return access(path.c_str(), F_OK) == 0; }

absl::Status AtRow(const prod::TextInput& file, const Row& row, const absl::Status& status) {
  return absl::DataLossError(absl::StrCat(file.name(), ": line ", row.line(), status.message()));
}

absl::Status Changed(absl::string_view file) {
  return absl::DataLossError(
      absl::StrCat(file, " has changed since the import began; restore its earlier content"));
}

bool SameFile(const std::string& a, const std::string& b) {
  std::error_code ignored;
  return a == b || std::filesystem::equivalent(a, b, ignored);
}

// The rows of one file that were left out for one reason.
struct Skipped {
  void Add(const Row& row) {
    if (rows++ == 0) first_line = row.line();
  }
  std::string ToString(absl::string_view what) const {
    return absl::StrCat("skipped ", terminal::Counted(rows, what),
                        rows == 1 ? " on line " : ", the first on line ", first_line);
  }

  uint64_t rows = 0;
  uint64_t first_line = 0;
};

// Files that were joined, or written in parts, repeat their header and its byte order mark.
bool RepeatsHeader(const Row& row, absl::string_view header, bool first_in_file) {
  absl::string_view bytes = row.bytes();
  if (absl::StartsWith(bytes, "\xef\xbb\xbf")) bytes.remove_prefix(3);
  return bytes == header && (first_in_file || row.size() > 1);
}

// What the layout of a header makes the import assume.
std::vector<std::string> NotesOn(const prod::csv::Layout& layout) {
  std::vector<std::string> notes;
  if (layout.title_lines > 0) {
    notes.push_back(absl::StrCat("skipped ", terminal::Counted(layout.title_lines, "line"),
                                 " above the header"));
  }
  if (layout.padded) {
    notes.push_back(
        "the header has spaces around its names, so spaces around unquoted values are removed");
  }
  if (layout.comma_overruled) {
    notes.push_back(absl::StrCat("the separator is taken to be '", std::string(1, layout.delimiter),
                                 "'; if it is the comma, pass --delimiter ,"));
  }
  return notes;
}

}  // namespace

absl::StatusOr<Source> Source::Parse(Kind kind, const std::string& text) {
  const char* const flag = kind == Kind::kNodes ? "--nodes" : "--relationships";
  Source source{.kind = kind, .names = {}, .paths = {}};
  std::string files = text;
  const size_t equals = text.find('=');
  if (!Exists(text) && equals != std::string::npos && equals < text.find('/')) {
    files = text.substr(equals + 1);
    source.names = {text.substr(0, equals)};
    if (kind == Kind::kNodes) source.names = absl::StrSplit(text.substr(0, equals), ':');
  }
  source.paths = {files};
  if (!Exists(files)) source.paths = absl::StrSplit(files, ',');
  bool valid = true;
  for (const std::string& name : source.names) valid = valid && CheckName(name).ok();
  for (const std::string& path : source.paths) valid = valid && !path.empty();
  if (valid) return source;
  return absl::InvalidArgumentError(
      absl::StrCat(flag, ": got '", text, "', expected ",
                   kind == Kind::kNodes ? "[LABEL[:LABEL...]=]" : "[TYPE=]", "FILE[,FILE...]"));
}

FileSet::FileSet(const std::vector<Source>& sources, FileOptions options)
    : options_(std::move(options)),
      needs_ids_(sources.back().kind == Kind::kRelationships),
      groups_(sources.size()),
      numbers_(options_.ids_in_memory_max) {
  for (size_t i = 0; i < sources.size(); ++i) {
    groups_[i].source = sources[i];
    for (const std::string& path : sources[i].paths) {
      groups_[i].files.push_back(
          std::make_shared<prod::TextInput>(path, options_.encoding, prod::TextInput::kSeveral));
    }
  }
}

void FileSet::StartFingerprint() {
  fingerprint_ =
      KeyedHash128({}, absl::StrCat(kBatchLayoutVersion, " ", int{options_.cells.array_delimiter},
                                    " ", options_.cells.decimal_comma ? "comma " : "point ",
                                    options_.id_type.has_value() ? TypeName(*options_.id_type) : "",
                                    " ", options_.name));
  fingerprint_ = KeyedHash128(fingerprint_, options_.cells.null_text);
}

void FileSet::Note(const Group& group, const prod::TextInput& file, absl::string_view text) {
  if (!group.second_reading) summary_.notes.push_back(absl::StrCat(file.name(), ": ", text));
}

void FileSet::AddSecondReading(const Group& nodes) {
  bool listed = false;
  for (Group& group : groups_) {
    if (group.source.kind == Kind::kNodes ||
        !absl::c_equal(group.source.paths, nodes.source.paths, SameFile)) {
      continue;
    }
    group.second_reading = listed = true;
  }
  if (listed) return;
  Group& group = groups_.emplace_back();
  group.source = {.kind = Kind::kRelationships, .names = {}, .paths = nodes.source.paths};
  group.files = nodes.files;
  group.second_reading = true;
}

absl::Status FileSet::ReadHeader(const Row& row, const prod::csv::Layout& layout, Group* group) {
  group->layout = layout;
  group->header = row.bytes();
  group->apoc = ApocHeader::Recognize(row);
  fingerprint_ = KeyedHash128(fingerprint_, group->header);
  // Earlier releases converted the same rows differently.
  if (group->apoc.has_value()) fingerprint_ = KeyedHash128(fingerprint_, "APOC");
  if (group->converter.has_value()) return absl::OkStatus();
  const Source& source = group->source;
  const HeaderOptions options{.kind = source.kind,
                              .id_type = options_.id_type,
                              .needs_ids = needs_ids_,
                              .has_type = !source.names.empty()};
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<Column> columns, group->apoc.has_value()
                                                            ? group->apoc->Columns(options)
                                                            : ParseHeader(row, options));
  for (const std::string& note : NotesOn(layout)) Note(*group, *group->files.front(), note);
  if (source.kind == Kind::kNodes && group->apoc.has_value() &&
      group->apoc->Describes(Kind::kRelationships)) {
    AddSecondReading(*group);
  }
  return group->converter.emplace(source.kind, source.names, std::move(columns), options_.cells)
      .Bind(&numbers_);
}

absl::Status FileSet::TakeRow(const Group& group, const prod::TextInput& file, const Row& row,
                              const RowHandler& handle) {
  if (group.apoc.has_value() && group.apoc->KindOf(row) != group.source.kind) {
    if (group.source.kind == Kind::kNodes || group.second_reading) return absl::OkStatus();
    return AtRow(file, row,
                 absl::DataLossError(": the row is a node; use --nodes for this export of APOC, "
                                     "which also imports its relationships"));
  }
  fingerprint_ = KeyedHash128(fingerprint_, row.bytes());
  return handle(file, row);
}

absl::Status FileSet::ReadFile(Group* group, prod::TextInput* file, const RowHandler& handle) {
  const bool has_header = !group->layout.has_value();
  prod::csv::RowReader reader(file);
  GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view head, reader.ReadHead());
  const prod::csv::Layout layout =
      prod::csv::DetectLayout(head, options_.delimiter, has_header ? nullptr : &*group->layout);
  reader.Start(layout);
  Skipped blank;
  Skipped repeated;
  bool last_is_total = false;
  UnitsRow units;
  for (bool first = true;;) {  // each round consumes a row
    GRAPHDB_ASSIGN_OR_RETURN(const Row* const row, reader.Next());
    if (row == nullptr) break;
    if (row->IsBlank()) {
      blank.Add(*row);
      continue;
    }
    const bool is_first = std::exchange(first, false);
    last_is_total = !is_first && row->size() > 1 && absl::EqualsIgnoreCase((*row)[0], "total");
    if (is_first && has_header) {
      const absl::Status status = ReadHeader(*row, layout, group);
      if (!status.ok()) return AtRow(*file, *row, status);
    } else if (is_first && options_.skip_headers) {
      continue;
    } else if (RepeatsHeader(*row, group->header, is_first)) {
      repeated.Add(*row);
    } else if (absl::Status status = TakeRow(*group, *file, *row, handle); !status.ok()) {
      if (!is_first || !absl::IsDataLoss(status)) return status;
      return absl::DataLossError(
          absl::StrCat(status.message(), "; if this line is a header, pass --skip-headers"));
    } else if (units.Precedes(row->size(), [row](size_t i) { return (*row)[i]; })) {
      Note(*group, *file, "the first row has text or units above numbers; it is read as data");
    }
  }
  if (!group->layout.has_value()) {
    return absl::DataLossError(file->name() + ": the file is empty; expected a header line");
  }
  if (blank.rows > 0) Note(*group, *file, blank.ToString("blank row"));
  if (repeated.rows > 0) Note(*group, *file, repeated.ToString("repeated header"));
  if (last_is_total) {
    Note(*group, *file, "the last row begins with 'Total'; it is imported like any other row");
  }
  return absl::OkStatus();
}

absl::Status FileSet::ReadGroup(Group* group, const RowHandler& handle) {
  group->layout.reset();
  for (const std::shared_ptr<prod::TextInput>& file : group->files) {
    fingerprint_ = KeyedHash128(fingerprint_, absl::StrJoin(group->source.names, ":"));
    GRAPHDB_RETURN_IF_ERROR(ReadFile(group, file.get(), handle));
  }
  return absl::OkStatus();
}

absl::Status FileSet::CheckGroup(size_t index, terminal::Progress* progress) {
  Group& group = groups_[index];
  const bool nodes = group.source.kind == Kind::kNodes;
  const prod::TextInput* current = nullptr;
  size_t weight = 0;
  uint64_t rows = 0;
  GRAPHDB_RETURN_IF_ERROR(ReadGroup(&group, [&](const prod::TextInput& file, const Row& row) {
    const absl::Status status =
        summary_.nodes == kNodesMax
            ? absl::DataLossError(absl::StrCat(": limit import.nodes_max (", kNodesMax,
                                               ") is reached; import the files in parts"))
            : group.converter->Check(row, static_cast<uint32_t>(summary_.nodes));
    if (!status.ok()) return AtRow(file, row, status);
    if (!numbers_.status().ok()) return numbers_.status();
    if (&file != current) {
      progress->Restart(absl::StrCat("Checking file ", index + 1, " of ", groups_.size()));
      rows = 0;
    }
    weight += group.converter->Weight(row);
    if (&file != current || cuts_.back().rows == kBatchRowsMax || weight > kBatchWeightMax) {
      cuts_.emplace_back();
      current = &file;
      weight = group.converter->Weight(row);
      progress->Update(rows, file.fraction());
    }
    cuts_.back() = {cuts_.back().rows + 1, fingerprint_};
    ++(nodes ? summary_.nodes : summary_.relationships);
    ++rows;
    return absl::OkStatus();
  }));
  for (const size_t column : group.converter->skipped_columns()) {
    Note(group, *group.files.front(),
         absl::StrCat("skipped column ", column, ", which has no name in the header"));
  }
  const std::string types = group.converter->FixTypes();
  if (types.empty()) return absl::OkStatus();
  const std::string subject = group.apoc.has_value()
                                  ? absl::StrCat("APOC does not declare all types of its ",
                                                 nodes ? "nodes" : "relationships")
                                  : "the header declares no types";
  summary_.notes.push_back(
      absl::StrCat(group.files.front()->name(), ": ", subject, "; using ", types));
  return absl::OkStatus();
}

absl::Status FileSet::Explain(const NodeNumbers::LateFault& late) {
  const Kind kind = late.fault == NodeNumbers::Fault::kTaken ? Kind::kNodes : Kind::kRelationships;
  uint64_t rows_before = kind == Kind::kNodes ? late.position : late.position / 2;
  for (Group& group : groups_) {
    if (group.source.kind != kind) continue;
    GRAPHDB_RETURN_IF_ERROR(ReadGroup(&group, [&](const prod::TextInput& file, const Row& row) {
      if (rows_before-- > 0) return absl::OkStatus();
      return AtRow(file, row, group.converter->IdError(row, late.fault, late.position % 2 == 1));
    }));
  }
  return Changed("a file");
}

absl::StatusOr<Summary> FileSet::Check(terminal::Progress* progress) {
  StartFingerprint();
  for (size_t i = 0; i < groups_.size(); ++i) GRAPHDB_RETURN_IF_ERROR(CheckGroup(i, progress));
  summary_.fingerprint = fingerprint_;
  GRAPHDB_ASSIGN_OR_RETURN(const NodeNumbers::LateFault late, numbers_.Finish());
  if (late.fault != NodeNumbers::Fault::kNone) return Explain(late);
  if (const uint64_t ends = numbers_.respelled_ends(); ends > 0) {
    summary_.notes.push_back(
        absl::StrCat("matched ", terminal::Counted(ends, "id"),
                     " in relationships by value, as in 1.0 for 1, because no node has that text"));
  }
  return summary_;
}

absl::Status FileSet::Read(const std::function<absl::Status(RowBatch)>& take) {
  StartFingerprint();
  uint64_t nodes = 0;
  uint64_t relationships = 0;
  uint64_t number = 0;
  RowBatch batch;
  for (Group& group : groups_) {
    uint64_t& rows = group.source.kind == Kind::kNodes ? nodes : relationships;
    const RowHandler add = [&](const prod::TextInput& file, const Row& row) -> absl::Status {
      if (number == cuts_.size()) return Changed(file.name());
      if (batch.rows.empty()) {
        batch = {number, group.source.kind, file.name(), rows, {}, {}, &*group.converter};
        batch.rows.reserve(cuts_[number].rows);
      }
      batch.rows.push_back(row);
      ++rows;
      if (batch.rows.size() < cuts_[number].rows) return absl::OkStatus();
      if (cuts_[number++].fingerprint != fingerprint_) return Changed(batch.file);
      if (batch.kind == Kind::kRelationships) {
        GRAPHDB_ASSIGN_OR_RETURN(batch.ends, numbers_.Ends(2 * batch.first, 2 * batch.rows.size()));
      }
      return take(std::exchange(batch, {}));
    };
    GRAPHDB_RETURN_IF_ERROR(ReadGroup(&group, add));
    if (!batch.rows.empty()) return Changed(batch.file);
  }
  return fingerprint_ == summary_.fingerprint ? absl::OkStatus() : Changed("a file");
}

absl::Status FileSet::Convert(uint64_t first_id, const std::function<bool(uint64_t)>& wanted,
                              const std::function<absl::Status(Batch)>& take) {
  return Read([&](const RowBatch& rows) -> absl::Status {
    Batch batch{rows.number, rows.kind, rows.file, {}, {}};
    const bool converts = wanted(rows.number);
    for (size_t i = 0; i < rows.rows.size(); ++i) {
      batch.lines.push_back(rows.rows[i].line());
      if (converts) GRAPHDB_RETURN_IF_ERROR(rows.Convert(i, first_id, batch.request.add_ops()));
    }
    return take(std::move(batch));
  });
}

absl::Status RowBatch::Convert(size_t row, uint64_t first_id, v1::ElementOp* op) const {
  const RowIds ids = kind == Kind::kNodes ? RowIds{.node = first_id + first + row}
                                          : RowIds{.start = first_id + ends[2 * row],
                                                   .end = first_id + ends[2 * row + 1]};
  return converter->Convert(rows[row], ids, op).ok() ? absl::OkStatus() : Changed(file);
}

}  // namespace graphdb::cli::csv
