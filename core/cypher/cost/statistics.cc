#include "core/cypher/cost/statistics.h"

#include <algorithm>

namespace graphdb::cypher {
namespace {

constexpr double kDefaultNodes = 1000;
constexpr double kDefaultLabelNodes = 100;
constexpr double kDefaultRelationships = 5000;
constexpr double kDefaultTypeRelationships = 1000;
constexpr double kNearlyAll = 0.9;
constexpr size_t kLabelsComparedMax = 64;

template <typename Map>
double CountIn(const Map& counts, const typename Map::key_type& key) {
  const auto count = counts.find(key);
  return count == counts.end() ? 0 : static_cast<double>(count->second);
}

}  // namespace

double Statistics::Nodes(const std::string& label) const {
  if (of_image()) return std::max(1.0, CountIn(catalog_->of_image->nodes, label));
  if (!known()) return label.empty() ? kDefaultNodes : kDefaultLabelNodes;
  if (label.empty()) return static_cast<double>(catalog_->nodes);
  return std::max(1.0, CountIn(catalog_->labels, label));
}

double Statistics::Relationships(const Types& types) const {
  if (!known()) {
    return types.empty() ? kDefaultRelationships
                         : kDefaultTypeRelationships * static_cast<double>(types.size());
  }
  double total = types.empty() ? static_cast<double>(catalog_->relationships) : 0;
  for (const std::string& type : types) total += CountIn(catalog_->types, type);
  return std::max(total, 1.0);
}

absl::Span<const graph::IndexDefinition> Statistics::indexes() const {
  if (catalog_ == nullptr) return {};
  return catalog_->indexes;
}

double Statistics::Hops(const std::string& from, const Types& types, graph::Direction direction,
                        const std::string& to) const {
  const auto& counts = catalog_->of_image->relationships;
  double hops = 0;
  for (const std::string& type : types.empty() ? Types{""} : types) {
    if (direction != graph::Direction::kIncoming) hops += CountIn(counts, {from, type, to});
    if (direction != graph::Direction::kOutgoing) hops += CountIn(counts, {to, type, from});
  }
  return hops;
}

double Statistics::Skew(const std::string& label, const Types& types,
                        graph::Direction direction) const {
  const double hops = Hops(label, types, direction, "");
  double squares = 0;
  for (const std::string& type : types) {
    squares += CountIn(catalog_->of_image->squared_degrees, {label, type, direction});
  }
  // The relationship by which the node was reached is not followed again.
  return hops == 0 || types.empty() ? 1 : (squares - hops) * Nodes(label) / (hops * hops);
}

std::string Statistics::LikelyLabel(const Types& types, graph::Direction direction) const {
  const double all = Hops("", types, direction, "");
  std::string likely;
  size_t compared = 0;
  for (const auto& [label, nodes] : catalog_->of_image->nodes) {
    if (++compared > kLabelsComparedMax || all == 0) break;
    if (nodes < Nodes(likely) && Hops(label, types, direction, "") >= kNearlyAll * all) {
      likely = label;
    }
  }
  return likely;
}

const graph::ValueStatistics* Statistics::Values(const std::string& label,
                                                 const std::string& key) const {
  const auto known = catalog_->of_image->values.find({label, key});
  return known == catalog_->of_image->values.end() ? nullptr : &known->second;
}

}  // namespace graphdb::cypher
