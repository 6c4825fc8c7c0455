#!/usr/bin/env bash
# Goal: a stamped program names its commit, also when stripped, and keeps its standard output.
# Method: stamps each program that is given as an argument and runs it with --version.
set -eu
# shellcheck source=tools/package/checks.sh
. "$(dirname "$0")/checks.sh"
stamp=$(dirname "$0")/stamp.py
copy=$TEST_TMPDIR/program
longest=0123456789abcdef0123456789abcdef01234567-dirty

for program in "$@"; do
  version=$("$program" --version 2>&1)
  "$stamp" "$longest" "$program" "$copy"
  strip "$copy"
  expect 0 "$version"$'\n'"commit $longest" "$copy" --version
  [ "$("$copy" --version 2>/dev/null)" = "$version" ] || fail "$program: standard output changed"
done

for commit in '' 123456 main "0$longest"; do
  expect 1 "expected 7 to 40 hexadecimal digits" "$stamp" "$commit" "$1" "$copy.refused"
done
expect 1 "no blank field" "$stamp" 1234567 "$copy" "$copy.refused"
expect 1 "No such file" "$stamp" 1234567 "$copy.missing" "$copy.refused"
[ ! -e "$copy.refused" ] || fail "a refused program was copied"
