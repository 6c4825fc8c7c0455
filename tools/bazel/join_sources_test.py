#!/usr/bin/env python3
"""Joins small sources, and checks which of them share a unit and what g++ makes of the result."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

_JOIN = Path(__file__).resolve().parent / "join_sources.py"
_MAIN = """namespace a { int Run() { return Pick(0); } }
int main() { printf("%d", a::Run()); }
"""


def private(code, namespace="a"):
    return f"namespace {namespace} {{\nnamespace {{\n{code}\n}}\n}}\n"


def public(code, namespace="a"):
    return f"namespace {namespace} {{\n{code}\n}}\n"


class JoinSourcesTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR"))
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        (self.root / "prelude.h").write_text("#include <cstdio>\n")

    def join(self, *texts):
        """Returns the number of units."""
        sources = [f"{number}.cc" for number in range(len(texts))]
        for source, text in zip(sources, texts):
            (self.root / source).write_text(text)
        folder = Path(tempfile.mkdtemp(dir=self.root))
        subprocess.run([_JOIN, "prelude.h", folder, *sources], cwd=self.root, check=True,
                       stderr=subprocess.PIPE, text=True)
        self.units = sorted(folder.iterdir())
        return len(self.units)

    def assert_hidden(self, declaring, user):
        """The user is in another unit or comes first, whatever the order of the arguments."""
        for texts in (declaring, user), (user, declaring):
            if self.join(*texts) == 1:
                unit = self.units[0].read_text()
                self.assertLess(unit.index(user), unit.index(declaring))

    def output(self):
        subprocess.run(["g++", "-std=c++23", "-iquote.", "-include", "prelude.h", *self.units,
                        "-o", "program"], cwd=self.root, check=True)
        return subprocess.check_output([self.root / "program"], text=True)

    def test_a_unit_keeps_the_file_names_and_lines_of_its_sources(self):
        (self.root / "f.h").write_text("#pragma once\nvoid F();\n")
        self.assertEqual(1, self.join(
            '#include <cstdio>\n\nvoid F() { printf("%s:%d ", __FILE__, __LINE__); }',
            '#include "f.h"\nint main() { F(); printf("%s:%d", __FILE__, __LINE__); }\n'))
        self.assertEqual("0.cc:3 1.cc:2", self.output())

    def test_a_private_function_does_not_capture_a_call_in_another_source(self):
        self.join(private("int Pick(int) { return 1; }"),
                  private("int Pick(long) { return 2; }") + _MAIN)
        self.assertEqual("2", self.output())

    def test_a_public_function_does_not_capture_a_call_of_a_private_one(self):
        self.join(public("int Pick(int) { return 1; }"),
                  private("int Pick(long) { return 2; }") + _MAIN)
        self.assertEqual("2", self.output())

    def test_a_source_joins_before_the_private_name_that_it_mentions(self):
        self.assertEqual(1, self.join(private("int Pick(int) { return 1; }"),
                                      public("int F(int Pick) { return Pick; }")))

    def test_a_header_of_another_source_does_not_capture_a_call(self):
        (self.root / "pick.h").write_text('#pragma once\n#include "inner.h"\n')
        (self.root / "inner.h").write_text("#pragma once\n" + public("int Pick(int);"))
        self.join(private("int Pick(long) { return 2; }") + _MAIN, '#include "pick.h"\n')
        self.assertEqual("2", self.output())

    def test_a_source_is_refused_if_the_prelude_could_capture_its_call(self):
        (self.root / "prelude.h").write_text('#include "pick.h"\n')
        (self.root / "pick.h").write_text("#pragma once\n" + public("int Pick(int);"))
        source = private("int Pick(long) { return 2; }") + _MAIN
        with self.assertRaises(subprocess.CalledProcessError) as refusal:
            self.join(source)
        self.assertIn("0.cc: rename Pick", refusal.exception.stderr)
        self.assertEqual(1, self.join('#include "pick.h"\n' + source))

    def test_every_kind_of_private_name_is_hidden_from_a_source_that_mentions_it(self):
        user = public("int Use() { return sizeof(X); }")
        for text in (
                private("struct X { int y; };"), private("class X final : public Y<int> {};"),
                private("enum class X : int { kA };"), private("enum Y { kA = 1, X };"),
                private("int X = 3;"), private("const char* const X[] = {};"),
                private("constexpr int y = F(1, 2), X = 3;"), private("int X, b;"),
                private("int y, *X;"), private("constexpr Id y(0), X(2);"),
                private("std::map<int, Y<int>> X{};"), private("std::function<void(int)> X;"),
                private("template <typename T = int>\nT X(T t) { return t; }"),
                private("[[nodiscard]] Y<Z> X(int a = {}) { return {}; }"),
                private("MATCHER_P(X, y, \"\") { return true; }"),
                private("char F() { return '}'; }\nauto k = R\"(\"})\";  // }\nint X();"),
                private("Y::Y() : a_{1}, b_(2) {}\nint X();"),
                public("static int X() { return 0; }"), public("constexpr int X = 1'000;"),
                public("using X = int;"), public("using b::X;"), public("namespace X = b::c;"),
                "#define X int\n"):
            with self.subTest(text):
                self.assert_hidden(text, user)

    def test_names_that_cannot_meet_do_not_keep_sources_apart(self):
        for text, other in (
                (private("int X();"), public('int F(Y y) { return y.X() + b::X("X"); }  // X')),
                (private("int X();"), private("int X();", "b")),
                (private("using b::X;"), private("using b::X;\nX x;")),
                (private("TEST(A, B) {}"), private("TEST(A, C) {}")),
                (public("int Y::X() { return 0; }"), public("int F() { return X(); }"))):
            with self.subTest(text):
                self.assertEqual(1, self.join(text, other))

    def test_a_private_name_is_visible_in_a_nested_namespace(self):
        self.assert_hidden(private("int X();"), public("int y = X();", "a::b"))

    def test_a_using_directive_does_not_reach_a_source_without_it(self):
        self.assert_hidden(public("using namespace b;"), public("int F();"))

    def test_a_source_with_a_header_of_the_kernel_stays_alone(self):
        self.assertEqual(2, self.join("#include <linux/tcp.h>\n", "#include <netinet/tcp.h>\n"))

    def test_only_a_macro_that_reaches_no_other_file_allows_joining(self):
        for text, units in (("#define X 1\n#undef X\n", 1), ("#undef X\n#define X 1\n", 2),
                            ("#define X 1\n#include <map>\n#undef X\n", 2),
                            ("#define X 1\n#define Y 1\n#undef X\n", 2)):
            with self.subTest(text):
                self.assertEqual(units, self.join(text, public("int F();")))

    def test_two_programs_stay_apart(self):
        self.assertEqual(2, self.join("int main() {}\n", "int main() {}\n"))

    def test_a_unit_has_a_limited_size(self):
        self.assertEqual(2, self.join(*["// A comment.\n" * 6000] * 3))


if __name__ == "__main__":
    unittest.main()
