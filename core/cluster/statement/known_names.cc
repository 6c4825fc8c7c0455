#include "core/cluster/statement/known_names.h"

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
constexpr Duration kPausePerElement = Duration::Microseconds(100);

struct NameFinding {
  std::optional<bool> exists;
  uint64_t elements_read = 0;
};

txn::AsyncOr<bool> AnyElementHas(txn::GraphTransaction& graph, std::string key,
                                 bool relationships) {
  txn::ElementSearch search;
  search.properties.push_back(std::move(key));
  search.ranges.push_back(graph::EqualRange({}));
  search.relationships = relationships;
  search.enough = 1;
  std::optional<std::string> cursor;
  do {
    GRAPHDB_CO_ASSIGN_OR_RETURN(txn::ElementPage page, co_await graph.FindElements(search, cursor));
    if (!page.nodes.empty() || !page.relationships.empty()) co_return true;
    cursor = std::move(page.next);
  } while (cursor.has_value());
  co_return false;
}

txn::AsyncOr<NameFinding> FindName(txn::GraphTransaction& graph, const GraphName& name) {
  using Count = std::optional<uint64_t>;
  NameFinding finding;
  txn::CountSpec spec;
  if (name.kind != GraphName::Kind::kPropertyKey) {
    spec = {name.kind == GraphName::Kind::kType, name.name};
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Count count, co_await graph.Count(spec));
    if (count.has_value()) finding.exists = *count > 0;
    co_return finding;
  }
  bool found = false;
  for (int pass = 0; pass < 2 && !found; ++pass) {
    spec.relationships = pass == 1;
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Count count, co_await graph.Count(spec));
    finding.elements_read += count.value_or(0);
    if (!count.has_value() || finding.elements_read > kKeySearchElementsMax) co_return finding;
    GRAPHDB_CO_ASSIGN_OR_RETURN(found,
                                co_await AnyElementHas(graph, name.name, spec.relationships));
  }
  finding.exists = found;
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
  for (const GraphName& name : names) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const NameFinding finding, co_await FindName(graph, name));
    if (finding.exists.value_or(true)) {
      Postpone(name, finding.exists.has_value() ? kPauseOfKnownName : kPauseOfUndecidedName);
      continue;
    }
    missing->push_back(name);
    if (finding.elements_read > kTinyGraphElements) {
      Postpone(name, kPausePerElement * static_cast<int64_t>(finding.elements_read));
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

Task<std::vector<cypher::Notification>> KnownNames::WarnOfUnknown(const Names& names) {
  Names due;
  for (const GraphName& name : names) {
    if (!searching_ && IsDue(name)) due.push_back(name);
  }
  std::vector<cypher::Notification> warnings;
  if (due.empty()) co_return warnings;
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
