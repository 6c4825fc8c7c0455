#!/usr/bin/env bash
# Checks the files that `tools/dev package` wrote, in a scratch folder outside the checkout.
#
#   tools/package/check_package.sh FOLDER
#
# It installs the single file into a root folder that has only libc, libstdc++ and libgcc, and
# there it starts a single node, writes, takes a snapshot, restores it into a cluster and queries
# that. Then it installs and removes the Debian package in another root folder.
# If PACKAGED_COMMIT is set, every program must name that commit.
#
# For root, the programs run in a chroot with a private network. Without that privilege they run
# directly and as one user; the list of files that the server has mapped then shows that it uses
# no other library.
set -euo pipefail
# shellcheck source=tools/package/checks.sh
. "$(dirname "$0")/checks.sh"
export PATH=$PATH:/usr/sbin:/sbin
unset GRAPHDB_ADDRESS GRAPHDB_CA_FILE
isolated=${2:-}
if [ -z "$isolated" ] && [ "$(id -u)" -eq 0 ] &&
  unshare --mount --net ip link set lo up 2>/dev/null; then
  exec unshare --net "$0" "$1" isolated
fi
package=$(realpath "$1")
single_file=$package/graphdb-linux-$(dpkg --print-architecture)
simulator=$package/graphdb-sim-linux-$(dpkg --print-architecture)
scratch=$(mktemp -d "${TEST_TMPDIR:-/tmp}/package.XXXXXX")
trap 'stop_jobs; rm -rf "$scratch"' EXIT
root=$scratch/system
cd "$scratch"

top=  # The programs' own name for $root.
if [ -n "$isolated" ]; then
  ip link set lo up
else
  echo "skipped: the chroot and the service user, which need root and namespaces"
  top=$root
fi

# inside USER PROGRAM ARG...: replaces this subshell with an installed program. USER is uid:gid,
# or empty for the present user.
inside() {
  local user=$1 program=$2
  shift 2
  [ -z "$top" ] || exec "$root/usr/local/bin/$program" "$@"
  # shellcheck disable=SC2016  # The inner shell expands these.
  exec unshare --mount sh -c 'mount --rbind /proc "$0/proc" && exec chroot "$@"' "$root" \
    ${user:+"--userspec=$user"} "$root" "/usr/local/bin/$program" "$@"
}
run() { (inside "$@"); }

make_bare_root() {
  local library
  mkdir -p "$root"/{proc,backup,usr/lib,usr/lib64}
  ln -s usr/lib usr/lib64 "$root"
  while read -r library; do
    install -D "$library" "$root$library"
  done < <(dpkg-query --listfiles libc6 libstdc++6 libgcc-s1 |
    grep -E '^(/usr)?/lib(64|/[^/]+)?/[^/]+\.so\.[0-9]+$')
  # A newer GCC redirects the link to its own file.
  library=$(dpkg-query --listfiles libstdc++6 | grep -E '/libstdc\+\+\.so\.6\.[0-9.]+$')
  install "$library" "$root${library%.so.*}.so.6"
}

# Everything that an installation must leave alone when it is repeated.
fingerprint() { find "$1" -printf '%p %i %m %U:%G %s %T@ %l\n' | sort; }

check_single_file() {
  (cd "$package" && sha256sum --check --quiet "$single_file.sha256")
  expect 0 "graphdb install" "$single_file" install --help
  "$single_file" licenses >notices
  for notice in librocksdb libgrpc libssl libcli11 libboost libicu-dev libstemmer-dev \
    /usr/share/common-licenses/Apache-2.0 cytoscape @codemirror/view neo4j-driver-core; do
    grep -q "^$notice" notices || fail "the licence notices lack $notice"
  done
  head -c "$(($(stat -c %s "$single_file") / 2))" "$single_file" >truncated
  chmod +x truncated
  expect 1 "incomplete or damaged" ./truncated --version
}

# The file contains the shell that the demo opens, and a pager must not inherit its libraries.
check_demo() {
  local address="127.77.$((RANDOM % 256)).$((RANDOM % 250 + 2)):$((RANDOM % 10000 + 20000))"
  mkdir demo
  # shellcheck disable=SC2016 # the pager's shell expands the variable
  printf '%s\n' 'MATCH (p:Person) RETURN count(p);' 'UNWIND range(1, 50) AS i RETURN i;' exit |
    TMPDIR=$PWD/demo PAGER='echo "pager preloads [$LD_PRELOAD]"' SHELL=/bin/bash timeout 120 \
      script --quiet --return --command "stty rows 24; ${single_file@Q} demo --bolt $address" \
      demo.log >/dev/null || fail "the demo failed: $(cat demo.log)"
  expect 0 $'\n20\r' cat demo.log
  expect 0 "pager preloads []" cat demo.log
  rmdir demo
}

# check_monitoring PREFIX
check_monitoring() {
  expect 0 "alert: GraphDBNodeDown" cat "$1/share/graphdb/alerts.yaml"
  expect 0 '"panels"' python3 -m json.tool "$1/share/graphdb/dashboard.json"
}

check_install() {
  local before
  make_bare_root
  (umask 077 && expect 0 "GraphDB is installed." "$single_file" install --root "$root")
  cmp "$single_file" "$root/usr/local/bin/graphdb"
  expect 0 755 stat -L -c %a "$root/usr/local/bin/graphdb-cli"
  expect 0 755 stat -c %a "$root/etc/graphdb"
  check_monitoring "$root/usr/local"
  echo "# edited" | tee "$root/etc/graphdb/config.yaml" >>"$root/etc/graphdb/config.yaml.example"
  before=$(fingerprint "$root")
  expect 0 "already installed" "$root/usr/local/bin/graphdb" install --root "$root"
  [ "$before" = "$(fingerprint "$root")" ] || fail "a second installation changed something"
  rm "$root/etc/graphdb/config.yaml"
  # The examples are valid, apart from the addresses of other machines.
  for example in config milestone2; do
    sed "s|10\.0\.1\.|127.0.1.|g; s|/var/lib|$root&|" \
      "$root/etc/graphdb/$example.yaml.example" >c.yaml
    expect 0 "c.yaml: ok" "$single_file" --check-config --config c.yaml
  done
  expect 0 "shadow    10.0.1.10:9000," "$root/usr/local/bin/graphdb-write-proxy" --check-config \
    --config "$root/etc/graphdb/write-proxy.yaml.example"
}

# check_units ROOT PREFIX
check_units() {
  local units=("$1$2"/lib/systemd/system/graphdb{,-milestone2,-write-proxy}.service) report
  expect 0 "ExecStart=$2/bin/graphdb --config /etc/graphdb/config.yaml" cat "${units[0]}"
  expect 0 "ExecStart=$2/bin/graphdb --milestone2" cat "${units[1]}"
  expect 0 "ExecStart=$2/bin/graphdb-write-proxy --config" cat "${units[2]}"
  if ! command -v systemd-analyze >/dev/null; then
    echo "skipped: systemd-analyze is not installed"
    return
  fi
  # It checks that the programs exist, so it gets copies that name them by their real paths.
  mkdir -p units
  for unit in "${units[@]}"; do sed "s|^ExecStart=|&$1|" "$unit" >"units/${unit##*/}"; done
  report=$(systemd-analyze verify --man=no units/*.service 2>&1) || fail "$report"
  [[ $report != *graphdb* ]] || fail "$report"
}

# start USER CONFIG: runs the node as the unit for that config does, and sets `node`.
start() {
  local arguments maps
  local -A unit_of=([config]=graphdb [milestone2]=graphdb-milestone2)
  read -ra arguments < <(sed -n 's|^ExecStart=[^ ]*||p' \
    "$root/usr/local/lib/systemd/system/${unit_of[$2]}.service")
  [ -z "$top" ] || arguments=(--config "$root/etc/graphdb/$2.yaml")
  : >node.log
  inside "$1" graphdb "${arguments[@]}" >>node.log 2>&1 &
  node=$!
  wait_for_log node.log "server: ready"
  expect 0 graphdb cat "/proc/$node/comm"
  maps=$(awk '$6 ~ /\.so/ && $6 !~ /^\/memfd:/ { sub(/.*\//, "", $6); print $6 }' \
    "/proc/$node/maps")
  ! grep -Ev '^(ld-linux|lib(c|m|dl|rt|pthread|resolv|gcc_s|stdc\+\+)\.so|libnss_)' <<<"$maps" ||
    fail "the server uses the libraries above, which are not in the file"
}

stop() {
  kill "$node"
  wait "$node" || fail "the node did not stop cleanly: $(cat node.log)"
}

write_configs() {
  local ports
  read -ra ports < <(python3 -c 'import socket
sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(4)]
print(*(s.getsockname()[1] for s in sockets))')
  cat >"$root/etc/graphdb/milestone2.yaml" <<EOF
node_id: old
storage: {data_dir: $top/var/lib/graphdb/old}
grpc: {listen_addr: "127.0.0.1:${ports[0]}"}
metrics: {listen_addr: off}
EOF
  proxy_address=127.0.0.1:${ports[3]}
  cat >"$root/etc/graphdb/write-proxy.yaml" <<EOF
listen_addr: $proxy_address
primary.addresses: 127.0.0.1:${ports[0]}
shadow.addresses: 127.0.0.1:${ports[2]}
EOF
  cat >cluster.yaml <<EOF
node_id: node1
raft:
  raft_addr: 127.0.0.1:${ports[1]}
  data_dir: $top/var/lib/graphdb/raft
  bootstrap: true
  peers: [node1: "127.0.0.1:${ports[1]}"]
sharding: {num_shards: 3, cluster_nodes: ["127.0.0.1:${ports[2]}"]}
storage: {data_dir: $top/var/lib/graphdb/data}
grpc: {listen_addr: "127.0.0.1:${ports[2]}"}
metrics: {listen_addr: off}
EOF
}

# query_through_proxy USER
query_through_proxy() {
  local proxy
  inside "$1" graphdb-write-proxy ${top:+"--config=$root/etc/graphdb/write-proxy.yaml"} \
    >proxy.log 2>&1 &
  proxy=$!
  wait_for_log proxy.log "listening for clients"
  expect 0 Alice run "" graphdb-cli --address "$proxy_address" query "MATCH (p:Person) RETURN p"
  kill "$proxy"
  wait "$proxy" || fail "the proxy did not stop cleanly: $(cat proxy.log)"
}

# restore_and_query RESTORING_USER NODE_USER
restore_and_query() {
  find "$root"/var/lib/graphdb/{data,raft} -mindepth 1 -delete
  expect 0 "" run "$1" graphdb restore --snapshot "$top/backup/graph.json" \
    --data-dir "$top/var/lib/graphdb/data"
  start "$2" config
  expect 0 Bern run "" graphdb-cli "${config[@]}" query "MATCH (:Person)-[:IN]->(c) RETURN c.name"
  stop
}

check_main_job() {
  local service=
  if [ -n "$isolated" ]; then
    service=$(awk -F: '$1 == "graphdb" { print $3 ":" $4 }' "$root/etc/passwd")
    expect 0 "$service 700" stat -c '%u:%g %a' "$root/var/lib/graphdb/data"
  fi
  write_configs
  # In the chroot, both programs find the config file by themselves.
  config=(${top:+"--config=$root/etc/graphdb/milestone2.yaml"})
  expect 0 "(milestone 2)" run "" graphdb "${config[@]}" --version
  start "$service" milestone2
  expect 0 "" run "" graphdb-cli "${config[@]}" exec \
    "CREATE (:Person {name: 'Alice'})-[:IN]->(:City {name: 'Bern'})"
  expect 0 "" run "" graphdb-cli "${config[@]}" snapshot create "$top/backup/graph.json"
  query_through_proxy "$service"
  stop
  chmod 644 "$root/backup/graph.json"
  cp cluster.yaml "$root/etc/graphdb/config.yaml"
  config=(${top:+"--config=$root/etc/graphdb/config.yaml"})
  expect 0 "(milestone 3)" run "" graphdb "${config[@]}" --version
  restore_and_query "" "$service"
  restore_and_query "$service" ""
  [ -n "$service" ] || return 0
  check_hand_over "$service"
}

# The last node ran as root. Another installation returns its files to the service user, but not
# the files that links in the data folder point to.
check_hand_over() {
  echo secret | tee "$root/backup/linked" >"$root/backup/pointed_to"
  ln "$root/backup/linked" "$root/var/lib/graphdb/hard"
  ln -s "$root/backup/pointed_to" "$root/var/lib/graphdb/soft"
  expect 0 "installed" "$single_file" install --root "$root"
  expect 0 "0 0 " stat --printf '%u ' "$root"/backup/{linked,pointed_to}
  start "$1" config
  stop
}

check_deb() {
  local target=$scratch/debian program
  mkdir -p "$target"/var/lib/dpkg/{info,updates}
  touch "$target/var/lib/dpkg/status"
  local dpkg=(dpkg --root="$target" --log="$scratch/dpkg.log" --force-script-chrootless
    --force-not-root --force-depends)
  "${dpkg[@]}" --install "$package"/graphdb_*.deb >deb.log 2>&1 || fail "$(cat deb.log)"
  ! grep -E "^(replaced|created $target/usr)" deb.log || fail "the package and install disagree"
  [ -d "$target/var/lib/graphdb/data" ] || fail "the package did not create the folders"
  check_units "$target" /usr
  check_monitoring "$target/usr"
  expect 0 "ca-certificates" dpkg-deb --field "$package"/graphdb_*.deb Depends
  expect 0 "graphdb-cli" "$target/usr/bin/graphdb-cli" --version
  expect 0 "graphdb-write-proxy" "$target/usr/bin/graphdb-write-proxy" --version
  for program in "$single_file" "$target"/usr/bin/graphdb{,-cli,-write-proxy,-sim}; do
    expect 0 "${PACKAGED_COMMIT:+commit $PACKAGED_COMMIT}" "$program" --version
  done
  # The simulator is run in the bare root folder too, with the tzdata that the package depends on.
  mkdir -p "$root/usr/share"
  cp -a /usr/share/zoneinfo "$root/usr/share/"
  expect 0 "" cmp "$target/usr/bin/graphdb-sim" "$simulator"
  cp "$target/usr/bin/graphdb-sim" "$root/usr/local/bin/"
  # The user's command must not inherit the libraries that the file carries.
  # shellcheck disable=SC2016 # the command expands the variable
  expect 2 "nothing was tested" "$simulator" test -- sh -c '[ -z "$LD_PRELOAD" ]'
  expect 0 "trace=" run "" graphdb-sim run --swarm --seed 1
  echo kept | tee "$target/var/lib/graphdb/data/file" >"$target/etc/graphdb/config.yaml"
  expect 0 "" "${dpkg[@]}" --purge graphdb
  [ ! -e "$target/usr/bin/graphdb" ] || fail "the package was not removed"
  expect 0 $'kept\nkept' cat "$target/var/lib/graphdb/data/file" "$target/etc/graphdb/config.yaml"
}

check_single_file
check_demo
check_install
check_units "$root" /usr/local
check_main_job
check_deb
echo "the package works"
