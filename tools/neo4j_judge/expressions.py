"""The grammar of expressions that need no graph: all operators and functions, and edge values."""

import math
from typing import Any

from prod.testing.launcher.packstream import Structure
from tools.neo4j_judge import values
from tools.neo4j_judge.grammar import Drawing, Grammar, table
from tools.neo4j_judge.terms import ANY, Term, join, optional

_HOUR = 3600
_NANOS = 10**9
_LEAP_DAY = 1_709_164_800  # 2024-02-29
_SPRING, _AUTUMN = 1_711_846_800, 1_729_990_800  # when the clocks of Zurich changed in 2024


def _structures(tag: int, *fields: Any) -> list[Structure]:
    return [Structure(tag, list(each) if isinstance(each, tuple) else [each]) for each in fields]


_VALUES: dict[str, list[Any]] = {
    "Bool": [True, False],
    "Int": [1, 0, -1, 2, 3, 5, 7, -7, 10, 12, 100, 255, 1000, 2**31 - 1, 2**31, -2**31, 2**53 + 1,
            2**63 - 1, -2**63],
    "Small": [1, 0, 2, 3, 4, 7, -1, -2, -5, 12],
    "Float": [1.5, 0.0, -0.0, 1.0, -1.0, 0.1, 0.5, -0.5, 2.5, -2.5, 2.675, 3.0, 0.95, 123.456,
              1e-3, 1e-4, 1e7, 1234567.125, 1e15, 2.0**53, 2.0**63, 1e300, 5e-324, math.inf,
              -math.inf, math.nan],
    "Str": ["a", "", " ", "b", "ab", "abc", "Abc", "aXbXc", "aaa", "a,b,,c,", ",", " a b ",
            "\ta\n", "a\r\nb", "\u00a0a\u2003", "Zürich", "ZÜRICH", "straße", "İı", "ΟΔΟΣ", "é",
            "e\u0301", "ﬁ", "日本", "a😀b", "😀", "\uffee", "it's", "\\", ".", "12", "true"],
    "Numeral": ["1", "-7", "+3", " 12", "12 ", "1.5", "-1.9", ".5", "5.", "1e3", "1E-2", "0x1F",
                "010", "1_000", "1,5", "1d", "2f", "1L", "NaN", "Infinity", "-Infinity", "inf", "-",
                "9223372036854775807", "9223372036854775808", "1e30", "٣", "TRUE", " false ", "no"],
    "Ints": [[1], [], [1, 2, 3], [3, 1, 2, 1], [0, None, -1], [None], [2**63 - 1, 1]],
    "Strs": [["a"], [], ["a", "b"], ["b", "", "a"], ["X", ","], ["a", None]],
    "Vector": [[1.0, 2.0], [1, 0], [0, 0], [-0.5, 3], [0.1, 0.2, 0.3], [], [1e30, 1e30], [1, None]],
    "List": [[1], [], [1, 2.5], [1, 1.0], [1, "a", True], [[1, 2], [3]], [[], None], [{"a": 1}],
             ["1", "x", 2.7, False], [math.nan]],
    "Map": [{"a": 1}, {}, {"a": 1.0}, {"a": 2}, {"a": None}, {"a": 1, "b": "x"}, {"b": [1, 2]},
            {"a": {"b": 2}}, {"a b": 1}],
    "Key": ["a", "b", "c", ""],
    "Bytes": [b"\x01", b"", b"\x01\x02\x03", b"\xff"],
    "Date": _structures(values.DATE, 19782, 0, -1, 19753, 19722, 18628, 20087, -141427, -719528,
                        2932896),
    "LocalTime": _structures(values.LOCAL_TIME, 12 * _HOUR * _NANOS, 0, 24 * _HOUR * _NANOS - 1,
                             45_015_500_000_000, 9_000_000_123_000),
    "Time": _structures(values.TIME, (12 * _HOUR * _NANOS, 0), (13 * _HOUR * _NANOS, _HOUR),
                        (45_015_123_456_789, -19_800), (0, 18 * _HOUR),
                        (24 * _HOUR * _NANOS - 1, -_HOUR)),
    "LocalDateTime": _structures(values.LOCAL_DATETIME, (_LEAP_DAY, 0), (0, 0), (-1, _NANOS - 1),
                                 (_SPRING + 5400, 0), (_AUTUMN + 5400, 0),
                                 (1_706_704_215, 123_456_789)),
    "DateTime": [*_structures(values.DATETIME, (_LEAP_DAY, 0, 0), (_LEAP_DAY, 0, _HOUR),
                              (-1, 500_000_000, 0), (1_706_704_215, 123_456_789, -19_800)),
                 *_structures(values.ZONED_DATETIME, (_SPRING - 1, 0, "Europe/Zurich"),
                              (_AUTUMN - 1800, 0, "Europe/Zurich"), (_LEAP_DAY, 0, "UTC"),
                              (_AUTUMN + 1800, 0, "Europe/Zurich"),
                              (_LEAP_DAY, 1000, "America/New_York"))],
    "Duration": _structures(values.DURATION, (0, 1, 0, 0), (0, 0, 0, 0), (1, 0, 0, 0),
                            (0, 30, 0, 0), (0, 0, 24 * _HOUR, 0), (0, 0, _HOUR, 0), (0, 0, 0, 1),
                            (14, 3, 14_706, 789_000_000), (-1, 1, -1, 500_000_000),
                            (-13, -40, -90_061, 0)),
    "Point": [*_structures(values.POINT_2D, (7203, 1.0, 2.0), (7203, 0.0, 0.0), (7203, -3.5, 4.0),
                           (4326, 7.4, 46.9), (4326, -179.0, -10.0), (4326, 179.0, 90.0)),
              *_structures(values.POINT_3D, (9157, 1.0, 2.0, 3.0), (4979, 7.4, 46.9, 500.0),
                           (4979, 8.5, 47.4, 0.0))],
    "Field": [1, 2, 3, 4, 7, 12, 0, 13, 23, 29, 31, 53, 59, 60, 366, -1],
    "Year": [2024, 2023, 2020, 1970, 1, 0, -1, 10000],
    "Amount": [1, 0, -1, 2, 13, 45, 100, 1000, 0.5, 1.5, -1.5, 0.95, 0.1, 2.25],
    "Degrees": [1, 0, 7.4, -46.9, 90, 91, -180, 180, 181, 540.5],
    "Epoch": [0, 1, -1, 1500, _SPRING, 1_709_164_800_123, 2**63 - 1],
    "Percentile": [0.5, 0.0, 1.0, 0.25, 0.9, 1, 0, 1.5],
    "Zone": ["UTC", "Z", "+01:00", "-05:30", "+0200", "+02", "Europe/Zurich", "America/New_York",
             "America/New York", "Asia/Kolkata", "GMT", "GMT+02:00", "UTC+01:00", "Etc/GMT+5",
             "CET", "+19:00", "Nowhere"],
    "Offset": ["Z", "+01:00", "-05:30", "+0200", "-18:00", "UTC"],
    "Unit": ["day", "millennium", "century", "decade", "year", "weekYear", "quarter", "month",
             "week", "hour", "minute", "second", "millisecond", "microsecond", "DAY", "days"],
    "Mode": ["UP", "DOWN", "CEILING", "FLOOR", "HALF_UP", "HALF_DOWN", "HALF_EVEN", "up"],
    "Atom": r"""a b c A . . ü É ß 😀 \d \D \w \W \s \S \h \v \R \. \t \n \x61 \u00e9 \x{1F600} \0141
        \Qa,\E [a-c] [^a] [\w,] [^\s\d] [a-z&&[^b]] [a[X-Z]] [[:alpha:]] [ä-ü] \p{L} \pL \p{Lu}
        \P{Ll} \p{Alpha} \p{Upper} \p{Punct} \p{Space} \p{IsAlphabetic} \p{IsLatin} \p{IsHan}
        \p{InGreek} \p{javaLowerCase} [ (a)\1 (?=a) (?<!b)""".split(),
    "Repeat": ["", "*", "*", "+", "+", "?", "{2}", "{1,3}", "{2,}", "*?", "+?", "++"],
    "Anchor": ["^", "$", r"\b", r"\B", r"\A", r"\z", r"\Z"],
    "Group": ["(", "(?:", "(?i:", "(?-i:", "(?s:"],
    "Flags": ["", "", "", "(?i)", "(?i)", "(?iu)", "(?s)", "(?m)", "(?U)", "(?x)", "(?d)",
              "(?ism)"],
    "DateText": ["2024-02-29", "20240229", "2024-02", "202402", "2024", "2024-W09-4", "2024W094",
                 "2020-W53", "2024-060", "2024060", "2024-Q1-60", "2024Q2", "2024-2-9", "",
                 "2023-02-29", "+12024-01-01", "-0001-12-31", "2024-13-01", "24-02-29", "2024/2/9"],
    "ClockText": ["12:30", "12", "1230", "123015", "12:30:15", "12:30:15.5", "12:30:15,25", "1:2:3",
                  "23:59:59.999999999", "02:30", "24:00", "12:60", "12:30:15.1234567891"],
    "ZoneText": ["Z", "", "+01:00", "-0530", "+02", "z", "+01:00:30", "[Europe/Zurich]", "Z[UTC]",
                 "+01:00[Europe/Zurich]", "+02:00[Europe/Zurich]", "+19:00"],
    "DurationText": ["P1D", "PT0S", "P1Y2M3W4DT5H6M7.8S", "P1.5Y", "P0.5M", "P2.5W", "PT1.5H",
                     "PT0,5S", "-P1DT1H", "P-1M1D", "PT-0.5S", "+PT1M", "p1d", "P", "PT", "P1H",
                     "P1.5DT1H", "P0001-02-03T04:05:06", "P00010203T040506", "PT36H", "1 day"],
}

_TEMPLATES = table(r"""
Result:
  @Bool ;; @Bool ;; @Bool ;; @Int ;; @Int ;; @Float ;; @Str ;; @Str ;; @Str ;; @Ints ;; @Strs
  @List ;; @List ;; @Map ;; @Date ;; @LocalTime ;; @Time ;; @LocalDateTime ;; @DateTime ;; @DateTime
  @Duration ;; @Duration ;; @Point ;; @Inexact ;; @Choice ;; @Choice ;; @Match ;; @Match
Value:
  @Bool ;; @Int ;; @Int ;; @Float ;; @Float ;; @Str ;; @Str ;; @Ints ;; @List ;; @Map ;; @Instant
  @Duration ;; @Point ;; null
Number:
  @Int ;; @Float
Instant:
  @Date ;; @LocalTime ;; @Time ;; @LocalDateTime ;; @DateTime
Dated:
  @Date ;; @LocalDateTime ;; @DateTime
Clocked:
  @LocalTime ;; @Time ;; @LocalDateTime ;; @DateTime
Choice:
  coalesce(@Value, @Value) ;; nullIf(@Value, @Value) ;; nullIf(@Number, @Number) ;; head(@List)
  last(@List) ;; @List[@Small] ;; @Map[@Key] ;; @Map.a ;; @Map.a.b ;; @Bytes ;; @Bytes[@Small]
  CASE WHEN @Bool THEN @Value ELSE @Value END ;; CASE @Value WHEN @Value THEN 1 ELSE 2 END
  CASE @Number WHEN @Number, @Number THEN 1 WHEN > @Number THEN 2 WHEN IS NULL THEN 3 END
  CASE @Str WHEN STARTS WITH @Str THEN 1 WHEN IS TYPED STRING THEN 2 END
  @Point.@coordinate ;; @DateTime.@zoneField ;; @Time.@zoneField ;; (@Value + @Value)
Bool:
  (@Bool AND @Bool) ;; (@Bool OR @Bool) ;; (@Bool XOR @Bool) ;; (NOT @Bool)
  (NOT @Bool AND @Bool OR @Bool XOR @Bool) ;; (@Value @compare @Value) ;; (@Bool @compare @Bool)
  (@Number @compare @Number) ;; (@Number @compare @Number @compare @Number) ;; (@Str @compare @Str)
  (NOT @Number @compare @Number) ;; (@List @compare @List) ;; (@Ints @compare @Ints)
  (@Map @compare @Map) ;; (@Date @compare @Date) ;; (@Time @compare @Time)
  (@DateTime @compare @DateTime) ;; (@Instant @compare @Instant) ;; (@Duration @compare @Duration)
  (@Point @compare @Point) ;; (@Bytes = @Ints) ;; (@Bytes @compare @Bytes) ;; (@Value IS NULL)
  (@Value IS NOT NULL) ;; (@Value IN @List) ;; (@Number IN @Ints) ;; (@Str IN @Strs)
  (@Str STARTS WITH @Str) ;; (@Str ENDS WITH @Str) ;; (@Str CONTAINS @Str)
  (@Value IS :: @type) ;; (@Value IS NOT :: @type) ;; (@List IS :: LIST<@type>)
  (@Str IS @form NORMALIZED) ;; (@Str IS NOT NORMALIZED) ;; isNaN(@Number) ;; isEmpty(@List)
  isEmpty(@Str) ;; isEmpty(@Map) ;; toBoolean(@Numeral) ;; toBoolean(@Int) ;; toBoolean(@Bool)
  toBooleanOrNull(@Value) ;; @quantifier(x# IN @Ints WHERE @Bool<x#:Int>)
  @quantifier(x# IN @List WHERE x# @compare @Value) ;; point.withinBBox(@Point, @Point, @Point)
Int:
  (@Int + @Int) ;; (@Int - @Int) ;; (@Int * @Int) ;; (@Int / @Int) ;; (@Int % @Int) ;; (- @Int)
  (+ @Int) ;; (@Int - @Int * @Int % @Int) ;; abs(@Int) ;; sign(@Number) ;; size(@Str) ;; size(@List)
  size(@Bytes) ;; char_length(@Str) ;; character_length(@Str) ;; toInteger(@Number)
  toInteger(@Numeral) ;; toInteger(@Bool) ;; toIntegerOrNull(@Value) ;; toIntegerOrNull(@Numeral)
  @Ints[@Small] ;; head(@Ints) ;; last(@Ints) ;; coalesce(@Int, @Int) ;; @spelledInteger
  reduce(a# = @Int, x# IN @Ints | @Int<a#:Int,x#:Int>) ;; CASE WHEN @Bool THEN @Int ELSE @Int END
  @Dated.@dateField ;; @Clocked.@clockField ;; @Duration.@durationField ;; @DateTime.epochSeconds
  @DateTime.epochMillis
Float:
  (@Float + @Number) ;; (@Number - @Float) ;; (@Float * @Number) ;; (@Float / @Number)
  (@Number / @Float) ;; (@Float % @Number) ;; (@Number % @Float) ;; (- @Float) ;; abs(@Float)
  ceil(@Number) ;; floor(@Number) ;; round(@Number) ;; round(@Number, @Small) ;; sqrt(@Number)
  round(@Number, @Small, @Mode) ;; toFloat(@Number) ;; toFloat(@Numeral) ;; toFloatOrNull(@Value)
  pi() ;; e() ;; @spelledFloat
Inexact:
  (@Number ^ @Number) ;; (- @Small ^ @Small ^ @Small) ;; @curve(@Number) ;; @curve(@Number)
  @curve(@Number) ;; atan2(@Number, @Number) ;; point.distance(@Point, @Point)
  vector.similarity.cosine(@Vector, @Vector) ;; vector.similarity.euclidean(@Vector, @Vector)
Str:
  (@Str + @Str) ;; (@Str || @Str) ;; (@Str + @Number) ;; (@Number + @Str) ;; left(@Str, @Small)
  right(@Str, @Small) ;; substring(@Str, @Small) ;; substring(@Str, @Small, @Small)
  substring(@Str, @Int) ;; replace(@Str, @Str, @Str) ;; reverse(@Str) ;; toLower(@Str)
  lower(@Str)
  toUpper(@Str) ;; upper(@Str) ;; @trim(@Str) ;; @trim(@Str, @Str) ;; trim(@Str)
  trim(@side @Str FROM @Str) ;; trim(@side FROM @Str) ;; normalize(@Str) ;; normalize(@Str, @form)
  toString(@Number) ;; toString(@Bool) ;; toString(@Instant) ;; toString(@Duration)
  toString(@Point) ;; toStringOrNull(@Value) ;; valueType(@Value) ;; valueType(@List)
  @Strs[@Small] ;; reduce(a# = @Str, x# IN @Strs | @Str<a#:Str,x#:Str>) ;; @spelledString
Ints:
  [@Int, @Int] ;; range(@Small, @Small) ;; range(@Small, @Small, @Small) ;; (@Ints + @Ints)
  (@Ints + @Int) ;; (@Int + @Ints) ;; (@Ints || @Ints) ;; @Ints[@Small..@Small] ;; @Ints[..@Int]
  @Ints[@Int..] ;; tail(@Ints) ;; reverse(@Ints) ;; toIntegerList(@List)
  [x# IN @Ints WHERE @Bool<x#:Int>] ;; [x# IN @Ints | @Int<x#:Int>]
Strs:
  [@Str, @Str] ;; split(@Str, @Str) ;; split(@Str, @Str) ;; split(@Str, @Strs)
  toStringList(@List)
  [x# IN @Strs WHERE @Bool<x#:Str> | @Str<x#:Str>]
List:
  [@Value] ;; [@Value, @Value] ;; [@Value, @Value, @Value] ;; [@Number, @Number] ;; @Ints ;; @Strs
  (@List + @List) ;; (@List + @Value) ;; (@Value + @List) ;; (@List || @List) ;; tail(@List)
  @List[@Small..@Small] ;; reverse(@List) ;; toFloatList(@List) ;; toBooleanList(@List)
  COLLECT { UNWIND keys(@Map) AS k# RETURN k# ORDER BY k# }
Map:
  {a: @Value} ;; {a: @Value, b: @Value} ;; {b: @Number, a: @Number} ;; {a: @Int, a: @Int}
  properties(@Map) ;; [m# IN [@Map] | m# {.a, .c, d: @Value}][0]
  [m# IN [@Map] | m# {.*, a: @Value}][0]
Date:
  date(@DateText) ;; date(@Dated) ;; date({@dateFields}) ;; date({@dateFields})
  date({date: @Dated, @dateOverride}) ;; date.truncate(@Unit, @Dated)
  date.truncate(@Unit, @Dated, {@dateOverride}) ;; (@Date + @Duration) ;; (@Date - @Duration)
  (@Duration + @Date) ;; date(toString(@Date))
LocalTime:
  localtime(@ClockText) ;; localtime(@Clocked) ;; localtime({@clockFields})
  localtime({time: @Clocked, @clockOverride}) ;; localtime.truncate(@Unit, @Clocked)
  localtime.truncate(@Unit, @Clocked, {@clockOverride}) ;; (@LocalTime + @Duration)
  (@LocalTime - @Duration)
Time:
  time(@ClockText + @Offset) ;; time(@Clocked) ;; time({@clockFields, timezone: @Offset})
  time({time: @Clocked, timezone: @Offset}) ;; time({time: @Clocked, @clockOverride})
  time.truncate(@Unit, @Time) ;; time.truncate(@Unit, @Clocked, {@clockOverride})
  (@Time + @Duration) ;; (@Time - @Duration)
LocalDateTime:
  localdatetime(@DateText + 'T' + @ClockText) ;; localdatetime(@DateText)
  localdatetime(@DateTime)
  localdatetime({@dateFields, @clockFields}) ;; localdatetime({date: @Dated, time: @Clocked})
  localdatetime({datetime: @DateTime, @dateOverride}) ;; localdatetime({date: @Dated, @clockFields})
  localdatetime.truncate(@Unit, @Dated) ;; (@LocalDateTime + @Duration)
  (@LocalDateTime - @Duration)
DateTime:
  datetime('2024-03-31T' + @ClockText + @ZoneText) ;; datetime('2024-10-27T02:30' + @ZoneText)
  datetime(@DateText) ;; datetime(@LocalDateTime) ;; datetime(toString(@DateTime))
  datetime({@dateFields, timezone: @Zone}) ;; datetime({@dateFields, @clockFields})
  datetime({date: @Dated, time: @Clocked})
  datetime({date: @Dated, time: @Clocked, timezone: @Zone})
  datetime({datetime: @DateTime, timezone: @Zone})
  datetime({datetime: @DateTime, @clockOverride})
  datetime({datetime: @LocalDateTime, timezone: @Zone}) ;; datetime({epochMillis: @Epoch})
  datetime({epochSeconds: @Epoch, nanosecond: @Field, timezone: @Zone})
  datetime.fromepoch(@Epoch, @Epoch) ;; datetime.fromepochmillis(@Epoch)
  datetime.truncate(@Unit, @Dated) ;; datetime.truncate(@Unit, @Dated, {timezone: @Zone})
  datetime.truncate(@Unit, @DateTime, {@clockOverride}) ;; (@DateTime + @Duration)
  (@DateTime - @Duration)
Duration:
  duration(@DurationText) ;; duration({@amount: @Amount}) ;; duration(toString(@Duration))
  duration({months: @Amount, days: @Amount, seconds: @Amount}) ;; (@Duration + @Duration)
  (@Duration - @Duration) ;; (@Duration * @Amount) ;; (@Amount * @Duration) ;; (@Duration / @Amount)
  duration.@between(@Instant, @Instant) ;; duration.@between(@Dated, @Dated)
  duration.@between(@DateTime, @DateTime)
Point:
  point({x: @Number, y: @Number}) ;; point({x: @Degrees, y: @Degrees, z: @Degrees})
  point({longitude: @Degrees, latitude: @Degrees}) ;; point({x: @Degrees, y: @Degrees, @system})
  point({longitude: @Degrees, latitude: @Degrees, height: @Number}) ;; point({x: @Degrees})
  point({longitude: @Degrees, latitude: @Degrees, @system})
Match:
  (@Str =~ @Flags + @Regex) ;; (@Str =~ @Flags + '.*' + @Regex + '.*') ;; (@Str =~ @Str)
  (@Str =~ @Flags + @Atom + @Repeat) ;; (@Str =~ @Flags + '.*' + @Atom + '.*')
Regex:
  @Atom + @Repeat ;; @Atom + @Repeat + @Regex ;; '(' + @Regex + '|' + @Regex + ')' ;; @Atom + @Atom
  @Group + @Regex + ')' + @Repeat ;; @Anchor + @Regex ;; @Regex + @Anchor
compare:
  = ;; = ;; <> ;; < ;; <= ;; > ;; >=
quantifier:
  all ;; any ;; none ;; single
curve:
  sin ;; cos ;; tan ;; cot ;; asin ;; acos ;; atan ;; exp ;; log ;; log10 ;; degrees ;; radians
  haversin
trim:
  btrim ;; ltrim ;; rtrim
side:
  BOTH ;; LEADING ;; TRAILING
form:
  NFC ;; NFD ;; NFKC ;; NFKD
type:
  INTEGER ;; INT NOT NULL ;; FLOAT ;; STRING ;; BOOLEAN ;; MAP ;; DATE ;; ZONED DATETIME ;; NULL
  LOCAL TIME ;; DURATION ;; POINT ;; ANY ;; ANY NOT NULL ;; NOTHING ;; PROPERTY VALUE ;; LIST<ANY>
  LIST<INTEGER NOT NULL> ;; ANY<INTEGER | FLOAT> ;; STRING LIST ;; TIMESTAMP WITHOUT TIME ZONE
spelledInteger:
  0x1F ;; 0o17 ;; -0x8000000000000000 ;; 1_000 ;; 9223372036854775808
spelledFloat:
  .5 ;; 1e3 ;; 1E-2 ;; 1_0.2_5 ;; Inf ;; 1e999
spelledString:
  "a'b" ;; '\u00e9' ;; '\uD83D\uDE00' ;; '\b\f' ;; 'a\qb'
dateField:
  year ;; quarter ;; month ;; week ;; weekYear ;; day ;; ordinalDay ;; dayOfWeek ;; weekDay
  dayOfQuarter ;; quarterDay ;; hour ;; YEAR
clockField:
  hour ;; minute ;; second ;; millisecond ;; microsecond ;; nanosecond ;; day
zoneField:
  timezone ;; offset ;; offsetMinutes ;; offsetSeconds
durationField:
  years ;; quarters ;; months ;; weeks ;; days ;; hours ;; minutes ;; seconds ;; milliseconds
  microseconds ;; nanoseconds ;; quartersOfYear ;; monthsOfQuarter ;; monthsOfYear ;; daysOfWeek
  minutesOfHour ;; secondsOfMinute ;; millisecondsOfSecond ;; microsecondsOfSecond
  nanosecondsOfSecond ;; day
amount:
  days ;; years ;; quarters ;; months ;; weeks ;; hours ;; minutes ;; seconds ;; milliseconds
  microseconds ;; nanoseconds ;; day
between:
  between ;; between ;; inMonths ;; inDays ;; inSeconds
dateFields:
  year: @Year ;; year: @Year, month: @Field ;; year: @Year, month: @Field, day: @Field
  year: 2024, month: 3, day: 31 ;; year: @Year, week: @Field, dayOfWeek: @Field
  year: @Year, ordinalDay: @Field ;; year: @Year, quarter: @Field, dayOfQuarter: @Field
  year: @Year, day: @Field
dateOverride:
  day: @Field ;; month: @Field ;; year: @Year ;; week: @Field ;; dayOfWeek: @Field
  ordinalDay: @Field ;; quarter: @Field
clockFields:
  hour: @Field ;; hour: @Field, minute: @Field ;; hour: 2, minute: @Field, second: @Field
  hour: 1, minute: 2, second: 3, millisecond: @Field, nanosecond: @Field ;; hour: 1, second: @Field
clockOverride:
  hour: @Field ;; minute: @Field ;; second: @Field ;; millisecond: @Field ;; microsecond: @Field
  nanosecond: @Field
coordinate:
  x ;; y ;; z ;; longitude ;; latitude ;; height ;; crs ;; srid
system:
  crs: 'wgs-84' ;; crs: 'cartesian' ;; crs: 'WGS-84-3D' ;; srid: 4326 ;; srid: 7203 ;; srid: 1
Rows:
  [@Value, @Value, @Value, @Value] ;; [@Number, @Number, @Number] ;; [@Map, @Map, @Map] ;; @List
  [@List, @List, @List] ;; [@Str, @Str, @Str] ;; [@Instant, @Instant, @Instant] ;; @Ints
  [@Duration, @Duration, @Duration] ;; [@Point, @Point, @Point] ;; [@DateTime, @DateTime]
  [@Time, @Time]
Numbers:
  [@Number, @Number, @Number] ;; @Ints ;; @Vector ;; [@Small, @Small, @Amount, @Small]
fold:
  UNWIND @Rows AS x RETURN @aggregate(x) AS v ;; UNWIND @Rows AS x RETURN count(DISTINCT x) AS v
  UNWIND @Rows AS x WITH x ORDER BY x RETURN collect(x) AS v ;; UNWIND @Value AS x RETURN x AS v
  UNWIND @Rows AS x WITH x ORDER BY x DESC RETURN collect([x]) AS v
  UNWIND @Rows AS x RETURN DISTINCT x AS v ;; UNWIND @Rows AS x RETURN x AS v, count(*) AS n
  UNWIND [@Duration, @Duration] AS x RETURN sum(x) AS v, avg(x) AS w
  UNWIND @Numbers AS x RETURN percentileDisc(x, @Percentile) AS v
  UNWIND @Numbers AS x RETURN @statistic AS v
  UNWIND range(1, 4) AS x RETURN x SKIP @Small LIMIT @Small
  UNWIND @Rows AS x WITH x WHERE x @compare @Value RETURN x AS v
  RETURN @Value AS v UNION RETURN @Value AS v
aggregate:
  min ;; max ;; collect ;; count
statistic:
  avg(x) ;; sum(x) ;; stDev(x) ;; stDevP(x) ;; percentileCont(x, @Percentile) ;; avg(DISTINCT x)
""")

GRAMMAR = Grammar(_TEMPLATES, _VALUES, parameter_share=1, null_share=0.03, mistyped_share=0.015)


def statement(drawing: Drawing) -> Term:
    if drawing.chance(0.12):
        return drawing.term("fold", {}, 1)
    depth = drawing.random.choice((1, 1, 1, 2, 2, 3))
    if drawing.chance(0.93):
        return join("RETURN ", join(drawing.term("Result", {}, depth), kind=ANY), " AS v")
    kind = drawing.random.choice(("Int", "Float", "Str"))
    return join(optional(drawing.fill(f"UNWIND [@{kind}, @{kind}] AS u ", {})), "RETURN ",
                join(drawing.term("Result", {"u": kind}, depth), kind=ANY), " AS v")
