#include "sim/tool/event_story.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace graphdb::sim {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TraceEvent Message(TraceEvent::Kind kind, uint64_t id, absl::string_view text = "") {
  TraceEvent event;
  event.kind = kind;
  event.at = Duration::Seconds(static_cast<int64_t>(id));
  event.actor = NodeActor(NodeId(0));
  event.peer = NodeActor(NodeId(1));
  event.id = id;
  event.text = text;
  return event;
}

TEST(EventStoryTest, TellsOneEventInTheWordsOfItsMessages) {
  EventStory story(2);
  story.On(Message(TraceEvent::Kind::kSent, 1, "one"));
  story.Passed();
  story.On(Message(TraceEvent::Kind::kArrived, 1));
  story.On(Message(TraceEvent::Kind::kSent, 2, "two"));
  story.Passed();
  story.On(Message(TraceEvent::Kind::kArrived, 2));
  int described = 0;
  const auto lines = story.Lines([&described](absl::string_view bytes) {
    ++described;
    return "<" + std::string(bytes) + ">";
  });
  EXPECT_THAT(lines, ElementsAre("node2 receives from node1, sent at 1.000000s: <one>",
                                 "node1 sends to node2: <two>"));
  EXPECT_EQ(described, 2);
}

TEST(EventStoryTest, ShowsTheLinesThatDifferFromShortlyBeforeThePlace) {
  const std::string same(1'000, 'x');
  EXPECT_EQ(WhereStoriesPart({"a", "b"}, {"a", "b"}), "");
  EXPECT_EQ(WhereStoriesPart({"a", "term 3"}, {"a", "term 4"}),
            "  first run:  term 3\n  second run: term 4\n");
  EXPECT_THAT(WhereStoriesPart({"a"}, {"a", "b"}), HasSubstr("first run:  (no further line)\n"));
  const std::string far = WhereStoriesPart({same + "1"}, {same + "2"});
  EXPECT_THAT(far, HasSubstr("x1\n"));
  EXPECT_LT(far.size(), 300u);
}

}  // namespace
}  // namespace graphdb::sim
