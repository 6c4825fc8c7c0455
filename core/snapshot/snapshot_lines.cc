#include "core/snapshot/snapshot_lines.h"

#include <charconv>
#include <cmath>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/check.h"
#include "core/base/sha256.h"
#include "core/graph/property_type.h"
#include "core/graph/schema_rules.h"
#include "core/graph/temporal_text.h"
#include "core/graph/user_rules.h"

namespace graphdb::snapshot {
namespace {

constexpr int64_t kExactInDouble = int64_t{1} << 53;

void AppendText(std::string* out, absl::string_view text) {
  out->push_back('"');
  for (const char c : text) {
    switch (c) {
      case '"':
        absl::StrAppend(out, "\\\"");
        break;
      case '\\':
        absl::StrAppend(out, "\\\\");
        break;
      case '\b':
        absl::StrAppend(out, "\\b");
        break;
      case '\f':
        absl::StrAppend(out, "\\f");
        break;
      case '\n':
        absl::StrAppend(out, "\\n");
        break;
      case '\r':
        absl::StrAppend(out, "\\r");
        break;
      case '\t':
        absl::StrAppend(out, "\\t");
        break;
      default:
        if (static_cast<uint8_t>(c) < 0x20) {
          absl::StrAppendFormat(out, "\\u%04x", static_cast<unsigned>(c));
        } else {
          out->push_back(c);
        }
    }
  }
  out->push_back('"');
}

void AppendUnsigned(std::string* out, uint64_t v) {
  if (v <= static_cast<uint64_t>(kExactInDouble)) {
    absl::StrAppend(out, v);
  } else {
    absl::StrAppend(out, "{\"$i\":\"", v, "\"}");
  }
}

void AppendInteger(std::string* out, int64_t v) {
  if (-kExactInDouble <= v && v <= kExactInDouble) {
    absl::StrAppend(out, v);
  } else {
    absl::StrAppend(out, "{\"$i\":\"", v, "\"}");
  }
}

void AppendFloat(std::string* out, double v) {
  if (std::isnan(v)) {
    absl::StrAppend(out, "{\"$f\":\"nan\"}");
    return;
  }
  if (std::isinf(v)) {
    absl::StrAppend(out, v > 0 ? "{\"$f\":\"inf\"}" : "{\"$f\":\"-inf\"}");
    return;
  }
  char buffer[32];
  const absl::string_view text(
      buffer, static_cast<size_t>(std::to_chars(buffer, buffer + sizeof(buffer), v).ptr - buffer));
  absl::StrAppend(out, text);
  // A float is told from an integer by its text.
  if (text.find_first_of(".e") == absl::string_view::npos) absl::StrAppend(out, ".0");
}

void AppendValue(std::string* out, const graph::Value& value) {
  switch (value.kind()) {
    case graph::Value::Kind::kBoolean:
      absl::StrAppend(out, value.boolean() ? "true" : "false");
      return;
    case graph::Value::Kind::kInteger:
      return AppendInteger(out, value.integer());
    case graph::Value::Kind::kFloat:
      return AppendFloat(out, value.float_value());
    case graph::Value::Kind::kString:
      return AppendText(out, value.string());
    case graph::Value::Kind::kBytes:
      absl::StrAppend(out, "{\"$b\":\"", absl::Base64Escape(value.bytes()), "\"}");
      return;
    case graph::Value::Kind::kTemporal:
      absl::StrAppend(out, "{\"$", graph::TemporalKindName(value.temporal().kind), "\":\"",
                      graph::TemporalText(value.temporal()), "\"}");
      return;
    case graph::Value::Kind::kPoint:
      absl::StrAppend(out, "{\"$point\":\"", graph::PointText(value.point()), "\"}");
      return;
    case graph::Value::Kind::kList: {
      const char* separator = "[";
      for (const graph::Value& item : value.list()) {
        absl::StrAppend(out, separator);
        AppendValue(out, item);
        separator = ",";
      }
      absl::StrAppend(out, value.list().empty() ? "[]" : "]");
      return;
    }
    case graph::Value::Kind::kNull:
    case graph::Value::Kind::kMap:
      break;
  }
  GRAPHDB_CHECK(false) << "not storable: " << value.ToString();
}

void AppendTexts(std::string* out, const std::vector<std::string>& texts) {
  out->push_back('[');
  for (size_t i = 0; i < texts.size(); ++i) {
    if (i > 0) out->push_back(',');
    AppendText(out, texts[i]);
  }
  out->push_back(']');
}

void AppendProperties(std::string* out, const graph::PropertyMap& properties) {
  out->push_back('{');
  const char* separator = "";
  for (const auto& [key, value] : properties) {
    absl::StrAppend(out, separator);
    AppendText(out, key);
    out->push_back(':');
    AppendValue(out, value);
    separator = ",";
  }
  out->push_back('}');
}

void AppendVersion(std::string* out, Epoch epoch, Timestamp ts) {
  absl::StrAppend(out, ",\"v\":[");
  AppendUnsigned(out, epoch.value());
  out->push_back(',');
  AppendUnsigned(out, ts.value());
  absl::StrAppend(out, ",0]");
}

// ,"name":value
void Field(std::string* out, absl::string_view name, uint64_t v) {
  absl::StrAppend(out, ",\"", name, "\":");
  AppendUnsigned(out, v);
}
void Field(std::string* out, absl::string_view name, absl::string_view text) {
  absl::StrAppend(out, ",\"", name, "\":");
  AppendText(out, text);
}
void Field(std::string* out, absl::string_view name, const std::vector<std::string>& texts) {
  absl::StrAppend(out, ",\"", name, "\":");
  AppendTexts(out, texts);
}

// Writes an empty text as null.
void NullableField(std::string* out, absl::string_view name, absl::string_view text) {
  if (!text.empty()) return Field(out, name, text);
  absl::StrAppend(out, ",\"", name, "\":null");
}

void AppendHistory(std::string* out, const graph::History& history) {
  absl::StrAppend(out, R"(,"history":{"id":)");
  AppendText(out, history.id);
  NullableField(out, "parent", history.parent);
  Field(out, "forked_at", history.forked_at.value());
  out->push_back('}');
}

void AppendUsers(std::string* out, const std::vector<graph::UserRecord>& users) {
  absl::StrAppend(out, R"(,"users":[)");
  const char* separator = "";
  for (const graph::UserRecord& user : users) {
    absl::StrAppend(out, separator, R"({"name":)");
    AppendText(out, user.name);
    Field(out, "role", graph::RoleName(user.role));
    NullableField(out, "password_hash", user.password_hash);
    out->push_back('}');
    separator = ",";
  }
  out->push_back(']');
}

}  // namespace

const std::string& HistoryId(const SnapshotHeader& header) {
  return header.history.id.empty() ? header.cluster : header.history.id;
}

std::string RecoveredHistory(const SnapshotHeader& header) {
  return header.history.id == header.cluster ? "" : header.history.id;
}

std::optional<graph::Value> ParseTemporalOrPoint(absl::string_view name, absl::string_view text) {
  if (name == "point") {
    const absl::StatusOr<graph::Point> point = graph::ParsePoint(text);
    if (point.ok()) return graph::Value::OfPoint(*point);
  }
  for (const graph::TemporalKind kind : graph::kTemporalKinds) {
    if (name != graph::TemporalKindName(kind)) continue;
    absl::StatusOr<graph::Temporal> value = graph::ParseStoredTemporal(kind, text);
    if (value.ok()) return graph::Value::OfTemporal(*std::move(value));
  }
  return std::nullopt;
}

void AppendValueText(std::string* out, const graph::Value& value) { AppendValue(out, value); }

absl::string_view SectionName(SnapshotSection section) {
  if (section == SnapshotSection::kChanges) return "changes";
  return section == SnapshotSection::kNodes ? "nodes" : "edges";
}

std::string SectionsRoot(const std::vector<SectionEntry>& sections) {
  Sha256 hash;
  for (const SectionEntry& entry : sections) hash.Update(absl::HexStringToBytes(entry.sha256));
  return hash.Finish().ToHex();
}

void AppendLine(std::string* out, const SnapshotHeader& line) {
  absl::StrAppend(out, R"({"r":"hdr","fmt":"gsnap")");
  Field(out, "ver", line.version);
  Field(out, "min_reader", line.min_reader);
  Field(out, "kind", line.delta ? "delta" : "full");
  Field(out, "cluster", line.cluster);
  absl::StrAppend(out, ",\"migration\":null");
  Field(out, "snapshot_id", line.snapshot_id);
  NullableField(out, "base", line.base);
  Field(out, "from_seq", line.from_seq.value());
  Field(out, "to_seq", line.to_seq.value());
  Field(out, "epoch", line.epoch.value());
  absl::StrAppend(out, ",\"schema_hash\":null");
  Field(out, "shards", line.shards);
  Field(out, "id_bound", line.id_bound);
  Field(out, "hash", "sha256");
  Field(out, "digest", "mset128-v1");
  Field(out, "digest_key_id", "default");
  Field(out, "created_by", line.created_by);
  Field(out, "features", line.features);
  std::vector<std::string> required = line.required_features;
  if (line.delta) required.emplace_back(kDeltaFeature);
  if (!graph::AreBasic(line.indexes)) required.emplace_back(kIndexKindsFeature);
  if (line.users.has_value() && !line.users->empty()) required.emplace_back(kUsersFeature);
  Field(out, "required_features", required);
  const char* separator = R"(,"indexes":[)";
  for (const graph::IndexDefinition& index : line.indexes) {
    absl::StrAppend(out, separator, R"({"name":)");
    AppendText(out, index.name);
    Field(out, "kind", graph::KindName(index));
    NullableField(out, "label", index.label);
    Field(out, "properties", index.properties);
    if (index.relationships) Field(out, "entity", "relationship");
    if (!index.more_labels.empty()) Field(out, "more_labels", index.more_labels);
    if (!index.analyzer.empty()) Field(out, "analyzer", index.analyzer);
    if (index.analyzer_version > 1) Field(out, "analyzer_version", index.analyzer_version);
    if (index.dimensions != 0) Field(out, "dimensions", index.dimensions);
    if (index.euclidean) Field(out, "similarity", "euclidean");
    if (index.types != 0) Field(out, "types", graph::TypeNames(index.types));
    separator = "},";
  }
  if (!line.indexes.empty()) absl::StrAppend(out, "}]");
  if (!line.history.id.empty()) AppendHistory(out, line.history);
  if (line.users.has_value()) AppendUsers(out, *line.users);
  absl::StrAppend(out, "}\n");
}

void AppendLine(std::string* out, const SectionLine& line) {
  absl::StrAppend(out, R"({"r":"sec")");
  Field(out, "id", static_cast<uint64_t>(line.section));
  Field(out, "name", SectionName(line.section));
  absl::StrAppend(out, ",\"shard\":null}\n");
}

void AppendLine(std::string* out, const NodeLine& line) {
  absl::StrAppend(out, line.deleted ? R"({"r":"dn")" : R"({"r":"n")");
  Field(out, "id", line.node.id.value());
  AppendVersion(out, line.epoch, line.ts);
  if (!line.deleted) {
    Field(out, "l", line.node.labels);
    absl::StrAppend(out, ",\"p\":");
    AppendProperties(out, line.node.properties);
  }
  absl::StrAppend(out, "}\n");
}

void AppendLine(std::string* out, const EdgeLine& line) {
  absl::StrAppend(out, line.deleted ? R"({"r":"de")" : R"({"r":"e")");
  Field(out, "id", line.relationship.id.value());
  AppendVersion(out, line.epoch, line.ts);
  Field(out, "y", line.relationship.type);
  Field(out, "s", line.relationship.start.value());
  Field(out, "d", line.relationship.end.value());
  if (!line.deleted) {
    absl::StrAppend(out, ",\"p\":");
    AppendProperties(out, line.relationship.properties);
  }
  absl::StrAppend(out, "}\n");
}

void AppendLine(std::string* out, const BlockLine& line) {
  absl::StrAppend(out, R"({"r":"blk")");
  Field(out, "id", line.id);
  Field(out, "n", line.records);
  Field(out, "bytes", line.bytes);
  Field(out, "crc32c", absl::StrFormat("%08x", line.crc32c));
  Field(out, "last_key", line.last_key);
  absl::StrAppend(out, "}\n");
}

void AppendLine(std::string* out, const EndLine& line) {
  absl::StrAppend(out, R"({"r":"end")");
  Field(out, "id", static_cast<uint64_t>(line.section));
  Field(out, "n", line.records);
  Field(out, "tomb", line.tombstones);
  Field(out, "bytes", line.bytes);
  Field(out, "sha256", line.sha256);
  Field(out, "digest", line.digest);
  absl::StrAppend(out, "}\n");
}

void AppendLine(std::string* out, const FooterLine& line) {
  absl::StrAppend(out, R"({"r":"ftr","sections":[)");
  const char* separator = "";
  for (const SectionEntry& entry : line.sections) {
    absl::StrAppend(out, separator, "{\"id\":", static_cast<uint64_t>(entry.section));
    Field(out, "off", entry.offset);
    Field(out, "n", entry.records);
    Field(out, "sha256", entry.sha256);
    out->push_back('}');
    separator = ",";
  }
  out->push_back(']');
  Field(out, "nodes", line.nodes);
  Field(out, "edges", line.edges);
  Field(out, "tomb", line.tombstones);
  Field(out, "digest", line.digest);
  Field(out, "digest_content", line.digest_content);
  Field(out, "root", line.root);
  Field(out, "file_sha256", line.file_sha256);
  absl::StrAppend(out, "}\n");
}

}  // namespace graphdb::snapshot
