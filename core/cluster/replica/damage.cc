#include "core/cluster/replica/damage.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/group_text.h"
#include "core/base/mutant.h"

namespace graphdb::cluster {
namespace {

constexpr Duration kAnswerLeavesWithin = Duration::Milliseconds(200);

}  // namespace

std::string OwnNodeName(const NodeOptions& options) {
  const size_t self = options.self.value();
  return self < options.peers.size() ? options.peers[self].name : std::string();
}

absl::Status DamageError(const std::vector<std::string>& suspects, absl::string_view finding) {
  const std::string where = suspects.empty() ? "a node" : absl::StrJoin(suspects, " or ");
  const std::string remedy =
      suspects.size() == 1
          ? absl::StrCat("run `graphdb-cli node rebuild ", where, "`")
          : "find the node with `graphdb-cli shard validate` and run `graphdb-cli node rebuild "
            "NAME`";
  return absl::DataLossError(absl::StrCat("the data on ", where, " is damaged: ", finding, "; ",
                                          remedy, ", or restore a backup if no replica is intact"));
}

absl::Status MiscountError(const std::vector<std::string>& suspects, ShardId shard,
                           absl::string_view what, uint64_t found, uint64_t counted) {
  const absl::Status damage = DamageError(
      suspects, absl::StrCat("a scan of ", GroupText(shard), " found ", found, " ", what,
                             ", but the shard has counted ", static_cast<int64_t>(counted)));
  return absl::DataLossError(absl::StrCat(
      damage.message(), "; `graphdb-cli shard repair --recount` accepts a loss on all replicas"));
}

absl::Status FileCheckError(const std::string& node, const absl::Status& verified) {
  if (verified.ok()) return verified;
  if (absl::IsDataLoss(verified)) return DamageError({node}, verified.message());
  return absl::UnavailableError(
      absl::StrCat("the files of ", node, " could not be verified: ", verified.message()));
}

void VerifyRestoredFiles(env::Env& env, absl::AnyInvocable<void()> then) {
  if (GRAPHDB_MUTANT("rule-K1.restored-files")) return then();
  env.kv.Verify({}, [&env, then = std::move(then)](const absl::Status& verified) mutable {
    if (verified.ok()) return then();
    const absl::string_view advice =
        absl::IsDataLoss(verified)
            ? "restore it again, or run `graphdb restore --force-consistency`"
            : "start the node again";
    env.process.Halt(absl::Status(verified.code(),
                                  absl::StrCat("the restored data folder failed its verification: ",
                                               verified.message(), "; ", advice)));
  });
}

void StopAfterAnswering(env::Env& env, absl::Status damage) {
  env.scheduler.After(kAnswerLeavesWithin, "damage.stop",
                      [&process = env.process, why = std::move(damage)] { process.Halt(why); });
}

}  // namespace graphdb::cluster
