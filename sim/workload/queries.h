// QueriesWorkload: random Cypher statements, several predicates and hops at
// once, whose answers are compared with those of a naive graph in memory.
//
// Each client has a part of the graph to itself, so that what it reads depends
// on its own statements alone. One whose outcome stays unknown may take effect
// later or never: the client then keeps all the graphs that are possible, and
// every answer and every refusal rules some out. None left: the oracle "queries"
// fails. In the end, when nothing is in the way any more, each is asked more questions.
//
// The workload `cypher` is the wide variant. It also creates and drops indexes and constraints,
// draws the statements of sim/workload/search_draw.h, and repeats some reads with a plain plan.
// Both plans must give the answer of the model.
//
// The workload `reports` mostly reads with joins that are counted or grouped, which exercise the
// operators of the read cache. It also repeats some of them with a plain plan. The workload `hubs`
// does the same on a graph with one node of high degree (sim/statements/statement_draw_hubs.cc).
// The workload `ties` aims statements at the edges of the rewrites that use the order of an index
// (sim/workload/search_draw_ties.cc).
//
// What it does not see: races between clients (the other workloads are for
// that); what the naive query doesn't know (sim/model/naive_query.h); ids.
//
// Deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "sim/model/naive_graph.h"
#include "sim/model/naive_schema.h"
#include "sim/statements/statement.h"
#include "sim/workload/workload.h"

namespace graphdb::sim {

class QueriesWorkload final : public Workload {
 public:
  enum class Variant : uint8_t { kBasic, kWide, kReports, kHubs, kTies };

  explicit QueriesWorkload(uint64_t first_id, Variant variant = Variant::kBasic)
      : first_(first_id),
        wide_(variant == Variant::kWide || variant == Variant::kTies),
        reports_(variant == Variant::kReports),
        hubs_(variant == Variant::kHubs),
        ties_(variant == Variant::kTies) {}

  const char* name() const override {
    return ties_ ? "ties" : wide_ ? "cypher" : reports_ ? "reports" : hubs_ ? "hubs" : "queries";
  }
  std::vector<v1::BatchRequest> Setup() override { return {}; }
  PlannedOp Plan(const PlanContext& context, Random& rng) override;
  void Done(const PlannedOp& op, const OpOutcome& outcome) override;
  std::optional<PlannedOp> NextFinal() override;
  void FinalDone(uint32_t client, const OpOutcome& outcome) override;
  Verdict Check() override { return {violation_, false}; }

 private:
  // One way in which things may stand: the graph, and what may still come.
  struct Possible {
    NaiveGraph graph;
    std::vector<Statement> unsettled;
  };
  struct Region {
    StatementPlace place;
    std::vector<Possible> possible = std::vector<Possible>(1);
    NaiveSchema schema;
    Statement asked;
    bool lost = false;  // too many ways: nothing more is said of it
    uint32_t operations = 0;
    uint32_t questions = 0;  // asked in the end
  };

  Region& RegionOf(uint32_t client);
  void DrawNext(Region* region, bool only_reads, Random& rng) const;
  void JudgeCommand(Region* region, const OpOutcome& outcome);
  void JudgeNewConstraint(Region* region, bool created);
  void Judge(Region* region, const OpOutcome& outcome);
  void JudgeAnswer(Region* region, const OpOutcome& outcome);
  void JudgeRefusal(Region* region, const OpOutcome& outcome);
  void Violate(const Region& region, const std::string& answered, const std::string& expected);
  static void Lose(Region* region);
  static bool Settled(const Region& region);
  static void AddWhatMayHaveCome(std::vector<Possible>* possible);

  const uint64_t first_;
  const bool wide_;
  const bool reports_;
  const bool hubs_;
  const bool ties_;
  // Whether a write of a temporal value or a point has succeeded, and whether one has been refused
  // as by an older cluster version. After such a refusal, some node may always lag behind.
  bool temporals_stored_ = false;
  bool temporals_refused_ = false;
  std::map<uint32_t, Region> regions_;  // by client
  std::vector<uint32_t> finals_;
  bool finals_listed_ = false;
  MaybeViolation violation_;
};

}  // namespace graphdb::sim
