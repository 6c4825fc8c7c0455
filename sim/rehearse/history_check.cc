#include "sim/rehearse/history_check.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/graph/codec.h"
#include "core/storage/keys.h"
#include "core/storage/mvcc.h"
#include "sim/check/time_order.h"
#include "sim/oracles/key_elements.h"
#include "sim/rehearse/model_graph.h"

namespace graphdb::sim::rehearse {
namespace {

// A result counts as determined if the model gives it in so many scan orders.
constexpr uint64_t kScanOrders = 100;

// The records by timestamp and logical key. A deletion has an empty record.
using Versions = std::map<std::pair<Timestamp, std::string>, std::string>;
using Lines = std::vector<std::string>;  // sorted

Versions VersionsOf(Deployment& deployment, Side side) {
  Versions versions;
  const auto add = [&](absl::string_view key, absl::string_view value) {
    absl::string_view logical;
    Timestamp ts;
    if (!IsVersionKey(key) || !storage::SplitVersionedKey(key, &logical, &ts)) return;
    versions[{ts, std::string(logical)}] = std::string(value.substr(1));
  };
  for (const auto& [key, value] : deployment.observer(side).collected().versions()) add(key, value);
  for (auto it = deployment.world(side).engine(NodeId(0))->Iterate("", "\xff"); it->Valid();
       it->Next()) {
    add(it->key(), it->value());
  }
  return versions;
}

void PutVersion(const std::string& logical_key, const std::string& record, ModelGraph* model) {
  const absl::StatusOr<storage::LogicalKey> key = storage::ParseLogicalKey(logical_key);
  GRAPHDB_CHECK_OK(key.status());
  if (key->tag == storage::Tag::kNode) {
    if (record.empty()) return model->Put(key->node, std::nullopt);
    absl::StatusOr<graph::Node> node = graph::DecodeNode(key->node, record);
    GRAPHDB_CHECK_OK(node.status());
    model->Put(key->node, *std::move(node));
  } else if (key->tag == storage::Tag::kEdge && key->outgoing) {
    if (record.empty()) return model->Put(key->relationship, std::nullopt);
    absl::StatusOr<graph::PropertyMap> properties = graph::DecodeRelationshipProperties(record);
    GRAPHDB_CHECK_OK(properties.status());
    model->Put(key->relationship, graph::Relationship{key->relationship, key->type, key->node,
                                                      key->other, *std::move(properties)});
  }
}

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

Lines SortedRows(const v1::QueryRows& rows) {
  Lines lines;
  for (const v1::Row& row : rows.rows()) lines.push_back(RowText(row));
  absl::c_sort(lines);
  return lines;
}

std::string OnlyIn(const Lines& these, const Lines& others) {
  Lines extra;
  absl::c_set_difference(these, others, std::back_inserter(extra));
  if (extra.empty()) return "nothing";
  return extra.size() == 1 ? extra[0] : absl::StrCat(extra[0], ", and ", extra.size() - 1, " more");
}

MaybeViolation CheckOutcome(const Call& call, const LiveHistory::Request& request) {
  if (request.commits.empty() || request.outcome == Outcome::kInfo) return std::nullopt;
  const uint64_t committed = request.commits[0].ts.value();
  const uint64_t reported = request.response.commit_timestamp();
  if (request.outcome == Outcome::kOk && reported == committed) return std::nullopt;
  return Violation{"exactly-once",
                   absl::StrCat(call.Describe(), " committed at timestamp ", committed, ", but ",
                                request.outcome == Outcome::kOk
                                    ? absl::StrCat("was acknowledged at ", reported)
                                    : "failed with: " + request.response.error().message()),
                   WithValues(TimestampText(Timestamp(committed)),
                              request.outcome == Outcome::kOk ? TimestampText(Timestamp(reported))
                                                              : "an error")};
}

// Replays the calls that share one axis of timestamps.
class Replay {
 public:
  Replay(Site& site, const Clients& clients, const Versions& versions)
      : site_(site), calls_(clients.calls()), versions_(versions) {}

  MaybeViolation Check(Side side) {
    std::vector<TimedAnswer> answers;
    // A read sees a commit with the same timestamp, so it comes second.
    std::multimap<std::pair<Timestamp, bool>, size_t> order;
    for (size_t i = 0; i < calls_.size(); ++i) {
      const Call& call = calls_[i];
      if (call.side != side || call.statement == nullptr || call.statement->setup) continue;
      const LiveHistory::Request& request = site_.history().at(i);
      if (MaybeViolation violation = CheckOutcome(call, request)) return violation;
      const bool committed = !request.commits.empty();
      const bool succeeded = request.outcome == Outcome::kOk;
      const Timestamp ts =
          committed ? request.commits[0].ts : Timestamp(request.response.commit_timestamp());
      if (succeeded) answers.push_back({request.client, request.invoked, request.completed, ts});
      if ((succeeded || committed) && call.statement->comparable) {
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
  using Aspect = Lines (*)(const ModelGraph::Evaluation&);

  Versions::const_iterator PutThrough(Timestamp ts) {
    auto it = next_;
    for (; it != versions_.end() && it->first.first <= ts; ++it) {
      PutVersion(it->first.second, it->second, &model_);
    }
    return it;
  }

  MaybeViolation CheckCall(size_t index, Timestamp ts) {
    const Call& call = calls_[index];
    const LiveHistory::Request& request = site_.history().at(index);
    next_ = PutThrough(request.commits.empty() ? ts : ts.Prev());
    model_.KeepChanges();
    PutThrough(ts);
    const Lines stored = model_.UndoChanges();
    // A plain plan may run out of its budget, or meet an error in a row that an index avoids.
    const auto expected = model_.Evaluate(call.statement->text, call.request.query().parameters());
    if (!expected.ok()) return std::nullopt;
    const Aspect changes = [](const ModelGraph::Evaluation& one) { return one.changes; };
    const Aspect rows = [](const ModelGraph::Evaluation& one) { return SortedRows(one.rows); };
    if (auto violation = Compare(call, "made other changes", changes, *expected, stored)) {
      return violation;
    }
    if (request.outcome != Outcome::kOk) return std::nullopt;
    const Lines returned = SortedRows(request.response.rows());
    if (call.number != 0) {
      site_.timeline()[call.entry].compared =
          request.write ? stored == expected->changes : returned == rows(*expected);
    }
    return Compare(call, "returned other rows", rows, *expected, returned);
  }

  MaybeViolation Compare(const Call& call, absl::string_view what, Aspect aspect,
                         const ModelGraph::Evaluation& evaluation, const Lines& actual) {
    const Lines expected = aspect(evaluation);
    if (expected == actual) return std::nullopt;
    for (uint64_t variant = 1; variant < kScanOrders; ++variant) {
      const auto other =
          model_.Evaluate(call.statement->text, call.request.query().parameters(), variant);
      if (!other.ok() || aspect(*other) != expected) return std::nullopt;
    }
    return Violation{"results",
                     absl::StrCat(call.Describe(), " ", what, " than in a serial execution",
                                  "\n    only in the database: ", OnlyIn(actual, expected),
                                  "\n    only in the model:    ", OnlyIn(expected, actual)),
                     WithValues(OnlyIn(expected, actual), OnlyIn(actual, expected))};
  }

  Site& site_;
  const std::deque<Call>& calls_;
  const Versions& versions_;
  Versions::const_iterator next_ = versions_.begin();  // the first that the model lacks
  ModelGraph model_;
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
  const Versions cluster = VersionsOf(site.deployment(), Side::kCluster);
  if (IsMigration(site.run().change)) {
    Versions source = VersionsOf(site.deployment(), Side::kSource);
    // The sides of a live migration form one database, which the clients take for the source.
    const bool live = site.run().change == Change::kLiveMigration;
    if (live) source.insert(cluster.begin(), cluster.end());
    const Timestamp end = live ? kMaxTimestamp : FirstCommitOnCluster(site.history());
    if (auto violation = CheckCopy(source, cluster, end)) return violation;
    if (auto violation = Replay(site, clients, source).Check(Side::kSource)) return violation;
  }
  return Replay(site, clients, cluster).Check(Side::kCluster);
}

}  // namespace graphdb::sim::rehearse
