#!/usr/bin/env python3
"""Runs analyze.py with the real tools on small trees that hold one defect each."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

_HERE = Path(__file__).resolve().parent
_DIVISION = "inline double Half(int n) { return 1.5 * (n / 2); }\n"
_DEFECTS = {
    "clang-tidy": ("a_test.cc", _DIVISION, "bugprone-integer-division"),
    "shellcheck": ("script", "#!/bin/bash\nls $1\n", "SC2086"),
    "flake8": ("a_test.py", "import os\n", "F401"),
    "mypy": ("a.py", "def f() -> int:\n    return ''\n", "return-value"),
}


class AnalyzeTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
        self.addCleanup(shutil.rmtree, self.root)
        for config in (".clang-tidy", ".flake8"):
            shutil.copy(_HERE.parents[2] / config, self.root)
        self.write("tools/lint/analysis/exempt.txt", "")

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def expect(self, status, text, *arguments):
        result = subprocess.run(
            [_HERE / "analyze.py", "--root", self.root, "--cache", self.root / "out", *arguments],
            cwd=self.root, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertIn(text, result.stdout)
        self.assertEqual(result.returncode, status, result.stdout)

    def test_each_tool_fails_on_a_new_file_and_skips_an_exempt_one(self):
        for tool, (path, text, finding) in _DEFECTS.items():
            with self.subTest(tool):
                self.write(path, text)
                self.expect(1, finding, "--tool", tool, path)
                self.write("tools/lint/analysis/exempt.txt", path + "\n")
                self.expect(0, "exempt, not checked", "--tool", tool, path)

    def test_a_finding_is_reported_for_its_own_file_of_a_group(self):
        for name in "abc":
            self.write(f"{name}.cc", f"int {name}() {{ return 1; }}\n")
        self.write("d.cc", _DIVISION)
        self.expect(1, "clang-tidy on d.cc")
        self.expect(1, "1 runs, 3 cached, 1 failed")

    def test_a_python_finding_is_reported_for_its_own_file_of_a_folder(self):
        for path in "a/first.py", "a/same.py", "b/first.py":
            self.write(path, "def f() -> int:\n    return 10\n")
        self.write("b/same.py", "def f() -> int:\n    return ''\n")
        self.expect(1, "mypy on b/same.py", "--jobs", "1")
        self.expect(1, "mypy: 4 files, 1 runs, 3 cached, 1 failed")

    def test_sources_that_define_the_same_name_are_still_checked(self):
        self.write("a.cc", "  double f(int a, int b) { return a + b; }\n")
        self.write("b.cc", "  double f(int a, int b) { return 1.0 + a / b; }\n")
        self.expect(1, "bugprone-integer-division")

    def test_mypy_skips_tests(self):
        self.write("a_test.py", _DEFECTS["mypy"][1])
        self.expect(0, "flake8: 1 files")

    def test_only_a_clean_result_is_cached_and_only_until_an_included_header_changes(self):
        self.write("a.cc", '#include "a.h"\n')
        self.write("a.h", "")
        self.expect(0, "2 files, 1 runs, 0 cached")
        self.expect(0, "2 files, 0 runs, 1 cached")
        self.write("a.h", _DIVISION)
        for _ in range(2):
            self.expect(1, "bugprone-integer-division")

    def test_an_idle_run_fills_the_cache_below_xdg_cache_home(self):
        self.write("a.cc", "int a() { return 1; }\n")
        subprocess.run([_HERE / "analyze.py", "--root", self.root, "--idle"], check=True,
                       env={**os.environ, "XDG_CACHE_HOME": str(self.root / "out")})
        self.expect(0, "0 runs, 1 cached", "--cache", self.root / "out/graphdb-lint")

    def test_an_exempt_header_is_not_reported_through_a_new_source(self):
        self.write("a.cc", '#include "old.h"\n')
        self.write("old.h", _DIVISION)
        self.write("tools/lint/analysis/exempt.txt", "old.h\n")
        self.expect(0, "0 failed")

    def test_a_header_that_no_new_source_includes_is_checked(self):
        self.write("a.h", _DIVISION)
        self.expect(1, "bugprone-integer-division")

    def test_a_missing_header_fails(self):
        self.write("a.cc", '#include "gone.h"\n')
        self.expect(1, "file not found")

    def test_analysis_continues_after_code_that_only_newer_compilers_accept(self):
        self.write("a.cc", "struct P { int a, b; };\nP p(1, 2);\n")
        self.expect(0, "0 failed")
        self.write("a.cc", "struct P { int a, b; };\nP p(1, 2);\n" + _DIVISION)
        self.expect(1, "bugprone-integer-division")

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=x", "-c", "user.email=x@localhost", *arguments],
                       cwd=self.root, check=True, capture_output=True)

    def test_changed_files_are_those_that_the_upstream_branch_lacks(self):
        self.write("old.sh", _DEFECTS["shellcheck"][1])
        self.expect(1, "old.sh", "--changed")
        self.git("init")
        self.git("add", ".")
        self.git("commit", "-m", "old")
        self.git("branch", "published")
        self.expect(0, "", "--changed")
        self.write("new.sh", _DEFECTS["shellcheck"][1])
        self.expect(1, "shellcheck: 1 files", "--changed")
        self.git("add", "new.sh")
        self.git("commit", "-m", "new")
        self.git("branch", "--set-upstream-to=published")
        self.expect(1, "shellcheck: 1 files", "--changed")
        self.write("old.sh", _DEFECTS["shellcheck"][1] + "true\n")
        self.expect(1, "shellcheck: 2 files", "--changed")

    def test_a_moved_file_stays_exempt(self):
        git = self.git
        self.write("old.sh", _DEFECTS["shellcheck"][1])
        git("init")
        git("add", ".")
        git("commit", "-m", "release")
        self.write("old.sh", _DEFECTS["shellcheck"][1] + "true\n" * 100)
        git("commit", "-am", "rewrite")
        git("mv", "old.sh", "between.sh")
        git("commit", "-m", "move")
        git("mv", "between.sh", "moved.sh")
        self.expect(0, "", "--update-exempt", "HEAD~2")
        shutil.rmtree(self.root / ".git")
        self.expect(0, "")
        self.write("new.sh", _DEFECTS["shellcheck"][1])
        self.expect(1, "new.sh")


if __name__ == "__main__":
    unittest.main()
