// Builds files of the original Milestone 2 from invented data, and reads back what Convert
// makes of them.
//
// Not synchronised.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "core/graph/element.h"
#include "core/snapshot/snapshot_lines.h"
#include "prod/milestone2/options.h"
#include "prod/milestone2/report.h"

namespace graphdb::milestone2::fixtures {

inline constexpr char kKeyHex[] =
    "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f";

std::string Bytes32(uint32_t value);
std::string Bytes64(uint64_t value);

// Pieces of JSON. `more` is further members, starting with a comma.
std::string Property(const std::string& key, int tag, const std::string& data);
std::string NodeJson(uint64_t id, const std::string& properties = "", const std::string& more = "");
std::string EdgeJson(uint64_t id, std::pair<uint64_t, uint64_t> ends,
                     const std::string& more = R"(,"Type":"T","Weight":1)");
std::string SnapshotJson(const std::vector<std::string>& nodes,
                         const std::vector<std::string>& edges, const std::string& more = "");

std::string LogRecord(int operation, const std::string& payload, bool snappy = false);
std::string Encrypt(const std::string& plain);  // with kKeyHex
std::string Gzip(const std::string& plain);

using Files = std::vector<std::pair<std::string, std::string>>;
std::string Manifest(const Files& files, const std::string& mode = "json");
std::string Tar(const Files& files);

// Creates the parent folders, and returns the path.
std::string Write(const std::string& path, const std::string& content);
std::string Read(const std::string& path);

struct Result {
  std::map<uint64_t, graph::Node> nodes;
  std::map<uint64_t, graph::Relationship> edges;
  snapshot::SnapshotHeader header;
  std::string file;
  Report report;
};

// Converts, then parses and verifies the snapshot.
absl::StatusOr<Result> ConvertAndRead(const std::string& path, const Options& options = {});

Options AllowingEverything();

}  // namespace graphdb::milestone2::fixtures
