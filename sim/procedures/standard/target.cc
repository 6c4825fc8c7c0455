#include "sim/procedures/standard/target.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/graph/schema_proto.h"
#include "core/storage/slots.h"
#include "sim/client/users.h"

namespace graphdb::sim {
namespace {

using Transfer = MigrationPlan::Transfer;

// The faults of the forming cluster have this long to happen.
constexpr Duration kForming = Duration::Seconds(6);
constexpr size_t kWritesCheckedMax = 60;

FaultAction StartAt(uint32_t ms, NodeId node) {
  FaultAction start;
  start.at = Duration::Milliseconds(ms);
  start.kind = FaultKind::kRestart;
  start.target.node = node;
  return start;
}

}  // namespace

Target::Target(Deployment& deployment, const Source& source, const LedgerGraph& own,
               MigrationResult& result)
    : plan_(*deployment.outside().options().migration),
      source_(source),
      result_(result),
      restorer_(plan_, result),
      database_(deployment, Side::kCluster,
                {.clients = std::max(plan_.target_clients, 1u),
                 .ids = plan_.ids,
                 .plain_ids = false,
                 .twins = plan_.schema_ms != 0,
                 .seed = StreamSeed(plan_.seed, "migration.target", 0)},
                source.files().back().graph, own, source.files().back().to),
      imports_(plan_, database_, result) {
  deployment.SetPrograms(Side::kCluster, std::bind_front(&Restorer::Make, &restorer_));
}

bool Target::Receive(absl::FunctionRef<void()> on_formed) {
  const size_t files = source_.files().size();
  const size_t restored = plan_.transfer == Transfer::kImport          ? 0
                          : plan_.transfer == Transfer::kRestoreImport ? 1
                                                                       : files;
  if (!RestoreFiles(restored) || !Form()) return false;
  if (restored > 0 && !CheckDefinitions(source_.files()[restored - 1])) return false;
  if (plan_.transfer == Transfer::kSnapshot) {
    on_formed();
    return true;
  }
  if (!database_.WaitForNewestVersion()) return false;
  // A restore brings the users, and an import does not.
  if (restored == 0 && !AddUsers(database_.deployment(), Side::kCluster)) return false;
  on_formed();
  if (restored < files && !CreateOwnDefinitions(source_.files()[restored])) return false;
  if (plan_.read_only_first) {
    database_.Begin("readonly enable on the cluster");
    if (!database_.SetReadOnly(true)) return false;
    if (!database_.CheckRefusesWrites("while the cluster was read-only")) return false;
  }
  if (!ImportFiles(restored)) return false;
  return !plan_.read_only_first ||
         database_.CheckRefusesWrites("after an import into a read-only cluster");
}

bool Target::RestoreFiles(size_t count) {
  for (size_t i = 0; i < count; ++i) {
    if (!restorer_.Restore(database_, source_.files()[i])) return false;
    if (plan_.transfer == Transfer::kRestore && !OfferWrongFiles(i, /*running=*/false))
      return false;
  }
  return true;
}

bool Target::Form() {
  restorer_.Finish();
  database_.Begin("the cluster forms", plan_.forming);
  database_.Start(NodeId(0));
  FaultPlan starts = {StartAt(plan_.node2_ms, NodeId(1)), StartAt(plan_.node3_ms, NodeId(2))};
  starts.resize(database_.world().options().nodes - 1);
  database_.world().Play(starts);
  // In Type 1 the clients do not wait for the operator.
  if (plan_.transfer == Transfer::kSnapshot) database_.clients().Start();
  uint32_t last_ms = std::max(plan_.node2_ms, plan_.node3_ms);
  for (const PlannedFault& fault : plan_.forming) {
    last_ms = std::max(last_ms, fault.at_ms + fault.for_ms);
  }
  if (!database_.For(std::min(kForming, Duration::Milliseconds(last_ms)))) return false;
  // No cluster stays up on engines that fail at the plan's rates.
  database_.world().LetDevicesFail(false);
  database_.world().StartWhoIsDown();
  return database_.WaitUntilHealthy();
}

bool Target::ImportFiles(size_t first) {
  const std::vector<MigrationFile>& files = source_.files();
  const MigrationFile none;
  if (first > 0 && !OfferWrongFiles(first - 1, /*running=*/true)) return false;
  // Without the last file the copy is stale, so that a repair has something to do.
  const size_t end = files.size() - (plan_.repair && files.size() > 1 ? 1 : 0);
  const MigrationFile* copy = first == 0 ? &none : &files[first - 1];
  for (size_t i = first; i < end; ++i) {
    if (files[i].to <= copy->to) continue;
    const MigrationFile* const abandoned = plan_.import_switch != 0 ? &files[i] : nullptr;
    const MigrationFile& file =
        abandoned != nullptr ? ChooseReplacement(files[i], *copy, files[end - 1].to) : files[i];
    if (!imports_.Import(file, *copy, abandoned)) return false;
    copy = &file;
    if (copy == &files[i] && !OfferWrongFiles(i, /*running=*/true)) return false;
    if (!CheckDefinitions(file)) return false;
  }
  return true;
}

const MigrationFile& Target::ChooseReplacement(const MigrationFile& file, const MigrationFile& copy,
                                               Timestamp last) const {
  std::vector<const MigrationFile*> fitting;
  for (const std::vector<MigrationFile>* list : {&source_.files(), &source_.backups()}) {
    for (const MigrationFile& other : *list) {
      if (other.to >= file.to && other.to <= last && other.from <= copy.to)
        fitting.push_back(&other);
    }
  }
  Random random(StreamSeed(plan_.seed, "migration.replacement", file.to.value()));
  return *fitting[random.Below(fitting.size())];
}

bool Target::CreateOwnDefinitions(const MigrationFile& next) {
  if (plan_.schema_ms == 0) return true;
  database_.Begin("indexes of the cluster's own");
  own_ = {{"own", "Seen", {"name"}, false}};
  if (!Execute(CreateStatement(own_.front()))) return false;
  if (!plan_.wrong_files) return true;
  const graph::IndexDefinition constraint{"own_unique", "Seen", {kTwinProperty, "none"}, true};
  return Execute(CreateStatement(constraint)) &&
         ExpectRefusal(imports_.Offer(next.bytes), "a file without the cluster's own constraint",
                       "DROP CONSTRAINT", /*running=*/true) &&
         Execute(DropStatement(constraint));
}

bool Target::Execute(const std::string& statement) {
  PlannedOp op;
  op.write = true;
  op.query.set_text(statement);
  statements_.Run(op, {.attempts_max = 0}, [](const OpOutcome&) {});
  return database_.Until(statement, [this] { return !statements_.busy(); });
}

bool Target::CheckDefinitions(const MigrationFile& last) {
  if (plan_.schema_ms == 0 && last.indexes.empty()) return true;
  v1::AdminRequest request;
  request.mutable_cluster_status()->set_indexes(true);
  const std::optional<v1::AdminResponse> answer = database_.Require(request);
  if (!answer) return false;
  received_ = last.indexes;
  IndexDefinitions expected = own_;
  expected.insert(expected.end(), received_.begin(), received_.end());
  const IndexDefinitions found = graph::FromProto(answer->cluster_status().indexes());
  return database_.Check(CheckSameDefinitions(found, expected, "the cluster"));
}

bool Target::CheckConstraintsHeld(const std::set<std::string>& drops) {
  for (const std::string& drop : drops) {
    const std::set<std::string> words = absl::StrSplit(drop, absl::ByAnyChar(" \t\r\n`;/"));
    std::erase_if(received_, [&words](const auto& one) { return words.contains(one.name); });
  }
  if (received_.empty()) return true;
  std::vector<Timestamp> moments = {kMaxTimestamp};
  for (const TimedAnswer& write : database_.clients().answers()) {
    if (moments.size() <= kWritesCheckedMax) moments.push_back(write.at);
  }
  return std::all_of(moments.begin(), moments.end(), [&](Timestamp at) {
    const std::optional<LedgerGraph> graph = database_.GraphAt(at);
    return graph && database_.Check(CheckConstraintsHold(received_, *graph, "the cluster"));
  });
}

bool Target::OfferWrongFiles(size_t applied, bool running) {
  if (!plan_.wrong_files) return true;
  const std::vector<MigrationFile>& files = source_.files();
  const MigrationFile& copy = files[applied];
  const auto offer = [&](const std::string& bytes) {
    return running ? imports_.Offer(bytes) : restorer_.Offer(database_, bytes);
  };
  database_.Begin("wrong files");
  const std::optional<MigrationFile>& gap = source_.delta_with_gap();
  if (gap && gap->from > copy.to &&
      !ExpectRefusal(offer(gap->bytes), "a delta with a gap", "--base", running)) {
    return false;
  }
  const MigrationFile& next = files[std::min(applied + 1, files.size() - 1)];
  // A cluster without nodes counts as empty, and takes a snapshot of any source.
  if ((next.delta || (running && !copy.graph.nodes.empty())) &&
      !ExpectRefusal(offer(FromAnotherSource(next)), "a file of another source", "", running)) {
    return false;
  }
  // A delta that the copy already contains is harmless.
  const MigrationFile& old = files[std::min<size_t>(applied, 1)];
  if (old.delta) {
    const std::optional<absl::Status> answer = offer(old.bytes);
    if (!answer) return false;
    if (!answer->ok()) {
      return database_.Fail("delta", absl::StrCat("a delta that was already applied is refused: ",
                                                  answer->message()));
    }
  }
  const migrate::ImportReport& report = imports_.report();
  if (old.delta && running &&
      (!report.unneeded || report.begun || !report.finished || report.written != 0 ||
       report.records != old.versions.size() || report.through != copy.to.value())) {
    return database_.Check(Violation{
        "import", "the report for a delta that was already applied is wrong",
        WithValues(
            absl::StrCat("0 of ", old.versions.size(), " records written, through ",
                         copy.to.value(), ", unneeded"),
            absl::StrCat(report.written, " of ", report.records, " records written, through ",
                         report.through, report.unneeded ? ", unneeded" : "",
                         report.begun ? ", begun" : "", report.finished ? "" : ", unfinished"))});
  }
  return !running || database_.CheckDigests(copy.graph, "after wrong files were offered");
}

bool Target::ExpectRefusal(const std::optional<absl::Status>& answer, absl::string_view file,
                           absl::string_view advice, bool running) {
  if (!answer) return false;
  const char* const oracle = running ? "import" : "restore";
  if (!answer->ok()) ++result_.wrong_files_refused;
  return (absl::IsFailedPrecondition(*answer) && absl::StrContains(answer->message(), advice)) ||
         database_.Check(Mismatch(oracle, file,
                                  absl::StrCat("FAILED_PRECONDITION with '", advice, "'"),
                                  answer->ToString()));
}

bool Target::Repair(const MigrationFile& file) {
  database_.Begin("import --force-consistency", plan_.import_faults);
  const std::optional<absl::Status> answer = imports_.Repair(file);
  if (!answer) return false;
  if (answer->ok()) {
    return database_.CheckDigests(file.graph, "after --force-consistency") &&
           CheckDefinitions(file);
  }
  return database_.Check(Violation{"import",
                                   absl::StrCat("--force-consistency failed: ", answer->ToString()),
                                   WithValues("OK", answer->ToString())});
}

bool Target::CutOver() {
  database_.Begin("cutover", plan_.cutover_faults);
  const bool read_only = plan_.read_only_first && plan_.transfer != Transfer::kSnapshot;
  if (read_only && !database_.SetReadOnly(false)) return false;
  if (!database_.TakeWrites(plan_.writes)) return false;
  const GraphClients& clients = database_.clients();
  const MigrationFile& last = source_.files().back();
  if (clients.first() <= last.to) {
    return database_.Check(Mismatch("restored-cluster", "the cluster's first commit",
                                    "one after " + TimestampText(last.to),
                                    TimestampText(clients.first())));
  }
  uint64_t largest = last.id_bound;
  for (const auto& [id, node] : last.graph.nodes) {
    if (storage::IsPlainId(id)) largest = std::max(largest, id);
  }
  if (clients.lowest_choice() == 0 || clients.lowest_choice() > largest) return true;
  return database_.Check(Mismatch("restored-cluster", "the lowest id that the cluster chose",
                                  AtLeast(largest + 1),
                                  absl::StrCat("id ", clients.lowest_choice())));
}

bool Target::CheckRefusesImport(const MigrationFile& file) {
  const std::optional<LedgerGraph> graph = database_.GraphAt(kMaxTimestamp);
  if (!graph || graph->nodes.empty()) return graph.has_value();
  database_.Begin("import after the cutover");
  const absl::string_view what = "a file for a cluster with writes of its own";
  return ExpectRefusal(plan_.repair ? imports_.Repair(file) : imports_.Offer(file.bytes), what, "",
                       /*running=*/true) &&
         database_.TakeWrites(1);
}

}  // namespace graphdb::sim
