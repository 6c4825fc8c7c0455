#include "prod/milestone2/sorted_graph.h"

#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/sha256.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"
#include "core/graph/element_digest.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/storage/keys.h"
#include "prod/milestone2/scratch_folder.h"
#include "prod/terminal/progress.h"

namespace graphdb::milestone2 {
namespace {

constexpr Timestamp kCommitTimestamp{1};

// A key in the store is one of these, then the logical key: the order of a snapshot file.
constexpr char kNodeSection = '1';
constexpr char kEdgeSection = '2';

absl::Status AddEntry(absl::string_view entry_key, absl::string_view record,
                      snapshot::SnapshotWriter* writer) {
  GRAPHDB_ASSIGN_OR_RETURN(storage::LogicalKey key, storage::ParseLogicalKey(entry_key.substr(1)));
  if (entry_key[0] == kNodeSection) {
    GRAPHDB_ASSIGN_OR_RETURN(const graph::Node node, graph::DecodeNode(key.node, record));
    return writer->Add(node, kCommitTimestamp);
  }
  graph::Relationship edge{key.relationship, std::move(key.type), key.node, key.other, {}};
  GRAPHDB_ASSIGN_OR_RETURN(edge.properties, graph::DecodeRelationshipProperties(record));
  return writer->Add(edge, kCommitTimestamp);
}

}  // namespace

absl::Status SortedGraph::Add(const graph::Node& node) {
  ++elements_;
  digest_.Add(graph::NodeDigest(graph::kDefaultDigestKey, node, std::nullopt));
  return store_->Put(kNodeSection + storage::NodeKey(node.id), graph::EncodeNode(node));
}

absl::Status SortedGraph::Add(const graph::Relationship& relationship) {
  ++elements_;
  digest_.Add(graph::RelationshipDigest(graph::kDefaultDigestKey, relationship, std::nullopt));
  return store_->Put(kEdgeSection + storage::OutKey(relationship),
                     graph::EncodeRelationshipProperties(relationship.properties));
}

absl::Status SortedGraph::WriteSnapshot(const std::string& file, uint64_t id_bound,
                                        const std::vector<graph::IndexDefinition>& indexes) {
  const std::string ids =
      Sha256Of(absl::StrCat("milestone2 ", digest_.ToHex(), " ", id_bound)).ToHex();
  snapshot::SnapshotHeader header;
  header.cluster = ids.substr(0, ids.size() / 2);
  header.snapshot_id = ids.substr(ids.size() / 2);
  header.to_seq = kCommitTimestamp;
  header.shards = 1;
  header.id_bound = id_bound;
  header.indexes = indexes;
  header.created_by = "graphdb restore, from Milestone 2 data";

  snapshot::SnapshotWriter writer(header);
  std::ofstream out(file, std::ios::binary);
  const auto written = [&] {
    return out.good() ? absl::OkStatus() : ScratchError(file, std::strerror(errno));
  };
  terminal::Progress progress("Sorting", "elements");
  uint64_t done = 0;
  const auto write = [&](absl::string_view key, absl::string_view record) {
    GRAPHDB_RETURN_IF_ERROR(AddEntry(key, record, &writer));
    out << writer.TakeOutput();
    ++done;
    progress.Update(done, static_cast<double>(done) / static_cast<double>(elements_));
    return written();
  };
  GRAPHDB_RETURN_IF_ERROR(store_->Scan("", write));
  writer.Finish();
  out << writer.TakeOutput();
  out.close();
  return written();
}

}  // namespace graphdb::milestone2
