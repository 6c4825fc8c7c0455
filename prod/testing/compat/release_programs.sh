#!/usr/bin/env bash
# Prints the folder that holds graphdb and graphdb-cli of a release.
#
#   release_programs.sh COMMIT
#
# Run it in the root of a clone. The first call builds the programs from the git history, with
# the packages of the release's own tools/setup. The folder appears only when it is complete.
set -uo pipefail

fail() {
  echo "$(basename "$0"): $2" >&2
  exit "$1"
}

[[ $# -eq 1 && $1 =~ ^[0-9a-f]{7}$ ]] || fail 2 "expected a commit of seven hex digits, got '$*'"
commit=$1
releases=$(realpath -m "${XDG_CACHE_HOME:-$HOME/.cache}/graphdb/releases")
folder=$releases/$commit
partial=$releases/.$commit.partial

build() {
  git cat-file -e "$commit^{commit}" 2>/dev/null ||
    fail 2 "this clone lacks commit $commit; fetch the full history"
  # Outside the clone, where Bazel would take the release's packages for our own.
  source=$(mktemp -d) || exit 1
  trap 'rm -rf "$source" "$partial"' EXIT
  rm -rf "$partial" && mkdir "$partial" && git archive "$commit" | tar -x -C "$source" || exit 1
  # The release's setup_machine refuses a system on which the release does not build.
  # Releases 1 to 3 name no compiler, and the warnings of a newer GCC than Debian's stop them.
  CC=/usr/bin/gcc bash -c '
    . "$1/tools/setup" && setup_machine "${BUILD_PACKAGES[@]}" || exit
    trap "bazel clean --expunge </dev/null" EXIT
    bazel_do build //prod/server:graphdb //prod/cli:graphdb-cli &&
      cp -L bazel-bin/prod/server/graphdb bazel-bin/prod/cli/graphdb-cli "$2" || exit 1
  ' "release $commit" "$source" "$partial" >&2 9>&- ||
    fail $? "cannot build release $commit (see above)"
  sync "$partial"/* && mv -T "$partial" "$folder" || exit 1
}

# Concurrent calls take turns, so that only the first one builds.
mkdir -p "$releases" && exec 9>"$releases/.$commit.lock" && flock 9 || exit 1
[ -d "$folder" ] || build
for program in graphdb graphdb-cli; do
  "$folder/$program" --help >/dev/null ||
    fail 2 "$folder/$program does not run on this system; delete the folder to build it again"
done
echo "$folder"
