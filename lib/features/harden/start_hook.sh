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
  has_replica='' good_replicas='' expiring_keys=0 aof_size=0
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
      master_replid:*) replid=$value ;;
      master_replid2:*) replid2=$value ;;
      master_repl_offset:*) offset=$value ;;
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
  lasting_keys=$((keys - expiring_keys))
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
  read -r aof_replid aof_start <"$state/position" && carry_position_over_rewrite
  rm -rf "$state/previous"
  mkdir "$state/previous"
  for name in $files; do
    for file in "$dir/$name" "$dir/$name"/*; do
      [ ! -f "$file" ] || ln "$file" "$state/previous/" || log "cannot link $file, so a resync will replace it unsaved"
    done
  done
  [ ! -s "$state/position" ] || write_aof_position "$aof_replid" "$aof_start"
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
  size=$(du -sk "$state/previous" | sed 's/[^0-9].*//')
  free=$(df -Pk "$dir" | sed -n '2s/.* \([0-9][0-9]*\)  *[0-9]*% .*/\1/p')
  if [ "${free:-0}" -lt $((4 * ${size:-1})) ]; then
    log "the volume is too full to keep the data files that the resync replaced"
    return
  fi
  # Files stay where `redisctl status` offers them, and rollouts displace none.
  saved=$state/saved.1
  [ "$first_stop" = as-replica ] || for saved in "$state/saved" "$state/saved.2" "$state/saved.3"; do
    [ -d "$saved" ] || break
  done
  rm -rf "$saved"
  mv "$state/previous" "$saved"
  true >"$saved/now" && rm "$saved/now" # the directory's time is when it was saved
  log "the data files that the resync replaced stay in $saved for three days"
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

finish() {
  if [ -n "$has_resynced" ]; then
    save_replaced_files
    rm -rf "$state/previous" "$state/position"
  fi
  until allow_readiness; do sleep 1; done
  [ -z "$announcer" ] || { kill "$announcer" && wait "$announcer"; }
  log "$*"
  rm -f "$state/stop" "$state/source"
  is_finished=1
}

# A server that has loaded an AOF knows neither its offset nor its age. So the
# name of a connection tells the other hooks when its files were last written.
announce_last_write() {
  [ -z "$announcer" ] && [ "$aof" = 1 ] || return 0
  # shellcheck disable=SC2086
  "$cli" -h "$host" -p "$port" $cli_flags $cli_options -r -1 -i 1 \
    client setname "redisctl-last-write:$last_write" &
  announcer=$!
}

# An AOF has no replication offset, but it grows by no more than the offset does.
# So their difference at any earlier time gives the offset that it reaches at least.
record_aof_position() { write_aof_position "$replid" $((offset - aof_size)); }
write_aof_position() { echo "$1 $2" >"$state/position.new" && mv "$state/position.new" "$state/position"; }

describe_loaded_data() {
  [ -z "$is_described" ] && [ "$loading:$role:$idle" = 0:slave:-1 ] || return 0
  is_described=1
  if [ "$aof" != 1 ]; then
    log "loaded $lasting_keys keys without an expiry"
    return
  fi
  log "loaded $lasting_keys keys without an expiry, from an AOF of $aof_size bytes"
  read -r aof_replid aof_offset <"$state/position" && aof_offset=$((aof_offset + aof_size))
}

# A replica that is megabytes behind still has its link. An idle master sends it
# only pings, of 14 bytes each.
is_within_aof() {
  [ -z "$has_offset" ] && [ "$replid" = "$aof_replid" ] || return
  ahead=$((offset - aof_offset))
  [ "$ahead" -le 0 ] || { [ "$ahead" -le 140 ] && [ $((ahead % 14)) = 0 ] && [ "$keys" = "$own_keys" ]; }
}

# read_link_end PEER sets when its data was last current, or 0 if that is unknown.
read_link_end() {
  link_end=$(($(date +%s) - idle))
  [ "$idle" -lt 0 ] || return 0
  link_end=$(call "$1" "$port" 'client list' | sed -n '/ name=redisctl-last-write:/{s/.*last-write:\([0-9]*\).*/\1/p;q;}')
  link_end=${link_end:-0}
}

# is_ahead_of TIME KEYS compares that peer with a dataset of another history.
# Within the tolerance for clocks, the number of keys decides.
is_ahead_of() {
  [ $((link_end + 5)) -ge "$1" ] || return
  [ "$link_end" -gt $(($1 + 5)) ] || [ "$keys" -gt "$2" ]
}

is_best_peer() {
  [ -n "$newer" ] || return 0
  # Two peers that have only loaded an RDB have no times to compare.
  if [ "$replid" = "$newer_replid" ] || [ "$aof:$link_end:$newer_link_end" = 0:0:0 ]; then
    [ "$offset" -gt "$newer_offset" ]
  elif [ "$peer" = "$former_master" ]; then
    [ $((link_end + 5)) -ge "$newer_link_end" ]
  else
    is_ahead_of "$newer_link_end" "$newer_keys"
  fi
}

# Whether the peer that was read last has writes that this server lacks.
has_newer_data() {
  [ "$run_id" != "$source_run_id" ] || return 0
  # A promotion keeps the offset, so the former master's also counts in a later history.
  if [ -n "$has_offset" ] && { [ "$replid" = "$own_replid" ] || [ "$peer" = "$former_master" ]; }; then
    [ "$offset" -gt "$own_offset" ]
    return
  fi
  [ "$keys" -gt 0 ] || return 1
  [ "$own_keys" -gt 0 ] || return 0
  ! is_within_aof || return 1
  if [ "$idle" -lt 0 ]; then # it has restarted too, so only its files count
    # An RDB names only its last history, but the offset grows across failovers.
    if [ "$aof" = 0 ] && [ "$own_offset" -gt 1 ]; then
      [ "$stop" != clean ] && [ "$offset" -gt "$own_offset" ]
      return
    fi
    [ "$link_end" -gt 0 ] && [ "$last_write" -ge 0 ] || return 1
    case $stop:$peer in
      # This pod may have been promoted since it last recorded its master.
      crash:"$former_master") is_ahead_of "$last_write" "$own_keys" ;;
      *:"$former_master") [ $((link_end + 5)) -ge "$last_write" ] ;;
      power-loss:* | as-replica:*) is_ahead_of "$last_write" "$own_keys" ;;
      *) false ;;
    esac
    return
  fi
  if [ -n "$has_offset" ]; then
    [ "$last_write" -ge 0 ] && [ "$link_end" -gt "$last_write" ]
    return
  fi
  # The master went on without this replica. The times are whole seconds.
  if [ "$stop" = as-replica ]; then
    [ $((link_end + 1)) -ge "$last_write" ]
    return
  fi
  # An AOF has no offset, but a master's is complete after a shutdown.
  [ "$stop" = crash ] || [ "$stop" = power-loss ] || return 1
  [ $((link_end + 5)) -ge "$last_write" ] || return 1
  # A crash closes the links at once. One that ended later had been cut before.
  [ "$stop" != crash ] || [ "$link_end" -le $((started_at + 2)) ] || return 1
  [ "$keys" -le "$own_keys" ] || return 0
  # The AOF lacks a second at most, but a replica's lag has no limit.
  [ "$lasting_keys" -ge "$own_lasting_keys" ] && [ "$last_write" -ge 0 ] || return 1
  [ "$stop" = power-loss ] || [ "$link_end" -gt $((last_write + 2)) ]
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
    read_link_end "$1"
    has_newer_data && is_best_peer || return 0
    newer=$1 newer_run_id=$run_id newer_replid=$replid newer_offset=$offset newer_link_end=$link_end newer_keys=$keys
  fi
}

read_peers() {
  master='' connected='' detached='' newer='' followers='' loader='' absent='' silent='' has_reply='' has_witness=''
  absent_master=$former_master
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

has_complete_aof() { [ -z "$has_offset" ] && [ "$stop" = clean ] && [ "$own_keys" -gt 0 ]; }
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
  announce_last_write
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
  own_lasting_keys=$lasting_keys
  [ "$aof" = 1 ] || has_offset=1
  [ "$link" != up ] || has_resynced=1 has_offset=1 stop=clean last_write=$now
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
    are_data_files_linked || link_data_files
    [ -z "$has_replica" ] || record_aof_position
  elif [ -n "$has_replica" ] && [ -d "$state/previous" ]; then
    rm -rf "$state/previous"
  fi
  [ -z "$has_replica" ] || first_stop=''
}

# redisctl can make the server a replica at any time. A full resync then leaves it
# without a previous replication ID.
watch_replica() {
  if [ -d "$state/previous" ]; then
    [ "$replid2" != "$no_replid" ] || save_replaced_files
    rm -rf "$state/previous"
  fi
  [ ! -e "$state/position" ] || rm "$state/position"
  [ "$last_message" = "this pod is a replica" ] || log "this pod is a replica"
}

watch() {
  now=$(date +%s)
  remove_expired_files
  read_password
  read_info "$host" "$port" && [ "$loading" = 0 ] || return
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
  started_at=$(date +%s) no_replid=$(printf %040d 0)
  mkdir -p "$state"
  true >"$state/start-hook.log" || log "cannot write to $state, so crashes are not recognized"
  [ -s "$state/stop" ] || link_data_files # otherwise an earlier start did not finish
  source_run_id=$(cat "$state/source") former_master=$(cat "$state/master")
  while poll; [ -z "$is_finished" ]; do sleep 1; done
  while watch; true; do sleep 5; done
}

# A failed hook stops the rollout, and `kubectl describe pod` shows its message.
for tool in "${cli:-redis-cli}" cat date ln mkdir mv rm sed sleep tr uname; do
  command -v "$tool" >/dev/null || { echo "redisctl start hook: the image has no $tool" >&2 && exit 1; }
done
# The kubelet waits until the hook's output is closed, and only exec leaves no copy of it.
(exec </dev/null >/dev/null 2>&1 && main "$@") &
while [ $# -gt 0 ] && [ "$1" != -- ]; do shift; done
[ $# -lt 2 ] || { shift && exec "$@"; }
