// Goal: the timers of a connection: NOOPs while a request is open, and the time for a login.
// Method: a Server with short intervals on loopback, whose handler never answers a statement.
#include "prod/bolt/server.h"

#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <future>
#include <string>
#include <thread>
#include <vector>

#include "absl/strings/escaping.h"
#include "core/bolt/framing.h"
#include "gtest/gtest.h"
#include "prod/env/system_clock.h"
#include "prod/rpc/queue_loop.h"

namespace graphdb::bolt {
namespace {

constexpr int kIntervalMs = 20;
constexpr int kSilenceMs = 15 * kIntervalMs;
constexpr int kPatienceMs = 30'000;
constexpr char kRunHex[] = "b3108178a0a0";

// Notes the thread that has last asked for memory.
class WatchedPool final : public MemoryPool {
 public:
  absl::Status Resize(size_t from, size_t to) override {
    if (to > from) last_thread = std::this_thread::get_id();
    return absl::OkStatus();
  }

  std::atomic<std::thread::id> last_thread;
};

// The parameter says whether the server has a thread of its own.
class BoltServerTest : public ::testing::TestWithParam<bool> {
 protected:
  ~BoltServerTest() override {
    close(socket_);
    loop_.Stop();
    if (thread_.joinable()) thread_.join();
    if (server_ != nullptr) server_->Stop();
    loop_.DropAll();
  }

  void LogIn(Duration login_timeout) {
    // A bound socket with SO_REUSEADDR reserves the port, and still lets the server listen on it.
    sockaddr_in address{AF_INET, 0, {htonl(INADDR_LOOPBACK)}, {}};
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    socklen_t size = sizeof(address);
    const int reservation = socket(AF_INET, SOCK_STREAM, 0);
    const int on = 1;
    ASSERT_EQ(setsockopt(reservation, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)), 0);
    ASSERT_EQ(bind(reservation, generic, size), 0);
    ASSERT_EQ(getsockname(reservation, generic, &size), 0);
    Server::Options options;
    options.host = "127.0.0.1";
    options.port = ntohs(address.sin_port);
    options.clock = &clock_;
    options.loop = &loop_;
    options.sockets = GetParam() ? nullptr : loop_.sockets();
    options.handler = [](v1::ClientRequest request, const auto&, auto reply, auto) {
      v1::ClientResponse response;
      response.set_last(true);
      if (!request.has_query()) reply(response);
    };
    options.keep_alive_interval = Duration::Milliseconds(kIntervalMs);
    options.login_timeout = login_timeout;
    options.memory = pool_;
    server_ = Server::Start(options).value();
    close(reservation);
    thread_ = std::thread([this] { loop_.Run(); });
    ASSERT_EQ(connect(socket_, generic, size), 0);
    SendBytes(absl::HexStringToBytes("6060b01700000405000000000000000000000000"));
    ASSERT_EQ(Read(4), absl::HexStringToBytes("00000405"));
    Succeeds("b101a0");
    Succeeds("b16aa0");
  }

  void SendBytes(const std::string& bytes) const {
    ASSERT_EQ(send(socket_, bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
  }
  void Send(const char* hex) const {
    std::string bytes;
    AppendChunked(absl::HexStringToBytes(hex), &bytes);
    SendBytes(bytes);
  }
  bool HasInput(int within_ms) const {
    pollfd watched{socket_, POLLIN, 0};
    return poll(&watched, 1, within_ms) > 0;
  }
  std::string Read(size_t size) const {
    std::string bytes(size, 'x');
    const ssize_t got = HasInput(kPatienceMs) ? recv(socket_, bytes.data(), size, MSG_WAITALL) : 0;
    return got > 0 ? bytes : "";
  }
  void Succeeds(const char* hex) const {
    Send(hex);
    ExpectSuccess(hex);
  }
  void ExpectSuccess(const char* hex) const {
    Dechunker dechunker;
    for (std::string byte = Read(1); !byte.empty(); byte = Read(1)) {
      absl::string_view input = byte;
      const std::optional<std::string> answer = dechunker.Take(&input).value();
      if (!answer.has_value()) continue;
      EXPECT_EQ(answer->at(1), '\x70');
      return;
    }
    FAIL() << "no answer to " << hex;
  }
  bool ReadsNoop() const { return Read(2) == std::string(2, '\0'); }
  env::Scheduler& loop() { return loop_; }
  bool LoopAskedForMemoryLast() const { return pool_->last_thread == thread_.get_id(); }

 private:
  prod::SystemClock clock_;
  prod::QueueLoop loop_{&clock_};
  const std::shared_ptr<WatchedPool> pool_ = std::make_shared<WatchedPool>();
  std::unique_ptr<Server> server_;
  std::thread thread_;
  const int socket_ = socket(AF_INET, SOCK_STREAM, 0);
};

INSTANTIATE_TEST_SUITE_P(OwnThread, BoltServerTest, ::testing::Bool());

TEST_P(BoltServerTest, NoopsAreSentOnlyWhileARequestIsOpen) {
  LogIn(Duration::Seconds(30));
  EXPECT_FALSE(HasInput(kSilenceMs));
  Send(kRunHex);
  for (int i = 0; i < 5; ++i) EXPECT_TRUE(ReadsNoop());
}

TEST_P(BoltServerTest, NoopsAreSentWhileAMessageArrives) {
  LogIn(Duration::Seconds(30));
  SendBytes(absl::HexStringToBytes("0006b310"));
  EXPECT_TRUE(ReadsNoop());
}

TEST_P(BoltServerTest, AServerWhoseLoopHangsIsSilent) {
  LogIn(Duration::Seconds(30));
  std::promise<void> resume;
  loop().Post("test.hang", [resumed = resume.get_future()] { resumed.wait(); });
  Send(kRunHex);
  EXPECT_FALSE(HasInput(kSilenceMs));
  resume.set_value();
  EXPECT_TRUE(ReadsNoop());
}

TEST_P(BoltServerTest, ALargeMessageIsNotDecodedOnTheLoopAndKeepsItsPlace) {
  LogIn(Duration::Seconds(30));
  // BEGIN with metadata of two million small integers, and then ROLLBACK.
  const std::string begin = absl::HexStringToBytes("b111a18b") + "tx_metadata" +
                            absl::HexStringToBytes("a18161d600200000") + std::string(2 << 20, '\1');
  std::string bytes;
  AppendChunked(begin, &bytes);
  AppendChunked(absl::HexStringToBytes("b013"), &bytes);
  SendBytes(bytes);
  ExpectSuccess("BEGIN");
  ExpectSuccess("ROLLBACK");
  EXPECT_FALSE(LoopAskedForMemoryLast());
}

TEST_P(BoltServerTest, TheTimeForALoginStartsAgainAfterLogOff) {
  LogIn(Duration::Seconds(2));
  EXPECT_FALSE(HasInput(2200));
  Succeeds("b06b");
  EXPECT_TRUE(HasInput(kPatienceMs));
  EXPECT_EQ(Read(1), "");
}

}  // namespace
}  // namespace graphdb::bolt
