#include "core/cypher/runtime/columns/columns.h"
#include "core/cypher/testing/run_query.h"
