// Damage in the cache's files frees the vector codes of a leader (rule R5).
#include "core/txn/leader/vector_cache.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "core/env/memory_cache_files.h"

namespace graphdb::txn {
namespace {

TEST(VectorCacheTest, NoPartFromBeforeDamageIsLentAgain) {
  std::string saved;
  env::MemoryCacheFiles files(saved);
  VectorCache cache(/*bytes_max=*/1000, &files);
  cache.TakeBack("a", cache.Lend("a"), std::make_shared<shard::VectorPart>());
  const shard::VectorPartRef lent = cache.Lend("a");
  ASSERT_NE(lent, nullptr);
  files.NoteDamage("changed");
  EXPECT_EQ(cache.Lend("a"), nullptr);
  cache.TakeBack("a", lent, std::make_shared<shard::VectorPart>(*lent));
  EXPECT_EQ(cache.Lend("a"), nullptr);
}

}  // namespace
}  // namespace graphdb::txn
