#include "core/storage/restore_marker.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/coding.h"
#include "core/base/status_macros.h"
#include "core/storage/keys.h"

namespace graphdb::storage {
namespace {

// Version 2 adds pending_through, version 3 the indexes, version 4 the history and the users,
// version 5 the kinds of indexes, and version 6 their analyzer versions.
// A marker is written with the lowest version that can hold it, so that older programs can open a
// finished restore that needs nothing newer.
constexpr uint8_t kFirstVersion = 1;
constexpr uint8_t kPendingVersion = 2;
constexpr uint8_t kIndexesVersion = 3;
constexpr uint8_t kOriginVersion = 4;
constexpr uint8_t kKindsVersion = 5;
constexpr uint8_t kVersion = 6;
constexpr absl::string_view kSuffix = "restore";
constexpr absl::string_view kFullRestoreSuffix = "restore-full";

std::string Text(absl::string_view bytes) { return std::string(bytes.data(), bytes.size()); }

void PutIndexes(std::string* out, const std::vector<graph::IndexDefinition>& indexes) {
  PutVarint64(out, indexes.size());
  for (const graph::IndexDefinition& index : indexes) {
    PutBytes(out, index.name);
    PutBytes(out, index.label);
    out->push_back(index.unique ? '\1' : '\0');
    PutVarint64(out, index.properties.size());
    for (const std::string& property : index.properties) PutBytes(out, property);
  }
}

void PutKinds(std::string* out, const std::vector<graph::IndexDefinition>& indexes) {
  for (const graph::IndexDefinition& index : indexes) {
    out->push_back(static_cast<char>(index.kind));
    out->push_back(static_cast<char>((index.relationships ? 1 : 0) | (index.euclidean ? 2 : 0)));
    PutFixed32(out, index.dimensions);
    PutFixed32(out, index.types);
    PutBytes(out, index.analyzer);
    PutVarint64(out, index.more_labels.size());
    for (const std::string& label : index.more_labels) PutBytes(out, label);
  }
}

bool ReadKinds(ByteReader* in, std::vector<graph::IndexDefinition>* indexes) {
  for (graph::IndexDefinition& index : *indexes) {
    uint8_t kind = 0;
    uint8_t flags = 0;
    absl::string_view text;
    uint64_t labels = 0;
    if (!in->Fixed8(&kind) || kind > static_cast<uint8_t>(graph::IndexKind::kType) ||
        !in->Fixed8(&flags) || flags > 3 || !in->Fixed32(&index.dimensions) ||
        !in->Fixed32(&index.types) || !in->Bytes(&text) || !in->Varint64(&labels)) {
      return false;
    }
    index.kind = static_cast<graph::IndexKind>(kind);
    index.relationships = (flags & 1) != 0;
    index.euclidean = (flags & 2) != 0;
    index.analyzer = Text(text);
    for (; labels > 0; --labels) {
      if (!in->Bytes(&text)) return false;
      index.more_labels.push_back(Text(text));
    }
  }
  return true;
}

bool ReadAnalyzerVersions(ByteReader* in, std::vector<graph::IndexDefinition>* indexes) {
  for (graph::IndexDefinition& index : *indexes) {
    if (!in->Fixed32(&index.analyzer_version) || index.analyzer_version == 0) return false;
  }
  return true;
}

bool ReadIndexes(ByteReader* in, std::vector<graph::IndexDefinition>* indexes) {
  uint64_t count = 0;
  if (!in->Varint64(&count)) return false;
  for (; count > 0; --count) {
    absl::string_view name;
    absl::string_view label;
    uint8_t unique = 0;
    uint64_t properties = 0;
    if (!in->Bytes(&name) || !in->Bytes(&label) || !in->Fixed8(&unique) || unique > 1 ||
        !in->Varint64(&properties)) {
      return false;
    }
    indexes->push_back({Text(name), Text(label), {}, unique == 1});
    for (absl::string_view property; properties > 0; --properties) {
      if (!in->Bytes(&property)) return false;
      indexes->back().properties.push_back(Text(property));
    }
  }
  return true;
}

void PutUsers(std::string* out, const std::vector<graph::UserRecord>& users) {
  PutVarint64(out, users.size());
  for (const graph::UserRecord& user : users) {
    PutBytes(out, user.name);
    out->push_back(static_cast<char>(user.role));
    PutBytes(out, user.password_hash);
  }
}

bool ReadUsers(ByteReader* in, std::vector<graph::UserRecord>* users) {
  using Role = graph::UserRecord::Role;
  uint64_t count = 0;
  if (!in->Varint64(&count)) return false;
  for (; count > 0; --count) {
    absl::string_view name;
    absl::string_view hash;
    uint8_t number = 0;
    if (!in->Bytes(&name) || !in->Fixed8(&number) || !in->Bytes(&hash)) return false;
    const auto role = static_cast<Role>(number);
    if (role < Role::kReader || role > Role::kAdmin) return false;
    users->push_back({Text(name), role, Text(hash)});
  }
  return true;
}

}  // namespace

std::string EncodeRestoreMarker(const RestoreMarker& marker) {
  uint8_t version = marker.pending_through != Timestamp(0) ? kPendingVersion : kFirstVersion;
  if (!marker.indexes.empty()) version = kIndexesVersion;
  if (!marker.source_history.empty() || !marker.users.empty()) version = kOriginVersion;
  if (!graph::AreBasic(marker.indexes)) version = kKindsVersion;
  if (graph::HasLaterAnalyzer(marker.indexes)) version = kVersion;
  std::string out(1, static_cast<char>(version));
  out.push_back(static_cast<char>(marker.state));
  PutBytes(&out, marker.snapshot_id);
  PutBytes(&out, marker.source_cluster);
  PutFixed64(&out, marker.to_seq.value());
  PutFixed64(&out, marker.id_bound);
  PutFixed64(&out, marker.nodes);
  PutFixed64(&out, marker.edges);
  PutBytes(&out, marker.digest);
  if (version >= kPendingVersion) PutFixed64(&out, marker.pending_through.value());
  if (version >= kIndexesVersion) PutIndexes(&out, marker.indexes);
  if (version >= kOriginVersion) {
    PutBytes(&out, marker.source_history);
    PutUsers(&out, marker.users);
  }
  if (version >= kKindsVersion) PutKinds(&out, marker.indexes);
  for (const graph::IndexDefinition& index : marker.indexes) {
    if (version == kVersion) PutFixed32(&out, index.analyzer_version);
  }
  return out;
}

absl::StatusOr<RestoreMarker> DecodeRestoreMarker(absl::string_view bytes) {
  ByteReader in(bytes);
  uint8_t version = 0;
  if (!in.Fixed8(&version)) return absl::DataLossError("restore marker is empty");
  if (version < kFirstVersion || version > kVersion) {
    return absl::UnimplementedError(absl::StrCat("the restore marker has version ", version,
                                                 ", but this program reads versions up to ",
                                                 kVersion));
  }
  RestoreMarker marker;
  uint8_t state = 0;
  uint64_t to_seq = 0;
  uint64_t pending_through = 0;
  absl::string_view id;
  absl::string_view cluster;
  absl::string_view digest;
  absl::string_view history;
  if (!in.Fixed8(&state) || !in.Bytes(&id) || !in.Bytes(&cluster) || !in.Fixed64(&to_seq) ||
      !in.Fixed64(&marker.id_bound) || !in.Fixed64(&marker.nodes) || !in.Fixed64(&marker.edges) ||
      !in.Bytes(&digest) || (version >= kPendingVersion && !in.Fixed64(&pending_through)) ||
      (version >= kIndexesVersion && !ReadIndexes(&in, &marker.indexes)) ||
      (version >= kOriginVersion && (!in.Bytes(&history) || !ReadUsers(&in, &marker.users))) ||
      (version >= kKindsVersion && !ReadKinds(&in, &marker.indexes)) ||
      (version == kVersion && !ReadAnalyzerVersions(&in, &marker.indexes)) || !in.empty()) {
    return absl::DataLossError("the restore marker is truncated or damaged");
  }
  if (state < 1 || state > (version >= kPendingVersion ? 3 : 2)) {
    return absl::DataLossError(absl::StrCat("restore marker has the unknown state ", state));
  }
  marker.state = static_cast<RestoreMarker::State>(state);
  marker.snapshot_id = Text(id);
  marker.source_cluster = Text(cluster);
  marker.source_history = Text(history);
  marker.to_seq = Timestamp(to_seq);
  marker.digest = Text(digest);
  marker.pending_through = Timestamp(pending_through);
  return marker;
}

void PutRestoreMarker(env::KvBatch* batch, const RestoreMarker& marker) {
  batch->Put(NodeLocalKey(kSuffix), EncodeRestoreMarker(marker));
}

absl::StatusOr<std::optional<RestoreMarker>> ReadRestoreMarker(const env::KvReader& reader) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto bytes, reader.Get(NodeLocalKey(kSuffix)));
  if (!bytes.has_value()) return std::optional<RestoreMarker>();
  GRAPHDB_ASSIGN_OR_RETURN(RestoreMarker marker, DecodeRestoreMarker(*bytes));
  return std::optional<RestoreMarker>(std::move(marker));
}

void NoteFullRestore(env::KvBatch* batch, const RestoreMarker& marker) {
  batch->Put(NodeLocalKey(kFullRestoreSuffix), marker.snapshot_id);
}

absl::StatusOr<bool> IsFullRestore(const env::KvReader& reader, const RestoreMarker& marker) {
  GRAPHDB_ASSIGN_OR_RETURN(const auto id, reader.Get(NodeLocalKey(kFullRestoreSuffix)));
  return id == marker.snapshot_id;
}

absl::Status CheckRestoreFinished(const std::optional<RestoreMarker>& marker) {
  if (!marker.has_value() || marker->state == RestoreMarker::State::kComplete) {
    return absl::OkStatus();
  }
  if (marker->state == RestoreMarker::State::kDeltaPending) {
    return absl::FailedPreconditionError(absl::StrCat(
        "an incremental restore into this data folder has not finished: the graph is complete "
        "through timestamp ",
        marker->to_seq.value(), " (snapshot ", marker->snapshot_id,
        ") and needs the changes through timestamp ", marker->pending_through.value(),
        "; apply the delta again: graphdb restore --snapshot DELTA --data-dir FOLDER "
        "--incremental"));
  }
  return absl::FailedPreconditionError(
      absl::StrCat("the restore of snapshot ", marker->snapshot_id,
                   " into this data folder has not finished; run it again: "
                   "graphdb restore --snapshot FILE --data-dir FOLDER"));
}

}  // namespace graphdb::storage
