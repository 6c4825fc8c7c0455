#include "prod/cli/migrate/both_sides.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/schema_rules.h"
#include "prod/cli/commands/compare.h"
#include "prod/cli/migrate/calls.h"
#include "prod/cli/migrate/status_report.h"
#include "prod/cli/text.h"

namespace graphdb::cli {
namespace {

// A count renews the hold after so many pages.
constexpr uint64_t kRenewEveryPages = 64;

absl::StatusOr<v1::HoldInfo> TakeHold(client::Client* client, uint64_t timestamp) {
  v1::AdminRequest request;
  request.mutable_hold()->set_take(timestamp);
  GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse response, client->Admin(std::move(request)));
  if (response.holds().holds().empty()) return absl::InternalError("the response has no hold");
  return response.holds().holds(0);
}

absl::StatusOr<std::vector<std::string>> SortedRows(client::Client* client,
                                                    const std::string& statement) {
  GRAPHDB_ASSIGN_OR_RETURN(const client::QueryResult result,
                           client->Query(statement, {}, /*read_only=*/true));
  std::vector<std::string> rows;
  rows.reserve(result.rows.size());
  for (const v1::Row& row : result.rows) rows.push_back(row.SerializeAsString());
  std::sort(rows.begin(), rows.end());
  return rows;
}

}  // namespace

BothSides::BothSides(Invocation* call, v1::MigrationStatus status, ConnectOptions source)
    : call_(call), status_(std::move(status)) {
  source_.target = std::move(source);
  cluster_.target.long_running = true;
}

// A hold that cannot be released ends with its lease.
BothSides::~BothSides() {
  for (const Side* side : {&source_, &cluster_}) {
    if (side->hold.empty()) continue;
    v1::AdminRequest request;
    request.mutable_hold()->set_release(side->hold);
    side->admin->Admin(std::move(request)).IgnoreError();
  }
}

absl::Status BothSides::Open() {
  if (!opened_.has_value()) opened_ = TakeHolds();
  return *opened_;
}

absl::Status BothSides::TakeHolds() {
  if (status_.phase() != v1::MIGRATION_STREAMING) {
    return absl::FailedPreconditionError(
        absl::StrCat("there is no up-to-date source to compare with, because the phase is ",
                     PhaseText(status_.phase())));
  }
  if (status_.paused()) return absl::FailedPreconditionError("the migration is paused");
  for (Side* side : {&source_, &cluster_}) {
    side->admin = call_->Connect(side->target);
    if (side->admin == nullptr) return absl::InvalidArgumentError("--source is not valid");
  }
  GRAPHDB_RETURN_IF_ERROR(CheckIsSource(source_.admin, status_));
  // The follower chooses the timestamp, because it is behind.
  Side& follower = status_.cluster_is_primary() ? source_ : cluster_;
  Side& primary = status_.cluster_is_primary() ? cluster_ : source_;
  GRAPHDB_ASSIGN_OR_RETURN(const v1::HoldInfo first, TakeHold(follower.admin, 0));
  follower.hold = first.id();
  if (!first.copied()) return absl::AbortedError("the sides have changed their roles");
  timestamp_ = first.timestamp();
  GRAPHDB_ASSIGN_OR_RETURN(const v1::HoldInfo second, TakeHold(primary.admin, timestamp_));
  primary.hold = second.id();
  for (Side* side : {&source_, &cluster_}) {
    side->target.read_at = timestamp_;
    side->reader = call_->Connect(side->target);
    if (side->reader == nullptr) return absl::InvalidArgumentError("--source is not valid");
  }
  return absl::OkStatus();
}

// A scan has no limit on the size of the graph, unlike a query.
absl::StatusOr<uint64_t> BothSides::Count(const Side& side, bool relationships) const {
  v1::AdminRequest request;
  v1::ScanRequest* const scan = request.mutable_scan();
  scan->set_timestamp(timestamp_);
  scan->set_copied(true);
  scan->set_relationships(relationships);
  scan->mutable_tally();
  uint64_t count = 0;
  for (uint64_t pages = 1;; ++pages) {
    GRAPHDB_ASSIGN_OR_RETURN(const v1::AdminResponse response, side.admin->Admin(request));
    count += static_cast<uint64_t>(response.scan().elements_size());
    if (response.scan().next().empty()) return count;
    scan->set_cursor(response.scan().next());
    *scan->mutable_tally() = response.scan().tally();
    if (pages % kRenewEveryPages != 0) continue;
    for (const Side* held : {&source_, &cluster_}) {
      v1::AdminRequest renew;
      renew.mutable_hold()->set_renew(held->hold);
      GRAPHDB_RETURN_IF_ERROR(held->admin->Admin(std::move(renew)).status());
    }
  }
}

Finding BothSides::CompareCounts(bool relationships) {
  if (const absl::Status opened = Open(); !opened.ok()) return NotMeasured(opened);
  const absl::StatusOr<uint64_t> source = Count(source_, relationships);
  if (!source.ok()) return NotMeasured(source.status());
  const absl::StatusOr<uint64_t> cluster = Count(cluster_, relationships);
  if (!cluster.ok()) return NotMeasured(cluster.status());
  return Judge(*source == *cluster, absl::StrCat(*cluster, " on the cluster and ", *source,
                                                 " on the source at timestamp ", timestamp_));
}

Finding BothSides::CompareQueries(const std::vector<std::string>& statements) {
  if (const absl::Status opened = Open(); !opened.ok()) return NotMeasured(opened);
  int64_t rows = 0;
  for (const std::string& statement : statements) {
    const absl::StatusOr<std::vector<std::string>> expected = SortedRows(source_.reader, statement);
    if (!expected.ok()) {
      return NotMeasured(
          absl::StrCat("the source cannot run ", statement, ": ", expected.status().message()));
    }
    const absl::StatusOr<std::vector<std::string>> found = SortedRows(cluster_.reader, statement);
    if (!found.ok()) return Judge(false, absl::StrCat(statement, ": ", found.status().message()));
    if (*found != *expected) return Judge(false, "the results differ for " + statement);
    rows += static_cast<int64_t>(found->size());
  }
  if (rows == 0) return NotMeasured("the statements return no rows; give others with --query");
  return Judge(true, absl::StrCat(CountText(rows, "equal row"), " at timestamp ", timestamp_));
}

Finding BothSides::CompareIndexes() {
  if (status_.phase() != v1::MIGRATION_STREAMING || status_.paused()) {
    return {Verdict::kSkipped, "there is no up-to-date source to compare with"};
  }
  if (const absl::Status opened = Open(); !opened.ok()) return NotMeasured(opened);
  const absl::StatusOr<migrate::IndexDifferences> found = migrate::CompareIndexes(
      AdminCallOf(source_.admin, "source"), AdminCallOf(cluster_.admin, "cluster"));
  if (!found.ok()) return NotMeasured(found.status());
  std::string value = absl::StrCat(found->in_both, " on both sides");
  for (const graph::IndexDefinition& one : found->only_in_source) {
    absl::StrAppend(&value, "; ", graph::Describe(one), " is only on the source");
  }
  for (const graph::IndexDefinition& one : found->only_in_target) {
    absl::StrAppend(&value, "; ", graph::Describe(one), " is only on the cluster");
  }
  return Judge(found->only_in_source.empty(), value);
}

}  // namespace graphdb::cli
