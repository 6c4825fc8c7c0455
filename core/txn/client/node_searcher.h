// NodeSearcher: a transaction's searches for nodes. It asks all shards at once, lays the
// transaction's own writes over their pages, and remembers the filters for validation (rule X3).
//
// Errors are those of GraphTransaction. Deterministic thread only; one call at a time.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "core/txn/client/graph_transaction.h"
#include "core/txn/client/own_nodes.h"
#include "core/txn/client/shard_client.h"

namespace graphdb::txn {

v1::NodeFilter FilterOf(const NodeSearch& search);

class NodeSearcher {
 public:
  // What the transaction's buffer has for a node: nothing, a deletion (null) or a record.
  using Buffer = std::function<std::optional<const std::string*>(ElementId)>;
  // Receives the key and record of each node that a shard has returned.
  using Seen = std::function<void(const std::string&, const std::string&)>;

  struct Options {
    v1::ReadRequest read;  // the fields that every request has
    uint32_t page_nodes_max = 0;
    bool remembers = false;  // the transaction may write
    // Of one filter; 0 below cluster version 7, where values are remembered as ranges.
    size_t hashes_max = 0;
    Buffer buffer;
    Seen seen;
  };

  NodeSearcher(ShardClient& client, Options options)
      : client_(client), options_(std::move(options)) {}

  OwnNodes& own() { return own_; }

  AsyncOr<NodePage> Find(NodeSearch search, std::optional<std::string> cursor);
  // Appends the nodes that the transaction has written and that match. It asks no shard.
  AsyncOr<bool> FindOwn(const NodeSearch& search, std::vector<graph::Node>* nodes);
  AsyncOr<ReducedPage> Reduce(NodeSearch search, std::string program,
                              std::optional<std::string> cursor);
  AsyncOr<std::optional<uint64_t>> Count(CountSpec spec);

  // What has been searched. Very many ranges are widened, but values never are.
  std::vector<v1::NodeFilter> Filters() const;
  bool has_filters() const { return !searched_.empty(); }
  size_t hash_bytes() const { return hashes_ * sizeof(uint64_t); }

 private:
  using Cursors = std::map<ShardId, std::string>;  // of the shards that have more
  using Results = std::map<ShardId, v1::SearchResult>;
  struct Searched {
    std::vector<graph::IndexRange> ranges;
    size_t normalized = 0;  // the size of `ranges` when they were last joined
    absl::btree_set<uint64_t> hashes;
  };

  void Remember(const NodeSearch& search);
  AsyncOr<bool> IndexOwn(const v1::NodeFilter& filter);
  v1::SearchNodes Begin(const NodeSearch& search, bool first_page);
  Cursors Everywhere(const std::string& from) const;
  AsyncOr<Results> Ask(const v1::SearchNodes& request, Cursors cursors);
  absl::Status AddStored(const Results& results, std::vector<graph::Node>* nodes);
  absl::Status AddOwn(const v1::NodeFilter& filter, OwnNodes::Wanted wanted,
                      std::vector<graph::Node>* nodes);
  AsyncOr<NodePage> FindInOrder(v1::SearchNodes request, std::string from);

  ShardClient& client_;
  const Options options_;
  OwnNodes own_;
  std::map<std::pair<std::string, std::vector<std::string>>, Searched> searched_;
  size_t hashes_ = 0;  // in searched_
};

}  // namespace graphdb::txn
