. /opt/bitnami/scripts/liblog.sh

# retry_while COMMAND [TIMES [SECONDS BETWEEN]]
retry_while() {
    local tries=1
    until eval "$1"; do
        [ "$tries" -lt "${2:-12}" ] || return 1
        tries=$((tries + 1))
        sleep "${3:-5}"
    done
}
