. /scripts/common.sh
own=$POD_NAME.$RELEASE-headless.$domain
until master=$(ask_sentinel sentinel get-master-addr-by-name mymaster | head -1 | grep svc); do
    if [ "$POD_NAME" = "$RELEASE-0" ] && [ ! -e /data/started ]; then
        master=$own
        break
    fi
    sleep 1
done
: >/data/started
echo "user default on #$(hash_of "$password") ~* &* +@all" >/valkey-conf/users.acl
cat >/valkey-conf/valkey.conf <<END
protected-mode no
dir /data
aclfile /valkey-conf/users.acl
replica-announce-ip $own
replica-announce-port 6379
masteruser default
masterauth $password
$EXTRA_CONFIG
END
[ "$master" = "$own" ] || echo "replicaof $master 6379" >>/valkey-conf/valkey.conf
