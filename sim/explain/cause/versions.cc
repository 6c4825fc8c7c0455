#include "sim/explain/cause/versions.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "core/storage/mvcc.h"
#include "sim/env/trace_log.h"
#include "sim/explain/brief.h"
#include "sim/explain/cause/wording.h"
#include "sim/oracles/key_text.h"

namespace graphdb::sim::cause {
namespace {

constexpr size_t kRequestBytesMax = 160;
constexpr size_t kLastProbesMax = 5;

}  // namespace

bool Version::deleted() const { return storage::IsTombstone(op->key, op->value).value_or(true); }

std::string Version::Text() const { return ValueInWords(op->key, op->value); }

std::vector<Version> VersionsWhere(const Journal& journal, std::optional<Db> db,
                                   absl::FunctionRef<bool(const storage::LogicalKey&)> wanted) {
  std::map<std::pair<absl::string_view, Timestamp>, Version> sorted;
  for (const Write& write : journal.writes()) {
    if (!write.first || write.db != db.value_or(write.db)) continue;
    for (const env::KvBatch::Op& op : write.batch.ops()) {
      Version version{&write, &op, {}, {}};
      if (op.kind != env::KvBatch::Kind::kPut ||
          !storage::SplitVersionedKey(op.key, &version.key, &version.ts))
        continue;
      const auto key = storage::ParseLogicalKey(version.key);
      if (key.ok() && wanted(*key)) sorted.try_emplace({version.key, version.ts}, version);
    }
  }
  std::vector<Version> versions;
  for (const auto& [position, version] : sorted) versions.push_back(version);
  return versions;
}

std::optional<uint64_t> NumberAfter(absl::string_view prefix, absl::string_view text) {
  for (size_t at = text.find(prefix); at != text.npos; at = text.find(prefix)) {
    text.remove_prefix(at + prefix.size());
    uint64_t number = 0;
    if (absl::SimpleAtoi(text.substr(0, text.find_first_not_of("0123456789")), &number))
      return number;
  }
  return std::nullopt;
}

std::string Timed(Duration at, absl::string_view text) {
  return absl::StrCat("at ", FormatTime(at), ", ", text);
}

std::string OperationText(const RecordedOp& op) {
  return absl::StrCat(ActorName(op.client), " from ", FormatTime(op.invoked),
                      op.done ? " to " + FormatTime(op.completed) : "", ": ",
                      Shorten(Brief(op.text), kRequestBytesMax), " -> ",
                      op.done ? Brief(op.result) : "no answer");
}

std::string RequestOfTransaction(const Case& c, Db db, Timestamp start) {
  for (const RecordedEntry& entry : c.recording.entries()) {
    if (entry.txn != start || entry.request.sequence == 0 ||
        IsSourceGroup(entry.group) != (db == c.journal.source()))
      continue;
    for (const RecordedOp& op : c.recording.ops()) {
      if (op.request == entry.request) return OperationText(op);
    }
  }
  return "";
}

std::string RequestOfCommit(const Case& c, Db db, Timestamp commit) {
  for (const RecordedEntry& entry : c.recording.entries()) {
    if (entry.commit == commit && IsSourceGroup(entry.group) == (db == c.journal.source()))
      return RequestOfTransaction(c, db, entry.txn);
  }
  return "";
}

std::string LastProbes(const Journal& journal,
                       absl::FunctionRef<bool(const RecordedMark&)> wanted) {
  std::set<absl::string_view> seen;
  std::string text;
  for (auto mark = journal.remarks().rbegin();
       mark != journal.remarks().rend() && seen.size() < kLastProbesMax; ++mark) {
    if (mark->kind != TraceEvent::Kind::kProbe || !wanted(*mark)) continue;
    if (!seen.insert(mark->text).second) continue;
    absl::StrAppend(&text, text.empty() ? "" : ", ", mark->text, " at ", FormatTime(mark->at));
  }
  return text;
}

Diagnosis StepOf(const Case& c, const Version* before, const Version& version) {
  const Write& write = *version.write;
  Diagnosis found{{.established = true}, &write};
  found.cause.last_right = before == nullptr ? "it did not exist"
                                             : absl::StrCat(before->Text(), ", stored at ",
                                                            FormatTime(before->write->at));
  found.cause.step = Timed(write.at, WriteText(c.journal, write));
  found.cause.Add("Stores", absl::StrCat(KeyInWords(version.key), " is ", version.Text()));
  found.cause.Add("Request", RequestOfCommit(c, write.db, version.ts));
  return found;
}

}  // namespace graphdb::sim::cause
