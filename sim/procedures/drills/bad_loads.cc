#include "sim/procedures/drills/bad_loads.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "core/graph/codec.h"
#include "core/migrate/transfer/row_load.h"
#include "core/storage/element_keys.h"
#include "core/storage/packed_versions.h"

namespace graphdb::sim {
namespace {

class BadLoads {
 public:
  BadLoads(Console& console, const migrate::AdminCall& call) : console_(console), call_(call) {}

  void Run() {
    console_.Note("send wrong requests of a load");
    const absl::StatusOr<v1::LoadTarget> target = migrate::InspectLoadTarget(call_);
    if (!console_.Expect(target.ok(), target.status().ToString())) return;
    const bool has_constraints = !target->constraints().indexes().empty();
    v1::ImportRequest begin;
    begin.mutable_begin_rows()->set_snapshot_id(std::string(32, 'b'));
    Expect("rows without a name", begin, Code::kInvalidArgument);
    begin.mutable_begin_rows()->set_rows_name(std::string(1025, 'n'));
    Expect("rows with a long name", begin, Code::kInvalidArgument);
    begin.mutable_begin_rows()->set_rows_name("wrong");
    if (has_constraints) Expect("unchecked rows", begin, Code::kFailedPrecondition);
    *begin.mutable_begin_rows()->mutable_indexes() = target->constraints();
    if (rng_.Chance(1, 2)) BeginBesideAHold(begin);
    at_ = Timestamp(Expect("the beginning of a load", begin, Code::kOk).rows_timestamp());
    if (!console_.ok()) return;
    for (int i = 0; i < 8; ++i) SendBadBatch();
    v1::ImportRequest request;
    request.mutable_begin()->set_source_cluster(std::string(32, 'c'));
    request.mutable_begin()->set_snapshot_id(std::string(32, 'c'));
    request.mutable_begin()->set_to_timestamp(1);
    Expect("a file during a load", request, Code::kFailedPrecondition, kRun + 2);
    request.mutable_finish()->set_versions(1);
    Expect("the end of a load that lacks rows", request, Code::kDataLoss);
    request.mutable_finish()->clear_versions();
    if (has_constraints) Expect("the end of unchecked rows", request, Code::kFailedPrecondition);
    request.set_abort(true);
    Expect("an abort", request, Code::kOk, kRun + 4);
    request.mutable_batch()->add_pages();
    Expect("a batch under the run of an abort", request, Code::kFailedPrecondition, kRun + 4);
    request.mutable_finish();
    Expect("the end of a load under the run of its abort", request, Code::kFailedPrecondition,
           kRun + 4);
  }

 private:
  using Code = absl::StatusCode;

  static constexpr uint64_t kRun = 11;

  v1::ImportProgress Expect(absl::string_view what, v1::ImportRequest request, Code code,
                            uint64_t run = kRun) {
    request.set_run(run);
    const absl::StatusOr<v1::ImportProgress> answer = migrate::CallImport(call_, request);
    console_.Expect(answer.status().code() == code,
                    absl::StrCat(what, " must not give ", answer.status().ToString()),
                    WithValues(absl::StatusCodeToString(code), answer.status().ToString()));
    return answer.value_or(v1::ImportProgress());
  }

  // The rows would be in no delta, backup or feed.
  void BeginBesideAHold(const v1::ImportRequest& begin) {
    console_.Insist(AdminCommand("snapshot {}"));
    Expect("a load beside a hold", begin, Code::kFailedPrecondition);
    // A repeated request may have left further holds.
    console_.Eventually([this]() -> MaybeViolation {
      const v1::ClientResponse list = console_.Insist(AdminCommand("hold { list: true }"));
      for (const v1::HoldInfo& hold : list.admin().holds().holds()) {
        console_.Insist(AdminCommand("hold { release: '" + hold.id() + "' }"));
      }
      if (list.admin().holds().holds().empty()) return std::nullopt;
      return Violation{"", "a hold outlasts its release"};
    });
  }

  void SendBadBatch() {
    const graph::Relationship edge{RelationshipId(1), "R", ElementId(1), ElementId(1), {}};
    const std::string record = graph::EncodeNode({edge.start, {}, {}});
    const uint64_t flaw = rng_.Below(14);
    std::string key = storage::NodeKey(edge.start);
    if (flaw == 0) key = storage::UniqueKey(Hash128{1, 1}, 1);
    if (flaw == 1) key = storage::InKey(edge);
    if (flaw == 2) key = storage::OutKey(edge);
    if (flaw == 3) key = storage::RelationshipKey(edge.id);
    storage::VersionView version{.key = key, .ts = at_, .value = record};
    if (flaw == 0) version.value = "";
    if (flaw >= 1 && flaw <= 4) version.value = "\xff";
    if (flaw == 5) version = {.key = key, .ts = at_, .tombstone = true, .value = ""};
    if (flaw == 6) version.ts = rng_.Chance(1, 2) ? at_.Prev() : at_.Next();
    v1::ImportRequest request;
    v1::ImportBatch& batch = *request.mutable_batch();
    storage::PackVersion(version, batch.add_pages());
    if (flaw == 7) storage::PackVersion(version, batch.mutable_pages(0));
    if (flaw == 8) storage::PackVersion(version, batch.add_pages());
    batch.set_versions_done(flaw >= 7 && flaw <= 9 ? 2 : 1);
    if (flaw == 10) batch.add_pages();
    if (flaw == 11) batch.mutable_pages(0)->push_back('\xff');
    if (flaw == 12) batch.add_elements();
    if (flaw == 13) {
      const storage::KeyRange nodes = storage::NodeRange({Slot(0), Slot(kSlotCount - 1)});
      batch.Clear();
      batch.set_range_begin(nodes.begin);
      batch.set_range_end(nodes.end);
    }
    Expect(absl::StrCat("a batch with flaw ", flaw), request, Code::kInvalidArgument);
  }

  Console& console_;
  const migrate::AdminCall& call_;
  Random& rng_ = console_.rng();
  Timestamp at_;  // of the rows
};

}  // namespace

void OfferBadLoads(Console& console, const migrate::AdminCall& call) {
  BadLoads(console, call).Run();
}

}  // namespace graphdb::sim
