# shellcheck shell=bash
# Additions to cluster.sh for a live migration: a write proxy on the twelfth reserved port, and a
# client that counts its writes through it.

PROXY=${PROXY:-bazel-bin/prod/proxy/graphdb-write-proxy}

cluster_addresses() { echo "127.0.0.1:${PORTS[0]},127.0.0.1:${PORTS[1]},127.0.0.1:${PORTS[2]}"; }

# As in the guide, only the cluster uses TLS. Defines the contexts old, new and app.
write_live_configs() {
  local crt=$DEMO_TMP/server.crt
  write_milestone2_config
  make_certificate
  write_cluster_configs
  mkdir -p "$DEMO_TMP/proxy"
  cat >"$DEMO_TMP/proxy/config.yaml" <<YAML
listen_addr: 127.0.0.1:${PORTS[11]}
tls: {enabled: false}
primary:
  addresses: [127.0.0.1:${PORTS[10]}]
  tls: {enabled: false}
shadow:
  addresses: [$(cluster_addresses | sed 's/,/, /g')]
  tls: {enabled: true, ca_file: $crt}
YAML
  export XDG_CONFIG_HOME=$DEMO_TMP/config
  {
    "$CLI" context set old --address "127.0.0.1:${PORTS[10]}"
    "$CLI" context set new --address "$(cluster_addresses)" --ca-file "$crt"
    "$CLI" context set app --address "127.0.0.1:${PORTS[11]}"
  } >/dev/null
}

start_proxy() { GRAPHDB=$PROXY start_node proxy; }

old() { "$CLI" --cluster old "$@"; }
new() { "$CLI" --cluster new "$@"; }
app() { "$CLI" --cluster app "$@"; }
migrate() { new migrate "$@"; }
migration() { migrate status --format json | field "$1"; }
migration_is() { [ "$(migration "$1")" = "$2" ]; }

# Creates numbered nodes through the proxy until stop_writer, or until the first error.
start_counting() {
  touch "$DEMO_TMP/acknowledged"
  rm -f "$DEMO_TMP/stop-writer"
  (
    i=$(acknowledged)
    until [ -e "$DEMO_TMP/stop-writer" ]; do
      i=$((i + 1))
      if ! app --timeout 60 exec "CREATE (:Written {n: $i})" >"$DEMO_TMP/last-write" 2>&1; then
        cp "$DEMO_TMP/last-write" "$DEMO_TMP/client-error"
        break
      fi
      echo "$i" >>"$DEMO_TMP/acknowledged"
      sleep 0.05
    done
  ) &
  # shellcheck disable=SC2034  # read by stop_writer
  writer=$!
}

client_has_no_error() {
  [ ! -e "$DEMO_TMP/client-error" ] ||
    expect "the client's errors" "$(cat "$DEMO_TMP/client-error")" ""
}

writer_reached() { acknowledged_at_least "$1" || [ -e "$DEMO_TMP/client-error" ]; }
await_writes() { within 90 writer_reached $(($(acknowledged) + $1)) && client_has_no_error; }

# expect_counted old|new|app: after stop_writer, that side has each acknowledged write once.
expect_counted() {
  local found
  client_has_no_error
  found=$("$1" --format json query 'MATCH (w:Written) RETURN count(w), count(DISTINCT w.n)' |
    field rows.0)
  echo "acknowledged writes: $(acknowledged); stored and distinct in $1: $found; client errors: 0"
  expect "the stored writes" "$found" "[$(acknowledged), $(acknowledged)]"
}

# open_switch cutover|rollback: begins the switch and keeps it open by suspending the source. The
# caller sends SIGCONT. The command's process id is in PID[command].
open_switch() {
  local attempt
  for attempt in 1 2 3 4 5; do
    migrate status --wait-synced --timeout 90 >/dev/null
    kill -STOP "${PID[m2]}"
    "$CLI" --cluster new migrate "$1" >"$DEMO_TMP/switch" 2>&1 &
    PID['command']=$!
    within 3 migration_is phase switching && return
    # On a slow machine, the lag may have exceeded its limit first.
    kill_node command 2>/dev/null || true
    kill -CONT "${PID[m2]}"
  done
  echo "the $1 did not begin in $attempt attempts: $(cat "$DEMO_TMP/switch")"
  return 1
}
