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

// "node 5", "relationship 7 (its in edge at node 3)".
std::string KeyText(absl::string_view logical_key);
// "(:Person {age: 3}) at timestamp 12", "deleted at timestamp 14". Empty unless `key` is a version.
std::string VersionText(absl::string_view key, absl::string_view value);
// "voters node1, node2; learners node3".
std::string ConfigText(const raft::Config& config);
// "shard=1 applies entry 57: stream batch through timestamp 812 with 3 versions".
std::string WriteText(const Journal& journal, const Write& write);

}  // namespace graphdb::sim::cause
