#include "prod/milestone2/convert.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/base/status_macros.h"
#include "prod/milestone2/backup_archive.h"
#include "prod/milestone2/element_converter.h"
#include "prod/milestone2/index_definitions.h"
#include "prod/milestone2/messages.h"
#include "prod/milestone2/snapshot_forms.h"
#include "prod/milestone2/sorted_graph.h"
#include "prod/milestone2/source_loader.h"
#include "prod/terminal/progress.h"

namespace graphdb::milestone2 {
namespace {

absl::Status ConvertElements(SourceGraph& source, ElementConverter& converter,
                             SortedGraph* sorted) {
  terminal::Progress progress("Converting", "elements");
  auto advance = [&, done = uint64_t{0}]() mutable {
    ++done;
    progress.Update(done, static_cast<double>(done) / static_cast<double>(source.created()));
  };
  GRAPHDB_RETURN_IF_ERROR(source.ForEach(Kind::kNode, [&](const SourceElement& node) {
    advance();
    const absl::StatusOr<graph::Node> converted = converter.ConvertNode(node);
    return converted.ok() ? sorted->Add(*converted) : converted.status();
  }));
  return source.ForEach(Kind::kEdge, [&](const SourceElement& edge) -> absl::Status {
    advance();
    for (const uint64_t end : {edge.from, edge.to}) {
      GRAPHDB_ASSIGN_OR_RETURN(const bool present, source.HasNode(end));
      if (present) continue;
      converter.DropDanglingEdge(edge, end);
      return absl::OkStatus();
    }
    const absl::StatusOr<graph::Relationship> converted = converter.ConvertEdge(edge);
    return converted.ok() ? sorted->Add(*converted) : converted.status();
  });
}

absl::Status ReadGraph(const std::string& path, const Options& options, const Key& key,
                       Converted* result, SortedGraph* sorted) {
  GRAPHDB_ASSIGN_OR_RETURN(
      std::unique_ptr<ScratchStore> store,
      ScratchStore::Create(result->folder->PathOf("source"), ScratchStore::Use::kLookups));
  SourceGraph source(std::move(store));
  GRAPHDB_RETURN_IF_ERROR(LoadSource(path, key, *result->folder, &source, &result->report));
  CarryPropertyIndexes(&result->report);
  result->report.next_node_id = source.next_id(Kind::kNode);
  result->report.next_edge_id = source.next_id(Kind::kEdge);
  ElementConverter converter(options, &result->report);
  GRAPHDB_RETURN_IF_ERROR(ConvertElements(source, converter, sorted));
  return converter.Finish();
}

}  // namespace

bool IsMilestone2Data(const std::string& path, const Options& options) {
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return true;
  if (!std::filesystem::is_regular_file(path, error)) return false;
  const absl::StatusOr<Form> form = FormOf(path);
  if (!form.ok() || *form == Form::kGraphDb) return false;
  // Content that is encrypted without a header can be recognized only from the circumstances.
  return *form != Form::kUnknown || options != Options() ||
         std::filesystem::path(path).filename() == kSnapshotName;
}

absl::StatusOr<Converted> Convert(const std::string& path, const Options& options) {
  GRAPHDB_RETURN_IF_ERROR(CheckPropertyPrefix(options.property_prefix));
  GRAPHDB_ASSIGN_OR_RETURN(const Key key, ReadKeyFile(options.key_file));
  Converted result;
  GRAPHDB_ASSIGN_OR_RETURN(result.folder, ScratchFolder::Create(options.temp_dir));
  GRAPHDB_ASSIGN_OR_RETURN(
      std::unique_ptr<ScratchStore> store,
      ScratchStore::Create(result.folder->PathOf("sorted"), ScratchStore::Use::kSorting));
  SortedGraph sorted(std::move(store));
  GRAPHDB_RETURN_IF_ERROR(At(path, ReadGraph(path, options, key, &result, &sorted)));
  result.snapshot_file = result.folder->PathOf("snapshot.jsonl");
  // Nodes and relationships share one allocator in GraphDB.
  const uint64_t next_id = std::max(result.report.next_node_id, result.report.next_edge_id);
  GRAPHDB_RETURN_IF_ERROR(
      At(path, sorted.WriteSnapshot(result.snapshot_file, next_id - 1, result.report.indexes)));
  return result;
}

}  // namespace graphdb::milestone2
