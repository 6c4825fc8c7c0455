#include "core/cluster/statement/known_names.h"

#include <algorithm>
#include <functional>
#include <optional>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/graph/codec.h"

namespace graphdb::cluster::statement {
namespace {

using cypher::GraphName;

// A name that has been found is not doubted for a year.
constexpr Duration kPauseOfKnownName = Duration::Seconds(365 * 86'400);
// After a search that could not decide.
constexpr Duration kPauseOfUndecidedName = Duration::Seconds(10);
// The search for a property key reads the whole graph. It is repeated for each statement only in a
// tiny graph, and otherwise takes about a hundredth of the time.
constexpr uint64_t kKeySearchElementsMax = 100'000;  // query.key_search_elements_max
constexpr uint64_t kTinyGraphElements = 256;
constexpr int64_t kPausePerSearchTime = 100;

struct NameFinding {
  std::optional<bool> exists;
  bool is_cheap = true;
};

// Unset if `is_late` has ended the search.
txn::AsyncOr<std::optional<bool>> AnyElementHas(txn::GraphTransaction& graph,
                                                const std::string& key,
                                                const std::function<bool()>& is_late) {
  bool found = false;
  const txn::RelationshipSink look = [&](size_t, const graph::Relationship& relationship) {
    found = found || relationship.properties.contains(key);
    return absl::OkStatus();
  };
  std::optional<std::string> cursor;
  do {
    if (is_late()) co_return std::nullopt;
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ElementPage page, co_await graph.ScanNodes("", cursor));
    txn::ExpandSpec spec;
    spec.direction = graph::Direction::kOutgoing;
    for (const graph::Node& node : page.nodes) {
      if (node.properties.contains(key)) co_return true;
      spec.from.push_back(node.id);
    }
    GRAPHDB_CO_RETURN_IF_ERROR((co_await graph.Expand(std::move(spec), look)).status());
    cursor = std::move(page.next);
  } while (!found && cursor.has_value());
  co_return found;
}

txn::AsyncOr<NameFinding> FindName(txn::GraphTransaction& graph, const GraphName& name,
                                   const std::function<bool()>& is_late) {
  using Count = std::optional<uint64_t>;
  NameFinding finding;
  txn::CountSpec spec;
  if (name.kind != GraphName::Kind::kPropertyKey) {
    spec = {name.kind == GraphName::Kind::kType, name.name};
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Count count, co_await graph.Count(spec));
    if (count.has_value()) finding.exists = *count > 0;
    co_return finding;
  }
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Count nodes, co_await graph.Count(spec));
  spec.relationships = true;
  GRAPHDB_CO_ASSIGN_OR_RETURN(const Count relationships, co_await graph.Count(spec));
  if (!nodes.has_value() || !relationships.has_value()) co_return finding;
  if (*nodes + *relationships > kKeySearchElementsMax) co_return finding;
  finding.is_cheap = *nodes + *relationships <= kTinyGraphElements;
  GRAPHDB_CO_ASSIGN_OR_RETURN(finding.exists, co_await AnyElementHas(graph, name.name, is_late));
  co_return finding;
}

cypher::Notification WarningOf(const GraphName& name) {
  const auto warning = [&name](const char* code, const char* title, const char* lack) {
    return cypher::Notification{
        code, title, absl::StrCat(lack, " `", name.name, "`; check the spelling"), name.offset};
  };
  if (name.kind == GraphName::Kind::kLabel) {
    return warning("UnknownLabelWarning", "The label is not in the database",
                   "no node has the label");
  }
  if (name.kind == GraphName::Kind::kType) {
    return warning("UnknownRelationshipTypeWarning", "The relationship type is not in the database",
                   "no relationship has the type");
  }
  return warning("UnknownPropertyKeyWarning", "The property key is not in the database",
                 "no node or relationship has the property");
}

}  // namespace

bool KnownNames::IsDue(const GraphName& name) const {
  if (name.name.empty() || name.name.size() > graph::kNameBytesMax) return false;
  const auto next = next_search_.find({name.kind, name.name});
  return next == next_search_.end() || next->second <= transactions_.client().Now();
}

void KnownNames::Postpone(const GraphName& name, Duration pause) {
  if (next_search_.size() == kNamesKeptMax) next_search_.clear();
  next_search_[{name.kind, name.name}] = transactions_.client().Now() + pause;
}

txn::AsyncOr<std::string> KnownNames::SearchIn(txn::GraphTransaction& graph, const Names& names,
                                               Names* missing) {
  txn::ShardClient& client = transactions_.client();
  const Instant deadline = client.Now() + kNameSearchWait;
  const std::function<bool()> is_late = [&] { return client.Now() >= deadline; };
  for (size_t i = 0; i < names.size() && !is_late(); ++i) {
    const Instant began = client.Now();
    GRAPHDB_CO_ASSIGN_OR_RETURN(const NameFinding finding,
                                co_await FindName(graph, names[i], is_late));
    const Duration pause = (client.Now() - began) * kPausePerSearchTime;
    if (!finding.exists.has_value()) {
      Postpone(names[i], std::max(pause, kPauseOfUndecidedName));
    } else if (*finding.exists) {
      Postpone(names[i], kPauseOfKnownName);
    } else {
      missing->push_back(names[i]);
      if (!finding.is_cheap) Postpone(names[i], pause);
    }
  }
  co_return std::string();
}

Task<KnownNames::Names> KnownNames::Search(Names names) {
  GRAPHDB_CHECK(!searching_);
  searching_ = true;
  txn::RunRequest how;
  how.read_only = how.once = true;
  Names missing;
  const txn::TransactionManager::Body body = [&](txn::GraphTransaction& graph) {
    return SearchIn(graph, names, &missing);
  };
  const bool searched = (co_await transactions_.Run(how, body)).ok();
  for (size_t i = 0; !searched && i < names.size(); ++i) Postpone(names[i], kPauseOfUndecidedName);
  searching_ = false;
  co_return missing;
}

Task<KnownNames::Advice> KnownNames::AdviseOtherLoop(Names names) {
  Advice advice;
  advice.warnings = co_await WarnOfUnknown(names);
  for (const GraphName& name : names) {
    const auto next = next_search_.find({name.kind, name.name});
    if (next != next_search_.end()) advice.next_searches.emplace_back(name, next->second);
  }
  co_return advice;
}

Task<std::vector<cypher::Notification>> KnownNames::WarnOfUnknown(const Names& names) {
  Names due;
  for (const GraphName& name : names) {
    if (!searching_ && IsDue(name)) due.push_back(name);
  }
  std::vector<cypher::Notification> warnings;
  if (due.empty()) co_return warnings;
  if (node_.has_value()) {
    const auto ask = [due](KnownNames& node) { return node.AdviseOtherLoop(due); };
    Advice advice = co_await node_->Call("statement.names", ask);
    const Instant now = transactions_.client().Now();
    for (const auto& [name, next] : advice.next_searches) Postpone(name, next - now);
    co_return std::move(advice.warnings);
  }
  Completion<Names> missing;
  const auto settle = [missing](Names found) {
    if (!missing.resolved()) Completion<Names>(missing).Resolve(std::move(found));
  };
  Spawn(Search(std::move(due)), settle);
  Spawn(transactions_.client().Sleep(kNameSearchWait), [settle] { settle({}); });
  const Names unknown = co_await missing;
  for (const GraphName& name : unknown) warnings.push_back(WarningOf(name));
  co_return warnings;
}

}  // namespace graphdb::cluster::statement
