#!/usr/bin/env bash
# Goal: the top-level commands refuse what they can't do, by name and with exit
# status 2, and set-up asks the machine for the right things in the right order.
# Method: the real scripts, with stand-ins for the machine's programs in PATH.
set -u
root=$(dirname "$(dirname "$(realpath "$0")")")
# shellcheck source=tools/command_checks.sh
. "$root/tools/command_checks.sh"

expect 2 "needs a value" "$root/tools/test" --only
expect 2 "expected A..B" "$root/tools/test" --seeds 7
expect 2 "positive number" "$root/tools/test" --plans none
expect 2 "--only 'nowhere'" "$root/tools/test" --only nowhere
expect 2 "unknown argument" "$root/tools/test" --fast
expect 2 "unknown argument 'yes'" "$root/tools/test" --quick yes
expect 0 "tools/test --only AREA" "$root/tools/test" --help
expect 2 "unknown argument" "$root/tools/demo" --fast
expect 0 "--keep" "$root/tools/demo" --help
expect 2 "no command 'fly'" "$root/tools/dev" fly
expect 2 "Commands:" "$root/tools/dev"
expect 2 "no campaign 'nope'" "$root/tools/dev" campaign nope
expect 2 "no program tools/bars/nope" "$root/tools/dev" bars nope
for command in "$root"/tools/dev.d/*; do
  expect 0 "tools/dev $(basename "$command")" "$root/tools/dev" "$(basename "$command")" --help
done

# A bar can call Bazel, with the cache of this system.
mkdir "$tmp/failing"
printf '#!/bin/sh\necho "bazel $*"\nexit 1\n' >"$tmp/failing/bazel"
chmod +x "$tmp/failing/bazel"
expect 1 "graphdb-bazel/debian" env PATH="$tmp/failing:$PATH" HOME="$tmp" bash -c \
  'cd "$1"; . tools/setup; . tools/dev.d/bars; setup_machine() { :; }; main log' - "$root"

# Replay lines name a commit; a changed tree is none.
mkdir -p "$tmp/tree/tools" "$tmp/tree/sim/mutants"
touch "$tmp/tree/sim/mutants/results.md"
cp "$root/.gitignore" "$tmp/tree"
cp "$root/tools/setup" "$tmp/tree/tools"
git_there() { git -C "$tmp/tree" -c user.name=x -c user.email=x@localhost "$@"; }
git_there init -q && git_there add . && git_there commit -q -m x
head=$(git_there rev-parse --short=12 HEAD)
named() { bash -c '. "$1/tools/setup"; tree_commit | sed "s/\$/;/"' - "$tmp/tree"; }
expect 0 "$head;" named
echo row >>"$tmp/tree/sim/mutants/results.md"
expect 0 "$head;" named
echo >>"$tmp/tree/tools/setup"
expect 0 "$head-dirty;" named

# A campaign whose simulator is stopped has no result, and runs again what was cut off.
cp -r "$root/tools/campaigns" "$tmp/tree/tools"
echo table >"$tmp/tree/sim/mutants/results.md"
campaign() {
  GRAPHDB_SIM=$tmp/sim CAMPAIGN_STATE=$tmp/$1/state CAMPAIGN_OUT=$tmp/$1/out \
    "$tmp/tree/tools/campaigns/$1" "${@:2}"
}
results_of() { campaign "$@" 2>&1 | grep -c '^campaign: '; }
expect 2 "'9..1': expected FIRST..LAST" campaign rocks 9..1
expect 2 "'all': expected root, demo" campaign debian13 all
expect 2 "'soon': expected a number of seconds" campaign blackbox soon
expect 2 "--seed '-1': expected" campaign blackbox 20 --seed -1
expect 2 "got '--seed'" campaign blackbox --seed
expect 2 "--case '1000': expected" campaign neo4j --case 1000
expect 2 "--only 'all': expected expressions" campaign neo4j 1000 --only all
stand_in sim 'kill -TERM $$'
expect 1 0 results_of swarm 1..9
expect 1 0 results_of explore
expect 1 0 results_of mutants
stand_in sim 'echo "seed 7: verdict: FAILED"; exit 1'
expect 1 ";failed_seeds:7" campaign swarm 1..9
stand_in sim 'echo "$@"; echo "mutants: up to 5 seeds of each base, 0 not found in time"'
expect 0 "--forget" campaign mutants

# One build whose traces differ is enough.
expect 2 "'o3': expected gcc, clang, o0" campaign builds o0+o3
for build in o0+zero:0 pattern:4; do
  mkdir -p "$tmp/builds/state/${build%:*}"
  stand_in "builds/state/${build%:*}/graphdb-sim" \
    "case \"\$*\" in *'--seeds 1..1000 --check-hashes '*) exit ${build#*:};; esac; exit 1"
done
expect 1 "result=failed seeds=1..1000 note=o0+zero:equal;pattern:differs" \
  campaign builds o0+zero pattern

printf 'ID=ubuntu\nVERSION_ID="24.04"\n' >"$tmp/ubuntu"
for command in test demo; do
  stand_in docker 'exit 1' && stand_in podman 'exit 1'
  expect 2 "needs Debian 12" with_stand_ins OS_RELEASE_FILE="$tmp/ubuntu" "$root/tools/$command"
  expect 2 "needs Debian 12" with_stand_ins OS_RELEASE_FILE="$tmp/none" "$root/tools/$command"
done

# A library that no target of tools/third_party names is installed for nobody.
# shellcheck disable=SC1091
for package in $(. "$root/tools/setup" && printf '%s\n' "${TEST_PACKAGES[@]}"); do
  [[ $package =~ ^lib(.*)-dev$ ]] || continue
  grep -qF -- "${BASH_REMATCH[1]}" "$root/tools/third_party/BUILD.bazel" || {
    echo "WRONG: tools/setup installs $package, and no target of tools/third_party links it"
    failures=$((failures + 1))
  }
done

printf 'ID=debian\nVERSION_ID="12"\n' >"$tmp/debian"
export OS_RELEASE_FILE=$tmp/debian
stand_in dpkg-query 'exit 1'
stand_in id 'echo 1000'
stand_in sudo 'exit 1'
expect 2 "apt-get update && apt-get install -y" with_stand_ins "$root/tools/demo"

# A finished campaign is recorded in the ledger, and git sees no change.
mkdir -p "$tmp/installed" "$tmp/tree/tools/dev.d"
stand_in installed/dpkg-query 'echo installed'
cp "$root/tools/dev" "$tmp/tree/tools" && cp "$root/tools/dev.d/campaign" "$tmp/tree/tools/dev.d"
stand_in tree/tools/campaigns/quick 'echo "campaign: result=clean seeds=1..2"'
git_there add . && git_there commit -q -m campaign
quick() { env PATH="$tmp/installed:$PATH" "$@" "$tmp/tree/tools/dev" campaign quick; }
expect 0 ",quick," quick
expect 0 ",1..2," cat "$tmp/tree/out/campaigns/ledger.csv"
expect 0 "" test -z "$(git_there status --porcelain)"
expect 0 ",quick," quick GRAPHDB_CAMPAIGN_LEDGER="$tmp/elsewhere/ledger.csv"
expect 0 ",1..2," cat "$tmp/elsewhere/ledger.csv"

# The quick gate selects by tags, leaves clang-tidy to its test, and ends as the whole gate does.
mkdir -p "$tmp/tree/tools/lint/analysis" "$tmp/tree/sim/tool"
touch "$tmp/tree/sim/tool/BUILD.bazel"
cp -r "$root/tools/test" "$root/tools/report" "$tmp/tree/tools"
echo 'setup_drivers() { :; }; setup_promtool() { :; }' >>"$tmp/tree/tools/setup"
stand_in tree/tools/lint/analysis/analyze.py "touch $tmp/tidied"
echo '<testsuite><testcase/></testsuite>' >"$tmp/test.xml"
stand_in installed/bazel "echo \"\$*\"
for word; do case \$word in --build_event_json_file=*) events=\${word#*=} ;; esac; done
echo '{\"id\": {\"testResult\": {\"label\": \"//sim:a_test\"}}, \"testResult\": {
  \"status\": \"'\${VERDICT:-PASSED}'\", \"testAttemptDurationMillis\": \"900000\",
  \"testActionOutput\": [{\"name\": \"test.xml\", \"uri\": \"file://$tmp/test.xml\"}]}}' |
  tr -d '\n' >\$events"
gate() { env PATH="$tmp/installed:$PATH" "$tmp/tree/tools/test" "$@"; }
expect 0 "=quick,quick_only,-manual --build_tests_only" gate --quick
expect 0 $'total  OVER BUDGET\n1 passed, 0 failed' gate --quick
expect 0 "GRAPHDB_SEEDS=1..9 -- //sim/..." gate --only sim --quick --seeds 1..9
VERDICT=FAILED expect 1 "1 passed, 1 failed" gate --quick
expect 1 "" test -e "$tmp/tidied"
expect 0 "=-quick_only,-manual,-long_only --build_tag_filters=-long_only" gate --only sim
# Bazel also matches a filter of tags against each test's size and timeout.
implied='small|medium|large|enormous|short|moderate|long|eternal'
expect 1 "" grep -E "tag_filters=[^ ]*\b($implied)\b" "$root/tools/test"
expect 0 "=-quick_only,-manual --test_env=GRAPHDB_LONG=1" gate --only sim --long
expect 2 "exclude each other" gate --quick --long

# As root: update comes first, nothing is asked, a failure stops the command.
stand_in id 'echo 0'
stand_in apt-get "echo \"\$DEBIAN_FRONTEND \$*\" >>$tmp/calls
case \"\$*\" in *install*) exit 100;; esac"
expect 1 "apt-get failed" with_stand_ins "$root/tools/demo"
calls=$(cut -c 1-60 "$tmp/calls")
if [[ $calls != "noninteractive -q -o Dpkg::Use-Pty=0 update"*noninteractive*"install -y"* ]]; then
  echo "WRONG: apt-get was called as:"
  echo "$calls"
  failures=$((failures + 1))
fi
# By sudo that asks nothing.
stand_in id 'echo 1000'
stand_in sudo "echo sudo \"\$*\" >>$tmp/calls; [ \"\$2\" = true ]"
expect 1 "apt-get failed" with_stand_ins "$root/tools/demo"
grep -q '^sudo -n env DEBIAN_FRONTEND=noninteractive apt-get .* update' "$tmp/calls" || {
  echo "WRONG: sudo was called as:" && cat "$tmp/calls"
  failures=$((failures + 1))
}

# nginx is installed apart from the rest, with no way to start its service, and is then disabled.
stand_in id 'echo 0'
stand_in apt-get "echo \"apt-get \$*\"
for word; do
  case \$word in DPkg::Path=*) PATH=\${word#*=} && readlink \$(command -v invoke-rc.d) ;; esac
done"
stand_in update-rc.d 'echo "update-rc.d $*"'
packages() { with_stand_ins bash -c ". '$root/tools/setup'; setup_packages $*"; }
expect 0 $'recommends git zip\napt-get' packages git nginx zip
expect 0 $'recommends nginx\n/bin/true\nupdate-rc.d nginx disable' packages nginx

# The service starts the program that was installed with it. A blank commit field stands for it.
{ printf '@(#)graphdb-commit=' && head -c 61 /dev/zero; } >"$tmp/blank"
stand_in dpkg-query 'echo installed'
stand_in bazel "[ \"\$1\" != cquery ] || echo $tmp/blank"
unit=$tmp/usr/lib/systemd/system/graphdb.service
expect 0 "$unit" with_stand_ins "$root/tools/dev" install "$tmp/usr/bin"
commit=$(git -C "$root" rev-parse --short=12 HEAD 2>/dev/null) || commit=unknown
for program in graphdb{,-cli,-write-proxy,-sim}; do
  expect 0 "commit=$commit" strings "$tmp/usr/bin/$program"
done
expect 0 "ExecStart=$tmp/usr/bin/graphdb --config" cat "$unit"
expect 0 "ExecStart=$tmp/usr/bin/graphdb --milestone2" cat "${unit%.service}-milestone2.service"
expect 2 "expected one folder" "$root/tools/dev" package
expect 2 "'none' is not an executable file" "$root/tools/dev" package "$tmp/package" --sim none
# A node that ends at once every time isn't started for ever.
setting() { sed -n "s/^$1=//p" "$unit"; }
(($(setting RestartSec) * $(setting StartLimitBurst) < $(setting StartLimitIntervalSec))) || {
  echo "WRONG: the service never meets its limit of starts"
  failures=$((failures + 1))
}
# A node that waits for its address or for disk space is started again and again.
waits=$(setting ExecStart | sed 's/.*--start-timeout //')
((waits * $(setting StartLimitBurst) > $(setting StartLimitIntervalSec))) || {
  echo "WRONG: a node that waits at its start meets the limit of starts"
  failures=$((failures + 1))
}
echo "$failures wrong"
[ "$failures" -eq 0 ]
