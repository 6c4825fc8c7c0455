// Every replica must write the same batch for a log entry, and a Raft snapshot must leave exactly
// the state that the entries up to its index produce.
#include <algorithm>
#include <iterator>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/shard/shard_map.h"
#include "core/storage/memory_kv.h"
#include "core/storage/mvcc.h"
#include "sim/env/trace_log.h"
#include "sim/explain/cause/inquiry.h"

namespace graphdb::sim::cause {
namespace {

using Contents = storage::MemoryKv::Map;

constexpr size_t kValueBytesShown = 24;

struct Difference {
  std::string key;
  std::string found;
  std::string expected;
};

std::string ValueText(const Contents& contents, const std::string& key) {
  const auto found = contents.find(key);
  if (found == contents.end()) return "nothing";
  const std::string& value = found->second;
  Version version;
  absl::string_view logical;
  if (storage::SplitVersionedKey(key, &logical, &version.ts) &&
      storage::ParseLogicalKey(logical).ok()) {
    version.tombstone = storage::IsTombstone(key, value).value_or(true);
    version.value = absl::ClippedSubstr(value, 1);
    return VersionText(logical, &version);
  }
  return absl::StrCat("the ", value.size(), "-byte value \"",
                      absl::CHexEscape(value.substr(0, kValueBytesShown)),
                      value.size() > kValueBytesShown ? "...\"" : "\"");
}

// Prefers the key that the message names.
std::optional<Difference> Compare(const Inquiry& inquiry, const Contents& found,
                                  const Contents& expected) {
  std::vector<Contents::value_type> differing;
  std::set_symmetric_difference(found.begin(), found.end(), expected.begin(), expected.end(),
                                std::back_inserter(differing));
  if (differing.empty()) return std::nullopt;
  const auto named = absl::c_find_if(differing, [&inquiry](const auto& entry) {
    return inquiry.Says(storage::DescribeKey(entry.first));
  });
  const std::string& key = (named == differing.end() ? differing.front() : *named).first;
  return Difference{key, ValueText(found, key), ValueText(expected, key)};
}

// A deletion appears as a value, so that it differs from leaving the key alone.
Contents OperationsOf(const Write& write) {
  Contents operations;
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    operations[op.key] = op.kind == env::KvBatch::Kind::kPut ? op.value : "(deletion)";
  }
  return operations;
}

// What the writes up to `end` that `applies` accepts leave in the keys of `end`'s group.
Contents Replay(const Past& past, const Write& end, absl::FunctionRef<bool(const Write&)> applies) {
  storage::MemoryKv store;
  for (const Write& write : past.journal().writes()) {
    if (write.position > end.position) break;
    const bool relevant = write.group == end.group || write.kind == Write::Kind::kRestore;
    if (write.db != end.db || !relevant || !applies(write)) continue;
    store.Write(write.group, write.index, write.batch).IgnoreError();
  }
  const shard::ShardMap map = shard::ShardMap::Equal(past.journal().shards(end.db));
  const storage::SlotSet slots =
      end.group == kMetaGroup ? storage::SlotSet() : storage::SlotSet(map.Entry(end.group).slots);
  Contents owned;
  for (const storage::KeyRange& range : storage::OwnedRanges(end.group, slots)) {
    owned.insert(store.map().lower_bound(range.begin), store.map().lower_bound(range.end));
  }
  return owned;
}

std::optional<Difference> CheckInstall(const Inquiry& inquiry, const Write& end) {
  const Contents found =
      Replay(inquiry.past, end, [&](const Write& w) { return w.node == end.node; });
  const Contents expected = Replay(inquiry.past, end, [&](const Write& write) {
    return write.first && (write.kind == Write::Kind::kRestore || write.index <= end.index);
  });
  return Compare(inquiry, found, expected);
}

}  // namespace

MaybeCause TraceDivergence(const Inquiry& inquiry) {
  const Journal& journal = inquiry.journal;
  std::map<std::pair<ShardId, LogIndex>, const Write*> firsts;
  std::map<std::pair<NodeId, ShardId>, const Write*> last_right;
  for (const Write& write : journal.writes()) {
    if (write.db != inquiry.db) continue;
    std::optional<Difference> difference;
    std::string reference = "the log up to that index gives";
    if (write.kind == Write::Kind::kEntry) {
      const Write& first = *firsts.try_emplace({write.group, write.index}, &write).first->second;
      difference = Compare(inquiry, OperationsOf(write), OperationsOf(first));
      reference = NodeText(journal, first.db, first.node) + ", which applied it first, wrote";
    } else if (write.kind == Write::Kind::kInstalled) {
      difference = CheckInstall(inquiry, write);
    } else {
      continue;
    }
    const Write* const right = std::exchange(last_right[{write.node, write.group}], &write);
    if (!difference) continue;
    const std::string node = NodeText(journal, write.db, write.node);
    return Cause{
        absl::StrCat("the replica of ", GroupText(journal, write.db, write.group), " on ", node,
                     ", key ", storage::DescribeKey(difference->key)),
        right == nullptr
            ? Cause::Moment{0, "the replica is empty"}
            : Cause::Moment{right->event, absl::StrCat("equal to the other replicas through entry ",
                                                       right->index.value())},
        inquiry.StepOf(write),
        absl::StrCat(node, " has ", difference->found, ", but ", reference, " ",
                     difference->expected)};
  }
  return std::nullopt;
}

MaybeCause TraceHalt(const Inquiry& inquiry) {
  const Remark* halt = nullptr;
  for (const Remark& remark : inquiry.journal.remarks()) {
    // The verdict begins with the reason and the time of a halt that no fault explains.
    if (halt == nullptr && remark.kind == TraceEvent::Kind::kHalt &&
        (remark.at == inquiry.clue.halted_at ||
         (inquiry.Says(" halted: " + remark.text) && inquiry.Says(FormatTime(remark.at)) &&
          absl::StartsWith(inquiry.message, "on the source: node")))) {
      halt = &remark;
    }
  }
  if (halt == nullptr) return std::nullopt;
  Cause cause{ActorName(halt->actor),
              {0, "not started yet"},
              inquiry.StepOf(halt->event),
              "halted: " + halt->text};
  for (const Remark& remark : inquiry.journal.remarks()) {
    if (remark.event > halt->event) break;
    if (remark.kind == TraceEvent::Kind::kStart && remark.actor == halt->actor) {
      cause.before = {remark.event, "started"};
    }
  }
  cause.notes = {"A node also halts when it detects damage that an earlier step has done."};
  return cause;
}

}  // namespace graphdb::sim::cause
