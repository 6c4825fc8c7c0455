#include "core/cluster/live/route.h"

#include "gtest/gtest.h"

namespace graphdb::cluster::live {
namespace {

v1::MigrationRoute FollowerIn(const char* migration_id) {
  v1::MigrationRoute role;
  role.set_role(v1::MigrationRoute::FOLLOWER);
  role.set_migration_id(migration_id);
  return role;
}

v1::LiveState OwnMigration(v1::MigrationPhase phase) {
  v1::LiveState state;
  state.set_migration_id("own");
  state.set_phase(phase);
  state.set_cluster_is_primary(phase == v1::MIGRATION_FINALIZED);
  return state;
}

TEST(IsSource, ADatabaseWithoutARoleInItsOwnMigrationCanBeTheSourceOfAnother) {
  EXPECT_TRUE(IsSource(FollowerIn("other"), {}));
  EXPECT_TRUE(IsSource(FollowerIn("other"), OwnMigration(v1::MIGRATION_FINALIZED)));
  v1::LiveState released = OwnMigration(v1::MIGRATION_ABORTED);
  released.set_cluster_released(true);
  EXPECT_TRUE(IsSource(FollowerIn("other"), released));
  EXPECT_FALSE(IsSource(FollowerIn("own"), released));
  EXPECT_FALSE(IsSource({}, released));
}

TEST(IsSource, ARoleFromAnEarlierMigrationOfTheClusterDoesNotMakeItASource) {
  EXPECT_FALSE(IsSource(FollowerIn("earlier"), OwnMigration(v1::MIGRATION_BACKFILLING)));
  EXPECT_FALSE(IsSource(FollowerIn("earlier"), OwnMigration(v1::MIGRATION_ABORTED)));
}

}  // namespace
}  // namespace graphdb::cluster::live
