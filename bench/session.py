"""A Bolt connection to one node, which measures the server's CPU time for statements."""

import statistics
import time

from harness import Node, StepFailed
from prod.testing.drivers import wire_client as bolt

WARM_UP_ROUNDS = 5
SAMPLES = 5
ROUNDS_PER_SAMPLE = 12
BEGIN, COMMIT = "BEGIN", "COMMIT"
MESSAGES = {BEGIN: bolt.message(0x11, {}), COMMIT: bolt.message(0x12)}


class Session:
    def __init__(self, node: Node, address: str, number: int = 0) -> None:
        self.node = node
        self.address = address
        self.number = number  # of the last round, which statements get as $n
        self.client = self.connect()

    def connect(self) -> bolt.WireClient:
        client = bolt.WireClient(self.address)
        client.shake_hands()
        client.send(bolt.hello() + bolt.message(0x6a, {"scheme": "none"}))
        if client.tags(2) != [bolt.SUCCESS] * 2:
            raise StepFailed("the node refused the Bolt connection")
        return client

    def run(self, statements: list[str], **parameters: int) -> None:
        for statement in statements:
            messages = ([MESSAGES[statement]] if statement in MESSAGES
                        else [bolt.run(statement, **parameters), bolt.PULL])
            self.client.send(b"".join(messages))
            for _ in messages:
                while (answer := self.client.answer())[1] == bolt.RECORD:
                    pass
                if answer[1] != bolt.SUCCESS:
                    raise StepFailed(f"{statement}: {answer.decode(errors='replace')}")

    def cpu_seconds(self) -> float:
        """Reads the process's CPU clock, because /proc counts in steps of 10 ms."""
        return time.clock_gettime(~self.node.server.pid() << 3 | 2)

    def milliseconds(self, statements: list[str], rounds: int) -> float:
        before = self.cpu_seconds()
        for _ in range(rounds):
            self.number += 1
            self.run(statements, n=self.number)
        return (self.cpu_seconds() - before) * 1000 / rounds

    def measure(self, statements: list[str]) -> tuple[float, float]:
        """Returns the milliseconds of the first round, and those of a later one."""
        first = self.milliseconds(statements, 1)
        self.milliseconds(statements, WARM_UP_ROUNDS)
        return first, statistics.median(
            self.milliseconds(statements, ROUNDS_PER_SAMPLE) for _ in range(SAMPLES))

    def restart(self) -> None:
        self.client.close()
        self.node.server.stop()
        self.node.server.start()
        self.node.wait_until("stats")
        self.client = self.connect()
