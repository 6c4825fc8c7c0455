// The messages between nodes, which the layers below core/cluster do not know.
#pragma once

#include "proto/live.pb.h"
#include "proto/peer.pb.h"
#include "tools/precompiled/graph.h"
