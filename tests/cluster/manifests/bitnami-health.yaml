# The probe scripts of Bitnami's chart, under the chart's names. The argument of each is a timeout in seconds.
# A replica's probes also ping REDIS_MASTER_HOST, whatever the pod's present role is.
apiVersion: v1
kind: ConfigMap
metadata: {name: @FULLNAME@-health, namespace: @NAMESPACE@, labels: {app.kubernetes.io/name: redis, app.kubernetes.io/instance: @RELEASE@}}
data:
  ping.sh: |
    # ping_server SECONDS HOST PORT PATTERN succeeds if the reply matches the pattern.
    ping_server() {
      export REDISCLI_AUTH="$REDIS_PASSWORD"
      [ -z "$REDIS_PASSWORD_FILE" ] || read -r REDISCLI_AUTH <"$REDIS_PASSWORD_FILE"
      tls=${REDIS_TLS_CA_FILE:+--tls --cacert $REDIS_TLS_CA_FILE --cert $REDIS_TLS_CERT_FILE --key $REDIS_TLS_KEY_FILE}
      # BusyBox's timeout leaves an orphan for each call. Redis, as PID 1, reaps one per tick, which would delay the end of every BGSAVE.
      perl -e 'alarm shift; exec @ARGV' "$1" redis-cli $tls -h "$2" -p "$3" ping | grep -q -E "^($4)"
    }
  ping_liveness_local.sh: |
    #!/bin/sh
    . /health/ping.sh
    ping_server "$1" 127.0.0.1 6379 'PONG|LOADING|MASTERDOWN'
  ping_readiness_local.sh: |
    #!/bin/sh
    . /health/ping.sh
    ping_server "$1" 127.0.0.1 6379 PONG
  ping_liveness_master.sh: |
    #!/bin/sh
    . /health/ping.sh
    # The chart's scripts contain &, < and > too, which the API server escapes.
    ping_server "$1" "$REDIS_MASTER_HOST" 6379 'PONG|LOADING' </dev/null 2>&1
  ping_readiness_master.sh: |
    #!/bin/sh
    . /health/ping.sh
    ping_server "$1" "$REDIS_MASTER_HOST" 6379 PONG
  ping_liveness_local_and_master.sh: |
    #!/bin/sh
    /health/ping_liveness_local.sh "$1" && /health/ping_liveness_master.sh "$1"
  ping_readiness_local_and_master.sh: |
    #!/bin/sh
    /health/ping_readiness_local.sh "$1" && /health/ping_readiness_master.sh "$1"
  ping_sentinel.sh: |
    #!/bin/sh
    . /health/ping.sh
    ping_server "$1" 127.0.0.1 26379 PONG
---
