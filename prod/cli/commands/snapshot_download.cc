#include "prod/cli/commands/snapshot_download.h"

#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/user_rules.h"
#include "core/snapshot/verify.h"
#include "nlohmann/json.hpp"
#include "prod/cli/commands/index_report.h"
#include "prod/cli/partial_file.h"
#include "prod/files/compression.h"
#include "prod/files/temp_scratch_file.h"
#include "prod/terminal/plural.h"
#include "prod/terminal/progress.h"

namespace graphdb::cli {
namespace {

constexpr size_t kSnapshotIdDigits = 32;

// A new file or a stream, compressed or not.
class Output {
 public:
  explicit Output(std::ostream& stream) : stream_(stream) {}

  absl::Status Open(const DownloadOptions& options) {
    const std::string& compress = options.compress;
    if (!compress.empty() && compress != "zstd" && compress != "none") {
      return absl::InvalidArgumentError(
          absl::StrCat("--compress: got '", compress, "', expected zstd or none"));
    }
    const bool by_name = compress.empty() && absl::EndsWith(options.file.value_or(""), ".zst");
    if (compress == "zstd" || by_name) compressor_.emplace();
    if (options.file.has_value()) return file_.emplace(*options.file).Open();
    std::signal(SIGPIPE, SIG_IGN);  // a closed pipe becomes a failed write
    return absl::OkStatus();
  }

  absl::Status Append(absl::string_view bytes) {
    if (!compressor_.has_value()) return Write(bytes);
    compressed_.clear();
    GRAPHDB_RETURN_IF_ERROR(compressor_->Add(bytes, &compressed_));
    return Write(compressed_);
  }

  absl::Status Commit() {
    if (compressor_.has_value()) {
      compressed_.clear();
      GRAPHDB_RETURN_IF_ERROR(compressor_->Finish(&compressed_));
      GRAPHDB_RETURN_IF_ERROR(Write(compressed_));
    }
    return file_.has_value() ? file_->Commit() : absl::OkStatus();
  }

 private:
  absl::Status Write(absl::string_view bytes) {
    if (file_.has_value()) return file_->Append(bytes);
    errno = EIO;
    if (stream_.write(bytes.data(), std::ssize(bytes)).flush().good()) return absl::OkStatus();
    const char* const why =
        errno == EPIPE ? "the reader has closed the pipe" : std::strerror(errno);
    stream_.clear();  // the error is reported once, by the caller
    return absl::UnavailableError(absl::StrCat("cannot write to standard output: ", why));
  }

  std::ostream& stream_;
  std::optional<PartialFile> file_;
  std::optional<prod::ZstdCompressor> compressor_;
  std::string compressed_;
};

// A node of an earlier release ignores the fields of a request and sends a new full snapshot.
class RequestCheck final : public snapshot::SnapshotSink {
 public:
  explicit RequestCheck(const v1::SnapshotRequest& request) : request_(request) {}

  absl::Status OnHeader(const snapshot::SnapshotHeader& header) override {
    if (request_.incremental() && !header.delta) {
      refusal_ = absl::FailedPreconditionError(
          "the node sent a full snapshot because its release cannot create deltas; upgrade the "
          "node, or create a full snapshot");
    } else if (!request_.resume_id().empty() && header.snapshot_id != request_.resume_id()) {
      refusal_ = absl::FailedPreconditionError(
          "the node began a new export because its release cannot resume one; run the command "
          "without --resume");
    }
    return refusal_;
  }
  absl::Status OnRecord(const snapshot::SnapshotRecord&) override { return absl::OkStatus(); }

  const absl::Status& refusal() const { return refusal_; }

 private:
  const v1::SnapshotRequest& request_;
  absl::Status refusal_;
};

// Shows the rate and the remaining time of each phase.
class PhaseProgress {
 public:
  void Update(const v1::SnapshotChunk& chunk) {
    if (chunk.phase().empty()) return;
    if (chunk.phase() != phase_) {
      phase_ = chunk.phase();
      before_phase_ = records_;
      const bool known = phase_ == "nodes" || phase_ == "relationships" || phase_ == "changes";
      progress_.Restart(known ? "Receiving " + phase_ : "Receiving");
    }
    records_ = chunk.records();
    progress_.Update(records_ - before_phase_, chunk.phase_done());
  }
  void Clear() { progress_.Clear(); }

 private:
  terminal::Progress progress_{"Receiving", "records"};
  std::string phase_;
  uint64_t before_phase_ = 0;
  uint64_t records_ = 0;
};

// The references of a stream are left to its reader, so that an export needs no scratch space.
class Receiver {
 public:
  Receiver(const DownloadOptions& options, Output* output)
      : output_(output),
        request_check_(options.request),
        references_(&scratch_, &request_check_),
        reader_(options.file.has_value() ? static_cast<snapshot::SnapshotSink*>(&references_)
                                         : &request_check_) {}

  absl::Status Take(absl::string_view bytes) {
    GRAPHDB_RETURN_IF_ERROR(Explained(reader_.Feed(bytes)));
    return output_->Append(bytes);
  }

  absl::Status Finish(snapshot::SnapshotSummary* out) {
    absl::StatusOr<snapshot::SnapshotSummary> summary = reader_.Finish();
    if (!summary.ok()) return Explained(summary.status());
    *out = *std::move(summary);
    return output_->Commit();
  }

 private:
  absl::Status Explained(const absl::Status& status) const {
    GRAPHDB_RETURN_IF_ERROR(request_check_.refusal());
    if (!absl::IsDataLoss(status)) return status;
    return absl::DataLossError(
        absl::StrCat("the node did not send a valid snapshot: ", status.message()));
  }

  Output* const output_;
  prod::TempScratchFile scratch_;
  RequestCheck request_check_;
  snapshot::ReferenceCheck references_;
  snapshot::SnapshotReader reader_;
};

// Without password hashes. Null if the file does not state the users.
nlohmann::ordered_json UsersJson(const snapshot::SnapshotHeader& header) {
  if (!header.users.has_value()) return nullptr;
  nlohmann::ordered_json users = nlohmann::ordered_json::array();
  for (const graph::UserRecord& user : *header.users) {
    users.push_back({{"name", user.name}, {"role", std::string(graph::RoleName(user.role))}});
  }
  return users;
}

nlohmann::ordered_json HistoryJson(const graph::History& history) {
  if (history.id.empty()) return nullptr;
  nlohmann::ordered_json json = {
      {"id", history.id}, {"parent", nullptr}, {"forked_at", history.forked_at.value()}};
  if (!history.parent.empty()) json["parent"] = history.parent;
  return json;
}

}  // namespace

Download DownloadSnapshot(Invocation& call, const DownloadOptions& options) {
  const Console& console = call.console();
  Download download;
  download.code = kUsage;
  client::Client* const client = call.Connect({.long_running = true});
  if (client == nullptr) return download;
  Output output(console.out);
  if (const absl::Status opened = output.Open(options); !opened.ok()) {
    PrintError(opened.message(), console);
    return download;
  }
  Receiver receiver(options, &output);
  PhaseProgress progress;
  v1::AdminRequest request;
  *request.mutable_snapshot() = options.request;
  absl::Status local;
  const absl::Status remote =
      client->AdminStream(std::move(request), [&](const v1::AdminResponse& response) {
        const v1::SnapshotChunk& chunk = response.snapshot();
        if (options.request.resumable() && download.resume_id.empty() &&
            IsSnapshotId(chunk.snapshot_id())) {
          // A process that is killed cannot name the id afterwards.
          download.resume_id = chunk.snapshot_id();
          progress.Clear();
          console.err << "exporting; after an interruption, add --resume " << download.resume_id
                      << "\n";
        }
        if (!chunk.warning().empty()) download.warning = chunk.warning();
        progress.Update(chunk);
        local = receiver.Take(chunk.data());
        return local.ok();
      });
  progress.Clear();
  if (local.ok() && remote.ok()) local = receiver.Finish(&download.summary);
  download.code = local.ok() ? Report(remote, console) : Fail(kRefused, local.message(), console);
  if (download.code == kOk && !download.warning.empty()) {
    PrintError("warning: " + download.warning, console);
  }
  return download;
}

bool IsSnapshotId(absl::string_view text) {
  return text.size() == kSnapshotIdDigits &&
         text.find_first_not_of("0123456789abcdef") == absl::string_view::npos;
}

std::string SummaryText(const snapshot::SnapshotSummary& summary) {
  const snapshot::SnapshotHeader& header = summary.header;
  const storage::GraphDigest& digest = summary.digest;
  if (!header.delta) {
    return absl::StrCat("snapshot ", header.snapshot_id, ", ",
                        terminal::Counted(digest.nodes, "node"), ", ",
                        terminal::Counted(digest.edges, "edge"), " at timestamp ",
                        header.to_seq.value(), ", digest ", digest.exact.ToHex());
  }
  return absl::StrCat(
      "delta ", header.snapshot_id, ", ", terminal::Counted(digest.nodes, "node write"), ", ",
      terminal::Counted(digest.edges, "edge write"), ", ",
      terminal::Counted(summary.tombstones, "delete"), " from timestamp ", header.from_seq.value(),
      " to ", header.to_seq.value(), header.base.empty() ? "" : ", base ", header.base, ", digest ",
      digest.exact.ToHex());
}

nlohmann::ordered_json SummaryJson(const std::string& file,
                                   const snapshot::SnapshotSummary& summary) {
  const snapshot::SnapshotHeader& header = summary.header;
  nlohmann::ordered_json json = {{"file", file},
                                 {"snapshot_id", header.snapshot_id},
                                 {"nodes", summary.digest.nodes},
                                 {"edges", summary.digest.edges},
                                 {"timestamp", header.to_seq.value()},
                                 {"digest", summary.digest.exact.ToHex()},
                                 {"kind", header.delta ? "delta" : "full"},
                                 {"cluster", header.cluster},
                                 {"indexes", IndexesJson(header.indexes)},
                                 {"history", HistoryJson(header.history)},
                                 {"users", UsersJson(header)}};
  if (!header.delta) return json;
  json["from_timestamp"] = header.from_seq.value();
  json["base"] = nullptr;
  if (!header.base.empty()) json["base"] = header.base;
  json["deletes"] = summary.tombstones;
  return json;
}

}  // namespace graphdb::cli
