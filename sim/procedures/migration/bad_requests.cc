#include "sim/procedures/migration/bad_requests.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/storage/element_keys.h"
#include "core/storage/keys.h"

namespace graphdb::sim {
namespace {

// The documented limits, stated independently of the product's constants.
constexpr size_t kIdDigits = 32;
constexpr size_t kActorBytesMax = 128;
constexpr int kScheduleStepsMax = 100;
constexpr uint64_t kIntervalMsMax = uint64_t{30} * 24 * 3600 * 1000;
constexpr uint64_t kTimestampMax = uint64_t{1} << 62;
constexpr size_t kExcerptMax = 200;

class List {
 public:
  // The result is valid until the next call.
  v1::AdminRequest& Invalid(std::string words) {
    return Add(absl::StatusCode::kInvalidArgument, std::move(words));
  }
  v1::AdminRequest& Refused(std::string words) {
    return Add(absl::StatusCode::kFailedPrecondition, std::move(words));
  }
  v1::AdminRequest& Add(absl::StatusCode code, std::string words) {
    requests.push_back({{}, code, std::move(words)});
    return requests.back().request;
  }

  std::vector<BadRequest> requests;
};

std::string UnknownId() { return std::string(kIdDigits, 'a'); }

void AddMigrateRequests(List& list) {
  list.Invalid("does not know").mutable_migrate();
  v1::MigrateRequest* const verbose = list.Invalid("actor_bytes_max").mutable_migrate();
  verbose->set_status(true);
  verbose->set_actor(std::string(kActorBytesMax + 1, 'x'));
  // Every value but one is at its limit.
  const auto shift = [&](std::string words, int steps, uint32_t percent, uint64_t interval_ms) {
    v1::MigrateRequest* const request = list.Invalid(std::move(words)).mutable_migrate();
    request->set_actor(std::string(kActorBytesMax, 'x'));
    request->mutable_shift_reads()->mutable_percents()->Resize(steps, percent);
    request->mutable_shift_reads()->set_interval_ms(interval_ms);
  };
  shift("has 0 steps", 0, 0, 1);
  shift("has 101 steps", kScheduleStepsMax + 1, 100, 1);
  shift("share of reads is 101", kScheduleStepsMax, 101, 1);
  shift("interval is 0 ms", 2, 100, 0);
  shift("30 days", 2, 100, kIntervalMsMax + 1);
}

void AddImportRequests(List& list) {
  list.Invalid("needs a run").mutable_import()->set_abort(true);
  list.Invalid("needs a run").mutable_import()->set_run(1);
  v1::ImportRequest* const finish = list.Invalid("id_bound").mutable_import();
  finish->set_run(1);
  finish->mutable_finish()->set_id_bound(~uint64_t{0});
  const auto begin = [&](std::string words) {
    v1::ImportRequest* const request = list.Invalid(std::move(words)).mutable_import();
    request->set_run(1);
    request->mutable_begin()->set_source_cluster(UnknownId());
    request->mutable_begin()->set_snapshot_id(UnknownId());
    request->mutable_begin()->set_to_timestamp(kTimestampMax);
    return request->mutable_begin();
  };
  begin("32 hex digits")->set_source_cluster("abc");
  begin("32 hex digits")->set_snapshot_id(std::string(kIdDigits, 'x'));
  begin("source_history")->set_source_history("abc");
  begin("has timestamp 0")->set_to_timestamp(0);
  begin("expected 1 to")->set_to_timestamp(kTimestampMax + 1);
  begin("")->mutable_indexes()->add_indexes();
  v1::ImportBegin* const repair = begin("not a delta");
  repair->set_delta(true);
  repair->set_repair_to_digest(UnknownId());
}

}  // namespace

std::vector<BadRequest> MalformedRequests() {
  List list;
  AddMigrateRequests(list);
  AddImportRequests(list);
  list.Invalid("32 hex digits").mutable_hold()->set_release(UnknownId() + "a");
  list.Invalid("32 hex digits").mutable_hold()->set_renew(UnknownId() + "a");
  list.Invalid("needs a timestamp").mutable_scan();
  v1::ScanRequest* const scan = list.Invalid("cursor").mutable_scan();
  scan->set_timestamp(1);
  scan->set_cursor("\xff");
  v1::SnapshotRequest* snapshot = list.Invalid("only a full export").mutable_snapshot();
  snapshot->set_incremental(true);
  snapshot->set_resume_id(UnknownId());
  snapshot = list.Invalid("cannot include the users").mutable_snapshot();
  snapshot->set_resumable(true);
  snapshot->set_users(v1::SnapshotRequest::USERS_INCLUDE);
  list.Invalid("malformed").set_migration_link("\xff");
  return std::move(list.requests);
}

std::vector<BadRequest> ImpossibleFiles(const MigrationFile& file) {
  List list;
  const auto delta = [&](std::string words, uint64_t base) {
    v1::SnapshotRequest* const request = list.Refused(std::move(words)).mutable_snapshot();
    request->set_incremental(true);
    request->set_base_timestamp(base);
    return request;
  };
  delta("has no hold on this database", 0)->set_base_id(UnknownId());
  delta("is a snapshot of cluster", file.to.value())->set_base_cluster(UnknownId());
  delta("belongs to history", file.to.value())->set_base_history(UnknownId());
  delta("has not reached", kTimestampMax);
  list.Refused("cannot be resumed").mutable_snapshot()->set_resume_id(UnknownId());
  if (file.delta) list.Refused("cannot be resumed").mutable_snapshot()->set_resume_id(file.id);
  list.Refused("in the future").mutable_hold()->set_take(kTimestampMax);
  list.Refused("has ended").mutable_hold()->set_renew(UnknownId());
  list.Refused("not part of a live migration").mutable_read_only()->set_arbiter_lost(UnknownId());
  return std::move(list.requests);
}

std::vector<BadRequest> BadImportSteps(uint64_t run, const MigrationFile& file) {
  List list;
  const storage::KeyRange nodes =
      storage::LogicalRange(storage::Tag::kNode, {Slot(0), Slot(kSlotCount - 1)});
  graph::Node node;
  node.id = ElementId(1);
  const auto batch = [&](std::string words) {
    v1::ImportRequest* const request = list.Invalid(std::move(words)).mutable_import();
    request->set_run(run);
    request->mutable_batch()->set_range_begin(nodes.begin);
    request->mutable_batch()->set_range_end(nodes.end);
    v1::StoredElement* const element = request->mutable_batch()->add_elements();
    element->set_key(storage::NodeKey(node.id));
    element->set_timestamp(file.to.value());
    element->set_record(graph::EncodeNode(node));
    return request->mutable_batch();
  };
  batch("its timestamp is 0")->mutable_elements(0)->set_timestamp(0);
  batch("its timestamp is")->mutable_elements(0)->set_timestamp(file.to.value() + 1);
  batch("cannot import")->mutable_elements(0)->set_record("\xff");
  batch("neither a node")
      ->mutable_elements(0)
      ->set_key(storage::RelationshipKey(RelationshipId(1)));
  v1::ImportRequest* other = list.Refused("has taken over").mutable_import();
  other->set_run(~run);
  other->mutable_batch();
  other = list.Refused("has taken over").mutable_import();
  other->set_run(~run);
  other->mutable_finish();
  if (file.delta) return std::move(list.requests);
  batch("no deleted elements")->mutable_elements(0)->set_deleted(true);
  batch("needs a range")->clear_range_end();
  v1::ImportBatch* const twice = batch("out of order");
  const v1::StoredElement first = twice->elements(0);
  *twice->add_elements() = first;
  v1::ImportRequest* const finish =
      list.Add(absl::StatusCode::kDataLoss, "differs from the file").mutable_import();
  finish->set_run(run);
  finish->mutable_finish()->set_digest(UnknownId());
  return std::move(list.requests);
}

MaybeViolation CheckRefused(const BadRequest& bad, const v1::ErrorInfo& error) {
  const auto code = static_cast<absl::StatusCode>(error.code());
  if (code == bad.code && absl::StrContains(error.message(), bad.words)) return std::nullopt;
  return Mismatch(
      "refusal",
      absl::StrCat("the request `", bad.request.ShortDebugString().substr(0, kExcerptMax), "`"),
      absl::StrCat(absl::StatusCodeToString(bad.code), " with \"", bad.words, "\""),
      absl::Status(code, error.message()).ToString());
}

}  // namespace graphdb::sim
