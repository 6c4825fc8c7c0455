"""Rewrites the marked tables of docs/performance.md."""

import os
import platform
import re
from pathlib import Path

from bench.context import ROOT, Bench, Suite, stamp_of
from bench.figures import Figure, table
from bench.processes import Failure, launcher


def find_table(page: str, suite: str) -> tuple[int, int]:
    """Returns where the text between the suite's markers begins and ends."""
    marker = f"<!-- bench/run {suite} -->\n"
    found = re.search(re.escape(marker) + r"((?:(?!<!--).)*)<!-- end -->", page, re.DOTALL)
    if not found:
        raise Failure(f"the page lacks the lines `{marker.strip()}` and `<!-- end -->`")
    return found.span(1)


def machine() -> str:
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2 ** 30
    return (f"{len(os.sched_getaffinity(0))} cores of {model[1] if model else platform.machine()},"
            f" {memory:.0f} GiB, {platform.freedesktop_os_release()['PRETTY_NAME']}")


def tree() -> str:
    head, changes = (launcher.attempt("git", "-C", ROOT, *words).stdout.strip() for words in (
        ["rev-parse", "--short=12", "HEAD"], ["status", "--porcelain", ":!docs"]))
    return f"commit {head or 'unknown'}{' and uncommitted changes' if changes else ''}"


def caption(bench: Bench, suite: Suite) -> str:
    scale = f" --scale {bench.scale:g}" if bench.scale != 1 else ""
    others = f", beside {', '.join(sorted(bench.others))}" if bench.others else ""
    return (f"`bench/run {suite.name}{scale}`: {suite.method}\n"
            f"Measured with {stamp_of(bench.programs().server) or tree()}{others},"
            f" on {machine()}.")


def write(file: Path, suite: str, figures: list[Figure], below: str) -> None:
    page = file.read_text()
    begin, end = find_table(page, suite)
    shown = [figure for figure in figures if not figure.is_detail or figure.missed()]
    file.write_text(f"{page[:begin]}{table(shown)}\n{below}\n{page[end:]}")
