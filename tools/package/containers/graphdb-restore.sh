# shellcheck shell=bash
# The part of graphdb-entrypoint that founds a database from a backup.
# It uses the entry point's `config`, `hosts`, `state`, `say`, `refuse` and `write_config`.
#
# Invariants:
#   1. A folder on which a node has run is never changed. The restore writes a folder beside the
#      data folder, and renames it when the last file has been applied.
#   2. While a restore is set, only the node whose volume it has filled may found a cluster.
#   3. After a restore has failed, removing its settings does not start an empty database.
#   4. The founder restores only if no peer that answers belongs to a cluster, and a majority is
#      known not to. A founder that has lost its volume therefore rejoins its cluster.
# shellcheck disable=SC2154

# Bash runs a trap at once only while it is in `wait`.
interruptibly() {
  "$@" &
  wait $!
}

# Waits for a second, and gives the reason every 30 s.
pause_because() {
  ((pauses++ % 30)) || say "$*"
  sleep 1
}

# Sets `files`, and `flags` to what every `graphdb restore` gets.
read_restore_settings() {
  local name from=${GRAPHDB_RESTORE_FROM:-}
  for name in "${!GRAPHDB_RESTORE_@}"; do
    [ -n "${!name}" ] || continue
    case ${name#GRAPHDB_RESTORE_} in
      FROM) flags+=(--from "$from" --config "$state/config.yaml") ;;
      FILES)
        [ -z "$from" ] || refuse "set only one of GRAPHDB_RESTORE_FROM and $name"
        mapfile -t -d , files < <(printf '%s' "${!name}")
        ;;
      AT | HISTORY)
        [ -n "$from" ] || refuse "$name needs GRAPHDB_RESTORE_FROM"
        local flag=--${name#GRAPHDB_RESTORE_}
        flags+=("${flag,,}" "${!name}")
        ;;
      WITHOUT_USERS | WAIT_FOR_FILES)
        [[ ${!name} =~ ^(true|false)$ ]] || refuse "$name: got ${!name@Q}, expected true or false"
        ;;
      *) refuse "$name is unknown; a restore needs GRAPHDB_RESTORE_FROM or GRAPHDB_RESTORE_FILES" ;;
    esac
  done
  [ "${GRAPHDB_RESTORE_WITHOUT_USERS:-}" != true ] || flags+=(--without-users)
}

# Succeeds if a peer belongs to a cluster, and fails once a majority is known to belong to none.
cluster_exists() {
  local host answer trust=()
  [ -z "${GRAPHDB_TLS_DIR:-}" ] || trust=(--ca-file "$GRAPHDB_TLS_DIR/ca.crt")
  while true; do
    local unattached=1 problem=''
    for host in "${hosts[@]}"; do
      [ "${host%%.*}" != "${config[node_id]}" ] || continue
      answer=$(graphdb-cli --address "$host:9000" "${trust[@]}" --timeout 2 --format json \
        cluster status 2>&1) || true
      if [[ $answer == *'"cluster_id": ""'* || $answer == *'belongs to no cluster yet'* ]]; then
        ((++unattached))
      elif [[ $answer == *'"cluster_id": "'* || $answer == *'requires a user name'* ]]; then
        say "nothing is restored, because $host belongs to a cluster;" \
          "to restore, stop all nodes and give each an empty volume"
        return 0
      else
        problem="$host: $answer"
      fi
    done
    ((unattached * 2 <= ${#hosts[@]})) || return 1
    pause_because "the restore waits for a majority of the nodes to start; $problem"
  done
}

restore_step() {
  local status=0
  interruptibly graphdb restore --data-dir "$unfinished/data" "${flags[@]}" "$@" || status=$?
  [ $status != 0 ] || return 0
  rm -rf "$unfinished/data"
  say "the restore has failed, so the node does not start; the next start tries again"
  exit $status
}

# Every attempt begins anew, because the settings may have changed since the last one.
restore_data() {
  local file kind=()
  rm -rf "$unfinished/data"
  for file in "${files[@]}"; do
    while [[ ! -e $file && ${GRAPHDB_RESTORE_WAIT_FOR_FILES:-} = true ]]; do
      pause_because "the restore waits for ${file@Q}"
    done
    [ -r "$file" ] || refuse "GRAPHDB_RESTORE_FILES: user $UID cannot read ${file@Q}"
  done
  [ ${#files[@]} != 0 ] || restore_step
  for file in "${files[@]}"; do
    restore_step --snapshot "$file" "${kind[@]}"
    kind=(--incremental)
  done
  [[ $(<"$unfinished/data/GRAPHDB-FOLDER") != *$'\nrestore '* ]] ||
    refuse "GRAPHDB_RESTORE_FILES lacks some changes; add the delta that the warning above names"
  : >"$unfinished/data/RESTORED"
  sync "$unfinished/data"
  mv -T "$unfinished/data" "$data" ||
    refuse "cannot move the restored data to $data; it must be empty, and not a mount point"
  sync "$data/.."
}

restore_if_wanted() {
  local data=${config[storage.data_dir]%/} files=() flags=() pauses=0
  local unfinished=$data.restoring wanted=${GRAPHDB_RESTORE_FROM:-}${GRAPHDB_RESTORE_FILES:-}
  local log=${config[raft.data_dir]:-$data/raft}
  read_restore_settings
  if [[ -e $data/GRAPHDB-FOLDER || -e $data/engine || -e $log/GRAPHDB-FOLDER ]]; then
    [[ -z $wanted || -e $data/RESTORED ]] || say "nothing is restored, because $data is in use"
  elif [ -z "$wanted" ]; then
    [ ! -e "$unfinished" ] || refuse "a restore on this volume has not finished;" \
      "set it again, or delete the volume or $unfinished to begin with an empty database"
  elif [ "${config[raft.bootstrap]:-true}" = true ]; then
    mkdir -p "$unfinished"
    sync "$unfinished/.."
    cluster_exists || restore_data
  fi
  rm -rf "$unfinished"
  if [[ -n $wanted && ${#hosts[@]} != 0 && ! -e $data/RESTORED ]]; then
    config[raft.bootstrap]=false
    write_config
  fi
}
