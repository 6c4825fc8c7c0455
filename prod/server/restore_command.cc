#include "prod/server/restore_command.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/escape.h"
#include "core/base/status_macros.h"
#include "core/graph/schema_rules.h"
#include "core/migrate/restore.h"
#include "core/storage/keys.h"
#include "prod/config/machine.h"
#include "prod/env/event_loop.h"
#include "prod/env/file_import_source.h"
#include "prod/env/system_clock.h"
#include "prod/rocks/sst_bulk_load.h"
#include "prod/server/restore_backup.h"
#include "prod/server/restore_target.h"
#include "prod/terminal/plural.h"
#include "prod/terminal/progress.h"

namespace graphdb::prod {
namespace {

using migrate::Restore;
using storage::RestoreMarker;

// The progress line on a terminal. Each phase has its own rate and remaining time.
class Phases {
 public:
  void Read(uint64_t bytes, std::optional<double> fraction) {
    Enter("Reading", "bytes", bytes).Update(bytes, fraction);
  }
  void Count(const char* phase, uint64_t done, uint64_t total) {
    const double fraction =
        static_cast<double>(done) / static_cast<double>(std::max<uint64_t>(total, 1));
    Enter(phase, "entries", done).Update(done, std::min(fraction, 1.0));
  }

 private:
  terminal::Progress& Enter(absl::string_view phase, const char* unit, uint64_t done) {
    if (phase != phase_ || done < done_) line_.emplace(std::string(phase), unit);
    phase_ = phase;
    done_ = done;
    return *line_;
  }

  absl::string_view phase_;
  uint64_t done_ = 0;
  std::optional<terminal::Progress> line_;
};

absl::Status About(absl::string_view subject, const absl::Status& status) {
  return absl::Status(status.code(), absl::StrCat(subject, ": ", status.message()));
}

std::string Report(const RestoreOptions& options, const Restore& restore,
                   const RestoreMarker& marker, const std::string& damage) {
  const std::string graph = absl::StrCat(terminal::Counted(marker.nodes, "node"), " and ",
                                         terminal::Counted(marker.edges, "edge"), " at timestamp ",
                                         marker.to_seq.value());
  const std::string& folder = options.data_dir;
  const std::string& file = restore.header().snapshot_id;
  std::string text;
  if (restore.outcome() == Restore::Outcome::kRepaired || !damage.empty()) {
    text = absl::StrCat("repaired ", folder, ": ", damage.empty() ? restore.difference() : damage,
                        "\n");
  } else if (restore.outcome() == Restore::Outcome::kUnchanged) {
    text = absl::StrCat(folder, " already holds everything in ",
                        options.incremental ? "delta " : "snapshot ", file, "\n");
  } else if (options.incremental) {
    text = absl::StrCat("applied delta ", file, "\n");
  }
  if (options.force_consistency) absl::StrAppend(&text, "verified every node and relationship\n");
  if (options.incremental) {
    absl::StrAppend(&text, "last snapshot ", marker.snapshot_id, ", id bound ", marker.id_bound,
                    "\n");
  }
  for (const graph::IndexDefinition& index : marker.indexes) {
    absl::StrAppend(&text, "restored ", EscapeControl(graph::Describe(index)), "\n");
  }
  if (!marker.users.empty()) {
    absl::StrAppend(&text, "restored ", terminal::Counted(marker.users.size(), "user"), "\n");
  }
  absl::StrAppend(&text, "restored ", graph, " into ", folder, ", digest ", marker.digest, "\n");
  if (marker.state != RestoreMarker::State::kComplete) {
    absl::StrAppend(&text, "warning: the folder lacks the changes from timestamp ",
                    marker.to_seq.value(), " to ", marker.pending_through.value(),
                    ", and no node starts on it until you apply them with --incremental\n");
  }
  return text;
}

// Empty if the folder has the users that the source had at the file's timestamp.
std::string UsersWarning(const RestoreOptions& options, const snapshot::SnapshotHeader& header,
                         const RestoreMarker& marker) {
  constexpr absl::string_view kOpen =
      "the restored database is open to everyone until you run `graphdb-cli user add`";
  if (options.without_users) return absl::StrCat("the users were left out; ", kOpen);
  if (header.users.has_value() || header.to_seq < marker.to_seq) return "";
  return absl::StrCat(
      "the file records no users, because it is an export or comes from an earlier release; ",
      marker.users.empty() ? kOpen : "the folder keeps the users of the earlier files");
}

SstBulkLoad::Options LoadOptions(RestoreTarget& target, std::string folder, Phases& phases) {
  SstBulkLoad::Options options;
  options.folder = std::move(folder);
  options.section_prefix_bytes = storage::kKeyHeadBytes;  // The founder adds indexes in between.
  options.processors = config::ThisMachine().processors;
  options.ingest = [&target](const auto& files) { return target.IngestFiles(files); };
  options.on_progress = [&phases](uint64_t done, uint64_t total) {
    phases.Count("Writing", done, total);
  };
  return options;
}

// `source` is the text of a snapshot or delta, which is read once from start to end.
absl::StatusOr<std::string> RestoreFrom(const RestoreOptions& options, env::ImportSource& source,
                                        migrate::LaterChanges* changes, Phases& phases) {
  SystemClock clock;
  EventLoop loop(&clock);
  const Restore* running = nullptr;
  GRAPHDB_ASSIGN_OR_RETURN(
      const std::unique_ptr<RestoreTarget> target,
      RestoreTarget::Open({
          .data_dir = options.data_dir,
          .incremental = options.incremental,
          .force_consistency = options.force_consistency,
          .post =
              [&loop](RocksKv::Callback callback) { loop.Post("io.done", std::move(callback)); },
          .snapshot_id = [&running] { return running->header().snapshot_id; },
      }));

  SstBulkLoad load(loop, LoadOptions(*target, target->staging_folder(), phases));
  SstBulkLoad derived_load(loop, LoadOptions(*target, target->derived_staging_folder(), phases));

  Restore::Options restore_options;
  restore_options.incremental = options.incremental;
  restore_options.force_consistency = options.force_consistency;
  restore_options.without_users = options.without_users;
  restore_options.lost_marker = target->RecordedOrigin();
  restore_options.on_check = [&phases](uint64_t done, uint64_t total) {
    phases.Count("Checking", done, total);
  };
  restore_options.on_derive = [&phases](uint64_t done, uint64_t total) {
    phases.Count("Indexing", done, total);
  };
  absl::StatusOr<RestoreMarker> marker;
  const auto restore = std::make_shared<Restore>(
      Restore::Ports{source, *target, load, loop, changes, &derived_load},
      std::move(restore_options), [&](absl::StatusOr<RestoreMarker> result) {
        marker = std::move(result);
        loop.Stop();
      });
  running = restore.get();
  restore->Start();
  loop.Run();
  loop.DropAll();

  if (!marker.ok()) {
    const std::string& input = changes == nullptr ? options.snapshot_file : options.backup.url;
    return About(restore->file_at_fault() ? input : "--data-dir: " + options.data_dir,
                 marker.status());
  }
  GRAPHDB_RETURN_IF_ERROR(target->Finish(*marker));
  const std::string warning = UsersWarning(options, restore->header(), *marker);
  if (!warning.empty() && options.warn != nullptr) options.warn(warning);
  if (changes != nullptr && marker->nodes == 0 && options.warn != nullptr) {
    options.warn("the backup has an empty graph at this moment; check --from, --history and --at");
  }
  return Report(options, *restore, *marker, target->damage());
}

}  // namespace

absl::StatusOr<std::string> RestoreSnapshot(const RestoreOptions& options) {
  Phases phases;
  if (options.backup.url.empty()) {
    const auto show = [&phases](uint64_t bytes, std::optional<double> fraction) {
      phases.Read(bytes, fraction);
    };
    GRAPHDB_ASSIGN_OR_RETURN(const std::unique_ptr<env::ImportSource> file,
                             FileImportSource::Open(options.snapshot_file, show));
    return RestoreFrom(options, *file, nullptr, phases);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const std::unique_ptr<BackupInput> input, BackupInput::Open(options));
  migrate::BackupSource& source = input->source();
  source.set_on_progress([&phases](uint64_t done, uint64_t bytes) {
    phases.Read(done, static_cast<double>(done) / static_cast<double>(std::max(bytes, done + 1)));
  });
  GRAPHDB_ASSIGN_OR_RETURN(const std::string report, RestoreFrom(options, source, &source, phases));
  if (!source.route().warning.empty() && options.warn != nullptr)
    options.warn(source.route().warning);
  return input->Describe() + report;
}

}  // namespace graphdb::prod
