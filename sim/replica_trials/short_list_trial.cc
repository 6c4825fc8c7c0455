#include <algorithm>
#include <array>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/shard/index/element_scan.h"
#include "core/shard/index/elements.h"
#include "core/storage/keys.h"
#include "core/txn/leader/short_lists.h"
#include "sim/replica_trials/lone_shard.h"
#include "sim/replica_trials/replica_trials.h"

namespace graphdb::sim {
namespace {

constexpr int kListSteps = 120;
constexpr uint64_t kListedNodes = 16;
constexpr uint64_t kLinkedNodes = 3;  // The first ones have relationships, and are never deleted.

struct Subject {
  bool relationships;
  const char* label;
  const char* lacking;
};
constexpr Subject kSubjects[] = {
    {false, "A", "p"}, {false, "A", "q"}, {false, "B", "p"}, {true, "A", ""}, {true, "B", ""}};

class ShortListTrial {
 public:
  explicit ShortListTrial(Random& rng) : rng_(rng) {
    shard_.SetListener([this](const env::KvBatch& batch) { lists_.OnBatch(batch); });
  }

  MaybeViolation Run() {
    v1::ShardCommand begin_journal;
    begin_journal.mutable_control()->mutable_build_step()->set_entries_max(1);
    begin_journal.mutable_control()->mutable_build_step()->set_timestamp(now_);
    shard_.Apply(std::move(begin_journal));
    GRAPHDB_CHECK(shard_.state().indexes().journal_from() != 0) << "no list could begin";
    for (uint64_t id = 1; id <= kLinkedNodes; ++id) WriteNode(ElementId(id));
    for (int step = 0; step < kListSteps && !violation_; ++step) {
      const uint64_t dice = rng_.Below(20);
      if (dice < 7) WriteNode(ElementId(1 + rng_.Below(kListedNodes)));
      if (dice >= 7 && dice < 10) WriteRelationship();
      if (dice >= 10 && dice < 19) Continue(searches_[rng_.Below(searches_.size())]);
      if (dice == 19 && rng_.Chance(1, 3)) TrimJournal();
    }
    return violation_;
  }

 private:
  // Its labels or its type, and the names of its properties. It is empty if it is deleted.
  using Traits = std::string;

  // A page is read on a worker, so the list learns of it some writes later.
  struct Search {
    v1::SearchNodes request;
    Timestamp ts;
    std::shared_ptr<txn::ShortList> list;
    std::optional<v1::SearchResult> page;
  };

  void Commit(const std::string& key, const Traits& traits, const std::string& value) {
    v1::ShardCommand command;
    v1::OneShardCommit& commit = *command.mutable_commit();
    commit.mutable_txn()->set_start_ts(now_);
    commit.mutable_txn()->set_session(1);
    commit.mutable_txn()->set_sequence(now_);
    commit.set_commit_ts(++now_);
    v1::TxnWrite& write = *commit.mutable_part()->add_writes();
    write.set_key(key);
    write.set_tombstone(traits.empty());
    if (!traits.empty()) write.set_value(value);
    const shard::ApplyResult result = shard_.Apply(std::move(command));
    GRAPHDB_CHECK(result.verdict == v1::VERDICT_DONE) << result.message;
    history_[key][Timestamp(now_)] = traits;
  }

  void WriteNode(ElementId id) {
    graph::Node node{id, {rng_.Chance(2, 3) ? "A" : "B"}, {}};
    Traits traits = node.labels.front();
    for (const char* name : {"p", "q"}) {
      if (rng_.Chance(1, 2)) continue;
      node.properties[name] = graph::Value::Integer(1);
      traits += name;
    }
    if (id.value() > kLinkedNodes && rng_.Chance(1, 5)) traits.clear();
    Commit(storage::NodeKey(id), traits, graph::EncodeNode(node));
  }

  void WriteRelationship() {
    const uint64_t id = 1 + rng_.Below(4 * kLinkedNodes);
    const graph::Relationship link{RelationshipId(id),
                                   id % 2 == 0 ? "A" : "B",
                                   ElementId(1 + id % kLinkedNodes),
                                   ElementId(1),
                                   {}};
    Commit(storage::OutKey(link), rng_.Chance(1, 3) ? "" : link.type,
           graph::EncodeRelationshipProperties({}));
  }

  void TrimJournal() {
    v1::ShardCommand command;
    command.mutable_raise_floors()->set_start_ts_floor(now_);
    shard_.Apply(std::move(command));
    lists_.Clear();
  }

  // The keys that the search must find from its cursor on, in order.
  std::vector<std::string> Matches(const Search& search) const {
    const v1::SearchNodes& request = search.request;
    std::vector<std::string> keys;
    for (const auto& [key, versions] : history_) {
      const auto later = versions.upper_bound(search.ts);
      if (later == versions.begin() || shard::IsEdgeKey(key) != request.filter().relationships() ||
          shard::PositionOfKey(key) < shard::PositionOfCursor(request.from())) {
        continue;
      }
      const Traits& traits = std::prev(later)->second;
      if (traits.starts_with(request.filter().label()) &&
          traits.find_first_of(request.lacking()) == Traits::npos) {
        keys.push_back(key);
      }
    }
    return keys;
  }

  void Begin(Search& search) {
    const Subject& subject =
        kSubjects[(first_subject_ + rng_.Below(subjects_)) % std::size(kSubjects)];
    search.request.Clear();
    search.request.mutable_filter()->set_relationships(subject.relationships);
    search.request.mutable_filter()->set_label(subject.label);
    search.request.set_lacking(subject.lacking);
    GRAPHDB_CHECK(txn::ShortLists::Serve(search.request));
    search.ts = Timestamp(now_ - rng_.Below(rng_.Chance(1, 3) ? 20 : 3));
  }

  void Continue(Search& search) {
    if (search.page.has_value()) {
      if (search.list != nullptr) search.list->Extend(search.request, search.ts, *search.page);
      search.request.set_from(search.page->resume());
      search.page.reset();
      return;
    }
    if (search.request.from().empty()) Begin(search);
    const v1::ShardStateRecord state = shard_.state();
    search.list =
        lists_.Find({shard_.engine(), LoneShard::kId, state, search.ts, {}}, search.request);
    const std::vector<std::string> keys = Matches(search);
    if (search.list != nullptr)
      ExpectListed(keys, search.list->PositionsAt(search.ts, state), search.ts);
    const size_t count = std::min<size_t>(keys.size(), 1 + rng_.Below(8));
    v1::SearchResult& page = search.page.emplace();
    for (size_t i = 0; i < count; ++i) page.add_nodes()->set_key(keys[i]);
    if (count == keys.size()) return;
    page.set_resume(
        shard::CursorAt(shard::kByElement, std::string(shard::PositionOfKey(keys[count]))));
  }

  void ExpectListed(const std::vector<std::string>& keys,
                    const std::vector<storage::KeyRange>& positions, Timestamp ts) {
    for (const std::string& key : keys) {
      const auto has_it = [&key](const storage::KeyRange& range) {
        return range.Contains(shard::PositionOfKey(key));
      };
      if (std::ranges::any_of(positions, has_it)) continue;
      violation_ = Mismatch(
          "caches",
          absl::StrCat(storage::DescribeKey(key), " in a short list at timestamp ", ts.value()),
          "an entry", "none");
    }
  }

  Random& rng_;
  const size_t first_subject_ = rng_.Below(std::size(kSubjects));
  const size_t subjects_ = 1 + rng_.Below(3);
  LoneShard shard_{shard::kNewestClusterVersion};
  txn::ShortLists lists_;
  uint64_t now_ = 100;
  std::map<std::string, std::map<Timestamp, Traits>> history_;  // by key
  std::array<Search, 2> searches_;
  MaybeViolation violation_;
};

}  // namespace

MaybeViolation TryShortLists(Random& rng) { return ShortListTrial(rng).Run(); }

}  // namespace graphdb::sim
