// LiveHistory: one ledger for both sides of a live migration. It compares what the clients were
// told with what the two sides have committed.
//
//   - An acknowledged write committed once, at the timestamp and with the result that it reported.
//   - A write that was reported as failed never commits, and one with an unknown outcome commits at
//     most once. Nothing else commits. The exception is a failure whose retry fence was among the
//     writes that were lost with the cluster.
//   - In the order of their timestamps the commits form a valid history of one graph, in which the
//     database never chose an id twice.
//   - Every read returned that graph at its timestamp. A read in a transaction that wrote returned
//     the graph just before the commit.
//   - An explicit transaction commits only after its client has asked for that.
//   - Timestamps follow real time, so no read is stale.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "proto/client.pb.h"
#include "sim/check/history.h"
#include "sim/model/graph_ledger.h"

namespace graphdb::sim {

class LiveHistory {
 public:
  // A write without a session creates one node that has its number in this property.
  static constexpr char kTagProperty[] = "sessionless";

  struct Commit {
    bool on_cluster = false;
    Timestamp ts;
    v1::BatchResult result;
  };
  struct Request {
    uint32_t client = 0;
    bool write = false;
    uint64_t session = 0;
    uint64_t sequence = 0;
    v1::BatchRequest batch;
    bool statement = false;  // it was sent as a statement that does the same as the batch
    bool in_steps = false;   // it was sent as an explicit transaction
    // Of such a write: what it read first, and the results of its steps once it is ready to commit.
    v1::BatchRequest first_read;
    v1::BatchResult first_result;
    std::optional<v1::BatchResult> step_results;
    Duration invoked;
    Duration completed;
    Outcome outcome = Outcome::kInfo;
    v1::ClientResponse response;
    std::vector<Commit> commits;
    std::vector<Commit> fences;  // of its retries, against earlier attempts; they have no result
  };

  // The number of the next request.
  size_t size() const { return requests_.size(); }
  const Request& at(size_t number) const { return requests_[number]; }
  size_t Begin(Request request);
  void ReadyToCommit(size_t number, v1::BatchResult first_result, v1::BatchResult step_results);
  void End(size_t number, Duration now, Outcome outcome, v1::ClientResponse response);
  // `result` is encoded as in the retry record.
  MaybeViolation OnCommit(uint64_t session, uint64_t sequence, Commit commit,
                          const std::string& result);
  void OnFence(uint64_t session, uint64_t sequence, Commit fence);
  Timestamp newest_commit() const { return newest_commit_; }
  // Other clients write elements of their own. Each of their requests commits at most once.
  void AllowOtherClients() { has_others_ = true; }
  bool has_other_clients() const { return has_others_; }
  bool IsOfOtherClient(Timestamp commit) const { return other_commits_.contains(commit); }

  // The cluster is lost for good. From now on a write that it committed may commit again.
  void LoseCluster() { cluster_lost_ = true; }
  // The source serves again from `now` on, and has the cluster's writes through `kept`.
  void KeepThrough(Timestamp kept, Duration now) { loss_ = {kept, now}; }

  // Checks everything, and sets `graph` to the result of all commits.
  MaybeViolation Check(LedgerGraph* graph) const;

 private:
  struct Loss {
    Timestamp kept;
    Duration reopened;
  };

  bool IsLost(const Commit& commit) const;
  // Whether the answer may stem from the part of the cluster's history that was lost.
  bool IsLost(const Request& request) const;
  // Whether every fence against `commit` was lost with the cluster before the source made it.
  bool FencesAreLost(const Request& write, const Commit& commit) const;
  MaybeViolation CheckOutcome(const Request& write) const;
  MaybeViolation CheckIds() const;
  MaybeViolation Replay(LedgerGraph* graph) const;
  MaybeViolation CheckRealTime() const;

  std::vector<Request> requests_;
  std::map<std::pair<uint64_t, uint64_t>, size_t> writes_;  // by session and sequence
  Timestamp newest_commit_;
  bool has_others_ = false;
  std::map<std::pair<uint64_t, uint64_t>, Commit> other_writes_;
  std::set<Timestamp> other_commits_;
  bool cluster_lost_ = false;
  std::optional<Loss> loss_;
};

}  // namespace graphdb::sim
