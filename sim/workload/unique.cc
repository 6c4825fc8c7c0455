#include "sim/workload/unique.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "sim/workload/judge_answer.h"

namespace graphdb::sim {
namespace {

// Keys come into use one after another, so that there are always new ones to race for.
constexpr uint64_t kOpsPerKey = 3;
constexpr uint64_t kKeysAtOnce = 2;

int64_t KeyOf(const PlannedOp& op) { return op.query.parameters().entries(0).value().int_value(); }

int64_t Int(const v1::Row& row, int column) {
  return column < row.values_size() ? row.values(column).int_value() : 0;
}

}  // namespace

std::string UniqueWorkload::Label() const { return absl::StrCat("Uniq", first_); }

// Every other key's node has a label of its own before that of all: who looks for it finds
// no node at all as long as there is none.
std::string UniqueWorkload::LabelsOf(int64_t key) const {
  return key % 2 == 0 ? Label() : absl::StrCat(Label(), "K", key, ":", Label());
}

PlannedOp UniqueWorkload::Plan(const PlanContext& context, Random& rng) {
  const auto drawn = static_cast<int64_t>(context.number / kOpsPerKey + rng.Below(kKeysAtOnce));
  PlannedOp op;
  op.write = true;
  op.query.set_text(absl::StrCat("MERGE (n:", LabelsOf(drawn),
                                 " {key: $key}) ON CREATE SET n.merges = 1 ON MATCH SET n.merges = "
                                 "n.merges + 1 RETURN id(n)"));
  v1::MapEntry* key = op.query.mutable_parameters()->add_entries();
  key->set_key("key");
  key->mutable_value()->set_int_value(drawn);
  return op;
}

void UniqueWorkload::Found(int64_t key, int64_t node, uint32_t client) {
  Key& known = keys_[key];
  if (known.node == 0) known.node = node;
  if (known.node == node || violation_) return;
  violation_ = Mismatch(
      "unique", absl::StrCat("the node that client", client, " got for key ", key), known.node,
      node, {.elements = {static_cast<uint64_t>(known.node), static_cast<uint64_t>(node)}});
}

void UniqueWorkload::Done(const PlannedOp& op, const OpOutcome& outcome) {
  Key& key = keys_[KeyOf(op)];
  if (outcome.outcome == Outcome::kInfo) ++key.unknown;
  if (outcome.outcome != Outcome::kOk) return;
  ++key.merges;
  if (outcome.rows.rows_size() == 1) {
    JudgeAnswerOf(op.client, outcome, &violation_,
                  [&] { Found(KeyOf(op), Int(outcome.rows.rows(0), 0), op.client); });
  } else if (!violation_) {
    violation_ = Mismatch(
        "unique", absl::StrCat(OpName(op.client, outcome.invoked), " merged key ", KeyOf(op)),
        "1 row", outcome.rows.rows_size());
  }
}

std::optional<PlannedOp> UniqueWorkload::NextFinal() {
  if (std::exchange(final_asked_, true)) return std::nullopt;
  PlannedOp op;
  op.query.set_text(
      absl::StrCat("MATCH (n:", Label(), ") RETURN n.key, id(n), n.merges ORDER BY n.key"));
  return op;
}

void UniqueWorkload::FinalDone(uint32_t client, const OpOutcome& outcome) {
  if (outcome.outcome != Outcome::kOk) return;
  std::map<int64_t, int64_t> merges;
  for (const v1::Row& row : outcome.rows.rows()) {
    Found(Int(row, 0), Int(row, 1), client);
    merges[Int(row, 0)] = Int(row, 2);
  }
  for (const auto& [number, key] : keys_) {
    const auto counted = static_cast<uint64_t>(merges[number]);
    if (violation_ || (counted >= key.merges && counted <= key.merges + key.unknown)) continue;
    violation_ = Mismatch("unique", absl::StrCat("the count of merges of key ", number),
                          absl::StrCat(key.merges, " to ", key.merges + key.unknown), counted,
                          {.elements = {static_cast<uint64_t>(key.node)}});
  }
}

}  // namespace graphdb::sim
