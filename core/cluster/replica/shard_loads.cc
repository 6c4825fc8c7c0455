// The entries of a shard that add their keys as a sorted load (entry_load.h).
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/wire_format_lite.h>

#include <optional>
#include <utility>

#include "core/base/status_macros.h"
#include "core/cluster/replica/shard_host.h"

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

}  // namespace

bool ShardHost::NeedsLoad(const raft::Entry& entry) {
  const std::optional<v1::ShardCommand> command = SmallControlOf(entry);
  return command.has_value() &&
         (command->control().has_ingest_run() || command->control().build_step().has_ingest_part());
}

Task<absl::StatusOr<PreparedLoad>> ShardHost::PrepareLoad(const raft::Entry& entry) {
  const v1::ShardCommand command = SmallControlOf(entry).value_or(v1::ShardCommand());
  if (command.control().has_build_step()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(auto entries, co_await parts_.Take(group_.group(), command));
    co_return PreparedLoad{std::move(entries), ""};
  }
  co_return PreparedLoad();
}

absl::Status ShardHost::ApplyLoaded(const raft::Entry& entry, const std::string& note,
                                    env::KvBatch* batch) {
  return Apply(entry, batch);
}

}  // namespace graphdb::cluster
