#!/usr/bin/env bash
# Searches for 20 s with the features that reach the code of core which differs from the upstream
# branch, or from HEAD without one. It runs in the checkout to which its own link leads.
set -u
sim=$(realpath "$1")
cd "$(dirname "$(realpath "$0")")/../.." || exit 1
base=$(git merge-base '@{upstream}' HEAD 2>/dev/null) || base=HEAD
if [ -z "$(git diff --name-only "$base" -- core; git ls-files -o --exclude-standard core)" ]; then
  echo "core is unchanged"
  exit 0
fi
exec "$sim" explore --changed "$base" --seconds 20
