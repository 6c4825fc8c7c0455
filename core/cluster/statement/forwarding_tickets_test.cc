// Goal: no order or repetition of messages lets a forwarded write run twice (rule T14).
#include "core/cluster/statement/forwarding_tickets.h"

#include <gtest/gtest.h>

#include <set>

namespace graphdb::cluster::statement {
namespace {

constexpr NodeId kFirstSender(1);
constexpr NodeId kSecondSender(2);

TEST(ForwardingTicketsTest, AdmitsEachNumberInTheWindowOnce) {
  Random random(7);
  ForwardingTickets tickets(random);
  const uint64_t ticket = tickets.Issue(kFirstSender);
  std::set<uint64_t> seen;
  uint64_t highest = 0;
  for (uint64_t sent = 1; sent < 20'000; sent += random.Chance(1, 100) ? 100 : 1) {
    const uint64_t number = sent - random.Below(std::min<uint64_t>(sent, 80));
    highest = std::max(highest, number);
    const bool is_new = seen.insert(number).second;
    ASSERT_EQ(tickets.Admit(kFirstSender, ticket, number),
              is_new && highest - number < ForwardingTickets::kWindow)
        << number << " of " << highest;
  }
}

TEST(ForwardingTicketsTest, TicketEndsWithTheNextOneAndWithTheProcess) {
  ForwardingTickets tickets(Random(1));
  const uint64_t old = tickets.Issue(kFirstSender);
  const uint64_t other = tickets.Issue(kSecondSender);
  const uint64_t current = tickets.Issue(kFirstSender);
  EXPECT_FALSE(tickets.Admit(kFirstSender, old, 1));
  EXPECT_FALSE(tickets.Admit(kFirstSender, other, 1));
  EXPECT_TRUE(tickets.Admit(kFirstSender, current, 1));
  EXPECT_TRUE(tickets.Admit(kSecondSender, other, 1));

  ForwardingTickets restarted(Random(2));
  EXPECT_FALSE(restarted.Admit(kFirstSender, current, 2));
}

}  // namespace
}  // namespace graphdb::cluster::statement
