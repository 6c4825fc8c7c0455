#include "core/cypher/library/path_expander.h"

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "core/base/lookup_map.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/library/elements.h"
#include "core/cypher/library/label_filter.h"
#include "core/cypher/library/values.h"

namespace graphdb::cypher::library {
namespace {

// The nodes of one read, and the steps of one Advance, double up to this number.
constexpr Threshold kBranchesPerRound{"expander-branches", 1024};
constexpr size_t kFirstRound = 16;
constexpr size_t kLabelBytesPerStep = 256;  // of work
constexpr size_t kRecentElements = 10'000;  // that NODE_RECENT and RELATIONSHIP_RECENT remember

struct Verdict {
  bool included = false;
  bool continues = false;
};

// `has` tells whether the node has a role.
template <typename Has>
Verdict Judge(const Has& has, bool names_allowed, bool needs_end, bool too_short) {
  if (has(NodeRole::kDenied)) return {false, false};
  if (has(NodeRole::kLast)) return {true, too_short};
  if (has(NodeRole::kEnd)) return {true, true};
  const bool allowed = !names_allowed || has(NodeRole::kAllowed);
  return {allowed && !needs_end, allowed};
}

// Decides whether a path may take a node or relationship that the traversal has met before.
class Uniqueness {
 public:
  static std::optional<Uniqueness> Named(absl::string_view name) {
    constexpr std::pair<absl::string_view, Scope> kScopes[] = {{"PATH", Scope::kPath},
                                                               {"GLOBAL", Scope::kGlobal},
                                                               {"LEVEL", Scope::kLevel},
                                                               {"RECENT", Scope::kRecent}};
    Uniqueness named;
    if (name == "NONE") return named;
    named.of_nodes_ = absl::ConsumePrefix(&name, "NODE_");
    if (!named.of_nodes_ && !absl::ConsumePrefix(&name, "RELATIONSHIP_")) return std::nullopt;
    for (const auto& [word, scope] : kScopes) {
      named.scope_ = scope;
      if (name == word) return named;
    }
    return std::nullopt;
  }

  // Notes the last step of `branch`, which continues one of `branches`.
  bool Admits(const std::vector<Branch>& branches, const Branch& branch) {
    if (scope_ == Scope::kNone || (!of_nodes_ && branch.length == 0)) return true;
    const uint64_t id = IdOf(branch.step);
    if (scope_ == Scope::kRecent) return IsNotRecent(id);
    if (scope_ != Scope::kPath) {
      return seen_.Insert({id, scope_ == Scope::kLevel ? branch.length : 0}, 0);
    }
    for (size_t at = branch.before; at != Branch::kNone; at = branches[at].before) {
      if ((of_nodes_ || branches[at].length > 0) && IdOf(branches[at].step) == id) return false;
    }
    return true;
  }
  size_t WorkFor(size_t length) const { return scope_ == Scope::kPath ? 1 + length / 8 : 1; }
  size_t size() const { return seen_.size(); }

 private:
  enum class Scope : uint8_t { kNone, kPath, kGlobal, kLevel, kRecent };

  uint64_t IdOf(const Neighbors::Step& step) const {
    return of_nodes_ ? Neighbors::IdOf(step.node).value()
                     : step.relationship.relationship()->relationship.id.value();
  }

  bool IsNotRecent(uint64_t id) {
    uint64_t& last_met = seen_[{id, 0}];
    const bool is_new = by_age_.erase(last_met) == 0;
    by_age_[last_met = ++meetings_] = id;
    if (by_age_.size() > kRecentElements) {
      seen_.Erase(std::pair<uint64_t, size_t>(by_age_.begin()->second, 0));
      by_age_.erase(by_age_.begin());
    }
    return is_new;
  }

  bool of_nodes_ = false;
  Scope scope_ = Scope::kNone;
  LookupMap<std::pair<uint64_t, size_t>, uint64_t> seen_;  // by id and level: when it was last met
  std::map<uint64_t, uint64_t> by_age_;
  uint64_t meetings_ = 0;
};

class Expander final : public PathExpander {
 public:
  Expander(ProcedureCall& call, Config& config, Uniqueness uniqueness)
      : call_(call),
        uniqueness_(std::move(uniqueness)),
        least_(static_cast<size_t>(std::max<int64_t>(config.Integer("minLevel", 0), 0))),
        most_(Bound(config.Integer("maxLevel", -1))),
        paths_left_(Bound(config.Integer("limit", -1))),
        breadth_first_(config.Flag("bfs", true)),
        tests_start_(config.Flag("filterStartNode", false)),
        begins_at_start_(config.Flag("beginSequenceAtStart", true)) {
    const std::string sequence = config.String("sequence", "");
    if (absl::StripAsciiWhitespace(sequence).empty()) {
      for (const std::string& part : Parts(config.String("labelFilter", ""))) AddLabels(part);
      for (const std::string& part : Parts(config.String("relationshipFilter", ""))) AddTypes(part);
    } else {
      bool is_node = begins_at_start_;
      for (const std::string& part : Parts(sequence)) {
        is_node ? AddLabels(part) : AddTypes(part);
        is_node = !is_node;
      }
    }
    if (by_labels_.empty()) AddLabels("");
    if (by_types_.empty()) AddTypes("");
  }

  Task<absl::Status> Prepare(Config& config, Datum start) {
    // Of two names for a list, the first that has nodes counts.
    constexpr std::pair<absl::string_view, NodeRole> kLists[] = {
        {"allowlistNodes", NodeRole::kAllowed}, {"whitelistNodes", NodeRole::kAllowed},
        {"denylistNodes", NodeRole::kDenied},   {"blacklistNodes", NodeRole::kDenied},
        {"endNodes", NodeRole::kEnd},           {"terminatorNodes", NodeRole::kLast}};
    GRAPHDB_CO_RETURN_IF_ERROR(config.status());
    for (const auto& [key, role] : kLists) {
      if (by_nodes_.contains(role)) continue;
      GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum nodes, co_await NodesOf(call_, config.Get(key)));
      for (const Datum& node : nodes.list()) by_nodes_[role].insert(Neighbors::IdOf(node));
    }
    GRAPHDB_CO_ASSIGN_OR_RETURN(const Datum starts, co_await NodesOf(call_, std::move(start)));
    GRAPHDB_CO_ASSIGN_OR_RETURN(const ProcedureCall::Table found,
                                co_await call_.Query("UNWIND $0 AS n RETURN n, labels(n)", starts));
    for (const DatumList& row : found.rows) starts_.push_back({Datum(), row[0], row[1]});
    open_.push_back({.steps = &starts_});
    co_return absl::OkStatus();
  }

  txn::AsyncOr<bool> Advance(Take take) override {
    if (!is_done() && current().steps == nullptr) GRAPHDB_CO_RETURN_IF_ERROR(co_await Read());
    size_t work = 0;
    while (work < round_ && !is_done() && (current().steps != nullptr || FindSteps())) {
      Cursor& cursor = current();
      work += uniqueness_.WorkFor(cursor.length) + label_bytes_ / kLabelBytesPerStep;
      if (cursor.next == cursor.steps->size()) {
        breadth_first_ ? open_.pop_front() : open_.pop_back();
        continue;
      }
      if (!breadth_first_) branches_.resize(cursor.length);
      const size_t length = cursor.length;
      GRAPHDB_CO_ASSIGN_OR_RETURN(
          const bool given, Offer({cursor.branch, length, (*cursor.steps)[cursor.next++]}, take));
      if (given) work += length / 8;
    }
    round_ = std::min(2 * round_, kBranchesPerRound());
    const size_t bytes = 2 * sizeof(Branch) * (branches_.size() + uniqueness_.size());
    if (bytes > held_) GRAPHDB_CO_RETURN_IF_ERROR(call_.Hold(bytes - held_));
    held_ = std::max(held_, bytes);
    GRAPHDB_CO_RETURN_IF_ERROR(co_await call_.Work(work));
    co_return !is_done();
  }

 private:
  // The ways in which one path goes on.
  struct Cursor {
    size_t branch = Branch::kNone;
    size_t length = 0;  // of the longer paths
    const std::vector<Neighbors::Step>* steps = nullptr;
    size_t next = 0;
  };

  static size_t Bound(int64_t given) { return given < 0 ? SIZE_MAX : static_cast<size_t>(given); }
  static std::vector<std::string> Parts(absl::string_view text) {
    text = absl::StripAsciiWhitespace(text);
    while (absl::ConsumeSuffix(&text, ",")) {
    }
    return absl::StrSplit(text, ',');
  }

  void AddLabels(absl::string_view text) {
    const LabelFilter& filter = by_labels_.emplace_back(text);
    label_bytes_ = std::max(label_bytes_, text.size());
    labels_end_ = labels_end_ || filter.Names(NodeRole::kEnd) || filter.Names(NodeRole::kLast);
  }
  void AddTypes(absl::string_view text) { by_types_.emplace_back(call_, RelationshipFilter(text)); }

  bool is_done() const { return open_.empty() || paths_left_ == 0; }
  Cursor& current() { return breadth_first_ ? open_.front() : open_.back(); }
  const Datum& NodeOf(const Cursor& cursor) const { return branches_[cursor.branch].step.node; }

  // If the sequence begins behind the start, its first filter of relationships only leads there.
  Neighbors& NeighborsFor(const Cursor& cursor) {
    const size_t depth = cursor.length - 1;
    const size_t once = begins_at_start_ || by_types_.size() == 1 ? 0 : 1;
    return by_types_[depth < once ? 0 : once + (depth - once) % (by_types_.size() - once)];
  }

  bool FindSteps() {
    Cursor& cursor = current();
    const Neighbors& neighbors = NeighborsFor(cursor);
    if (neighbors.Has(NodeOf(cursor))) cursor.steps = &neighbors.Of(NodeOf(cursor));
    return cursor.steps != nullptr;
  }

  // Reads for the current path, and for those that are likely to follow it.
  Task<absl::Status> Read() {
    if (FindSteps()) co_return absl::OkStatus();
    DatumList nodes(1, NodeOf(current()));
    if (breadth_first_) {
      for (size_t i = 1; i < std::min(open_.size(), read_nodes_); ++i) {
        if (open_[i].length == current().length) nodes.push_back(NodeOf(open_[i]));
      }
    } else {
      const Cursor& parent = open_[open_.size() - 2];
      for (size_t i = parent.next; i < parent.steps->size() && nodes.size() < read_nodes_; ++i) {
        nodes.push_back((*parent.steps)[i].node);
      }
    }
    read_nodes_ = std::min(2 * read_nodes_, kBranchesPerRound());
    co_return co_await NeighborsFor(current()).Read(std::move(nodes));
  }

  Verdict JudgeLabels(const Branch& branch) const {
    if (branch.length == 0 && !(tests_start_ && begins_at_start_)) return {!labels_end_, true};
    const LabelFilter& filter =
        by_labels_[(branch.length - (begins_at_start_ ? 0 : 1)) % by_labels_.size()];
    const auto has = [&](NodeRole role) { return filter.Matches(role, branch.step.labels.list()); };
    return Judge(has, filter.Names(NodeRole::kAllowed), labels_end_, branch.length < least_);
  }

  Verdict JudgeNode(const Branch& branch) const {
    const bool needs_end =
        by_nodes_.contains(NodeRole::kEnd) || by_nodes_.contains(NodeRole::kLast);
    if (branch.length == 0 && !tests_start_) return {!needs_end, true};
    const auto has = [&](NodeRole role) {
      const auto nodes = by_nodes_.find(role);
      return nodes != by_nodes_.end() && nodes->second.contains(Neighbors::IdOf(branch.step.node));
    };
    return Judge(has, by_nodes_.contains(NodeRole::kAllowed), needs_end, branch.length < least_);
  }

  // Returns whether the path is a result.
  absl::StatusOr<bool> Offer(Branch branch, const Take& take) {
    if (!uniqueness_.Admits(branches_, branch)) return false;
    const Verdict labels = JudgeLabels(branch);
    const Verdict node = JudgeNode(branch);
    const size_t length = branch.length;
    const bool included = labels.included && node.included && length >= least_;
    branches_.push_back(std::move(branch));
    if (included) {
      --paths_left_;
      GRAPHDB_RETURN_IF_ERROR(take(branches_, branches_.size() - 1));
    }
    if (labels.continues && node.continues && length < most_) {
      open_.push_back({.branch = branches_.size() - 1, .length = length + 1});
    } else {
      branches_.pop_back();
    }
    return included;
  }

  ProcedureCall& call_;
  Uniqueness uniqueness_;
  const size_t least_;
  const size_t most_;
  size_t paths_left_;
  const bool breadth_first_;
  const bool tests_start_;
  const bool begins_at_start_;
  // Both repeat along a path.
  std::vector<LabelFilter> by_labels_;
  std::deque<Neighbors> by_types_;
  size_t label_bytes_ = 0;   // of the longest filter
  bool labels_end_ = false;  // only the nodes that a label marks as ends end a result
  std::map<NodeRole, std::set<ElementId>> by_nodes_;

  std::vector<Neighbors::Step> starts_;
  std::vector<Branch> branches_;  // depth first, only those of the current path
  std::deque<Cursor> open_;
  size_t round_ = kFirstRound;
  size_t read_nodes_ = 1;
  size_t held_ = 0;
};

}  // namespace

txn::AsyncOr<std::unique_ptr<PathExpander>> PathExpander::Begin(ProcedureCall& call, Datum start,
                                                                Datum config) {
  Config options(call.name(), config);
  std::optional<Uniqueness> uniqueness =
      Uniqueness::Named(absl::AsciiStrToUpper(options.String("uniqueness", "RELATIONSHIP_PATH")));
  if (!uniqueness.has_value()) {
    co_return InvalidArgument(call.name(),
                              "uniqueness must be NONE, or NODE_ or RELATIONSHIP_ followed by "
                              "PATH, GLOBAL, LEVEL or RECENT");
  }
  auto expander = std::make_unique<Expander>(call, options, *std::move(uniqueness));
  GRAPHDB_CO_RETURN_IF_ERROR(co_await expander->Prepare(options, std::move(start)));
  co_return std::unique_ptr<PathExpander>(std::move(expander));
}

}  // namespace graphdb::cypher::library
