// Receives a snapshot or a delta from a node, verifies it as it arrives and writes it to a new file
// or to standard output. `snapshot create` and `export` share it.
//
// Invariants:
//   1. A file gets its name only if the whole stream was valid.
//   2. Nothing is written if the node sends another kind of file than was requested.
//
// Not synchronised.
#pragma once

#include <optional>
#include <string>

#include "core/snapshot/snapshot_reader.h"
#include "nlohmann/json_fwd.hpp"
#include "prod/cli/invocation.h"
#include "proto/client.pb.h"

namespace graphdb::cli {

struct DownloadOptions {
  v1::SnapshotRequest request;
  std::optional<std::string> file;  // unset: standard output
  std::string compress;             // the value of --compress; empty if it was not given
};

struct Download {
  ExitCode code = kOk;  // unless it is kOk, the error has been printed
  snapshot::SnapshotSummary summary;
  std::string warning;    // of the node; it has been printed
  std::string resume_id;  // of a resumable request, once the node has named it
};

Download DownloadSnapshot(Invocation& call, const DownloadOptions& options);

// True for 32 lower-case hex digits.
bool IsSnapshotId(absl::string_view text);

// How the commands describe a file.
std::string SummaryText(const snapshot::SnapshotSummary& summary);
nlohmann::ordered_json SummaryJson(const std::string& file,
                                   const snapshot::SnapshotSummary& summary);

}  // namespace graphdb::cli
