#!/usr/bin/env bash
# Goal: `graphdb-sim migrate` reports its plans, and a failing plan can be replayed, explained and
# shrunk. Method: the real program, with a planted bug for the failure.
set -u
sim=$PWD/$1
cd "$TEST_TMPDIR" || exit 1
failures=0

# expect STATUS PATTERN ARGS...: the exit status, and a line of the output that matches.
expect() {
  local status=$1 pattern=$2 got
  shift 2
  output=$("$sim" "$@" 2>&1)
  got=$?
  if [ "$got" -ne "$status" ] || ! grep -qE -- "$pattern" <<<"$output"; then
    echo "FAILED: graphdb-sim $*: exit $got (expected $status), no line like: $pattern"
    tail -n 12 <<<"$output"
    failures=$((failures + 1))
  fi
}

contains() {
  grep -qE -- "$2" "$1" || { echo "FAILED: $1 has no line like: $2"; failures=$((failures + 1)); }
}

expect 0 '^3 plans, 0 failed, 0 undecided' migrate --plans 3 --seed 5 --json clean.json
contains clean.json '"first_seed": 5,'
contains clean.json '"failures": \[\]'

expect 2 'migrate requires --plans' migrate
expect 2 "--plans '0': expected a number from 1" migrate --plans 0
expect 2 "--json 'no/such': expected a file" migrate --plans 1 --json no/such
expect 2 "--mutate 'nothing'" migrate --plans 1 --mutate nothing
expect 2 '--live cannot be used with --swarm' run --live --swarm

bug=rule-M3.follower-refuses
expect 1 ' plans, 1 failed' migrate --plans 50 --mutate "$bug" --fail-fast --json failed.json
contains failed.json '"plan": ".*transfer=live'
read -r -a replay < <(sed -n 's/^replay: tools\/dev sim run //p' <<<"$output")
expect 1 '^verdict: FAILED fence' run "${replay[@]}" --log none
expect 1 'operator: runs .start.' explain "${replay[@]}" --lines 200 --html page.html
contains page.html '"names":\["node1","node2","node3","proxy1",.*"source1"'
contains page.html 'streaming to the cluster'
expect 0 '^shrunk in' shrink "${replay[@]}" --seconds 3 --jobs 1 --out small.txt
contains small.txt '^migration .*transfer=live'
expect 1 '^verdict: FAILED fence' run --scenario small.txt --mutate "$bug" --log none

exit $((failures > 0))
