"""The campaign's graph: people, and as many relationships between them.

Every element is a function of the seed and its number. The files are therefore written in constant
memory, and the same functions are the model against which answers are checked.
"""

import dataclasses
import random
import sys
from pathlib import Path
from typing import Callable

PEOPLE_FILE = "people.csv"
KNOWS_FILE = "knows.csv"
_ROWS_PER_WRITE = 20_000
_BITS = 40
_MASK = (1 << _BITS) - 1
_CITIES = 1000
# Of four consecutive people, the first starts three relationships and the second starts one.
_START_IN_GROUP = (0, 0, 0, 1)
_GROUP = len(_START_IN_GROUP)


@dataclasses.dataclass
class Graph:
    nodes: int
    seed: int

    def __post_init__(self) -> None:
        draws = random.Random(self.seed)
        self._factor, self._offset = draws.getrandbits(_BITS) | 1, draws.getrandbits(_BITS)

    def _mix(self, number: int) -> int:
        """A permutation of the numbers of 40 bits, because each of its steps is invertible."""
        mixed = (number * self._factor + self._offset) & _MASK
        return ((mixed ^ (mixed >> 21)) * 0x9E3779B97F) & _MASK

    def person(self, number: int) -> tuple[int, str, int, str]:
        """Returns `id`, `code`, `age` and `city`. The first two are unique."""
        mixed = self._mix(number)
        return number, "%010x" % mixed, 18 + (mixed >> 8) % 70, "c%d" % ((mixed >> 20) % _CITIES)

    def knows(self, number: int) -> tuple[int, int, int]:
        """Returns the start, the end and `since`. People with low ids are known more often."""
        mixed = self._mix(_MASK - number)
        place = number % _GROUP
        return (number - place + _START_IN_GROUP[place], mixed * mixed * self.nodes >> 2 * _BITS,
                1990 + (mixed >> 8) % 35)

    def known_by(self, person: int) -> list[tuple[int, int]]:
        """Returns the end and `since` of each relationship that starts at a person, sorted."""
        first = person - person % _GROUP
        group = map(self.knows, range(first, min(first + _GROUP, self.nodes)))
        return sorted((end, since) for start, end, since in group if start == person)

    def write(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self._write(folder / PEOPLE_FILE, "id:ID,code,age:int,city", "%d,%s,%d,%s\n", self.person)
        self._write(folder / KNOWS_FILE, ":START_ID,:END_ID,since:int", "%d,%d,%d\n", self.knows)

    def _write(self, file: Path, header: str, line: str,
               row: Callable[[int], tuple[object, ...]]) -> None:
        with open(file, "w") as out:
            out.write(header + "\n")
            for first in range(0, self.nodes, _ROWS_PER_WRITE):
                numbers = range(first, min(first + _ROWS_PER_WRITE, self.nodes))
                out.write("".join([line % row(number) for number in numbers]))


if __name__ == "__main__":
    Graph(int(sys.argv[1]), int(sys.argv[2])).write(Path(sys.argv[3]))
