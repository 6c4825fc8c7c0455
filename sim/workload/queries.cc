#include "sim/workload/queries.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/cover.h"
#include "sim/statements/path_statement.h"
#include "sim/statements/statement_draw.h"
#include "sim/workload/index_values.h"
#include "sim/workload/judge_answer.h"
#include "sim/workload/search_draw.h"

namespace graphdb::sim {
namespace {

constexpr size_t kPossibleMax = 60;
constexpr size_t kUnsettledMax = 3;
constexpr uint32_t kQuestionsMax = 40;  // of each client, in the end
constexpr int64_t kReportEdges = 6;     // created before the first report

// A refusal because of what the statement says or of what it does to the graph.
bool IsOfContent(v1::ErrorReason reason) {
  switch (reason) {
    case v1::SYNTAX:
    case v1::SEMANTIC:
    case v1::CONSTRAINT:
    case v1::LIMIT:
    case v1::READ_ONLY:
    case v1::NO_SUCH_ELEMENT:
    case v1::WRONG_CLUSTER:
      return true;
    default:
      return false;
  }
}

v1::ErrorReason ReasonOf(NaiveAnswer::Fate fate) {
  if (fate == NaiveAnswer::Fate::kAnswered) return v1::REASON_NONE;
  return fate == NaiveAnswer::Fate::kConstraint ? v1::CONSTRAINT : v1::SEMANTIC;
}

bool HoldsTemporals(const NaiveGraph& graph) {
  for (const auto& [k, node] : graph.nodes()) {
    for (const auto& [name, value] : node.properties) {
      if (HasTemporalOrPoint(value)) return true;
    }
  }
  return false;
}

// A retry counts nothing if it finds the work done and no record of its first attempt.
bool CountsOnly(const SchemaCommand& command, const v1::QueryCounters& counters) {
  v1::QueryCounters one;
  if (command.index.unique) {
    command.drops ? one.set_constraints_removed(1) : one.set_constraints_added(1);
  } else {
    command.drops ? one.set_indexes_removed(1) : one.set_indexes_added(1);
  }
  return counters.ByteSizeLong() == 0 || counters.SerializeAsString() == one.SerializeAsString();
}

std::string Describe(const NaiveSchema& schema) {
  std::string text;
  for (const auto& [name, entry] : schema.entries()) {
    absl::StrAppend(&text, "\n    ", entry.index.unique ? "constraint " : "index ", name,
                    " on :", entry.index.label, "(", absl::StrJoin(entry.index.properties, ", "),
                    ")", entry.state == NaiveSchema::State::kExists ? " exists" : " may exist");
  }
  return text;
}

}  // namespace

QueriesWorkload::Region& QueriesWorkload::RegionOf(uint32_t client) {
  Region& region = regions_[client];
  if (region.place.label.empty()) region.place.label = absl::StrCat("Q", first_, "C", client);
  return region;
}

void QueriesWorkload::DrawNext(Region* region, bool only_reads, Random& rng) const {
  Statement& asked = region->asked;
  const bool has_other_plan = !asked.query.parts.empty() && !asked.writes && !asked.explained &&
                              !asked.needs_optimizer && !asked.plain_plan;
  asked.plain_plan = (wide_ || reports_ || hubs_) && has_other_plan && rng.Chance(1, 6);
  if (asked.plain_plan) {
    GRAPHDB_COVER("queries.plain_plan");
    return;
  }
  if (AskOtherwise(&asked, rng)) return;
  if (hubs_) {
    StatementDraw draw(region->place, rng);
    const bool empty = Settled(*region) && region->possible[0].graph.edges().empty();
    const bool reads = only_reads || (!empty && rng.Chance(3, 4));
    asked = reads ? draw.ReadHub() : empty ? draw.CreateHub() : draw.ChangeHub();
    return;
  }
  if (reports_ && region->place.next_e <= kReportEdges && !only_reads) {
    asked = StatementDraw(region->place, rng).WriteGraph(/*dense=*/true);
    return;
  }
  if (reports_ && rng.Chance(only_reads ? 4 : 3, 5)) {
    asked = StatementDraw(region->place, rng).Report();
    return;
  }
  if (!wide_) {
    asked = only_reads ? DrawQuestion(region->place, rng) : DrawStatement(region->place, rng);
    return;
  }
  const NaiveGraph empty;
  const KnownState known{region->place,
                         region->possible.empty() ? empty : region->possible[0].graph,
                         region->schema, temporals_refused_, ties_};
  asked = ties_        ? DrawTiedStatement(known, only_reads, rng)
          : only_reads ? DrawWideQuestion(known, rng)
                       : DrawWideStatement(known, rng);
  if (!asked.command) return;
  const NaiveIndex& index = asked.command->index;
  asked.command->drops ? region->schema.BeginDrop(index.name) : region->schema.BeginCreate(index);
}

PlannedOp QueriesWorkload::Plan(const PlanContext& context, Random& rng) {
  Region& region = RegionOf(context.client);
  region.place.settled = Settled(region);
  DrawNext(&region, /*only_reads=*/false, rng);
  if (!hubs_ && !ties_) MayAskForPaths(region.place, rng, &region.asked);
  ++region.operations;
  region.place.next_k += region.asked.nodes;
  region.place.next_e += region.asked.edges;
  PlannedOp op;
  op.query = ToQuery(region.asked);
  op.write = region.asked.writes;
  return op;
}

void QueriesWorkload::Done(const PlannedOp& op, const OpOutcome& outcome) {
  JudgeAnswerOf(op.client, outcome, &violation_, [&] { Judge(&RegionOf(op.client), outcome); });
}

std::optional<PlannedOp> QueriesWorkload::NextFinal() {
  if (!finals_listed_) {
    for (const auto& [client, region] : regions_) finals_.push_back(client);
    std::reverse(finals_.begin(), finals_.end());
    finals_listed_ = true;
  }
  if (finals_.empty()) return std::nullopt;
  Region& region = regions_[finals_.back()];
  region.place.settled = Settled(region);
  if (region.questions == 0) {
    region.asked = ReadAllStatement(region.place.label);
  } else {
    Random rng(first_ + finals_.back() * 1'000'003 +
               static_cast<uint64_t>(region.place.next_k) * 101 +
               static_cast<uint64_t>(region.place.next_e) * 10'007 + region.questions);
    DrawNext(&region, /*only_reads=*/true, rng);
  }
  PlannedOp op;
  op.query = ToQuery(region.asked);
  return op;
}

void QueriesWorkload::FinalDone(uint32_t reader, const OpOutcome& outcome) {
  Region& region = regions_[finals_.back()];
  JudgeAnswerOf(reader, outcome, &violation_, [&] { Judge(&region, outcome); });
  const uint32_t questions = std::min(kQuestionsMax, 2 + region.operations / 4);
  const bool done = ++region.questions > questions || region.lost || violation_.has_value();
  if (done) finals_.pop_back();
}

// Every subset of what is unsettled may have come by now, in any order.
void QueriesWorkload::AddWhatMayHaveCome(std::vector<Possible>* possible) {
  for (size_t i = 0; i < possible->size() && possible->size() <= kPossibleMax; ++i) {
    for (size_t u = 0; u < (*possible)[i].unsettled.size(); ++u) {
      Possible next = (*possible)[i];
      const NaiveAnswer answer = Run(next.unsettled[u].query, &next.graph);
      // One that is refused has no effect.
      if (answer.fate != NaiveAnswer::Fate::kAnswered) continue;
      next.unsettled.erase(next.unsettled.begin() + static_cast<int64_t>(u));
      possible->push_back(std::move(next));
    }
  }
}

void QueriesWorkload::Violate(const Region& region, const std::string& answered,
                              const std::string& expected) {
  const v1::QueryRequest query = ToQuery(region.asked);
  violation_ = Violation{
      "queries",
      absl::StrCat(
          "statement: ", query.text(), "\n    parameters: ", query.parameters().ShortDebugString(),
          "\n    answer: ", answered, "\n    expected by the reference model: ", expected, " (",
          region.possible.size(), " possible states were checked)", Describe(region.schema)),
      WithValues(expected, answered)};
}

bool QueriesWorkload::Settled(const Region& region) {
  return region.possible.size() == 1 && region.possible[0].unsettled.empty();
}

void QueriesWorkload::Lose(Region* region) {
  GRAPHDB_COVER("queries.region_lost");
  region->lost = true;
}

void QueriesWorkload::JudgeCommand(Region* region, const OpOutcome& outcome) {
  const SchemaCommand& command = *region->asked.command;
  const NaiveIndex& index = command.index;
  const bool succeeded = outcome.outcome == Outcome::kOk;
  if (!succeeded && (outcome.outcome == Outcome::kInfo || !IsOfContent(outcome.reason))) return;
  if (succeeded) {
    command.drops ? region->schema.Dropped(index.name) : region->schema.Created(index.name);
    if (!CountsOnly(command, outcome.rows.counters())) {
      return Violate(*region, outcome.rows.counters().ShortDebugString(), "one change");
    }
  }
  if (!command.drops && index.unique && (succeeded || outcome.reason == v1::CONSTRAINT)) {
    if (!succeeded) region->schema.NotCreated(index.name);
    return JudgeNewConstraint(region, succeeded);
  }
  // The cluster may be too old for indexes, and another client may have the same shared index.
  const bool may_refuse =
      !region->schema.supported() || (!command.drops && index.label != region->place.label);
  if (succeeded || (may_refuse && outcome.reason == v1::CONSTRAINT)) return;
  Violate(*region, v1::ErrorReason_Name(outcome.reason), "success");
}

void QueriesWorkload::JudgeNewConstraint(Region* region, bool created) {
  if (region->lost) return;
  AddWhatMayHaveCome(&region->possible);
  if (region->possible.size() > kPossibleMax) return Lose(region);
  const auto contradicts = [&](const Possible& possible) {
    return HasDuplicates(region->asked.command->index, possible.graph) == created;
  };
  if (std::all_of(region->possible.begin(), region->possible.end(), contradicts)) {
    return Violate(*region, created ? "success" : "CONSTRAINT",
                   created ? "a refusal, because two nodes have the same values" : "success");
  }
  if (!created) GRAPHDB_COVER("queries.constraint_refused");
  std::erase_if(region->possible, contradicts);
}

void QueriesWorkload::Judge(Region* region, const OpOutcome& outcome) {
  const Statement& statement = region->asked;
  if (statement.command && !violation_) return JudgeCommand(region, outcome);
  if (region->lost || violation_) return;
  if (outcome.outcome == Outcome::kInfo) {
    if (!statement.writes || !statement.refused.empty()) return;
    region->place.ids.clear();
    for (Possible& possible : region->possible) possible.unsettled.push_back(statement);
    if (region->possible.front().unsettled.size() > kUnsettledMax) Lose(region);
    return;
  }
  if (outcome.outcome == Outcome::kFail && !IsOfContent(outcome.reason)) return;
  if (!statement.refused.empty()) {
    if (outcome.outcome == Outcome::kFail && outcome.reason == statement.reason) return;
    return Violate(*region, v1::ErrorReason_Name(outcome.reason),
                   v1::ErrorReason_Name(statement.reason));
  }
  if (statement.explained) {
    const bool told = outcome.outcome == Outcome::kOk;
    if (told && IsPlan(outcome.rows)) return;
    return Violate(
        *region,
        told ? ToText(ReadAnswer(statement, outcome.rows)) : v1::ErrorReason_Name(outcome.reason),
        "a query plan");
  }
  AddWhatMayHaveCome(&region->possible);
  if (region->possible.size() > kPossibleMax) return Lose(region);
  if (outcome.outcome == Outcome::kFail) return JudgeRefusal(region, outcome);
  JudgeAnswer(region, outcome);
}

void QueriesWorkload::JudgeRefusal(Region* region, const OpOutcome& outcome) {
  const Statement& statement = region->asked;
  const bool of_write = statement.writes && outcome.reason == v1::CONSTRAINT;
  const bool may_be_old = of_write && (!temporals_stored_ || temporals_refused_);
  std::vector<Possible> left;
  for (const Possible& possible : region->possible) {
    NaiveGraph scratch = possible.graph;
    const NaiveAnswer its = Run(statement.query, &scratch);
    const bool duplicates = of_write && region->schema.MayRefuse(scratch);
    if (duplicates) GRAPHDB_COVER("queries.duplicate_refused");
    const bool predicted = duplicates || ReasonOf(its.fate) == outcome.reason;
    const bool too_old =
        !predicted && may_be_old && (statement.stores_temporals || HoldsTemporals(scratch));
    temporals_refused_ = temporals_refused_ || too_old;
    if (predicted || too_old) left.push_back(possible);
  }
  if (left.empty()) {
    return Violate(*region, v1::ErrorReason_Name(outcome.reason), "success");
  }
  GRAPHDB_COVER("queries.refused");
  region->possible = std::move(left);
}

void QueriesWorkload::JudgeAnswer(Region* region, const OpOutcome& outcome) {
  const Statement& statement = region->asked;
  const Answer answer = ReadAnswer(statement, outcome.rows);
  std::vector<Possible> left;
  std::string expected;
  for (Possible& possible : region->possible) {
    NaiveAnswer ran = Run(statement.query, &possible.graph);
    // What failed here may not have been evaluated there.
    if (ran.fate == NaiveAnswer::Fate::kMaybe && (wide_ || hubs_) && !statement.writes) {
      left.push_back(std::move(possible));
      continue;
    }
    if (ran.fate == NaiveAnswer::Fate::kMaybe) return Lose(region);
    const bool answered = ran.fate == NaiveAnswer::Fate::kAnswered &&
                          !(statement.writes && region->schema.MustRefuse(possible.graph));
    const Answer its = Comparable(statement, std::move(ran));
    if (answered && SameAnswer(statement, its, answer)) {
      left.push_back(std::move(possible));
    } else if (expected.empty()) {
      expected = answered ? ToText(its) : "an error";
    }
  }
  if (left.empty()) Violate(*region, ToText(answer), expected);
  region->possible = std::move(left);
  if (statement.writes && Settled(*region) && HoldsTemporals(region->possible[0].graph)) {
    temporals_stored_ = true;
  }
  // A name may come back, with another id.
  if (answer.counters.nodes_deleted > 0) region->place.ids.clear();
  const bool stays = Settled(*region) && answer.counters.nodes_deleted == 0;
  if (stays) LearnIds(outcome.rows, &region->place.ids);
}

}  // namespace graphdb::sim
