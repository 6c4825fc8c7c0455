#include "core/cluster/node/node.h"
#include "sim/world/world.h"
