#include "sim/model/naive_schema.h"

#include <algorithm>
#include <utility>

namespace graphdb::sim {

bool HasDuplicates(const NaiveIndex& index, const NaiveGraph& graph) {
  NaiveList seen;
  for (const auto& [k, node] : graph.nodes()) {
    if (!index.label.empty() && node.labels.count(index.label) == 0) continue;
    NaiveList values;
    for (const std::string& name : index.properties) {
      const auto value = node.properties.find(name);
      if (value != node.properties.end()) values.push_back(value->second);
    }
    if (values.size() < index.properties.size()) continue;
    NaiveValue key = NaiveValue::List(std::move(values));
    const auto same = [&key](const NaiveValue& other) { return NaiveSameGroup(key, other); };
    if (std::any_of(seen.begin(), seen.end(), same)) return true;
    seen.push_back(std::move(key));
  }
  return false;
}

void NaiveSchema::BeginCreate(const NaiveIndex& index) {
  ++names_used_;
  entries_[index.name] = {index, State::kMaybeCreated};
}

void NaiveSchema::Created(const std::string& name) {
  entries_.at(name).state = State::kExists;
  supported_ = true;
}

void NaiveSchema::NotCreated(const std::string& name) { entries_.erase(name); }

void NaiveSchema::BeginDrop(const std::string& name) {
  State& state = entries_.at(name).state;
  if (state == State::kExists) state = State::kMaybeDropped;
}

void NaiveSchema::Dropped(const std::string& name) {
  if (entries_.at(name).state == State::kMaybeDropped) entries_.erase(name);
}

bool NaiveSchema::MayCover(const NaiveIndex& index) const {
  return std::any_of(entries_.begin(), entries_.end(), [&index](const auto& entry) {
    const NaiveIndex& other = entry.second.index;
    return other.label == index.label && other.properties == index.properties &&
           (other.unique || !index.unique);
  });
}

bool NaiveSchema::MustRefuse(const NaiveGraph& graph) const {
  return std::any_of(entries_.begin(), entries_.end(), [&graph](const auto& entry) {
    const auto& [index, state] = entry.second;
    return index.unique && state == State::kExists && HasDuplicates(index, graph);
  });
}

bool NaiveSchema::MayRefuse(const NaiveGraph& graph) const {
  return std::any_of(entries_.begin(), entries_.end(), [&graph](const auto& entry) {
    return entry.second.index.unique && HasDuplicates(entry.second.index, graph);
  });
}

}  // namespace graphdb::sim
