#include <grpcpp/grpcpp.h>

#include "core/cluster/node/node.h"
