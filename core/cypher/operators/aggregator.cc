#include "core/cypher/operators/aggregator.h"

#include <algorithm>
#include <cmath>
#include <iterator>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/functions.h"
#include "core/cypher/expression/temporal_fields.h"
#include "core/cypher/value/compare.h"
#include "core/cypher/value/error.h"
#include "core/graph/duration.h"

namespace graphdb::cypher {
namespace {

absl::Status CheckNumber(absl::string_view function, const Datum& value) {
  if (value.is_number()) return absl::OkStatus();
  return RuntimeError("TypeError", "InvalidArgumentType",
                      absl::StrCat(function, " takes numbers, not ", WithArticle(value.kind())));
}

// Each state has the methods Add, for one row, Join and Finish.
template <typename State>
class PerGroup : public Aggregator {
 public:
  explicit PerGroup(State initial = {}) : initial_(std::move(initial)) {}

  size_t Grow(size_t groups) override {
    const size_t added = groups - states_.size();
    states_.resize(groups, initial_);
    return added * sizeof(State);
  }
  absl::Status Add(const AggregatedRows& rows, MemoryCharge& charge) override {
    for (size_t row = 0; row < rows.groups.size(); ++row) {
      GRAPHDB_RETURN_IF_ERROR(states_[rows.groups[row]].Add(rows, row, charge));
    }
    return absl::OkStatus();
  }
  absl::Status Join(Aggregator& part, size_t first, const Picks& groups,
                    MemoryCharge& charge) override {
    std::vector<State>& others = static_cast<PerGroup&>(part).states_;
    for (size_t i = 0; i < groups.size(); ++i) {
      GRAPHDB_RETURN_IF_ERROR(states_[groups[i]].Join(others[first + i], charge));
    }
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish(size_t group) override { return states_[group].Finish(); }

 protected:
  const State initial_;
  std::vector<State> states_;
};

// Wide enough for 2^63 integers, and so for any sum whose count does not overflow.
__extension__ using Wide = __int128;

class Count : public Aggregator {
 public:
  size_t Grow(size_t groups) override {
    const size_t added = groups - counts_.size();
    counts_.resize(groups);
    return added * sizeof(Wide);
  }
  absl::Status Add(const AggregatedRows& rows, MemoryCharge&) override {
    const Column* const values = rows.args.empty() ? nullptr : rows.args[0];
    const bool counts_all = values == nullptr || (values->has_words() && values->nulls.empty());
    if (counts_all && counts_.size() == 1) {
      Wide sum = rows.weights.empty() ? rows.groups.size() : 0;
      for (const int64_t weight : rows.weights) sum += weight;
      counts_[0] += sum;
      return absl::OkStatus();
    }
    for (size_t row = 0; row < rows.groups.size(); ++row) {
      if (counts_all || !values->IsNull(row)) counts_[rows.groups[row]] += rows.WeightOf(row);
    }
    return absl::OkStatus();
  }
  absl::Status Join(Aggregator& part, size_t first, const Picks& groups, MemoryCharge&) override {
    const std::vector<Wide>& others = static_cast<Count&>(part).counts_;
    for (size_t i = 0; i < groups.size(); ++i) counts_[groups[i]] += others[first + i];
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish(size_t group) override {
    if (counts_[group] > INT64_MAX) return TooManyRows();
    return Datum::Integer(static_cast<int64_t>(counts_[group]));
  }

 private:
  std::vector<Wide> counts_;
};

// The durations among the values of sum() or avg().
class DurationTotal {
 public:
  absl::Status Add(const graph::Temporal& duration, int64_t times = 1) {
    absl::StatusOr<graph::Temporal> sum =
        times == 1 ? duration : graph::MultiplyDuration(duration, static_cast<long double>(times));
    if (sum.ok() && !empty()) sum = graph::AddDurations(sum_.temporal(), *sum);
    if (!sum.ok()) return AsArgumentError(sum.status());
    sum_ = Datum::OfTemporal(*std::move(sum));
    return absl::OkStatus();
  }
  absl::Status Join(const DurationTotal& other) {
    return other.empty() ? absl::OkStatus() : Add(other.sum_.temporal());
  }
  bool empty() const { return sum_.is_null(); }
  // `numbers` is the sum of the other values. It may be the 0 of a shard without values.
  absl::StatusOr<Datum> Finish(double numbers, double divisor) const {
    if (numbers == 0) return TemporalResult(graph::DivideDuration(sum_.temporal(), divisor));
    return RuntimeError("TypeError", "InvalidArgumentType",
                        "numbers and durations cannot be added");
  }

 private:
  Datum sum_;
};

// A sum of integers is exact, so whether it overflows does not depend on the order of the rows.
class Total {
 public:
  enum class Result : uint8_t { kSum, kAverage, kAverageOfParts };

  explicit Total(Result result) : result_(result) {}

  // These three return false if the count overflows.
  bool AddIntegers(Wide sum, int64_t count) {
    if (__builtin_add_overflow(count_, count, &count_)) return false;
    integers_ += sum;
    return true;
  }
  bool AddInteger(int64_t value, int64_t weight) {
    return AddIntegers(Wide{value} * weight, weight);
  }
  bool AddFloat(double value, int64_t weight) {
    floats_ += value * static_cast<double>(weight);
    has_floats_ = true;
    return !__builtin_add_overflow(count_, weight, &count_);
  }

  absl::Status Add(const AggregatedRows& rows, size_t row, MemoryCharge&) {
    const Datum value = rows.args[0]->At(row);
    const int64_t weight = rows.WeightOf(row);
    if (value.is_null()) return absl::OkStatus();
    if (value.is_duration()) {
      GRAPHDB_RETURN_IF_ERROR(durations_.Add(value.temporal(), weight));
    } else {
      GRAPHDB_RETURN_IF_ERROR(CheckNumber(result_ == Result::kSum ? "sum()" : "avg()", value));
    }
    if (!(value.is_float() ? AddFloat(value.float_value(), weight)
                           : AddInteger(value.is_integer() ? value.integer() : 0, weight))) {
      return TooManyRows();
    }
    if (result_ != Result::kAverageOfParts) return absl::OkStatus();
    const Datum count = rows.args[1]->At(row);
    GRAPHDB_RETURN_IF_ERROR(CheckNumber("avg()", count));
    counts_of_parts_ += count.number();
    return absl::OkStatus();
  }

  absl::Status Join(Total& other, MemoryCharge&) {
    if (__builtin_add_overflow(count_, other.count_, &count_)) return TooManyRows();
    integers_ += other.integers_;
    floats_ += other.floats_;
    has_floats_ = has_floats_ || other.has_floats_;
    counts_of_parts_ += other.counts_of_parts_;
    return durations_.Join(other.durations_);
  }

  absl::StatusOr<Datum> Finish() const {
    const double sum = floats_ + static_cast<double>(integers_);
    const double divisor = result_ == Result::kSum       ? 1
                           : result_ == Result::kAverage ? static_cast<double>(count_)
                                                         : counts_of_parts_;
    if (!durations_.empty()) return durations_.Finish(sum, divisor);
    if (result_ != Result::kSum) return divisor == 0 ? Datum() : Datum::Float(sum / divisor);
    if (has_floats_) return Datum::Float(sum);
    if (integers_ >= INT64_MIN && integers_ <= INT64_MAX) {
      return Datum::Integer(static_cast<int64_t>(integers_));
    }
    return RuntimeError("ArithmeticError", "IntegerOverflow", "sum() needs more than 64 bits");
  }

 private:
  Wide integers_ = 0;
  double floats_ = 0;
  int64_t count_ = 0;
  double counts_of_parts_ = 0;
  DurationTotal durations_;
  Result result_;
  bool has_floats_ = false;
};

class Sum : public PerGroup<Total> {
 public:
  explicit Sum(Total::Result result) : PerGroup(Total(result)) {}

  absl::Status Add(const AggregatedRows& rows, MemoryCharge& charge) override {
    const Column& values = *rows.args[0];
    const bool integers = values.type == Column::Type::kInteger;
    if (rows.args.size() > 1 || (!integers && values.type != Column::Type::kFloat)) {
      return PerGroup::Add(rows, charge);
    }
    if (integers && states_.size() == 1 && values.nulls.empty() && rows.weights.empty()) {
      Wide sum = 0;
      for (const uint64_t word : values.words) sum += static_cast<int64_t>(word);
      return states_[0].AddIntegers(sum, std::ssize(values.words)) ? absl::OkStatus()
                                                                   : TooManyRows();
    }
    for (size_t row = 0; row < rows.groups.size(); ++row) {
      if (!values.nulls.empty() && values.nulls[row] != 0) continue;
      Total& total = states_[rows.groups[row]];
      if (!(integers ? total.AddInteger(values.Integer(row), rows.WeightOf(row))
                     : total.AddFloat(values.Float(row), rows.WeightOf(row)))) {
        return TooManyRows();
      }
    }
    return absl::OkStatus();
  }
};

class Extreme {
 public:
  explicit Extreme(bool largest) : largest_(largest) {}

  // Most values lose, and need not become a Datum for that.
  bool MayLoseTo(const Column& values, size_t row) const {
    if (values.type == Column::Type::kInteger && best_.is_integer()) {
      return Beats(values.Integer(row), best_.integer()) && !values.IsNull(row);
    }
    if (values.IsNull(row)) return false;
    if (values.type == Column::Type::kFloat && best_.is_float()) {
      return !Beats(best_.float_value(), values.Float(row));
    }
    return values.type != Column::Type::kText || !best_.is_string() ||
           Beats(values.Text(row), absl::string_view(best_.string()));
  }
  absl::Status Add(const AggregatedRows& rows, size_t row, MemoryCharge& charge) {
    return Offer(rows.args[0]->At(row), charge);
  }
  absl::Status Join(Extreme& other, MemoryCharge& charge) {
    return other.best_.is_null() ? absl::OkStatus() : Offer(std::move(other.best_), charge);
  }
  absl::StatusOr<Datum> Finish() { return std::move(best_); }

 private:
  template <typename T>
  bool Beats(const T& value, const T& best) const {
    return largest_ ? value > best : value < best;
  }

  absl::Status Offer(Datum value, MemoryCharge& charge) {
    if (!best_.is_null() && !Beats(OrderCompare(value, best_), 0)) return absl::OkStatus();
    best_ = std::move(value);
    const size_t bytes = best_.HeldBytes();
    if (bytes <= charged_) return absl::OkStatus();
    return charge.Add(bytes - std::exchange(charged_, bytes));
  }

  Datum best_;
  size_t charged_ = 0;  // the most that best_ has taken
  bool largest_;
};

class Extremes : public PerGroup<Extreme> {
 public:
  using PerGroup::PerGroup;

  absl::Status Add(const AggregatedRows& rows, MemoryCharge& charge) override {
    const Column& values = *rows.args[0];
    for (size_t row = 0; row < rows.groups.size(); ++row) {
      Extreme& best = states_[rows.groups[row]];
      if (best.MayLoseTo(values, row)) GRAPHDB_RETURN_IF_ERROR(best.Add(rows, row, charge));
    }
    return absl::OkStatus();
  }
};

class Collect {
 public:
  absl::Status Add(const AggregatedRows& rows, size_t row, MemoryCharge& charge) {
    if (rows.args[0]->IsNull(row)) return absl::OkStatus();
    const size_t bytes = sizeof(Datum) + values_.emplace_back(rows.args[0]->At(row)).HeldBytes();
    bytes_ += bytes;
    return charge.Add(bytes);
  }
  absl::Status Join(Collect& other, MemoryCharge& charge) {
    std::move(other.values_.begin(), other.values_.end(), std::back_inserter(values_));
    bytes_ += other.bytes_;
    return charge.Add(other.bytes_);
  }
  absl::StatusOr<Datum> Finish() { return Datum::List(std::move(values_)); }

 protected:
  DatumList values_;

 private:
  size_t bytes_ = 0;
};

// Welford's method: one pass, and stable. Parts are joined by the formula of Chan and others.
class Deviation {
 public:
  explicit Deviation(bool sample) : sample_(sample) {}

  absl::Status Add(const AggregatedRows& rows, size_t row, MemoryCharge&) {
    const Datum value = rows.args[0]->At(row);
    if (value.is_null()) return absl::OkStatus();
    GRAPHDB_RETURN_IF_ERROR(CheckNumber("stDev()", value));
    ++count_;
    const double delta = value.number() - mean_;
    mean_ += delta / count_;
    squares_ += delta * (value.number() - mean_);
    return absl::OkStatus();
  }
  absl::Status Join(Deviation& other, MemoryCharge&) {
    if (count_ == 0) {
      *this = other;
    } else if (other.count_ > 0) {
      const double delta = other.mean_ - mean_;
      const double share = other.count_ / (count_ + other.count_);
      squares_ += other.squares_ + delta * delta * count_ * share;
      mean_ += delta * share;
      count_ += other.count_;
    }
    return absl::OkStatus();
  }
  absl::StatusOr<Datum> Finish() const {
    if (count_ == 0) return Datum();
    const double divisor = sample_ ? count_ - 1 : count_;
    return Datum::Float(divisor <= 0 ? 0 : std::sqrt(squares_ / divisor));
  }

 private:
  bool sample_;
  double count_ = 0;
  double mean_ = 0;
  double squares_ = 0;
};

class Percentile : private Collect {
 public:
  explicit Percentile(bool discrete) : discrete_(discrete) {}

  absl::Status Add(const AggregatedRows& rows, size_t row, MemoryCharge& charge) {
    const Datum fraction = rows.args[1]->At(row);
    GRAPHDB_RETURN_IF_ERROR(CheckNumber("a percentile", fraction));
    fraction_ = fraction.number();
    if (!(fraction_ >= 0 && fraction_ <= 1)) {
      return RuntimeError(
          "ArgumentError", "NumberOutOfRange",
          absl::StrCat("a percentile lies between 0.0 and 1.0, not at ", fraction.ToString()));
    }
    if (rows.args[0]->IsNull(row)) return absl::OkStatus();
    GRAPHDB_RETURN_IF_ERROR(CheckNumber("a percentile", rows.args[0]->At(row)));
    return Collect::Add(rows, row, charge);
  }
  absl::Status Join(Percentile& other, MemoryCharge& charge) {
    if (other.fraction_ >= 0) fraction_ = other.fraction_;
    return Collect::Join(other, charge);
  }
  absl::StatusOr<Datum> Finish() {
    DatumList values = std::move(values_);
    if (values.empty()) return Datum();
    std::sort(values.begin(), values.end(),
              [](const Datum& a, const Datum& b) { return OrderCompare(a, b) < 0; });
    const auto size = static_cast<double>(values.size());
    if (discrete_) {
      const double rank = std::max(1.0, std::ceil(fraction_ * size));
      return values[static_cast<size_t>(rank) - 1];
    }
    const double rank = fraction_ * (size - 1);
    const auto below = static_cast<size_t>(std::floor(rank));
    if (rank == std::floor(rank)) return values[below];
    const size_t above = std::min(below + 1, values.size() - 1);
    const double low = values[below].number();
    return Datum::Float(low + (values[above].number() - low) * (rank - std::floor(rank)));
  }

 private:
  bool discrete_;
  double fraction_ = -1;  // of the last row
};

template <typename State>
std::unique_ptr<Aggregator> Each(State initial) {
  return std::make_unique<PerGroup<State>>(std::move(initial));
}

absl::string_view NameOf(const Expr& call) {
  return call.kind == ExprKind::kCountStar ? "count" : call.function->name;
}

std::unique_ptr<Aggregator> NewPlain(absl::string_view name) {
  if (name == "count") return std::make_unique<Count>();
  if (name == "sum") return std::make_unique<Sum>(Total::Result::kSum);
  if (name == "avg") return std::make_unique<Sum>(Total::Result::kAverage);
  if (name == "min" || name == "max") return std::make_unique<Extremes>(Extreme(name == "max"));
  if (name == "collect") return Each(Collect());
  if (name == "stDev" || name == "stDevP") return Each(Deviation(name == "stDev"));
  if (name == "percentileCont") return Each(Percentile(false));
  if (name == "percentileDisc") return Each(Percentile(true));
  GRAPHDB_CHECK(false) << "no aggregator " << std::string(name);
  __builtin_unreachable();
}

}  // namespace

bool TakesWeights(const Expr& call) {
  const absl::string_view name = NameOf(call);
  return call.distinct || name == "count" || name == "sum" || name == "avg" || name == "min" ||
         name == "max";
}

bool KeepsValues(const Expr& call) {
  const absl::string_view name = NameOf(call);
  return name == "collect" || name == "percentileCont" || name == "percentileDisc";
}

std::unique_ptr<Aggregator> NewMerger(const Expr& call) {
  const absl::string_view name = NameOf(call);
  if (name == "avg") return std::make_unique<Sum>(Total::Result::kAverageOfParts);
  return NewPlain(name == "count" ? "sum" : name);
}

std::unique_ptr<Aggregator> NewAggregator(const Expr& call) { return NewPlain(NameOf(call)); }

}  // namespace graphdb::cypher
