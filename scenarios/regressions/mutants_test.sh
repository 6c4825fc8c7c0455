#!/usr/bin/env bash
# Goal: each scenario still meets its bug. Method: with the mutant that its
# head names (`# mutant: ID`) one of the first 40 seeds has to fail, or one of
# the first N if it also says `# mutant-seeds: N`, or one of a range `A..B`.
# That seed has to pass without the mutant, or it would prove nothing.
set -u
sim=$1
shift
[ -z "${TEST_SHARD_STATUS_FILE:-}" ] || touch "$TEST_SHARD_STATUS_FILE"
status=0 named=0
for path in "$@"; do
  mutant=$(sed -n 's/^# mutant: //p' "$path")
  [ -n "$mutant" ] || continue
  named=$((named + 1))
  ((named % ${TEST_TOTAL_SHARDS:-1} == ${TEST_SHARD_INDEX:-0})) || continue
  seeds=$(sed -n 's/^# mutant-seeds: //p' "$path")
  [[ $seeds == *..* ]] || seeds=1..${seeds:-40}
  began=$SECONDS
  output=$("$sim" run --scenario "$path" --seeds "$seeds" --fail-fast \
    --mutate "$mutant" 2>&1)
  if [ $? -ne 1 ] || ! grep -q 'verdict: FAILED' <<<"$output"; then
    echo "$path: $mutant wasn't found:"
    tail -n 8 <<<"$output"
    status=1
    continue
  fi
  echo "$path, after $((SECONDS - began)) s: $(grep -m 1 'verdict: FAILED' <<<"$output")"
  seed=$(sed -n 's/^seed \([0-9]*\): verdict: FAILED.*/\1/p' <<<"$output" | head -n 1)
  if ! output=$("$sim" run --scenario "$path" --seed "$seed" --log none 2>&1); then
    echo "$path: seed '$seed' also fails without $mutant:"
    tail -n 8 <<<"$output"
    status=1
  fi
done
[ "$named" -gt 0 ] || { echo "no file names a mutant"; status=1; }
exit "$status"
