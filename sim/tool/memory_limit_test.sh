#!/usr/bin/env bash
# A run that takes memory without end fails by that name, with its replay line:
# alone, and in a worker of a campaign, which goes on with the next seed. A search of a
# scope that is too large for the memory is cut off, and has found nothing wrong.
set -u
sim=$1

# expect STATUS PATTERN ARGS...: exit status and a line that matches.
expect() {
  local expected=$1 pattern=$2 output status
  shift 2
  output=$("$sim" "$@" 2>&1)
  status=$?
  [ "$status" -eq "$expected" ] && grep -qE "$pattern" <<<"$output" && return
  echo "graphdb-sim $*: exit $status, no line like: $pattern"
  tail -n 5 <<<"$output"
  exit 1
}
expect 1 '^verdict: FAILED memory: the run needs more than' run --swarm --seed 1 --mutate=toy.hoard
expect 1 '^replay: .*--seed 1 --mutate=toy.hoard' run --swarm --seed 1 --mutate=toy.hoard
expect 1 '^seed 2: verdict: FAILED memory: ' run --swarm --seeds 1..2 --mutate=toy.hoard
ulimit -d 8000  # KB, instead of the usual limit
expect 3 '^search incomplete: the run needs more than' exhaust
# Every step from one of ten values to another may have happened, or not; to 11 only one led.
{
  process=0
  for step in {0..9}" "{0..9} "0 10" "10 11" "10 11" "11 10"; do
    echo "{:process $((++process)), :type :invoke, :f :cas, :value [$step]}"
  done
  for call in ":write, :value 0" ":read, :value 11" ":write, :value 0" ":read, :value 11"; do
    echo "{:process 0, :type :invoke, :f $call}"
    echo "{:process 0, :type :ok, :f $call}"
  done
} >"$TEST_TMPDIR/hard.edn"
expect 3 '^the search needs more than' check "$TEST_TMPDIR/hard.edn" --model register
