// Workload: the data and the statements of `graphdb-cli load`.
//
// Every node of a run has the label kLoadTestLabel and the run's random number, and statements
// reach nodes only by the ids that Create returned. Relationships connect only such nodes.
//
// Run may be called by several threads, each with its own client. The calls block.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "core/env/random.h"
#include "prod/client/client.h"

namespace graphdb::cli {

inline constexpr char kLoadTestLabel[] = "GraphDBLoadTest";
inline constexpr uint32_t kLoadClientsMax = 1024;

struct LoadOperation {
  const char* name;
  bool writes;
  const char* statement;
};

inline constexpr size_t kLoadOperationCount = 4;
extern const std::array<LoadOperation, kLoadOperationCount> kLoadOperations;

// The weight of each of kLoadOperations.
struct Mix {
  std::array<uint64_t, kLoadOperationCount> weights = {};

  // Reads "read=80,write=20", or "80:20" for those two.
  static absl::StatusOr<Mix> Parse(const std::string& text);
  size_t Draw(Random* random) const;
};

class Workload {
 public:
  Workload(int64_t run, size_t clients) : run_(run), clients_(clients) {}

  absl::Status Create(client::Client* client);
  // Each client writes to nodes of its own, so the latency contains no conflicts.
  absl::Status Run(const LoadOperation& operation, size_t client_number, client::Client* client,
                   Random* random) const;
  // Deletes the data of one run, or of all runs. Returns the number of nodes.
  static absl::StatusOr<uint64_t> Remove(std::optional<int64_t> run, client::Client* client);

 private:
  const int64_t run_;
  const size_t clients_;
  std::vector<uint64_t> ids_;
};

}  // namespace graphdb::cli
