#include "sim/procedures/migration/migration_file.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/snapshot/snapshot_reader.h"
#include "core/snapshot/snapshot_writer.h"

namespace graphdb::sim {
namespace {

using Damage = MigrationPlan::Damage;
using Version = MigrationFile::Version;

class CollectingSink final : public snapshot::SnapshotSink {
 public:
  absl::Status OnNode(const graph::Node& node, Timestamp ts) override {
    versions.push_back({node, ts});
    return absl::OkStatus();
  }
  absl::Status OnRelationship(const graph::Relationship& relationship, Timestamp ts) override {
    versions.push_back({relationship, ts});
    return absl::OkStatus();
  }
  absl::Status OnDeleted(const snapshot::ElementKey& key, Timestamp ts) override {
    graph::Node node;
    node.id = ElementId(key.id);
    graph::Relationship relationship;
    relationship.id = RelationshipId(key.id);
    versions.push_back(key.is_node ? Version{node, ts, true} : Version{relationship, ts, true});
    return absl::OkStatus();
  }

  std::vector<Version> versions;
};

// Writes the file again under another cluster id.
class RenamingSink final : public snapshot::SnapshotSink {
 public:
  absl::Status OnHeader(const snapshot::SnapshotHeader& header) override {
    snapshot::SnapshotHeader renamed = header;
    renamed.cluster = std::string(header.cluster.size(), 'f');
    if (!header.history.id.empty()) renamed.history.id = renamed.cluster;
    renamed.snapshot_id = std::string(header.snapshot_id.size(), 'e');
    writer.emplace(renamed);
    return absl::OkStatus();
  }
  absl::Status OnRecord(const snapshot::SnapshotRecord& record) override {
    return writer->Add(record);
  }

  std::optional<snapshot::SnapshotWriter> writer;
};

template <typename Element>
void Apply(const Element& element, const Version& version,
           std::map<uint64_t, storage::At<Element>>* elements) {
  if (version.deleted) {
    elements->erase(element.id.value());
  } else {
    (*elements)[element.id.value()] = {element, version.ts};
  }
}

}  // namespace

absl::StatusOr<MigrationFile> ReadMigrationFile(std::string bytes) {
  CollectingSink sink;
  snapshot::SnapshotReader reader(&sink);
  GRAPHDB_RETURN_IF_ERROR(reader.Feed(bytes));
  GRAPHDB_ASSIGN_OR_RETURN(const snapshot::SnapshotSummary summary, reader.Finish());
  MigrationFile file;
  file.bytes = std::move(bytes);
  file.id = summary.header.snapshot_id;
  file.delta = summary.header.delta;
  file.from = summary.header.from_seq;
  file.to = summary.header.to_seq;
  file.id_bound = summary.header.id_bound;
  file.digest = summary.digest.exact.ToHex();
  file.indexes = summary.header.indexes;
  file.versions = std::move(sink.versions);
  std::stable_sort(file.versions.begin(), file.versions.end(),
                   [](const Version& a, const Version& b) { return a.ts < b.ts; });
  return file;
}

LedgerGraph Applied(LedgerGraph graph, const MigrationFile& file, Timestamp through) {
  for (const Version& version : file.versions) {
    if (version.ts > through) break;
    if (const auto* node = std::get_if<graph::Node>(&version.element)) {
      Apply(*node, version, &graph.nodes);
    } else {
      Apply(std::get<graph::Relationship>(version.element), version, &graph.relationships);
    }
  }
  return graph;
}

std::string Damaged(const MigrationPlan& plan, const std::string& bytes) {
  if (plan.damage == Damage::kNone) return bytes;
  // The reader accepts a file without its last line feed, so that byte is spared.
  const uint64_t byte = plan.damage_at % (bytes.size() - 1);
  std::string out = bytes;
  std::vector<std::string> lines = absl::StrSplit(bytes, '\n');
  lines.pop_back();
  const uint64_t line = plan.damage_at % lines.size();
  switch (plan.damage) {
    case Damage::kNone:
    case Damage::kFlip:
      out[byte] = static_cast<char>(out[byte] ^ (1 << (plan.seed % 8)));
      return out;
    case Damage::kTruncate:
      if (plan.damage_at % 3 != 0) return out.substr(0, byte);
      lines.pop_back();  // only the footer is missing
      break;
    case Damage::kDropLine:
      lines.erase(lines.begin() + static_cast<int64_t>(line));
      break;
    case Damage::kRepeatLine: {
      const std::string again = lines[line];
      lines.insert(lines.begin() + static_cast<int64_t>(line), again);
      break;
    }
    case Damage::kSwapLines:
      std::swap(lines[line], lines[(line + 1) % lines.size()]);
      break;
  }
  out.clear();
  for (const std::string& text : lines) absl::StrAppend(&out, text, "\n");
  return out;
}

std::string FromAnotherSource(const MigrationFile& file) {
  RenamingSink sink;
  snapshot::SnapshotReader reader(&sink);
  GRAPHDB_CHECK(reader.Feed(file.bytes).ok() && reader.Finish().ok());
  sink.writer->Finish();
  return sink.writer->TakeOutput();
}

}  // namespace graphdb::sim
