// Goal: an Inbox bounds what a client can make the server hold, and still finds a RESET.
// Method: bytes of messages, and the states of a session that has or has not answered them.
#include "core/bolt/inbox.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::bolt {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr uint8_t kResetTag = 0x0f;
constexpr Inbox::SessionState kIdle{0, true};
constexpr Inbox::SessionState kBusy{Inbox::kUnreleasedBytesMax, true};
constexpr Inbox::SessionState kNew{0, false};
constexpr Inbox::SessionState kLoggingIn{1, false};

std::string Chunked(const Packer& message) {
  std::string out;
  AppendChunked(message.bytes(), &out);
  return out;
}

std::string ResetMessage() { return Chunked(Packer().Structure(kResetTag, 0)); }

std::string MessageOfSize(size_t bytes) {
  const size_t head = bytes - 7 > 0xffff ? 7 : 5;
  Packer message;
  message.Structure(0x10, 1).String(std::string(bytes - head, 'x'));
  EXPECT_EQ(message.bytes().size(), bytes);
  return Chunked(message);
}

std::string MessageWithValues(size_t values) {
  Packer message;
  message.Structure(0x10, 1).List(values - 1);
  for (size_t i = 1; i < values; ++i) message.Null();
  return Chunked(message);
}

TEST(InboxTest, AnOversizedMessageIsOneErrorAndTheNextIsRead) {
  Inbox inbox;
  const std::string chunk = "\xff\xff" + std::string(0xffff, 'x');
  for (size_t bytes = 0; bytes <= kMessageBytesMax; bytes += 0xffff) inbox.Add(chunk);
  inbox.Add(std::string(2, '\0') + ResetMessage());
  const std::vector<Received> taken = inbox.Take(kIdle);
  ASSERT_EQ(taken.size(), 2u);
  EXPECT_THAT(taken[0].message.status().ToString(), HasSubstr("bolt.message_bytes_max"));
  EXPECT_FALSE(taken[0].fatal);
  EXPECT_EQ(taken[1].message->tag, kResetTag);
}

TEST(InboxTest, AResetPassesWaitingMessagesOnWithoutDecodingThem) {
  Inbox inbox;
  inbox.Add(MessageOfSize(1000));
  EXPECT_THAT(inbox.Take(kBusy), IsEmpty());
  inbox.Add(ResetMessage() + MessageOfSize(1000));
  const std::vector<Received> taken = inbox.Take(kBusy);
  ASSERT_EQ(taken.size(), 2u);
  EXPECT_TRUE(absl::IsCancelled(taken[0].message.status()));
  EXPECT_EQ(taken[1].message->tag, kResetTag);
  EXPECT_TRUE(inbox.Take(kIdle).at(0).message.ok());
}

TEST(InboxTest, ReadingAheadIsBounded) {
  Inbox inbox;
  const std::string message = MessageOfSize(1u << 20);
  for (int i = 0; i < 30; ++i) inbox.Add(message);
  EXPECT_FALSE(inbox.IsFull(kBusy));
  inbox.Add(message);
  EXPECT_TRUE(inbox.IsFull(kBusy));
  EXPECT_TRUE(Inbox().IsFull({Inbox::kReadAheadBytesMax, true}));
}

TEST(InboxTest, TheOutcomeOfALoginDecidesTheLimitsOfTheNextMessage) {
  Inbox inbox;
  const std::string input = MessageOfSize(Inbox::kLoginBytesMax) +
                            MessageOfSize(Inbox::kLoginBytesMax + 1) + ResetMessage();
  inbox.Add(input);
  const std::vector<Received> login = inbox.Take(kNew);
  ASSERT_EQ(login.size(), 1u);
  EXPECT_TRUE(login[0].message.ok());
  EXPECT_THAT(inbox.Take(kLoggingIn), IsEmpty());
  EXPECT_TRUE(inbox.IsFull(kLoggingIn));
  Inbox accepted;
  accepted.Add(input);
  ASSERT_EQ(accepted.Take(kNew).size(), 1u);
  EXPECT_TRUE(accepted.Take(kIdle).at(0).message.ok());
  const std::vector<Received> refused = inbox.Take(kNew);
  ASSERT_EQ(refused.size(), 1u);
  EXPECT_TRUE(refused[0].fatal);
}

TEST(InboxTest, ALoginHasFewValues) {
  Inbox inbox;
  inbox.Add(MessageWithValues(Inbox::kLoginValuesMax) +
            MessageWithValues(Inbox::kLoginValuesMax + 1));
  EXPECT_TRUE(inbox.Take(kNew).at(0).message.ok());
  EXPECT_THAT(inbox.Take(kNew).at(0).message.status().ToString(), HasSubstr("bolt.values_max"));
}

}  // namespace
}  // namespace graphdb::bolt
