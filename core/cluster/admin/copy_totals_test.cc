// Goal: each kind of copy is complete or fails with an error that names the damage (rule K1).
// Method: a CopyingNode whose engine omits or has lost keys.
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/cluster/admin/admin.h"
#include "core/cluster/admin/recount.h"
#include "core/cluster/control/file_verification.h"
#include "core/cluster/replica/copy_answers.h"
#include "core/cluster/replica/damage.h"
#include "core/cluster/replica/replica_scan.h"
#include "core/cluster/testing/copying_node.h"
#include "core/shard/change_log.h"
#include "core/shard/index/counts.h"
#include "core/shard/index/version_reader.h"
#include "core/shard/planted.h"
#include "core/shard/records.h"
#include "core/storage/elements.h"

namespace graphdb::cluster {
namespace {

using storage::Tag;

storage::KeyRange KeysOfNode(uint64_t id) {
  return storage::PrefixRange(storage::NodeKey(ElementId(id)));
}
storage::KeyRange OutEdgesOf(uint64_t id) {
  return storage::EdgeRange(ElementId(id), graph::Direction::kOutgoing);
}

testing::AssertionResult NamesDamage(const absl::Status& status, absl::string_view finding) {
  if (absl::IsDataLoss(status) && absl::StrContains(status.message(), finding) &&
      absl::StrContains(status.message(), "`graphdb-cli node rebuild node1`")) {
    return testing::AssertionSuccess();
  }
  return testing::AssertionFailure() << status;
}

absl::Status BadFile() { return absl::DataLossError("000012.sst has a wrong checksum"); }

struct KindOfCopy {
  const char* name;
  void (*start)(CopyingNode& node);
  uint64_t complete;  // what it copies of the intact graph
};

constexpr KindOfCopy kPagedCopies[] = {
    {"snapshot", [](CopyingNode& node) { node.Snapshot(); }, 14},
    {"scan", [](CopyingNode& node) { node.Scan(/*relationships=*/false); }, 10},
    {"backfill", [](CopyingNode& node) { node.Backfill(); }, 22},
};

// The error of a backfill stops the migration, which takes another code.
absl::Status OutcomeOf(const CopyingNode& node) {
  const absl::Status status = node.result.value_or(absl::UnknownError("it has not ended"));
  return absl::IsOutOfRange(status) ? absl::DataLossError(status.message()) : status;
}

TEST(CopyTotalsTest, ACopyOfAnIntactGraphNeedsNoVerification) {
  for (const KindOfCopy& kind : kPagedCopies) {
    CopyingNode node;
    kind.start(node);
    EXPECT_EQ(OutcomeOf(node), absl::OkStatus()) << kind.name;
    EXPECT_EQ(node.copied, kind.complete) << kind.name;
  }
}

TEST(CopyTotalsTest, ACopyWithoutANodeFails) {
  for (const KindOfCopy& kind : kPagedCopies) {
    for (const bool lost : {false, true}) {
      EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.copy-counts", [&] {
        CopyingNode node;
        node.kv.omitted = KeysOfNode(7);
        if (lost) node.kv.Lose(std::exchange(node.kv.omitted, {}));
        kind.start(node);
        return NamesDamage(OutcomeOf(node),
                           "shard 0 found 9 nodes, but the shard has counted 10") &&
               node.halts().empty();
      })) << kind.name;
    }
  }
}

TEST(CopyTotalsTest, ACopyWithoutARelationshipFails) {
  CopyingNode snapshot;
  CopyingNode scan;
  CopyingNode backfill;
  snapshot.kv.omitted = scan.kv.omitted = backfill.kv.omitted = OutEdgesOf(2);
  snapshot.Snapshot();
  scan.Scan(/*relationships=*/true);
  backfill.Backfill();
  for (const CopyingNode* node : {&snapshot, &scan, &backfill}) {
    EXPECT_TRUE(NamesDamage(OutcomeOf(*node), "3 relationships, but the shard has counted 4"));
  }
  EXPECT_TRUE(absl::IsOutOfRange(backfill.result.value_or(absl::OkStatus())));
}

TEST(CopyTotalsTest, WithoutCountsACopyEndsOnlyAfterTheFilesAreVerified) {
  for (const KindOfCopy& kind : kPagedCopies) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.copy-files", [&] {
      CopyingNode node(StateWithCounts(false));
      kind.start(node);
      node.Wait(100);
      const bool waited = !node.result.has_value() && node.kv.verifications.size() == 1;
      node.kv.EndVerifications(absl::OkStatus());
      node.Wait();
      return waited && OutcomeOf(node).ok() && node.copied == kind.complete;
    })) << kind.name;
  }
}

TEST(CopyTotalsTest, ADamagedFileFailsTheCopyAndStopsTheNode) {
  for (const KindOfCopy& kind : kPagedCopies) {
    CopyingNode node(StateWithCounts(false));
    kind.start(node);
    node.kv.EndVerifications(BadFile());
    node.Wait();
    EXPECT_TRUE(NamesDamage(OutcomeOf(node), "000012.sst")) << kind.name;
    EXPECT_EQ(node.halts().size(), 1u) << kind.name;
  }
}

TEST(CopyTotalsTest, AVerificationThatFailsOrIsNotAnsweredIsNoDamageAndNoSuccess) {
  for (const bool silent : {false, true}) {
    CopyingNode node(StateWithCounts(false));
    node.Snapshot();
    node.answers_jobs = !silent;
    if (!silent) node.kv.EndVerifications(absl::ResourceExhaustedError("too many open files"));
    node.Wait(60);
    EXPECT_TRUE(absl::IsUnavailable(OutcomeOf(node))) << OutcomeOf(node);
    EXPECT_TRUE(node.halts().empty());
  }
}

TEST(CopyTotalsTest, CountsAreNotUsedForATimeThatTheyDoNotDescribe) {
  v1::ShardStateRecord trimmed = StateWithCounts(true);
  trimmed.mutable_indexes()->set_journal_from(kCopyAt.value() + 1);
  v1::ShardStateRecord followed = StateWithCounts(true);
  followed.mutable_live()->set_serves_from(kCopyAt.value() + 1);
  for (const v1::ShardStateRecord& state : {trimmed, followed}) {
    CopyingNode node(state);
    node.Scan(/*relationships=*/false);
    EXPECT_EQ(node.kv.verifications.size(), 1u);
    node.kv.EndVerifications(absl::OkStatus());
    node.Wait();
    EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
  }
}

TEST(CopyTotalsTest, ABackfillThatAnotherDriverBeganVerifiesTheFiles) {
  CopyingNode node;
  v1::LiveProgress progress;
  progress.set_copy_after(shard::AllKeysOf(Tag::kRelationship).begin);
  node.Backfill(progress);
  EXPECT_EQ(node.kv.verifications.size(), 1u);
  node.kv.EndVerifications(absl::OkStatus());
  node.Wait();
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
}

TEST(CopyTotalsTest, ABackfillWithoutTheRecordsOfRelationshipsVerifiesTheFiles) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.derived-keys", [] {
    CopyingNode node;
    node.kv.omitted = shard::AllKeysOf(Tag::kRelationship);
    node.Backfill();
    node.kv.EndVerifications(BadFile());
    node.Wait();
    return static_cast<bool>(NamesDamage(OutcomeOf(node), "000012.sst"));
  }));
}

TEST(CopyTotalsTest, AVerificationThatIsUnderWayDoesNotCountForALaterRequest) {
  CopyingNode node;
  control::PendingVerifications jobs[3];
  const auto poll = [&node](control::PendingVerifications& job) {
    Spawn(control::PollVerifications(node.context(), &job),
          [](const absl::Status& status) { EXPECT_TRUE(status.ok()) << status; });
    node.Wait();
    return job.empty();
  };
  for (control::PendingVerifications& job : jobs) {
    control::AddVerification(NodeId(0), kOnlyShard, &job);
    EXPECT_FALSE(poll(job));
  }
  node.kv.EndVerifications(absl::OkStatus());
  EXPECT_TRUE(poll(jobs[0]));
  EXPECT_FALSE(poll(jobs[1]));
  node.kv.EndVerifications(absl::OkStatus());
  EXPECT_TRUE(poll(jobs[1]));
  EXPECT_TRUE(poll(jobs[2]));
  EXPECT_TRUE(node.kv.verifications.empty());
}

TEST(CopyTotalsTest, AScanOfAReplicaSaysWhetherCountsConfirmIt) {
  for (const bool counted : {false, true}) {
    CopyingNode node(StateWithCounts(counted));
    node.ScanReplica();
    EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
    EXPECT_EQ(node.copied, 14u);
    EXPECT_EQ(node.uncounted, !counted);
  }
}

TEST(CopyTotalsTest, AScanOfADamagedReplicaFailsButLeavesTheNodeRunning) {
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.scan-counts", [] {
    CopyingNode node;
    node.kv.omitted = KeysOfNode(7);
    node.ScanReplica();
    return NamesDamage(OutcomeOf(node), "10 nodes, but the shard has counted 11") &&
           NamesDamage(node.TakeContradiction(), "shard repair --recount") && node.halts().empty();
  }));
}

TEST(CopyTotalsTest, AScanForARecountReportsTheLoss) {
  CopyingNode node;
  node.kv.Lose(KeysOfNode(7));
  node.ScanReplica(/*recount=*/true);
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
  EXPECT_EQ(node.miscount.ShortDebugString(),
            "found_nodes: 10 counted_nodes: 11 found_relationships: 4 counted_relationships: 4");
}

// One shard with three voters. Each scanned replica is a digest and the number of nodes it lacks.
std::string RecountAfter(const std::vector<std::pair<const char*, int>>& replicas) {
  v1::MetaStateView meta;
  meta.set_num_shards(1);
  v1::ReplicaReport& report = *meta.add_replicas();
  while (report.voters_size() < 3) report.add_voters();
  v1::Stats scans;
  for (const auto& [digest, lost] : replicas) {
    v1::ShardStats& scan = *scans.add_shards();
    scan.set_digest(digest);
    if (lost == 0) continue;
    scan.mutable_miscount()->set_found_nodes(scans.shards_size());  // writes go on meanwhile
    scan.mutable_miscount()->set_counted_nodes(scans.shards_size() + lost);
  }
  const auto shared = admin::SharedMiscounts(scans, meta);
  return !shared.ok() ? "refused" : shared->empty() ? "needless" : "recounted";
}

TEST(CopyTotalsTest, OnlyALossThatAllReplicasShareIsRecounted) {
  EXPECT_EQ(RecountAfter({{"a", 0}, {"a", 0}, {"a", 0}}), "needless");
  EXPECT_EQ(RecountAfter({{"a", 2}, {"a", 2}, {"a", 2}}), "recounted");
  EXPECT_EQ(RecountAfter({{"a", 2}, {"a", 2}}), "recounted");
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.recount-shared", [] {
    return RecountAfter({{"a", 2}}) == "refused" &&
           RecountAfter({{"a", 2}, {"a", 2}, {"b", 0}}) == "refused" &&
           RecountAfter({{"a", 0}, {"a", 0}, {"a", 2}}) == "refused" &&
           RecountAfter({{"a", 2}, {"b", 2}, {"a", 2}}) == "refused";
  }));
}

TEST(CopyTotalsTest, ACopyWithoutCountsHasOnlyTheFilesWithElementsVerified) {
  CopyingNode node(StateWithCounts(false));
  node.Snapshot();
  const auto covers = [&node](const std::string& key) {
    return absl::c_any_of(node.kv.last_verified.ranges, [&key](const auto& range) {
      return range.first <= key && key < range.second;
    });
  };
  EXPECT_TRUE(covers(KeysOfNode(7).begin));
  EXPECT_TRUE(covers(OutEdgesOf(2).begin));
  EXPECT_FALSE(covers(shard::JournalKey(kOnlyShard, Timestamp(60), "")));
  node.kv.EndVerifications(absl::OkStatus());
  node.Wait();
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
}

TEST(CopyTotalsTest, AnIntactShardIsTransferredWithoutVerification) {
  CopyingNode node;
  node.Transfer();
  EXPECT_EQ(OutcomeOf(node), absl::OkStatus());
  EXPECT_TRUE(node.halts().empty());
}

TEST(CopyTotalsTest, TheLastPieceOfADamagedShardIsNeverSent) {
  const std::pair<storage::KeyRange, const char*> cases[] = {
      {KeysOfNode(7), "10 nodes, but the shard has counted 11"},
      {OutEdgesOf(2), "3 relationships, but the shard has counted 4"},
      {storage::ShardKeyRange(Tag::kCount, kOnlyShard), "missed a record"},
      {storage::ShardKeyRange(Tag::kShardMeta, kOnlyShard), "missed a record"}};
  for (const auto& one : cases) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.transfer-counts", [&one] {
      CopyingNode node;
      node.kv.omitted = one.first;
      node.Transfer();
      return NamesDamage(OutcomeOf(node), one.second) && node.halts().empty();
    })) << one.second;
  }
}

TEST(CopyTotalsTest, WithoutCountsTheLastPieceWaitsForTheVerification) {
  for (const absl::Status& verified : {absl::OkStatus(), BadFile()}) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.transfer-files", [&verified] {
      CopyingNode node(StateWithCounts(false));
      node.Transfer();
      node.Wait(60);  // three times as long as a receiver waits for a piece
      node.ReceivePieces();
      const bool waited = !node.result.has_value() && node.keep_alives > 3;
      node.kv.EndVerifications(verified);
      node.ReceivePieces();
      return waited && node.result.has_value() == verified.ok() &&
             node.halts().empty() == verified.ok();
    })) << verified;
  }
}

TEST(CopyTotalsTest, ARestoredFolderIsUsedOnlyIfItsFilesAreIntact) {
  for (const absl::Status& verified : {absl::OkStatus(), BadFile()}) {
    EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.restored-files", [&verified] {
      CopyingNode node;
      bool founded = false;
      VerifyRestoredFiles(node.context().env, [&founded] { founded = true; });
      const bool waited = !founded;
      node.kv.EndVerifications(verified);
      return waited && founded == verified.ok() && node.halts().empty() == verified.ok();
    })) << verified;
  }
}

v1::ShardRequest RequestForChanges(uint64_t first, uint64_t end, bool packed) {
  v1::ShardRequest request;
  request.mutable_changes()->set_first(first);
  request.mutable_changes()->set_end(end);
  request.mutable_changes()->set_packed(packed);
  return request;
}

// Deltas and migrations read records one by one, and backups read them packed.
TEST(CopyTotalsTest, APageOfTheChangeLogWithAGapIsRefused) {
  for (uint64_t gap = 0; gap < kLoggedChanges; ++gap) {
    for (const bool packed : {false, true}) {
      EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.change-log", [gap, packed] {
        CopyingNode node;
        std::string number;
        PutBig64(&number, gap);
        node.kv.omitted =
            storage::PrefixRange(storage::ShardKey(Tag::kChangeLog, kOnlyShard, number));
        const uint64_t first = packed || gap + 1 == kLoggedChanges ? gap : 0;
        const v1::ShardResponse sent = node.Ask(RequestForChanges(first, kLoggedChanges, packed))
                                           .value_or(v1::ShardResponse());
        const absl::Status finding = node.TakeContradiction();
        return NamesDamage(finding, absl::StrCat("0 to 4, but record ", gap)) &&
               sent.status() == v1::SHARD_BUSY && !sent.has_changes() &&
               sent.message() == finding.message() && node.halts().empty();
      })) << gap;
    }
  }
}

TEST(CopyTotalsTest, AReplicaThatHasNotAppliedARecordYetIsNotDamaged) {
  CopyingNode node;
  for (const bool packed : {false, true}) {
    EXPECT_TRUE(node.Ask(RequestForChanges(0, kLoggedChanges + 2, packed)).has_value());
    EXPECT_TRUE(node.Ask(RequestForChanges(kLoggedChanges, 9, packed)).has_value());
  }
  EXPECT_EQ(node.TakeContradiction(), absl::OkStatus());
  EXPECT_TRUE(node.halts().empty());
}

TEST(CopyTotalsTest, TheFenceOfACutoverReportsADigestThatContradictsTheCounts) {
  const auto damage = [](uint64_t nodes, bool complete) {
    v1::ShardStateRecord state = StateWithCounts(true);
    v1::ShardDigest& digest = *state.mutable_live()->mutable_digest();
    digest.set_nodes(nodes);
    digest.set_relationships(4);
    digest.set_complete(complete);
    v1::ShardRequest fence;
    fence.mutable_control()->mutable_live_role()->mutable_role()->set_mode(v1::LIVE_FENCED);
    return CopyingNode(state).Ask(fence).value_or(v1::ShardResponse()).control().digest_damage();
  };
  EXPECT_EQ(damage(11, true), "");
  EXPECT_EQ(damage(6, false), "");
  EXPECT_TRUE(HoldsAndIsGuarded("rule-K1.live-digest", [&damage] {
    return absl::StrContains(damage(6, true), "6 nodes, but the shard has counted 11");
  }));
}

}  // namespace
}  // namespace graphdb::cluster
