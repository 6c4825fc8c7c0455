#include "sim/procedures/drills/restore_trial.h"

#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/cover.h"
#include "core/snapshot/snapshot_reader.h"
#include "core/snapshot/snapshot_writer.h"
#include "core/snapshot/verify.h"
#include "core/storage/keys.h"
#include "core/storage/restore_marker.h"
#include "sim/client/operator.h"
#include "sim/model/batches.h"
#include "sim/model/snapshot_graph.h"
#include "sim/procedures/drills/copy_trials.h"
#include "sim/procedures/drills/entry_trial.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/side_cluster.h"
#include "sim/world/restore_program.h"
#include "sim/world/world_watcher.h"

namespace graphdb::sim {
namespace {

constexpr NodeId kOnly{0};
constexpr uint32_t kClient = 0;
constexpr Duration kLimit = Duration::Seconds(60);
constexpr Duration kPause = Duration::Milliseconds(50);
constexpr Duration kStartsFor = Duration::Milliseconds(300);
constexpr int kNodesRead = 30;
constexpr int kFewRestores = 20;
constexpr int kManyRestores = 120;
constexpr char kRestoredAdmin[] = "restored";

// Of another graph, which `cluster` may have held before: a ring, in the order of its keys.
std::string OtherSnapshot(const std::string& cluster, uint64_t nodes) {
  snapshot::SnapshotHeader header;
  header.cluster = cluster;
  header.snapshot_id = std::string(32, 'a');
  header.to_seq = Timestamp(1);
  std::map<std::string, graph::Node> sorted_nodes;
  std::map<std::string, graph::Relationship> sorted_edges;
  for (uint64_t i = 1; i <= nodes; ++i) {
    graph::Node node;
    node.id = ElementId(i);
    const ElementId next(i % nodes + 1);
    const graph::Relationship edge{RelationshipId(i), "NEXT", node.id, next, {}};
    sorted_nodes[storage::NodeKey(node.id)] = std::move(node);
    sorted_edges[storage::OutKey(edge)] = edge;
  }
  snapshot::SnapshotWriter writer(header);
  for (const auto& [key, node] : sorted_nodes) {
    GRAPHDB_CHECK(writer.Add(node, header.to_seq).ok());
  }
  for (const auto& [key, edge] : sorted_edges) {
    GRAPHDB_CHECK(writer.Add(edge, header.to_seq).ok());
  }
  writer.Finish();
  return writer.TakeOutput();
}

// A file that does not verify is returned as it is.
std::string WithAdmin(const std::string& file) {
  struct Sink final : snapshot::SnapshotSink {
    absl::Status OnHeader(const snapshot::SnapshotHeader& header) override {
      snapshot::SnapshotHeader changed = header;
      changed.users.emplace().push_back({kRestoredAdmin, graph::UserRecord::Role::kAdmin, ""});
      writer.emplace(changed);
      return absl::OkStatus();
    }
    absl::Status OnRecord(const snapshot::SnapshotRecord& record) override {
      return writer->Add(record);
    }
    std::optional<snapshot::SnapshotWriter> writer;
  } sink;
  snapshot::SnapshotReader reader(&sink);
  if (!reader.Feed(file).ok() || !reader.Finish().ok()) return file;
  sink.writer->Finish();
  return sink.writer->TakeOutput();
}

Violation Wrong(absl::string_view what, const Clue& clue = {}) {
  return Violation{"restore", std::string(what), clue};
}

class RestoreTrial {
 public:
  RestoreTrial(const RunOptions& run, const ProgramFactory& factory, std::string file);
  RestoreTrial(const RestoreTrial&) = delete;
  RestoreTrial& operator=(const RestoreTrial&) = delete;

  MaybeViolation Run();
  RunResult SoFar() { return machine_->SoFar(); }

 private:
  enum class Runs : uint8_t { kRestore, kNodeIfMarked, kNode };

  std::unique_ptr<Program> Make(const ProgramFactory& factory, const ProgramOptions& options,
                                env::Env& env);
  void TakeNewMachine() { machine_.emplace(seed_, std::nullopt, setup_, RunTrace()); }
  Operator Terminal() { return Operator(*machine_, kClient); }
  void Start(Runs runs);
  void CutPower();
  bool LoadRows();
  void RestoreCutShort(const std::string& file);
  MaybeViolation RestoreToItsEnd(const std::string& file);
  MaybeViolation RestoreWhole();
  std::optional<v1::ClientResponse> Ask(v1::ClientRequest request);
  MaybeViolation JudgeAccess();
  MaybeViolation Judge();
  MaybeViolation JudgeReads(const SnapshotGraph& expected);
  MaybeViolation JudgeNews(const SnapshotGraph& expected);

  const bool with_user_;
  const std::string file_;
  Random rng_;
  std::string other_file_;  // another snapshot, of the same cluster mostly
  RestoreJob job_;
  Runs runs_ = Runs::kRestore;
  bool holds_a_graph_ = false;  // that a restore has finished
  const uint64_t seed_;
  const Deployment::Setup setup_;
  std::optional<Deployment> machine_;
};

RestoreTrial::RestoreTrial(const RunOptions& run, const ProgramFactory& factory, std::string file)
    : with_user_(StreamSeed(run.seed, "restore.users", 0) % 2 == 0),
      file_(with_user_ ? WithAdmin(file) : std::move(file)),
      rng_(StreamSeed(run.seed, "restore.trial", 0)),
      seed_(run.seed),
      setup_{SideClusterOptions(run, "restored"),
             [this, factory](const ProgramOptions& options, env::Env& env) {
               return Make(factory, options, env);
             }} {
  TakeNewMachine();
  job_.batch = uint32_t{1} << rng_.Between(1, 9);
  // Now and then the file can't be read; it is tried again.
  if (rng_.Chance(1, 2)) job_.read_error_percent = rng_.Chance(1, 2) ? 3 : 30;
  job_.rng = Random(StreamSeed(run.seed, "restore.reads", 0));
}

// Without a marker there is nothing that a node should not start on.
std::unique_ptr<Program> RestoreTrial::Make(const ProgramFactory& factory,
                                            const ProgramOptions& options, env::Env& env) {
  if (runs_ == Runs::kRestore) return MakeRestoreProgram(&job_, env);
  const auto marker = storage::ReadRestoreMarker(env.kv);
  const bool marked = marker.ok() && marker->has_value();
  holds_a_graph_ = marked && (*marker)->state == storage::RestoreMarker::State::kComplete;
  if (runs_ == Runs::kNodeIfMarked && !marked) return MakeIdleProgram();
  return factory(options, env);
}

void RestoreTrial::Start(Runs runs) {
  runs_ = runs;
  job_.result.reset();
  FaultAction start;
  start.kind = FaultKind::kRestart;
  start.target.node = kOnly;
  machine_->outside().Apply(start);
}

void RestoreTrial::CutPower() {
  FaultAction crash;
  crash.kind = FaultKind::kCrash;
  crash.target.node = kOnly;
  crash.power = true;
  machine_->outside().Apply(crash);
}

void RestoreTrial::RestoreCutShort(const std::string& file) {
  job_.file = file;
  Start(Runs::kRestore);
  const uint64_t steps = 4 * (file.size() / LimitsOf(job_).piece_bytes) + 30;
  uint64_t left = rng_.Below(steps);
  Terminal().RunUntil(kLimit, [&] { return left-- == 0 || job_.result.has_value(); });
  CutPower();
  Start(Runs::kNodeIfMarked);
  Terminal().RunUntil(kStartsFor, [] { return false; });
  CutPower();
}

MaybeViolation RestoreTrial::RestoreToItsEnd(const std::string& file) {
  job_.file = file;
  Start(Runs::kRestore);
  const bool ended = Terminal().RunUntil(kLimit, [this] { return job_.result.has_value(); });
  CutPower();
  if (ended) return std::nullopt;
  return Wrong("a restore did not finish");
}

MaybeViolation RestoreTrial::RestoreWhole() {
  if (auto violation = RestoreToItsEnd(file_)) return violation;
  if (job_.result->ok()) return std::nullopt;
  return Wrong(absl::StrCat("refused: ", job_.result->status().ToString()));
}

std::optional<v1::ClientResponse> RestoreTrial::Ask(v1::ClientRequest request) {
  if (with_user_) request.mutable_credentials()->set_user(kRestoredAdmin);
  return Terminal().Require(request);
}

// Rule A4: from the start of the node, a stranger gets only errors, and in the end a refusal.
MaybeViolation RestoreTrial::JudgeAccess() {
  const CallResult result = Terminal().Ask(AdminCommand("raft_stats {}"), {.pause = kPause});
  if (result.response.error().reason() == v1::NOT_LOGGED_IN) return std::nullopt;
  return Wrong("the restored cluster did not ask for a login: " + Describe(result));
}

// Through the API: each node's lists lie in other places than a snapshot reads.
MaybeViolation RestoreTrial::JudgeReads(const SnapshotGraph& expected) {
  v1::ClientRequest request;
  v1::BatchRequest* batch = request.mutable_batch();
  for (const auto& [id, node] : expected.graph.nodes) {
    if (batch->ops_size() >= 3 * kNodesRead) break;
    AddGetNode(batch, id);
    AddExpand(batch, id, v1::OUTGOING);
    AddExpand(batch, id, v1::INCOMING);
  }
  const auto answer = Ask(request);
  if (!answer) return Wrong("the restored cluster did not answer a read");
  Clue clue;
  const std::string difference = CompareReads(*batch, answer->batch(), expected.graph, &clue);
  if (difference.empty()) return std::nullopt;
  return Wrong(absl::StrCat("read: ", difference), clue);
}

// Rule M1: what comes is newer than the snapshot, and has ids of its own.
MaybeViolation RestoreTrial::JudgeNews(const SnapshotGraph& expected) {
  v1::ClientRequest request;
  AddCreateNode(request.mutable_batch(), /*id=*/0, "New");
  const auto answer = Ask(request);
  if (!answer) return Wrong("the restored cluster did not accept a write");
  const snapshot::SnapshotHeader& header = expected.summary.header;
  if (answer->commit_timestamp() <= header.to_seq.value()) {
    return Mismatch("restore", "the first commit of the restored cluster",
                    "one after " + TimestampText(header.to_seq),
                    absl::StrCat("timestamp ", answer->commit_timestamp()));
  }
  const uint64_t id = ResultAt(answer->batch(), 0).node().id();
  if (id > header.id_bound && expected.graph.nodes.count(id) == 0) return std::nullopt;
  return Mismatch("restore", "the first node id of the restored cluster",
                  absl::StrCat("an unused one above ", header.id_bound), absl::StrCat("node ", id));
}

MaybeViolation RestoreTrial::Judge() {
  const absl::StatusOr<SnapshotGraph> expected = ReadSnapshot(file_);
  if (!expected.ok()) return Wrong(expected.status().ToString());
  if (with_user_) {
    if (auto violation = JudgeAccess()) return violation;
  }
  v1::ClientRequest request;
  request.mutable_admin()->mutable_snapshot();
  const auto answer = Ask(request);
  if (!answer) return Wrong("the restored cluster did not produce a snapshot");
  const absl::StatusOr<SnapshotGraph> found = ReadSnapshot(answer->admin().snapshot().data());
  if (!found.ok()) return Wrong(found.status().ToString());
  Clue clue;
  const std::string difference = Difference(found->graph, expected->graph, &clue);
  if (!difference.empty()) return Wrong(difference, clue);
  const graph::History& history = found->summary.header.history;
  const std::string& source = snapshot::HistoryId(expected->summary.header);
  if (history.id == source || history.parent != source) {
    return Wrong(
        "the restored cluster did not begin a history that names the file's as its parent");
  }
  if (auto violation = JudgeReads(*expected)) return violation;
  return JudgeNews(*expected);
}

// Leaves a new machine, unless the trial has failed.
bool RestoreTrial::LoadRows() {
  Deployment::Setup cluster = setup_;
  cluster.options.nodes = StreamSeed(seed_, "restore.rows", 0) % 2 == 0 ? 1 : 3;
  std::erase(cluster.options.buggify, "client.seems_gone");  // the trial ends its clients itself
  // A batch that has overtaken another polls the meta group, and blocks the other one meanwhile.
  std::erase(cluster.options.buggify, "live.meta_read_fails");
  uint64_t trace_hash = 0;
  for (const auto trial : {&TryRowLoads, &TryYieldingLoad, &TryBatchedImport}) {
    runs_ = Runs::kNode;
    if (!trial(machine_.emplace(seed_, std::nullopt, cluster, RunTrace()))) return false;
    trace_hash ^= SoFar().trace_hash;
  }
  TakeNewMachine();
  machine_->outside().loop().FoldIntoTrace("rows", trace_hash);
  return true;
}

MaybeViolation RestoreTrial::Run() {
  Random entries(StreamSeed(seed_, "restore.entries", 0));
  if (auto violation = TryEntries(entries)) return violation;
  Random parts(StreamSeed(seed_, "restore.parts", 0));
  for (const auto trial : {&TryRecordLines, &TryFramingLines, &TrySnapshotFiles, &TryUploads,
                           &TryImportRules, &TryRoleChanges}) {
    if (auto violation = trial(parts)) return violation;
  }
  const bool imports = absl::c_linear_search(setup_.options.buggify, "cluster.late_control");
  if (auto violation = TryFolders(imports ? kManyRestores : kFewRestores, rng_)) return violation;
  if (imports) {
    if (!LoadRows()) return std::nullopt;
    Start(Runs::kNode);
    const auto ready = [this] { return machine_->observer(Side::kCluster).versions().Switched(); };
    if (!machine_->Poll("the newest cluster version", ready)) return std::nullopt;
    return TryImports(*machine_, rng_);
  }
  const auto read = [this](uint64_t offset, uint64_t bytes) -> absl::StatusOr<std::string> {
    return offset < file_.size() ? file_.substr(offset, bytes) : std::string();
  };
  const auto verified = snapshot::VerifySnapshot(read);
  if (!verified.ok()) return Wrong(absl::StrCat("verify: ", verified.status().ToString()));
  const bool own = rng_.Chance(3, 4);
  const std::string cluster = own ? verified->header.cluster : std::string(32, 'c');
  other_file_ = OtherSnapshot(cluster, 1 + rng_.Below(40));
  const uint64_t before = rng_.Below(3);
  if (before == 1) RestoreCutShort(file_);
  if (before == 2) RestoreCutShort(other_file_);
  // What is unfinished gives way to another file; a graph has to be taken away.
  if (before == 2 && holds_a_graph_) TakeNewMachine();
  if (auto violation = RestoreWhole()) return violation;
  GRAPHDB_COVER("run.restored");
  Start(Runs::kNode);
  machine_->EndFaults();
  if (auto violation = Judge()) return violation;
  machine_->CheckReplicas(Side::kCluster);
  return std::nullopt;
}

}  // namespace

bool TryRestore(Deployment& deployment, const ProgramFactory& factory) {
  const auto answer = Operator(deployment, kClient).Require(AdminCommand("snapshot {}"));
  if (!answer) return false;
  return RunSideTrial(deployment, "restored", "restore", [&]() -> SideResult {
    const auto trial = std::make_unique<RestoreTrial>(deployment.outside().options(), factory,
                                                      answer->admin().snapshot().data());
    return {trial->Run(), trial->SoFar()};
  });
}

}  // namespace graphdb::sim
