#include "core/cluster/control/past.h"

#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cluster/control/version_gate.h"
#include "core/shard/cluster_version.h"
#include "core/shard/time_marks.h"

namespace graphdb::cluster::control {
namespace {

// A client's clock may be ahead by this much. Such a time stands for the present.
constexpr int64_t kAheadMsMax = 1000;
constexpr int kLookupsMax = 3;

absl::StatusOr<Timestamp> ChooseTimestamp(const NamedMoment& moment, const v1::FoundMarks& found) {
  const std::string named = moment.ToString();
  if (moment.is_time() ? moment.unix_ms > found.now_unix_ms() + kAheadMsMax
                       : moment.timestamp.value() > found.last_timestamp()) {
    return absl::FailedPreconditionError(
        absl::StrCat(named, " is in the future; the database is at ",
                     MomentTimeText(found.now_unix_ms()), ", timestamp ", found.last_timestamp()));
  }
  if (found.oldest().timestamp() == 0)
    return absl::UnavailableError("the database has only just begun to keep its past; try again");
  const std::vector<shard::TimeMark> marks = shard::UnpackMarks(found.marks());
  if (marks.size() > 1 && !GRAPHDB_MUTANT("rule-B5.ambiguous-read")) {
    std::vector<Timestamp> choices;
    choices.reserve(marks.size());
    for (const shard::TimeMark& mark : marks) choices.push_back(mark.timestamp);
    return shard::AmbiguousTime(named, choices);
  }
  const Timestamp at = marks.empty() ? moment.timestamp : marks.back().timestamp;
  if (at.value() < found.oldest().timestamp()) {
    return absl::FailedPreconditionError(absl::StrCat(
        named, " is no longer kept; the oldest moment that can be read is ",
        MomentTimeText(found.oldest().unix_ms() + 1), ", timestamp ", found.oldest().timestamp(),
        ". Restore a backup to go further back, or raise history.retention for the future"));
  }
  if (at.value() < found.replaced_at()) {
    return absl::FailedPreconditionError(absl::StrCat(
        named, " cannot be read, because an import or a recovery replaced the graph at timestamp ",
        found.replaced_at()));
  }
  return at;
}

}  // namespace

graph::History HistoryOf(const v1::MetaStateView& meta) {
  if (!meta.has_history()) return {absl::BytesToHexString(meta.cluster_id()), "", Timestamp()};
  const v1::History& history = meta.history();
  return {history.id(), history.parent(), Timestamp(history.forked_at())};
}

std::vector<graph::UserRecord> UsersOf(const v1::MetaStateView& meta) {
  std::vector<graph::UserRecord> users;
  for (const v1::User& user : meta.users().users()) {
    const auto role = static_cast<graph::UserRecord::Role>(user.role());
    users.push_back({user.name(), role, user.password_hash()});
  }
  return users;
}

Task<absl::StatusOr<v1::MetaStateView>> AwaitOperationsVersion(const Context& context,
                                                               const char* feature) {
  return AwaitClusterVersion(context, absl::StrCat(feature, " needs"),
                             shard::VersionWith(&shard::Features::operations));
}

Task<absl::StatusOr<v1::FoundMarks>> FindMarks(const Context& context, v1::FindMarks request) {
  v1::MetaRequest whole;
  *whole.mutable_find_marks() = std::move(request);
  absl::StatusOr<v1::MetaResponse> answer = co_await context.router.AskMeta(std::move(whole));
  if (!answer.ok()) co_return absl::UnavailableError(answer.status().message());
  if (!answer->has_marks()) co_return absl::UnavailableError(answer->message());
  co_return std::move(*answer->mutable_marks());
}

Task<absl::StatusOr<Timestamp>> ResolveMoment(const Context& context, NamedMoment moment) {
  if (context.options.history.retention == Duration()) {
    co_return absl::FailedPreconditionError("the past is not kept, because history.retention is 0");
  }
  if (!context.router.features().operations) {
    const auto meta = co_await AwaitOperationsVersion(context, "reading the past");
    GRAPHDB_CO_RETURN_IF_ERROR(meta.status());
  }
  v1::FindMarks request;
  if (moment.is_time()) request.set_before_unix_ms(moment.unix_ms);
  for (int lookup = 0; lookup < kLookupsMax; ++lookup) {
    const absl::StatusOr<Timestamp> now = co_await context.router.GetTimestamp();
    if (!now.ok()) co_return absl::UnavailableError(now.status().message());
    GRAPHDB_CO_ASSIGN_OR_RETURN(const v1::FoundMarks found, co_await FindMarks(context, request));
    // A leader that does not know of `now` has been deposed, or has only just been elected.
    if (found.last_timestamp() >= now->value()) co_return ChooseTimestamp(moment, found);
  }
  co_return absl::UnavailableError(
      "the leader of the meta group is changing, or its history.retention is 0; try again");
}

}  // namespace graphdb::cluster::control
