// The messages, the ports and the graph's types, which all higher layers use.
#pragma once

#include "core/base/coding.h"
#include "core/base/lookup_map.h"
#include "core/env/env.h"
#include "core/env/task.h"
#include "core/graph/backup_contents.h"
#include "core/graph/codec.h"
#include "core/graph/element.h"
#include "core/graph/index_key.h"
#include "core/graph/schema.h"
#include "proto/client.pb.h"
#include "proto/records.pb.h"
#include "proto/shard.pb.h"
#include "tools/precompiled/libraries.h"
