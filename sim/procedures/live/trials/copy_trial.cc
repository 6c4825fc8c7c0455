// Copies of a graph from shards that omit keys, cannot tell their counts, or have lost their
// versions, and from nodes whose files are damaged or that do not answer (rule K1).
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "core/cluster/control/file_verification.h"
#include "core/cluster/control/snapshot_source.h"
#include "core/cluster/live/backfill.h"
#include "core/cluster/replica/piece_codec.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"
#include "sim/procedures/live/trials/scripted_sides.h"
#include "sim/procedures/live/trials/trials.h"

namespace graphdb::sim::jobs {
namespace {

constexpr Timestamp kCopiedAt{700};

// Serves a small graph from the shards of a node, with at most one flaw.
class FlawedGraph {
 public:
  enum Flaw : uint8_t {
    kNone,
    kOmitsNode,
    kOmitsRelationship,
    kOmitsDerivedKey,
    kCollected,
    kMoved
  };
  enum Files : uint8_t { kIntact, kSlow, kOftenSilent, kDamaged, kGone };

  FlawedGraph(Random& rng, ScriptedNode& node, Findings& findings)
      : flaw(Pick(rng, {kNone, kNone, kNone, kNone, kOmitsNode, kOmitsRelationship,
                        kOmitsDerivedKey, kOmitsDerivedKey, kCollected, kMoved})),
        files(Pick(rng, {kIntact, kSlow, kOftenSilent, kDamaged, kGone})),
        counted(rng.Chance(1, 2)),
        rng_(rng),
        findings_(findings),
        map_(shard::ShardMap::Equal(node.options.num_shards)) {
    const uint64_t first = 1 + rng.Below(1'000);
    const graph::Relationship edge{
        RelationshipId(first), "R", ElementId(first), ElementId(first + 1), {}};
    keys_ = {storage::OutKey(edge), storage::InKey(edge), storage::RelationshipKey(edge.id)};
    for (uint64_t id = first; id < first + 4; ++id) keys_.insert(storage::NodeKey(ElementId(id)));
    served = keys_;
    if (flaw == kOmitsNode) served.erase(storage::NodeKey(edge.end));
    if (flaw == kOmitsRelationship) served.erase(storage::OutKey(edge));
    if (flaw == kOmitsDerivedKey) served.erase(storage::InKey(edge));
    node.on_read = std::bind_front(&FlawedGraph::Read, this);
    node.on_node = std::bind_front(&FlawedGraph::Verify, this);
  }

  bool miscounts() const { return counted && (flaw == kOmitsNode || flaw == kOmitsRelationship); }
  // Every node that has served a page has verified the files of that shard.
  bool verified() const { return verified_ == servers_; }

  const Flaw flaw;
  const Files files;
  const bool counted;
  std::set<std::string> served;

 private:
  using Server = std::pair<uint32_t, uint32_t>;  // node and shard

  ShardId ShardOf(const std::string& key) const { return map_.ShardOf(storage::SlotOfKey(key)); }

  v1::ShardResponse Read(uint16_t shard, const v1::ShardRequest& request) {
    v1::ShardResponse response;
    v1::ReadResponse& read = *response.mutable_read();
    // The other nodes take over from one that is gone.
    const auto node = static_cast<uint32_t>(polls_.empty() && servers_.empty() ? 2 : rng_.Below(2));
    read.set_served_by(node + 1);
    servers_.emplace(node, shard);
    if (counted && request.read().counts_size() == 2) read.mutable_counts()->Resize(2, 0);
    for (const std::string& key : keys_) {
      if (read.counts().empty() || ShardOf(key) != ShardId(shard) || !storage::IsElementKey(key))
        continue;
      const int kind = storage::TagOfKey(key) == storage::Tag::kNode ? 0 : 1;
      read.set_counts(kind, read.counts(kind) + 1);
    }
    if (request.read().ranges().empty()) return response;
    FillPage(request.read().ranges(0), read.add_ranges());
    if (flaw >= kCollected && ++pages_ == 3) {
      response.set_status(flaw == kCollected ? v1::SHARD_TOO_OLD : v1::SHARD_MOVED);
    }
    return response;
  }

  // A leader of an earlier release does not pack the versions.
  void FillPage(const v1::ReadRange& range, v1::ReadRangeResult* page) {
    const bool packs = range.packed() && rng_.Chance(1, 2);
    uint32_t count = 0;
    for (auto key = served.lower_bound(range.range().begin());
         key != served.end() && *key < range.range().end(); ++key) {
      if (count++ == range.limit()) return page->set_resume(*key);
      if (packs) {
        storage::PackVersion({*key, Timestamp(10), false, ""}, page->mutable_packed());
        page->set_packed_entries(count);
      } else {
        v1::ReadEntry& entry = *page->add_entries();
        entry.set_key(*key);
        entry.set_version(10);
      }
    }
  }

  // The third node has the trouble with its files.
  void Verify(NodeId node, const v1::NodeRequest& request, const ScriptedNode::NodeReply& reply) {
    const Files kind = node.value() == 2 ? files : kIntact;
    const uint32_t polls = ++polls_[node.value()];
    v1::NodeResponse response;
    if (kind >= kDamaged || (kind == kOftenSilent && polls % 7 != 0)) {
      // An earlier release does not know the request.
      if (kind == kDamaged || polls % 2 == 0) response.set_refusal("trouble");
      response.set_damaged(kind == kDamaged);
      return reply(response);
    }
    const bool done = kind == kIntact || request.verify_files().ticket() != 0;
    response.mutable_verified_files()->set_ticket(7);
    response.mutable_verified_files()->set_done(done);
    findings_.Holds("a ticket is presented", polls < 30);
    for (const uint32_t shard : request.verify_files().shards()) {
      if (done) verified_.emplace(node.value(), shard);
    }
    reply(response);
  }

  Random& rng_;
  Findings& findings_;
  const shard::ShardMap map_;
  std::set<std::string> keys_;
  std::set<Server> servers_;
  std::set<Server> verified_;
  std::map<uint32_t, uint32_t> polls_;  // by node
  int pages_ = 0;
};

// Each page is read by a new source from the cursor of the last, or by the same one.
absl::Status ReadSnapshot(Random& rng, ScriptedNode& node, std::multiset<std::string>* visited,
                          bool visit_fails, bool reads_fail) {
  using cluster::control::SnapshotSource;
  const auto visit = [=](const snapshot::SnapshotRecord& record) {
    visited->emplace(record.key);
    return visit_fails ? absl::InternalError("cannot write") : absl::OkStatus();
  };
  std::optional<SnapshotSource> source;
  for (int pages = 0; pages < 100 && !(source && source->done()); ++pages) {
    if (!source || rng.Chance(1, 2)) {
      const v1::SnapshotCursor cursor = source ? source->Cursor() : v1::SnapshotCursor();
      source.emplace(node.context(), node.context().router.map(), kCopiedAt, cursor);
      if (rng.Chance(1, 2)) source->PauseWhen([] { return true; });
    }
    GRAPHDB_RETURN_IF_ERROR(node.AwaitDespite(reads_fail && pages > 0 && rng.Chance(1, 16) ? 1 : 0,
                                              [&] { return source->Next(visit); }));
  }
  return source->done() ? absl::OkStatus() : absl::DeadlineExceededError("it does not end");
}

Verdict VerdictOnSnapshot(const FlawedGraph& graph) {
  if (graph.flaw == FlawedGraph::kCollected) return {absl::StatusCode::kAborted, "no longer kept"};
  if (graph.flaw == FlawedGraph::kMoved) return TryLater("shard");
  if (graph.miscounts()) return Lost("is damaged");
  if (graph.counted || graph.files < FlawedGraph::kDamaged) return {};
  return graph.files == FlawedGraph::kDamaged ? Lost("trouble") : TryLater("cannot be confirmed");
}

// What the follower has received. If it refuses runs, the keys must arrive in log entries.
struct CopiedKeys {
  enum Refuses : uint8_t { kPieces, kIngestion };  // any other value: nothing

  bool Accept(uint16_t shard, const v1::ShardControl& control) {
    if (control.has_stage_run()) {
      staged[{shard, control.stage_run().run()}] +=
          cluster::DecompressPiece(control.stage_run().data()).value_or("");
      return refuses != kPieces;
    }
    if (control.has_ingest_run() && refuses == kIngestion) return false;
    const auto store = [this](const storage::VersionView& version) {
      stored.emplace(version.key);
      return absl::OkStatus();
    };
    findings.Succeeds(storage::ForEachVersion(
        control.apply_copy().versions() + staged[{shard, control.ingest_run().run()}], store));
    return true;
  }

  const Refuses refuses;
  Findings& findings;
  std::map<std::pair<uint16_t, uint64_t>, std::string> staged = {};  // by shard and run
  std::set<std::string> stored = {};
};

// Repeats a step after a transient error, as the driver does. `failing` concerns the first step.
absl::Status RunBackfill(ScriptedSides& sides, uint64_t failing, v1::LiveProgress* progress) {
  cluster::live::Backfill backfill(sides.cluster.context(), sides.Ends(), progress);
  absl::Status status;
  for (int steps = 0; steps < 200 && !progress->copy_done() && !absl::IsOutOfRange(status);
       ++steps) {
    status = sides.follower()
                 .AwaitDespite(steps == 0 ? failing : 0, [&] { return backfill.Step(); })
                 .status();
  }
  sides.cluster.Settle();
  return progress->copy_done() || !status.ok() ? status
                                               : absl::DeadlineExceededError("it does not end");
}

}  // namespace

void TrySnapshotSource(Random& rng, Findings& findings) {
  findings.Begin("snapshot", "a snapshot's pages");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  node.options.snapshot_page_entries = static_cast<uint32_t>(rng.Between(1, 3));
  FlawedGraph graph(rng, node, findings);
  const bool visit_fails = graph.flaw == FlawedGraph::kNone && rng.Chance(1, 6);
  std::multiset<std::string> visited;
  const absl::Status status =
      ReadSnapshot(rng, node, &visited, visit_fails, graph.flaw != FlawedGraph::kMoved);
  node.Settle();
  findings.Ends(visit_fails ? Verdict{absl::StatusCode::kInternal} : VerdictOnSnapshot(graph),
                status);
  if (!status.ok()) return;
  std::erase_if(graph.served, [](const std::string& key) { return !storage::IsElementKey(key); });
  findings.Holds("each element is visited once", absl::c_equal(graph.served, visited));
  findings.Whether("the files were verified", !graph.counted, graph.verified());
}

void TryBackfill(Random& rng, Findings& findings) {
  findings.Begin("copy", "a backfill");
  ScriptedSides sides(rng);
  sides.BeginStream(rng.Chance(1, 3));
  sides.cluster.options.live.page_keys = static_cast<uint32_t>(rng.Between(2, 4));
  FlawedGraph graph(rng, sides.primary(), findings);
  sides.cluster.options.tuning.sends_runs = rng.Chance(2, 3);
  CopiedKeys copied{static_cast<CopiedKeys::Refuses>(rng.Below(4)), findings};
  sides.follower().accepts = std::bind_front(&CopiedKeys::Accept, &copied);
  const std::set<std::string>& stored = copied.stored;
  const uint64_t failing = graph.flaw == FlawedGraph::kNone ? DrawFailure(rng, 6) : 0;
  v1::LiveProgress progress;
  progress.set_copy_at(kCopiedAt.value());
  const absl::Status status = RunBackfill(sides, failing, &progress);
  const bool verifies = !graph.counted || graph.flaw == FlawedGraph::kOmitsDerivedKey;
  // After a repetition from the beginning, the third node has served nothing.
  const bool may_meet_damage = verifies && graph.files == FlawedGraph::kDamaged;
  const bool repeats =
      failing != 0 || graph.flaw == FlawedGraph::kMoved ||
      (sides.cluster.options.tuning.sends_runs && !sides.state.cluster_is_primary());
  if (may_meet_damage && repeats && graph.flaw != FlawedGraph::kCollected) return;
  const bool stops = graph.flaw == FlawedGraph::kCollected || graph.miscounts() || may_meet_damage;
  if (!findings.Ends(stops ? Verdict{absl::StatusCode::kOutOfRange} : Verdict(), status) || stops)
    return;
  findings.Holds("the follower has every key", stored == graph.served);
  findings.Equal("the keys that were copied", stored.size(), progress.keys_copied());
  if (!repeats && graph.files != FlawedGraph::kGone) {
    findings.Whether("the files were verified", verifies, graph.verified());
  }
}

// A ticket is done only after a verification of its shards that began after it was asked for.
void TryFileVerifier(Random& rng, Findings& findings) {
  findings.Begin("scrub", "the verification of a node's files");
  ScriptedSides sides(rng);
  ScriptedNode& node = sides.cluster;
  node.identity.starts = 2;
  const absl::Status first_result = Pick<absl::Status>(
      rng, {absl::OkStatus(), absl::DataLossError("file"), absl::InternalError("read")});
  std::vector<env::KvVerification> begun;
  size_t ended = 0;
  node.engine.verify = [&](const env::KvVerification& what, env::KvEngine::Done done) {
    findings.Equal("the verifications that are running", 0, begun.size() - ended);
    begun.push_back(what);
    node.After(Duration::Milliseconds(400), [&, done = std::move(done)]() mutable {
      done(ended++ == 0 ? first_result : absl::OkStatus());
    });
  };
  cluster::control::FileVerifier verifier(node.context());
  // Of an earlier process, or never issued.
  v1::VerifyFiles first;
  first.set_ticket(Pick<uint64_t>(rng, {0, (uint64_t{1} << 32) + 1, (uint64_t{2} << 32) + 5}));
  absl::StatusOr<v1::VerifyFiles> progress = node.Await(verifier.Poll(first));
  findings.Holds("the first poll finds it running", progress.ok() && !progress->done());
  const bool overlaps = rng.Chance(1, 2);
  v1::VerifyFiles request;
  if (overlaps) request.add_shards(1);
  if (!overlaps && progress.ok()) request = *progress;
  for (int polls = 0; polls < 4 && progress.ok() && !progress->done(); ++polls) {
    progress = node.Await(verifier.Poll(request));
    if (progress.ok()) request.set_ticket(progress->ticket());
  }
  const bool damaged = absl::IsDataLoss(first_result);
  const bool unread = !first_result.ok() && !overlaps;
  findings.Ends(damaged ? Lost("file") : unread ? TryLater("read") : Verdict(), progress.status());
  findings.Holds("the ticket is done with its verification",
                 !progress.ok() || (progress->done() && ended == (overlaps ? 2 : 1)));
  node.Settle();
  if (!findings.Equal("the verifications", overlaps ? 2 : 1, begun.size())) return;
  findings.Equal("the ranges of all shards", 3 * node.shards.size(), begun[0].ranges.size());
  if (overlaps) findings.Equal("the ranges of one shard", 3, begun[1].ranges.size());
  findings.Whether("the node stops", damaged, !node.halted.ok());
  if (damaged) findings.Ends(Lost("file"), node.Await(verifier.Poll(request)).status());
  node.Settle();
}

}  // namespace graphdb::sim::jobs
