#include "core/storage/image/image_statistics.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/threshold.h"

namespace graphdb::image {
namespace {

constexpr Threshold kSampleNodes{"image-sample-nodes", 2048};  // of one label set
// Further labels of a node are left out, because pairs of labels are counted.
constexpr size_t kLabelsCountedMax = 8;

// With the empty name, which stands for any label.
std::vector<std::string> NamesOf(const LabelSet& set) {
  std::vector<std::string> names = set.labels;
  names.resize(std::min(names.size(), kLabelsCountedMax));
  names.emplace_back();
  return names;
}

void AddType(const GraphImage& image, const RelationshipType& type, graph::GraphStatistics* out) {
  const NodeTable& nodes = image.nodes;
  std::map<std::pair<SetNumber, SetNumber>, double> connections;
  std::map<SetNumber, std::array<double, 3>> squares;  // by graph::Direction
  // Neighbors in the image mostly have the same labels, which saves the lookups.
  std::pair<SetNumber, SetNumber> ends(kDeleted, kDeleted);
  double* connection = nullptr;
  for (size_t place = 0; place < nodes.blocks().size(); ++place) {
    if (!type.sides[kStart].blocks.Find(place) && !type.sides[kEnd].blocks.Find(place)) continue;
    const NodeBlock& block = nodes.blocks()[place];
    for (size_t row = 0; row < block.ids.size(); ++row) {
      const auto node = static_cast<Number>(place << image.block_bits | row);
      const Neighbors list = type.sides[kStart].Of(node);
      for (size_t i = 0; i < list.size; ++i) {
        const std::pair sets(block.sets[row], nodes.SetOf(list.nodes[i]));
        if (std::exchange(ends, sets) != sets || connection == nullptr)
          connection = &connections[sets];
        ++*connection;
      }
      const auto outgoing = static_cast<double>(list.size);
      const auto incoming = static_cast<double>(type.sides[kEnd].Of(node).size);
      std::array<double, 3>& sums = squares[block.sets[row]];
      sums[0] += outgoing * outgoing;
      sums[1] += incoming * incoming;
      sums[2] += (outgoing + incoming) * (outgoing + incoming);
    }
  }
  for (const auto& [sets, count] : connections) {
    for (const std::string& start : NamesOf(nodes.set(sets.first))) {
      for (const std::string& end : NamesOf(nodes.set(sets.second))) {
        out->relationships[{start, type.name, end}] += count;
        out->relationships[{start, "", end}] += count;
      }
    }
  }
  for (const auto& [set, sums] : squares) {
    for (const std::string& label : NamesOf(nodes.set(set))) {
      for (size_t i = 0; i < sums.size(); ++i) {
        out->squared_degrees[{label, type.name, static_cast<graph::Direction>(i)}] += sums[i];
      }
    }
  }
}

void Widen(std::pair<double, double> range, graph::ValueStatistics* values) {
  const auto [low, high] = values->range.value_or(range);
  values->range = {std::min(low, range.first), std::max(high, range.second)};
}

// The number of distinct values is estimated as by Haas and Stokes.
graph::ValueStatistics Describe(const Properties& properties, const PropertyColumn& column,
                                const std::vector<Number>& sample, uint64_t nodes) {
  graph::ValueStatistics values;
  std::vector<std::tuple<ValueKind, uint64_t, absl::string_view>> seen;
  for (const Number node : sample) {
    const ValueView value = properties.At(column, node);
    if (value.kind == ValueKind::kAbsent) continue;
    seen.emplace_back(value.kind, value.word, value.bytes);
    if (value.kind != ValueKind::kInteger && value.kind != ValueKind::kFloat) continue;
    const double number = value.kind == ValueKind::kFloat
                              ? std::bit_cast<double>(value.word)
                              : static_cast<double>(static_cast<int64_t>(value.word));
    if (std::isfinite(number)) Widen({number, number}, &values);
  }
  if (seen.empty()) return values;
  std::sort(seen.begin(), seen.end());
  double distinct = 0;
  double single = 0;
  for (size_t i = 0; i < seen.size(); ++i) {
    if (i > 0 && seen[i] == seen[i - 1]) continue;
    ++distinct;
    if (i + 1 == seen.size() || seen[i] != seen[i + 1]) ++single;
  }
  const auto sampled = static_cast<double>(seen.size());
  values.nodes = sampled / static_cast<double>(sample.size()) * static_cast<double>(nodes);
  values.distinct = distinct * sampled / (sampled - single + single * sampled / values.nodes);
  return values;
}

// The nodes of a label set are numbered in the order of the hashes of their ids, so the first ones
// are a fair sample.
void AddValues(const GraphImage& image, graph::GraphStatistics* out) {
  const NodeTable& nodes = image.nodes;
  std::vector<std::vector<Number>> samples(nodes.set_count());
  for (size_t place = 0; place < nodes.blocks().size(); ++place) {
    const NodeBlock& block = nodes.blocks()[place];
    if (block.uniform && !block.sets.empty() && samples[block.sets[0]].size() == kSampleNodes())
      continue;
    for (size_t row = 0; row < block.sets.size(); ++row) {
      std::vector<Number>& sample = samples[block.sets[row]];
      if (sample.size() == kSampleNodes()) continue;
      sample.push_back(static_cast<Number>(place << image.block_bits | row));
    }
  }
  for (size_t number = kDeleted + 1; number < nodes.set_count(); ++number) {
    const LabelSet& set = nodes.set(static_cast<SetNumber>(number));
    const std::vector<std::string> labels = NamesOf(set);
    for (const std::string& label : labels) out->nodes[label] += static_cast<double>(set.nodes);
    for (const uint16_t place : set.columns) {
      const PropertyColumn& column = image.node_properties.column(place);
      const graph::ValueStatistics own =
          Describe(image.node_properties, column, samples[number], set.nodes);
      for (size_t i = 0; i < labels.size() && own.nodes > 0; ++i) {
        graph::ValueStatistics& all = out->values[{labels[i], column.key}];
        all.nodes += own.nodes;
        // Values that rarely repeat within a set are taken not to occur in others.
        all.distinct = own.distinct > own.nodes / 2 ? all.distinct + own.distinct
                                                    : std::max(all.distinct, own.distinct);
        if (own.range.has_value()) Widen(*own.range, &all);
      }
    }
  }
}

}  // namespace

graph::GraphStatistics StatisticsOf(const GraphImage& image) {
  graph::GraphStatistics statistics;
  AddValues(image, &statistics);
  for (size_t type = 0; type < image.relationships.type_count(); ++type) {
    AddType(image, image.relationships.type(static_cast<TypeNumber>(type)), &statistics);
  }
  return statistics;
}

}  // namespace graphdb::image
