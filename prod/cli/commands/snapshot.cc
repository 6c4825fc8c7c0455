#include "prod/cli/commands/snapshot.h"

#include <unistd.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "core/snapshot/snapshot_chain.h"
#include "core/snapshot/verify.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/index_report.h"
#include "prod/cli/commands/snapshot_download.h"
#include "prod/cli/invocation.h"
#include "prod/files/input_file.h"
#include "prod/files/temp_scratch_file.h"
#include "prod/terminal/plural.h"
#include "prod/terminal/progress.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

// No file has this name, so it tells an absent --base from an empty one.
constexpr absl::string_view kNoBase("\0", 1);

constexpr absl::string_view kEarlierRelease =
    "files of earlier releases record no users, so a database that is restored from them is open "
    "to everyone";

struct CreateFlags {
  std::string file;
  bool incremental = false;
  std::string base{kNoBase};
  std::string compress;
};

// Opens `path` and calls `read` with it. Every error names the file.
template <typename Read>
auto WithFile(const std::string& path, const Read& read) -> decltype(read(nullptr)) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto file, prod::InputFile::Open(path));
  auto result = read(file.get());
  if (result.ok()) return result;
  return absl::Status(result.status().code(),
                      absl::StrCat(file->name(), ": ", result.status().message()));
}

absl::StatusOr<snapshot::SnapshotSummary> Verify(prod::InputFile* file) {
  prod::TempScratchFile scratch;
  snapshot::ReferenceCheck check(&scratch);
  snapshot::SnapshotReader reader(&check);
  terminal::Progress progress("Verifying", "bytes");
  for (;;) {
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, file->Next());
    if (bytes.empty()) return reader.Finish();
    GRAPHDB_RETURN_IF_ERROR(reader.Feed(bytes));
    std::optional<double> fraction;
    if (const uint64_t size = file->size().value_or(0); size > 0) {
      fraction = static_cast<double>(file->position()) / static_cast<double>(size);
    }
    progress.Update(file->position(), fraction);
  }
}

// Reads no further than the header, so that a delta costs the same for any size of its base.
absl::StatusOr<snapshot::SnapshotHeader> ReadHeader(prod::InputFile* file) {
  struct Sink : snapshot::SnapshotSink {
    absl::Status OnHeader(const snapshot::SnapshotHeader& found) override {
      header = found;
      return absl::CancelledError("the rest is not needed");
    }
    std::optional<snapshot::SnapshotHeader> header;
  } sink;
  snapshot::SnapshotReader reader(&sink);
  for (;;) {
    GRAPHDB_ASSIGN_OR_RETURN(const absl::string_view bytes, file->Next());
    const absl::Status status = bytes.empty() ? reader.Finish().status() : reader.Feed(bytes);
    if (sink.header.has_value()) return *sink.header;
    GRAPHDB_RETURN_IF_ERROR(status);
  }
}

absl::Status SetBase(const std::string& base, v1::SnapshotRequest* request) {
  if (!request->incremental()) return absl::InvalidArgumentError("requires --incremental");
  if (access(base.c_str(), F_OK) != 0) {
    uint64_t timestamp = 0;
    if (!IsSnapshotId(base) && absl::SimpleAtoi(base, &timestamp) && timestamp != 0) {
      request->set_base_timestamp(timestamp);
      return absl::OkStatus();
    }
    if (!IsSnapshotId(base)) {
      return absl::InvalidArgumentError(absl::StrCat(
          "got '", base,
          "', expected an existing snapshot file, a snapshot id of 32 hex digits or a timestamp"));
    }
    request->set_base_id(base);
    return absl::OkStatus();
  }
  GRAPHDB_ASSIGN_OR_RETURN(const snapshot::SnapshotHeader header, WithFile(base, ReadHeader));
  request->set_base_id(header.snapshot_id);
  request->set_base_timestamp(header.to_seq.value());
  request->set_base_cluster(header.cluster);
  request->set_base_history(snapshot::HistoryId(header));
  return absl::OkStatus();
}

// What the file holds besides the graph.
std::string DetailLines(const snapshot::SnapshotHeader& header) {
  std::string lines = IndexLines(header.indexes, "  ");
  if (header.users.has_value() && !header.users->empty()) {
    absl::StrAppend(&lines, "  ", terminal::Counted(header.users->size(), "user"), "\n");
  }
  if (!snapshot::RecoveredHistory(header).empty()) {
    absl::StrAppend(&lines, "  history ", header.history.id, ", begun by a recovery at timestamp ",
                    header.history.forked_at.value(), "\n");
  }
  return lines;
}

ExitCode SnapshotCreate(Invocation& call, const CreateFlags& flags) {
  const Console& console = call.console();
  DownloadOptions options{{}, flags.file, flags.compress};
  options.request.set_incremental(flags.incremental);
  options.request.set_users(v1::SnapshotRequest::USERS_INCLUDE);
  if (flags.base != kNoBase) {
    const absl::Status status = SetBase(flags.base, &options.request);
    if (!status.ok()) return Fail(kUsage, absl::StrCat("--base: ", status.message()), console);
  }
  const Download download = DownloadSnapshot(call, options);
  if (download.code != kOk) return download.code;
  if (call.json()) {
    Json json = SummaryJson(flags.file, download.summary);
    if (!download.warning.empty()) json["warning"] = download.warning;
    PrintJson(json, console);
  } else {
    console.out << "wrote " << EscapeControl(flags.file) << ": " << SummaryText(download.summary)
                << "\n"
                << DetailLines(download.summary.header);
    if (!download.summary.header.users.has_value()) {
      console.out << "  warning: " << kEarlierRelease << "\n";
    }
  }
  return kOk;
}

ExitCode SnapshotVerify(const Console& console, const std::vector<std::string>& files) {
  ExitCode code = kOk;
  Json lines = Json::array();
  std::vector<snapshot::SnapshotHeader> headers;  // of the intact files
  std::vector<size_t> positions;                  // of those files in `files` and `lines`
  for (const std::string& file : files) {
    const absl::StatusOr<snapshot::SnapshotSummary> summary = VerifySnapshotFile(file);
    if (!summary.ok()) {
      const std::string message(summary.status().message());
      lines.push_back({{"file", file}, {"error", message}});
      code = std::max(code, Fail(prod::ExitCodeOf(summary.status()), message, console));
      continue;
    }
    headers.push_back(summary->header);
    positions.push_back(lines.size());
    lines.push_back(SummaryJson(file, *summary));
    if (console.format == Format::kTable) {
      console.out << EscapeControl(file) << ": ok, " << SummaryText(*summary) << "\n"
                  << DetailLines(summary->header) << std::flush;
    }
  }
  for (size_t i = 0; i < headers.size(); ++i) {
    const absl::Status fits = snapshot::CheckSameHistory(headers[i], headers);
    if (fits.ok()) continue;
    const std::string message = absl::StrCat(files[positions[i]], ": ", fits.message());
    lines[positions[i]]["error"] = message;
    code = std::max(code, Fail(kRefused, message, console));
  }
  const auto is_earlier = [](const auto& header) { return header.history.id.empty(); };
  if (std::any_of(headers.begin(), headers.end(), is_earlier)) {
    PrintError(absl::StrCat("warning: ", kEarlierRelease), console);
  }
  if (console.format == Format::kJson) PrintJson(lines, console);
  return code;
}

}  // namespace

absl::StatusOr<snapshot::SnapshotSummary> VerifySnapshotFile(const std::string& path) {
  return WithFile(path, Verify);
}

void AddSnapshotCommands(CommandSet* set) {
  set->AddGroup("snapshot", "Create and verify snapshot files.");
  const auto flags = std::make_shared<CreateFlags>();
  set->Add(
      {.name = "snapshot create",
       .summary = "Write the graph, or its changes since an earlier snapshot, to a new file.",
       .details =
           "The file is verified while it is written. Without --base, a delta begins at the\n"
           "oldest full snapshot that still has a hold (see `hold list`). The file includes the\n"
           "users and their password hashes, so keep it private.",
       .examples = {"snapshot create /backup/graph.json", "snapshot create /backup/graph.json.zst",
                    "snapshot create --incremental /backup/delta.json --base /backup/graph.json"},
       .options = {{"file", "The file to create", &flags->file, "", /*required=*/true},
                   {"--incremental", "Write a delta: only the changes since the base",
                    &flags->incremental},
                   {"--base", "The snapshot or delta that the new delta continues", &flags->base,
                    "FILE|ID|TIMESTAMP"},
                   {"--compress", "zstd or none (default: zstd if the name ends in .zst)",
                    &flags->compress, "METHOD"}},
       .run = [flags](Invocation& call) { return SnapshotCreate(call, *flags); }});
  const auto files = std::make_shared<std::vector<std::string>>();
  set->Add(
      {.name = "snapshot verify",
       .summary = "Check snapshot and delta files against their checksums and digests.",
       .details =
           "Files may be compressed with gzip or zstd. A large file needs temporary space\n"
           "in $TMPDIR (default: /var/tmp). A delta is refused if a `cluster recover` separates\n"
           "it from the files that it would continue.",
       .examples = {"snapshot verify /backup/*.json",
                    "ssh backup cat graph.json.zst | graphdb-cli snapshot verify -"},
       .options = {{"files", "The files to check; - is standard input", files.get(), "",
                    /*required=*/true}},
       .run = [files](Invocation& call) { return SnapshotVerify(call.console(), *files); }});
}

}  // namespace graphdb::cli
