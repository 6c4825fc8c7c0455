#include "core/cluster/replica/leader_verdicts.h"

#include "core/base/check.h"
#include "core/base/mutant.h"

namespace graphdb::cluster {

// Verdicts that come late, twice or in excess are dropped, which costs only their validation.
void LeaderVerdicts::Add(Term term, LogIndex first, uint32_t count) {
  const Run run{term, first.value(), first.value() + count};
  if (!runs_.empty() && runs_.back().end > run.first) {
    if (term <= runs_.back().term) return;
    runs_.clear();  // After `cluster recover`, a new term may use the same indexes again.
  }
  if (runs_.size() < kRunsMax) runs_.push_back(run);
}

LeaderVerdicts::Use LeaderVerdicts::Take(Term term, LogIndex index) {
  while (!runs_.empty() && runs_.front().end <= index.value()) runs_.pop_front();
  if (runs_.empty() || runs_.front().term != term || term <= distrusted_through_ || sample_ == 0) {
    return Use::kUnknown;
  }
  if (runs_.front().first > index.value() && !GRAPHDB_MUTANT("rule-T13.names-the-entry")) {
    return Use::kUnknown;
  }
  GRAPHDB_CHECK(runs_.front().term == term) << "a verdict is about an entry of another leader";
  GRAPHDB_CHECK(term > distrusted_through_);
  return index.value() % sample_ == 0 ? Use::kCompare : Use::kTrust;
}

void LeaderVerdicts::NoteDisagreement(Term term) {
  distrusted_through_ = term;
  ++disagreements_;
}

}  // namespace graphdb::cluster
