// Goal: a restore of a snapshot and its deltas yields the source's graph, also after a crash at any
// step, and everything else is refused without a change. Method: the simulated engine, files of an
// imaginary source, and storage::DigestScan as an independent reader of the result.
#include "core/migrate/restore.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "core/graph/element_digest.h"
#include "core/migrate/testing/source_history.h"
#include "core/snapshot/verify.h"
#include "core/storage/elements.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "sim/env/mutants_on.h"
#include "sim/env/sim_bulk_load.h"
#include "sim/env/sim_kv.h"

namespace graphdb::migrate {
namespace {

using storage::RestoreMarker;
using ::testing::HasSubstr;
using State = RestoreMarker::State;
using Result = absl::StatusOr<RestoreMarker>;
using Entries = std::map<std::string, std::string>;

const Restore::Options kFull = {};
const Restore::Options kDelta = {.incremental = true};
const Restore::Options kForce = {.force_consistency = true};
const Restore::Options kForceDelta = {.incremental = true, .force_consistency = true};
constexpr uint64_t kNever = ~uint64_t{0};

class TextSource : public env::ImportSource {
 public:
  explicit TextSource(std::string text) : text_(std::move(text)) {}
  absl::StatusOr<std::string> Read(uint64_t offset, uint64_t bytes) override {
    bytes_read += offset >= text_.size() ? 0 : std::min(bytes, text_.size() - offset);
    return offset >= text_.size() ? std::string() : text_.substr(offset, bytes);
  }
  uint64_t bytes_read = 0;

 private:
  std::string text_;
};

// A machine with an engine. Every restore ends with a power cut, so only what is durable stays.
class Folder {
 public:
  Folder() { Boot(); }

  // kAborted if the power fails first, after `events_max` events.
  Result Run(const std::string& file, Restore::Options options = kFull,
             uint64_t events_max = kNever) {
    TextSource source(file);
    sim::SimBulkLoad load(*kv_, *scheduler_, /*batch_entries=*/16);
    options.limits = {.piece_bytes = 4000, .compare_entries = 16};
    std::optional<Result> result;
    auto restore =
        std::make_shared<Restore>(Restore::Ports{source, *kv_, load, *scheduler_, changes}, options,
                                  [&](Result r) { result = std::move(r); });
    restore->Start();
    for (uint64_t n = 0; n < events_max && !result.has_value(); ++n) EXPECT_TRUE(loop_.RunOne());
    outcome = restore->outcome();
    EXPECT_LE(source.bytes_read, file.size()) << "the file is read once";
    restore.reset();
    CutPower();
    return result.value_or(absl::AbortedError("power cut"));
  }

  // The message of a restore that must fail with `code` and change nothing.
  std::string Refusal(const std::string& file, const Restore::Options& options,
                      absl::StatusCode code = absl::StatusCode::kFailedPrecondition) {
    const Entries before = entries();
    const absl::Status status = Run(file, options).status();
    EXPECT_EQ(status.code(), code) << status;
    EXPECT_TRUE(entries() == before);
    return std::string(status.message());
  }

  // Whether the graph at the timestamp of a full snapshot is the snapshot's.
  bool HasGraphOf(const std::string& snapshot) const {
    const snapshot::SnapshotSummary file = SummaryOf(snapshot);
    storage::DigestScan scan(*kv_, storage::SlotSet::All(), file.header.to_seq,
                             graph::kDefaultDigestKey);
    while (!*scan.Step(1000)) {
    }
    return scan.result().exact == file.digest.exact && scan.result().symmetric();
  }

  // Whether a node would start, with exactly the state of a full snapshot.
  bool Is(const std::string& snapshot) const {
    const snapshot::SnapshotSummary file = SummaryOf(snapshot);
    const std::optional<RestoreMarker> found = marker();
    return found.has_value() && found->state == State::kComplete && HasGraphOf(snapshot) &&
           found->to_seq == file.header.to_seq && found->id_bound >= file.IdBound() &&
           found->nodes == file.digest.nodes && found->edges == file.digest.edges &&
           found->digest == file.digest.exact.ToHex() && Newest() <= found->to_seq;
  }

  std::optional<RestoreMarker> marker() const { return *storage::ReadRestoreMarker(*kv_); }
  bool ClaimsNoGarbage() const { return *storage::IsFullRestore(*kv_, *marker()); }
  absl::Status NodeStart() const { return storage::CheckRestoreFinished(marker()); }
  Entries entries() const {
    Entries all;
    for (auto it = kv_->Iterate("", "\xff"); it->Valid(); it->Next())
      all.emplace(it->key(), it->value());
    return all;
  }

  // An unset value deletes the key.
  void Tamper(const std::string& key, const std::optional<std::string>& value) {
    env::KvBatch batch;
    value.has_value() ? batch.Put(key, *value) : batch.Delete(key);
    ASSERT_TRUE(kv_->Write(storage::kRestoreGroup, LogIndex(1), std::move(batch)).ok());
    kv_->RequestFlush([](absl::Status status) { EXPECT_TRUE(status.ok()); });
    while (loop_.RunOne()) {
    }
  }

  Restore::Outcome outcome = Restore::Outcome::kWritten;
  Random losses{1};
  LaterChanges* changes = nullptr;

 private:
  static constexpr sim::ActorId kActor = sim::NodeActor(NodeId(0));

  static snapshot::SnapshotSummary SummaryOf(const std::string& file) {
    TextSource source(file);
    return *snapshot::VerifySnapshot(
        [&](uint64_t offset, uint64_t bytes) { return source.Read(offset, bytes); });
  }
  Timestamp Newest() const {
    Timestamp newest;
    for (const storage::Tag tag : kElementTags) {
      const storage::ScanOptions one_page{
          .ts = Timestamp(), .entries_max = SIZE_MAX, .visits_max = SIZE_MAX};
      const auto page = storage::ScanAt(*kv_, storage::LogicalRange(tag, kAllSlots), one_page);
      EXPECT_FALSE(page->next.has_value());
      newest = std::max(newest, page->newest);
    }
    return newest;
  }
  void Boot() {
    life_ = loop_.Begin(kActor);
    scheduler_ = std::make_unique<sim::SimScheduler>(loop_, clock_, life_);
    kv_ = std::make_unique<sim::SimKv>(*scheduler_, store_, Random(1), faults_);
  }
  void CutPower() {
    loop_.End(kActor);
    kv_.reset();
    store_.Crash(losses);
    Boot();
  }

  sim::EventLoop loop_{1};
  sim::SimClock clock_{loop_, sim::ClockModel()};
  sim::Life life_;
  sim::KvFaults faults_;
  sim::SimKvState store_;
  std::unique_ptr<sim::SimScheduler> scheduler_;
  std::unique_ptr<sim::SimKv> kv_;
};

SourceHistory RandomSource(uint64_t seed, char cluster = 'c') {
  SourceHistory source(cluster);
  source.AddRandomTransactions(seed, 300);
  return source;
}

// Nodes 1 to 3 and the relationship 7 from 1 to 2, at timestamps up to 9.
SourceHistory SmallSource() {
  SourceHistory source;
  for (uint64_t id = 1; id <= 3; ++id) source.PutNode(id, id);
  source.PutRelationship(9, 7, 1, 2);
  return source;
}

// The rules of a delta as predicates, so that the last test can plant a bug in each.

bool DeltasLeadToTheSource(uint64_t seed) {
  const SourceHistory source = RandomSource(seed);
  Folder folder;
  return folder.Run(source.Snapshot(100)).ok() && folder.Is(source.Snapshot(100)) &&
         folder.Run(source.Delta(100, 200), kDelta).ok() && folder.Is(source.Snapshot(200)) &&
         folder.Run(source.Delta(50, 300), kDelta).ok() && folder.Is(source.Snapshot(300)) &&
         folder.HasGraphOf(source.Snapshot(150));
}

bool ACrashedDeltaIsRefusedAndRerun(uint64_t seed) {
  const SourceHistory source = RandomSource(seed);
  const std::string base = source.Snapshot(200);
  const std::string delta = source.Delta(200, 260);
  const std::string goal = source.Snapshot(260);
  for (uint64_t events = 0;; ++events) {
    Folder folder;
    folder.losses = Random(seed + events);
    if (!folder.Run(base).ok()) return false;
    if (!absl::IsAborted(folder.Run(delta, kDelta, events).status())) return folder.Is(goal);
    const bool safe = !folder.NodeStart().ok() || folder.Is(base) || folder.Is(goal);
    if (!safe || !folder.HasGraphOf(base)) return false;
    if (!folder.Run(delta, kDelta).ok() || !folder.Is(goal)) return false;
  }
}

bool IsRefusedAfterTheBase(const std::string& delta) {
  Folder folder;
  return folder.Run(SmallSource().Snapshot(10)).ok() && !folder.Run(delta, kDelta).ok();
}

TEST(RestoreTest, ASnapshotLeavesTheGraphAndTheMarker) {
  Folder folder;
  const Result result = folder.Run(SmallSource().Snapshot(50));
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(*result, *folder.marker());
  EXPECT_EQ(result->id_bound, 8u);
  EXPECT_TRUE(folder.Is(SmallSource().Snapshot(50)));
  EXPECT_TRUE(folder.HasGraphOf(SmallSource().Snapshot(2))) << "each at its own timestamp";
  EXPECT_EQ(storage::EncodeRestoreMarker(*result)[0], 1) << "older programs can read it";
}

TEST(RestoreTest, OnlyASnapshotAloneIsKnownToLeaveNoGarbage) {
  struct BackupLog : LaterChanges {
    absl::Status Advance(snapshot::SnapshotHeader*) const override { return absl::OkStatus(); }
    bool done() const override { return read; }
    absl::Status Next(absl::FunctionRef<absl::Status(const snapshot::SnapshotRecord&)>) override {
      read = true;
      return absl::OkStatus();
    }
    bool read = false;
  } log;
  Folder folder;
  ASSERT_TRUE(folder.Run(SmallSource().Snapshot(10)).ok());
  EXPECT_TRUE(folder.ClaimsNoGarbage());
  ASSERT_TRUE(folder.Run(SmallSource().Delta(10, 50), kDelta).ok());
  EXPECT_FALSE(folder.ClaimsNoGarbage());

  Folder from_backup;
  from_backup.changes = &log;
  ASSERT_TRUE(from_backup.Run(SmallSource().Snapshot(10)).ok());
  EXPECT_FALSE(from_backup.ClaimsNoGarbage());
}

TEST(RestoreTest, AnEmptyGraphAndAnEmptyDeltaAreRestored) {
  Folder folder;
  ASSERT_TRUE(folder.Run(SourceHistory().Snapshot(5)).ok());
  ASSERT_TRUE(folder.Run(SourceHistory().Delta(5, 8), kDelta).ok());
  EXPECT_TRUE(folder.Is(SourceHistory().Snapshot(8)));
}

TEST(RestoreTest, TheSameSnapshotChangesNothingAndAnotherIsRefused) {
  Folder folder;
  ASSERT_TRUE(folder.Run(SmallSource().Snapshot(10)).ok());
  folder.Refusal(SmallSource().Snapshot(10), kFull, absl::StatusCode::kOk);
  EXPECT_EQ(folder.outcome, Restore::Outcome::kUnchanged);
  EXPECT_THAT(folder.Refusal(SmallSource().Snapshot(11), kFull),
              HasSubstr(SourceHistory::IdOf(10)));
  EXPECT_THAT(folder.Refusal(RandomSource(1).Snapshot(10), kFull), HasSubstr("another digest"));
}

TEST(RestoreTest, ForeignDataIsNeverTouched) {
  for (const std::string& key :
       {storage::ShardKey(storage::Tag::kShardMeta, ShardId(0), "applied"),
        std::string("\x00\x01", 2), storage::SlotKey(storage::Tag::kTxnRecord, Slot(1), "t")}) {
    Folder folder;
    ASSERT_TRUE(folder.Run(SmallSource().Snapshot(10)).ok());
    folder.Tamper(key, "x");
    folder.Refusal(SmallSource().Snapshot(10), kFull, absl::StatusCode::kOk);
    EXPECT_THAT(folder.Refusal(SmallSource().Snapshot(11), kFull), HasSubstr("graphdb-cli import"));
    EXPECT_THAT(folder.Refusal(SmallSource().Snapshot(10), kForce),
                HasSubstr("graphdb-cli import"));
    EXPECT_THAT(folder.Refusal(SmallSource().Delta(10, 12), kDelta),
                HasSubstr("graphdb-cli import"));
  }
  Folder folder;
  folder.Tamper(storage::NodeKey(ElementId(1)), "x");
  EXPECT_THAT(folder.Refusal(SmallSource().Snapshot(10), kFull),
              HasSubstr("no record of a restore"));
}

TEST(RestoreTest, ABadSnapshotLeavesNothing) {
  const auto refusal = [](const std::string& file) {
    return Folder().Refusal(file, kFull, absl::StatusCode::kDataLoss);
  };
  const std::string whole = SmallSource().Snapshot(10);
  EXPECT_THAT(refusal(whole.substr(0, whole.size() - 2)), HasSubstr("line "));
  SourceHistory dangling = SmallSource();
  dangling.PutRelationship(10, 8, 1, 99);
  EXPECT_THAT(refusal(dangling.Snapshot(10)), HasSubstr("relationship 8 is attached to node 99"));
  for (const uint64_t ts : {9, 10}) {
    SourceHistory twice = SmallSource();
    twice.PutRelationship(ts, 7, 2, 3);
    EXPECT_THAT(refusal(twice.Snapshot(10)), HasSubstr("relationship 7 is there twice"));
  }
}

TEST(RestoreTest, ACrashedSnapshotIsRefusedAndGivesWayToAnyOther) {
  const std::string first = RandomSource(1, 'a').Snapshot(300);
  const std::string second = RandomSource(2).Snapshot(100);
  Folder fresh;
  ASSERT_TRUE(fresh.Run(second).ok());
  int unfinished = 0;
  for (uint64_t events = 0;; ++events) {
    Folder folder;
    folder.losses = Random(events);
    if (!absl::IsAborted(folder.Run(first, kFull, events).status())) break;
    if (folder.Is(first) || folder.entries().empty()) continue;
    ++unfinished;
    EXPECT_THAT(folder.NodeStart().ToString(), HasSubstr(SourceHistory::IdOf(300)));
    EXPECT_THAT(folder.Refusal(RandomSource(1, 'a').Delta(300, 301), kDelta),
                HasSubstr("has not finished"));
    ASSERT_TRUE(folder.Run(second).ok());
    EXPECT_TRUE(folder.entries() == fresh.entries());
  }
  EXPECT_GT(unfinished, 3);
}

TEST(RestoreDeltaTest, ChainedAndOverlappingDeltasLeadToTheSource) {
  for (uint64_t seed = 1; seed <= 50; ++seed) EXPECT_TRUE(DeltasLeadToTheSource(seed)) << seed;
}

TEST(RestoreDeltaTest, ACrashAtAnyStepKeepsTheBaseAndARerunFinishes) {
  for (uint64_t seed = 1; seed <= 3; ++seed)
    EXPECT_TRUE(ACrashedDeltaIsRefusedAndRerun(seed)) << seed;
}

TEST(RestoreDeltaTest, AShorterDeltaDoesNotFinishALongerOne) {
  const SourceHistory source = RandomSource(1);
  Folder folder;
  ASSERT_TRUE(folder.Run(source.Snapshot(100)).ok());
  for (uint64_t events = 0; folder.entries().size() < 400; events += 3) {
    ASSERT_FALSE(folder.Run(source.Delta(100, 300), kDelta, events).ok());
  }
  ASSERT_TRUE(folder.Run(source.Delta(100, 200), kDelta).ok());
  EXPECT_THAT(folder.NodeStart().ToString(), HasSubstr("needs the changes through timestamp 300"));
  ASSERT_TRUE(folder.Run(source.Delta(200, 300), kDelta).ok());
  EXPECT_TRUE(folder.Is(source.Snapshot(300)));
}

TEST(RestoreDeltaTest, ADeltaThatIsCoveredChangesNothing) {
  const SourceHistory source = RandomSource(1);
  Folder folder;
  ASSERT_TRUE(folder.Run(source.Snapshot(200)).ok());
  folder.Refusal(source.Delta(100, 200), kDelta, absl::StatusCode::kOk);
  // It holds elements that were deleted before the snapshot.
  folder.Refusal(source.Delta(1, 150), kForceDelta, absl::StatusCode::kOk);
  EXPECT_EQ(folder.outcome, Restore::Outcome::kUnchanged);
}

TEST(RestoreDeltaTest, RefusalsNameTheRemedy) {
  const SourceHistory source = RandomSource(1);
  Folder folder;
  EXPECT_THAT(folder.Refusal(source.Delta(100, 200), kDelta), HasSubstr("full snapshot first"));
  EXPECT_THAT(folder.Refusal(source.Delta(100, 200), kFull), HasSubstr("with --incremental"));
  ASSERT_TRUE(folder.Run(source.Snapshot(100)).ok());
  ASSERT_TRUE(folder.Run(source.Delta(100, 120), kDelta).ok());
  EXPECT_THAT(folder.Refusal(source.Snapshot(200), kDelta), HasSubstr("without --incremental"));
  const std::string command = absl::StrCat("graphdb-cli snapshot create --incremental FILE --base ",
                                           SourceHistory::IdOf(120, 100));
  EXPECT_THAT(folder.Refusal(source.Delta(121, 200), kDelta),
              testing::AllOf(HasSubstr("gap"), HasSubstr(command)));
  EXPECT_THAT(folder.Refusal(RandomSource(1, 'd').Delta(120, 200), kDelta),
              testing::AllOf(HasSubstr(std::string(32, 'd')), HasSubstr(command)));
  const std::string delta = source.Delta(120, 200);
  folder.Refusal(delta.substr(0, delta.size() - 2), kDelta, absl::StatusCode::kDataLoss);
}

TEST(RestoreDeltaTest, ADeltaThatWouldBreakTheGraphChangesNothing) {
  const auto refusal = [](const auto& change) {
    SourceHistory source = SmallSource();
    change(source);
    Folder folder;
    EXPECT_TRUE(folder.Run(source.Snapshot(10)).ok());
    return folder.Refusal(source.Delta(10, 20), kDelta, absl::StatusCode::kDataLoss);
  };
  EXPECT_THAT(refusal([](SourceHistory& s) { s.PutRelationship(11, 8, 1, 99); }),
              HasSubstr("relationship 8 is attached to node 99"));
  EXPECT_THAT(refusal([](SourceHistory& s) { s.DeleteNode(11, 2); }),
              HasSubstr("relationship 7 is attached to node 2, which the delta deletes"));
  EXPECT_THAT(refusal([](SourceHistory& s) { s.PutRelationship(11, 7, 2, 3); }),
              HasSubstr("used twice"));
}

TEST(RestoreRepairTest, AnyMissingOrChangedEntryIsRepaired) {
  const std::string file = RandomSource(1).Snapshot(60);
  Folder folder;
  ASSERT_TRUE(folder.Run(file, kForce).ok());
  const Entries good = folder.entries();
  folder.Refusal(file, kForce, absl::StatusCode::kOk);
  EXPECT_EQ(folder.outcome, Restore::Outcome::kUnchanged);
  const auto expect_repair = [&](const std::string& key, const std::optional<std::string>& value) {
    folder.Tamper(key, value);
    ASSERT_TRUE(folder.Run(file, kForce).ok());
    EXPECT_EQ(folder.outcome, Restore::Outcome::kRepaired) << storage::DescribeKey(key);
    EXPECT_TRUE(folder.entries() == good) << storage::DescribeKey(key);
  };
  for (const auto& [key, value] : good) {
    // Without this hint the cluster only looks for garbage once. Older releases did not write it.
    if (key == storage::NodeLocalKey("restore-full")) continue;
    expect_repair(key, std::nullopt);
    expect_repair(key, value.substr(0, value.size() - 1) + static_cast<char>(value.back() ^ 2));
  }
  for (const uint64_t ts : {60, 61}) {
    expect_repair(storage::VersionedKey(storage::NodeKey(ElementId(999)), Timestamp(ts)),
                  "\x01" + graph::EncodeNode({}));
  }
}

TEST(RestoreRepairTest, OnlyTheSameSourceAndNoOlderSnapshotReplaceAnIntactGraph) {
  const SourceHistory source = RandomSource(1);
  Folder folder;
  ASSERT_TRUE(folder.Run(source.Snapshot(200)).ok());
  EXPECT_THAT(folder.Refusal(RandomSource(1, 'd').Snapshot(200), kForce),
              HasSubstr("comes from database"));
  EXPECT_THAT(folder.Refusal(source.Snapshot(100), kForce), HasSubstr("older snapshot"));
  ASSERT_TRUE(folder.Run(source.Snapshot(300), kForce).ok());
  EXPECT_TRUE(folder.Is(source.Snapshot(300)));
}

TEST(RestoreRepairTest, ARepairFromTheBaseDoesNotLoseTheDeltasSilently) {
  SourceHistory source = SmallSource();
  source.PutNode(15, 4);
  const auto version = [](uint64_t id, uint64_t ts) {
    return storage::VersionedKey(storage::NodeKey(ElementId(id)), Timestamp(ts));
  };
  Folder folder;
  ASSERT_TRUE(folder.Run(source.Snapshot(10)).ok());
  ASSERT_TRUE(folder.Run(source.Delta(10, 20), kForceDelta).ok());
  folder.Refusal(source.Snapshot(10), kForce, absl::StatusCode::kOk);

  folder.Tamper(version(4, 15), std::nullopt);
  ASSERT_TRUE(folder.Run(source.Delta(10, 20), kForceDelta).ok());
  EXPECT_TRUE(folder.Is(source.Snapshot(20))) << "a delta repairs its own versions";

  folder.Tamper(version(3, 3), std::nullopt);
  EXPECT_THAT(folder.Refusal(source.Delta(10, 20), kForceDelta, absl::StatusCode::kDataLoss),
              HasSubstr("restore the full snapshot with --force-consistency"));
  for (uint64_t events = 0; !folder.Run(source.Snapshot(10), kForce, events).ok(); ++events) {
    ASSERT_LT(events, 100u);
  }
  EXPECT_THAT(folder.NodeStart().ToString(), HasSubstr("needs the changes through timestamp 20"));
  ASSERT_TRUE(folder.Run(source.Delta(10, 20), kDelta).ok());
  EXPECT_TRUE(folder.Is(source.Snapshot(20)));
}

TEST(RestoreMarkerTest, AnUnfinishedDeltaHasItsGoldenBytes) {
  const RestoreMarker marker{State::kDeltaPending, "a", "c", Timestamp(5), 6, 7, 8, "d",
                             Timestamp(9)};
  const std::string bytes = storage::EncodeRestoreMarker(marker);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "020301610163050000000000000006000000000000000700000000000000"
            "080000000000000001640900000000000000");
  EXPECT_EQ(*storage::DecodeRestoreMarker(bytes), marker);
  EXPECT_FALSE(storage::DecodeRestoreMarker(bytes.substr(0, bytes.size() - 1)).ok());
}

TEST(RestoreMarkerTest, IndexesHaveTheirGoldenBytes) {
  RestoreMarker marker{State::kComplete, "a", "c", Timestamp(5), 6, 7, 8, "d", Timestamp(0)};
  marker.indexes = {{"i", "", {"p", "q"}, false}, {"u", "L", {"p"}, true}};
  const std::string bytes = storage::EncodeRestoreMarker(marker);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "030201610163050000000000000006000000000000000700000000000000"
            "080000000000000001640000000000000000"
            "02"
            "016900000201700171"
            "0175014c01010170");
  EXPECT_EQ(*storage::DecodeRestoreMarker(bytes), marker);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(storage::DecodeRestoreMarker(bytes.substr(0, size)).ok());
  }
}

TEST(RestoreMarkerTest, KindsOfIndexesHaveTheirGoldenBytes) {
  RestoreMarker marker{State::kComplete, "a", "c", Timestamp(5), 6, 7, 8, "d", Timestamp(0)};
  marker.indexes = {{"f", "A", {"p"}, false, graph::IndexKind::kFullText, true, {"B"}, "cjk"},
                    {"t", "A", {"p"}, false, graph::IndexKind::kType, false, {}, "", 0, false, 6},
                    {"v", "A", {"p"}, false, graph::IndexKind::kVector, false, {}, "", 3, true}};
  const std::string bytes = storage::EncodeRestoreMarker(marker);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "050201610163050000000000000006000000000000000700000000000000"
            "080000000000000001640000000000000000"
            "03"
            "0166014100010170"
            "0174014100010170"
            "0176014100010170"
            "0000"
            "0301000000000000000003636a6b010142"
            "070000000000060000000000"
            "040203000000000000000000");
  EXPECT_EQ(*storage::DecodeRestoreMarker(bytes), marker);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(storage::DecodeRestoreMarker(bytes.substr(0, size)).ok());
  }
}

TEST(RestoreMarkerTest, AnalyzerVersionsHaveTheirGoldenBytes) {
  RestoreMarker marker{State::kComplete, "a", "c", Timestamp(5), 6, 7, 8, "d", Timestamp(0)};
  marker.indexes = {{"f", "A", {"p"}, false, graph::IndexKind::kFullText, true, {"B"}, "cjk"}};
  marker.indexes[0].analyzer_version = 2;
  const std::string bytes = storage::EncodeRestoreMarker(marker);
  EXPECT_EQ(absl::BytesToHexString(bytes),
            "060201610163050000000000000006000000000000000700000000000000"
            "080000000000000001640000000000000000"
            "01"
            "0166014100010170"
            "0000"
            "0301000000000000000003636a6b010142"
            "02000000");
  EXPECT_EQ(*storage::DecodeRestoreMarker(bytes), marker);
  EXPECT_FALSE(storage::DecodeRestoreMarker(bytes.substr(0, bytes.size() - 1)).ok());
}

TEST(RestoreDeltaTest, EachPlantedBugBreaksItsRule) {
  const std::pair<const char*, bool (*)()> rules[] = {
      {"rule-M1.restore-no-gap", [] { return IsRefusedAfterTheBase(SmallSource().Delta(11, 20)); }},
      {"rule-M1.restore-same-source",
       [] { return IsRefusedAfterTheBase(SourceHistory('d').Delta(10, 20)); }},
      {"rule-M1.restore-tombstones", [] { return DeltasLeadToTheSource(1); }},
      {"rule-M1.restore-delta-raises", [] { return DeltasLeadToTheSource(1); }},
      {"rule-M1.restore-delta-unfinished", [] { return ACrashedDeltaIsRefusedAndRerun(1); }},
      {"rule-M1.own-timestamp", [] { return DeltasLeadToTheSource(1); }},
      {"rule-M1.oracle-above-s", [] { return DeltasLeadToTheSource(1); }},
      {"rule-M1.ids-above-largest", [] { return DeltasLeadToTheSource(1); }},
      {"prop-P24.both-halves", [] { return DeltasLeadToTheSource(1); }},
      {"prop-P24.durable-first", [] { return DeltasLeadToTheSource(1); }},
  };
  for (const auto& [mutant, holds] : rules) {
    EXPECT_TRUE(holds()) << mutant;
    sim::SetActiveMutant(mutant);
    EXPECT_FALSE(holds()) << mutant;
    sim::SetActiveMutant("");
  }
}

}  // namespace
}  // namespace graphdb::migrate
