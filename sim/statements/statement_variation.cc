// The same statement with something else in it.
#include "absl/strings/ascii.h"
#include "sim/statements/statement.h"

namespace graphdb::sim {
namespace {

std::string InOtherCase(const std::string& text) {
  const std::string upper = absl::AsciiStrToUpper(text);
  return upper == text ? absl::AsciiStrToLower(text) : upper;
}

// One kind of change at a time: somebody who keeps statements may take the two for one.
struct Variation {
  enum class Of : uint8_t { kIntegers, kTexts, kProperties, kEnd };
  Random& rng;
  const Of of;

  void Vary(Expression* e) {
    const std::string* text = e->value.As<std::string>();
    const int64_t* integer = e->value.As<int64_t>();
    const bool is_value = e->kind == Expression::Kind::kValue;
    if (is_value && of == Of::kTexts && text != nullptr) {
      e->value = NaiveValue::Text(InOtherCase(*text));
    } else if (is_value && of == Of::kIntegers && integer != nullptr) {
      e->value = NaiveValue::Of(rng.Chance(1, 2) ? *integer : (*integer % 6 + 1) % 6);
    } else if (e->kind == Expression::Kind::kProperty && of == Of::kProperties) {
      e->name = InOtherCase(e->name);  // which nothing has
    }
    for (Expression& arg : e->args) Vary(&arg);
  }

  void Vary(NaiveClause* clause) {
    for (NaivePattern& pattern : clause->patterns) {
      for (NaivePlace& place : pattern.places) {
        for (auto& [name, value] : place.properties) Vary(&value);
      }
    }
    if (clause->where) Vary(&*clause->where);
    for (NaiveItem& item : clause->items) {
      Vary(&item.of);
      if (item.beside) Vary(&*item.beside);
    }
  }

  // What is returned, in another order or another number.
  void VaryEnd(NaiveClause* last) {
    if (last->order.empty()) {
      last->limit = last->limit.has_value() ? std::nullopt : std::make_optional<uint64_t>(0);
    } else if (last->limit.has_value() && rng.Chance(1, 2)) {
      last->limit = *last->limit + 1;
    } else {
      last->order.back().second = !last->order.back().second;
    }
  }
};

// By id: those nodes may be gone.
bool NamesIds(const Statement& statement) {
  for (const std::vector<NaiveClause>& part : statement.query.parts) {
    for (const NaiveClause& clause : part) {
      if (!clause.among.empty()) return true;
    }
  }
  return false;
}

}  // namespace

bool AskOtherwise(Statement* statement, Random& rng) {
  const bool reads = !statement->query.parts.empty() && !statement->writes;
  if (!reads || !rng.Chance(1, 6) || NamesIds(*statement)) return false;
  Variation variation{rng, static_cast<Variation::Of>(rng.Below(4))};
  if (variation.of == Variation::Of::kEnd) {
    variation.VaryEnd(&statement->query.parts.back().back());
    return true;
  }
  for (std::vector<NaiveClause>& part : statement->query.parts) {
    for (NaiveClause& clause : part) variation.Vary(&clause);
  }
  return true;
}

}  // namespace graphdb::sim
