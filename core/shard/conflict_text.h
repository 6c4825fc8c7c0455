// The words in which a shard tells a user what a transaction has conflicted over.
//
// The texts are not stored, so a read that fails only makes them less exact.
//
// Pure functions over a reader; thread-safe.
#pragma once

#include <string>

#include "core/base/ids.h"
#include "core/env/kv_engine.h"
#include "core/shard/node_filter.h"
#include "core/shard/validation.h"

namespace graphdb::shard {

// Of a logical key that has a version above `start_ts`.
std::string DescribeChange(const env::KvReader& reader, const std::string& key, Timestamp start_ts);
std::string DescribeChangedSearch(const NodeFilters& filters);

// A touched key on which the prepared transaction `rival` has an intent; empty if none is found.
std::string FindSharedKey(const env::KvReader& reader, const Touched& touched, Timestamp rival);
// `key` is a result of FindSharedKey.
std::string DescribeIntent(const env::KvReader& reader, const std::string& key);

}  // namespace graphdb::shard
