// Goal: every admin request has a row, and a row's exceptions apply only to the forms that it
// names.
#include "core/cluster/admin/command_table.h"

#include <gtest/gtest.h>

namespace graphdb::cluster::admin {
namespace {

TEST(CommandTableTest, EveryRequestOfTheProtocolHasARow) {
  const auto* const kinds = v1::AdminRequest::descriptor()->FindOneofByName("request");
  ASSERT_NE(kinds, nullptr);
  for (int i = 0; i < kinds->field_count(); ++i) {
    const auto* const field = kinds->field(i);
    v1::AdminRequest request;
    if (field->message_type() != nullptr) {
      v1::AdminRequest::GetReflection()->MutableMessage(&request, field);
    } else {
      v1::AdminRequest::GetReflection()->SetString(&request, field, "");
    }
    EXPECT_NE(FindCommand(request), nullptr) << field->name();
  }
}

TEST(CommandTableTest, AnUnknownCommandNeedsTheMost) {
  const v1::AdminRequest unknown;
  EXPECT_EQ(RequirementOf(unknown), Requires::kFormedCluster);
  EXPECT_EQ(RequiredRole(unknown, "ann"), v1::ROLE_ADMIN);
  EXPECT_FALSE(AddsData(unknown));
}

TEST(CommandTableTest, AReaderMayChangeOnlyTheirOwnPassword) {
  v1::AdminRequest request;
  request.mutable_user()->mutable_set_password()->set_name("ann");
  EXPECT_EQ(RequiredRole(request, "ann"), v1::ROLE_READER);
  EXPECT_EQ(RequiredRole(request, "bob"), v1::ROLE_ADMIN);
}

TEST(CommandTableTest, AReaderMayListMembersAndSeeAMigration) {
  v1::AdminRequest request;
  request.mutable_membership();
  EXPECT_EQ(RequiredRole(request, "ann"), v1::ROLE_ADMIN);
  request.mutable_membership()->set_list(true);
  EXPECT_EQ(RequiredRole(request, "ann"), v1::ROLE_READER);
  request.mutable_migrate();
  EXPECT_EQ(RequiredRole(request, "ann"), v1::ROLE_ADMIN);
  request.mutable_migrate()->set_status(true);
  EXPECT_EQ(RequiredRole(request, "ann"), v1::ROLE_READER);
}

TEST(CommandTableTest, OnlyTheBatchesOfAnImportAddData) {
  v1::AdminRequest request;
  request.mutable_import();
  EXPECT_FALSE(AddsData(request));
  request.mutable_import()->mutable_batch();
  EXPECT_TRUE(AddsData(request));
}

}  // namespace
}  // namespace graphdb::cluster::admin
