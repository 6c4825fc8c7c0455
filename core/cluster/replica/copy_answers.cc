#include "core/cluster/replica/copy_answers.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/replica/applied_record.h"
#include "core/cluster/replica/counting_reader.h"
#include "core/cluster/replica/damage.h"
#include "core/shard/change_log.h"
#include "core/shard/records.h"

namespace graphdb::cluster {
namespace {

// Unset also while a snapshot replaces the shard's keys.
absl::StatusOr<std::optional<v1::ShardStateRecord>> StateOfWholeShard(const env::KvReader& reader,
                                                                      ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto applied, ReadApplied(reader, shard));
  if (!applied.has_value()) return std::nullopt;
  return shard::GetRecord<v1::ShardStateRecord>(reader, "shard state", shard::StateKey(shard));
}

// The rest of `range` from the record that the response should have had next. Unset if it has no
// such gap. A packed page ends before a gap, so the next request is the one that gets no records.
std::optional<v1::ReadChanges> RestAfterGap(v1::ReadChanges range,
                                            const v1::ShardResponse& response) {
  if (!range.packed()) range.clear_above();
  if (response.status() == v1::SHARD_BUSY) return range;
  for (const v1::ChangeRecord& record : response.changes().records()) {
    if (record.number() != range.first()) return range;
    range.set_first(range.first() + 1);
  }
  return std::nullopt;
}

// The shard's state says which records are stored, so a replica that is merely behind passes.
absl::Status CheckFirstChange(const env::KvReader& reader, const std::string& node, ShardId shard,
                              v1::ReadChanges range) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, StateOfWholeShard(reader, shard));
  if (!state.has_value()) return absl::OkStatus();
  const v1::ChangeLogState& log = state->changes();
  range.set_end(std::min(range.end(), log.next()));
  if (range.first() < log.first() || range.first() >= range.end()) return absl::OkStatus();
  const absl::Status read = shard::ReadPackedChanges(shard, reader, range, {1, 1}).status();
  if (!absl::IsUnavailable(read)) return absl::OkStatus();
  return DamageError({node}, absl::StrCat(GroupText(shard), " has logged changes ", log.first(),
                                          " to ", log.next() - 1, ", but ", read.message()));
}

// A scan has computed the digest, and it covers the newest versions, as the counts do.
absl::Status CheckLiveDigest(const env::KvReader& reader, const std::string& node, ShardId shard) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto state, StateOfWholeShard(reader, shard));
  if (!state.has_value() || !state->live().digest().complete()) return absl::OkStatus();
  GRAPHDB_ASSIGN_OR_RETURN(const auto counted, StoredTotals(reader, shard, *state));
  if (!counted.has_value()) return absl::OkStatus();
  const v1::ShardDigest& digest = state->live().digest();
  return CompareTotals(node, shard, {digest.nodes(), digest.relationships()}, *counted);
}

}  // namespace

ShardAnswer WithCopyChecks(const NodeOptions& options, env::Env& env, const GroupHost& group,
                           const v1::ShardRequest& request, ShardAnswer answer) {
  const ShardId shard = group.group();
  if (request.read().for_copy()) {
    return [&options, answer = std::move(answer)](v1::ShardResponse response) mutable {
      if (response.has_read()) response.mutable_read()->set_served_by(options.self.value() + 1);
      answer(std::move(response));
    };
  }
  if (request.read().has_image() && request.read().image().part() != v1::ImageRead::CHANGES) {
    return [&group, answer = std::move(answer)](v1::ShardResponse response) mutable {
      if (response.read().has_image()) {
        response.mutable_read()->mutable_image()->set_applied_index(group.applied().index.value());
      }
      answer(std::move(response));
    };
  }
  if (request.has_changes() && !GRAPHDB_MUTANT("rule-K1.change-log")) {
    return [&options, &env, &group, shard, range = request.changes(),
            answer = std::move(answer)](v1::ShardResponse response) mutable {
      if (const std::optional<v1::ReadChanges> rest = RestAfterGap(range, response)) {
        const absl::Status stored = CheckFirstChange(env.kv, OwnNodeName(options), shard, *rest);
        if (!stored.ok()) {
          group.NoteContradiction(stored);
          response.Clear();
          response.set_status(v1::SHARD_BUSY);  // the next leader may have the record
          response.set_message(std::string(stored.message()));
        }
      }
      answer(std::move(response));
    };
  }
  if (request.control().live_role().role().mode() == v1::LIVE_FENCED &&
      !GRAPHDB_MUTANT("rule-K1.live-digest")) {
    return [&options, &env, shard, answer = std::move(answer)](v1::ShardResponse response) mutable {
      if (response.has_control()) {
        const absl::Status equal = CheckLiveDigest(env.kv, OwnNodeName(options), shard);
        response.mutable_control()->set_digest_damage(std::string(equal.message()));
      }
      answer(std::move(response));
    };
  }
  return answer;
}

}  // namespace graphdb::cluster
