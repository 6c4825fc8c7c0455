#!/usr/bin/env bash
# Runs explore --changed in a small repository whose files have the names of real ones.
set -u
sim=$(realpath "$1")
cd "$TEST_TMPDIR" || exit 1
export GIT_CEILING_DIRECTORIES=$PWD
mkdir -p checkout/core/cluster/live outside

# expect STATUS PATTERN ARGUMENT...
expect() {
  local output status
  output=$("$sim" explore "${@:3}" 2>&1)
  status=$?
  [ "$status" -eq "$1" ] && grep -qE -- "$2" <<<"$output" && return
  echo "explore ${*:3}: expected status $1 and /$2/, got $status:"
  echo "$output"
  exit 1
}

cd outside && expect 2 'must run in a checkout' --changed HEAD
cd ../checkout || exit 1
file=core/cluster/live/backfill.cc
printf 'void One() {\n  a();\n}\n\nvoid Two() {\n  b();\n}\n' >$file
git init -q && git add . && git -c user.name=test -c user.email=test@example.com commit -qm one
expect 2 "^graphdb-sim: --changed 'nothing': expected a commit" --changed nothing
expect 2 'expected a commit' --changed=--output=written
expect 0 '^changed functions in core: 0; features: all$' --changed HEAD --seeds 1..1

sed -i '/b();/d' $file
cd core || exit 1
expect 0 '^changed functions in core: 1; features: .*(backfill|live)' --changed HEAD --seeds 1..1
expect 0 "does not observe.*: $file\$" --changed HEAD --seeds 1..1
# A new file has the features of its folder, and a test counts for nothing.
git checkout -q .
echo 'void Three() {}' | tee cluster/live/new.cc >cluster/live/new_test.cc
expect 0 '^changed functions in core: 1; features: .*phase-switch' --changed HEAD --seconds 1
