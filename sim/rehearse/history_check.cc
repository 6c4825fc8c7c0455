#include "sim/rehearse/history_check.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/storage/keys.h"
#include "sim/check/time_order.h"
#include "sim/oracles/key_elements.h"
#include "sim/rehearse/stored_history.h"
#include "sim/rehearse/value_text.h"

namespace graphdb::sim::rehearse {
namespace {

// A result counts as determined if the model gives it in so many scan orders.
constexpr uint64_t kScanOrders = 100;

using Lines = std::vector<std::string>;  // sorted

CommittedState::Content ContentBefore(const Versions& versions, Timestamp end) {
  CommittedState::Content content;
  for (const auto& [version, record] : versions) {
    if (version.first >= end) break;
    content[version.second] = record;
    if (record.empty()) content.erase(version.second);
  }
  return content;
}

MaybeViolation CheckCopy(const Versions& expected, const Versions& cluster, Timestamp before) {
  const Lines keys =
      DifferingKeys(ContentBefore(expected, kMaxTimestamp), ContentBefore(cluster, before));
  if (keys.empty()) return std::nullopt;
  return Violation{
      "copy",
      absl::StrCat("the migration lost or changed ", keys.size(), " keys, the first being ",
                   storage::DescribeKey(keys[0])),
      WithValues("0 differing keys", keys.size(), {.elements = ElementsOfKey(keys[0])})};
}

// What a transaction has returned and changed.
struct Effects {
  Effects(const std::vector<v1::QueryRows>& results, const Changes& made, Detail detail)
      : changes(DescribeChanges(made, detail)) {
    for (size_t i = 0; i < results.size(); ++i) {
      const std::string step = results.size() == 1 ? "" : absl::StrCat("statement ", i + 1, ": ");
      for (const std::string& row : SortedRows(results[i], detail)) rows.push_back(step + row);
    }
    absl::c_sort(rows);
  }

  Lines rows;
  Lines changes;
};

std::string OnlyIn(const Lines& these, const Lines& others) {
  Lines extra;
  absl::c_set_difference(these, others, std::back_inserter(extra));
  if (extra.empty()) return "nothing";
  return extra.size() == 1 ? extra[0] : absl::StrCat(extra[0], ", and ", extra.size() - 1, " more");
}

MaybeViolation CheckOutcome(const Call& call, const LiveHistory::Request& request) {
  if (request.commits.empty() || request.outcome == Outcome::kInfo) return std::nullopt;
  const uint64_t committed = request.commits[0].ts.value();
  const uint64_t reported = call.result.ts.value();
  if (request.outcome == Outcome::kOk && reported == committed) return std::nullopt;
  return Violation{
      "exactly-once",
      absl::StrCat(call.Describe(), " committed at timestamp ", committed, ", but ",
                   request.outcome == Outcome::kOk ? absl::StrCat("was acknowledged at ", reported)
                                                   : "failed with: " + call.result.message),
      WithValues(TimestampText(Timestamp(committed)), request.outcome == Outcome::kOk
                                                          ? TimestampText(Timestamp(reported))
                                                          : "an error")};
}

// Replays the calls that share one axis of timestamps.
class Replay {
 public:
  Replay(Site& site, const Clients& clients, const Versions& versions,
         const std::vector<graph::IndexDefinition>& definitions)
      : site_(site), calls_(clients.calls()), history_(versions, definitions) {}

  MaybeViolation Check(Side side) {
    std::vector<TimedAnswer> answers;
    // A read sees a commit with the same timestamp, so it comes second.
    std::multimap<std::pair<Timestamp, bool>, size_t> order;
    for (size_t i = 0; i < calls_.size(); ++i) {
      const Call& call = calls_[i];
      const Statement& statement = *call.job.statement;
      if (call.side != side || statement.when == When::kSetUp || statement.is_command) continue;
      const LiveHistory::Request& request = site_.history().at(i);
      if (MaybeViolation violation = CheckOutcome(call, request)) return violation;
      const bool committed = !request.commits.empty();
      const bool succeeded = call.result.ts != Timestamp();
      const Timestamp ts = committed ? request.commits[0].ts : call.result.ts;
      if (succeeded) answers.push_back({request.client, request.invoked, request.completed, ts});
      if ((succeeded || committed) && statement.comparable) {
        order.emplace(std::pair(ts, !committed), i);
      }
    }
    if (MaybeViolation violation = CheckTimeOrder(std::move(answers))) return violation;
    for (const auto& [place, index] : order) {
      if (MaybeViolation violation = CheckCall(index, place.first)) return violation;
    }
    return std::nullopt;
  }

 private:
  static Detail DetailOf(const Call& call) {
    return call.job.statement->repeatable ? Detail::kExact : Detail::kCoarse;
  }

  // A statement that was sent again has run with several clocks, and the variants take turns with
  // them. Only the first `faithful` variants have the database's random numbers.
  absl::StatusOr<Effects> Evaluate(const Call& call, ModelGraph& model, uint64_t variant,
                                   uint64_t faithful) {
    std::vector<ModelStatement> statements;
    for (const v1::QueryRequest& query : call.queries) {
      const std::vector<cluster::StatementStart>& inputs = site_.executions().Of(query);
      statements.push_back({&query, inputs[variant % inputs.size()]});
      if (variant >= faithful) statements.back().inputs.random = Random(variant);
    }
    GRAPHDB_ASSIGN_OR_RETURN(auto evaluation,
                             model.Evaluate(statements, variant < faithful ? 0 : variant));
    evaluation.rows.resize(call.rows.size());  // the answer may have been lost
    return Effects(evaluation.rows, evaluation.changes, DetailOf(call));
  }

  MaybeViolation Note(const Call& call, absl::string_view obstacle) {
    if (call.number == 0) return std::nullopt;
    Entry& entry = site_.timeline()[call.entry];
    entry.compared = obstacle.empty() && entry.error.empty();
    entry.obstacle = std::string(obstacle);
    return std::nullopt;
  }

  MaybeViolation CheckCall(size_t index, Timestamp ts) {
    const Call& call = calls_[index];
    const bool committed = !site_.history().at(index).commits.empty();
    const Effects actual(call.rows, committed ? history_.ChangesAt(ts) : Changes(), DetailOf(call));
    ModelGraph& model = committed ? history_.Before(ts) : history_.At(ts);
    const size_t faithful = site_.executions().Of(call.queries.at(0)).size();
    std::optional<Effects> first;
    bool wrong_rows = true;
    bool wrong_changes = true;
    for (uint64_t variant = 0; variant < faithful + kScanOrders; ++variant) {
      // A plain plan may run out of its budget, or meet an error in a row that an index avoids.
      const absl::StatusOr<Effects> expected = Evaluate(call, model, variant, faithful);
      if (!expected.ok()) return Note(call, CauseOf(std::string(expected.status().message())));
      if (expected->rows == actual.rows && expected->changes == actual.changes)
        return Note(call, "");
      if (!first.has_value()) first = *expected;
      // A later statement may have received what an earlier one returned.
      const bool rows_vary = expected->rows != first->rows;
      wrong_rows &= !rows_vary && expected->rows != actual.rows;
      wrong_changes &= expected->changes == first->changes && expected->changes != actual.changes &&
                       !(rows_vary && call.queries.size() > 1);
      if (wrong_rows || wrong_changes || variant < faithful) continue;
      return Note(call,
                  committed && first->changes == actual.changes
                      ? ""
                      : "the result depends on the order of rows or on the ids of new elements");
    }
    const Effects expected = first.value_or(actual);
    return wrong_changes ? Mismatch(call, "made other changes", expected.changes, actual.changes)
                         : Mismatch(call, "returned other rows", expected.rows, actual.rows);
  }

  static Violation Mismatch(const Call& call, absl::string_view what, const Lines& expected,
                            const Lines& actual) {
    return Violation{"results",
                     absl::StrCat(call.Describe(), " ", what, " than in a serial execution",
                                  "\n    only in the database: ", OnlyIn(actual, expected),
                                  "\n    only in the model:    ", OnlyIn(expected, actual)),
                     WithValues(OnlyIn(expected, actual), OnlyIn(actual, expected))};
  }

  Site& site_;
  const std::deque<Call>& calls_;
  StoredHistory history_;
};

Timestamp FirstCommitOnCluster(const LiveHistory& history) {
  Timestamp first = kMaxTimestamp;
  for (size_t i = 0; i < history.size(); ++i) {
    for (const LiveHistory::Commit& commit : history.at(i).commits) {
      if (commit.on_cluster) first = std::min(first, commit.ts);
    }
  }
  return first;
}

}  // namespace

MaybeViolation CheckHistory(Site& site, const Clients& clients) {
  const auto definitions = DefinitionsOf(site.deployment(), Side::kCluster);
  const Versions cluster = VersionsOf(site.deployment(), Side::kCluster);
  if (IsMigration(site.run().change)) {
    Versions source = VersionsOf(site.deployment(), Side::kSource);
    // The sides of a live migration form one database, which the clients take for the source.
    const bool live = site.run().change == Change::kLiveMigration;
    if (live) source.insert(cluster.begin(), cluster.end());
    const Timestamp end = live ? kMaxTimestamp : FirstCommitOnCluster(site.history());
    if (auto violation = CheckCopy(source, cluster, end)) return violation;
    if (auto violation = Replay(site, clients, source, definitions).Check(Side::kSource))
      return violation;
  }
  return Replay(site, clients, cluster, definitions).Check(Side::kCluster);
}

}  // namespace graphdb::sim::rehearse
