#!/usr/bin/env bash
# For planted bugs under different oracles, `explain` begins with a block that has the subject, its
# last right state, the step and the differences. It claims a cause only where the run proves one.
#   cause_test.sh PATH/graphdb-sim
set -u
sim=$(realpath "$1")
cd "$TEST_TMPDIR" || exit 1
failures=0
version=6

# scenario NAME LINE...
scenario() {
  printf '%s\n' "# name: $1" "${version:+version $version}" "${@:2}" >"$1.txt"
}

# expect SCENARIO MUTANT PATTERN...: each pattern is in the block about the first failure, unless it
# begins with "!", in which case it is not. A pattern that begins with "^>" is in the story.
expect() {
  local run=(--scenario "$1.txt" --mutate "$2") seed output block text pattern found
  seed=$("$sim" run "${run[@]}" --seeds 1..40 --fail-fast --jobs 1 |
    sed -n 's/^seed \([0-9]*\): verdict: FAILED.*/\1/p')
  output=$("$sim" explain "${run[@]}" --seed "${seed:-1}")
  block=$(sed '/^$/,$d' <<<"$output")
  for pattern in '^Cause: ' '^  Subject: ' '^  Expected: ' '^  Observed: ' '^  Last right: ' \
    '^  Step: ' '!^FAILED' '!oracles.md' '![a-z] \{ [a-z_]+: ' '!\\x[0-9a-f]' "${@:3}"; do
    found='!'
    text=$block
    [[ $pattern == '^>'* ]] && text=$output
    grep -qE -- "${pattern#!}" <<<"$text" && found=''
    [ "$found${pattern#!}" = "$pattern" ] && continue
    printf 'FAILED: %s: expected %s\n%s\n' "$2" "$pattern" "$(head -40 <<<"$output")"
    failures=$((failures + 1))
  done
}
proven='!^Cause: not established'
unproven='^Cause: not established'

scenario live 'nodes 3' 'migration transfer=live steps=start,sync,wait+500,cutover'
expect live rule-M1.stores-tombstones "$proven" '^  Step: .* stream batch' \
  '^  Afterwards: .* the digest' '^  Stop there: .* --until event:' \
  '^  Expected: +[0-9a-f]{32} of [0-9]+ nodes and [0-9]+ relationships$'
expect live rule-M4.carries-results "$unproven" '^  Subject: .*request [0-9]+ of session' \
  '^> .* source shard=.* stores the result of request' '^> .* carries request'
# With frequent checkpoints, the shard has recorded its progress before a status reports it.
scenario paced 'nodes 3' \
  'migration transfer=live checkpoint_ms=20 pull_ms=10 steps=start,sync,wait+500,cutover'
expect paced rule-M1.stream-both-halves '^Cause: the cluster lacks' \
  '^  Subject: +relationship [0-9]+ \(its in edge' '^  Step: .* source shard=' \
  '^  Covered by: .* stream batch'

scenario import 'nodes 3' 'migration transfer=import late_purge_percent=60 last=full'
expect import rule-M1.import-removes-absent '^> .* import batch' \
  '^  Subject: +(node|relationship) [0-9]+' '^  Observed: +the source: (deleted|absent)'

scenario members 'nodes 4' 'shards 2' 'duration 10s' 'reshape 500ms' 'replication-factor 3' \
  'workload bank clients=2'
expect members rule-P1.add-before-remove "$unproven" '!fault: (shard|wait)' \
  '^> .* shard=.* with voters node[0-9], node[0-9];'
expect members rule-P2.erase-data '^> .* deletes its replica of shard' '^> .* of 0 operations'

scenario indexes 'nodes 3' 'shards 2' 'duration 3s' 'think 20ms' 'workload indexes clients=5'
expect indexes rule-X1.drops-entries "$proven" '^  Step: .* schema revision' \
  '^  Subject: .* the index entry of element [0-9]+ at timestamp [0-9]+ in ' \
  '^  Last right: .* applies entry' '^  Expected: +no entry$'

scenario install 'nodes 3' 'shards 1' 'duration 3s' 'node log-kept=16' 'think 20ms' \
  'workload indexes clients=3' 'at 1s crash node3' 'at 2900ms restart node3'
expect install rule-L6.clear '^Cause: node3 first differs from the log' \
  '^  Step: .* installing a snapshot' '^  Differs: .* the log has none'

version=9
scenario bank 'nodes 3' 'shards 2' 'duration 2s' 'think 20ms' 'workload bank clients=3'
expect bank storage.stale-node '^Cause: the subject lacks the write' \
  '^  Subject: .* node [0-9] in the node cache' '^  Expected: +\(:Account \{balance: [0-9]+\}\)' \
  '^  Request: .* create_node'
expect bank rule-L1.config-durable-commit "$unproven" '^  Subject: +the check .*invariants.cc' \
  '^  Step: .* an event of node[0-9]$' '^  Received: .* from node[0-9]'
expect bank rule-T3.pipeline '^Cause: the oracle rejects the log entry' \
  '^  Step: .* commit of transaction' '^  Request: .* add_integer'

scenario readers 'nodes 3' 'shards 3' 'duration 6s' 'think 5ms' 'workload bank clients=8'
expect readers rule-T2.reader-waits '^Cause: a read returned the state before' \
  '^  Subject: +node [0-9] in the read of client' '^  Last right: \(:Account' \
  '^  Step: .* resolution'
expect readers rule-T1.validate-writes '^Cause: transaction [0-9]+ committed although' \
  '^  Request: .* add_integer' '^  It missed: .* add_integer'

scenario spans 'nodes 1' 'shards 2' 'duration 3s' 'think 30ms' \
  'thresholds dead-run-steps=1 dead-span-lag=2' 'workload indexes clients=4' \
  'workload edges clients=3'
expect spans rule-X11.write-splits '^Cause: a dead span hides' '![0-9a-f]{24}' \
  '^  Subject: .* covers (node|relationship) [0-9]+'
expect spans storage.stale-adjacency '^Cause: the subject lacks the write' \
  '^  (Missing|Extra): +relationship [0-9]+ at timestamp [0-9]+$'

scenario backup 'nodes 1' 'shards 2' 'duration 6s' 'think 100ms' 'backup 5s' \
  'node history=600 changes=600' 'workload bank clients=2'
expect backup rule-B4.stops-at-moment '^> .* the backup stores the log piece'
expect backup rule-B6.all-shards '^> .* is \(:Account'

scenario drill 'nodes 3' 'shards 1' 'duration 1s' 'workload bank clients=1' 'drill backup'
expect drill rule-B4.catalog-of-moment "$unproven" '^  Step: .* operator: ' \
  '^> .* adds (users.users|schema.indexes) ' '!fault: change'

version=10
scenario paths 'nodes 1' 'shards 2' 'duration 3s' 'think 20ms' 'workload queries clients=3'
expect paths query.path-first-walk '^  Subject: +MATCH ' '^  (Missing|Extra): +\(' \
  '^  Step: .* node1 answers it'

version=11
scenario gray 'nodes 3' 'shards 2' 'duration 500ms' 'drill slow-disk' 'workload bank clients=1'
expect gray rule-H4.forgets-slow-disk '^  Step: .* gray failure' '^  Warning: .* node is unfit'

version=''
scenario stuck 'nodes 3' 'shards 2' 'duration 10s' 'think 150ms' 'ack-limit 6s' \
  'network copy=50% copy-max=1600ms delay=20ms' 'disk corrupt=30%' 'engine flush-every=4096' \
  'node log-segment=32768 log-max=131072 log-kept=1 snapshot-piece=256' \
  'workload append clients=4' 'workload bank clients=4' 'at 2s crash node3' 'at 5s restart node3' \
  'at 6s crash node3' 'at 8s crash node2 forever' 'at 8s restart all'
expect stuck cluster.refuses-rest-of-snapshot "$unproven" '^  Last right: .* its last entry' \
  '^  Repeats: ' 'cluster.snapshot_refused \([0-9]+\)' '^  Replicas: +shard=[0-9]: '

[ "$failures" -eq 0 ]
