# shellcheck shell=bash
# Assertions for the tests of the package and of the server program. Sourced, never run.

fail() {
  printf 'FAILED: %s\n' "$*" >&2
  exit 1
}

# expect STATUS TEXT COMMAND...: the command exits with STATUS and its output contains TEXT.
expect() {
  local wanted=$1 text=$2 output status=0
  shift 2
  output=$("$@" </dev/null 2>&1) || status=$?
  if [ "$status" -ne "$wanted" ] || [[ $output != *"$text"* ]]; then
    fail "'$*' exited with $status; expected $wanted and '$text' in:"$'\n'"$output"
  fi
}

# wait_for_log FILE TEXT: waits up to a minute for TEXT to appear in FILE.
wait_for_log() {
  local deadline=$((SECONDS + 60))
  until grep -qsF -- "$2" "$1"; do
    ((SECONDS < deadline)) || fail "'$2' did not appear in:"$'\n'"$(cat "$1")"
    sleep 0.1
  done
}

# stop_jobs: ends the background jobs of this shell and waits for them.
stop_jobs() {
  local pid
  for pid in $(jobs -p); do kill "$pid" 2>/dev/null || true; done
  wait
}
