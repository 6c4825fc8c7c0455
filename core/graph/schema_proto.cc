#include "core/graph/schema_proto.h"

#include <string>

namespace graphdb::graph {

v1::IndexDefinition ToProto(const IndexDefinition& definition) {
  v1::IndexDefinition out;
  out.set_name(definition.name);
  out.set_label(definition.label);
  for (const std::string& name : definition.properties) out.add_properties(name);
  out.set_unique(definition.unique);
  return out;
}

IndexDefinition FromProto(const v1::IndexDefinition& definition) {
  return {definition.name(),
          definition.label(),
          {definition.properties().begin(), definition.properties().end()},
          definition.unique()};
}

v1::IndexDefinitions ToProto(const std::vector<IndexDefinition>& definitions) {
  v1::IndexDefinitions out;
  for (const IndexDefinition& one : definitions) *out.add_indexes() = ToProto(one);
  return out;
}

std::vector<IndexDefinition> FromProto(const v1::IndexDefinitions& definitions) {
  std::vector<IndexDefinition> out;
  for (const v1::IndexDefinition& one : definitions.indexes()) out.push_back(FromProto(one));
  return out;
}

}  // namespace graphdb::graph
