#include "prod/cli/commands/snapshot.h"

#include <algorithm>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/migrate/verify.h"
#include "nlohmann/json.hpp"
#include "prod/cli/invocation.h"
#include "prod/cli/partial_file.h"
#include "prod/env/file_import_source.h"

namespace graphdb::cli {
namespace {

using Json = nlohmann::ordered_json;

absl::StatusOr<migrate::SnapshotSummary> Summarize(const std::string& file) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto source, prod::FileImportSource::Open(file));
  const absl::StatusOr<migrate::SnapshotSummary> summary = migrate::VerifySnapshot(
      [&source](uint64_t offset, uint64_t bytes) { return source->Read(offset, bytes); });
  if (summary.ok()) return summary;
  return absl::Status(summary.status().code(),
                      absl::StrCat(file, ": ", summary.status().message()));
}

std::string Text(const migrate::SnapshotSummary& summary) {
  return absl::StrCat("snapshot ", summary.header.snapshot_id, ", ", summary.digest.nodes,
                      " nodes, ", summary.digest.edges, " edges at timestamp ",
                      summary.header.to_seq.value(), ", digest ", summary.digest.exact.ToHex());
}

Json ToJson(const std::string& file, const migrate::SnapshotSummary& summary) {
  return {{"file", file},
          {"snapshot_id", summary.header.snapshot_id},
          {"nodes", summary.digest.nodes},
          {"edges", summary.digest.edges},
          {"timestamp", summary.header.to_seq.value()},
          {"digest", summary.digest.exact.ToHex()}};
}

ExitCode SnapshotVerify(const Console& console, const std::vector<std::string>& files) {
  ExitCode code = kOk;
  Json lines = Json::array();
  for (const std::string& file : files) {
    const absl::StatusOr<migrate::SnapshotSummary> summary = Summarize(file);
    if (!summary.ok()) {
      const std::string message(summary.status().message());
      console.err << "graphdb-cli: " << message << "\n";
      lines.push_back({{"file", file}, {"error", message}});
      code = std::max(code, prod::ExitCodeOf(summary.status()));
      continue;
    }
    lines.push_back(ToJson(file, *summary));
    if (console.format == Format::kTable) console.out << file << ": ok, " << Text(*summary) << "\n";
  }
  if (console.format == Format::kJson) PrintJson(lines, console);
  return code;
}

ExitCode SnapshotWritten(const Console& console, const std::string& file) {
  const absl::StatusOr<migrate::SnapshotSummary> summary = Summarize(file);
  if (!summary.ok()) {
    console.err << "graphdb-cli: what was written is no whole snapshot: "
                << std::string(summary.status().message()) << "\n";
    return kRefused;
  }
  if (console.format == Format::kJson) {
    PrintJson(ToJson(file, *summary), console);
  } else {
    console.out << "wrote " << file << ": " << Text(*summary) << "\n";
  }
  return kOk;
}

ExitCode SnapshotCreate(client::Client& client, const Console& console, const std::string& file) {
  PartialFile partial(file);
  const absl::Status opened = partial.Open();
  if (!opened.ok()) return Fail(kUsage, opened.message(), console);
  v1::AdminRequest request;
  request.mutable_snapshot();
  absl::Status written;
  const absl::Status status =
      client.AdminStream(std::move(request), [&](const v1::AdminResponse& chunk) {
        written = partial.Append(chunk.snapshot().data());
        return written.ok();
      });
  if (!status.ok()) return Report(status, console);
  if (written.ok()) written = partial.Commit();
  if (!written.ok()) {
    console.err << "graphdb-cli: " << std::string(written.message()) << "\n";
    return kRefused;
  }
  return kOk;
}

}  // namespace

void AddSnapshotCommands(CommandSet* set) {
  set->AddGroup("snapshot", "Create and verify snapshot files.");
  const auto file = std::make_shared<std::string>();
  set->Add(
      {.name = "snapshot create",
       .summary = "Write the graph to a new file.",
       .examples = {"snapshot create /backup/graph.json"},
       .options =
           {{.name = "file", .help = "The file to create", .value = file.get(), .required = true}},
       .run = [file](Invocation& call) {
         client::Client* const client = call.Connect({.long_running = true});
         if (client == nullptr) return kUsage;
         const ExitCode code = SnapshotCreate(*client, call.console(), *file);
         return code == kOk ? SnapshotWritten(call.console(), *file) : code;
       }});
  const auto files = std::make_shared<std::vector<std::string>>();
  set->Add({.name = "snapshot verify",
            .summary = "Check snapshot files against their checksums and digests.",
            .examples = {"snapshot verify /backup/*.json"},
            .options = {{.name = "files",
                         .help = "The files to check",
                         .value = files.get(),
                         .required = true}},
            .run = [files](Invocation& call) { return SnapshotVerify(call.console(), *files); }});
}

}  // namespace graphdb::cli
