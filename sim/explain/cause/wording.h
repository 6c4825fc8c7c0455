// Describes the contents of a journal in words: log entries, versions, configurations and the
// fields of state records.
//
// Pure functions; thread-safe.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "sim/explain/cause/past.h"

namespace graphdb::sim::cause {

// "the source" or "the cluster".
std::string DbText(Db db);
// "node2", as the story calls it.
std::string NodeText(const Journal& journal, Db db, NodeId node);
// "shard 1", and in a migration "shard 1 of the source".
std::string GroupText(const Journal& journal, Db db, ShardId group);
// "3.200000s (event 1234)".
std::string TimeText(const Journal& journal, uint64_t event);

// "node 5", "relationship 7 (its in edge at node 3)".
std::string KeyText(absl::string_view logical_key);
// "(:Person {age: 3}) from timestamp 12", "deleted at timestamp 14", "absent".
std::string VersionText(absl::string_view logical_key, const Version* version);
// "voters node1, node2; learners node3".
std::string ConfigText(const raft::Config& config);
// "stream batch through timestamp 812 with 3 versions".
std::string EntryText(ShardId group, const raft::Entry& entry);
// "node2 applied entry 57 of shard 1: stream batch through timestamp 812 with 3 versions".
std::string WriteText(const Past& past, const Write& write);

// The scalar fields of a message by their paths, such as "live.role.epoch".
using Fields = std::map<std::string, std::string>;
// The state record of a group. The state of a live migration is under "migration".
Fields StateFields(const Past& past, Db db, ShardId group, size_t position);
// Those of `fields` whose paths begin with one of `prefixes`.
Fields Select(const Fields& fields, const std::vector<std::string>& prefixes);
// Lists the values in `fields` of the paths in which `other` differs, or of all if none does.
std::string DifferenceText(const Fields& fields, const Fields& other);

}  // namespace graphdb::sim::cause
