// Checks the functions of APOC against tables of expressions and their results. The expected values
// follow from the documentation and the source of APOC 5. Those of date patterns were printed by
// Java 17 in the US locale.
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "core/cypher/testing/run_query.h"
#include "gtest/gtest.h"

namespace graphdb::cypher {
namespace {

constexpr char kOrchard[] =
    "CREATE (a:Tree {name: 'oak', age: 90})-[:HAS {side: 'left', size: 2}]->"
    "(b:Limb:Old {name: 'low', age: 40})-[:HAS {side: 'up', size: 1}]->(:Leaf {name: 'tip'}), "
    "(a)<-[:SITS]-({name: 'owl'})";

// Each line is `expression => result`, or has `!` and a part of the error in place of the result. A
// line that begins with a space continues the one before it.
void ExpectApocResults(absl::string_view table, absl::string_view before = "RETURN ") {
  MemoryGraph graph;
  ASSERT_TRUE(RunQuery(graph, kOrchard).ok());
  std::vector<std::string> lines;
  for (const absl::string_view line : absl::StrSplit(table, '\n', absl::SkipEmpty())) {
    if (line[0] != ' ') lines.emplace_back();
    absl::StrAppend(&lines.back(), line);
  }
  for (const std::string& line : lines) {
    const std::vector<std::string> sides = absl::StrSplit(line, " => ");
    ASSERT_EQ(sides.size(), 2u) << line;
    const auto result = RunQuery(graph, absl::StrCat(before, sides[0]));
    if (sides[1][0] == '!') {
      EXPECT_TRUE(absl::StrContains(result.status().message(), sides[1].substr(1)))
          << line << ": " << result.status();
      continue;
    }
    const auto expected = RunQuery(graph, "RETURN " + sides[1]);
    ASSERT_TRUE(expected.ok()) << line << ": " << expected.status();
    const bool has_one = result.ok() && result->rows.size() == 1;
    EXPECT_EQ(has_one ? result->rows[0][0].ToString() : result.status().ToString(),
              expected->rows[0][0].ToString())
        << line;
  }
}

TEST(ApocFunctionsTest, NullArguments) {
  ExpectApocResults(R"~(
[apoc.coll.duplicates(null), apoc.coll.duplicatesWithCount(null)] => [[], []]
[apoc.coll.frequencies(null), apoc.coll.frequenciesAsMap(null)] => [[], {}]
[apoc.coll.shuffle(null), apoc.coll.randomItems(null, 2)] => [[], []]
[apoc.coll.partition(null, 2), apoc.coll.combinations(null, 1)] => [[], []]
[apoc.coll.containsDuplicates(null), apoc.coll.different(null)] => [false, false]
[apoc.coll.isEqualCollection(null, null), apoc.coll.isEqualCollection([], null)] => [true, false]
[apoc.coll.union(null, null), apoc.coll.union([7, 7], null)] => [null, [7, 7]]
[apoc.coll.unionAll(null, null), apoc.coll.disjunction(null, [7, 7])] => [null, [7, 7]]
[apoc.coll.contains([null], null), apoc.coll.indexOf([null], null)] => [true, -1]
[apoc.coll.toSet(null), apoc.coll.sum(null), apoc.coll.randomItem(null)] => [null, null, null]
[apoc.map.setKey(null, 'k', 1), apoc.map.setEntry({k: 1}, null, 2)] => [{k: 1}, {k: 1}]
[apoc.map.setPairs(null, [['k', 1]]), apoc.map.setValues(null, ['k', 1])] => [{k: 1}, {k: 1}]
[apoc.map.setLists(null, ['k'], [1]), apoc.map.removeKey({k: 1}, null)] => [{k: 1}, {k: 1}]
[apoc.map.fromPairs([[null, 1]]), apoc.map.fromValues([null, 1])] => [{}, {}]
[apoc.map.values(null), apoc.map.values({k: null}, ['k', 'x'])] => [[], [null]]
[apoc.text.indexOf('a', null), apoc.text.indexesOf('a', null)] => [-1, []]
[apoc.text.split('a', ',', null), apoc.text.slug('a b', null)] => [null, null]
[apoc.text.format('%d', null), apoc.text.sorensenDiceSimilarity('a', 'a', null)] => ['%d', null]
[apoc.meta.cypher.types(null), apoc.nodes.connected(null, null)] => [{}, false]
[apoc.any.properties(4), apoc.any.property('text', 'k')] => [null, null]
[apoc.date.convert(4000, null, 's'), apoc.date.parse('  ')] => [4, null]
[apoc.convert.fromJsonMap(''), apoc.json.path(null), apoc.convert.toSet(null)] => [null, null, null]
labels(apoc.create.vNode(null)) => []
)~");
}

TEST(ApocFunctionsTest, ListsAndMaps) {
  ExpectApocResults(R"~(
apoc.coll.sortMaps([{k: 2}, {}, {k: 1}], '^k') => [{}, {k: 1}, {k: 2}]
apoc.coll.sortMulti([{k: 1}, {}, {k: 2}], ['k']) => [{k: 2}, {k: 1}, {}]
[apoc.coll.combinations([4, 5], 0, 2), apoc.coll.combinations([4, 5], 1, 3)] => [[], []]
apoc.coll.combinations([4, 5], 1, 2) => [[4], [5], [4, 5]]
[apoc.coll.runningTotal([0.5, 1.5, 2]), apoc.coll.runningTotal([])] => [[0.5, 2, 4], null]
[apoc.coll.zip([4], []), apoc.coll.zip([4, 5], [6])] => [[], [[4, 6], [5, null]]]
[apoc.coll.min([null, 4, 'a', 2.5]), apoc.coll.max(['a', 4, 'b'])] => [2.5, 'b']
[apoc.coll.contains([[null]], [null]), apoc.coll.contains([0 / 0.0], 0 / 0.0)] => [true, true]
apoc.coll.sort([i IN range(0, 4999) | i * 7 % 5000]) = range(0, 4999) => true
[m IN apoc.coll.sortMaps([i IN range(0, 2999) | {i: i, k: i % 2}], '^k') | m.i]
 = range(0, 2999, 2) + range(1, 2999, 2) => true
apoc.coll.dropDuplicateNeighbors([null, 4, null, null]) => [4, null]
apoc.coll.frequenciesAsMap([['a'], ['a']]) => {`[a]`: 2}
apoc.map.clean({a: 0, b: false, c: 1}, [], ['0', 'false']) => {c: 1}
apoc.map.groupBy([{k: 1}, 7, null], 'k') => {`1`: {k: 1}}
apoc.map.removeKeys({a: {x: 1}, b: [{x: 1}, 2], c: {}}, ['x'], {recursive: true}) => {b: [2]}
apoc.map.removeKey({x: 1, a: {x: 1, y: 2}}, 'x', {recursive: true}) => {a: {y: 2}}
apoc.map.removeKeys({x: 1, a: {}, b: []}, ['x']) => {a: {}, b: []}
apoc.map.sortedProperties({`Ö`: 1, `ä`: 2}) => [['ä', 2], ['Ö', 1]]
)~");
}

TEST(ApocFunctionsTest, Aggregates) {
  ExpectApocResults(R"~(
[] AS x RETURN [apoc.agg.product(x), apoc.agg.median(x)] => [0.0, null]
[2, null, 4] AS x RETURN [apoc.agg.product(x), apoc.agg.median(x)] => [8, 3.0]
[2, 0.25] AS x RETURN apoc.agg.product(x) => 0.5
[5, 'a', 1, 2] AS x RETURN apoc.agg.median(x) => 2.0
[[null, 9], ['a', 1]] AS x RETURN apoc.agg.maxItems(x[0], x[1]) => {items: ['a'], value: 1}
)~",
                    "UNWIND ");
}

TEST(ApocFunctionsTest, Text) {
  ExpectApocResults(R"~(
[apoc.text.indexOf('graph', 'ap', 0, 3), apoc.text.indexOf('graph', 'ap', 0, 4)] => [-1, 2]
[apoc.text.indexOf('', ''), apoc.text.indexesOf('graph', 'ap', 0, 3)] => [0, [2]]
apoc.text.indexesOf('äö', '') => [0, 1]
[apoc.text.capitalizeAll(' to  be '), apoc.text.decapitalizeAll('TO BE ')] => ['To  Be', 'tO bE']
[apoc.text.snakeCase('MAX_SIZE'), apoc.text.snakeCase('toXML')] => ['max-size', 'to-x-m-l']
[apoc.text.toUpperCase('maxSize 2'), apoc.text.toUpperCase('toXML')] => ['MAX_SIZE_2', 'TO_X_M_L']
[apoc.text.camelCase('MAX_SIZE'), apoc.text.upperCamelCase('été là')] => ['maxSize', 'ÉtéLà']
[apoc.text.swapCase('Maß'), apoc.text.clean('m² Öl')] => ['mAß', 'm²oel']
[apoc.text.hexValue(-2), apoc.text.byteCount('aä', 'UTF-16')] => ['FFFFFFFE', 6]
apoc.text.replace('abcdefghij', apoc.text.repeat('(.)', 10), '$10$11') => 'ja1'
apoc.text.sorensenDiceSimilarity('ii', 'II', 'tr') => 0.0
apoc.text.sorensenDiceSimilarity(' a  b', 'A B') => 1.0
apoc.text.format('%,d|%(d|% d|%,010.1f', [1234567, -5, 5, -1234.55])
 => '1,234,567|(5)| 5|-001,234.6'
apoc.text.format('%,.2f', [1234.5], 'de') => '1.234,50'
apoc.text.format('%.0f %.2f %.1f %.20f', [0.5, 1.005, 0.004, 0.1])
 => '1 1.01 0.0 0.10000000000000000000'
apoc.text.format('%.1e %E %g %.2g', [1.25, 0.0, 12.5, 999.0])
 => '1.3e+00 0.000000E+00 12.5000 1.0e+03'
apoc.text.format('%#06x %<o %S %B %-3s|', [255, 'a', null, 'b']) => '0x00ff 377 A FALSE b  |'
apoc.text.format('%s %s %f', [['a', 1], {k: 'v'}, 1 / 0.0]) => '[a, 1] {k=v} Infinity'
size(apoc.text.format('%2000s', ['a'])) => 2000
)~");
}

// The texts have many chunks, which end at different places within the repeated part.
TEST(ApocFunctionsTest, ALongTextGivesWhatItsPartsGive) {
  for (const std::string call : {"apoc.text.clean(", "apoc.text.swapCase(", "normalize(",
                                 "apoc.text.urlencode(", "apoc.text.upperCamelCase("}) {
    ExpectApocResults(absl::StrCat(call, "apoc.text.repeat(t, 3000)) = apoc.text.repeat(", call,
                                   "t), 3000) => true"),
                      "WITH 'ΟΔΟΣ ΑΣ.Α u\\u0323\\u0308 \\u1100\\u1161\\u11a8 ' AS t RETURN ");
  }
  // FIPS 180 has the digest of a million letters a.
  ExpectApocResults(R"~(
apoc.util.sha1([apoc.text.repeat('a', 999999), 'a']) => '34aa973cd4c4daa4f61eeb2bdbad27316534016f'
apoc.text.indexOf(apoc.text.repeat('ä', 9000) + 'x', 'x') => 9000
)~");
}

TEST(ApocFunctionsTest, DigestsTakeTheTextsThatJavaGives) {
  ExpectApocResults(R"~(
apoc.util.md5([['a', null, [1.0]]]) = apoc.util.md5(['[a, , [1.0]]']) => true
apoc.util.sha1([{b: ['x'], a: null}]) = apoc.util.sha1(['{a=, b=[x]}']) => true
apoc.util.sha256([localTime('09:30')]) = apoc.util.sha256(['09:30']) => true
)~");
}

TEST(ApocFunctionsTest, WritesAndReadsJson) {
  ExpectApocResults(R"~(
apoc.convert.toJson([1e10, 0 / 0.0, localTime('09:30'), '\u001f/']) =>
 '[1.0E10,"NaN","09:30","\\' + 'u001F/"]'
apoc.convert.toJson(point({x: 1, y: 2})) => '{"crs":"cartesian","x":1.0,"y":2.0,"z":null}'
apoc.convert.toSortedJsonMap({b: 1, C: 2, a: 3}) => '{"a":3,"b":1,"C":2}'
apoc.convert.toSortedJsonMap({b: 1, C: 2}, false) => '{"C":2,"b":1}'
apoc.convert.fromJsonMap("{a: 'x', /* c */ $b_1: [-INF], 'c': {}} // end") =>
 {a: 'x', `$b_1`: [-1 / 0.0], c: {}}
apoc.convert.fromJsonList('["\\q\\n", -0.5e1, 18446744073709551616] more') =>
 ['q\n', -5.0, 18446744073709551616.0]
apoc.convert.fromJsonList('["\\' + 'ud83d\\' + 'ude00"]') => ['😀']
apoc.convert.fromJsonList('[1,]') => !not valid JSON, at byte 4
apoc.convert.fromJsonMap('{a: 1, /* c */ b: ?}') => !not valid JSON, at byte 19
apoc.convert.fromJsonList("[null, 1e999, 'a\"b', Infinity, null]")
 => [null, 1 / 0.0, 'a"b', 1 / 0.0, null]
apoc.convert.fromJsonList('["\\' + 'ud83dx"]') => ['\ufffdx']
apoc.convert.fromJsonList('[{"a":1}]', '.a') => [1]
apoc.convert.fromJsonMap('{"a":{"b":1}}', '.a') => {b: 1}
[apoc.json.path('12,3'), apoc.json.path('{"it\'s": 1}', "$['it's']")] => [12, 1]
apoc.convert.fromJsonList("['a' 1]") => !not valid JSON
apoc.convert.fromJsonList('[1 2]') => !not valid JSON
apoc.convert.fromJsonList('[01]') => !not valid JSON
apoc.convert.fromJsonList('["a') => !not valid JSON
apoc.convert.fromJsonList(apoc.text.repeat('[', 9999)) => !nesting_depth_max
)~");
}

TEST(ApocFunctionsTest, JsonPaths) {
  ExpectApocResults(R"~(
'$.shop.z') => 7
'shop.items[-1].name') => 'ink'
'$["shop"].missing.deeper') => null
'$.shop.items[*].tags') => [['a', 'b'], null, []]
'$.shop.items[*].tags', []) => [['a', 'b'], []]
'$..price') => [null, null, 3, 12.5, 8]
'.price', []) => [3, 12.5, 8]
'$.shop.*')[0] => 7
'$..items[0,2].name') => ['pen', 'ink']
'$.shop.items[1:].name') => ['pad', 'ink']
'$.shop.items[:-2].name') => ['pen']
'$.shop.items[0]["name", "size"]') => {name: 'pen', size: null}
'$.shop.items[?(@.tags)].name') => ['pen', 'ink']
'$.shop.items[?(!@.tags)].name') => ['pad']
'$..items[?(@.price > $.shop.z && @.name != "pad")].name') => ['ink']
'$..[?(@.price<5 || (@.name =~ /P.D/i))].name') => ['pen', 'pad']
'$..items[?(@.name in ["ink", "x"])].price') => [8]
'$..items[?("b" in @.tags)].price') => [3]
'$..items[?(@.tags empty true)].price') => [8]
'$..items[?(@.tags subsetof ["a", "x"])].price') => [8]
'$..items[?(@.tags anyof ["a", "x"])].price') => [3]
'$..items[?(@.tags noneof ["a", "x"])].price') => [8]
'$..items[?(@.name contains "n" && @.name size 3)].price') => [3, 8]
'$..items[?(@.tags.length() == 2)].price') => [3]
'$..tags[?(@ == "a")]') => ['a']
'$.shop.items[?(@.price == 0)]') => []
'$.shop.items.length()') => 3
'$..items.length()') => 3
'$..price.sum()') => 23.5
'$.shop.keys()') => ['z', 'items']
'$.shop.z', ['ALWAYS_RETURN_LIST']) => [7]
'$..tags[1]', ['AS_PATH_LIST']) => ["$['shop']['items'][0]['tags'][1]"]
'$.shop.y', []) => !nothing at the path
'$..items[*].tags', ['REQUIRE_PROPERTIES']) => !nothing at the path
'$', ['OTHER']) => !Invalid pathOptions
'$.shop[?(@.z ==') => !not valid
'$[?' + apoc.text.repeat('(', 99)) => !levels in a filter
)~",
                    R"~(RETURN apoc.json.path('{shop: {z: 7, items: [
                      {name: "pen", price: 3, tags: ["a", "b"]}, {name: "pad", price: 12.5},
                      {name: "ink", price: 8, tags: []}]}}', )~");
}

TEST(ApocFunctionsTest, FormatsAsSimpleDateFormat) {
  ExpectApocResults(R"~(
1609459200000, 'ms', 'YYYY-MM-dd ww W F u D', 'UTC') => '2021-01-01 01 1 1 5 1'
1640563200000, 'ms', 'YY yy Y ww G', 'UTC') => '22 21 2022 01 AD'
1625140800005, 'ms', 'z zzzz Z X XX mmXXX', 'Europe/Paris')
 => 'CEST Central European Summer Time +0200 +02 +0200 00+02:00'
1610000000000, 'ms', 'z zzzz X mmXXX', 'Asia/Kolkata') => 'IST India Standard Time +05 43+05:30'
1610000000000, 'ms', 'z zzzz', 'Australia/Sydney') => 'AEDT Australian Eastern Daylight Time'
1625140800005, 'ms', 'z Z', 'PST') => 'PDT -0700'
1625140800005, 'ms', 'z', 'GMT-3') => 'GMT-03:00'
1625140800005, 'ms', 'S SSSSSS k K h a', 'UTC') => '5 000005 12 0 12 PM'
1625140800005, 'ms', "MMMMM LLL EEEEE E ['o''clock']", 'UTC') => "July Jul Thursday Thu [o'clock]"
-62135769600000, 'ms', 'G yyyy-MM-dd HH:mm', 'Europe/Paris') => 'AD 0001-01-01 01:00'
-70000000000000, 'ms', 'G y D', 'UTC') => 'BC 250 292'
)~",
                    "RETURN apoc.date.format(");
}

TEST(ApocFunctionsTest, ParsesAsSimpleDateFormat) {
  ExpectApocResults(R"~(
'2021-02-30 25:61', 'ms', 'yyyy-MM-dd HH:mm', 'Europe/Paris') => 1614733260000
'2021-10-31 02:30', 'ms', 'yyyy-MM-dd HH:mm', 'Europe/Paris') => 1635643800000
'2021-03-28 02:30', 'ms', 'yyyy-MM-dd HH:mm', 'Europe/Paris') => 1616895000000
'0001-01-01', 'ms', 'yyyy-MM-dd', 'Europe/Paris') => -62135773200000
'2021-07-01 12 CET', 'ms', 'yyyy-MM-dd HH z', 'Europe/Paris') => 1625137200000
'2021-01-01 12 PDT', 'ms', 'yyyy-MM-dd HH z', 'Europe/Paris') => 1609527600000
'2021- 7- 1', 'ms', 'yyyy-MM-dd', 'Europe/Paris') => 1625090400000
'10:00:00.5', 'ms', 'HH:mm:ss.SSS', 'Europe/Paris') => 32400005
'2021-03-04', 'ms', 'YYYY-MM-dd', 'Europe/Paris') => 1609023600000
'2021 10 3', 'ms', 'YYYY ww u', 'Europe/Paris') => 1614726000000
'2021 May 2 Friday', 'ms', 'yyyy MMM F E', 'Europe/Paris') => 1620943200000
'12:15 am GMT-8:00', 'ms', 'hh:mm a z', 'Europe/Paris') => 29700000
'2044 BC', 'ms', 'y G', 'Europe/Paris') => -126639507600000
'20210704T0930+02:00!', 'ms', "yyyyMMdd'T'HHmmXXX", 'Europe/Paris') => 1625383800000
)~",
                    "RETURN apoc.date.parse(");
}

TEST(ApocFunctionsTest, FormatsAsDateTimeFormatter) {
  ExpectApocResults(
      R"~(
'G GGGG GGGGG u yy YYYY w W e c F g') => 'AD Anno Domini A 2021 21 2021 2 2 1 1 3 59217'
'QQ QQQ qqqq MMMMM LLL EEEEE eee') => '01 Q1 1st quarter J Jan S Sun'
'a B ppph SSSS A n N') => 'PM in the evening   7 1200 68706120 120000000 68706120000000'
'VV v vvvv z') => 'America/St_Johns NT Newfoundland Time NST'
'O OOOO X x xxx Z ZZZZ ZZZZZ') => 'GMT-3:30 GMT-03:30 -0330 -0330 -03:30 -0330 GMT-03:30 -03:30'
"yyyy[-MM['x']]") => '2021-01x'
'BASIC_ISO_DATE') => '20210103-0330'
'ISO_DATE') => '2021-01-03-03:30'
'ISO_WEEK_DATE') => '2020-W53-7-03:30'
'ISO_ORDINAL_DATE') => '2021-003-03:30'
'ISO_INSTANT') => '2021-01-03T22:35:06.120Z'
'ISO_TIME') => '19:05:06.12-03:30'
'RFC_1123_DATE_TIME') => 'Sun, 3 Jan 2021 19:05:06 -0330'
)~",
      "RETURN apoc.temporal.format(datetime('2021-01-03T19:05:06.12[America/St_Johns]'), ");
}

TEST(ApocFunctionsTest, ParsesAsDateTimeFormatter) {
  ExpectApocResults(R"~(
'31.02.99', 'dd.MM.yy', 'uuuu-MM-dd[ HH]') => '2099-02-28'
'2021-05-06 24:00', 'yyyy-MM-dd[ HH:mm]', 'MM-dd[ HH]') => '05-07 00'
'2021-01-1', 'YYYY-ww-e', 'uuuu-MM-dd') => '2020-12-27'
'930', 'Hmm', 'hh:mm a') => '09:30 AM'
'2021-07-01 10 PST', 'uuuu-MM-dd HH z', 'VV') => 'America/Los_Angeles'
'10 +02', 'HH X', 'HH[ VV][ xxx]') => '10 +02:00'
)~",
                    "RETURN apoc.date.convertFormat(");
}

// The clock stands at the start of 1970, which decides the century of a year of two digits.
TEST(ApocFunctionsTest, DurationsAndZones) {
  ExpectApocResults(R"~(
apoc.temporal.format(duration('P1Y2M10DT30H4M5.06S'), "y'y' MM w d HH:mm:ss.SSS")
 => '1y 02 1 10 30:04:05.060'
apoc.temporal.formatDuration(duration('P3DT0.5S'), 'iso_date_time') => '0000-00-03T00:00:00.5'
apoc.temporal.formatDuration(duration('PT2M'), 'A [x]') => '120000 [x]'
apoc.temporal.format(date('2021-05-06'), 'dd[ HH]') => '06'
apoc.temporal.format(date('2021-05-06'), 'dd HH') => !has no field 'H'
apoc.temporal.toZonedTemporal('2021 10 +01', 'yyyy HH X', 'Asia/Tokyo')
 => datetime('2021-01-01T18:00[Asia/Tokyo]')
apoc.date.field(0, 'weekday') => 4
[x IN ['89', '91'] | apoc.date.format(apoc.date.parse(x, 'd', 'yy'), 'd', 'yyyy')]
 => ['1989', '1891']
)~");
}

TEST(ApocFunctionsTest, Elements) {
  ExpectApocResults(R"~(
[apoc.convert.toList(p) = [owl, r, oak], apoc.convert.toSet(p) = [owl, r, oak]] => [true, true]
apoc.convert.toJson(owl) = '{"id":"' + id(owl) + '","type":"node","properties":{"name":"owl"}}'
 => true
apoc.convert.fromJsonMap(apoc.convert.toJson(r)).end.labels => ['Tree']
apoc.convert.toSortedJsonMap(oak) => '{"age":90,"name":"oak"}'
[apoc.nodes.connected(oak, oak), apoc.nodes.connected(oak, null)] => [true, false]
length(apoc.path.slice(p, 0, -2)) => 0
)~",
                    "MATCH p = (owl)-[r:SITS]->(oak) RETURN ");
}

TEST(ApocFunctionsTest, Trees) {
  ExpectApocResults(R"~(
apoc.convert.toTree(paths) YIELD value AS v RETURN [v.name, v.sits[0].name, v.has[0].has[0].name]
 => ['oak', 'owl', 'tip']
apoc.paths.toJsonTree(paths[..1]) YIELD value AS v RETURN [v.name, v.sits[0].name] => ['owl', 'oak']
apoc.convert.toTree(paths, true, {nodes: {Tree: ['age'], Old: ['-age']}}) YIELD value AS v
 RETURN [v.name, v.age, v.has[0].name, v.has[0].age] => [null, 90, 'low', null]
apoc.paths.toJsonTree(paths[1..], false, {rels: {HAS: ['size']}}) YIELD value AS v
 RETURN [v.HAS[0].`HAS.size`, v.HAS[0].`HAS.side`, size(v.HAS)] => [2, null, 1]
apoc.convert.toTree(paths, true, {nodes: {Tree: ['age', '-name']}}) YIELD value RETURN value
 => !with and without a minus
apoc.convert.toTree(null) YIELD value RETURN value => {}
)~",
                    "MATCH p = (:Tree)-[*]-(n) WITH p ORDER BY n.name = 'owl' DESC, length(p) "
                    "WITH collect(p) AS paths CALL ");
}

// A function that counted all its work beforehand would be interrupted only a few times.
TEST(ApocFunctionsTest, LongCallsCanBeStoppedAsTheyGo) {
  MemoryGraph graph;
  const DatumList arguments =
      RunQuery(graph, "RETURN apoc.text.repeat('Ab a ', 40000), range(1, 150000)")
          .value()
          .rows.at(0);
  for (const char* call :
       {"apoc.text.clean(t)", "apoc.text.snakeCase(t)", "apoc.text.swapCase(t)", "normalize(t)",
        "apoc.text.slug(t)", "apoc.text.random(size(t))", "apoc.util.md5([t])", "split(t, ' ')",
        "apoc.text.replace(t, 'a', '')", "apoc.convert.toJson(t)", "apoc.coll.sort(l)",
        "apoc.coll.toSet(l)", "apoc.coll.frequencies(l)", "apoc.map.fromValues(l)",
        "apoc.json.path('[\"' + apoc.text.repeat(t, 20) + '\"]')",
        "apoc.json.path(apoc.convert.toJson([l[..500]]), '$[?(@ subsetof @)]')"}) {
    size_t interrupts = 0;
    Random random(1);
    RunOptions options;
    options.execute.random = &random;
    options.host.interrupt = [&interrupts](uint64_t) {
      ++interrupts;
      return absl::OkStatus();
    };
    options.parameters = {{"t", arguments[0]}, {"l", arguments[1]}};
    const auto result =
        RunQuery(graph, absl::StrCat("WITH $t AS t, $l AS l RETURN ", call), options);
    ASSERT_TRUE(result.ok()) << call << ": " << result.status();
    EXPECT_GE(interrupts, 12u) << call;
  }
}

TEST(ApocFunctionsTest, AnUnknownOptionGivesANotification) {
  MemoryGraph graph;
  std::vector<std::string> texts;
  RunOptions options;
  options.host.notify = [&texts](const Notification& one) { texts.push_back(one.description); };
  const auto result =
      RunQuery(graph, "RETURN apoc.map.removeKey({}, 'k', {recursive: true, deep: true})", options);
  ASSERT_TRUE(result.ok()) << result.status();
  EXPECT_EQ(texts, std::vector<std::string>{"apoc.map.removeKey() ignores the option 'deep'"});
}

}  // namespace
}  // namespace graphdb::cypher
