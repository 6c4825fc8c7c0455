#!/usr/bin/env bash
# The tool from outside, over the toy store: output, exit statuses, replay line,
# campaigns in workers, and the comparison of hashes.
set -u
sim=$1
cd "$TEST_TMPDIR" || exit 1
sim=$OLDPWD/$sim
failures=0

fail() { echo "FAILED: $*"; failures=$((failures + 1)); }

# expect STATUS PATTERN -- ARGS...: exit status and a line that matches.
expect() {
  local status=$1 pattern=$2 got
  shift 3
  output=$("$sim" "$@" 2>&1)
  got=$?
  if [ "$got" -ne "$status" ] || ! grep -qE -- "$pattern" <<<"$output"; then
    echo "FAILED: graphdb-sim $*: exit $got (expected $status), no line like: $pattern"
    tail -n 12 <<<"$output"
    failures=$((failures + 1))
  fi
}

cat >ok.txt <<'END'
# name: ok
# about: a test
# seed: 5
nodes 3
duration 5s
workload bank clients=2
at 1s crash node2
at 2s restart node2
expect ok
END
sed 's/^expect ok/expect violation/' ok.txt >wants_violation.txt
sed 's/node2/node9/' ok.txt >bad.txt

expect 0 '^verdict: ok$' -- run --scenario ok.txt
expect 0 'trace=[0-9a-f]{16}$' -- run --scenario ok.txt --seed 7
expect 0 'node2 .*crashes: power$' -- run --scenario ok.txt
expect 1 'expected a violation' -- run --scenario wants_violation.txt
expect 2 "bad.txt:7:13: 'node9': expected node1 to node3" -- run --scenario bad.txt
{ cat ok.txt && echo 'mutant raft.figure9'; } >no_bug.txt
expect 2 "no_bug.txt:10:8: 'raft.figure9': expected the ID" -- run --scenario no_bug.txt
cp wants_violation.txt "it's two.txt"
expect 1 "^replay: .* --scenario 'it'.''s two.txt' " -- run --scenario "it's two.txt"
printf '# name: idle\nnodes 1\nduration 1s\nbucket-faults 1%%\n' >idle.txt
expect 0 "warning: idle.txt:4:1: 'bucket-faults' would have no effect" -- run --scenario idle.txt
expect 2 "idle.txt:4:1: 'bucket-faults' would have no effect" -- run --scenario idle.txt --strict
expect 2 "--scenario 'nowhere.txt'" -- run --scenario nowhere.txt
expect 2 "--scenario '/': expected a file, not a folder" -- run --scenario /
expect 2 "--scenario '/dev/zero': expected at most 8388608 bytes" -- run --scenario /dev/zero
expect 2 "check '/dev/zero': expected at most" -- check /dev/zero --model kv
expect 2 'unknown option' -- run --speed 9
expect 2 "did you mean 'shrink'" -- shrnik
expect 0 '^Exit status' -- --help
expect 0 '^graphdb-sim [0-9]' -- --version

# A run stops where it is told to, and says how things are.
expect 0 '^verdict: undecided stopped: as asked' -- run --swarm --seed 1 --until 5s
expect 0 'virtual=5[.]' -- run --swarm --seed 1 --until 5s --log none
expect 0 '^verdict: undecided stopped' -- run --swarm --seed 1 --break-on 'load starts' --log none
expect 0 '^verdict: ok' -- run --swarm --seed 1 --break-on 'nobody says this' --log none
expect 0 'no trace line or probe contained' -- run --swarm --break-on 'nobody says' --log none
expect 2 'does not know its commit' -- run --swarm --at ffff --commit unknown --log none
expect 0 '^events=300 ' -- run --swarm --seed 1 --until event:300 --log none
expect 2 "--until 'soon'" -- run --swarm --until soon
# A rare path is in no line of the trace.
probe=$("$sim" run --swarm --seed 1 --log none | sed -n 's/^probes: \([^= ]*\)=.*/\1/p')
expect 0 " reaches $probe\$" -- run --swarm --seed 1 --break-on "$probe" --log none
grep -q '^verdict: undecided stopped' <<<"$output" ||
  fail "no stop at $probe"
# Another commit is refused by whoever runs something.
for command in run explain shrink bisect diverge; do
  expect 2 "--at 'ffff': this program was built from commit abcd" \
    -- "$command" --swarm --seed 1 --at ffff --commit abcd
done
expect 0 '^verdict: ok' -- run --swarm --seed 1 --at ffff --commit abcd --force --log none
expect 0 '^memory: at most [1-9][0-9]* MB$' -- run --swarm --seed 1 --log none

# A run written down is the same run.
for seed in 1 2 3 4 5 6 7 8; do
  expect 0 'trace=' -- run --swarm --seed "$seed" --write-scenario "written$seed.txt"
  trace=$(grep -o 'trace=.*' <<<"$output")
  expect 0 "$trace" -- run --scenario "written$seed.txt"
  expect 0 "$trace" -- run --swarm --seed "$seed" --write-scenario "taped$seed.txt" --tape
  expect 0 "$trace" -- run --scenario "taped$seed.txt"
  grep -q '^choices listed$' "taped$seed.txt" ||
    fail "no tape"
done
expect 2 '--tape requires --write-scenario' -- run --swarm --tape
expect 2 "--write-scenario 'no/such/folder'" -- run --swarm --write-scenario no/such/folder

expect 1 '^verdict: FAILED graph-symmetry' -- run --swarm --seed 2 --mutate=toy.edges
count=$(grep -c 'tools/dev sim' <<<"$output")
[ "$count" -eq 1 ] || fail "$count replay lines"
grep -qE '^replay: tools/dev sim run --swarm --seed 2 --mutate=toy.edges --at unknown$' \
  <<<"$output" || fail "no replay line"

# A failing run gets small, fails by the same oracle, and is clean without its bug.
expect 0 'faults [0-9]+ to 0 .*recorded choices [0-9]+ to 0 .*operations [0-9]+ to [1-9] ' \
  -- shrink --swarm --seed 2 --mutate=toy.edges --seconds 60 --out shrunk.txt --commit abcd
grep -q '^# found: seed 2 at abcd$' shrunk.txt ||
  { echo "FAILED: not said where it comes from"; head shrunk.txt; failures=$((failures + 1)); }
expect 0 '^verdict: ok$' -- run --scenario shrunk.txt
expect 1 '^verdict: FAILED graph-symmetry' -- run --scenario shrunk.txt --mutate=toy.edges
grep -q '^# mutant: toy.edges$' shrunk.txt && grep -q '^# oracle: graph-symmetry$' shrunk.txt ||
  { echo "FAILED: the head"; cat shrunk.txt; failures=$((failures + 1)); }
expect 0 '^# oracle: check$' -- shrink --swarm --seed 1 --mutate=toy.check --seconds 60
[ -z "${GRAPHDB_LONG:-}" ] || expect 0 '^# oracle: check$' \
  -- shrink --swarm --seed 1 --mutate=toy.hang --seconds 1
# Stopped, it writes the smallest so far.
"$sim" shrink --swarm --seed 1 --mutate=toy.storm --seconds 0 --out half.txt 2>half.log &
until grep -qs begin half.log; do sleep 0.1; done
kill -TERM $!
wait $! && grep -q '^# oracle: storm$' half.txt || fail "a stopped shrink leaves nothing"
expect 1 "^the run does not fail" -- shrink --swarm --seed 1 --seconds=60
expect 2 "--seconds 'x': expected a number of seconds" -- shrink --swarm --seed 1 --seconds=x
expect 2 'give either --swarm or --scenario FILE' -- run
expect 2 'shrink takes a single run' -- shrink --swarm --seeds 1..3

# A failed check: one run ends as by any other oracle; in a campaign the
# parent reports the seed and goes on.
expect 1 '^replay: tools/dev sim run --swarm --seed 1 --mutate=toy.check' \
  -- run --swarm --seed 1 --mutate=toy.check
expect 1 '^verdict: FAILED check: .*node[0-9] at [0-9.]+s, event' \
  -- run --swarm --seed 1 --mutate=toy.late --write-scenario late.txt --tape
grep -q '^run: swarm seed 1' <<<"$output" || fail "what it had printed is lost"
expect 1 "$(grep -o 'trace=.*' <<<"$output")" -- run --scenario late.txt
grep -q '^choices listed$' late.txt || fail "a failed check leaves no tape"
expect 1 '^runs 3, ok 0, failed 3' -- run --swarm --seeds 1..3 --mutate=toy.check
grep -q '^seed 2: verdict: FAILED check: .*planted' <<<"$output" ||
  fail "seed 2 isn't reported"

# It gets its page all the same.
expect 1 '^page: check.html$' -- explain --swarm --seed 1 --mutate=toy.late --html check.html
grep -q 'CHECK failed: .*planted' check.html || fail "no page"

# What never comes to rest is a failure too.
expect 1 '^verdict: FAILED storm: more than [0-9]+ events within a second' \
  -- run --swarm --seed 1 --mutate=toy.storm
expect 1 '^CHECK failed: .*hang: one event has taken' \
  -- run --swarm --seed 1 --mutate=toy.hang

expect 0 '^runs 8, ok 8, failed 0' -- run --swarm --seeds 1..8 --jobs 2 --hashes forward.txt
expect 0 '^runs 8, ok 8' -- run --swarm --seeds 1..8 --reverse --check-hashes forward.txt
expect 1 '^runs [0-9]+, ok 0, failed [1-9]' \
  -- run --swarm --seeds 9..50 --fail-fast --mutate=toy.edges
[ "$(wc -l <forward.txt)" -eq 8 ] || fail "not 8 hashes"
sed -i '3s/,.*/,0000000000000000/' forward.txt
expect 4 '^seed 3: NOT deterministic' -- run --swarm --seeds 1..8 --check-hashes forward.txt

# What the clients saw can be judged again from its file.
sed 's/workload bank/workload register/' ok.txt >registers.txt
mkdir histories
expect 0 '^verdict: ok$' -- run --scenario registers.txt --history histories
expect 0 '^linearizable=true$' -- check histories/register.edn --model register
expect 2 "--history 'no/such/folder'" -- run --scenario registers.txt --history no/such/folder

# diverge and bisect.
expect 0 '^equal: [0-9]+ events, trace=' -- diverge --swarm --seed 3
sed 's/workload bank/workload edges/; s/seed: 5/seed: 7/' ok.txt >edges.txt
expect 1 '^the first event that differs: [0-9]+$' \
  -- diverge --scenario edges.txt -- --scenario edges.txt --mutate=toy.edges
grep -A1 '^what differs in event' <<<"$output" | tail -n 1 | grep -q '^  [a-z]' ||
  { echo "FAILED: not said what differs"; tail -n 5 <<<"$output"; failures=$((failures + 1)); }
expect 0 '^equal: 0 events' -- diverge --swarm --seed 1 --mutate=toy.check
expect 2 '--until requires the run command' -- diverge --swarm --until=3s
expect 2 "diverge takes a single run" -- diverge --swarm --seeds 1..3
expect 3 '^no moment stands out' \
  -- bisect --scenario edges.txt --mutate=toy.edges --moments 3 --futures 2
# A failed check ends its process, and neither of the two.
expect 0 '^the failure became likely between events' \
  -- bisect --scenario ok.txt --mutate=toy.race --moments 6 --futures 8
grep -q '^from [0-9.]*s to ' <<<"$output" || fail "not told what happened then"
expect 0 '^equal: [1-9][0-9]* events' -- diverge --scenario ok.txt --mutate=toy.late
expect 1 'verdict: FAILED check' -- diverge --scenario ok.txt -- --scenario ok.txt --mutate=toy.late
expect 1 'the run does not fail' -- bisect --scenario ok.txt
expect 2 "--moments '1': expected a number from 2 to 1000" -- bisect --swarm --moments 1

# explore: failures with their replay lines, a journal that goes on, JSON.
expect 2 'requires --seeds A..B or --seconds S' -- explore
expect 2 "--guided 'perhaps': expected yes or no" -- explore --seconds 1 --guided perhaps
expect 1 '^runs 6, ok 0, failed 6' \
  -- explore --seeds 1..6 --mutate toy.check --json check.json --out found
[ "$(grep -c '"oracle": "check"' check.json)" -eq 6 ] || fail "not 6 failures in the JSON"
expect 1 'in seed 3' -- run --scenario found/failures/check-3-3.txt
expect 1 '^runs 1, ok 0' -- explore --seeds 1..1 --mutate toy.late --json late.json --shrink 0
grep -q '"event": [1-9]' late.json || fail "a failed check has no event"
# Without a folder of its own the JSON has one, begun anew unless the same one was stopped.
expect 1 '^runs 1, ok 0' -- explore --seeds 1..1 --mutate toy.late --json late.json --shrink 0
rm late.json.d/finished
expect 1 '^runs 0,' -- explore --seeds 1..1 --mutate toy.late --json late.json --shrink 0
grep -q '"event": [1-9]' late.json || fail "what the stopped one had found is lost"
# Nor does another program go on with it, where no commit tells them apart.
{ cat "$sim" && echo other; } >other-sim && chmod +x other-sim
expect 0 '^runs 1, ok 1' -- explore --seeds 1..1 --out mine
sim=./other-sim expect 2 'holds a different exploration' -- explore --seeds 1..1 --out mine
expect 1 '^runs 1, ok 0, failed 1' \
  -- explore --seeds 2..2 --mutate toy.edges --json alone.json --shrink 5
for key in scenario shrunk; do
  file=$(sed -n "s/^ *\"$key\": \"\(..*\)\".*/\1/p" alone.json | head -n 1)
  [ -s "$file" ] || fail "the JSON names no $key file: '$file'"
done
expect 1 '^runs 3, ok 0, failed 3' \
  -- explore --seeds 4..6 --mutate toy.check --json alone.json --shrink 0
[ ! -e alone.json.d/failures/graph-symmetry-1-1.txt ] || fail "an earlier run is still there"
# What was torn off is run again, what is whole is not.
cp found/journal whole
truncate -s -3 found/journal
expect 1 '^runs 1, ok 0, failed 1' -- explore --seeds 1..6 --mutate toy.check --out found
cmp -s found/journal whole || fail "the journal that went on differs"
expect 1 '^runs 0,' -- explore --seeds 1..6 --mutate toy.check --out found
expect 2 'holds a different exploration' -- explore --seeds 1..7 --mutate toy.check --out found
sed -i '3s/ .*//' found/journal
expect 2 "found/journal:3:1: '2': expected a journal line" \
  -- explore --seeds 1..6 --mutate toy.check --out found
expect 2 "--json 'no/x.json': expected a file" -- explore --seeds 1..1 --out fine --json no/x.json
expect 0 'graphdb-sim explore' -- explore --help
# Its time is that of all sittings; what they found is told again.
expect 1 '^runs [1-9]' -- explore --seconds 1 --mutate toy.check --out timed --shrink 0
expect 1 '^runs 0,' -- explore --seconds 1 --mutate toy.check --out timed --shrink 0
# The replay line replays it, and --guided is accepted.
expect 1 '^replay: ' -- explore --seeds 1..200 --guided yes --mutate toy.edges
line=$(grep -m 1 '^replay: ' <<<"$output")
read -ra words <<<"${line#replay: tools/dev sim }"
expect 1 '^verdict: FAILED' -- "${words[@]:0:5}"
# Stopped, it says what it has, and leaves no worker behind.
"$sim" explore --seconds 600 --seed-base 5000 --out stopped >stopped.txt 2>&1 &
sleep 1
kill -TERM $!
wait $! || fail "an exploration that was stopped ended with $?"
grep -q '^stopped after [0-9]* trials; run the same command to resume' stopped.txt ||
  fail "no word of the stop"
# Killed, it has kept what it reached.
"$sim" explore --seconds 600 --seed-base 300 --out killed >/dev/null 2>&1 &
until [ "$(wc -l <killed/journal)" -gt 3 ]; do sleep 0.1; done 2>/dev/null
kill -KILL $!
wait $! 2>/dev/null
grep -q . killed/probes || fail "the probes are forgotten"

# exhaust: the path to a failure is told, and fails again.
expect 1 "^replay: .* --path '.+'$" -- exhaust --entries 1 --mutate raft.vote-twice
path=$(sed -n 's/^path: //p' <<<"$output" | tail -n 1)
expect 1 '^FAILED' -- exhaust --entries 1 --mutate raft.vote-twice --path "$path"

# mutants: of which the toy has none. Who forgets some keeps the rows of the others.
expect 2 "--only 'nosuch': expected a prefix of an ID" -- mutants --only nosuch --table t.md
expect 1 ', 1 not found in time' -- mutants --only raft.aba --seeds 2 --table t.md
expect 1 '^mutants: up to 1 ' -- mutants --only raft.figure8 --seeds 1 --table t.md --forget
grep -q 'raft.aba.* >2 ' t.md || fail "--forget took the row of another mutant"
expect 1 '^mutants: up to 1 ' -- mutants --only raft.aba --seeds 1 --table t.md --forget

[ "$failures" -eq 0 ]
