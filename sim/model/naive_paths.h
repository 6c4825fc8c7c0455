// NaivePaths: a statement that searches paths, and its answer by listing every trail.
//
// The pattern takes only the relationships whose number e lies in a small window, so that the
// trails are few even if a quantifier has no upper bound. Every other condition is on the numbers k
// and e.
//
// Plain values; thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/model/naive_expression.h"
#include "sim/model/naive_graph.h"

namespace graphdb::sim {

struct NaivePaths {
  // A number passes unless its remainder by 4 is this one.
  using Except = std::optional<int64_t>;
  struct Step {
    Hop::Direction direction = Hop::Direction::kBoth;
    std::string type;  // may be empty
    Except relationship;
    Except node;  // the one after it
  };
  struct Leg {
    std::vector<Step> steps;
    bool quantified = true;  // otherwise it is one step
    uint64_t least = 1;
    uint64_t most = 1;
    bool ascends = false;  // the first relationship of a repetition has a lower e than the last
    Except end;            // the node after the leg
  };
  enum class Asks : uint8_t {
    kEnds,      // the distinct pairs of ends
    kStarts,    // the distinct starts
    kAny,       // `count` paths for each pair
    kShortest,  // the `count` shortest
    kGroups,    // those of the `count` least lengths
  };

  std::string label;  // of both ends
  int64_t first_e = 1;
  int64_t last_e = 1;
  std::vector<Leg> legs;
  bool ends_bound = false;  // an earlier clause binds the pairs of ends
  bool closed = false;      // both ends are one node
  // Conditions on the whole path.
  uint64_t least_length = 0;
  Except every_node;
  std::optional<int64_t> some_relationship;  // one has this remainder by 4
  Asks asks = Asks::kEnds;
  uint64_t count = 1;
};

// A row has k of the start, and unless it asks for starts, k of the end. With a selector, the
// length (0 for kAny) and the path follow, which is a list with the numbers e of each leg. Where
// any of several paths is right, the cell is a map whose only entry is their list.
std::vector<std::vector<NaiveValue>> RowsOf(const NaivePaths& paths, const NaiveGraph& graph);

// Whether `rows` are a right choice, with no path twice. Both are sorted.
bool IsChoiceOf(const std::vector<std::vector<NaiveValue>>& model,
                const std::vector<std::vector<NaiveValue>>& rows);

}  // namespace graphdb::sim
