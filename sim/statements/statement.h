// Statement: a Cypher statement in a form that can be drawn, written as text and
// carried out on a naive graph.
//
// Plain values; deterministic thread only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/env/random.h"
#include "proto/client.pb.h"
#include "sim/model/naive_query.h"
#include "sim/model/naive_schema.h"

namespace graphdb::sim {

// CREATE or DROP of an index or a constraint.
struct SchemaCommand {
  NaiveIndex index;
  bool drops = false;
  bool conditional = false;  // IF EXISTS, or IF NOT EXISTS
};

struct Statement {
  // What of the query's rows is asked for: RETURN count { query }, RETURN exists { query }.
  enum class Asks : uint8_t { kRows, kHowMany, kWhetherAny };

  NaiveQuery query;
  std::optional<SchemaCommand> command;  // instead of a query
  Asks asks = Asks::kRows;
  std::vector<std::string> columns;
  bool writes = false;
  bool in_order = false;     // of the rows
  bool loose = false;        // of 1 and 1.0 a row may hold either
  std::vector<size_t> bags;  // columns whose lists are in any order
  int64_t nodes = 0;         // names of nodes and numbers of relationships it takes
  int64_t edges = 0;
  uint64_t spelling = 0;          // how it is written
  bool explained = false;         // only its plan is asked for: nothing of it happens
  bool plain_plan = false;        // it asks for a plan without indexes and fragments
  bool needs_optimizer = false;   // a plain plan would take too long
  bool stores_temporals = false;  // it may write a temporal value or a point that it contains
  // Of one that has to be refused: its text, and why it is.
  std::string refused;
  v1::ErrorReason reason = v1::REASON_NONE;
};

// What a part of the graph holds: of nodes k from 1 to next_k - 1, of relationships
// e from 1 to next_e - 1, deleted ones among them. All its nodes carry `label`, but for some
// without any label, of which k is negative: only relationships lead to them.
struct StatementPlace {
  std::string label;
  int64_t next_k = 1;
  int64_t next_e = 1;
  std::map<int64_t, uint64_t> ids;  // by k, of nodes that are surely there
  // Nothing may still come of an earlier statement: a name that is not there is free.
  bool settled = true;
};

// Lists and maps with all that is in them; of nodes and relationships nothing.
void ToProto(const NaiveValue& value, v1::Value* out);

Statement DrawStatement(const StatementPlace& place, Random& rng);
// One that only reads, and is valid.
Statement DrawQuestion(const StatementPlace& place, Random& rng);
// Makes of some statements that read the same one with other values in it: what somebody
// has kept of the first may not answer for it. False: it is left as it was.
bool AskOtherwise(Statement* statement, Random& rng);

// Reads all at once: every node, and every relationship with its ends.
Statement ReadAllStatement(const std::string& label);

v1::QueryRequest ToQuery(const Statement& statement);

// Whether these rows tell a plan, and of no change.
bool IsPlan(const v1::QueryRows& rows);

// What of a naive graph's answer a client can see, in an order that compares.
struct Answer {
  std::vector<std::vector<NaiveValue>> rows;
  NaiveCounters counters;
};

Answer Comparable(const Statement& statement, NaiveAnswer answer);
// The same of a server's answer. Nodes and relationships are taken apart as by
// Shown(); what has another shape than any answer has reads as a text that says so.
Answer ReadAnswer(const Statement& statement, const v1::QueryRows& rows);
// The ids of the nodes in an answer that have a label, by k.
void LearnIds(const v1::QueryRows& rows, std::map<int64_t, uint64_t>* ids);
// `a` is the answer of the model.
bool SameAnswer(const Statement& statement, const Answer& a, const Answer& b);

std::string ToText(const Answer& answer);

}  // namespace graphdb::sim
