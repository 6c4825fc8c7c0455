#!/usr/bin/env bash
# Goal: what README tells people to type works and prints what README says.
# Method: each `$` line of its console blocks is run, in one shell as by somebody
# who pastes them, against the nodes that these lines start; the lines below it must
# be the last ones of its output (any figure stands for any other). Only names are
# others here, in README as in docs/config.md: folders and ports of the machine are
# not a test's to take, nor are its users and services. What would build or test the whole
# tree is not run.
set -eu
for name in GRAPHDB CLI SIM PROPERTY_TEST; do export "$name=$PWD/${!name}"; done
export DEMO_TMP=$TEST_TMPDIR/readme
. tools/demo.d/lib.sh

not_run() {
  case $1 in
    tools/demo | tools/test | .ci/run | 'tools/test --only '*) return 0 ;;
    'tools/dev install /usr/local/bin' | 'tools/dev property --plans '*) return 0 ;;
    'useradd '* | 'systemctl '* | 'journalctl '*) return 0 ;;
    *) return 1 ;;
  esac
}

# stand_in PATH BODY: a program for the folder in which README is followed.
stand_in() {
  mkdir -p "$(dirname "$DEMO_TMP/$1")"
  printf '#!/usr/bin/env bash\n%s\n' "$2" >"$DEMO_TMP/$1"
  chmod +x "$DEMO_TMP/$1"
}

# Free ports for those in README, as a sed script. Ports that end with a node's number
# still do.
other_ports() {
  python3 - <<'PY'
import random, socket
taken = []
def free(port):
    s = socket.socket()
    try:
        s.bind(("127.0.0.1", port))
    except OSError:
        return False
    taken.append(s)
    return True
for port, last in (("9000", "0"), ("9464", "0"), ("700", "123"), ("900", "123"), ("946", "123")):
    while True:
        decade = random.SystemRandom().randrange(2000, 3200)
        if all(free(decade * 10 + int(digit)) for digit in last):
            break
    print(f"s/:{port}\\b/:{decade}0/g" if last == "0" else f"s/:{port}([{last}])\\b/:{decade}\\1/g")
PY
}

prepare() {
  mkdir -p "$DEMO_TMP/docs" "$DEMO_TMP/log"
  {
    other_ports
    echo "s|/etc/graphdb|$DEMO_TMP/etc|g"
    echo "s|/var/lib/graphdb|$DEMO_TMP/var|g"
    echo "s|/var/log/|$DEMO_TMP/log/|g"
  } >"$DEMO_TMP/names.sed"
  for page in README.md docs/config.md; do
    sed -E -f "$DEMO_TMP/names.sed" $page >"$DEMO_TMP/$page"
  done
  ln -s "$PWD/scenarios" "$DEMO_TMP/scenarios"
  stand_in bin/graphdb "exec '$GRAPHDB' \"\$@\""
  # It finds the local config by itself, but not in this folder.
  stand_in bin/graphdb-cli "exec '$CLI' --config '$DEMO_TMP/etc/config.yaml' \"\$@\""
  stand_in tools/dev "case \$1 in
sim) exec '$SIM' \"\${@:2}\" ;;
property) exec '$PROPERTY_TEST' \"\${@:2}\" ;;
esac
exit 2"
  export PATH=$DEMO_TMP/bin:$PATH
  cd "$DEMO_TMP"
}

stop_nodes() {
  local pids
  pids=$(jobs -p)
  # shellcheck disable=SC2086  # one word each
  [ -z "$pids" ] || kill $pids 2>/dev/null || true
  wait
}
trap stop_nodes EXIT

figures() { sed -E 's/[0-9a-f]{16}/HASH/g; s/[0-9]+(\.[0-9]+)?/N/g; s/ +$//'; }

commands=0
# follow COMMAND EXPECTED-OUTPUT
follow() {
  [ -n "$1" ] || return 0
  if not_run "$1"; then
    echo "not run here: $1"
    return 0
  fi
  echo "\$ $1"
  commands=$((commands + 1))
  local lines status=0
  # In this shell: what it starts in the background stays.
  eval "$1" >"$DEMO_TMP/output" </dev/null || status=$?
  if [ "$status" -ne 0 ]; then
    cat "$DEMO_TMP/output" "$DEMO_TMP"/log/*
    echo "ended with $status: $1"
    return 1
  fi
  [ -n "$2" ] || return 0
  lines=$(wc -l <<<"$2")
  expect "the end of the output of: $1" \
    "$(tail -n "$lines" "$DEMO_TMP/output" | figures)" "$(figures <<<"$2")"
}

prepare
command='' expected='' inside=0
while IFS= read -r line <&3; do
  case $inside$line in
    '0```console') inside=1 ;;
    '1```')
      inside=0
      follow "$command" "$expected"
      command='' expected=''
      ;;
    '1$ '*)
      follow "$command" "$expected"
      command=${line#\$ } expected=''
      ;;
    1*) expected+=${expected:+$'\n'}$line ;;
  esac
done 3<README.md
[ "$commands" -ge 14 ] || { echo "README has only $commands commands to follow"; exit 1; }
echo "followed $commands commands"
