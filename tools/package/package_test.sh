#!/usr/bin/env bash
# Goal: the single file, the Debian package and the image work without GraphDB's libraries.
# Method: packages the programs given as arguments (see make_package.py) and checks the result.
set -eu
here=$(dirname "$0")
folder=$(mktemp -d "${TEST_TMPDIR:-/tmp}/dist.XXXXXX")
trap 'rm -rf "$folder"' EXIT
export PACKAGED_COMMIT=0123456789ab-dirty
options=()
for option in "$@"; do
  if [[ $option != --launcher=* ]]; then
    "$here/stamp.py" "$PACKAGED_COMMIT" "${option#*=}" "$folder/.${option##*/}"
    option=${option%%=*}=$folder/.${option##*/}
  fi
  options+=("$option")
done
python3 -B "$here/make_package.py" "${options[@]}" "$folder"
"$here/check_package.sh" "$folder"
"$here/testing/chart_test.py" "$folder"
"$here/testing/containers_test.py" "$folder" ImageTest ComposeTest \
  RestoreTest.test_a_database_is_not_overwritten
