#!/usr/bin/env bash
# Goal: a fresh deployment, the standard migration, its rollback and the imports into a running
# cluster work with real processes and a three-node TLS config, and every command has its effect.
# Method: the operator's act of the demo, with further checks, and then the commands as an operator
# types them. `on NODE` chooses whose config they find.
set -euo pipefail
tmp=$DEMO_TMP
machine=m2

on() { machine=$1; }
graphdb-cli() { cli "$machine" "$@"; }

sides_are_equal() { prints 'both sides are equal' graphdb-cli diff --old=old --new=new; }

start_cluster() {
  local node
  for node in node1 node2 node3; do start_node $node; done
  cli node1 --timeout 90 cluster status --wait-healthy >/dev/null
}
stop_cluster() {
  local node
  for node in node1 node2 node3; do stop_node $node; done
}
erase_cluster() { rm -rf "$tmp"/node[123]/{data,raft}; }

check_preparation() {
  graphdb-cli exec "CREATE (:Person {name: 'Alice'})-[:KNOWS]->(:Person {name: 'Bob'})" >/dev/null
  prints 'v0\.2\.' "$GRAPHDB" --version --config "$tmp/m2/config.yaml"
  ends 1 'no full snapshot has a hold' graphdb-cli snapshot create --incremental "$tmp/none.json"
  prints wrote graphdb-cli snapshot create "$tmp/graphdb-snapshot-$(date +%Y%m%d).json"
  prints ': ok' graphdb-cli snapshot verify "$tmp"/graphdb-snapshot-*.json
  prints 'm2' graphdb-cli stats
  within 60 visits_at_least $(($(visits) + 3))
}

check_scheduled_backup() {
  graphdb-cli exec "MATCH (n:Person {name: 'Bob'}) DETACH DELETE n" >/dev/null
  prints wrote graphdb-cli snapshot create "$tmp/scheduled-backup.json.zst"
  within 60 visits_at_least $(($(visits) + 3))
  expect "the holds" "$(graphdb-cli hold list | grep -c snapshot)" 3
}

check_fence() {
  fence=$(cat "$tmp/output")
  kill_node m2
  start_node m2
  wait_ready m2
  ends 1 read-only graphdb-cli exec 'CREATE (:Late)'
  prints '[Rr]ead-only' graphdb-cli cluster status
  expect "the fence" "$(graphdb-cli readonly enable)" "$fence"
  graphdb-cli snapshot create --incremental "$tmp/gap.json" --base "$tmp/scheduled-backup.json.zst"
  ends 2 'snapshot create --incremental' "$GRAPHDB" restore --snapshot "$tmp/gap.json" \
    --data-dir "$tmp/node1/data" --incremental
}

check_validation() {
  define_contexts
  old_counts=$(counts m2)
  on node1
  answer node3 "MATCH (n:Person {name: 'Bob'}) RETURN count(n)" 0
  prints Alice graphdb-cli query "MATCH (n:Person {name: 'Alice'}) RETURN n"
  prints 'nodes created: 1' graphdb-cli exec "CREATE (n:TestNode {migrated: true})"
  prints 'consistent on all nodes' graphdb-cli shard map validate
  prints 'All connections work' graphdb-cli cluster connectivity
  prints leader graphdb-cli raft stats
  first_index() { graphdb-cli --format json raft stats | field groups.0.first_index; }
  before=$(first_index)
  prints node3 graphdb-cli raft snapshot
  [ "$(first_index)" -gt "$before" ]
  prints 'node3.*ready' graphdb-cli logs
  on_node1=("$CLI" --config "$tmp/node1/config.yaml")
  ends 124 p99 timeout 5 "${on_node1[@]}" metrics --watch
  status=0
  timeout 2 "${on_node1[@]}" logs --follow --level=error >"$tmp/errors" || status=$?
  expect "the exit status of a command that follows until it is stopped" $status 124
  expect "the errors in the logs" "$(cat "$tmp/errors")" ""

  step "The comparison finds the test write, and an import refuses to overwrite it"
  ends 1 'only in new: .*TestNode' graphdb-cli diff --old=milestone2 --new=milestone3
  ends 1 'writes of its own' graphdb-cli import --force-consistency "$tmp/migration-snapshot.json"
  prints 'nodes deleted: 1' graphdb-cli exec 'MATCH (n:TestNode) DELETE n'
  sides_are_equal
}

# shellcheck source=tools/demo.d/30-operator
. "$(dirname "$0")/30-operator"

step "Rollback"
start_node m2
wait_ready m2
on m2
expect "the counts" "$(counts m2)" "$old_counts"
prints "^${old_counts% *}\$" graphdb-cli query "MATCH (n) RETURN count(n)"
prints enabled graphdb-cli readonly disable
prints 'nodes created: 1' graphdb-cli exec 'CREATE (:AfterRollback)'

step "Type 1: a fresh deployment"
erase_cluster
start_cluster
on node1
expect "the table" "$(graphdb-cli cluster status)" "$(guide_table)"
prints 'nodes created: 1' graphdb-cli exec "CREATE (n:TestNode {migrated: true})"
answer node3 'MATCH (n:TestNode) RETURN count(n)' 1
stop_cluster
on m2

step "A second attempt, into a cluster that runs and is read-only"
erase_cluster
start_cluster
cli node1 readonly enable
graphdb-cli export --format=jsonl | cli node2 import --format=jsonl
prints "${old_counts#* }" graphdb-cli stats --cluster=old
prints "${old_counts#* }" graphdb-cli stats --cluster=new
sides_are_equal
graphdb-cli exec 'MATCH (a:Alias) DETACH DELETE a' >/dev/null
graphdb-cli exec "UNWIND range(1, 6000) AS i CREATE (:Grain {i: i})" >/dev/null
ends 1 'only in target: .*Alias|only in source: .*Grain' graphdb-cli validate-consistency \
  --source="milestone2:${PORTS[10]}" --target="milestone3:${PORTS[0]}"
prints 'both sides are equal' graphdb-cli diff --old=old --new=new --at-copy

step "An interrupted import is hidden, can be removed, and can be resumed"
earlier=$(digest node1)
graphdb-cli export --format=jsonl >"$tmp/export.jsonl"
import_most() { head -n -20 "$tmp/export.jsonl" | cli node2 import --format=jsonl; }
ends 1 unfinished import_most
expect "the digest during the import" "$(digest node3)" "$earlier"
answer node3 'MATCH (g:Grain) RETURN count(g)' 0
prints removed cli node3 import --abort
expect "the digest after the abort" "$(digest node3)" "$earlier"
ends 1 unfinished import_most
kill_node node2
prints 'resumed after' cli node3 import --format=jsonl "$tmp/export.jsonl"
start_node node2
cli node1 --timeout 90 cluster status --wait-healthy >/dev/null
sides_are_equal
prints 'nothing to import' cli node1 import --force-consistency "$tmp/export.jsonl"
prints 'was replaced' cli node1 import --force-consistency "$tmp/migration-snapshot.json"
ends 1 'snapshot create --incremental FILE --base [0-9]+' cli node1 import "$tmp/gap.json"
base=$(grep -Eo -- '--base [0-9]+' "$tmp/output")

step "The last delta goes into the running cluster"
graphdb-cli readonly enable
graphdb-cli snapshot create --incremental "$tmp/last-delta.json" --base "${base#* }"
prints imported cli node1 import --format=jsonl "$tmp/last-delta.json"
sides_are_equal
expect "the digest" "$(digest node2)" "$(digest m2)"
prints 'All shards are valid' cli node3 shard validate
prints 'chance of missing' graphdb-cli diff --old=milestone2 --new=milestone3 --sample=1000
prints '99\.00% if 1 element' graphdb-cli validate-consistency \
  --source="milestone2:${PORTS[10]}" --target="milestone3:${PORTS[0]}" --sample-rate=0.01
ends 1 read-only cli node1 exec 'CREATE (:Early)'
cli node1 readonly disable
prints 'nodes created: 100' cli node1 exec 'UNWIND range(1, 100) AS i CREATE (:Fresh)'
ends 1 '0 only in old, 100 only in new, 0 changed' graphdb-cli diff --old=old --new=new

step "Released holds keep nothing"
for id in $(graphdb-cli hold list | grep -Eo '^[0-9a-f]{32}'); do
  graphdb-cli hold release "$id"
done
prints 'no holds' graphdb-cli hold list
ends 1 'no longer kept' graphdb-cli snapshot create --incremental "$tmp/late.json" \
  --base "$tmp/migration-snapshot.json"
stop_cluster
stop_node m2
