#include "sim/oracles/requests.h"

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/shard/records.h"

namespace graphdb::sim {
namespace {

using Request = std::pair<uint64_t, uint64_t>;  // session, sequence
using Commits = std::map<Request, std::vector<Timestamp>>;

absl::Status AddCommits(const env::KvReader& engine, ShardId shard, bool copies, Commits* commits) {
  const storage::KeyRange ages = shard::DedupeAgeRange(shard);
  const auto it = engine.Iterate(ages.begin, ages.end);
  for (; it->Valid(); it->Next()) {
    GRAPHDB_ASSIGN_OR_RETURN(const shard::RequestAge age, shard::ParseAgeKey(it->key()));
    std::vector<Timestamp>& known = (*commits)[{age.session, age.sequence}];
    Timestamp at = age.ts;
    if (copies) {
      const std::string key = shard::DedupeKey(shard, age.session, age.sequence);
      GRAPHDB_ASSIGN_OR_RETURN(const auto record,
                               shard::GetRecord<v1::DedupeRecord>(engine, "retry record", key));
      if (record) at = Timestamp(record->commit_ts());
      std::erase(known, at);
    }
    known.push_back(at);
  }
  return it->status();
}

bool Agrees(const WriteOutcome& write, const std::vector<Timestamp>& commits, bool all_kept) {
  if (commits.empty()) return write.outcome != Outcome::kOk || !write.writes_surely || !all_kept;
  if (commits.size() > 1 || write.outcome == Outcome::kFail) return false;
  return write.outcome != Outcome::kOk || write.commit == commits.front();
}

Violation Disagreement(const WriteOutcome& write, const std::vector<Timestamp>& commits) {
  std::string expected = "at most one commit";
  if (write.outcome == Outcome::kFail) expected = "no commit after a refusal";
  if (write.outcome == Outcome::kOk)
    expected = absl::StrCat("the acknowledged commit at ", write.commit.value());
  std::string observed;
  for (const Timestamp at : commits)
    absl::StrAppend(&observed, observed.empty() ? "" : " and ", "a commit at ", at.value());
  return Mismatch("requests",
                  absl::StrCat(OpName(write.client, write.invoked), " (request ", write.sequence,
                               " of session ", write.session, ")"),
                  expected, commits.empty() ? "no record on any shard" : observed);
}

}  // namespace

MaybeViolation CheckRequests(const env::KvReader& engine, uint32_t shards,
                             const std::vector<WriteOutcome>& writes, bool all_kept) {
  return CheckRequests({{&engine, shards}}, writes, all_kept);
}

MaybeViolation CheckRequests(const std::vector<std::pair<const env::KvReader*, uint32_t>>& engines,
                             const std::vector<WriteOutcome>& writes, bool all_kept) {
  Commits commits;
  for (const auto& [engine, shards] : engines) {
    for (uint32_t shard = 0; shard < shards; ++shard) {
      const absl::Status status =
          AddCommits(*engine, ShardId(static_cast<uint16_t>(shard)), engines.size() > 1, &commits);
      if (!status.ok()) return Violation{"requests", std::string(status.message())};
    }
  }
  for (const WriteOutcome& write : writes) {
    const std::vector<Timestamp>& found = commits[{write.session, write.sequence}];
    if (!Agrees(write, found, all_kept)) return Disagreement(write, found);
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
