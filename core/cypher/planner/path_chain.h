// PathChain: consecutive hops of a path pattern that one path search matches, and what a search can
// make of the conditions on them.
//
// Plain data and pure functions.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "core/cypher/cost/pattern.h"
#include "core/cypher/operators/path_search.h"
#include "core/cypher/runtime/demand.h"

namespace graphdb::cypher {

// A statement with path searches is planned twice. The first plan has none, and shows of which
// patterns the rest of the statement needs only the distinct ends.
struct PathUses {
  // The slots that the second plan adds to every row.
  enum Spare : uint8_t { kNumber, kLeft, kRight, kRelationship, kSpareSlots };

  bool WantsSearch() const;

  bool is_second_plan = false;
  bool selects = false;  // a selector or a shortest path needs a search
  // What is read after a pattern, by its first path.
  // LINT-OK(pointer): nothing depends on the order of its entries
  std::map<const PathPattern*, std::shared_ptr<Demand>> demands;
};

struct PathChain {
  // The hops from `begin` to before `end`.
  static PathChain Of(const PathPattern& path, size_t begin, size_t end,
                      const std::set<int>& bound);

  bool is_whole() const { return begin == 0 && end == path->relationships.size(); }

  const PathPattern* path = nullptr;
  size_t begin = 0;
  size_t end = 0;
  std::set<int> inner;                // the slots that only the search binds
  std::vector<Conjunct*> conditions;  // those that read them
};

using PathList = std::vector<const PathPattern*>;

// Whether a search could be worth it, if only the ends of these paths are needed.
bool MayNeedSearch(const PathList& paths);
// Chooses the hops to search, and replaces them in `pattern` by one hop, the last, that is
// described in `summary`. `after` is what is read of the rows of a pattern without a selector.
std::optional<PathChain> TakeChain(Pattern& pattern, const PathList& paths,
                                   const std::set<int>& bound, const Demand* after,
                                   RelationshipPattern& summary);

// The slots that an expression reads, also in its subqueries.
std::set<int> SlotsRead(const Expr& expr);
// Those of them that are variables of `paths`.
std::set<int> PathSlotsRead(const Expr& expr, const PathList& paths);
// Whether it must be evaluated exactly once for each match.
bool IsPerMatch(const Expr& expr);

// A condition that holds for a path if its predicate holds, or fails, for each of some elements.
struct ElementTest {
  // The predicate for the element in `slot`.
  ExprPtr For(int slot) const;

  const Expr* quantifier = nullptr;
  enum class Of : uint8_t { kNodes, kRelationships, kList } of = Of::kList;
  int list_slot = kNoSlot;
};
std::optional<ElementTest> ElementTestOf(const Expr& test, const PathChain& chain);
// Empty unless the condition only compares the length of the chain with values.
std::vector<PathSearchNode::LengthTest> LengthTestsOf(const Expr& test, const PathChain& chain);

}  // namespace graphdb::cypher
