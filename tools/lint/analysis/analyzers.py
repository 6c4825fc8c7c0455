"""The external analyzers: which files each takes, what its result depends on, how it runs."""

import functools
import hashlib
import os
import re
import shutil
import subprocess
import tempfile
import threading
from pathlib import Path

import join_sources

# Stand-ins for the files that the build generates.
_GENERATED = {
    "core/graph/zone_names.inc": '"UTC",\n',
    "sim/explore/known_reach.h": 'inline constexpr char kKnownReach[] = "";\n',
}
_INCLUDE = re.compile(r'^#\s*include\s*"([^"]+)"', re.MULTILINE)
_SOURCED = re.compile(r"# shellcheck source=(\S+)")
_SHELL = re.compile(r"#!.*\b(?:ba|da)?sh\b|# shellcheck shell=")
_PYTHON = re.compile(r"#!.*\bpython")
_PYTHON_TEST = re.compile(r"test_.*|.*_test(?:\.py)?|.*selftest\.py")
_DIAGNOSTIC = re.compile(r"^(?=(?:\S+:\d+:\d+: )?(?:warning|error): )", re.MULTILINE)
_CLASH = re.compile(r"error: .*(?:redefinition|ambiguous|conflict|differ|redeclar)")
_GROUP_BYTES_MAX = 2_000_000


class Analyzer:
    """One program. Paths are relative to `root`; `new` holds those that are not exempt."""

    name = ""
    program = ""
    environment: dict[str, str] = {}

    def __init__(self, root: Path, cache: Path, new: set[str]) -> None:
        self.root = root
        self.cache = cache
        self.new = new

    def text(self, path: str) -> str:
        file = self.root / path
        return file.read_text(encoding="utf-8", errors="replace") if file.is_file() else ""

    def takes(self, path: str) -> bool:
        raise NotImplementedError

    def units(self, paths: list[str]) -> list[str]:
        """Returns the files to run the program on so that all of `paths` are checked."""
        return paths

    def inputs(self, path: str) -> list[str]:
        """Returns the other files whose content can change the findings."""
        return []

    def groups(self, paths: list[str]) -> list[list[str]]:
        """Returns the files that `check` may take together."""
        return [[path] for path in paths]

    def check(self, group: list[str]) -> dict[str, str]:
        """Returns the findings of each file."""
        return {path: self.findings(path) for path in group}

    def prepare(self) -> None:
        """Runs once before the first call of `findings`."""

    def arguments(self, path: str) -> list[str]:
        raise NotImplementedError

    def execute(self, path: str) -> subprocess.CompletedProcess[str]:
        return self._run(self.arguments(path))

    def _run(self, arguments: list[str]) -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.program, *arguments], cwd=self.root,
                              stdin=subprocess.DEVNULL, capture_output=True, encoding="utf-8",
                              errors="replace", env=os.environ | self.environment, check=False)

    def findings(self, path: str) -> str:
        """Returns the program's complaints, or "" if the file is clean."""
        result = self.execute(path)
        if result.returncode == 0:
            return ""
        return (result.stdout + result.stderr).strip() or f"exit status {result.returncode}"


class ClangTidy(Analyzer):
    name = "clang-tidy"
    program = "clang-tidy-22"
    # Faster, as for the compiler in .bazelrc.
    environment = {"LD_PRELOAD": "libjemalloc.so.2", "MALLOC_CONF": "thp:always"}

    def takes(self, path: str) -> bool:
        return path.endswith((".cc", ".h"))

    @functools.cache
    def _included(self, path: str) -> set[str]:
        return set(_INCLUDE.findall(self.text(path)))

    def _new_headers(self, path: str) -> set[str]:
        seen: set[str] = set()
        waiting = [path]
        while waiting:
            included = self._included(waiting.pop()) - seen
            seen |= included
            waiting += included
        return seen & self.new

    def units(self, paths: list[str]) -> list[str]:
        # A header is checked with the files that include it, and alone only without one.
        covered = {header for path in paths for header in self._new_headers(path)
                   if path not in self._new_headers(header)}
        return [path for path in paths if path not in covered]

    def inputs(self, path: str) -> list[str]:
        return [".clang-tidy", *sorted(self._new_headers(path))]

    def prepare(self) -> None:
        protos = sorted(f"{folder}/{file.name}" for folder in ("proto", "bench", "sim/tool")
                        for file in self.root.glob(f"{folder}/*.proto"))
        content = "\0".join([*_GENERATED, *(path + self.text(path) for path in protos)])
        self._generated = self.cache / f"proto-{hashlib.sha256(content.encode()).hexdigest()}"
        if self._generated.exists() or not protos:
            return
        folder = tempfile.mkdtemp(dir=self.cache)
        try:
            subprocess.run(["protoc", "-I.", f"--cpp_out={folder}", f"--grpc_out={folder}",
                            "--plugin=protoc-gen-grpc=/usr/bin/grpc_cpp_plugin", *protos],
                           cwd=self.root, check=True)
            for name, text in _GENERATED.items():
                Path(folder, name).parent.mkdir(parents=True)
                Path(folder, name).write_text(text)
            os.rename(folder, self._generated)
        except OSError:
            if not self._generated.exists():  # Otherwise a concurrent run was faster.
                raise
        finally:
            shutil.rmtree(folder, ignore_errors=True)

    def groups(self, paths: list[str]) -> list[list[str]]:
        # Most of the time goes into the included headers, so many sources share one run.
        sources = [join_sources.Source(self.root, path) for path in paths]
        groups = [[source.path for source in unit]
                  for unit in join_sources.form_units(sources, _GROUP_BYTES_MAX)]
        return sorted(groups, key=len, reverse=True)  # The short runs fill the gaps at the end.

    def check(self, group: list[str]) -> dict[str, str]:
        """A source with findings is checked again alone, and sources that clash in halves."""
        if len(group) == 1:
            return super().check(group)
        with tempfile.NamedTemporaryFile("w", suffix=".cc", dir=self.cache) as joined:
            joined.writelines(f'#include "{path}"\n' for path in group)
            joined.flush()
            result = self._run(self._arguments(joined.name, group))
        findings = self._findings_of(result)
        named = {os.path.normpath(text.split(":")[0])
                 for text in _DIAGNOSTIC.split(findings) if text.strip()}
        if named <= set(group) and not _CLASH.search(result.stdout):
            return dict.fromkeys(group, "") | super().check(sorted(named))
        half = len(group) // 2
        return self.check(group[:half]) | self.check(group[half:])

    def arguments(self, path: str) -> list[str]:
        return self._arguments(path, [path])

    def _arguments(self, path: str, sources: list[str]) -> list[str]:
        reported = set(sources).union(*map(self._new_headers, sources))
        headers = "|".join(re.escape(header) for header in sorted(reported))
        return ["--quiet", "--config-file=.clang-tidy", f"--header-filter=(^|/)({headers})$", path,
                "--", "-xc++", "-std=c++23", "-DNDEBUG", "-w", "-ferror-limit=0",
                "-fdelayed-template-parsing", "-iquote", ".", "-iquote", str(self._generated),
                "-isystem", "/usr/include/llvm-19", "-isystem", "/usr/include/llvm-c-19"]

    def findings(self, path: str) -> str:
        return self._findings_of(self.execute(path))

    def _findings_of(self, result: subprocess.CompletedProcess[str]) -> str:
        diagnostics = [text for text in _DIAGNOSTIC.split(result.stdout) if text.strip()]
        if result.returncode != 0 and (result.returncode < 0 or not diagnostics):
            return result.stderr.strip() or f"exit status {result.returncode}"
        # The build decides what compiles: it has each target's options, and clang-tidy continues
        # after an error. A missing header, however, leaves nothing to analyze.
        return "".join(text for text in diagnostics
                       if "[clang-diagnostic-error]" not in text or "file not found" in text
                       ).replace(f"{self.root}/", "").strip()


class ShellCheck(Analyzer):
    name = program = "shellcheck"

    def takes(self, path: str) -> bool:
        return path.endswith(".sh") or bool(_SHELL.match(self.text(path)))

    def inputs(self, path: str) -> list[str]:
        return _SOURCED.findall(self.text(path))

    def arguments(self, path: str) -> list[str]:
        return ["--norc", "--external-sources", "--source-path=SCRIPTDIR", "--format=gcc", path]


class PythonAnalyzer(Analyzer):
    """Starting the program takes most of its time, so the files of a folder share one run."""

    def takes(self, path: str) -> bool:
        return path.endswith(".py") or bool(_PYTHON.match(self.text(path)))

    def options(self) -> list[str]:
        raise NotImplementedError

    def arguments(self, path: str) -> list[str]:
        return [*self.options(), path]

    def groups(self, paths: list[str]) -> list[list[str]]:
        folders: dict[Path, list[str]] = {}
        for path in paths:
            folders.setdefault(Path(path).parent, []).append(path)
        return list(folders.values())

    def check(self, group: list[str]) -> dict[str, str]:
        """After any complaint, each file is checked alone."""
        if len(group) > 1 and self._run([*self.options(), *group]).returncode == 0:
            return dict.fromkeys(group, "")
        return super().check(group)


class Flake8(PythonAnalyzer):
    name = program = "flake8"

    def inputs(self, path: str) -> list[str]:
        return [".flake8"]

    def options(self) -> list[str]:
        return ["--config=.flake8", "--jobs=1"]


class Mypy(PythonAnalyzer):
    name = program = "mypy"

    def takes(self, path: str) -> bool:
        return super().takes(path) and not _PYTHON_TEST.fullmatch(Path(path).name)

    def inputs(self, path: str) -> list[str]:
        return sorted(str(file.relative_to(self.root))
                      for file in (self.root / path).parent.glob("*.py"))

    def prepare(self) -> None:
        self._modules = tempfile.TemporaryDirectory(prefix="mypy-", dir=self.cache)

    def options(self) -> list[str]:
        # mypy's own cache saves reading the standard library again. It goes by module name, which
        # only a folder makes unique, so concurrent runs must not share it.
        return ["--config-file=", "--disallow-untyped-defs", "--follow-imports=silent",
                "--ignore-missing-imports", "--no-error-summary", "--scripts-are-modules",
                f"--cache-dir={self._modules.name}/{threading.get_ident()}"]


ANALYZERS: list[type[Analyzer]] = [ClangTidy, ShellCheck, Flake8, Mypy]
