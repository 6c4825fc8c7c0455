#include "prod/cli/csv_import/file_set.h"

#include <unistd.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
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
    : options_(std::move(options)), groups_(sources.size()) {
  for (size_t i = 0; i < sources.size(); ++i) {
    groups_[i].source = sources[i];
    for (const std::string& path : sources[i].paths) {
      groups_[i].files.push_back(
          std::make_unique<prod::TextInput>(path, options_.encoding, prod::TextInput::kSeveral));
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

absl::Status FileSet::ReadHeader(const Row& row, const Layout& layout, Group* group) {
  if (group->converter.has_value()) return absl::OkStatus();
  const Source& source = group->source;
  const HeaderOptions options{.kind = source.kind,
                              .id_type = options_.id_type,
                              .needs_ids = groups_.back().source.kind == Kind::kRelationships,
                              .has_type = !source.names.empty()};
  GRAPHDB_ASSIGN_OR_RETURN(std::vector<Column> columns, ParseHeader(row, options));
  if (layout.title_lines > 0) {
    summary_.notes.push_back(absl::StrCat(group->files.front()->name(), ": skipped ",
                                          terminal::Counted(layout.title_lines, "line"),
                                          " above the header"));
  }
  return group->converter.emplace(source.kind, source.names, std::move(columns), options_.cells)
      .Bind(&spaces_);
}

absl::Status FileSet::ReadGroup(Group* group, const RowHandler& handle) {
  std::optional<Layout> header_layout;
  std::string header;
  for (const std::unique_ptr<prod::TextInput>& file : group->files) {
    fingerprint_ = KeyedHash128(fingerprint_, absl::StrJoin(group->source.names, ":"));
    RowReader reader(file.get());
    const bool has_header = !header_layout.has_value();
    GRAPHDB_ASSIGN_OR_RETURN(
        const Layout layout,
        reader.Start(options_.delimiter, has_header ? nullptr : &*header_layout));
    GRAPHDB_ASSIGN_OR_RETURN(const Row* row, reader.Next());
    if (has_header) {
      if (row == nullptr) {
        return absl::DataLossError(file->name() + ": the file is empty; expected a header line");
      }
      const absl::Status status = ReadHeader(*row, layout, group);
      if (!status.ok()) return AtRow(*file, *row, status);
      header_layout = layout;
      header = row->bytes();
      fingerprint_ = KeyedHash128(fingerprint_, header);
    }
    bool skip = has_header || options_.skip_headers;
    for (bool first = true; row != nullptr; first = false) {
      // Files that were joined, or written in parts, repeat their header.
      const bool repeats = row->bytes() == header && (first || row->size() > 1);
      if (!std::exchange(skip, false) && !repeats) {
        fingerprint_ = KeyedHash128(fingerprint_, row->bytes());
        const absl::Status status = handle(*file, *row);
        if (!status.ok() && first && absl::IsDataLoss(status)) {
          return absl::DataLossError(
              absl::StrCat(status.message(), "; if this line is a header, pass --skip-headers"));
        }
        GRAPHDB_RETURN_IF_ERROR(status);
      }
      GRAPHDB_ASSIGN_OR_RETURN(row, reader.Next());
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<Summary> FileSet::Check(terminal::Progress* progress) {
  StartFingerprint();
  for (Group& group : groups_) {
    uint64_t& count = group.source.kind == Kind::kNodes ? summary_.nodes : summary_.relationships;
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
      if (&file != current) {
        progress->Restart(
            absl::StrCat("Checking file ", &group - groups_.data() + 1, " of ", groups_.size()));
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
      ++count;
      ++rows;
      return absl::OkStatus();
    }));
    const std::string types = group.converter->FixTypes();
    if (types.empty()) continue;
    summary_.notes.push_back(
        absl::StrCat(group.files.front()->name(), ": the header declares no types; using ", types));
  }
  summary_.fingerprint = fingerprint_;
  return summary_;
}

absl::Status FileSet::Convert(uint64_t first_id, const std::function<bool(uint64_t)>& wanted,
                              const std::function<absl::Status(Batch)>& take) {
  StartFingerprint();
  uint32_t nodes = 0;
  uint64_t number = 0;
  Batch batch;
  bool converts = false;
  for (Group& group : groups_) {
    GRAPHDB_RETURN_IF_ERROR(ReadGroup(&group, [&](const prod::TextInput& file, const Row& row) {
      if (number == cuts_.size()) return Changed(file.name());
      if (batch.lines.empty()) {
        batch.number = number;
        batch.kind = group.source.kind;
        batch.file = file.name();
        converts = wanted(number);
      }
      batch.lines.push_back(row.line());
      if (converts &&
          !group.converter->Convert(row, nodes, first_id, batch.request.add_ops()).ok()) {
        return Changed(file.name());
      }
      if (group.source.kind == Kind::kNodes) ++nodes;
      if (batch.lines.size() < cuts_[number].rows) return absl::OkStatus();
      if (cuts_[number++].fingerprint != fingerprint_) return Changed(batch.file);
      return take(std::exchange(batch, {}));
    }));
    if (!batch.lines.empty()) return Changed(batch.file);
  }
  return fingerprint_ == summary_.fingerprint ? absl::OkStatus() : Changed("a file");
}

}  // namespace graphdb::cli::csv
