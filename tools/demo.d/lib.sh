# shellcheck shell=bash
# For the acts of tools/demo. An act is a program NN-name that starts with
#   #!/usr/bin/env bash
#   # title: Engineer: replay a failure by its seed
#   # needs: //:graphdb-sim
#   set -eu
#   . "$(dirname "$0")/lib.sh"
# It runs in the clone's root, is called by tools/demo only, finds a folder of
# its own in DEMO_TMP and 1 in DEMO_KEEP where its programs shall stay up, and
# stops everything else it started (an EXIT trap). Its exit status counts.
# //tools/demo.d runs each act as a test, or as part of one, on the programs that it
# names in GRAPHDB, CLI, PROXY, SIM and PROPERTY_TEST.

SIM=${SIM:-bazel-bin/sim/tool/graphdb-sim}
PROPERTY_TEST=${PROPERTY_TEST:-bazel-bin/core/migrate/snapshot_property_test}

# step TEXT: says what happens now; the last one is named where the act fails.
step() {
  printf '\n-- %s\n' "$*"
  printf '%s\n' "$*" >"$DEMO_TMP/step"
}

# run COMMAND ARG...: shows a command as a person would type it, then runs it.
run() {
  printf '$ %s\n' "$*"
  "$@"
}

# expect WHAT ACTUAL EXPECTED: stops the act where the two differ.
expect() {
  if [ "$2" != "$3" ]; then
    printf 'expected %s to be:\n%s\nbut it is:\n%s\n' "$1" "$3" "$2"
    return 1
  fi
}

# ends STATUS PATTERN COMMAND...: the command exits with STATUS, and its output matches PATTERN.
ends() {
  local wanted=$1 pattern=$2 status=0
  shift 2
  echo "\$ $*"
  "$@" >"$DEMO_TMP/output" 2>&1 || status=$?
  head -n 20 "$DEMO_TMP/output"
  expect "the exit status" "$status" "$wanted"
  grep -Eq -- "$pattern" "$DEMO_TMP/output" ||
    expect "the output" "(see above)" "a match of $pattern"
}
prints() { ends 0 "$@"; }

# further NAME: a test that includes an act may define the function NAME, to check more here.
further() { ! declare -F "$1" >/dev/null || "$1"; }

# show_page PAGE: runs the commands of a page of the manual, and compares their output with it.
show_page() {
  step "The commands of $1"
  GRAPHDB=${GRAPHDB:-bazel-bin/prod/server/graphdb} CLI=${CLI:-bazel-bin/prod/cli/graphdb-cli} \
    SIM=$SIM "$(dirname "$0")/readme_test.sh" "$1"
}

# copy_payments DIR: the example application with its driver. Without the driver, the act ends.
copy_payments() {
  if [ -z "${GRAPHDB_DRIVERS:-}" ]; then
    echo "skipped: the JavaScript driver is installed by tools/demo and tools/test"
    exit 0
  fi
  mkdir "$1"
  cp examples/payments/*.mjs "$1"
  ln -s "$GRAPHDB_DRIVERS/node_modules" "$1"
  PATH=$GRAPHDB_DRIVERS:$PATH
}
