#include "core/cluster/node/node.h"
#include "core/cluster/testing/leading_node.h"
