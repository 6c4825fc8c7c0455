#include "sim/workload/phantom_statements.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "sim/model/batches.h"
#include "sim/workload/phantom_clauses.h"

namespace graphdb::sim {
namespace {

// Longer than the part of a value that an index key holds.
constexpr size_t kLongPrefixBytes = 120;
constexpr int64_t kChecksumModulus = 1'000'003;

constexpr const char* kIndexed[] = {"n.<x>", "n.y", "n.<x>, n.y", "n.y, n.<x>"};

// The condition keeps the maintained counts from answering it.
constexpr ReadClause kScanReceipts = {
    "MATCH (r:<Receipt>) WHERE r.number > 0 WITH count(r) AS c WITH [c]",
    [](const PhantomGraph& graph, const ClauseArguments&) { return Seen{graph.receipts}; }};

ClauseArguments DrawArguments(int64_t number, Random& rng) {
  ClauseArguments drawn;
  drawn.number = number;
  drawn.label = rng.Chance(2, 3) ? 'A' : 'B';
  drawn.type = rng.Chance(2, 3) ? 'R' : 'S';
  drawn.p = rng.Between(0, kPoles - 1);
  drawn.q = rng.Between(0, kPoles - 1);
  drawn.v = rng.Between(0, kValues - 1);
  drawn.u = rng.Between(0, kValues - 1);
  return drawn;
}

std::string WithNames(absl::string_view text, uint64_t first) {
  return absl::StrReplaceAll(text, {{"<A>", absl::StrCat("PhantomA", first)},
                                    {"<B>", absl::StrCat("PhantomB", first)},
                                    {"<R>", absl::StrCat("PHANTOM_R", first)},
                                    {"<S>", absl::StrCat("PHANTOM_S", first)},
                                    {"<Receipt>", absl::StrCat("Receipt", first)},
                                    {"<x>", absl::StrCat("x", first)}});
}

// Fills in the arguments of clauses. It spells numbers as integers or as equal floats, and as
// literals or as parameters.
class Speller {
 public:
  Speller(uint64_t first, Random& rng, v1::QueryRequest* query)
      : first_(first), rng_(rng), query_(query) {}

  std::string Spell(absl::string_view clause, const ClauseArguments& arguments) {
    const std::string v = Number(arguments.v);
    const std::string u = Number(arguments.u);
    std::string text = absl::StrReplaceAll(
        clause, {{"<L>", std::string{'<', arguments.label, '>'}},
                 {"<T>", std::string{'<', arguments.type, '>'}},
                 {"<P>", absl::StrCat(first_ + static_cast<uint64_t>(arguments.p))},
                 {"<Q>", absl::StrCat(first_ + static_cast<uint64_t>(arguments.q))},
                 {"<V>", v},
                 {"<U>", u},
                 {"<W>", absl::StrCat(arguments.u)},
                 {"<Y>", absl::StrCat("$prefix + '", arguments.u, "'")},
                 {"<N>", absl::StrCat(arguments.number)},
                 {"<Poles>", absl::StrCat(kPoles)}});
    if (text.find("$prefix") != std::string::npos && !has_prefix_) {
      AddParameter("prefix")->set_string_value(std::string(kLongPrefixBytes, 'y'));
      has_prefix_ = true;
    }
    return text;
  }

 private:
  v1::Value* AddParameter(const std::string& name) {
    auto* const entry = query_->mutable_parameters()->add_entries();
    entry->set_key(name);
    return entry->mutable_value();
  }

  std::string Number(int64_t value) {
    const uint64_t form = rng_.Below(4);
    if (form < 3) return absl::StrCat(value, form == 0 ? ".0" : "");
    const std::string name = absl::StrCat("v", query_->parameters().entries_size());
    AddParameter(name)->set_int_value(value);
    return absl::StrCat("$", name);
  }

  const uint64_t first_;
  Random& rng_;
  v1::QueryRequest* const query_;
  bool has_prefix_ = false;
};

// A statement that is put together clause by clause. After each clause there is one row, and the
// variable `seen` holds what has been read.
class Composer {
 public:
  Composer(uint64_t first, int64_t number, Random& rng)
      : first_(first), number_(number), rng_(rng), speller_(first, rng, &statement_.query) {}

  // From now on, reads return checksums instead of lists. A transaction that may write does not
  // scan the read cache for collect() or a sum of floats, which depend on the order of the rows.
  void UseChecksums() { checksums_ = true; }

  void Read(const ReadClause& clause, const ClauseArguments& arguments) {
    std::string text = speller_.Spell(clause.text, arguments);
    const bool sums = checksums_ && text.find("DISTINCT") == std::string::npos &&
                      absl::StrReplaceAll({{"collect(", "sum(toInteger(1 + ("}}, &text) > 0;
    if (sums) absl::StrAppend(&text, " % ", kChecksumModulus, ")) AS c WITH [c]");
    if (has_seen_) {
      absl::StrAppend(&text_, "CALL { ", text,
                      " AS found RETURN found } WITH seen + found AS seen ");
    } else {
      absl::StrAppend(&text_, text, " AS seen ");
    }
    has_seen_ = true;
    steps_.push_back([&clause, arguments, sums](PhantomGraph* graph, Seen* seen) {
      Seen found = clause.run(*graph, arguments);
      int64_t checksum = 0;
      for (const int64_t value : found) checksum += 1 + value % kChecksumModulus;
      if (sums) found = {checksum};
      seen->insert(seen->end(), found.begin(), found.end());
      std::sort(std::find(seen->rbegin(), seen->rend(), kNextStatement).base(), seen->end());
    });
  }

  void ReadAny() {
    const ReadClause& clause = ReadClauses()[rng_.Below(ReadClauses().size())];
    Read(clause, DrawArguments(number_, rng_));
    if (!rng_.Chance(1, 4)) return;
    // The gateway merges the ranges of two searches of the same kind into one filter.
    Read(clause, DrawArguments(number_, rng_));
  }

  void WriteAny() {
    const WriteClause& clause = WriteClauses()[rng_.Below(WriteClauses().size())];
    Write(clause, DrawArguments(number_, rng_));
  }

  // At most ten in a transaction.
  void Write(const WriteClause& clause, ClauseArguments arguments) {
    // Each write of a transaction needs another tag for the node that it creates.
    if (writes_++ > 0) arguments.number += kStatementsPerClient / 20 * (8 + writes_);
    const std::string text = speller_.Spell(clause.text, arguments);
    absl::StrAppend(&text_, has_seen_ ? absl::StrCat("CALL { ", text, " } ")
                                      : absl::StrCat(text, " WITH count(*) AS written "));
    statement_.write = true;
    steps_.push_back(
        [&clause, arguments](PhantomGraph* graph, Seen*) { clause.run(graph, arguments); });
  }

  void LeaveReceipt() { statement_.write = true; }

  // The next statement keeps the parameters of this one.
  void EndStatement() {
    text_ += std::exchange(has_seen_, false) ? "RETURN seen" : "RETURN [] AS seen";
    statement_.query.set_text(WithNames(std::exchange(text_, ""), first_));
    statement_.earlier.push_back(statement_.query);
    steps_.push_back([](PhantomGraph*, Seen* seen) { seen->push_back(kNextStatement); });
  }

  PhantomStatement Finish() && {
    if (!has_seen_) text_ += "WITH [] AS seen ";
    if (statement_.write) {
      absl::StrAppend(&text_, "CREATE (:<Receipt> {number: ", number_, ", seen: seen}) ");
    }
    statement_.query.set_text(WithNames(text_ + "RETURN seen", first_));
    statement_.run = [steps = std::move(steps_), write = statement_.write](PhantomGraph* graph) {
      Seen seen;
      for (const auto& step : steps) step(graph, &seen);
      if (write) ++graph->receipts;
      return seen;
    };
    return std::move(statement_);
  }

 private:
  const uint64_t first_;
  const int64_t number_;
  Random& rng_;
  PhantomStatement statement_;
  Speller speller_;
  std::string text_;
  int64_t writes_ = 0;
  bool has_seen_ = false;
  bool checksums_ = false;
  std::vector<std::function<void(PhantomGraph*, Seen*)>> steps_;
};

}  // namespace

Seen OfLastStatement(const Seen& seen) {
  return {std::find(seen.rbegin(), seen.rend(), kNextStatement).base(), seen.end()};
}

std::string PhantomStatement::Text() const {
  std::string text;
  for (const v1::QueryRequest& one : earlier) absl::StrAppend(&text, one.text(), "; ");
  return text + query.text();
}

v1::BatchRequest PhantomStatements::Setup() const {
  v1::BatchRequest batch;
  for (const auto& [tag, node] : InitialGraph().nodes) {
    const uint64_t id = first_ + static_cast<uint64_t>(tag);
    AddCreateNode(&batch, id, WithNames("<A>", first_), "tag", tag);
    AddSetInt(&batch, id, WithNames("<x>", first_), *node.x);
  }
  return batch;
}

PhantomGraph PhantomStatements::InitialGraph() {
  PhantomGraph graph;
  for (int64_t tag = 0; tag < kPoles; ++tag) graph.nodes[tag] = {{'A'}, tag % kValues, {}};
  return graph;
}

PhantomStatement PhantomStatements::Draw(int64_t number, Random& rng) const {
  Composer composer(first_, number, rng);
  const uint64_t shape = rng.Below(10);
  if (shape < 2) {
    composer.ReadAny();
    // This tells the oracle how many writes with an unknown outcome have taken effect.
    composer.Read(CountReceipts(), {});
  } else if (shape < 6) {
    composer.ReadAny();
    composer.WriteAny();
  } else {
    composer.WriteAny();
    if (shape < 8) composer.ReadAny();
  }
  return std::move(composer).Finish();
}

PhantomStatement PhantomStatements::DrawTransaction(int64_t number, Random& rng) const {
  Composer composer(first_, number, rng);
  if (rng.Chance(3, 4)) composer.UseChecksums();
  const uint64_t searches = 1 + rng.Below(3);
  const uint64_t own_write = rng.Below(3 * searches);
  for (uint64_t i = 0; i < searches; ++i) {
    if (i == own_write) {
      composer.WriteAny();
      composer.EndStatement();
      if (rng.Chance(1, 2)) composer.Read(DumpClauses()[rng.Below(DumpClauses().size())], {});
    }
    // Every rival changes the number of receipts, so a read that is not validated shows at once.
    rng.Chance(1, 6) ? composer.Read(kScanReceipts, {}) : composer.ReadAny();
    composer.EndStatement();
  }
  rng.Chance(1, 6) ? composer.ReadAny() : composer.WriteAny();
  return std::move(composer).Finish();
}

PhantomStatement PhantomStatements::DrawRewrites(int64_t number, Random& rng) const {
  Composer composer(first_, number, rng);
  if (rng.Chance(1, 2)) composer.UseChecksums();
  const ClauseArguments focus = DrawArguments(number, rng);
  const ReadClause& usual = ReadClauses()[rng.Below(ReadClauses().size())];
  for (int64_t left = rng.Between(3, 6); left > 0; --left) {
    ClauseArguments arguments = DrawArguments(number, rng);
    if (rng.Chance(3, 4)) {
      arguments.label = focus.label;
      arguments.type = focus.type;
      arguments.p = focus.p;
    }
    // The first five clauses change a pole.
    const size_t clauses = rng.Chance(1, 3) ? 5 : WriteClauses().size();
    composer.Write(WriteClauses()[rng.Below(clauses)], arguments);
    composer.Read(rng.Chance(2, 3) ? usual : ReadClauses()[rng.Below(ReadClauses().size())],
                  arguments);
    if (left > 1 && rng.Chance(2, 3)) composer.EndStatement();
  }
  return std::move(composer).Finish();
}

PhantomStatement PhantomStatements::DrawVisit(int64_t number, Random& rng) const {
  Composer composer(first_, number, rng);
  // The graph needs some relationships first.
  const bool is_early = number % kStatementsPerClient < 3;
  const bool reads = !is_early && rng.Chance(1, 2);
  if (!reads || rng.Chance(1, 2)) {
    // A transaction that has only created a node loses no conflict by that.
    const bool creates = reads && rng.Chance(2, 3);
    const auto fits = [&](absl::string_view text) {
      if (creates) return absl::StartsWith(text, "CREATE");
      return absl::StartsWith(text, "MATCH (p)") && !absl::StrContains(text, "<N>") &&
             (!is_early || absl::StrContains(text, "]->(q)"));
    };
    const WriteClause* clause = nullptr;
    while (clause == nullptr || !fits(clause->text)) {
      clause = &WriteClauses()[rng.Below(WriteClauses().size())];
    }
    composer.Write(*clause, DrawArguments(number, rng));
    if (reads) composer.EndStatement();
  }
  for (int64_t left = reads ? rng.Between(1, 2) : 0; left > 0; --left) {
    const absl::Span<const ReadClause> clauses = NeighborhoodClauses();
    composer.Read(clauses[rng.Below(clauses.size())], DrawArguments(number, rng));
    composer.EndStatement();
  }
  composer.LeaveReceipt();
  return std::move(composer).Finish();
}

v1::QueryRequest PhantomStatements::DrawSchemaChange(Random& rng) const {
  const char label = rng.Chance(2, 3) ? 'A' : 'B';
  const uint64_t which = rng.Below(std::size(kIndexed));
  const std::string name = absl::StrCat("phantom", first_, std::string(1, label), which);
  const std::string text =
      rng.Chance(1, 4) ? absl::StrCat("DROP INDEX ", name, " IF EXISTS")
                       : absl::StrCat("CREATE INDEX ", name, " IF NOT EXISTS FOR (n:<",
                                      std::string(1, label), ">) ON (", kIndexed[which], ")");
  v1::QueryRequest query;
  query.set_text(WithNames(text, first_));
  return query;
}

PhantomStatement PhantomStatements::ReadAll() const {
  Random rng(first_);
  Composer composer(first_, 0, rng);
  for (const ReadClause& clause : DumpClauses()) composer.Read(clause, {});
  composer.Read(CountReceipts(), {});
  return std::move(composer).Finish();
}

v1::QueryRequest PhantomStatements::ReadReceipts() const {
  v1::QueryRequest query;
  query.set_text(WithNames("MATCH (r:<Receipt>) RETURN r.seen, r.number", first_));
  return query;
}

}  // namespace graphdb::sim
