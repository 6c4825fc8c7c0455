#include "core/cluster/schema/advance.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/schema/barriers.h"
#include "core/cluster/schema/key_sets.h"
#include "core/graph/schema_rules.h"
#include "core/shard/index/build.h"
#include "core/shard/index/follow.h"
#include "core/shard/records.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/property_constraints.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::cluster::schema {
namespace {

using Breach = std::optional<txn::Breach>;

bool IsBuilt(const control::ControlReplies& replies, const std::string& name) {
  return std::none_of(replies.begin(), replies.end(), [&](const v1::ShardControlReply& shard) {
    return std::find(shard.unbuilt().begin(), shard.unbuilt().end(), name) != shard.unbuilt().end();
  });
}

// Asking the shards costs each a log entry. That is needless while an up-to-date replica of this
// node shows that the index is waiting for a part.
bool AwaitsLocalPart(const control::Context& context, const std::string& name) {
  for (uint16_t number = 0; number < context.options.num_shards; ++number) {
    const ShardId id(number);
    const GroupHost* const replica = context.host.Group(id);
    if (replica == nullptr || replica->leader_node() == kNoNode || replica->lag() != 0) continue;
    const std::optional<v1::ShardStateRecord> state =
        shard::GetRecord<v1::ShardStateRecord>(context.env.kv, "shard state", shard::StateKey(id))
            .value_or(std::nullopt);
    if (!state.has_value() || shard::FindOpenPart(state->indexes()) == nullptr) continue;
    v1::ShardControlReply report;
    if (shard::ReportSchema(context.env.kv, id, *state, &report).ok() && !IsBuilt({report}, name)) {
      return true;
    }
  }
  return false;
}

// The scan below cluster version 10. Each page is read at a timestamp of its own, so that the scan
// may take any time. That misses nothing, because no new violation can be committed.
Task<absl::StatusOr<Breach>> FindAnyBreach(const control::Context& context,
                                           v1::IndexDefinition constraint) {
  txn::TransactionLimits limits;
  limits.page_nodes_max =
      std::max<uint32_t>(1, context.options.tuning.scan_page_nodes / context.options.num_shards);
  txn::TransactionManager manager(context.router, context.env.random.Stream("schema.check", 0),
                                  limits);
  const txn::ElementSearch search = SearchOf(constraint);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitUncheckedWrites(manager, constraint));
  std::optional<std::string> cursor;
  for (bool open = true; open; open = cursor.has_value()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const auto transaction, co_await manager.Begin());
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ElementPage page,
                                co_await transaction->FindElements(search, std::move(cursor)));
    std::vector<graph::Node> elements = txn::TakeElements(&page);
    for (const graph::Node& element : elements) {
      if (Breach found = txn::FindBreach(constraint, element)) co_return found;
    }
    if (constraint.unique()) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          Breach found, co_await txn::FindDuplicate(*transaction, constraint, std::move(elements)));
      if (found.has_value()) co_return found;
    }
    cursor = std::move(page.next);
  }
  co_return Breach();
}

Task<absl::StatusOr<ScanOutcome>> Validate(const control::Context& context,
                                           const v1::MetaStateView& meta,
                                           const v1::SchemaIndex& index,
                                           const control::ControlReplies& shards,
                                           ScanDriver driver) {
  ScanOutcome outcome;
  if (!shard::FeaturesOf(meta).sorted_builds || shards.empty()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(outcome.breach,
                                co_await FindAnyBreach(context, index.definition()));
    outcome.finished = true;
  } else if (CanScan(shards)) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(
        outcome, co_await ContinueScan(context, meta.schema(), index, shards, driver));
  }
  co_return outcome;
}

// Only the meta leader writes unique keys, so a statement has nothing to ask the shards meanwhile.
bool IsLeftToMetaLeader(const v1::MetaStateView& meta, const v1::SchemaIndex& index) {
  const v1::KeySet* const keys = txn::FindKeySet(meta.schema(), index.definition());
  return shard::FeaturesOf(meta).sorted_builds && index.phase() == v1::INDEX_VALIDATING &&
         keys != nullptr && keys->complete_from() == 0;
}

void Fail(const v1::SchemaIndex& index, const std::string& breach, v1::Schema* next) {
  GRAPHDB_COVER("schema.constraint_refused");
  for (v1::SchemaRequest& request : *next->mutable_requests()) {
    if (request.revision() != index.created()) continue;
    request.set_failure(absl::StrCat("cannot create ",
                                     graph::KindTitle(graph::FromProto(index.definition())), " `",
                                     index.definition().name(), "`: ", breach));
  }
  RemoveIndex(index.definition().name(), next);
}

// Whether the index is online as soon as the shards have built it.
bool AwaitsOnlyBuild(const v1::SchemaIndex& index) {
  return index.phase() == v1::INDEX_REBUILDING ||
         (index.phase() == v1::INDEX_BUILDING && !graph::IsConstraint(index.definition()));
}

// As Advance for all such indexes, with one change of the schema. A restore or an import may bring
// thousands.
Task<absl::Status> FinishBuiltIndexes(const control::Context& context) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState());
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies replies,
                              co_await Publish(context, meta.schema()));
  std::map<std::string, std::string> built;  // encoded, by name
  for (const v1::SchemaIndex& index : meta.schema().indexes()) {
    if (AwaitsOnlyBuild(index)) built[index.definition().name()] = index.SerializeAsString();
  }
  for (const v1::ShardControlReply& shard : replies) {
    for (const std::string& name : shard.unbuilt()) built.erase(name);
  }
  if (built.empty()) co_return absl::OkStatus();
  const Edit finish = [&built](v1::Schema* next) {
    bool changed = false;
    for (v1::SchemaIndex& index : *next->mutable_indexes()) {
      const auto found = built.find(index.definition().name());
      if (found == built.end() || found->second != index.SerializeAsString()) continue;
      index.set_phase(v1::INDEX_ONLINE);
      changed = true;
    }
    return changed;
  };
  co_return (co_await Update(context, finish)).status();
}

}  // namespace

Task<absl::StatusOr<v1::Schema>> Advance(const control::Context& context, std::string name,
                                         ScanDriver driver) {
  const v1::IndexScope scope = ScopeOf(name);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context.MetaState(scope));
  const v1::SchemaIndex* const index = FindIndex(meta.schema(), name);
  if (index == nullptr || index->phase() == v1::INDEX_ONLINE || !shard::FeaturesOf(meta).indexes ||
      AwaitsLocalPart(context, name)) {
    co_return meta.schema();
  }
  const bool validates = index->phase() == v1::INDEX_VALIDATING;
  control::ControlReplies replies;
  if (!validates || !GRAPHDB_MUTANT("rule-X5.enforce-before-check")) {
    if (driver.is_statement() && IsLeftToMetaLeader(meta, *index)) {
      if (context.wake_schema != nullptr) context.wake_schema();
      co_return meta.schema();
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(replies, co_await Publish(context, meta.schema()));
    if (!IsBuilt(replies, name)) co_return meta.schema();
  }
  ScanOutcome scan;
  if (validates && !GRAPHDB_MUTANT("rule-X5.checks-existing")) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(scan, co_await Validate(context, meta, *index, replies, driver));
    if (!scan.finished) co_return meta.schema();
    if (GRAPHDB_BUGGIFY("schema.step_is_slow"))
      co_await context.router.Sleep(Duration::Milliseconds(300));
  }
  const Edit step = [&](v1::Schema* next) {
    for (v1::SchemaIndex& now : *next->mutable_indexes()) {
      if (now.SerializeAsString() != index->SerializeAsString()) continue;
      if (scan.breach.has_value()) {
        Fail(*index, scan.breach->detail, next);
      } else if (graph::IsConstraint(now.definition()) && now.phase() == v1::INDEX_BUILDING) {
        now.set_phase(v1::INDEX_VALIDATING);
        next->set_enforced_since(next->revision());
        if (shard::FeaturesOf(meta).unique_keys) AddKeySets(next);
      } else {
        now.set_phase(v1::INDEX_ONLINE);
        if (scan.keys.has_value()) {
          const uint64_t set = txn::FindKeySet(meta.schema(), index->definition())->generation();
          EndKeyBuild(set, *scan.keys, scan.ended, next);
        }
      }
      return true;
    }
    return false;
  };
  co_return co_await Update(context, step, scope);
}

bool AllOnline(const v1::Schema& schema) {
  return std::all_of(schema.indexes().begin(), schema.indexes().end(),
                     [](const v1::SchemaIndex& one) { return one.phase() == v1::INDEX_ONLINE; });
}

Task<absl::Status> AdvanceAll(const control::Context& context, KeyBuilds& key_builds) {
  const v1::Schema& known = context.host.Meta().schema();
  const bool together = known.has_large() && absl::c_count_if(known.indexes(), AwaitsOnlyBuild) > 1;
  std::vector<std::string> pending;
  for (const v1::SchemaIndex& index : known.indexes()) {
    if (index.phase() == v1::INDEX_ONLINE || (together && AwaitsOnlyBuild(index))) continue;
    pending.push_back(index.definition().name());
  }
  absl::Status status;
  if (together) status = co_await FinishBuiltIndexes(context);
  for (const std::string& name : pending) {
    status.Update((co_await Advance(context, name, ScanDriver{&key_builds})).status());
  }
  co_return status;
}

}  // namespace graphdb::cluster::schema
