// The decisions of a cluster that need rare states: when it takes a bulk load of rows (rule M9)
// or the file of another source (rule C4), which of its own definitions an import keeps (rule M6),
// and which holds of deltas it may release (rule C5).
#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/cluster/admin/carried_indexes.h"
#include "core/cluster/admin/import_rules.h"
#include "core/cluster/admin/spare_holds.h"
#include "core/graph/schema_proto.h"
#include "core/shard/cluster_version.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/random_definitions.h"

namespace graphdb::sim {
namespace {

class ImportRulesTrial : public PartTrial {
 public:
  explicit ImportRulesTrial(Random& rng) : PartTrial("import", rng) {}

  void Run() {
    CheckObstacle();
    CheckOtherSource();
    CheckOwnDefinitions();
    if (rng_.Chance(1, 4)) CheckSpareHolds();
  }

 private:
  using Definition = graph::IndexDefinition;
  using Hold = cluster::control::HoldView;

  void CheckObstacle() {
    const uint64_t obstacle = rng_.Below(10);
    v1::CopyState copy;
    if (obstacle == 0) copy.set_partial_through(1);
    if (obstacle == 1) copy.set_source("other");
    const cluster::admin::TargetFacts target{.written = obstacle == 2,
                                             .empty = obstacle != 3,
                                             .held = obstacle == 4,
                                             .read_only = obstacle == 5,
                                             .migrates = obstacle == 6};
    ExpectEqual(absl::StrCat("that a bulk load meets obstacle ", obstacle), obstacle < 8,
                !ObstacleToRows(obstacle == 7 ? 9 : 10, copy, target).empty());
  }

  // Only a repair replaces a copy of another history, and no file replaces one of another cluster.
  void CheckOtherSource() {
    v1::CopyState copy;
    copy.set_source("a");
    copy.set_through(rng_.Chance(1, 2) ? 3 : 0);
    if (copy.through() == 0 || rng_.Chance(1, 2)) copy.set_partial_through(4);
    v1::ImportBegin file;
    file.set_to_timestamp(5);
    const bool same_cluster = rng_.Chance(1, 2);
    file.set_source_cluster(same_cluster ? "a" : "b");
    file.set_source_history("other");
    if (rng_.Chance(1, 2)) file.set_repair_to_digest("digest");
    // An unfinished first import is invisible.
    const auto plan = cluster::admin::PlanImport(copy, {.empty = copy.through() == 0}, file);
    SetInput(copy.ShortDebugString() + "; " + file.ShortDebugString());
    const bool replaces = same_cluster && !file.repair_to_digest().empty();
    Expect(replaces ? plan.ok() && *plan == cluster::admin::ImportPlan::kReplace : !plan.ok(),
           "the file of another source is judged wrongly");
  }

  // An index can always stay, and a constraint if the file has the same one under any name.
  static bool CanStay(const Definition& own, const std::vector<Definition>& file) {
    const auto is_namesake = [&own](const Definition& one) { return one.name == own.name; };
    const auto is_alike = [&own](Definition one) {
      one.name = own.name;
      return one == own;
    };
    return absl::c_none_of(file, is_namesake) &&
           (!own.is_constraint() || absl::c_any_of(file, is_alike));
  }

  void CheckOwnDefinitions() {
    const std::vector<Definition> file = RandomDefinitions(rng_);
    v1::MetaStateView meta;
    meta.set_cluster_version(shard::kNewestClusterVersion);
    *meta.mutable_copy()->mutable_next_indexes() = graph::ToProto(file);
    std::vector<Definition> expected = file;
    bool fits = true;
    bool is_checked = true;
    for (Definition own : RandomDefinitions(rng_)) {
      if (!file.empty() && rng_.Chance(1, 2)) {
        const std::string name = own.name;
        own = file[rng_.Below(file.size())];
        own.name = name;
      }
      if (rng_.Chance(1, 2)) own.name += "_own";
      *meta.mutable_schema()->add_indexes()->mutable_definition() = graph::ToProto(own);
      if (absl::c_linear_search(file, own)) continue;
      is_checked = is_checked && !own.is_constraint();
      if (rng_.Chance(1, 3)) {  // it came with the last file
        *meta.mutable_copy()->mutable_indexes()->add_indexes() = graph::ToProto(own);
      } else if (CanStay(own, file)) {
        expected.push_back(own);
      } else {
        fits = false;
      }
    }
    SetInput(meta.ShortDebugString());
    const v1::IndexDefinitions& theirs = meta.copy().next_indexes();
    ExpectEqual("that the file fits the cluster's definitions", fits,
                cluster::admin::CheckOwnIndexes(meta, theirs).ok());
    absl::c_sort(expected, [](const auto& a, const auto& b) { return a.name < b.name; });
    Expect(cluster::admin::IndexesAfterImport(meta) == expected,
           "an import ends with other definitions");
    ExpectEqual("that rows were checked against every constraint", is_checked,
                cluster::admin::CheckRowConstraints(meta.schema(), theirs).ok());
  }

  static bool IsIntact(const Hold& hold) {
    return hold.info.keeps_changes() && hold.info.lost().empty();
  }
  static bool IsOfCompleteDelta(const Hold& hold) {
    return hold.finished && hold.info.kind() == v1::HOLD_DELTA;
  }

  std::vector<Hold> DrawHolds() {
    std::vector<Hold> holds(36 + rng_.Below(16));
    for (size_t i = 0; i < holds.size(); ++i) {
      v1::HoldInfo& info = holds[i].info;
      info.set_id(absl::StrCat(i));
      info.set_kind(rng_.Chance(9, 10) ? v1::HOLD_DELTA
                                       : Pick({v1::HOLD_SNAPSHOT, v1::HOLD_READER}));
      // Of concurrent files, the one with the earlier hold may have the later timestamp.
      info.set_timestamp(10 + i - rng_.Below(6));
      info.set_keeps_changes(!rng_.Chance(1, 30));
      if (rng_.Chance(1, 30)) info.set_lost("its budget was exceeded");
      info.set_remaining_ms(rng_.Below(3));
      holds[i].finished = !rng_.Chance(1, 20);
    }
    return holds;
  }

  void CheckSpareHolds() {
    const std::vector<Hold> holds = DrawHolds();
    const std::string base = holds[rng_.Below(4)].info.id();
    const std::vector<std::string> spare = cluster::admin::ChooseSpareHolds(holds, base);
    std::vector<Hold> left = holds;
    std::erase_if(left,
                  [&](const Hold& one) { return absl::c_linear_search(spare, one.info.id()); });
    for (const Hold& hold : holds) {
      if (!absl::c_linear_search(spare, hold.info.id())) continue;
      const auto covers = [&hold](const Hold& other) {
        return other.finished && other.info.kind() != v1::HOLD_READER && IsIntact(other) &&
               other.info.timestamp() <= hold.info.timestamp();
      };
      Expect(IsOfCompleteDelta(hold) && hold.info.id() != base &&
                 (!IsIntact(hold) || absl::c_any_of(left, covers)),
             "a hold is released whose changes no other one keeps");
    }
    ExpectEqual("the holds of deltas that are left",
                std::min<int64_t>(absl::c_count_if(holds, IsOfCompleteDelta), 31),
                absl::c_count_if(left, IsOfCompleteDelta));
  }
};

}  // namespace

MaybeViolation TryImportRules(Random& rng) { return RepeatTrial<ImportRulesTrial>(24, rng); }

}  // namespace graphdb::sim
