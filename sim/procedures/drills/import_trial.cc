#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/cover.h"
#include "core/env/memory_sorter.h"
#include "core/graph/schema_proto.h"
#include "core/migrate/transfer/importer.h"
#include "sim/client/operator.h"
#include "sim/model/batches.h"
#include "sim/model/snapshot_graph.h"
#include "sim/oracles/stored_versions.h"
#include "sim/procedures/drills/copy_trials.h"
#include "sim/procedures/drills/source_files.h"

namespace graphdb::sim {
namespace {

constexpr NodeId kOnly{0};
constexpr int kImportCommands = 20;
constexpr int kFenceRounds = 6;
constexpr uint64_t kNodesPerWrite = 3;

// What the cluster holds. It has no source if both timestamps are 0.
struct Copy {
  uint32_t source = 0;
  Timestamp through;  // of the graph that it serves
  Timestamp partial;  // of an unfinished import

  friend auto operator<=>(const Copy&, const Copy&) = default;
};

// How the command line asks for an import.
enum class Force : uint8_t {
  kNo,
  kYes,
  kUnequal,  // with a digest that no replica has, as if they were damaged
};

// The copy while the file is being imported. It is unset if the file is refused, and has no partial
// timestamp if the file is not needed.
std::optional<Copy> Begun(const Copy& copy, const SourceFiles::File& file, Force force) {
  const Timestamp to = file.header.to_seq;
  const Copy replaced{file.source, Timestamp(), to};
  if (file.header.from_seq > copy.through) return std::nullopt;
  if (copy == Copy()) return replaced;
  if (copy.source != file.source) {
    const bool replaces = force != Force::kNo && copy.source + file.source == 1;
    return replaces ? std::optional(replaced) : std::nullopt;
  }
  if (force == Force::kUnequal) return replaced;
  if (force == Force::kYes)
    return to == copy.through && copy.partial == Timestamp() ? copy : replaced;
  if (to < copy.partial || (to < copy.through && !file.header.delta)) return std::nullopt;
  return to <= copy.through ? copy : Copy{copy.source, copy.through, to};
}

class ImportTrial {
 public:
  ImportTrial(Deployment& machine, Random& rng) : machine_(machine), rng_(rng) {}

  MaybeViolation Run() {
    for (int i = 0; i < kImportCommands && !machine_.ended(); ++i) {
      const bool unfinished = unsettled_ || possible_.rbegin()->partial != Timestamp();
      ++run_;
      calls_left_ = rng_.Chance(2, 5) ? rng_.Below(6) : UINT64_MAX;
      const Operator::Pending straggler = std::exchange(straggler_, nullptr);
      races_ = straggler != nullptr;
      if (auto violation = rng_.Chance(unfinished ? 4 : 1, 12) ? Abort() : Import())
        return violation;
      if (races_) terminal_.Await(straggler);
      if (auto violation = unsettled_ ? std::nullopt : Judge()) return violation;
    }
    calls_left_ = UINT64_MAX;
    ++run_;
    if (auto violation = Abort()) return violation;
    if (straggler_) terminal_.Await(straggler_);
    if (auto violation = Judge()) return violation;
    GRAPHDB_COVER("run.imported");
    if (auto violation = WriteWhileAnImportBegins()) return violation;
    for (int i = 0; i < kFenceRounds; ++i) {
      if (auto violation = FenceAmongWrites()) return violation;
      if (auto violation = SnapshotAmongWrites()) return violation;
      if (auto violation = i % 2 == 0 ? InterruptARelease() : ReleaseDuringADelta())
        return violation;
    }
    machine_.EndFaults();
    machine_.CheckReplicas(Side::kCluster);
    return std::nullopt;
  }

 private:
  void RunEvents(uint64_t events) {
    terminal_.RunUntil(Duration::Milliseconds(200), [&events] { return events-- == 0; });
  }

  void CrashDuring(const v1::ClientRequest& request, uint64_t events) {
    terminal_.Send(Side::kCluster, kOnly, request);
    RunEvents(rng_.Below(events));
    FaultAction fault;
    fault.target.node = kOnly;
    fault.power = true;
    for (const FaultKind kind : {FaultKind::kCrash, FaultKind::kRestart}) {
      fault.kind = kind;
      machine_.outside().Apply(fault);
    }
    unsettled_ = true;
  }

  // The program ends between two requests or during one, or the node loses power during one.
  absl::StatusOr<v1::AdminResponse> Call(v1::AdminRequest request) {
    const bool continues = request.import().has_batch() || request.import().has_finish();
    if (calls_left_-- != 0) {
      if (continues) RepeatAnEarlierRun(request);
      const auto watch = [this](uint32_t, NodeId) { CheckSteps(); };
      return terminal_.AdminCall({.after_event = watch})(std::move(request));
    }
    if (continues && rng_.Chance(1, 2)) {
      straggler_ = terminal_.Send(Side::kCluster, kOnly, AdminCommand(request));
      RunEvents(rng_.Below(uint64_t{4} << rng_.Below(5)));
      unsettled_ = true;
    } else if (!request.import().has_batch() || rng_.Chance(1, 3)) {
      CrashDuring(AdminCommand(request), uint64_t{30} << rng_.Below(4));
    }
    return absl::CancelledError("");
  }

  // The meta group enters a phase only after every shard has taken the step before it.
  void CheckSteps() {
    const env::KvReader* const engine = machine_.outside().engine(kOnly);
    if (engine == nullptr) return;
    const std::string meta =
        engine->Get(shard::StateKey(kMetaGroup)).value_or(std::nullopt).value_or("");
    if (meta == checked_meta_) return;
    checked_meta_ = meta;
    const v1::CopyState copy = RecordOrEmpty<v1::MetaStateView>(meta).copy();
    for (uint32_t n = 0; copy.run() == run_ && n < machine_.outside().options().shards; ++n) {
      const v1::ShardImport own = StoredState(*engine, ShardId(static_cast<uint16_t>(n))).import();
      const v1::ImportStep step = own.token() == copy.token() ? own.step() : v1::IMPORT_NONE;
      if ((copy.phase() == v1::COPY_RUNNING && step < v1::IMPORT_COPY) ||
          (copy.phase() == v1::COPY_ENDING && !copy.aborted() && step == v1::IMPORT_COPY) ||
          (copy.phase() == v1::COPY_IDLE && step != v1::IMPORT_END)) {
        machine_.Fail("import",
                      absl::StrCat("the import is at {", copy.ShortDebugString(), "}, but shard ",
                                   n, " is at ", own.ShortDebugString()));
      }
    }
  }

  // A request of an earlier command arrives after this one has taken over.
  void RepeatAnEarlierRun(const v1::AdminRequest& current) {
    if (!sent_.empty() && rng_.Chance(1, 8)) {
      const v1::AdminRequest& late = sent_[rng_.Below(sent_.size())];
      if (late.import().run() != run_ && terminal_.AdminCall()(late).ok()) {
        machine_.Fail("import", "the cluster accepts a request of an import that was taken over");
      }
    }
    sent_.push_back(current);
  }

  migrate::ImportOptions DrawOptions(Force force) {
    migrate::ImportOptions options{.run = run_, .batch_elements = 2 << rng_.Below(3)};
    if (force == Force::kYes) options.repair_to_digest = file_->digest.exact.ToHex();
    if (force == Force::kUnequal) options.repair_to_digest = Hash128().ToHex();
    if (rng_.Chance(1, 4)) options.batch_bytes = 100;
    if (rng_.Chance(1, 2)) return options;
    options.sort.new_sorter = [] { return std::make_unique<env::MemorySorter>(); };
    options.sort.first_batch_versions = options.sort.batch_versions_max = 2u << rng_.Below(3);
    if (rng_.Chance(1, 3)) options.sort.batch_bytes = 200;
    return options;
  }

  // A transaction that has seen the earlier graph must neither read on nor commit.
  MaybeViolation CheckFloors(Timestamp through) {
    for (uint32_t n = 0; n < machine_.outside().options().shards; ++n) {
      const v1::ShardStateRecord state =
          StoredState(*machine_.outside().engine(kOnly), ShardId(static_cast<uint16_t>(n)));
      const uint64_t floor = std::min(state.read_floor(), state.start_ts_floor());
      const uint64_t least = std::max(through.value(), last_read_) + 1;
      if (floor < least) return Mismatch("import", "the floors after it", AtLeast(least), floor);
    }
    return std::nullopt;
  }

  MaybeViolation Abort() {
    if (calls_left_ != UINT64_MAX) calls_left_ = 0;
    const absl::Status status = migrate::AbortImport(call_, run_).status();
    for (const Copy& copy : status.ok() ? std::exchange(possible_, {}) : possible_) {
      possible_.insert(copy.through == Timestamp() ? Copy() : Copy{copy.source, copy.through, {}});
    }
    if (status.ok()) unsettled_ = false;
    if (status.ok() || absl::IsCancelled(status)) return std::nullopt;
    return Mismatch("import", "import --abort", "OK", status.ToString());
  }

  MaybeViolation Import() {
    const Copy last = *possible_.rbegin();
    const bool full = rng_.Chance(last.through == Timestamp() ? 7 : 3, 8);
    Force force = Force::kNo;
    if (full && rng_.Chance(1, 3)) force = rng_.Chance(1, 3) ? Force::kUnequal : Force::kYes;
    const Timestamp near = rng_.Chance(1, 2) ? std::max(last.partial, last.through) : last.through;
    // The same file resumes its import.
    if (!file_ || last.partial == Timestamp() || force != Force::kNo || rng_.Chance(1, 2)) {
      file_ = files_.Draw(last.source, near, full, rng_);
    }
    if (force != Force::kNo && last.through != Timestamp() && rng_.Chance(1, 2)) {
      file_ = files_.Write(last.source, {}, last.through, false);
    }
    migrate::Importer importer(call_, DrawOptions(force));
    snapshot::SnapshotReader reader(&importer);
    absl::Status status = reader.Feed(file_->bytes);
    if (status.ok()) status = reader.Finish().status();
    const migrate::ImportReport& report = importer.report();
    const bool interrupted = absl::IsCancelled(importer.cluster_error());
    const bool refused = absl::IsFailedPrecondition(importer.cluster_error()) && !report.begun;
    const std::set<Copy> before = std::exchange(possible_, {});
    for (const Copy& copy : before) {
      const std::optional<Copy> begun = Begun(copy, *file_, force);
      const bool needed = begun && begun->partial != Timestamp();
      const Copy done = needed ? Copy{begun->source, begun->partial, {}} : copy;
      if ((refused && !begun) || (interrupted && !report.begun)) possible_.insert(copy);
      if (interrupted && needed) possible_.insert(*begun);
      if (interrupted && needed && unsettled_ && report.begun) possible_.insert(done);
      if (status.ok() && begun && needed != report.unneeded &&
          report.through == done.through.value()) {
        possible_.insert(done);
      }
    }
    // The request of the last command may still complete that import.
    if (races_ && refused && !possible_.empty()) possible_ = before;
    if (status.ok()) unsettled_ = false;
    if (!possible_.empty()) {
      return status.ok() && report.begun ? CheckFloors(file_->header.to_seq) : std::nullopt;
    }
    return Violation{
        "import",
        absl::StrCat("the import of ", file_->header.snapshot_id,
                     force != Force::kNo ? " with --force-consistency" : "",
                     " into a copy through ", last.through.value(), " (unfinished: ",
                     last.partial.value(), ") must not end with ", status.ToString()),
        WithValues(Begun(last, *file_, force)
                       ? absl::StrCat("a copy through ",
                                      std::max(last.through, file_->header.to_seq).value())
                       : "a refusal",
                   absl::StrCat(status.ToString(), ", through ", report.through))};
  }

  MaybeViolation Judge() {
    const auto status = terminal_.Require(AdminCommand("cluster_status { indexes: true }"));
    if (!status) return std::nullopt;
    const v1::CopyOrigin& origin = status->admin().cluster_status().origin();
    const Copy due = *possible_.begin();
    std::erase_if(possible_, [&origin](const Copy& copy) {
      return copy.through.value() != origin.through() ||
             (copy.partial != Timestamp()) != origin.importing();
    });
    if (possible_.empty()) {
      return Violation{"import", "the origin in the status is wrong: " + origin.ShortDebugString(),
                       WithValues(absl::StrCat("through ", due.through.value(),
                                               due.partial != Timestamp() ? ", importing" : ""),
                                  origin.ShortDebugString())};
    }
    if (possible_.size() > 1) return std::nullopt;
    const Copy& copy = *possible_.begin();
    if (copy.partial == Timestamp()) {
      const auto indexes = graph::FromProto(status->admin().cluster_status().indexes());
      if (copy != Copy() &&
          !absl::c_is_permutation(
              indexes, files_.Write(copy.source, {}, copy.through, false).header.indexes)) {
        return Violation{"import", "the copy has other indexes or constraints than its file"};
      }
      return CompareStates(
          "import", "the copy", StoredAt(*machine_.outside().engine(kOnly), kMaxTimestamp),
          copy == Copy() ? VersionHistory::State() : files_.At(copy.source, copy.through));
    }
    if (copy.through == Timestamp()) return std::nullopt;
    const auto stats = terminal_.Require(AdminCommand("stats { digest: true }"));
    if (!stats) return std::nullopt;
    last_read_ = stats->admin().stats().timestamp();
    return CompareStats("import", "the graph during an import", stats->admin().stats(),
                        files_.Write(copy.source, {}, copy.through, false).digest);
  }

  // Rule M1: of a first write and the beginning of an import, only one succeeds. The write comes
  // earlier in each round, so that it finally falls between the two inspections of the cluster.
  MaybeViolation WriteWhileAnImportBegins() {
    snapshot::SnapshotHeader header =
        files_.Write(possible_.begin()->source, {}, Timestamp(1), false).header;
    header.to_seq = Timestamp(1'000);
    v1::AdminRequest begin;
    *begin.mutable_import() = migrate::BeginRequest(header, /*can_sort=*/false);
    for (uint64_t lead = 40 + rng_.Below(20); lead > 0 && !machine_.ended(); lead = lead * 2 / 3) {
      begin.mutable_import()->set_run(++run_);
      const Operator::Pending import = terminal_.Send(Side::kCluster, kOnly, AdminCommand(begin));
      RunEvents(lead - 1);
      const bool written =
          Succeeded(terminal_.Await(terminal_.Send(Side::kCluster, kOnly, NewNodes())));
      const CallResult begun = terminal_.Await(import);
      if (written && Succeeded(begun))
        return Violation{"import", "an import has begun over a write"};
      if (!written || IsTransient(begun)) {
        migrate::AbortImport(terminal_.AdminCall(), ++run_).IgnoreError();
      }
      if (written) break;
    }
    const CallResult later = terminal_.Ask(NewNodes());
    if (later.response.error().reason() != v1::WRITES_DISABLED) return std::nullopt;
    return Violation{"import", "a refused import keeps the cluster from taking writes"};
  }

  // Rule M2, while writes and an earlier `readonly disable` are under way.
  MaybeViolation FenceAmongWrites() {
    std::vector<Operator::Pending> writes;
    for (int i = 0; i < 3; ++i) {
      writes.push_back(terminal_.Send(Side::kCluster, kOnly, NewNodes()));
      RunEvents(rng_.Below(12));
    }
    const auto fence = terminal_.Require(AdminCommand("read_only { enable: true }"));
    if (!fence) return std::nullopt;
    const uint64_t at = fence->admin().read_only().fence_timestamp();
    for (const Operator::Pending& write : writes) {
      const CallResult result = terminal_.Await(write);
      if (!Succeeded(result) || result.response.commit_timestamp() < at) continue;
      return Mismatch("fence", "a commit", AtMost(at), result.response.commit_timestamp());
    }
    const auto overtaken =
        terminal_.Send(Side::kCluster, kOnly, AdminCommand("read_only { enable: true }"));
    RunEvents(rng_.Below(20));
    terminal_.Ask(AdminCommand("read_only {}"));
    terminal_.Await(overtaken);
    terminal_.Require(AdminCommand("read_only {}"));
    return std::nullopt;
  }

  // Rule C1: a write that races with the start of a snapshot is in that file or in its delta.
  MaybeViolation SnapshotAmongWrites() {
    const auto snapshot = terminal_.Send(Side::kCluster, kOnly, AdminCommand("snapshot {}"));
    std::vector<Operator::Pending> writes;
    for (int i = 0; i < 2; ++i) {
      RunEvents(rng_.Below(20));
      writes.push_back(terminal_.Send(Side::kCluster, kOnly, NewNodes()));
    }
    const auto base = ReadSnapshot(terminal_.Await(snapshot).response.admin().snapshot().data());
    uint64_t later = 0;
    for (const Operator::Pending& write : writes) {
      const CallResult result = terminal_.Await(write);
      if (!base.ok() || !Succeeded(result)) continue;
      if (result.response.commit_timestamp() > base->summary.header.to_seq.value())
        later += kNodesPerWrite;
    }
    if (!base.ok()) return std::nullopt;
    return CheckDelta(terminal_.Ask(DeltaAfter(base->summary.header.snapshot_id)), later);
  }

  // A hold that is left on some shards must not give a delta that lacks the others.
  MaybeViolation InterruptARelease() {
    const std::optional<std::string> id = TakeABaseAndWrite();
    if (!id) return std::nullopt;
    CrashDuring(ReleaseOf(*id), /*events=*/40);
    return CheckDelta(terminal_.Ask(DeltaAfter(*id)), kNodesPerWrite);
  }

  // A delta whose base loses its hold meanwhile is complete or refused.
  MaybeViolation ReleaseDuringADelta() {
    const auto holds = terminal_.Require(AdminCommand("hold { list: true }"));
    if (!holds) return std::nullopt;
    for (const v1::HoldInfo& hold : holds->admin().holds().holds()) {
      terminal_.Require(ReleaseOf(hold.id()));
    }
    const std::optional<std::string> id = TakeABaseAndWrite();
    if (!id) return std::nullopt;
    const Operator::Pending delta = terminal_.Send(Side::kCluster, kOnly, DeltaAfter(*id));
    RunEvents(rng_.Below(120));
    terminal_.Require(ReleaseOf(*id));
    return CheckDelta(terminal_.Await(delta), kNodesPerWrite);
  }

  // Returns the id of the snapshot.
  std::optional<std::string> TakeABaseAndWrite() {
    const auto base = terminal_.Require(AdminCommand("snapshot {}"));
    if (!base || !Succeeded(terminal_.Ask(NewNodes()))) return std::nullopt;
    return base->admin().snapshot().snapshot_id();
  }

  static v1::ClientRequest ReleaseOf(const std::string& id) {
    return AdminCommand("hold { release: '" + id + "' }");
  }

  static v1::ClientRequest DeltaAfter(const std::string& id) {
    return AdminCommand("snapshot { incremental: true base_id: '" + id + "' }");
  }

  static MaybeViolation CheckDelta(const CallResult& delta, uint64_t least) {
    const uint64_t records = delta.response.admin().snapshot().records();
    if (!Succeeded(delta) || records >= least) return std::nullopt;
    return Mismatch("delta", "the records of a delta", AtLeast(least), records);
  }

  v1::ClientRequest NewNodes() {
    v1::ClientRequest request;
    for (uint64_t n = 0; n < kNodesPerWrite; ++n)
      AddCreateNode(request.mutable_batch(), ++run_, "N");
    return request;
  }

  Deployment& machine_;
  Random& rng_;
  const SourceFiles files_{rng_, /*duplicates=*/false};
  Operator terminal_{machine_};
  const migrate::AdminCall call_ = [this](v1::AdminRequest one) { return Call(std::move(one)); };
  std::set<Copy> possible_ = {Copy()};  // several, until a command shows what a crash has left
  bool unsettled_ = false;              // no command has succeeded since one ended in a request
  Operator::Pending straggler_;         // the request during which the last command has ended
  bool races_ = false;                  // such a request runs beside the current command
  std::vector<v1::AdminRequest> sent_;  // batches and requests to finish
  std::string checked_meta_;            // the state of the meta group that CheckSteps saw last
  std::optional<SourceFiles::File> file_;
  uint64_t run_ = 0;  // also gives the ids of new nodes
  uint64_t calls_left_ = 0;
  uint64_t last_read_ = 0;  // a timestamp
};

}  // namespace

MaybeViolation TryImports(Deployment& machine, Random& rng) {
  return ImportTrial(machine, rng).Run();
}

}  // namespace graphdb::sim
