# shellcheck shell=bash
# What the tests of the top-level commands share. Sourced, never run.
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
failures=0

# expect STATUS TEXT COMMAND...: runs it and compares status and output.
expect() {
  local wanted=$1 text=$2 output status
  shift 2
  output=$("$@" </dev/null 2>&1)
  status=$?
  if [ "$status" -ne "$wanted" ] || [[ $output != *"$text"* ]]; then
    echo "WRONG: $* ended with $status, expected $wanted and '$text' in:"
    echo "$output" | head -n 12
    failures=$((failures + 1))
  fi
}

# stand_in NAME BODY: a program NAME for the runs that use with_stand_ins.
stand_in() {
  printf '#!/bin/sh\n%s\n' "$2" >"$tmp/$1"
  chmod +x "$tmp/$1"
}
with_stand_ins() { env PATH="$tmp:$PATH" "$@"; }
