#include "sim/explain/page.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "core/shard/shard_map.h"
#include "nlohmann/json.hpp"
#include "sim/env/trace_hash.h"
#include "sim/explain/brief.h"
#include "sim/explain/failure.h"
#include "sim/explain/page_parts.h"
#include "sim/explain/story.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {
namespace {

using Json = nlohmann::json;

constexpr size_t kMessageTextMax = 800;
// What is left for messages when everything else is in.
constexpr size_t kReserve = 30'000;
constexpr size_t kLinesShownMax = 3'000;
constexpr size_t kStepsMax = 60;  // of the story, beside what the oracle names
constexpr size_t kBriefMax = 200;
constexpr size_t kTextMax = 4'000;      // of an operation, its result, a mark or a step
constexpr size_t kVerdictMax = 50'000;  // of its message
// Operations and transactions of a page, at first; fewer where they leave messages no room.
constexpr size_t kItemsMax = 8'000;
// Marks are small, and the bands of leaders and lives hang on them.
constexpr size_t kMarksPerItem = 4;
constexpr size_t kMessagesBytesMin = 500'000;

int64_t Us(Duration time) { return time.nanoseconds() / 1'000; }

std::string Shortened(const std::string& text, size_t most) {
  if (text.size() <= most) return text;
  return absl::StrCat(text.substr(0, most), " ... (", text.size(), " bytes)");
}

// A stretch of a list that is in the order of time.
struct Window {
  size_t begin = 0;
  size_t end = 0;

  bool Has(size_t index) const { return begin <= index && index < end; }
};

// At most `most` of `count` things, of which the first `before` came before the failure. What led
// to it matters more than what followed: three to one.
Window AroundFailure(size_t count, size_t before, size_t most) {
  const size_t end = std::min(count, std::max(before + most / 4, most));
  return {end - std::min(end, most), end};
}

// Of the marks outside the window: those that may begin or end a life or a leadership that
// reaches into it.
std::set<size_t> EndsOfBands(const std::vector<RecordedMark>& marks, const Window& window) {
  using Kind = TraceEvent::Kind;
  std::map<std::tuple<bool, Kind, ActorId, ShardId>, size_t> nearest;
  for (size_t i = 0; i < marks.size(); ++i) {
    const RecordedMark& mark = marks[i];
    const bool begins = mark.kind == Kind::kStart || mark.kind == Kind::kLeads;
    const bool ends = mark.kind == Kind::kCrash || mark.kind == Kind::kFollows;
    const bool before = i < window.begin;
    const std::tuple key(before, mark.kind, mark.actor, mark.group);
    if (before && (begins || ends)) nearest[key] = i;
    if (i >= window.end && ends) nearest.emplace(key, i);
  }
  std::set<size_t> indexes;
  for (const auto& [key, index] : nearest) indexes.insert(index);
  return indexes;
}

// "0-5460"; meta has none.
std::string SlotsOf(ShardId group, uint32_t shards) {
  if (group == kMetaGroup || group.value() >= shards) return "";
  const shard::ShardMap map = shard::ShardMap::Equal(shards);
  std::string text;
  for (const shard::SlotSpan& span : map.Entry(group).slots) {
    absl::StrAppend(&text, text.empty() ? "" : ",", span.first.value(), "-", span.last.value());
  }
  return text;
}

// The processes that have a lane: the cluster's nodes and, in a live migration, the source's nodes
// and the proxies.
std::vector<ActorId> LanesOf(uint32_t nodes, const Recording& recording) {
  std::set<ActorId> others;
  for (const RecordedMark& mark : recording.marks()) {
    if (IsSourceActor(mark.actor) || IsProxyActor(mark.actor)) others.insert(mark.actor);
  }
  std::vector<ActorId> lanes(nodes);
  for (uint32_t n = 0; n < nodes; ++n) lanes[n] = NodeActor(NodeId(n));
  lanes.insert(lanes.end(), others.begin(), others.end());
  return lanes;
}

class PageData {
 public:
  // `items_max`: of operations and of transactions, beside what the oracle names.
  PageData(const PageTitle& title, const Recording& recording, const RunResult& result,
           const MessageDescriber& describe, size_t items_max)
      : recording_(recording),
        failure_(FindFailure(recording, result)),
        items_max_(items_max),
        lanes_(LanesOf(title.nodes, recording)) {
    data_["run"] = {{"name", title.name},
                    {"options", title.options},
                    {"replay", title.replay},
                    {"seed", std::to_string(result.seed)},
                    {"failed", failure_.failed},
                    {"oracle", result.oracle},
                    {"message", Shortened(result.message, kVerdictMax)},
                    {"cause", CauseBlock(result, title.evidence.cause)},
                    {"end", Us(result.virtual_time)},
                    {"events", result.events},
                    {"trace", TraceHash::HexOf(result.trace_hash)}};
    data_["nodes"] = lanes_.size();
    for (const ActorId actor : lanes_) data_["names"].push_back(ActorName(actor));
    data_["focus"] = {Us(failure_.from), Us(failure_.to)};
    AddGroups(title.shards);
    AddMarks();
    AddOps();
    AddTransactions();
    AddClue(title.nodes);
    AddStory(describe, title.evidence);
    data_["left_out"] = left_out_;
    data_["strings"] = Json::array();
    data_["messages"] = Json::array();
    data_["covered"] = {Us(failure_.to), Us(failure_.to)};
  }

  // As many as fit into `budget` bytes, nearest to the failure first.
  void AddMessages(size_t budget, MessageDescriber describe) {
    const std::deque<RecordedMessage>& messages = recording_.messages();
    // In the order of the run: an answer is read by the call that it answers.
    std::vector<std::string> texts;
    texts.reserve(messages.size());
    for (const RecordedMessage& message : messages) texts.push_back(describe(message.bytes));
    size_t before = static_cast<size_t>(
        std::partition_point(messages.begin(), messages.end(),
                             [this](const RecordedMessage& m) { return m.sent <= failure_.to; }) -
        messages.begin());
    size_t after = before;
    size_t used = 0;
    for (size_t n = 0; used < budget && (before > 0 || after < messages.size()); ++n) {
      // What led to the failure matters more than what followed: three to one.
      const bool back = before > 0 && (after == messages.size() || n % 4 != 3);
      const size_t index = back ? --before : after++;
      used += AddMessage(index, texts[index]);
    }
    Json& list = data_["messages"];
    std::sort(list.begin(), list.end(), [](const Json& a, const Json& b) { return a[0] < b[0]; });
    if (before < after) {
      data_["covered"] = {Us(messages[before].sent), Us(messages[after - 1].sent)};
    }
    data_["omitted"] = before + (messages.size() - after) + recording_.first_message() - 1;
  }

  std::string Text() const { return Dump(data_); }

 private:
  // The world is -1, the lanes of processes count from 0, clients from 1000.
  int ActorNumber(ActorId actor) const {
    if (actor == kWorldActor) return -1;
    if (IsNodeActor(actor)) return static_cast<int>(NodeOf(actor).value());
    const auto lane = std::find(lanes_.begin(), lanes_.end(), actor);
    if (lane != lanes_.end()) return static_cast<int>(lane - lanes_.begin());
    return 1000 + static_cast<int>(actor.value() - ClientActor(0).value());
  }

  // Of a list whose items have their time by `time_of`; what is outside is counted as left out.
  template <typename List, typename TimeOf>
  Window WindowOf(const List& list, size_t most, TimeOf time_of) {
    const auto before = std::count_if(list.begin(), list.end(),
                                      [&](const auto& one) { return time_of(one) <= failure_.to; });
    const Window window = AroundFailure(list.size(), static_cast<size_t>(before), most);
    left_out_ += list.size() - (window.end - window.begin);
    return window;
  }

  void AddGroups(uint32_t shards) {
    for (uint32_t n = 0; n < shards; ++n) groups_.emplace(ShardId(static_cast<uint16_t>(n)), 0);
    for (const RecordedMark& mark : recording_.marks()) {
      if (mark.kind == TraceEvent::Kind::kLeads) groups_.emplace(mark.group, 0);
    }
    for (const RecordedEntry& entry : recording_.entries()) groups_.emplace(entry.group, 0);
    Json groups = Json::array();
    for (auto& [group, place] : groups_) {
      place = static_cast<int>(groups.size());
      groups.push_back(
          {GroupName(group), SlotsOf(group, shards), failure_.groups.count(group) > 0 ? 1 : 0});
    }
    data_["groups"] = std::move(groups);
  }

  // -1 where nothing is known of the group.
  int PlaceOf(ShardId group) const {
    const auto found = groups_.find(group);
    return found == groups_.end() ? -1 : found->second;
  }

  void AddMarks() {
    Json marks = Json::array();
    const auto add = [&](const RecordedMark& mark) {
      int group = -1;
      if (mark.kind == TraceEvent::Kind::kLeads || mark.kind == TraceEvent::Kind::kFollows ||
          mark.kind == TraceEvent::Kind::kInstall) {
        group = PlaceOf(mark.group);
      }
      marks.push_back({static_cast<int>(mark.kind), Us(mark.at), ActorNumber(mark.actor), group,
                       mark.term.value(), Shortened(mark.text, kTextMax)});
    };
    const Window window = WindowOf(recording_.marks(), kMarksPerItem * items_max_,
                                   [](const RecordedMark& mark) { return mark.at; });
    for (size_t i = window.begin; i < window.end; ++i) add(recording_.marks()[i]);
    for (const size_t i : EndsOfBands(recording_.marks(), window)) add(recording_.marks()[i]);
    const std::deque<RecordedMark>& lines = recording_.lines();
    const auto end =
        std::partition_point(lines.begin(), lines.end(),
                             [this](const RecordedMark& line) { return line.at <= failure_.to; });
    const auto shown = std::min(end - lines.begin(),
                                static_cast<std::ptrdiff_t>(std::min(kLinesShownMax, items_max_)));
    for (auto line = end - shown; line != end; ++line) add(*line);
    std::stable_sort(marks.begin(), marks.end(),
                     [](const Json& a, const Json& b) { return a[1] < b[1]; });
    data_["marks"] = std::move(marks);
  }

  void AddOps() {
    Json ops = Json::array();
    const Window window =
        WindowOf(recording_.ops(), items_max_, [](const RecordedOp& op) { return op.invoked; });
    for (size_t i = 0; i < recording_.ops().size(); ++i) {
      const RecordedOp& op = recording_.ops()[i];
      const std::vector<size_t>& witness = failure_.witness;
      const bool named = std::find(witness.begin(), witness.end(), i) != witness.end();
      if (!named && failure_.writes.count(i) == 0 && !window.Has(i)) continue;
      if (op.request.sequence != 0) ops_.emplace(op.request, ops.size());
      Json attempts = Json::array();
      for (const RecordedOp::Attempt& attempt : op.attempts) {
        attempts.push_back({Us(attempt.at), ActorNumber(attempt.gateway)});
      }
      ops.push_back({ActorNumber(op.client) - 1000, Us(op.invoked),
                     op.done ? Us(op.completed) : int64_t{-1}, Shortened(op.text, kTextMax),
                     Shortened(op.result, kTextMax), std::move(attempts), named ? 1 : 0,
                     Brief(op.text).substr(0, kBriefMax), op.request.session, op.request.sequence,
                     failure_.key_writes.count(i)});
    }
    data_["ops"] = std::move(ops);
  }

  // By their starts: what the shards' logs say of each, and the operation that it is for.
  void AddTransactions() {
    struct Txn {
      Json steps = Json::array();
      TraceEvent::Request request;
      Timestamp commit;
      bool resolved = false;
      Duration last_step;
    };
    // The two sides of a live migration may use the same timestamp.
    std::map<std::pair<Timestamp, bool>, Txn> txns;
    for (const RecordedEntry& entry : recording_.entries()) {
      if (entry.txn == Timestamp()) continue;
      Txn& txn = txns[{entry.txn, IsSourceGroup(entry.group)}];
      if (entry.what != "resolve") txn.request = entry.request;
      txn.last_step = entry.at;
      txn.commit = std::max(txn.commit, entry.commit);
      txn.resolved = txn.resolved || entry.what == "resolve" || entry.what == "commit";
      txn.steps.push_back({Us(entry.at), PlaceOf(entry.group), entry.what, entry.index.value(),
                           entry.term.value()});
    }
    Json list = Json::array();
    const Window window =
        WindowOf(txns, items_max_, [](const auto& txn) { return txn.second.last_step; });
    size_t index = 0;
    for (auto& [key, txn] : txns) {
      const Timestamp start = key.first;
      const bool named = failure_.txns.count(start) > 0;
      if (!window.Has(index++) && !named) continue;
      const auto op = ops_.find(txn.request);
      const char* outcome = txn.commit != Timestamp() ? "committed"
                            : txn.resolved            ? "aborted"
                                                      : "undecided";
      list.push_back({start.value(), txn.commit.value(), outcome,
                      op == ops_.end() ? -1 : static_cast<int64_t>(op->second), named ? 1 : 0,
                      std::move(txn.steps)});
    }
    data_["txns"] = std::move(list);
  }

  // Of what is drawn: a message may speak of others.
  void AddClue(uint32_t nodes) {
    const Clue& clue = failure_.clue;
    std::set<uint32_t> named_nodes;
    for (const NodeId node : clue.nodes) {
      if (node.value() < nodes) named_nodes.insert(node.value());
    }
    std::set<int> named_groups;
    for (const ShardId group : clue.groups) {
      if (PlaceOf(group) >= 0) named_groups.insert(PlaceOf(group));
    }
    data_["clue"] = {{"nodes", named_nodes},
                     {"groups", named_groups},
                     {"index", clue.index.value()},
                     {"term", clue.term.value()}};
  }

  void AddStory(const MessageDescriber& describe, const Evidence& evidence) {
    Json story = Json::array();
    for (const Step& step : TellStory(recording_, failure_, describe, kStepsMax, evidence)) {
      story.push_back({Us(step.at), ActorNumber(step.actor), step.named ? 1 : 0,
                       Shortened(step.text, kTextMax)});
    }
    data_["story"] = std::move(story);
    data_["standing"] = StandingAt(recording_, failure_.noticed);
    data_["noticed"] = Us(failure_.noticed);
  }

  // Returns how many bytes it takes.
  size_t AddMessage(size_t index, const std::string& text) {
    const RecordedMessage& message = recording_.messages()[index];
    size_t bytes = 0;
    const auto [found, fresh] =
        strings_.try_emplace(Shortened(text, kMessageTextMax), strings_.size());
    if (fresh) bytes += Append(found->first, &data_["strings"]);
    const Json row = {recording_.first_message() + index,
                      ActorNumber(message.from),
                      ActorNumber(message.to),
                      Us(message.sent),
                      Us(message.until),
                      static_cast<int>(message.fate),
                      found->second};
    return bytes + Append(row, &data_["messages"]);
  }

  // For the inside of <script type="application/json">, where only "</" could end it.
  static std::string Dump(const Json& json) {
    return absl::StrReplaceAll(
        json.dump(-1, ' ', /*ensure_ascii=*/true, Json::error_handler_t::replace),
        {{"</", "<\\/"}});
  }

  static size_t Append(const Json& json, Json* list) {
    list->push_back(json);
    return Dump(json).size() + 1;  // and a comma
  }

  const Recording& recording_;
  const Failure failure_;
  const size_t items_max_;
  const std::vector<ActorId> lanes_;
  size_t left_out_ = 0;  // marks, operations and transactions outside their windows
  Json data_;
  std::map<std::string, size_t> strings_;
  std::map<ShardId, int> groups_;              // their places in the data
  std::map<TraceEvent::Request, size_t> ops_;  // likewise, of writes
};

}  // namespace

std::string HtmlPage(const PageTitle& title, const Recording& recording, const RunResult& result,
                     const MessageDescriber& describe) {
  const std::string frame = absl::StrReplaceAll(
      kPageHtml, {{"/*CSS*/", kPageCss},
                  {"/*SCRIPT*/", absl::StrCat(kModelJs, kRelateJs, kLayoutJs, kDrawJs,
                                              kDrawMessagesJs, kListsJs, kViewJs)}});
  for (size_t items_max = kItemsMax;; items_max /= 2) {
    PageData data(title, recording, result, describe, items_max);
    const size_t fixed = frame.size() + data.Text().size() + kReserve;
    if (fixed + kMessagesBytesMin > kPageBytesMax && items_max > 0) continue;
    if (fixed < kPageBytesMax) data.AddMessages(kPageBytesMax - fixed, describe);
    return absl::StrReplaceAll(frame, {{"/*DATA*/", data.Text()}});
  }
}

}  // namespace graphdb::sim
