"""The faults that a trial gives to one file."""

import dataclasses
import os
import random
import shlex
from pathlib import Path

from prod.testing.launcher.nodes import run

FAULTS = ("flip", "truncate", "fail")
PLACES = ("first", "middle", "last")
BLOCK_BYTES = 4096


def make_wrapper(program: Path, folder: Path) -> Path:
    """Returns a script that runs the program with bad_disk.c. The plan lies next to its link."""
    library = folder / "bad_disk.so"
    run("clang-19", "-shared", "-fPIC", "-Wall", "-Werror", "-o", library,
        Path(__file__).with_name("bad_disk.c"))
    script = folder / "on_bad_disk"
    script.write_text(f'#!/bin/sh\nexport BAD_DISK="${{0%/*}}/plan" '
                      f'LD_PRELOAD={shlex.quote(str(library))}\n'
                      f'exec {shlex.quote(str(program))} "$@"\n')
    script.chmod(0o755)
    return script


def written_bytes(path: Path) -> bytes:
    """Leaves out the space that a log segment has not used yet, and the mark at its end."""
    content = path.read_bytes()
    if path.match("raft-*.log"):
        return content[:-2 * BLOCK_BYTES].rstrip(b"\0")
    return content


@dataclasses.dataclass
class Damage:
    fault: str
    place: str
    random: random.Random
    plan: Path  # see bad_disk.c
    description: str = ""

    def apply(self, path: Path) -> None:
        size = len(written_bytes(path))
        distance = self._distance() % size
        offset = {"first": distance, "middle": (size // 2 + distance) % size,
                  "last": size - 1 - distance}[self.place]
        self.description = f"byte {offset} of {size} in {path.name}"
        if self.fault == "fail":
            self._arm(f"fail first {offset} {path.resolve()}")
        elif self.fault == "truncate":
            os.truncate(path, offset)
        else:
            with open(path, "r+b") as file:
                byte = os.pread(file.fileno(), 1, offset)[0] ^ 1 << self.random.randrange(8)
                os.pwrite(file.fileno(), bytes([byte]), offset)

    def apply_when_read(self, prefix: Path) -> None:
        """For a file that does not exist yet."""
        distance = self._distance()
        self.description = f"{distance} bytes from the {self.place} byte of {prefix.name}*"
        self._arm(f"{self.fault} {self.place} {distance} {prefix.resolve()}")

    def was_read(self) -> bool:
        return Path(f"{self.plan}.hit").exists()

    def _distance(self) -> int:
        """Within one block, and mostly small, because headers and footers are."""
        return int(BLOCK_BYTES ** self.random.random()) - 1

    def _arm(self, line: str) -> None:
        draft = self.plan.with_suffix(".new")
        draft.write_text(line)
        draft.rename(self.plan)
