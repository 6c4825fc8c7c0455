#include "core/cluster/schema/key_sets.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/cover.h"
#include "core/base/mutant.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/schema/barriers.h"
#include "core/cluster/schema/constraint_scan.h"
#include "core/shard/unique_keys.h"
#include "core/txn/client/key_build.h"
#include "core/txn/client/uniqueness.h"

namespace graphdb::cluster::schema {
namespace {

using control::Context;
using Outcome = txn::KeyBuildStep::Outcome;

constexpr Duration kIdlePause = Duration::Seconds(1);
constexpr Duration kPoll = Duration::Milliseconds(100);
constexpr int kPageAttemptsMax = 30;
constexpr uint32_t kPagesPerStep = 2;  // of tuning.scan_page_nodes, from all shards together

// The label and the properties of a constraint or a set.
using KeySubject = std::pair<absl::string_view, std::vector<absl::string_view>>;

template <typename Constraint>
KeySubject KeySubjectOf(const Constraint& constraint) {
  return {constraint.label(), {constraint.properties().begin(), constraint.properties().end()}};
}

// Of constraints that would share a set, it lists the first.
std::vector<const v1::IndexDefinition*> LackingKeySets(const v1::Schema& schema) {
  std::set<KeySubject> served;
  for (const v1::KeySet& set : schema.key_sets()) {
    if (!set.retired()) served.insert(KeySubjectOf(set));
  }
  std::vector<const v1::IndexDefinition*> lacking;
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (txn::EnforcesUniqueness(index, /*relationships=*/false) && !index.has_duplicates() &&
        served.insert(KeySubjectOf(index.definition())).second) {
      lacking.push_back(&index.definition());
    }
  }
  return lacking;
}

// Whether the set is incomplete although its constraint is online.
bool AwaitsBuild(const v1::Schema& schema, const v1::KeySet& set) {
  if (set.complete_from() != 0) return false;
  const v1::SchemaIndex* const index = txn::FindConstraint(schema, set);
  return index != nullptr && index->phase() == v1::INDEX_ONLINE;
}

const v1::KeySet* FindLive(const v1::Schema& schema, uint64_t generation) {
  for (const v1::KeySet& set : schema.key_sets()) {
    if (set.generation() == generation && !set.retired()) return &set;
  }
  return nullptr;
}

// Every shard has a revision in which `generations` are retired.
Task<absl::Status> RemoveSets(const Context& context, std::set<uint64_t> generations) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp settled, co_await AwaitEarlierTransactions(context));
  const Edit remove = [&](v1::Schema* next) {
    auto& sets = *next->mutable_key_sets();
    const auto gone = std::remove_if(sets.begin(), sets.end(), [&](const v1::KeySet& set) {
      return generations.contains(set.generation());
    });
    if (gone == sets.end()) return false;
    sets.erase(gone, sets.end());
    next->set_keys_removed_at(std::max(next->keys_removed_at(), settled.value()));
    return true;
  };
  GRAPHDB_COVER("schema.key_set_removed");
  co_return (co_await Update(context, remove, ScopeOfUniqueness())).status();
}

// `timestamp` is above every commit of the build.
Task<absl::Status> EndBuild(const Context& context, v1::KeySet set, Outcome outcome,
                            Timestamp timestamp) {
  if (outcome == Outcome::kDuplicate) {
    context.env.log.Log(
        env::LogLevel::kWarning, "schema",
        absl::StrCat(
            "two nodes with label `", set.label(),
            "` violate a uniqueness constraint, so its values are searched on every shard; "
            "remove the duplicates, then drop the constraint and create it again"));
  }
  if (outcome != Outcome::kVoid && GRAPHDB_BUGGIFY("schema.keys_complete_late")) {
    co_await context.router.Sleep(Duration::Milliseconds(300));
  }
  const Edit end = [&](v1::Schema* next) {
    return EndKeyBuild(set.generation(), outcome, timestamp, next);
  };
  co_return (co_await Update(context, end, ScopeOfUniqueness())).status();
}

txn::AsyncOr<txn::KeyBuildStep> BuildPage(txn::TransactionManager& manager, const v1::KeySet& set,
                                          std::optional<std::string> cursor) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto transaction, co_await manager.Begin());
  GRAPHDB_CO_ASSIGN_OR_RETURN(txn::KeyBuildStep step,
                              co_await txn::BuildKeys(*transaction, set, std::move(cursor)));
  if (step.outcome == Outcome::kDone) {
    GRAPHDB_CO_RETURN_IF_ERROR((co_await transaction->Commit()).status());
  }
  co_return step;
}

// The build below cluster version 10. Each page is followed by a pause of its own length, so that
// clients keep half of the cluster.
Task<absl::Status> Build(const Context& context, v1::KeySet set) {
  txn::AsyncOr<Timestamp> barrier = GRAPHDB_MUTANT("rule-X7.build-waits-for-prepared")
                                        ? context.router.GetTimestamp()
                                        : AwaitEarlierTransactions(context);
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp begun, co_await barrier);
  txn::TransactionLimits limits;
  limits.page_nodes_max = std::max<uint32_t>(
      1, kPagesPerStep * context.options.tuning.scan_page_nodes / context.options.num_shards);
  limits.piece_keys = context.options.tuning.piece_keys;
  limits.piece_bytes = context.options.tuning.piece_bytes;
  limits.one_shard_keys = context.options.tuning.one_shard_keys;
  txn::TransactionManager manager(context.router,
                                  context.env.random.Stream("schema.keys", begun.value()), limits);
  txn::KeyBuildStep step;
  for (int failures = 0;;) {  // each round reads a page, or fails
    const Instant before = context.router.Now();
    absl::StatusOr<txn::KeyBuildStep> made = co_await BuildPage(manager, set, step.next);
    failures = made.ok() ? 0 : failures + 1;
    if (failures == kPageAttemptsMax || absl::IsFailedPrecondition(made.status())) {
      co_return made.status();
    }
    if (made.ok()) step = *std::move(made);
    if (failures == 0 && (!step.next.has_value() || step.outcome != Outcome::kDone)) break;
    const Duration pause = failures > 0 ? kPoll : context.router.Now() - before;
    co_await context.router.Sleep(pause);
    const v1::Schema& known = context.host.Meta().schema();
    if (FindLive(known, set.generation()) == nullptr) co_return absl::CancelledError("");
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Timestamp ended, co_await context.router.GetTimestamp());
  co_return co_await EndBuild(context, set, step.outcome, ended);
}

// Returns kCancelled at the end of a turn, so that a node that no longer leads stops.
Task<absl::Status> ContinueBuild(const Context& context, KeyBuilds& builds,
                                 const v1::Schema& schema, const v1::KeySet& set,
                                 const control::ControlReplies& shards) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const ScanOutcome scan,
      co_await ContinueScan(context, schema, *txn::FindConstraint(schema, set), shards,
                            ScanDriver{&builds}));
  if (!scan.finished) co_return absl::CancelledError("");
  const Outcome outcome =
      scan.breach.has_value() ? Outcome::kDuplicate : scan.keys.value_or(Outcome::kVoid);
  co_return co_await EndBuild(context, set, outcome, scan.ended);
}

// Fails if there is nothing that it can do now.
Task<absl::Status> Step(const Context& context, KeyBuilds& builds, v1::Schema schema) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const control::ControlReplies shards,
                              co_await Publish(context, schema));
  const auto is_ready = [](const v1::ShardControlReply& shard) {
    return shard::FeaturesOf(shard).unique_keys;
  };
  if (!absl::c_all_of(shards, is_ready)) co_return absl::UnavailableError("a shard is behind");
  std::set<uint64_t> retired;
  for (const v1::KeySet& set : schema.key_sets()) {
    if (set.retired()) retired.insert(set.generation());
  }
  if (!retired.empty()) co_return co_await RemoveSets(context, std::move(retired));
  if (!AllAcceptWrites(shards)) co_return absl::UnavailableError("writes are off");
  if (!LackingKeySets(schema).empty()) {
    const Edit add = AddKeySets;
    co_return (co_await Update(context, add, ScopeOfUniqueness())).status();
  }
  std::map<uint64_t, size_t> vouchers;  // by generation
  for (const v1::ShardControlReply& shard : shards) {
    for (const uint64_t generation : shard.key_generations()) ++vouchers[generation];
  }
  for (const v1::KeySet& set : schema.key_sets()) {
    if (vouchers[set.generation()] < shards.size()) {
      co_return co_await EndBuild(context, set, Outcome::kVoid, Timestamp());
    }
    if (AwaitsBuild(schema, set)) {
      if (CanScan(shards)) co_return co_await ContinueBuild(context, builds, schema, set, shards);
      co_return co_await Build(context, set);
    }
  }
  co_return absl::UnavailableError("no constraint is online yet");
}

}  // namespace

bool AddKeySets(v1::Schema* next) {
  uint32_t added = 0;
  for (const v1::IndexDefinition* const constraint : LackingKeySets(*next)) {
    if (added == shard::kSetsPerRevision) break;  // the meta leader adds the rest
    v1::KeySet* const set = next->add_key_sets();
    set->set_generation(shard::KeyGeneration(next->revision(), added++));
    set->set_label(constraint->label());
    *set->mutable_properties() = constraint->properties();
    if (!GRAPHDB_MUTANT("rule-X7.writers-know-the-set")) next->set_enforced_since(next->revision());
  }
  return added > 0;
}

bool EndKeyBuild(uint64_t generation, Outcome outcome, Timestamp ended, v1::Schema* next) {
  for (v1::KeySet& set : *next->mutable_key_sets()) {
    if (set.generation() != generation || set.retired()) continue;
    if (outcome == Outcome::kDone) {
      if (set.complete_from() != 0) return false;
      GRAPHDB_COVER("schema.key_set_built");
      set.set_complete_from(ended.value());
    }
    set.set_retired(outcome != Outcome::kDone);
    const v1::SchemaIndex* const constraint = txn::FindConstraint(*next, set);
    for (v1::SchemaIndex& index : *next->mutable_indexes()) {
      if (&index == constraint && outcome == Outcome::kDuplicate) index.set_has_duplicates(true);
    }
    return true;
  }
  return false;
}

bool HasKeyWork(const v1::MetaStateView& meta) {
  const v1::Schema& schema = meta.schema();
  const auto is_due = [&](const v1::KeySet& set) {
    return set.retired() || AwaitsBuild(schema, set);
  };
  return shard::FeaturesOf(meta).unique_keys &&
         (absl::c_any_of(schema.key_sets(), is_due) || !LackingKeySets(schema).empty());
}

Task<void> AdvanceKeySets(const Context& context, KeyBuilds& builds) {
  for (;;) {  // each round changes the schema
    const absl::StatusOr<v1::MetaStateView> meta = co_await context.MetaState(ScopeOfUniqueness());
    if (meta.ok() && !HasKeyWork(*meta)) co_return;
    absl::Status status = meta.status();
    if (status.ok()) status = co_await Step(context, builds, meta->schema());
    if (absl::IsCancelled(status)) co_return;
    if (!status.ok()) co_return co_await context.router.Sleep(kIdlePause);
  }
}

}  // namespace graphdb::cluster::schema
