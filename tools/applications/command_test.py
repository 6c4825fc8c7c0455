#!/usr/bin/env python3
"""`graphdb-sim test`: its options, its procedures, its processes, and writes that are harmless."""

import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import xml.etree.ElementTree as tree
from pathlib import Path

HERE = Path(__file__).resolve().parent
SIM = Path(sys.argv[1]).resolve()
SNAPSHOT = Path("sim/tool/testdata/branches.jsonl").resolve()  # two branches, one relationship
LOST = ("--faults", "lost-answer")
ONCE = """const once = async (...texts) => {
            const tx = await session.beginTransaction();
            for (const text of texts) await tx.run(text);
            await tx.commit();
          };"""


class Case(unittest.TestCase):
    def setUp(self):
        os.chdir(self.enterContext(tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))))
        self.addCleanup(os.chdir, HERE)
        os.environ.pop("GRAPHDB_SIM_COMMAND", None)

    def expect(self, status, text, *words):
        result = subprocess.run(words, text=True, timeout=280, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)
        self.assertEqual(result.returncode, status, result.stdout)
        self.assertTrue(text in result.stdout, f"{text!r} is not in:\n{result.stdout}")
        return result.stdout


class ProcessTest(Case):
    # The child leaves its session and ignores SIGTERM.
    DAEMON = ("setsid sh -c 'trap \"\" TERM; echo $$ >new; mv new pid; exec sleep 300' & "
              "until [ -e pid ]; do sleep 0.1; done")

    def daemon_runs(self):
        return Path("/proc", Path("pid").read_text().strip()).exists()

    def test_children_are_ended(self):
        self.expect(2, "nothing was tested", SIM, "test", "--", "sh", "-c", self.DAEMON)
        self.assertFalse(self.daemon_runs())

    def test_a_command_that_hangs_is_ended(self):
        self.expect(2, "was stopped after 3 s", SIM, "test", "--timeout", "3", "--",
                    "sh", "-c", self.DAEMON + "; yes")
        self.assertFalse(self.daemon_runs())

    def test_nothing_outlives_the_simulator(self):
        for how in signal.SIGTERM, signal.SIGKILL:
            with subprocess.Popen([SIM, "test", "--", "sh", "-c", self.DAEMON + "; wait"]) as sim:
                while not Path("pid").exists() and sim.poll() is None:
                    time.sleep(0.05)
                sim.send_signal(how)
            self.assertNotEqual(sim.returncode, 0)
            deadline = time.monotonic() + 60
            while self.daemon_runs():
                self.assertLess(time.monotonic(), deadline)
                time.sleep(0.05)
            Path("pid").unlink()

    def test_bad_input(self):
        Path("bad").write_text("CREATE (n)")
        for text, words in {
                "requires a command": "--", "must follow --": "true",
                "cannot run './none'": "-- ./none", "without faults failed": "-- false",
                "a list of lost-answer": "--faults mild -- true",
                "commit or statement": "--check-constraints never -- true",
                "expected A..B": "--seeds 3..1 -- true", "seconds from 1": "--timeout 0 -- true",
                "only reads": "--invariants bad -- true", "bad: line 1": "--snapshot bad -- true",
                "other than an input": "--invariants bad --junit ./bad -- true",
                "can be written": "--junit no/such -- true",
                "a kind of transaction": "--only 12 -- true"}.items():
            self.expect(2, text, SIM, "test", *words.split())


@unittest.skipUnless("GRAPHDB_DRIVERS" in os.environ, "tools/test installs the driver")
class DriverTest(Case):
    def judge(self, status, text, code, *options):
        return self.expect(status, text, SIM, "test", *options, "--",
                           os.environ["GRAPHDB_DRIVERS"] + "/node", HERE / "evaluate.mjs", code)

    def test_the_report_and_its_repeat_line(self):
        report = self.judge(1, "changed n from 1 to 2", r"""
            await run('CREATE (:C {n: 0})');
            await write('MATCH (c:C) SET c.n = c.n + 1 /* \x1b[2J */', {note: '<a> & ]]>\x07'});
            """, *LOST, "--junit", "report.xml")
        self.assertIn("(auto-commit): CREATE (:C {n: 0})", report)
        self.assertNotRegex(report, "[\x1b\x07]")
        self.assertIn("<a> & ]]>", tree.parse("report.xml").find("*/*/failure").text)
        line = re.search("repeat: (.*)", report)[1]
        self.expect(1, "changed n from 1 to 2", "bash", "-c", line)
        self.expect(0, "", "bash", "-c", line.replace(" -- ", " --ignore-property n -- ", 1))

    def test_harmless_repetitions(self):
        self.judge(0, "runs: 11 passed, 0 failed; warnings: 0", """
            await run('CREATE (:P)-[:HAS]->(:Tag) FOREACH (i IN range(1, 5) | CREATE (:Old))');
            await write(`MERGE (u:U) ON MATCH SET u.known = true
                         SET u.at = timestamp(), u.token = randomUUID(), u.r = rand()`);
            await write(`MATCH (p:P) CALL (p) { MATCH (p)-->(t) DETACH DELETE t }
                         CREATE (p)-[:HAS]->(:Tag {id: randomUUID()})`);
            while (await session.executeWrite((tx) =>
              value(tx, 'MATCH (o:Old) WITH o LIMIT 2 DELETE o RETURN count(*)')));
            await Promise.all([1, 2, 3, 4].map((k) => driver.executeQuery(
              'MATCH (p:P) MERGE (:K {k: $k}) ON CREATE SET p.n = coalesce(p.n, 0) + 1', {k})));
            for (let i = 0; i < 3; ++i) {
              const tx = await session.beginTransaction();
              await tx.run('CREATE (:AtMostOnce)');
              await tx.commit().catch(() => {});
            }""", *LOST, "--seeds", "1..2")

    def test_stopping_on_an_unknown_outcome_is_a_warning(self):
        code = """const tx = await session.beginTransaction();
                  await tx.run('CREATE ()'); await tx.commit();"""
        self.judge(0, "warning unknown-outcome", code, *LOST, "--strict")
        report = self.judge(1, "runs: 1 passed, 3 failed", code,
                            "--faults", "conflict,leader-crash,cutover")
        self.assertIn("Use session.executeWrite or driver.executeQuery", report)

    def test_a_transaction_that_is_not_retried_is_repeated_by_the_simulator(self):
        report = self.judge(0, "runs: 9 passed, 0 failed; warnings: 5", ONCE + """
            await run('CREATE CONSTRAINT one FOR (u:U) REQUIRE u.k IS UNIQUE');
            await run('CREATE (:C {n: 1})');
            await once('MERGE (:Safe {k: 1})');
            await once('CREATE (:Message)');
            await once('MATCH (c:C) SET c.n = c.n + 1');
            await once('MATCH (c:C) RETURN c.n', 'MATCH (c:C) SET c.n = 7');
            await once('CREATE (:U {k: 1})');
            await once('MERGE (:Head)');
            await once('MATCH (h:Head) MERGE (h)-[:NEXT]->(:Tail)');
            await once('MATCH (n) DETACH DELETE n');""", *LOST)
        further = "; the run without faults continued with "
        verdicts = re.findall(r"^(\w+) unknown-outcome: .*?repeating it (.*)", report, re.M)
        self.assertEqual(verdicts, [
            ("note", f"with the same parameters is safe{further}6 further writes"),
            ("warning", f"is not safe: it creates (:Message){further}5 further writes"),
            ("warning", f"is not safe: it changes (:C).n{further}4 further writes"),
            ("warning", "is not safe if it computes `n` from the value that it reads"
                        f"{further}3 further writes"),
            ("warning", "violates the constraint `one`, which the application would have to take "
                        f"as success{further}2 further writes"),
            ("warning", f"with the same parameters is safe{further}1 further write"),
            ("note", "with the same parameters is safe"),
            ("note", "with the same parameters is safe")])
        self.assertIn("--ignore-property n", report)

    def test_remedies_fit_the_framework(self):
        self.judge(1, "@Transactional do not retry", """
            const tx = await session.beginTransaction({metadata: {app: 'spring-data-neo4j/8'}});
            await tx.run('MERGE (:A)'); await tx.commit();""", "--faults", "conflict")
        self.judge(0, "No driver repeats an auto-commit statement",
                   "await run('MERGE (:A)').catch(() => {});",
                   "--auto-commit", "--faults", "lost-request")

    def test_the_version_of_an_optimistic_lock_is_no_second_effect(self):
        code = """
            await run('CREATE (:Buyer {stamp: 0, visits: 0})');
            await session.executeWrite(async (tx) => {
              const {stamp, visits} = (await value(tx, 'MATCH (b:Buyer) RETURN b')).properties;
              await tx.run(`MATCH (b:Buyer) WHERE b.stamp = $__version__ SET b.stamp = b.stamp + 1
                            WITH b WHERE b.stamp = $__version__ + 1 SET b += $values`,
                           {__version__: stamp, values: {name: 'ada', visits: visits + STEP}});
            });"""
        self.judge(0, "warnings: 0", code.replace("STEP", "0"), *LOST)
        self.judge(1, "twice: it changes (:Buyer).visits\n", code.replace("STEP", "1"), *LOST)
        self.judge(1, "twice: it changes (:Buyer).stamp\n",
                   code.replace("STEP", "0").replace("__version__", "seen"), *LOST)

    def test_state_that_survives_a_retry(self):
        conflict = ("--faults", "conflict")
        self.judge(0, "warning surviving-state: after a retry, $sum is 10.0 instead of 5.0", """
            let sum = 0;
            await session.executeWrite((tx) => { sum += 5; return tx.run('MERGE (:A)'); });
            await run('CREATE (:B {sum: $sum})', {sum});""", *conflict)
        self.judge(0, "warnings: 0", """
            let next = 0;
            await session.executeWrite((tx) => tx.run('CREATE (a:A) SET a = $values', {values: {
              orderId: `o-${++next}`, tries: next, at: new Date().toISOString(),
              salt: Math.random()}}));
            """, *conflict, "--ignore-property", "tries")

    def test_constraints_are_checked_when_the_option_says(self):
        code = """await run('CREATE CONSTRAINT FOR (u:U) REQUIRE u.k IS UNIQUE');
                  await write('CREATE (:U {k: 1})');
                  const tx = await session.beginTransaction();
                  await assert.rejects(tx.run('CREATE (:U {k: 1})'), {
                    code: 'Neo.ClientError.Schema.ConstraintValidationFailed',
                    message: /already exists with label `U` and property `k` = 1/});"""
        self.judge(2, "Missing expected rejection", code, "--faults", "none")
        self.judge(0, "", code, "--faults", "none", "--check-constraints", "statement")

    def test_auto_commit_statements_are_hit_only_on_request(self):
        code = "await run('CREATE (:A)').catch(() => run('CREATE (:A)'));"
        self.judge(2, "nothing was tested", code)
        self.judge(1, "FAILED applied-twice", code, *LOST, "--auto-commit")
        self.judge(1, "FAILED applied-twice",
                   "await run('CALL graphdb.sim.requestFault($f)', {f: 'lost-answer'});" + code)

    def test_procedures_and_the_snapshot(self):
        self.judge(0, "(the faults were paused): CREATE (:Fixture)", """
            const graph = `MATCH (n) OPTIONAL MATCH (n)-[r:NEAR]->(m:Branch)
                           WITH * ORDER BY n.city RETURN collect([n.city, r.km, m.city])`;
            const expected = [['Bern', 30.5, 'Thun'], ['Thun', null, null]];
            assert.deepEqual(await run(graph), expected);
            await driver.executeQuery('CALL graphdb.sim.pauseFaults()');
            await write('CREATE (:Fixture)');
            await run('CALL graphdb.sim.resumeFaults()');
            await write('MATCH (b:Branch) DETACH DELETE b');
            await driver.executeQuery('CALL graphdb.sim.reset()');
            assert.deepEqual(await run(graph), expected);
            await run("CALL graphdb.sim.requestFault('conflict')");
            await assert.rejects(run('CREATE ()'), {code: /TransientError/});
            await assert.rejects(run("CALL graphdb.sim.requestFault('x')"), /one of lost-answer/);
            await assert.rejects(run('CALL graphdb.sim.stop()'), /pauseFaults/);
            """, *LOST, "--snapshot", SNAPSHOT)

    def test_invariants(self):
        Path("rules").write_bytes(b"\xef\xbb\xbf// @name new\r\nMATCH (u:U) WHERE u.old RETURN u;")
        options = (*LOST, "--invariants", "rules")
        self.judge(1, "FAILED invariant: rules: line 2: 'new' returns rows", """
            await write('MERGE (u:U) ON MATCH SET u.old = true');
            await run('MATCH (n) DELETE n');""", *options)
        self.judge(0, "warnings: 0", """
            await write('MERGE (:V)');
            await run('CREATE (:U {old: true})'); await run('MATCH (n) DELETE n');""", *options)
        self.judge(2, "FAILED invariant", "await write('MERGE (:U {old: true})')", *options)
        self.judge(0, "`U` occurs neither", "await write('MERGE (:User {old: true})')", *options)

    def test_an_operation_in_two_transactions(self):
        code = """await run('CREATE (:A {cents: 5}), (:B {cents: 5})');
                  try {
                    const tx = await session.beginTransaction();
                    await tx.run('MATCH (a:A) SET a.cents = a.cents - 1'); await tx.commit();
                    await run('MATCH (b:B) SET b.cents = b.cents + 1');
                  } finally { await run('MATCH (n) DELETE n'); }"""
        Path("sum").write_text("MATCH (a:A), (b:B) WHERE a.cents + b.cents <> 10 RETURN a, b")
        self.judge(1, "FAILED split-write", code, "--faults", "none", "--strict")
        self.judge(1, "FAILED invariant", code, *LOST, "--invariants", "sum")

    def test_a_fixture_in_a_transaction(self):
        code = "await write('CREATE (:F)'); await write('MATCH (f:F) SET f.n = $n', {n: 1});"
        kind = re.search(r"(\w+) \(it looks like a fixture", self.judge(0, "", code, *LOST))[1]
        self.judge(1, "FAILED applied-twice", code, *LOST, "--only", kind)

    def test_the_first_transaction_of_a_kind_is_hit_too(self):
        self.judge(1, "failed: ", """
            let calls = 0;
            await session.executeWrite((tx) => ++calls && tx.run('MERGE (:A {n: 1})'));
            assert.equal(calls, 1);
            await write('MERGE (:A {n: 2})');""", "--faults", "conflict")

    def test_a_recording_can_be_rehearsed(self):
        self.judge(0, "", """
            await run('CREATE (:Shop)');
            const id = '0f8fad5b-d9cb-469f-a165-70867728950e';
            await session.executeWrite(async (tx) => {
              await tx.run('MATCH (s:Shop) RETURN s');
              await tx.run('MATCH (:Shop) CREATE (:Order {id: $id})', {id});
            });
            await write('MATCH (o:Order {id: $id}) SET o.paid = true', {id});
            await run('MATCH (n) DELETE n');""", "--faults", "none", "--record", "run.rec")
        Path("once").write_text("MATCH (o:Order) WITH o.id AS i, count(*) AS n WHERE n>1 RETURN i")
        rehearse = (SIM, "rehearse", "--change", "none", "--recording", "run.rec", "--strict",
                    "--invariants", "once", "--seed", "1")
        self.expect(0, "2 transactions of 2 kinds, 1 for the setup, 1 left out", *rehearse)
        self.expect(1, "FAILED invariant", *rehearse, "--client", "bolt")
        self.expect(0, "warning: no transaction met a fault", SIM, "serve", "--replay", "run.rec")


if __name__ == "__main__":
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]], verbosity=2)
