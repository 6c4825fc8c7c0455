#include "core/cypher/library/path_expander.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/elements.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {
namespace {

constexpr Threshold kBranchesPerRound{"expander-branches", 1024};

// What a node means to a path, by its sign in a filter of labels.
enum Role : char { kAllowed = '+', kDenied = '-', kEnd = '>', kLast = '/' };

struct Verdict {
  bool included = false;
  bool continues = false;
};

// A filter by labels, or by lists of nodes.
class NodeFilter {
 public:
  // In "+A|B|-C", a name without a sign has that of the name before it, and A:B needs both labels.
  void AddLabels(absl::string_view text) {
    char role = kAllowed;
    for (absl::string_view part : absl::StrSplit(text, '|', absl::SkipWhitespace())) {
      part = absl::StripAsciiWhitespace(part);
      if (absl::StrContains("+->/", part[0])) {
        role = part[0];
        part.remove_prefix(1);
      }
      roles_[role].labels.push_back(absl::StrSplit(part, ':', absl::SkipEmpty()));
    }
  }
  void AddNodes(Role role, const Datum& nodes) {
    for (const Datum& node : nodes.list()) roles_[role].nodes.insert(Neighbors::IdOf(node));
  }

  Verdict Judge(const Neighbors::Step& step, bool tested, bool too_short) const {
    const bool needs_end = roles_.contains(kEnd) || roles_.contains(kLast);
    if (!tested) return {!needs_end, true};
    if (Has(kDenied, step)) return {false, false};
    if (Has(kLast, step)) return {true, too_short};
    if (Has(kEnd, step)) return {true, true};
    const bool allowed = !roles_.contains(kAllowed) || Has(kAllowed, step);
    return {allowed && !needs_end, allowed};
  }

 private:
  struct Members {
    std::vector<std::vector<std::string>> labels;
    std::set<ElementId> nodes;
  };

  bool Has(Role role, const Neighbors::Step& step) const {
    const auto members = roles_.find(role);
    if (members == roles_.end()) return false;
    const DatumList& own = step.labels.list();
    const auto has = [&own](const std::string& label) {
      return label == "*" || std::any_of(own.begin(), own.end(), [&label](const Datum& one) {
               return one.string() == label;
             });
    };
    const auto has_all = [&has](const auto& labels) {
      return std::all_of(labels.begin(), labels.end(), has);
    };
    return members->second.nodes.contains(Neighbors::IdOf(step.node)) ||
           std::any_of(members->second.labels.begin(), members->second.labels.end(), has_all);
  }

  std::map<char, Members> roles_;
};

class Expander {
 public:
  Expander(ProcedureCall& call, Config& config)
      : call_(call),
        neighbors_(call, RelationshipFilter(config.String("relationshipFilter", ""))),
        uniqueness_(absl::AsciiStrToUpper(config.String("uniqueness", "RELATIONSHIP_PATH"))),
        least_(static_cast<size_t>(std::max<int64_t>(config.Integer("minLevel", 0), 0))),
        most_(Bound(config.Integer("maxLevel", -1))),
        limit_(Bound(config.Integer("limit", -1))),
        tests_start_(config.Flag("filterStartNode", false)) {
    by_labels_.AddLabels(config.String("labelFilter", ""));
  }

  Task<absl::Status> Configure(Config& config) {
    constexpr std::pair<absl::string_view, Role> kLists[] = {
        {"allowlistNodes", kAllowed}, {"whitelistNodes", kAllowed}, {"denylistNodes", kDenied},
        {"blacklistNodes", kDenied},  {"endNodes", kEnd},           {"terminatorNodes", kLast}};
    const std::string filters =
        config.String("relationshipFilter", "") + config.String("labelFilter", "");
    if (absl::StrContains(filters, ',') || !config.Get("sequence").is_null()) {
      co_return InvalidArgument(
          call_.name(), "sequences of filters are not supported; use a quantified path pattern");
    }
    if (!absl::StrContains(" NONE NODE_PATH NODE_GLOBAL RELATIONSHIP_PATH RELATIONSHIP_GLOBAL ",
                           absl::StrCat(" ", uniqueness_, " "))) {
      co_return InvalidArgument(call_.name(),
                                "uniqueness must be RELATIONSHIP_PATH, RELATIONSHIP_GLOBAL, "
                                "NODE_PATH, NODE_GLOBAL or NONE");
    }
    for (const auto& [key, role] : kLists) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum nodes, co_await NodesOf(call_, config.Get(key)));
      by_nodes_.AddNodes(role, nodes);
    }
    co_return config.status();
  }

  txn::AsyncOr<Expansion> Run(Datum starts) {
    GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table found,
                                co_await call_.Query("UNWIND $0 AS n RETURN n, labels(n)", starts));
    for (const DatumList& row : found.rows)
      GRAPHDB_CO_RETURN_IF_ERROR(Offer({Branch::kNone, 0, {Datum(), row[0], row[1]}}));
    for (size_t next = 0; next < open_.size() && !IsFull();) {
      const size_t end = std::min(open_.size(), next + kBranchesPerRound());
      DatumList nodes;
      for (size_t i = next; i < end; ++i) nodes.push_back(made_.branches[open_[i]].step.node);
      GRAPHDB_CO_RETURN_IF_ERROR(co_await neighbors_.Read(std::move(nodes)));
      for (; next < end; ++next) GRAPHDB_CO_RETURN_IF_ERROR(co_await Extend(open_[next]));
    }
    co_return std::move(made_);
  }

 private:
  static size_t Bound(int64_t given) { return given < 0 ? SIZE_MAX : static_cast<size_t>(given); }
  bool IsFull() const { return made_.results.size() >= limit_; }

  Task<absl::Status> Extend(size_t branch) {
    const size_t length = made_.branches[branch].length + 1;
    const std::vector<Neighbors::Step>& steps = neighbors_.Of(made_.branches[branch].step.node);
    for (const Neighbors::Step& step : steps)
      GRAPHDB_CO_RETURN_IF_ERROR(Offer({branch, length, step}));
    co_return co_await call_.Work(1 + steps.size() *
                                          (absl::EndsWith(uniqueness_, "PATH") ? length : 1));
  }

  bool IsUnique(const Branch& branch) {
    const bool of_nodes = absl::StartsWith(uniqueness_, "NODE");
    const auto id = [of_nodes](const Neighbors::Step& step) -> uint64_t {
      if (of_nodes) return Neighbors::IdOf(step.node).value();
      return step.relationship.is_null()
                 ? 0
                 : step.relationship.relationship()->relationship.id.value();
    };
    const uint64_t own = id(branch.step);
    if (own == 0 || uniqueness_ == "NONE") return true;
    if (absl::EndsWith(uniqueness_, "GLOBAL")) return seen_.insert(own).second;
    for (size_t at = branch.before; at != Branch::kNone; at = made_.branches[at].before) {
      if (id(made_.branches[at].step) == own) return false;
    }
    return true;
  }

  absl::Status Offer(Branch branch) {
    if (IsFull() || !IsUnique(branch)) return absl::OkStatus();
    const bool tested = branch.length > 0 || tests_start_;
    const bool too_short = branch.length < least_;
    const Verdict labels = by_labels_.Judge(branch.step, tested, too_short);
    const Verdict nodes = by_nodes_.Judge(branch.step, tested, too_short);
    if (labels.included && nodes.included && !too_short)
      made_.results.push_back(made_.branches.size());
    if (labels.continues && nodes.continues && branch.length < most_)
      open_.push_back(made_.branches.size());
    made_.branches.push_back(std::move(branch));
    return call_.Hold(2 * sizeof(Branch));
  }

  ProcedureCall& call_;
  Neighbors neighbors_;
  const std::string uniqueness_;
  const size_t least_;
  const size_t most_;
  const size_t limit_;
  const bool tests_start_;
  NodeFilter by_labels_;
  NodeFilter by_nodes_;
  Expansion made_;
  std::vector<size_t> open_;  // the branches to extend, in the order of their lengths
  std::set<uint64_t> seen_;
};

}  // namespace

txn::AsyncOr<Expansion> ExpandPaths(ProcedureCall& call, Datum start, Datum config) {
  Config options(call.name(), config);
  Expander expander(call, options);
  GRAPHDB_CO_RETURN_IF_ERROR(co_await expander.Configure(options));
  GRAPHDB_CO_ASSIGN_OR_RETURN(Datum starts, co_await NodesOf(call, std::move(start)));
  co_return co_await expander.Run(std::move(starts));
}

}  // namespace graphdb::cypher::library
