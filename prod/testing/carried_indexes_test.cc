// Goal: indexes and constraints reach another database through a restore, an import and a live
// migration. Method: the shipped programs on loopback, driven by the commands of the manual.
#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/client/client.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"

namespace graphdb::prod {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using Arguments = std::vector<std::string>;

constexpr Duration kPatience = Duration::Seconds(90);
constexpr char kUniqueEmail[] = "CREATE CONSTRAINT email FOR (p:Person) REQUIRE p.email IS UNIQUE";
constexpr char kAddAda[] = "CREATE (:Person {name: 'Ada', email: 'ada@example.org'})";

class CarriedIndexesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    Start(source_);
    Exec(source_, "CREATE INDEX by_name FOR (p:Person) ON (p.name)");
    Exec(source_, kUniqueEmail);
    Exec(source_, kAddAda);
  }

  static void Start(TestCluster& database) {
    database.StartAll();
    ASSERT_TRUE(database.WaitHealthy(kPatience).ok()) << database.log(0);
  }

  // Returns all output. The exit status must be `code`.
  std::string Run(const Arguments& line, int code) const {
    const Finished run = RunProgram(line, folder_, {}, kPatience);
    EXPECT_EQ(run.code, code) << absl::StrJoin(line, " ") << "\n" << run.out << run.err;
    return run.out + run.err;
  }
  std::string Cli(const TestCluster& database, Arguments line, int code = 0) const {
    line.insert(line.begin(), {RunfilePath("prod/cli/graphdb-cli"), "--address",
                               database.client_address(0), "--config", database.config_file(0)});
    return Run(line, code);
  }
  std::string Exec(const TestCluster& database, const std::string& text, int code = 0) const {
    return Cli(database, {"exec", text}, code);
  }
  std::string Diff(int code) const {
    return Cli(target_,
               {"diff", "--old", source_.client_address(0), "--new", target_.client_address(0)},
               code);
  }
  std::string Restore(const std::string& file, Arguments line = {}) const {
    line.insert(line.begin(), {server_, "restore", "--snapshot", file, "--data-dir",
                               target_.folder(0) + "/data"});
    return Run(line, 0);
  }
  void ExpectUniqueEmail(const TestCluster& database) const {
    EXPECT_THAT(Exec(database, kAddAda, 1), HasSubstr("ada@example.org"));
  }

  const std::string server_ = RunfilePath("prod/server/graphdb");
  const std::string folder_ = FreshFolder();
  const std::string full_ = folder_ + "/full.json";
  const std::string delta_ = folder_ + "/delta.json";
  TestCluster source_{{.program = server_, .folder = folder_ + "/source", .nodes = 0}};
  TestCluster target_{{.program = server_, .folder = folder_ + "/target", .nodes = 3, .shards = 3}};
};

TEST_F(CarriedIndexesTest, ARestoreEndsWithTheDefinitionsOfTheLastFile) {
  Cli(source_, {"snapshot", "create", full_});
  EXPECT_THAT(Cli(source_, {"snapshot", "verify", full_}),
              HasSubstr("  index `by_name` on (:Person {name})\n"
                        "  constraint `email` on (:Person {email})\n"));
  Exec(source_, "DROP INDEX by_name");
  Cli(source_, {"snapshot", "create", "--incremental", delta_});
  EXPECT_THAT(Restore(full_), HasSubstr("restored index `by_name`"));
  EXPECT_THAT(Restore(delta_, {"--incremental"}), Not(HasSubstr("by_name")));
  EXPECT_THAT(Restore(full_, {"--force-consistency"}), HasSubstr("already holds everything"));
  Start(target_);
  ExpectUniqueEmail(target_);
  EXPECT_THAT(Exec(target_, "SHOW INDEXES"), AllOf(HasSubstr("email"), Not(HasSubstr("by_name"))));
  Cli(target_, {"shard", "validate"});
  EXPECT_THAT(Diff(0), HasSubstr("both sides are equal"));
  Exec(target_, "DROP CONSTRAINT email");
  EXPECT_THAT(Diff(1), HasSubstr("constraint `email` on (:Person {email}) is only in old"));
}

TEST_F(CarriedIndexesTest, AnImportAppliesDropsAndKeepsOwnIndexes) {
  Cli(source_, {"snapshot", "create", full_});
  Start(target_);
  Exec(target_, "CREATE INDEX own FOR (p:Person) ON (p.age)");
  Exec(target_, "CREATE CONSTRAINT strict FOR (p:Person) REQUIRE p.name IS UNIQUE");
  EXPECT_THAT(Cli(target_, {"import", full_}, 1), HasSubstr("its own constraint `strict`"));
  Exec(target_, "DROP CONSTRAINT strict");
  EXPECT_THAT(Cli(target_, {"import", full_}), HasSubstr("imported constraint `email`"));
  ExpectUniqueEmail(target_);
  Exec(source_, "DROP CONSTRAINT email");
  Exec(source_, "DROP INDEX by_name");
  Exec(source_, kAddAda);
  Cli(source_, {"snapshot", "create", "--incremental", delta_});
  EXPECT_THAT(ReadWholeFile(delta_), HasSubstr(R"("ver":1,"min_reader":1,)"));
  Cli(target_, {"import", delta_});
  EXPECT_THAT(Diff(0), AllOf(HasSubstr("index `own` on (:Person {age}) is only in new"),
                             Not(HasSubstr("email")), Not(HasSubstr("by_name"))));
}

TEST_F(CarriedIndexesTest, AResumedExportRepeatsItsDefinitions) {
  client::Client client({.addresses = source_.client_addresses()}, source_.transport());
  const auto download = [&client](const std::string& resume_id) {
    v1::AdminRequest request;
    request.mutable_snapshot()->set_resumable(true);
    request.mutable_snapshot()->set_resume_id(resume_id);
    std::string file;
    const auto append = [&file](const v1::AdminResponse& chunk) {
      file += chunk.snapshot().data();
      return true;
    };
    EXPECT_EQ(client.AdminStream(request, append), absl::OkStatus());
    return file;
  };
  const std::string first = download("");
  Exec(source_, "DROP INDEX by_name");
  const std::string field = R"("snapshot_id":")";
  EXPECT_EQ(download(first.substr(first.find(field) + field.size(), 32)), first);
}

TEST_F(CarriedIndexesTest, ALiveMigrationCarriesThemInBothDirections) {
  Start(target_);
  const Arguments start = {"migrate", "start", "--source", source_.client_address(0)};
  Exec(target_, "CREATE INDEX own FOR (p:Person) ON (p.age)");
  EXPECT_THAT(Cli(target_, start, 1), HasSubstr("its own index `own`"));
  Exec(target_, "DROP INDEX own");
  Cli(target_, start);
  Cli(target_, {"migrate", "status", "--wait-synced"});
  Exec(source_, "DROP INDEX by_name");
  Cli(target_, {"migrate", "cutover"});
  ExpectUniqueEmail(target_);
  EXPECT_THAT(Exec(target_, "SHOW INDEXES"), Not(HasSubstr("by_name")));
  Exec(target_, "CREATE INDEX by_age FOR (p:Person) ON (p.age)");
  Exec(target_, "CREATE FULLTEXT INDEX words FOR (p:Person) ON EACH [p.name]");
  Cli(target_, {"migrate", "status", "--wait-synced"});
  Cli(target_, {"migrate", "rollback"});
  // The other side might have been a release without analyzer version 2.
  EXPECT_THAT(Exec(source_,
                   "SHOW FULLTEXT INDEXES YIELD name, options "
                   "RETURN name + ' has ' + options.indexConfig.`fulltext.analyzer_version` AS v"),
              HasSubstr("words has 1"));
  ExpectUniqueEmail(source_);
  EXPECT_THAT(Exec(source_, "SHOW INDEXES"), HasSubstr("by_age"));
}

}  // namespace
}  // namespace graphdb::prod
