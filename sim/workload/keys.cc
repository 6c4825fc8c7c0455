#include "sim/workload/keys.h"

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "sim/model/batches.h"

namespace graphdb::sim {
namespace {

// The values [0, 6) are merged, [6, 10) exclude each other in pairs, [10, 14) are created, and
// [14, 22) exist from the start.
constexpr uint64_t kFirstPaired = 6;
constexpr uint64_t kFirstCreated = 10;
constexpr uint64_t kFirstInitial = 14;
constexpr uint64_t kKeyValues = 22;
constexpr Duration kKeysOnlineWithin = Duration::Seconds(60);

enum KeyOp : uint8_t {
  kMergeKey,
  kMergeAndAudit,
  kSwapKeys,
  kSwapAndAudit,
  kDeleteKey,
  kUnlabelKey,
  kCreateKeys,
  kCreateUnlessPartner,
  kTouchKey,
  kMergeLink,
  kAuditKeys,
  kAuditLinks,
  kKeyOps,
  kCreateKeyConstraint,
  kDropKeyConstraint,
  kShowKeyState,
};

constexpr char kAuditKeysText[] =
    "UNWIND range(0, 21) AS k OPTIONAL MATCH (n:#L {key: k}) WITH collect(id(n)) AS found "
    "OPTIONAL MATCH (m:#L) RETURN found, collect(id(m)), collect(m.key)";
constexpr char kSwapKeysText[] =
    "MATCH (a:#L {key: #A}) OPTIONAL MATCH (b:#L {key: #B}) SET a.key = #B, b.key = #A";
// Each of the initial nodes takes the key that another one releases.
constexpr char kRotateKeysText[] =
    "MATCH (n:#L) WHERE n.key >= 14 SET n.key = 14 + (n.key + #A) % 8";

std::multiset<int64_t> IntegersOf(const v1::Value& list) {
  std::multiset<int64_t> integers;
  for (const v1::Value& item : list.list_value().items()) integers.insert(item.int_value());
  return integers;
}

class KeysWorkload final : public Workload {
 public:
  KeysWorkload(uint64_t first_id, bool rewrites)
      : rewrites_(rewrites), first_(first_id), label_(absl::StrCat("Keyed", first_id)) {}

  const char* name() const override { return rewrites_ ? "keys-rewrites" : "keys"; }
  Verdict Check() override { return {violation_, false}; }

  std::vector<v1::BatchRequest> Setup() override {
    v1::BatchRequest batch;
    for (uint64_t key = kFirstInitial; key < kKeyValues; ++key) {
      AddCreateNode(&batch, first_ + key, label_, "key", static_cast<int64_t>(key));
    }
    return {batch};
  }

  PlannedOp Plan(const PlanContext& context, Random& rng) override {
    if (context.place == 0 && context.number == 0) drops_ = rng.Chance(1, 2);
    if (context.place == 0 && !created_.has_value() && rng.Chance(1, 2)) {
      return Command(kCreateKeyConstraint,
                     "CREATE CONSTRAINT #L IF NOT EXISTS FOR (n:#L) REQUIRE n.key IS UNIQUE");
    }
    if (context.place == 0 && created_.has_value() && drops_ && rng.Chance(1, 12)) {
      created_.reset();
      return Command(kDropKeyConstraint, "DROP CONSTRAINT #L IF EXISTS");
    }
    if (rewrites_ && rng.Chance(2, 3)) return DrawRewrites(rng);
    auto kind = static_cast<KeyOp>(rng.Below(kKeyOps));
    // A duplicate would keep the constraint from being created.
    if (kind == kCreateKeys && !created_.has_value() && !rng.Chance(1, 8)) kind = kDeleteKey;
    return Draw(kind, rng);
  }

  void Done(const PlannedOp& op, const OpOutcome& outcome) override {
    const bool ok = outcome.outcome == Outcome::kOk;
    if (op.detail == kCreateKeyConstraint && ok) created_ = outcome.completed;
    if (violation_ || op.verbatim) return;
    Clue clue;
    const std::string wrong = ok ? JudgeRows(op, outcome, &clue) : JudgeRefusal(op, outcome);
    if (wrong.empty()) return;
    violation_ = Violation{
        "keys",
        absl::StrCat(OpName(op.client, outcome.invoked), " ", wrong, "\n    ", op.query.text()),
        clue};
  }

  std::optional<PlannedOp> NextFinal() override {
    if (finished_) return std::nullopt;
    Random unused(0);
    final_ = populating_ ? Command(kShowKeyState,
                                   "SHOW CONSTRAINTS YIELD name, keyState WHERE name = '#L' "
                                   "RETURN keyState")
                         : Draw(kAuditKeys, unused);
    return final_;
  }

  void FinalDone(uint32_t client, const OpOutcome& outcome) override {
    final_.client = client;
    if (final_.detail == kAuditKeys) {
      finished_ = true;
      return Done(final_, outcome);
    }
    if (!waiting_since_.has_value()) waiting_since_ = outcome.completed;
    populating_ = outcome.outcome == Outcome::kOk && outcome.rows.rows_size() == 1 &&
                  outcome.rows.rows(0).values(0).string_value() == "POPULATING";
    if (!populating_ || outcome.completed - *waiting_since_ < kKeysOnlineWithin) return;
    finished_ = true;
    if (!violation_) violation_ = Violation{"keys", "the unique keys do not come online"};
  }

 private:
  std::string Fill(absl::string_view text, uint64_t a, uint64_t b) const {
    return absl::StrReplaceAll(text,
                               {{"#L", label_}, {"#A", absl::StrCat(a)}, {"#B", absl::StrCat(b)}});
  }

  PlannedOp Command(KeyOp kind, absl::string_view text) const {
    PlannedOp op;
    op.detail = kind;
    op.write = kind != kShowKeyState;
    op.verbatim = true;
    op.query.set_text(Fill(text, 0, 0));
    return op;
  }

  // A value that nobody creates without looking.
  static uint64_t DrawMerged(Random& rng) {
    return rng.Chance(2, 3) ? rng.Below(kFirstPaired)
                            : kFirstInitial + rng.Below(kKeyValues - kFirstInitial);
  }

  std::string TextOf(KeyOp kind, Random& rng) const {
    const uint64_t a = DrawMerged(rng);
    const uint64_t other = DrawMerged(rng);
    const uint64_t b = other != a ? other : (a + 1) % kFirstPaired;
    const uint64_t any = rng.Below(rng.Chance(3, 4) ? kFirstInitial : kKeyValues);
    const uint64_t paired = kFirstPaired + rng.Below(kFirstCreated - kFirstPaired);
    const uint64_t created = kFirstCreated + rng.Below(kFirstInitial - kFirstCreated);
    switch (kind) {
      case kMergeKey:
        return Fill("MERGE (n:#L {key: #A}) ON MATCH SET n.merged = true", a, b);
      case kMergeAndAudit:
        return Fill(absl::StrCat("UNWIND [#A, #B, #A.0] AS k MERGE (:#L {key: toInteger(k)}) ",
                                 "WITH count(*) AS merged ", kAuditKeysText),
                    a, b);
      case kSwapKeys:
        return Fill(any % 2 == 0 ? kRotateKeysText : kSwapKeysText, a, b);
      case kSwapAndAudit:
        return Fill(absl::StrCat(kSwapKeysText, " WITH count(*) AS swapped ", kAuditKeysText), a,
                    b);
      case kDeleteKey:
        return Fill(rng.Chance(1, 2) ? "MATCH (n:#L {key: #A}) DETACH DELETE n"
                                     : "MATCH (n:#L) WHERE n.key + 0 = #A DETACH DELETE n",
                    any, 0);
      case kUnlabelKey:
        return Fill("MATCH (n:#L {key: #A}) REMOVE n:#L", any, 0);
      case kCreateKeys: {
        const auto second = kFirstCreated + rng.Below(kFirstInitial - kFirstCreated);
        return Fill(rng.Chance(3, 4) ? "CREATE (:#L {key: #A})"
                                     : "CREATE (:#L {key: #A}), (n:#L) SET n.key = #B",
                    created, second);
      }
      case kCreateUnlessPartner:
        return Fill(rng.Chance(2, 3) ? "OPTIONAL MATCH (p:#L {key: #B}) WITH p WHERE p IS NULL "
                                       "MERGE (:#L {key: #A})"
                                     : "MATCH (n:#L) WHERE n.key IN [#A, #B] DETACH DELETE n",
                    paired, paired ^ 1);
      case kTouchKey:
        // It prepares writes of nodes without their keys, which a lookup of the keys has to notice.
        if (b % 2 == 0) return Fill("MATCH (n:#L) SET n.touched = #B", any, b);
        return Fill("MATCH (n:#L {key: #A}) SET n.touched = #B", any, b);
      case kMergeLink:
        return Fill(
            "UNWIND [[#A, #B], [#B, #A]] AS pair MATCH (a:#L {key: pair[0]}), "
            "(b:#L {key: pair[1]}) MERGE (a)-[:LINK]-(b)",
            a, b);
      case kAuditLinks:
        return Fill("MATCH (a:#L)-[:LINK]-(b) WITH a, b, count(*) AS n WHERE n > 1 RETURN id(a)", 0,
                    0);
      default:
        return Fill(kAuditKeysText, 0, 0);
    }
  }

  PlannedOp Draw(KeyOp kind, Random& rng) const {
    PlannedOp op;
    op.detail = kind;
    op.write = kind != kAuditKeys && kind != kAuditLinks;
    op.query.set_text(TextOf(kind, rng));
    return op;
  }

  // One transaction moves, frees and takes the same keys, and looks them up in between.
  PlannedOp DrawRewrites(Random& rng) const {
    PlannedOp op = Draw(kSwapAndAudit, rng);
    for (int64_t left = rng.Between(2, 4); left > 0; --left) {
      const auto kind = static_cast<KeyOp>(rng.Below(kCreateKeys));
      op.earlier.emplace_back().set_text(TextOf(kind, rng));
    }
    return op;
  }

  static std::string JudgeRefusal(const PlannedOp& op, const OpOutcome& outcome) {
    const bool refused = outcome.reason == v1::SEMANTIC || outcome.reason == v1::SYNTAX ||
                         (outcome.reason == v1::CONSTRAINT && op.detail != kCreateKeys);
    return outcome.outcome == Outcome::kFail && refused ? "was refused: " + outcome.error.message()
                                                        : "";
  }

  std::string JudgeRows(const PlannedOp& op, const OpOutcome& outcome, Clue* clue) const {
    const v1::QueryRows& rows = outcome.rows;
    if (op.detail == kAuditLinks && rows.rows_size() > 0) return "saw a merged relationship twice";
    if (op.detail != kAuditKeys && op.detail != kMergeAndAudit && op.detail != kSwapAndAudit) {
      return "";
    }
    if (rows.rows().empty() || rows.rows_size() > 1 + std::ssize(op.earlier)) {
      return "did not get one row for each audit";
    }
    for (const v1::Row& row : rows.rows()) {
      if (std::string wrong = JudgeAudit(row, outcome, clue); !wrong.empty()) return wrong;
    }
    return "";
  }

  std::string JudgeAudit(const v1::Row& row, const OpOutcome& outcome, Clue* clue) const {
    if (row.values_size() != 3) return "did not get three columns";
    const std::multiset<int64_t> found = IntegersOf(row.values(0));
    const std::multiset<int64_t> scanned = IntegersOf(row.values(1));
    if (found != scanned) {
      *clue = WithValues("[" + absl::StrJoin(scanned, ", ") + "]",
                         "[" + absl::StrJoin(found, ", ") + "]");
      return absl::StrCat("found the nodes ", clue->observed, " by their keys, but a scan found ",
                          clue->expected);
    }
    const bool enforced = !drops_ && created_.has_value() && *created_ < outcome.invoked;
    const std::multiset<int64_t> keys = IntegersOf(row.values(2));
    for (const int64_t key : keys) {
      const auto value = static_cast<uint64_t>(key);
      const bool is_created = value >= kFirstCreated && value < kFirstInitial;
      if (keys.count(key) > 1 && (enforced || !is_created)) {
        return absl::StrCat("saw two nodes with the key ", key);
      }
      if (value >= kFirstPaired && value < kFirstCreated && keys.contains(key ^ 1)) {
        return absl::StrCat("saw the keys ", key, " and ", key ^ 1, ", which exclude each other");
      }
    }
    return "";
  }

  const bool rewrites_;
  const uint64_t first_;
  const std::string label_;
  bool drops_ = false;
  std::optional<Duration> created_;  // when the constraint was acknowledged
  PlannedOp final_;
  bool populating_ = true;
  std::optional<Duration> waiting_since_;
  bool finished_ = false;
  MaybeViolation violation_;
};

}  // namespace

std::unique_ptr<Workload> MakeKeysWorkload(uint64_t first_id, bool rewrites) {
  return std::make_unique<KeysWorkload>(first_id, rewrites);
}

}  // namespace graphdb::sim
