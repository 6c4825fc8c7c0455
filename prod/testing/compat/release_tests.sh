#!/usr/bin/env bash
# Runs a release's own tests of the CLI, Bolt, gRPC and the manual against other programs.
#
#   release_tests.sh COMMIT DIR [TARGET...]
#
# Run it in the root of a clone. DIR holds graphdb, graphdb-cli, graphdb-write-proxy and
# graphdb-sim. The tests, their client library and the manual are those of the release, except for
# the expectations that COMMIT.patch in this folder corrects. Each TARGET narrows the run.
set -uo pipefail

fail() {
  echo "$(basename "$0"): $2" >&2
  exit "$1"
}

readonly PROGRAMS=(prod/server/graphdb prod/cli/graphdb-cli prod/proxy/graphdb-write-proxy
  sim/tool/graphdb-sim)
# The tests of stored data and the acts of the demo are no programs of a user.
readonly CANDIDATES='tests(//prod/testing/... + //tools/demo.d/...) - //prod/testing/compat/...
  - filter("_act_test$", //tools/demo.d/...) - attr(tags, manual, //...)'

[[ $# -ge 2 && $1 =~ ^[0-9a-f]{7}$ ]] ||
  fail 2 "expected a commit of seven hex digits and a folder, got '$*'"
commit=$1 programs=$(realpath -m "$2") corrections=$(realpath "$(dirname "$0")")/$1.patch
shift 2
for program in "${PROGRAMS[@]##*/}"; do
  [ -x "$programs/$program" ] || fail 2 "'$programs' does not hold the program $program"
done
git cat-file -e "$commit^{commit}" 2>/dev/null ||
  fail 2 "this clone lacks commit $commit; fetch the full history"
GRAPHDB_SHARED=$(realpath -m "${GRAPHDB_SHARED:-../shared}")
export GRAPHDB_SHARED

# Outside the clone, where Bazel would take the release's packages for our own.
source=$(mktemp -d) || exit 1
trap 'rm -rf "$source"' EXIT
git archive "$commit" | tar -x -C "$source" && cd "$source" || exit 1
[ ! -f "$corrections" ] || git apply "$corrections" || fail 1 "$corrections does not apply"

# Each program's label names a file instead of the rule that builds it.
labels=()
for program in "${PROGRAMS[@]}"; do
  package=${program%/*} name=${program##*/}
  cp -L "$programs/$name" "$program" &&
    sed -i "s/^    name = \"$name\",\$/    name = \"released_$name\",/" "$package/BUILD.bazel" &&
    echo "exports_files([\"$name\"])" >>"$package/BUILD.bazel" || exit 1
  labels+=("//$package:$name")
done

# shellcheck source=tools/setup
. tools/setup
setup_machine "${TEST_PACKAGES[@]}"
setup_drivers || fail 2 "cannot install the release's drivers with npm"
flags=(--keep_going --test_summary=terse "${SHARED_PROCESSORS[@]}")
setup_promtool || flags+=(--test_env=GRAPHDB_PROMTOOL_IS=absent)
[ -d "$GRAPHDB_SHARED" ] || flags+=(--test_env=GRAPHDB_SHARED_IS=absent)
trap 'bazel clean --expunge </dev/null 2>/dev/null; rm -rf "$source"' EXIT
if [ $# -eq 0 ]; then
  mapfile -t targets < <(bazel query "rdeps($CANDIDATES, set(${labels[*]})) ^ ($CANDIDATES)")
  [ "${#targets[@]}" -gt 0 ] || fail 1 "release $commit has no tests that start the programs"
  set -- "${targets[@]}"
fi
bazel_do test "${flags[@]}" -- "$@" ||
  fail 1 "the programs behave otherwise than release $commit expects. Fix them, or, if the release
was wrong, correct its test in $corrections and list the result in CHANGELOG.md."
