#!/usr/bin/env bash
# A scenario keeps the cluster version that it was written for. This test runs each of the given
# files at the newest version as well, and requires the verdict that the file expects.
#
#   newest_version_test.sh SIM FILE...
set -u
sim=$1
shift
copy=$TEST_TMPDIR/scenario.txt
log=$TEST_TMPDIR/log

"$sim" run --live --until 1ms --write-scenario "$copy" >"$log"
newest=$(grep '^version ' "$copy") || { echo "a drawn run names no cluster version" && exit 1; }
status=0
for file; do
  ! grep -qx "$newest" "$file" || continue
  { grep -v '^version ' "$file" && echo "$newest"; } >"$copy"
  "$sim" run --scenario "$copy" --log none >"$log" 2>&1 && continue
  echo "$file fails with the line '$newest':"
  cat "$log"
  status=1
done
exit "$status"
