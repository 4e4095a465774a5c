. /scripts/common.sh
find_master() {
    for ordinal in 0 1 2; do
        master=$RELEASE-$ordinal.$RELEASE-headless.$domain
        ask_server -h "$master" role | head -1 | grep -q master && return
    done
    return 1
}
until find_master; do sleep 1; done
cat >/sentinel-data/sentinel.conf <<END
port 26379
dir /sentinel-data
sentinel resolve-hostnames yes
sentinel announce-hostnames yes
sentinel announce-ip $POD_NAME.$RELEASE-sentinel-hl.$domain
sentinel monitor mymaster $master 6379 2
sentinel down-after-milliseconds mymaster 5000
sentinel failover-timeout mymaster 60000
sentinel auth-pass mymaster $password
user default off
user sentinel on #$(hash_of "$sentinel_password") ~* &* +@all
sentinel sentinel-user sentinel
sentinel sentinel-pass $sentinel_password
END
exec valkey-sentinel /sentinel-data/sentinel.conf
