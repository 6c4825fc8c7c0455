// The statements of the workload `phantoms`. Each one is drawn as Cypher text together with a
// function that has the same effect on a model of the graph. The model has no parser, planner,
// index or encoder, so it shares no code with the product.
//
// The graph has a few *poles*, which always exist and are addressed by id, and other nodes that
// come and go. A statement that writes also creates a *receipt*: a node that stores the number of
// the statement and what it has read.
//
// Pure functions; thread-safe.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "proto/client.pb.h"

namespace graphdb::sim {

struct PhantomGraph {
  struct Node {
    std::set<char> labels;
    std::optional<int64_t> x;
    std::optional<int64_t> y;  // stored as a long string that ends with this digit

    friend auto operator<=>(const Node&, const Node&) = default;
  };
  struct Relationship {
    int64_t start = 0;
    int64_t end = 0;
    char type = 'R';
    int64_t weight = 0;

    friend auto operator<=>(const Relationship&, const Relationship&) = default;
  };

  std::map<int64_t, Node> nodes;  // by the property `tag`
  std::multiset<Relationship> relationships;
  int64_t receipts = 0;

  friend auto operator<=>(const PhantomGraph&, const PhantomGraph&) = default;
};

// What a statement has read: tags, counts or sums, in ascending order. In a transaction,
// kNextStatement separates the statements.
using Seen = std::vector<int64_t>;
inline constexpr int64_t kNextStatement = INT64_MIN;

// The part that a receipt stores.
Seen OfLastStatement(const Seen& seen);

// A statement's number is its client's number plus one, times this, plus its own.
inline constexpr int64_t kStatementsPerClient = 100'000;

struct PhantomStatement {
  v1::QueryRequest query;  // returns one row, whose only value is a list like Seen in any order
  std::vector<v1::QueryRequest> earlier;  // such statements before it, in one transaction
  bool write = false;
  std::function<Seen(PhantomGraph*)> run;

  std::string Text() const;
};

class PhantomStatements {
 public:
  // `first_id` is the id of the first pole. It also makes the labels and types unique.
  explicit PhantomStatements(uint64_t first_id) : first_(first_id) {}

  v1::BatchRequest Setup() const;
  static PhantomGraph InitialGraph();

  // `number` is unique in the run, and larger than the tag of every pole.
  PhantomStatement Draw(int64_t number, Random& rng) const;
  // An explicit transaction of several searches, which mostly ends with a write.
  PhantomStatement DrawTransaction(int64_t number, Random& rng) const;
  // A transaction that writes the same few elements again and again, and searches after each write.
  PhantomStatement DrawRewrites(int64_t number, Random& rng) const;
  // A write among the poles, or a transaction that reads around one and then only leaves a receipt.
  PhantomStatement DrawVisit(int64_t number, Random& rng) const;
  // Creates or drops an index, which must not change the result of any other statement.
  v1::QueryRequest DrawSchemaChange(Random& rng) const;
  // Reads every node and relationship of the model.
  PhantomStatement ReadAll() const;
  // Returns the number and the Seen of each receipt.
  v1::QueryRequest ReadReceipts() const;

 private:
  uint64_t first_;
};

}  // namespace graphdb::sim
