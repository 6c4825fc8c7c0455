#!/usr/bin/env bash
# For planted bugs under different oracles, the first screen of `explain` shows the expected and the
# observed value and the events of their subject. It has a cause only where a check proves one.
#   cause_test.sh PATH/graphdb-sim
set -u
sim=$(realpath "$1")
cd "$TEST_TMPDIR" || exit 1
failures=0
version=6

# scenario NAME LINE...
scenario() {
  printf '%s\n' "# name: $1" "version $version" "${@:2}" >"$1.txt"
}

# expect SCENARIO MUTANT PATTERN...: each pattern is in the first 40 lines about the first failure,
# unless it begins with "!", in which case it is not.
expect() {
  local run=(--scenario "$1.txt" --mutate "$2") seed output pattern found
  seed=$("$sim" run "${run[@]}" --seeds 1..20 --fail-fast --jobs 1 |
    sed -n 's/^seed \([0-9]*\): verdict: FAILED.*/\1/p')
  output=$("$sim" explain "${run[@]}" --seed "${seed:-1}" | head -40)
  for pattern in '^Expected: ' '^Observed: ' '!oracles.md' '![a-z] \{ [a-z_]+: ' "${@:3}"; do
    found='!'
    grep -qE -- "${pattern#!}" <<<"$output" && found=''
    [ "$found${pattern#!}" = "$pattern" ] && continue
    printf 'FAILED: %s: expected %s\n%s\n' "$2" "$pattern" "$output"
    failures=$((failures + 1))
  done
}

scenario live 'nodes 3' 'migration transfer=live steps=start,sync,wait+500,cutover'
expect live rule-M1.stores-tombstones '^Cause: .* stream batch' '^Afterwards: .* the digest' \
  '^Stop there: .* --until event:' '^Expected: +[0-9a-f]{32}$' '^Observed: +[0-9a-f]{32}$'
expect live rule-M4.carries-results '^> .* source shard=.* stores the result of request' \
  '^> .* carries request' 'has no record' '!^Cause:'
expect live rule-M1.stream-both-halves '^At the end: .* in edge' '^> .* stream batch' '!^Cause:'

scenario import 'nodes 3' 'migration transfer=import late_purge_percent=60 last=full'
expect import rule-M1.import-removes-absent '^> .* import batch' '!^Cause:' \
  '^At the end: .* (node|relationship) [0-9]+.*the source: (deleted|absent)'

scenario members 'nodes 4' 'shards 2' 'duration 10s' 'reshape 500ms' 'replication-factor 3' \
  'workload bank clients=2'
expect members rule-P1.add-before-remove '!fault: (shard|wait)' \
  '^> .* shard=.* with voters node[0-9], node[0-9];'
expect members rule-P2.erase-data '^> .* deletes its replica of shard' '^> .* of 0 operations'

scenario indexes 'nodes 3' 'shards 2' 'duration 3s' 'think 20ms' 'workload indexes clients=5'
expect indexes rule-X1.drops-entries '^Cause: .* schema revision' \
  '^Afterwards: .* has the index entry of element [0-9]+, which no index' \
  '^Expected: +no entry$' '!^Observed: .* which no index'

scenario install 'nodes 3' 'shards 1' 'duration 3s' 'node log-kept=16' 'think 20ms' \
  'workload indexes clients=3' 'at 1s crash node3' 'at 2900ms restart node3'
expect install rule-L6.clear '^Cause: .* installing a snapshot' '^Afterwards: .* the log has none'

version=9
scenario backup 'nodes 1' 'shards 2' 'duration 6s' 'think 100ms' 'backup 5s' \
  'node history=600 changes=600' 'workload bank clients=2'
expect backup rule-B4.stops-at-moment '^> .* the backup stores the log piece' '!^Cause:'
expect backup rule-B6.all-shards '^Involved: .*timestamp' '^> .* is \(:Account' '!^Cause:'

scenario drill 'nodes 3' 'shards 1' 'duration 1s' 'workload bank clients=1' 'drill backup'
expect drill rule-B4.catalog-of-moment '^> .* adds (users.users|schema.indexes) ' '!fault: change'

[ "$failures" -eq 0 ]
