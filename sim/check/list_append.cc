#include "sim/check/list_append.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/lookup_map.h"
#include "sim/check/cycles.h"

namespace graphdb::sim {
namespace {

struct Write {
  uint32_t op = 0;
  size_t place = 0;  // among what the transaction does
  bool last_of_op_on_key = false;
};

struct Key {
  LookupMap<int64_t, Write> writes;
  std::vector<std::pair<int64_t, uint32_t>> in_order_of_history;  // value, op
  std::vector<int64_t> order;                                     // the longest list read
  uint32_t longest_reader = 0;
};

std::string ShowList(const std::vector<int64_t>& list) {
  return absl::StrCat("[", absl::StrJoin(list, " "), "]");
}

class Checker {
 public:
  Checker(const History& history, const HistoryNames& names) : history_(history), names_(names) {}

  MaybeViolation Run() {
    CollectWrites();
    if (auto v = CheckReads()) return v;
    if (auto v = CheckPrefixes()) return v;
    SeeWhatHappened();
    DependencyGraph graph(static_cast<uint32_t>(history_.size()));
    AddItemEdges(&graph);
    if (auto v = FindCycles(graph, /*realtime=*/false)) return v;
    AddRealtimeEdges(&graph);
    return FindCycles(graph, /*realtime=*/true);
  }

 private:
  std::string Show(uint32_t op) const {
    std::string text = absl::StrCat("T", op, " (", names_.Operation(history_[op]), ")");
    for (const Mop& mop : history_[op].mops) {
      const std::string key = names_.Key(mop.key);
      if (mop.kind == Mop::Kind::kAppend) {
        absl::StrAppend(&text, " append ", key, " ", *mop.value);
      } else {
        absl::StrAppend(&text, " read ", key, " ",
                        history_[op].outcome == Outcome::kOk ? ShowList(mop.list) : "?");
      }
    }
    return text;
  }

  Violation Bad(absl::string_view what, std::string message, Clue clue) const {
    return Violation{absl::StrCat("list-append.", what), std::move(message), std::move(clue)};
  }

  Clue OfRead(const Mop& read, const absl::AlphaNum& expected,
              const absl::AlphaNum& observed) const {
    return WithValues(expected, observed, names_.of_file ? Clue() : Clue{.elements = {read.key}});
  }

  // Where a client tried again, what failed says nothing of the value.
  void CollectWrites() {
    for (uint32_t op = 0; op < history_.size(); ++op) {
      const bool failed = history_[op].outcome == Outcome::kFail;
      std::map<uint64_t, int64_t> last_on_key;
      for (size_t place = 0; place < history_[op].mops.size(); ++place) {
        const Mop& mop = history_[op].mops[place];
        if (mop.kind != Mop::Kind::kAppend) continue;
        Key& key = keys_[mop.key];
        if (failed && key.writes.Contains(*mop.value)) continue;
        key.writes[*mop.value] = Write{op, place};
        key.in_order_of_history.emplace_back(*mop.value, op);
        last_on_key[mop.key] = *mop.value;
      }
      for (const auto& [key, value] : last_on_key) {
        keys_[key].writes.Find(value)->last_of_op_on_key = true;
      }
    }
  }

  MaybeViolation CheckReads() {
    for (uint32_t op = 0; op < history_.size(); ++op) {
      if (history_[op].outcome != Outcome::kOk) continue;
      if (auto v = CheckInternal(op)) return v;
      for (size_t place = 0; place < history_[op].mops.size(); ++place) {
        if (history_[op].mops[place].kind != Mop::Kind::kReadList) continue;
        if (auto v = CheckRead(op, place)) return v;
      }
    }
    return std::nullopt;
  }

  MaybeViolation CheckRead(uint32_t op, size_t place) {
    const Mop& mop = history_[op].mops[place];
    Key& key = keys_[mop.key];
    const auto without = [&](int64_t value) {
      return OfRead(mop, absl::StrCat("a list without ", value), ShowList(mop.list));
    };
    std::vector<int64_t> sorted = mop.list;
    std::sort(sorted.begin(), sorted.end());
    const auto twice = std::adjacent_find(sorted.begin(), sorted.end());
    if (twice != sorted.end()) {
      return Bad("duplicate",
                 absl::StrCat("value ", *twice, " appears twice in a list\n    ", Show(op)),
                 OfRead(mop, absl::StrCat("a list with ", *twice, " once"), ShowList(mop.list)));
    }
    const Write* before = nullptr;
    for (const int64_t value : mop.list) {
      const Write* write = key.writes.Find(value);
      if (write == nullptr) {
        return Bad("garbage",
                   absl::StrCat("a read returned ", value, ", which no transaction appended\n    ",
                                Show(op)),
                   without(value));
      }
      if (history_[write->op].outcome == Outcome::kFail) {
        return Bad(
            "G1a",
            absl::StrCat("a read returned ", value, ", which a failed transaction appended\n    ",
                         Show(op), "\n    ", Show(write->op)),
            without(value));
      }
      if (write->op == op && write->place > place) {
        return Bad(
            "internal",
            absl::StrCat("a transaction read ", value, " before it appended it\n    ", Show(op)),
            without(value));
      }
      if (before != nullptr && before->op == write->op && before->place > write->place) {
        return Bad("incompatible-order",
                   absl::StrCat("a read returned the appends of one transaction out of order\n    ",
                                Show(op), "\n    ", Show(write->op)),
                   OfRead(mop, absl::StrCat(value, " earlier in the list"), ShowList(mop.list)));
      }
      before = write;
    }
    if (!mop.list.empty()) {
      const Write* write = key.writes.Find(mop.list.back());
      if (write->op != op && !write->last_of_op_on_key) {
        return Bad("G1b",
                   absl::StrCat("a read ended with ", mop.list.back(),
                                ", an intermediate value of another transaction\n    ", Show(op),
                                "\n    ", Show(write->op)),
                   OfRead(mop, absl::StrCat("a list that continues after ", mop.list.back()),
                          ShowList(mop.list)));
      }
    }
    if (mop.list.size() > key.order.size()) {
      key.order = mop.list;
      key.longest_reader = op;
    }
    return std::nullopt;
  }

  // A read ends with what the transaction itself appended to that key before,
  // and two reads differ by that alone.
  MaybeViolation CheckInternal(uint32_t op) {
    std::map<uint64_t, std::vector<int64_t>> own;    // appended so far
    std::map<uint64_t, std::vector<int64_t>> known;  // what the next read must be
    for (const Mop& mop : history_[op].mops) {
      if (mop.kind == Mop::Kind::kAppend) {
        own[mop.key].push_back(*mop.value);
        if (known.count(mop.key) > 0) known[mop.key].push_back(*mop.value);
        continue;
      }
      const std::vector<int64_t>& mine = own[mop.key];
      const bool suffix = mop.list.size() >= mine.size() &&
                          std::equal(mine.rbegin(), mine.rend(), mop.list.rbegin());
      const auto expected = known.find(mop.key);
      if (!suffix || (expected != known.end() && expected->second != mop.list)) {
        return Bad(
            "internal",
            absl::StrCat("a transaction's read contradicts its own earlier reads or writes\n    ",
                         Show(op)),
            OfRead(mop,
                   suffix ? ShowList(expected->second) : "a list that ends with " + ShowList(mine),
                   ShowList(mop.list)));
      }
      known[mop.key] = mop.list;
    }
    return std::nullopt;
  }

  MaybeViolation CheckPrefixes() {
    for (uint32_t op = 0; op < history_.size(); ++op) {
      if (history_[op].outcome != Outcome::kOk) continue;
      for (const Mop& mop : history_[op].mops) {
        if (mop.kind != Mop::Kind::kReadList) continue;
        const Key& key = keys_[mop.key];
        const auto [read, due] = std::mismatch(mop.list.begin(), mop.list.end(), key.order.begin());
        if (read == mop.list.end()) continue;
        return Bad(
            "incompatible-order",
            absl::StrCat("two reads of key ", names_.Key(mop.key),
                         " disagree on the order of its values\n    ", Show(op), "\n    ",
                         Show(key.longest_reader)),
            OfRead(mop, absl::StrCat(*due, " at position ", read - mop.list.begin()), *read));
      }
    }
    return std::nullopt;
  }

  // Who reads one append of a transaction knows that all of them took effect.
  void SeeWhatHappened() {
    for (const Op& op : history_) happened_.push_back(op.outcome == Outcome::kOk);
    for (const auto& [id, key] : keys_) {
      for (size_t i = 0; i < key.order.size(); ++i) happened_[WriterOf(key, i)] = true;
    }
  }

  void AddItemEdges(DependencyGraph* graph) {
    std::map<uint64_t, std::vector<uint32_t>> unread;  // took effect, but in no list
    for (auto& [id, key] : keys_) {
      LookupMap<int64_t, bool> seen;
      for (const int64_t value : key.order) seen.Insert(value, true);
      for (size_t i = 1; i < key.order.size(); ++i) {
        graph->Add(WriterOf(key, i - 1), WriterOf(key, i), Dependency::kWriteWrite);
      }
      for (const auto& [value, op] : key.in_order_of_history) {
        if (seen.Contains(value) || !happened_[op]) continue;
        unread[id].push_back(op);
        if (key.order.empty()) continue;
        graph->Add(WriterOf(key, key.order.size() - 1), op, Dependency::kWriteWrite);
      }
    }
    for (uint32_t op = 0; op < history_.size(); ++op) {
      if (history_[op].outcome != Outcome::kOk) continue;
      for (const Mop& mop : history_[op].mops) {
        if (mop.kind == Mop::Kind::kReadList) AddReadEdges(op, mop, unread[mop.key], graph);
      }
    }
  }

  void AddReadEdges(uint32_t op, const Mop& mop, const std::vector<uint32_t>& unread,
                    DependencyGraph* graph) {
    const Key& key = keys_[mop.key];
    if (!mop.list.empty()) {
      graph->Add(WriterOf(key, mop.list.size() - 1), op, Dependency::kWriteRead);
    }
    // Through its own appends a transaction has read the state before them.
    size_t next = mop.list.size();
    while (next < key.order.size() && WriterOf(key, next) == op) ++next;
    if (next < key.order.size()) {
      graph->Add(op, WriterOf(key, next), Dependency::kReadWrite);
      return;
    }
    for (const uint32_t writer : unread) graph->Add(op, writer, Dependency::kReadWrite);
  }

  uint32_t WriterOf(const Key& key, size_t place) const {
    return key.writes.Find(key.order[place])->op;
  }

  // Only the latest completed operations need an edge to a new one: earlier ones
  // reach it through them.
  void AddRealtimeEdges(DependencyGraph* graph) {
    struct Point {
      Duration time;
      bool completes;
      uint32_t op;
    };
    std::vector<Point> points;
    for (uint32_t op = 0; op < history_.size(); ++op) {
      if (history_[op].outcome == Outcome::kFail) continue;
      points.push_back({history_[op].invoked, false, op});
      if (history_[op].outcome == Outcome::kOk)
        points.push_back({history_[op].completed, true, op});
    }
    std::stable_sort(points.begin(), points.end(), [](const Point& a, const Point& b) {
      return a.time != b.time ? a.time < b.time : a.completes < b.completes;
    });
    std::vector<uint32_t> frontier;
    std::vector<std::vector<uint32_t>> before(history_.size());
    for (const Point& point : points) {
      if (!point.completes) {
        before[point.op] = frontier;
        for (const uint32_t done : frontier) graph->Add(done, point.op, Dependency::kRealtime);
        continue;
      }
      const std::vector<uint32_t>& covered = before[point.op];
      frontier.erase(std::remove_if(frontier.begin(), frontier.end(),
                                    [&](uint32_t done) {
                                      return std::find(covered.begin(), covered.end(), done) !=
                                             covered.end();
                                    }),
                     frontier.end());
      frontier.push_back(point.op);
    }
  }

  MaybeViolation FindCycles(const DependencyGraph& graph, bool realtime) const {
    const uint8_t ww =
        BitOf(Dependency::kWriteWrite) | (realtime ? BitOf(Dependency::kRealtime) : uint8_t{0});
    const uint8_t wr = ww | BitOf(Dependency::kWriteRead);
    const uint8_t all = wr | BitOf(Dependency::kReadWrite);
    const char* suffix = realtime ? "-realtime" : "";
    if (auto cycle = graph.FindCycle(ww)) return Cycle(absl::StrCat("G0", suffix), *cycle);
    if (auto cycle = graph.FindCycle(wr)) return Cycle(absl::StrCat("G1c", suffix), *cycle);
    if (auto cycle = graph.FindCycle(all)) {
      if (auto one = graph.FindCycleWithOne(Dependency::kReadWrite, wr)) {
        return Cycle(absl::StrCat("G-single", suffix), *one);
      }
      if (auto apart = graph.FindCycleWithApart(Dependency::kReadWrite, wr)) {
        return Cycle(absl::StrCat("G-nonadjacent", suffix), *apart);
      }
      return Cycle(absl::StrCat("G2-item", suffix), *cycle);
    }
    return std::nullopt;
  }

  Violation Cycle(absl::string_view name, const std::vector<DependencyEdge>& cycle) const {
    static constexpr const char* kWhy[] = {"overwritten by", "read by", "did not see",
                                           "completed before"};
    std::string message = "these transactions form a dependency cycle, so no serial order exists:";
    std::string path = absl::StrCat("T", cycle.front().from);
    for (const DependencyEdge& edge : cycle) {
      absl::StrAppend(&path, " -- ", kWhy[static_cast<int>(edge.why)], " T", edge.to);
      absl::StrAppend(&message, "\n    ", Show(edge.from), " -- ", kWhy[static_cast<int>(edge.why)],
                      " T", edge.to);
    }
    return Bad(name, std::move(message), WithValues("no dependency cycle", path));
  }

  const History& history_;
  const HistoryNames& names_;
  std::map<uint64_t, Key> keys_;
  std::vector<bool> happened_;  // by transaction
};

}  // namespace

MaybeViolation CheckListAppend(const History& history, const HistoryNames& names) {
  return Checker(history, names).Run();
}

}  // namespace graphdb::sim
