#!/usr/bin/env python3
"""The transport of the Bolt port, on raw sockets: TCP and WebSocket, each with and without TLS."""

import contextlib
import os
import socket
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parent / "operations"))
from cluster import ClusterTest, main  # noqa: E402
from prod.testing.drivers import wire_client as wire  # noqa: E402
from prod.testing.drivers.bolt_node import start_bolt_node  # noqa: E402
from prod.testing.drivers.wire_client import FAILURE, IGNORED, RECORD, SUCCESS  # noqa: E402
from prod.testing.launcher.nodes import eventually  # noqa: E402

MIB = 1 << 20
ENDLESS = ("UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b WITH count(a + b) AS n "
           "CREATE (:Ghost {size: size($pad)})")
ALLOWED = "https://app.example.com"
USER = ("ada", "correct horse")


def statement(text, pad_bytes=0):
    return wire.run(text, pad="x" * pad_bytes) + wire.PULL


class BoltPortTest(ClusterTest):
    tls = False

    def start(self, origins=(), **sections):
        self.nodes = self.cluster(size=1, shards=1)
        self.address, self.ca_file = start_bolt_node(self.nodes, self.tls, origins, **sections)
        self.proc = Path(f"/proc/{self.nodes.nodes[0].pid()}")

    def add_user(self):
        self.nodes.cli("user", "add", "--password-stdin", "--role", "admin", USER[0], stdin=USER[1])

    def connect(self):
        client = wire.WireClient(self.address, self.ca_file)
        self.addCleanup(client.close)
        return client

    def greet(self, websocket):
        client = self.connect()
        if websocket:
            self.assertEqual(client.upgrade()[0], 101)
        client.shake_hands()
        return client

    def log_in(self, websocket):
        client = self.greet(websocket)
        client.send(wire.hello() + wire.logon(*USER))
        self.assertEqual(client.tags(2), [SUCCESS, SUCCESS])
        return client

    def fails(self, client, text):
        answer = client.answer()
        self.assertEqual(answer[1], FAILURE)
        self.assertIn(b"Neo.ClientError.", answer)
        self.assertIn(text.encode(), answer)

    def works(self, client):
        client.send(statement("RETURN 1"))
        self.assertEqual(client.tags(3), [SUCCESS, RECORD, SUCCESS])

    def await_running(self, running):
        eventually(f"running is {running}", seconds=20, holds=lambda: running == (
            "Ghost" in self.nodes.cli("--format", "json", "query", "SHOW TRANSACTIONS")))

    def memory(self, field):
        lines = (self.proc / "status").read_text().splitlines()
        return next(int(line.split()[1]) << 10 for line in lines if line.startswith(field))


class PlainTest(BoltPortTest):
    def test_a_disconnect_stops_a_statement_whatever_was_sent(self):
        self.start()
        for websocket in (False, True):
            for pad_bytes, behind in ((MIB, b""), (0, statement("RETURN 1") * 20_000),
                                      (0, statement("RETURN 1", 7 * MIB) * 9)):
                client = self.log_in(websocket)
                client.send(statement(ENDLESS, pad_bytes))
                self.await_running(True)
                client.socket.settimeout(1)
                with contextlib.suppress(TimeoutError):  # The server has stopped reading.
                    client.send(behind)
                client.discard_input()  # Otherwise closing would send a reset instead of a FIN.
                client.close()
                self.await_running(False)
        self.assertEqual(self.nodes.value("MATCH (n) RETURN count(n)"), 0)

    def test_a_reset_behind_large_messages_interrupts(self):
        self.start()
        for websocket in (False, True):
            client = self.log_in(websocket)
            client.send(statement(ENDLESS, 7 * MIB))
            self.await_running(True)
            client.send(statement("CREATE ()", 7 * MIB) * 2 + wire.RESET)
            self.fails(client, "Terminated")
            self.assertEqual(client.tags(6), [IGNORED] * 5 + [SUCCESS])
            self.await_running(False)
            self.works(client)
        self.assertEqual(self.nodes.value("MATCH (n) RETURN count(n)"), 0)

    def test_more_than_is_read_ahead_is_answered_in_order(self):
        self.start()
        for websocket in (False, True):
            client = self.greet(websocket)
            client.send(wire.hello() + wire.logon(*USER) + b"".join(
                statement(f"RETURN {i}", 2 * MIB) for i in range(20)))
            self.assertEqual(client.tags(2), [SUCCESS, SUCCESS])
            records = [client.answer() for _ in range(60)][1::3]
            self.assertEqual([record[-1] for record in records], list(range(20)))

    def test_a_message_above_a_limit_fails_and_the_connection_recovers(self):
        self.start(query={"memory_budget": "32MiB"})
        for websocket in (False, True):
            client = self.log_in(websocket)
            for limit, value in (("query.memory_budget", "x" * (20 * MIB)),
                                 ("query.memory_budget", wire.list_of(2_000_001, b"\1")),
                                 ("bolt.nesting_max", wire.Packed(b"\x91" * MIB + b"\1"))):
                client.send(wire.run("RETURN size($v)", v=value) + wire.PULL)
                self.fails(client, limit)
                client.send(wire.RESET)
                self.assertEqual(client.tags(2), [IGNORED, SUCCESS])
                self.works(client)

    def test_the_last_error_reaches_a_client_that_is_still_sending(self):
        self.start()
        self.add_user()
        more = statement("RETURN 1", 7 * MIB) * 2
        for websocket in (False, True):
            for logon, error in ((wire.logon(USER[0], "wrong"), "Unauthorized"),
                                 (wire.logon(USER[0], "x" * MIB), "bolt.message_bytes_max"),
                                 (b"", "before the login")):
                client = self.greet(websocket)
                client.send(wire.hello() + logon + more)
                self.assertEqual(client.tags(1), [SUCCESS])
                self.fails(client, error)
                self.assertRaises(EOFError, client.answer)
        client = self.connect()
        client.send(bytes(20) + more)
        self.assertEqual(client.read(4), bytes(4))

    def test_a_client_without_a_login_costs_little_memory(self):
        self.start()
        self.add_user()
        logged_off = [self.log_in(websocket) for websocket in (False, True)]
        (self.proc / "clear_refs").write_text("5")  # resets the peak
        before = self.memory("VmHWM")
        nested = wire.list_of(1000, b"\x91" * 60 + b"\x90")
        for websocket, client in enumerate(logged_off):
            client.send(wire.LOGOFF)
            self.assertEqual(client.tags(1), [SUCCESS])
            client.send(wire.message(0x6a, {"scheme": wire.list_of(1_900_000, b"\x90")}))
            self.fails(client, "before the login")
            for value, error in ((nested, "bolt.values_max"),
                                 ("x" * (40 * MIB), "before the login")):
                client = self.greet(websocket)
                client.send(wire.hello(routing=value))
                self.fails(client, error)
        growth = self.memory("VmHWM") - before
        print(f"the peak grew by {growth >> 10} KiB", file=sys.__stderr__)
        self.assertLess(growth, 16 * MIB)

    def test_noops_are_sent_while_run_or_pull_waits(self):
        self.start()
        clients = [self.log_in(websocket) for websocket in (False, True)]
        clients[0].send(statement(ENDLESS))
        clients[1].send(statement("UNWIND range(1, 100000) AS a UNWIND range(1, 100000) AS b "
                                  "WITH a, b WHERE a + b < 0 OR (a = 1 AND b <= 2000) "
                                  "RETURN $pad", 1000))
        self.assertEqual(clients[1].tags(2), [SUCCESS, RECORD])
        for client in clients:
            noops = 0
            while noops < 2:
                if size := int.from_bytes(client.read(2), "big"):
                    self.assertEqual(client.read(size + 2)[1], RECORD)
                else:
                    noops += 1


class TlsTest(PlainTest):
    tls = True


class WebSocketTest(BoltPortTest):
    def status(self, origin, **more):
        return self.connect().upgrade(f"Origin: {origin}", **more)[0]

    def test_foreign_origins_are_refused_by_default(self):
        self.start()
        status, text = self.connect().upgrade(f"Origin: {ALLOWED}")
        self.assertEqual(status, 403)
        self.assertIn("bolt.allowed_origins", text)
        host, port = self.address.split(":")
        for origin in ("null", "", "file://", f"http://{host}", f"https://{self.address}"):
            self.assertEqual(self.status(origin), 403, origin)
        rebound = f"rebound.example:{port}"
        self.assertEqual(self.status(f"http://{rebound}", host=rebound), 403)
        self.assertEqual(self.status(f"http://{self.address}"), 101)

    def test_an_allowed_origin_matches_exactly(self):
        self.start([ALLOWED + ":443/"])
        self.assertEqual(self.status(ALLOWED), 101)
        for origin in ("http://app.example.com", ALLOWED + ":8443", ALLOWED + ".other.example",
                       "https://example.com", "*", ALLOWED + "\r\nOrigin: https://other.example"):
            self.assertEqual(self.status(origin), 403, origin)

    def test_a_star_allows_every_origin(self):
        self.start(["*"])
        self.assertEqual([self.status(ALLOWED), self.status("null")], [101, 101])

    def test_other_requests_get_an_explanation(self):
        self.start()
        status, text = self.connect().http(b"GET / HTTP/1.0\r\n\r\n")
        self.assertEqual(status, 426)
        self.assertIn("Bolt port of GraphDB", text)
        self.assertTrue(self.connect().http(b"HEAD / HTTP/1.1\r\n\r\n")[1].endswith("\r\n\r\n"))
        post = b"POST /db HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % (9 * MIB) + bytes(9 * MIB)
        self.assertEqual(self.connect().http(post)[0], 426)
        self.assertEqual(self.connect().http(b"GET nonsense\r\n\r\n")[0], 400)
        keyless = b"GET / HTTP/1.1\r\nHost: h\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n"
        self.assertEqual(self.connect().http(keyless)[0], 400)
        self.assertEqual(self.connect().upgrade("Cookie: " + "x" * 30_000)[0], 101)
        status, text = self.connect().upgrade("Cookie: " + "x" * MIB)
        self.assertEqual(status, 431)
        self.assertIn("bolt.http_request_bytes_max", text)

    def test_frames_may_divide_the_bytes_anywhere(self):
        self.start()
        client = self.connect()
        text = client.upgrade("Sec-WebSocket-Extensions: permessage-deflate",
                              behind=wire.frame(wire.BINARY, b"", final=False))[1]
        self.assertNotIn("deflate", text)
        client.socket.sendall(wire.frame(wire.PING, b"ping"))
        self.assertEqual(client.read_frame(), (wire.PONG, b"ping"))
        for byte in wire.HANDSHAKE + wire.hello() + wire.logon(*USER):
            client.socket.sendall(wire.frame(0, bytes([byte]), final=False, mask=os.urandom(4)))
        client.socket.sendall(wire.frame(0, b""))
        self.assertEqual(client.read(4), wire.HANDSHAKE[4:8])
        self.assertEqual(client.tags(2), [SUCCESS, SUCCESS])
        client.send(statement("RETURN $pad", MIB))
        self.assertIn(b"x" * MIB, [client.answer() for _ in range(3)][1])

    def test_every_way_to_end_frees_the_socket(self):
        self.start()
        normal, protocol_error = (code.to_bytes(2, "big") for code in (1000, 1002))
        unmasked = b"\x82\x01x" + bytes(9 * MIB)
        for data, code in ((wire.frame(wire.CLOSE, normal), normal), (unmasked, protocol_error),
                           (wire.frame(wire.BINARY, wire.GOODBYE), normal)):
            before = set(map(os.path.realpath, (self.proc / "fd").iterdir()))
            client = self.log_in(websocket=True)
            opened = set(map(os.path.realpath, (self.proc / "fd").iterdir())) - before
            sockets = {name for name in opened if "socket:" in name}
            self.assertTrue(sockets)
            client.socket.sendall(data)
            self.assertEqual(client.read_frame(), (wire.CLOSE, code))
            self.assertRaises(EOFError, client.read_frame)
            eventually("the server closes a socket that the client keeps open", lambda: not (
                sockets & set(map(os.path.realpath, (self.proc / "fd").iterdir()))))

    def test_a_node_stops_with_connections_in_every_state(self):
        self.start()
        self.connect().socket.sendall(b"GET / HT")
        self.connect().upgrade()
        self.log_in(websocket=True).socket.sendall(b"\x82")
        self.log_in(websocket=True).send(wire.GOODBYE)
        self.log_in(websocket=False).socket.shutdown(socket.SHUT_WR)
        self.nodes.stop()


class DriverTest(BoltPortTest):
    def test_a_large_parameter_is_a_client_error(self):
        if "GRAPHDB_DRIVERS" not in os.environ:
            self.skipTest("skipped: the drivers are installed by tools/test")
        self.start(query={"memory_budget": "16MiB"})
        for driver in ("neo4j-driver-5", "neo4j-driver"):
            subprocess.run([os.environ["GRAPHDB_DRIVERS"] + "/node", HERE / "large_parameter.mjs",
                            f"neo4j://{self.address}"], env={**os.environ, "DRIVER": driver},
                           check=True, timeout=120)


if __name__ == "__main__":
    main()
