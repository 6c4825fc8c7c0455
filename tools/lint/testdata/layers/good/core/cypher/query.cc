#include "core/cypher/planner/planner.h"
