#!/usr/bin/env bash
# Goal: readme_test.sh accepts a page that is right and rejects each kind of wrong page.
# Method: small pages of shell commands; no GraphDB program runs.
set -eu
page=$(mktemp "${TEST_TMPDIR:-/tmp}/page.XXXXXX")
trap 'rm -f "$page"' EXIT

# check STATUS MARK LINE...: runs a page that has MARK above one console block.
check() {
  local output status=0
  printf '%s\n' "$2" '```console' "${@:3}" '```' >"$page"
  output=$(tools/demo.d/readme_test.sh "$page" 2>&1) || status=$?
  [ "$status" -eq "$1" ] && return
  echo "status $status, expected $1, for:" && cat "$page" && echo "$output"
  exit 1
}

check 0 '' '$ printf "a\nb   c\n"' 'b c'
check 1 '' '$ printf "a\nb\n"' 'a'
check 0 '' '$ printf "a\nb\nc\n"' 'a' '...'
check 1 '' '$ printf "a\nb\nc\n"' 'c' '...' 'a'
check 1 '' '$ echo xa' 'a'
check 1 '' '$ echo nodes 3' 'nodes 4'
check 0 '<!-- numbers vary -->' '$ echo nodes 3' 'nodes 4'
check 0 '' '$ echo id 0123456789abcdef, timestamp 7, 3 ms' 'id ffff456789abcdef, timestamp 9, 1.5 s'
check 0 '' '$ echo from timestamp 6 to 12' 'from timestamp 12 to 20'
check 0 '' '$ echo on node2 now' 'on <any node> now'
check 1 '' '$ false'
check 0 '' '$ graphdb-sim 2>&1 | grep "SIM is not among the programs"'
check 0 '' '$ false' '$ echo $?' '1'
check 1 '' '$ true' '$ echo $?' '1'
check 0 '<!-- test: word=hidden -->' "\$ echo \$word \\" '  too' 'hidden too'
check 0 '' "\$ cat <<'EOF'" '$ false' 'last' 'EOF' 'last'
check 1 '' "\$ cat <<'EOF'" 'never closed'
check 0 $'<!-- not run: fails -->\n```console\n$ false\n```' '$ true'
check 1 '<!-- not run: leaves no command -->' '$ true'
check 0 '' "\$ [ \"\$(dirname /backup)\" = \"\$PWD\" ]"
check 0 '' '$ echo 10.0.1.10:9001 | grep -E "^127[.]0[.]1[.]10:[23][0-9]{3}1$"'
