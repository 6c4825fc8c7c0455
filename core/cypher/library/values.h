// What the bodies of library functions and procedures share.
//
// Pure functions; thread-safe.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "core/base/lookup_map.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/functions.h"

namespace graphdb::cypher::library {

using Result = absl::StatusOr<Datum>;

// A row of the table for a function of APOC.
constexpr FunctionSpec Apoc(absl::string_view signature, absl::string_view description,
                            FunctionBody body, unsigned traits = 0) {
  return Bound("APOC", signature, description, body, traits);
}

// One whose call is replaced by an expression, in which $0 is the list of the arguments.
constexpr FunctionSpec Expanded(absl::string_view signature, absl::string_view description,
                                absl::string_view expansion) {
  FunctionSpec spec = Apoc(signature, description, nullptr);
  spec.expansion = expansion;
  return spec;
}

inline Datum Text(absl::string_view text) { return Datum::String(std::string(text)); }
inline Datum Count(uint64_t count) { return Datum::Integer(static_cast<int64_t>(count)); }
template <typename Strings>
Datum Texts(const Strings& strings) {
  DatumList items;
  for (const auto& one : strings) items.push_back(Text(one));
  return Datum::List(std::move(items));
}
// A string as it is, and anything else as toString() or a result table would show it.
std::string PlainText(const Datum& value);
// As toString() of the Java object that APOC receives for the value, with the keys of a map sorted.
std::string JavaText(const Datum& value, absl::string_view null_text = "null");
// False for null, false, 0, an empty string and the strings "false", "no" and "0".
bool IsTruthy(const Datum& value);
inline bool HasProperties(const Datum& value) {
  return value.is_map() || value.is_node() || value.is_relationship();
}
// The items of a list, nothing for null, and otherwise the value alone.
DatumList ItemsOf(const Datum& value);
// As ItemsOf, but a path gives its elements and a byte array its bytes.
DatumList ConvertedToList(const Datum& value);
// The nodes and relationships of a path in turn.
DatumList ElementsOf(const PathData& path);

using OrderedEntries = std::vector<std::pair<std::string, Datum>>;
OrderedEntries SortedIgnoringCase(const DatumMap& map);

// For a function: gives the statement a notification for each key of `config` that is not among
// `known`.
void WarnOfOtherOptions(EvalContext& context, absl::string_view call, const Datum& config,
                        std::initializer_list<absl::string_view> known);

// Both check a result against the limits before it is built.
absl::Status AllowText(EvalContext& context, uint64_t bytes, uint64_t times = 1);
absl::Status AllowItems(EvalContext& context, uint64_t items, uint64_t times = 1);

// Counts one pass over all of a value, as for its hash or its text.
inline absl::Status CountVisit(EvalContext& context, const Datum& value) {
  return CountWork(context, 1 + value.MemoryBytes() / sizeof(Datum));
}

// A stable sort that counts its work as it goes.
template <typename Item, typename Less>
absl::Status SortCounted(EvalContext& context, std::vector<Item>& items, const Less& less) {
  constexpr size_t kFirstRun = 1024;
  const auto at = [&items](size_t i) {
    return items.begin() + static_cast<ptrdiff_t>(std::min(i, items.size()));
  };
  for (size_t run = kFirstRun; run == kFirstRun || run / 2 < items.size(); run *= 2) {
    for (size_t begin = 0; begin < items.size(); begin += run) {
      GRAPHDB_RETURN_IF_ERROR(CountWork(context, std::min(run, items.size() - begin)));
      if (run == kFirstRun) {
        std::stable_sort(at(begin), at(begin + run), less);
      } else {
        std::inplace_merge(at(begin), at(begin + run / 2), at(begin + run), less);
      }
    }
  }
  return absl::OkStatus();
}

// Two values are the same if DISTINCT would take them to be.
class ValueSet {
 public:
  ValueSet() = default;
  explicit ValueSet(const DatumList& values);
  // For a list that may be long.
  static absl::StatusOr<ValueSet> Of(EvalContext& context, const DatumList& values);

  // Returns the number of the value, which counts from 0 in the order of first insertion.
  size_t Number(const Datum& value);
  bool Insert(const Datum& value) {
    const size_t before = size();
    return Number(value) == before;
  }
  bool Contains(const Datum& value) const;
  size_t size() const { return numbers_.size(); }

 private:
  LookupMap<std::string, size_t> numbers_;
};

// The entries of a procedure's `config` argument. An entry that is null counts as absent.
class Config {
 public:
  Config(absl::string_view call, const Datum& map) : call_(call), map_(map.map()) {}

  Datum Get(absl::string_view key) const;
  bool Flag(absl::string_view key, bool otherwise) const;
  // If an entry is of another type, these return `otherwise` and set status().
  int64_t Integer(absl::string_view key, int64_t otherwise);
  std::string String(absl::string_view key, absl::string_view otherwise);
  const absl::Status& status() const { return status_; }

 private:
  absl::string_view call_;
  const DatumMap& map_;
  absl::Status status_;
};

// Both get a negative id that is new in the statement.
absl::StatusOr<Datum> VirtualNode(EvalContext& context, std::vector<std::string> labels,
                                  const DatumMap& properties);
absl::StatusOr<Datum> VirtualRelationship(EvalContext& context, const Datum& start,
                                          std::string type, const DatumMap& properties,
                                          const Datum& end);

}  // namespace graphdb::cypher::library
