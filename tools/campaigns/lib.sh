# shellcheck shell=bash
# What the campaigns share (tools/dev campaign --help). Sourced, never run.
cd "$(dirname "${BASH_SOURCE[0]}")/../.." || exit 1
# shellcheck source=tools/setup
. tools/setup

state=${CAMPAIGN_STATE:-$(mktemp -d)}
out=${CAMPAIGN_OUT:-$(mktemp -d)}
mkdir -p "$state" "$out"
GRAPHDB_COMMIT=$(tree_commit)
export GRAPHDB_COMMIT GRAPHDB_SIM_COMMAND='tools/dev sim'

# program //PACKAGE:NAME [FLAG...]: prints the path of the campaign's own copy of it, which no
# build beside the campaign changes.
program() {
  local label=${1#//} copy=$state/${1#*:}
  if [ ! -x "$copy" ]; then
    bazel_do build "${@:2}" "$1" >&2 && mkdir -p "$state" &&
      cp -fL "bazel-bin/${label/:/\/}" "$copy.new" && mv "$copy.new" "$copy" || return 1
  fi
  echo "$copy"
}

# GRAPHDB_SIM names another one than that of this tree.
simulator() {
  if [ -n "${GRAPHDB_SIM:-}" ]; then echo "$GRAPHDB_SIM"; else program //sim/tool:graphdb-sim; fi
}

readonly PYTHON_DRIVER=neo4j-python-driver=6.1.0

# Prints an interpreter that has the Python driver, or fails if there is none.
python_with_driver() {
  local folder=${XDG_CACHE_HOME:-$HOME/.cache}/graphdb/${PYTHON_DRIVER/=/-}
  if ! "$folder/bin/python" -c 'import neo4j' 2>/dev/null; then
    command -v micromamba >/dev/null && rm -rf "$folder" &&
      micromamba create -q -y -p "$folder" -c conda-forge "$PYTHON_DRIVER" >&2 || return 1
  fi
  echo "$folder/bin/python"
}

# read_range FIRST..LAST: sets first and last.
read_range() {
  local number='(0|[1-9][0-9]*)'
  first=${1%..*} last=${1#*..}
  if [[ ! $1 =~ ^$number\.\.$number$ ]] || ((first > last)); then
    usage_error "'$1': expected FIRST..LAST, the smaller one first, for example 1..10000"
  fi
}

# stop_if_interrupted STATUS: what SIGHUP, SIGINT, SIGKILL or SIGTERM has ended has no result.
stop_if_interrupted() {
  case $1 in 129 | 130 | 137 | 143) exit "$1" ;; esac
}

# conclude STATUS SEEDS [NOTE]: the last line, and the end.
conclude() {
  local result=failed
  [ "$1" -ne 0 ] || result=clean
  echo "campaign: result=$result seeds=$2${3:+ note=${3// /_}}"
  exit "$1"
}
