// apoc.map: functions of maps.
#include <algorithm>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher {
namespace library {
namespace {

DatumMap EntriesOrNone(const Datum& map) { return map.is_null() ? DatumMap() : map.map(); }

// A key that is null is passed over.
absl::Status PutMapEntry(EvalContext& context, const Datum& key, Datum value, DatumMap& map) {
  if (!key.is_null()) map[JavaText(key)] = std::move(value);
  return CountVisit(context, key);
}

absl::Status SetPairs(EvalContext& context, const DatumList& pairs, DatumMap& map) {
  for (const Datum& pair : pairs) {
    const DatumList& items = pair.list();
    if (items.empty()) continue;
    GRAPHDB_RETURN_IF_ERROR(
        PutMapEntry(context, items[0], items.size() > 1 ? items[1] : Datum(), map));
  }
  return absl::OkStatus();
}

absl::Status SetAlternating(EvalContext& context, const DatumList& items, DatumMap& map) {
  for (size_t i = 0; i < items.size(); i += 2) {
    GRAPHDB_RETURN_IF_ERROR(
        PutMapEntry(context, items[i], i + 1 < items.size() ? items[i + 1] : Datum(), map));
  }
  return absl::OkStatus();
}

template <absl::Status (*kSet)(EvalContext&, const DatumList&, DatumMap&), bool kOnMap>
Result Build(EvalContext& context, const Datum* args, size_t) {
  DatumMap map = kOnMap ? EntriesOrNone(args[0]) : DatumMap();
  GRAPHDB_RETURN_IF_ERROR(kSet(context, args[kOnMap ? 1 : 0].list(), map));
  return Datum::Map(std::move(map));
}

Result WithLists(EvalContext& context, absl::string_view call, DatumMap map, const DatumList& keys,
                 const DatumList& values) {
  if (keys.size() != values.size())
    return InvalidArgument(call, "there must be as many values as keys");
  for (size_t i = 0; i < keys.size(); ++i)
    GRAPHDB_RETURN_IF_ERROR(PutMapEntry(context, keys[i], values[i], map));
  return Datum::Map(std::move(map));
}

Result FromLists(EvalContext& context, const Datum* args, size_t) {
  return WithLists(context, "apoc.map.fromLists", {}, args[0].list(), args[1].list());
}
Result SetLists(EvalContext& context, const Datum* args, size_t) {
  return WithLists(context, "apoc.map.setLists", EntriesOrNone(args[0]), args[1].list(),
                   args[2].list());
}
Result SetKey(EvalContext& context, const Datum* args, size_t) {
  DatumMap map = EntriesOrNone(args[0]);
  GRAPHDB_RETURN_IF_ERROR(PutMapEntry(context, args[1], args[2], map));
  return Datum::Map(std::move(map));
}

Result Merged(EvalContext& context, const DatumList& maps) {
  DatumMap all;
  for (const Datum& one : maps) {
    if (one.is_null()) continue;
    GRAPHDB_ASSIGN_OR_RETURN(const Datum map, AllProperties(context, one));
    for (const auto& [key, value] : map.map()) {
      GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
      all[key] = value;
    }
  }
  return Datum::Map(std::move(all));
}

Result Merge(EvalContext& context, const Datum* args, size_t) {
  return Merged(context, {args[0], args[1]});
}
Result MergeList(EvalContext& context, const Datum* args, size_t) {
  return Merged(context, args[0].list());
}

// With `recursive`, an inner map or list that is empty afterwards is removed too.
// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
Result WithoutKeys(EvalContext& context, const DatumMap& map, const ValueSet& keys,
                   bool recursive) {
  const auto is_empty_map = [](const Datum& value) {
    return value.is_map() && value.map().empty();
  };
  DatumMap kept;
  for (const auto& [key, value] : map) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    if (keys.Contains(Text(key))) continue;
    Datum rest = value;
    if (recursive && value.is_map()) {
      GRAPHDB_ASSIGN_OR_RETURN(rest, WithoutKeys(context, value.map(), keys, true));
    } else if (recursive && value.is_list()) {
      DatumList items = value.list();
      for (Datum& item : items) {
        if (!item.is_map()) continue;
        GRAPHDB_ASSIGN_OR_RETURN(item, WithoutKeys(context, item.map(), keys, true));
      }
      std::erase_if(items, is_empty_map);
      if (items.empty()) continue;
      rest = Datum::List(std::move(items));
    }
    if (!recursive || !is_empty_map(rest)) kept[key] = std::move(rest);
  }
  return Datum::Map(std::move(kept));
}

Result RemoveKeys(EvalContext& context, const Datum* args, size_t) {
  const bool several = args[1].is_list();
  WarnOfOtherOptions(context, several ? "apoc.map.removeKeys" : "apoc.map.removeKey", args[2],
                     {"recursive"});
  if (!several && (args[1].is_null() || !args[0].map().contains(args[1].string()))) return args[0];
  GRAPHDB_ASSIGN_OR_RETURN(const ValueSet keys, ValueSet::Of(context, ItemsOf(args[1])));
  return WithoutKeys(context, args[0].map(), keys, Config("", args[2]).Flag("recursive", false));
}

Result CleanMap(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const ValueSet keys, ValueSet::Of(context, args[1].list()));
  GRAPHDB_ASSIGN_OR_RETURN(const ValueSet values, ValueSet::Of(context, args[2].list()));
  DatumMap map;
  for (const auto& [key, value] : args[0].map()) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, value));
    const bool removed = value.is_null() || keys.Contains(Text(key)) || values.Contains(value) ||
                         values.Contains(Text(JavaText(value)));
    if (!removed) map.emplace_hint(map.end(), key, value);
  }
  return Datum::Map(std::move(map));
}

Result Lookup(const DatumMap& map, const std::string& key, const Datum& otherwise, bool fails) {
  const auto found = map.find(key);
  if (found != map.end()) return found->second;
  if (!otherwise.is_null() || !fails) return otherwise;
  return InvalidArgument("apoc.map.get",
                         absl::StrCat("the map has no key '", key, "', and there is no default"));
}

Result Get(EvalContext&, const Datum* args, size_t) {
  return Lookup(args[0].map(), args[1].string(), args[2], args[3].boolean());
}

Result GetSeveral(EvalContext& context, const Datum* args, size_t) {
  const DatumList& defaults = args[2].list();
  DatumList values;
  for (const Datum& key : args[1].list()) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    const Datum otherwise = values.size() < defaults.size() ? defaults[values.size()] : Datum();
    GRAPHDB_ASSIGN_OR_RETURN(Datum value,
                             Lookup(args[0].map(), key.string(), otherwise, args[3].boolean()));
    values.push_back(std::move(value));
  }
  return Datum::List(std::move(values));
}

Result Submap(EvalContext& context, const Datum* args, size_t count) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum values, GetSeveral(context, args, count));
  return WithLists(context, "", {}, args[1].list(), values.list());
}

Result Values(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_null()) return args[1].list().empty() ? Datum::List({}) : Datum();
  DatumList values;
  for (const Datum& key : args[1].list()) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    if (args[2].boolean() || args[0].map().contains(key.string()))
      values.push_back(Config("", args[0]).Get(key.string()));
  }
  return Datum::List(std::move(values));
}

template <bool kAll>
Result GroupBy(EvalContext& context, const Datum* args, size_t) {
  std::map<std::string, DatumList> groups;
  absl::Status missing;
  for (const Datum& item : args[0].list()) {
    if (!HasProperties(item)) continue;
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    const Result key = PropertyOf(item, args[1].string(), context);
    missing.Update(key.status());  // so that all nodes are fetched at once
    if (key.ok() && !key->is_null()) groups[JavaText(*key)].push_back(item);
  }
  GRAPHDB_RETURN_IF_ERROR(missing);
  DatumMap map;
  for (auto& [key, items] : groups) map[key] = kAll ? Datum::List(std::move(items)) : items.back();
  return Datum::Map(std::move(map));
}

// NOLINTNEXTLINE(misc-no-recursion): the depth of a value is limited.
absl::Status AddFlat(EvalContext& context, const DatumMap& map, const std::string& prefix,
                     const std::string& delimiter, DatumMap& flat) {
  for (const auto& [key, value] : map) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1 + prefix.size() / sizeof(Datum)));
    GRAPHDB_RETURN_IF_ERROR(
        AllowText(context, prefix.size() + key.size() + delimiter.size(), flat.size() + 1));
    if (value.is_map()) {
      GRAPHDB_RETURN_IF_ERROR(
          AddFlat(context, value.map(), absl::StrCat(prefix, key, delimiter), delimiter, flat));
    } else {
      flat[prefix + key] = value;
    }
  }
  return absl::OkStatus();
}

Result FlattenMap(EvalContext& context, const Datum* args, size_t) {
  DatumMap flat;
  GRAPHDB_RETURN_IF_ERROR(AddFlat(context, args[0].map(), "", args[1].string(), flat));
  return Datum::Map(std::move(flat));
}

Result SortedProperties(EvalContext&, const Datum* args, size_t) {
  const DatumMap& map = args[0].map();
  DatumList pairs;
  for (const auto& [key, value] :
       args[1].boolean() ? SortedIgnoringCase(map) : OrderedEntries(map.begin(), map.end())) {
    pairs.push_back(Datum::List({Text(key), value}));
  }
  return Datum::List(std::move(pairs));
}

constexpr FunctionSpec kApocMapFunctions[] = {
    Apoc("apoc.map.clean(map :: MAP, keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP",
         "The map without these keys, these values and nulls. A string also stands for the values "
         "that have this text.",
         CleanMap),
    Apoc("apoc.map.flatten(map :: MAP, delimiter = \".\" :: STRING) :: MAP",
         "Replaces inner maps by their entries, with joined keys.", FlattenMap),
    Apoc("apoc.map.fromLists(keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP",
         "A map from a list of keys and a list of values.", FromLists),
    Apoc("apoc.map.fromPairs(pairs :: LIST<LIST<ANY>>) :: MAP",
         "A map from pairs of a key and a value.", Build<SetPairs, false>),
    Apoc("apoc.map.fromValues(values :: LIST<ANY>) :: MAP",
         "A map from a list in which keys and values alternate.", Build<SetAlternating, false>),
    Apoc(
        "apoc.map.get(map :: MAP, key :: STRING, value = null :: ANY, fail = true :: BOOLEAN) :: "
        "ANY",
        "The value of a key, or else the given one. Without either, it fails unless fail is false.",
        Get, kShares),
    Apoc("apoc.map.groupBy(values :: LIST<ANY>, key :: STRING) :: MAP",
         "Maps or elements by the value of a key. Of several, the last is kept.", GroupBy<false>),
    Apoc("apoc.map.groupByMulti(values :: LIST<ANY>, key :: STRING) :: MAP",
         "Lists of maps or elements by the value of a key.", GroupBy<true>),
    Apoc("apoc.map.merge(map1 :: MAP | NULL, map2 :: MAP | NULL) :: MAP",
         "The entries of both maps. The second one wins.", Merge),
    Apoc("apoc.map.mergeList(maps :: LIST<MAP | NODE | RELATIONSHIP | NULL>) :: MAP",
         "The entries of all maps. A later one wins.", MergeList),
    Apoc("apoc.map.mget(map :: MAP, keys :: LIST<STRING>, values = [] :: LIST<ANY>, fail = true :: "
         "BOOLEAN) :: LIST<ANY>",
         "As apoc.map.get(), for several keys.", GetSeveral),
    Apoc("apoc.map.removeKey(map :: MAP, key :: STRING | NULL, config = {} :: MAP) :: MAP",
         "The map without a key. With recursive: true, also the inner maps, if the outer one has "
         "the key. Empty maps and lists are then removed too.",
         RemoveKeys),
    Apoc("apoc.map.removeKeys(map :: MAP, keys :: LIST<STRING>, config = {} :: MAP) :: MAP",
         "As apoc.map.removeKey(), for several keys, which the outer map need not have.",
         RemoveKeys),
    Apoc("apoc.map.setEntry(map :: MAP | NULL, key :: STRING | NULL, value :: ANY) :: MAP",
         "The same as apoc.map.setKey().", SetKey),
    Apoc("apoc.map.setKey(map :: MAP | NULL, key :: STRING | NULL, value :: ANY) :: MAP",
         "The map with an entry added or replaced.", SetKey),
    Apoc("apoc.map.setLists(map :: MAP | NULL, keys :: LIST<STRING>, values :: LIST<ANY>) :: MAP",
         "The map with the entries of apoc.map.fromLists().", SetLists),
    Apoc("apoc.map.setPairs(map :: MAP | NULL, pairs :: LIST<LIST<ANY>>) :: MAP",
         "The map with the entries of apoc.map.fromPairs().", Build<SetPairs, true>),
    Apoc("apoc.map.setValues(map :: MAP | NULL, pairs :: LIST<ANY>) :: MAP",
         "The map with the entries of apoc.map.fromValues().", Build<SetAlternating, true>),
    Apoc("apoc.map.sortedProperties(map :: MAP, ignoreCase = true :: BOOLEAN) :: LIST<ANY>",
         "The pairs of key and value, sorted by key.", SortedProperties),
    Apoc("apoc.map.submap(map :: MAP, keys :: LIST<STRING>, values = [] :: LIST<ANY>, fail = true "
         ":: BOOLEAN) :: MAP",
         "As apoc.map.mget(), but as a map.", Submap),
    Apoc("apoc.map.values(map :: MAP | NULL, keys = [] :: LIST<STRING>, addNullsForMissing = false "
         ":: BOOLEAN) :: LIST<ANY>",
         "The values of some keys.", Values),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocMapFunctions() { return library::kApocMapFunctions; }

}  // namespace graphdb::cypher
