// Transactions on LocalShards, while indexes come and go. Each read must agree with a model, and a
// transaction may commit or move only if it would have read the same after its rival.
#include <functional>
#include <iterator>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/graph/schema_proto.h"
#include "core/txn/client/distributed_transaction.h"
#include "sim/workload/trials/graph_questions.h"
#include "sim/workload/trials/local_shards.h"
#include "sim/workload/trials/trials.h"

namespace graphdb::sim {
namespace {

// A transaction, and its course so far as steps that can be repeated on another graph.
struct ModeledTransaction {
  std::unique_ptr<txn::DistributedTransaction> real;
  PlainGraph view;
  std::vector<std::function<void(PlainGraph&)>> steps = {};
  std::vector<ElementId> ends = {};  // of the relationships that it has created

  void Note(std::function<void(PlainGraph&)> write) {
    write(view);
    steps.push_back(std::move(write));
  }
  PlainGraph RepeatOn(PlainGraph graph) const {
    for (const auto& step : steps) step(graph);
    return graph;
  }
};

template <typename Element>
Element AnyElementOf(Random& rng, const std::map<uint64_t, Element>& elements) {
  return std::next(elements.begin(), static_cast<ptrdiff_t>(rng.Below(elements.size())))->second;
}

txn::ExpandSpec AllRelationshipsOf(ElementId node) {
  txn::ExpandSpec spec;
  spec.from = {node};
  return spec;
}

class TransactionTrial {
 public:
  TransactionTrial(Random& rng, TrialReport& report)
      : rng_(rng), report_(report), shards_(rng, DrawPageLimits(rng)) {}

  void Run() { shards_.Run(Play(), report_); }

 private:
  static constexpr int kRounds = 14;
  static constexpr int kFirstWrites = 24;

  Task<void> Play() {
    report_.BeginCase("a trial of transactions");
    for (const graph::IndexDefinition& index : indexes_) {
      if (rng_.Below(3) != 0) listed_.insert(index.name);
    }
    co_await PublishIndexes();
    if (rng_.Below(3) != 0) co_await shards_.FinishBuilds();
    co_await WriteAlone(kFirstWrites);
    for (int round = 0; round < kRounds && report_.ok(); ++round) {
      co_await Contend();
      co_await ReadHistory();
      if (rng_.Below(6) != 0) continue;
      co_await shards_.Sleep(LocalShards::kCollectedAfter);
      history_.clear();
    }
  }

  bool Succeeds(const absl::Status& status) {
    return report_.Expect(status.ok(), status.ToString());
  }

  // ---- what goes on in the background ----

  Task<void> PublishIndexes() {
    v1::Schema schema;
    for (const graph::IndexDefinition& index : indexes_) {
      if (!listed_.contains(index.name)) continue;
      v1::SchemaIndex& added = *schema.add_indexes();
      *added.mutable_definition() = graph::ToProto(index);
      added.set_phase(v1::INDEX_ONLINE);
    }
    co_await shards_.Publish(std::move(schema));
  }

  // A step that ingests a part names one that is not open, so it must have no effect.
  v1::BuildStep DrawBuildStep(ShardId shard) {
    v1::BuildStep step;
    step.set_entries_max(OneOf(rng_, {1u, 3u, 20u}));
    const v1::IndexState state = shards_.state(shard).indexes.value_or(v1::IndexState());
    for (const v1::ShardIndex& index : state.indexes()) {
      if (index.built()) continue;
      step.set_open_part(rng_.Below(4) == 0);
      if (step.open_part() || rng_.Below(3) != 0) break;
      const uint32_t wrong_by = index.part_open() ? 1 : 0;
      const bool other_index = rng_.Below(2) == 0;
      step.mutable_ingest_part()->set_index(index.number() + (other_index ? wrong_by : 0));
      step.mutable_ingest_part()->set_number(index.parts() - (other_index ? 0 : wrong_by));
      break;
    }
    return step;
  }

  Task<void> Meanwhile(uint64_t one_in) {
    if (rng_.Below(one_in) != 0) co_return;
    const uint64_t kind = rng_.Below(10);
    if (kind < 2) {
      const std::string& name = (kind == 0 ? favorite_ : OneOf(rng_, indexes_)).name;
      if (listed_.erase(name) == 0) listed_.insert(name);
      co_await PublishIndexes();
    } else if (kind < 4) {
      co_await shards_.FinishBuilds();
    } else if (kind == 4) {
      co_await shards_.ElectAgain(shards_.AnyShard());
    } else {
      for (uint64_t left = 1 + rng_.Below(6); left > 0; --left) {
        const ShardId shard = shards_.AnyShard();
        if (!shards_.state(shard).needs_build_step) continue;
        co_await shards_.Build(shard, DrawBuildStep(shard));
      }
    }
  }

  // ---- reads ----

  Task<void> Ask(ModeledTransaction& transaction, GraphQuestion question) {
    const uint64_t revision = shards_.schema().revision();
    const Asking asking{*transaction.real, transaction.view, [this] { return Meanwhile(12); }};
    const absl::StatusOr<std::string> answer = co_await question.ask(asking);
    const bool lost_index =
        absl::IsUnavailable(answer.status()) && shards_.schema().revision() != revision;
    if (lost_index || !Succeeds(answer.status())) co_return;
    report_.ExpectEqual(question.text, question.expected(transaction.view), *answer);
    transaction.steps.emplace_back([this, question, read = *answer](PlainGraph& graph) {
      report_.ExpectEqual(absl::StrCat("there was no conflict about ", question.text),
                          question.expected(graph), read);
    });
  }

  Task<void> AskAnything(ModeledTransaction& transaction) {
    const bool may_order = listed_.contains(indexes_[0].name) && shards_.IsBuilt();
    const graph::IndexDefinition& index = rng_.Below(3) != 0 ? favorite_ : OneOf(rng_, indexes_);
    return Ask(transaction, DrawGraphQuestion(rng_, transaction.view, index, may_order));
  }

  Task<void> ReadHistory() {
    history_.emplace_back(shards_.NewTimestamp(), graph_);
    for (int i = 0; i < 3; ++i) {
      const auto& [ts, graph] = i == 0 ? history_.back() : OneOf(rng_, history_);
      ModeledTransaction reader{shards_.ReaderAt(ts), graph};
      co_await AskAnything(reader);
      co_await Meanwhile(4);
    }
  }

  // ---- writes ----

  Task<void> PutNode(ModeledTransaction& transaction, ElementId id) {
    graph::Node node{id, {}, DrawSearchedProperties(rng_)};
    if (rng_.Below(4) != 0) node.labels.emplace_back("A");
    if (rng_.Below(3) == 0) node.labels.emplace_back("B");
    if (id.value() == 0) {
      const absl::StatusOr<ElementId> chosen = co_await transaction.real->CreateNode(node);
      if (!Succeeds(chosen.status())) co_return;
      node.id = *chosen;
    } else {
      co_await Ask(transaction, QuestionOfNode(id));
      Succeeds((co_await transaction.real->UpdateNode(node)).status());
    }
    transaction.Note([node](PlainGraph& graph) { graph.nodes[node.id.value()] = node; });
  }

  Task<void> Connect(ModeledTransaction& transaction) {
    graph::Relationship one{RelationshipId(), OneOf(rng_, {"R", "R", "S"}),
                            AnyElementOf(rng_, transaction.view.nodes).id,
                            AnyElementOf(rng_, transaction.view.nodes).id,
                            DrawSearchedProperties(rng_)};
    const absl::StatusOr<RelationshipId> id = co_await transaction.real->CreateRelationship(one);
    if (!Succeeds(id.status())) co_return;
    one.id = *id;
    transaction.ends.insert(transaction.ends.end(), {one.start, one.end});
    transaction.Note([this, one](PlainGraph& graph) {
      report_.Expect(
          graph.nodes.contains(one.start.value()) && graph.nodes.contains(one.end.value()),
          "a relationship was created without its nodes");
      graph.relationships[one.id.value()] = one;
    });
  }

  // Requires that the transaction has read it.
  Task<void> Disconnect(ModeledTransaction& transaction, graph::Relationship one) {
    Succeeds((co_await transaction.real->DeleteRelationship(one)).status());
    transaction.Note([id = one.id](PlainGraph& graph) { graph.relationships.erase(id.value()); });
  }

  Task<void> ChangeRelationship(ModeledTransaction& transaction) {
    graph::Relationship one = AnyElementOf(rng_, transaction.view.relationships);
    co_await Ask(transaction, QuestionOfExpansion(AllRelationshipsOf(one.start)));
    if (rng_.Below(3) == 0) co_return co_await Disconnect(transaction, one);
    one.properties = DrawSearchedProperties(rng_);
    Succeeds((co_await transaction.real->UpdateRelationship(one)).status());
    transaction.Note([one](PlainGraph& graph) { graph.relationships[one.id.value()] = one; });
  }

  Task<void> DetachDelete(ModeledTransaction& transaction, ElementId id) {
    co_await Ask(transaction, QuestionOfNode(id));
    co_await Ask(transaction, QuestionOfExpansion(AllRelationshipsOf(id)));
    const std::map<uint64_t, graph::Relationship> all = transaction.view.relationships;
    for (const auto& [number, one] : all) {
      if (one.start == id || one.end == id) co_await Disconnect(transaction, one);
    }
    Succeeds((co_await transaction.real->DeleteNode(id)).status());
    transaction.Note([id](PlainGraph& graph) { graph.nodes.erase(id.value()); });
  }

  Task<void> Write(ModeledTransaction& transaction, bool only_creates = false) {
    const PlainGraph& view = transaction.view;
    const uint64_t kind = rng_.Below(only_creates ? 4 : 10);
    if (kind < 2 || view.nodes.empty()) return PutNode(transaction, ElementId());
    if (kind < 4 || view.relationships.empty()) return Connect(transaction);
    if (kind < 6) return ChangeRelationship(transaction);
    const ElementId id = AnyElementOf(rng_, view.nodes).id;
    return kind < 9 ? PutNode(transaction, id) : DetachDelete(transaction, id);
  }

  // ---- transactions ----

  Task<ModeledTransaction> Begin() {
    auto begun = co_await shards_.manager().Begin();
    GRAPHDB_CHECK_OK(begun.status());
    co_return ModeledTransaction{*std::move(begun), graph_};
  }

  Task<void> Commit(ModeledTransaction& transaction, bool may_conflict) {
    const absl::StatusOr<txn::CommitOutcome> outcome = co_await transaction.real->Commit();
    const absl::Status& status = outcome.status();
    if (may_conflict && (absl::IsAborted(status) || absl::IsFailedPrecondition(status))) co_return;
    if (!Succeeds(status) || outcome->commit_ts == transaction.real->start_ts()) co_return;
    graph_ = transaction.RepeatOn(graph_);
    history_.emplace_back(outcome->commit_ts, graph_);
  }

  Task<void> WriteAlone(int writes) {
    ModeledTransaction transaction = co_await Begin();
    for (int i = 0; i < writes; ++i) co_await Write(transaction, writes == kFirstWrites);
    co_await Commit(transaction, /*may_conflict=*/false);
  }

  Task<void> TakeBackStep(ModeledTransaction& transaction) {
    PlainGraph before = transaction.view;
    const size_t steps = transaction.steps.size();
    transaction.real->SetSavepoint();
    co_await Write(transaction);
    co_await AskAnything(transaction);
    co_await transaction.real->UndoStep();
    transaction.view = std::move(before);
    transaction.steps.resize(steps);
  }

  Task<void> Contend() {
    ModeledTransaction transaction = co_await Begin();
    for (uint64_t left = rng_.Below(3); left > 0; --left) co_await Write(transaction);
    if (rng_.Below(4) == 0) co_await TakeBackStep(transaction);
    const bool has_rival = rng_.Below(4) != 0;
    const bool rival_is_first = rng_.Below(2) == 0;
    if (has_rival && rival_is_first) co_await WriteAlone(OneOf(rng_, {1, 1, 3}));
    co_await AskAnything(transaction);
    if (has_rival && !rival_is_first) co_await WriteAlone(OneOf(rng_, {1, 1, 3}));
    co_await Meanwhile(2);
    // Only the commit checks the ends of a new relationship.
    const auto exists = [this](ElementId id) { return graph_.nodes.contains(id.value()); };
    if (rng_.Below(4) == 0 && absl::c_all_of(transaction.ends, exists)) {
      const bool moved = co_await transaction.real->MoveTo({shards_.NewTimestamp()});
      if (moved) transaction.view = transaction.RepeatOn(graph_);
      co_await AskAnything(transaction);
    }
    co_await Write(transaction);
    co_await Commit(transaction, has_rival);
  }

  Random& rng_;
  TrialReport& report_;
  LocalShards shards_;
  const std::vector<graph::IndexDefinition> indexes_ = IndexesForQuestions();
  // Most searches use it, so that they meet what the earlier ones have left in the leaders' memory.
  const graph::IndexDefinition& favorite_ = OneOf(rng_, indexes_);
  std::set<std::string> listed_;  // the names of the indexes in the schema
  PlainGraph graph_;
  std::vector<std::pair<Timestamp, PlainGraph>> history_;  // that can still be read
};

}  // namespace

void TryTransactions(Random& rng, TrialReport& report) { TransactionTrial(rng, report).Run(); }

}  // namespace graphdb::sim
