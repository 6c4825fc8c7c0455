#include <arpa/inet.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <mutex>
#include <thread>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "prod/env/system_clock.h"
#include "prod/rpc/direct_socket.h"
#include "prod/rpc/grpc_network.h"
#include "prod/rpc/peer_link.h"
#include "prod/security/certificates.h"
#include "prod/testing/loopback.h"

namespace graphdb::prod {
namespace {

using ::testing::ElementsAre;

class TestLog : public env::EventLog {
 public:
  void Log(env::LogLevel level, absl::string_view component, absl::string_view text) override {
    const std::lock_guard<std::mutex> lock(mutex_);
    absl::StrAppend(&text_, component, ": ", text, "\n");
  }
  std::string text() {
    const std::lock_guard<std::mutex> lock(mutex_);
    return text_;
  }

 private:
  std::mutex mutex_;
  std::string text_;
};

// A node's transport on a loop in a thread of its own, echoing into `received`.
class TestNode {
 public:
  TestNode(NodeId self, std::vector<GrpcNetworkOptions::Peer> peers, std::string source = "",
           bool outside_grpc = false, const security::KeyPair* authority = nullptr)
      : loop_(&clock_, outside_grpc ? QueueLoop::Waits::kOutsideGrpc : QueueLoop::Waits::kInGrpc) {
    GrpcNetworkOptions options;
    options.self = self;
    options.listen_address = peers[self.value()].address;
    if (authority != nullptr) {
      const security::KeyPair own =
          security::CreateCertificate({.name = peers[self.value()].name,
                                       .hosts = {HostOfPeer(options.listen_address)},
                                       .days = 1},
                                      *authority)
              .value();
      options.server_tls = ServerTls{own.cert_pem, own.key_pem, authority->cert_pem};
      options.channel_tls = ChannelTls{"", authority->cert_pem, own.cert_pem, own.key_pem};
    }
    options.peers = std::move(peers);
    options.source_host = std::move(source);
    options.loop = &loop_;
    options.log = &log_;
    absl::StatusOr<std::unique_ptr<GrpcNetwork>> made = GrpcNetwork::Start(std::move(options));
    status_ = made.status();
    if (!made.ok()) return;
    network_ = *std::move(made);
    network_->SetReceiver([this](NodeId from, std::string message) {
      const std::lock_guard<std::mutex> lock(mutex_);
      received_.push_back(absl::StrCat(from.value(), ":", message));
    });
    thread_ = std::thread([this] { loop_.Run(); });
  }
  ~TestNode() {
    if (network_ == nullptr) return;
    loop_.Stop();
    thread_.join();
    loop_.DropAll();
    network_->Stop();
  }

  void Send(NodeId to, std::string message) {
    loop_.Post("test.send", [this, to, message] { network_->Send(to, message); });
  }
  void SetClusterKey(const std::string& key) {
    loop_.Post("test.key", [this, key] { network_->SetClusterKeys(key, ""); });
  }
  // Queues `count` large messages and then an urgent one, in one event.
  void SendBulkAndUrgent(NodeId to, int count) {
    loop_.Post("test.send", [this, to, count] {
      for (int i = 0; i < count; ++i) network_->Send(to, std::string(1u << 20, 'x'));
      network_->SendUrgent(to, "urgent");
    });
  }
  std::vector<std::string> received() {
    const std::lock_guard<std::mutex> lock(mutex_);
    return received_;
  }
  // Sends again and again until `to` has a message of ours, as Raft would.
  bool SendUntilReceived(NodeId to, TestNode& other, const std::string& message) {
    for (int i = 0; i < 500; ++i) {
      Send(to, message);
      std::this_thread::sleep_for(std::chrono::milliseconds(20));
      if (!other.received().empty()) return true;
    }
    return false;
  }
  const absl::Status& status() const { return status_; }
  TestLog& log() { return log_; }
  GrpcNetwork& network() { return *network_; }

 private:
  SystemClock clock_;
  QueueLoop loop_;
  TestLog log_;
  absl::Status status_;
  std::unique_ptr<GrpcNetwork> network_;
  std::thread thread_;
  std::mutex mutex_;
  std::vector<std::string> received_;
};

template <typename Condition>
bool Eventually(Condition condition) {
  for (int i = 0; i < 1000; ++i) {
    if (condition()) return true;
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  return false;
}

// The parameter says whether the loops wait outside gRPC.
using GrpcNetworkModeTest = ::testing::TestWithParam<bool>;
INSTANTIATE_TEST_SUITE_P(OutsideGrpc, GrpcNetworkModeTest, ::testing::Bool());

TEST_P(GrpcNetworkModeTest, AnUrgentMessageOvertakesBulkData) {
  const ReservedPorts ports(2);
  const std::vector<GrpcNetworkOptions::Peer> peers = {{"a", ports.address(0)},
                                                       {"b", ports.address(1)}};
  TestNode b(NodeId(1), peers, "", GetParam());
  TestNode a(NodeId(0), peers, "", GetParam());
  ASSERT_TRUE(Eventually([&] { return a.network().counters().connected_peers == 1; }));
  // The second connection may still be coming up in the first rounds.
  constexpr size_t kBulk = 16;
  bool overtook = false;
  for (size_t round = 1; round <= 5 && !overtook; ++round) {
    a.SendBulkAndUrgent(NodeId(1), kBulk);
    ASSERT_TRUE(Eventually([&] { return b.received().size() == round * (kBulk + 1); }));
    overtook = b.received().back() != "0:urgent";
  }
  EXPECT_TRUE(overtook);
}

TEST_P(GrpcNetworkModeTest, MessagesArriveWholeAndInOrderAndReconnect) {
  const ReservedPorts ports(2);
  const std::vector<GrpcNetworkOptions::Peer> peers = {{"a", ports.address(0)},
                                                       {"b", ports.address(1)}};
  TestNode a(NodeId(0), peers, "", GetParam());
  ASSERT_TRUE(a.status().ok()) << a.status();
  const std::string large(env::kNetworkMessageBytesMax, 'x');
  {
    TestNode b(NodeId(1), peers, "", GetParam());
    ASSERT_TRUE(b.status().ok()) << b.status();
    ASSERT_TRUE(a.SendUntilReceived(NodeId(1), b, "first"));
    const size_t before = b.received().size();
    a.Send(NodeId(1), large);
    for (int i = 0; i < 1000; ++i) a.Send(NodeId(1), absl::StrCat("m", i));
    ASSERT_TRUE(
        Eventually([&] { return !b.received().empty() && b.received().back() == "0:m999"; }));
    const std::vector<std::string> received = b.received();
    size_t at = before;
    while (at < received.size() && received[at] == "0:first") ++at;
    EXPECT_EQ(received[at].size(), large.size() + 2);
    for (int i = 0; i < 1000; ++i) EXPECT_EQ(received[at + 1 + i], absl::StrCat("0:m", i));
    EXPECT_EQ(a.network().counters().connected_peers, 1u);
  }
  TestNode again(NodeId(1), peers, "", GetParam());
  ASSERT_TRUE(again.status().ok()) << again.status();
  EXPECT_TRUE(a.SendUntilReceived(NodeId(1), again, "after"));
  EXPECT_TRUE(absl::StrContains(a.log().text(), "lost the connection to b"));
}

// The parameter says whether the port has TLS.
class DirectLinkTest : public ::testing::TestWithParam<bool> {
 protected:
  std::unique_ptr<TestNode> Start(uint32_t node, bool outside_grpc = false) {
    return std::make_unique<TestNode>(NodeId(node), peers_, "", outside_grpc,
                                      GetParam() ? &authority_ : nullptr);
  }
  static bool BecomesDirect(TestNode& node) {
    return Eventually([&] { return node.network().counters().direct_peers == 1; });
  }

  const ReservedPorts ports_{2};
  const std::vector<GrpcNetworkOptions::Peer> peers_ = {{"a", ports_.address(0)},
                                                        {"b", ports_.address(1)}};
  const security::KeyPair authority_ =
      security::CreateCertificate(
          {.use = security::CertificateRequest::Use::kAuthority, .name = "ca", .days = 1}, {})
          .value();
};
INSTANTIATE_TEST_SUITE_P(Tls, DirectLinkTest, ::testing::Bool());

TEST_P(DirectLinkTest, MessagesKeepTheirOrderAcrossTheSwitchAndAfterARestart) {
  const auto a = Start(0);
  auto b = Start(1);
  ASSERT_TRUE(Eventually([&] { return a->network().counters().connected_peers == 1; }));
  std::vector<std::string> sent;
  const auto send = [&](const std::string& message) {
    a->Send(NodeId(1), message);
    sent.push_back("0:" + message);
  };
  send("without a key");
  ASSERT_TRUE(Eventually([&] { return b->received() == sent; }));
  EXPECT_EQ(a->network().counters().direct_peers, 0u);
  b->SetClusterKey("key");
  a->SetClusterKey("key");
  for (int i = 0; i < 50'000 && a->network().counters().direct_peers == 0; ++i) {
    send(absl::StrCat(i));
    std::this_thread::sleep_for(std::chrono::microseconds(50));
  }
  ASSERT_TRUE(BecomesDirect(*a));
  for (const size_t size : {size_t{0}, env::kNetworkMessageBytesMax, size_t{65'533}, size_t{1}}) {
    send(std::string(size, 'x'));
  }
  EXPECT_TRUE(Eventually([&] { return b->received().size() == sent.size(); }));
  EXPECT_TRUE(b->received() == sent);

  b.reset();
  ASSERT_TRUE(Eventually([&] { return a->network().counters().direct_peers == 0; }));
  b = Start(1);
  b->SetClusterKey("key");
  EXPECT_TRUE(a->SendUntilReceived(NodeId(1), *b, "after"));
  a->SetClusterKey("key");
  EXPECT_TRUE(BecomesDirect(*a));
}

TEST_P(DirectLinkTest, ALoopOutsideGrpcGoesDirectInBothDirections) {
  const auto a = Start(0);
  const auto b = Start(1, /*outside_grpc=*/true);
  a->SetClusterKey("key");
  b->SetClusterKey("key");
  ASSERT_TRUE(a->SendUntilReceived(NodeId(1), *b, "there"));
  ASSERT_TRUE(b->SendUntilReceived(NodeId(0), *a, "back"));
  EXPECT_TRUE(BecomesDirect(*a) && BecomesDirect(*b));
}

TEST_P(DirectLinkTest, AnUnknownTicketIsRefused) {
  const auto b = Start(1);
  b->SetClusterKey("key");
  SystemClock clock;
  QueueLoop loop(&clock);
  DirectSocket stranger(*loop.sockets(), DirectSocket::NewTicket(GetParam()));
  absl::Status outcome;
  stranger.Dial({"ipv4:" + ports_.address(1), ""}, [&](const absl::Status& status) {
    outcome = status;
    loop.Stop();
  });
  loop.Run();
  EXPECT_TRUE(absl::IsUnavailable(outcome)) << outcome;
}

// Only the receiving end of a stream that carries messages may be corked, and only while it lasts.
TEST(GrpcNetworkTest, TheReceiverHoldsBackItsWindowUpdates) {
  const auto corked_sockets = [] {
    int count = 0;
    for (int descriptor = 0; descriptor < 1024; ++descriptor) {
      int corked = 0;
      socklen_t bytes = sizeof corked;
      count += getsockopt(descriptor, IPPROTO_TCP, TCP_CORK, &corked, &bytes) == 0 && corked != 0;
    }
    return count;
  };
  const ReservedPorts ports(2);
  const std::vector<GrpcNetworkOptions::Peer> peers = {{"a", ports.address(0)},
                                                       {"b", ports.address(1)}};
  TestNode b(NodeId(1), peers);
  {
    TestNode a(NodeId(0), peers);
    ASSERT_TRUE(a.SendUntilReceived(NodeId(1), b, "first"));
    EXPECT_EQ(corked_sockets(), 1);
  }
  EXPECT_TRUE(Eventually([&] { return corked_sockets() == 0; }));
}

TEST(GrpcNetworkTest, SelfTakesTheSameRoad) {
  const ReservedPorts ports(1);
  TestNode a(NodeId(0), {{"a", ports.address(0)}});
  a.Send(NodeId(0), "me");
  ASSERT_TRUE(Eventually([&] { return !a.received().empty(); }));
  EXPECT_THAT(a.received(), ElementsAre("0:me"));
}

TEST(GrpcNetworkTest, AnAddressOfTheWrongNodeIsRefusedByName) {
  const ReservedPorts ports(3);
  TestNode a(NodeId(0), {{"a", ports.address(0)}, {"b", ports.address(1)}});
  TestNode c(NodeId(1), {{"a", ports.address(2)}, {"c", ports.address(1)}});
  ASSERT_TRUE(Eventually([&] {
    return absl::StrContains(a.log().text(), "this is c, but raft.peers of a");
  })) << a.log().text();
  EXPECT_TRUE(absl::StrContains(c.log().text(), "refused a peer"));
}

// As after an outage of the DNS, or where a peer comes back with another address.
TEST(PeerLinkTest, EveryAttemptLooksForThePeerAnew) {
  const ReservedPorts ports(3);
  TestNode b(NodeId(1), {{"a", ports.address(0)}, {"b", ports.address(1)}});
  SystemClock clock;
  QueueLoop loop(&clock);
  TestLog log;
  TransportCounters counters;
  int channels = 0;
  const auto make_channel = [&](const std::string&, const std::string&) {
    const int place = channels++ == 0 ? 2 : 1;
    return grpc::CreateChannel(ports.address(place), grpc::InsecureChannelCredentials());
  };
  const PeerTrust trust("a", "");
  const auto link = std::make_shared<PeerLink>(
      PeerLinkOptions{&trust, "b", make_channel, &loop, &log, &counters});
  link->Direct("b:9000", /*dormant=*/false);
  std::thread thread([&] { loop.Run(); });
  EXPECT_TRUE(Eventually([&] { return counters.connected.load() == 1; })) << log.text();
  loop.Stop();
  thread.join();
  loop.DropAll();
  link->Stop();
}

TEST(PeerLinkTest, ALearnedAddressIsUsedOnlyIfItsNodeHasTheKey) {
  const ReservedPorts ports(3);
  TestNode b(NodeId(1), {{"a", ports.address(0)}, {"b", ports.address(1)}});
  b.SetClusterKey("of another cluster");
  SystemClock clock;
  QueueLoop loop(&clock);
  TestLog log;
  TransportCounters counters;
  const std::string named = absl::StrCat("b.test:", ports.port(1));
  std::atomic<int> guesses = 0;
  // The first attempt by name gets no answer, and the later ones are refused.
  const int silent = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in bound{};
  bound.sin_family = AF_INET;
  bound.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  socklen_t bytes = sizeof bound;
  ASSERT_EQ(bind(silent, reinterpret_cast<sockaddr*>(&bound), bytes), 0);
  ASSERT_EQ(listen(silent, 4), 0);
  ASSERT_EQ(getsockname(silent, reinterpret_cast<sockaddr*>(&bound), &bytes), 0);
  const auto make_channel = [&](const std::string& address, const std::string& tls_host) {
    guesses += address != named;
    EXPECT_EQ(tls_host, address == named ? "" : "b.test");
    const std::string resolved =
        guesses == 0 ? absl::StrCat("127.0.0.1:", ntohs(bound.sin_port)) : ports.address(2);
    return grpc::CreateChannel(address == named ? resolved : address,
                               grpc::InsecureChannelCredentials());
  };
  PeerTrust trust("a", "");
  trust.SetClusterKeys("key", "");
  const auto link = std::make_shared<PeerLink>(
      PeerLinkOptions{&trust, "b", make_channel, &loop, &log, &counters});
  const auto source = std::make_shared<const std::string>(HostOfPeer(ports.address(1)));
  link->NoteSource(source);
  link->Direct(named, /*dormant=*/false);
  std::thread thread([&] { loop.Run(); });
  EXPECT_TRUE(Eventually([&] { return guesses >= 2; }));
  EXPECT_EQ(counters.connected.load(), 0u);
  b.SetClusterKey("key");
  EXPECT_TRUE(Eventually([&] { return counters.connected.load() == 1; })) << log.text();
  loop.Stop();
  thread.join();
  loop.DropAll();
  link->Stop();
  close(silent);
}

TEST(GrpcNetworkTest, APortInUseIsSaid) {
  const ReservedPorts ports(1);
  TestNode first(NodeId(0), {{"a", ports.address(0)}});
  TestNode second(NodeId(0), {{"a", ports.address(0)}});
  EXPECT_TRUE(first.status().ok());
  EXPECT_EQ(second.status().code(), absl::StatusCode::kUnavailable) << second.status();
}

TEST(GrpcNetworkTest, ConnectsFromTheSourceAddress) {
  const int listener = socket(AF_INET, SOCK_STREAM, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  ASSERT_EQ(bind(listener, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  ASSERT_EQ(listen(listener, 4), 0);
  socklen_t bytes = sizeof address;
  ASSERT_EQ(getsockname(listener, reinterpret_cast<sockaddr*>(&address), &bytes), 0);
  const ReservedPorts ports(1);
  TestNode a(NodeId(0),
             {{"a", ports.address(0)}, {"b", absl::StrCat("127.0.0.1:", ntohs(address.sin_port))}},
             "127.0.0.2");
  ASSERT_TRUE(a.status().ok()) << a.status();
  pollfd waiting{listener, POLLIN, 0};
  ASSERT_EQ(poll(&waiting, 1, 10'000), 1);
  sockaddr_in from{};
  bytes = sizeof from;
  const int accepted = accept(listener, reinterpret_cast<sockaddr*>(&from), &bytes);
  ASSERT_GE(accepted, 0);
  EXPECT_STREQ(inet_ntoa(from.sin_addr), "127.0.0.2");
  close(accepted);
  close(listener);
}

}  // namespace
}  // namespace graphdb::prod
