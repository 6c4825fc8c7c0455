#include "core/cluster/schema/refusals.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/cypher/value/error.h"

namespace graphdb::cluster::schema {
namespace {

const char* NounOf(bool constraint) { return constraint ? "constraint" : "index"; }
const char* TitleOf(bool constraint) { return constraint ? "Constraint" : "Index"; }

// Such as "(:Person {name})" and "()-[:KNOWS {since}]-()".
std::string PatternOf(const graph::IndexDefinition& definition) {
  const std::string labels = absl::StrJoin(definition.labels(), "|");
  return absl::StrCat(
      definition.relationships ? "()-[" : "(", labels.empty() ? "" : absl::StrCat(":", labels, " "),
      "{", absl::StrJoin(definition.properties, ", "), definition.relationships ? "}]-()" : "})");
}

std::string RecordOf(const graph::IndexDefinition& definition) {
  return absl::StrCat(TitleOf(definition.is_constraint()), "( name='", definition.name,
                      "', schema=", PatternOf(definition), " )");
}

absl::Status CoveredError(const graph::IndexDefinition& rival, bool by_constraint) {
  const std::string why = absl::StrCat("; ", NounOf(rival.is_constraint()), " `", rival.name,
                                       "` already covers this label and these properties");
  if (!rival.is_constraint()) {
    return cypher::SchemaError(
        "IndexExists", absl::StrCat("There already exists an index ", PatternOf(rival), why));
  }
  if (by_constraint) {
    return cypher::SchemaError("ConstraintExists",
                               absl::StrCat("Constraint already exists: ", RecordOf(rival), why));
  }
  return cypher::SchemaError("IndexedByConstraint",
                             absl::StrCat("There is a uniqueness constraint on ", PatternOf(rival),
                                          ", so an index is already created", why));
}

absl::Status DropError(bool constraint, std::string message) {
  return cypher::SchemaError(absl::StrCat(TitleOf(constraint), "DropFailed"), std::move(message));
}

}  // namespace

absl::Status ExistsError(const graph::IndexDefinition& rival,
                         const graph::IndexDefinition& wanted) {
  if (rival.name != wanted.name) return CoveredError(rival, wanted.is_constraint());
  const bool constraint = rival.is_constraint();
  const std::string why =
      absl::StrCat("; ", NounOf(constraint), " `", rival.name, "` already exists");
  if (rival == wanted) {
    return cypher::SchemaError(absl::StrCat("Equivalent", TitleOf(constraint), "Exists"),
                               absl::StrCat("An equivalent ", NounOf(constraint),
                                            " already exists, '", RecordOf(rival), "'", why));
  }
  return cypher::SchemaError(absl::StrCat(TitleOf(constraint), "NameExists"),
                             absl::StrCat("There already exists ", constraint ? "a " : "an ",
                                          NounOf(constraint), " called '", rival.name, "'", why));
}

absl::Status LookupExistsError(const graph::IndexDefinition& lookup) {
  return cypher::SchemaError(
      "IndexExists",
      absl::StrCat("There already exists an index of this kind; index `", lookup.name,
                   "` already covers the ",
                   lookup.relationships ? "types of all relationships" : "labels of all nodes"));
}

absl::Status ReservedNameError() {
  return cypher::SchemaError("IndexNameExists", "the name `labels` belongs to the label index");
}

absl::Status CreationError(bool constraint, std::string message) {
  return cypher::SchemaError(absl::StrCat(TitleOf(constraint), "CreationFailed"),
                             std::move(message));
}

std::string BuildContinuesText(bool constraint, absl::string_view name) {
  return absl::StrCat("the creation of ", constraint ? "constraint `" : "index `", name,
                      "` continues in the background; SHOW INDEXES shows its progress, CALL "
                      "db.awaitIndexes(seconds) waits for its outcome, and DROP ",
                      constraint ? "CONSTRAINT" : "INDEX", " cancels it");
}

absl::Status NothingToDropError(bool constraint, absl::string_view name) {
  return DropError(constraint,
                   absl::StrCat(constraint ? "No such constraint; " : "There is no such index; ",
                                NounOf(constraint), " `", name, "` does not exist"));
}

absl::Status DropOfOtherKindError(bool constraint, absl::string_view name) {
  if (constraint) return DropError(true, absl::StrCat("`", name, "` is an index; use DROP INDEX"));
  return DropError(false, absl::StrCat("Index belongs to constraint: `", name,
                                       "` is a constraint; use DROP CONSTRAINT"));
}

}  // namespace graphdb::cluster::schema
