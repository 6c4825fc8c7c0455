#!/usr/bin/env bash
# Goal: `graphdb-sim rehearse` passes every change, finds mistakes of the user and bugs of the
# database, and refuses bad files. Method: the real program, as if it were installed.
# shellcheck disable=SC2016 # the dollar signs belong to Cypher
set -u
sim=$PWD/$1
cp examples/rehearsal/*.cypher "$TEST_TMPDIR"
gzip <"$2" >"$TEST_TMPDIR/graph.gz"
cd "$TEST_TMPDIR" || exit 1
unset GRAPHDB_SIM_COMMAND
failures=0

fail() {
  echo "FAILED: $*"
  tail -n 25 <<<"$output"
  failures=$((failures + 1))
}
printed() { grep -qE -- "$1" <<<"$output" || fail "no line like: $1"; }

# expect STATUS PATTERN CHANGE ARG...
expect() {
  output=$("$sim" rehearse --jobs 1 --change "${@:3}" 2>&1)
  [ $? -eq "$1" ] || fail "${*:3}: expected exit status $1"
  printed "$2"
}

# config NODE SHARDS: a node of a cluster of four.
config() {
  cat <<EOF
node_id: n$1
raft:
  raft_addr: 127.0.0.$1:7000
  data_dir: /var/lib/graphdb/raft
  bootstrap: true
  peers: [{n1: '127.0.0.1:7000'}, {n2: '127.0.0.2:7000'},
          {n3: '127.0.0.3:7000'}, {n4: '127.0.0.4:7000'}]
storage: {data_dir: /var/lib/graphdb/data, cache_size: 10}
sharding:
  num_shards: $2
  cluster_nodes: ['127.0.0.1:9000', '127.0.0.2:9000', '127.0.0.3:9000', '127.0.0.4:9000']
EOF
}

bank=(--statements bank.cypher --invariants invariants.cypher)

# A bundle of version 1 with one crash and one overlapping partition, an hour after another crash.
test_bundle() {
  cat >bundle.json <<'JSON'
{"format": "graphdb-bundle", "version": 1, "members": {"replication_factor": 3}, "nodes": [],
 "cluster": {"num_shards": 2, "nodes": [{"node": "a", "zone": "x"}, {"node": "b", "zone": "x"},
                                        {"node": "c", "zone": "y"}, {"node": "d", "zone": "z"}]},
 "outages": [
  {"node": "a", "began": "2026-01-02T10:00:00Z", "ended": "2026-01-02T10:00:02Z",
   "restarted": true},
  {"node": "c", "began": "2026-01-02T11:00:00Z", "ended": "2026-01-02T11:00:03Z"},
  {"node": "d", "began": "2026-01-02T11:00:01Z", "ended": null}]}
JSON
  expect 0 'on 4 nodes with 2 shards' none --bundle bundle.json --seed 1
  printed 'fault 1: node1 (loses power|is killed.*) for 2s$'
  printed 'fault 2: node3 is cut off .* for 3s$'
  printed 'fault 3: node4 (loses power|is killed.*) for 6s$'
  sed -i 's/"version": 1/"version": 2/' bundle.json
  expect 2 'bundle.json: version: expected 1' none --bundle bundle.json
}

test_changes() {
  local change
  for change in none upgrade add-node replace-node standard-migration live-migration; do
    expect 0 '^runs: 2 passed' "$change" "${bank[@]}" --snapshot graph.gz --seeds 1..2
    printed '^( +[1-9][0-9]*){4}  transfer$'
  done
  expect 0 'WRITES_DISABLED' standard-migration "${bank[@]}" --seed 1 --faults none
  printed '^longest write pause: '
  expect 0 'sampled as 1 connected part' none "${bank[@]}" --snapshot graph.gz --sample 1 \
    --seed 1 --requests none
}

test_configs() {
  config 2 5 >two.yaml
  config 3 6 >three.yaml
  config 1 65 >large.yaml
  printf 'node_id: old\nstorage: {data_dir: /var/lib/graphdb}\nholds: {retention: 0s}\n' >old.yaml
  expect 0 'on 4 nodes with 5 shards' replace-node "${bank[@]}" --config two.yaml --seed 1
  printed '^not modeled: raft.data_dir, raft.raft_addr, sharding.cluster_nodes, storage.data_dir$'
  expect 1 'FAILED refusal: .*incremental' standard-migration "${bank[@]}" \
    --config old.yaml --seed 1
  expect 2 'three.yaml:10:.*differs from two.yaml' none "${bank[@]}" --config two.yaml \
    --config three.yaml --seed 1
  expect 2 'at most 64 shards' none "${bank[@]}" --config large.yaml --seed 1
  expect 2 'old.yaml: add-node requires a cluster' add-node "${bank[@]}" --config old.yaml --seed 1
}

test_broken_invariant() {
  local failure
  printf '// @name <a> & "b" \033[31m\nCREATE (:X {s: "]]>\\u0007\\uFFFF"})' >"it's odd.cypher"
  echo 'MATCH (x:X) RETURN x.s' >never.cypher
  expect 1 '^shrunk case with 0 faults and 1 request; it fails without' upgrade \
    --statements "it's odd.cypher" --invariants never.cypher --seeds 1..2 --junit report.xml
  [[ $output != *[$'\033\a']* ]] || fail "a control character was printed"
  python3 - <<'EOF' || fail "the JUnit report is wrong"
import xml.etree.ElementTree as tree
suite = tree.parse("report.xml").find("testsuite")
assert suite.get("tests") == suite.get("failures") == "2"
assert '<a> & "b"' in suite.find("testcase/failure").text
EOF
  failure=$(grep '^FAILED' <<<"$output")
  output=$(bash -c "$(sed -n 's/^replay: //p' <<<"$output" | tail -n 1)")
  printed "^seed 1: $failure"
}

# finds ORACLE CHANGE MUTANT
finds() {
  expect 1 "FAILED $1" "$2" --statements bank.cypher --mutate "$3" --seeds 1..40 \
    --fail-fast --shrink 0
}

test_database_bugs() {
  finds caches none storage.stale-adjacency
  # In some seeds, the oracle of the read cache finds this one first.
  expect 1 'FAILED results: .* other rows' none --statements bank.cypher --seeds 1..8 --shrink 0 \
    --mutate rule-T2.reader-waits
  finds exactly-once none rule-T7.found
  finds comparison standard-migration rule-M1.restore-tombstones
  finds retry-records live-migration rule-M4.carries-results
  finds graph-symmetry none rule-T8.both-halves
}

test_results_that_may_vary() {
  cat >vary.cypher <<'EOF'
// @setup
CREATE (h:Hub) FOREACH (i IN range(1, 5) | CREATE (h)-[:R]->({i: i}));
MATCH (h:Hub)-->(n) SET h.last = n.i;
CREATE (n:New) RETURN id(n);
CREATE (:New {at: datetime(), r: rand()});
MATCH (n:Missing) RETURN n;
EOF
  expect 0 'warning: vary.cypher: line 6: .* never returned a row' none \
    --statements vary.cypher --seed 1
}

test_shop() {
  local client
  for client in grpc bolt; do
    expect 0 '^runs: 2 passed' upgrade --statements shop.cypher --client $client --strict \
      --invariants shop-invariants.cypher --seeds 1..2
    printed '^( +[1-9][0-9]*){4}  pay$'
    awk '/^( +[0-9]+)( +[0-9]+)( +[0-9]+)( +[0-9]+)  / { sent += $1; compared += $4 }
         END { exit !(sent > 0 && compared >= 0.9 * sent) }' <<<"$output" ||
      fail "the model has judged less than 90 % of the requests"
  done
  expect 1 'FAILED results' none --statements shop.cypher --mutate rule-T2.reader-waits \
    --seeds 9..20 --shrink 0
}

test_kinds_of_client() {
  local orders=(--statements orders.cypher --invariants once.cypher --seeds 1..3 --shrink 0)
  printf '// @param n = sequence(0)\nCREATE (:Order {id: randomUUID(), n: $n})' >orders.cypher
  echo 'MATCH (o:Order) WITH o.n AS n, count(*) AS c WHERE c > 1 RETURN n' >once.cypher
  expect 0 '^client: the C\+\+ client' none "${orders[@]}"
  expect 1 '^runs: 0 passed, 3 failed' none "${orders[@]}" --client bolt
  printed '^client: a Neo4j driver'
}

test_clock() {
  local dated=(--statements dated.cypher --invariants year.cypher --snapshot graph.gz --seed 1)
  echo 'CREATE (:Event {at: datetime()})' >dated.cypher
  echo 'MATCH (e:Event) WHERE e.at.year <> 2025 RETURN e' >year.cypher
  touch -d 2025-06-01 graph.gz
  expect 0 'fault (1[7-9]|2[0-9]): ' upgrade "${dated[@]}" --strict
  expect 1 '^replay: .* --clock 2031-01-02T' none "${dated[@]}" --clock 2031-01-02T00:00:00Z
}

test_nothing_tested() {
  echo 'CREATE (:Order {n: 1 / 0})' >failing.cypher
  echo 'MATCH (a:Acount) RETURN a' >typo.cypher
  expect 0 '^runs: 1 passed' none --statements failing.cypher --seed 1
  [[ $output == 'warning: nothing was tested'* ]] || fail "the warning is not the first line"
  expect 1 '^FAILED strict' none --statements failing.cypher --seed 1 --strict
  expect 1 '`Acount` occurs neither' none --statements bank.cypher --invariants typo.cypher \
    --seed 1 --strict
}

test_windows_files() {
  local clean
  expect 0 trace= none --statements bank.cypher --seed 1 --requests 1-20
  clean=$output
  { printf '\xef\xbb\xbf' && sed 's/$/\r/' bank.cypher; } >windows.cypher
  expect 0 trace= none --statements windows.cypher --seed 1 --requests 1-20
  [ "${output//windows/bank}" = "$clean" ] || fail "a byte order mark and CRLF change the run"
}

# refuses TEXT PATTERN [OPTION...]: the options end with the one that takes the file.
refuses() {
  local options=("${@:3}")
  printf '%b' "$1" >bad
  expect 2 "^graphdb-sim: bad: $2" none --seed 1 "${options[@]:---statements}" bad
}

test_bad_input() {
  local invariants=(--statements bank.cypher --invariants)
  refuses '// nothing' 'the file contains no statement'
  refuses '// @setup\nRETURN 1' 'every statement has @setup'
  refuses 'RETURN 1;\nMATCH (n)\nRETURN m' 'line 3: .*m'
  refuses '\nRETURN "a' 'line 2.*not closed'
  refuses 'RETURN "\xe9"' 'line 1.*save the file as UTF-8$'
  refuses '\nRETURN $x' 'line 2: parameter .x has no generator'
  refuses '// @param x = uuid()\nRETURN 1' 'line 1: .* does not use'
  refuses '// @param x = int(1)\nRETURN $x' 'line 1: .*unknown generator'
  refuses '// @wieght 2\nRETURN 1' 'line 1: unknown directive'
  refuses '// @weight 1000001\nRETURN 1' 'line 1: .*expected an integer'
  refuses '// @weight 1\n// @weight 2\nRETURN 1' 'line 2: .*twice'
  refuses 'RETURN 1; // @weight 2\nRETURN 2' 'line 1: .*line of its own'
  refuses 'CREATE ()\n// @weight 2\nCREATE ()' 'line 2: .*semicolon missing'
  refuses 'RETURN 1;\n// @weight 2' 'line 2: no statement follows'
  refuses ':begin\nRETURN 1' 'line 1: :begin has no :commit'
  refuses ':begin\nRETURN 1;\n:rollback' 'line 3: expected a statement or :commit'
  refuses ':begin\n:commit' 'line 1: the transaction has no statement'
  refuses 'RETURN 1 AS x;\nRETURN $x' 'line 2: parameter .x has no generator'
  refuses '// @then\nRETURN 1' 'line 1: @then must follow'
  refuses 'CALL apoc.periodic.iterate("RETURN 1", "CREATE ()", {})' 'line 1: .* commits in batches'
  refuses 'CREATE INDEX FOR (n:A) ON (n.x)' 'line 1: .*add // @setup'
  refuses '// @setup\nRETURN 1 / 0;\nRETURN 1' 'line 2: .*zero'
  refuses '// @param x = query(MATCH (n) RETURN n.x)\nRETURN $x' 'line 1: .*no rows'
  refuses "$(printf '%4194305s' ';')" 'the script has more than'
  refuses '\nCREATE (n) RETURN n' 'line 2: .*only reads' "${invariants[@]}"
  refuses 'RETURN 1' 'line 1: .*before the load' "${invariants[@]}"
  refuses 'RETURN 1\n' 'line 1: ' "${bank[@]}" --snapshot
  expect 2 'expected one of none, ' resize "${bank[@]}" --seed 1
  expect 2 'requires --change, --statements and --seeds' none "${bank[@]}"
  expect 2 'a file other than' none "${bank[@]}" --seed 1 --junit ./bank.cypher
  expect 2 'can be written' none "${bank[@]}" --seed 1 --junit no/such.xml
}

test_bundle
test_changes
test_configs
test_broken_invariant
test_database_bugs
test_results_that_may_vary
test_shop
test_kinds_of_client
test_clock
test_nothing_tested
test_windows_files
test_bad_input
[ "$failures" -eq 0 ]
