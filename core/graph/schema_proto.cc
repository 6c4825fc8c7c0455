#include "core/graph/schema_proto.h"

#include <algorithm>
#include <string>

namespace graphdb::graph {
namespace {

constexpr auto kGuardKind = static_cast<v1::IndexDefinition::Kind>(UINT8_MAX);

}  // namespace

v1::IndexDefinition ToProto(const IndexDefinition& definition) {
  v1::IndexDefinition out;
  out.set_name(definition.name);
  out.set_label(definition.label);
  for (const std::string& name : definition.properties) out.add_properties(name);
  out.set_unique(definition.unique);
  out.set_kind(static_cast<v1::IndexDefinition::Kind>(definition.kind));
  out.set_relationships(definition.relationships);
  for (const std::string& label : definition.more_labels) out.add_more_labels(label);
  out.set_analyzer(definition.analyzer);
  out.set_dimensions(definition.dimensions);
  out.set_euclidean(definition.euclidean);
  out.set_types(definition.types);
  if (definition.analyzer_version > 1) out.set_analyzer_version(definition.analyzer_version);
  return out;
}

IndexDefinition FromProto(const v1::IndexDefinition& definition) {
  return {definition.name(),
          definition.label(),
          {definition.properties().begin(), definition.properties().end()},
          definition.unique(),
          static_cast<IndexKind>(std::min<uint32_t>(definition.kind(), UINT8_MAX)),
          definition.relationships(),
          {definition.more_labels().begin(), definition.more_labels().end()},
          definition.analyzer(),
          definition.dimensions(),
          definition.euclidean(),
          definition.types(),
          std::max(definition.analyzer_version(), 1u)};
}

v1::IndexDefinitions ToProto(const std::vector<IndexDefinition>& definitions) {
  v1::IndexDefinitions out;
  if (!AreBasic(definitions)) out.add_indexes();
  for (const IndexDefinition& one : definitions) *out.add_indexes() = ToProto(one);
  return out;
}

std::vector<IndexDefinition> FromProto(const v1::IndexDefinitions& definitions) {
  std::vector<IndexDefinition> out;
  for (const v1::IndexDefinition& one : definitions.indexes()) {
    if (one.kind() != kGuardKind) out.push_back(FromProto(one));
  }
  if (!AreBasic(out) && out.front() == IndexDefinition()) out.erase(out.begin());
  return out;
}

void GuardAnalyzerVersion(v1::IndexDefinitions* definitions) {
  if (!HasLaterAnalyzer(FromProto(*definitions))) return;
  v1::IndexDefinition* const guard = definitions->add_indexes();
  guard->set_name("full-text index with analyzer version 2");  // the refusal quotes it
  guard->set_kind(kGuardKind);
}

}  // namespace graphdb::graph
