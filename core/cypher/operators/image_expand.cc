// One hop of a pattern through the adjacency lists of the image.
#include <algorithm>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/lookup_map.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/base/threshold.h"
#include "core/cypher/operators/hop_visits.h"
#include "core/cypher/operators/hops.h"
#include "core/cypher/operators/image_hop.h"
#include "core/cypher/operators/intersection.h"
#include "core/cypher/operators/nodes.h"

namespace graphdb::cypher {
namespace {

using image::kNoNumber;
using image::Neighbors;
using Numbers = std::vector<image::Number>;

// One step visits at most about so many batches of relationships.
constexpr Threshold kBatchesPerStep{"expand-step-batches", 16};

// The relationships that the earlier hops of one row have used.
class UsedRelationships {
 public:
  explicit UsedRelationships(const image::RelationshipTable& table) : table_(table) {}

  void Load(const Columns& rows, const std::vector<int>& slots, size_t row) {
    numbers_.clear();
    ids_.clear();
    for (const int slot : slots) {
      const Column& column = rows[slot];
      if (column.IsNull(row)) continue;
      if (column.type == Column::Type::kRelationship) {
        if (!absl::c_linear_search(numbers_, column.Number(row))) {
          numbers_.push_back(column.Number(row));
        }
        continue;
      }
      const Datum value = column.At(row);
      if (value.is_list()) {
        for (const Datum& item : value.list()) AddId(item);
      } else {
        AddId(value);
      }
    }
  }

  bool Has(image::Number relationship) const {
    for (const image::Number used : numbers_) {
      if (used == relationship) return true;
    }
    return !ids_.empty() && absl::c_linear_search(ids_, table_.IdOf(relationship).value());
  }
  bool empty() const { return numbers_.empty() && ids_.empty(); }
  // Null if some are known only by their ids.
  const Numbers* numbers() const { return ids_.empty() ? &numbers_ : nullptr; }

 private:
  // As UsedBefore takes them.
  void AddId(const Datum& value) {
    if (value.is_integer()) ids_.push_back(static_cast<uint64_t>(value.integer()));
    if (value.is_relationship()) ids_.push_back(value.relationship()->relationship.id.value());
  }

  const image::RelationshipTable& table_;
  Numbers numbers_;
  std::vector<uint64_t> ids_;
};

// What the two operators share: the input rows, and the candidates of each.
class ImageHopOperator : public ColumnOperator {
 public:
  ImageHopOperator(ExecutionContext& context, const ImageExpandNode& plan)
      : ColumnOperator(context),
        plan_(plan),
        image_(*context.image()),
        hop_(image_, plan.direction, plan.types, plan.end_labels),
        used_(image_.relationships),
        input_(plan.OpenChild(context)),
        held_(context),
        visits_(context, plan.direction, plan.types,
                {.ends = !plan.end_labels.empty(), .properties = plan.use == Use::kFull}) {
    if (plan.meeting.has_value()) {
      meeting_.emplace(ImageHop(image_, plan.meeting->direction, plan.meeting->types, {}));
      meeting_visits_.emplace(context, plan.meeting->direction, plan.meeting->types,
                              HopVisits::Reads());
    }
  }

  txn::AsyncOr<bool> NextColumns(Columns* out) final {
    do {
      if (row_ == from_.size()) {
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextHeld(*input_, held_, &rows_));
        if (!more) co_return false;
        GRAPHDB_CO_RETURN_IF_ERROR(BeginBatch());
      }
      out->Reset(plan_.width);
      GRAPHDB_CO_ASSIGN_OR_RETURN(const size_t work, Step(out));
      GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(work));
    } while (out->rows == 0);
    co_return true;
  }

 protected:
  // Goes on from row_, and returns the rows of work that it has done.
  virtual absl::StatusOr<size_t> Step(Columns* out) = 0;

  Neighbors Candidates(const ImageHop::List& list, size_t row) {
    const Neighbors all = list.adjacency->Of(from_[row]);
    if (far_.empty()) return all;
    if (plan_.into) return EntriesTo(all, far_[row]);
    return far_[row] == kNoNumber ? all : meeting_->Narrow(all, far_[row]);
  }
  // Finding a list and reading it each miss the processor's cache, so both are begun early.
  void Prefetch(size_t row, bool reads_nodes, bool reads_relationships) const {
    constexpr size_t kRowsAhead = 8;
    if (row + 2 * kRowsAhead >= from_.size() || from_[row + 1] - from_[row] <= 1) return;
    for (const ImageHop::List& list : hop_.lists()) {
      list.adjacency->Prefetch(from_[row + 2 * kRowsAhead]);
      if (!reads_nodes && list.admits_all()) continue;
      const Neighbors entries = list.adjacency->Of(from_[row + kRowsAhead]);
      __builtin_prefetch(entries.nodes);
      if (reads_relationships) __builtin_prefetch(entries.relationships);
    }
  }
  size_t work_max() const { return kBatchesPerStep() * context_.limits().batch_rows; }

  const ImageExpandNode& plan_;
  const image::GraphImage& image_;
  const ImageHop hop_;
  UsedRelationships used_;
  Columns rows_;
  Numbers from_;  // kNoNumber: the row has no match
  Numbers far_;   // the end with `into`, or else the anchor of the meeting
  size_t row_ = 0;

 private:
  absl::Status BeginBatch() {
    row_ = 0;
    GRAPHDB_ASSIGN_OR_RETURN(from_, StartNodesOf(rows_, plan_.from_slot, image_));
    if (meeting_.has_value()) {
      far_ = NodesOf(rows_[plan_.meeting->slot], rows_.rows, image_);
      if (!GRAPHDB_MUTANT("rule-R3.visits-anchors")) meeting_visits_->AddRows(far_);
    }
    if (!plan_.into) {
      visits_.AddRows(from_);
      return absl::OkStatus();
    }
    far_ = NodesOf(rows_[plan_.to_slot], rows_.rows, image_);
    for (size_t row = 0; row < rows_.rows; ++row) {
      if (far_[row] == kNoNumber) from_[row] = kNoNumber;
    }
    visits_.AddRows(from_, far_);
    DropUnconnected();
    return absl::OkStatus();
  }

  // One end is usually the same for many rows in turn. Its neighbors then rule out most of them.
  void DropUnconnected() {
    const auto changes = [](const Numbers& nodes) {
      size_t count = 0;
      for (size_t row = 1; row < nodes.size(); ++row) count += nodes[row] != nodes[row - 1];
      return count;
    };
    const bool by_end = changes(far_) < changes(from_);
    const Numbers& anchors = by_end ? far_ : from_;
    const Numbers& others = by_end ? from_ : far_;
    std::optional<Intersection>& marks = marks_[by_end];
    if (!marks.has_value()) {
      marks.emplace(
          ImageHop(image_, by_end ? Opposite(plan_.direction) : plan_.direction, plan_.types, {}));
    }
    for (size_t begin = 0, end = 0; begin < anchors.size(); begin = end) {
      while (end < anchors.size() && anchors[end] == anchors[begin]) ++end;
      if (end - begin < 2 || anchors[begin] == kNoNumber) continue;
      if (!marks->Mark(anchors[begin], end - begin)) continue;
      for (size_t row = begin; row < end; ++row) {
        from_[row] = marks->MayReach(others[row]) ? from_[row] : kNoNumber;
      }
    }
  }

  const std::unique_ptr<Operator> input_;
  MemoryCharge held_;  // of rows_
  HopVisits visits_;
  std::optional<Intersection> meeting_;
  std::optional<HopVisits> meeting_visits_;
  std::optional<Intersection> marks_[2];  // from the start and from the end
};

// A row for each relationship.
class ImageExpand : public ImageHopOperator {
 public:
  ImageExpand(ExecutionContext& context, const ImageExpandNode& plan)
      : ImageHopOperator(context, plan), seen_charge_(context) {}

 private:
  absl::StatusOr<size_t> Step(Columns* out) override {
    if (plan_.distinct_ends && seen_.empty()) {
      seen_.resize(image_.nodes.blocks().size() << image_.block_bits);
      GRAPHDB_RETURN_IF_ERROR(seen_charge_.Add(seen_.size() / 8));
    }
    const size_t room = context_.limits().batch_rows;
    picks_.resize(room);
    ends_.resize(room);
    relationships_.resize(room);
    const bool is_first = std::exchange(is_first_, false);
    reads_relationships_ = is_first || plan_.use != Use::kNone || !plan_.unlike.empty();
    const size_t work = Walk();
    if (is_first && row_ == from_.size()) SortByIds();
    out->Append(rows_, picks_, plan_.kept());
    const auto give = [&](int slot, Column::Type type, const Numbers& numbers) {
      Column& column = (*out)[slot] = Column::Of(type, 0, &image_);
      column.words.assign(numbers.data(), numbers.data() + picks_.size());
    };
    if (plan_.use != Use::kNone) {
      give(plan_.relationship_slot, Column::Type::kRelationship, relationships_);
    }
    if (!plan_.into && plan_.binds_end) give(plan_.to_slot, Column::Type::kNode, ends_);
    return work;
  }

  // Applications expect a small result in the order of creation.
  void SortByIds() {
    std::vector<std::tuple<uint32_t, RelationshipId, image::Number, image::Number>> matches;
    for (size_t i = 0; i < picks_.size(); ++i) {
      matches.emplace_back(picks_[i], image_.relationships.IdOf(relationships_[i]),
                           relationships_[i], ends_[i]);
    }
    std::ranges::sort(matches);
    for (size_t i = 0; i < matches.size(); ++i) {
      std::tie(picks_[i], std::ignore, relationships_[i], ends_[i]) = matches[i];
    }
  }

  size_t Walk() {
    const size_t room = picks_.size();
    const size_t most = work_max();
    const std::vector<ImageHop::List>& lists = hop_.lists();
    size_t size = 0;
    size_t work = 0;
    size_t row = row_;
    size_t next = next_list_;
    Neighbors rest = rest_;  // of lists[next - 1]
    while (row < from_.size() && size < room && work < most) {
      if (rest.size == 0) {
        if (next == lists.size() || from_[row] == kNoNumber) {
          ++row;
          next = 0;
          continue;
        }
        if (next == 0) Prefetch(row, true, reads_relationships_);
        rest = Candidates(lists[next++], row);
        if (rest.size > 0 && !plan_.unlike.empty()) used_.Load(rows_, plan_.unlike, row);
        ++work;
        continue;
      }
      const size_t taken = std::min(rest.size, room - size);
      size = Take(lists[next - 1], row, {rest.nodes, rest.relationships, taken}, size);
      rest = {rest.nodes + taken, rest.relationships + taken, rest.size - taken};
      work += taken;
    }
    row_ = row;
    next_list_ = next;
    rest_ = rest;
    picks_.resize(size);
    return work;
  }

  // Writes the matches from the place `size` on, and returns the place after them.
  size_t Take(const ImageHop::List& list, size_t row, Neighbors entries, size_t size) {
    uint32_t* const picks = picks_.data();
    image::Number* const ends = ends_.data();
    image::Number* const relationships = relationships_.data();
    const auto take = [&](bool reads_relationships, auto passes) {
      for (size_t i = 0; i < entries.size; ++i) {
        const image::Number relationship = reads_relationships ? entries.relationships[i] : 0;
        picks[size] = static_cast<uint32_t>(row);
        ends[size] = entries.nodes[i];
        relationships[size] = relationship;
        size += passes(entries.nodes[i], relationship) ? 1 : 0;
      }
      return size;
    };
    const bool is_simple = list.admits_all() && !plan_.distinct_ends;
    if (is_simple && !reads_relationships_) {
      return take(false, [](image::Number, image::Number) { return true; });
    }
    if (is_simple && used_.numbers() != nullptr && used_.numbers()->size() <= 1) {
      const image::Number used = used_.empty() ? kNoNumber : used_.numbers()->front();
      return take(true, [used](image::Number, image::Number own) { return own != used; });
    }
    return take(reads_relationships_, [&](image::Number end, image::Number relationship) {
      if (!hop_.Admits(list, from_[row], end) || used_.Has(relationship)) return false;
      if (!plan_.distinct_ends) return true;
      const bool is_new = !seen_[end];
      seen_[end] = true;
      return is_new;
    });
  }

  bool is_first_ = true;
  bool reads_relationships_ = false;
  size_t next_list_ = 0;
  Neighbors rest_;
  Picks picks_;
  Numbers ends_;
  Numbers relationships_;
  std::vector<bool> seen_;  // the ends so far, by their numbers
  MemoryCharge seen_charge_;
};

// One row for all matches of an input row.
class ImageCount : public ImageHopOperator {
 public:
  using ImageHopOperator::ImageHopOperator;

 private:
  // The count of a longer list is remembered if its nodes had to be tested.
  static constexpr Threshold kShortList{"expand-short-list", 64};
  static constexpr Threshold kRememberedMax{"expand-remembered", 4096};

  absl::StatusOr<size_t> Step(Columns* out) override {
    Picks picks(from_.size() - row_);
    std::vector<int64_t> weights(picks.size());
    const size_t most = work_max();
    const bool excludes = !plan_.unlike.empty() && !GRAPHDB_MUTANT("query.count-excludes-used");
    const bool multiplies = !rows_.weights.empty() && !GRAPHDB_MUTANT("query.weights-multiply");
    size_t size = 0;
    size_t work = 0;
    size_t row = row_;
    for (; row < from_.size() && work < most; ++row) {
      if (from_[row] == kNoNumber) continue;
      Prefetch(row, !far_.empty(), false);
      if (excludes) used_.Load(rows_, plan_.unlike, row);
      auto count = static_cast<int64_t>(CountOf(row, &work));
      if (multiplies && __builtin_mul_overflow(count, rows_.weights[row], &count)) {
        return TooManyRows();
      }
      picks[size] = static_cast<uint32_t>(row);
      weights[size] = count;
      size += count != 0 ? 1 : 0;
    }
    work += row - std::exchange(row_, row);
    picks.resize(size);
    weights.resize(size);
    out->Append(rows_, picks, plan_.kept());
    if (plan_.weighs) out->weights = std::move(weights);
    const auto mark = [&](int slot) {
      (*out)[slot] = Column::Of(Column::Type::kBoolean, 0);
      (*out)[slot].words.assign(size, 1);
    };
    if (plan_.use != Use::kNone) mark(plan_.relationship_slot);
    if (!plan_.into && plan_.binds_end) mark(plan_.to_slot);
    return work;
  }

  size_t CountOf(size_t row, size_t* work) {
    const image::Number from = from_[row];
    size_t count = 0;
    if (!far_.empty() || used_.numbers() == nullptr) {
      for (const ImageHop::List& list : hop_.lists()) {
        const Neighbors entries = Candidates(list, row);
        *work += entries.size;
        if (list.admits_all() && used_.empty()) {
          count += entries.size;
          continue;
        }
        for (size_t i = 0; i < entries.size; ++i) {
          count +=
              hop_.Admits(list, from, entries.nodes[i]) && !used_.Has(entries.relationships[i]);
        }
      }
      return count;
    }
    for (const ImageHop::List& list : hop_.lists()) {
      const Neighbors entries = list.adjacency->Of(from);
      count += list.admits_all() ? entries.size : CountAdmitted(list, from, entries, work);
    }
    for (const image::Number used : *used_.numbers()) count -= hop_.Follows(used, from) ? 1 : 0;
    return count;
  }

  size_t CountAdmitted(const ImageHop::List& list, image::Number from, Neighbors entries,
                       size_t* work) {
    const std::pair key(&list - hop_.lists().data(), from);
    const bool is_long = entries.size > kShortList();
    if (const size_t* const known = is_long ? remembered_.Find(key) : nullptr) return *known;
    size_t count = 0;
    for (size_t i = 0; i < entries.size; ++i) count += hop_.Admits(list, from, entries.nodes[i]);
    *work += entries.size;
    if (is_long && remembered_.size() < kRememberedMax()) remembered_.Insert(key, count);
    return count;
  }

  LookupMap<std::pair<ptrdiff_t, image::Number>, size_t> remembered_;
};

}  // namespace

std::unique_ptr<Operator> ImageExpandNode::Open(ExecutionContext& context) const {
  if (counted) return std::make_unique<ImageCount>(context, *this);
  return std::make_unique<ImageExpand>(context, *this);
}

std::string ImageExpandNode::Describe() const {
  std::string text =
      absl::StrCat(into ? "CachedExpandInto " : "CachedExpand ", DescribeHop(direction, types));
  if (!end_labels.empty()) absl::StrAppend(&text, "(:", absl::StrJoin(end_labels, ":"), ")");
  if (meeting.has_value()) {
    absl::StrAppend(&text, " intersecting ", DescribeHop(meeting->direction, meeting->types));
  }
  return absl::StrCat(text,
                      !counted ? ""
                      : weighs ? " counted"
                               : " any",
                      distinct_ends && !counted ? " distinct ends" : "");
}

}  // namespace graphdb::cypher
