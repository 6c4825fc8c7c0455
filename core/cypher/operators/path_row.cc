#include "core/cypher/operators/path_row.h"

#include <algorithm>
#include <utility>

namespace graphdb::cypher {
namespace {

// The elements of one leg, in the order of the pattern.
struct LegElements {
  ElementId left;
  DatumList relationships;
};

Datum RelationshipValue(ExecutionContext& context, const PathRelationship& relationship, Use use) {
  if (relationship.record != nullptr) return Datum::Relationship(relationship.record);
  return Datum::Relationship(
      context.Adopt(context.image()->RelationshipAt(relationship.number, use == Use::kFull)));
}

DatumList NodesAlong(ExecutionContext& context, const LegElements& leg) {
  DatumList nodes;
  ElementId at = leg.left;
  nodes.push_back(Datum::Node(context.NodeById(at)));
  for (const Datum& value : leg.relationships) {
    const graph::Relationship& step = value.relationship()->relationship;
    at = step.start == at ? step.end : step.start;
    nodes.push_back(Datum::Node(context.NodeById(at)));
  }
  return nodes;
}

void FillGroups(ExecutionContext& context, const PathSearchNode& plan,
                const RepeatedPattern& pattern, const LegElements& leg, Datum* row) {
  const auto place_of = [](const auto& elements, int slot) {
    const auto has_slot = [slot](const auto& element) { return element.slot == slot; };
    return static_cast<size_t>(std::ranges::find_if(elements, has_slot) - elements.begin());
  };
  const PathPattern& path = pattern.path;
  DatumList nodes;
  for (const RepeatedPattern::Variable& variable : pattern.variables) {
    if (!plan.built.contains(variable.list_slot)) continue;
    if (variable.is_node && nodes.empty()) nodes = NodesAlong(context, leg);
    const DatumList& all = variable.is_node ? nodes : leg.relationships;
    const size_t place = variable.is_node ? place_of(path.nodes, variable.item_slot)
                                          : place_of(path.relationships, variable.item_slot);
    DatumList items;
    for (size_t i = 0; i < leg.relationships.size(); i += path.relationships.size()) {
      items.push_back(all[i + place]);
    }
    row[variable.list_slot] = Datum::List(std::move(items));
  }
}

}  // namespace

void FillPathRow(ExecutionContext& context, const PathGraph& graph,
                 const std::vector<uint32_t>& walk, Datum* row) {
  const PathSearchNode& plan = graph.plan();
  std::vector<LegElements> legs(plan.legs.size());
  for (size_t i = 0; i < walk.size(); ++i) {
    const PathGraph::Arc& arc = graph.arc(walk[plan.reversed ? i : walk.size() - 1 - i]);
    const PathGraph::State& tail = graph.state(arc.tail);
    const int joint = plan.joints[tail.leg + 1].slot;
    if (arc.length == 0 && plan.built.contains(joint)) {
      row[joint] = Datum::Node(context.NodeById(tail.node));
    }
    LegElements& leg = legs[tail.leg];
    if (leg.relationships.empty())
      leg.left = plan.reversed ? graph.state(arc.head).node : tail.node;
    for (const PathRelationship& relationship : graph.RelationshipsOf(arc)) {
      leg.relationships.push_back(RelationshipValue(context, relationship, plan.use));
    }
  }
  for (size_t i = 0; i < legs.size(); ++i) {
    const RelationshipPattern& hop = *plan.legs[i].hop;
    if (hop.repeated != nullptr) FillGroups(context, plan, *hop.repeated, legs[i], row);
    if (!plan.built.contains(hop.slot)) continue;
    DatumList& relationships = legs[i].relationships;
    row[hop.slot] = hop.variable_length ? Datum::List(std::move(relationships)) : relationships[0];
  }
}

}  // namespace graphdb::cypher
