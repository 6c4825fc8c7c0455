#include "sim/procedures/drills/random_definitions.h"

#include "core/graph/property_type.h"

namespace graphdb::sim {
namespace {

graph::IndexDefinition RandomDefinition(const char* name, Random& rng) {
  using enum graph::IndexKind;
  graph::IndexDefinition one{name, "L", {"p"}};
  if (rng.Chance(2, 3)) one.kind = static_cast<graph::IndexKind>(rng.Between(1, 7));
  one.relationships = rng.Chance(1, 4);
  one.unique = one.kind == kKey || (one.kind == kRange && rng.Chance(1, 2));
  const bool ranks = one.kind == kFullText || one.kind == kVector;
  if ((ranks || one.unique) && rng.Chance(1, 3)) one.properties.emplace_back("a");
  if (ranks && rng.Chance(1, 2)) one.more_labels = {"M", "K"};
  if (one.kind == kFullText) {
    one.analyzer = rng.Chance(1, 2) ? "standard-no-stop-words" : "whitespace";
    one.analyzer_version = rng.Chance(1, 2) ? 1 : 2;
  }
  if (one.kind == kVector) {
    one.dimensions = static_cast<uint32_t>(rng.Below(3));
    one.euclidean = rng.Chance(1, 2);
  }
  for (int i = 0; i < 2 && one.kind == kType; ++i) {
    one.types |= 1u << rng.Below(2 * graph::kScalarTypes);
  }
  return one;
}

}  // namespace

std::vector<graph::IndexDefinition> RandomDefinitions(Random& rng) {
  std::vector<graph::IndexDefinition> all;
  for (const char* const name : {"a", "b", "c", "d"}) {
    if (rng.Chance(1, 2)) all.push_back(RandomDefinition(name, rng));
  }
  return all;
}

}  // namespace graphdb::sim
