#!/usr/bin/env python3
"""graphdb-cli shell, through a pseudo-terminal and through a pipe."""

import re
import unicodedata

from cluster import CLI, ClusterTest, eventually, main
from prod.testing.launcher.terminal import END, INTERRUPT, UP, Terminal

ENDLESS = "UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b RETURN sum(b);\r"


def width(text):
    return sum(2 if unicodedata.east_asian_width(c) in "WF" else 1 for c in text)


class ShellTest(ClusterTest):
    def setUp(self):
        self.db = self.cluster(size=1)
        self.db.start()

    def terminal(self, **env):
        terminal = Terminal([CLI, "shell", "--address", self.db.addresses()],
                            HOME=str(self.db.folder), **env)
        self.addCleanup(terminal.kill)
        terminal.type("", "graphdb> ")
        return terminal

    def test_editing_and_history(self):
        shell = self.terminal()
        self.assertRegex(shell.run("RETURN 'a;\rb' +\r'c' AS x;\r"), r"a;\\nbc")
        # The arrow moves within the statement before it moves through the history.
        self.assertIn("\n126\n", shell.run(f"RETURN 2\r+     105;{UP}1\r"))
        shell.type("RETURN 'dropped" + INTERRUPT)
        shell.type(END, "\n")
        self.assertEqual(shell.process.wait(30), 0)
        history = self.db.folder / ".local/state/graphdb/history"
        self.assertEqual(history.stat().st_mode & 0o777, 0o600)
        self.assertIn("\n126\n", self.terminal().run(UP + "\r"))

    def test_completion(self):
        self.db.cli("exec", "CREATE (:Person {name: 'Ada'})-[:OWNS]->(:Pet {name: 'Rex'})")
        shell = self.terminal()
        self.assertIn("Rex", shell.run("mat\t (:Per\t)-[:O\t]->(p) ret\t p.n\t;\r"))
        shell.type("MATCH (:Pe\t", "Person  Pet")

    def test_tables_fit_and_align(self):
        shell = self.terminal()
        shown = shell.run("UNWIND ['東京都', 'abcd'] AS city RETURN city, '|' AS bar;\r")
        rows = [line for line in shown.splitlines() if re.match(r"\W?(東京都|abcd)", line)]
        self.assertEqual(len(rows), 2, shown)
        self.assertEqual(len({width(row) for row in rows}), 1, rows)
        for columns in (2, 30):
            items = ", ".join(f"t AS c{i}" for i in range(columns))
            shown = shell.run(f"WITH reduce(s = '', i IN range(1, 70) | s + '語') AS t "
                              f"RETURN {items};\r").split(";")[-1]
            self.assertEqual(shown.count("語"), 70 * columns)
            self.assertLessEqual(max(map(width, shown.splitlines()[1:])), 60, shown)

    def test_a_newcomer_finds_the_way(self):
        self.db.cli("shell", stdin="CREATE CONSTRAINT one FOR (p:Person) REQUIRE p.name IS UNIQUE;"
                    "CREATE (:Person {name: 'Ada'})-[:OWNS {since: 2020}]->(:`P\x1bet`), ()")
        shell = self.terminal()
        self.assertIn(":sysinfo", shell.type("help\r"))
        self.assertIn("unknown command :demo", shell.run(":demo\r"))
        self.assertIn("no node has the label `Persn`", shell.run("MATCH (p:Persn) RETURN p;\r"))
        shell.type(":begin\r")
        self.assertIn("the type `OWN`", shell.run("MATCH ()-[r:OWN]->() RETURN r;\r"))
        shell.type(":rollback\r")
        schema = re.sub(" +", " ", shell.type(":schema\r"))
        for line in ("(none) 1", "Person 1 name: String", "one UNIQUENESS Person name",
                     "(:Person)-[:OWNS]->(:P\\u001bet) 1 since: Long"):
            self.assertIn(f"\n{line}\n", schema)
        self.assertRegex(shell.type(":sysinfo\r"),
                         r"(?s)node1 +Healthy .* MiB\n.*3 nodes and 1 relationship ")
        self.assertIn("(#-1:", shell.run("CALL db.schema.visualization();\r"))
        shell.type(":clear\r", r"\x1b\[2J.*graphdb> ")
        shell.type("RETURN 1\rexit\r", "(?s)is unfinished.*exit")
        self.assertNotIn("enter exit", shell.type(INTERRUPT))
        self.assertIn("enter exit", shell.type(INTERRUPT))
        shell.type("EXIT\r", "\n")
        self.assertEqual(shell.wait(), 0)

    def test_only_a_long_result_goes_to_the_pager(self):
        def rows(count):
            return shell.run(f"UNWIND range(1, {count}) AS i RETURN i;\r")
        shell = self.terminal(PAGER="sed 's/^/paged /; 40q'")
        self.assertNotIn("paged", rows(50))
        shell.type(":pager on\r")
        self.assertIn("\n19\n(19 rows)\nTime", rows(19))
        self.assertIn("\npaged 20\npaged (20 rows)\nTime", rows(20))
        # The pager ends before it has read everything, also while rows still arrive.
        self.assertIn("\npaged 39\nTime", rows(400_000))
        shell.type(":pager off\r")
        self.assertNotIn("paged", rows(50))
        shell = self.terminal(PAGER="no-such-pager")
        shell.type(":pager on\r")
        self.assertIn("\n50\n(50 rows)", rows(50))

    def test_parameters_transactions_and_files(self):
        shell = self.terminal()
        shell.type(":param day => date('2024-02-28') + duration('P1D')\r")
        self.assertIn("2024-02-29", shell.run("RETURN $d\t;\r"))
        shell.type(":begin\r", r"graphdb\*> ")
        shell.run("CREATE (:T);\r")
        self.assertEqual(self.db.value("MATCH (t:T) RETURN count(t)"), 0)
        shell.type(":commit\r", "\ngraphdb> ")
        shell.type(":begin\r")
        self.assertIn("graphdb!> ", shell.run("RETURN 1 / 0;\r"))
        self.assertIn("ignored", shell.run("CREATE (:T);\r"))
        shell.type(":rollback\r", "\ngraphdb> ")
        script = self.db.folder / "a script.cypher"
        script.write_bytes(b"\xef\xbb\xbf:begin\r\nCREATE (:T);\r\n:commit\r\nRETRN;\r\nCREATE ()")
        self.assertIn("line 4, column 1", shell.run(f":source {script}\r"))
        self.assertEqual(self.db.value("MATCH (n) RETURN count(n)"), 2)

    def test_ctrl_c_cancels_the_statement(self):
        def running():
            return len(self.db.json("query", "SHOW TRANSACTIONS")["rows"]) - 1
        shell = self.terminal()
        shell.type("WITH 1 AS index CREATE (:T) WITH 1 AS one " + ENDLESS, ";")
        eventually("it runs", lambda: running() == 1)
        self.assertIn("nothing of it was committed", shell.run(INTERRUPT))
        eventually("it has stopped", lambda: running() == 0)
        self.assertIn("\n0\n", shell.run("MATCH (t:T) RETURN count(t);\r"))

    def test_a_script_on_standard_input(self):
        self.db.cli("shell", stdin=":param {n: 2}\n:begin\nCREATE (:T {n: $n});\n:commit\n")
        self.refused(self.db.attempt("shell", stdin=":begin\nCREATE (:T {n: 9})"), 1, "rolled back")
        self.refused(self.db.attempt("shell", stdin=":begn\n"), 1, "line 1: unknown command")
        self.assertEqual(self.db.value("MATCH (t:T) RETURN collect(t.n)"), [2])
        self.assertEqual(self.db.attempt("shell", stdin="MATCH (n:None) RETURN n").stderr, "")


if __name__ == "__main__":
    main()
