"""The deliberate differences from Neo4j. Each rule belongs to an entry in the manual's list."""

import dataclasses
import math
import operator
import re
import statistics
from fractions import Fraction
from typing import Any, Callable

from prod.testing.launcher.packstream import Structure
from tools.neo4j_judge import variants
from tools.neo4j_judge.compare import Aspect, Difference
from tools.neo4j_judge.values import DURATION, TIME, show

MANUAL = "docs/developing/from-neo4j.md"
# The judge recognizes these entries by running variants of a case.
OVERLAPPING_ROWS, UNUSED_ARGUMENTS = "Overlapping rows", "Unused arguments"
DELETED_ELEMENTS, INDEXED_VALUES = "Deleted elements", "Indexed values"
# Each rewrite keeps the meaning of a statement, but avoids the entry's defect of Neo4j.
REWRITES = {"Counts of patterns": variants.with_opaque_counts,
            "End of a collection": variants.with_opaque_collections,
            "Optional paths": variants.with_own_node_in_optional_paths,
            "Rounding": variants.with_large_integer_as_parameter,
            "Zones with a prefix": variants.with_plain_offsets,
            "Bytes": variants.with_positive_bytes_in_comparisons,
            "Negative times": variants.with_whole_seconds_for_dates,
            "Regular expressions": variants.with_explicit_start_of_text}
_FRACTION = re.compile(r"\d\.\d|(milli|micro|nano)second|[mM]illis")
_NANOS_APART_MAX = 1000
_NANOS_OF_FIELDS = (2_629_746 * 10**9, 86_400 * 10**9, 10**9, 1)  # a month has its average length


@dataclasses.dataclass(frozen=True)
class Rule:
    """It covers a difference of one of its aspects if all of its conditions hold."""
    entry: str  # the first column of a table under "Differences" in the manual
    aspects: tuple[Aspect, ...]
    # Regular expressions, which must be found:
    detail: str = ""
    neo4j: str = ""  # in Neo4j's error message
    graphdb: str = ""  # in GraphDB's error message
    statement: str = ""  # in the statement, with values in place of parameters
    # It must hold for each pair of unequal cells. Neo4j's is the first.
    cells: Callable[[Any, Any], bool] | None = None
    holds: Callable[[Difference], bool] | None = None

    def covers(self, difference: Difference) -> bool:
        first, second = difference.neo4j, difference.graphdb
        if difference.aspect not in self.aspects or not (
                re.search(self.detail, difference.detail) and re.search(self.neo4j, first.message)
                and re.search(self.graphdb, second.message)
                and re.search(self.statement, difference.statement.text)):
            return False
        if self.cells and not (len(first.rows) == len(second.rows) and all(
                show(a) == show(b) or self.cells(a, b)
                for rows in zip(first.rows, second.rows) for a, b in zip(*rows))):
            return False
        return not self.holds or self.holds(difference)


def _close_durations(a: Any, b: Any) -> bool:
    if not all(isinstance(each, Structure) and each.tag == DURATION for each in (a, b)):
        return False
    first, second = (sum(map(operator.mul, each.fields, _NANOS_OF_FIELDS)) for each in (a, b))
    return math.isclose(first, second, rel_tol=1e-15, abs_tol=_NANOS_APART_MAX)


def _an_hour_apart(a: Any, b: Any) -> bool:
    """Tells whether moving an operand by one hour can explain two unequal results."""
    if not (isinstance(a, Structure) and isinstance(b, Structure) and a.tag == b.tag):
        return isinstance(a, bool) and isinstance(b, bool)
    if a.tag == DURATION:
        return a.fields[0] == b.fields[0] and a.fields[3] == b.fields[3] and (
            abs(a.fields[1] - b.fields[1]) <= 1 and
            abs(a.fields[2] - b.fields[2]) in (0, 3600, 23 * 3600, 24 * 3600, 25 * 3600))
    hour = 3600 * (10**9 if a.tag == TIME else 1)
    return bool(abs(a.fields[0] - b.fields[0]) in (hour, 23 * hour) and
                a.fields[1:] == b.fields[1:])


def _lacks_its_second(a: Any, b: Any) -> bool:
    """Tells whether Neo4j has given 1 s + x for a duration x between -1 s and 0."""
    return (all(isinstance(each, Structure) and each.tag == DURATION for each in (a, b)) and
            b.fields[:3] == [0, 0, -1] and a.fields == [0, 0, 0, b.fields[3]])


def _close_beside_integers(a: Any, b: Any) -> bool:
    """Tells whether rounding to the precision of an integer below 2^32 explains two sums."""
    return isinstance(a, float) and isinstance(b, float) and abs(a - b) <= 2**-20


def _is_exact_aggregate(difference: Difference) -> bool:
    """Tells whether GraphDB has added or averaged numbers without any rounding in between."""
    found = re.fullmatch(
        r"UNWIND \[((?:[-\d_., ]|0[xo]\w+|null)+)\] AS x RETURN (sum|avg)\((DISTINCT )?x\)[ \w]*",
        difference.statement.text)
    if found is None:
        return False
    numbers = [Fraction(each if "." in each else int(each, 0))
               for each in found[1].split(", ") if each != "null"]
    distinct = set(numbers) if found[3] else numbers
    exact = sum(distinct) if found[2] == "sum" else statistics.mean(distinct)
    is_integer = found[2] == "sum" and "." not in found[1]
    return show(difference.graphdb.rows) == show([[int(exact) if is_integer else float(exact)]])


def _close_as_float32(a: Any, b: Any) -> bool:
    return isinstance(a, float) and isinstance(b, float) and math.isclose(a, b, abs_tol=1e-6)


def _same_floats_in_text(a: Any, b: Any) -> bool:
    first, second = (re.sub(r"\d\.\d+E-?\d+", lambda number: repr(float(number[0])), show(each))
                     for each in (a, b))
    return first == second


def _saturated(a: Any, b: Any) -> bool:
    """Tells whether Neo4j has cast a float that is no 64-bit integer as Java does."""
    if isinstance(a, list) and isinstance(b, list):
        return len(a) == len(b) and all(
            show(x) == show(y) or _saturated(x, y) for x, y in zip(a, b))
    return a in (0, 2**63 - 1, 2**63, -2**63) and (
        b is None or (isinstance(b, float) and not abs(b) < 2**63))


def _warns(difference: Difference) -> bool:
    return any(code.endswith(".RefusedByNeo4j") for code in difference.graphdb.notifications)


_ROWS, _REFUSED, _ERROR, _ACCEPTED = (
    (Aspect.ROWS,), (Aspect.REFUSED,), (Aspect.ERROR,), (Aspect.ACCEPTED,))
_SET_TWICE = r"\b(\w+)(?:\.|\[')(\w+)(?:'\])? = [^=]*, \1(?:\.|\[')\2\b"
_READS_NULLED_KEY = r"\{\.\*, a: null\}\]\[0\]\)?(\.a\b|\['a'\])"
_NOTIFICATION = (Aspect.NOTIFICATION,)
# After such an error of Neo4j, GraphDB goes on, and may fail for another reason.
_NEO4J_FAILS = (Aspect.ACCEPTED, Aspect.ERROR)

RULES = [
    Rule("Constraints", _NEO4J_FAILS, detail="^ConstraintValidationFailed", neo4j="already exists"),

    Rule("Rounding", _ROWS, cells=_close_durations,
         statement=r"[*/] .*duration|duration.* [*/] |duration\(.*\d\.\d|avg\("),
    Rule("Rounding", _ROWS, statement=r"9007199254740993.*percentile",
         cells=lambda a, b: None not in (a, b) and float(a) == float(b)),
    Rule("Rounding", _ROWS, statement=r"vector\.similarity", cells=_close_as_float32),
    Rule("Rounding", _ROWS, statement=r"(?=.*-214748364\d)(?=.*(sum|avg)\()",
         cells=_close_beside_integers),
    Rule("Rounding", _ROWS, statement="922337203685477580|0x[78]", holds=_is_exact_aggregate),
    Rule("Numbers as text", _ROWS, cells=_same_floats_in_text),
    Rule("Numbers as text", _ROWS, statement=r"toInteger\w*\('٣'\)"),
    Rule("Overflow", _REFUSED, graphdb=r"abs\(\) overflows|sum\(\) needs more|result of / needs"),
    Rule("Overflow", _REFUSED, statement="epochSeconds: 9223372036854775807"),
    Rule("Overflow", _ROWS, statement=r"(?=.*9\.223372036854776e18)(?=.*9223372036854775807)"),
    Rule("Overflow", _ROWS, statement=r"toInteger|round\(", cells=_saturated),
    Rule("Overflow", _ROWS, statement=r"point\.distance\(",
         cells=lambda a, b: a == math.inf and isinstance(b, float) and 1e154 < b < math.inf),
    Rule("Overflow", _ACCEPTED, neo4j="^integer, .*, is too large"),
    Rule("Overflow", _ACCEPTED, neo4j="^long overflow",
         statement=r"(?=.*toInteger\w*\()(?=.*(Infinity|e300|e18|1e30))"),
    Rule("Ranges", _ROWS, statement=r"^RETURN range\(",
         cells=lambda a, b: isinstance(a, list) and len(a) == 1 and b == []),
    Rule("Repeated hours", _ROWS, statement=r"2024-10-27T02:30(' \+ ')?\+01:00",
         cells=lambda a, b: show(a).startswith("datetime('2024-10-27T02:") and
         show(a).replace("+02:00[", "+01:00[") == show(b)),
    Rule("Repeated hours", _ROWS, statement=r"(?=.*(timezone: |duration\.\w+\(|\) [<>=]+ ))"
         r".*'2024-10-27T02:30('\)|(' \+ ')?\+01:00\[Europe)", cells=_an_hour_apart),
    Rule("Negative times", _ROWS,
         statement=r"truncate\('(millennium|century|decade)'.*(-0001|r: -1)"),
    Rule("Negative times", _ROWS, statement=r"\.epochSeconds",
         cells=lambda a, b: isinstance(b, int) and b < 0 and a == b + 1,
         holds=lambda difference: bool(_FRACTION.search(difference.statement.text))),
    Rule("Negative times", _ROWS, statement=r"duration\.inSeconds\(", cells=_lacks_its_second),
    Rule("Old dates", _ROWS, statement=r"(?=.*'CET')(?=.*('(-0001|0000|1582)-|year: -?[01]\b))"),
    Rule("Trimming", _ROWS, statement=r"rtrim\(|TRAILING ",
         cells=lambda a, b: isinstance(a, str) and len(a) == 1 and b == ""),
    Rule("Negative zero", _ROWS, statement=r"point\(|\(- ",
         cells=lambda a, b: show(a).replace("-0.0", "0.0") == show(b).replace("-0.0", "0.0")),
    Rule("Negative zero", _ROWS, statement=r"-0\.0.*(ORDER BY|percentile|m(in|ax)\()",
         cells=operator.eq),
    Rule("NaN", _ROWS, statement=r"NaN.*NaN.*count\(DISTINCT", cells=operator.gt),
    Rule("Null in a projection", _ROWS, statement=_READS_NULLED_KEY, cells=lambda a, b: b is None),
    Rule("Null in a projection", _ROWS, statement=r"\{\.\*, a: null\}.* \{\.a\b",
         cells=lambda a, b: isinstance(a, dict) and show(b) == show(a | {"a": None})),
    Rule("Null in a projection", _ACCEPTED, statement=_READS_NULLED_KEY + r"\.b\b",
         neo4j="^Type mismatch: expected a map"),
    Rule("Characters", _ROWS, statement="(?=.*😀)(?=.*[\ue000-\uffff]).* [<>]=? "),
    Rule("Characters", _ROWS, statement="😀", cells=lambda a, b: "?" in show(a)),
    Rule("Regular expressions", _REFUSED, statement=r"=~.*(\\1|\(\?=|\(\?<!|'\+\+')",
         graphdb="regular expression"),
    Rule("Regular expressions", (Aspect.ROWS, Aspect.REFUSED), statement=r"=~.*\[\[:alpha:"),
    Rule("Regular expressions", _ACCEPTED,
         neo4j="^Invalid Regex: (Illegal repetition|Unclosed character class)"),
    Rule("Regular expressions", _ROWS, statement=r"[^ -~].* =~ .*\\\\[bB]"),
    Rule("Regular expressions", _ROWS, statement=r"\\[nr].* =~ .*(\$|\^|\\\\Z)'"),

    Rule("Writes after batches", (Aspect.REFUSED, Aspect.ERROR, Aspect.GRAPH),
         graphdb="can write only inside"),
    Rule(DELETED_ELEMENTS, (Aspect.REFUSED, *_NEO4J_FAILS), detail="EntityNotFound",
         holds=lambda difference: any("DELETE " in each.text for each in difference.steps)),
    Rule("Division of a duration", _REFUSED, graphdb="duration cannot be divided by zero"),
    Rule("Fields of dates", (Aspect.REFUSED, Aspect.ERROR),
         graphdb="1 and 52, not 53|year must be an integer, not null"),

    Rule("Warned statements", _ACCEPTED, holds=_warns),
    Rule("Warned statements", _ERROR, neo4j="to be a map, but it was :`NO_VALUE`"),
    Rule("Warned statements", _NOTIFICATION, detail="^RefusedByNeo4j only from GraphDB"),
    Rule("Checks of types", _NEO4J_FAILS, detail="^SyntaxError", neo4j="^Type mismatch"),
    Rule("Checks of types", _ACCEPTED, statement=r"datetime\(",
         neo4j=r"^Cannot (get the time of|select datetime from): [-+]?\d+-\d\d-\d\d$"),
    Rule(UNUSED_ARGUMENTS, _REFUSED,
         statement=r"split\('', |SKIP .* LIMIT -|vector\.similarity.*[( ]null[,)]"),
    Rule(UNUSED_ARGUMENTS, _ACCEPTED, neo4j="not describing a valid point", statement="x: null"),
    Rule(UNUSED_ARGUMENTS, _REFUSED, graphdb="expected a boolean", statement=" (AND|OR) "),
    Rule(UNUSED_ARGUMENTS, _NEO4J_FAILS, neo4j="can not be stored in prop", statement=_SET_TWICE),
    Rule("Null arguments", _NEO4J_FAILS,
         neo4j=r"'range\(\)'.*NO_VALUE|^Invalid call sig.*NO_VALUE"),
    Rule("Null arguments", _NEO4J_FAILS, neo4j="^Step argument", statement=r"range\(.*null"),
    Rule("Other arguments", _NEO4J_FAILS,
         neo4j="Expected an integer between -2147483648|`trimCharacterString`|not a valid token|"
               "^Unsupported unit: (DAY|Months|Days)$|^Unknown field: quarters"),
    Rule("Temporal text", _NEO4J_FAILS, detail="^SyntaxError",
         statement=r"\+01:00:30|timezone: '\+02(00)?'|P1\.5DT1H"),
    Rule("Temporal text", _ACCEPTED, statement=r"\(toString\(",
         neo4j=r'^Text cannot be parsed.*\s+"[^"]*T[\d:.]+[-+]\d\d:\d\d:\d\d\['),
    Rule("Temporal text", _ACCEPTED, neo4j="offset do not match: 2024-03-31T02:"),
    Rule("Mixed syntax", _NEO4J_FAILS, detail="^SyntaxError",
         neo4j="^Mixing (label expression|variable-length)|not allowed in a MERGE clause"),
    Rule("Mixed syntax", _NEO4J_FAILS, detail="^SyntaxError", statement=r"\(- -Infinity",
         neo4j="^Invalid input 'Infinity': expected a number"),
    Rule("Internal errors", _NEO4J_FAILS,
         detail="^(ExecutionFailed|RuntimeUnsupported|UnknownError)",
         neo4j=r"This must not happen|in the slot configuration|^Index \d+ out of bounds|"
               "^key not found"),
    Rule("Internal errors", _NEO4J_FAILS, neo4j="^(LIMIT|SKIP): Invalid",
         statement=r"\}\[.*\.\."),

    Rule("Error codes", _ERROR, detail="^ExecutionFailed, (Argument|Type|ConstraintValid)"),
    Rule("Error codes", _ERROR, detail="^SyntaxError, (Argument|Type)Error",
         neo4j="not describing a valid point|must be a number in the range"),
    Rule("Other error codes", _ERROR, detail="^ExecutionFailed, TransactionStartFailed",
         neo4j="^Expected transaction state to be empty"),
    Rule("Other error codes", _ERROR, detail="^ArgumentError, Type", graphdb="a list with null"),
    Rule("Other error codes", _ERROR, detail="^(Type|Argument)Error, SyntaxError",
         statement=r"\(\{\w+: .*, timezone: ", graphdb="unknown time zone|an offset must be"),
    Rule("Other error codes", _ERROR, detail="^ArgumentError, Syntax",
         neo4j="^Zone offset hours not in|^Timezone and offset do not match"),
    Rule("Other error codes", _ERROR, detail="^(Syntax|Type)Error, Argu", statement="truncate",
         graphdb="unknown time zone|an offset must be"),
    Rule("Other error codes", _ERROR, neo4j=r"node `\w+` is missing",
         graphdb="MERGE can't use null"),
    Rule("Counters", (Aspect.COUNTERS,), detail="properties-set", statement=_SET_TWICE),
    Rule("Counters", (Aspect.COUNTERS,), detail="^nodes-deleted$",
         statement="DELETE .*IN TRANSACTIONS OF",
         holds=lambda difference: difference.neo4j.counters.get("nodes-deleted", 0) >
         difference.graphdb.counters.get("nodes-deleted", 0) > 0),
    Rule("Notifications", _NOTIFICATION,
         detail="^(FeatureDeprecationWarning|UnboundedVariableLengthPattern|"
                "SubqueryVariableShadowing|ExhaustiveShortestPath) only from Neo4j"),
    Rule("Notifications", _NOTIFICATION, detail=r"^Unknown\w+ only from Neo4j",
         holds=lambda difference: difference.follows_write),
    Rule("Notifications", _NOTIFICATION, detail=r"^Unknown\w+ only from GraphDB",
         statement=r"true\)* OR |false\)* AND | OR true| AND false|WHERE false\)"),
    Rule("Query type", (Aspect.QUERY_TYPE,), detail="^r, r?w$", statement="false|NOT true"),
]


def rule_for(difference: Difference) -> Rule | None:
    return next((rule for rule in RULES if rule.covers(difference)), None)
