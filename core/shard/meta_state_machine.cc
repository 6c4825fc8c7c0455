#include "core/shard/meta_state_machine.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/shard/large_schema.h"
#include "core/shard/meta_members.h"
#include "core/shard/meta_past.h"
#include "core/shard/records.h"
#include "core/shard/restored_data.h"
#include "core/shard/shard_map.h"
#include "core/storage/slots.h"

namespace graphdb::shard {
namespace {

using Body = v1::MetaCommand;

void Refuse(MetaApplyResult* result, std::string why) {
  result->refused = true;
  result->message = std::move(why);
}

void ApplyFound(const v1::Found& found, v1::MetaStateView* state, MetaApplyResult* result) {
  if (!state->cluster_id().empty()) {
    Refuse(result, "the cluster is founded already");
    return;
  }
  if (found.cluster_id().empty() || found.num_shards() == 0 || found.num_shards() > kShardsMax) {
    Refuse(result, absl::StrCat("found: cluster id of ", found.cluster_id().size(), " bytes, ",
                                found.num_shards(), " shards"));
    return;
  }
  state->set_cluster_id(found.cluster_id());
  state->set_num_shards(found.num_shards());
  *state->mutable_members() = found.members();
  ShardMap::Equal(found.num_shards()).ToProto(state->mutable_map());
  state->set_oracle_bound(std::max(state->oracle_bound(), found.oracle_bound()));
  state->set_id_bound(std::max(state->id_bound(), found.id_bound()));
  state->set_peers(found.peers());
  state->set_cluster_key(found.cluster_key());
  // A program that would not enforce the restored constraints must not join.
  state->set_cluster_version(found.has_indexes() ? VersionWith(&Features::indexes)
                                                 : kFirstClusterVersion);
  if (found.has_topology()) {
    state->set_cluster_version(
        std::max(found.cluster_version(), VersionWith(&Features::membership)));
    v1::PutTopology put;
    *put.mutable_topology() = found.topology();
    ApplyTopology(put, state);
  }
  if (found.has_copy()) *state->mutable_copy() = found.copy();
  if (found.has_users()) *state->mutable_users() = found.users();
  if (found.has_history()) *state->mutable_history() = found.history();
  v1::Schema schema = state->schema();  // a restored founder has stored its key sets
  AddFoundingIndexes(found.indexes(), &schema);
  if (schema.revision() != 0) *state->mutable_schema() = std::move(schema);
}

void ApplyAllocate(const v1::AllocateIds& allocate, v1::MetaStateView* state,
                   MetaApplyResult* result) {
  uint64_t first = state->id_bound() + 1;
  // A restore or a sorted import may have raised the bound into that range.
  if (FeaturesOf(*state).import_ids && first >= storage::kImportIdsBegin &&
      !GRAPHDB_MUTANT("rule-M10.skips-import-ids")) {
    first = std::max(first, storage::kImportIdsEnd);
  }
  const bool sound = allocate.count() >= 1 && allocate.count() <= kNumberBlockMax;
  if (!sound || first + allocate.count() >= storage::kPlainIdLimit) {
    Refuse(result, absl::StrCat("allocate ", allocate.count(), " ids after ", first - 1));
    return;
  }
  result->first_id = first;
  result->count = allocate.count();
  state->set_id_bound(first + allocate.count() - 1);
}

void ApplyRaiseAllocators(const v1::RaiseAllocators& raise, v1::MetaStateView* state) {
  if (const uint64_t skipped = raise.skipped_revisions(); skipped != 0) {
    state->mutable_schema()->set_revision(state->schema().revision() + skipped);
    state->mutable_users()->set_revision(state->users().revision() + skipped);
    // A shard may have a revision that was lost.
    if (state->schema().has_large()) {
      v1::LargeSchema* const large = state->mutable_schema()->mutable_large();
      large->clear_recent();
      large->set_recent_from(state->schema().revision());
    }
  }
  if (!GRAPHDB_MUTANT("rule-M1.import-raises-oracle")) {
    state->set_oracle_bound(std::max(state->oracle_bound(), raise.timestamp() + 1));
  }
  if (GRAPHDB_MUTANT("rule-M1.import-raises-ids")) return;
  state->set_id_bound(std::max(state->id_bound(), raise.id()));
  state->set_id_floor(state->id_bound());
}

// The proposer is answered with the state, and sees there whether it has won.
void ApplyPutLive(const v1::PutLiveCell& put, v1::MetaStateView* state) {
  if (put.cell().revision() != state->live().revision() + 1) return;
  *state->mutable_live() = put.cell();
  if (!put.forget_copy()) return;
  const uint64_t revision = state->copy().revision();
  state->clear_copy();
  state->mutable_copy()->set_revision(revision + 1);
}

// The proposer is answered with the state, and sees there whether it has won.
void ApplyBeginHistory(const v1::History& next, v1::MetaStateView* state) {
  const std::string current =
      state->has_history() ? state->history().id() : absl::BytesToHexString(state->cluster_id());
  if (next.parent() == current) *state->mutable_history() = next;
}

absl::Status ChangeLargeSchema(const v1::PutSchema& put, const env::KvReader& engine,
                               v1::Schema* schema, env::KvBatch* batch, MetaApplyResult* result) {
  if (!put.schema().partial()) {
    GRAPHDB_RETURN_IF_ERROR(LoadAllDefinitions(engine, kMetaGroup, schema));
  }
  const v1::PutSchema& change = result->schema_change.emplace(
      put.schema().partial() ? put : Difference(*schema, put.schema()));
  v1::Schema next = change.schema();
  *next.mutable_large() = schema->large();
  GRAPHDB_RETURN_IF_ERROR(NoteDifference(engine, change, next.mutable_large()));
  StoreDifference(kMetaGroup, change, batch);
  next.set_partial(schema->partial());
  next.mutable_indexes()->Swap(schema->mutable_indexes());
  if (!next.partial()) MergeDifference(change, &next);
  *schema = std::move(next);
  return absl::OkStatus();
}

// The commands that also write records beside the state.
absl::Status ApplyWithRecords(const v1::MetaCommand& command, const env::KvReader& engine,
                              v1::MetaStateView* state, env::KvBatch* batch,
                              MetaApplyResult* result) {
  if (command.has_add_marks()) return ApplyMarks(command.add_marks(), engine, state, batch);
  const bool running = state->backup().running();
  const bool adds_catalog_version =
      command.has_put_backup() ? command.put_backup().running() && !running : running;
  if (adds_catalog_version && state->schema().partial()) {
    GRAPHDB_RETURN_IF_ERROR(LoadAllDefinitions(engine, kMetaGroup, state->mutable_schema()));
  }
  if (command.has_put_backup()) return ApplyBackup(command.put_backup(), engine, state, batch);
  if (command.has_put_schema()) {
    const v1::Schema& schema = command.put_schema().schema();
    if (schema.revision() != state->schema().revision() + 1) return absl::OkStatus();
    if (state->schema().has_large()) {
      GRAPHDB_RETURN_IF_ERROR(
          ChangeLargeSchema(command.put_schema(), engine, state->mutable_schema(), batch, result));
    } else if (schema.has_large()) {
      return absl::OkStatus();  // it was derived from a state that a recovery has lost
    } else {
      *state->mutable_schema() = schema;
    }
  } else {
    if (command.put_users().revision() != state->users().revision() + 1) return absl::OkStatus();
    *state->mutable_users() = command.put_users();
  }
  AddCatalogVersion(Timestamp(command.timestamp()), state, batch);
  return absl::OkStatus();
}

absl::Status ApplyBody(const v1::MetaCommand& command, const env::KvReader& engine,
                       v1::MetaStateView* state, env::KvBatch* batch, MetaApplyResult* result) {
  const Body::BodyCase kind = command.body_case();
  if (kind != Body::kFound && kind != Body::BODY_NOT_SET && state->cluster_id().empty()) {
    // The oracle of a group that is not founded yet has nobody to serve.
    Refuse(result, "the cluster is not founded yet");
    return absl::OkStatus();
  }
  switch (kind) {
    case Body::kFound:
      ApplyFound(command.found(), state, result);
      return absl::OkStatus();
    case Body::kRaiseBounds:
      state->set_oracle_bound(
          std::max(state->oracle_bound(), command.raise_bounds().oracle_bound()));
      state->set_id_bound(std::max(state->id_bound(), command.raise_bounds().id_bound()));
      return absl::OkStatus();
    case Body::kAllocateIds:
      ApplyAllocate(command.allocate_ids(), state, result);
      return absl::OkStatus();
    case Body::kPutMember:
      ApplyMember(command.put_member().member(), state);
      return absl::OkStatus();
    case Body::kClusterVersion:
      state->set_cluster_version(
          std::max(state->cluster_version(), command.cluster_version().version()));
      return absl::OkStatus();
    case Body::kPutCopy:
      // The proposer is answered with the state, and sees there whether it has won.
      if (command.put_copy().state().revision() == state->copy().revision() + 1) {
        *state->mutable_copy() = command.put_copy().state();
      }
      return absl::OkStatus();
    case Body::kRaiseAllocators:
      ApplyRaiseAllocators(command.raise_allocators(), state);
      return absl::OkStatus();
    case Body::kPutLive:
      ApplyPutLive(command.put_live(), state);
      return absl::OkStatus();
    case Body::kPutSchema:
    case Body::kPutUsers:
    case Body::kAddMarks:
    case Body::kPutBackup:
      return ApplyWithRecords(command, engine, state, batch, result);
    case Body::kPutTopology:
      ApplyTopology(command.put_topology(), state);
      return absl::OkStatus();
    case Body::kReportReplicas:
      ApplyReport(command.report_replicas(), state);
      return absl::OkStatus();
    case Body::kPutFeed:
      if (command.put_feed().revision() == state->feed().revision() + 1) {
        *state->mutable_feed() = command.put_feed();
      }
      return absl::OkStatus();
    case Body::kRotateKey:
      ApplyRotateKey(command.rotate_key(), state);
      return absl::OkStatus();
    case Body::kBeginHistory:
      ApplyBeginHistory(command.begin_history().history(), state);
      return absl::OkStatus();
    case Body::BODY_NOT_SET:
      break;
  }
  return absl::UnimplementedError("meta command of a kind this version does not know");
}

std::vector<uint64_t> RisingMetaFieldsOf(const v1::MetaStateView& state) {
  const v1::PastState& past = state.past();
  return {state.oracle_bound(),     state.id_bound(),
          state.id_floor(),         state.cluster_version(),
          state.key_epoch(),        state.key_enforced(),
          state.formed(),           state.schema().revision(),
          state.users().revision(), state.copy().revision(),
          state.live().revision(),  state.backup().revision(),
          state.feed().revision(),  state.topology().revision(),
          past.clock_ms(),          past.first_block(),
          past.kept_block(),        past.next_block(),
          past.last_timestamp(),    past.kept_from(),
          past.first_catalog(),     past.next_catalog()};
}

// Rules B4 and B5.
void CheckPastChange(const v1::MetaCommand& command, const v1::MetaStateView& was,
                     const v1::MetaStateView& is) {
  const v1::PastState& past = is.past();
  GRAPHDB_CHECK_LE(past.first_block(), past.kept_block());
  GRAPHDB_CHECK(past.kept_block() < past.next_block() || past.next_block() == 0);
  GRAPHDB_CHECK_LE(past.kept_from(), past.last_timestamp());
  GRAPHDB_CHECK_EQ(past.next_block() > was.past().next_block(),
                   past.last_timestamp() > was.past().last_timestamp());
  GRAPHDB_CHECK_EQ(past.first_catalog() < past.next_catalog(), is.backup().running());
  const bool changes_catalog =
      (command.has_put_schema() && is.schema().revision() != was.schema().revision()) ||
      (command.has_put_users() && is.users().revision() != was.users().revision());
  const bool adds_version = is.backup().running() && (changes_catalog || !was.backup().running());
  GRAPHDB_CHECK_EQ(past.next_catalog() - was.past().next_catalog(), adds_version ? 1u : 0u);
  GRAPHDB_CHECK(!adds_version || !is.schema().partial());
}

// The postconditions of an entry of a founded cluster. They hold for any commands.
void CheckMetaChange(const v1::MetaCommand& command, const MetaApplyResult& result,
                     const v1::MetaStateView& was, const v1::MetaStateView& is) {
  GRAPHDB_CHECK(absl::c_equal(RisingMetaFieldsOf(was), RisingMetaFieldsOf(is), std::less_equal<>()))
      << "by a command of kind " << command.body_case();
  GRAPHDB_CHECK(is.cluster_id() == was.cluster_id() && is.num_shards() == was.num_shards());
  GRAPHDB_CHECK_GE(is.oracle_bound(), command.raise_bounds().oracle_bound());
  GRAPHDB_CHECK_LE(is.id_floor(), is.id_bound());
  if (command.has_allocate_ids() && !result.refused) {
    GRAPHDB_CHECK_GT(result.first_id, was.id_bound());
    GRAPHDB_CHECK_LE(result.first_id + result.count - 1, is.id_bound());
  }
  GRAPHDB_CHECK(is.cluster_key() == was.cluster_key() || was.cluster_key().empty() ||
                (is.cluster_key() == was.next_key() && is.next_key().empty()));
  std::set<uint32_t> nodes;
  for (const v1::MetaMember& member : is.members()) {
    GRAPHDB_CHECK(nodes.insert(member.node()).second) << member.node();
    if (!HasTopology(is)) continue;
    const int node = static_cast<int>(member.node());
    GRAPHDB_CHECK(node < is.topology().members_size() &&
                  !IsRetired(is.topology().members(node), StoreId(member.store_id())));
  }
  CheckPastChange(command, was, is);
  if (!is.schema().has_large() || is.schema().partial()) return;
  const v1::LargeSchema recount = SummaryOf(is.schema());
  GRAPHDB_CHECK_EQ(is.schema().large().count(), recount.count());
  GRAPHDB_CHECK_EQ(is.schema().large().bytes(), recount.bytes());
}

std::string StateKeyOfMeta() { return StateKey(kMetaGroup); }

void StoreMetaState(v1::MetaStateView* state, env::KvBatch* batch) {
  if (FeaturesOf(*state).large_schemas && IsLarge(state->schema())) {
    v1::Schema* const schema = state->mutable_schema();
    if (!schema->has_large()) {
      StoreDifference(kMetaGroup, Difference(v1::Schema(), *schema), batch);
      v1::LargeSchema summary = SummaryOf(*schema);
      *schema->mutable_large() = std::move(summary);
    }
    schema->clear_indexes();
    schema->set_partial(true);
  }
  batch->Put(StateKeyOfMeta(), EncodeRecord(*state));
}

}  // namespace

absl::StatusOr<MetaApplyResult> MetaStateMachine::Apply(Term term, LogIndex index,
                                                        absl::string_view command,
                                                        const env::KvReader& engine,
                                                        env::KvBatch* batch) const {
  v1::MetaCommand parsed;
  if (!parsed.ParseFromArray(command.data(), static_cast<int>(command.size()))) {
    return absl::DataLossError(
        absl::StrCat("meta: malformed entry ", index.value(), " of term ", term.value()));
  }
  if (parsed.version() != kMetaCommandVersion) {
    return absl::UnimplementedError(
        absl::StrCat("meta: entry ", index.value(), " has version ", parsed.version()));
  }
  if (parsed.has_cluster_version()) {
    GRAPHDB_RETURN_IF_ERROR(
        CheckClusterVersion("the cluster", parsed.cluster_version().version(), newest_));
  }
  if (parsed.found().has_topology()) {
    const uint32_t version =
        std::max(parsed.found().cluster_version(), VersionWith(&Features::membership));
    GRAPHDB_RETURN_IF_ERROR(CheckClusterVersion("the cluster", version, newest_));
  }
  MetaApplyResult result;
  result.proposer_term = Term(parsed.proposer_term());
  result.proposal = parsed.proposal();
  result.kind = parsed.body_case();
  GRAPHDB_ASSIGN_OR_RETURN(v1::MetaStateView state, LoadBrief(engine));
  const bool checks = CostlyChecksEnabled() && !state.cluster_id().empty();
  const auto before = checks ? std::optional(state) : std::nullopt;
  GRAPHDB_RETURN_IF_ERROR(ApplyBody(parsed, engine, &state, batch, &result));
  if (before.has_value()) CheckMetaChange(parsed, result, *before, state);
  GRAPHDB_CHECK_SIM(!result.refused || batch->empty());
  if (!result.refused) StoreMetaState(&state, batch);
  result.oracle_bound = Timestamp(state.oracle_bound());
  return result;
}

absl::StatusOr<v1::MetaStateView> MetaStateMachine::Load(const env::KvReader& engine) {
  GRAPHDB_ASSIGN_OR_RETURN(v1::MetaStateView state, LoadBrief(engine));
  if (state.schema().partial()) {
    GRAPHDB_RETURN_IF_ERROR(LoadAllDefinitions(engine, kMetaGroup, state.mutable_schema()));
  }
  return state;
}

absl::StatusOr<v1::MetaStateView> MetaStateMachine::LoadBrief(const env::KvReader& engine) {
  GRAPHDB_ASSIGN_OR_RETURN(std::optional<v1::MetaStateView> state,
                           GetRecord<v1::MetaStateView>(engine, "meta state", StateKeyOfMeta()));
  return state.has_value() ? *std::move(state) : v1::MetaStateView();
}

}  // namespace graphdb::shard
