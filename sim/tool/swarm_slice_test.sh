#!/usr/bin/env bash
# Runs the first 300 seeds of the default swarm profile. A second process repeats 60 of them
# backwards and compares the hashes. With GRAPHDB_LONG, the numbers are 2,000 and 300. With
# GRAPHDB_SEEDS=A..B, both run that whole range.
# With --short, it runs the first 200 seeds, or that range, once.
set -u
sim=$1 short=${2:-}
seeds=1..300 repeated=1..60
[ -z "${GRAPHDB_LONG:-}" ] || seeds=1..2000 repeated=1..300
[ -z "$short" ] || seeds=1..200
seeds=${GRAPHDB_SEEDS:-$seeds} repeated=${GRAPHDB_SEEDS:-$repeated}
hashes=$TEST_TMPDIR/hashes
# What a person needs of a failure: tools/test --out collects it beside the plans.
kept=${TEST_UNDECLARED_OUTPUTS_DIR:-$TEST_TMPDIR}/swarm.replay
keep_replay() { grep '^\(seed [0-9]\|replay\)' "$1" >"$kept"; }

"$sim" run --swarm --seeds "$seeds" --hashes "$hashes" >"$TEST_TMPDIR/first"
status=$?
cat "$TEST_TMPDIR/first"
[ "$status" -eq 0 ] || { keep_replay "$TEST_TMPDIR/first"; exit 1; }
[ -z "$short" ] || exit 0
# What liveness explains away must not eat what it is there to find: 2 % of the runs at most.
runs=$(sed -n 's/^runs \([0-9]*\),.*/\1/p' "$TEST_TMPDIR/first")
excused=$(sed -n 's/^liveness:.*timeouts excused in \([0-9]*\) runs.*/\1/p' "$TEST_TMPDIR/first")
[ -n "$excused" ] && [ $((excused * 50)) -le "$runs" ] ||
  { echo "of $runs runs '$excused' were explained away"; exit 1; }
"$sim" run --swarm --seeds "$repeated" --reverse --check-hashes "$hashes" >"$TEST_TMPDIR/second" ||
  { grep -v '^probes' "$TEST_TMPDIR/second"; keep_replay "$TEST_TMPDIR/second"; exit 1; }
echo "swarm: $seeds clean, $repeated equal in a second run"
