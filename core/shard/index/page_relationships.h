// The relationships that a program reads beside the nodes of a page (core/graph/node_program.h).
#pragma once

#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/graph/node_program.h"

namespace graphdb::shard {

// The function fails once it has read kProgramRelationshipsMax entries. `reader` outlives it.
graph::ReadRelationships RelationshipsAt(const env::KvReader& reader, Timestamp ts);

}  // namespace graphdb::shard
