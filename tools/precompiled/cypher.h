// What the stages of the query engine have in common.
#pragma once

#include "core/cypher/api/query.h"
#include "core/txn/client/graph_transaction.h"
#include "tools/precompiled/graph.h"
