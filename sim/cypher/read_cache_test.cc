// The read cache does not make a statement miss a deadline that it meets without the cache.
#include <gtest/gtest.h>

#include <string>

#include "sim/cypher/test_cluster.h"
#include "sim/env/mutants_on.h"

namespace graphdb::sim {
namespace {

constexpr char kScan[] = "PROFILE MATCH (a:A) RETURN count(a.i)";

// Pages are so small that a load takes far longer than the scan.
class SlowLoads {
 public:
  explicit SlowLoads(uint64_t cache_bytes)
      : cluster_({}, [cache_bytes](cluster::NodeOptions* options) {
          options->read_cache_bytes = cache_bytes;
          options->tuning.read_entries_max = 4;
        }) {
    Run("UNWIND range(1, 300) AS i CREATE (:A {i: i})");
    Run("UNWIND range(1, 2500) AS i CREATE (:B)-[:R]->(:B)");
    cluster_.RunFor(Duration::Seconds(20));
    Run("MATCH (a:None) RETURN a");  // fetches the counts
    cluster_.RunFor(Duration::Seconds(1));
  }

  v1::QueryRows Run(const std::string& text, uint32_t timeout_ms = 60'000) {
    v1::ClientRequest request;
    request.mutable_query()->set_text(text);
    request.set_timeout_ms(timeout_ms);
    const v1::ClientResponse response = cluster_.Call(NodeId(1), request).response;
    EXPECT_EQ(response.error().message(), "") << text;
    return response.rows();
  }
  uint32_t MillisecondsOfScan() {
    const Duration begun = cluster_.world().now();
    Run(kScan);
    return static_cast<uint32_t>((cluster_.world().now() - begun).milliseconds());
  }
  TestCluster& cluster() { return cluster_; }

 private:
  TestCluster cluster_;
};

bool IsCached(const v1::QueryRows& rows) {
  return rows.DebugString().find("CachedScan") != std::string::npos;
}

TEST(ReadCacheTest, AStatementStopsWaitingForALoadInTime) {
  const uint32_t timeout_ms = 4 * SlowLoads(0).MillisecondsOfScan() + 40;
  ASSERT_GT(SlowLoads(1u << 30).MillisecondsOfScan(), timeout_ms) << "with time, it waits";

  SlowLoads loads(1u << 30);
  const v1::QueryRows first = loads.Run(kScan, timeout_ms);
  ASSERT_EQ(first.rows_size(), 1);
  EXPECT_EQ(first.rows(0).values(0).int_value(), 300);
  EXPECT_FALSE(IsCached(first));
  EXPECT_NE(first.DebugString().find("without the read cache: it is being loaded"),
            std::string::npos);
  loads.cluster().RunFor(Duration::Seconds(5));
  EXPECT_TRUE(IsCached(loads.Run(kScan, timeout_ms))) << "the load has continued";
}

}  // namespace
}  // namespace graphdb::sim
