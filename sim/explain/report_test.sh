#!/usr/bin/env bash
# Failure reports of the real simulator for planted bugs of different kinds: what the
# verdict leads with, and where the story opens.
#   report_test.sh PATH/graphdb-sim
set -u
sim=$(realpath "$1")
cd "$TEST_TMPDIR" || exit 1
failures=0

# check WHAT COMMAND...: reports WHAT and the last output if the command fails.
check() {
  "${@:2}" && return
  printf 'FAILED: %s\n%s\n' "$1" "$output"
  failures=$((failures + 1))
}
has() { grep -qE -- "$1" <<<"$output"; }
at_most() { [ "$(grep -cE -- "$2" <<<"$output")" -le "$1" ]; }

# scenario NAME: writes NAME.txt around the lines of standard input.
scenario() {
  printf '# name: %s\n# about: a test\n# seed: 1\n%s\nexpect ok\n' "$1" "$(cat)" >"$1.txt"
}

# explain FILE [MUTANT]: sets `output` to the story of the first seed that fails.
explain() {
  local run=(--scenario "$1" --mutate "${2:-}") seed
  seed=$("$sim" run "${run[@]}" --seeds 1..100 --fail-fast --jobs 1 |
    sed -n 's/^seed \([0-9]*\): verdict: FAILED.*/\1/p')
  output=$("$sim" explain "${run[@]}" --seed "${seed:-1}")
}

scenario halt <<'END'
nodes 3
shards 1
duration 3s
node log-kept=16
think 5ms
workload bank clients=2
at 2s crash node3
at 2500ms restart node3
END
explain halt.txt rule-L5.keep-until-durable
check 'the halt leads' has '^FAILED liveness: node3 halted: DATA_LOSS: .* \([0-9]+ times from '
check 'the story has the reason' has '^> .* node3 halts: DATA_LOSS: .* \([0-9]+ times, '
check 'the restarts are folded' at_most 3 's  node3 (starts|crashes|halts)'

# A node with a damaged disk has to halt, so its halt is not the cause of a failure.
scenario damage <<'END'
nodes 3
shards 1
duration 5s
ack-limit 1ms
workload bank clients=2
at 3s rot node3
END
explain damage.txt
check 'the timeout leads' has '^FAILED liveness: a write was not acknowledged'
check 'the expected halt is a detail' has '^    node3 halted: DATA_LOSS'

# Nor is a halt on an injected read error the cause of another node's mistake.
scenario misread <<'END'
nodes 3
shards 1
duration 10s
supervisor 5s
think 5ms
workload bank clients=2
at 2s misread node3
at 6s cut node2 -> node1
at 6s cut node3 -> node1
END
explain misread.txt raft.no-check-quorum
check 'the violation leads' has '^FAILED leadership: node1 still leads'
check 'the injected halt is a detail' has '^    node3 halted: '

scenario read <<'END'
nodes 3
shards 3
duration 6s
think 5ms
workload bank clients=8
END
explain read.txt rule-T2.reader-waits
read_at=$(sed -n 's/^FAILED bank: client[0-9]*@\([0-9.]*s\) .*/\1/p' <<<"$output")
check 'the story opens at the read' has "^State at $read_at:"
check 'the elements are named' has '^Involved: element 1 \(shard=[0-9]\)'
check 'their writes are told' has ' writes: add_integer '
check 'leader changes are told' has ' becomes leader of shard='
check 'snapshot installs are told' has ' installs a snapshot of shard='

sed 's/^workload .*/workload edges clients=4/' read.txt >edges.txt
explain edges.txt rule-T8.no-relationship-left
gone=$(sed -n -e 's/^FAILED.*->(\([0-9]*\)) .* its destination .*/\1/p' \
  -e 's/^FAILED.* (\([0-9]*\))-.* its source .*/\1/p' <<<"$output")
check 'the story opens at the relationship' has '^> .* sends to node[0-9]: create_edge'
check 'the delete of its node is told' has " writes: delete_node [{]?id ${gone:-none}[ ,]"

[ "$failures" -eq 0 ]
