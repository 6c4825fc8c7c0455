#!/usr/bin/env bash
# Goal: graphdb explains mistakes on its command line and warns about a doubtful config.
# Method: runs the program with arguments for which it starts no node and installs nothing.
set -eu
# shellcheck source=tools/package/checks.sh
. tools/package/checks.sh
graphdb=$(realpath "$1")
cd "$(mktemp -d "${TEST_TMPDIR:-/tmp}/program.XXXXXX")"

expect 2 "Did you mean 'restore'?" "$graphdb" restor --snapshot x
expect 2 "Did you mean 'install'?" "$graphdb" Install
expect 2 "Did you mean '--check-config'?" "$graphdb" --checkconfig
expect 2 "Did you mean '--version'?" "$graphdb" version
expect 2 "Did you mean '--root'?" "$graphdb" install --rot=x --prefix relative
expect 2 "Run 'graphdb restore --help'" "$graphdb" restore
expect 2 "belong to graphdb-cli" "$graphdb" cluster status
expect 2 "use --config FILE" "$graphdb" node.yaml
expect 2 'a\x1b[2J' "$graphdb" $'a\e[2J'

# A second, shared copy of a library that is linked statically would have its own global state.
! ldd "$graphdb" | grep -E 'absl|grpc|protobuf|rocksdb' || fail "the link order is wrong"

if [ ! -e /etc/graphdb/config.yaml ] && [ ! -e /etc/graphdb/milestone2.yaml ]; then
  expect 2 "graphdb demo  " "$graphdb"
fi
[[ $("$graphdb" --config missing.yaml 2>&1) != *demo* ]] || fail "a named config needs no advice"
expect 2 "excludes" "$graphdb" --data-dir data --config c.yaml
expect 2 "--bolt requires --data-dir" "$graphdb" --bolt 7690
expect 0 "bolt      127.0.0.1:7687," "$graphdb" --data-dir data --check-config
expect 0 "clients   127.0.0.1:9001," "$graphdb" --data-dir data --grpc 9001 --check-config

for command in demo restore install licenses; do
  "$graphdb" "$command" --help | sed -n '/^Example/,$p' >examples
  grep -q "graphdb $command" examples || fail "$command has no example of its own"
  ! grep -e --check-config examples || fail "$command repeats the examples of the server"
done

expect 2 "--root: 'missing' is not an existing folder" "$graphdb" install --root missing
expect 2 "expected an absolute path" "$graphdb" install --root . --prefix '/a b'
expect 2 "does not contain the CLI" "$graphdb" install --root .
as_user=()
[ "$EUID" -ne 0 ] || as_user=(setpriv --reuid=65534 --regid=65534 --clear-groups)
# That user may be unable to reach the program or the suppressions of LeakSanitizer by their paths.
LSAN_OPTIONS=detect_leaks=0 expect 2 "run this command with sudo, or add --root DIR" \
  "${as_user[@]}" /dev/fd/3 install 3<"$graphdb"
expect 2 "libraries of the system" "$graphdb" licenses
[ "$(ls)" = examples ] || fail "a refused installation left files behind"

printf 'node_id: a\nstorage: {data_dir: data}\ngrpc.tls: {cert_file: c, key_file: k}\n' >c.yaml
expect 0 "warning: c.yaml:3:11: grpc.tls.enabled: not set" "$graphdb" --check-config --config c.yaml
cat >cluster.yaml <<'EOF'
node_id: a
raft: {raft_addr: "127.0.0.1:7000", data_dir: raft, peers: [a: "127.0.0.1:7000"]}
sharding: {num_shards: 1, cluster_nodes: ["127.0.0.1:9000"]}
storage: {data_dir: data}
EOF
expect 2 "describes a cluster node" "$graphdb" --milestone2 --check-config --config cluster.yaml
