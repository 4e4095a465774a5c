# The stop hook of `redisctl harden`. It keeps a terminating master running
# until a guard has moved the master to another pod, and a replica while the
# self-fence needs it.
#
# Arguments: NAME=VALUE settings, then optionally -- and another hook to run.
# shellcheck shell=dash disable=SC2154

timeout=15 # seconds; the server needs the rest of the grace period to save

log() {
  echo "$(date -u +%FT%TZ) $*" >>"$dir/redisctl/stop-hook.log"
  echo "redisctl stop hook: $*" >>"/proc/$(cat "$dir/redisctl.pid")/fd/1"
}

# reply_has HOST PORT COMMAND PATTERN
reply_has() {
  # shellcheck disable=SC2086
  [ -n "$("$cli" -h "$1" -p "$2" $cli_flags $cli_options $3 | tr -d '\r' | sed -n "/$4/p")" ]
}

is_master() { reply_has "$host" "$port" 'info replication' '^role:master$'; }
has_replica() { reply_has "$host" "$port" 'info replication' state=online; }
is_linked() { reply_has "$host" "$port" 'info replication' '^master_link_status:up$'; }
# Not a starting server, which may be the master, and not one that redisctl has detached.
follows_master() {
  [ ! -e "$dir/redisctl/stop" ] && reply_has "$host" "$port" 'info replication' '^master_port:[0-9][0-9]'
}
has_fence() { reply_has "$host" "$port" 'info replication' '^min_slaves_good_slaves:'; }
has_guard() { reply_has "$host" "$port" 'client list' ' name=redisctl:guard '; }
is_switching() { reply_has "$host" "$port" 'client list' ' name=redisctl:[0-9a-f]\{12\} '; }
# With the self-fence, the master refuses writes without a replica.
is_last_replica() { reply_has "$service" "$service_port" 'info replication' '^min_slaves_good_slaves:1$'; }

# The same drain may have evicted the guard, so its standby gets a moment.
wait_for_guard() {
  for _ in 1 2 3; do
    ! has_guard || return 0
    sleep 1
  done
  has_guard || is_switching
}

# Tells the start hook that the data files lack the master's later writes.
record_role() {
  if is_linked || follows_master; then
    true >"$dir/redisctl/was-replica"
  elif is_master; then
    rm -f "$dir/redisctl/was-replica" "$dir/redisctl/master"
  fi
}

hold_replica() {
  has_fence || return 0
  # Bitnami's two StatefulSets each replace a pod at the same moment. One of
  # them has to look later, or both would rely on the other.
  case $(uname -n) in *-master-0 | *-primary-0) sleep 3 ;; esac
  is_linked && is_last_replica || return 0
  log "waiting for another replica, because the master needs one to accept writes"
  while is_linked && is_last_replica; do sleep 1; done
}

hold() {
  record_role
  is_master || hold_replica
  record_role # a failover that had begun may have promoted it
  if ! is_master; then
    log "stopping: the server is not the master, or does not respond"
    return
  fi
  if ! has_replica || ! wait_for_guard; then
    log "stopping as the master: no replica or no guard is connected"
    return
  fi
  log "waiting for the guard to move the master"
  while has_replica && is_master; do sleep 1; done
  while is_switching; do sleep 1; done
  if is_master; then
    log "stopping as the master: no replica is left"
    return
  fi
  record_role
  while is_last_replica; do sleep 1; done
  log "stopping: the master has moved"
}

main() {
  read_settings "$@"
  true >"$dir/redisctl/stop-hook.log"
  sleep "$timeout" &
  timer=$!
  (hold; kill $timer) &
  holder=$!
  wait $timer || return 0
  kill $holder
  log "stopping after $timeout s"
}

(exec </dev/null >/dev/null 2>&1 && main "$@")
while [ $# -gt 0 ] && [ "$1" != -- ]; do shift; done
[ $# -lt 2 ] || { shift && exec "$@"; }
