# The start hook of `redisctl harden`. Every server starts as a replica of the
# master Service. This script promotes the one that the Service leads to, once
# it has the newest data. It then stays, to record what the next start needs.
# It logs to the server's output.
#
# Arguments: NAME=VALUE settings, then optionally -- and another hook to run.
# shellcheck shell=dash disable=SC2154

headless='' statefulsets='' # the pods' DNS names; statefulsets is "NAME:PODS ..."
on_crash=recover            # or "wait": never choose between datasets
timeout=30                  # seconds to wait for peers that may have newer data
ready=running               # or "synced": fail the readiness probe until the first sync
call_timeout=2              # seconds; it grows if the pod's own server needs longer

# The server's output gets a message again every 30 s, for `redisctl status`.
log() {
  if [ "$*" != "$last_message" ]; then
    echo "$(date -u +%FT%TZ) $*" >>"$state/start-hook.log"
  elif [ $((now - logged_at)) -lt 30 ]; then
    return 0
  fi
  last_message=$* logged_at=$now
  echo "redisctl start hook: $*" >>"/proc/${pid:-$(cat "$pid_file")}/fd/1"
}

# run_client HOST PORT COMMANDS. On its standard input, the client would first
# fetch the documentation of every command, so only a transaction goes there.
# shellcheck disable=SC2086
run_client() {
  case $3 in
    multi*) echo "$3" | "$cli" -h "$1" -p "$2" $cli_flags $cli_options 2>&1 & ;;
    *) "$cli" -h "$1" -p "$2" $cli_flags $cli_options $3 2>&1 & ;;
  esac
}

# call HOST PORT COMMANDS [SECONDS] gives up in time. BusyBox's timeout would
# leave a zombie for each call, because Redis is the container's init process.
call() {
  sleep "${4:-$call_timeout}" >/dev/null &
  timer=$!
  (
    run_client "$@"
    client=$!
    trap 'kill -9 $client; wait; exit' TERM
    wait
    kill $timer
  ) &
  caller=$!
  wait $timer
  kill $caller
  wait $caller
}

# read_info HOST PORT [SECONDS] sets these variables, or fails without a reply.
read_info() {
  role='' run_id='' process_id='' loading='' aof='' keys=0 replid='' replid2='' offset=0
  master_host='' master_port='' link='' syncing='' idle=-1 down=-1 serves_resync=''
  has_replica='' good_replicas='' expiring_keys=0 aof_size=0 is_rewriting='' second_offset=-1 has_backlog=''
  reply=$(call "$1" "$2" info "$3" | tr -d '\r')
  for line in $reply; do
    value=${line#*:}
    case $line in
      role:*) role=$value ;;
      run_id:*) run_id=$value ;;
      process_id:*) process_id=$value ;;
      loading:*) loading=$value ;;
      aof_enabled:*) aof=$value ;;
      aof_current_size:* | aof_buffer_length:*) aof_size=$((aof_size + value)) ;;
      aof_rewrite_in_progress:1 | aof_rewrite_scheduled:1) is_rewriting=1 ;;
      master_replid:*) replid=$value ;;
      master_replid2:*) replid2=$value ;;
      master_repl_offset:*) offset=$value ;;
      second_repl_offset:*) second_offset=$value ;;
      repl_backlog_active:1) has_backlog=1 ;;
      master_host:*) master_host=$value ;;
      master_port:*) master_port=$value ;;
      master_link_status:*) link=$value ;;
      master_sync_in_progress:*) syncing=$value ;;
      master_last_io_seconds_ago:*) idle=$value ;;
      master_link_down_since_seconds:*) down=$value ;;
      slave*state=wait_bgsave* | slave*state=send_bulk*) serves_resync=1 ;;
      slave*state=online*) has_replica=1 ;;
      min_slaves_good_slaves:*) good_replicas=$value ;;
      db*:keys=*)
        value=${value#keys=} && keys=$((keys + ${value%%,*}))
        value=${value#*expires=} && expiring_keys=$((expiring_keys + ${value%%,*}))
        ;;
    esac
  done
  lasting_keys=$((keys - expiring_keys)) previous_history='- 0'
  [ "$second_offset" -lt 1 ] || previous_history="$replid2 $((second_offset - 1))"
  position="$replid $offset $offset $previous_history replica $lasting_keys"
  [ "$link" = up ] || idle=$down # -1: it has not had a master since it started
  [ -n "$role" ] && return
  reply=$(echo "$reply" | sed -n '/./{p;q;}')
  reply=${reply:-no reply}
  false
}

# Redis removes its PID file once a shutdown has saved the data, and reuses the
# file after a crash. A hard link tells the two apart.
find_how_server_stopped() {
  boot=$(cat /proc/sys/kernel/random/boot_id)
  if [ -s "$state/stop" ]; then
    read -r stop last_write <"$state/stop" # an earlier start did not finish
  else
    stop=unknown
    [ ! -e "$state/pid" ] || stop=clean
    if [ "$state/pid" -ef "$pid_file" ]; then
      stop=power-loss
      [ "$boot" != "$(cat "$state/boot")" ] || stop=crash
    fi
    [ ! -e "$state/was-replica" ] || stop=as-replica # from the stop hook
    last_write=0
    for file in "$state"/previous/*; do
      time=$(date -r "$file" +%s) || continue
      [ "$time" -le "$last_write" ] || last_write=$time
      # Loading has just truncated an incomplete AOF.
      [ ! "$file" -nt "$pid_file" ] || is_truncated=1
    done
    [ -z "$is_truncated" ] || last_write=-1
    echo "$stop $last_write" >"$state/stop"
  fi
  first_stop=$stop
  rm -f "$state/was-replica"
  echo "$boot" >"$state/boot"
  ln -f "$pid_file" "$state/pid" || log "cannot link $pid_file, so the next start will not recognize a crash"
  log "the server's previous stop: $stop"
}

# A full resync replaces the data files. Hard links keep them without a copy.
link_data_files() {
  [ -z "$aof_replid" ] || carry_position_over_rewrite
  rm -rf "$state/previous"
  mkdir "$state/previous"
  for name in $files; do
    for file in "$dir/$name" "$dir/$name"/*; do
      [ ! -f "$file" ] || ln "$file" "$state/previous/" || log "cannot link $file, so a resync will replace it unsaved"
    done
  done
  [ -z "$aof_replid" ] || write_state position "$aof_replid $aof_start"
}

# add_aof_size SIGN FILE
add_aof_size() {
  case ${2##*/} in *.manifest | "${files%% *}") return ;; esac
  [ -f "$2" ] && size=$(stat -c %s "$2") && aof_start=$((aof_start + $1 * size))
}

# A rewrite replaces the AOF with a smaller one. The old links still show how far
# it went, and only a new incremental file has writes beyond that.
carry_position_over_rewrite() {
  for file in "$state"/previous/*; do add_aof_size 1 "$file"; done
  for name in $files; do
    for file in "$dir/$name" "$dir/$name"/*; do
      case $file in *.incr.aof) [ -e "$state/previous/${file##*/}" ] || continue ;; esac
      add_aof_size -1 "$file"
    done
  done
}

are_data_files_linked() {
  for name in $files; do
    for file in "$dir/$name" "$dir/$name"/*; do
      [ ! -f "$file" ] || [ "$file" -ef "$state/previous/${file##*/}" ] || return 1
    done
  done
}

# They may hold writes that an old master never replicated.
save_replaced_files() {
  has_data=''
  for file in "$state"/previous/*; do
    [ -s "$file" ] || continue
    # Without an AOF, a partial resync leaves the RDB file in place.
    [ "$aof" = 1 ] || [ ! "$file" -ef "$dir/${file##*/}" ] || return 0
    has_data=1
  done
  [ -n "$has_data" ] || return 0
  rm -rf "$state/saved.1"
  # Files stay where `redisctl status` offers them, and rollouts displace none.
  saved=$state/saved.1
  [ "$first_stop" = as-replica ] || for saved in "$state/saved" "$state/saved.2" "$state/saved.3"; do
    [ -d "$saved" ] || break
  done
  rm -rf "$saved"
  mv "$state/previous" "$saved"
  true >"$saved/now" && rm "$saved/now" # the directory's time is when it was saved
  log "the data files that the resync replaced stay in $saved for three days"
  make_room_to_save
}

# A save writes a new file beside the old one. One that is running has used a
# part of that space already.
lacks_room_to_save() {
  free=$(df -Pk "$dir" | sed -n '2s/.* \([0-9][0-9]*\)  *[0-9]*% .*/\1/p') largest=0
  [ -n "$free" ] || return
  for file in "$dir"/* "$dir/${files##* }"/*; do
    [ -f "$file" ] || continue
    size=$(du -k "$file" | sed 's/[^0-9].*//')
    case ${file##*/} in
      temp-*) free=$((free + ${size:-0})) ;;
      *) [ "${size:-0}" -le "$largest" ] || largest=$size ;;
    esac
  done
  [ "$free" -lt $((largest + largest / 4)) ]
}

# A server that cannot save refuses writes. The files of a rollout go first.
make_room_to_save() {
  for saved in "$state/saved.1" "$state/saved.3" "$state/saved.2" "$state/saved"; do
    [ -d "$saved" ] || continue
    lacks_room_to_save || return 0
    rm -rf "$saved"
    log "the volume is too full to keep the files in $saved"
  done
}

remove_expired_files() {
  for saved in "$state/saved" "$state"/saved.[0-9]; do
    [ -d "$saved" ] || continue
    saved_at=$(date -r "$saved" +%s) || continue
    [ $((now - saved_at)) -lt 259200 ] || rm -rf "$saved"
  done
}

# A rollout goes on when the pod is Ready. The charts' probes send PING, which
# fails on a replica that has no link and serves no stale data (Redis 7.0 on).
delay_readiness() {
  [ "$ready" = synced ] && [ -z "$is_delaying" ] || return 0
  case $(call "$host" "$port" 'config get replica-serve-stale-data') in
    *yes) is_delaying=1 ;;
    *) return ;;
  esac
  case $(call "$host" "$port" 'config set replica-serve-stale-data no') in
    ERR* | NOPERM*) is_delaying='' ready=running ;;
  esac
}

allow_readiness() {
  [ -z "$is_delaying" ] || send "$host" 'config set replica-serve-stale-data yes' || return
  is_delaying=''
}

# limit_readiness_delay SECONDS ends the delay after that time without progress.
limit_readiness_delay() {
  progress_at=${progress_at:-$now}
  if [ $((now - progress_at)) -lt "$1" ]; then delay_readiness; else allow_readiness; fi
}

end_old_data() {
  save_replaced_files
  rm -rf "$state/previous" "$state/position"
  aof_replid='' recorded_role=''
}

# A server that redisctl has detached still needs the announcement, to be compared.
stop_announcing() {
  [ -z "$announcer" ] || { kill "$announcer" && wait "$announcer"; }
  announcer=''
}

finish() {
  [ -z "$has_resynced" ] || end_old_data
  until allow_readiness; do sleep 1; done
  log "$*"
  rm -f "$state/stop" "$state/source"
  finished_at=$now
}

write_state() { echo "$2" >"$state/$1.new" && mv "$state/$1.new" "$state/$1"; }

# The file `position` has what version 4 wrote and reads, so that a rollback works.
read_recorded_position() {
  read -r aof_replid aof_start <"$state/position"
  case ${aof_start#-} in '' | *[!0-9]*) aof_replid='' ;; esac
  read -r history_id recorded_previous recorded_branch unlogged recorded_role histories <"$state/history"
  [ -z "$aof_replid" ] || [ "$history_id" != "$aof_replid" ] || [ -z "$histories" ] || return 0
  recorded_previous=- recorded_branch=0 unlogged=0 recorded_role=${aof_replid:+master}
}

# An AOF has no replication offset, but it grows by no more than the offset does.
# So their difference at any earlier time gives the offset that it reaches at least.
record_position() {
  # After a full resync, the files have the old data until their rewrite ends.
  [ -z "$is_rewriting" ] || [ "$role:$recorded_role" = master:master ] || return 0
  if ! are_data_files_linked; then
    link_data_files
    same_files_since=$now
  fi
  [ -n "$has_backlog" ] || return 0 # the offset does not count its writes yet
  # Replicas also get messages that no AOF has, such as those of PUBLISH.
  unlogged=0
  if [ "$replid" = "$aof_replid" ] && [ "${recorded_at:-0}" -gt "${same_files_since:-0}" ]; then
    unlogged=$((offset - aof_size - aof_start))
    [ "$(writes_in "$unlogged")" = certain ] || unlogged=0
  fi
  case $histories in "$replid"*) ;; *) histories=$replid${histories:++}$histories ;; esac
  [ "${#histories}" -le 410 ] || histories=${histories%+*} # the last ten
  aof_replid=$replid aof_start=$((offset - aof_size)) recorded_role=$role recorded_at=$now
  history="$replid $previous_history $unlogged $role $histories"
  [ "$history" = "$written_history" ] || write_state history "$history"
  written_history=$history
  write_state position "$aof_replid $aof_start"
}

find_loaded_position() {
  [ -n "$aof_replid" ] && [ "$keys" -gt 0 ] || return
  reached=$((aof_start + aof_size)) evidence=files
  # The upper bound allows for the pings since the last record.
  limit=$((reached + 2 * unlogged + 177))
  case $recorded_role:$stop:$last_write in
    master:clean:[0-9]* | master:crash:[0-9]*) reached=$((reached + 2 * unlogged)) evidence=complete-files ;;
  esac
  [ "$reached" -ge 0 ] || return
  loaded_position="$aof_replid $reached $limit $recorded_previous $recorded_branch $evidence"
  loaded_histories=${histories:-$aof_replid}
}

# A server that has loaded an AOF does not know its position. So the name of a
# connection tells it to the other hooks and to redisctl.
describe_loaded_data() {
  [ -z "$is_described" ] && [ "$loading:$role:$idle" = 0:slave:-1 ] || return 0
  is_described=1
  if [ "$aof" != 1 ]; then
    log "loaded $lasting_keys keys without an expiry"
    return
  fi
  log "loaded $lasting_keys keys without an expiry, from an AOF of $aof_size bytes"
  announcement=none
  ! find_loaded_position || announcement=$(echo "$loaded_position $loaded_histories" | tr ' ' ,)
  log "the position of its data: ${loaded_position:-unknown}"
  # shellcheck disable=SC2086
  "$cli" -h "$host" -p "$port" $cli_flags $cli_options -r -1 -i 1 \
    client setname "redisctl-position:$announcement" &
  announcer=$!
}

read_announced_position() {
  peer_histories=''
  [ "$aof:$idle" = 1:-1 ] && [ "$keys" -gt 0 ] || return 0
  # shellcheck disable=SC2046
  set -- $(call "$peer" "$port" 'client list' | sed -n 's/.* name=redisctl-position:\([-+,0-9a-z]*\) .*/\1/p' | tr , ' ')
  [ $# != 0 ] || unannounced=$peer
  [ $# != 7 ] || position="$1 $2 $3 $4 $5 $6 $lasting_keys" peer_histories=$7
}

# A history that began with a restart from an AOF has no offset in common with
# the one before it.
has_later_history() {
  case $best_histories in *"${position%% *}"*) return 1 ;; esac
  case $peer_histories in *"${best_position%% *}"*) return 0 ;; esac
  # An RDB names only its last history, but the offset grows across failovers.
  if [ "$peer" = "$former_master" ]; then
    [ "$aof" = 1 ] || [ "$offset" -gt "$best_offset" ]
  elif [ "$idle" -lt 0 ]; then
    [ "$aof" = 0 ] && [ "$best_stop" != clean ] && [ "$best_offset" -gt 1 ] && [ "$offset" -gt "$best_offset" ]
  else
    has_outlived_best
  fi
}

# Whether the peer still had a link when the best data so far had stopped changing.
has_outlived_best() {
  case $aof:$best_stop in
    1:unknown) return 1 ;; # no hook has run before, as in the first rollout
    1:as-replica | 1:power-loss) tolerance=-5 ;;
    1:clean) tolerance=2 ;;
    # The server has crashed before this hook could record its new history. Keys
    # that only its replica has are then a sign that the AOF is incomplete.
    1:crash) tolerance=$((keys > best_keys ? -5 : 2)) ;;
    *) tolerance=0 ;;
  esac
  [ $((now - idle)) -gt $((best_changed_at + tolerance)) ]
}

# Whether the peer that was read last has newer data than the best so far.
has_newer_data() {
  [ "$run_id" != "$source_run_id" ] || return 0
  incumbent=$best_position
  # This pod may have been promoted since its last record, which a peer then shows.
  case $recorded_role:$best_stop:${previous_history% *} in
    slave:clean:"${incumbent%% *}" | slave:crash:"${incumbent%% *}") incumbent="$replid ${incumbent#* }" ;;
  esac
  if have_common_history "$position" "$incumbent"; then
    is_further "$position" "$incumbent"
  else
    [ "$keys" -gt 0 ] && { [ "$best_keys" = 0 ] || has_later_history; }
  fi
}

# A deposed master may have returned, or a repair may have left a fenced one.
# A resync from it would discard newer data, and lift its self-fence.
has_succeeded_this_pod() {
  [ "$good_replicas" != 0 ] || return
  [ -n "$has_replica" ] || [ "$stop" = as-replica ] || [ "$own_keys" = 0 ]
}

add_peer() {
  has_reply=1
  [ "$1" != "$former_master" ] || absent_master=''
  if [ "$loading" != 0 ]; then
    loader=$1
  elif [ "$role" = master ]; then
    master=$1 master_run_id=$run_id master_replid=$replid is_successor=$(has_succeeded_this_pod && echo 1)
  elif [ "$link" = up ] && [ "$idle" -le 15 ]; then # a master pings every 10 s
    connected=$1
  else
    [ "$master_host:$master_port" != 127.0.0.1:1 ] || detached="$detached $1"
    [ "$master_host" != "$service" ] || followers="$followers $1"
    [ "$idle" -lt 0 ] || has_witness=1
    read_announced_position
    has_newer_data || return 0
    newer=$1 newer_run_id=$run_id best_position=$position best_histories=$peer_histories
    best_keys=$keys best_offset=$offset best_stop=peer best_changed_at=$((idle < 0 ? 0 : now - idle))
  fi
}

read_peers() {
  master='' connected='' detached='' newer='' followers='' loader='' absent='' silent='' has_reply='' has_witness=''
  absent_master=$former_master unannounced='' best_position=$own_position best_histories=$loaded_histories
  best_keys=$own_keys best_offset=$own_offset best_stop=$stop best_changed_at=$last_write
  for statefulset in $statefulsets; do
    ordinal=-1
    while ordinal=$((ordinal + 1)); do
      peer=${statefulset%:*}-$ordinal.$headless
      [ "${peer%%.*}" != "$own_name" ] || continue
      if read_info "$peer" "$port" "$peer_timeout"; then
        [ "$run_id" = "$own_run_id" ] || add_peer "$peer"
        continue
      fi
      [ "$ordinal" -lt "${statefulset#*:}" ] || break # it may have been scaled up
      case $reply in
        *refused* | *[Nn]ame\ * | *"Try again"* | *"No address"*) absent="$absent $peer" ;;
        *) silent="$silent $peer ($reply)" ;;
      esac
    done
  done
}

# Whether this server still waits for its master. redisctl may have repointed it.
is_unchanged() {
  read_info "$host" "$port" && [ "$master_host" = "$following" ] && [ "$link" = "$own_link" ]
}

# send HOST COMMAND
send() {
  reply=$(call "$1" "$port" "$2")
  case $reply in OK*) return ;; esac
  log "$2 failed on $1: ${reply:-no reply}"
  false
}

follow() {
  [ "$following:$own_master_port" != "$1:$2" ] || return 0
  is_unchanged && send "$host" "replicaof $1 $2" && following=$1
}

# redisctl may have promoted one while this hook waited for other peers to reply.
is_any_detached_peer_master() {
  for peer in $detached; do
    read_info "$peer" "$port" && [ "$role" = master ] && return
  done
  false
}

promote() {
  ! is_any_detached_peer_master && is_unchanged || return
  [ -z "$master" ] || send "$master" "replicaof $service $service_port" || return
  rm -f "$state/source"
  send "$host" "replicaof no one" || return
  rm -f "$state/master"
  # A replica that is connecting to the previous pod would wait for repl-timeout.
  for peer in $followers; do
    call "$peer" "$port" "$(printf 'multi\nreplicaof 127.0.0.1 1\nreplicaof %s %s\nexec' "$service" "$service_port")"
  done
  finish "promoted this pod: $*"
}

is_overdue() {
  [ "$on_crash" != wait ] && [ $(($(date +%s) - since)) -ge "$timeout" ]
}

# A replica without a master serves no copy, so the peer is a master meanwhile.
start_recovery() {
  log "copying the newer data of $newer"
  is_unchanged || return
  source_run_id=$newer_run_id since=$(date +%s)
  echo "$source_run_id" >"$state/source"
  send "$newer" "replicaof no one" && follow "$newer" "$port"
}

continue_recovery() {
  if [ "$following" = "$master" ] && [ "$own_link" = up ]; then
    promote "it has copied the newer data of $master"
  elif [ "$own_keys" -gt 0 ] && is_overdue; then
    promote "it could not copy the data of $master within $timeout s, so newer writes are lost"
  else
    follow "$master" "$port"
  fi
}

# Whether neither a running replica nor a clean shutdown shows how new the data must be.
may_lack_writes() {
  [ -z "$has_witness" ] && { [ "$stop" != clean ] || [ "$own_keys" = 0 ]; }
}

has_complete_aof() { [ "$own_aof" = 1 ] && [ -z "$has_resynced" ] && [ "$stop" = clean ] && [ "$own_keys" -gt 0 ]; }
has_lost_data() { [ "$stop" != clean ] && [ "$own_keys" = 0 ]; }

# Why a peer that cannot be compared may have newer data; empty if none may.
reason_to_wait() {
  if [ -n "$detached" ]; then
    echo "redisctl has detached$detached"
  elif [ -n "$silent" ] && [ -z "$has_reply" ]; then
    echo "this pod may be isolated; no reply from$silent"
  elif [ -n "$absent$silent" ] && may_lack_writes; then
    echo "cannot compare the data with$absent$silent"
  fi
}

# A server that loads large keys answers slowly, and must not pass for isolated.
# Once this pod copies a peer, waiting for the others would only delay writes.
awaits_silent_peer() {
  [ -n "$silent" ] && ! is_overdue || return
  case $following:$silent in
    "$service":* | *" $following ("*) true ;;
    *) false ;;
  esac
}

become_master() {
  if awaits_silent_peer; then peer_timeout=10; else peer_timeout=$call_timeout; fi
  read_peers
  reason=$(reason_to_wait) overdue=$(is_overdue && echo 1)
  if [ -n "$master" ] && [ "$master_run_id" = "$source_run_id" ]; then
    continue_recovery
  elif [ -n "$master" ]; then
    log "waiting: Service $service leads here, but $master is the master; run: redisctl heal"
    [ -z "$is_successor" ] || follow "$master" "$port"
    since=''
  elif [ -n "$connected" ]; then
    log "waiting: $connected is connected to a master"
    since=''
  elif [ -n "$loader" ] && ! has_complete_aof; then
    log "waiting: $loader is loading data that may be newer"
    since=''
  elif [ -n "$unannounced" ] && ! has_complete_aof && [ "$unannounced_polls" -lt 3 ]; then
    unannounced_polls=$((unannounced_polls + 1))
    log "waiting: $unannounced has not announced the position of its data"
  elif [ -n "$absent$silent" ] && [ -z "$has_reply" ] && has_lost_data && [ -n "$overdue" ]; then
    log "waiting: this pod is empty, and cannot see$absent$silent; run: redisctl heal"
  elif [ -n "$absent_master" ] && [ -z "$has_witness" ]; then
    log "waiting: $absent_master was the master, and may have newer data${overdue:+; run: redisctl heal}"
  elif [ -n "$reason" ] && [ -z "$overdue" ]; then
    log "waiting: $reason"
  elif [ -z "$newer" ]; then
    promote "${reason:-no peer has newer data}${reason:+ after $timeout s}"
  elif [ "$on_crash" = wait ]; then
    log "waiting: $newer has newer data; run: redisctl heal"
  elif [ "$own_keys" -gt 0 ] && [ "$newer_run_id" = "$source_run_id" ] && is_overdue; then
    promote "it could not copy the data of $newer within $timeout s, so newer writes are lost"
  elif [ "$newer_run_id" = "$source_run_id" ]; then
    send "$newer" "replicaof no one"
  else
    start_recovery
  fi
}

# A failed `helm rollback`, or --set, can leave this hook without the server's
# flags. The server then starts in the role that the chart gives it.
lacks_flags() {
  [ -z "$has_checked_flags" ] || return
  has_checked_flags=1
  [ "$master_host" != "$service" ] && [ "$master_host" != 127.0.0.1 ] || return
  case $(call "$host" "$port" 'config get pidfile') in
    *redisctl.pid*) false ;;
    pidfile*) true ;;
    *) false ;;
  esac
}

make_up_for_flags() {
  log "the server lacks the flags of harden.yaml, which must be deployed again"
  own_role=$role stop=unknown
  if read_info "$service" "$service_port" && [ "$run_id:$own_role" = "$own_run_id:master" ]; then return; fi
  # Bitnami's chart sets it only for its replicas.
  case $cli_options in *--tls*) send "$host" 'config set tls-replication yes' ;; esac
  send "$host" "replicaof $service 1"
}

poll() {
  previous_poll=$now now=$(date +%s)
  if ! read_info "$host" "$port"; then
    log "waiting for the server: $reply"
    [ "$reply" != "no reply" ] || [ "$call_timeout" -ge 8 ] || call_timeout=$((2 * call_timeout))
    return
  fi
  pid=$process_id
  [ -n "$stop" ] || find_how_server_stopped
  describe_loaded_data
  if [ "$loading" != 0 ] || [ "$syncing" = 1 ]; then
    [ -z "$since" ] || since=$((since + now - previous_poll)) # progress does not count against the timeout
    progress_at=$now
    delay_readiness
    return
  fi
  # Only the history shows a full resync whose link has come and gone since the last poll.
  case ${own_replid:-$replid} in
    "$replid" | "$replid2") ;;
    # A master that has never been a linked replica gets a new ID with its first replica.
    *) [ "$role:$replid2" = "master:$no_replid" ] || has_resynced=1 ;;
  esac
  own_run_id=$run_id own_link=$link own_keys=$keys own_replid=$replid own_offset=$offset own_master_port=$master_port
  [ "$link" != up ] || has_resynced=1 stop=clean last_write=$now
  own_aof=$aof own_position=$position
  [ -z "$has_resynced" ] || loaded_position='' loaded_histories='' recorded_role=''
  [ -z "$loaded_position" ] || own_position="$loaded_position $lasting_keys"
  if lacks_flags; then
    make_up_for_flags
  elif [ "$role" = master ]; then
    finish "the server is already a master"
  elif [ "$master_host" != "$following" ]; then
    finish "the server follows $master_host instead of $following, and is left alone"
  elif [ "$link" = up ] && [ "$following" = "$service" ]; then
    finish "this pod is a replica"
  elif ! read_info "$service" "$service_port"; then
    log "waiting for Service $service: $reply"
    # A StatefulSet may create the master's pod only once this one is Ready.
    limit_readiness_delay 3
  elif [ "$run_id" != "$own_run_id" ]; then
    log "waiting for the link: Service $service leads to another pod"
    [ -z "$serves_resync" ] || progress_at=$now
    if [ "$role" = master ]; then limit_readiness_delay "$timeout"; else allow_readiness; fi
    # A TLS server starts with a closed port as its master's, because it hangs when it connects to itself.
    [ "$role" != master ] || follow "$service" "$service_port"
    since=''
  else
    since=${since:-$now}
    allow_readiness
    # The flags may be from before TLS was turned on.
    [ -z "$cli_options" ] || [ "$following" != "$service" ] || follow "$service" 1
    become_master
  fi
}

# A Service that is created again leads to the first pod, however stale it is.
record_master() {
  [ "$replid" != "$recorded_replid" ] || return 0
  own_replid=$replid
  read_peers
  if [ -n "$master" ] && [ "$master_replid" = "$own_replid" ]; then
    echo "$master" >"$state/master" && recorded_replid=$own_replid
  fi
}

watch_master() {
  recorded_replid=''
  [ ! -e "$state/master" ] || rm "$state/master"
  [ "$last_message" != "this pod is a replica" ] || log "this pod is the master"
  if [ "$aof" = 1 ]; then
    record_position
  elif [ -n "$has_replica" ] && [ -d "$state/previous" ]; then
    rm -rf "$state/previous"
  fi
  [ -z "$has_replica" ] || first_stop=''
}

# redisctl can make the server a replica at any time. A full resync then leaves it
# without a previous replication ID.
watch_replica() {
  if [ -d "$state/previous" ] && [ "$replid2" = "$no_replid" ] && [ "$replid" != "$aof_replid" ]; then
    end_old_data
  fi
  first_stop=as-replica
  if [ "$aof" = 1 ]; then
    record_position
  elif [ -d "$state/previous" ]; then
    rm -rf "$state/previous"
  fi
  [ "$last_message" = "this pod is a replica" ] || log "this pod is a replica"
}

watch() {
  now=$(date +%s) interval=5
  remove_expired_files
  make_room_to_save
  read_password
  read_info "$host" "$port" && [ "$loading" = 0 ] || return
  if [ "$role" = master ] || [ "$link" = up ]; then stop_announcing; fi
  # A restart begins a new history, and the next crash must find it recorded.
  [ "$aof" != 1 ] || [ "$replid" = "$aof_replid" ] || [ $((now - finished_at)) -gt 60 ] || interval=1
  if [ "$role" = master ]; then
    watch_master
  else
    [ "$link" != up ] || watch_replica
    record_master
  fi
}

main() {
  read_settings "$@"
  state=$dir/redisctl pid_file=$dir/redisctl.pid following=$service own_name=$(uname -n)
  unannounced_polls=0 no_replid=$(printf %040d 0)
  mkdir -p "$state"
  true >"$state/start-hook.log" || log "cannot write to $state, so crashes are not recognized"
  read_recorded_position
  [ -s "$state/stop" ] || link_data_files # otherwise an earlier start did not finish
  source_run_id=$(cat "$state/source") former_master=$(cat "$state/master")
  while poll; [ -z "$finished_at" ]; do sleep 1; done
  while watch; true; do sleep "$interval"; done
}

# A failed hook stops the rollout, and `kubectl describe pod` shows its message.
for tool in "${cli:-redis-cli}" cat date ln mkdir mv rm sed sleep tr uname; do
  command -v "$tool" >/dev/null || { echo "redisctl start hook: the image has no $tool" >&2 && exit 1; }
done
# The kubelet waits until the hook's output is closed, and only exec leaves no copy of it.
(exec </dev/null >/dev/null 2>&1 && main "$@") &
while [ $# -gt 0 ] && [ "$1" != -- ]; do shift; done
[ $# -lt 2 ] || { shift && exec "$@"; }
