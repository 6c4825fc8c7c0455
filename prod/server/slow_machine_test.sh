#!/usr/bin/env bash
# Goal: a node that is started before its address, its host name or disk space is there exits
# with a status that systemd restarts, or waits with --start-timeout and then starts.
# Method: private network and mount namespaces, in which each of the three appears late. The
# folder is reused, which also shows that a single node may change its address.
set -eu
# shellcheck source=tools/package/checks.sh
. tools/package/checks.sh
if [ "${2:-}" != inside ]; then
  namespaces=(unshare --map-root-user --net --mount)
  if ! command -v ip >/dev/null || ! "${namespaces[@]}" true 2>/dev/null; then
    echo "skipped: this test needs user namespaces and the program ip"
    exit 0
  fi
  exec "${namespaces[@]}" "$0" "$1" inside
fi
graphdb=$(realpath "$1")
cd "$(mktemp -d "${TEST_TMPDIR:-/tmp}/slow.XXXXXX")"
trap stop_jobs EXIT
ip link set lo up
mkdir disk
mount -t tmpfs -o size=256m tmpfs disk
touch hosts
mount --bind hosts /etc/hosts

# starts_late HOST REASON REMEDY...
starts_late() {
  printf 'node_id: a\nstorage.data_dir: disk/data\ngrpc.listen_addr: %s:9000\n' "$1" >c.yaml
  echo 'grpc.tls.cert_file: unused' >>c.yaml
  expect 1 "$2" "$graphdb" --config c.yaml
  expect 1 "retrying for 1 s" "$graphdb" --config c.yaml --start-timeout 1
  for remedy in no yes; do
    : >node.log
    "$graphdb" --config c.yaml --start-timeout 600 2>>node.log &
    wait_for_log node.log "$2"
    if [ "$remedy" = yes ]; then
      "${@:3}"
      wait_for_log node.log "server: ready"
    fi
    kill $!
    wait $! || fail "SIGTERM did not end the node with status 0: $(cat node.log)"
  done
  grep -q 'grpc.tls.enabled: not set' node.log || fail "the start did not warn about TLS"
}

add_name() { echo "127.0.0.1 late.invalid" >hosts; }

starts_late 10.0.1.10 "Cannot assign requested address" ip address add 10.0.1.10/32 dev lo
starts_late late.invalid "the name does not resolve" add_name
# With its reserve, the node would start.
rm disk/data/RESERVE
fallocate -l "$(($(stat -f -c '%a * %S' disk) - 40000))" disk/filler
starts_late 127.0.0.1 "No space left on device" rm disk/filler
