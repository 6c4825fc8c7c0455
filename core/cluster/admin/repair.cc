// The job behind `shard repair`. It visits every key of every relationship, because any one of the
// three may be all that is left.
#include <memory>
#include <utility>
#include <vector>

#include "core/base/threshold.h"
#include "core/cluster/admin/jobs.h"
#include "core/cluster/admin/recount.h"
#include "core/cluster/control/range_read.h"
#include "core/graph/codec.h"
#include "core/shard/index/version_reader.h"
#include "core/txn/client/distributed_transaction.h"
#include "core/txn/client/relationship_repair.h"

namespace graphdb::cluster::admin {
namespace {

constexpr Threshold kPageEntries{"repair-page-entries", 500};
constexpr int kExamplesMax = 100;
constexpr int kAttemptsMax = 20;
constexpr Duration kPause = Duration::Milliseconds(250);

using Parts = std::vector<txn::StoredPart>;
using Repairs = std::vector<txn::Repaired>;

absl::StatusOr<txn::StoredPart> PartOf(const v1::ReadEntry& entry) {
  GRAPHDB_ASSIGN_OR_RETURN(const storage::LogicalKey key, storage::ParseLogicalKey(entry.key()));
  graph::RelationshipEnds ends{key.type, key.node, key.other};
  if (key.tag == storage::Tag::kRelationship) {
    GRAPHDB_ASSIGN_OR_RETURN(ends, graph::DecodeEnds(entry.value()));
  } else if (!key.outgoing) {
    std::swap(ends.start, ends.end);
  }
  return txn::StoredPart{entry.key(), {key.relationship, ends.type, ends.start, ends.end, {}}};
}

// A second transaction, so that clients who write the rest of the page do not conflict with it.
Task<absl::StatusOr<Repairs>> Apply(txn::TransactionManager& transactions, Repairs found) {
  Parts parts;
  for (txn::Repaired& one : found) parts.push_back(std::move(one.part));
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto txn, co_await transactions.Begin());
  GRAPHDB_CO_ASSIGN_OR_RETURN(Repairs done,
                              co_await txn::RepairRelationships(txn->view(), std::move(parts)));
  const absl::StatusOr<txn::CommitOutcome> outcome = co_await txn->Commit();
  if (!outcome.ok()) co_return outcome.status();
  co_return done;
}

// Advances `range` only if it succeeds.
Task<absl::StatusOr<Repairs>> RepairPage(control::JobRef job, storage::KeyRange* range) {
  txn::TransactionManager& transactions = job->context.host.transactions();
  GRAPHDB_CO_ASSIGN_OR_RETURN(const auto txn, co_await transactions.Begin());
  v1::ReadRequest read;
  read.set_read_ts(txn->start_ts().value());
  read.set_plain_scan(true);
  storage::KeyRange rest = *range;
  GRAPHDB_CO_ASSIGN_OR_RETURN(
      const v1::ReadRangeResult page,
      co_await control::ReadPage(job->context, read, &rest, static_cast<uint32_t>(kPageEntries())));
  Parts parts;
  for (const v1::ReadEntry& entry : page.entries()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::StoredPart part, PartOf(entry));
    parts.push_back(std::move(part));
  }
  absl::StatusOr<Repairs> repairs =
      co_await txn::RepairRelationships(txn->view(), std::move(parts));
  if (repairs.ok() && !repairs->empty() && job->request.repair().apply()) {
    repairs = co_await Apply(transactions, *std::move(repairs));
  }
  if (repairs.ok()) *range = std::move(rest);
  co_return repairs;
}

void Count(const txn::Repaired& repaired, v1::RepairReport* report) {
  if (repaired.kept) {
    report->set_completed(report->completed() + 1);
  } else {
    report->set_deleted(report->deleted() + 1);
  }
  if (report->examples_size() == kExamplesMax) return;
  const graph::Relationship& relationship = repaired.part.relationship;
  v1::RepairedRelationship* const example = report->add_examples();
  example->set_id(relationship.id.value());
  example->set_type(relationship.type);
  example->set_start(relationship.start.value());
  example->set_end(relationship.end.value());
  example->set_deleted(!repaired.kept);
}

bool MayPass(const absl::Status& status) {
  return absl::IsUnavailable(status) || absl::IsAborted(status) || absl::IsUnknown(status);
}

}  // namespace

control::JobResult Repair(control::JobRef job) {
  v1::ClientResponse response;
  v1::RepairReport* const report = response.mutable_admin()->mutable_repair();
  if (job->request.repair().recount()) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const std::vector<v1::Miscount> miscounts,
                                co_await Recount(job, job->request.repair().apply()));
    report->mutable_miscounts()->Add(miscounts.begin(), miscounts.end());
    report->set_counts_checked(true);
  }
  for (const storage::Tag tag : {storage::Tag::kEdge, storage::Tag::kRelationship}) {
    storage::KeyRange range = shard::AllKeysOf(tag);
    for (int failures = 0; range.begin < range.end;) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await job->WaitForCaller());
      const absl::StatusOr<Repairs> repairs = co_await RepairPage(job, &range);
      if (repairs.ok()) {
        failures = 0;
        for (const txn::Repaired& one : *repairs) Count(one, report);
        continue;
      }
      if (!MayPass(repairs.status()) || ++failures == kAttemptsMax) co_return repairs.status();
      co_await job->context.router.Sleep(kPause);
    }
  }
  co_return response;
}

}  // namespace graphdb::cluster::admin
