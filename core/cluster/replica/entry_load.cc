#include "core/cluster/replica/entry_load.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/storage/keys.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kLoadStallPoll = Duration::Milliseconds(10);
constexpr Duration kLoadRetryPause = Duration::Seconds(1);
constexpr int kLoadAttemptsMax = 3;

}  // namespace

std::string LoadingRecordKey(ShardId group) {
  return storage::ShardKey(storage::Tag::kShardMeta, group, "loading");
}

Completion<void> EntryLoad::Sleep(Duration duration) {
  Completion<void> later;
  env_.scheduler.After(duration, "group.load", [later]() mutable { later.Resolve(); });
  return later;
}

Task<void> EntryLoad::AwaitEngine() {
  while (env_.kv.Stalled()) co_await Sleep(kLoadStallPoll);
}

Task<void> EntryLoad::Prefetch(StateMachine& machine, const raft::Entry& entry) {
  GRAPHDB_COVER("cluster.entry_prefetched");
  co_await machine.Prefetch(entry);
  co_await AwaitEngine();
}

Task<absl::Status> EntryLoad::Flush() {
  Completion<absl::Status> flushed;
  env_.kv.RequestFlush(
      [flushed](absl::Status status) mutable { flushed.Resolve(std::move(status)); });
  GRAPHDB_CO_RETURN_IF_ERROR(co_await flushed);
  co_await AwaitEngine();
  co_return absl::OkStatus();
}

Task<absl::StatusOr<PreparedLoad>> EntryLoad::Prepare(StateMachine& machine,
                                                      const raft::Entry& entry) {
  int failures = 0;
  for (bool first = true;;) {  // ends when the disk has room
    absl::StatusOr<PreparedLoad> load = co_await machine.PrepareLoad(entry);
    // The next attempt has new temporary files.
    if (absl::IsUnavailable(load.status()) && ++failures < kLoadAttemptsMax) {
      env_.log.Log(env::LogLevel::kWarning, "cluster",
                   absl::StrCat(GroupText(group_), ": a sorted load has failed and is repeated: ",
                                load.status().message()));
      continue;
    }
    if (!absl::IsResourceExhausted(load.status())) co_return load;
    GRAPHDB_COVER("cluster.load_waits_for_room");
    if (std::exchange(first, false)) {
      env_.log.Log(env::LogLevel::kWarning, "cluster",
                   absl::StrCat(GroupText(group_), ": this replica waits for free space in ",
                                "storage.data_dir: ", load.status().message()));
    }
    co_await Sleep(kLoadRetryPause);
  }
}

Task<absl::StatusOr<std::string>> EntryLoad::Run(StateMachine& machine, raft::Entry entry) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(PreparedLoad load, co_await Prepare(machine, entry));
  co_await AwaitEngine();
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::optional<std::string> earlier,
                              env_.kv.Get(LoadingRecordKey(group_)));
  if (earlier.has_value() && !GRAPHDB_MUTANT("rule-L8.keeps-note")) {
    GRAPHDB_COVER("cluster.load_repeated");
    load.note = *std::move(earlier);
  }
  if (load.entries == nullptr) co_return std::move(load.note);
  // With the entry's own index, the engine would report the entry as durable too early.
  const LogIndex applied = entry.index.Prev();
  env::KvBatch batch;
  batch.Put(LoadingRecordKey(group_), load.note);
  GRAPHDB_CO_RETURN_IF_ERROR(env_.kv.Write(group_, applied, std::move(batch)));
  if (!GRAPHDB_MUTANT("rule-L8.flush-first")) GRAPHDB_CO_RETURN_IF_ERROR(co_await Flush());
  Completion<absl::Status> ingested;
  env_.kv.Ingest(group_, applied, std::move(load.entries),
                 [ingested](absl::Status status) mutable { ingested.Resolve(std::move(status)); });
  GRAPHDB_CO_RETURN_IF_ERROR(co_await ingested);
  GRAPHDB_COVER("cluster.load_ingested");
  if (load.on_ingested != nullptr) load.on_ingested();
  co_await AwaitEngine();
  co_return std::move(load.note);
}

}  // namespace graphdb::cluster
