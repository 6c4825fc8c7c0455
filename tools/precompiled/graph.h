// The messages, the ports and the graph's types, which all higher layers use.
#pragma once

#include "core/env/env.h"
#include "core/graph/element.h"
#include "core/graph/schema.h"
#include "proto/client.pb.h"
#include "proto/live.pb.h"
#include "proto/peer.pb.h"
#include "proto/records.pb.h"
#include "proto/shard.pb.h"
#include "tools/precompiled/libraries.h"
