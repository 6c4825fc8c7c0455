// A snapshot is read from the stored versions and a delta from the change log, both under a hold.
// An element is wrong in a file either because the store had lost it or because it was misread.
#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/storage/element_keys.h"
#include "sim/explain/cause/inquiry.h"

namespace graphdb::sim::cause {
namespace {

constexpr Db kSource = Db::kSource;

// The entry with which the shard's hold was told that the file for `to` is finished, or null.
const Write* FindFinish(const Past& past, ShardId shard, Timestamp to) {
  for (const Write* write : past.history(kSource)) {
    if (write->group != shard) continue;
    const v1::ShardCommand command = past.CommandOf(*write);
    const v1::RenewHold& renew = command.control().renew_hold();
    if (renew.finish() && renew.timestamp() == to.value()) return write;
  }
  return nullptr;
}

// The engine key of the change record that the write stores for `key`, or null.
const std::string* FindChangeRecord(const Write& write, const std::string& key) {
  for (const env::KvBatch::Op& op : write.batch.ops()) {
    const bool logs = storage::TagOfKey(op.key) == storage::Tag::kChangeLog;
    if (logs && op.kind == env::KvBatch::Kind::kPut && absl::StrContains(op.value, key)) {
      return &op.key;
    }
  }
  return nullptr;
}

const Write* FindTrim(const Past& past, const std::string& record, size_t until) {
  const auto covers = [&record](const env::KvBatch::Op& op) {
    return op.kind == env::KvBatch::Kind::kDeleteRange && op.key <= record && record < op.value;
  };
  for (const Write* write : past.history(kSource)) {
    if (write->position < until && absl::c_any_of(write->batch.ops(), covers)) return write;
  }
  return nullptr;
}

}  // namespace

MaybeCause TraceFile(const Inquiry& inquiry) {
  const std::vector<uint64_t> from = inquiry.NumbersAfter("the file for timestamps ");
  const std::vector<uint64_t> to = inquiry.NumbersAfter(" to ");
  const std::vector<uint64_t> at = inquiry.NumbersAfter("the ledger at ");
  const std::vector<std::string> keys = NamedKeys(inquiry);
  const auto key = absl::c_find_if(keys, storage::IsElementKey);
  if (from.empty() || to.empty() || at.empty() || key == keys.end()) return std::nullopt;
  const Past& past = inquiry.past;
  const Version* const version =
      Newest(past.VersionsOf(kSource, *key), Timestamp(at[0]), [](const Version&) { return true; });
  if (version == nullptr) return std::nullopt;
  const Write& commit = past.write(version->written);
  const Write* const finish = FindFinish(past, commit.group, Timestamp(to[0]));
  const size_t until = finish == nullptr ? 0 : finish->position;
  const bool in_delta = inquiry.oracle == "delta" && version->ts.value() > from[0];
  const std::string* const record = FindChangeRecord(commit, *key);
  const Write* const trim =
      in_delta && record != nullptr ? FindTrim(past, *record, until) : nullptr;

  Cause cause;
  cause.subject =
      absl::StrCat(KeyText(*key), " in the file for timestamps ", from[0], " to ", to[0]);
  const std::string state = VersionText(*key, version);
  cause.before = {commit.event, absl::StrCat(state, ", stored when ", WriteText(past, commit))};
  const auto blame = [&](const Write& write, std::string after) {
    cause.step = inquiry.StepOf(write);
    cause.after = std::move(after);
    return cause;
  };
  if (finish != nullptr && commit.position > until) {
    cause.before = {0, "the commit was still under way when the file was read"};
    return blame(*finish, absl::StrCat("the file lacks ", state, ", which was stored only at ",
                                       TimeText(inquiry.journal, commit.event)));
  }
  if (in_delta && record == nullptr) {
    const Version* const old =
        Stored(past.VersionsOf(kSource, *key), kMaxTimestamp, commit.position - 1);
    cause.before = {old == nullptr ? 0 : past.write(old->written).event, VersionText(*key, old)};
    return blame(commit, absl::StrCat(state, ", but the change log has no record of that"));
  }
  if (trim != nullptr)
    return blame(*trim, "its change record is gone before the delta is finished");
  if (!in_delta && version->removed < until && !version->tombstone) {
    return blame(past.write(version->removed), "the version is gone before the file is finished");
  }
  cause.notes = {"The shard held the right data, so the file was read or written wrongly."};
  if (finish != nullptr) return blame(*finish, "the finished file differs from the shard");
  cause.proven = false;
  cause.before = {0, "no entry marks the end of this file"};
  return blame(commit, state);
}

}  // namespace graphdb::sim::cause
