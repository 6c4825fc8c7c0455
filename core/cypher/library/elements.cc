#include "core/cypher/library/elements.h"

#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {
namespace {

txn::AsyncOr<Datum> ElementsNamed(ProcedureCall& call, Datum argument, Datum::Kind kind) {
  DatumList items;
  DatumList ids;
  for (const Datum& item : ItemsOf(argument)) {
    if (item.is_null()) continue;
    if (item.kind() != kind && !item.is_integer() && !item.is_string()) {
      co_return InvalidArgument(call.name(), absl::StrCat("expected ", WithArticle(kind),
                                                          ", its id or a list of these, but got ",
                                                          WithArticle(item.kind())));
    }
    items.push_back(item);
    if (item.kind() != kind) ids.push_back(item);
  }
  if (ids.empty()) co_return Datum::List(std::move(items));
  const char* const text =
      kind == Datum::Kind::kNode
          ? "UNWIND $0 AS id MATCH (n) WHERE id(n) = id RETURN id, n"
          : "WITH $0 AS ids MATCH ()-[r]->() WHERE id(r) IN ids RETURN id(r), r";
  const Datum given = Datum::List(std::move(ids));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table numbers,
                              co_await call.Query("RETURN toIntegerList($0)", given));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table found,
                              co_await call.Query(text, numbers.rows[0][0]));
  std::map<int64_t, Datum> by_id;
  for (const DatumList& row : found.rows) by_id[row[0].integer()] = row[1];
  DatumList elements;
  size_t next = 0;
  for (const Datum& item : items) {
    if (item.kind() == kind) {
      elements.push_back(item);
      continue;
    }
    const Datum& id = numbers.rows[0][0].list()[next++];
    if (id.is_integer() && by_id.contains(id.integer())) elements.push_back(by_id[id.integer()]);
  }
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
