#include "core/txn/client/property_constraints.h"

#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/graph/property_type.h"

namespace graphdb::txn {
namespace {

// How both descriptions begin.
Breach SubjectOfBreach(const v1::IndexDefinition& constraint, ElementId id) {
  const bool edge = constraint.relationships();
  const std::string label = absl::StrCat(edge ? "type `" : "label `", constraint.label(), "`");
  return {absl::StrCat(edge ? "Relationship(" : "Node(", id.value(), ") with ", label),
          absl::StrCat(edge ? "relationship " : "node ", id.value(), " has ", label)};
}

Breach MissingProperty(const v1::IndexDefinition& constraint, ElementId id,
                       const std::string& name) {
  Breach breach = SubjectOfBreach(constraint, id);
  const bool several = constraint.properties_size() > 1;
  absl::StrAppend(&breach.summary, " must have the ", several ? "properties (`" : "property `",
                  absl::StrJoin(constraint.properties(), "`, `"), several ? "`)" : "`");
  absl::StrAppend(&breach.detail, " but no property `", name, "`");
  return breach;
}

Breach MistypedProperty(const v1::IndexDefinition& constraint, ElementId id,
                        const std::string& name, const graph::Value& value) {
  Breach breach = SubjectOfBreach(constraint, id);
  const std::string wanted = absl::StrJoin(graph::TypeNames(constraint.types()), " | ");
  const std::vector<std::string> types = graph::TypeNames(graph::TypesOf(value));
  std::string found(graph::KindName(value.kind()));
  if (types.size() == 1) found = types[0];
  absl::StrAppend(&breach.summary, " required the property `", name, "` to be of type `", wanted,
                  "`, but was of type `", absl::AsciiStrToUpper(found), "`");
  absl::StrAppend(&breach.detail, ", but its property `", name, "` is not of the type ", wanted);
  return breach;
}

}  // namespace

std::optional<Breach> FindBreach(const v1::IndexDefinition& constraint,
                                 const graph::Node& element) {
  if (!ConstrainsProperties(constraint) || !element.HasLabel(constraint.label())) {
    return std::nullopt;
  }
  const bool of_type = constraint.kind() == v1::IndexDefinition::TYPE;
  for (const std::string& name : constraint.properties()) {
    const auto found = element.properties.find(name);
    if (found == element.properties.end()) {
      if (!of_type) return MissingProperty(constraint, element.id, name);
    } else if (of_type && (graph::TypesOf(found->second) & constraint.types()) == 0) {
      return MistypedProperty(constraint, element.id, name, found->second);
    }
  }
  return std::nullopt;
}

}  // namespace graphdb::txn
