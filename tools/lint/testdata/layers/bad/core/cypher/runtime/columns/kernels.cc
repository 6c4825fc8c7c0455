#include "core/cypher/operators/nodes.h"
