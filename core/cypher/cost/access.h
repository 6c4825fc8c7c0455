// The ways to find the elements of a pattern on the shards: by id, in an index or by a scan.
//
// Plain data and pure functions.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/cypher/cost/pattern.h"

namespace graphdb::cypher {

inline constexpr double kEqualRows = 10;  // that are taken to have one value of a property

// How the nodes of a start point are found.
struct Access {
  const NodeTest* id = nullptr;
  std::string label;
  const NodeTest* dynamic_label = nullptr;  // takes the place of `label`
  std::vector<std::string> properties;
  std::vector<const NodeTest*> equal;  // for the first properties; at most one is kIn
  const NodeTest* lower = nullptr;     // for the next property
  const NodeTest* upper = nullptr;
  const NodeTest* prefix = nullptr;
  const NodeTest* narrowing = nullptr;  // has a substring or a region for the only property
  // If set, the nodes are those that the seeks in `branches` find together.
  const Disjunction* disjunction = nullptr;
  std::shared_ptr<const std::vector<Access>> branches;
  bool indexed = false;
  bool unique = false;    // by an equality on each property of a uniqueness constraint
  bool of_image = false;  // the image is scanned instead, and only `found` is set
  bool hashed = false;    // the shards are searched once, and their nodes are joined by hash
  double scanned = 0;     // nodes that one search reads in vain
  double found = 0;       // for each input row
};

// The cheapest way to find a node on the shards, for `rows` rows.
Access BestAccess(const PatternNode& node, const std::string& label, double rows,
                  SlotTest are_bound, const Statistics& statistics, bool optimize);
// Unset without an index, because relationships are then found only through their nodes.
std::optional<Access> BestRelationshipAccess(const PatternNode& element, SlotTest are_bound,
                                             const Statistics& statistics);
// An estimate of the elements that it reads for so many rows.
double CostOf(const Access& access, double rows);
// Whether it certainly finds at most one node for a row.
bool FindsOne(const Access& access);
// The share of `nodes` that are taken to pass a test, which may be null.
double GuessedShare(const NodeTest* test, double nodes);
// The values that an equality or IN allows.
double ItemsOf(const NodeTest& test);
// The label of the node that the fewest nodes have.
std::string RarestLabel(const PatternNode& node, const Statistics& statistics);

}  // namespace graphdb::cypher
