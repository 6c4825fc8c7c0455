#include "sim/oracles/released_fields.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/shard/cluster_version.h"
#include "proto/shard.pb.h"

namespace graphdb::sim {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

struct Addition {
  uint32_t after;  // the newest cluster version of the last release that lacks the fields
  absl::string_view message;
  absl::string_view fields;
};

// Add each new field of an entry here, unless applying it has no effect below its version, like
// TxnId.issued_unix_s, or replicas only store it, like those of BackupState.
constexpr Addition kAdditions[] = {
    // After da933b8
    {1, "Found", "copy indexes topology cluster_version"},
    {1, "ImportVersions", "token"},
    {1, "MetaCommand",
     "put_copy raise_allocators put_live put_schema put_topology report_replicas put_users"},
    {1, "MetaMember", "has_key"},
    {1, "Prepare", "piece pieces"},
    {1, "ShardCommand", "control"},
    {1, "TxnPart", "read_filters schema_revision vacated"},
    {1, "TxnWrite", "vacates"},
    // After a48dfe6
    {5, "Found", "users history"},
    {5, "IndexDefinition", "kind relationships more_labels analyzer dimensions euclidean types"},
    {5, "Member", "zone drained_by_repair"},
    {5, "MetaCommand", "begin_history add_marks put_backup put_feed rotate_key"},
    {5, "MetaMember", "key_epoch"},
    {5, "NodeFilter", "hashes relationships"},
    {5, "Schema", "key_sets keys_removed_at"},
    {5, "SchemaIndex", "has_duplicates"},
    {5, "ShardControl", "advance_hold"},
    {5, "ShardHold", "changes_above"},
    {5, "Topology", "repair_after_ms"},
    {5, "TxnPart", "priority reserved_by"},
    // After 775458e
    {9, "BuildStep", "open_part ingest_part"},
    {9, "IndexDefinition", "analyzer_version"},
    {9, "RaiseFloors", "session_floor clock"},
    {9, "Schema", "lookups"},
    {9, "SetClusterVersion", "without_garbage"},
    {9, "ShardControl", "recount stage_run ingest_run list_key_changes import_keys scan_mark"},
    {9, "TxnPart", "builds_keys"},
    {9, "TxnWrite", "before"},
    // After cfc64e6
    {10, "IndexPart", "generation"},
    {10, "ScanMark", "sort_percent"},
    {10, "ShardControl", "add_keys"},
    {10, "IndexDefinitions", "digest"},
    {10, "PutSchema", "dropped"},
    {10, "RaiseFloors", "marks"},
    {10, "RetryRecord", "forgotten"},
    {10, "Schema", "large partial"},
};

bool IsUnknownAt(uint32_t version, const FieldDescriptor& field) {
  return absl::c_any_of(kAdditions, [&](const Addition& addition) {
    return version <= addition.after && addition.message == field.containing_type()->name() &&
           absl::c_linear_search(absl::StrSplit(addition.fields, ' '), field.name());
  });
}

std::string FieldUnknownAt(uint32_t version, const Message& command) {
  std::vector<const Message*> open = {&command};
  while (!open.empty()) {
    const Message& message = *open.back();
    open.pop_back();
    const google::protobuf::Reflection& reflection = *message.GetReflection();
    std::vector<const FieldDescriptor*> fields;
    reflection.ListFields(message, &fields);
    for (const FieldDescriptor* field : fields) {
      if (IsUnknownAt(version, *field)) {
        return absl::StrCat(field->containing_type()->name(), ".", field->name());
      }
      if (field->message_type() == nullptr) continue;
      if (!field->is_repeated()) open.push_back(&reflection.GetMessage(message, field));
      for (int i = 0; field->is_repeated() && i < reflection.FieldSize(message, field); ++i) {
        open.push_back(&reflection.GetRepeatedMessage(message, field, i));
      }
    }
  }
  return "";
}

template <typename Command>
std::string FieldUnknownAt(uint32_t version, absl::string_view bytes) {
  Command command;
  if (!command.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return "";
  return FieldUnknownAt(version, command);
}

}  // namespace

std::string FieldUnknownAt(uint32_t version, ShardId group, absl::string_view command) {
  if (version >= shard::kNewestClusterVersion) return "";
  return group == kMetaGroup ? FieldUnknownAt<v1::MetaCommand>(version, command)
                             : FieldUnknownAt<v1::ShardCommand>(version, command);
}

}  // namespace graphdb::sim
