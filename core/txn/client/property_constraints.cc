#include "core/txn/client/property_constraints.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/graph/property_type.h"

namespace graphdb::txn {

std::optional<std::string> FindBreach(const v1::IndexDefinition& constraint,
                                      const graph::Node& element) {
  if (!ConstrainsProperties(constraint) || !element.HasLabel(constraint.label())) {
    return std::nullopt;
  }
  const auto subject = [&] {
    return absl::StrCat(constraint.relationships() ? "relationship " : "node ", element.id.value(),
                        constraint.relationships() ? " has type `" : " has label `",
                        constraint.label(), "`");
  };
  const bool of_type = constraint.kind() == v1::IndexDefinition::TYPE;
  for (const std::string& name : constraint.properties()) {
    const auto found = element.properties.find(name);
    if (found == element.properties.end()) {
      if (!of_type) return absl::StrCat(subject(), " but no property `", name, "`");
    } else if (of_type && (graph::TypesOf(found->second) & constraint.types()) == 0) {
      return absl::StrCat(subject(), ", but its property `", name, "` is not of the type ",
                          absl::StrJoin(graph::TypeNames(constraint.types()), " | "));
    }
  }
  return std::nullopt;
}

}  // namespace graphdb::txn
