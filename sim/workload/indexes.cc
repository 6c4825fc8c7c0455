#include "sim/workload/indexes.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/model/batches.h"
#include "sim/workload/judge_answer.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kNodes = 5;
constexpr int64_t kKeys = kNodes + 2;
constexpr Duration kWindow = Duration::Milliseconds(700);
constexpr int64_t kWindowsMax = 12;  // then the properties of earlier ones are used again

enum Kind : uint8_t {
  kWrite,  // with nothing to check in its answer
  kOwnWrites,
  kKeysRead,
  kKeysInOrder,
  kOneInOrder,
  kCount,
  kOnDuty,
  kStats,
  kCreate,
  kCreateFresh,  // on a property that no other index has
  kDrop,
};

// L stands for the label, A and B for the tags of two nodes, K for a key, W for the window, and F,
// G and P for the ids of nodes that only serve as flags. P is always the same.
struct Statement {
  Kind kind;
  bool write;
  const char* text;
};
constexpr Statement kStatements[] = {
    {kWrite, true,
     "OPTIONAL MATCH (x:<L> {key: <K>}) WITH count(x) AS taken WHERE taken = 0 "
     "MATCH (n:<L> {tag: <A>}) SET n.key = <K>"},
    {kWrite, true,
     "MATCH (a:<L> {tag: <A>}), (b:<L> {tag: <B>}) WITH a, b, a.key AS x, b.key AS y "
     "SET a.key = y, b.key = x"},
    {kWrite, true,
     "MATCH (d:<L> {duty: 1}) WITH collect(d) AS found WHERE size(found) > 1 "
     "WITH found[<A> % size(found)] AS n SET n.duty = 0"},
    {kWrite, true,
     "MATCH (d:<L> {duty: 1}) WITH count(d) AS found WHERE found = 1 "
     "MATCH (n:<L> {tag: <A>}) SET n.duty = 1"},
    {kWrite, true, "MATCH (n:<L> {tag: <A>}) CREATE (m:<L>) SET m = properties(n) DELETE n"},
    {kWrite, true, "MATCH (n:<L> {tag: <A>}) SET n.u<W> = 1"},
    {kWrite, true, "MATCH (n:<L> {tag: <A>}) SET n.u<W> = 1.0"},
    {kOwnWrites, true,
     "CREATE (t:<L> {key: -1}) WITH t MATCH (x:<L> {key: -1}) WITH t, count(x) AS found "
     "DELETE t RETURN found"},
    {kKeysRead, false, "MATCH (n:<L>) WHERE n.key >= 0 RETURN n.key"},
    {kKeysInOrder, false,
     "MATCH (n:<L>) WHERE n.key IS NOT NULL RETURN n.key ORDER BY n.key LIMIT 9"},
    {kCount, false, "MATCH (n:<L>) RETURN count(n)"},
    {kOnDuty, false, "MATCH (n:<L> {duty: 1}) RETURN n.duty"},
    // The filter rejects most nodes, so these need several pages of the index.
    {kOneInOrder, false,
     "MATCH (n:<L>) WHERE n.key >= 0 AND n.tag + 0 = <A> WITH n ORDER BY n.key LIMIT 1 "
     "RETURN count(n)"},
    {kOneInOrder, false,
     "MATCH (n:<L>) WHERE n.tag IS NOT NULL AND n.tag + 0 = <A> WITH n ORDER BY n.tag LIMIT 1 "
     "RETURN count(n)"},
    {kOneInOrder, false,
     "MATCH (n:<L>) WHERE n.key >= 0 AND n.tag + 0 = <A> WITH n ORDER BY n.key DESC LIMIT 1 "
     "RETURN count(n)"},
    {kKeysInOrder, false,
     "MATCH (n:<L>) WHERE n.key IS NOT NULL WITH n ORDER BY n.key DESC LIMIT 9 "
     "WITH collect(n.key) AS keys UNWIND reverse(keys) AS key RETURN key"},
    {kCount, false,
     "MATCH (n:<L>) WITH min(n.key) AS low, max(n.key) AS high "
     "MATCH (n:<L>) WHERE low <= n.key + 0 <= high RETURN count(n)"},
    // The branches overlap, and each node has its own key.
    {kCount, false, "MATCH (n:<L>) WHERE n.tag = <A> OR n.duty = 0 OR n.duty = 1 RETURN count(n)"},
    {kOneInOrder, false, "MATCH (n:<L>) WHERE n.tag = <A> OR n.tag IN [<A>] RETURN count(n)"},
    {kCount, false, "MATCH (a:<L>), (b:<L>) WHERE a.key + 1 = b.key + 1 RETURN count(*)"},
    // A search meets writes that do not search themselves, which the oracle `transactions` judges.
    {kWrite, true, "MATCH (f) WHERE id(f) = <F> SET f:<L>Flag"},
    {kWrite, true, "MATCH (f) WHERE id(f) = <F> REMOVE f:<L>Flag"},
    {kWrite, true, "MATCH (f:<L>Flag) WITH count(f) AS flags CREATE (:<L>Tally {flags: flags})"},
    {kWrite, true, "MATCH (f:<L>Flag) WITH collect(f) AS flags CREATE (:<L>Tally)"},
    // On two shards they leave intents.
    {kWrite, true, "MATCH (f), (g) WHERE id(f) = <F> AND id(g) = <G> SET f:<L>Flag, g:<L>Flag"},
    {kWrite, true, "MATCH (f), (g) WHERE id(f) = <F> AND id(g) = <G> REMOVE f:<L>Flag, g:<L>Flag"},
    {kWrite, true, "MATCH (n:<L> {tag: <A>}), (f) WHERE id(f) = <F> SET n.u<W> = 1, f.noted = <K>"},
    // A growing list of relationships meets a write that has read it.
    {kWrite, true, "MATCH (p) WHERE id(p) = <P> CREATE (p)-[:NOTED]->(p)"},
    {kWrite, true,
     "MATCH (p)-[r:NOTED]->() WHERE id(p) = <P> WITH count(r) AS notes CREATE (:<L>Tally)"},
};
constexpr const char* kIndexed[] = {"n.key", "n.duty", "n.tag", "n.duty, n.key"};

int64_t FirstInt(const v1::Row& row) {
  return row.values().empty() ? -1 : row.values(0).int_value();
}

class IndexesWorkload final : public Workload {
 public:
  explicit IndexesWorkload(uint64_t first_id)
      : first_(first_id), label_(absl::StrCat("Indexed", first_id)) {}

  const char* name() const override { return "indexes"; }
  bool never_wrong() const override { return true; }
  Verdict Check() override { return {violation_, false}; }
  std::vector<GraphCount> counts() const override { return counts_; }

  std::vector<v1::BatchRequest> Setup() override {
    v1::BatchRequest batch;
    for (int64_t i = 0; i < kNodes; ++i) {
      const uint64_t id = first_ + static_cast<uint64_t>(i);
      AddCreateNode(&batch, id, label_, "tag", i);
      AddSetInt(&batch, id, "key", i);
      AddSetInt(&batch, id, "duty", i < 2 ? 1 : 0);
      AddCreateNode(&batch, id + kNodes, "Pole");
    }
    return {batch};
  }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    const int64_t window = context.now.nanoseconds() / kWindow.nanoseconds() % kWindowsMax;
    if (context.place == 0) return PlanSchemaChange(context, window, rng);
    PlannedOp op;
    if (rng.Chance(1, 10)) {
      op.detail = kStats;
      op.admin.mutable_stats()->set_counts_only(true);
      return op;
    }
    const Statement& statement = kStatements[rng.Below(std::size(kStatements))];
    const int64_t a = rng.Between(0, kNodes - 1);
    const int64_t b = (a + rng.Between(1, kNodes - 1)) % kNodes;
    const int64_t key = rng.Between(0, kKeys - 1);
    op.detail = statement.kind;
    op.write = statement.write;
    op.query.set_text(absl::StrReplaceAll(
        statement.text, {{"<L>", label_},
                         {"<A>", absl::StrCat(a)},
                         {"<B>", absl::StrCat(b)},
                         {"<F>", absl::StrCat(first_ + static_cast<uint64_t>(kNodes + a))},
                         {"<G>", absl::StrCat(first_ + static_cast<uint64_t>(kNodes + b))},
                         {"<P>", absl::StrCat(first_ + kNodes)},
                         {"<K>", absl::StrCat(key)},
                         {"<W>", absl::StrCat(window)}}));
    return op;
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    // Until one has been created, the cluster may be at a version without indexes.
    const bool supported =
        std::any_of(definitions_.begin(), definitions_.end(),
                    [](const auto& one) { return one.second != State::kUnknown; });
    if (op.detail == kCreateFresh && outcome.reason == v1::CONSTRAINT && supported) {
      Fail(op.client, outcome, absl::StrCat("`", op.query.text(), "`"),
           WithValues("success", "a refusal as a duplicate"));
    }
    if (outcome.outcome != Outcome::kOk) return;
    if (op.detail == kCreate || op.detail == kCreateFresh) definitions_[changing_] = State::kExists;
    if (op.detail == kDrop) definitions_[changing_] = State::kGone;
    if (op.detail == kStats) {
      const v1::Stats& stats = outcome.admin.stats();
      counts_.push_back({Timestamp(stats.timestamp()), stats.nodes(), stats.edges()});
    }
    if (const auto clue = Judge(static_cast<Kind>(op.detail), outcome.rows)) {
      Fail(op.client, outcome, absl::StrCat("`", op.query.text(), "`"), *clue);
    }
  }

  std::optional<PlannedOp> NextFinal() override {
    if (finals_done_ == std::size(kFinal) + 1) return std::nullopt;
    PlannedOp op;
    op.query.set_text(finals_done_ == std::size(kFinal)
                          ? "SHOW INDEXES YIELD name, state"
                          : absl::StrReplaceAll(kFinal[finals_done_].text, {{"<L>", label_}}));
    return op;
  }

  // SHOW INDEXES is repeated until every index is online, so a stuck one fails `liveness`.
  void FinalDone(uint32_t client, const OpOutcome& outcome) override {
    if (finals_done_ < std::size(kFinal)) {
      const std::optional<Clue> clue = Judge(kFinal[finals_done_++].kind, outcome.rows);
      if (clue) Fail(client, outcome, "the final read", *clue);
      return;
    }
    std::set<std::string> listed;
    for (const v1::Row& row : outcome.rows.rows()) {
      const std::string& name = row.values(0).string_value();
      if (definitions_.count(name) != 0 && row.values(1).string_value() != "ONLINE") return;
      listed.insert(name);
    }
    ++finals_done_;
    for (const auto& [name, state] : definitions_) {
      if (state == State::kUnknown || (listed.count(name) != 0) == (state == State::kExists))
        continue;
      Fail(client, outcome, absl::StrCat("`", name, "` in SHOW INDEXES"),
           state == State::kGone ? WithValues("no row after its DROP", "a row")
                                 : WithValues("a row after its CREATE", "none"));
    }
  }

 private:
  enum class State : uint8_t { kUnknown, kExists, kGone };
  static constexpr Statement kFinal[] = {kStatements[8], kStatements[10], kStatements[11]};

  // No name is used twice, and only what is known to exist is dropped.
  PlannedOp PlanSchemaChange(const PlanContext& context, int64_t window, Random& rng) {
    std::vector<std::string> existing;
    for (const auto& [name, state] : definitions_) {
      if (state == State::kExists) existing.push_back(name);
    }
    PlannedOp op;
    op.write = true;
    op.detail = kCreate;
    const uint64_t choice = rng.Below(5);
    const uint64_t which = rng.Next();
    if (choice == 0 && !existing.empty()) {
      op.detail = kDrop;
      changing_ = existing[which % existing.size()];
      op.query.set_text(
          absl::StrCat("DROP ", changing_[0] == 'c' ? "CONSTRAINT " : "INDEX ", changing_));
    } else if (choice < 3) {
      changing_ = absl::StrCat("i", first_, "_", context.number);
      if (which % 5 == 0) op.detail = kCreateFresh;
      const std::string properties = op.detail == kCreateFresh
                                         ? absl::StrCat("n.", changing_)
                                         : kIndexed[which % std::size(kIndexed)];
      op.query.set_text(
          absl::StrCat("CREATE INDEX ", changing_, " FOR (n:", label_, ") ON (", properties, ")"));
    } else {
      changing_ = absl::StrCat("c", first_, "_", context.number);
      op.query.set_text(absl::StrCat("CREATE CONSTRAINT ", changing_, " FOR (n:", label_,
                                     ") REQUIRE n.u", window, " IS UNIQUE"));
    }
    definitions_[changing_] = State::kUnknown;
    return op;
  }

  static std::optional<Clue> Judge(Kind kind, const v1::QueryRows& rows) {
    std::vector<int64_t> values;
    for (const v1::Row& row : rows.rows()) values.push_back(FirstInt(row));
    const auto only = [&](int64_t value) { return values == std::vector<int64_t>{value}; };
    const std::set<int64_t> distinct(values.begin(), values.end());
    const bool all_keys = values.size() == kNodes && distinct.size() == kNodes;
    const bool sorted = std::is_sorted(values.begin(), values.end());
    std::string expected;
    if (kind == kOwnWrites && !only(1)) expected = "[1], its own node";
    if (kind == kOneInOrder && !only(1)) expected = "[1], the node with that tag";
    if (kind == kCount && !only(kNodes))
      expected = absl::StrCat("[", kNodes, "], the number of nodes");
    if (kind == kOnDuty && distinct != std::set<int64_t>{1}) expected = "a node on duty";
    if (kind == kKeysRead && !all_keys) expected = "a different key for each node";
    if (kind == kKeysInOrder && !(all_keys && sorted)) expected = "every key, in order";
    if (expected.empty()) return std::nullopt;
    return WithValues(expected, absl::StrCat("[", absl::StrJoin(values, ", "), "]"));
  }

  void Fail(uint32_t client, const OpOutcome& outcome, const std::string& what, const Clue& clue) {
    if (violation_) return;
    JudgeAnswerOf(client, outcome, &violation_,
                  [&] { violation_ = Mismatch("searches", what, clue.expected, clue.observed); });
  }

  const uint64_t first_;
  const std::string label_;
  std::map<std::string, State> definitions_;  // by name
  std::string changing_;                      // by the first client's present statement
  std::vector<GraphCount> counts_;
  size_t finals_done_ = 0;
  MaybeViolation violation_;
};

}  // namespace

std::unique_ptr<Workload> MakeIndexesWorkload(uint64_t first_id) {
  return std::make_unique<IndexesWorkload>(first_id);
}

}  // namespace graphdb::sim
