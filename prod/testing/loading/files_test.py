#!/usr/bin/env python3
"""Gives LOAD CSV and the import files as programs and people write them, on a real node.

    files_test.py GRAPHDB GRAPHDB-CLI
"""

import contextlib
import gzip
import json
import os
import sys
import tempfile
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[3]))

from prod.testing.launcher.nodes import Cluster, Programs  # noqa: E402

STACK = contextlib.ExitStack()
LOAD = "LOAD CSV WITH HEADERS FROM 'file:///f.csv' AS row "
CLEAN = "name,city\nAnn,Zürich\nBob,Bern\n"
TABLE = [{"name": "Ann", "city": "Zürich"}, {"name": "Bob", "city": "Bern"}]


def setUpModule():
    global FOLDER, NODE
    FOLDER = Path(STACK.enter_context(
        tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
    programs = Programs(*(Path(argument).resolve() for argument in sys.argv[1:3]))
    unittest.addModuleCleanup(STACK.close)
    NODE = STACK.enter_context(Cluster(FOLDER, programs, size=1))
    NODE.more = lambda node: {"query": {"import_dir": str(FOLDER)}}
    NODE.start()


def write(content, name="f.csv"):
    (FOLDER / name).write_bytes(content if isinstance(content, bytes) else content.encode())
    return FOLDER / name


def codes(result):
    return [notification["code"] for notification in result.get("notifications", [])]


def load(content, headers=True, tail="RETURN row"):
    """Returns the first column and the codes of the notifications."""
    write(content)
    result = NODE.json("query", (LOAD if headers else LOAD.replace(" WITH HEADERS", "")) + tail)
    return [row[0] for row in result["rows"]], codes(result)


class LoadCsvTest(unittest.TestCase):
    def test_without_a_header_every_row_comes_back_as_written(self):
        for text, rows in [
                ("apple\npear\nuser:id\nplum\n", [["apple"], ["pear"], ["user:id"], ["plum"]]),
                ("#fff,white\n#000,black\nid,none",
                 [["#fff", "white"], ["#000", "black"], ["id", "none"]]),
                ('a,b\n,\n"",""\n" "," "\nc,d\n',
                 [["a", "b"], [None, None], ["", ""], [" ", " "], ["c", "d"]]),
                (',\n""\n \nTitle\nid,x\n', [[None, None], [""], [" "], ["Title"], ["id", "x"]]),
                ('"sep=|\nx"\nb\n', [["sep=|\nx"], ["b"]]),
                ("sep=a\nb\n", [["sep=a"], ["b"]]),
                ("a, b\nc,  d \n", [["a", " b"], ["c", "  d "]])]:
            for tail in ["RETURN row", "FIELDTERMINATOR ',' RETURN row"]:
                self.assertEqual(load(text, False, tail), (rows, []), text)

    def test_the_first_row_is_the_header(self):
        for text, rows in [
                ("# of items,note\n3,lost id badge\n4,ok\n",
                 [{"# of items": "3", "note": "lost id badge"}, {"# of items": "4", "note": "ok"}]),
                ("fruit\napple\nuser:id\n", [{"fruit": "apple"}, {"fruit": "user:id"}]),
                ('""\na\n \n', [{"": "a"}, {"": " "}]),
                ("name,tags;a;b\nAnn,x\n", [{"name": "Ann", "tags;a;b": "x"}])]:
            self.assertEqual(load(text), (rows, []), text)

    def test_spellings_of_a_table_need_no_notification(self):
        for content in [CLEAN.replace("\n", "\r\n"), CLEAN.replace("\n", "\r"), CLEAN.rstrip(),
                        "\ufeff" + CLEAN, CLEAN.replace("\n", "\n\n"), CLEAN.replace("\n", ",\n"),
                        CLEAN + "\x1a", gzip.compress(CLEAN.encode()), CLEAN.encode("utf-16"),
                        CLEAN.encode("utf-16-be"), CLEAN.encode("utf-32-le")]:
            self.assertEqual(load(content), (TABLE, []), content)

    def test_what_is_skipped_or_guessed_is_reported(self):
        title, separator = "CsvTitleSkipped", "CsvSeparatorDetected"
        for text, expected in [
                ("Report\n" + CLEAN, [title]), ("Report,\n,\n" + CLEAN, [title]),
                ("# one\n" * 10 + CLEAN, [title]), (CLEAN.replace(",", ";"), [separator]),
                (CLEAN.replace(",", "\t"), [separator]), (CLEAN.replace(",", "|"), [separator]),
                ("sep=!\r\n" + CLEAN.replace(",", "!"), [separator]),
                ("Report;\n" + CLEAN.replace(",", ";"), [separator, title]),
                (CLEAN + "  \n", ["CsvBlankLineSkipped"]),
                (",name,city\n0,Ann,Zürich\n1,Bob,Bern\n", ["CsvUnnamedColumn"])]:
            self.assertEqual(load(text), (TABLE, expected), text)
        self.assertEqual(load("a;x\n1;1,5\n2;2,5\n", tail="RETURN row.x"),
                         (["1,5", "2,5"], [separator]))
        self.assertEqual(load(CLEAN.replace(",", ";"), tail="FIELDTERMINATOR ';' RETURN row"),
                         (TABLE, []))

    def test_odd_rows_are_returned_and_reported(self):
        for text, row, code in [("a,b\n,\n,\n", {"a": None, "b": None}, "CsvEmptyRow"),
                                ("a,b\n1\n1\n", {"a": "1", "b": None}, "CsvShortRow"),
                                ("a,b\na,b\na,b\n", {"a": "a", "b": "b"}, "CsvRepeatedHeader"),
                                ("a, b\n1, 2\n1, 2\n", {"a": "1", " b": " 2"}, "CsvSpacesInHeader"),
                                ("a;b\n1\n1\n", {"a;b": "1"}, "CsvSeparatorIgnored")]:
            self.assertEqual(load(text), ([row, row], [code]), text)
        self.assertEqual(load("a;b\n1;2\n", False), ([["a;b"], ["1;2"]], ["CsvSeparatorIgnored"]))

    def test_a_last_row_of_totals_is_returned_and_reported(self):
        self.assertEqual(load("k,n\na,1\nTotal,1\n", tail="RETURN row.k"),
                         (["a", "Total"], ["CsvTotalRow"]))
        self.assertEqual(load("k,n\nTotal,1\na,1\n", tail="RETURN row.k"), (["Total", "a"], []))

    def test_a_row_of_units_is_returned_and_reported(self):
        for first, notes in ((",kg", ["CsvUnitsRow"]), ("7,kg", []), ("b,", [])):
            rows, found = load(f"k,w\n{first}\na,1.5\n")
            self.assertEqual((len(rows), found), (2, notes), first)

    def test_linenumber_counts_what_is_skipped(self):
        self.assertEqual(load('Title\r\na,b\r\n1,"x\r\ny"\r\n\r\n2,z', tail="RETURN linenumber()"),
                         ([3, 5], ["CsvTitleSkipped"]))

    def test_the_position_passes_with_and_enters_a_subquery(self):
        tail = "WITH row CALL { RETURN file() + ':' + linenumber() AS at } RETURN at"
        self.assertEqual(load(CLEAN, tail=tail), (["/f.csv:2", "/f.csv:3"], []))

    def test_a_header_with_one_name_is_no_title(self):
        for text in ["name,\nAnn,\nBob,late\nCy,\n", "name,,\nAnn,,x\nBob,,\nCy,,\n"]:
            self.assertEqual(load(text, tail="RETURN row.name"),
                             (["Ann", "Bob", "Cy"], ["CsvUnnamedColumn"]), text)
        self.assertEqual(load("Report,\nname,note\nAnn,\nBob,x\n", tail="RETURN row.name"),
                         (["Ann", "Bob"], ["CsvTitleSkipped"]))

    def test_a_backslash_escapes_only_in_a_file_that_needs_it(self):
        for text, rows in [
                (r'"a \"b\" c",x', [['a "b" c', "x"]]),
                (r'"a\\b",c\d' + "\n" + r'"5\"","\n"', [["a\\b", r"c\d"], ['5"', r"\n"]]),
                (r'"C:\dir\","a\\b"', [["C:\\dir\\", r"a\\b"]])]:
            self.assertEqual(load(text, False), (rows, []), text)
        late = ("x" * 99 + "\n") * 1000 + '"a\n' + r'\"b\""' + "\nz\n"
        self.assertEqual(load(late, False, "WITH row SKIP 1000 RETURN row[0] + linenumber()"),
                         (['a\n"b"1001', "z1002"], []))

    def test_errors_name_the_cause(self):
        for content, error in [
                (CLEAN.encode("cp1252"), "f.csv: line 2, column 2: the value is not UTF-8"),
                (b"a\n\xff\n", "f.csv: line 2, column 1: the value is not UTF-8"),
                ("name\nAnn\nSmith, John\nBob\n", "f.csv: line 3: the row has 2 values"),
                ("# one\n" * 11 + CLEAN, "remove any lines above the header")]:
            write(content)
            result = NODE.attempt("query", LOAD + "RETURN row")
            self.assertEqual(result.returncode, 1)
            self.assertIn(error, result.stderr)


class NotificationTest(unittest.TestCase):
    def test_the_cli_prints_them_safely_on_standard_error(self):
        write("a, \x1b[2Jb\n1,2\n")
        result = NODE.attempt("query", "--format=csv", LOAD + "RETURN row.a AS a")
        self.assertEqual(result.stdout, 'a\n"1"\n')
        self.assertRegex(result.stderr, r"^graphdb-cli: warning: f.csv: line 1, .*\\u001b\[2Jb")
        self.assertNotIn("notifications", NODE.json("query", "RETURN 1"))

    def test_every_kind_of_statement_has_each_once(self):
        write("Report\n" + CLEAN)
        for statement in [
                f"UNWIND range(1, 3) AS i {LOAD} CREATE (:Noted)",
                f"UNWIND range(1, 2000) AS i {LOAD} RETURN row",
                f"UNWIND range(1, 3) AS i CALL () {{ {LOAD} CREATE (:Noted) }} "
                "IN TRANSACTIONS OF 1 ROW"]:
            self.assertEqual(codes(NODE.json("exec", statement)), ["CsvTitleSkipped"], statement)
        result = NODE.attempt("shell", stdin=f":begin\n{LOAD} CREATE (:Noted);\nRETURN 1;\n:commit")
        self.assertEqual((result.returncode, result.stderr.count("warning: ")), (0, 1))

    def test_their_number_and_size_are_bounded(self):
        for i in range(21):
            write("a;b\n1;2\n", f"{i}.csv")
        statement = ("UNWIND range(0, {}) AS i LOAD CSV WITH HEADERS "
                     "FROM 'file:///' + toString(i) + '.csv' AS row RETURN count(*)")
        self.assertEqual(codes(NODE.json("query", statement.format(19))),
                         ["CsvSeparatorDetected"] * 20)
        self.assertEqual(codes(NODE.json("query", statement.format(20))),
                         ["CsvSeparatorDetected"] * 19 + ["NotificationsOmitted"])
        write("a, " + "é" * 5000 + "\n")
        [notification] = NODE.json("query", LOAD + "RETURN row")["notifications"]
        self.assertIn(len(notification["description"].encode()), [999, 1000])


class ImportTest(unittest.TestCase):
    def test_an_export_of_apoc_becomes_its_graph(self):
        text = ('"_id","_labels","name","_start","_end","_type"\n"0",":Person","Ann",,,\n'
                '"1",":Person","Bob",,,\n,,,"0","1","KNOWS"\n')
        report = json.loads(NODE.cli("import", "--format=json", "--nodes", "-", stdin=text))
        self.assertEqual((report["nodes"], report["relationships"]), (2, 1))
        self.assertEqual(
            NODE.rows("MATCH (a:Person)-[:KNOWS]->(b:Person) RETURN properties(a), properties(b)"),
            [[{"name": "Ann"}, {"name": "Bob"}]])

    def test_a_named_zone_is_the_default_of_its_column(self):
        file = write("t:datetime{timezone:Europe/Stockholm}\n2024-01-01T10:00\n2024-07-01T10:00\n"
                     "2024-08-01T10:00Z\n")
        NODE.cli("import", "--format=csv", "--nodes", f"Event={file}")
        self.assertEqual(NODE.rows("MATCH (e:Event) RETURN e.t.timezone, e.t.offset ORDER BY e.t"),
                         [["Europe/Stockholm", "+01:00"], ["Europe/Stockholm", "+02:00"],
                          ["Z", "Z"]])
        file = write("t:time{timezone:Europe/Stockholm}\n10:00\n")
        self.assertIn("write an offset",
                      NODE.attempt("import", "--format=csv", "--nodes", file).stderr)


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
