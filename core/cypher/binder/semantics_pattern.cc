// Patterns: which variables they bind, and which they may not.
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/binder/semantics_internal.h"
#include "core/cypher/value/error.h"

namespace graphdb::cypher {
namespace {

bool Writes(PatternMode mode) {
  return mode == PatternMode::kCreate || mode == PatternMode::kMerge;
}

absl::Status AlreadyBound(absl::string_view name, uint32_t offset) {
  return SyntaxError("VariableAlreadyBound", offset,
                     absl::StrCat("variable '", name, "' is already bound"));
}

absl::Status Conflict(absl::string_view name, absl::string_view wanted, uint32_t offset) {
  return SyntaxError("VariableTypeConflict", offset,
                     absl::StrCat("variable '", name, "' can't stand for ", wanted,
                                  ", it is bound to something else"));
}

// What is written has no conditions.
template <typename Element>
absl::Status CheckWritten(const Element& element) {
  if (element.where == nullptr) return absl::OkStatus();
  return SyntaxError("UnexpectedSyntax", element.where->begin,
                     "WHERE can't stand inside a pattern that is created or merged");
}

}  // namespace

absl::Status Analyzer::CheckPath(PathPattern& path, PatternMode mode) {
  const bool alone = path.relationships.empty();
  advisor_.NotePath(path);
  analysis_.uses_graph = true;
  for (const RelationshipPattern& one : path.relationships) finder_.NoteRelationship(one);
  // One of several shortest paths, and a list of matches, depend on the order of the search.
  const bool chooses = path.selector.has_value() && !path.selector->groups;
  if (path.shortest == Shortest::kOne || chooses || mode == PatternMode::kComprehension) {
    analysis_.is_repeatable = analysis_.reads_repeat = false;
  }
  if (mode != PatternMode::kCreate) ++analysis_.graph_reads;
  if (path.shortest != Shortest::kNo) {
    if (Writes(mode)) {
      return SyntaxError("UnexpectedSyntax", path.begin,
                         "a shortest path cannot be created or merged");
    }
    const RelationshipPattern& relationship = path.relationships[0];
    if (!relationship.variable.empty() && Find(relationship.variable) != nullptr) {
      return AlreadyBound(relationship.variable, relationship.begin);
    }
  }
  for (size_t i = 0; i < path.nodes.size(); ++i) {
    if (i > 0) {
      GRAPHDB_RETURN_IF_ERROR(CheckRelationship(path.relationships[i - 1], mode));
    }
    GRAPHDB_RETURN_IF_ERROR(CheckNode(path.nodes[i], mode, alone));
  }
  if (path.variable.empty()) return absl::OkStatus();
  if (Find(path.variable) != nullptr) return AlreadyBound(path.variable, path.begin);
  GRAPHDB_ASSIGN_OR_RETURN(path.slot, Declare(path.variable, TypeOf(kPathBit), path.begin));
  return absl::OkStatus();
}

absl::Status Analyzer::CheckNode(NodePattern& node, PatternMode mode, bool alone) {
  if (mode != PatternMode::kCreate && ++matched_nodes_ > limits_.pattern_nodes_max) {
    return WithOffset(
        LimitError("pattern_nodes_max",
                   absl::StrCat("the statement matches more nodes than pattern_nodes_max = ",
                                limits_.pattern_nodes_max)),
        node.begin);
  }
  // What CREATE writes is known before the node is; what MATCH compares may
  // refer to any part of the pattern (CheckMatchConditions).
  if (Writes(mode)) {
    if (!node.label_tests.empty()) {
      return SyntaxError("UnexpectedSyntax", node.label_tests[0]->begin,
                         "what is created or merged has plain labels, such as :A:B");
    }
    GRAPHDB_RETURN_IF_ERROR(CheckWritten(node));
    GRAPHDB_RETURN_IF_ERROR(CheckDynamicNames(node.dynamic_labels.get(), mode));
    GRAPHDB_RETURN_IF_ERROR(CheckPatternProperties(node.properties.get(), mode));
  }
  if (node.variable.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(node.slot, NewSlot(node.begin));
    return absl::OkStatus();
  }
  Symbol* symbol = Find(node.variable);
  if (symbol == nullptr) {
    if (mode == PatternMode::kPredicate && !absl::StartsWith(node.variable, kHiddenPrefix)) {
      return SyntaxError("UndefinedVariable", node.begin + 1,
                         absl::StrCat("variable '", node.variable, "' is not defined"));
    }
    GRAPHDB_ASSIGN_OR_RETURN(node.slot, Declare(node.variable, TypeOf(kNodeBit), node.begin));
    return absl::OkStatus();
  }
  if (Writes(mode) && (alone || !node.labels.empty() || node.dynamic_labels != nullptr ||
                       node.properties != nullptr)) {
    return AlreadyBound(node.variable, node.begin);
  }
  if (!symbol->type.Admits(kNodeBit)) return Conflict(node.variable, "a node", node.begin);
  if (symbol->type.mask != kNodeBit && !Writes(mode)) symbol->type = TypeOf(kNodeBit | kNullBit);
  GRAPHDB_ASSIGN_OR_RETURN(node.slot, Use(*symbol, node.begin));
  node.bound = true;
  return absl::OkStatus();
}

absl::Status Analyzer::CheckWrittenRelationship(const RelationshipPattern& relationship,
                                                PatternMode mode) {
  if (!relationship.variable.empty() && Find(relationship.variable) != nullptr) {
    return AlreadyBound(relationship.variable, relationship.begin);
  }
  if (relationship.variable_length) {
    return SyntaxError("CreatingVarLength", relationship.begin,
                       "a relationship of variable length can't be created");
  }
  if (relationship.types.size() != 1 && relationship.dynamic_type == nullptr) {
    return SyntaxError("NoSingleRelationshipType", relationship.begin,
                       "a relationship that is created needs exactly one type");
  }
  if (mode == PatternMode::kCreate && relationship.direction == PatternDirection::kBoth) {
    return SyntaxError("RequiresDirectedRelationship", relationship.begin,
                       "a relationship that is created needs one direction");
  }
  return absl::OkStatus();
}

absl::Status Analyzer::CheckBoundRelationship(RelationshipPattern& relationship, Symbol& symbol,
                                              PatternMode mode) {
  const KindMask kinds = relationship.variable_length ? kListBit : kRelationshipBit;
  if (!symbol.type.Admits(kinds)) {
    return Conflict(relationship.variable,
                    relationship.variable_length ? "a list of relationships" : "a relationship",
                    relationship.begin);
  }
  if (symbol.declared_by == clause_number_ && mode == PatternMode::kMatch &&
      relationship.mode != PathMode::kWalk) {
    return SyntaxError("RelationshipUniquenessViolation", relationship.begin,
                       absl::StrCat("variable '", relationship.variable,
                                    "' can't stand for two relationships of one pattern"));
  }
  GRAPHDB_ASSIGN_OR_RETURN(relationship.slot, Use(symbol, relationship.begin));
  relationship.bound = true;
  return absl::OkStatus();
}

absl::Status Analyzer::CheckRelationship(RelationshipPattern& relationship, PatternMode mode) {
  if (Writes(mode)) {
    GRAPHDB_RETURN_IF_ERROR(CheckWritten(relationship));
    GRAPHDB_RETURN_IF_ERROR(CheckWrittenRelationship(relationship, mode));
    GRAPHDB_RETURN_IF_ERROR(CheckDynamicNames(relationship.dynamic_type.get(), mode));
    GRAPHDB_RETURN_IF_ERROR(CheckPatternProperties(relationship.properties.get(), mode));
  }
  if (relationship.repeated != nullptr)
    GRAPHDB_RETURN_IF_ERROR(DeclareRepeated(*relationship.repeated));
  if (relationship.variable.empty()) {
    GRAPHDB_ASSIGN_OR_RETURN(relationship.slot, NewSlot(relationship.begin));
    return absl::OkStatus();
  }
  if (Symbol* symbol = Find(relationship.variable)) {
    return CheckBoundRelationship(relationship, *symbol, mode);
  }
  if (mode == PatternMode::kPredicate && !absl::StartsWith(relationship.variable, kHiddenPrefix)) {
    return SyntaxError("UndefinedVariable", relationship.begin,
                       absl::StrCat("variable '", relationship.variable, "' is not defined"));
  }
  const StaticType type =
      relationship.variable_length ? ListOf(kRelationshipBit) : TypeOf(kRelationshipBit);
  GRAPHDB_ASSIGN_OR_RETURN(relationship.slot,
                           Declare(relationship.variable, type, relationship.begin));
  return absl::OkStatus();
}

absl::Status Analyzer::CheckPatternProperties(Expr* properties, PatternMode mode) {
  if (properties == nullptr) return absl::OkStatus();
  if (properties->kind == ExprKind::kParameter && mode != PatternMode::kCreate) {
    return SyntaxError("InvalidParameterUse", properties->begin,
                       "a parameter can't stand for all properties here, only in CREATE");
  }
  finder_.NoteProperties(*properties);
  return Check(*properties).status();
}

absl::Status Analyzer::CheckMatchConditions(PathPattern& path) {
  MoveConditionsToWhere(path);
  const auto check = [this](auto& element) -> absl::Status {
    GRAPHDB_RETURN_IF_ERROR(CheckPatternProperties(element.properties.get(), PatternMode::kMatch));
    return element.where == nullptr ? absl::OkStatus() : CheckPredicate(*element.where);
  };
  for (NodePattern& node : path.nodes) GRAPHDB_RETURN_IF_ERROR(check(node));
  for (RelationshipPattern& relationship : path.relationships) {
    GRAPHDB_RETURN_IF_ERROR(check(relationship));
    if (relationship.repeated == nullptr) continue;
    GRAPHDB_RETURN_IF_ERROR(CheckRepeatedConditions(*relationship.repeated));
  }
  return path.where == nullptr ? absl::OkStatus() : CheckPredicate(*path.where);
}

absl::Status Analyzer::CheckDynamicNames(Expr* names, PatternMode mode) {
  if (names == nullptr) return absl::OkStatus();
  if (mode == PatternMode::kMerge && HoldsPattern(*names)) {
    return NotSupported(names->begin, "a pattern inside a dynamic label or type of a MERGE");
  }
  for (const ExprPtr& name : names->args) {
    GRAPHDB_ASSIGN_OR_RETURN(const StaticType type, Check(*name));
    GRAPHDB_RETURN_IF_ERROR(
        Require(type, kStringBit | kListBit, *name, "a string or a list of strings"));
  }
  return absl::OkStatus();
}

absl::Status Analyzer::DeclareRepeated(RepeatedPattern& repeated) {
  Scope outer = std::exchange(scope_, {});
  GRAPHDB_RETURN_IF_ERROR(CheckPath(repeated.path, PatternMode::kMatch));
  for (const Symbol& item : std::exchange(scope_, std::move(outer))) {
    if (Find(item.name) != nullptr) return AlreadyBound(item.name, repeated.path.begin);
    GRAPHDB_ASSIGN_OR_RETURN(const int list,
                             Declare(item.name, ListOf(item.type.mask), repeated.path.begin));
    repeated.variables.push_back({item.name, (item.type.mask & kNodeBit) != 0, item.slot, list});
  }
  return absl::OkStatus();
}

absl::Status Analyzer::CheckRepeatedConditions(RepeatedPattern& repeated) {
  const size_t scope_size = scope_.size();
  for (const RepeatedPattern::Variable& variable : repeated.variables) {
    scope_.push_back({variable.name, variable.item_slot,
                      TypeOf(variable.is_node ? kNodeBit : kRelationshipBit)});
  }
  std::set<std::string> used;
  std::set<std::string>* const outer = std::exchange(used_names_, &used);
  const absl::Status checked = CheckMatchConditions(repeated.path);
  used_names_ = outer;
  GRAPHDB_RETURN_IF_ERROR(checked);
  scope_.resize(scope_size);
  if (outer != nullptr) outer->insert(used.begin(), used.end());
  for (const RepeatedPattern::Variable& variable : repeated.variables) used.erase(variable.name);
  for (const std::string& name : used) {
    if (const Symbol* const symbol = Find(name)) repeated.needs.push_back(symbol->slot);
  }
  return absl::OkStatus();
}

}  // namespace graphdb::cypher
