#!/usr/bin/env python3
"""Runs clang-tidy, shellcheck, flake8 and mypy on the files added after release da933b8.

    analyze.py [--tool NAME]... [FILE...]    all tools and all such files, unless some are named
    analyze.py --changed                     those changed since the upstream branch, or else HEAD
    analyze.py --update-exempt               rewrites exempt.txt after an exempt file was moved

A clean result is cached by the content of the file, of what it depends on and of the
tool's settings. Exit status: 0 clean, 1 findings, 2 usage or a missing tool.
"""

import argparse
import concurrent.futures
import contextlib
import functools
import hashlib
import os
import pwd
import shutil
import subprocess
import sys
import time
from pathlib import Path

_HERE = Path(__file__).resolve().parent
sys.path[:0] = [str(_HERE), str(_HERE.parent), str(_HERE.parents[1] / "bazel")]
sys.dont_write_bytecode = True

from analyzers import ANALYZERS, Analyzer  # noqa: E402
from tree import Tree  # noqa: E402

_RELEASE = "da933b8"
_EXEMPT = "tools/lint/analysis/exempt.txt"


def default_cache(root: Path) -> Path:
    if caches := os.environ.get("XDG_CACHE_HOME"):
        return Path(caches, "graphdb-lint")
    # Bazel points HOME at a temporary folder, so the user's home comes from the password file.
    try:
        home = Path(pwd.getpwuid(os.getuid()).pw_dir)
    except KeyError:
        return root / "out" / "lint-cache"
    return home / ".cache" / "graphdb-lint" if os.access(home, os.W_OK) else root / "out/lint-cache"


def become_idle() -> None:
    """Lets this process and its children use only the processor time that nothing else needs."""
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    # Linux may divide the time between sessions first, and Bazel gives each action its own.
    with contextlib.suppress(OSError):
        os.setsid()
        Path("/proc/self/autogroup").write_text("19")


def exempt_files(root: Path) -> set[str]:
    return {line for line in (root / _EXEMPT).read_text().splitlines() if not line.startswith("#")}


def git_lines(root: Path, *arguments: str) -> list[str]:
    return subprocess.run(["git", *arguments], cwd=root, stdout=subprocess.PIPE, text=True,
                          check=True).stdout.splitlines()


def changed_files(root: Path) -> set[str]:
    """Returns the files that are new or changed; without a git history, that is all of them."""
    for base in ("@{upstream}", "HEAD"):
        if subprocess.run(["git", "merge-base", base, "HEAD"], cwd=root, capture_output=True,
                          check=False).returncode == 0:
            return {*git_lines(root, "diff", "--name-only", "--relative", "--merge-base", base),
                    *git_lines(root, "ls-files", "--others", "--exclude-standard")}
    return set(Tree(root).paths)


def update_exempt(root: Path, release: str) -> None:
    """Lists the release's files under the paths that they have in the index today."""
    git = functools.partial(git_lines, root)
    paths = set(git("ls-tree", "-r", "--name-only", release)) | exempt_files(root)
    # Each move is followed, because a file may no longer resemble that of the release.
    moves = ("--find-renames", "-l0", "--diff-filter=R", "--name-status")
    committed = git("log", "--reverse", "--format=", *moves, f"{release}..")
    for line in filter(None, committed + git("diff", *moves, "HEAD")):
        _, old, new = line.split("\t")
        if old in paths:
            paths.add(new)
    analyzers = [kind(root, root, set()) for kind in ANALYZERS]
    kept = [path for path in Tree(root).paths
            if path in paths and any(analyzer.takes(path) for analyzer in analyzers)]
    head = f"# Files of release {release}, which analyze.py skips. Written by its --update-exempt."
    (root / _EXEMPT).write_text("\n".join([head, *kept]) + "\n")


def cache_entry(analyzer: Analyzer, version: bytes, path: str) -> Path:
    digest = hashlib.sha256(version + (_HERE / "analyzers.py").read_bytes())
    for name in (path, *analyzer.inputs(path)):
        digest.update(f"\0{name}\0{analyzer.text(name)}".encode())
    return analyzer.cache / f"{analyzer.name}-{digest.hexdigest()}"


def analyze(analyzer: Analyzer, paths: list[str], jobs: int, idle: bool) -> bool:
    """Prints the findings and a summary line; returns whether all files are clean."""
    started = time.monotonic()
    taken = [path for path in paths if analyzer.takes(path)]
    if not taken:
        return True
    version = subprocess.run([analyzer.program, "--version"], capture_output=True,
                             check=True).stdout
    entries = {path: cache_entry(analyzer, version, path) for path in analyzer.units(taken)}
    waiting = [path for path, entry in entries.items() if not entry.exists()]
    if waiting:
        analyzer.prepare()
    groups = analyzer.groups(waiting)
    if idle:  # There is little idle time, and an unfinished group leaves nothing in the cache.
        groups, jobs = sorted(groups, key=len), 1
    failed = 0
    with concurrent.futures.ThreadPoolExecutor(jobs) as pool:
        checked = pool.map(analyzer.check, groups)
        for path, findings in (item for group in checked for item in group.items()):
            if findings:
                failed += 1
                print(f"{analyzer.name} on {path}:\n{findings}", flush=True)
            elif cache_entry(analyzer, version, path) == entries[path]:  # Not edited meanwhile.
                entries[path].touch()
    print(f"{analyzer.name}: {len(taken)} files, {len(waiting)} runs, "
          f"{len(entries) - len(waiting)} cached, {failed} failed, "
          f"{time.monotonic() - started:.0f} s", flush=True)
    return failed == 0


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--root", type=Path, default=_HERE.parents[2])
    parser.add_argument("--cache", type=Path, help="default: graphdb-lint in the user's caches")
    parser.add_argument("--changed", action="store_true")
    parser.add_argument("--idle", action="store_true",
                        help="run at the lowest priority, in a session of its own")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--tool", action="append", choices=[kind.name for kind in ANALYZERS])
    parser.add_argument("--update-exempt", nargs="?", const=_RELEASE, metavar="COMMIT")
    parser.add_argument("files", nargs="*", type=Path, metavar="FILE")
    options = parser.parse_args()
    root = options.root.resolve()
    if options.update_exempt:
        update_exempt(root, options.update_exempt)
        return 0

    if options.idle:
        become_idle()
    new = set(Tree(root).paths) - exempt_files(root)
    named = []
    for file in options.files:
        if not file.is_file() or not file.resolve().is_relative_to(root):
            parser.error(f"{file} is not a file in {root}")
        named.append(str(file.resolve().relative_to(root)))
        if named[-1] not in new:
            print(f"{named[-1]}: exempt, not checked")
    paths = sorted(new.intersection(named) if named else new)
    if options.changed:
        paths = sorted(changed_files(root).intersection(paths))
    cache = (options.cache or default_cache(root)).resolve()
    cache.mkdir(parents=True, exist_ok=True)
    kinds = [kind for kind in ANALYZERS if not options.tool or kind.name in options.tool]
    for kind in kinds:
        if shutil.which(kind.program) is None:
            parser.error(f"{kind.program} is not installed; tools/test installs it")
    clean = all([analyze(kind(root, cache, new), paths, max(options.jobs, 1), options.idle)
                 for kind in kinds])
    if not clean:
        print(f"A file of {_RELEASE} that was moved stays exempt: run analyze.py --update-exempt.")
    return 0 if clean else 1


if __name__ == "__main__":
    sys.exit(main())
