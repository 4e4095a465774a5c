password=$(cat /valkey-users-secret/default)
sentinel_password=$(cat /sentinel-auth/password)
domain=$POD_NAMESPACE.svc.cluster.local

hash_of() { printf %s "$1" | sha256sum | cut -c1-64; }
ask_server() { REDISCLI_AUTH=$password valkey-cli -t 1 "$@" 2>/dev/null; }
ask_sentinel() { REDISCLI_AUTH=$sentinel_password valkey-cli --user sentinel -t 2 -h "$RELEASE-sentinel-hl" -p 26379 "$@"; }
