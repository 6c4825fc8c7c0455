#include "sim/oracles/timestamp_watch.h"

#include "absl/strings/str_cat.h"
#include "sim/scenario/fault_plan.h"

namespace graphdb::sim {

MaybeViolation TimestampWatch::OnCommitted(ShardId group, LogIndex index,
                                           const DecisionView& decision) {
  if (decision.txn == Timestamp()) return std::nullopt;
  const auto text = [](const Use& use) {
    return absl::StrCat(use.commits ? "the commit" : "the start", " of transaction ",
                        use.txn.value());
  };
  for (const Use& use : {Use{decision.txn, false}, Use{decision.txn, true}}) {
    const Timestamp ts = use.commits ? decision.commit_ts : decision.txn;
    if (ts == Timestamp()) continue;
    const Use& first = uses_.emplace(ts, use).first->second;
    if (first.txn == use.txn && first.commits == use.commits) continue;
    return Mismatch("timestamps",
                    absl::StrCat(GroupName(group), " index ", index.value(), ": timestamp ",
                                 ts.value(), " is used twice"),
                    absl::StrCat("only ", text(first)), absl::StrCat("also ", text(use)),
                    {.groups = {group}, .index = index, .txn = decision.txn});
  }
  return std::nullopt;
}

}  // namespace graphdb::sim
