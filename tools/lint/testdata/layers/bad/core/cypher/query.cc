#include "core/cypher/testing/run_query.h"
