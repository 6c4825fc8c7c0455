// The nodes or relationships that an argument of APOC names: an element, its id as an integer or a
// string, or a list of these. They keep their order. Nulls and unknown ids are left out.
//
// One thread at a time.
#pragma once

#include "core/cypher/library/procedure_call.h"

namespace graphdb::cypher::library {

txn::AsyncOr<Datum> NodesOf(ProcedureCall& call, Datum argument);
txn::AsyncOr<Datum> RelationshipsOf(ProcedureCall& call, Datum argument);

}  // namespace graphdb::cypher::library
