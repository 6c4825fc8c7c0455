#include "core/cluster/replica/meta_host.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/mutant.h"
#include "core/cluster/topology/placement.h"
#include "core/graph/schema_proto.h"
#include "core/shard/large_schema.h"

namespace graphdb::cluster {
namespace {

// The entry that founds a restored cluster also gives it its history and its users, so that it
// never serves without them (rule A4).
void AddOrigin(const FoundingState& founding, v1::Found* found) {
  found->mutable_copy()->set_source_history(founding.source_history);
  v1::History* const history = found->mutable_history();
  history->set_id(absl::BytesToHexString(found->cluster_id()));
  history->set_parent(founding.source_history.empty() ? founding.source_cluster
                                                      : founding.source_history);
  history->set_forked_at(founding.source_through.value());
  if (founding.users.empty() || GRAPHDB_MUTANT("rule-A4.founded-with-users")) return;
  found->mutable_users()->set_revision(1);
  for (const graph::UserRecord& record : founding.users) {
    v1::User* const user = found->mutable_users()->add_users();
    user->set_name(record.name);
    user->set_role(static_cast<v1::Role>(record.role));
    user->set_password_hash(record.password_hash);
  }
}

}  // namespace

MetaHost::MetaHost(const NodeOptions& options, env::Env& env, const Identity& identity,
                   GroupHost& group, std::function<void()> on_view)
    : options_(options),
      env_(env),
      identity_(identity),
      group_(group),
      on_view_(std::move(on_view)),
      machine_(options.newest_version),
      leader_(env.kv, options.tuning.oracle_bound_window, options.tuning.oracle_queue_max) {}

void MetaHost::Serve(v1::MetaRequest&& request, Reply reply, const raft::Witness& witness) {
  if (request.has_find_marks()) return ServeMarks(request.find_marks(), std::move(reply));
  const bool changes_catalog = request.has_put_schema() || request.has_put_users();
  const uint64_t id = ++last_request_;
  if (!request.has_get_timestamps()) {
    reply = [this, scope = request.has_scope() ? std::optional(request.scope()) : std::nullopt,
             next = std::move(reply)](v1::MetaResponse response) mutable {
      AddDefinitions(scope, &response);
      next(std::move(response));
    };
  }
  replies_.Insert(id, std::move(reply));
  const bool witnessed = request.has_get_timestamps() && group_.ReadIndexWith(witness).has_value();
  Step(shard::meta_event::Request{id, std::move(request), witnessed});
  // The timestamp from which a backup has the change needs a time mark, also without any load.
  if (changes_catalog && view_.backup().running()) {
    v1::MetaRequest next;
    next.mutable_get_timestamps()->set_count(1);
    Serve(std::move(next), [](const v1::MetaResponse&) {});
  }
}

void MetaHost::AddDefinitions(const std::optional<v1::IndexScope>& scope,
                              v1::MetaResponse* response) const {
  if (!response->state().schema().partial()) return;
  v1::Schema* const schema = response->mutable_state()->mutable_schema();
  if (schema->revision() != view_.schema().revision() || !view_.schema().has_large()) {
    response->Clear();
    response->set_status(v1::SHARD_BUSY);
  } else if (scope.has_value()) {
    shard::AddExcerpt(view_.schema(), *scope, schema);
  } else {
    *schema = view_.schema();
  }
}

// A backup gets only stored marks, so that the pieces of different leaders agree on every time.
void MetaHost::ServeMarks(const v1::FindMarks& request, Reply reply) {
  std::optional<v1::MetaRequest> store;
  if (serving() && request.from_timestamp() > view_.past().last_timestamp()) {
    store = marks_.TakeUnsaved();
  }
  if (!store.has_value()) return reply(FindMarks(request));
  Serve(*std::move(store),
        [this, request, reply = std::move(reply)](const v1::MetaResponse& stored) mutable {
          reply(stored.status() == v1::SHARD_OK ? FindMarks(request) : stored);
        });
}

v1::MetaResponse MetaHost::FindMarks(const v1::FindMarks& request) {
  v1::MetaResponse response;
  response.set_status(v1::SHARD_NOT_LEADER);
  if (!serving()) return response;
  absl::StatusOr<v1::FoundMarks> found = marks_.Find(request);
  response.set_status(found.ok() ? v1::SHARD_OK : v1::SHARD_INVALID);
  response.set_message(std::string(found.status().message()));
  if (found.ok()) *response.mutable_marks() = *std::move(found);
  return response;
}

void MetaHost::Propose(v1::MetaCommand command) {
  const uint64_t id = ++last_request_;
  replies_.Insert(id, Reply([](v1::MetaResponse) {}));
  Step(shard::meta_event::Command{id, std::move(command)});
}

void MetaHost::ProposeMember(NodeId node, StoreId store) {
  v1::MetaCommand command;
  *command.mutable_put_member()->mutable_member() = MemberOf(options_, node, store);
  env_.log.Log(env::LogLevel::kInfo, "admission",
               absl::StrCat("taking in ", options_.peers[node.value()].name));
  Propose(std::move(command));
}

void MetaHost::ProposeVersion(uint32_t version) {
  v1::MetaCommand command;
  command.mutable_cluster_version()->set_version(version);
  env_.log.Log(env::LogLevel::kInfo, "upgrade",
               absl::StrCat("switching the cluster to version ", version));
  Propose(std::move(command));
}

// The founder is the only voter until others have joined a founded cluster, so
// no other node can be the first to lead an unfounded meta group.
void MetaHost::ProposeFounding() {
  const absl::StatusOr<FoundingState> state = options_.founding_state(env_.kv);
  if (!state.ok()) return env_.process.Halt(state.status());
  const FoundingState& founding = *state;
  v1::MetaCommand command;
  v1::Found* found = command.mutable_found();
  found->set_cluster_id(identity_.cluster_id);
  found->set_num_shards(options_.num_shards);
  found->set_peers(identity_.peers);
  found->set_oracle_bound(founding.oracle_bound);
  found->set_id_bound(founding.id_bound);
  if (founding.restored && shard::Features{options_.newest_version}.migration) {
    found->mutable_copy()->set_source(founding.source_cluster);
    found->mutable_copy()->set_through(founding.source_through.value());
  }
  if (founding.without_garbage && shard::Features{options_.newest_version}.garbage_queue) {
    found->mutable_copy()->set_without_garbage(true);
  }
  if (!founding.indexes.empty()) {
    *found->mutable_indexes() = graph::ToProto(founding.indexes);
    *found->mutable_copy()->mutable_indexes() = found->indexes();
  }
  if (founding.restored && shard::Features{options_.newest_version}.histories) {
    AddOrigin(founding, found);
  }
  *found->add_members() = MemberOf(options_, options_.self, identity_.store);
  if (shard::Features{options_.newest_version}.membership) {
    *found->mutable_topology() = FirstTopology(options_, options_.replication_factor);
    found->set_cluster_key(env_.random.Secret(kClusterKeyBytes));
    found->mutable_members(0)->set_has_key(true);  // it is in this node's log
  }
  if (shard::Features{options_.newest_version}.temporal_values) {
    found->set_cluster_version(
        std::min(options_.newest_version, shard::VersionWith(&shard::Features::histories)));
  }
  // A program that would misread the restored definitions must not join.
  if (!view_.schema().key_sets().empty())
    found->set_cluster_version(shard::VersionWith(&shard::Features::unique_keys));
  if (!graph::AreBasic(founding.indexes))
    found->set_cluster_version(shard::VersionWith(&shard::Features::index_kinds));
  if (graph::HasLaterAnalyzer(founding.indexes))
    found->set_cluster_version(shard::VersionWith(&shard::Features::later_analyzers));
  if (graph::HasWideVectorIndex(founding.indexes))
    found->set_cluster_version(shard::VersionWith(&shard::Features::wide_vector_indexes));
  if (founding.indexes.size() > graph::kEarlyIndexesMax)
    found->set_cluster_version(shard::VersionWith(&shard::Features::large_schemas));
  found->set_cluster_version(std::max(found->cluster_version(), founding_version_));
  Propose(std::move(command));
}

void MetaHost::LoadView() {
  view_.clear_schema();
  UpdateView(nullptr);
}

void MetaHost::UpdateView(const v1::PutSchema* change) {
  const bool keeps_definitions = view_.schema().has_large();
  absl::StatusOr<v1::MetaStateView> view = keeps_definitions
                                               ? shard::MetaStateMachine::LoadBrief(env_.kv)
                                               : shard::MetaStateMachine::Load(env_.kv);
  if (!view.ok()) {
    env_.process.Halt(view.status());
    return;
  }
  if (keeps_definitions) {
    v1::Schema* const schema = view->mutable_schema();
    schema->mutable_indexes()->Swap(view_.mutable_schema()->mutable_indexes());
    schema->clear_partial();
    if (change != nullptr) shard::MergeDifference(*change, schema);
    GRAPHDB_CHECK_EQ(static_cast<uint32_t>(schema->indexes_size()), schema->large().count());
    GRAPHDB_CHECK_SIM(change == nullptr ||
                      shard::SummaryOf(*schema).bytes() == schema->large().bytes());
  }
  view_ = *std::move(view);
  if (view_.cluster_id().empty()) return;
  // Every change of ownership is a new epoch; most entries only move the oracle's bound.
  if (Epoch(view_.map().epoch()) == map_.epoch()) return;
  absl::StatusOr<shard::ShardMap> map = shard::ShardMap::FromProto(view_.map());
  if (!map.ok()) {
    env_.process.Halt(map.status());
    return;
  }
  map_ = *std::move(map);
}

absl::Status MetaHost::Restored() {
  LoadView();
  on_view_();
  return shard::CheckClusterVersion("the cluster", view_.cluster_version(),
                                    options_.newest_version);
}

void MetaHost::Step(shard::MetaEvent event) {
  group_.NoteStep();
  inbox_.Post(std::move(event), [this](const shard::MetaEvent& next) {
    leader_.Step(next, &effects_);
    for (shard::MetaEffect& effect : effects_) {
      std::visit([this](auto& e) { Carry(std::move(e)); }, effect);
    }
    effects_.clear();
  });
}

void MetaHost::Carry(shard::meta_effect::Reply&& effect) {
  Reply* found = replies_.Find(effect.id);
  GRAPHDB_CHECK(found != nullptr) << "a request is answered once, request " << effect.id;
  Reply reply = std::move(*found);
  replies_.Erase(effect.id);
  if (effect.response.has_timestamps()) {
    const v1::NumberBlock& block = effect.response.timestamps();
    marks_.NoteIssued(Timestamp(block.first()), Timestamp(block.first() + block.count() - 1));
    effect.response.mutable_timestamps()->set_id_floor(view_.id_floor());
    effect.response.mutable_timestamps()->set_schema_revision(view_.schema().revision());
    effect.response.mutable_timestamps()->set_cluster_version(view_.cluster_version());
    effect.response.mutable_timestamps()->set_users_revision(view_.users().revision());
    // No mark can be stored during a transfer, so the caller must get its timestamps again.
    if (marks_.stores() && group_.raft()->transferring() &&
        !GRAPHDB_MUTANT("rule-B5.transfer-issues-nothing")) {
      effect.response.Clear();
      effect.response.set_status(v1::SHARD_NOT_LEADER);
    }
  }
  reply(std::move(effect.response));
}

void MetaHost::Carry(shard::meta_effect::Propose&& effect) {
  if (!group_.Propose(std::move(effect.bytes)).ok()) {
    Step(shard::meta_event::ProposalLost{effect.proposal});
  }
}

void MetaHost::Carry(shard::meta_effect::ReadIndex&& effect) {
  if (!group_.ReadIndex(raft::ReadId(effect.id)).ok()) {
    Step(shard::meta_event::ReadIndexDone{effect.id, false, LogIndex()});
  }
}

absl::Status MetaHost::Apply(const raft::Entry& entry, env::KvBatch* batch) {
  absl::StatusOr<shard::MetaApplyResult> result =
      machine_.Apply(entry.term, entry.index, entry.data, env_.kv, batch);
  if (!result.ok()) return result.status();
  result_ = *std::move(result);
  return absl::OkStatus();
}

void MetaHost::Advance(const raft::Entry& entry, env::KvBatch* batch) {
  machine_.Advance(entry.term, entry.index, batch);
  result_ = shard::MetaApplyResult();
}

void MetaHost::Applied(const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::kNormal) {
    UpdateView(result_.schema_change.has_value() ? &*result_.schema_change : nullptr);
    on_view_();
  }
  Step(shard::meta_event::Applied{entry.index, std::move(result_)});
}

void MetaHost::BecameLeader(Term term) {
  marks_.BecameLeader();
  Step(shard::meta_event::BecameLeader{term});
  if (view_.cluster_id().empty()) ProposeFounding();
}

void MetaHost::BeforeTransfer() {
  if (GRAPHDB_MUTANT("rule-B5.transfer-stores-marks")) return;
  if (auto store = marks_.TakeUnsaved()) Serve(*std::move(store), [](const v1::MetaResponse&) {});
}

void MetaHost::LostLeadership(Term term) { Step(shard::meta_event::LostLeadership{}); }

void MetaHost::ReadReady(raft::ReadId id, LogIndex index) {
  Step(shard::meta_event::ReadIndexDone{id.value(), true, index});
}

void MetaHost::ReadFailed(raft::ReadId id) {
  Step(shard::meta_event::ReadIndexDone{id.value(), false, LogIndex()});
}

std::vector<storage::KeyRange> MetaHost::OwnedRanges() const {
  return storage::OwnedRanges(kMetaGroup, storage::SlotSet());
}

}  // namespace graphdb::cluster
