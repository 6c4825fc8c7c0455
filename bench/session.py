"""A Bolt connection to one node, which measures the server's CPU time for statements."""

import statistics

from bench.database import Database
from bench.processes import Failure, cpu_seconds
from prod.testing.drivers import wire_client as bolt

WARM_UP_ROUNDS = 5
SAMPLES = 5
ROUNDS_PER_SAMPLE = 12
BEGIN, COMMIT = "BEGIN", "COMMIT"
MESSAGES = {BEGIN: bolt.message(0x11, {}), COMMIT: bolt.message(0x12)}


class Session:
    def __init__(self, database: Database, number: int = 0) -> None:
        self.pids = database.pids
        self.number = number  # of the last round, which statements get as $n
        self.client = bolt.WireClient(database.bolt[0])
        self.client.shake_hands()
        self.client.send(bolt.hello() + bolt.message(0x6a, {"scheme": "none"}))
        if self.client.tags(2) != [bolt.SUCCESS] * 2:
            raise Failure("the node refused the Bolt connection")

    def run(self, statements: list[str], **parameters: int) -> None:
        for statement in statements:
            messages = ([MESSAGES[statement]] if statement in MESSAGES
                        else [bolt.run(statement, **parameters), bolt.PULL])
            self.client.send(b"".join(messages))
            for _ in messages:
                while (answer := self.client.answer())[1] == bolt.RECORD:
                    pass
                if answer[1] != bolt.SUCCESS:
                    raise Failure(f"{statement}: {answer.decode(errors='replace')}")

    def milliseconds(self, statements: list[str], rounds: int) -> float:
        before = cpu_seconds(*self.pids)
        for _ in range(rounds):
            self.number += 1
            self.run(statements, n=self.number)
        return (cpu_seconds(*self.pids) - before) * 1000 / rounds

    def measure(self, statements: list[str]) -> tuple[float, float]:
        """Returns the milliseconds of the first round, and those of a later one."""
        first = self.milliseconds(statements, 1)
        self.milliseconds(statements, WARM_UP_ROUNDS)
        return first, statistics.median(
            self.milliseconds(statements, ROUNDS_PER_SAMPLE) for _ in range(SAMPLES))
