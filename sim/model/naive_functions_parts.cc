// Functions of texts, lists, maps, nodes and relationships, and those that choose a value.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <iterator>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "sim/model/naive_table.h"

namespace graphdb::sim::naive_table {
namespace {

std::vector<std::string> Letters(const std::string& text) {
  std::vector<std::string> letters;
  for (const char c : text) {
    const bool more = (static_cast<unsigned char>(c) & 0xc0) == 0x80;
    if (!more) letters.emplace_back();
    letters.back() += c;
  }
  return letters;
}

// Of the letters beyond ASCII that are drawn, é alone has two cases.
std::string Upper(const std::string& text) {
  return absl::StrReplaceAll(absl::AsciiStrToUpper(text), {{"\xc3\xa9", "\xc3\x89"}});
}
std::string Lower(const std::string& text) {
  return absl::StrReplaceAll(absl::AsciiStrToLower(text), {{"\xc3\x89", "\xc3\xa9"}});
}

// `count` letters from `first` on, as far as there are any.
V Part(const std::string& text, int64_t first, int64_t count) {
  const std::vector<std::string> letters = Letters(text);
  std::string part;
  for (int64_t i = first; i < static_cast<int64_t>(letters.size()) && i - first < count; ++i) {
    part += letters[static_cast<size_t>(i)];
  }
  return V::Text(std::move(part));
}

int64_t Size(const std::string& text) { return static_cast<int64_t>(Letters(text).size()); }

V At(const NaiveList& list, int64_t place) {
  const auto size = static_cast<int64_t>(list.size());
  if (place < 0) place += size;
  return place < 0 || place >= size ? V() : list[static_cast<size_t>(place)];
}

V Slice(const NaiveList& list, int64_t first, int64_t end) {
  const auto size = static_cast<int64_t>(list.size());
  if (first < 0) first += size;
  if (end < 0) end += size;
  NaiveList part;
  for (int64_t i = std::max<int64_t>(first, 0); i < end && i < size; ++i) {
    part.push_back(list[static_cast<size_t>(i)]);
  }
  return V::List(std::move(part));
}

V Range(int64_t first, int64_t last, int64_t step) {
  NaiveList items;
  for (int64_t i = first; step > 0 ? i <= last : i >= last; i += step) items.push_back(V::Of(i));
  return V::List(std::move(items));
}

V Join(const V& a, const V& b) {
  NaiveList all;
  for (const V* side : {&a, &b}) {
    const NaiveList* list = side->As<NaiveList>();
    if (list == nullptr) {
      all.push_back(*side);
    } else {
      all.insert(all.end(), list->begin(), list->end());
    }
  }
  return V::List(std::move(all));
}

V Split(const std::string& text, const std::string& by) {
  NaiveList parts;
  if (by.empty() && !text.empty()) {
    for (std::string& letter : Letters(text)) parts.push_back(V::Text(std::move(letter)));
    return V::List(std::move(parts));
  }
  std::string part;
  for (size_t i = 0; i < text.size();) {
    if (text.compare(i, by.size(), by) == 0) {
      parts.push_back(V::Text(std::move(part)));
      part.clear();
      i += by.size();
    } else {
      part += text[i++];
    }
  }
  parts.push_back(V::Text(std::move(part)));
  return V::List(std::move(parts));
}

std::string Replaced(const std::string& text, const std::string& what, const std::string& by) {
  if (what.empty()) {
    std::string spread = by;
    for (const std::string& letter : Letters(text)) spread += letter + by;
    return spread;
  }
  const V parts = Split(text, what);
  std::string all;
  for (const V& part : Lst(parts)) {
    if (&part != &Lst(parts).front()) all += by;
    all += Txt(part);
  }
  return all;
}

// The fewest digits that mean this number; plain from a thousandth to ten million.
std::string Shortest(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "Infinity" : "-Infinity";
  // Not the number rounded to more and more digits: of a power of two the shortest text may be
  // above it.
  char shortest[32];
  const std::to_chars_result end =
      std::to_chars(shortest, std::end(shortest), value, std::chars_format::scientific);
  const std::string text(shortest, end.ptr);
  const size_t e = text.find('e');
  const size_t point = text.find('.');
  const int digits = point == std::string::npos ? 0 : static_cast<int>(e - point) - 1;
  const int exponent = std::atoi(text.c_str() + e + 1);
  if (value == 0 || (exponent >= -3 && exponent < 7)) {
    return absl::StrFormat("%.*f", std::max(1, digits - exponent), value);
  }
  return absl::StrCat(text.substr(0, e), digits == 0 ? ".0E" : "E", exponent);
}

template <typename Names>
V Texts(const Names& names) {
  NaiveList list;
  for (const std::string& name : names) list.push_back(V::Text(name));
  return V::List(std::move(list));
}

V Keys(const NaiveMap& properties) {
  NaiveList keys;
  for (const auto& [key, value] : properties) keys.push_back(V::Text(key));
  return V::List(std::move(keys));
}

const NaiveGraph::Node& NodeOf(C& c, const V& v) { return c.graph->node(v.As<NaiveNode>()->k); }
const NaiveGraph::Edge& EdgeOf(C& c, const V& v) { return c.graph->edge(v.As<NaiveEdge>()->e); }

V PropertyOf(const NaiveMap& properties, const char* name) {
  const auto found = properties.find(name);
  return found == properties.end() ? V() : found->second;
}
V PropertyA(const NaiveMap& properties) { return PropertyOf(properties, "a"); }

// Names of what is at the even places of a path, or at the odd ones.
// By the property that names them, which a relationship may have lost.
V PartsOfPath(C& c, const V& path, bool nodes) {
  NaiveList parts;
  for (const V& part : Lst(path)) {
    const NaiveNode* node = part.As<NaiveNode>();
    if (nodes && node != nullptr) parts.push_back(V::Of(node->k));
    if (!nodes && node == nullptr) parts.push_back(PropertyOf(EdgeOf(c, part).properties, "e"));
  }
  return V::List(std::move(parts));
}

V Choose(C&, const V* a) { return Tru(a[0]) == Truth(true) ? a[1] : a[2]; }
V ChooseEqual(C&, const V* a) { return NaiveEquals(a[0], a[1]) == Truth(true) ? a[2] : a[3]; }
V FirstOf(C&, const V* a) { return !a[0].is_null() ? a[0] : a[1]; }
V FirstOfThree(C&, const V* a) { return !a[0].is_null() ? a[0] : !a[1].is_null() ? a[1] : a[2]; }

constexpr NaiveFunction kTextsAndLists[] = {
    Row("($0 + $1)", kS, {kS, kS}, [](C&, const V* a) { return V::Text(Txt(a[0]) + Txt(a[1])); }),
    Row("($0 + $1)", kS, {kS, kI},
        [](C&, const V* a) { return V::Text(absl::StrCat(Txt(a[0]), Int(a[1]))); }),
    Row("($0 + $1)", kS, {kF, kS},
        [](C&, const V* a) { return V::Text(Shortest(Flt(a[0])) + Txt(a[1])); }),
    Row("toString($0)", kS, {kI}, [](C&, const V* a) { return V::Text(absl::StrCat(Int(a[0]))); }),
    Row("toString($0)", kS, {kB},
        [](C&, const V* a) { return V::Text(*a[0].As<bool>() ? "true" : "false"); }),
    Row("toString($0)", kS, {kF}, [](C&, const V* a) { return V::Text(Shortest(Flt(a[0]))); }),
    Row("toUpper($0)", kS, {kS}, [](C&, const V* a) { return V::Text(Upper(Txt(a[0]))); }),
    Row("toLower($0)", kS, {kS}, [](C&, const V* a) { return V::Text(Lower(Txt(a[0]))); }),
    Row("trim($0)", kS, {kS},
        [](C&, const V* a) { return V::Text(std::string(absl::StripAsciiWhitespace(Txt(a[0])))); }),
    Row("lTrim($0)", kS, {kS},
        [](C&, const V* a) {
          return V::Text(std::string(absl::StripLeadingAsciiWhitespace(Txt(a[0]))));
        }),
    Row("rTrim($0)", kS, {kS},
        [](C&, const V* a) {
          return V::Text(std::string(absl::StripTrailingAsciiWhitespace(Txt(a[0]))));
        }),
    Row("reverse($0)", kS, {kS},
        [](C&, const V* a) {
          std::string text;
          for (const std::string& letter : Letters(Txt(a[0]))) text = letter + text;
          return V::Text(std::move(text));
        }),
    Row("substring($0, abs($1 % 5))", kS, {kS, kI},
        [](C&, const V* a) { return Part(Txt(a[0]), std::abs(Int(a[1]) % 5), INT32_MAX); }),
    Row("substring($0, 1, abs($1 % 5))", kS, {kS, kI},
        [](C&, const V* a) { return Part(Txt(a[0]), 1, std::abs(Int(a[1]) % 5)); }),
    Row("left($0, abs($1 % 4))", kS, {kS, kI},
        [](C&, const V* a) { return Part(Txt(a[0]), 0, std::abs(Int(a[1]) % 4)); }),
    Row("right($0, abs($1 % 4))", kS, {kS, kI},
        [](C&, const V* a) {
          const int64_t size = Size(Txt(a[0])), count = std::abs(Int(a[1]) % 4);
          return Part(Txt(a[0]), std::max<int64_t>(0, size - count), count);
        }),
    // More than there is.
    Row("left($0, 9223372036854775807)", kS, {kS}, [](C&, const V* a) { return a[0]; }),
    Row("right($0, 9223372036854775807)", kS, {kS}, [](C&, const V* a) { return a[0]; }),
    Row("substring($0, 9223372036854775807)", kS, {kS}, [](C&, const V*) { return V::Text(""); }),
    Row("replace($0, $1, $2)", kS, {kS, kS, kS},
        [](C&, const V* a) { return V::Text(Replaced(Txt(a[0]), Txt(a[1]), Txt(a[2]))); }),
    Row("$0[$1]", kS, {kW, kI}, [](C&, const V* a) { return At(Lst(a[0]), Int(a[1])); }),
    Row("split($0, $1)", kW, {kS, kS}, [](C&, const V* a) { return Split(Txt(a[0]), Txt(a[1])); }),
    Row("split($0 + ',', ',')", kW, {kS},
        [](C&, const V* a) { return Split(Txt(a[0]) + ",", ","); }),
    Nullable("[$0, $1]", kW, {kS, kS}, [](C&, const V* a) { return V::List({a[0], a[1]}); }),
    Row("reverse($0)", kW, {kW},
        [](C&, const V* a) { return V::List(NaiveList(Lst(a[0]).rbegin(), Lst(a[0]).rend())); }),
    Row("size($0)", kI, {kS}, [](C&, const V* a) { return V::Of(Size(Txt(a[0]))); }),
    Row("size($0)", kI, {kL},
        [](C&, const V* a) { return V::Of(static_cast<int64_t>(Lst(a[0]).size())); }),
    Row("size($0)", kI, {kW},
        [](C&, const V* a) { return V::Of(static_cast<int64_t>(Lst(a[0]).size())); }),
    Row("head($0)", kI, {kL}, [](C&, const V* a) { return At(Lst(a[0]), 0); }),
    Row("last($0)", kI, {kL}, [](C&, const V* a) { return At(Lst(a[0]), -1); }),
    Row("$0[$1]", kI, {kL, kI}, [](C&, const V* a) { return At(Lst(a[0]), Int(a[1])); }),
    Nullable("[$0, $1, $2]", kL, {kI, kI, kI},
             [](C&, const V* a) { return V::List({a[0], a[1], a[2]}); }),
    Row("tail($0)", kL, {kL}, [](C&, const V* a) { return Slice(Lst(a[0]), 1, INT32_MAX); }),
    Row("reverse($0)", kL, {kL},
        [](C&, const V* a) { return V::List(NaiveList(Lst(a[0]).rbegin(), Lst(a[0]).rend())); }),
    Row("($0 + $1)", kL, {kL, kL}, [](C&, const V* a) { return Join(a[0], a[1]); }),
    Row("($0 + $1)", kL, {kL, kI}, [](C&, const V* a) { return Join(a[0], a[1]); }),
    Row("($0 + $1)", kL, {kI, kL}, [](C&, const V* a) { return Join(a[0], a[1]); }),
    Row("$0[$1..]", kL, {kL, kI},
        [](C&, const V* a) { return Slice(Lst(a[0]), Int(a[1]), INT32_MAX); }),
    Row("$0[..$1]", kL, {kL, kI}, [](C&, const V* a) { return Slice(Lst(a[0]), 0, Int(a[1])); }),
    Row("$0[$1..$2]", kL, {kL, kI, kI},
        [](C&, const V* a) { return Slice(Lst(a[0]), Int(a[1]), Int(a[2])); }),
    Row("$0[$1 - 5..$2]", kL, {kL, kI, kI},
        [](C&, const V* a) { return Slice(Lst(a[0]), Int(a[1]) - 5, Int(a[2])); }),
    Row("range($0 % 4, $1 % 5)", kL, {kI, kI},
        [](C&, const V* a) { return Range(Int(a[0]) % 4, Int(a[1]) % 5, 1); }),
    Row("range($0 % 4, $1 % 7, 2)", kL, {kI, kI},
        [](C&, const V* a) { return Range(Int(a[0]) % 4, Int(a[1]) % 7, 2); }),
    Row("range($0 % 4, $1 % 5, -9223372036854775808)", kL, {kI, kI},
        [](C&, const V* a) {
          const int64_t first = Int(a[0]) % 4;
          return V::List(first < Int(a[1]) % 5 ? NaiveList() : NaiveList{V::Of(first)});
        }),
    // To the last integer there is.
    Row("size(range(9223372036854775800, 9223372036854775807, abs($0 % 3) + 1))", kI, {kI},
        [](C&, const V* a) { return V::Of(7 / (std::abs(Int(a[0]) % 3) + 1) + 1); }),
    Row("range($0 % 4, $1 % 5, -1)", kL, {kI, kI},
        [](C&, const V* a) { return Range(Int(a[0]) % 4, Int(a[1]) % 5, -1); }),
};

constexpr NaiveFunction kOfAnything[] = {
    Nullable("CASE WHEN $0 THEN $1 ELSE $2 END", kI, {kB, kI, kI}, Choose),
    Nullable("CASE WHEN $0 THEN $1 ELSE $2 END", kS, {kB, kS, kS}, Choose),
    Nullable("CASE WHEN $0 THEN $1 ELSE $2 END", kX, {kB, kX, kX}, Choose),
    Nullable("CASE WHEN $0 THEN $1 END", kI, {kB, kI},
             [](C&, const V* a) { return Tru(a[0]) == Truth(true) ? a[1] : V(); }),
    Nullable("CASE WHEN $0 THEN $1 WHEN $2 THEN $3 END", kI, {kB, kI, kB, kI},
             [](C&, const V* a) {
               if (Tru(a[0]) == Truth(true)) return a[1];
               return Tru(a[2]) == Truth(true) ? a[3] : V();
             }),
    Nullable("CASE $0 WHEN $1 THEN 1 WHEN $2 THEN 2 ELSE $3 END", kI, {kX, kX, kX, kI},
             [](C&, const V* a) {
               if (NaiveEquals(a[0], a[1]) == Truth(true)) return V::Of(1);
               return NaiveEquals(a[0], a[2]) == Truth(true) ? V::Of(2) : a[3];
             }),
    Nullable("CASE $0 WHEN $1 THEN $2 ELSE $3 END", kI, {kX, kX, kI, kI}, ChooseEqual),
    Nullable("CASE $0 WHEN $1 THEN $2 ELSE $3 END", kX, {kI, kI, kX, kX}, ChooseEqual),
    Nullable("coalesce($0, $1)", kI, {kI, kI}, FirstOf),
    Nullable("coalesce($0, $1)", kS, {kS, kS}, FirstOf),
    Nullable("coalesce($0, $1, $2)", kX, {kX, kX, kX}, FirstOfThree),
    Nullable("[$0, $1]", kX, {kX, kX}, [](C&, const V* a) { return V::List({a[0], a[1]}); }),
    Nullable("{a: $0, b: $1}.b", kI, {kI, kI}, [](C&, const V* a) { return a[1]; }),
    Nullable("{a: $0}['a']", kX, {kX}, [](C&, const V* a) { return a[0]; }),
    Nullable("({a: $0} = {a: $1})", kB, {kX, kX},
             [](C&, const V* a) { return From(NaiveEquals(a[0], a[1])); }),
    Nullable("({a: $0} = {b: $1})", kB, {kX, kX}, [](C&, const V*) { return V::Boolean(false); }),
    Nullable("keys({b: $0, a: $1})", kW, {kX, kX},
             [](C&, const V*) { return V::List({V::Text("a"), V::Text("b")}); }),
    Row("labels($0)", kW, {T::kNode},
        [](C& c, const V* a) { return Texts(NodeOf(c, a[0]).labels); }),
    Row("$0:!X", kB, {T::kNode},
        [](C& c, const V* a) { return V::Boolean(NodeOf(c, a[0]).labels.count("X") == 0); }),
    Row("$0:Y&!X", kB, {T::kNode},
        [](C& c, const V* a) {
          const std::set<std::string>& labels = NodeOf(c, a[0]).labels;
          return V::Boolean(labels.count("Y") > 0 && labels.count("X") == 0);
        }),
    Row("keys($0)", kW, {T::kNode},
        [](C& c, const V* a) { return Keys(NodeOf(c, a[0]).properties); }),
    Row("keys($0)", kW, {T::kEdge},
        [](C& c, const V* a) { return Keys(EdgeOf(c, a[0]).properties); }),
    Row("type($0)", kS, {T::kEdge}, [](C& c, const V* a) { return V::Text(EdgeOf(c, a[0]).type); }),
    Row("properties($0).a", kI, {T::kNode},
        [](C& c, const V* a) { return PropertyA(NodeOf(c, a[0]).properties); }),
    Row("properties($0).a", kI, {T::kEdge},
        [](C& c, const V* a) { return PropertyA(EdgeOf(c, a[0]).properties); }),
    Row("$0['a']", kI, {T::kEdge},
        [](C& c, const V* a) { return PropertyA(EdgeOf(c, a[0]).properties); }),
    Row("$0['a']", kI, {T::kNode},
        [](C& c, const V* a) { return PropertyA(NodeOf(c, a[0]).properties); }),
    Row("startNode($0).k", kI, {T::kEdge},
        [](C& c, const V* a) { return V::Of(EdgeOf(c, a[0]).from); }),
    Row("endNode($0).k", kI, {T::kEdge},
        [](C& c, const V* a) { return V::Of(EdgeOf(c, a[0]).to); }),
    // In a WHERE these name nodes to begin with.
    Row("(id($0) = id($1))", kB, {T::kNode, T::kNode},
        [](C&, const V* a) { return From(NaiveEquals(a[0], a[1])); }),
    Row("(id($0) IN [id(startNode($1)), id(endNode($1))])", kB, {T::kNode, T::kEdge},
        [](C& c, const V* a) {
          const int64_t k = a[0].As<NaiveNode>()->k;
          return V::Boolean(k == EdgeOf(c, a[1]).from || k == EdgeOf(c, a[1]).to);
        }),
    Nullable("($0 = $1)", kB, {T::kNode, T::kNode},
             [](C&, const V* a) { return From(NaiveEquals(a[0], a[1])); }),
    // Maps that SET takes; null takes a property away.
    Nullable("{a: $0, s: $1, x: $2}", T::kMap, {kI, kS, kX},
             [](C&, const V* a) { return V::Map({{"a", a[0]}, {"s", a[1]}, {"x", a[2]}}); }),
    Nullable("{k: $0.k, b: $1, f: $2}", T::kMap, {T::kNode, kI, kF},
             [](C&, const V* a) {
               const NaiveNode* node = a[0].As<NaiveNode>();
               return V::Map({{"k", node ? V::Of(node->k) : V()}, {"b", a[1]}, {"f", a[2]}});
             }),
    Nullable("{e: $0.e, a: $1, x: $2}", T::kMap, {T::kEdge, kI, kX},
             [](C& c, const V* a) {
               const V e = a[0].is_null() ? V() : PropertyOf(EdgeOf(c, a[0]).properties, "e");
               return V::Map({{"e", e}, {"a", a[1]}, {"x", a[2]}});
             }),
    // A node stands for its properties there as well.
    Row("$0", T::kMap, {T::kNode},
        [](C& c, const V* a) { return V::Map(NodeOf(c, a[0]).properties); }),
    Row("properties($0)", T::kMap, {T::kNode},
        [](C& c, const V* a) { return V::Map(NodeOf(c, a[0]).properties); }),
    Row("length($0)", kI, {T::kPath},
        [](C&, const V* a) { return V::Of(static_cast<int64_t>(Lst(a[0]).size() / 2)); }),
    Row("[y IN nodes($0) | y.k]", kL, {T::kPath},
        [](C& c, const V* a) { return PartsOfPath(c, a[0], true); }),
    Row("[y IN relationships($0) | y.e]", kL, {T::kPath},
        [](C& c, const V* a) { return PartsOfPath(c, a[0], false); }),
};

}  // namespace

absl::Span<const NaiveFunction> TextsAndLists() { return kTextsAndLists; }
absl::Span<const NaiveFunction> OfAnything() { return kOfAnything; }

}  // namespace graphdb::sim::naive_table
