#include "prod/rpc/direct_socket.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "core/env/network.h"
#include "gtest/gtest.h"
#include "prod/env/system_clock.h"
#include "prod/rpc/queue_loop.h"

namespace graphdb::prod {
namespace {

class DirectSocketTest : public ::testing::Test {
 protected:
  void SetUp() override {
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof(address);
    ASSERT_EQ(bind(listener_, generic, size), 0);
    ASSERT_EQ(listen(listener_, 1), 0);
    ASSERT_EQ(getsockname(listener_, generic, &size), 0);
    peer_ = absl::StrCat("ipv4:127.0.0.1:", ntohs(address.sin_port));
  }
  ~DirectSocketTest() override { close(listener_); }

  static DirectSocket::Done Store(std::optional<absl::Status>* outcome) {
    return [outcome](const absl::Status& status) { *outcome = status; };
  }
  void RunUntil(absl::FunctionRef<bool()> done) {
    while (!done()) loop_.sockets()->RunReady();
  }
  // Returns whether both sides have succeeded.
  bool Connect(const v1::PeerTicket& of_sender, const v1::PeerTicket& of_receiver) {
    std::optional<absl::Status> dialed;
    std::optional<absl::Status> accepted;
    sender_.emplace(*loop_.sockets(), of_sender).Dial({peer_, ""}, Store(&dialed));
    const int descriptor = accept(listener_, nullptr, nullptr);
    std::optional<std::string> id;
    RunUntil([&] { return (id = DirectSocket::Claim(descriptor)).has_value(); });
    EXPECT_EQ(id, of_sender.id());
    receiver_.emplace(*loop_.sockets(), of_receiver).Accept(descriptor, Store(&accepted));
    receiving_ = descriptor;
    RunUntil([&] { return accepted.has_value(); });
    if (!accepted.value_or(absl::OkStatus()).ok()) receiver_.reset();
    RunUntil([&] { return dialed.has_value(); });
    EXPECT_EQ(dialed == absl::OkStatus(), accepted == absl::OkStatus());
    return dialed == absl::OkStatus();
  }
  // Returns the bytes that arrive at the receiver's socket.
  std::string OnTheWire(const std::string& message) {
    v1::PeerBatch batch;
    batch.add_messages(message);
    sender_->Write(batch, [](const absl::Status&) {});
    std::string bytes(1000, '\0');
    ssize_t size = 0;
    RunUntil([&] { return (size = recv(receiving_, bytes.data(), 1000, MSG_DONTWAIT)) > 0; });
    return bytes.substr(0, static_cast<size_t>(size));
  }

  SystemClock clock_;
  QueueLoop loop_{&clock_};
  const int listener_ = socket(AF_INET, SOCK_STREAM, 0);
  std::string peer_;
  int receiving_ = -1;
  std::optional<DirectSocket> sender_;
  std::optional<DirectSocket> receiver_;
};

TEST_F(DirectSocketTest, AMessageFollowsItsLengthUnlessTheTicketHasAKey) {
  const v1::PeerTicket plain = DirectSocket::NewTicket(/*with_tls=*/false);
  ASSERT_TRUE(Connect(plain, plain));
  EXPECT_EQ(OnTheWire("secret"), std::string("\6\0\0\0secret", 10));
  const v1::PeerTicket with_key = DirectSocket::NewTicket(/*with_tls=*/true);
  ASSERT_TRUE(Connect(with_key, with_key));
  EXPECT_EQ(OnTheWire("secret").find("secret"), std::string::npos);
}

TEST_F(DirectSocketTest, TheIdOfATicketIsOfNoUseWithoutItsKey) {
  const v1::PeerTicket ticket = DirectSocket::NewTicket(/*with_tls=*/true);
  v1::PeerTicket guessed = DirectSocket::NewTicket(/*with_tls=*/true);
  guessed.set_id(ticket.id());
  EXPECT_FALSE(Connect(guessed, ticket));
}

TEST_F(DirectSocketTest, AMessageAboveTheLimitIsAnError) {
  const v1::PeerTicket ticket = DirectSocket::NewTicket(/*with_tls=*/false);
  ASSERT_TRUE(Connect(ticket, ticket));
  v1::PeerBatch batch;
  batch.add_messages(std::string(env::kNetworkMessageBytesMax + 1, 'x'));
  sender_->Write(batch, [](const absl::Status&) {});
  v1::PeerBatch received;
  std::optional<absl::Status> read;
  receiver_->Read(&received, Store(&read));
  RunUntil([&] { return read.has_value(); });
  EXPECT_TRUE(absl::IsInvalidArgument(read.value_or(absl::OkStatus())));
}

}  // namespace
}  // namespace graphdb::prod
