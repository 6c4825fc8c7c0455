#include "prod/cli/commands/export.h"

#include <unistd.h>

#include <algorithm>
#include <iostream>
#include <memory>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/base/escape.h"
#include "prod/cli/commands/snapshot_download.h"
#include "prod/cli/invocation.h"

namespace graphdb::cli {
namespace {

struct ExportFlags {
  std::string output = "-";
  std::string compress;
  std::string resume;
};

std::string ShellWord(const std::string& text) {
  const bool plain = std::all_of(text.begin(), text.end(), [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("_-./:,", c);
  });
  return plain ? text : absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

std::string ResumeCommand(const GlobalFlags& global, const ExportFlags& flags,
                          const std::string& id) {
  std::string command = "graphdb-cli";
  const auto add = [&command](const char* flag, const std::string& value) {
    if (!value.empty()) absl::StrAppend(&command, " ", flag, " ", ShellWord(value));
  };
  add("--address", global.address);
  add("--cluster", global.cluster);
  add("--ca-file", global.ca_file);
  add("--config", global.config.value_or(""));
  if (global.no_tls) command += " --no-tls";
  command += " export --format=jsonl";
  add("--compress", flags.compress);
  if (flags.output != "-") add("--output", flags.output);
  add("--resume", id);
  return command;
}

ExitCode Export(Invocation& call, const ExportFlags& flags) {
  const Console& console = call.console();
  if (!flags.resume.empty() && !IsSnapshotId(flags.resume)) {
    return Fail(kUsage,
                absl::StrCat("--resume: got '", flags.resume,
                             "', expected the 32 hex digits that the interrupted export printed"),
                console);
  }
  DownloadOptions options{{}, {}, flags.compress};
  if (flags.output != "-") {
    options.file = flags.output;
  } else if (flags.compress == "zstd" && &console.out == &std::cout && isatty(STDOUT_FILENO) != 0) {
    return Fail(kUsage, "cannot write compressed data to a terminal; use a pipe or --output",
                console);
  }
  options.request.set_resumable(true);
  options.request.set_resume_id(flags.resume);
  options.request.set_users(v1::SnapshotRequest::USERS_OMIT);
  const Download download = DownloadSnapshot(call, options);
  if (download.code == kOk) {
    console.err << "exported " << SummaryText(download.summary) << "\n";
  } else if (!download.resume_id.empty()) {
    console.err << "The export is incomplete. To send the same snapshot again, run:\n  "
                << EscapeControl(ResumeCommand(call.flags(), flags, download.resume_id)) << "\n";
  }
  return download.code;
}

}  // namespace

void AddExportCommand(CommandSet* set) {
  const auto flags = std::make_shared<ExportFlags>();
  set->Add(
      {.name = "export",
       .summary = "Write the graph to standard output, for `import` or as a backup.",
       .details =
           "The output is a snapshot file. --resume sends the snapshot of an interrupted export\n"
           "again from its start, and `import` skips the records that it already has. Unlike\n"
           "`snapshot create`, an export leaves out the users.",
       .examples =
           {"graphdb-cli export --format=jsonl | graphdb-cli --cluster new import --format=jsonl",
            "export --format=jsonl --output /backup/graph.jsonl.zst"},
       .options = {{"--output", "Write to this new file instead of standard output", &flags->output,
                    "FILE"},
                   {"--compress", "zstd or none (default: zstd if --output ends in .zst)",
                    &flags->compress, "METHOD"},
                   {"--resume", "Repeat the interrupted export with this id", &flags->resume,
                    "ID"}},
       .formats = {"jsonl"},
       .run = [flags](Invocation& call) { return Export(call, *flags); }});
}

}  // namespace graphdb::cli
