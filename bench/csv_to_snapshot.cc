// csv_to_snapshot: converts the graph of the peer benchmarks into a snapshot file, which is the
// input of the migration benchmarks.
//
//   csv_to_snapshot persons.csv knows.csv > graph.json
//
// Relationships get pseudo-random ids in the slot of their start node, as they do in a cluster.
#include <algorithm>
#include <cstdint>
#include <fstream>
#include <iostream>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/storage/slots.h"

namespace graphdb::bench {
namespace {

using graph::Value;
using Row = std::vector<absl::string_view>;

constexpr Timestamp kVersion(1'000'000);

// Calls `take` for each row below the heading; `take` returns false for a row that it cannot use.
template <typename Take>
absl::Status ReadRows(const std::string& path, size_t columns, const Take& take) {
  std::ifstream in(path);
  std::string line;
  if (!std::getline(in, line)) return absl::NotFoundError(absl::StrCat("cannot read ", path));
  for (uint64_t number = 2; std::getline(in, line); ++number) {
    const Row row = absl::StrSplit(line, ',');
    if (row.size() != columns || !take(row)) {
      return absl::InvalidArgumentError(absl::StrCat(path, ": line ", number, " is not valid"));
    }
  }
  return absl::OkStatus();
}

// The CSV files count from 0, which is not an element id.
ElementId IdOf(uint32_t number) { return ElementId(uint64_t{number} + 1); }

absl::Status WriteNodes(const std::string& path, snapshot::SnapshotWriter* writer) {
  std::vector<graph::Node> nodes;
  GRAPHDB_RETURN_IF_ERROR(ReadRows(path, 6, [&nodes](const Row& row) {
    uint32_t id = 0;
    int64_t age = 0;
    int64_t date = 0;
    if (!absl::SimpleAtoi(row[0], &id) || !absl::SimpleAtoi(row[3], &age) ||
        !absl::SimpleAtoi(row[5], &date)) {
      return false;
    }
    nodes.push_back({IdOf(id),
                     {"Person"},
                     {{"id", Value::Integer(id)},
                      {"firstName", Value::String(std::string(row[1]))},
                      {"lastName", Value::String(std::string(row[2]))},
                      {"age", Value::Integer(age)},
                      {"city", Value::String(std::string(row[4]))},
                      {"creationDate", Value::Integer(date)}}});
    return true;
  }));
  std::sort(nodes.begin(), nodes.end(), [](const graph::Node& a, const graph::Node& b) {
    return std::pair(storage::SlotOf(a.id), a.id) < std::pair(storage::SlotOf(b.id), b.id);
  });
  for (const graph::Node& node : nodes) {
    GRAPHDB_RETURN_IF_ERROR(writer->Add(node, kVersion));
    std::cout << writer->TakeOutput();
  }
  return absl::OkStatus();
}

absl::Status WriteRelationships(const std::string& path, snapshot::SnapshotWriter* writer) {
  std::vector<std::tuple<Slot, ElementId, ElementId, int64_t>> edges;  // sorts as the keys do
  GRAPHDB_RETURN_IF_ERROR(ReadRows(path, 3, [&edges](const Row& row) {
    uint32_t start = 0;
    uint32_t end = 0;
    int64_t date = 0;
    if (!absl::SimpleAtoi(row[0], &start) || !absl::SimpleAtoi(row[1], &end) ||
        !absl::SimpleAtoi(row[2], &date)) {
      return false;
    }
    edges.emplace_back(storage::SlotOf(IdOf(start)), IdOf(start), IdOf(end), date);
    return true;
  }));
  std::sort(edges.begin(), edges.end());
  uint64_t counter = 1;
  for (const auto& [slot, start, end, date] : edges) {
    const graph::Relationship relationship{RelationshipId(storage::NextPlacedId(slot, &counter)),
                                           "KNOWS",
                                           start,
                                           end,
                                           {{"creationDate", Value::Integer(date)}}};
    GRAPHDB_RETURN_IF_ERROR(writer->Add(relationship, kVersion));
    std::cout << writer->TakeOutput();
  }
  return absl::OkStatus();
}

absl::Status Convert(const std::string& persons, const std::string& knows) {
  snapshot::SnapshotHeader header;
  header.cluster = std::string(32, 'b');
  header.snapshot_id = std::string(32, 'c');
  header.to_seq = kVersion;
  header.shards = 1;
  header.created_by = "csv_to_snapshot";
  snapshot::SnapshotWriter writer(header);
  GRAPHDB_RETURN_IF_ERROR(WriteNodes(persons, &writer));
  GRAPHDB_RETURN_IF_ERROR(WriteRelationships(knows, &writer));
  writer.Finish();
  if (std::cout << writer.TakeOutput() << std::flush) return absl::OkStatus();
  return absl::UnavailableError("cannot write to standard output");
}

}  // namespace
}  // namespace graphdb::bench

int main(int argc, char** argv) {
  if (argc != 3) {
    std::cerr << "usage: csv_to_snapshot PERSONS.csv KNOWS.csv > SNAPSHOT\n";
    return 2;
  }
  const absl::Status status = graphdb::bench::Convert(argv[1], argv[2]);
  if (!status.ok()) std::cerr << "csv_to_snapshot: " << status.message() << "\n";
  return status.ok() ? 0 : 1;
}
