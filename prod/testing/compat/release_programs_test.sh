#!/usr/bin/env bash
# Goal: a release is built once, with its own set-up, and a failed build leaves no programs.
# Method: a repository whose tools/setup stands in for the machine and for Bazel.
set -eu
trap 'echo "failed at line $LINENO"' ERR
script=$(realpath "$(dirname "$0")/release_programs.sh")
tmp=$(realpath "$(mktemp -d -p "${TEST_TMPDIR:-/tmp}")")
trap 'rm -rf "$tmp"' EXIT
export XDG_CACHE_HOME="$tmp/a cache" CALLS=$tmp/calls TMPDIR=$tmp
mkdir -p "$tmp/clone/tools" && cd "$tmp/clone"
cat >tools/setup <<'SETUP'
BUILD_PACKAGES=(libold-dev)
setup_machine() {
  [ -z "${OTHER_SYSTEM:-}" ] || { echo "$0: needs Debian 12" && exit 2; }
  echo "$*" >>"$CALLS" && cd "$(dirname "${BASH_SOURCE[0]}")/.."
}
bazel() { :; }
bazel_do() {
  install -D /bin/true bazel-bin/prod/server/graphdb
  [ -n "${NO_CLI:-}" ] || install -D /bin/true bazel-bin/prod/cli/graphdb-cli
}
SETUP
git init -q && git add . && git -c user.name=x -c user.email=x@localhost commit -q -m release
rm tools/setup
commit=$(git rev-parse --short=7 HEAD)
folder=$XDG_CACHE_HOME/graphdb/releases/$commit

# refused STATUS TEXT COMMIT
refused() {
  local output status=0
  output=$("$script" "$3" 2>&1) || status=$?
  echo "status $status: $output"
  [[ $status -eq $1 && $output == *"$2"* ]]
}

refused 2 "seven hex digits" ../main
refused 2 "lacks commit" 0000000
OTHER_SYSTEM=1 refused 2 "release $commit: needs Debian 12" "$commit"
NO_CLI=1 refused 1 "cannot build" "$commit"
[ ! -e "$folder" ]

rm "$CALLS"
"$script" "$commit" &
[ "$("$script" "$commit")" = "$folder" ]
wait $!
[ "$(cat "$CALLS")" = libold-dev ]

rm "$folder/graphdb-cli"
refused 2 "delete the folder" "$commit"
