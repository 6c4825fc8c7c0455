#!/usr/bin/env bash
# Compiles a small program with the plugin. Each condition must be observed with the value that
# it has in the source, and forcing it must change the result.
set -eu
# shellcheck source=tools/blind_spots/instrument.sh
. tools/blind_spots/instrument.sh
compile_pass "$TEST_TMPDIR/pass.so"
cd "$TEST_TMPDIR"
mkdir core
cat >core/a.h <<'END'
#define GRAPHDB_CHECK(x) if (!(x)) __builtin_trap()
inline bool Both(bool a, bool b) { return a && b; }
inline int Sum(int n, bool skip) {
  GRAPHDB_CHECK(n > 0);
  int sum = 0;
  for (int i = 0; i < n; ++i) ++sum;
  if (!skip) sum += 10;
  return sum + (Both(n > 1, skip) ? 100 : 0);
}
END
cat >main.cc <<'END'
#include <cstdio>
#include "core/a.h"
struct Record { const char* name; unsigned char seen[2], outcome[2]; };
extern Record __start_graphdb_conditions[], __stop_graphdb_conditions[];
int main(int count, char**) {
  for (Record* r = __start_graphdb_conditions; r != __stop_graphdb_conditions; ++r) {
    asm volatile("" : "+r"(r));  // The compiler does not know what the section holds.
    r->seen[0] = r->seen[1] = 0;
    const int normal = Sum(count + 1, count > 1), seen = r->seen[0] + 2 * r->seen[1];
    r->outcome[1] = 0;
    std::printf("%s %d %d %d\n", r->name, seen, normal, Sum(count + 1, count > 1));
    r->outcome[1] = 1;
  }
}
END
clang++-19 -O2 -fpass-plugin="$PWD/pass.so" -gline-tables-only -fno-discard-value-names \
  main.cc -o main
# Columns: line, kind, values seen, result, and result if the condition is forced to false.
diff - <(./main | sed -E 's/^core.a.h:([0-9]+):[0-9]+:/\1 /' | sort) <<'END'
2 entry 2 12 12
2 if1 1 12 12
2 if1 2 12 12
3 entry 2 12 12
6 loop1 3 12 10
7 if1 2 12 2
8 if1 1 12 12
END
