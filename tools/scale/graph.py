"""The campaign's graph: people, and as many relationships between them.

Every element is a function of the seed and its number. The files are therefore written in constant
memory, and the same functions are the model against which answers are checked.
"""

import dataclasses
import random
import sys
from pathlib import Path
from typing import Callable, Sequence

PEOPLE_FILE = "people.csv"
KNOWS_FILE = "knows.csv"
_ROWS_PER_WRITE = 20_000
_BITS = 40
_MASK = (1 << _BITS) - 1
_CITIES = [f"c{number}" for number in range(997)]
# How far a relationship's start lies below its number. Of four consecutive people, the first starts
# three relationships and the second starts one.
_START_BELOW = (0, 1, 2, 2)
_GROUP = len(_START_BELOW)


@dataclasses.dataclass
class Graph:
    nodes: int
    seed: int

    def __post_init__(self) -> None:
        draws = random.Random(self.seed)
        self._factor = draws.getrandbits(_BITS) | 1
        self._offsets = draws.getrandbits(_BITS), draws.getrandbits(_BITS)

    def _mixed(self, numbers: range, offset: int) -> list[int]:
        """A permutation of the numbers of 40 bits, because each of its steps is invertible."""
        factor = self._factor
        products = range(numbers.start * factor + offset, numbers.stop * factor + offset, factor)
        return [(low := product & _MASK) ^ (low >> 21) for product in products]

    def people(self, numbers: range) -> list[tuple[int, str, int, str]]:
        """Returns `id`, `code`, `age` and `city` of each. The first two are unique."""
        return [(number, "%010x" % mixed, 18 + mixed % 71, _CITIES[mixed % len(_CITIES)])
                for number, mixed in zip(numbers, self._mixed(numbers, self._offsets[0]))]

    def relationships(self, numbers: range) -> list[tuple[int, int, int]]:
        """Returns the start, the end and `since`. People with low ids are known more often."""
        scale = self.nodes / (_MASK + 1.0) ** 2
        return [(number - _START_BELOW[number % _GROUP], int(scale * mixed * mixed),
                 1990 + mixed % 35)
                for number, mixed in zip(numbers, self._mixed(numbers, self._offsets[1]))]

    def person(self, number: int) -> tuple[int, str, int, str]:
        return self.people(range(number, number + 1))[0]

    def known_by(self, person: int) -> list[tuple[int, int]]:
        """Returns the end and `since` of each relationship that starts at a person, sorted."""
        group = self.relationships(range(person, min(person + _GROUP, self.nodes)))
        return sorted((end, since) for start, end, since in group if start == person)

    def write(self, folder: Path) -> None:
        folder.mkdir(parents=True, exist_ok=True)
        self._write(folder / PEOPLE_FILE, "id:ID,code,age:int,city", "%d,%s,%d,%s\n", self.people)
        self._write(folder / KNOWS_FILE, ":START_ID,:END_ID,since:int", "%d,%d,%d\n",
                    self.relationships)

    def _write(self, file: Path, header: str, line: str,
               rows: Callable[[range], Sequence[tuple[object, ...]]]) -> None:
        with open(file, "w") as out:
            out.write(header + "\n")
            for first in range(0, self.nodes, _ROWS_PER_WRITE):
                numbers = range(first, min(first + _ROWS_PER_WRITE, self.nodes))
                out.write("".join([line % row for row in rows(numbers)]))


if __name__ == "__main__":
    Graph(int(sys.argv[1]), int(sys.argv[2])).write(Path(sys.argv[3]))
