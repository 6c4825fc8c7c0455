// The analyses of what clients were told.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"
#include "proto/shard.pb.h"
#include "sim/env/trace_log.h"
#include "sim/explain/cause/analyses.h"
#include "sim/explain/cause/versions.h"
#include "sim/explain/cause/wording.h"
#include "sim/explain/element_writes.h"
#include "sim/oracles/key_elements.h"
#include "sim/oracles/key_text.h"

namespace graphdb::sim::cause {
namespace {

constexpr size_t kStatementBytesCompared = 200;
constexpr size_t kExampleBytesMax = 1'500;  // The oracle `examples` cuts an answer there.

// The versions of one node, and whether a read returned each of them.
using ReadNode = std::vector<std::pair<Version, bool>>;

// Empty unless the recorded answer is whole and has every node that the request asks for.
std::vector<ReadNode> NodesOfRead(const Case& c, const RecordedOp& op) {
  std::vector<ReadNode> nodes;
  if (op.request.sequence != 0 || !absl::StartsWith(op.text, "ops { get_node")) return {};
  for (const uint64_t id : ElementsAskedBy(op)) {
    ReadNode& node = nodes.emplace_back();
    const auto is_node = [id](const storage::LogicalKey& key) {
      return key.tag == storage::Tag::kNode && key.node.value() == id;
    };
    for (const Version& version : VersionsWhere(c.journal, std::nullopt, is_node)) {
      v1::NodeValue value;
      if (!version.deleted()) {
        const auto decoded = graph::DecodeNode(ElementId(id), version.op->value.substr(1));
        if (decoded.ok()) graph::ToProto(*decoded, &value);
      }
      const std::string text = absl::StrCat("node { ", value.ShortDebugString(), " }");
      node.emplace_back(version, absl::StrContains(op.result, text));
    }
    if (absl::c_none_of(node, [](const auto& version) { return version.second; })) return {};
  }
  return nodes;
}

// The number of versions up to `ts`.
size_t CountUpTo(const ReadNode& node, Timestamp ts) {
  return static_cast<size_t>(absl::c_count_if(node, [ts](auto& v) { return v.first.ts <= ts; }));
}

// A read may use any timestamp from that of the last write that was stored before it began. The
// one chosen is the first that is late enough for every version that the read returned.
std::optional<Diagnosis> JudgeRead(const Case& c, const RecordedOp& op) {
  const std::vector<ReadNode> nodes = NodesOfRead(c, op);
  Timestamp floor;
  std::set<Timestamp> moments;
  for (const ReadNode& node : nodes) {
    for (const auto& [version, returned] : node) {
      if (version.write->at < op.invoked) floor = std::max(floor, version.ts);
      moments.insert(version.ts);
    }
  }
  std::optional<Diagnosis> found;
  for (auto moment = moments.lower_bound(floor); moment != moments.end(); ++moment) {
    const Version* returned = nullptr;
    const Version* missed = nullptr;
    bool late_enough = true;
    for (const ReadNode& node : nodes) {
      const size_t due = CountUpTo(node, *moment);
      size_t seen = due;
      while (seen > 0 && !node[seen - 1].second) --seen;
      late_enough = late_enough && seen > 0;
      if (seen == 0 || seen == due || missed != nullptr) continue;
      returned = &node[seen - 1].first;
      missed = &node[seen].first;
    }
    if (!late_enough) continue;
    if (missed == nullptr) return std::nullopt;
    if (found) continue;
    found = StepOf(c, returned, *missed);
    found->cause.summary = "a read returned the state before this step, although it had to see it";
    found->cause.subject =
        absl::StrCat(KeyInWords(missed->key), " in the read of ", ActorName(op.client), " from ",
                     FormatTime(op.invoked), " to ", FormatTime(op.completed));
    found->cause.Add("Why", absl::StrCat(*moment == floor ? "a write that preceded the read has"
                                                          : "the read returned a version with",
                                         " timestamp ", moment->value()));
  }
  return found;
}

struct Committed {
  std::vector<v1::TxnPart> parts;
  Timestamp commit;
  const Write* decision = nullptr;
};

// By start timestamp. An entry that stored no version at its commit timestamp was refused.
std::map<Timestamp, Committed> TransactionsOf(const Journal& journal, Db db,
                                              const std::vector<Version>& versions) {
  std::set<Timestamp> stored;
  for (const Version& version : versions) stored.insert(version.ts);
  std::map<Timestamp, Committed> txns;
  for (const Write& write : journal.writes()) {
    const raft::Entry* const entry = write.first ? journal.EntryOf(write) : nullptr;
    v1::ShardCommand command;
    if (entry == nullptr || write.db != db || write.group == kMetaGroup ||
        entry->kind != raft::EntryKind::kNormal || !command.ParseFromString(entry->data))
      continue;
    if (command.has_prepare())
      txns[Timestamp(command.prepare().txn().start_ts())].parts.push_back(command.prepare().part());
    const bool whole = command.has_commit();
    const Timestamp commit(whole ? command.commit().commit_ts() : command.decide().commit_ts());
    if (!stored.contains(commit)) continue;
    const v1::TxnId& id = whole ? command.commit().txn() : command.decide().txn();
    Committed& txn = txns[Timestamp(id.start_ts())];
    if (txn.decision != nullptr) continue;
    if (whole) txn.parts.push_back(command.commit().part());
    txn.commit = commit;
    txn.decision = &write;
  }
  return txns;
}

// "wrote", "read", or empty if the transaction does not depend on the key.
absl::string_view UseOf(const Committed& txn, absl::string_view key) {
  absl::string_view use;
  for (const v1::TxnPart& part : txn.parts) {
    for (const v1::TxnWrite& write : part.writes()) {
      if (write.key() == key) return "wrote";
    }
    for (const v1::KeyRange& range : part.read_ranges()) {
      if (range.begin() <= key && key < range.end()) use = "read";
    }
    if (absl::c_linear_search(part.read_keys(), key)) use = "read";
  }
  return use;
}

std::optional<Diagnosis> FindMissedConflictIn(const Case& c, Db db) {
  const std::vector<Version> versions = VersionsWhere(
      c.journal, db, [](const auto& key) { return key.tag != storage::Tag::kUniqueKey; });
  std::multimap<Timestamp, const Version*> in_time;
  for (const Version& version : versions) in_time.emplace(version.ts, &version);
  for (const auto& [start, txn] : TransactionsOf(c.journal, db, versions)) {
    if (txn.decision == nullptr || txn.decision->at > c.failure.until) continue;
    for (auto it = in_time.upper_bound(start); it != in_time.end() && it->first < txn.commit;
         ++it) {
      const Version& other = *it->second;
      const bool concerns = c.failure.txns.contains(start) ||
                            absl::c_any_of(ElementsOfKey(other.key), [&](uint64_t id) {
                              return absl::c_linear_search(c.failure.elements, id);
                            });
      const absl::string_view use = concerns ? UseOf(txn, other.key) : "";
      if (use.empty()) continue;
      Cause cause{.established = true};
      cause.summary =
          absl::StrCat("transaction ", start.value(), " committed although a key that it ", use,
                       " had changed since its start");
      cause.subject = KeyInWords(other.key);
      cause.last_right = absl::StrCat(other.Text(), ", stored at ", FormatTime(other.write->at));
      cause.step = Timed(txn.decision->at, WriteText(c.journal, *txn.decision));
      cause.Add("Request", RequestOfTransaction(c, db, start));
      cause.Add("It missed", RequestOfCommit(c, db, other.ts));
      return Diagnosis{std::move(cause), txn.decision};
    }
  }
  return std::nullopt;
}

// The rest of the line of the message that begins with `label`.
std::string DetailOf(absl::string_view message, absl::string_view label) {
  const std::string begin = absl::StrCat("\n    ", label);
  const size_t at = message.find(begin);
  if (at == message.npos) return "";
  message.remove_prefix(at + begin.size());
  return std::string(absl::StripAsciiWhitespace(message.substr(0, message.find("\n    "))));
}

// The oracle `examples` names no operation. It reports the first wrong answer to the statement.
const RecordedOp* OperationOfAnswer(const Case& c, absl::string_view statement) {
  const std::vector<RecordedOp>& ops = c.recording.ops();
  if (!c.failure.witness.empty()) return &ops[c.failure.witness.back()];
  const std::string text = absl::CEscape(statement.substr(0, kStatementBytesCompared));
  const auto has_text = [&](const RecordedOp& op) { return absl::StrContains(op.text, text); };
  return absl::c_count_if(ops, has_text) == 1 ? &*absl::c_find_if(ops, has_text) : nullptr;
}

}  // namespace

std::optional<Diagnosis> FindWrongSnapshot(const Case& c) {
  for (const size_t i : c.failure.witness) {
    if (auto found = JudgeRead(c, c.recording.ops()[i])) return found;
  }
  return std::nullopt;
}

std::optional<Diagnosis> FindMissedConflict(const Case& c) {
  if (c.failure.txns.empty() && c.failure.elements.empty()) return std::nullopt;
  for (Db db = 0; db < c.journal.databases(); ++db) {
    if (auto found = FindMissedConflictIn(c, db)) return found;
  }
  return std::nullopt;
}

std::optional<Diagnosis> FindWrongAnswer(const Case& c) {
  const std::string& message = c.result.message;
  const bool example = c.result.oracle == "examples";
  std::string statement = DetailOf(message, example ? "sent:" : "statement:");
  if (statement.empty() || (!example && c.result.oracle != "queries")) return std::nullopt;
  const RecordedOp* const op = OperationOfAnswer(c, statement);
  absl::c_replace(statement, '\n', ' ');
  Cause cause{.established = true,
              .summary =
                  "this statement got a wrong answer. Whether its execution or the data "
                  "that it read is wrong is not established",
              .subject = statement};
  if (example) {
    cause.expected = DetailOf(message, "expected:");
    cause.observed = DetailOf(message, "received:");
    if (std::max(cause.expected.size(), cause.observed.size()) + 1 >= kExampleBytesMax)
      cause.Add("Note", "the verdict has only the beginning of a long answer");
  }
  cause.Add("Parameters", DetailOf(message, "parameters:"));
  if (op == nullptr || !op->done || op->attempts.empty()) return Diagnosis{std::move(cause)};
  const ActorId gateway = op->attempts.back().gateway;
  cause.step = absl::StrCat("from ", FormatTime(op->invoked), " to ", FormatTime(op->completed),
                            ", ", ActorName(gateway), " answers it for ", ActorName(op->client));
  for (const RecordedOp& earlier : c.recording.ops()) {
    if (earlier.client != op->client || earlier.invoked >= op->invoked ||
        !absl::StartsWith(earlier.result, "ok"))
      continue;
    cause.last_right = "the client's previous answer, at " + FormatTime(earlier.completed);
  }
  cause.Add("Rare paths", LastProbes(c.journal, [&](const RecordedMark& mark) {
              return (mark.actor == gateway || IsProxyActor(gateway)) && op->invoked <= mark.at &&
                     mark.at <= op->completed && !absl::StartsWith(mark.text, "raft");
            }));
  return Diagnosis{std::move(cause)};
}

}  // namespace graphdb::sim::cause
