#!/usr/bin/env bash
# For planted bugs in migration, membership and indexes, the first screen of `explain` names the
# subject and the step that made it wrong.
#   cause_test.sh PATH/graphdb-sim
set -u
sim=$(realpath "$1")
cd "$TEST_TMPDIR" || exit 1
failures=0

# scenario NAME LINE...
scenario() {
  printf '%s\n' "# name: $1" 'version 6' "${@:2}" >"$1.txt"
}

# expect SCENARIO MUTANT PATTERN...: each pattern is in the first 24 lines about the first failure.
expect() {
  local run=(--scenario "$1.txt" --mutate "$2") seed output pattern
  seed=$("$sim" run "${run[@]}" --seeds 1..20 --fail-fast --jobs 1 |
    sed -n 's/^seed \([0-9]*\): verdict: FAILED.*/\1/p')
  output=$("$sim" explain "${run[@]}" --seed "${seed:-1}" | head -24)
  for pattern in '^Cause:$' '^  Last right: ' '^  Stop there: .* --until event:' "${@:3}"; do
    grep -qE -- "$pattern" <<<"$output" && continue
    printf 'FAILED: %s: no line matches %s\n%s\n' "$2" "$pattern" "$output"
    failures=$((failures + 1))
  done
}

scenario live 'nodes 3' 'migration transfer=live steps=start,sync,wait+500,cutover'
expect live rule-M1.stores-tombstones 'Subject: +the digest that shard' 'Step: .* stream batch'
expect live rule-M4.carries-results 'Subject: +the result of request' 'has no record'

scenario import 'nodes 3' 'migration transfer=import late_purge_percent=60 last=full'
expect import rule-M1.import-removes-absent 'Subject: +(node|relationship) [0-9]+' \
  'Afterwards: .*the source: (deleted|absent)'

scenario members 'nodes 4' 'shards 2' 'duration 10s' 'reshape 500ms' 'replication-factor 3' \
  'workload bank clients=2'
expect members rule-P1.add-before-remove 'Subject: +the configuration of shard' \
  'Step: .* proposed entry [0-9]+: configuration with voters node[0-9], node[0-9];'
expect members rule-P2.erase-data 'Subject: +the replica of shard' 'still holds keys'

scenario indexes 'nodes 3' 'shards 2' 'duration 3s' 'think 20ms' 'workload indexes clients=5'
expect indexes rule-X1.drops-entries 'Subject: +the entry of node [0-9]+' \
  'Step: .* schema revision' 'Afterwards: +the entry is present; the index does not exist'

[ "$failures" -eq 0 ]
