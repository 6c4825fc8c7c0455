// The entries of a shard that add their keys as a sorted load (entry_load.h).
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <memory>
#include <optional>
#include <utility>

#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/shard_host.h"
#include "core/env/workers.h"
#include "core/shard/index/label_records.h"
#include "core/shard/records.h"
#include "core/shard/run_target.h"

namespace graphdb::cluster {
namespace {

// Every entry comes by here, so only those that are small and have a control are parsed.
std::optional<v1::ShardCommand> SmallControlOf(const raft::Entry& entry) {
  using Wire = google::protobuf::internal::WireFormatLite;
  constexpr size_t kBytesMax = 4096;
  if (entry.data.size() > kBytesMax) return std::nullopt;
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const uint8_t*>(entry.data.data()),
                                            static_cast<int>(entry.data.size()));
  for (uint32_t tag = in.ReadTag(); tag != 0; tag = in.ReadTag()) {
    if (Wire::GetTagFieldNumber(tag) == v1::ShardCommand::kControlFieldNumber) {
      v1::ShardCommand command;
      if (command.ParseFromArray(entry.data.data(), static_cast<int>(entry.data.size()))) {
        return command;
      }
    }
    if (!Wire::SkipField(&in, tag)) break;
  }
  return std::nullopt;
}

absl::StatusOr<v1::ShardStateRecord> StateBeforeLoad(const env::KvReader& reader, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(auto state, shard::GetRecord<v1::ShardStateRecord>(
                                           reader, "shard state", shard::StateKey(shard)));
  return std::move(state).value_or(v1::ShardStateRecord());
}

}  // namespace

bool ShardHost::NeedsLoad(const raft::Entry& entry) {
  const std::optional<v1::ShardCommand> command = SmallControlOf(entry);
  if (!command.has_value()) return false;
  if (command->control().build_step().has_ingest_part()) return true;
  if (!command->control().has_ingest_run()) return false;
  const absl::StatusOr<v1::ShardStateRecord> state = StateBeforeLoad(env_.kv, group_.group());
  if (!state.ok()) return true;  // PrepareLoad reports it
  return command->epoch() == state->epoch() &&
         shard::IsToBeIngested(*state, command->control().ingest_run());
}

Task<absl::StatusOr<PreparedLoad>> ShardHost::PrepareLoad(const raft::Entry& entry) {
  const v1::ShardCommand command = SmallControlOf(entry).value_or(v1::ShardCommand());
  if (command.control().has_build_step()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(auto entries, co_await parts_.Take(group_.group(), command));
    PreparedLoad load{std::move(entries), ""};
    if (command.control().build_step().ingest_part().generation() != 0 &&
        !GRAPHDB_MUTANT("rule-X7.load-clears-cache")) {
      load.on_ingested = [this] { nodes_.ForgetUniqueKeys(); };
    }
    co_return load;
  }
  co_return co_await LoadRun(command.control().ingest_run());
}

absl::Status ShardHost::ApplyLoaded(const raft::Entry& entry, const std::string& note,
                                    env::KvBatch* batch) {
  v1::ShardCommand command = SmallControlOf(entry).value_or(v1::ShardCommand());
  if (!command.control().has_ingest_run()) return Apply(entry, batch);
  if (!command.mutable_control()->mutable_ingest_run()->mutable_summary()->ParseFromString(note)) {
    return absl::DataLossError("storage.data_dir: the record of an unfinished load is malformed");
  }
  // The versions have not passed through a batch.
  cache_.Clear();
  nodes_.Clear();
  return Apply({entry.term, entry.index, entry.kind, command.SerializeAsString()}, batch);
}

Task<absl::StatusOr<PreparedLoad>> ShardHost::LoadRun(v1::IngestRun run) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(v1::ShardStateRecord state, StateBeforeLoad(env_.kv, group_.group()));
  GRAPHDB_CO_RETURN_IF_ERROR(shard::LoadAllIndexes(env_.kv, group_.group(), &state));
  run_loader_ =
      std::make_unique<RunLoader>(env_.kv, group_.group(), std::move(state), std::move(run));
  absl::Status status;
  while (status.ok() && !run_loader_->done()) {
    auto step = env::OnWorker(env_.workers, env::Workers::Lane::kBackground, "run.load",
                              [loader = run_loader_.get()] { return loader->Step(); });
    status = co_await step;
    run_loader_->DropSnapshotIfUnneeded();
  }
  const std::unique_ptr<RunLoader> loader = std::move(run_loader_);
  if (!status.ok()) co_return status;
  co_return loader->Take();
}

}  // namespace graphdb::cluster
