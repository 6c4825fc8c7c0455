#include "sim/statements/expression_draw.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "absl/strings/str_cat.h"
#include "core/base/check.h"

namespace graphdb::sim {
namespace {

constexpr int64_t kValues = 6;  // integers are from 0 to 5: comparisons hit
// Halves and quarters, whose sums are exact; none is whole.
constexpr double kFloats[] = {0.5, 1.5, 2.25, -3.75, 1e-5, 12345678.5, 4.5, 0.125};
constexpr const char* kTexts[] = {
    "", "a", "b", "ab", "\xc3\xa9", "12", "1.5", " x ", "A", "aa", "b\\", "it's", "true", "-7",
    "\n", "\t'\"", "\xf0\x9f\x98\x80z",
    // Letters of several bytes, at the begin, in the middle and at the end.
    "\xc3\xa9t\xc3\xa9", "a\xc3\xa9\x62", "z\xe4\xb8\xad\xe6\x96\x87"};

bool IsScalar(NaiveType type) {
  return type == NaiveType::kBoolean || type == NaiveType::kInteger || type == NaiveType::kFloat ||
         type == NaiveType::kText;
}

}  // namespace

bool ExpressionDraw::Has(NaiveType type) const {
  const auto is = [type](const auto& entry) { return entry.second == type; };
  return std::any_of(scope_.begin(), scope_.end(), is) ||
         std::any_of(locals_.begin(), locals_.end(), is);
}

// REQUIRES: Has(type).
const std::string& ExpressionDraw::AnyOf(NaiveType type) {
  std::vector<const std::string*> names;
  for (const Scope* scope : {&scope_, static_cast<const Scope*>(&locals_)}) {
    for (const auto& [name, its] : *scope) {
      if (its == type) names.push_back(&name);
    }
  }
  return *names[rng_.Below(names.size())];
}

Expression ExpressionDraw::Variable(std::string name) {
  Expression e;
  e.kind = Expression::Kind::kVariable;
  e.name = std::move(name);
  return e;
}

Expression ExpressionDraw::Property(std::string of, std::string name) {
  Expression e;
  e.kind = Expression::Kind::kProperty;
  e.name = std::move(name);
  e.args.push_back(Variable(std::move(of)));
  return e;
}

// The first row of the table that is written so and takes as many arguments.
Expression ExpressionDraw::Call(absl::string_view text, std::vector<Expression> args) {
  Expression e;
  e.kind = Expression::Kind::kCall;
  for (const auto& part : NaiveFunctions()) {
    for (const NaiveFunction& row : part) {
      if (e.function == nullptr && row.text == text) e.function = &row;
    }
  }
  GRAPHDB_CHECK(e.function != nullptr) << text;
  e.args = std::move(args);
  return e;
}

Expression ExpressionDraw::Value(NaiveValue value) {
  Expression e;
  e.value = std::move(value);
  e.parameter = parameters_ && rng_.Chance(1, 2);
  return e;
}

NaiveValue ExpressionDraw::DrawAny() {
  // Neighbours that one float stands for.
  if (rng_.Chance(1, 10)) return NaiveValue::Of((int64_t{1} << 53) + rng_.Between(0, 2));
  constexpr NaiveType kScalars[] = {NaiveType::kBoolean, NaiveType::kInteger, NaiveType::kFloat,
                                    NaiveType::kText};
  const NaiveType type = kScalars[rng_.Below(std::size(kScalars))];
  if (!rng_.Chance(1, 4)) return DrawValue(type);
  NaiveList list;
  const uint64_t items = rng_.Below(4);
  for (uint64_t i = 0; i < items; ++i) {
    const NaiveType item = kScalars[rng_.Below(std::size(kScalars))];
    list.push_back(DrawValue(item));
  }
  return NaiveValue::List(std::move(list));
}

NaiveValue ExpressionDraw::DrawValue(NaiveType type) {
  switch (type) {
    case NaiveType::kBoolean:
      return NaiveValue::Boolean(rng_.Chance(1, 2));
    case NaiveType::kInteger:
      return NaiveValue::Of(rng_.Chance(1, 12) ? -1 : rng_.Between(0, kValues - 1));
    case NaiveType::kFloat:
      return NaiveValue::Float(kFloats[rng_.Below(std::size(kFloats))]);
    case NaiveType::kText:
      return NaiveValue::Text(kTexts[rng_.Below(std::size(kTexts))]);
    case NaiveType::kIntegers:
    case NaiveType::kTexts: {
      NaiveList list;
      const uint64_t items = rng_.Below(4);
      for (uint64_t i = 0; i < items; ++i) {
        list.push_back(
            DrawValue(type == NaiveType::kIntegers ? NaiveType::kInteger : NaiveType::kText));
      }
      return NaiveValue::List(std::move(list));
    }
    default:
      return DrawAny();
  }
}

Expression ExpressionDraw::Leaf(NaiveType type) {
  const uint64_t dice = rng_.Below(12);
  if (dice == 0 && type != NaiveType::kNode && type != NaiveType::kEdge) {
    return Value(NaiveValue());
  }
  if (dice < 4 && Has(type)) return Variable(AnyOf(type));
  if (type == NaiveType::kNode || type == NaiveType::kEdge || type == NaiveType::kPath) {
    return Variable(AnyOf(type));
  }
  const bool nodes = Has(NaiveType::kNode), edges = Has(NaiveType::kEdge);
  if (dice < 10 && (nodes || edges)) {
    const bool of_edge = edges && (!nodes || rng_.Chance(1, 3));
    std::string of = AnyOf(of_edge ? NaiveType::kEdge : NaiveType::kNode);
    if (type == NaiveType::kInteger && dice == 9) {
      return Property(std::move(of), of_edge ? "e" : "k");
    }
    std::vector<const char*> fitting;
    for (const TypedName& property : kProperties) {
      if (property.type == type) fitting.push_back(property.name);
    }
    if (!fitting.empty()) return Property(std::move(of), fitting[rng_.Below(fitting.size())]);
  }
  return Value(DrawValue(type));
}

// At times one whose order matters: sum % 3 - item.
Expression ExpressionDraw::DrawReduced(const std::string& item) {
  const bool times = rng_.Chance(1, 3);
  Expression sum = Variable(kReduceName);
  Expression more = times ? Call("($0 % 3)", {std::move(sum)}) : std::move(sum);
  std::vector<Expression> both;
  both.push_back(std::move(more));
  both.push_back(Variable(item));
  return Call(times ? "($0 - $1)" : "($0 + $1)", std::move(both));
}

// Over the nodes around one whose number is the item: matched for all items at once.
Expression ExpressionDraw::DrawAround(const std::string& item, Expression::Hops hops) {
  Expression e;
  e.kind = Expression::Kind::kHops;
  e.hops = hops;
  e.name = absl::StrCat("m", locals_.size());
  e.args.push_back(Variable(AnyOf(NaiveType::kNode)));
  e.hop = DrawHop();
  std::vector<Expression> both;
  both.push_back(Property(e.name, rng_.Chance(1, 2) ? "a" : "b"));
  both.push_back(Variable(item));
  e.args.push_back(Call(rng_.Chance(1, 2) ? "($0 = $1)" : "($0 >= $1)", std::move(both)));
  return e;
}

// Something that holds of some items of a list.
Expression ExpressionDraw::DrawHolds(const std::string& item, int depth, bool patterns) {
  const uint64_t dice = rng_.Below(6);
  if (dice == 0) return Draw(NaiveType::kBoolean, depth - 1, patterns);
  if (dice == 1 && patterns && Has(NaiveType::kNode)) {
    return DrawAround(item, Expression::Hops::kBlock);
  }
  std::vector<Expression> both;
  both.push_back(Variable(item));
  both.push_back(Draw(NaiveType::kInteger, 0, false));
  Expression compared = Call(dice < 4 ? "($0 = $1)" : "($0 < $1)", std::move(both));
  if (dice > 2 || !patterns || !Has(NaiveType::kNode)) return compared;
  // Of which it may not be known.
  std::vector<Expression> either;
  either.push_back(std::move(compared));
  either.push_back(DrawAround(item, Expression::Hops::kBlock));
  return Call("($0 OR $1)", std::move(either));
}

bool ExpressionDraw::DrawEach(NaiveType type, int depth, bool patterns, Expression* out) {
  using Each = Expression::Each;
  if (type == NaiveType::kIntegers) {
    out->each = Each::kMap;
  } else if (type == NaiveType::kBoolean) {
    out->each = static_cast<Each>(
        rng_.Between(static_cast<int>(Each::kAll), static_cast<int>(Each::kSingle)));
  } else if (type == NaiveType::kInteger) {
    out->each = Each::kReduce;
  } else {
    return false;
  }
  out->kind = Expression::Kind::kEach;
  out->name = absl::StrCat("v", locals_.size());
  // One that hides another variable, which is as it was afterwards.
  if (Has(NaiveType::kInteger) && rng_.Chance(1, 3)) out->name = AnyOf(NaiveType::kInteger);
  out->args.push_back(Draw(NaiveType::kIntegers, depth - 1, patterns));
  const bool reduces = out->each == Each::kReduce;
  if (reduces) out->args.push_back(Draw(NaiveType::kInteger, 0, false));
  const size_t before = locals_.size();
  locals_.emplace_back(out->name, NaiveType::kInteger);
  const bool all = out->each == Each::kMap && rng_.Chance(1, 4);
  if (reduces) {
    out->args.push_back(DrawReduced(out->name));
  } else {
    out->args.push_back(all ? Value(NaiveValue::Boolean(true))
                            : DrawHolds(out->name, depth, patterns));
  }
  if (out->each == Each::kMap) {
    const bool around = patterns && Has(NaiveType::kNode) && rng_.Chance(1, 3);
    out->args.push_back(around              ? DrawAround(out->name, Expression::Hops::kCount)
                        : rng_.Chance(1, 4) ? Variable(out->name)
                                            : Draw(NaiveType::kInteger, depth - 1, patterns));
  }
  locals_.resize(before);
  return true;
}

Hop ExpressionDraw::DrawHop() {
  Hop hop;
  hop.direction = static_cast<Hop::Direction>(rng_.Below(3));
  const uint64_t types = rng_.Below(12);
  if (types < 4) hop.types = {"R"};
  if (types == 4 || types == 5) hop.types = {"S"};
  if (types == 6) hop.types = {"S", "R"};
  if (types == 7) hop.types = {"R", "S", "R"};  // said twice it is still one
  return hop;
}

bool ExpressionDraw::DrawHops(NaiveType type, int depth, bool patterns, Expression* out) {
  using Hops = Expression::Hops;
  if (!Has(NaiveType::kNode)) return false;
  if (type != NaiveType::kBoolean && type != NaiveType::kInteger) return false;
  out->kind = Expression::Kind::kHops;
  const bool first = rng_.Chance(1, 2);
  out->hops = type == NaiveType::kInteger ? (first ? Hops::kCount : Hops::kSum)
                                          : (first ? Hops::kFunction : Hops::kBlock);
  out->args.push_back(Variable(AnyOf(NaiveType::kNode)));
  out->hop = DrawHop();
  const bool to_bound = type == NaiveType::kBoolean && rng_.Chance(1, 3);
  if (to_bound) out->name = AnyOf(NaiveType::kNode);
  if (to_bound || out->hops == Hops::kFunction) return true;
  out->name = absl::StrCat("m", locals_.size());
  const size_t before = locals_.size();
  locals_.emplace_back(out->name, NaiveType::kNode);
  out->args.push_back(Draw(NaiveType::kBoolean, depth - 1, patterns));
  if (out->hops == Hops::kSum) out->args.push_back(Draw(NaiveType::kInteger, depth - 1, patterns));
  locals_.resize(before);
  return true;
}

Expression ExpressionDraw::DrawPattern(const std::string& node) {
  Expression e;
  e.kind = Expression::Kind::kHops;
  e.hops = Expression::Hops::kPattern;
  e.args.push_back(Variable(node));
  e.hop = DrawHop();
  if (rng_.Chance(1, 3)) e.name = AnyOf(NaiveType::kNode);
  if (rng_.Chance(1, 2)) return e;
  std::vector<Expression> args;
  args.push_back(std::move(e));
  return Call("(NOT $0)", std::move(args));
}

Expression ExpressionDraw::Draw(NaiveType type, int depth, bool patterns) {
  if (depth <= 0 || rng_.Chance(1, 4)) return Leaf(type);
  Expression e;
  const uint64_t dice = rng_.Below(20);
  if (dice == 0 && DrawEach(type, depth, patterns, &e)) return e;
  if (dice == 1 && patterns && DrawHops(type, depth, patterns, &e)) return e;
  if (dice == 2 && type == NaiveType::kBoolean && Has(NaiveType::kNode)) {
    e.kind = Expression::Kind::kHasLabel;
    e.name = std::string(1, rng_.Chance(1, 2) ? 'X' : 'Y');
    e.args.push_back(Variable(AnyOf(NaiveType::kNode)));
    return e;
  }
  std::vector<const NaiveFunction*> fitting;
  for (const auto& part : NaiveFunctions()) {
    for (const NaiveFunction& row : part) {
      bool all = row.result == type ||
                 (type == NaiveType::kAny && IsScalar(row.result) && rng_.Chance(1, 8));
      for (size_t i = 0; all && i < row.arg_count; ++i) {
        const bool bound = row.args[i] == NaiveType::kNode || row.args[i] == NaiveType::kEdge ||
                           row.args[i] == NaiveType::kPath;
        all = !bound || Has(row.args[i]);
      }
      if (all) fitting.push_back(&row);
    }
  }
  if (fitting.empty()) return Leaf(type);
  e.kind = Expression::Kind::kCall;
  e.function = fitting[rng_.Below(fitting.size())];
  for (size_t i = 0; i < e.function->arg_count; ++i) {
    e.args.push_back(Draw(e.function->args[i], depth - 1, patterns));
  }
  return e;
}

Expression ExpressionDraw::Storable(NaiveType type) {
  switch (type) {
    case NaiveType::kInteger: {
      std::vector<Expression> args;
      args.push_back(Draw(type, 2, false));
      return Call("($0 % -4)", std::move(args));
    }
    case NaiveType::kFloat:
    case NaiveType::kAny:
      return Leaf(type);
    case NaiveType::kText: {
      std::vector<Expression> args;
      args.push_back(Draw(type, 1, false));
      args.push_back(Value(NaiveValue::Of(3)));
      return Call("left($0, abs($1 % 4))", std::move(args));
    }
    default:
      return Draw(type, 1, false);
  }
}

}  // namespace graphdb::sim
