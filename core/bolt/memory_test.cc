// Goal: large messages and many unread results take memory from a pool, and give all of it back.
// Method: an Inbox and a Session with a pool whose size the test sets.
#include "core/bolt/memory.h"

#include <memory>
#include <string>
#include <vector>

#include "core/bolt/inbox.h"
#include "core/bolt/testing/test_host.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::bolt {
namespace {

constexpr size_t kMiB = 1u << 20;
constexpr Inbox::SessionState kReady{0, true};

class FixedPool final : public MemoryPool {
 public:
  explicit FixedPool(size_t size) : size_(size) {}

  absl::Status Resize(size_t from, size_t to) override {
    if (to > size_) return absl::ResourceExhaustedError("too large");
    if (held_ - from + to > size_) return absl::UnavailableError("in use");
    held_ = held_ - from + to;
    return absl::OkStatus();
  }
  size_t held() const { return held_; }

 private:
  const size_t size_;
  size_t held_ = 0;
};

std::string OnTheWire(const Packer& message) {
  std::string out;
  AppendChunked(message.bytes(), &out);
  return out;
}

std::string TextMessage(size_t bytes) {
  return OnTheWire(Packer().Structure(0x10, 1).String(std::string(bytes, 'x')));
}

TEST(MemoryTest, ASmallMessageNeedsNoPool) {
  Inbox inbox(std::make_shared<FixedPool>(0));
  inbox.Add(TextMessage(kSmallMessageBytesMax - 7));
  EXPECT_TRUE(inbox.Take(kReady).at(0).message.ok());
  inbox.Add(TextMessage(kSmallMessageBytesMax - 6));
  EXPECT_TRUE(absl::IsResourceExhausted(inbox.Take(kReady).at(0).message.status()));
}

TEST(MemoryTest, AMessageThatFindsThePoolInUseIsDiscardedAsItArrives) {
  const auto pool = std::make_shared<FixedPool>(24 * kMiB);
  const std::string large = TextMessage(9 * kMiB);
  Inbox first(pool);
  first.Add(large);
  std::vector<Received> running = first.Take(kReady);
  ASSERT_TRUE(running.at(0).message.ok());
  const size_t held = pool->held();
  EXPECT_GE(held, 18 * kMiB) << "the bytes and the decoded value";

  Inbox second(pool);
  second.Add(absl::string_view(large).substr(0, large.size() - 2));
  EXPECT_EQ(pool->held(), held);
  second.Add(large.substr(large.size() - 2) + TextMessage(100));
  const std::vector<Received> refused = second.Take(kReady);
  EXPECT_TRUE(absl::IsUnavailable(refused.at(0).message.status()));
  EXPECT_TRUE(refused.at(1).message.ok());

  running.clear();
  EXPECT_EQ(pool->held(), 0u);
  second.Add(large);
  EXPECT_TRUE(second.Take(kReady).at(0).message.ok());
}

TEST(MemoryTest, ManyShortValuesCountAsTheyAreDecoded) {
  constexpr size_t kValues = kSmallMessageValuesMax + 1;
  const std::string list = Packer().Structure(0x10, 1).List(kValues).bytes();
  MemoryHold hold(std::make_shared<FixedPool>(24 * kMiB));
  EXPECT_TRUE(absl::IsResourceExhausted(
      DecodeRequest(list + std::string(kValues, '\1'), kValuesMax, &hold).status()));
}

// Returns how many statements the transaction accepts while none of their results is read.
size_t RunUnread(TestHost& host, size_t statements) {
  v1::ClientResponse last;
  last.set_last(true);
  host.Receive("\xb1\x01\xa0");
  host.Answer(last);
  host.Receive("\xb1\x11\xa0");
  v1::ClientResponse begun;
  begun.set_transaction_id("t");
  host.Answer(begun);
  for (size_t i = 0; i < statements; ++i) {
    host.Receive("\xb3\x10\x81x\xa0\xa0");
    if (host.sent().back() == 'F') return i;
    host.Answer({});  // moves the call that holds the transaction behind the step
    host.Answer(last);
  }
  return statements;
}

TEST(MemoryTest, OpenResultsAreLimitedOnlyByThePool) {
  const auto pool = std::make_shared<FixedPool>(4 * kMiB);
  TestHost host({5, 0}, pool);
  EXPECT_EQ(RunUnread(host, 1500), 1500u);
  EXPECT_GT(pool->held(), 0u);
  host.Receive("\xb0\x13");
  EXPECT_EQ(pool->held(), 0u);

  TestHost starved({5, 0}, std::make_shared<FixedPool>(0));
  EXPECT_EQ(RunUnread(starved, 1500), kFewUnreadResultsMax);
  EXPECT_THAT(starved.last_failure(), ::testing::HasSubstr("unread results"));
}

}  // namespace
}  // namespace graphdb::bolt
