#!/usr/bin/env bash
# graphdb-cli from outside, where no node is asked: what it says, and how it ends.
set -u
cli=$1
failures=0

# expect STATUS PATTERN LINES OUT -- ARGS...: exit status, a line of standard error (of
# both where OUT is -) that matches, and how many lines there are of it.
expect() {
  local status=$1 pattern=$2 lines=$3 out=$4 text got
  shift 5
  if [ "$out" = - ]; then
    text=$("$cli" "$@" 2>&1)
  else
    text=$("$cli" "$@" 2>&1 >"$out")
  fi
  got=$?
  if [ "$got" -ne "$status" ] || [ "$(wc -l <<<"$text")" -ne "$lines" ] ||
    ! grep -qE -- "$pattern" <<<"$text"; then
    echo "FAILED: graphdb-cli $*: exit $got (expected $status), no $lines lines with: $pattern"
    printf '%s\n' "$text"
    failures=$((failures + 1))
  fi
}

expect 0 '^graphdb-cli [0-9]+\.[0-9]+\.[0-9]+$' 1 - -- --version
expect 1 "^graphdb-cli: cannot write to standard output" 1 /dev/full -- --version
expect 2 "unknown command 'statsu'; did you mean 'graphdb-cli cluster status'" 2 - -- cluster statsu
# What follows a parameter is the statement, whatever comes behind it.
expect 2 '^graphdb-cli: --param' 1 - -- \
  --address 127.0.0.1:1 query --param a 'RETURN 1' --format json
# The usage line is one to follow.
for command in snapshot cluster; do
  "$cli" $command 2>&1 | grep -q "^Usage: graphdb-cli $command \[OPTIONS\]" || {
    echo "FAILED: graphdb-cli $command does not say how it is called:"
    "$cli" $command
    failures=$((failures + 1))
  }
done

exit $((failures > 0))
