#include "core/cypher/library/elements.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {
namespace {

txn::AsyncOr<Datum> ElementsNamed(ProcedureCall& call, Datum argument, Datum::Kind kind) {
  DatumList elements;
  DatumList ids;
  for (const Datum& item : ItemsOf(argument)) {
    if (item.is_null()) continue;
    if (item.kind() != kind && !item.is_integer() && !item.is_string()) {
      co_return InvalidArgument(call.name(), absl::StrCat("expected ", WithArticle(kind),
                                                          ", its id or a list of these, but got ",
                                                          WithArticle(item.kind())));
    }
    (item.kind() == kind ? elements : ids).push_back(item);
  }
  if (ids.empty()) co_return Datum::List(std::move(elements));
  const char* const text =
      kind == Datum::Kind::kNode
          ? "UNWIND toIntegerList($0) AS id MATCH (n) WHERE id(n) = id RETURN n"
          : "WITH toIntegerList($0) AS ids MATCH ()-[r]->() WHERE id(r) IN ids RETURN r";
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table found,
                              co_await call.Query(text, Datum::List(std::move(ids))));
  for (const DatumList& row : found.rows) elements.push_back(row[0]);
  co_return Datum::List(std::move(elements));
}

}  // namespace

txn::AsyncOr<Datum> NodesOf(ProcedureCall& call, Datum argument) {
  return ElementsNamed(call, std::move(argument), Datum::Kind::kNode);
}

txn::AsyncOr<Datum> RelationshipsOf(ProcedureCall& call, Datum argument) {
  return ElementsNamed(call, std::move(argument), Datum::Kind::kRelationship);
}

}  // namespace graphdb::cypher::library
