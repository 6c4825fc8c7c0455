#include "sim/tool/event_story.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/env/trace_log.h"
#include "sim/explain/story.h"

namespace graphdb::sim {
namespace {

using Kind = TraceEvent::Kind;

constexpr size_t kLinesShown = 5;
constexpr size_t kBefore = 80;  // of what two lines have in common, in bytes
constexpr size_t kShown = 400;  // of a line from there on

bool OfMessage(Kind kind) {
  return kind == Kind::kSent || kind == Kind::kArrived || kind == Kind::kLost;
}

std::string Excerpt(absl::string_view line, size_t from) {
  const absl::string_view rest = line.substr(std::min(from, line.size()));
  return absl::StrCat(from > 0 ? "... " : "", rest.substr(0, kShown),
                      rest.size() > kShown ? " ..." : "");
}

}  // namespace

void EventStory::On(const TraceEvent& event) {
  if (event.kind == Kind::kSent) messages_.push_back({event.at, std::string(event.text)});
  if (passed_ + 1 != event_) return;
  Heard heard{
      {event.kind, event.at, event.actor, event.group, event.term, {}}, event.peer, event.id};
  if (event.kind != Kind::kSent) heard.mark.text = std::string(event.text);
  heard_.push_back(std::move(heard));
}

std::string EventStory::Describe(const Heard& heard, const Message& message,
                                 absl::string_view says) {
  const std::string actor = ActorName(heard.mark.actor);
  const std::string peer = ActorName(heard.peer);
  switch (heard.mark.kind) {
    case Kind::kSent:
      return absl::StrCat(actor, " sends to ", peer, ": ", says);
    case Kind::kArrived:
      return absl::StrCat(peer, " receives from ", actor, ", sent at ", FormatTime(message.sent),
                          ": ", says);
    case Kind::kLost:
      return absl::StrCat("lost (", heard.mark.text, ") from ", actor, " to ", peer, ": ", says);
    case Kind::kInvoked:
      return absl::StrCat(actor, " begins: ", heard.mark.text);
    case Kind::kAttempt:
      return absl::StrCat(actor, " sends its request to ", peer);
    case Kind::kCompleted:
      return absl::StrCat(actor, " receives: ", heard.mark.text);
    case Kind::kLog:
      return absl::StrCat(actor, " logs ", heard.mark.text);
    default:
      return DescribeMark(heard.mark);
  }
}

std::vector<std::string> EventStory::Lines(MessageDescriber describe) const {
  uint64_t last = 0;
  for (const Heard& heard : heard_) {
    if (OfMessage(heard.mark.kind)) last = std::max(last, heard.id);
  }
  std::vector<std::string> says;
  for (uint64_t id = 1; id <= std::min<uint64_t>(last, messages_.size()); ++id) {
    says.push_back(describe(messages_[id - 1].bytes));
  }
  std::vector<std::string> lines;
  for (const Heard& heard : heard_) {
    const bool known = OfMessage(heard.mark.kind) && heard.id >= 1 && heard.id <= says.size();
    lines.push_back(Describe(heard, known ? messages_[heard.id - 1] : Message(),
                             known ? says[heard.id - 1] : ""));
  }
  return lines;
}

std::string WhereStoriesPart(const std::vector<std::string>& a, const std::vector<std::string>& b) {
  std::string text;
  size_t shown = 0;
  for (size_t i = 0; i < std::max(a.size(), b.size()) && shown < kLinesShown; ++i) {
    const absl::string_view in_a = i < a.size() ? a[i] : absl::string_view("(no further line)");
    const absl::string_view in_b = i < b.size() ? b[i] : absl::string_view("(no further line)");
    if (in_a == in_b) continue;
    ++shown;
    const auto part = std::mismatch(in_a.begin(), in_a.end(), in_b.begin(), in_b.end()).first;
    const auto at = static_cast<size_t>(part - in_a.begin());
    const size_t from = at > kBefore ? at - kBefore : 0;
    absl::StrAppend(&text, "  first run:  ", Excerpt(in_a, from),
                    "\n  second run: ", Excerpt(in_b, from), "\n");
  }
  return text;
}

}  // namespace graphdb::sim
