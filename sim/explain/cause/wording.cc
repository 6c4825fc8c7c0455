#include "sim/explain/cause/wording.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/raft/codec.h"
#include "core/storage/packed_versions.h"
#include "proto/live.pb.h"
#include "proto/records.pb.h"
#include "sim/explain/brief.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim::cause {
namespace {

using Proto = google::protobuf::Message;

std::string Counted(size_t count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string MembersText(const raft::MemberSet& members) {
  std::vector<std::string> names;
  for (const auto& [replica, node] : members) names.push_back(ActorName(NodeActor(node)));
  std::sort(names.begin(), names.end());
  return names.empty() ? "none" : absl::StrJoin(names, ", ");
}

// For the commands that have no wording of their own.
std::string PlainText(const Proto& command) { return Brief(command.ShortDebugString()); }

std::string CopyText(const v1::ApplyCopy& copy) {
  size_t versions = 0;
  storage::ForEachVersion(copy.versions(), [&versions](const storage::VersionView&) {
    ++versions;
    return absl::OkStatus();
  }).IgnoreError();
  return absl::StrCat(copy.through() == 0
                          ? "copy batch"
                          : absl::StrCat("stream batch through timestamp ", copy.through()),
                      " with ", Counted(versions, "version"), " and ",
                      Counted(static_cast<size_t>(copy.retries_size()), "retry record"));
}

std::string SchemaText(const v1::Schema& schema) {
  const auto format = [](std::string* out, const v1::SchemaIndex& index) {
    absl::StrAppend(out, index.definition().name(), " ", v1::IndexPhase_Name(index.phase()));
  };
  return absl::StrCat(
      "schema revision ", schema.revision(), " with ",
      schema.indexes().empty() ? "no definitions" : absl::StrJoin(schema.indexes(), ", ", format));
}

std::string ImportText(const v1::ImportVersions& import) {
  return "import batch with " + Counted(static_cast<size_t>(import.versions_size()), "version");
}

std::string ControlText(const v1::ShardControl& control) {
  if (control.has_apply_copy()) return CopyText(control.apply_copy());
  if (control.has_import_versions()) return ImportText(control.import_versions());
  if (control.has_schema()) return SchemaText(control.schema());
  if (control.has_build_step()) return "a step of building indexes and counts";
  if (!control.has_live_role()) return PlainText(control);
  const v1::LiveRole& role = control.live_role().role();
  return absl::StrCat("take the role ", v1::LiveMode_Name(role.mode()), " at epoch ", role.epoch());
}

std::string ShardCommandText(v1::ShardCommand command) {
  switch (command.body_case()) {
    case v1::ShardCommand::kCommit:
      return absl::StrCat("commit of transaction ", command.commit().txn().start_ts(),
                          " at timestamp ", command.commit().commit_ts());
    case v1::ShardCommand::kPrepare:
      return absl::StrCat("prepare of transaction ", command.prepare().txn().start_ts());
    case v1::ShardCommand::kDecide:
      return absl::StrCat("decision to commit transaction ", command.decide().txn().start_ts(),
                          " at timestamp ", command.decide().commit_ts());
    case v1::ShardCommand::kResolve:
      return absl::StrCat("resolution of transaction ", command.resolve().start_ts(), " as ",
                          v1::TxnState_Name(command.resolve().state()), " at timestamp ",
                          command.resolve().commit_ts());
    case v1::ShardCommand::BODY_NOT_SET:
      return "an empty command";
    case v1::ShardCommand::kCollect:
      return "collection of old versions";
    case v1::ShardCommand::kImport:
      return ImportText(command.import());
    case v1::ShardCommand::kControl:
      return ControlText(command.control());
    default:
      command.clear_version();
      command.clear_epoch();
      command.clear_proposer_term();
      command.clear_proposal();
      return PlainText(command);
  }
}

std::string TopologyText(const v1::Topology& topology) {
  std::string text = absl::StrCat("topology revision ", topology.revision());
  for (const v1::Member& member : topology.members()) {
    if (member.standing() == v1::Member::ACTIVE) continue;
    absl::StrAppend(&text, ", ", member.name(), " ", v1::Member::Standing_Name(member.standing()));
  }
  for (int shard = 0; shard < topology.shards_size(); ++shard) {
    absl::StrAppend(&text, ", shard ", shard, " on");
    for (const uint32_t node : topology.shards(shard).nodes()) {
      absl::StrAppend(&text, " ", ActorName(NodeActor(NodeId(node))));
    }
  }
  return text;
}

std::string MetaCommandText(const v1::MetaCommand& command) {
  v1::LiveState live;
  if (command.has_put_live() && live.ParseFromString(command.put_live().cell().state())) {
    return absl::StrCat("migration state ", v1::MigrationPhase_Name(live.phase()), " at epoch ",
                        live.epoch(), ", checkpoint ", live.stream().progress().through(), ", ",
                        live.cluster_is_primary() ? "the cluster" : "the source",
                        " is the primary");
  }
  if (command.has_put_copy()) {
    const v1::CopyState& copy = command.put_copy().state();
    return absl::StrCat("import state ", v1::CopyPhase_Name(copy.phase()),
                        copy.aborted() ? " (aborted)" : "", ", complete through timestamp ",
                        copy.through());
  }
  if (command.has_put_schema()) return SchemaText(command.put_schema().schema());
  if (command.has_put_topology()) return TopologyText(command.put_topology().topology());
  // The changes of the state record show the contents of the other commands.
  const auto* const body = v1::MetaCommand::descriptor()->FindFieldByNumber(command.body_case());
  return body == nullptr ? "unreadable" : std::string(body->name());
}

}  // namespace

std::string EntryText(ShardId group, const raft::Entry& entry) {
  if (entry.kind == raft::EntryKind::kNoop) return "the first entry of a new leader";
  if (entry.kind == raft::EntryKind::kConfig) {
    const absl::StatusOr<raft::Config> config = raft::DecodeConfig(entry.data);
    return config.ok() ? "configuration with " + ConfigText(*config) : "unreadable";
  }
  if (group == kMetaGroup) {
    v1::MetaCommand command;
    return command.ParseFromString(entry.data) ? MetaCommandText(command) : "unreadable";
  }
  v1::ShardCommand command;
  return command.ParseFromString(entry.data) ? ShardCommandText(command) : "unreadable";
}

ActorId ActorOf(const Journal& journal, Db db, NodeId node) {
  return db == journal.source() ? SourceActor(node.value()) : NodeActor(node);
}

std::string GroupText(const Journal& journal, Db db, ShardId group) {
  return GroupName(db == journal.source() ? SourceGroup(group) : group);
}

std::string ConfigText(const raft::Config& config) {
  std::string text = "voters " + MembersText(config.voters);
  if (config.joint()) absl::StrAppend(&text, "; outgoing voters ", MembersText(config.outgoing));
  if (!config.learners.empty()) absl::StrAppend(&text, "; learners ", MembersText(config.learners));
  return text;
}

std::string WriteText(const Journal& journal, const Write& write) {
  const std::string node = ActorName(ActorOf(journal, write.db, write.node));
  const std::string group = GroupText(journal, write.db, write.group);
  switch (write.kind) {
    case Write::Kind::kEntry: {
      const raft::Entry* const entry = journal.EntryOf(write);
      return absl::StrCat(group, " applies entry ", write.index.value(),
                          entry == nullptr ? "" : ": " + EntryText(write.group, *entry));
    }
    case Write::Kind::kInstall:
    case Write::Kind::kInstalled:
      return absl::StrCat(node, " finishes installing a snapshot of ", group, " at index ",
                          write.index.value());
    case Write::Kind::kRestore:
      return absl::StrCat("the restore on ", node, " writes a batch of ",
                          Counted(write.batch.ops().size(), "key"));
    case Write::Kind::kOther:
      break;
  }
  return absl::StrCat(node, " writes a batch of ", Counted(write.batch.ops().size(), "operation"),
                      " to ", group, " outside its log");
}

}  // namespace graphdb::sim::cause
