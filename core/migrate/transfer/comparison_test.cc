// How a comparison chooses its timestamps. The simulator's migration runs test what it finds.
#include "core/migrate/transfer/comparison.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace graphdb::migrate {
namespace {

constexpr bool kFollower = true;
constexpr bool kPrimary = false;

// An empty database. Its node is behind, so its cluster status names no migration.
class FakeDatabase {
 public:
  // `roles` has the role at each hold; the last one remains.
  FakeDatabase(std::string migration_id, uint64_t now, std::vector<bool> roles)
      : migration_id_(std::move(migration_id)), now_(now), roles_(std::move(roles)) {}

  AdminCall Call() {
    return [this](const v1::AdminRequest& request) -> absl::StatusOr<v1::AdminResponse> {
      v1::AdminResponse response;
      if (request.has_scan()) {
        response.mutable_scan();
        scanned_at_.insert(request.scan().timestamp());
      } else if (request.hold().has_take()) {
        *response.mutable_holds()->add_holds() = Take(request.hold().take());
      } else if (request.hold().has_release()) {
        EXPECT_EQ(holds_.erase(request.hold().release()), 1u);
      }
      return response;
    };
  }

  const std::set<uint64_t>& scanned_at() const { return scanned_at_; }
  const std::set<std::string>& holds() const { return holds_; }

 private:
  v1::HoldInfo Take(uint64_t timestamp) {
    v1::HoldInfo hold;
    hold.set_id(absl::StrCat(taken_));
    hold.set_timestamp(timestamp != 0 ? timestamp : now_);
    hold.set_copied(taken_ < roles_.size() ? roles_[taken_] : roles_.back());
    hold.set_migration_id(migration_id_);
    holds_.insert(hold.id());
    ++taken_;
    return hold;
  }

  std::string migration_id_;
  uint64_t now_;
  std::vector<bool> roles_;
  size_t taken_ = 0;
  std::set<std::string> holds_;
  std::set<uint64_t> scanned_at_;
};

absl::Status Compare(FakeDatabase& source, FakeDatabase& target) {
  absl::Status status = CompareGraphs(source.Call(), target.Call(), {}).status();
  EXPECT_TRUE(source.holds().empty());
  EXPECT_TRUE(target.holds().empty());
  return status;
}

std::set<uint64_t> Only(uint64_t timestamp) { return {timestamp}; }

TEST(Comparison, ReadsBothSidesOfAMigrationAtTheTimestampOfTheFollower) {
  FakeDatabase source("m", 90, {kPrimary});
  FakeDatabase target("m", 70, {kFollower});
  ASSERT_TRUE(Compare(source, target).ok());
  EXPECT_EQ(source.scanned_at(), Only(70));
  EXPECT_EQ(target.scanned_at(), Only(70));
}

TEST(Comparison, ReadsUnrelatedDatabasesAtTheirOwnTimestamps) {
  for (const auto& [first, second] : {std::pair("", ""), std::pair("", "m"), std::pair("l", "m")}) {
    FakeDatabase source(first, 90, {kPrimary});
    FakeDatabase target(second, 70, {*second != '\0'});
    ASSERT_TRUE(Compare(source, target).ok());
    EXPECT_EQ(source.scanned_at(), Only(90));
    EXPECT_EQ(target.scanned_at(), Only(70));
  }
}

TEST(Comparison, TakesItsHoldsAgainIfACutoverFallsBetweenThem) {
  FakeDatabase source("m", 70, {kPrimary, kFollower});
  FakeDatabase target("m", 90, {kPrimary});
  ASSERT_TRUE(Compare(source, target).ok());
  EXPECT_EQ(source.scanned_at(), Only(70));
  EXPECT_EQ(target.scanned_at(), Only(70));
}

TEST(Comparison, ComparesNothingWhileBothSidesOfAMigrationReportOneRole) {
  for (const bool role : {kPrimary, kFollower}) {
    FakeDatabase source("m", 70, {role});
    FakeDatabase target("m", 90, {role});
    EXPECT_TRUE(absl::IsUnavailable(Compare(source, target)));
    EXPECT_TRUE(source.scanned_at().empty());
    EXPECT_TRUE(target.scanned_at().empty());
  }
}

}  // namespace
}  // namespace graphdb::migrate
