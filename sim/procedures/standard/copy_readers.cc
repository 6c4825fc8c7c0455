#include "sim/procedures/standard/copy_readers.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "sim/procedures/standard/database.h"

namespace graphdb::sim {
namespace {

constexpr uint32_t kFirstReader = 21;  // after the operator's client number
constexpr size_t kNodesPerRead = 6;

template <typename Map>
bool IsIn(const Map& elements, const typename Map::value_type& entry) {
  const auto found = elements.find(entry.first);
  return found != elements.end() && found->second.ts == entry.second.ts;
}

void AddChanged(const LedgerGraph& graph, const LedgerGraph& other, std::set<uint64_t>* ids) {
  for (const auto& node : graph.nodes) {
    if (!IsIn(other.nodes, node)) ids->insert(node.first);
  }
  for (const auto& relationship : graph.relationships) {
    if (IsIn(other.relationships, relationship)) continue;
    ids->insert(relationship.second.element.start.value());
    ids->insert(relationship.second.element.end.value());
  }
}

}  // namespace

CopyReaders::CopyReaders(World& world, const MigrationPlan& plan)
    : world_(world), think_max_(Duration::Milliseconds(plan.think_ms + 1)) {
  for (uint32_t i = 0; i < plan.target_clients; ++i) {
    sessions_.push_back(std::make_unique<Session>(
        world, kFirstReader + i, Random(StreamSeed(plan.seed, "migration.reader", i)), counters_));
  }
}

void CopyReaders::Start(const LedgerGraph& earlier, const LedgerGraph& next) {
  earlier_ = &earlier;
  next_ = &next;
  std::set<uint64_t> changed;
  AddChanged(earlier, next, &changed);
  AddChanged(next, earlier, &changed);
  if (changed.empty()) AddChanged(earlier, LedgerGraph(), &changed);
  changed_.assign(changed.begin(), changed.end());
  running_ = !changed_.empty();
  next_allowed_ = false;
  next_seen_.reset();
  for (const auto& session : sessions_) Read(*session);
}

bool CopyReaders::idle() const {
  return std::none_of(sessions_.begin(), sessions_.end(),
                      [](const auto& session) { return session->busy(); });
}

void CopyReaders::Read(Session& session) {
  if (!running_ || session.busy()) return;
  std::vector<uint64_t> ids(kNodesPerRead);
  for (uint64_t& id : ids) id = changed_[session.rng().Below(changed_.size())];
  PlannedOp op;
  op.batch = ReadsOf(ids, kNodesPerRead).front();
  SessionPolicy until_answered;
  until_answered.attempts_max = 0;
  session.Run(op, until_answered, [this, &session, batch = op.batch](const OpOutcome& outcome) {
    Check(batch, outcome);
    world_.loop().After(session.rng().UniformDuration(think_max_),
                        world_.ClientLife(session.client()), "client.think",
                        [this, &session] { Read(session); });
  });
}

void CopyReaders::Check(const v1::BatchRequest& batch, const OpOutcome& outcome) {
  if (violation_) return;
  const std::string not_earlier = CompareReads(batch, outcome.result, *earlier_);
  const std::string not_next = CompareReads(batch, outcome.result, *next_);
  std::string problem;
  if (!not_earlier.empty() && !not_next.empty()) {
    problem = absl::StrCat("saw neither the earlier copy (", not_earlier, ") nor the new one (",
                           not_next, ")");
  } else if (!not_earlier.empty() && !next_allowed_) {
    problem = absl::StrCat("saw the new copy before it was complete: ", not_earlier);
  } else if (!not_next.empty() && next_seen_ && outcome.invoked > *next_seen_) {
    problem = absl::StrCat("saw the earlier copy after another had seen the new one: ", not_next);
  }
  if (!not_earlier.empty() && !next_seen_) next_seen_ = outcome.completed;
  if (problem.empty()) return;
  Clue clue;
  for (const LedgerGraph* copy : {earlier_, next_})
    CompareReads(batch, outcome.result, *copy, &clue);
  violation_ = Violation{"import", absl::StrCat("a read during an import ", problem), clue};
}

}  // namespace graphdb::sim
