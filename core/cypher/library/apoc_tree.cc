// apoc.convert.toTree and apoc.paths.toJsonTree: paths as nested maps.
#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/types/span.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/procedure_call.h"
#include "core/cypher/library/procedure_tables.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher {
namespace library {
namespace {

// One row for each node of each path, with the relationship before it.
constexpr char kTreeSteps[] =
    "UNWIND $0 AS p UNWIND range(0, length(p)) AS i "
    "WITH nodes(p)[i] AS n, CASE WHEN i > 0 THEN relationships(p)[i - 1] END AS r "
    "RETURN id(n), elementId(n), apoc.text.join(labels(n), ':'), properties(n), "
    "id(r), elementId(r), CASE WHEN $1 THEN toLower(type(r)) ELSE type(r) END, properties(r), "
    "id(endNode(r))";

// An element in a row of kTreeSteps. The name is a node's labels, or the key under which a parent
// lists the children that a relationship leads to.
class TreeElement {
 public:
  static TreeElement NodeOf(const DatumList& row) { return TreeElement(row.data()); }
  static TreeElement RelationshipOf(const DatumList& row) { return TreeElement(&row[4]); }

  bool exists() const { return !cells_[0].is_null(); }
  int64_t id() const { return cells_[0].integer(); }
  const std::string& name() const { return cells_[2].string(); }
  int64_t end_id() const { return cells_[4].integer(); }  // of a relationship

  // A filter lists the properties to keep, or with a minus before each those to leave out.
  void AddTo(DatumMap& entries, absl::string_view prefix, const Datum& filter) const {
    entries[absl::StrCat(prefix, "_id")] = cells_[0];
    entries[absl::StrCat(prefix, "_elementId")] = cells_[1];
    const DatumList names = ItemsOf(filter);
    const bool excludes = filter.is_null() || (!names.empty() && IsExclusion(names[0]));
    const ValueSet listed(names);
    for (const auto& [key, value] : cells_[3].map()) {
      if (listed.Contains(Text(excludes ? "-" + key : key)) != excludes)
        entries[absl::StrCat(prefix, key)] = value;
    }
  }

  static bool IsExclusion(const Datum& name) { return absl::StartsWith(PlainText(name), "-"); }

 private:
  explicit TreeElement(const Datum* cells) : cells_(cells) {}

  const Datum* cells_;
};

// The filters of the option `nodes` or `rels`, by label or type.
absl::StatusOr<Datum> TreeFiltersOf(ProcedureCall& call, absl::string_view option) {
  Datum filters = Config(call.name(), call[2]).Get(option);
  if (filters.is_null()) return Datum::Map({});
  if (!filters.is_map()) {
    return InvalidArgument(call.name(),
                           absl::StrCat("'", option, "' must be a map with lists of properties"));
  }
  for (const auto& [name, filter] : filters.map()) {
    const DatumList names = ItemsOf(filter);
    if (std::ranges::any_of(names, TreeElement::IsExclusion) &&
        !std::ranges::all_of(names, TreeElement::IsExclusion)) {
      return InvalidArgument(call.name(),
                             absl::StrCat("Only include or exclude attribute are possible! The "
                                          "list for '",
                                          name, "' has names with and without a minus"));
    }
  }
  return filters;
}

// The maps of nodes. Each relationship gives its parent a new one as a child, and one map of each
// node receives that node's children.
class Forest {
 public:
  Forest(Datum node_filters, Datum relationship_filters)
      : node_filters_(std::move(node_filters)),
        relationship_filters_(std::move(relationship_filters)) {}

  size_t BranchOf(const TreeElement& node) {
    const auto [found, is_new] = receivers_.try_emplace(node.id(), branches_.size());
    if (is_new) AddBranch(node);
    return found->second;
  }

  // Does nothing if the parent has this child already. If the child has a map that receives
  // children, the new one takes its place only if `takes_over`.
  void Link(const TreeElement& parent, const TreeElement& relationship, const TreeElement& child,
            bool takes_over) {
    const size_t above = BranchOf(parent);
    if (!links_.emplace(above, relationship.id()).second) return;
    const size_t below = branches_.size();
    relationship.AddTo(AddBranch(child), relationship.name() + ".",
                       Config("", relationship_filters_).Get(relationship.name()));
    branches_[above].children[relationship.name()].push_back(below);
    if (takes_over || !receivers_.contains(child.id())) receivers_[child.id()] = below;
  }

  // The finished map of each root.
  absl::StatusOr<DatumList> Finish(ProcedureCall& call, const std::vector<int64_t>& roots) {
    DatumList maps(branches_.size());
    for (; !branches_.empty(); branches_.pop_back()) {
      Branch& branch = branches_.back();
      GRAPHDB_RETURN_IF_ERROR(CountWork(call.eval(), branch.entries.size()));
      for (const auto& [key, numbers] : branch.children) {
        DatumList children;
        for (const size_t number : numbers) children.push_back(maps[number]);
        branch.entries[key] = Datum::List(std::move(children));
      }
      maps[branches_.size() - 1] = Datum::Map(std::move(branch.entries));
      if (maps[branches_.size() - 1].depth() > call.options().limits.nesting_depth_max)
        return InvalidArgument(call.name(), "a path is longer than half of nesting_depth_max");
    }
    DatumList trees;
    for (const int64_t root : roots) trees.push_back(maps[receivers_.at(root)]);
    return trees;
  }

 private:
  struct Branch {
    DatumMap entries;
    std::map<std::string, std::vector<size_t>> children;  // each comes after its parent
  };

  DatumMap& AddBranch(const TreeElement& node) {
    const Config filters("", node_filters_);
    Datum filter = filters.Get(node.name());
    for (const absl::string_view label : absl::StrSplit(node.name(), ':')) {
      if (filter.is_null()) filter = filters.Get(label);
    }
    DatumMap& entries = branches_.emplace_back().entries;
    entries["_type"] = Text(node.name());
    node.AddTo(entries, "", filter);
    return entries;
  }

  const Datum node_filters_;
  const Datum relationship_filters_;
  std::vector<Branch> branches_;
  std::map<int64_t, size_t> receivers_;         // by node
  std::set<std::pair<size_t, int64_t>> links_;  // a parent and a relationship
};

using TreePath = absl::Span<const DatumList>;

std::vector<TreePath> TreePathsOf(const std::vector<DatumList>& rows) {
  std::vector<TreePath> paths;
  for (size_t begin = 0, end = 1; begin < rows.size(); ++end) {
    if (end < rows.size() && TreeElement::RelationshipOf(rows[end]).exists()) continue;
    paths.push_back(absl::MakeConstSpan(rows).subspan(begin, end - begin));
    begin = end;
  }
  return paths;
}

// For toTree: a child follows its parent in the path.
void GrowAlongPath(TreePath path, Forest& forest) {
  forest.BranchOf(TreeElement::NodeOf(path[0]));
  for (size_t i = 1; i < path.size(); ++i) {
    forest.Link(TreeElement::NodeOf(path[i - 1]), TreeElement::RelationshipOf(path[i]),
                TreeElement::NodeOf(path[i]), /*takes_over=*/true);
  }
}

// For toJsonTree: a child is the end of a relationship, and a root is a node that is a parent
// before it is a child.
void GrowAlongRelationships(TreePath path, Forest& forest, std::map<int64_t, bool>& is_root) {
  if (path.size() == 1) {
    forest.BranchOf(TreeElement::NodeOf(path[0]));
    is_root.try_emplace(TreeElement::NodeOf(path[0]).id(), true);
  }
  for (size_t i = 1; i < path.size(); ++i) {
    const TreeElement relationship = TreeElement::RelationshipOf(path[i]);
    TreeElement parent = TreeElement::NodeOf(path[i - 1]);
    TreeElement child = TreeElement::NodeOf(path[i]);
    if (child.id() != relationship.end_id()) std::swap(parent, child);
    is_root.try_emplace(parent.id(), true);
    is_root.try_emplace(child.id(), false);
    forest.Link(parent, relationship, child, /*takes_over=*/false);
  }
}

absl::StatusOr<DatumList> TreesOf(ProcedureCall& call, const std::vector<DatumList>& rows,
                                  bool directed) {
  GRAPHDB_ASSIGN_OR_RETURN(Datum node_filters, TreeFiltersOf(call, "nodes"));
  GRAPHDB_ASSIGN_OR_RETURN(Datum relationship_filters, TreeFiltersOf(call, "rels"));
  Forest forest(std::move(node_filters), std::move(relationship_filters));
  std::vector<TreePath> paths = TreePathsOf(rows);
  if (paths.empty()) return DatumList(1, Datum::Map({}));
  std::vector<int64_t> roots;
  std::set<int64_t> starts;
  for (const TreePath path : paths) {
    const int64_t start = TreeElement::NodeOf(path[0]).id();
    if (!directed && starts.insert(start).second) roots.push_back(start);
  }
  if (Config(call.name(), call[2]).Flag("sortPaths", true)) {
    std::stable_sort(paths.begin(), paths.end(),
                     [](TreePath a, TreePath b) { return a.size() > b.size(); });
  }
  std::map<int64_t, bool> is_root;
  for (const TreePath path : paths) {
    GRAPHDB_RETURN_IF_ERROR(
        CountWork(call.eval(), path.size() * (1 + call[2].MemoryBytes() / sizeof(Datum))));
    if (directed) {
      GrowAlongRelationships(path, forest, is_root);
    } else {
      GrowAlongPath(path, forest);
    }
  }
  for (const auto& [id, root] : is_root) {
    if (root) roots.push_back(id);
  }
  return forest.Finish(call, roots);
}

template <bool kDirected>
Task<absl::Status> ToTree(ProcedureCall& call) {
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table steps,
                              co_await call.Query(kTreeSteps, call[0], call[1]));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await call.Work(steps.rows.size()));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const DatumList trees, TreesOf(call, steps.rows, kDirected));
  for (const Datum& tree : trees) GRAPHDB_CO_RETURN_IF_ERROR(call.Yield(DatumList(1, tree)));
  co_return absl::OkStatus();
}

constexpr BuiltinProcedure kApocTreeProcedures[] = {
    {"apoc.convert.toTree(paths :: LIST<PATH> | NULL, lowerCaseRels = true :: BOOLEAN, config = {} "
     ":: MAP) :: (value :: MAP)",
     ProcedureMode::kRead,
     "Yields a nested map for each node at which paths begin. Options: nodes and rels list the "
     "properties to keep for a label or type, or with a minus those to leave out; sortPaths adds "
     "long paths first.",
     ToTree<false>},
    {"apoc.paths.toJsonTree(paths :: LIST<PATH> | NULL, lowerCaseRels = true :: BOOLEAN, config = "
     "{} :: MAP) :: (value :: MAP)",
     ProcedureMode::kRead,
     "As apoc.convert.toTree, but the start of each relationship is the parent of its end.",
     ToTree<true>},
};

}  // namespace
}  // namespace library

absl::Span<const BuiltinProcedure> ApocTreeProcedures() { return library::kApocTreeProcedures; }

}  // namespace graphdb::cypher
