# The first part of each hook of `redisctl harden`. A hook's arguments describe
# the release as it was, so the container's present configuration overrides them.
# shellcheck shell=dash disable=SC2034

service='' service_port=6379 # the master Service
host=127.0.0.1 port=6379
password_variable='' cli_options=''
config='' # the server's configuration files, unless its flags override them
dir=/data files='dump.rdb appendonly.aof appendonlydir'
cli=$(command -v redis-cli || command -v valkey-cli)

# use_tls CERTIFICATE KEY [AUTHORITY]: the server's certificate is also the client's.
use_tls() { cli_options="--tls --cert $1 --key $2${3:+ --cacert $3}"; }

read_config_files() {
  rdb_file=${files%% *} aof_directory=${files##* } aof_file=${files#* } aof_file=${aof_file% *}
  plain_port='' tls_port='' certificate='' key='' authority=''
  for file in $config; do
    [ -r "$file" ] || continue
    while read -r name value more; do
      [ -z "$more" ] || continue
      case $name:$value in
        dir:/*) dir=$value ;;
        dbfilename:*) rdb_file=$value ;;
        appendfilename:*) aof_file=$value ;;
        appenddirname:*) aof_directory=$value ;;
        port:*) plain_port=$value ;;
        tls-port:*) tls_port=$value ;;
        tls-cert-file:*) certificate=$value ;;
        tls-key-file:*) key=$value ;;
        tls-ca-cert-file:*) authority=$value ;;
      esac
    done <<LINES
$(tr -d "\r\"'" <"$file")
LINES
  done
  files="$rdb_file $aof_file $aof_directory"
  if [ "$tls_port" = "$port" ] && [ -n "$certificate" ]; then
    use_tls "$certificate" "$key" "$authority"
  elif [ "$plain_port" = "$port" ]; then
    cli_options=''
  fi
}

# Bitnami's charts describe their server in variables, such as REDIS_TLS_PORT.
read_variables() {
  prefix=${password_variable%PASSWORD} has_tls=''
  eval "has_tls=\$${prefix}TLS_ENABLED plain_port=\$${prefix}PORT tls_port=\$${prefix}TLS_PORT"
  eval "certificate=\$${prefix}TLS_CERT_FILE key=\$${prefix}TLS_KEY_FILE authority=\$${prefix}TLS_CA_FILE"
  case $has_tls in
    yes) use_tls "$certificate" "$key" "$authority" && port=${tls_port:-$port} ;;
    # A Service named redis makes Kubernetes set REDIS_PORT to a URL.
    no) cli_options='' && case $plain_port in [1-9]*) port=$plain_port ;; esac ;;
  esac
}

# Kubernetes sets a variable for each Service, unless enableServiceLinks is false.
read_service_port() {
  case $service in '' | *.*) return ;; esac
  eval "linked_port=\$$(echo "$service" | tr a-z- A-Z_)_SERVICE_PORT"
  service_port=${linked_port:-$service_port}
}

read_password() {
  [ -n "$password_variable" ] || return 0
  eval "password=\$$password_variable password_file=\$${password_variable}_FILE"
  [ -z "$password_file" ] || password=$(cat "$password_file")
  [ -n "$password" ] || return 0
  # valkey-cli prefers its own variables, and this password is the default user's.
  export REDISCLI_AUTH="$password" VALKEYCLI_AUTH="$password"
  unset VALKEYCLI_USER
}

# The client's defaults change between releases, and an unknown flag is an error.
# A certificate need not have the names that the hooks dial, such as 127.0.0.1.
choose_client_flags() {
  cli_flags='--raw --no-auth-warning'
  usage=$("$cli" --help 2>&1)
  case $usage in *' -2 '*) cli_flags="$cli_flags -2" ;; esac
  case $usage in *--no-verify-hostname*) cli_flags="$cli_flags --no-verify-hostname" ;; esac
}

# read_settings NAME=VALUE... [-- ...]
read_settings() {
  for setting; do
    [ "$setting" != -- ] || break
    export "${setting?}"
  done
  read_config_files
  [ -z "$password_variable" ] || read_variables
  read_service_port
  read_password
  choose_client_flags
}

