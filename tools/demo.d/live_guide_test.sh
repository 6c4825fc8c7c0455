#!/usr/bin/env bash
# Goal: every command of a live migration has its effect on real processes, and is refused in the
# wrong state. The runbook's test covers an empty cluster, a cluster as its own source, and
# `finalize`.
# Method: the demo's act, with further checks, and then the commands as an operator types them,
# while a client writes through the proxy.
set -euo pipefail
tmp=$DEMO_TMP/live

synced() { prints 'streaming, synced' migrate status --wait-synced --timeout 90; }
pipe() { old export --format=jsonl | new import --format=jsonl; }
# on_terminal ANSWER ARG...: runs the CLI on a pseudo-terminal and types ANSWER.
on_terminal() { script -qec "$(printf '%q ' "$CLI" "${@:2}")" /dev/null <<<"$1"; }

restore_snapshot() {
  step "The cluster starts from a snapshot that the source has since left behind"
  await_writes 3
  old snapshot create "$tmp/backup.json"
  old exec 'MATCH (a:Alias) DETACH DELETE a'
  "$GRAPHDB" restore --snapshot "$tmp/backup.json" --data-dir "$tmp/node1/data"
}

check_before_start() {
  # The certificate of this test lasts for two days.
  ends 1 '^5 passed, 1 failed, 1 not measured' migrate preflight --source old \
    --backup "$tmp/backup.json"
  grep -q '^FAILED  *tls' "$tmp/output"
  head -n -1 "$tmp/backup.json" >"$tmp/cut.json"
  ends 1 '^FAILED +backup' migrate preflight --source old --backup "$tmp/cut.json"

  step "Before the start, every command names the one that fits"
  for command in pause resume verify repair cutover rollback finalize abort; do
    ends 1 'migrate start --source' migrate $command
  done
  ends 1 'migrate start --source' migrate status --wait-synced
  ends 1 'migration.tls' migrate start --source "127.0.0.1:${PORTS[9]}"
}

check_shadow_mode() {
  step "Shadow mode"
  prints 'already running' migrate start --source old
  synced
  prints 'continues the copy at timestamp' migrate audit
  prints '^Migration: shadow; writes are refused' new cluster status
  prints '^Migration: primary' old cluster status
  ends 1 "shadow.*127.0.0.1:${PORTS[10]}" new exec 'CREATE (:Early)'
  prints 'still refused' new readonly disable
  ends 1 'to the new cluster at' old migrate status
  ends 1 'migrate cutover' migrate finalize
  ends 1 'is running' migrate start --source "127.0.0.1:${PORTS[11]}"
  # Another list of addresses for the same database is taken as its new address.
  prints 'follows the source' migrate start --source "127.0.0.1:${PORTS[10]},127.0.0.1:${PORTS[11]}"
  prints 'source-moved' migrate audit
  prints 'follows the source' migrate start --source old
  synced

  step "Backfill and consistency checks while writes go on"
  "$CLI" context set milestone2 --address "127.0.0.1:${PORTS[10]}"
  "$CLI" context set milestone3 --address "127.0.0.1:${PORTS[0]}" --ca-file "$tmp/server.crt"
  prints 'the live migration has already copied' pipe
  prints '^Total' "$CLI" stats --cluster=old
  prints '^Total' "$CLI" stats --cluster=new
  prints 'no difference' "$CLI" diff --old=milestone2 --new=milestone3 --sample=100
  prints 'both sides are equal' "$CLI" diff --old=milestone2 --new=milestone3 --sample=10000
  prints 'no difference' "$CLI" validate-consistency --source="milestone2:${PORTS[10]}" \
    --target="milestone3:${PORTS[0]}" --sample-rate=0.01
  prints 'All shards are valid' new shard validate
  check_interruptions
}

check_interruptions() {
  step "A schedule runs to its end, and stops when the source is down"
  prints '10% on the cluster, then 25%' migrate shift-reads 10,25,50,75,100 --interval 200ms
  within 60 migration_is read_percent 100
  prints '^Reads: +0%' migrate rollback
  migrate shift-reads 10,100 --interval 5s
  kill_node m2
  within 60 migration_is schedule '[]'
  expect "the share of reads" "$(migration read_percent)" 10
  ends 1 'lag .*FAILED' migrate cutover --dry-run
  start_node m2
  prints schedule-stopped migrate audit
  synced

  step "Without its hold the migration stops, and a repair copies the graph anew"
  migrate pause
  ends 1 'migrate resume' migrate cutover
  await_writes 3
  prints ' migration +- +[^ ]+ +- ' old hold list
  old hold release "$(old hold list | awk '$2 == "migration" { print $1 }')"
  migrate resume
  ends 1 'stopped; run .graphdb-cli migrate repair' migrate status --wait-synced --timeout 90
  ends 1 'migrate repair' migrate cutover
  await_writes 3
  prints 'copies the primary anew' migrate repair
  synced
  prints 'both sides are equal' migrate verify

  step "An abort leaves the source as it was, and a new migration can start"
  prints 'is aborted' migrate abort
  prints 'already aborted' migrate abort
  ends 1 aborted new exec 'CREATE (:Early)'
  expect "the holds of the migration" "$(old hold list | grep -c migration)" 0
  await_writes 3
  migrate start --source old
  synced
}

# shellcheck source=tools/demo.d/40-live
. "$(dirname "$0")/40-live"

step "Two terminals cut over at once, and the old node names the new address"
"$CLI" context set new --address "$(cluster_addresses)" --ca-file "$tmp/server.crt"
start_counting
synced
switches=$(migration switches)
migrate cutover >"$tmp/other-terminal" 2>&1 &
other=$!
prints '^Primary: +cluster' migrate cutover
wait $other || { cat "$tmp/other-terminal" && false; }
expect "the number of switches" "$(migration switches)" $((switches + 1))
ends 1 "connect to $(cluster_addresses)" old exec 'CREATE (:Late)'
ends 1 'migrate rollback' migrate abort
ends 1 'migrate rollback' migrate shift-reads 50
synced
prints 'both sides are equal' migrate verify
await_writes 3
stop_writer
expect_counted new

step "The checks after a cutover leave nothing behind"
before=$(digest node1)
prints '^8 passed' migrate postflight --observe 1s --log-window 1s \
  --skip read-latency --skip write-latency --skip leaders
expect "the digest" "$(digest node1)" "$before"
expect "the readers' holds" "$({ old hold list && new hold list; } | grep -c reader)" 0

step "The cluster is lost, and the source leaves the migration with every write that it has"
id=$(migration migration_id)
ends 1 'arbiter is not lost' new readonly disable --arbiter-lost --migration-id "$id"
prints 'both sides are equal' migrate verify
for node in node1 node2 node3; do kill_node $node; done
prints 'still refused.*--arbiter-lost' old readonly disable
ends 2 'will be lost' old readonly disable --arbiter-lost
ends 1 'nothing was changed' old readonly disable --arbiter-lost --migration-id 0123
ends 1 'not the migration id' on_terminal yes --cluster old readonly disable --arbiter-lost
prints 'writes through timestamp' on_terminal "$id" --cluster old readonly disable --arbiter-lost
prints 'writes are enabled' old readonly disable --arbiter-lost --migration-id "$id"
start_counting
await_writes 3

step "The cluster returns and refuses to serve"
for node in node1 node2 node3; do start_node $node; done
within 90 migration_is phase aborted
shows_aborted() { new cluster status | grep -q '^Migration: aborted'; }
within 90 shows_aborted
ends 1 "aborted; connect to 127.0.0.1:${PORTS[10]}" new exec 'CREATE (:Written {n: 0})'
ends 1 'migrate into a new cluster' migrate start --source old
await_writes 3
stop_writer
expect_counted old
prints 'hash chain is intact' migrate audit
