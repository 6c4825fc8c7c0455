"""Runs the cases of a test file several at a time, in separate processes.

A case on real nodes mostly waits for elections and timeouts. Cases share neither folders nor
addresses, so their waits can overlap. A file whose cases keep the processors busy sets `at_once`
to 1.
"""

import concurrent.futures
import contextlib
import io
import multiprocessing
import os
import sys
import time
import unittest
from typing import Callable, Iterator, Sequence

CONCURRENT_CASES = 3

Outcome = tuple[bool, str]  # whether the case has passed, and its report

_loaded: dict[str, unittest.TestCase] = {}  # The forked processes inherit it.


def long_only(method: Callable[..., None]) -> Callable[..., None] | None:
    """Makes a test method exist only for tools/test --long, so that the gate skips nothing."""
    return method if "GRAPHDB_LONG" in os.environ else None


def run_all(run_case: Callable[[str], Outcome], names: Sequence[str],
            at_once: int = CONCURRENT_CASES) -> None:
    """Prints the reports, and ends the process with status 1 if a case fails or there is none."""
    failed = []
    with concurrent.futures.ProcessPoolExecutor(
            at_once, multiprocessing.get_context("fork")) as pool:
        runs = {pool.submit(_timed, run_case, name): name for name in names}
        for run in concurrent.futures.as_completed(runs):
            (passed, report), seconds = run.result()
            print(f"{runs[run]}: {'ok' if passed else 'FAILED'} after {seconds:.1f} s\n{report}",
                  end="", flush=True)
            failed += [] if passed else [runs[run]]
    print(f"{len(names)} cases, {len(failed)} failed", *failed, sep="\n")
    sys.exit(1 if failed or not names else 0)


def run_unit_tests(names: Sequence[str], at_once: int = CONCURRENT_CASES) -> None:
    """Runs the named classes or methods of the main module, or else all of them."""
    loader, module = unittest.TestLoader(), sys.modules["__main__"]
    suite = (loader.loadTestsFromNames(names, module) if names
             else loader.loadTestsFromModule(module))
    _loaded.update((case.id().removeprefix("__main__."), case) for case in _cases_of(suite))
    run_all(_run_unit_test, list(_loaded), at_once)


def _cases_of(test: unittest.TestSuite | unittest.TestCase) -> Iterator[unittest.TestCase]:
    if isinstance(test, unittest.TestSuite):
        for each in test:
            yield from _cases_of(each)
    else:
        yield test


def _run_unit_test(name: str) -> Outcome:
    with contextlib.redirect_stdout(io.StringIO()) as report:
        result = unittest.TextTestRunner(report, verbosity=0).run(_loaded[name])
    if result.wasSuccessful():
        return True, "".join(f"{reason}\n" for _, reason in result.skipped)
    return False, report.getvalue()


def _timed(run_case: Callable[[str], Outcome], name: str) -> tuple[Outcome, float]:
    began = time.monotonic()
    return run_case(name), time.monotonic() - began
