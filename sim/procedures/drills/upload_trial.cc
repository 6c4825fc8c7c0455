// The client's side of a sorted import, of rows or of a file, into a model of a cluster (rule M9).
// It finishes only after the cluster has exactly the input. It names the first row that is invalid
// or a duplicate. After a failure, it removes a load unless a repetition could continue it.
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/env/memory_sorter.h"
#include "core/graph/codec.h"
#include "core/graph/proto_convert.h"
#include "core/graph/schema_proto.h"
#include "core/migrate/transfer/importer.h"
#include "core/migrate/transfer/row_load.h"
#include "core/storage/element_keys.h"
#include "sim/procedures/drills/deferred_work.h"
#include "sim/procedures/drills/memory_import_target.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/source_files.h"

namespace graphdb::sim {
namespace {

class UploadTrial : public PartTrial {
 public:
  UploadTrial(Random& rng, const SourceFiles& files) : PartTrial("import", rng), files_(files) {}

  void Run() {
    const uint64_t dice = rng_.Below(8);
    const absl::Status full = absl::ResourceExhaustedError("the disk is full (injected)");
    if (dice == 0) write_failure_ = SingleFailure(rng_, 32, full);
    if (dice == 1) read_failure_ = SingleFailure(rng_, 24, full);
    if (dice == 2 || dice == 3) {
      using enum absl::StatusCode;
      const absl::Status error(
          Pick({kUnavailable, kFailedPrecondition, kInvalidArgument, kDataLoss}), "injected");
      target_.failure = SingleFailure(rng_, 8, error);
    }
    target_.forgets_batches = dice == 4 && rng_.Chance(1, 2);
    target_.refuses_abort = rng_.Chance(1, 6);
    rng_.Chance(2, 3) ? LoadRows() : ImportFile();
  }

 private:
  using Outcome = migrate::RowLoadResult::Outcome;
  using Value = graph::Value;

  bool SorterFailed() const { return write_failure_.struck() || read_failure_.struck(); }

  migrate::SortOptions DrawOptions() {
    migrate::SortOptions options;
    options.new_sorter = [this] {
      return std::make_unique<env::MemorySorter>([this] { return write_failure_.Next(); },
                                                 [this] { return read_failure_.Next(); });
    };
    if (rng_.Chance(1, 2)) options.background = threads_.background();
    options.first_batch_versions = 1 + rng_.Below(4);
    if (rng_.Chance(1, 3)) options.batch_bytes = 120;
    return options;
  }

  // ---- rows ----

  // Nodes and relationships need the property v, and have unique values of k.
  static v1::IndexDefinitions Constraints() {
    using enum graph::IndexKind;
    v1::IndexDefinitions all;
    for (const bool relationships : {false, true}) {
      *all.add_indexes() =
          graph::ToProto(graph::IndexDefinition{"u", "A", {"k"}, true, kRange, relationships});
      *all.add_indexes() =
          graph::ToProto(graph::IndexDefinition{"e", "A", {"v"}, false, kExistence, relationships});
    }
    return all;
  }

  // Notes the versions of the row, and whether it is the first wrong one.
  v1::ElementOp DrawRow(uint64_t id, const std::string& place) {
    const bool is_node = id < 4;
    graph::PropertyMap properties = {{"v", Value::Integer(1)}};
    if (rng_.Chance(2, 3)) {
      const int64_t value = rng_.Between(0, 7);
      properties["k"] = Value::Integer(value);
      const bool is_new = unique_values_.emplace(is_node, value).second;
      if (!is_new && duplicate_.empty()) duplicate_ = place;
    }
    v1::ElementOp op;
    v1::MapValue* sent = nullptr;
    if (is_node) {
      op.mutable_create_node()->set_id(id);
      for (const char* const label : {"B", "A", "B"}) op.mutable_create_node()->add_labels(label);
      sent = op.mutable_create_node()->mutable_properties();
      expected_[storage::NodeKey(ElementId(id))] =
          graph::EncodeNode({ElementId(id), {"A", "B"}, properties});
    } else {
      const graph::Relationship edge{RelationshipId(id), "A", ElementId(1), ElementId(2), {}};
      op.mutable_create_edge()->set_type(edge.type);
      op.mutable_create_edge()->mutable_start()->set_id(edge.start.value());
      op.mutable_create_edge()->mutable_end()->set_id(edge.end.value());
      sent = op.mutable_create_edge()->mutable_properties();
      expected_[storage::OutKey(edge)] = graph::EncodeRelationshipProperties(properties);
      expected_[storage::InKey(edge)] = "";
      expected_[storage::RelationshipKey(edge.id)] =
          graph::EncodeEnds({edge.type, edge.start, edge.end});
    }
    properties["null"] = Value::Null();
    const uint64_t flaw = rng_.Below(80);
    if (flaw == 0) properties.erase("v");
    if (flaw == 1) properties["map"] = Value::Map({});
    graph::ToProto(properties, sent);
    if (flaw == 2) sent->add_entries()->set_key("null");
    if (flaw < 3) invalid_ = place;
    return op;
  }

  absl::Status AddRows(migrate::RowLoad* load) {
    uint64_t id = 0;
    for (const char* const file : {"a.csv", "b.csv", "b.csv"}) {
      migrate::EncodedRows rows;
      rows.file = file;
      for (int i = 0; i < 2; ++i) {
        // Lines begin anew in the second file.
        const uint64_t line = ++id > 2 ? id - 2 : id;
        const v1::ElementOp op = DrawRow(id, absl::StrCat(file, ": line ", line, ": "));
        GRAPHDB_RETURN_IF_ERROR(load->encoder().Add(op, RelationshipId(id), line, &rows));
      }
      GRAPHDB_RETURN_IF_ERROR(load->Add(rows));
    }
    if (rng_.Chance(1, 10)) {
      repeats_id_ = true;
      migrate::EncodedRows rows;
      rows.entries.Add({.id = 1}, Timestamp(), graph::EncodeNode({ElementId(1), {}, {}}));
      GRAPHDB_RETURN_IF_ERROR(load->Add(rows));
    }
    return load->Sort();
  }

  Outcome ExpectedOutcome() const {
    if (target_.failure.struck() && absl::IsUnavailable(target_.failure.error())) {
      return Outcome::kUnfinished;
    }
    if (!target_.begun) return Outcome::kDeclined;
    if (!target_.failure.struck() && !target_.forgets_batches && !SorterFailed() && !repeats_id_) {
      return Outcome::kLoaded;
    }
    return target_.refuses_abort ? Outcome::kUnfinished : Outcome::kFailed;
  }

  void LoadRows() {
    migrate::RowLoad load(target_.call(), {"rows", Hash128(), 6, false}, Constraints(),
                          DrawOptions());
    const absl::Status added = AddRows(&load);
    const std::string& wrong = invalid_.empty() ? duplicate_ : invalid_;
    if (SorterFailed()) {
      ExpectCode("sorting on a full disk", absl::StatusCode::kResourceExhausted, added);
    } else if (!wrong.empty()) {
      Expect(absl::IsFailedPrecondition(added) && absl::StartsWith(added.message(), wrong),
             absl::StrCat(wrong, "this wrong row gives ", added.ToString()));
    } else if (ExpectOk("sorting rows", added)) {
      // Two failures at once could have either outcome.
      if (repeats_id_) target_.failure = SingleFailure();
      const Outcome outcome = load.Store().outcome;
      ExpectEqual("the outcome of a load", static_cast<int>(ExpectedOutcome()),
                  static_cast<int>(outcome));
      ExpectEqual("that the load was removed", outcome == Outcome::kFailed, target_.aborted);
      CheckTarget(outcome == Outcome::kLoaded);
    }
  }

  // ---- a file ----

  void ImportFile() {
    const Timestamp at(1 + rng_.Below(12));
    for (const auto& [key, version] : files_.At(0, at)) expected_[key] = *version.record;
    migrate::Importer importer(target_.call(), {.run = 1, .sort = DrawOptions()});
    snapshot::SnapshotReader reader(&importer);
    absl::Status status = reader.Feed(files_.Write(0, {}, at, false).bytes);
    if (status.ok()) status = reader.Finish().status();
    const bool cluster_failed = target_.failure.struck() || target_.forgets_batches;
    ExpectEqual("that an import succeeds", !cluster_failed && !SorterFailed(), status.ok());
    ExpectEqual("that it blames the cluster", cluster_failed, !importer.cluster_error().ok());
    ExpectEqual("that it blames a sorter", SorterFailed(), importer.report().sort_failed);
    CheckTarget(status.ok());
  }

  void CheckTarget(bool succeeded) {
    ExpectEqual("that the import was finished", succeeded, target_.finish.has_value());
    Expect(!succeeded || target_.versions == expected_, "the cluster has other versions");
  }

  const SourceFiles& files_;
  DeferredWork threads_{rng_};
  MemoryImportTarget target_;
  SingleFailure write_failure_;  // of the sorters
  SingleFailure read_failure_;
  std::map<std::string, std::string> expected_;
  std::set<std::pair<bool, int64_t>> unique_values_;
  std::string invalid_;  // the places of the first such rows
  std::string duplicate_;
  bool repeats_id_ = false;
};

}  // namespace

MaybeViolation TryUploads(Random& rng) {
  const SourceFiles files(rng, /*duplicates=*/false);
  return RepeatTrial<UploadTrial>(40, rng, files);
}

}  // namespace graphdb::sim
