#!/usr/bin/env bash
# Goal: the command lines that an installed simulator prints work without a checkout. Method: each
# one is given to a shell in a folder that has only the program, and must repeat the failure.
set -u
mkdir "$TEST_TMPDIR/my bin"
cp "$1" "$TEST_TMPDIR/my bin/graphdb-sim"
"$2" 1234abc-dirty "$1" "$TEST_TMPDIR/stamped" && "$2" 5678def "$1" "$TEST_TMPDIR/other" || exit 1
cd "$TEST_TMPDIR" || exit 1
unset GRAPHDB_SIM_COMMAND GRAPHDB_COMMIT
failures=0

# replays COMMAND...: the first line that the command prints for a replay ends with status 1.
replays() {
  local line
  line=$("$@" 2>&1 | sed -n 's/^replay: //p; s/^# rerun: //p' | head -n 1)
  bash -c "$line" >output 2>&1
  [ $? -eq 1 ] && return
  echo "FAILED: $* printed: $line"
  tail -n 3 output
  failures=$((failures + 1))
}

failing=(--swarm --seed 2 --mutate toy.edges)
replays "my bin/graphdb-sim" run "${failing[@]}"
PATH="$PWD/my bin:$PATH"
replays graphdb-sim run "${failing[@]}" --commit 1234abc
replays graphdb-sim explain "${failing[@]}"
replays graphdb-sim explore --seeds 2..2 --mutate toy.edges
replays graphdb-sim exhaust --entries 1 --mutate raft.vote-twice
graphdb-sim shrink "${failing[@]}" --seconds 1 --jobs 1 --out "it's small.txt" >/dev/null 2>&1
replays cat "it's small.txt"

# A stamped program names its commit, and the program of another commit refuses the line.
replays ./stamped run "${failing[@]}"
replays ./stamped explore --seeds 2..2 --mutate toy.edges
line=$(./stamped run "${failing[@]}" 2>&1 | sed -n 's/^replay: //p')
if [[ $line != *" --at 1234abc-dirty" ]] ||
  [[ $(bash -c "${line/stamped/other}" 2>&1) != *"built from commit 5678def"* ]]; then
  echo "FAILED: the line is not tied to its commit: $line"
  failures=$((failures + 1))
fi
exit $((failures > 0))
