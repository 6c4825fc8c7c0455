#include "core/txn/client/page_ahead.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/shard/planted.h"
#include "gtest/gtest.h"

namespace graphdb::txn {
namespace {

// It answers a search with the timestamp and the cursor of the request.
class EchoingShard final : public ShardClient {
 public:
  Task<absl::StatusOr<v1::ShardResponse>> Send(ShardId, v1::ShardRequest request) override {
    ++requests;
    if (is_down) co_return absl::UnavailableError("down");
    v1::ShardResponse response;
    response.mutable_read()->mutable_search()->set_output(
        absl::StrCat(request.read().read_ts(), request.read().search().from()));
    co_return response;
  }
  Task<absl::StatusOr<IdBlock>> AllocateIds(uint32_t) override { co_return IdBlock(); }
  Task<absl::StatusOr<Timestamp>> GetTimestamp() override { co_return Timestamp(1); }
  Task<void> Sleep(Duration) override { co_return; }
  Instant Now() const override { return {}; }
  const shard::ShardMap& map() const override { return shards; }

  shard::ShardMap shards;
  int requests = 0;
  bool is_down = false;
};

v1::ReadRequest SearchAt(uint64_t ts) {
  v1::ReadRequest read;
  read.set_read_ts(ts);
  read.mutable_search()->set_limit(10);
  return read;
}

std::string Ask(PageAhead& ahead, ShardClient& shard, uint64_t ts, const std::string& from) {
  std::string output;
  const v1::ReadRequest read = SearchAt(ts);
  Spawn(ahead.Ask(shard, read, {{0, from}}), [&output](const absl::StatusOr<PartResults>& results) {
    output = results.ok() ? results->at(0).output() : "error";
  });
  return output;
}

TEST(PageAheadTest, APageIsUsedOnceAndOnlyForItsOwnRequest) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-X3.page-ahead-is-same-read", [] {
    EchoingShard shard;
    PageAhead ahead;
    ahead.Request(shard, SearchAt(5), {{0, "a"}});
    return Ask(ahead, shard, 6, "a") == "6a" && Ask(ahead, shard, 5, "b") == "5b" &&
           Ask(ahead, shard, 5, "a") == "5a" && shard.requests == 3 &&
           Ask(ahead, shard, 5, "a") == "5a" && shard.requests == 4;
  }));
}

TEST(PageAheadTest, AFailedRequestIsSentAgain) {
  EchoingShard shard;
  PageAhead ahead;
  shard.is_down = true;
  ahead.Request(shard, SearchAt(5), {{0, "a"}});
  shard.is_down = false;
  EXPECT_EQ(Ask(ahead, shard, 5, "a"), "5a");
}

}  // namespace
}  // namespace graphdb::txn
