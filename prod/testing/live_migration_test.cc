// Goal: a live migration loses and repeats no write, and shows clients no error, when its processes
// are killed.
// Method: a source, three nodes and two write proxies on loopback, with clients that count their
// writes. Every kind of process gets SIGKILL during the backfill, the read shift and the switches.
// The source is suspended to keep a switch open until the kill has happened.
#include <csignal>
#include <iostream>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "prod/testing/counting_clients.h"
#include "prod/testing/fresh_folder.h"
#include "prod/testing/test_cluster.h"

namespace graphdb::prod {
namespace {

constexpr Duration kPatience = Duration::Seconds(90);
constexpr int kAttemptsMax = 10;

enum class Victim { kSource, kMetaLeader, kOtherNode, kProxy, kCommand };

class LiveMigrationTest : public ::testing::Test {
 protected:
  void SetUp() override {
    source_.StartAll();
    cluster_.StartAll();
    ASSERT_TRUE(source_.WaitHealthy(kPatience).ok()) << source_.log(0);
    ASSERT_TRUE(cluster_.WaitHealthy(kPatience).ok()) << cluster_.log(0);
    StartProxy(0);
    StartProxy(1);
  }

  void TearDown() override {
    if (!HasFailure()) return;
    std::cout << Cli({"migrate", "status"}).out << Cli({"migrate", "audit"}).out << source_.log(0);
    for (int node = 0; node < cluster_.size(); ++node) std::cout << cluster_.log(node);
    std::cout << ReadWholeFile(folder_ + "/proxies.log");
  }

  std::string ClusterAddresses() const { return absl::StrJoin(cluster_.client_addresses(), ","); }

  void StartProxy(int number) {
    proxies_[number].emplace(ProcessOptions{
        {RunfilePath("prod/proxy/graphdb-write-proxy"), "--listen", proxy_ports_.address(number),
         "--primary", source_.client_address(0), "--shadow", ClusterAddresses()},
        "",
        folder_ + "/proxies.log"});
  }

  std::vector<std::string> Line(std::vector<std::string> args) const {
    args.insert(args.begin(), {RunfilePath("prod/cli/graphdb-cli"), "--address", ClusterAddresses(),
                               "--config", cluster_.config_file(0), "--timeout=60"});
    return args;
  }

  Finished Cli(std::vector<std::string> args) const {
    return RunProgram(Line(std::move(args)), folder_, {}, kPatience);
  }

  void Succeeds(const std::vector<std::string>& args) const {
    const Finished run = Cli(args);
    ASSERT_EQ(run.code, 0) << absl::StrJoin(args, " ") << "\n" << run.out << run.err;
  }

  void AwaitSynced() const { Succeeds({"migrate", "status", "--wait-synced"}); }

  void AwaitClients(int64_t rounds) {
    const absl::Status anomaly = clients_->AwaitRounds(rounds);
    ASSERT_TRUE(anomaly.ok()) << anomaly;
  }

  v1::MigrationStatus Status() {
    client::Client client({.addresses = cluster_.client_addresses()}, cluster_.transport());
    v1::AdminRequest request;
    request.mutable_migrate()->set_status(true);
    const absl::StatusOr<v1::AdminResponse> response = client.Admin(request);
    EXPECT_TRUE(response.ok()) << response.status();
    return response.value_or(v1::AdminResponse()).migrate().status();
  }

  int MetaLeader() {
    const v1::ClusterStatus status = cluster_.Status().value_or(v1::ClusterStatus());
    for (int node = 0; node < status.nodes_size(); ++node) {
      if (status.nodes(node).meta_leader()) return node;
    }
    return 0;
  }

  // The other nodes must take over before a killed one returns.
  void KillNode(int node) {
    cluster_.Kill(node);
    source_.process(0)->Signal(SIGCONT);
    Status();
    cluster_.Start(node);
  }

  void KillAndRestart(Victim victim) {
    switch (victim) {
      case Victim::kSource:
        source_.Kill(0);
        source_.Start(0);
        return;
      case Victim::kMetaLeader:
        return KillNode(MetaLeader());
      case Victim::kOtherNode:
        return KillNode((MetaLeader() + 1) % cluster_.size());
      case Victim::kProxy:
        // Destroying a process kills it.
        return StartProxy(proxy_kills_++ % 2);
      case Victim::kCommand:
        command_->Signal(SIGKILL);
        ASSERT_EQ(command_->Wait(kPatience), 128 + SIGKILL);
        return;
    }
  }

  void KillEachServer() {
    for (const Victim victim : {Victim::kSource, Victim::kMetaLeader, Victim::kProxy}) {
      KillAndRestart(victim);
      ASSERT_NO_FATAL_FAILURE(AwaitClients(5));
    }
  }

  // Leaves the source suspended and the command running. Returns false if the command was refused,
  // because the lag rises while the source is suspended.
  bool OpenSwitch(const std::string& name) {
    source_.process(0)->Signal(SIGSTOP);
    command_.emplace(ProcessOptions{Line({"migrate", name}), "", folder_ + "/switches.log"});
    while (!command_->Wait(Duration::Milliseconds(10)).has_value()) {
      if (Status().phase() == v1::MIGRATION_SWITCHING) return true;
    }
    source_.process(0)->Signal(SIGCONT);
    return false;
  }

  void Switch(const std::string& name, const std::vector<Victim>& victims) {
    SCOPED_TRACE(absl::StrCat(name, " ", switches_ + 1));
    ASSERT_TRUE(cluster_.WaitHealthy(kPatience).ok());
    int attempts = 0;
    do {
      ASSERT_LT(attempts++, kAttemptsMax) << ReadWholeFile(folder_ + "/switches.log");
      ASSERT_NO_FATAL_FAILURE(AwaitSynced());
    } while (!OpenSwitch(name));
    for (const Victim victim : victims) KillAndRestart(victim);
    source_.process(0)->Signal(SIGCONT);
    // Clients continue without an operator, whether the switch is completed or cancelled.
    ASSERT_NO_FATAL_FAILURE(AwaitClients(5));
    ASSERT_TRUE(command_->Wait(kPatience).has_value());
    do {
      ASSERT_LT(attempts++, kAttemptsMax);
      ASSERT_NO_FATAL_FAILURE(AwaitSynced());
    } while (Cli({"migrate", name}).code != 0);
    ASSERT_EQ(Status().cluster_is_primary(), name == "cutover");
    ASSERT_EQ(Status().switches(), ++switches_);
    ASSERT_NO_FATAL_FAILURE(AwaitClients(10));
  }

  void Backfill() {
    const Finished load =
        RunProgram({RunfilePath("prod/cli/graphdb-cli"), "--config", source_.config_file(0), "exec",
                    "UNWIND range(1, 500) AS i CREATE (:Old {i: i})-[:NEXT]->(:Old)"},
                   folder_);
    ASSERT_EQ(load.code, 0) << load.err;
    clients_.emplace(std::vector<std::string>{proxy_ports_.address(0), proxy_ports_.address(1)});
    ASSERT_NO_FATAL_FAILURE(AwaitClients(5));
    ASSERT_NO_FATAL_FAILURE(Succeeds({"migrate", "throttle", "20"}));
    ASSERT_NO_FATAL_FAILURE(Succeeds({"migrate", "start", "--source", source_.client_address(0)}));
    ASSERT_NO_FATAL_FAILURE(AwaitClients(10));
    ASSERT_NO_FATAL_FAILURE(KillEachServer());
    ASSERT_EQ(Status().phase(), v1::MIGRATION_BACKFILLING);
    ASSERT_NO_FATAL_FAILURE(Succeeds({"migrate", "throttle", "0"}));
    ASSERT_NO_FATAL_FAILURE(AwaitSynced());
  }

  void ShiftReads() {
    ASSERT_NO_FATAL_FAILURE(Succeeds({"migrate", "shift-reads", "100", "--compare-one-in=1"}));
    for (int i = 0; i < 100 && Status().reads_compared() == 0; ++i) {
      ASSERT_NO_FATAL_FAILURE(AwaitClients(5));
    }
    ASSERT_NO_FATAL_FAILURE(KillEachServer());
    ASSERT_GT(Status().reads_compared(), 0u);
    ASSERT_EQ(Status().read_mismatches(), 0u);
  }

  const std::string folder_ = FreshFolder();
  const std::string server_ = RunfilePath("prod/server/graphdb");
  TestCluster source_{{.program = server_, .folder = folder_ + "/source", .nodes = 0}};
  TestCluster cluster_{{.program = server_, .folder = folder_ + "/cluster", .shards = 3}};
  const ReservedPorts proxy_ports_{2};
  std::optional<ChildProcess> proxies_[2];
  std::optional<ChildProcess> command_;  // the last cutover or rollback that was opened
  std::optional<CountingClients> clients_;
  int proxy_kills_ = 0;
  uint32_t switches_ = 0;
};

TEST_F(LiveMigrationTest, KilledProcessesLoseAndRepeatNoWrite) {
  using enum Victim;
  ASSERT_NO_FATAL_FAILURE(Backfill());
  ASSERT_NO_FATAL_FAILURE(ShiftReads());
  ASSERT_NO_FATAL_FAILURE(Switch("cutover", {kCommand, kProxy}));
  ASSERT_NO_FATAL_FAILURE(KillEachServer());
  ASSERT_NO_FATAL_FAILURE(Switch("rollback", {kMetaLeader}));
  ASSERT_NO_FATAL_FAILURE(Switch("cutover", {kCommand, kSource}));
  ASSERT_NO_FATAL_FAILURE(Switch("rollback", {kProxy, kSource, kOtherNode}));
  ASSERT_NO_FATAL_FAILURE(Switch("cutover", {kCommand, kMetaLeader}));
  ASSERT_NO_FATAL_FAILURE(AwaitSynced());
  ASSERT_NO_FATAL_FAILURE(Succeeds({"migrate", "verify"}));
  ASSERT_NO_FATAL_FAILURE(Succeeds({"migrate", "audit"}));
  ASSERT_NO_FATAL_FAILURE(Succeeds({"migrate", "finalize"}));
  source_.Kill(0);
  ASSERT_NO_FATAL_FAILURE(AwaitClients(10));
  clients_->Stop();
  const absl::Status stored = clients_->CheckStored(cluster_.client_address(0));
  EXPECT_TRUE(stored.ok()) << stored;
  ASSERT_TRUE(cluster_.WaitHealthy(kPatience).ok());
  Succeeds({"shard", "validate"});
  std::cout << clients_->acknowledged() << " acknowledged writes\n";
}

}  // namespace
}  // namespace graphdb::prod
