#include "core/cluster/testing/leading_node.h"
