#!/usr/bin/env python3
"""Each kind of change is found, compiles, and takes effect only when it is selected."""

import os
import subprocess
import tempfile
import unittest
from pathlib import Path

from sites import find_sites, plant

COMPILER = ["g++", "-std=c++20", "-Wall", "-Wextra", "-Wconversion", "-Werror"]
SOURCE = """\
#define GRAPHDB_COVER(name) (void)0
int main() {
  int sum = 1'000 - 1'000;
  const char* text = "if (a < b) x = 1;";  // if (c > d) y = 2;
  sum += 1;
  if (sum <
      1) {
    return 10;
  }
  if (sum > 5) GRAPHDB_COVER("rare");
  if (const int copy = sum; copy > 5) {
    sum = *text;
  }
  return sum;
}
constexpr int Next(int number) {
  ++number;
  return number;
}
"""


class SitesTest(unittest.TestCase):
    def test_only_code_that_matters_is_changed(self):
        self.assertEqual([site.describe() for site in find_sites("f", SOURCE)], [
            "f:5: drop: sum += 1;", "f:12: drop: sum = *text;", "f:6: negate: sum < 1",
            "f:6: boundary: sum <= 1"])

    def test_a_change_takes_effect_only_when_selected(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        drop, unreached, *conditions = find_sites("f", SOURCE)
        for condition in conditions:
            subprocess.run([*COMPILER, "-xc++", "-", "-o", folder / "program"], text=True,
                           input=plant(SOURCE, {1: drop, 2: unreached, 3: condition}), check=True)
            for number, expected in enumerate([(1, False), (10, True), (1, False), (10, True)]):
                mark = folder / f"{condition.kind}{number}"
                status = subprocess.call(folder / "program", env={
                    **os.environ, "GRAPHDB_SAMPLE": str(number), "GRAPHDB_REACHED": str(mark)})
                self.assertEqual((status, mark.exists()), expected, number)


if __name__ == "__main__":
    unittest.main()
