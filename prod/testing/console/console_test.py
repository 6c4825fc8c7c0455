#!/usr/bin/env python3
"""Goal: the console does what its page in the manual says, and shows data only as text.
Method: headless Chromium with real clicks and keys, against real nodes."""

import json
import os
import sys
import tempfile
import urllib.error
import urllib.request
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[3]))
from prod.testing.console.page import NEWEST, Page  # noqa: E402
from prod.testing.drivers.bolt_node import start_bolt_node  # noqa: E402
from prod.testing.launcher.nodes import Cluster, eventually, free_address  # noqa: E402
from prod.testing.operations.cluster import ClusterTest, main  # noqa: E402
from tools.browser.webdriver import CONTROL, ENTER, TAB, UP, Browser  # noqa: E402

PASSWORD = "correct horse"
HTML = "<img src=x id=planted>"
SLEEP = "CALL apoc.util.sleep(500000)"
RUNNING = "[aria-label='Running statements']"


def is_sleeping(cluster: Cluster) -> bool:
    return "util.sleep" in str(cluster.rows("SHOW TRANSACTIONS YIELD currentQuery"))


class ConsoleTest(ClusterTest):
    def page(self, url: str, *flags: str) -> Page:
        # Chromium puts a socket into its folder, whose path must therefore be short.
        browser = Browser(self.enterContext(tempfile.TemporaryDirectory(dir="/tmp")), flags)
        self.addCleanup(browser.close)
        if out := os.environ.get("TEST_UNDECLARED_OUTPUTS_DIR"):
            self.addCleanup(browser.picture, f"{out}/{self._testMethodName}.png")
        page = Page(browser)
        page.open(url)
        return page

    def test_logins_and_roles_over_tls(self) -> None:
        cluster = self.cluster(size=1, shards=1)
        address, _ = start_bolt_node(cluster, True, [])
        cluster.cli("exec", "CREATE (:Person {name: 'Grace'})")
        cluster.cli("user", "add", "--password-stdin", "--role", "admin", "ada", stdin=PASSWORD)
        cluster.env.update(GRAPHDB_USER="ada", GRAPHDB_PASSWORD=PASSWORD)
        cluster.cli("user", "add", "--password-stdin", "--role", "reader", "bo", stdin=PASSWORD)
        page = self.page(f"https://{address}/", "--ignore-certificate-errors")

        page.log_in("bo", "wrong")
        page.see(".login [role=alert]", "password")
        self.assertEqual(page.texts(".top"), [])
        page.log_in("bo", PASSWORD)
        page.run("MATCH (p:Person) RETURN p.name", "td", "Grace")
        page.run("CREATE (:Person)", "[role=alert]", "needs the role writer")
        page.run("SHOW SLOW TRANSACTIONS", "[role=alert]", "needs the role admin")
        self.assertEqual(cluster.value("MATCH (p) RETURN count(p)"), 1)
        page.click("nav a", "Operations")
        page.see(".page > .note", "only to users with the role admin")
        page.see("[aria-label=Servers] td", "healthy")
        self.assertEqual(page.texts("[aria-label=Servers] [data-title=Memory]"), ["–"])

        page.click("[aria-label='Log out']")
        page.log_in("ada", PASSWORD)
        page.see("[aria-label=Servers] [data-title=Memory]", "MiB")
        page.click("nav a", "Query")
        self.assertEqual(page.texts(".history li, .frame"), [])
        page.run(f"ALTER USER bo SET PASSWORD '{PASSWORD} 2'", ".summary")
        stored = page.browser.run(
            "return JSON.stringify([localStorage, sessionStorage, document.cookie, location.href])")
        self.assertIn("RETURN p.name", stored)
        self.assertNotIn(PASSWORD, stored)

    def test_statements_and_results(self) -> None:
        cluster = self.cluster(size=1, shards=1)
        address, _ = start_bolt_node(cluster, False, [], query={"slow_threshold": "1ms"})
        cluster.cli("exec", "CREATE (:Person {name: 'Ada', born: 1815})-[:KNOWS]->"
                    "(:Person {name: 'Mary'}), (h:Hub {name: 'hub'}) "
                    "FOREACH (i IN range(1, 130) | CREATE (h)-[:TO]->(:Spoke))")
        page = self.page(f"http://{address}/")
        for check in (self.check_editor, self.check_picture, self.check_large_results,
                      self.check_export):
            check(page)
        self.check_cancel(page, cluster)
        self.check_html_stays_text(page, cluster)
        self.assertEqual(page.browser.errors(), [])
        refusal = page.browser.run(
            "try { document.body.innerHTML = '<b></b>' } catch (error) { return error.message }")
        self.assertIn("TrustedHTML", refusal)

    def check_editor(self, page: Page) -> None:
        page.see(".sidebar .chip", "Person")
        page.fill(".cm-content", "MATCH (p:Per")
        page.browser.press("s")
        page.see(".cm-tooltip-autocomplete [aria-selected]", "Person")
        # The editor ignores the key for a moment after the list has opened.
        page.browser.run("return new Promise((done) => setTimeout(done, 100))")
        page.browser.press(TAB)
        page.see(".cm-content .cypher-label", "Person")

        failing = "RETURN ';' AS a;\nMATCH (n)\nRETURN '😀😀', nobody, n; RETURN 3"
        page.run(failing, "[role=alert]", "nobody")
        page.see(f"{NEWEST} .note", "1 statement left")
        page.see(".cm-content .mark-error")
        self.assertEqual(page.texts(".mark-error"), ["nobody"] * 2)
        page.run("MATCH (n:Persn) RETURN n", ".note.warning", "no node has the label `Persn`")
        page.see(".cm-content .mark-warning", "Persn")
        page.browser.press(CONTROL, UP)
        page.see(".cm-content", "nobody")

        page.fill(".cm-content", "RETURN $n + 1 AS integer, 2.0 AS float")
        page.fill(".parameters input", "9007199254740992")
        page.browser.press(ENTER)
        page.see(f"{NEWEST} td")
        self.assertEqual(page.texts(f"{NEWEST} td"), ["9007199254740993", "2.0"])
        page.run("PROFILE MATCH (s:Spoke) RETURN s.x", ".plan .flow b", "130 rows")

    def check_picture(self, page: Page) -> None:
        page.run("MATCH (p {name: 'Ada'}) RETURN p", ".picture")
        page.click_node("Ada")
        page.see(f"{NEWEST} aside dl", "born1815")
        self.assertEqual(page.captions(), ["Ada"])
        page.click_node("Ada", times=2)
        eventually("the neighbor is drawn", lambda: page.captions() == ["Ada", "Mary"])

        page.run("MATCH (h:Hub) RETURN h", ".picture aside", "Hub")
        page.click_node("hub", times=2)
        page.see(f"{NEWEST} .note", "Showing 100 of this node's 130 relationships")
        page.click(f"{NEWEST} aside button", "Show neighbors")
        eventually("the other spokes are drawn", lambda: len(page.captions()) == 131)
        page.start(":clear")

    def check_large_results(self, page: Page) -> None:
        page.run("UNWIND range(1, 1000000000) AS i RETURN i", ".note", "cut off after 10,000 rows")
        self.assertEqual(len(page.texts(f"{NEWEST} td")), 100)
        page.run("RETURN range(1, 500001)", ".note", "cut off within its first row")
        page.run("UNWIND range(1, 2001) AS i CREATE (n:Many) RETURN n", ".note", "first 2,000")
        page.see(f"{NEWEST} aside", "2,000 nodes")
        page.start(":clear")

    def check_export(self, page: Page) -> None:
        folder = self.folder()
        page.browser.devtools("Page.setDownloadBehavior", behavior="allow",
                              downloadPath=str(folder))
        page.run("""RETURN 9007199254740993 AS i, '=1,"2"' AS s, null AS n, [1.5] AS l""", "td")
        for name in ("csv", "json"):
            page.click(f"{NEWEST} .toolbar button", name.upper())
            eventually(f"result.{name} is saved", (folder / f"result.{name}").exists)
        self.assertEqual((folder / "result.csv").read_text(),
                         '"i","s","n","l"\n9007199254740993,"\'=1,""2""",,"[1.5]"\n')
        self.assertEqual(json.loads((folder / "result.json").read_text()),
                         [{"i": 9007199254740993, "s": '=1,"2"', "n": None, "l": [1.5]}])

    def check_cancel(self, page: Page, cluster: Cluster) -> None:
        page.start(f"CREATE (:Cancelled) WITH 1 AS one {SLEEP} RETURN one")
        eventually("the statement runs", lambda: is_sleeping(cluster))
        page.click(f"{NEWEST} button", "Cancel")
        page.see(f"{NEWEST} .note", "Cancelled")
        eventually("the statement has ended", lambda: not is_sleeping(cluster))
        page.run("MATCH (n:Cancelled) RETURN count(n) AS n", "td", "0")

    def check_html_stays_text(self, page: Page, cluster: Cluster) -> None:
        def see(*selectors: str) -> None:
            for selector in selectors:
                page.see(selector, HTML)
            self.assertIsNone(page.browser.run("return document.getElementById('planted')"))

        name = f"`{HTML}`"
        page.run(f"CREATE p = (a:{name} {{{name}: '{HTML}'}})-[:{name}]->(a) RETURN p AS {name}",
                 ".picture aside", HTML)
        page.click_node(HTML)
        see("aside dt", "aside dd", ".frame header", ".sidebar .label", ".sidebar .type",
            ".sidebar .key", ".history")
        page.click(f"{NEWEST} [role=tab]", "Table")
        see("th", "td")
        page.click(".sidebar .label", HTML)
        page.see(f"{NEWEST} header", f"MATCH (n:{name})")
        page.see(f"{NEWEST} aside", "1 node")
        page.run(f"EXPLAIN MATCH (n:{name}) RETURN n", ".plan", HTML)
        page.run(f"RETURN {name}", "[role=alert]", HTML)
        see()
        page.click("nav a", "Schema")
        see("[aria-label=Labels]", "[aria-label='Relationship types']")
        self.assertIn(HTML, page.captions())

        page.click("nav a", "Query")
        page.start(f"{SLEEP} RETURN '{HTML}'")
        page.click("nav a", "Operations")
        see(RUNNING)
        page.click(f"{RUNNING} button", "End")
        self.assertTrue(is_sleeping(cluster))
        page.click(f"{RUNNING} button", "Confirm")
        eventually("the statement has ended", lambda: not is_sleeping(cluster))
        page.see("[aria-label='Slow statements'] tr", f"{SLEEP} RETURN '{HTML}'")
        see()

    def test_a_node_dies_during_a_statement(self) -> None:
        cluster = self.cluster(shards=1)
        first, second, third = cluster.nodes
        bolt = {node.name: free_address(node.host) for node in cluster.nodes}
        cluster.more = lambda node: {"bolt": {"listen_addr": bolt[node.name],
                                              "console": "off" if node is third else "on"}}
        cluster.start()
        with self.assertRaises(urllib.error.HTTPError) as refusal:
            urllib.request.urlopen(urllib.request.Request(f"http://{bolt[third.name]}/",
                                                          headers={"Accept": "text/html"}))
        self.assertEqual(refusal.exception.code, 426)

        page = self.page(f"http://{bolt[first.name]}/")
        page.start(SLEEP)
        eventually("the statement runs", lambda: is_sleeping(cluster))
        first.kill()
        page.see(f"{NEWEST} [role=alert]", "The connection to the node was lost")
        page.see("#console > .note", "The node does not answer")
        first.start()
        eventually("the page has reconnected", lambda: not page.texts("#console > .note"))
        cluster.wait_healthy(first)
        page.run("RETURN 6 * 7", "td", "42")

        first.kill()
        third.kill()
        page.open(f"http://{bolt[second.name]}/#operations")
        page.see(".figures", "0 of 3")
        page.see("[aria-label=Servers] .note", "majority")
        self.assertEqual(page.texts("[aria-label=Servers] .badge.error"), ["unreachable"] * 2)


if __name__ == "__main__":
    main(at_once=2)
