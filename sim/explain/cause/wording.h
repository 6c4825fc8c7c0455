// Describes the contents of a journal in words. SubjectsIn() recognizes the names that these
// descriptions use.
//
// Pure functions; thread-safe.
#pragma once

#include <string>

#include "sim/explain/cause/journal.h"

namespace graphdb::sim::cause {

// The node and the group as a recording numbers them.
ActorId ActorOf(const Journal& journal, Db db, NodeId node);
std::string GroupText(const Journal& journal, Db db, ShardId group);

// "voters node1, node2; learners node3".
std::string ConfigText(const raft::Config& config);
// "commit of transaction 7 at timestamp 9".
std::string EntryText(ShardId group, const raft::Entry& entry);
// "shard=1 applies entry 57: stream batch through timestamp 812 with 3 versions".
std::string WriteText(const Journal& journal, const Write& write);

}  // namespace graphdb::sim::cause
