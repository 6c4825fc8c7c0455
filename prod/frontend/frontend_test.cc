// Goal: only the right password yields a principal, guessing is slow, and the audit log is safe.
// Method: a Frontend on a fake node, a fake clock, and workers that run when the test says so.
#include "prod/frontend/frontend.h"

#include <cstdlib>
#include <fstream>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/security/secrets.h"

namespace graphdb::prod {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

struct Ports : env::Clock, env::Workers, env::EventLog, ClientService::Origin {
  Instant Monotonic() override { return now; }
  int64_t WallUnixMilliseconds() override { return 0; }
  void Run(Lane /*lane*/, const char* /*kind*/, Job work, Job done) override {
    jobs.emplace_back(std::move(work), std::move(done));
    ++checks;
  }
  void RunFor(Owner /*owner*/, const char* kind, Job work, Job done) override {
    Run(Lane::kStatement, kind, std::move(work), std::move(done));
  }
  void SetPriorities(Priorities /*priorities*/) override {}
  bool SliceIsOver() override { return false; }
  bool Pause(absl::FunctionRef<bool()> wanted) override { return wanted(); }
  size_t threads() const override { return 1; }
  int64_t AddReservedBytes(int64_t bytes) override { return bytes; }
  void Log(env::LogLevel /*level*/, absl::string_view /*component*/,
           absl::string_view text) override {
    logged += std::string(text);
  }
  std::string Peer() const override { return host + ":1234"; }
  std::string CertificateName() const override { return ""; }

  Instant now;
  std::vector<std::pair<Job, Job>> jobs;
  int checks = 0;
  std::string logged;
  std::string host = "ipv4:10.0.0.1";
};

class FrontendTest : public ::testing::Test {
 protected:
  void Send(const std::string& user, const std::string& password, v1::ClientRequest request = {}) {
    request.mutable_credentials()->set_user(user);
    request.mutable_credentials()->set_password(password);
    frontend_.Handle(
        std::move(request), ports_,
        [this](const v1::ClientResponse& response) {
          if (response.has_error()) outcomes_.push_back(response.error().message());
        },
        nullptr);
  }

  void RunJob() {
    ASSERT_EQ(ports_.jobs.size(), 1u) << "one password is checked at a time";
    auto [work, done] = std::move(std::exchange(ports_.jobs, {}).front());
    work();
    done();
  }

  void FillQueueOfHost() {
    for (size_t i = 0; i < Authenticator::kChecksPerHostMax; ++i)
      Send(absl::StrCat("user", i), "x");
  }

  void RunJobs() {
    while (!ports_.jobs.empty()) RunJob();
  }

  std::string Login(const std::string& user, const std::string& password) {
    Send(user, password);
    RunJobs();
    return outcomes_.back();
  }

  std::string Audit() const { return (std::stringstream() << std::ifstream(path_).rdbuf()).str(); }

  Ports ports_;
  std::map<std::string, std::string> hashes_ = {{"ada", security::HashPassword("right")},
                                                {"bot", ""}};
  std::vector<std::string> outcomes_;
  std::string path_ = absl::StrCat(::testing::TempDir(), "/",
                                   ::testing::UnitTest::GetInstance()->current_test_info()->name());
  AuditLog audit_{path_, "node1", &ports_, &ports_};
  Frontend frontend_{{.logins = {.clock = &ports_,
                                 .workers = &ports_,
                                 .hash_of =
                                     [this](const std::string& user) {
                                       return hashes_.contains(user) ? std::optional(hashes_[user])
                                                                     : std::nullopt;
                                     },
                                 .recovery_password = ""},
                      .audit = &audit_,
                      .has_users = [] { return true; },
                      .node =
                          [this](const v1::ClientRequest& request, Frontend::Reply reply,
                                 const Frontend::Backlog&, const cluster::Principal& principal) {
                            EXPECT_FALSE(request.has_credentials());
                            EXPECT_FALSE(principal.trusted);
                            outcomes_.push_back("as " + principal.user);
                            v1::ClientResponse response;
                            response.set_last(true);
                            reply(response);
                          }}};
};

TEST_F(FrontendTest, APasswordIsCheckedOnceUntilItChanges) {
  Send("ada", "right");
  Send("ada", "right");
  EXPECT_EQ(Login("ada", "right"), "as ada");
  EXPECT_EQ(Login("ada", "right"), "as ada");
  EXPECT_EQ(ports_.checks, 1);
  hashes_["ada"] = security::HashPassword("new");
  EXPECT_THAT(Login("ada", "right"), HasSubstr("wrong"));
}

TEST_F(FrontendTest, AUserWhoIsRemovedDuringTheCheckIsRefused) {
  Send("ada", "right");
  hashes_.erase("ada");
  RunJobs();
  EXPECT_THAT(outcomes_, ElementsAre(HasSubstr("wrong")));
}

TEST_F(FrontendTest, UsersWithoutAPasswordLookLikeUnknownOnes) {
  for (const char* user : {"bot", "nobody", kRecoveryUser})
    EXPECT_EQ(Login(user, ""), "wrong user name or password");
  EXPECT_EQ(ports_.checks, 3);
  EXPECT_THAT(Audit(), Not(HasSubstr("nobody")));
}

TEST_F(FrontendTest, GuessingPausesEvenTheRightPasswordOnThatHost) {
  ASSERT_EQ(Login("ada", "right"), "as ada");
  for (int i = 0; i < 20; ++i) Send("ada", absl::StrCat(i));
  RunJobs();
  EXPECT_EQ(ports_.checks, 1 + LoginThrottle::kFreeGuesses);
  EXPECT_THAT(Login("ada", "right"), HasSubstr("try again in 1 s"));
  ports_.now = ports_.now + Duration::Seconds(1);
  EXPECT_EQ(Login("ada", "right"), "as ada");
  EXPECT_THAT(Login("ada", "another"), HasSubstr("wrong"));
  EXPECT_THAT(Login("ada", "right"), HasSubstr("try again in 2 s"));
  ports_.host = "ipv4:10.0.0.2";
  EXPECT_EQ(Login("ada", "right"), "as ada");
}

TEST_F(FrontendTest, OtherLoopsKnowOnlyAVerifiedPasswordOutsideAPause) {
  const auto knows = [this](const std::string& password) {
    v1::Credentials credentials;
    credentials.set_user("ada");
    credentials.set_password(password);
    return frontend_.authenticator().Knows(credentials, hashes_["ada"], ports_);
  };
  EXPECT_FALSE(knows("right"));
  ASSERT_EQ(Login("ada", "right"), "as ada");
  EXPECT_TRUE(knows("right"));
  EXPECT_FALSE(knows("wrong"));
  for (uint32_t i = 0; i < LoginThrottle::kFreeGuesses; ++i) Login("ada", absl::StrCat(i));
  EXPECT_FALSE(knows("right"));
  ports_.now = ports_.now + Duration::Seconds(1);
  EXPECT_TRUE(knows("right"));
  hashes_["ada"] = security::HashPassword("new");
  EXPECT_FALSE(knows("right"));
}

TEST_F(FrontendTest, TheRightPasswordBeginsNoPause) {
  for (uint32_t i = 0; i < LoginThrottle::kFreeGuesses; ++i) Login("ada", absl::StrCat(i));
  ports_.now = ports_.now + Duration::Seconds(1);
  EXPECT_EQ(Login("ada", "right"), "as ada");
  EXPECT_EQ(Login("ada", "right"), "as ada");
}

TEST_F(FrontendTest, AnOldPasswordThatIsSentAgainLocksNobodyOut) {
  for (int i = 0; i < 200; ++i) EXPECT_THAT(Login("ada", "old"), HasSubstr("wrong"));
  EXPECT_EQ(ports_.checks, 1);
  EXPECT_EQ(Login("ada", "right"), "as ada");
  EXPECT_EQ(frontend_.failed_logins(), 200);
  ports_.now = ports_.now + Duration::Seconds(60);
  Login("ada", "old");
  EXPECT_THAT(Audit(), HasSubstr("\"refusals_omitted\":140"));
}

TEST_F(FrontendTest, OneHostCannotOccupyAllChecks) {
  FillQueueOfHost();
  Send("one more", "x");
  EXPECT_THAT(outcomes_, ElementsAre(HasSubstr("security.login_queue_max")));
  ports_.host = "ipv4:10.0.0.2";
  Send("ada", "right");
  RunJob();
  RunJob();
  EXPECT_EQ(outcomes_.back(), "as ada");
}

TEST_F(FrontendTest, TheQueueOfAllHostsIsBounded) {
  for (size_t i = 0; i <= Authenticator::kChecksMax; ++i) {
    ports_.host = absl::StrCat("host", i);
    Send("ada", "right");
  }
  EXPECT_THAT(outcomes_, ElementsAre(HasSubstr("security.login_queue_max")));
  RunJobs();
  EXPECT_THAT(outcomes_, Contains("as ada").Times(Authenticator::kChecksMax));
}

TEST_F(FrontendTest, AFullQueueDoesNotCountTheRightPassword) {
  FillQueueOfHost();
  for (int i = 0; i < 20; ++i) Send("ada", "right");
  EXPECT_THAT(outcomes_, Contains(HasSubstr("security.login_queue_max")).Times(20));
  EXPECT_EQ(frontend_.failed_logins(), 0);
  EXPECT_EQ(Audit(), "");
}

TEST_F(FrontendTest, AFullQueueDoesNotSpeedUpGuessing) {
  ASSERT_EQ(Login("ada", "right"), "as ada");
  FillQueueOfHost();
  for (uint32_t i = 0; i < LoginThrottle::kFreeGuesses; ++i) Send("ada", absl::StrCat(i));
  Send("ada", "right");
  EXPECT_THAT(outcomes_.back(), HasSubstr("try again in 1 s"));
}

TEST_F(FrontendTest, APasswordThatBecomesRightDuringTheWaitIsNoFailure) {
  Send("ada", "new");
  hashes_["ada"] = security::HashPassword("new");
  RunJobs();
  EXPECT_THAT(outcomes_, ElementsAre(HasSubstr("try again")));
  EXPECT_EQ(frontend_.failed_logins(), 0);
  EXPECT_EQ(Login("ada", "new"), "as ada");
}

TEST_F(FrontendTest, ARecordIsOneLineWithoutSecrets) {
  v1::ClientRequest request;
  v1::UserChange* const add = request.mutable_admin()->mutable_user()->mutable_add();
  add->set_name("a\n\x1b{}");
  add->set_password_hash("hidden");
  Send("ada", "right", request);
  RunJobs();
  EXPECT_EQ(Audit(),
            R"({"time":"1970-01-01T00:00:00.000Z","node":"node1","event":"admin","user":"ada",)"
            R"("client":"ipv4:10.0.0.1:1234","action":"user { add { name: \"a\\n\\033{}\" } }",)"
            R"("outcome":"done"})"
            "\n");
}

TEST_F(FrontendTest, ARecordThatCannotBeWrittenGoesToTheLog) {
  std::ofstream(path_) << "not a folder";
  AuditLog(path_ + "/audit.log", "node1", &ports_, &ports_)
      .Write({"admin", "ada", "", "recover", "done"});
  EXPECT_THAT(ports_.logged, HasSubstr("\"action\":\"recover\""));
}

}  // namespace
}  // namespace graphdb::prod
