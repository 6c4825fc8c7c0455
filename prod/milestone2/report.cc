#include "prod/milestone2/report.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "prod/milestone2/messages.h"
#include "prod/terminal/plural.h"

namespace graphdb::milestone2 {
namespace {

std::string Describe(Change change, const Report& report) {
  const auto stored_as = [&report](absl::string_view what, absl::string_view name) {
    return absl::StrCat(what, " stored as the property ",
                        Quote(absl::StrCat(report.property_prefix, name)));
  };
  switch (change) {
    case Change::kTimestampToInteger:
      return "timestamps converted to integers (Unix seconds)";
    case Change::kVectorToList:
      return "vectors converted to lists of floats";
    case Change::kNanMadeCanonical:
      return "NaN values converted to the standard NaN";
    case Change::kStringToBytes:
      return "strings that are not UTF-8 converted to bytes";
    case Change::kLabelsSorted:
      return "label lists sorted";
    case Change::kJsonToList:
      return "JSON values converted to lists";
    case Change::kJsonToString:
      return "JSON values converted to strings";
    case Change::kWeightToProperty:
      return stored_as("weights", "weight");
    case Change::kCreatedAtToProperty:
      return stored_as("creation times", "created_at");
    case Change::kUpdatedAtToProperty:
      return stored_as("update times", "updated_at");
    case Change::kTypeReplaced:
      return "empty or overlong edge types replaced by UNTYPED";
    case Change::kRepeatedLabelDropped:
      return "repeated labels";
    case Change::kJsonNullDropped:
      return "properties with the JSON value null";
    case Change::kInvalidLabelDropped:
      return "empty or overlong labels";
    case Change::kInvalidKeyDropped:
      return "properties with an empty or overlong key";
    case Change::kDanglingEdgeDropped:
      return "edges with a missing start or end node";
    case Change::kTenantDropped:
      return absl::StrCat(
          "tenant names of elements outside the default tenant",
          report.tenants > 1 ? absl::StrCat(" (", report.tenants, " tenants merged)") : "");
  }
  return "";
}

}  // namespace

std::string Report::ToString() const {
  std::string out = "Milestone 2 data\n";
  for (const std::string& source : sources) absl::StrAppend(&out, "  ", source, "\n");
  absl::StrAppend(&out, "  result: ", terminal::Counted(nodes, "node"), ", ",
                  terminal::Counted(edges, "edge"), "; next node id ", next_node_id,
                  ", next edge id ", next_edge_id, "\n");
  std::string converted;
  std::string dropped;
  for (const auto& [change, count] : changes) {
    absl::StrAppendFormat(change < Change::kRepeatedLabelDropped ? &converted : &dropped,
                          "  %8d  %s\n", count, Describe(change, *this));
  }
  absl::StrAppend(&out, "Converted:", converted.empty() ? " nothing\n" : "\n", converted);
  absl::StrAppend(&out, "Dropped:", dropped.empty() ? " nothing\n" : "\n", dropped);
  absl::StrAppend(&out, "Index definitions carried over: ", indexes.size(), "\n");
  for (const graph::IndexDefinition& index : indexes) {
    absl::StrAppend(&out, "  property index on ", Quote(index.properties.front()), " as ",
                    Quote(index.name), "\n");
  }
  absl::StrAppend(&out, "Index definitions not carried over: ",
                  property_indexes.size() + vector_indexes.size(), "\n");
  for (const auto& [key, text] : property_indexes) absl::StrAppend(&out, "  ", text, "\n");
  for (const auto& [key, text] : vector_indexes) absl::StrAppend(&out, "  ", text, "\n");
  for (const std::string& warning : warnings) absl::StrAppend(&out, "warning: ", warning, "\n");
  return out;
}

}  // namespace graphdb::milestone2
