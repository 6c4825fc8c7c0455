#include "core/cypher/operators/image_reach.h"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>
#include <vector>

#include "core/base/cover.h"
#include "core/base/lookup_map.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/operators/hop_visits.h"
#include "core/cypher/operators/hops.h"
#include "core/cypher/operators/node_marks.h"

namespace graphdb::cypher {
namespace {

// A breadth-first search from one node, which can pause after each node that it expands.
class Flood {
 public:
  Flood(ExecutionContext& context, const VarExpandNode& plan)
      : hop_(*context.image(), plan.direction, plan.types, {}),
        visits_(context, plan.direction, plan.types, {}),
        undirected_(plan.direction == graph::Direction::kBoth),
        length_max_(plan.max.value_or(UINT64_MAX)) {}

  // Unless it `seeks_cycle`, it does not find out whether a trail leads back to the origin.
  void Begin(image::Number origin, bool seeks_cycle) {
    marks_.Clear();
    marks_.Add(origin);
    nodes_.assign(1, origin);
    if (!branches_.empty()) branches_.Clear();
    next_ = depth_ = 0;
    level_end_ = 1;
    seeks_cycle_ = seeks_cycle;
    has_cycle_ = false;
  }

  bool done() const { return next_ == nodes_.size() || depth_ == length_max_; }
  // Returns the entries that it has passed. Requires !done().
  size_t ExpandNext() {
    hop_.Prefetch({nodes_.data(), level_end_}, next_);
    const image::Number from = nodes_[next_];
    visits_.Add(from);
    size_t work = 1;
    for (const ImageHop::List& list : hop_.lists()) {
      const image::Neighbors entries = list.adjacency->Of(from);
      work += entries.size;
      const bool watches = seeks_cycle_ && (!undirected_ || depth_ <= (length_max_ - 1) / 2);
      for (const image::Number to : std::span(entries.nodes, entries.size)) {
        const bool is_new = marks_.Add(to);
        if (is_new) nodes_.push_back(to);
        if (watches && seeks_cycle_ && ClosesCycle(from, to, is_new)) {
          seeks_cycle_ = false;
          has_cycle_ = true;
        }
      }
    }
    if (++next_ == level_end_) {
      ++depth_;
      level_end_ = nodes_.size();
    }
    return work;
  }

  // In the order of their distances; the first is the origin.
  const std::vector<image::Number>& nodes() const { return nodes_; }
  // Returns true only once.
  bool TakeCycle() { return std::exchange(has_cycle_, false); }
  size_t MemoryBytes() const {
    return nodes_.size() * sizeof(image::Number) + marks_.MemoryBytes() +
           branches_.size() * kBranchBytes;
  }

 private:
  static constexpr size_t kBranchBytes = 48;

  // Of the shortest path on which a node was reached.
  struct Branch {
    image::Number first = image::kNoNumber;  // its node after the origin
    uint64_t length = 0;
  };

  // Without a direction, a cycle is a loop, two relationships to one neighbor, or two paths that
  // began differently and meet. The nodes of such paths are at most half of the bound away.
  bool ClosesCycle(image::Number from, image::Number to, bool is_new) {
    if (to == nodes_.front()) return !undirected_ || depth_ == 0;
    if (!undirected_) return false;
    if (is_new && depth_ + 1 > length_max_ / 2) return false;
    const image::Number first = depth_ == 0 ? to : branches_[from].first;
    if (is_new) {
      branches_.Insert(to, Branch{first, depth_ + 1});
      return false;
    }
    const Branch* const known = branches_.Find(to);
    return known != nullptr && (depth_ == 0 || known->first != first) &&
           depth_ + 1 + known->length <= length_max_ && !GRAPHDB_MUTANT("query.reach-meets");
  }

  const ImageHop hop_;
  HopVisits visits_;
  const bool undirected_;
  const uint64_t length_max_;
  NodeMarks marks_;
  std::vector<image::Number> nodes_;
  LookupMap<image::Number, Branch> branches_;
  size_t next_ = 0;       // the first node that has not been expanded
  size_t level_end_ = 0;  // behind the last node that is as far away
  uint64_t depth_ = 0;    // of these nodes
  bool seeks_cycle_ = false;
  bool has_cycle_ = false;
};

class ImageReach : public ColumnOperator {
 public:
  ImageReach(ExecutionContext& context, const VarExpandNode& plan)
      : ColumnOperator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        held_(context),
        flood_(context, plan),
        charge_(context) {}

  txn::AsyncOr<bool> NextColumns(Columns* out) override {
    GRAPHDB_COVER("query.reach_on_image");
    out->Reset(plan_.width);
    while (out->rows == 0) {
      if (row_ == from_.size()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
        GRAPHDB_CO_ASSIGN_OR_RETURN(from_, StartNodesOf(rows_, plan_.from_slot, *context_.image()));
        row_ = 0;
        if (plan_.min == 0) GiveStarts(out);
        continue;
      }
      const size_t work = Step(out);
      GRAPHDB_CO_RETURN_IF_ERROR(charge_.Reach(flood_.MemoryBytes()));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(out->rows + work / kImageEntriesPerRow));
    }
    co_return true;
  }

 private:
  // The paths of length 0. Their nodes may be virtual, and so have no numbers.
  void GiveStarts(Columns* out) {
    const Column& from = rows_[plan_.from_slot];
    Picks picks;
    for (size_t row = 0; row < rows_.rows; ++row) {
      if (!from.IsNull(row)) picks.push_back(static_cast<uint32_t>(row));
    }
    out->Append(rows_, picks, plan_.kept());
    if (plan_.binds_end) ((*out)[plan_.to_slot] = Column()).Append(0, from, picks);
  }

  // Goes on from row_, and returns the entries that it has passed.
  size_t Step(Columns* out) {
    const size_t room = context_.limits().batch_rows;
    Picks picks;
    Column ends = Column::Of(Column::Type::kNode, 0, context_.image());
    size_t work = 0;
    while (row_ < from_.size() && picks.size() < room && work < kImageEntriesPerStep()) {
      const std::vector<image::Number>& nodes = flood_.nodes();
      if (given_ == 0) {
        ++work;
        if (from_[row_] == image::kNoNumber) {
          ++row_;
          continue;
        }
        flood_.Begin(from_[row_], /*seeks_cycle=*/plan_.min > 0);
        given_ = 1;
      } else if (flood_.TakeCycle()) {
        ends.words.push_back(nodes.front());
      } else if (given_ < nodes.size()) {
        const size_t count = std::min(nodes.size() - given_, room - picks.size());
        ends.words.insert(ends.words.end(), &nodes[given_], &nodes[given_] + count);
        given_ += count;
      } else if (!flood_.done()) {
        work += flood_.ExpandNext();
      } else {
        ++row_;
        given_ = 0;
      }
      picks.resize(ends.words.size(), static_cast<uint32_t>(row_));
    }
    out->Append(rows_, picks, plan_.kept());
    if (plan_.binds_end) (*out)[plan_.to_slot] = std::move(ends);
    return work;
  }

  const VarExpandNode& plan_;
  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of rows_
  Columns rows_;
  std::vector<image::Number> from_;
  size_t row_ = 0;
  Flood flood_;
  size_t given_ = 0;  // of its nodes, with the origin; 0 before it has begun for row_
  MemoryCharge charge_;
};

}  // namespace

std::unique_ptr<Operator> OpenImageReach(ExecutionContext& context, const VarExpandNode& plan) {
  if (context.image() == nullptr || plan.into || plan.same_list || !plan.unlike.empty() ||
      plan.properties != nullptr) {
    return nullptr;
  }
  return std::make_unique<ImageReach>(context, plan);
}

}  // namespace graphdb::cypher
