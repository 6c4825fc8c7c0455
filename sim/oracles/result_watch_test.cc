// Goal: the oracle `read-result` recognizes every entry that loads unique keys.
// Method: batches with the state records that an entry of several commands stores.
#include "sim/oracles/result_watch.h"

#include <initializer_list>

#include "core/shard/records.h"
#include "gtest/gtest.h"

namespace graphdb::sim {
namespace {

TEST(ResultWatchTest, TheLastStateRecordDecidesWhetherKeysWereLoaded) {
  const v1::ShardStateRecord idle;
  v1::ShardStateRecord loading;
  loading.mutable_indexes()->add_key_loads();
  const auto advances = [&](std::initializer_list<v1::ShardStateRecord> states) {
    env::KvBatch batch;
    for (const v1::ShardStateRecord& state : states) {
      batch.Put(shard::StateKey(ShardId(0)), shard::EncodeRecord(state));
    }
    return AdvancesKeyLoad(ShardId(0), idle, batch);
  };
  EXPECT_FALSE(advances({}));
  EXPECT_FALSE(advances({idle, idle}));
  EXPECT_TRUE(advances({loading}));
  EXPECT_TRUE(advances({idle, loading}));
}

}  // namespace
}  // namespace graphdb::sim
