# Tries what the hooks of `redisctl harden` need, in their container and with
# their login, and changes nothing. Each line of output is "SUBJECT RESULT".
#
# Arguments: the start hook's NAME=VALUE settings, and peer=HOST.
# shellcheck shell=dash disable=SC2154

peer=''
read_settings "$@" 2>/dev/null

missing=''
for tool in "${cli:-redis-cli}" cat date df du ln mkdir mv rm sed sleep tr uname; do
  command -v "$tool" >/dev/null || missing="$missing $tool"
done
[ -z "$missing" ] || { echo "programs the image lacks$missing" && exit; }
echo "programs ok"
if [ -w "$dir" ]; then echo "volume ok"; else echo "volume $dir is not writable"; fi

# try SUBJECT HOST PORT
try() {
  # shellcheck disable=SC2086
  reply=$("$cli" -h "$2" -p "$3" $cli_flags $cli_options info server 2>&1)
  case $reply in *run_id:*) reply=ok ;; esac
  echo "$1 $reply" | sed -n 1p
}

try login 127.0.0.1 "$port"
try service "$service" "$service_port" &
try peer "$peer" "$port"
wait
