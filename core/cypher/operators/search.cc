// Scans, index seeks and counts.
#include "core/cypher/operators/search.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "core/base/mutant.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/operators/rows_by_label.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"
#include "core/graph/codec.h"

namespace graphdb::cypher {
namespace {

constexpr size_t kRangeBytes = 192;
constexpr size_t kPageGrowth = 4;

// Unset if no property can be equal to it or compare with it.
std::optional<graph::Value> Comparable(const Datum& datum) {
  graph::Value value;
  if (datum.is_null() || !ToGraphValue(datum, &value)) return std::nullopt;
  return value;
}

// Bytes and the list of their values are equal, but have different keys in an index.
std::optional<graph::Value> OtherForm(const graph::Value& value) {
  if (value.kind() != graph::Value::Kind::kBytes && !value.is_list()) return std::nullopt;
  const Datum datum = FromGraphValue(value);
  if (datum.is_bytes()) return Comparable(Datum::List(ListOfBytes(datum.bytes())));
  std::optional<std::string> bytes = BytesOfList(datum.list());
  return bytes.has_value() ? Comparable(Datum::OfBytes(*std::move(bytes))) : std::nullopt;
}

// `values`, and each list that differs from it only in the forms of its items.
std::vector<graph::ValueList> AllForms(const graph::ValueList& values) {
  std::vector<graph::ValueList> forms = {values};
  for (size_t i = 0; i < values.size(); ++i) {
    const std::optional<graph::Value> other = OtherForm(values[i]);
    for (size_t k = other.has_value() ? forms.size() : 0; k > 0; --k) {
      forms.emplace_back(graph::ValueList(forms[k - 1]))[i] = *other;
    }
  }
  return forms;
}

// The conditions on the property after the equal ones.
struct Tail {
  std::optional<graph::IndexBound> lower;
  std::optional<graph::IndexBound> upper;
  std::optional<std::string> prefix;
  bool impossible = false;

  // The ranges are disjoint.
  std::vector<graph::IndexRange> After(const graph::ValueList& equal) const {
    if (prefix.has_value()) return {graph::PrefixRange(equal, *prefix)};
    const auto is_sequence = [](const std::optional<graph::IndexBound>& bound) {
      return !bound.has_value() || bound->value.is_list() || bound->value.is_bytes();
    };
    if (!(lower || upper) || !is_sequence(lower) || !is_sequence(upper) ||
        GRAPHDB_MUTANT("query.bound-has-both-forms")) {
      return {graph::BoundedRange(equal, lower, upper)};
    }
    // Bytes compare with lists, but only a bound of bytes narrows their range.
    const auto of_bytes = [](const std::optional<graph::IndexBound>& bound) {
      return bound.has_value() && bound->value.is_bytes() ? bound : std::nullopt;
    };
    const graph::IndexBound first_list{graph::Value::List({})};
    const graph::IndexBound first_bytes{graph::Value::OfBytes({})};
    return {graph::BoundedRange(equal, first_list, std::nullopt),
            graph::BoundedRange(equal, of_bytes(lower).value_or(first_bytes), of_bytes(upper))};
  }
};

absl::StatusOr<Tail> TailOf(const SearchNode& plan, Datum* row, EvalContext& context) {
  Tail tail;
  if (plan.prefix != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum prefix, Evaluate(*plan.prefix, row, context));
    tail.impossible = !prefix.is_string();
    if (prefix.is_string()) tail.prefix = prefix.string();
  }
  for (const auto& [bound, to] :
       {std::pair(&plan.lower, &tail.lower), std::pair(&plan.upper, &tail.upper)}) {
    if (bound->value == nullptr) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const Datum datum, Evaluate(*bound->value, row, context));
    // Lists compare item by item, so one that cannot be stored may still be a bound.
    std::optional<graph::Value> value = Comparable(datum);
    if (value.has_value()) *to = graph::IndexBound{*std::move(value), bound->inclusive};
    tail.impossible = tail.impossible || (!to->has_value() && !datum.is_list());
  }
  return tail;
}

absl::StatusOr<std::vector<graph::IndexRange>> RangesOf(const Region& region, Datum* row,
                                                        EvalContext& context) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum from, Evaluate(*region.from, row, context));
  GRAPHDB_ASSIGN_OR_RETURN(const Datum to, Evaluate(*region.to, row, context));
  if (!from.is_point() || !(region.is_box ? to.is_point() : to.is_number())) {
    return std::vector<graph::IndexRange>();
  }
  return region.is_box ? graph::StripeRanges(from.point(), to.point())
                       : graph::DistanceRanges(from.point(), to.number());
}

const graph::PropertyMap& StoredProperties(const Datum& element) {
  return element.is_node() ? element.node()->node.properties
                           : element.relationship()->relationship.properties;
}

// One search serves a whole batch of rows. Its elements are read in parts that fit into the buffer,
// and each part is joined with all of the rows.
class SearchOperator : public Operator {
 public:
  SearchOperator(ExecutionContext& context, const SearchNode& plan)
      : Operator(context),
        plan_(plan),
        input_(plan.OpenChild(context)),
        given_(std::exchange(context.given_nodes, std::nullopt)),
        settled_(plan.ordered ? std::exchange(context.order_settled, nullptr) : nullptr),
        held_(context),
        terms_charge_(context),
        found_charge_(context) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    out->Reset(plan_.width);
    // A DISTINCT that spills gives its rows after the end of the search, in batches of its own.
    if (settled_ != nullptr) *settled_ = false;
    size_t work = 0;
    while (out->rows() < context_.limits().batch_rows) {
      ++work;
      if (at_ < end_) {
        GRAPHDB_CO_RETURN_IF_ERROR(Emit(found_[at_++].element, out));
        if (at_ == settled_at_ && !out->empty()) break;
      } else if (!NextSpan()) {
        // Rows that are ready go on before more are read.
        if (!out->empty()) break;
        GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await Advance());
        if (!more) co_return false;
      }
    }
    if (settled_ != nullptr) *settled_ = at_ == settled_at_ && at_ > 0;
    GRAPHDB_CO_RETURN_IF_ERROR(co_await context_.Work(work));
    co_return true;
  }

  void TakeAtMost(uint64_t rows) override { Expect(rows); }
  void Expect(uint64_t rows) override { search_.enough = std::max<uint64_t>(rows, 1); }

 private:
  struct Found {
    std::string key;  // only if the rows have different terms
    Datum element;
  };

  bool keyed() const { return terms_.size() > 1; }

  // Moves to the next nodes of found_ that a row asks for.
  bool NextSpan() {
    if (found_.empty() || next_row_ == rows_.rows()) return false;
    row_ = next_row_;
    at_ = 0;
    end_ = found_.size();
    if (!keyed() || !terms_[row_].ok()) {
      ++next_row_;
      return true;
    }
    const std::vector<graph::IndexRange>& ranges = terms_[row_]->ranges;
    end_ = 0;
    if (next_range_ < ranges.size()) {
      at_ = FirstFrom(ranges[next_range_].begin);
      end_ = FirstFrom(ranges[next_range_].end);
    }
    if (++next_range_ >= ranges.size()) {
      next_range_ = 0;
      ++next_row_;
    }
    return true;
  }

  size_t FirstFrom(const std::string& key) const {
    const auto first = std::partition_point(found_.begin(), found_.end(),
                                            [&key](const Found& found) { return found.key < key; });
    return static_cast<size_t>(first - found_.begin());
  }

  absl::Status Emit(const Datum& element, Batch* out) {
    if (element.is_node() ? element.node()->deleted : element.relationship()->deleted)
      return absl::OkStatus();
    // As in a filter, an error is raised only if there is a node to test.
    const absl::StatusOr<SearchTerms>& terms = terms_[keyed() ? row_ : 0];
    if (!terms.ok()) return terms.status();
    if (plan_.list_at.has_value()) {
      const auto value = StoredProperties(element).find(plan_.properties[*plan_.list_at]);
      if (value == StoredProperties(element).end()) return absl::OkStatus();
      std::string key;
      AppendGroupKey(FromGraphValue(value->second), key);
      if (!terms->items.Contains(key)) return absl::OkStatus();
    }
    out->Add(rows_.row(row_))[plan_.slot] = element;
    return absl::OkStatus();
  }

  // To the next part of the search, or to the next batch of the input.
  txn::AsyncOr<bool> Advance() {
    next_row_ = 0;
    if (complete_) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const bool more, co_await NextRows());
      if (!more) co_return false;
      ++batches_;
      if (!plan_.correlated && parts_ == 1) co_return true;  // found_ has all nodes
      GRAPHDB_CO_RETURN_IF_ERROR(co_await BeginSearch());
    }
    found_.clear();
    found_charge_.Clear();
    ++parts_;
    // One row takes the pages as they come, unless it is worth keeping them for further batches.
    const bool paged = rows_.rows() == 1 && (plan_.correlated || batches_ == 1);
    while (!complete_) {
      GRAPHDB_CO_RETURN_IF_ERROR(co_await ReadPage());
      if (paged || found_charge_.bytes() > context_.buffer_bytes()) break;
    }
    if (keyed()) {
      std::stable_sort(found_.begin(), found_.end(),
                       [](const Found& a, const Found& b) { return a.key < b.key; });
    }
    co_return true;
  }

  txn::AsyncOr<bool> NextRows() {
    if (plan_.dynamic_label == nullptr) return NextHeld(*input_, held_, &rows_);
    return by_label_.Next(context_, *plan_.dynamic_label, *input_, held_, &rows_);
  }

  void JoinTerms() {
    search_.values = nullptr;
    if (!std::all_of(terms_.begin(), terms_.end(), [](const auto& terms) { return terms.ok(); })) {
      search_.ranges = {graph::EqualRange({})};
      return;
    }
    std::vector<graph::IndexRange> ranges;
    std::vector<graph::ExactValue> values;
    for (absl::StatusOr<SearchTerms>& terms : terms_) {
      if (terms->values.empty())
        ranges.insert(ranges.end(), terms->ranges.begin(), terms->ranges.end());
      for (graph::ExactValue& value : std::exchange(terms->values, {})) {
        values.push_back(std::move(value));
      }
    }
    if (AsksForValues(plan_)) return txn::SetValues(std::move(values), &search_);
    search_.ranges = graph::Normalize(std::move(ranges));
  }

  Task<absl::Status> BeginSearch() {
    terms_.clear();
    terms_.resize(plan_.correlated && !plan_.properties.empty() ? rows_.rows() : 1);
    terms_charge_.Clear();
    GRAPHDB_CO_RETURN_IF_ERROR(co_await ForEachRow(context_, terms_.size(), [&](size_t i) {
      terms_[i] = TermsOf(plan_, rows_.row(i), context_.eval());
      if (terms_[i].ok()) return terms_charge_.Add(terms_[i]->ranges.size() * kRangeBytes);
      return IsNeedsFetch(terms_[i].status()) ? terms_[i].status() : absl::OkStatus();
    }));
    search_.label = plan_.dynamic_label != nullptr ? by_label_.label() : plan_.label;
    search_.properties = plan_.properties;
    search_.relationships = plan_.relationships;
    search_.substring = terms_[0].ok() ? terms_[0]->substring : "";
    JoinTerms();
    search_.ordered = plan_.ordered;
    search_.descending = plan_.descending;
    complete_ = !plan_.properties.empty() && search_.ranges.empty();
    if (plan_.with_missing) {
      txn::ElementSearch& missing = following_.emplace();
      missing.label = plan_.label;
      missing.lacking = plan_.properties[0];
      missing.enough = search_.enough;
      if (plan_.descending) std::swap(search_, missing);
    }
    parts_ = 0;
    co_return co_await context_.Work(terms_charge_.bytes() / kRangeBytes);
  }

  txn::AsyncOr<txn::ElementPage> FindElements() {
    search_.page_bytes = context_.page_bytes();
    absl::StatusOr<txn::ElementPage> page =
        co_await context_.transaction().FindElements(search_, cursor_);
    if (!search_.ordered || cursor_.has_value() || !absl::IsNotFound(page.status())) co_return page;
    // The index has been dropped since the statement was planned, or the shards are too old.
    search_.ordered = false;
    co_return co_await context_.transaction().FindElements(search_, cursor_);
  }

  Task<absl::Status> ReadPage() {
    txn::ElementPage page;
    if (given_.has_value()) {
      page.nodes = std::move(*given_);
    } else {
      GRAPHDB_CO_ASSIGN_OR_RETURN(page, co_await FindElements());
    }
    if (!plan_.indexed && !plan_.ordered) {  // Applications expect the order of creation.
      std::ranges::sort(page.nodes, {}, &graph::Node::id);
      std::ranges::sort(page.relationships, {}, &graph::Relationship::id);
    }
    GRAPHDB_CO_RETURN_IF_ERROR(Keep(page.nodes));
    GRAPHDB_CO_RETURN_IF_ERROR(Keep(page.relationships));
    cursor_ = std::move(page.next);
    complete_ = !cursor_.has_value();
    if (plan_.ordered) settled_at_ = SettledNodes();
    if (search_.enough <= SIZE_MAX / kPageGrowth) search_.enough *= kPageGrowth;
    if (complete_ && following_.has_value()) {
      search_ = *std::move(following_);
      following_.reset();
      complete_ = false;
    }
    co_return co_await context_.Work(1 + page.nodes.size() + page.relationships.size());
  }

  // How many nodes of found_ sort before all those of later pages. Long values with one prefix are
  // stored in no particular order, so those at the end of a page do not.
  size_t SettledNodes() const {
    if (!search_.lacking.empty()) return found_.size();
    if (!search_.ordered || found_.empty()) return 0;
    const auto key_of = [this](const Found& found) {
      return graph::IndexKeyOf(StoredProperties(found.element), plan_.properties)
          .value_or(graph::IndexKey());
    };
    const graph::IndexKey last = key_of(found_.back());
    if (complete_ || last.ordered_bytes == last.bytes.size()) return found_.size();
    const auto first = std::partition_point(found_.begin(), found_.end(), [&](const Found& found) {
      return key_of(found).bytes.compare(0, last.ordered_bytes, last.bytes, 0,
                                         last.ordered_bytes) != 0;
    });
    return static_cast<size_t>(first - found_.begin());
  }

  static Datum ValueOf(NodeRef node) { return Datum::Node(std::move(node)); }
  static Datum ValueOf(RelationshipRef one) { return Datum::Relationship(std::move(one)); }

  template <typename Element>
  absl::Status Keep(std::vector<Element>& elements) {
    size_t bytes = 0;
    for (Element& element : elements) {
      if (!search_.lacking.empty() && element.properties.contains(search_.lacking)) continue;
      Found found;
      if (keyed()) {
        std::optional<graph::IndexKey> key =
            graph::IndexKeyOf(element.properties, plan_.properties);
        if (!key.has_value()) continue;
        found.key = std::move(key->bytes);
      }
      found.element = ValueOf(context_.Adopt(std::move(element)));
      bytes += sizeof(Found) + found.element.HeldBytes();
      found_.push_back(std::move(found));
    }
    return found_charge_.Add(bytes);
  }

  const SearchNode& plan_;
  const std::unique_ptr<Operator> input_;
  std::optional<std::vector<graph::Node>> given_;
  bool* const settled_;  // see ExecutionContext::order_settled; may be null
  MemoryCharge held_;    // of rows_
  MemoryCharge terms_charge_;
  MemoryCharge found_charge_;
  Batch rows_;
  RowsByLabel by_label_;
  size_t batches_ = 0;
  std::vector<absl::StatusOr<SearchTerms>> terms_;  // of each row, or one for all
  txn::ElementSearch search_;
  std::optional<txn::ElementSearch> following_;  // the second half of a plan `with_missing`
  std::optional<std::string> cursor_;
  bool complete_ = true;
  size_t settled_at_ = 0;  // a batch ends here in found_; 0: nowhere
  size_t parts_ = 0;       // of the current search
  std::vector<Found> found_;
  size_t next_row_ = 0;
  size_t next_range_ = 0;
  size_t row_ = 0;  // it is joined with found_[at_, end_)
  size_t at_ = 0;
  size_t end_ = 0;
};

class Count : public Operator {
 public:
  Count(ExecutionContext& context, const CountNode& plan) : Operator(context), plan_(plan) {}

  txn::AsyncOr<bool> Next(Batch* out) override {
    if (fallback_ != nullptr) co_return co_await fallback_->Next(out);
    if (std::exchange(done_, true)) co_return false;
    uint64_t total = 0;
    for (const txn::CountSpec& spec : plan_.specs) {
      GRAPHDB_CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> count,
                                  co_await context_.transaction().Count(spec));
      if (!count.has_value()) {
        fallback_ = plan_.fallback->Open(context_);
        co_return co_await fallback_->Next(out);
      }
      total += *count;
    }
    out->Reset(plan_.width);
    Datum* row = out->Add();
    for (const int slot : plan_.slots) row[slot] = Datum::Integer(static_cast<int64_t>(total));
    co_return true;
  }

 private:
  const CountNode& plan_;
  std::unique_ptr<Operator> fallback_;
  bool done_ = false;
};

// "id =", "age > <" and so on.
std::string DescribeCondition(const SearchNode& plan, size_t i) {
  std::string text = plan.properties[i];
  if (i < plan.equal.size()) return text + (plan.list_at == i ? " IN" : " =");
  if (i > plan.equal.size()) return text;
  if (plan.substring != nullptr) text += " CONTAINS";
  if (plan.region.from != nullptr) text += " WITHIN";
  if (plan.prefix != nullptr) text += " STARTS WITH";
  if (plan.lower.value != nullptr) text += plan.lower.inclusive ? " >=" : " >";
  if (plan.upper.value != nullptr) text += plan.upper.inclusive ? " <=" : " <";
  return text;
}

}  // namespace

absl::StatusOr<SearchTerms> TermsOf(const SearchNode& plan, Datum* row, EvalContext& context) {
  SearchTerms terms;
  if (plan.properties.empty()) return terms;
  if (plan.region.from != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(terms.ranges, RangesOf(plan.region, row, context));
    return terms;
  }
  if (plan.substring != nullptr) {
    GRAPHDB_ASSIGN_OR_RETURN(const Datum substring, Evaluate(*plan.substring, row, context));
    if (!substring.is_string()) return terms;
    terms.substring = substring.string();
    terms.ranges.push_back(graph::PrefixRange({}, ""));
    return terms;
  }
  graph::ValueList equal(plan.equal.size());
  Datum list;
  for (size_t i = 0; i < equal.size(); ++i) {
    GRAPHDB_ASSIGN_OR_RETURN(Datum datum, Evaluate(*plan.equal[i], row, context));
    if (plan.list_at == i) {
      list = CoerceToList(std::move(datum));
      continue;
    }
    GRAPHDB_RETURN_IF_ERROR(CountCopy(context, datum));
    std::optional<graph::Value> value = Comparable(datum);
    if (!value.has_value()) return terms;
    equal[i] = *std::move(value);
  }
  GRAPHDB_ASSIGN_OR_RETURN(const Tail tail, TailOf(plan, row, context));
  if (tail.impossible) return terms;
  const auto add = [&] {
    for (const graph::ValueList& form : AllForms(equal)) {
      if (AsksForValues(plan)) {
        terms.ranges.push_back(terms.values.emplace_back(graph::ExactValueOf(form)).range);
        continue;
      }
      for (graph::IndexRange& range : tail.After(form)) terms.ranges.push_back(std::move(range));
    }
  };
  if (!plan.list_at.has_value()) {
    add();
  } else if (list.is_list()) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, list.MemoryBytes() / sizeof(Datum)));
    for (const Datum& item : list.list()) {
      std::optional<graph::Value> value = Comparable(item);
      if (!value.has_value() || Equals(item, item) != Ternary::kTrue) continue;
      std::string key;
      AppendGroupKey(item, key);
      if (!terms.items.Insert(key, true)) continue;
      equal[*plan.list_at] = *std::move(value);
      add();
    }
  }
  terms.ranges = graph::Normalize(std::move(terms.ranges));
  return terms;
}

std::unique_ptr<Operator> SearchNode::Open(ExecutionContext& context) const {
  return std::make_unique<SearchOperator>(context, *this);
}

std::string SearchNode::Describe() const {
  const std::string name = dynamic_label != nullptr ? "$(...)" : label;
  std::string text = name.empty() ? "AllNodesScan" : "LabelScan";
  if (relationships) text = "RelationshipTypeScan";
  const bool seeks = !equal.empty() || prefix != nullptr || lower.value != nullptr ||
                     upper.value != nullptr || substring != nullptr || region.from != nullptr;
  if (indexed)
    text = absl::StrCat(relationships ? "Relationship" : "", seeks ? "IndexSeek" : "IndexScan");
  if (!name.empty()) absl::StrAppend(&text, " :", name);
  if (properties.empty()) return text;
  std::vector<std::string> conditions;
  for (size_t i = 0; i < properties.size(); ++i) conditions.push_back(DescribeCondition(*this, i));
  return absl::StrCat(text, name.empty() ? " (" : "(", absl::StrJoin(conditions, ", "), ")",
                      ordered ? " ordered" : "", descending ? " descending" : "");
}

std::unique_ptr<Operator> CountNode::Open(ExecutionContext& context) const {
  return std::make_unique<Count>(context, *this);
}

std::string CountNode::Describe() const {
  std::string text = specs[0].relationships ? "RelationshipCount" : "NodeCount";
  for (const txn::CountSpec& spec : specs) {
    if (!spec.name.empty()) absl::StrAppend(&text, " :", spec.name);
  }
  return text;
}

}  // namespace graphdb::cypher
