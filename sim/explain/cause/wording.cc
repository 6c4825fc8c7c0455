#include "sim/explain/cause/wording.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "core/graph/codec.h"
#include "core/raft/codec.h"
#include "core/storage/keys.h"
#include "core/storage/packed_versions.h"
#include "google/protobuf/text_format.h"
#include "sim/env/trace_log.h"
#include "sim/explain/brief.h"

namespace graphdb::sim::cause {
namespace {

using google::protobuf::FieldDescriptor;
using Proto = google::protobuf::Message;

constexpr size_t kValueBytesMax = 40;

std::string Counted(size_t count, absl::string_view noun) {
  return absl::StrCat(count, " ", noun, count == 1 ? "" : "s");
}

std::string PropertiesText(const graph::PropertyMap& properties) {
  const auto format = [](std::string* out, const auto& property) {
    const std::string value = property.second.ToString();
    absl::StrAppend(out, property.first, ": ", value.substr(0, kValueBytesMax),
                    value.size() > kValueBytesMax ? "..." : "");
  };
  return absl::StrCat("{", absl::StrJoin(properties, ", ", format), "}");
}

std::string ContentText(const storage::LogicalKey& key, absl::string_view value) {
  // Only the out edge of a relationship has its properties.
  const bool in_edge = key.tag == storage::Tag::kEdge && !key.outgoing;
  if (in_edge || key.tag == storage::Tag::kRelationship) return "present";
  if (key.tag == storage::Tag::kEdge) {
    const auto properties = graph::DecodeRelationshipProperties(value);
    if (!properties.ok()) return "an unreadable value";
    return absl::StrCat("[:", key.type, " ", PropertiesText(*properties), "]");
  }
  const auto node = graph::DecodeNode(key.node, value);
  if (!node.ok()) return "an unreadable value";
  std::string text = "(";
  for (const std::string& label : node->labels) absl::StrAppend(&text, ":", label);
  return absl::StrCat(text, node->labels.empty() ? "" : " ", PropertiesText(node->properties), ")");
}

std::string MembersText(const raft::MemberSet& members) {
  std::vector<std::string> names;
  for (const auto& [replica, node] : members) names.push_back(ActorName(NodeActor(node)));
  std::sort(names.begin(), names.end());
  return names.empty() ? "none" : absl::StrJoin(names, ", ");
}

// For the commands that have no wording of their own.
std::string PlainText(const Proto& command) {
  return absl::StrReplaceAll(Brief(command.ShortDebugString()), {{"_", " "}});
}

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

std::string MetaCommandText(v1::MetaCommand command) {
  v1::LiveState live;
  if (command.has_put_live() && live.ParseFromString(command.put_live().cell().state())) {
    return absl::StrCat("migration state ", v1::MigrationPhase_Name(live.phase()), " at epoch ",
                        live.epoch(), ", checkpoint ", live.stream().progress().through(), ", ",
                        DbText(live.cluster_is_primary() ? Db::kCluster : Db::kSource),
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
  if (command.has_found()) return "founding of the cluster";
  command.clear_version();
  command.clear_proposer_term();
  command.clear_proposal();
  return PlainText(command);
}

void Flatten(const Proto& message, const std::string& prefix, Fields* fields) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> present;
  reflection.ListFields(message, &present);
  for (const FieldDescriptor* field : present) {
    const bool repeated = field->is_repeated();
    for (int i = 0; i < (repeated ? reflection.FieldSize(message, field) : 1); ++i) {
      const std::string path =
          absl::StrCat(prefix, field->name(), repeated ? absl::StrCat("[", i, "]") : "");
      if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) {
        google::protobuf::TextFormat::PrintFieldValueToString(message, field, repeated ? i : -1,
                                                              &(*fields)[path]);
        continue;
      }
      Flatten(repeated ? reflection.GetRepeatedMessage(message, field, i)
                       : reflection.GetMessage(message, field),
              path + ".", fields);
    }
  }
}

}  // namespace

std::string DbText(Db db) { return db == Db::kSource ? "the source" : "the cluster"; }

std::string NodeText(const Journal& journal, Db db, NodeId node) {
  const bool renamed = journal.migrates() && db == Db::kSource;
  return ActorName(renamed ? SourceActor(node.value()) : NodeActor(node));
}

std::string GroupText(const Journal& journal, Db db, ShardId group) {
  return absl::StrCat(group == kMetaGroup ? "meta" : absl::StrCat("shard ", group.value()),
                      journal.migrates() ? " of " + DbText(db) : "");
}

std::string TimeText(const Journal& journal, uint64_t event) {
  return absl::StrCat(FormatTime(journal.event(event).at), " (event ", event, ")");
}

std::string KeyText(absl::string_view logical_key) {
  const auto key = storage::ParseLogicalKey(logical_key);
  if (!key.ok() || key->tag == storage::Tag::kNode) return storage::DescribeKey(logical_key);
  const std::string name = absl::StrCat("relationship ", key->relationship.value());
  if (key->tag == storage::Tag::kRelationship) return name + " (its lookup by id)";
  return absl::StrCat(name, " (its ", key->outgoing ? "out" : "in", " edge at node ",
                      key->node.value(), ")");
}

std::string VersionText(absl::string_view logical_key, const Version* version) {
  if (version == nullptr) return "absent";
  if (version->tombstone) return absl::StrCat("deleted at timestamp ", version->ts.value());
  const auto key = storage::ParseLogicalKey(logical_key);
  return absl::StrCat(key.ok() ? ContentText(*key, version->value) : "present", " from timestamp ",
                      version->ts.value());
}

std::string ConfigText(const raft::Config& config) {
  std::string text = "voters " + MembersText(config.voters);
  if (config.joint()) absl::StrAppend(&text, "; outgoing voters ", MembersText(config.outgoing));
  if (!config.learners.empty()) absl::StrAppend(&text, "; learners ", MembersText(config.learners));
  return text;
}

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

std::string WriteText(const Past& past, const Write& write) {
  const Journal& journal = past.journal();
  const std::string node = NodeText(journal, write.db, write.node);
  const std::string group = GroupText(journal, write.db, write.group);
  switch (write.kind) {
    case Write::Kind::kEntry: {
      const LogEntry* const logged = journal.FindEntry(write.db, write.group, write.index);
      return absl::StrCat(node, " applied entry ", write.index.value(), " of ", group,
                          logged == nullptr ? "" : ": " + EntryText(write.group, logged->entry));
    }
    case Write::Kind::kInstall:
    case Write::Kind::kInstalled:
      return absl::StrCat(node, " installed a Raft snapshot of ", group, " at index ",
                          write.index.value());
    case Write::Kind::kRestore:
      return absl::StrCat("the restore on ", node, " wrote a batch of ",
                          Counted(write.batch.ops().size(), "key"));
    case Write::Kind::kOther:
      break;
  }
  return absl::StrCat(node, " wrote a batch of ", Counted(write.batch.ops().size(), "operation"),
                      " to ", group, " outside its log");
}

Fields StateFields(const Past& past, Db db, ShardId group, size_t position) {
  Fields fields;
  if (group != kMetaGroup) {
    Flatten(past.ShardAt(db, group, position), "", &fields);
    return fields;
  }
  v1::MetaStateView meta = past.MetaAt(db, position);
  meta.clear_live();
  Flatten(meta, "", &fields);
  if (db == Db::kCluster) Flatten(past.MigrationAt(position), "migration.", &fields);
  return fields;
}

Fields Select(const Fields& fields, const std::vector<std::string>& prefixes) {
  Fields selected;
  for (const std::string& prefix : prefixes) {
    for (auto it = fields.lower_bound(prefix);
         it != fields.end() && absl::StartsWith(it->first, prefix); ++it) {
      selected.insert(*it);
    }
  }
  return selected;
}

std::string DifferenceText(const Fields& fields, const Fields& other) {
  Fields shown = fields;
  for (const auto& [path, value] : other) {
    const auto found = shown.emplace(path, "unset").first;
    if (found->second == value && fields != other) shown.erase(found);
  }
  const auto format = [](std::string* out, const Fields::value_type& field) {
    absl::StrAppend(out, field.first, " = ", field.second.substr(0, kValueBytesMax));
  };
  return shown.empty() ? "nothing is set" : absl::StrJoin(shown, ", ", format);
}

}  // namespace graphdb::sim::cause
