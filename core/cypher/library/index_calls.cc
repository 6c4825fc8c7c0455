#include "core/cypher/library/index_calls.h"

#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/value/error.h"
#include "core/graph/schema_rules.h"

namespace graphdb::cypher::library {
namespace {

constexpr Threshold kHitsPerRead{"hits-per-read", 1024};

// A graph in memory has no schema of its own.
std::optional<graph::IndexDefinition> FindInCatalog(const ProcedureCall& call) {
  if (call.options().catalog == nullptr) return std::nullopt;
  for (const graph::IndexDefinition& index : call.options().catalog->indexes) {
    if (index.name == call[0].string()) return index;
  }
  return std::nullopt;
}

}  // namespace

txn::AsyncOr<graph::IndexDefinition> IndexOfCall(ProcedureCall& call, graph::IndexKind kind,
                                                 bool relationships) {
  absl::StatusOr<std::optional<graph::IndexDefinition>> found =
      co_await call.transaction().FindIndex(call[0].string());
  if (absl::IsUnimplemented(found.status())) found = FindInCatalog(call);
  GRAPHDB_CO_ASSIGN_OR_RETURN(std::optional<graph::IndexDefinition> index, std::move(found));
  if (index.has_value() && index->kind == kind && index->relationships == relationships) {
    co_return *std::move(index);
  }
  graph::IndexDefinition wanted;
  wanted.kind = kind;
  co_return RuntimeError(
      "ProcedureError", "ProcedureCallFailed",
      absl::StrCat(call.name(), ": there is no ", graph::KindTitle(wanted), " `", call[0].string(),
                   relationships ? "` on relationships" : "` on nodes",
                   index.has_value() ? ", but the " + graph::Describe(*index)
                                     : "; SHOW INDEXES lists the indexes"));
}

txn::AsyncOr<std::vector<graph::Node>> ReadElements(ProcedureCall& call, bool relationships,
                                                    std::vector<uint64_t> ids) {
  std::vector<graph::Node> elements;
  if (relationships) {
    std::vector<RelationshipId> wanted(ids.begin(), ids.end());
    GRAPHDB_CO_ASSIGN_OR_RETURN(auto found, co_await call.transaction().GetRelationships(wanted));
    for (std::optional<graph::Relationship>& one : found) {
      if (one.has_value()) elements.push_back(txn::AsElement(*std::move(one)));
    }
    co_return elements;
  }
  std::vector<ElementId> wanted(ids.begin(), ids.end());
  GRAPHDB_CO_ASSIGN_OR_RETURN(auto found, co_await call.transaction().GetNodes(wanted));
  for (std::optional<graph::Node>& one : found) {
    if (one.has_value()) elements.push_back(*std::move(one));
  }
  co_return elements;
}

// A node is read only if the statement needs more than its id.
Task<absl::Status> YieldHits(ProcedureCall& call, bool relationships,
                             absl::Span<const text::Hit> hits) {
  for (size_t first = 0; first < hits.size(); first += kHitsPerRead()) {
    const absl::Span<const text::Hit> some = hits.subspan(first, kHitsPerRead());
    std::vector<std::optional<graph::Relationship>> found;
    if (relationships) {
      std::vector<RelationshipId> ids;
      for (const text::Hit& hit : some) ids.emplace_back(hit.id);
      GRAPHDB_CO_ASSIGN_OR_RETURN(found, co_await call.transaction().GetRelationships(ids));
    }
    for (size_t i = 0; i < some.size(); ++i) {
      Datum element;
      if (!relationships) {
        element = call.NodeById(ElementId(some[i].id));
      } else if (std::optional<graph::Relationship>& one = found[i]; one.has_value()) {
        element = call.Adopt(*std::move(one));
      } else {
        co_return absl::DataLossError(
            absl::StrCat("an index lists relationship ", some[i].id, ", which does not exist"));
      }
      GRAPHDB_CO_RETURN_IF_ERROR(call.Yield({std::move(element), Datum::Float(some[i].score)}));
    }
    GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(some.size()));
  }
  co_return absl::OkStatus();
}

}  // namespace graphdb::cypher::library
