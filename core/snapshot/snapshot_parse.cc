#include <algorithm>
#include <cmath>
#include <limits>
#include <nlohmann/json.hpp>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/property_type.h"
#include "core/graph/schema_rules.h"
#include "core/graph/text/analyzer.h"
#include "core/graph/user_rules.h"
#include "core/snapshot/snapshot_lines.h"

namespace graphdb::snapshot {
namespace {

using Json = nlohmann::json;

constexpr size_t kShownMax = 80;
constexpr size_t kHex128 = 32;
constexpr size_t kHex256 = 64;

std::string Shown(const Json& json) {
  // The text of what is nested takes a call per level, and a damaged file may have any number.
  if (json.is_structured()) return json.is_array() ? "a list" : "an object";
  std::string text = json.dump(-1, ' ', true, Json::error_handler_t::replace);
  if (text.size() > kShownMax) text = absl::StrCat(text.substr(0, kShownMax), "...");
  return text;
}

absl::Status Expected(absl::string_view field, const Json& json, absl::string_view expected) {
  return absl::InvalidArgumentError(
      absl::StrCat("field '", field, "' is ", Shown(json), "; expected ", expected));
}

bool IsHex(absl::string_view text, size_t digits) {
  if (text.size() != digits) return false;
  for (const char c : text) {
    if (!(c >= '0' && c <= '9') && !(c >= 'a' && c <= 'f')) return false;
  }
  return true;
}

// {"name":"text"}: how JSON's missing kinds are written.
const std::string* Wrapped(const Json& json, const char* name) {
  if (!json.is_object() || json.size() != 1) return nullptr;
  auto it = json.find(name);
  return it != json.end() && it->is_string() ? &it->get_ref<const std::string&>() : nullptr;
}

bool ReadUnsigned(const Json& json, uint64_t* v) {
  if (json.is_number_unsigned()) {
    *v = json.get<uint64_t>();
    return true;
  }
  const std::string* text = Wrapped(json, "$i");
  return text != nullptr && absl::SimpleAtoi(*text, v);
}

absl::StatusOr<graph::Value> ReadWrapped(absl::string_view field, const Json& json) {
  if (const std::string* text = Wrapped(json, "$i")) {
    int64_t v = 0;
    if (absl::SimpleAtoi(*text, &v)) return graph::Value::Integer(v);
  } else if (const std::string* base64 = Wrapped(json, "$b")) {
    std::string bytes;
    if (absl::Base64Unescape(*base64, &bytes)) return graph::Value::OfBytes(std::move(bytes));
  } else if (const std::string* name = Wrapped(json, "$f")) {
    using Limits = std::numeric_limits<double>;
    if (*name == "nan") return graph::Value::Float(Limits::quiet_NaN());
    if (*name == "inf") return graph::Value::Float(Limits::infinity());
    if (*name == "-inf") return graph::Value::Float(-Limits::infinity());
  } else if (json.size() == 1 && json.begin().key().starts_with('$') && json.begin()->is_string()) {
    std::optional<graph::Value> value =
        ParseTemporalOrPoint(json.begin().key().substr(1), json.begin()->get<std::string>());
    if (value.has_value()) return *std::move(value);
  }
  return Expected(field, json,
                  "{\"$i\": integer}, {\"$b\": base64} or {\"$f\": nan, inf or -inf}, or a "
                  "temporal value or point such as {\"$date\": \"2015-07-21\"}");
}

absl::StatusOr<graph::Value> ReadScalar(absl::string_view field, const Json& json) {
  if (json.is_boolean()) return graph::Value::Boolean(json.get<bool>());
  if (json.is_string()) return graph::Value::String(json.get<std::string>());
  if (json.is_number_float()) {
    const double v = json.get<double>();
    if (std::isfinite(v)) return graph::Value::Float(v);
  } else if (json.is_number_unsigned()) {
    const uint64_t v = json.get<uint64_t>();
    if (v <= static_cast<uint64_t>(std::numeric_limits<int64_t>::max())) {
      return graph::Value::Integer(static_cast<int64_t>(v));
    }
  } else if (json.is_number_integer()) {
    return graph::Value::Integer(json.get<int64_t>());
  } else if (json.is_object()) {
    return ReadWrapped(field, json);
  }
  return Expected(field, json, "a boolean, number in range, string, bytes or a list of these");
}

absl::StatusOr<graph::Value> ReadValue(absl::string_view field, const Json& json) {
  if (!json.is_array()) return ReadScalar(field, json);
  graph::ValueList list;
  for (const Json& item : json) {
    GRAPHDB_ASSIGN_OR_RETURN(graph::Value value, ReadScalar(field, item));
    list.push_back(std::move(value));
  }
  return graph::Value::List(std::move(list));
}

// The fields of one object. The first that is missing or wrong makes status().
class Fields {
 public:
  explicit Fields(const Json& object) : object_(object) {}

  void Unsigned(const char* name, uint64_t* v) {
    const Json* json = Take(name);
    if (json != nullptr && !ReadUnsigned(*json, v)) Fail(Expected(name, *json, "a number >= 0"));
  }
  void Text(const char* name, std::string* v) {
    const Json* json = Take(name);
    if (json == nullptr) return;
    if (!json->is_string()) return Fail(Expected(name, *json, "a string"));
    *v = json->get<std::string>();
  }
  void Hex(const char* name, size_t digits, std::string* v) {
    Text(name, v);
    if (status_.ok() && !IsHex(*v, digits)) {
      Fail(Expected(name, Json(*v), absl::StrCat(digits, " hex digits")));
    }
  }
  // Null is read as an empty string.
  void HexOrNull(const char* name, size_t digits, std::string* v) {
    if (IsNull(name)) return Is(name, nullptr);
    Hex(name, digits, v);
  }
  bool Has(const char* name) const { return object_.contains(name); }
  bool IsNull(const char* name) const { return Has(name) && object_[name].is_null(); }
  void Texts(const char* name, std::vector<std::string>* v) {
    const Json* json = Take(name);
    if (json == nullptr) return;
    if (!json->is_array()) return Fail(Expected(name, *json, "a list of strings"));
    for (const Json& item : *json) {
      if (!item.is_string()) return Fail(Expected(name, *json, "a list of strings"));
      v->push_back(item.get<std::string>());
    }
  }
  void Is(const char* name, const Json& value) {
    const Json* json = Take(name);
    if (json != nullptr && *json != value) Fail(Expected(name, *json, Shown(value)));
  }
  // [epoch, commit timestamp, place in the transaction]
  void Version(Epoch* epoch, Timestamp* ts) {
    const Json* json = Take("v");
    if (json == nullptr) return;
    uint64_t parts[3] = {0, 0, 0};
    bool good = json->is_array() && json->size() == 3;
    for (size_t i = 0; good && i < 3; ++i) good = ReadUnsigned((*json)[i], &parts[i]);
    if (!good || parts[1] == 0) return Fail(Expected("v", *json, "[epoch, timestamp > 0, place]"));
    *epoch = Epoch(parts[0]);
    *ts = Timestamp(parts[1]);
  }
  void Properties(graph::PropertyMap* properties) {
    const Json* json = Take("p");
    if (json == nullptr) return;
    if (!json->is_object()) return Fail(Expected("p", *json, "an object"));
    for (const auto& [key, item] : json->items()) {
      absl::StatusOr<graph::Value> value = ReadValue(absl::StrCat("p.", key), item);
      if (!value.ok()) return Fail(value.status());
      properties->emplace_hint(properties->end(), key, *std::move(value));
    }
  }
  const Json* Take(const char* name) {
    if (!status_.ok()) return nullptr;
    auto it = object_.find(name);
    if (it == object_.end()) {
      Fail(absl::InvalidArgumentError(absl::StrCat("field '", name, "' is missing")));
      return nullptr;
    }
    ++taken_;
    return &*it;
  }
  void Fail(absl::Status status) {
    if (status_.ok()) status_ = std::move(status);
  }
  const absl::Status& status() const { return status_; }
  bool has_unknown() const { return taken_ < object_.size(); }

 private:
  const Json& object_;
  absl::Status status_;
  size_t taken_ = 0;
};

void ReadSection(Fields* fields, SnapshotSection* section) {
  uint64_t id = 0;
  fields->Unsigned("id", &id);
  if (!fields->status().ok()) return;
  if (id < 1 || id > 3) {
    fields->Fail(Expected("id", Json(id), "section 1 (nodes), 2 (edges) or 3 (changes)"));
  }
  *section = static_cast<SnapshotSection>(id);
}

// The fields that a definition has only if they apply to it.
absl::Status ReadSettings(Fields& fields, graph::IndexDefinition* index) {
  index->relationships = fields.Has("entity");
  if (index->relationships) fields.Is("entity", "relationship");
  index->euclidean = fields.Has("similarity");
  if (index->euclidean) fields.Is("similarity", "euclidean");
  if (fields.Has("more_labels")) fields.Texts("more_labels", &index->more_labels);
  if (fields.Has("analyzer")) fields.Text("analyzer", &index->analyzer);
  // An earlier program omits the version, even of an analyzer that version 1 lacks.
  uint64_t version =
      index->analyzer.empty() ? 1 : text::VersionWithAnalyzer(index->analyzer, /*version=*/1);
  if (fields.Has("analyzer_version")) fields.Unsigned("analyzer_version", &version);
  index->analyzer_version = static_cast<uint32_t>(std::clamp<uint64_t>(version, 1, UINT32_MAX));
  uint64_t dimensions = 0;
  if (fields.Has("dimensions")) fields.Unsigned("dimensions", &dimensions);
  index->dimensions = static_cast<uint32_t>(std::min<uint64_t>(dimensions, UINT32_MAX));
  std::vector<std::string> types;
  if (fields.Has("types")) fields.Texts("types", &types);
  for (const std::string& name : types) {
    if (graph::TypeNamed(name) == 0) return Expected("types", Json(name), "a type of properties");
    index->types |= graph::TypeNamed(name);
  }
  return fields.status();
}

absl::StatusOr<graph::IndexDefinition> ReadIndex(const Json& json) {
  if (!json.is_object()) return absl::InvalidArgumentError(Shown(json) + " is not an object");
  Fields fields(json);
  graph::IndexDefinition index;
  std::string kind;
  fields.Text("name", &index.name);
  fields.Text("kind", &kind);
  if (!fields.IsNull("label")) fields.Text("label", &index.label);
  fields.Texts("properties", &index.properties);
  GRAPHDB_RETURN_IF_ERROR(ReadSettings(fields, &index));
  if (!graph::SetKind(kind, &index)) {
    return Expected("kind", Json(kind),
                    "index, unique, text, point, fulltext, vector, key, existence or type");
  }
  if (!fields.IsNull("label")) GRAPHDB_RETURN_IF_ERROR(graph::ValidateName("label", index.label));
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateDefinition(index));
  return index;
}

absl::Status ReadIndexes(Fields* fields, SnapshotHeader* header) {
  if (header->min_reader < kIndexSnapshotVersion) {
    if (!fields->Has("indexes")) return absl::OkStatus();
    return Expected("min_reader", Json(header->min_reader), "2 in a file with indexes");
  }
  const Json* const list = fields->Take("indexes");
  if (list == nullptr) return fields->status();
  if (!list->is_array() || list->empty()) return Expected("indexes", *list, "at least one entry");
  for (const Json& item : *list) {
    absl::StatusOr<graph::IndexDefinition> index = ReadIndex(item);
    if (!index.ok()) {
      const std::string name = item.contains("name") ? " (" + Shown(item["name"]) + ")" : "";
      return absl::InvalidArgumentError(absl::StrCat("field 'indexes', entry ",
                                                     header->indexes.size() + 1, name, ": ",
                                                     index.status().message()));
    }
    header->indexes.push_back(*std::move(index));
  }
  const absl::Status valid = graph::ValidateDefinitions(header->indexes);
  if (valid.ok()) return valid;
  return absl::InvalidArgumentError(absl::StrCat("field 'indexes': ", valid.message()));
}

absl::Status ReadHistory(Fields* header, graph::History* history) {
  if (!header->Has("history")) return absl::OkStatus();
  const Json* const json = header->Take("history");
  if (json == nullptr) return header->status();
  if (!json->is_object()) return Expected("history", *json, "an object");
  Fields fields(*json);
  uint64_t forked_at = 0;
  fields.Hex("id", kHex128, &history->id);
  fields.HexOrNull("parent", kHex128, &history->parent);
  fields.Unsigned("forked_at", &forked_at);
  history->forked_at = Timestamp(forked_at);
  if (fields.status().ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("field 'history': ", fields.status().message()));
}

absl::StatusOr<graph::UserRecord> ReadUser(const Json& json) {
  if (!json.is_object()) return absl::InvalidArgumentError("expected an object");
  Fields fields(json);
  graph::UserRecord user;
  std::string name_of_role;
  fields.Text("name", &user.name);
  fields.Text("role", &name_of_role);
  if (!fields.IsNull("password_hash")) fields.Text("password_hash", &user.password_hash);
  GRAPHDB_RETURN_IF_ERROR(fields.status());
  const std::optional<graph::UserRecord::Role> role = graph::ParseRole(name_of_role);
  if (!role.has_value()) return Expected("role", Json(name_of_role), "reader, writer or admin");
  user.role = *role;
  return user;
}

// `required` tells whether the header names kUsersFeature.
absl::Status ReadUsers(Fields* fields, bool required, SnapshotHeader* header) {
  if (!required && !fields->Has("users")) return absl::OkStatus();
  const Json* const list = fields->Take("users");
  if (list == nullptr) return fields->status();
  if (!list->is_array() || list->empty() == required) {
    return Expected(
        "users", *list,
        required ? "at least one entry" : "no entry without the required feature users");
  }
  std::vector<graph::UserRecord>& users = header->users.emplace();
  for (const Json& item : *list) {
    absl::StatusOr<graph::UserRecord> user = ReadUser(item);
    if (!user.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat("field 'users': entry ", users.size() + 1, ": ", user.status().message()));
    }
    users.push_back(*std::move(user));
  }
  const absl::Status valid = graph::ValidateUsers(users);
  if (valid.ok()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("field 'users': ", valid.message()));
}

absl::StatusOr<SnapshotLine> ReadHeader(Fields* fields) {
  SnapshotHeader out;
  fields->Is("fmt", "gsnap");
  fields->Unsigned("min_reader", &out.min_reader);
  fields->Texts("required_features", &out.required_features);
  GRAPHDB_RETURN_IF_ERROR(fields->status());
  if (out.min_reader > kIndexSnapshotVersion) {
    return absl::UnimplementedError(absl::StrCat("field 'min_reader' is ", out.min_reader,
                                                 "; expected at most ", kIndexSnapshotVersion,
                                                 ": use a newer program"));
  }
  out.delta = std::erase(out.required_features, kDeltaFeature) > 0;
  const bool has_users = std::erase(out.required_features, kUsersFeature) > 0;
  const bool has_kinds = std::erase(out.required_features, kIndexKindsFeature) > 0;
  if (!out.required_features.empty()) {
    return absl::UnimplementedError(absl::StrCat(
        "field 'required_features' names '", absl::Utf8SafeCEscape(out.required_features[0]),
        "', which this program does not support; use a newer program"));
  }
  fields->Unsigned("ver", &out.version);
  fields->Is("kind", out.delta ? "delta" : "full");
  fields->Hex("cluster", kHex128, &out.cluster);
  fields->Is("migration", nullptr);
  fields->Hex("snapshot_id", kHex128, &out.snapshot_id);
  uint64_t from_seq = 0;
  if (out.delta) {
    fields->HexOrNull("base", kHex128, &out.base);
    fields->Unsigned("from_seq", &from_seq);
  } else {
    fields->Is("base", nullptr);
    fields->Is("from_seq", uint64_t{0});
  }
  uint64_t to_seq = 0;
  uint64_t epoch = 0;
  fields->Unsigned("to_seq", &to_seq);
  fields->Unsigned("epoch", &epoch);
  fields->Is("schema_hash", nullptr);
  fields->Unsigned("shards", &out.shards);
  fields->Unsigned("id_bound", &out.id_bound);
  fields->Is("hash", "sha256");
  fields->Is("digest", "mset128-v1");
  fields->Is("digest_key_id", "default");
  fields->Text("created_by", &out.created_by);
  fields->Texts("features", &out.features);
  GRAPHDB_RETURN_IF_ERROR(fields->status());
  GRAPHDB_RETURN_IF_ERROR(ReadIndexes(fields, &out));
  if (has_kinds == graph::AreBasic(out.indexes)) {
    return absl::InvalidArgumentError(
        "field 'required_features' must name index_kinds exactly if a definition needs it");
  }
  GRAPHDB_RETURN_IF_ERROR(ReadHistory(fields, &out.history));
  GRAPHDB_RETURN_IF_ERROR(ReadUsers(fields, has_users, &out));
  if (to_seq > kSnapshotTimestampMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("field 'to_seq' is ", to_seq, ", expected at most ", kSnapshotTimestampMax));
  }
  if (from_seq > to_seq) fields->Fail(Expected("from_seq", Json(from_seq), "at most to_seq"));
  out.from_seq = Timestamp(from_seq);
  out.to_seq = Timestamp(to_seq);
  out.epoch = Epoch(epoch);
  return SnapshotLine(std::move(out));
}

absl::StatusOr<SnapshotLine> ReadSectionLine(Fields* fields) {
  SectionLine out;
  ReadSection(fields, &out.section);
  fields->Is("name", std::string(SectionName(out.section)));
  fields->Is("shard", nullptr);
  return SnapshotLine(out);
}

absl::StatusOr<SnapshotLine> ReadNode(Fields* fields, bool deleted) {
  NodeLine out;
  out.deleted = deleted;
  uint64_t id = 0;
  fields->Unsigned("id", &id);
  fields->Version(&out.epoch, &out.ts);
  if (!deleted) {
    fields->Texts("l", &out.node.labels);
    fields->Properties(&out.node.properties);
  }
  GRAPHDB_RETURN_IF_ERROR(fields->status());
  out.node.id = ElementId(id);
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateNode(out.node));
  return SnapshotLine(std::move(out));
}

absl::StatusOr<SnapshotLine> ReadEdge(Fields* fields, bool deleted) {
  EdgeLine out;
  out.deleted = deleted;
  uint64_t id = 0;
  uint64_t start = 0;
  uint64_t end = 0;
  fields->Unsigned("id", &id);
  fields->Version(&out.epoch, &out.ts);
  fields->Text("y", &out.relationship.type);
  fields->Unsigned("s", &start);
  fields->Unsigned("d", &end);
  if (!deleted) fields->Properties(&out.relationship.properties);
  GRAPHDB_RETURN_IF_ERROR(fields->status());
  out.relationship.id = RelationshipId(id);
  out.relationship.start = ElementId(start);
  out.relationship.end = ElementId(end);
  GRAPHDB_RETURN_IF_ERROR(graph::ValidateRelationship(out.relationship));
  return SnapshotLine(std::move(out));
}

absl::StatusOr<SnapshotLine> ReadBlock(Fields* fields) {
  BlockLine out;
  std::string crc;
  fields->Unsigned("id", &out.id);
  fields->Unsigned("n", &out.records);
  fields->Unsigned("bytes", &out.bytes);
  fields->Hex("crc32c", 8, &crc);
  fields->Text("last_key", &out.last_key);
  GRAPHDB_RETURN_IF_ERROR(fields->status());
  if (!absl::SimpleHexAtoi(crc, &out.crc32c)) return Expected("crc32c", Json(crc), "8 hex digits");
  return SnapshotLine(std::move(out));
}

absl::StatusOr<SnapshotLine> ReadEnd(Fields* fields) {
  EndLine out;
  ReadSection(fields, &out.section);
  fields->Unsigned("n", &out.records);
  fields->Unsigned("tomb", &out.tombstones);
  fields->Unsigned("bytes", &out.bytes);
  fields->Hex("sha256", kHex256, &out.sha256);
  fields->Hex("digest", kHex128, &out.digest);
  return SnapshotLine(std::move(out));
}

absl::StatusOr<SnapshotLine> ReadFooter(Fields* fields) {
  FooterLine out;
  if (const Json* list = fields->Take("sections"); list != nullptr) {
    if (!list->is_array()) return Expected("sections", *list, "a list");
    for (const Json& item : *list) {
      if (!item.is_object()) return Expected("sections", item, "an object");
      Fields entry(item);
      SectionEntry section;
      ReadSection(&entry, &section.section);
      entry.Unsigned("off", &section.offset);
      entry.Unsigned("n", &section.records);
      entry.Hex("sha256", kHex256, &section.sha256);
      GRAPHDB_RETURN_IF_ERROR(entry.status());
      out.sections.push_back(std::move(section));
    }
  }
  fields->Unsigned("nodes", &out.nodes);
  fields->Unsigned("edges", &out.edges);
  fields->Unsigned("tomb", &out.tombstones);
  fields->Hex("digest", kHex128, &out.digest);
  fields->Hex("digest_content", kHex128, &out.digest_content);
  fields->Hex("root", kHex256, &out.root);
  fields->Hex("file_sha256", kHex256, &out.file_sha256);
  return SnapshotLine(std::move(out));
}

absl::StatusOr<SnapshotLine> ReadKind(const std::string& kind, Fields* fields) {
  if (kind == "n" || kind == "dn") return ReadNode(fields, kind == "dn");
  if (kind == "e" || kind == "de") return ReadEdge(fields, kind == "de");
  if (kind == "blk") return ReadBlock(fields);
  if (kind == "hdr") return ReadHeader(fields);
  if (kind == "sec") return ReadSectionLine(fields);
  if (kind == "end") return ReadEnd(fields);
  if (kind == "ftr") return ReadFooter(fields);
  return Expected("r", Json(kind), "hdr, sec, n, e, dn, de, blk, end or ftr");
}

// The start of a line, with only what a terminal cannot show escaped.
std::string Excerpt(absl::string_view text) {
  std::string out;
  for (const char c : text.substr(0, kShownMax)) {
    if (absl::ascii_isprint(c)) {
      out.push_back(c);
    } else {
      absl::StrAppendFormat(&out, "\\x%02x", static_cast<uint8_t>(c));
    }
  }
  return text.size() > kShownMax ? out + "..." : out;
}

absl::Status NotCanonical(absl::string_view line, absl::string_view canonical) {
  const auto differs = std::mismatch(line.begin(), line.end(), canonical.begin(), canonical.end());
  const auto at = static_cast<size_t>(differs.first - line.begin());
  return absl::InvalidArgumentError(absl::StrCat(
      "the line was edited or reformatted, for example by a JSON tool; use the file as it was "
      "written; at byte ",
      at + 1, " expected '", Excerpt(canonical.substr(at)), "'"));
}

std::string CanonicalText(const SnapshotLine& line) {
  std::string out;
  std::visit(
      [&](const auto& kind) {
        if constexpr (!std::is_same_v<std::decay_t<decltype(kind)>, IgnoredLine>) {
          AppendLine(&out, kind);
        }
      },
      line);
  if (!out.empty()) out.pop_back();  // the LF
  return out;
}

}  // namespace

absl::StatusOr<SnapshotLine> ParseLine(absl::string_view line) {
  const Json json = Json::parse(line.begin(), line.end(), nullptr, /*allow_exceptions=*/false);
  if (json.is_discarded() || !json.is_object()) {
    return absl::InvalidArgumentError(
        absl::StrCat("'", Excerpt(line), "' is not a JSON object; expected one"));
  }
  Fields fields(json);
  std::string kind;
  fields.Text("r", &kind);
  GRAPHDB_RETURN_IF_ERROR(fields.status());
  if (!kind.empty() && kind[0] == '_') return SnapshotLine(IgnoredLine{});
  GRAPHDB_ASSIGN_OR_RETURN(SnapshotLine out, ReadKind(kind, &fields));
  GRAPHDB_RETURN_IF_ERROR(fields.status());
  if (fields.has_unknown()) return out;
  if (const std::string canonical = CanonicalText(out); canonical != line) {
    return NotCanonical(line, canonical);
  }
  return out;
}

}  // namespace graphdb::snapshot
