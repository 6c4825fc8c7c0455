#!/usr/bin/env python3
"""The faults of peer_relay.py, on a connection that node 0 has made to node 1."""

import select
import socket
import sys
import unittest

sys.dont_write_bytecode = True
from peer_relay import Network, endpoint  # noqa: E402
from prod.testing.launcher.nodes import free_address  # noqa: E402


class PeerRelayTest(unittest.TestCase):
    def setUp(self):
        known = [free_address(), free_address()]
        own = [free_address(endpoint(address)[0]) for address in known]
        self.network = Network(known, own)
        with socket.create_server(endpoint(own[1])) as listener:
            self.near = self.enterContext(socket.create_connection(
                endpoint(known[1]), timeout=30, source_address=(endpoint(known[0])[0], 0)))
            self.far = self.enterContext(listener.accept()[0])
        self.far.settimeout(30)

    def send_during(self, fault):
        """Returns whether the data arrives at once."""
        self.network.apply(fault)
        self.near.sendall(b"data")
        return bool(select.select([self.far], [], [], 0.2)[0])

    def test_a_cut_holds_data_back_until_it_is_healed(self):
        for heal in ("heal 0 1", "heal-all"):
            self.assertFalse(self.send_during("cut 0 1"))
            self.network.apply(heal)
            self.assertEqual(self.far.recv(4), b"data")

    def test_the_other_direction_is_another_link(self):
        self.send_during("cut 1 0")
        self.assertEqual(self.far.recv(4), b"data")

    def test_a_slow_link_delivers_late(self):
        self.assertFalse(self.send_during("slow 0 1 1500000"))
        self.assertEqual(self.far.recv(4), b"data")

    def test_an_end_that_closes_closes_the_other(self):
        self.far.close()
        self.assertEqual(self.near.recv(1), b"")


if __name__ == "__main__":
    unittest.main()
