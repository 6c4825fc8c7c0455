// Goal: a file is imported only where the result equals its source, and a refusal names the way on.
#include "core/cluster/admin/import_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace graphdb::cluster::admin {
namespace {

using ::testing::HasSubstr;

v1::CopyState CopyOf(const std::string& source, uint64_t through, uint64_t partial = 0) {
  v1::CopyState copy;
  copy.set_source(source);
  copy.set_through(through);
  copy.set_partial_through(partial);
  return copy;
}

v1::ImportBegin File(uint64_t from, uint64_t to, bool force = false) {
  v1::ImportBegin file;
  file.set_source_cluster("a");
  file.set_snapshot_id("file");
  file.set_delta(from != 0);
  file.set_from_timestamp(from);
  file.set_to_timestamp(to);
  if (force) file.set_repair_to_digest("digest");
  return file;
}

std::string Refusal(const absl::StatusOr<ImportPlan>& plan) {
  EXPECT_TRUE(absl::IsFailedPrecondition(plan.status()));
  return std::string(plan.status().message());
}

constexpr TargetFacts kUnwritten;
constexpr TargetFacts kEmpty{.written = true, .empty = true};
constexpr TargetFacts kWritten{.written = true};

TEST(ImportRulesTest, ADeltaMayOverlapButNotLeaveAGap) {
  const v1::CopyState copy = CopyOf("a", 10);
  EXPECT_EQ(*PlanImport(copy, kUnwritten, File(10, 20)), ImportPlan::kExtend);
  EXPECT_EQ(*PlanImport(copy, kUnwritten, File(5, 20)), ImportPlan::kExtend);
  EXPECT_EQ(*PlanImport(copy, kUnwritten, File(5, 9)), ImportPlan::kNothing);
  EXPECT_THAT(Refusal(PlanImport(copy, kUnwritten, File(11, 20))), HasSubstr("--base 10`"));
  EXPECT_THAT(Refusal(PlanImport({}, kEmpty, File(5, 20))), HasSubstr("full snapshot first"));
}

TEST(ImportRulesTest, AFullFileNeedsAnEmptyClusterOrAnEarlierCopy) {
  EXPECT_EQ(*PlanImport({}, kEmpty, File(0, 20)), ImportPlan::kReplace);
  EXPECT_EQ(*PlanImport(CopyOf("a", 10), kUnwritten, File(0, 20)), ImportPlan::kExtend);
  EXPECT_EQ(*PlanImport(CopyOf("a", 20), kUnwritten, File(0, 20)), ImportPlan::kNothing);
  EXPECT_THAT(Refusal(PlanImport(CopyOf("a", 30), kUnwritten, File(0, 20))), HasSubstr("newer"));
  EXPECT_THAT(Refusal(PlanImport(CopyOf("b", 10), kUnwritten, File(0, 20))),
              HasSubstr("copy of cluster b"));
  EXPECT_THAT(Refusal(PlanImport({}, kUnwritten, File(0, 20))), HasSubstr("source is unknown"));
}

TEST(ImportRulesTest, AFileOfAnotherHistoryCanOnlyReplaceTheCopy) {
  const auto recovered = [](v1::ImportBegin file) {
    file.set_source_history("h");
    return file;
  };
  const v1::CopyState first = CopyOf("a", 10);
  for (const v1::ImportBegin& file : {File(0, 20), File(10, 20)}) {
    EXPECT_THAT(Refusal(PlanImport(first, kUnwritten, recovered(file))), HasSubstr("history h"));
  }
  const v1::ImportBegin forced = recovered(File(0, 20, true));
  EXPECT_EQ(*PlanImport(first, kUnwritten, forced), ImportPlan::kReplace);
  const v1::CopyState second = Accept(first, ImportPlan::kReplace, kUnwritten, forced);
  EXPECT_THAT(Refusal(PlanImport(second, kUnwritten, File(0, 30))), HasSubstr("history h"));
}

TEST(ImportRulesTest, NothingOverwritesWritesOfTheClusterItself) {
  for (const v1::ImportBegin& file : {File(0, 20), File(10, 20), File(0, 20, true)}) {
    EXPECT_THAT(Refusal(PlanImport(CopyOf("a", 10), kWritten, file)), HasSubstr("of its own"));
  }
}

TEST(ImportRulesTest, AnUnfinishedImportIsContinuedOnlyByAFileThatCoversIt) {
  v1::CopyState copy = CopyOf("a", 10, 20);
  copy.set_snapshot_id("file");
  copy.set_to_timestamp(20);
  copy.set_records_done(7);
  EXPECT_THAT(Refusal(PlanImport(copy, kUnwritten, File(10, 15))), HasSubstr("--abort"));
  EXPECT_EQ(Accept(copy, ImportPlan::kExtend, kUnwritten, File(0, 20)).records_done(), 7u);
  EXPECT_EQ(Accept(copy, ImportPlan::kExtend, kUnwritten, File(0, 21)).records_done(), 0u);
  copy.set_source("b");
  EXPECT_THAT(Refusal(PlanImport(copy, kEmpty, File(0, 30))), HasSubstr("--abort"));
}

TEST(ImportRulesTest, ARepairHidesTheGraphWhileItIsReplaced) {
  const v1::CopyState copy = CopyOf("a", 20);
  EXPECT_EQ(*PlanImport(copy, kUnwritten, File(0, 20, true)), ImportPlan::kCompare);
  EXPECT_EQ(*PlanImport(copy, kUnwritten, File(0, 15, true)), ImportPlan::kReplace);
  const v1::CopyState repair = Accept(copy, ImportPlan::kReplace, kUnwritten, File(0, 15, true));
  EXPECT_TRUE(repair.clear() && repair.unreadable());
  EXPECT_EQ(repair.through(), 0u);
  EXPECT_FALSE(Accept({}, ImportPlan::kReplace, kEmpty, File(0, 15)).unreadable());
}

TEST(SortedImportRulesTest, OnlyTheSameFileContinuesASortedImport) {
  v1::ImportBegin file = File(0, 10);
  file.set_can_sort(true);
  v1::CopyState copy = Accept({}, ImportPlan::kReplace, kEmpty, file);
  copy.clear_clear();
  copy.set_versions_done(7);
  EXPECT_EQ(PlanImport(copy, kUnwritten, file).value(), ImportPlan::kExtend);
  EXPECT_EQ(Accept(copy, ImportPlan::kExtend, kUnwritten, file).versions_done(), 7u);
  EXPECT_EQ(PlanImport(copy, kUnwritten, File(0, 10)).value(), ImportPlan::kReplace);
  EXPECT_FALSE(Accept(copy, ImportPlan::kReplace, kUnwritten, File(0, 10)).sorted());
  file.set_to_timestamp(11);
  EXPECT_EQ(PlanImport(copy, kUnwritten, file).value(), ImportPlan::kReplace);
  EXPECT_EQ(Accept(copy, ImportPlan::kReplace, kUnwritten, file).versions_done(), 0u);
}

TEST(SortedImportRulesTest, RowsTakeNothingAway) {
  constexpr TargetFacts kNew{.empty = true};
  EXPECT_EQ(ObstacleToRows(10, {}, kNew), "");
  EXPECT_NE(ObstacleToRows(9, {}, kNew), "");
  EXPECT_NE(ObstacleToRows(10, CopyOf("a", 5), kNew), "");
  EXPECT_NE(ObstacleToRows(10, CopyOf("", 0, 5), kNew), "");
  for (const TargetFacts& target : {kUnwritten, kEmpty, TargetFacts{.empty = true, .held = true},
                                    TargetFacts{.empty = true, .read_only = true},
                                    TargetFacts{.empty = true, .migrates = true}}) {
    EXPECT_NE(ObstacleToRows(10, {}, target), "");
  }
}

TEST(SortedImportRulesTest, RowsMustHaveBeenCheckedAgainstEveryConstraint) {
  v1::Schema schema;
  v1::IndexDefinition* const definition = schema.add_indexes()->mutable_definition();
  definition->set_name("email");
  v1::IndexDefinitions checked;
  *checked.add_indexes() = *definition;
  EXPECT_TRUE(CheckRowConstraints(schema, {}).ok());
  definition->set_unique(true);
  EXPECT_THAT(CheckRowConstraints(schema, checked).message(), HasSubstr("`email`"));
  *checked.add_indexes() = *definition;
  EXPECT_TRUE(CheckRowConstraints(schema, checked).ok());
}

}  // namespace
}  // namespace graphdb::cluster::admin
