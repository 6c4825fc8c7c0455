// apoc.coll: functions of lists. Where APOC leaves an order open, items keep that of their first
// occurrence.
#include <algorithm>
#include <cmath>
#include <numeric>
#include <utility>
#include <vector>

#include "absl/strings/strip.h"
#include "core/base/status_macros.h"
#include "core/cypher/expression/arguments.h"
#include "core/cypher/expression/evaluate.h"
#include "core/cypher/expression/list_index.h"
#include "core/cypher/library/function_tables.h"
#include "core/cypher/library/lists.h"
#include "core/cypher/library/values.h"
#include "core/cypher/value/compare.h"

namespace graphdb::cypher {
namespace library {
namespace {

template <typename Keep>
Result Filtered(EvalContext& context, const DatumList& items, Keep keep) {
  DatumList kept;
  for (const Datum& item : items) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, item));
    if (keep(item)) kept.push_back(item);
  }
  return Datum::List(std::move(kept));
}

DatumList Joined(DatumList first, const DatumList& second) {
  first.insert(first.end(), second.begin(), second.end());
  return first;
}

Result Without(EvalContext& context, const DatumList& items, const DatumList& others,
               bool inverted = false) {
  GRAPHDB_ASSIGN_OR_RETURN(const ValueSet unwanted, ValueSet::Of(context, others));
  return Filtered(context, items,
                  [&](const Datum& item) { return unwanted.Contains(item) == inverted; });
}

// Each distinct item, and how often it occurs.
using ItemCounts = std::vector<std::pair<Datum, size_t>>;

absl::StatusOr<ItemCounts> Tally(EvalContext& context, const DatumList& items) {
  ValueSet seen;
  ItemCounts counts;
  for (const Datum& item : items) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, item));
    const size_t number = seen.Number(item);
    if (number == counts.size()) counts.emplace_back(item, 0);
    ++counts[number].second;
  }
  return counts;
}

Result ToSet(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_null()) return Datum();
  return Distinct(context, ConvertedToList(args[0]));
}

// If one list is null, the result is the other one as it is.
template <FunctionBody kBody>
Result OfBothLists(EvalContext& context, const Datum* args, size_t count) {
  if (args[0].is_null() || args[1].is_null()) return args[args[0].is_null() ? 1 : 0];
  return kBody(context, args, count);
}

Result UnionAll(EvalContext&, const Datum* args, size_t) {
  return Datum::List(Joined(args[0].list(), args[1].list()));
}
Result Union(EvalContext& context, const Datum* args, size_t) {
  return Distinct(context, Joined(args[0].list(), args[1].list()));
}
Result RemoveAll(EvalContext& context, const Datum* args, size_t) {
  return Without(context, args[0].list(), ItemsOf(args[1]));
}
template <bool kInSecond>
Result DistinctOfFirst(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum kept,
                           Without(context, ItemsOf(args[0]), ItemsOf(args[1]), kInSecond));
  return Distinct(context, kept.list());
}
Result Disjunction(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum first, Without(context, args[0].list(), args[1].list()));
  GRAPHDB_ASSIGN_OR_RETURN(const Datum second, Without(context, args[1].list(), args[0].list()));
  return Distinct(context, Joined(first.list(), second.list()));
}

template <bool kMean>
Result Sum(EvalContext&, const Datum* args, size_t) {
  DatumList numbers = args[0].list();
  std::erase_if(numbers, [](const Datum& item) { return !item.is_number(); });
  if (numbers.empty()) return Datum();
  double sum = 0;
  for (const Datum& number : numbers) sum += number.number();
  return Datum::Float(kMean ? sum / static_cast<double>(numbers.size()) : sum);
}

// A total without a fraction is an integer.
Result RunningTotal(EvalContext& context, const Datum* args, size_t) {
  DatumList totals;
  Datum total = Datum::Integer(0);
  for (const Datum& number : args[0].list()) {
    GRAPHDB_ASSIGN_OR_RETURN(total, Arithmetic(Op::kAdd, total, number, context));
    const bool whole = total.is_float() && std::abs(total.number()) < 0x1p63 &&
                       total.number() == std::trunc(total.number());
    totals.push_back(whole ? Datum::Integer(static_cast<int64_t>(total.number())) : total);
  }
  return totals.empty() ? Datum() : Datum::List(std::move(totals));
}

Result SumLongs(EvalContext& context, const Datum* args, size_t) {
  Datum total = Datum::Integer(0);
  for (Datum number : args[0].list()) {
    if (number.is_float()) {
      if (!(std::abs(number.number()) < 0x1p63))
        return InvalidArgument("apoc.coll.sumLongs", "a number is beyond the range of integers");
      number = Datum::Integer(static_cast<int64_t>(number.number()));
    }
    GRAPHDB_ASSIGN_OR_RETURN(total, Arithmetic(Op::kAdd, total, number, context));
  }
  return total;
}

// An item that cannot be compared with the best one so far is passed over.
template <Comparison kBetter>
Result Extreme(EvalContext&, const Datum* args, size_t) {
  Datum best;
  for (const Datum& item : args[0].list()) {
    if (best.is_null() || Compare(kBetter, item, best) == Ternary::kTrue) best = item;
  }
  return best;
}

Result Sort(EvalContext& context, const Datum* args, size_t) {
  return Sorted(context, ItemsOf(args[0]));
}

// A key that begins with '^' sorts in ascending order. Null is less than any value.
Result SortedByKeys(EvalContext& context, const DatumList& items, const DatumList& keys) {
  GRAPHDB_RETURN_IF_ERROR(AllowItems(context, items.size(), keys.size()));
  GRAPHDB_RETURN_IF_ERROR(Reserve(context, items.size() * keys.size() * sizeof(Datum)));
  std::vector<std::pair<DatumList, Datum>> rows;
  absl::Status missing;
  for (const Datum& item : items) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, keys.size()));
    DatumList& values = rows.emplace_back(DatumList(), item).first;
    for (const Datum& key : keys) {
      Result value = PropertyOf(item, absl::StripPrefix(key.string(), "^"), context);
      missing.Update(value.status());  // so that all nodes are fetched at once
      values.push_back(std::move(value).value_or(Datum()));
    }
  }
  GRAPHDB_RETURN_IF_ERROR(missing);
  const auto less = [&keys](const auto& a, const auto& b) {
    for (size_t i = 0; i < keys.size(); ++i) {
      const int order = OrderCompare(a.first[i], b.first[i]);
      const bool one_is_null = a.first[i].is_null() || b.first[i].is_null();
      if (order != 0) return ((order < 0) != one_is_null) == (keys[i].string()[0] == '^');
    }
    return false;
  };
  GRAPHDB_RETURN_IF_ERROR(SortCounted(context, rows, less));
  DatumList sorted;
  sorted.reserve(rows.size());
  for (auto& [values, item] : rows) sorted.push_back(std::move(item));
  return Datum::List(std::move(sorted));
}

Result SortByKey(EvalContext& context, const Datum* args, size_t) {
  return SortedByKeys(context, ItemsOf(args[0]), {args[1]});
}

Result SortMulti(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum sorted,
                           SortedByKeys(context, args[0].list(), args[1].list()));
  const auto size = static_cast<int64_t>(sorted.list().size());
  const int64_t skip = std::clamp<int64_t>(args[3].integer(), 0, size);
  const int64_t limit =
      args[2].integer() < 0 ? size - skip : std::min(args[2].integer(), size - skip);
  return Datum::List(DatumList(sorted.list().begin() + skip, sorted.list().begin() + skip + limit));
}

size_t PlaceOf(const DatumList& items, const Datum& value) {
  const auto same = [&value](const Datum& item) { return OrderCompare(item, value) == 0; };
  return static_cast<size_t>(std::find_if(items.begin(), items.end(), same) - items.begin());
}

Result IndexOf(EvalContext&, const Datum* args, size_t) {
  const DatumList items = ItemsOf(args[0]);
  const size_t place = PlaceOf(items, args[1]);
  return place == items.size() || args[1].is_null() ? Datum::Integer(-1) : Count(place);
}

// Unlike IN, it finds null and NaN, also within a list or map.
Result Contains(EvalContext& context, const Datum* args, size_t) {
  if (!args[0].is_list()) return Datum::Boolean(false);
  const Datum& value = args[1];
  if (Equals(value, value) != Ternary::kTrue) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, args[0]));
    return Datum::Boolean(PlaceOf(args[0].list(), value) < args[0].list().size());
  }
  GRAPHDB_ASSIGN_OR_RETURN(const Ternary found, ListContains(args[0], value, context));
  return Datum::Boolean(found == Ternary::kTrue);
}

Result ContainsAll(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_null() || args[0].list().empty() || args[1].is_null())
    return Datum::Boolean(false);
  GRAPHDB_ASSIGN_OR_RETURN(const Datum missing, Without(context, args[1].list(), args[0].list()));
  return Datum::Boolean(missing.list().empty());
}

template <bool kDifferent>
Result AreDifferent(EvalContext& context, const Datum* args, size_t) {
  if (args[0].is_null()) return Datum::Boolean(false);
  GRAPHDB_ASSIGN_OR_RETURN(const ValueSet distinct, ValueSet::Of(context, args[0].list()));
  return Datum::Boolean((distinct.size() == args[0].list().size()) == kDifferent);
}

Result IsEqualCollection(EvalContext& context, const Datum* args, size_t count) {
  if (args[0].is_null() != args[1].is_null()) return Datum::Boolean(false);
  GRAPHDB_ASSIGN_OR_RETURN(const Datum first, Sort(context, args, count));
  GRAPHDB_ASSIGN_OR_RETURN(const Datum second, Sort(context, args + 1, count));
  return Datum::Boolean(OrderCompare(first, second) == 0);
}

Result Occurrences(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const Datum same, Without(context, ItemsOf(args[0]),
                                                     DatumList(1, args[1]), /*inverted=*/true));
  return Count(same.list().size());
}

Result Duplicates(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const ItemCounts tally, Tally(context, ItemsOf(args[0])));
  DatumList repeated;
  for (const auto& [item, count] : tally) {
    if (count > 1) repeated.push_back(item);
  }
  return Datum::List(std::move(repeated));
}

template <size_t kLeast>
Result Frequencies(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const ItemCounts tally, Tally(context, ItemsOf(args[0])));
  DatumList entries;
  for (const auto& [item, count] : tally) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    if (count >= kLeast) entries.push_back(Datum::Map({{"item", item}, {"count", Count(count)}}));
  }
  return Datum::List(std::move(entries));
}

Result FrequenciesAsMap(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const ItemCounts tally, Tally(context, ItemsOf(args[0])));
  DatumMap counts;
  for (const auto& [item, count] : tally) {
    GRAPHDB_RETURN_IF_ERROR(CountVisit(context, item));
    counts[JavaText(item)] = Count(count);
  }
  return Datum::Map(std::move(counts));
}

Result Flatten(EvalContext&, const Datum* args, size_t) {
  DatumList flat;
  AppendFlat(ItemsOf(args[0]), args[1].boolean() ? UINT32_MAX : 1, flat);
  return Datum::List(std::move(flat));
}

// Replaces `removed` items from the index in args[1] on. An index outside the list changes nothing.
Datum Spliced(const Datum* args, int64_t removed, const DatumList& added) {
  DatumList items = args[0].list();
  const auto size = static_cast<int64_t>(items.size());
  const int64_t at = args[1].integer();
  if (at < 0 || removed < 0 || at > size || (removed > 0 && at == size)) return args[0];
  const auto rest =
      items.erase(items.begin() + at, items.begin() + at + std::min(removed, size - at));
  items.insert(rest, added.begin(), added.end());
  return Datum::List(std::move(items));
}

Result Insert(EvalContext&, const Datum* args, size_t) {
  return args[2].is_null() ? args[0] : Spliced(args, 0, {args[2]});
}
Result InsertAll(EvalContext&, const Datum* args, size_t) {
  return Spliced(args, 0, ItemsOf(args[2]));
}
Result Set(EvalContext&, const Datum* args, size_t) {
  return args[2].is_null() ? args[0] : Spliced(args, 1, {args[2]});
}
Result Remove(EvalContext&, const Datum* args, size_t) {
  return Spliced(args, args[2].integer(), {});
}

Datum Zipped(const DatumList& first, size_t count, const DatumList& second, size_t offset) {
  DatumList pairs;
  if (second.size() <= offset) return Datum::List({});
  for (size_t i = 0; i < count; ++i) {
    pairs.push_back(
        Datum::List({first[i], i + offset < second.size() ? second[i + offset] : Datum()}));
  }
  return Datum::List(std::move(pairs));
}

Result Zip(EvalContext&, const Datum* args, size_t) {
  return Zipped(args[0].list(), args[0].list().size(), args[1].list(), 0);
}
template <size_t kLeftOut>
Result Pairs(EvalContext&, const Datum* args, size_t) {
  const DatumList& items = args[0].list();
  return Zipped(items, items.size() - std::min(items.size(), kLeftOut), items, 1);
}

Result Partition(EvalContext&, const Datum* args, size_t) {
  if (args[0].is_null() || args[0].list().empty()) return Datum::List({});
  if (args[1].integer() < 1)
    return InvalidArgument("apoc.coll.partition", "the size must be at least 1");
  DatumList parts;
  for (auto at = args[0].list().begin(), end = args[0].list().end(); at != end;) {
    const auto first = std::exchange(at, at + std::min<int64_t>(args[1].integer(), end - at));
    parts.push_back(Datum::List(DatumList(first, at)));
  }
  return Datum::List(std::move(parts));
}

Result DropDuplicateNeighbors(EvalContext&, const Datum* args, size_t) {
  DatumList items = args[0].list();
  const auto same = [](const Datum& a, const Datum& b) { return OrderCompare(a, b) == 0; };
  items.erase(std::unique(items.begin(), items.end(), same), items.end());
  if (!items.empty() && items[0].is_null()) items.erase(items.begin());
  return Datum::List(std::move(items));
}

Result Fill(EvalContext& context, const Datum* args, size_t) {
  const auto count = static_cast<size_t>(std::max<int64_t>(args[1].integer(), 0));
  GRAPHDB_RETURN_IF_ERROR(AllowItems(context, count));
  return Datum::List(DatumList(count, args[0]));
}

Result Combinations(EvalContext& context, const Datum* args, size_t) {
  const DatumList items = ItemsOf(args[0]);
  const int64_t most = args[2].integer() == -1 ? args[1].integer() : args[2].integer();
  if (args[1].integer() < 1 || most > std::ssize(items)) return Datum::List({});
  DatumList all;
  size_t total = 0;
  for (int64_t size = args[1].integer(); size <= most; ++size) {
    std::vector<size_t> places(static_cast<size_t>(size));
    std::iota(places.begin(), places.end(), 0);
    while (places.back() < items.size()) {
      GRAPHDB_RETURN_IF_ERROR(AllowItems(context, total += places.size()));
      GRAPHDB_RETURN_IF_ERROR(CountWork(context, places.size()));
      DatumList chosen;
      chosen.reserve(places.size());
      for (const size_t place : places) chosen.push_back(items[place]);
      all.push_back(Datum::List(std::move(chosen)));
      size_t i = 0;
      for (; i + 1 < places.size() && places[i] + 1 == places[i + 1]; ++i) places[i] = i;
      ++places[i];
    }
  }
  return Datum::List(std::move(all));
}

Result Sample(EvalContext& context, DatumList items, size_t count, bool repeats) {
  if (!repeats || items.empty()) count = std::min(count, items.size());
  GRAPHDB_RETURN_IF_ERROR(AllowItems(context, count));
  DatumList chosen;
  while (chosen.size() < count) {
    GRAPHDB_RETURN_IF_ERROR(CountWork(context, 1));
    GRAPHDB_ASSIGN_OR_RETURN(const uint64_t drawn, Draw(context));
    Datum& item = items[drawn % items.size()];
    chosen.push_back(item);
    if (repeats) continue;
    item = items.back();
    items.pop_back();
  }
  return Datum::List(std::move(chosen));
}

Result Shuffle(EvalContext& context, const Datum* args, size_t) {
  return Sample(context, ItemsOf(args[0]), SIZE_MAX, false);
}
Result RandomItems(EvalContext& context, const Datum* args, size_t) {
  return Sample(context, ItemsOf(args[0]),
                static_cast<size_t>(std::max<int64_t>(args[1].integer(), 0)), args[2].boolean());
}
Result RandomItem(EvalContext& context, const Datum* args, size_t) {
  GRAPHDB_ASSIGN_OR_RETURN(const uint64_t drawn, Draw(context));
  return args[0].list().empty() ? Datum() : args[0].list()[drawn % args[0].list().size()];
}

constexpr FunctionSpec kApocCollFunctions[] = {
    Apoc("apoc.coll.avg(coll :: LIST<INTEGER | FLOAT | NULL>) :: FLOAT",
         "The mean of the numbers, or null if there are none.", Sum<true>),
    Apoc(
        "apoc.coll.combinations(coll :: LIST<ANY> | NULL, minSelect :: INTEGER, maxSelect = -1 :: "
        "INTEGER) :: LIST<ANY>",
        "All ways to choose between minSelect and maxSelect items. None if either is out of range.",
        Combinations),
    Apoc("apoc.coll.contains(coll :: LIST<ANY> | NULL, value :: ANY) :: BOOLEAN",
         "Whether the list has the value.", Contains, kSearches),
    Apoc("apoc.coll.containsAll(coll1 :: LIST<ANY> | NULL, coll2 :: LIST<ANY> | NULL) :: BOOLEAN",
         "Whether the first list is not empty and has all items of the second.", ContainsAll),
    Apoc("apoc.coll.containsDuplicates(coll :: LIST<ANY> | NULL) :: BOOLEAN",
         "Whether some item occurs twice.", AreDifferent<false>),
    Apoc("apoc.coll.different(coll :: LIST<ANY> | NULL) :: BOOLEAN",
         "Whether no item occurs twice.", AreDifferent<true>),
    Apoc("apoc.coll.disjunction(list1 :: LIST<ANY> | NULL, list2 :: LIST<ANY> | NULL) :: LIST<ANY>",
         "The distinct items that are in exactly one of the lists.", OfBothLists<Disjunction>),
    Apoc("apoc.coll.dropDuplicateNeighbors(list :: LIST<ANY>) :: LIST<ANY>",
         "Removes each item that is the same as the one before it, and nulls at the start.",
         DropDuplicateNeighbors),
    Apoc("apoc.coll.duplicates(coll :: LIST<ANY> | NULL) :: LIST<ANY>",
         "The items that occur more than once.", Duplicates),
    Apoc("apoc.coll.duplicatesWithCount(coll :: LIST<ANY> | NULL) :: LIST<ANY>",
         "A map with the keys item and count for each item that occurs more than once.",
         Frequencies<2>),
    Apoc("apoc.coll.fill(items :: ANY, count :: INTEGER) :: LIST<ANY>",
         "A list that has one value count times.", Fill),
    Apoc("apoc.coll.flatten(coll :: LIST<ANY> | NULL, recursive = false :: BOOLEAN) :: LIST<ANY>",
         "Replaces inner lists by their items, for one level or for all.", Flatten),
    Apoc("apoc.coll.frequencies(coll :: LIST<ANY> | NULL) :: LIST<ANY>",
         "A map with the keys item and count for each distinct item.", Frequencies<1>),
    Apoc("apoc.coll.frequenciesAsMap(coll :: LIST<ANY> | NULL) :: MAP",
         "How often each item occurs, by its text.", FrequenciesAsMap),
    Apoc("apoc.coll.indexOf(coll :: LIST<ANY> | NULL, value :: ANY) :: INTEGER",
         "The position of the first item that equals the value, or -1.", IndexOf),
    Apoc("apoc.coll.insert(coll :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>",
         "The list with a value inserted at a position.", Insert),
    Apoc("apoc.coll.insertAll(coll :: LIST<ANY>, index :: INTEGER, values :: LIST<ANY> | NULL) :: "
         "LIST<ANY>",
         "The list with several values inserted at a position.", InsertAll),
    Apoc(
        "apoc.coll.intersection(list1 :: LIST<ANY> | NULL, list2 :: LIST<ANY> | NULL) :: LIST<ANY>",
        "The distinct items that are in both lists.", DistinctOfFirst<true>),
    Apoc("apoc.coll.isEqualCollection(coll :: LIST<ANY> | NULL, values :: LIST<ANY> | NULL) :: "
         "BOOLEAN",
         "Whether both lists have the same items equally often, in any order.", IsEqualCollection),
    Apoc("apoc.coll.max(values :: LIST<ANY>) :: ANY", "The greatest item that is not null.",
         Extreme<Comparison::kGreater>),
    Apoc("apoc.coll.min(values :: LIST<ANY>) :: ANY", "The least item that is not null.",
         Extreme<Comparison::kLess>),
    Apoc("apoc.coll.occurrences(coll :: LIST<ANY> | NULL, item :: ANY) :: INTEGER",
         "How often the list has the item.", Occurrences),
    Apoc("apoc.coll.pairs(list :: LIST<ANY>) :: LIST<ANY>",
         "Each item paired with the next one, and the last with null. A single item gives no pair.",
         Pairs<0>),
    Apoc("apoc.coll.pairsMin(list :: LIST<ANY>) :: LIST<ANY>",
         "Each item but the last paired with the next one.", Pairs<1>),
    Apoc("apoc.coll.partition(coll :: LIST<ANY> | NULL, batchSize :: INTEGER) :: LIST<ANY>",
         "The list cut into lists of batchSize items.", Partition),
    Apoc("apoc.coll.randomItem(coll :: LIST<ANY>) :: ANY", "An item chosen at random.", RandomItem,
         kRandom | kShares),
    Apoc("apoc.coll.randomItems(coll :: LIST<ANY> | NULL, itemCount :: INTEGER, allowRepick = "
         "false :: BOOLEAN) :: LIST<ANY>",
         "Several items chosen at random.", RandomItems, kRandom),
    Apoc(
        "apoc.coll.remove(coll :: LIST<ANY>, index :: INTEGER, length = 1 :: INTEGER) :: LIST<ANY>",
        "The list without some items from a position on.", Remove),
    Apoc("apoc.coll.removeAll(list1 :: LIST<ANY>, list2 :: LIST<ANY> | NULL) :: LIST<ANY>",
         "The items of the first list that are not in the second, with their repetitions.",
         RemoveAll),
    Apoc("apoc.coll.runningTotal(list :: LIST<INTEGER | FLOAT>) :: LIST<ANY>",
         "For each number, the sum up to it. An empty list gives null.", RunningTotal),
    Apoc("apoc.coll.set(coll :: LIST<ANY>, index :: INTEGER, value :: ANY) :: LIST<ANY>",
         "The list with another value at a position.", Set),
    Apoc("apoc.coll.shuffle(coll :: LIST<ANY> | NULL) :: LIST<ANY>", "The items in a random order.",
         Shuffle, kRandom),
    Apoc("apoc.coll.sort(coll :: LIST<ANY> | NULL) :: LIST<ANY>",
         "The items in the order of ORDER BY.", Sort),
    Apoc("apoc.coll.sortMaps(list :: LIST<MAP | NODE | RELATIONSHIP> | NULL, prop :: STRING) :: "
         "LIST<ANY>",
         "Sorts maps by a key, in descending order unless ^ precedes the key. Null is the least "
         "value.",
         SortByKey),
    Apoc("apoc.coll.sortMulti(coll :: LIST<MAP | NODE | RELATIONSHIP>, orderFields = [] :: "
         "LIST<STRING>, limit = -1 :: INTEGER, skip = 0 :: INTEGER) :: LIST<ANY>",
         "As apoc.coll.sortMaps(), by several keys.", SortMulti),
    Apoc("apoc.coll.sortNodes(coll :: LIST<NODE> | NULL, prop :: STRING) :: LIST<ANY>",
         "Sorts nodes by a property, in descending order unless ^ precedes its name.", SortByKey),
    Apoc("apoc.coll.subtract(list1 :: LIST<ANY>, list2 :: LIST<ANY> | NULL) :: LIST<ANY>",
         "The distinct items of the first list that are not in the second.",
         DistinctOfFirst<false>),
    Apoc("apoc.coll.sum(coll :: LIST<INTEGER | FLOAT | NULL>) :: FLOAT",
         "The sum of the numbers, or null if there are none.", Sum<false>),
    Apoc("apoc.coll.sumLongs(coll :: LIST<INTEGER | FLOAT>) :: INTEGER",
         "The sum of the numbers, without their fractions.", SumLongs),
    Apoc("apoc.coll.toSet(coll :: LIST<ANY>) :: LIST<ANY>", "The distinct items.", ToSet),
    Apoc("apoc.coll.union(list1 :: LIST<ANY> | NULL, list2 :: LIST<ANY> | NULL) :: LIST<ANY>",
         "The distinct items of both lists.", OfBothLists<Union>),
    Apoc("apoc.coll.unionAll(list1 :: LIST<ANY> | NULL, list2 :: LIST<ANY> | NULL) :: LIST<ANY>",
         "All items of both lists.", OfBothLists<UnionAll>),
    Apoc("apoc.coll.zip(list1 :: LIST<ANY>, list2 :: LIST<ANY>) :: LIST<ANY>",
         "Each item of the first list paired with that of the second at its position.", Zip),
    Apoc("apoc.convert.toSet(list :: ANY) :: LIST<ANY>",
         "The distinct items of apoc.convert.toList().", ToSet),
};

}  // namespace
}  // namespace library

absl::Span<const FunctionSpec> ApocCollFunctions() { return library::kApocCollFunctions; }

}  // namespace graphdb::cypher
