#include "core/cypher/operators/image_hop.h"

#include <algorithm>
#include <set>

#include "core/base/mutant.h"

namespace graphdb::cypher {

ImageHop::ImageHop(const image::GraphImage& image, graph::Direction direction,
                   const std::vector<std::string>& types,
                   const std::vector<std::string>& end_labels)
    : image_(image) {
  const image::RelationshipTable& table = image.relationships;
  std::set<image::TypeNumber> numbers;
  for (const std::string& name : types) {
    if (const auto number = table.FindType(name)) numbers.insert(*number);
  }
  for (image::TypeNumber number = 0; types.empty() && number < table.type_count(); ++number) {
    numbers.insert(number);
  }
  if (!end_labels.empty()) end_sets_ = image.nodes.SetsWith(end_labels);
  const auto passes = [this](image::SetNumber set) { return end_sets_.empty() || end_sets_[set]; };
  for (const image::TypeNumber number : numbers) {
    const image::RelationshipType& type = table.type(number);
    for (const image::Side side : {image::kStart, image::kEnd}) {
      const bool outgoing = side == image::kStart;
      if (direction == (outgoing ? graph::Direction::kIncoming : graph::Direction::kOutgoing)) {
        continue;
      }
      const std::vector<image::SetNumber>& ends = type.sides[OtherSide(side)].sets;
      if (std::none_of(ends.begin(), ends.end(), passes)) continue;
      const bool has_twice = direction == graph::Direction::kBoth && !outgoing && type.has_loops;
      lists_.push_back({&type.sides[side], number, side,
                        has_twice && !GRAPHDB_MUTANT("query.loop-counts-once"),
                        !std::all_of(ends.begin(), ends.end(), passes)});
    }
  }
}

bool ImageHop::Follows(image::Number relationship, image::Number from) const {
  const image::RelationshipTable& table = image_.relationships;
  return std::any_of(lists_.begin(), lists_.end(), [&](const List& list) {
    return list.type == table.TypeOf(relationship) &&
           table.NodeOf(relationship, list.side) == from &&
           Admits(list, from, table.NodeOf(relationship, OtherSide(list.side)));
  });
}

}  // namespace graphdb::cypher
