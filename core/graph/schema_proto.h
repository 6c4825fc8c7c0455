// Conversions between definitions of indexes and their messages. They check nothing.
//
// Pure functions; thread-safe.
#pragma once

#include <vector>

#include "core/graph/schema.h"
#include "proto/client.pb.h"

namespace graphdb::graph {

v1::IndexDefinition ToProto(const IndexDefinition& definition);
IndexDefinition FromProto(const v1::IndexDefinition& definition);
// These two add and remove the empty entry that marks a list for cluster version 8. Earlier
// programs refuse it, and would otherwise take a full-text index for a range index.
v1::IndexDefinitions ToProto(const std::vector<IndexDefinition>& definitions);
std::vector<IndexDefinition> FromProto(const v1::IndexDefinitions& definitions);
// For a list that another cluster is to adopt. If it has an analyzer version above 1, this adds an
// entry that makes a program without that version refuse the list. FromProto removes the entry.
void GuardAnalyzerVersion(v1::IndexDefinitions* definitions);

inline bool IsConstraint(const v1::IndexDefinition& definition) {
  return definition.unique() || definition.kind() == v1::IndexDefinition::EXISTENCE ||
         definition.kind() == v1::IndexDefinition::TYPE;
}

}  // namespace graphdb::graph
