#include "sim/history/feed_log.h"

#include <map>
#include <optional>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace graphdb::sim {
namespace {

using EncodedChanges = std::multiset<std::string>;

std::string ChangesText(const EncodedChanges& changes) {
  std::string text;
  v1::ElementChange change;
  for (const std::string& bytes : changes) {
    if (change.ParseFromString(bytes)) {
      absl::StrAppend(&text, text.empty() ? "" : " and ", change.ShortDebugString());
    }
  }
  return text.empty() ? "none" : text;
}

EncodedChanges ExpectedChanges(const VersionHistory& model, const VersionHistory::State& writes,
                               bool with_before) {
  EncodedChanges changes;
  for (const auto& [key, version] : writes) {
    v1::ElementChange change = ElementOf(key, version);
    const std::optional<std::string> record = model.RecordBefore(key, version.at);
    if (with_before && change.deleted() && record.has_value()) {
      const v1::ElementChange last = ElementOf(key, {version.at, record});
      if (last.has_node()) {
        *change.mutable_before()->mutable_node_value() = last.node();
      } else {
        *change.mutable_before()->mutable_relationship_value() = last.relationship();
      }
    }
    changes.insert(change.SerializeAsString());
  }
  return changes;
}

// Each shard reaches the cluster version by itself, so one commit may have both forms.
bool IsEitherForm(const EncodedChanges& found, const EncodedChanges& with_before,
                  const EncodedChanges& without) {
  EncodedChanges stripped;
  v1::ElementChange change;
  for (const std::string& bytes : found) {
    if (!change.ParseFromString(bytes)) return false;
    if (change.has_before() && !with_before.contains(bytes)) return false;
    change.clear_before();
    stripped.insert(change.SerializeAsString());
  }
  return stripped == without;
}

}  // namespace

MaybeViolation FeedLog::Take(const v1::ChangeBatch& batch) {
  for (const v1::ChangedTransaction& part : batch.transactions()) {
    partial_.MergeFrom(part);
    if (part.cursor().empty()) continue;
    if (part.commit_timestamp() <= last_.value()) {
      return Mismatch("feed", "the commit after the cursor " + cursor_,
                      "one after " + TimestampText(last_),
                      absl::StrCat("commit ", part.commit_timestamp()));
    }
    received_.push_back(partial_);
    partial_.Clear();
    if (MaybeViolation violation = MoveTo(part.cursor())) return violation;
  }
  return batch.cursor().empty() ? std::nullopt : MoveTo(batch.cursor());
}

MaybeViolation FeedLog::MoveTo(const std::string& cursor) {
  uint64_t at = 0;
  if (!absl::SimpleAtoi(cursor.substr(cursor.find(':') + 1), &at) || at < last_.value()) {
    return Mismatch("feed", "the next cursor", AtLeast(cursor_), cursor);
  }
  cursor_ = cursor;
  last_ = Timestamp(at);
  if (first_ == Timestamp()) first_ = last_;
  return std::nullopt;
}

MaybeViolation FeedLog::Judge(const VersionHistory& model, Before before) const {
  std::map<Timestamp, VersionHistory::State> commits = model.Commits(first_, last_);
  for (const v1::ChangedTransaction& transaction : received_) {
    EncodedChanges found;
    for (const v1::ElementChange& change : transaction.changes()) {
      found.insert(change.SerializeAsString());
    }
    const auto commit = commits.extract(Timestamp(transaction.commit_timestamp()));
    EncodedChanges expected;
    if (!commit.empty()) {
      expected = ExpectedChanges(model, commit.mapped(), /*with_before=*/true);
      if (found == expected) continue;
      if (before == Before::kOptional &&
          IsEitherForm(found, expected, ExpectedChanges(model, commit.mapped(), false))) {
        continue;
      }
    }
    const Clue clue{.expected = ChangesText(expected), .observed = ChangesText(found)};
    return Violation{"feed",
                     absl::StrCat("the changes of commit ", transaction.commit_timestamp(),
                                  " differ from its versions: ", clue.observed.substr(0, 1000)),
                     clue};
  }
  if (commits.empty()) return std::nullopt;
  const auto& [at, writes] = *commits.begin();
  return Mismatch("feed", absl::StrCat("commit ", at.value()),
                  ChangesText(ExpectedChanges(model, writes, false)).substr(0, 1000), "none");
}

}  // namespace graphdb::sim
