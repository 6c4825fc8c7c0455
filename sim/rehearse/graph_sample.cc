#include "sim/rehearse/graph_sample.h"

#include <deque>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/container/btree_map.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/snapshot/snapshot_reader.h"
#include "core/snapshot/snapshot_writer.h"

namespace graphdb::sim::rehearse {
namespace {

// The graph without its properties.
class Outline final : public snapshot::SnapshotSink {
 public:
  absl::Status OnHeader(const snapshot::SnapshotHeader& header) override {
    return header.delta ? absl::InvalidArgumentError("this is a delta; expected a full snapshot")
                        : absl::OkStatus();
  }
  absl::Status OnNode(const graph::Node& node, Timestamp) override {
    nodes_[node.id.value()].label_set =
        label_sets_.emplace(node.labels, label_sets_.size()).first->second;
    return absl::OkStatus();
  }
  absl::Status OnRecord(const snapshot::SnapshotRecord& record) override {
    const snapshot::ElementKey key = snapshot::SplitElementKey(record.key);
    if (key.is_node) return SnapshotSink::OnRecord(record);
    if (!nodes_.contains(key.start) || !nodes_.contains(key.end)) {
      return absl::InvalidArgumentError("the relationship has a node that is not in the file");
    }
    nodes_[key.start].neighbors.push_back(key.end);
    if (key.start != key.end) nodes_[key.end].neighbors.push_back(key.start);
    return absl::OkStatus();
  }

  // Returns the number of connected parts.
  uint64_t Choose(uint64_t elements_max) {
    room_ = elements_max;
    std::vector<std::pair<size_t, uint64_t>> by_degree;
    for (const auto& [id, node] : nodes_) by_degree.emplace_back(node.neighbors.size(), id);
    absl::c_sort(by_degree, std::greater<>());
    uint64_t parts = 0;
    for (const auto& [degree, id] : by_degree) {
      if (nodes_[id].reached) continue;
      const bool whole = GrowFrom(id);
      if (IsChosen(id)) ++parts;
      if (!whole && parts > 0) break;
    }
    return parts;
  }
  bool IsChosen(uint64_t id) const { return chosen_.contains(id); }

 private:
  struct Vertex {
    size_t label_set = 0;
    std::vector<uint64_t> neighbors;  // one for each relationship
    bool reached = false;
  };

  // Returns false if some node did not fit.
  bool GrowFrom(uint64_t root) {
    std::map<size_t, std::deque<uint64_t>> queues;
    const auto reach = [&](uint64_t id) {
      if (!std::exchange(nodes_[id].reached, true)) queues[nodes_[id].label_set].push_back(id);
    };
    reach(root);
    bool whole = true;
    for (auto queue = queues.begin(); !queues.empty();) {
      if (queue == queues.end()) queue = queues.begin();
      const uint64_t id = queue->second.front();
      queue->second.pop_front();
      const std::vector<uint64_t>& neighbors = nodes_[id].neighbors;
      const auto inside = [&](uint64_t other) { return other == id || IsChosen(other); };
      const uint64_t cost = 1 + static_cast<uint64_t>(absl::c_count_if(neighbors, inside));
      if (cost <= room_) {
        room_ -= cost;
        chosen_.insert(id);
        absl::c_for_each(neighbors, reach);
      } else {
        whole = false;
      }
      queue = queue->second.empty() ? queues.erase(queue) : std::next(queue);
    }
    return whole;
  }

  absl::btree_map<uint64_t, Vertex> nodes_;
  std::map<std::vector<std::string>, size_t> label_sets_;
  std::set<uint64_t> chosen_;
  uint64_t room_ = 0;
};

class ChosenRecords final : public snapshot::SnapshotSink {
 public:
  ChosenRecords(const Outline& outline, snapshot::SnapshotWriter& writer)
      : outline_(outline), writer_(writer) {}

  absl::Status OnRecord(const snapshot::SnapshotRecord& record) override {
    const snapshot::ElementKey key = snapshot::SplitElementKey(record.key);
    const bool chosen = key.is_node ? outline_.IsChosen(key.id)
                                    : outline_.IsChosen(key.start) && outline_.IsChosen(key.end);
    return chosen ? writer_.Add(record) : absl::OkStatus();
  }

 private:
  const Outline& outline_;
  snapshot::SnapshotWriter& writer_;
};

class SizeLimit final : public snapshot::SnapshotSink {
 public:
  explicit SizeLimit(uint64_t elements_max) : elements_max_(elements_max) {}

  absl::Status OnRecord(const snapshot::SnapshotRecord&) override {
    if (++elements_ <= elements_max_) return absl::OkStatus();
    return absl::InvalidArgumentError(
        absl::StrCat("the graph has more than ", elements_max_, " nodes and relationships"));
  }

 private:
  const uint64_t elements_max_;
  uint64_t elements_ = 0;
};

absl::StatusOr<snapshot::SnapshotSummary> ReadInto(ByteSource file, snapshot::SnapshotSink* sink) {
  snapshot::SnapshotReader reader(sink);
  GRAPHDB_RETURN_IF_ERROR(file([&](absl::string_view bytes) { return reader.Feed(bytes); }));
  return reader.Finish();
}

}  // namespace

absl::StatusOr<GraphSample> SampleGraph(ByteSource file, uint64_t elements_max) {
  Outline outline;
  GRAPHDB_ASSIGN_OR_RETURN(snapshot::SnapshotSummary summary, ReadInto(file, &outline));
  GraphSample sample;
  sample.file_nodes = summary.digest.nodes;
  sample.file_relationships = summary.digest.edges;
  sample.parts = outline.Choose(elements_max);
  summary.header.users.reset();
  summary.header.history = {};
  snapshot::SnapshotWriter writer(summary.header);
  ChosenRecords records(outline, writer);
  GRAPHDB_RETURN_IF_ERROR(ReadInto(file, &records).status());
  writer.Finish();
  sample.snapshot = writer.TakeOutput();
  sample.nodes = writer.digest().nodes;
  sample.relationships = writer.digest().edges;
  return sample;
}

absl::StatusOr<GraphSample> WholeGraph(ByteSource file, uint64_t elements_max) {
  SizeLimit limit(elements_max);
  GRAPHDB_RETURN_IF_ERROR(ReadInto(file, &limit).status());
  return SampleGraph(file, elements_max);
}

}  // namespace graphdb::sim::rehearse
