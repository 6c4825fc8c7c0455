// A comparison of the two sides of a live migration, whose roles may change while it takes its
// holds. It reads both at a timestamp that the follower has, or not at all, and releases every
// hold. It also reports exactly the definitions in which the sides differ.
#include <array>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/graph/schema_proto.h"
#include "core/migrate/transfer/comparison.h"
#include "sim/procedures/drills/part_trial.h"
#include "sim/procedures/drills/part_trials.h"
#include "sim/procedures/drills/random_definitions.h"

namespace graphdb::sim {
namespace {

class RoleChangeTrial : public PartTrial {
 public:
  explicit RoleChangeTrial(Random& rng) : PartTrial("comparison", rng) {}

  void Run() {
    if (rng_.Chance(1, 3)) failure_ = SingleFailure(rng_, 12, absl::AbortedError("injected"));
    migrate::ComparisonOptions options;
    options.source_timestamp = asked_;
    options.now_ms = [] { return uint64_t{0}; };
    const absl::Status status = CompareGraphs(Call(0), Call(1), options).status();
    ExpectEqual("the number of holds that are left", 0, holds_.size());
    if (failure_.struck()) {
      ExpectCode("a comparison with a failing call", absl::StatusCode::kAborted, status);
      return;
    }
    const bool together = migrations_[0] == migrations_[1] && asked_ == 0;
    if (together && absl::IsUnavailable(status) && switches_ >= 3) return;
    if (!ExpectOk("a comparison", status)) return;
    if (together) {
      Expect(read_[0].timestamp() == read_[1].timestamp() && read_[0].timestamp() == kApplied &&
                 read_[0].copied() && read_[1].copied(),
             "the sides of a migration were not read at the follower's timestamp");
    } else {
      Expect((asked_ == 0 || read_[0].timestamp() == asked_) &&
                 read_[0].timestamp() == last_holds_[0].timestamp() &&
                 read_[0].copied() == last_holds_[0].copied() &&
                 read_[1].copied() == last_holds_[1].copied() && takes_ == 2,
             "two databases were not read at their own timestamps");
    }
    CheckDefinitions();
  }

 private:
  static constexpr uint64_t kApplied = 10;  // on the follower
  static constexpr uint64_t kPresent = 20;  // on the primary

  migrate::AdminCall Call(size_t side) {
    return [this, side](const v1::AdminRequest& request) { return Answer(side, request); };
  }

  absl::StatusOr<v1::AdminResponse> Answer(size_t side, const v1::AdminRequest& request) {
    v1::AdminResponse response;
    if (request.hold().has_release()) {
      holds_.erase(request.hold().release());
      return response;
    }
    GRAPHDB_RETURN_IF_ERROR(failure_.Next());
    if (request.hold().has_take()) {
      *response.mutable_holds()->add_holds() = last_holds_[side] =
          Take(side, request.hold().take());
    } else if (request.has_scan()) {
      read_[side] = request.scan();
      response.mutable_scan()->set_done(1);
    } else if (request.has_cluster_status()) {
      *response.mutable_cluster_status()->mutable_indexes() = graph::ToProto(definitions_[side]);
    }
    return response;
  }

  v1::HoldInfo Take(size_t side, uint64_t timestamp) {
    if (timestamp == 0 && rng_.Chance(1, 2)) {
      follower_ = 1 - follower_;
      ++switches_;
    }
    v1::HoldInfo hold;
    hold.set_id(*holds_.insert(absl::StrCat(++takes_)).first);
    hold.set_migration_id(migrations_[side]);
    hold.set_copied(side == follower_);
    hold.set_timestamp(timestamp != 0 ? timestamp : side == follower_ ? kApplied : kPresent);
    return hold;
  }

  void CheckDefinitions() {
    const absl::StatusOr<migrate::IndexDifferences> found =
        migrate::CompareIndexes(Call(0), Call(1));
    ExpectEqual("that the definitions can be compared", !failure_.struck(), found.ok());
    if (!found.ok()) return;
    auto only = definitions_;
    for (const size_t side : {0, 1}) {
      std::erase_if(only[side], [&](const graph::IndexDefinition& one) {
        return absl::c_linear_search(definitions_[1 - side], one);
      });
    }
    Expect(found->only_in_source == only[0] && found->only_in_target == only[1] &&
               found->in_both == definitions_[0].size() - only[0].size(),
           "the comparison reports other definitions than those that differ");
  }

  const std::array<std::string, 2> migrations_ = {"m", Pick<const char*>({"m", "m", "other"})};
  const std::array<std::vector<graph::IndexDefinition>, 2> definitions_ = {RandomDefinitions(rng_),
                                                                           RandomDefinitions(rng_)};
  const uint64_t asked_ = Pick<uint64_t>({0, 0, 0, 5});
  SingleFailure failure_;
  size_t follower_ = 0;
  int switches_ = 0;
  int takes_ = 0;
  std::set<std::string> holds_;
  std::array<v1::HoldInfo, 2> last_holds_;
  std::array<v1::ScanRequest, 2> read_;
};

}  // namespace

MaybeViolation TryRoleChanges(Random& rng) { return RepeatTrial<RoleChangeTrial>(24, rng); }

}  // namespace graphdb::sim
