#!/usr/bin/env python3
"""The judge notices each kind of difference, shrinks it, and excuses only what the manual lists.

Functions stand in for the two servers.
"""

import io
import math
import re
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).absolute().parents[2]
sys.dont_write_bytecode = True
sys.path[0] = str(ROOT)

from prod.testing.launcher.packstream import Structure, message, read_message  # noqa: E402
from tools.neo4j_judge import expressions, known, report, values, variants  # noqa: E402
from tools.neo4j_judge import writes  # noqa: E402
from tools.neo4j_judge.bolt import Answer  # noqa: E402
from tools.neo4j_judge.cases import FAMILIES, Case, Ending, case_of  # noqa: E402
from tools.neo4j_judge.compare import Aspect, differences  # noqa: E402
from tools.neo4j_judge.graphs import random_graph  # noqa: E402
from tools.neo4j_judge.judge import Judge  # noqa: E402
from tools.neo4j_judge.recorded import Recorded  # noqa: E402
from tools.neo4j_judge.servers import Outcome, run_on_both  # noqa: E402
from tools.neo4j_judge.terms import ANY, Term, join, literal, optional, series  # noqa: E402

SYNTAX, ARGUMENT = (f"Neo.ClientError.Statement.{name}Error" for name in ("Syntax", "Argument"))


def column(*cells, name="v", **more):
    return Answer([name], [[cell] for cell in cells], **more)


def node(number, *labels, **properties):
    return Structure(values.NODE, [number, list(labels), properties, str(number)])


def dump(nodes, *ends):
    return [column(*nodes), column(*(Structure(values.RELATIONSHIP, [9, start, end, "R", {}])
                                     for start, end in ends))]


def case(statement, **more):
    return Case(expressions.GRAMMAR, (join(statement),), **more)


def found(first, second, statement="RETURN 1"):
    return differences(case(statement), Outcome([first]), Outcome([second]))


def aspects(*arguments):
    return [each.aspect for each in found(*arguments)]


class CompareTest(unittest.TestCase):
    def test_each_aspect_is_noticed(self):
        for aspect, first, second in [
                (Aspect.ROWS, column(1), column(2)),
                (Aspect.REFUSED, column(1), Answer(error=SYNTAX)),
                (Aspect.ACCEPTED, Answer(error=SYNTAX), column(1)),
                (Aspect.ERROR, Answer(error=SYNTAX), Answer(error=ARGUMENT)),
                (Aspect.COLUMNS, column(1), column(1, name="w")),
                (Aspect.COUNTERS, column(1), column(1, counters={"properties-set": 1})),
                (Aspect.QUERY_TYPE, column(1, query_type="r"), column(1, query_type="rw")),
                (Aspect.NOTIFICATION, column(1), column(1, notifications=frozenset("x")))]:
            self.assertEqual(aspects(first, second), [aspect])
            self.assertEqual(aspects(second, second), [])

    def test_values_differ_by_type_and_sign(self):
        distinct = [1, 1.0, True, "1", [1], [1.0], b"\x01", 0.0, -0.0, None, "null", math.nan,
                    node(1), node(1, "A"), node(1, i=1), Structure(values.DATE, [1]),
                    Structure(values.DURATION, [0, 1, 0, 0]),
                    Structure(values.DURATION, [0, 0, 86400, 0]),
                    Structure(values.DATETIME, [0, 0, 0]), Structure(values.DATETIME, [0, 1, 0]),
                    Structure(values.ZONED_DATETIME, [0, 0, "UTC"])]
        for first in distinct:
            for second in distinct:
                self.assertEqual(aspects(column(first), column(second)),
                                 [] if first is second else [Aspect.ROWS], (first, second))

    def test_only_specified_order_counts(self):
        ordered = Term(("ORDER BY v",), orders_result=True)
        self.assertEqual(aspects(column(1, 2), column(2, 1)), [])
        self.assertEqual(aspects(column(1, 2), column(2, 1), ordered), [Aspect.ROWS])
        self.assertEqual(aspects(column(1, 1, 2), column(1, 2, 2)), [Aspect.ROWS])
        self.assertEqual(aspects(column([1, 2]), column([2, 1])), [Aspect.ROWS])
        self.assertEqual(aspects(column([1, 2], name="bag1"), column([2, 1], name="bag1")), [])
        self.assertEqual(aspects(column(node(1, "A", "B")), column(node(7, "B", "A"))), [])

    def test_only_inexact_functions_may_round_differently(self):
        sine, close = Term(("sin(1)",), inexact=True), math.nextafter(0.5, 1)
        self.assertEqual(aspects(column(0.5), column(close)), [Aspect.ROWS])
        self.assertEqual(aspects(column(0.5), column(close), sine), [])
        self.assertEqual(aspects(column(0.5), column(0.500001), sine), [Aspect.ROWS])

    def test_graphs_are_compared_without_ids(self):
        def compared(first, second):
            return [each.aspect for each in differences(
                case("CREATE ()"), Outcome([Answer()], first), Outcome([Answer()], second))]
        three = [node(1), node(2), node(3)]
        chain = dump(three, (1, 2), (2, 3))
        self.assertEqual(compared(chain, dump(three, (3, 1), (1, 2))), [])
        self.assertEqual(compared(chain, dump(three, (1, 2), (1, 3))), [Aspect.GRAPH])
        self.assertEqual(compared(dump([node(1, i=1)]), dump([node(1, i=1.0)])), [Aspect.GRAPH])


class ValuesTest(unittest.TestCase):
    def test_temporal_values_are_shown_as_literals(self):
        for tag, fields, text in [
                (values.DATE, [19782], "date('2024-02-29')"),
                (values.DATE, [-719529], "date('-0001-12-31')"),
                (values.TIME, [45_015_500_000_000, -19_800], "time('12:30:15.500-05:30')"),
                (values.DATETIME, [0, 0, 3600], "datetime('1970-01-01T01:00+01:00')"),
                (values.DURATION, [14, -3, -1, 500_000_000], "duration('P1Y2M-3DT-0.5S')")]:
            self.assertEqual(values.show(Structure(tag, fields)), text)

    def test_messages_survive_encoding(self):
        fields = [[None, True, -2**63, 1.5, "é" * 40_000, b"\xff"], {"d": Structure(68, [1])}]
        self.assertEqual(read_message(io.BytesIO(message(0x71, *fields))), Structure(0x71, fields))


class JudgeTest(unittest.TestCase):
    @staticmethod
    def judge(neo4j, graphdb):
        return Judge(lambda case: [Outcome([server(case, step.text) for step in case.steps()])
                                   for server in (neo4j, graphdb)])

    def test_expression_shrinks_to_the_faulty_call(self):
        call = join("reverse(", Term((), "Str", parameter=("straße",)), ")", kind="Str")
        whole = join("[size(", call, "), ", literal("Int", 255), "]", kind="List")
        judge = self.judge(lambda case, text: column("ok"),
                           lambda case, text: column("wrong" if "reverse(" in text else "ok"))
        finding = judge.shrink(judge.examine(case(join("RETURN ", join(whole, kind=ANY), " AS v"))))
        self.assertEqual(report.scenario(finding),
                         "RETURN reverse('a') AS v\n----\n| v    |\n| 'ok' |")

    def test_transaction_shrinks_to_one_clause_on_one_node(self):
        def faulty(case, text):
            wrong = "MERGE" in text and any("A" in each.labels for each in case.graph.nodes)
            return Answer(error=SYNTAX if wrong else "")
        judge = self.judge(lambda case, text: Answer(), faulty)
        original = next(filter(None, (judge.examine(case_of(2, number))
                                      for number in FAMILIES["transactions"])))
        shrunk = judge.shrink(original).case
        self.assertEqual((len(shrunk.steps()), shrunk.schema), (1, frozenset()))
        self.assertEqual(shrunk.graph.statement(), "CREATE (n0:A)")
        self.assertLess(len(shrunk.statements[0].text), 40, shrunk.statements[0].text)

    def test_answer_that_depends_on_the_order_of_creation_is_unspecified(self):
        reading = Case(writes.GRAMMAR, (join("MATCH (n) RETURN n.id LIMIT 1"),), random_graph("1"))
        judge = self.judge(lambda case, text: column(case.graph.nodes[0].properties["id"]),
                           lambda case, text: column(-1))
        self.assertIsNone(judge.examine(reading))
        self.assertEqual(judge.counts["unspecified: order of rows"], 1)
        judge = self.judge(lambda case, text: column(0), lambda case, text: column(-1))
        self.assertIsNotNone(judge.examine(reading))

    def test_listed_difference_does_not_hide_another(self):
        listed = case("RETURN range(4, 1, 7) AS v")
        judge = self.judge(lambda case, text: column([4]), lambda case, text: column([]))
        self.assertIsNone(judge.examine(listed))
        self.assertEqual(judge.counts["listed in the manual: Ranges"], 1)
        judge = self.judge(lambda case, text: column([4]),
                           lambda case, text: column([], query_type="w"))
        self.assertEqual(judge.examine(listed).difference.aspect, Aspect.QUERY_TYPE)

    def test_part_with_a_variable_is_an_excuse_only_if_its_difference_is_listed(self):
        cast = join("toInteger(", Term(("u",), "Num"), ")", kind="Int")
        whole = Case(expressions.GRAMMAR, (join(
            optional("UNWIND [1e300] AS u "), "RETURN ", join("sign(", cast, ")"), " AS v"),))

        def server(of_cast, of_sign):
            return lambda case, text: (
                Answer(error=SYNTAX, message="Variable `u` not defined") if "UNWIND" not in text
                else column(of_sign if "sign(" in text else of_cast))
        self.assertIsNone(self.judge(server(2**63 - 1, 1), server(None, None)).examine(whole))
        self.assertIsNotNone(self.judge(server(5, 1), server(5, None)).examine(whole))

    def test_operand_that_must_be_skipped_is_no_unused_argument(self):
        faulty, one = join("abs(", literal("Str", "a"), ")", kind="Int"), literal("Int", 1)
        failure = Answer(error=ARGUMENT)
        for first, second, excused in ((faulty, one, True), (one, faulty, False)):
            judge = self.judge(lambda case, text: column(1) if "coalesce" in text else failure,
                               lambda case, text: failure)
            call = join("coalesce(", first, ", ", second, ")", kind="Int")
            self.assertEqual(judge.examine(case(join("RETURN ", call))) is None, excused)

    def test_report_of_a_long_answer_shows_the_rows_that_differ(self):
        judge = self.judge(lambda case, text: column(*range(200), 998),
                           lambda case, text: column(*range(200), 999))
        self.assertRegex(report.describe(judge.examine(case("RETURN 1"))),
                         "Neo4j: +among others: 998\n  GraphDB: among others: 999$")

    def test_write_is_excused_only_if_another_plan_of_neo4j_agrees(self):
        writing = Case(writes.GRAMMAR, (join("SET"),), random_graph("1"), writes=True)
        for eager_answer, excused in ((2, True), (3, False)):
            judge = self.judge(lambda case, text: column(eager_answer if case.eager else 1),
                               lambda case, text: column(2))
            self.assertEqual(judge.examine(writing) is None, excused)

    def test_items_of_set_are_excused_only_if_one_row_agrees(self):
        items = series(", ", [join("a.i = 1", kind="setItem"), join("b.i = a.i", kind="setItem")])
        writing = Case(writes.GRAMMAR, (join(join("SET", " ", items)),), random_graph("1"))
        for one_row, excused in ((1, True), (2, False)):
            judge = self.judge(lambda case, text: column(1), lambda case, text: column(
                1 if text.count("SET") == 2 else one_row if "LIMIT 1" in text else 2))
            self.assertEqual(judge.examine(writing) is None, excused)

    def test_stated_order_is_an_excuse_only_if_neo4j_then_gives_the_same_answer(self):
        update = join("SET", " ", series(", ", [join("a.i = a.i + v")]))
        loop = join(join("FOREACH (", "v", " IN [1, 2] | "), series(" ", [update]), ")")
        writing = Case(writes.GRAMMAR, (loop,), random_graph("1"), writes=True)
        stated = "UNWIND [1, 2] AS v CALL (*) { WITH * CALL (*) { SET a.i = a.i + v } }"
        for answer, excused in ((2, True), (3, False)):
            judge = self.judge(lambda case, text: column(answer if stated in text else 1),
                               lambda case, text: column(2))
            self.assertEqual(judge.examine(writing) is None, excused)

    def test_stated_order_may_leave_only_listed_differences(self):
        update = join("SET", " ", series(", ", [join("a.i = vector.similarity.cosine(a.v, v)")]))
        loop = join(join("FOREACH (", "v", " IN [[1], [2]] | "), series(" ", [update]), ")")
        writing = Case(writes.GRAMMAR, (loop,), random_graph("1"), writes=True)
        for answer, excused in ((0.5000001, True), (0.51, False)):
            judge = self.judge(lambda case, text: column(answer if "UNWIND" in text else 1.0),
                               lambda case, text: column(0.5))
            self.assertEqual(judge.examine(writing) is None, excused)

    def test_write_that_depends_on_an_open_order_of_rows_is_unspecified(self):
        for source, excused in (("MATCH (a)", True), ("MATCH (a) WITH a ORDER BY a.id", False)):
            statement = series(" ", [source, join("DELETE a", kind="update")])
            judge = self.judge(lambda case, text: column(2 if "rand() + 5" in text else 1),
                               lambda case, text: column(2))
            writing = Case(writes.GRAMMAR, (statement,), random_graph("1"), writes=True)
            self.assertEqual(judge.examine(writing) is None, excused)

    def test_ties_of_a_sort_are_an_excuse_only_if_their_order_matters_to_neo4j(self):
        sort = join("MATCH (a) WITH a ORDER BY a.id ", Term(("ASC",), "direction"), " SET a.i = 1")
        writing = Case(writes.GRAMMAR, (sort,), random_graph("1"), writes=True)
        for answer, excused in ((3, True), (1, False)):
            judge = self.judge(lambda case, text: column(answer if "ASC, rand()" in text else 1),
                               lambda case, text: column(2))
            self.assertEqual(judge.examine(writing) is None, excused)

    def test_deleted_node_is_an_excuse_only_if_detaching_it_helps(self):
        deleting = Case(writes.GRAMMAR, (join("MATCH (a) DELETE a"), join("MATCH ()-->()")),
                        random_graph("1"), ending=Ending.COMMIT)
        for detached, excused in ((1, True), (2, False)):
            judge = self.judge(lambda case, text: column(1), lambda case, text: column(
                1 if "-->" not in text else detached if "DETACH" in case.statements[0].text else 2))
            self.assertEqual(judge.examine(deleting) is None, excused)

    def test_later_statement_does_not_prevent_an_excuse(self):
        writing = Case(writes.GRAMMAR, (join("SET"), join("LATER")), random_graph("1"),
                       writes=True, ending=Ending.COMMIT)
        for eager_answer, excused in ((2, True), (3, False)):
            def neo4j(case, text):
                if case.eager and "LATER" in text:
                    return Answer(error=ARGUMENT)
                return column((eager_answer if case.eager else 1) if "SET" in text else 0)
            judge = self.judge(neo4j, lambda case, text: column(2 if "SET" in text else 0))
            self.assertEqual(judge.examine(writing) is None, excused)

    def test_uncommitted_elements_are_an_excuse_only_if_neo4j_agrees_after_a_commit(self):
        writing = Case(writes.GRAMMAR, (join("CREATE"), join("SCAN")), random_graph("1"),
                       writes=True, ending=Ending.ROLLBACK)

        def server(in_transaction, committed):
            return lambda case, text: column(
                0 if "SCAN" not in text else
                committed if case.ending is Ending.AUTO_COMMIT else in_transaction)
        self.assertIsNone(self.judge(server(1, 2), server(2, 2)).examine(writing))
        self.assertIsNotNone(self.judge(server(1, 1), server(2, 1)).examine(writing))
        self.assertIsNotNone(self.judge(server(1, 3), server(2, 3)).examine(writing))

    def test_shortcut_of_neo4j_is_an_excuse_only_if_it_agrees_without_it(self):
        graph = random_graph("1")
        for term, schema in (("COUNT { (n)--() }", ()), ("size([(n)--(x) | x])", ()),
                             ("n.m", ("a_m",))):
            statement = join("MATCH (n:A) WHERE ", join(term), " = 2 RETURN n.m")
            text, reading = statement.text, Case(writes.GRAMMAR, (statement,), graph,
                                                 frozenset(schema))
            for plain_answer, excused in ((2, True), (3, False)):
                judge = self.judge(lambda case, ran: column(
                    1 if ran == text and case.schema == reading.schema else plain_answer),
                    lambda case, ran: column(2))
                self.assertEqual(judge.examine(reading) is None, excused, text)

    def test_defect_in_an_expression_is_an_excuse_only_if_neo4j_agrees_without_it(self):
        def shown(statement):
            return "%s %s" % statement.render()

        span = join("duration('-PT23H59M59.5S')", kind="Duration")
        high, low = (Term((), "Bytes", parameter=(each,)) for each in (b"\xff", b"\x01"))
        for term, rewritten in (
                (join("time({timezone: ", literal("Zone", "GMT+02:00"), "})"), ": '+02:00'"),
                (join(join("COLLECT { RETURN 1 }"), "[-1]"), "[once IN [1] | COLLECT"),
                (join("COUNT { OPTIONAL MATCH p1 = (n) WHERE false }"), "p1_ = n"),
                (join(high, " < ", low), r"b'\x7f'"),
                (join(literal("Int", 2**53 + 1), " = 9007199254740992.0"), "$p0 ="),
                (join("date('1970-01-05') + ", span, kind="Date"), "+ [span IN [duration("),
                (join("'' =~ '(?m)' + ", literal("Anchor", "^")), r"'(?:\\A|^)'")):
            for plain_answer, excused in ((2, True), (1, False), (3, False)):
                judge = self.judge(lambda case, text: column(
                    plain_answer if rewritten in shown(case.statements[0]) else 1),
                    lambda case, text: column(2))
                self.assertEqual(judge.examine(case(join("RETURN ", term))) is None, excused,
                                 term.text)

    def test_second_mistake_after_a_null_argument_must_be_one_for_neo4j_too(self):
        faulty = join("abs(", literal("Str", "a"), ")", kind="Int")
        first, second = Answer(error=SYNTAX, message="abs"), Answer(error=ARGUMENT)
        whole = case(join("RETURN outer(left(null, ", faulty, "))"))
        for without_first, excused in ((second, True), (column(None), False)):
            judge = self.judge(lambda case, text: first if "abs(" in text else without_first,
                               lambda case, text: second if "outer(" in text else first)
            self.assertEqual(judge.examine(whole) is None, excused)

    def test_two_mistakes_are_an_excuse_only_if_each_alone_is_no_difference(self):
        whole = case(join("RETURN f(", literal("Unit", "bad"), literal("Zone", "wrong"), ")"))
        type_error = Answer(error=SYNTAX.replace("Syntax", "Type"))
        argument = Answer(error=ARGUMENT)
        listed = Answer(error="Neo.DatabaseError.Statement.ExecutionFailed")
        for neo4j_on_zone, graphdb_on_unit, excused in (
                (listed, type_error, True), (listed, column(1), False),
                (Answer(error=SYNTAX), type_error, False), (column(1), type_error, False)):
            judge = self.judge(lambda case, text: type_error if "bad" in text else neo4j_on_zone,
                               lambda case, text: argument if "wrong" in text else graphdb_on_unit)
            self.assertEqual(judge.examine(whole) is None, excused)

    def test_set_with_any_arrow_is_tried_row_by_row(self):
        for arrow in "-->", "<--", "--", "-[:R]->", "<-[:R]-":
            clause = join("SET", f" a.b = size([(a){arrow}(x) | x.b])")
            self.assertIn("CALL (*)", variants.with_set_row_by_row(clause).text, arrow)
        self.assertNotIn("CALL", variants.with_set_row_by_row(join("SET", " a.b = 1")).text)

    def test_only_a_path_of_one_node_gets_a_node_of_its_own(self):
        for path, rewritten in (("(n:B {i: abs(1)})", True), ("(n)-->()", False),
                                ("(n) (()--())+", False)):
            statement = join(f"OPTIONAL MATCH (m:A), p1 = {path} RETURN p1")
            self.assertEqual(variants.with_own_node_in_optional_paths(statement).text,
                             f"OPTIONAL MATCH (m:A), {path}, p1 = (p1_ WHERE p1_ = n) RETURN p1"
                             if rewritten else statement.text)

    def test_case_ends_where_either_server_fails(self):
        def failing_at(step):
            return lambda case, most: Outcome([Answer()] * min(most, step))
        transaction = case("RETURN 1", ending=Ending.COMMIT)
        for steps in ((1, 3), (3, 2), (3, 3)):
            outcomes = run_on_both(*map(failing_at, steps), transaction)
            self.assertEqual([len(each.answers) for each in outcomes], [min(steps)] * 2)

    def test_neo4j_is_asked_once_for_each_case(self):
        def server(case, most):
            asked.append(case)
            return Outcome([column(len(asked))])
        asked = []
        cases = [case("RETURN 1"), case("RETURN 2"), case("RETURN 1", eager=True),
                 case("RETURN 1", graph=random_graph("1")),
                 case("RETURN 1", graph=random_graph("2")),
                 case(Term((), parameter=(1,))), case(Term((), parameter=(1.0,)))]
        with tempfile.TemporaryDirectory() as folder:
            for _ in range(2):
                recorded = Recorded(Path(folder, "outcomes"), server)
                self.assertEqual([recorded.run(each, 1).answers[0].rows[0][0] for each in cases],
                                 list(range(1, len(cases) + 1)))


class CasesTest(unittest.TestCase):
    def test_seed_and_number_determine_a_case(self):
        def texts(seed):
            return [[step.text for step in case_of(seed, number).steps()]
                    for number in range(0, 1000, 7)]
        self.assertEqual(texts(1), texts(1))
        self.assertNotEqual(texts(1), texts(2))

    def test_every_template_can_be_used(self):
        for grammar, variables in ((expressions.GRAMMAR, ()),
                                   (writes.GRAMMAR, ("Node", "Rel", "Path", "Nodes", "Rels"))):
            for kind, templates in grammar.templates.items():
                self.assertEqual(grammar.choices(kind, frozenset(variables))[0], templates)


class KnownTest(unittest.TestCase):
    def test_every_rule_has_an_entry_in_the_manual(self):
        section = (ROOT / known.MANUAL).read_text().partition("\n## Differences\n")[2]
        entries = re.findall(r"^\| \[?([^|\]]+?)(?:\]\S+)? \|", section, re.MULTILINE)
        for entry in (known.OVERLAPPING_ROWS, known.UNUSED_ARGUMENTS, known.INDEXED_VALUES,
                      *known.REWRITES, *(rule.entry for rule in known.RULES)):
            self.assertEqual(entries.count(entry), 1, entry)

    def test_rules_accept_only_the_value_that_they_explain(self):
        def moment(seconds):
            return Structure(values.DATETIME, [seconds, 0, 0])
        repeated = "RETURN datetime({datetime: datetime('2024-10-27T02:30'), timezone: 'Z'})"
        for seconds, excused in ((3600, True), (7200, False)):
            difference, = found(column(moment(0)), column(moment(seconds)), repeated)
            self.assertEqual(known.rule_for(difference) is not None, excused, seconds)

    def test_later_offset_is_excused_only_for_a_value_in_the_repeated_hour(self):
        first, second = (column(Structure(values.ZONED_DATETIME, [seconds, 0, "Europe/Zurich"]))
                         for seconds in (1_729_989_000, 1_729_992_600))
        for day, excused in (("10-27", True), ("02-29", False)):
            difference, = found(first, second, "RETURN datetime({date: date('2024-10-27'), time:"
                                f" datetime('2024-{day}T02:30+01:00[Europe/Zurich]')}})")
            self.assertEqual(known.rule_for(difference) is not None, excused, day)

    def test_rules_for_neo4js_defects_excuse_nothing_else(self):
        def unparsed(offset):
            return Answer(error=SYNTAX, message="Text cannot be parsed to a DateTime\n"
                          f'"0000-01-01T17:53:28{offset}[Asia/Kolkata]"')

        again = "RETURN datetime(toString($value))"
        projection = "RETURN [m IN [{a: 1}] | m {.*, a: null}][0]"
        total = "UNWIND [2147483647, 0.1, -2147483648] AS x RETURN sum(x)"
        distance = "RETURN point.distance(point({x: 1e300, y: 0}), point({x: 0, y: 0}))"
        step = Answer(error=ARGUMENT, message="Step argument to 'range()' cannot be zero")
        mean = "UNWIND [9223372036854775807, -9223372036854775808, 1.5] AS x RETURN avg(x)"
        least = "UNWIND [-1, -0x8000000000000000, 1] AS x RETURN sum(x)"
        epoch = "RETURN datetime('1969-12-31T12:30:15.5').epochSeconds"
        for statement, first, second, excused in [
                (mean, column(0.5), column(1 / 6), True),
                (mean, column(0.5), column(0.25), False),
                (mean.replace("1.5", "null"), column(0.0), column(-0.5), True),
                (mean.replace("1.5", "0, 0").replace("(x)", "(DISTINCT x)"),
                 column(0.0), column(-1 / 3), True),
                (least, column(-2.0**63), column(-2**63), True),
                (least, column(-2.0**63), column(1 - 2**63), False),
                (epoch, column(-41384), column(-41385), True),
                (epoch, column(-41385), column(-41384), False),
                (epoch.replace(".5", ""), column(-41384), column(-41385), False),
                (projection + ".a", column(1), column(None), True),
                (projection + ".a", column(1), column(2), False),
                (projection + ".b", column(1), column(None), False),
                (projection, column({"a": None}), column({"a": 1}), False),
                (total, column(-0.9), column(-0.9000001), True),
                (total, column(-0.9), column(-0.91), False),
                ("UNWIND [1, 0.1] AS x RETURN sum(x)", column(1.1), column(1.1000001), False),
                (distance, column(math.inf), column(1e300), True),
                (distance, column(math.inf), column(1e30), False),
                (distance, column(1e300), column(math.inf), False),
                (again, unparsed("+05:53:28"), column(1), True),
                (again, unparsed("+05:30"), column(1), False),
                ("RETURN range(null, 1, 0)", step, column(None), True),
                ("RETURN range(0, 1, 0)", step, column(None), False)]:
            difference, = found(first, second, statement)
            self.assertEqual(known.rule_for(difference) is not None, excused, difference)

    def test_no_rule_excuses_a_plain_difference(self):
        failure = Answer(error=ARGUMENT, message="no")
        for statement in ("RETURN duration('P1D') * 2", "RETURN 'a' =~ 'a'", "RETURN toFloat('1')",
                          "MATCH (n) SET n:A, n.i = 1 REMOVE n:B", "MATCH (n) DELETE n"):
            for first, second in [(column(1), column(2)), (column(1), failure),
                                  (failure, column(1)), (Answer(error=SYNTAX), failure),
                                  (column(), column(counters={"labels-added": 1})),
                                  (column(), column(counters={"properties-set": 1})),
                                  (column(query_type="w"), column(query_type="r"))]:
                difference, = found(first, second, statement)
                self.assertIsNone(known.rule_for(difference), difference)


if __name__ == "__main__":
    unittest.main()
