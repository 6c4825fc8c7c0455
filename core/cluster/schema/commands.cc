#include "core/cluster/schema/commands.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/buggify.h"
#include "core/base/mutant.h"
#include "core/cluster/control/schema_definitions.h"
#include "core/cluster/control/schema_store.h"
#include "core/cluster/control/version_gate.h"
#include "core/cluster/schema/advance.h"
#include "core/cluster/schema/analyzer_choice.h"
#include "core/cluster/schema/await.h"
#include "core/cluster/schema/constraint_scan.h"
#include "core/cluster/schema/generated_names.h"
#include "core/cluster/schema/lookups.h"
#include "core/cluster/schema/refusals.h"
#include "core/graph/codec.h"
#include "core/graph/schema_rules.h"
#include "core/shard/import_target.h"
#include "core/shard/live_side.h"
#include "core/shard/session_marks.h"
#include "core/txn/client/moved.h"
#include "core/txn/client/uniqueness.h"
#include "core/txn/client/writes_disabled.h"

namespace graphdb::cluster::schema {
namespace {

constexpr int kRequestsKept = 64;
// Earlier releases record no time of issue. No client numbers this many attempts one by one.
constexpr Duration kLateRetry = Duration::Seconds(30);
constexpr Duration kPauseFirst = Duration::Microseconds(500);
constexpr Duration kPauseMax = Duration::Milliseconds(200);
constexpr int kLooksPerPause = 4;
constexpr Duration kKeysPauseMax = Duration::Milliseconds(25);
constexpr Duration kKeysAwaitedFor = Duration::Seconds(10);

using graph::IsConstraint;
using graph::kLabelIndexName;

// Whether `other` does the work of `wanted`, or cannot exist beside it.
bool Covers(const graph::IndexDefinition& other, const graph::IndexDefinition& wanted) {
  const auto has_range_index = [](const graph::IndexDefinition& one) {
    return one.kind == graph::IndexKind::kRange || one.kind == graph::IndexKind::kKey;
  };
  const bool alike = has_range_index(wanted)
                         ? has_range_index(other) && (other.unique || !wanted.unique)
                         : other.kind == wanted.kind;
  return alike && other.relationships == wanted.relationships &&
         other.labels() == wanted.labels() && other.properties == wanted.properties;
}

// What has the name of `wanted` or covers it. Null if there is none.
const v1::SchemaIndex* FindRival(const v1::Schema& schema, const graph::IndexDefinition& wanted) {
  if (const v1::SchemaIndex* const named = FindIndex(schema, wanted.name)) return named;
  for (const v1::SchemaIndex& index : schema.indexes()) {
    if (Covers(FromProto(index.definition()), wanted)) return &index;
  }
  return nullptr;
}

// IF NOT EXISTS must not accept a constraint of another name that requires something else.
bool Satisfies(const v1::IndexDefinition& rival, const v1::IndexDefinition& wanted) {
  return rival.name() == wanted.name() ||
         (rival.types() == wanted.types() &&
          (wanted.kind() != v1::IndexDefinition::KEY || rival.kind() == wanted.kind()));
}

absl::Status AcceptsWrites(const control::ControlReplies& replies) {
  for (const v1::ShardControlReply& shard : replies) {
    if (!shard::ServesClients(shard.live().role().mode())) return txn::MovedError();
    if (shard.import().yields()) {
      return absl::UnavailableError("a bulk load has to be removed first; try again");
    }
    if (shard::BlocksWrites(shard.import())) {
      return txn::WritesDisabledError("writes are disabled until the running import ends");
    }
    if (shard.write_fence().enabled()) {
      return txn::WritesDisabledError(
          "the database is read-only; `graphdb-cli readonly disable` allows writes again");
    }
  }
  return absl::OkStatus();
}

cypher::KeyState KeyStateOf(const v1::MetaStateView& meta, const v1::SchemaIndex& index) {
  if (!shard::FeaturesOf(meta).unique_keys || index.has_duplicates() ||
      index.definition().relationships() || !index.definition().unique()) {
    return cypher::KeyState::kUnavailable;
  }
  const v1::KeySet* const set = txn::FindKeySet(meta.schema(), index.definition());
  return set != nullptr && set->complete_from() != 0 ? cypher::KeyState::kOnline
                                                     : cypher::KeyState::kPopulating;
}

class Commands final : public cypher::SchemaCommands {
 public:
  Commands(const control::Context& context, txn::RunRequest request)
      : context_(context), request_(std::move(request)), session_(request_.session) {}

  void NameNextChange(absl::string_view name) override {
    request_.session = StreamSeed(session_, name, 0);
  }

  txn::AsyncOr<bool> Create(graph::IndexDefinition definition, bool if_not_exists) override {
    if (IsLookup(definition)) co_return co_await CreateLookup(std::move(definition), if_not_exists);
    v1::IndexDefinition wanted = ToProto(definition);
    if (wanted.name().empty()) wanted.set_name(GeneratedName(wanted));
    GRAPHDB_CO_RETURN_IF_ERROR(CheckDefinition(wanted));
    if (wanted.name() == kLabelIndexName) co_return ReservedNameError();
    if (!definition.is_basic()) {
      const uint32_t needed = VersionFor({definition});
      GRAPHDB_CO_RETURN_IF_ERROR((co_await AwaitIndexVersion(context_, needed)).status());
    }
    const bool any_version = definition.analyzer_version == 0;
    if (any_version) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const uint32_t version, co_await NewAnalyzerVersion(context_));
      if (version > 1) wanted.set_analyzer_version(version);
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitHigherLimit());
    std::string name = wanted.name();
    const Edit add = [&](v1::Schema* next) -> absl::StatusOr<bool> {
      if (const auto lookup = FindLookup(*next, wanted.name())) {
        return ExistsError(*lookup, FromProto(wanted));
      }
      if (const v1::SchemaIndex* const rival = FindRival(*next, FromProto(wanted))) {
        name = rival->definition().name();
        v1::IndexDefinition asked = wanted;
        if (any_version) asked.set_analyzer_version(rival->definition().analyzer_version());
        // The first attempt may have reached the other side of a migration.
        const bool repeated = request_.retry && FromProto(rival->definition()) == FromProto(asked);
        if ((if_not_exists && Satisfies(rival->definition(), asked)) || repeated) return false;
        return ExistsError(FromProto(rival->definition()), FromProto(asked));
      }
      GRAPHDB_RETURN_IF_ERROR(CheckRoom(*next, wanted, context_.router.features()));
      v1::SchemaIndex* const index = next->add_indexes();
      *index->mutable_definition() = wanted;
      index->set_created(next->revision());
      return true;
    };
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::Schema schema,
                                co_await Change(add, ScopeOf(name, wanted.label())));
    const bool created = OwnRequest(schema) != nullptr;
    NoteBackground(BuildContinuesText(IsConstraint(wanted), name));
    const absl::Status online = co_await AwaitOnline(std::move(schema), name, IsConstraint(wanted));
    NoteBackground("");
    if (wanted.unique() && created && !GRAPHDB_MUTANT("rule-X7.statement-awaits-keys"))
      co_await AwaitKeys(name);
    GRAPHDB_CO_RETURN_IF_ERROR(online);
    co_return created;
  }

  txn::AsyncOr<bool> Drop(std::string name, bool constraint, bool if_exists) override {
    if (LooksGenerated(name)) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context_.MetaState());
      if (FindIndex(meta.schema(), name) == nullptr)
        name = FindByNeo4jName(meta.schema(), name).value_or(name);
    }
    // Any other lookup index was created at that version.
    if (name == kLabelIndexName && !constraint) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitLookupVersion());
    }
    const Edit remove = [&](v1::Schema* next) -> absl::StatusOr<bool> {
      if (!constraint && RemoveLookup(name, next)) return true;
      const v1::SchemaIndex* const index = FindIndex(*next, name);
      if (index == nullptr && (if_exists || request_.retry)) return false;
      if (index == nullptr) return NothingToDropError(constraint, name);
      if (IsConstraint(index->definition()) != constraint) {
        return DropOfOtherKindError(constraint, name);
      }
      RemoveIndex(name, next);
      return true;
    };
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::Schema schema, co_await Change(remove, ScopeOf(name)));
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Confirm(schema, name, /*exists=*/false));
    if (constraint && OwnRequest(schema) != nullptr) co_await AwaitKeys(name);
    co_return OwnRequest(schema) != nullptr;
  }

  txn::AsyncOr<std::vector<cypher::IndexInfo>> List() override {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::MetaStateView meta, co_await context_.MetaState());
    control::ControlReplies replies;
    if (shard::FeaturesOf(meta).indexes) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(replies, co_await Publish(context_, meta.schema()));
    }
    std::vector<cypher::IndexInfo> all;
    for (const v1::SchemaIndex& index : meta.schema().indexes()) {
      all.push_back({FromProto(index.definition()), all.size() + 1,
                     index.phase() == v1::INDEX_ONLINE, PercentDone(index, replies),
                     KeyStateOf(meta, index)});
    }
    const uint64_t last_id = all.size();
    for (const graph::IndexDefinition& lookup : LookupsOf(meta.schema())) {
      const double built = lookup.relationships ? 100 : PercentBuilt(replies, "");
      all.push_back({lookup, lookup.relationships ? last_id + 1 : 0, built == 100, built});
    }
    std::sort(all.begin(), all.end(),
              [](const auto& a, const auto& b) { return a.definition.name < b.definition.name; });
    co_return all;
  }

  Task<absl::Status> Await(std::optional<std::string> name, Duration timeout) override {
    return AwaitIndexes(context_, std::move(name), timeout, request_.control);
  }

 private:
  Task<absl::Status> AwaitLookupVersion() {
    const absl::StatusOr<v1::MetaStateView> meta =
        co_await control::AwaitClusterVersion(context_, "dropping or creating a lookup index needs",
                                              shard::VersionWith(&shard::Features::lookup_indexes));
    co_return meta.status();
  }

  // A new cluster may not have reached its version yet.
  Task<absl::Status> AwaitHigherLimit() {
    const auto known = static_cast<size_t>(context_.host.Meta().schema().indexes_size());
    if (context_.router.features().large_schemas || known < graph::kEarlyIndexesMax) {
      co_return absl::OkStatus();
    }
    const uint32_t wanted = shard::VersionWith(&shard::Features::large_schemas);
    co_return (co_await control::AwaitRisingVersion(context_, wanted)).status();
  }

  txn::AsyncOr<bool> CreateLookup(graph::IndexDefinition wanted, bool if_not_exists) {
    if (wanted.name.empty()) {
      wanted.name = wanted.relationships ? GeneratedName(ToProto(wanted)) : kLabelIndexName;
    }
    const Edit add = [&](v1::Schema* next) -> absl::StatusOr<bool> {
      GRAPHDB_ASSIGN_OR_RETURN(const bool added, AddLookup(wanted, if_not_exists, next));
      if (added) GRAPHDB_RETURN_IF_ERROR(graph::ValidateName("index name", wanted.name));
      return added;
    };
    // A command that changes nothing needs neither the cluster version nor a writable database.
    GRAPHDB_CO_ASSIGN_OR_RETURN(v1::MetaStateView meta, co_await context_.MetaState());
    if (OwnRequest(meta.schema()) == nullptr) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool changes, add(meta.mutable_schema()));
      if (!changes) co_return false;
      GRAPHDB_CO_RETURN_IF_ERROR(co_await AwaitLookupVersion());
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::Schema schema,
                                co_await Change(add, ScopeOf(wanted.name)));
    // Confirm looks at the indexes that shards build, which a lookup index is not among.
    GRAPHDB_CO_RETURN_IF_ERROR(co_await Confirm(schema, wanted.name, /*exists=*/false));
    co_return OwnRequest(schema) != nullptr;
  }

  // Whether this is a retry of a request whose record later changes may have displaced.
  bool MayBeForgotten(const v1::Schema& schema) const {
    if (!request_.retry || schema.requests_size() < kRequestsKept) return false;
    const uint64_t issued = request_.issued_unix_s;
    return (issued != 0 && issued <= schema.requests(0).issued_unix_s()) ||
           shard::AttemptShowsAge(request_.attempt, kLateRetry);
  }

  const v1::SchemaRequest* OwnRequest(const v1::Schema& schema) const {
    for (const v1::SchemaRequest& one : schema.requests()) {
      if (one.session() == request_.session && one.sequence() == request_.sequence) return &one;
    }
    return nullptr;
  }

  absl::Status Stopped() const {
    return request_.control ? request_.control->stop : absl::Status();
  }

  void NoteBackground(std::string text) {
    if (request_.control != nullptr) request_.control->continues = std::move(text);
  }

  absl::Status Unknown(const absl::Status& cause) const {
    return absl::UnknownError(absl::StrCat("the change may have been made: ", cause.message(),
                                           "; SHOW INDEXES shows the present state"));
  }

  // Whether the database accepted writes at some time after its schema had reached `revision`.
  struct Permission {
    uint64_t revision = 0;
    absl::Status status;
  };

  Task<Permission> AskShards(uint64_t revision) {
    co_await context_.host.transactions().MakeWayForWrite();
    v1::ShardControl nothing;
    nothing.set_brief(context_.host.Meta().schema().has_large());
    const absl::StatusOr<control::ControlReplies> shards =
        co_await control::ControlAll(context_, nothing);
    if (GRAPHDB_BUGGIFY("schema.change_is_slow"))
      co_await context_.router.Sleep(Duration::Seconds(1));
    co_return Permission{revision, shards.ok() ? AcceptsWrites(*shards) : shards.status()};
  }

  // Applies `edit` once for this request, however often the request arrives.
  Task<absl::StatusOr<v1::Schema>> Change(const Edit& edit, v1::IndexScope scope) {
    Permission open = co_await AskShards(0);
    bool outdated = false;
    bool proposed = false;
    absl::Status refusal;
    const Edit once = [&](v1::Schema* next) -> absl::StatusOr<bool> {
      outdated = false;
      if (OwnRequest(*next) != nullptr && !GRAPHDB_MUTANT("rule-X6.once")) return false;
      // A schema that was copied from the other side of a migration may mean that this side has
      // stopped being the primary.
      outdated = next->has_origin() && next->revision() != open.revision + 1 &&
                 !GRAPHDB_MUTANT("rule-X6.survives-switches");
      if (outdated) return false;
      absl::StatusOr<bool> changed = open.status.ok() ? edit(next) : open.status;
      if (changed.ok() && !Stopped().ok()) changed = Stopped();
      if (changed.ok() && *changed && MayBeForgotten(*next) &&
          !GRAPHDB_MUTANT("rule-X6.late-retry")) {
        changed =
            Unknown(absl::UnknownError("the retry is older than the recorded schema changes"));
      }
      refusal = changed.status();
      if (!changed.ok() || !*changed) return changed;
      proposed = true;
      if (request_.control != nullptr) request_.control->may_commit = true;
      uint64_t issued = request_.issued_unix_s;
      for (const v1::SchemaRequest& one : next->requests()) {
        issued = std::max(issued, one.issued_unix_s());
      }
      if (next->requests_size() == kRequestsKept) next->mutable_requests()->DeleteSubrange(0, 1);
      v1::SchemaRequest* const record = next->add_requests();
      record->set_session(request_.session);
      record->set_sequence(request_.sequence);
      record->set_revision(next->revision());
      record->set_issued_unix_s(issued);
      return true;
    };
    absl::StatusOr<v1::Schema> schema = co_await Update(context_, once, scope);
    while (schema.ok() && outdated) {  // repeats only after another change of the schema
      open = co_await AskShards(schema->revision());
      schema = co_await Update(context_, once, scope);
    }
    const bool transient = absl::IsUnavailable(schema.status()) && !txn::IsMoved(refusal);
    if (transient && (request_.retry || (proposed && refusal.ok()))) {
      co_return Unknown(schema.status());
    }
    co_return schema;
  }

  Task<absl::Status> Confirm(v1::Schema schema, std::string name, bool exists) {
    if (schema.revision() == 0 || GRAPHDB_MUTANT("rule-X6.confirms")) co_return absl::OkStatus();
    if (GRAPHDB_BUGGIFY("schema.confirmation_is_slow"))
      co_await context_.router.Sleep(Duration::Milliseconds(500));
    absl::StatusOr<control::ControlReplies> shards = co_await Publish(context_, schema);
    const auto is_ahead = [&schema](const v1::ShardControlReply& shard) {
      const v1::Schema& own = shard.schema();
      return own.has_origin() && own.partial() && own.revision() != schema.revision();
    };
    if (shards.ok() && std::any_of(shards->begin(), shards->end(), is_ahead)) {
      const v1::ShardControl with_definitions;
      shards = co_await control::ControlAll(context_, with_definitions);
    }
    const absl::Status open = shards.ok() ? AcceptsWrites(*shards) : shards.status();
    if (!open.ok()) co_return Unknown(open);
    // After a cutover and a rollback, the schema is the one that was copied from the other side.
    for (const v1::ShardControlReply& shard : *shards) {
      const v1::Schema& own = shard.schema().partial() ? schema : shard.schema();
      if (own.has_origin() && (FindIndex(own, name) != nullptr) != exists &&
          !GRAPHDB_MUTANT("rule-X6.survives-switches")) {
        co_return Unknown(absl::AbortedError("a migration or another statement has undone it"));
      }
    }
    co_return absl::OkStatus();
  }

  Task<absl::Status> AwaitOnline(v1::Schema schema, std::string name, bool constraint) {
    const std::string origin = schema.origin().SerializeAsString();
    for (Duration pause = kPauseFirst;; pause = LongerPause(pause, kPauseMax)) {
      const v1::SchemaRequest* const own = OwnRequest(schema);
      if (own != nullptr && !own->failure().empty()) {
        co_return CreationError(constraint, own->failure());
      }
      const v1::SchemaIndex* const index = FindIndex(schema, name);
      if (index == nullptr || (own != nullptr && index->created() != own->revision())) {
        // A schema that was copied from the other side of a migration has its own revisions.
        if (schema.has_origin() &&
            (request_.retry || schema.origin().SerializeAsString() != origin)) {
          co_return Unknown(absl::AbortedError("a migration or another statement has replaced it"));
        }
        co_return CreationError(
            constraint,
            absl::StrCat("`", name, "` was dropped or refused before this statement had finished"));
      }
      if (index->phase() == v1::INDEX_ONLINE) {
        co_return co_await Confirm(std::move(schema), name, /*exists=*/true);
      }
      if (!Stopped().ok()) co_return Unknown(Stopped());
      absl::StatusOr<v1::Schema> next = co_await Advance(context_, name, ScanDriver());
      if (txn::IsMoved(next.status())) co_return Unknown(next.status());
      const bool stepped = next.ok() && next->revision() != schema.revision();
      if (next.ok()) schema = *std::move(next);
      // The replica of this node shows the meta leader's step sooner.
      const uint64_t known = context_.host.Meta().schema().revision();
      for (int left = stepped ? 0 : kLooksPerPause;
           left > 0 && context_.host.Meta().schema().revision() == known; --left) {
        co_await context_.router.Sleep(pause / kLooksPerPause);
      }
    }
  }

  // The client's next transaction could otherwise conflict with the build or removal of keys. The
  // constraint has taken effect already, so a wait that takes too long is no error.
  Task<bool> AwaitKeys(std::string name) {
    const Instant now = context_.router.Now();
    Instant end = now + kKeysAwaitedFor;
    if (request_.control != nullptr && request_.control->deadline.has_value()) {
      end = std::min(end, now + (*request_.control->deadline - now) / 2);
    }
    for (Duration pause = kPauseFirst; Stopped().ok() && context_.router.Now() < end;
         pause = std::min(pause * 2, kKeysPauseMax)) {
      const absl::StatusOr<v1::MetaStateView> meta = co_await context_.MetaState(ScopeOf(name));
      if (!meta.ok()) break;
      const v1::SchemaIndex* const index = FindIndex(meta->schema(), name);
      const auto is_retired = [](const v1::KeySet& set) { return set.retired(); };
      const auto& sets = meta->schema().key_sets();
      const bool is_busy = index != nullptr
                               ? KeyStateOf(*meta, *index) == cypher::KeyState::kPopulating
                               : std::any_of(sets.begin(), sets.end(), is_retired) &&
                                     !GRAPHDB_MUTANT("rule-X7.statement-awaits-removal");
      if (!is_busy) co_return true;
      co_await context_.router.Sleep(pause);
    }
    co_return false;
  }

  const control::Context& context_;
  txn::RunRequest request_;
  const uint64_t session_;  // of the statement
};

}  // namespace

std::unique_ptr<cypher::SchemaCommands> MakeCommands(const control::Context& context,
                                                     txn::RunRequest request) {
  return std::make_unique<Commands>(context, std::move(request));
}

}  // namespace graphdb::cluster::schema
