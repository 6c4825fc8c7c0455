"""The program behind `tools/dev release-check`. It runs in the root of a clone."""

import argparse
import dataclasses
import fcntl
import json
import os
import re
import secrets
import signal
import subprocess
import sys
import time
from pathlib import Path

COUNT_SECONDS_MAX = 1800
CHUNK = 250
SKIPPED = re.compile(r"^skipped\b.*|^.* \.\.\. skipped\b.*", re.MULTILINE)


@dataclasses.dataclass(frozen=True)
class Step:
    command: str
    count: int = 0  # of seeds. The command then runs for each chunk from {first} to {last}.
    chunk: int = CHUNK


STEPS = {
    **{f"upgrade-{release}": Step(f"tools/dev campaign upgrade --release {release}")
       for release in ("da933b8", "a48dfe6", "775458e", "cfc64e6")},
    **{name: Step(f"tools/dev campaign {name}")
       for name in ("package", "containers", "blackbox", "disk-faults", "libraries", "applications",
                    "neo4j-move", "parity", "rocks", "threads", "long-tests")},
    "neo4j": Step("tools/dev campaign neo4j 10000 --seed {first}", 100, chunk=10),
    "neo4j-cluster": Step("tools/dev campaign neo4j 20000 --cluster"),
    "blackbox-aged": Step("tools/dev campaign blackbox 300 --aged"),
    "sanitizers": Step("tools/dev nightly sanitizers"),
    "fuzz": Step("env GRAPHDB_FUZZ_SECONDS=60 tools/dev nightly fuzz"),
    "seeds": Step("tools/dev sim explore --seeds {first}..{last}", 10_000),
    "plans": Step(f"tools/dev sim migrate --seed {{first}} --plans {CHUNK}", 2_000),
    "docs": Step("tools/dev docs"),
    "cold-test": Step("tools/release/cold_test"),
}
# They would make a step test another program, or less.
OVERRIDES = ("GRAPHDB_SIM", "GRAPHDB_SEEDS", "GRAPHDB_FUZZ_TARGETS")


class Refusal(Exception):
    pass


@dataclasses.dataclass
class Result:
    ran_at: str = ""
    holds_for: str = ""  # a later commit, if the step is unaffected by the changes in between
    outcome: str = "not run"
    seconds: float = 0
    reached: int = 0
    detail: str = ""


def clean_commit() -> str:
    if subprocess.check_output(["git", "status", "--porcelain"]):
        raise Refusal("the tree has uncommitted changes; commit or remove them")
    return subprocess.check_output(["git", "rev-parse", "--short=12", "HEAD"], text=True).strip()


def run_logged(command: str, log: Path) -> int:
    environment = {name: value for name, value in os.environ.items() if name not in OVERRIDES}
    with log.open("a") as out, subprocess.Popen(
            command.split(), stdin=subprocess.DEVNULL, stdout=out, stderr=out, env=environment,
            start_new_session=True) as process:
        try:
            return process.wait()
        except KeyboardInterrupt:
            os.killpg(process.pid, signal.SIGTERM)
            process.wait()
            raise


class ReleaseCheck:
    def __init__(self, folder: Path, restart: bool) -> None:
        self.commit = clean_commit()
        self.file = folder / "results.json"
        try:
            saved = json.loads(self.file.read_text()) if self.file.exists() and not restart else {}
            self.results = {name: Result(**saved.get(name, {})) for name in STEPS}
        except (ValueError, TypeError, AttributeError) as error:
            raise Refusal(f"{self.file} is damaged ({error}); use --restart") from error
        self.first_seed: int = saved.get("first_seed", 10**9 + secrets.randbelow(10**12))

    def save(self) -> None:
        new = self.file.with_suffix(".new")
        new.write_text(json.dumps({"first_seed": self.first_seed, **self.results}, indent=1,
                                  default=dataclasses.asdict))
        new.replace(self.file)

    def has_passed(self, name: str) -> bool:
        result = self.results[name]
        return result.outcome == "passed" and result.holds_for == self.commit

    def keep(self, names: list[str]) -> None:
        for name in names:
            result = self.results[name]
            if result.outcome == "failed" and result.reached > 0:
                # The count continues with the chunk that has failed.
                result.ran_at, result.outcome = self.commit, "interrupted"
            elif result.outcome != "passed":
                raise Refusal(f"the step {name} has no pass to keep")
            result.holds_for = self.commit
        self.save()

    def run(self, name: str) -> None:
        step, result, log = STEPS[name], self.results[name], self.file.with_name(f"{name}.log")
        if (result.ran_at, result.outcome) != (self.commit, "interrupted"):
            result = self.results[name] = Result(self.commit, self.commit, "interrupted")
            log.write_text("")
        self.save()
        print(f"running {name}; its output is in {log}", flush=True)
        passed = (self._count(step, result, log) if step.count
                  else self._timed(step.command, result, log))
        output = log.read_text(errors="replace").strip()
        skipped = SKIPPED.search(output)
        result.outcome = "failed" if not passed else "skipped" if skipped else "passed"
        result.detail = skipped[0] if passed and skipped else output.rpartition("\n")[2]
        if step.count:
            result.detail = f"{result.reached:,} of {step.count:,} passed, from {self.first_seed}"
        self.save()

    def _timed(self, command: str, result: Result, log: Path) -> bool:
        begin = time.monotonic()
        status = run_logged(command, log)
        if clean_commit() != self.commit:
            raise Refusal("the commit has changed during a step")
        result.seconds += time.monotonic() - begin
        return status == 0

    def _count(self, step: Step, result: Result, log: Path) -> bool:
        if run_logged("tools/dev build //:graphdb-sim", log) != 0:
            return False
        while result.reached < step.count and result.seconds < COUNT_SECONDS_MAX:
            first = self.first_seed + result.reached
            command = step.command.format(first=first, last=first + step.chunk - 1)
            seconds_of_passes = result.seconds
            if not self._timed(command, result, log):
                result.seconds = seconds_of_passes  # A continued count must repeat this chunk.
                return False
            result.reached += step.chunk
            self.save()
        return True

    def print_table(self) -> None:
        print(f"{'Step':17}{'Result':13}{'Ran at':14}{'Minutes':>7}  Detail")
        for name, result in self.results.items():
            outdated = result.outcome == "passed" and not self.has_passed(name)
            print(f"{name:17}{'outdated' if outdated else result.outcome:13}{result.ran_at:14}"
                  f"{result.seconds / 60:7.1f}  {ascii(result.detail)[1:-1]:.120}".rstrip())
        print(f"{sum(map(self.has_passed, STEPS))} of {len(STEPS)} steps hold for {self.commit}")


def check_release(options: argparse.Namespace) -> bool:
    if unknown := set(options.steps) - set(STEPS):
        raise Refusal(f"there is no step {min(unknown)!r}; the steps are {', '.join(STEPS)}")
    cache = os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache"
    folder = Path(cache, "graphdb/release-check")
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / "lock").open("w") as lock:
        try:
            if not options.table:
                fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError as error:
            raise Refusal("another release check is running") from error
        check = ReleaseCheck(folder, options.restart)
        if options.unaffected:
            check.keep(options.steps)
        elif not options.table:
            try:
                for name in options.steps or STEPS:
                    if not check.has_passed(name):
                        check.run(name)
            except KeyboardInterrupt:
                print("interrupted; run the command again to continue")
    check.print_table()
    return all(map(check.has_passed, STEPS))


def main() -> int:
    parser = argparse.ArgumentParser(prog="tools/dev release-check")
    parser.add_argument("steps", nargs="*", metavar="STEP")
    modes = parser.add_mutually_exclusive_group()
    for mode in "--unaffected", "--table", "--restart":
        modes.add_argument(mode, action="store_true")
    for how in signal.SIGTERM, signal.SIGHUP:
        signal.signal(how, signal.default_int_handler)
    try:
        return 0 if check_release(parser.parse_args()) else 1
    except (Refusal, OSError, subprocess.CalledProcessError) as error:
        print(f"release-check: {error}", file=sys.stderr)
        return 2


if __name__ == "__main__":
    sys.exit(main())
