#include "core/cluster/read_cache/image_pages.h"

#include <algorithm>
#include <utility>

#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/base/threshold.h"
#include "core/cluster/replica/applied_record.h"
#include "core/env/workers.h"
#include "core/shard/image_read.h"
#include "core/shard/records.h"
#include "core/txn/client/read_status.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::cluster::read_cache {
namespace {

// A scan reads this many shards at a time, which bounds its pages in memory.
constexpr Threshold kShardsLoadedAtOnce{"image-load-shards", 8};

// A replica has no applied record while a snapshot replaces its keys.
absl::StatusOr<v1::ImagePage> PageOfReplica(const env::KvReader& reader, ShardId shard,
                                            LogIndex needed, const v1::ReadRequest& request,
                                            const shard::ImageLimits& limits) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto applied, ReadApplied(reader, shard));
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, shard::GetRecord<v1::ShardStateRecord>(
                                                 reader, "shard state", shard::StateKey(shard)));
  if (!applied.has_value() || !state.has_value() ||
      (applied->index < needed && !GRAPHDB_MUTANT("rule-R1.replica-has-applied"))) {
    return v1::ImagePage();
  }
  GRAPHDB_COVER("image.read_locally");
  return shard::ReadImagePage(reader, shard, *state, request.image(), Timestamp(request.read_ts()),
                              limits);
}

}  // namespace

ImagePages::ImagePages(ImageSource source, v1::ReadRequest request, Lineages* lineages)
    : source_(source), request_(std::move(request)), lineages_(lineages) {
  for (const shard::ShardEntry& entry : source.shards.map().shards()) {
    open_.push_back({entry.shard, "", LogIndex()});
  }
}

std::optional<Completion<v1::ImagePage>> ImagePages::ReadLocally(const Cursor& cursor) const {
  const control::Context& context = source_.context;
  // A leader on this node is as near, and it knows the dead spans.
  if (cursor.applied == LogIndex() || context.env.workers == nullptr ||
      context.host.Group(cursor.shard) == nullptr ||
      context.host.LeaderOf(cursor.shard) == context.options.self) {
    return std::nullopt;
  }
  const v1::Damage damage = context.host.DamageOf(context.options.self);
  if (!damage.files().empty() || !damage.groups().empty()) return std::nullopt;
  v1::ReadRequest request = request_;
  request.mutable_image()->set_from(cursor.from);
  const shard::ImageLimits limits{context.options.tuning.read_entries_max,
                                  context.options.tuning.read_bytes_max};
  return env::OnWorker(context.env.workers, env::Workers::Lane::kBackground, "image.read",
                       [snapshot = context.env.kv.Snapshot(), cursor, request, limits] {
                         return PageOfReplica(*snapshot, cursor.shard, cursor.applied, request,
                                              limits)
                             .value_or(v1::ImagePage());
                       });
}

absl::Status ImagePages::Take(Cursor cursor, v1::ImagePage page, Pages* pages) {
  if (page.lineage().empty()) return absl::OutOfRangeError("a shard cannot tell what has changed");
  if (lineages_->try_emplace(cursor.shard, page.lineage()).first->second != page.lineage()) {
    return absl::FailedPreconditionError("data has been imported or migrated");
  }
  cursor.from = page.resume();
  if (cursor.applied == LogIndex()) cursor.applied = LogIndex(page.applied_index());
  if (!cursor.from.empty()) open_.push_back(std::move(cursor));
  if (!page.nodes().empty() || !page.relationships().empty()) pages->push_back(std::move(page));
  return absl::OkStatus();
}

txn::AsyncOr<Pages> ImagePages::Next() {
  const bool scans = request_.image().part() != v1::ImageRead::CHANGES;
  std::vector<std::pair<Cursor, Completion<v1::ImagePage>>> local;
  std::vector<Cursor> asked;
  txn::ShardRequests requests;
  // A round of a scan is one step of the budget for background work, and should be short.
  const size_t scanned_at_once = source_.context.background.limited() ? 1 : kShardsLoadedAtOnce();
  for (size_t left = scans ? scanned_at_once : SIZE_MAX; left > 0 && !done(); --left) {
    const Cursor& cursor = open_.front();
    if (auto page = ReadLocally(cursor)) {
      local.emplace_back(cursor, *std::move(page));
    } else {
      v1::ReadRequest& read =
          *requests.emplace_back(cursor.shard, v1::ShardRequest()).second.mutable_read();
      read = request_;
      read.mutable_image()->set_from(asked.emplace_back(cursor).from);
    }
    open_.pop_front();
  }
  txn::ShardAnswers answers = co_await txn::SendAll(source_.shards, std::move(requests));
  Pages pages;
  for (size_t i = 0; i < answers.size(); ++i) {
    GRAPHDB_CO_RETURN_IF_ERROR(txn::ReadStatus(answers[i]));
    GRAPHDB_CO_RETURN_IF_ERROR(
        Take(asked[i], std::move(*answers[i]->mutable_read()->mutable_image()), &pages));
  }
  for (auto& read : local) {
    v1::ImagePage page = co_await read.second;
    if (page.lineage().empty()) {
      open_.emplace_back(read.first).applied = LogIndex();
    } else {
      GRAPHDB_CO_RETURN_IF_ERROR(Take(read.first, std::move(page), &pages));
    }
  }
  co_return pages;
}

}  // namespace graphdb::cluster::read_cache
