# bash completion of redisctl; written by `redisctl completion bash`.

# The words as they were typed, up to the one that is being typed.
_redisctl_join() {
    local line=$COMP_LINE i
    for ((i = 0; i <= COMP_CWORD; i++)); do
        if ((i > 0)) && [[ -z $line || -n ${COMP_WORDS[i]} && $line == "${COMP_WORDS[i]}"* ]]; then
            typed[-1]+=${COMP_WORDS[i]}
        else
            typed+=("${COMP_WORDS[i]}")
        fi
        line=${line#*"${COMP_WORDS[i]}"}
    done
}

# The lines that begin with what is typed. compgen -W would run what a name holds: $(...).
_redisctl_words() {
    local word
    while IFS= read -r word; do
        [[ -n $word && $word == "$cur"* ]] || continue
        printf -v word %q "$word"
        COMPREPLY+=("${word#"${cur%"$piece"}"}")
    done <<<"$1"
}

_redisctl_live() {
    _redisctl_words "$(redisctl __complete "${typed[@]:1}" 2>/dev/null)"
}

_redisctl_file() {
    compopt -o filenames 2>/dev/null
    mapfile -t COMPREPLY < <(compgen -f -- "$cur")
}

_redisctl() {
    local typed=() command= i
    _redisctl_join
    local cur=${typed[-1]} before=${typed[-2]} piece=${COMP_WORDS[COMP_CWORD]}
    COMPREPLY=()
    [[ $piece == [:=] ]] && piece=
    if [[ $cur == --*=* ]]; then before=${cur%%=*} cur=${cur#*=}; fi
    for ((i = 1; i < ${#typed[@]} - 1; i++)); do
        case ${typed[i]} in
            --confirm | -n | --namespace | -l | --selector | --instance | --node | --host | --sentinel | --master-name | --ignore | --system | --config | --context | --kubeconfig | --as | --as-group | --request-timeout | --tls-server-name | --via | --cacert | --cert | --key | --sni | --timeout | --user | --password-file | --to-password-file | --password-secret | --sentinel-user | --sentinel-password-file | --sentinel-password-secret | -o | --output | --color | --dir | --passphrase-file | --retain | --retain-for | --from | --for | --idle-timeout | --into | --server | --top | --db | --rate | --by | --fail-on | --value-file | --sample | --limit | --wait | --to-host | --to-namespace | --to-instance | --to-context | --to-kubeconfig | --expect | --client | --baseline | --settle | --override | --hold | --fault-command | --undo-command | --give-up | --backups | --promote | --avoid | --engine | --handover-timeout | --interval | --duration | --failover-after | --write-port | --read-port | --bind | --password-variable | --certificates | --cluster-domain | --keep | --max-saved | --read-timeout | --type | --since | --tail | -c | --container | --serve | --max-bytes | --max-age | --to-sentinel | --link | --max | --new-password-file | --acl-user | --trial | --copy-user | --like | --label | --image | --max-seconds | --container | --until | --work-dir | --load-wait | --class | --storage-class | --over | --fewer-keys | --database | --haproxy) ((i++)) ;;
            -*) ;;
            *)
                [[ -z $command ]] && { command=${typed[i]}; continue; }
                case $command:${typed[i]} in backup:all | backup:aof | backup:config | backup:k8s | backup:list | backup:rdb | backup:show | backup:verify | config:diff | config:get | config:origin | config:set | data:diff | drill:allow | drill:hang | drill:isolate | drill:kill | drill:list | drill:show | drill:stop | drill:switch | haproxy:check | haproxy:generate | label:sync | metrics:rules | migrate:back | migrate:cancel | migrate:finish | migrate:relay | migrate:start | migrate:status | migrate:switch | password:rotate | password:sync | restore:all | restore:aof | restore:config | restore:rdb | scale:replicas | scale:sentinels | sentinel:check | sentinel:reset | sentinel:set | sentinel:sync | snapshot:create | snapshot:list | snapshot:restore | upgrade:check | upgrade:manifests | upgrade:rollback | upgrade:run | upgrade:verify) command=$command-${typed[i]} ;; esac
                break
                ;;
        esac
    done
    case $before in
        --acl-user) :; return ;;
        --as) :; return ;;
        --as-group) :; return ;;
        --avoid) _redisctl_live; return ;;
        --backups) _redisctl_file; return ;;
        --baseline) :; return ;;
        --bind) :; return ;;
        --by) _redisctl_words $'host\nname\nuser\nlibrary\ntype\ncommand\ndatabase'; return ;;
        --cacert) _redisctl_file; return ;;
        --cert) _redisctl_file; return ;;
        --certificates) :; return ;;
        --class) :; return ;;
        --client) :; return ;;
        --cluster-domain) :; return ;;
        --color) _redisctl_words $'auto\nalways\nnever'; return ;;
        --config) _redisctl_file; return ;;
        --confirm) _redisctl_live; return ;;
        --container) :; return ;;
        --context) _redisctl_live; return ;;
        --copy-user) :; return ;;
        --database) :; return ;;
        --db) :; return ;;
        --dir) _redisctl_file; return ;;
        --duration) :; return ;;
        --engine) _redisctl_words $'failover-command\nfenced\nsentinel\nsentinel-coordinated\nsentinel-ahead'; return ;;
        --expect) :; return ;;
        --fail-on) _redisctl_words $'warning\ncritical'; return ;;
        --failover-after) :; return ;;
        --fault-command) :; return ;;
        --fewer-keys) :; return ;;
        --for) :; return ;;
        --from) _redisctl_words $'replica\nmaster'; return ;;
        --give-up) :; return ;;
        --handover-timeout) :; return ;;
        --haproxy) :; return ;;
        --hold) :; return ;;
        --host) :; return ;;
        --idle-timeout) :; return ;;
        --ignore) :; return ;;
        --image) :; return ;;
        --instance) _redisctl_live; return ;;
        --interval) :; return ;;
        --into) :; return ;;
        --keep) _redisctl_live; return ;;
        --key) _redisctl_file; return ;;
        --kubeconfig) _redisctl_file; return ;;
        --label) :; return ;;
        --like) _redisctl_live; return ;;
        --limit) :; return ;;
        --link) _redisctl_words $'direct\nrelay'; return ;;
        --load-wait) :; return ;;
        --master-name) :; return ;;
        --max) :; return ;;
        --max-age) :; return ;;
        --max-bytes) :; return ;;
        --max-saved) :; return ;;
        --max-seconds) :; return ;;
        --new-password-file) _redisctl_file; return ;;
        --node) _redisctl_live; return ;;
        --over) :; return ;;
        --override) :; return ;;
        --passphrase-file) _redisctl_file; return ;;
        --password-file) _redisctl_file; return ;;
        --password-secret) :; return ;;
        --password-variable) :; return ;;
        --promote) _redisctl_live; return ;;
        --rate) :; return ;;
        --read-port) :; return ;;
        --read-timeout) :; return ;;
        --request-timeout) :; return ;;
        --retain) :; return ;;
        --retain-for) :; return ;;
        --sample) :; return ;;
        --sentinel) :; return ;;
        --sentinel-password-file) _redisctl_file; return ;;
        --sentinel-password-secret) :; return ;;
        --sentinel-user) :; return ;;
        --serve) :; return ;;
        --server) _redisctl_file; return ;;
        --settle) :; return ;;
        --since) :; return ;;
        --sni) :; return ;;
        --storage-class) :; return ;;
        --system) _redisctl_words $'standalone\ngeneric\nsentinel\nfixed-master\nbitnami-standalone\nbitnami-replication\nbitnami-sentinel\nbitnami-ismaster\nspotahome\nspotahome-bootstrap\nsb-standalone\nsb-replica\nvalkey-replica\nunrelated-masters\ncluster-mode'; return ;;
        --tail) :; return ;;
        --timeout) :; return ;;
        --tls-server-name) :; return ;;
        --to-context) :; return ;;
        --to-host) :; return ;;
        --to-instance) :; return ;;
        --to-kubeconfig) _redisctl_file; return ;;
        --to-namespace) :; return ;;
        --to-password-file) _redisctl_file; return ;;
        --to-sentinel) :; return ;;
        --top) :; return ;;
        --trial) :; return ;;
        --type) _redisctl_words $'string\nlist\nset\nzset\nhash\nstream'; return ;;
        --undo-command) :; return ;;
        --until) :; return ;;
        --user) :; return ;;
        --value-file) _redisctl_file; return ;;
        --via) _redisctl_words $'auto\nport-forward\ndirect'; return ;;
        --wait) :; return ;;
        --work-dir) _redisctl_file; return ;;
        --write-port) :; return ;;
        -c | --container) :; return ;;
        -l | --selector) :; return ;;
        -n | --namespace) _redisctl_live; return ;;
        -o | --output) _redisctl_words $'table\nwide\njson\nyaml\nname\njsonpath=\ncustom-columns='; return ;;
    esac
    local flags1=$'--namespace\n--all-namespaces\n--selector\n--instance\n--node\n--host\n--sentinel\n--master-name\n--ignore\n--system\n--config\n--read-only\n--context\n--kubeconfig\n--as\n--as-group\n--request-timeout\n--tls-server-name\n--insecure-skip-tls-verify\n--via\n--tls\n--cacert\n--cert\n--key\n--sni\n--insecure\n--timeout\n--user\n--password-file\n--to-password-file\n--password-stdin\n--password-secret\n--sentinel-user\n--sentinel-password-file\n--sentinel-password-stdin\n--sentinel-password-secret\n--output\n--json\n--no-headers\n--color\n--quiet\n--verbose\n--help'
    local flags2=$'--output\n--json\n--no-headers\n--color\n--quiet\n--verbose\n--help'
    local flags3=$'--color\n--quiet\n--verbose\n--help'
    local flags4=$'--namespace\n--all-namespaces\n--selector\n--instance\n--node\n--host\n--sentinel\n--master-name\n--ignore\n--system\n--config\n--read-only\n--context\n--kubeconfig\n--as\n--as-group\n--request-timeout\n--tls-server-name\n--insecure-skip-tls-verify\n--via\n--tls\n--cacert\n--cert\n--key\n--sni\n--insecure\n--timeout\n--user\n--password-file\n--to-password-file\n--password-stdin\n--password-secret\n--sentinel-user\n--sentinel-password-file\n--sentinel-password-stdin\n--sentinel-password-secret\n--output\n--json\n--no-headers\n--fail-on\n--color\n--quiet\n--verbose\n--help'
    case $command in
        '') [[ $cur == -* ]] || _redisctl_words $'abort\naof-rewrite\nbackup\nbgsave\nbigkeys\nclients\ncompletion\nconfig\ndata\ndbsize\ndelete-check\ndoctor\ndrill\nevents\nexec\nexplain\nfailover\nflush\nforward\nguard\nhaproxy\nheal\nhelp\nhistory\ninfo\nkeys\nlabel\nlatency\nlogs\nmake-targets\nman\nmaster-info\nmemory\nmetrics\nmigrate\nmonitor\npassword\npersistence\nping\npods\npromote-replica\nreach\nreplica-lag\nreplication-info\nreport\nrestart\nrestore\nresume\nresync-replica\nreturn-home\nrole\nscale\nschema\nsentinel\nservices\nshell\nslowlog\nsnapshot\nstats\nstatus\nswitchover\nupgrade\nuri\nversion\nwait\nwatch' ;;
        abort | redis-abort)
            if [[ $cur == -* ]]; then _redisctl_words $'--forget\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        aof-rewrite | redis-aof-rewrite)
            if [[ $cur == -* ]]; then _redisctl_words $'--wait\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        backup-all | redis-backup-all | full-backup)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--compress\n--encrypt\n--passphrase-file\n--retain\n--retain-for\n--with-secrets\n--from'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        backup-aof | redis-backup-aof)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--compress\n--encrypt\n--passphrase-file\n--retain\n--retain-for\n--for\n--from\n--idle-timeout'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        backup-config | redis-backup-config)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--compress\n--encrypt\n--passphrase-file\n--retain\n--retain-for\n--with-secrets'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        backup-k8s | redis-backup-k8s | backup-k8s-resources)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--compress\n--encrypt\n--passphrase-file\n--retain\n--retain-for\n--with-secrets'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        backup-list | redis-backup-list)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--instance'$'\n'"$flags2"; else :; fi
            ;;
        backup-rdb | redis-backup-rdb | redis-backup)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--compress\n--encrypt\n--passphrase-file\n--retain\n--retain-for\n--stdout\n--from\n--idle-timeout\n--dry-run'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        backup-show | redis-backup-show)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--passphrase-file\n--into'$'\n'"$flags3"; else :; fi
            ;;
        backup-verify | redis-backup-verify)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--passphrase-file\n--server'$'\n'"$flags2"; else _redisctl_file; fi
            ;;
        bgsave | redis-bgsave | save)
            if [[ $cur == -* ]]; then _redisctl_words $'--wait\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        bigkeys | redis-bigkeys)
            if [[ $cur == -* ]]; then _redisctl_words $'--top\n--db\n--rate'$'\n'"$flags1"; else :; fi
            ;;
        clients | redis-clients)
            if [[ $cur == -* ]]; then _redisctl_words $'--by\n--top'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        completion)
            if [[ $cur == -* ]]; then _redisctl_words "$flags3"; else _redisctl_words $'bash\nzsh\nfish'; fi
            ;;
        config-diff | redis-config-diff)
            if [[ $cur == -* ]]; then _redisctl_words $'--own'$'\n'"$flags4"; else :; fi
            ;;
        config-get | redis-config-get | redis-config)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else :; fi
            ;;
        config-origin | redis-config-origin)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else :; fi
            ;;
        config-set | redis-config-set)
            if [[ $cur == -* ]]; then _redisctl_words $'--value-stdin\n--value-file\n--rewrite\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        data-diff | redis-data-diff)
            if [[ $cur == -* ]]; then _redisctl_words $'--all\n--sample\n--rate\n--limit\n--wait\n--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        dbsize | redis-dbsize)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        delete-check | redis-delete-check)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir'$'\n'"$flags4"; else _redisctl_words $'instance\ncrd\nnamespace'; fi
            ;;
        doctor | redis-doctor | health)
            if [[ $cur == -* ]]; then _redisctl_words "$flags4"; else _redisctl_live; fi
            ;;
        drill-allow | redis-drill-allow)
            if [[ $cur == -* ]]; then _redisctl_words $'--for\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        drill-hang | redis-drill-hang)
            if [[ $cur == -* ]]; then _redisctl_words $'--expect\n--client\n--baseline\n--settle\n--override\n--hold\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        drill-isolate | redis-drill-isolate)
            if [[ $cur == -* ]]; then _redisctl_words $'--expect\n--client\n--baseline\n--settle\n--override\n--hold\n--fault-command\n--undo-command\n--give-up\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        drill-kill | redis-drill-kill)
            if [[ $cur == -* ]]; then _redisctl_words $'--expect\n--client\n--baseline\n--settle\n--override\n--hold\n--fault-command\n--undo-command\n--give-up\n--backups\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        drill-list | redis-drill-list)
            if [[ $cur == -* ]]; then _redisctl_words "$flags2"; else :; fi
            ;;
        drill-show | redis-drill-show)
            if [[ $cur == -* ]]; then _redisctl_words "$flags2"; else :; fi
            ;;
        drill-stop | redis-drill-stop)
            if [[ $cur == -* ]]; then _redisctl_words $'--expect\n--client\n--baseline\n--settle\n--override\n--hold\n--fault-command\n--undo-command\n--give-up\n--backups\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        drill-switch | redis-drill-switch)
            if [[ $cur == -* ]]; then _redisctl_words $'--expect\n--client\n--baseline\n--settle\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        events | redis-events)
            if [[ $cur == -* ]]; then _redisctl_words $'--follow\n--warnings'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        exec | redis-exec | cli)
            if [[ $cur == -* ]]; then _redisctl_words $'--master\n--replicas\n--all\n--db\n--value-file\n--confirm'$'\n'"$flags1"; else :; fi
            ;;
        explain)
            if [[ $cur == -* ]]; then _redisctl_words "$flags2"; else _redisctl_words $'NODE_UNREACHABLE\nNODE_NOT_RUNNING\nNODE_DENIED\nNODE_ERROR\nLOADING\nSAME_PROCESS\nMIXED_VERSIONS\nCLUSTER_MODE\nREPLICA_LINK_DOWN\nREPLICA_SYNCING\nREPLICA_ON_OTHER_HISTORY\nREPLICA_OF_REPLICA\nREPLICATION_LOOP\nSELF_FOLLOWING\nORPHAN\nOTHER_SYSTEM\nMASTER_TERMINATING\nWRITABLE_REPLICA\nREPLICA_DATA_DIFFERS\nLAG_OVER_LIMIT\nLAG_UNKNOWN\nNO_REPLICAS\nFAILOVER_IN_PROGRESS\nNO_MASTER\nRESTORE_UNFINISHED\nCHANGE_UNFINISHED\nCHANGE_LEFTOVER\nCHANGE_UNDER_WAY\nSPLIT_BRAIN\nUNRELATED_MASTERS\nMASTER_DISAGREEMENT\nHOME_DRIFT\nROLE_LABEL_MISMATCH\nSENTINEL_DISAGREEMENT\nSENTINEL_MASTER_DOWN\nSENTINEL_NO_QUORUM\nSENTINEL_LINK_DOWN\nSENTINEL_TIMEOUT\nSENTINEL_GHOSTS\nSENTINEL_WATCHES_NOTHING\nSENTINEL_CANNOT_FAIL_OVER\nSENTINEL_CROSSED\nSENTINEL_DEAD_ADDRESS\nSENTINEL_LOOPBACK\nSENTINEL_TILT\nSENTINEL_DRIFT\nSENTINEL_EPOCHS\nSENTINEL_QUORUM\nSENTINEL_UNKNOWN_PEER\nSENTINEL_SAME_ID\nSENTINEL_FAILOVER\nOPERATOR_STANDS_STILL\nOPERATOR_WAITS\nOPERATOR_COUNT\nOPERATOR_RESOURCE_MISSING\nOPERATOR_RESOURCE_UNKNOWN\nOPERATOR_CONFIG_DIFFERS\nAOF_NOT_LOADED\nOPERATOR_BOOTSTRAP_PORT\nOPERATOR_NOT_READY\nOPERATOR_FORBIDDEN\nOPERATOR_UNKNOWN\nSERVICE_ROUTES_TO_REPLICA\nSERVICE_WITHOUT_ENDPOINTS\nPROXY_DOWN\nHELPER_NOT_READY\nSERVICES_UNKNOWN\nCONDITION_UNKNOWN\nUPGRADE_UNFINISHED\nMASTER_NOT_PERSISTENT\nSAVE_FAILED\nAOF_WRITE_FAILED\nAOF_REWRITE_FAILED\nEVICTS_KEYS\nMEMORY_NEARLY_FULL\nLIMIT_NEARLY_REACHED\nFORK_MAY_NOT_FIT\nOOM_KILLED\nCONTAINER_RESTARTED\nDATA_WITHOUT_VOLUME\nWRITES_TO_REPLICA\nWRITES_REFUSED\nREPLICA_CANNOT_LOG_IN\nMASTER_CANNOT_LOG_IN\nLINK_MISCONFIGURED\nCANDIDATE_DIFFERS\nCERTIFICATE_EXPIRES\nMAXCLIENTS_NEARLY_REACHED\nCONFIG_NOT_SAVED\nREPLICA_EMPTY\nREPLICA_LAGS\nBACKLOG_SHORT\nFULL_COPIES\nSETTINGS_DIFFER\nFAILOVER_CAN_LOSE_WRITES\nNO_PASSWORD\nNAME_NOT_IN_DNS\nPOD_NOT_SCHEDULED\nINIT_CONTAINER_FAILED\nSIDECAR_NOT_RUNNING\nPOLICY_FORBIDS_LINK\nMIGRATION_DIVERGED\nMIGRATION_LINK_DOWN\nMIGRATION_CLIENTS_LEFT\nMIGRATION_UNDER_WAY\nMIGRATION_FINISHED\nHAPROXY_NO_BACKEND\nHAPROXY_NO_ROLE_CHECK\nHAPROXY_NOT_CHECKED\nHAPROXY_NO_AUTH\nHAPROXY_BARE_VARIABLE\nHAPROXY_CHECK_FAILS\nHAPROXY_NO_TLS\nHAPROXY_HTTP_MODE\nHAPROXY_SESSIONS_STAY\nHAPROXY_NO_RESOLVERS\nHAPROXY_INIT_ADDR\nHAPROXY_MISSING_NODE\nHAPROXY_UNKNOWN_SERVER\nHAPROXY_SLOW_CHECK\nHAPROXY_LONG_INTERVAL\nHAPROXY_TLS_TIMEOUT\nHAPROXY_PASSWORD_IN_FILE\nHAPROXY_TWO_MASTERS\nHAPROXY_SHORT_TIMEOUT\nHAPROXY_EXTERNAL_CHECK\nHAPROXY_STRANGE_ADDRESS\nHAPROXY_POD_IP\nHAPROXY_PASSWORD_UNREAD\nHAPROXY_PASSWORDS_DIFFER\nHAPROXY_PASSWORD_QUOTES\nHAPROXY_PLAIN_CLIENTS\nHAPROXY_UNVERIFIED\nCLIENTS_NO_MASTER\nCLIENTS_FOLLOW_NO_SWITCH\nCLIENTS_SERVICE_ASTRAY\nCLIENTS_CERTIFICATE_NAME\nCLIENTS_POD_IP\nCLIENTS_FEW_SENTINELS\nCLIENTS_SENTINEL_OPEN\nCLIENTS_SENTINEL_BLIND\nCLIENTS_PASSWORDS_DIFFER\nCLIENTS_MUST_RETRY\nCLIENTS_PROXY\nCLIENTS_INSIDE_ONLY\nCLIENTS_CANNOT_REACH\nCLIENTS_NO_REPLICA\nCLIENTS_NO_WAY_IN\nCLIENTS_SENTINELS_TELL_INSIDE\nBACKUP_NOT_COUNTED\nBACKUP_NO_CHECKSUM\nBACKUP_OF_NAMESAKE\nBACKUP_SHRUNK\nBACKUP_UNFINISHED\nSNAPSHOT_AS_AFTER_A_CRASH\nDELETE_WITHOUT_BACKUP\nDELETE_TAKES_OTHERS\nDELETE_LOSES_DATA\nDELETE_HAS_CLIENTS\nDRILL_LOST_WRITES\nDRILL_EMPTIED\nDRILL_TWO_MASTERS\nMANIFEST_REFUSED\nMANIFEST_SEVERAL_MASTERS\nMANIFEST_DROPS_PASSWORD\nMANIFEST_MOVES_SERVICE\nMANIFEST_REMOVES_MASTER\nMANIFEST_AUTOSCALES\nBUSY\nCLUSTERDOWN\nDENIED\nINPROG\nMASTERDOWN\nMISCONF\nMOVED\nNOAUTH\nNOGOODSLAVE\nNOMASTERLINK\nNOPERM\nNOQUORUM\nNOREPLICAS\nOOM\nREADONLY\nUNBLOCKED\nWRONGPASS'; fi
            ;;
        failover | redis-failover | force-failover)
            if [[ $cur == -* ]]; then _redisctl_words $'--promote\n--avoid\n--from\n--engine\n--hold\n--override\n--handover-timeout\n--settle\n--keep-services\n--no-probe\n--accept-data-loss\n--delete-old-pod\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        flush | redis-flush | flushall | flushdb)
            if [[ $cur == -* ]]; then _redisctl_words $'--db\n--all\n--async\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        forward | redis-forward | port-forward)
            if [[ $cur == -* ]]; then _redisctl_words $'--interval\n--duration'$'\n'"$flags1"; else :; fi
            ;;
        guard | redis-guard)
            if [[ $cur == -* ]]; then _redisctl_words $'--interval\n--failover-after\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        haproxy-check | redis-haproxy-check)
            if [[ $cur == -* ]]; then _redisctl_words $'--offline'$'\n'"$flags4"; else _redisctl_file; fi
            ;;
        haproxy-generate | redis-haproxy-generate)
            if [[ $cur == -* ]]; then _redisctl_words $'--write-port\n--read-port\n--bind\n--interval\n--password-variable\n--with-secrets\n--certificates\n--bind-tls\n--cluster-domain'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        heal | redis-heal)
            if [[ $cur == -* ]]; then _redisctl_words $'--apply\n--keep\n--give-up\n--max-saved\n--read-timeout\n--wait\n--no-probe\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        help)
            if [[ $cur == -* ]]; then _redisctl_words "$flags3"; else _redisctl_words $'abort\naof-rewrite\nbackup\nbgsave\nbigkeys\nclients\ncompletion\nconfig\ndata\ndbsize\ndelete-check\ndoctor\ndrill\nevents\nexec\nexplain\nfailover\nflush\nforward\nguard\nhaproxy\nheal\nhelp\nhistory\ninfo\nkeys\nlabel\nlatency\nlogs\nmake-targets\nman\nmaster-info\nmemory\nmetrics\nmigrate\nmonitor\npassword\npersistence\nping\npods\npromote-replica\nreach\nreplica-lag\nreplication-info\nreport\nrestart\nrestore\nresume\nresync-replica\nreturn-home\nrole\nscale\nschema\nsentinel\nservices\nshell\nslowlog\nsnapshot\nstats\nstatus\nswitchover\nupgrade\nuri\nversion\nwait\nwatch\nall\nexit-codes\nflags'; fi
            ;;
        history | redis-history)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        info | redis-info)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else :; fi
            ;;
        keys | redis-keys)
            if [[ $cur == -* ]]; then _redisctl_words $'--limit\n--db\n--type'$'\n'"$flags1"; else :; fi
            ;;
        label-sync | redis-label-sync)
            if [[ $cur == -* ]]; then _redisctl_words $'--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        latency | redis-latency)
            if [[ $cur == -* ]]; then _redisctl_words $'--duration\n--interval'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        logs | redis-logs)
            if [[ $cur == -* ]]; then _redisctl_words $'--follow\n--since\n--tail\n--previous\n--container\n--sentinels\n--operator'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        make-targets)
            if [[ $cur == -* ]]; then _redisctl_words "$flags2"; else :; fi
            ;;
        man)
            if [[ $cur == -* ]]; then _redisctl_words "$flags3"; else _redisctl_words $'redisctl.1\nredisctl-abort.1\nredisctl-aof-rewrite.1\nredisctl-backup-all.1\nredisctl-backup-aof.1\nredisctl-backup-config.1\nredisctl-backup-k8s.1\nredisctl-backup-list.1\nredisctl-backup-rdb.1\nredisctl-backup-show.1\nredisctl-backup-verify.1\nredisctl-bgsave.1\nredisctl-bigkeys.1\nredisctl-clients.1\nredisctl-completion.1\nredisctl-config-diff.1\nredisctl-config-get.1\nredisctl-config-origin.1\nredisctl-config-set.1\nredisctl-data-diff.1\nredisctl-dbsize.1\nredisctl-delete-check.1\nredisctl-doctor.1\nredisctl-drill-allow.1\nredisctl-drill-hang.1\nredisctl-drill-isolate.1\nredisctl-drill-kill.1\nredisctl-drill-list.1\nredisctl-drill-show.1\nredisctl-drill-stop.1\nredisctl-drill-switch.1\nredisctl-events.1\nredisctl-exec.1\nredisctl-explain.1\nredisctl-failover.1\nredisctl-flush.1\nredisctl-forward.1\nredisctl-guard.1\nredisctl-haproxy-check.1\nredisctl-haproxy-generate.1\nredisctl-heal.1\nredisctl-help.1\nredisctl-history.1\nredisctl-info.1\nredisctl-keys.1\nredisctl-label-sync.1\nredisctl-latency.1\nredisctl-logs.1\nredisctl-make-targets.1\nredisctl-man.1\nredisctl-master-info.1\nredisctl-memory.1\nredisctl-metrics.1\nredisctl-metrics-rules.1\nredisctl-migrate-back.1\nredisctl-migrate-cancel.1\nredisctl-migrate-finish.1\nredisctl-migrate-relay.1\nredisctl-migrate-start.1\nredisctl-migrate-status.1\nredisctl-migrate-switch.1\nredisctl-monitor.1\nredisctl-password-rotate.1\nredisctl-password-sync.1\nredisctl-persistence.1\nredisctl-ping.1\nredisctl-pods.1\nredisctl-promote-replica.1\nredisctl-reach.1\nredisctl-replica-lag.1\nredisctl-replication-info.1\nredisctl-report.1\nredisctl-restart.1\nredisctl-restore-all.1\nredisctl-restore-aof.1\nredisctl-restore-config.1\nredisctl-restore-rdb.1\nredisctl-resume.1\nredisctl-resync-replica.1\nredisctl-return-home.1\nredisctl-role.1\nredisctl-scale-replicas.1\nredisctl-scale-sentinels.1\nredisctl-schema.1\nredisctl-sentinel.1\nredisctl-sentinel-check.1\nredisctl-sentinel-reset.1\nredisctl-sentinel-set.1\nredisctl-sentinel-sync.1\nredisctl-services.1\nredisctl-shell.1\nredisctl-slowlog.1\nredisctl-snapshot-create.1\nredisctl-snapshot-list.1\nredisctl-snapshot-restore.1\nredisctl-stats.1\nredisctl-status.1\nredisctl-switchover.1\nredisctl-upgrade-check.1\nredisctl-upgrade-manifests.1\nredisctl-upgrade-rollback.1\nredisctl-upgrade-run.1\nredisctl-upgrade-verify.1\nredisctl-uri.1\nredisctl-version.1\nredisctl-wait.1\nredisctl-watch.1\nredisctl-exit-codes.7\ncommands.md\nexit-codes.md\nfindings.md\nsettings.md'; fi
            ;;
        master-info | redis-master-info | master)
            if [[ $cur == -* ]]; then _redisctl_words "$flags4"; else _redisctl_live; fi
            ;;
        memory | redis-memory | memory-stats)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        metrics | redis-metrics)
            if [[ $cur == -* ]]; then _redisctl_words $'--serve\n--backups'$'\n'"$flags1"; else _redisctl_words $'rules'; fi
            ;;
        metrics-rules | redis-metrics-rules)
            if [[ $cur == -* ]]; then _redisctl_words $'--kubernetes\n--max-bytes\n--max-age'$'\n'"$flags2"; else :; fi
            ;;
        migrate-back | redis-migrate-back)
            if [[ $cur == -* ]]; then _redisctl_words $'--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig\n--engine\n--override\n--handover-timeout\n--no-probe\n--keep-services\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        migrate-cancel | redis-migrate-cancel)
            if [[ $cur == -* ]]; then _redisctl_words $'--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        migrate-finish | redis-migrate-finish)
            if [[ $cur == -* ]]; then _redisctl_words $'--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        migrate-relay | redis-migrate-relay)
            if [[ $cur == -* ]]; then _redisctl_words $'--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        migrate-start | redis-migrate-start)
            if [[ $cur == -* ]]; then _redisctl_words $'--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig\n--to-sentinel\n--copy-users\n--copy-settings\n--replace-all\n--link\n--override\n--wait\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        migrate-status | redis-migrate-status)
            if [[ $cur == -* ]]; then _redisctl_words $'--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig'$'\n'"$flags4"; else _redisctl_live; fi
            ;;
        migrate-switch | redis-migrate-switch)
            if [[ $cur == -* ]]; then _redisctl_words $'--to-host\n--to-namespace\n--to-instance\n--to-context\n--to-kubeconfig\n--engine\n--override\n--handover-timeout\n--no-probe\n--keep-services\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        monitor | redis-monitor)
            if [[ $cur == -* ]]; then _redisctl_words $'--duration\n--max\n--master\n--values'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        password-rotate | redis-password-rotate)
            if [[ $cur == -* ]]; then _redisctl_words $'--new-password-file\n--acl-user\n--sentinels\n--finish\n--trial\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        password-sync | redis-password-sync)
            if [[ $cur == -* ]]; then _redisctl_words $'--copy-user\n--like\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        persistence | redis-persistence | lastsave)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        ping | redis-ping)
            if [[ $cur == -* ]]; then _redisctl_words "$flags4"; else _redisctl_live; fi
            ;;
        pods | redis-pods | describe)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        promote-replica | redis-promote-replica | promote)
            if [[ $cur == -* ]]; then _redisctl_words $'--avoid\n--from\n--engine\n--hold\n--override\n--handover-timeout\n--settle\n--keep-services\n--no-probe\n--accept-data-loss\n--delete-old-pod\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        reach | redis-reach)
            if [[ $cur == -* ]]; then _redisctl_words $'--from\n--label\n--image\n--wait'$'\n'"$flags4"; else _redisctl_live; fi
            ;;
        replica-lag | redis-replica-lag | lag)
            if [[ $cur == -* ]]; then _redisctl_words $'--max-bytes\n--max-seconds'$'\n'"$flags4"; else _redisctl_live; fi
            ;;
        replication-info | redis-replication-info | replication | topology)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        report | redis-report)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else :; fi
            ;;
        restart | redis-restart)
            if [[ $cur == -* ]]; then _redisctl_words $'--container\n--wait\n--max-bytes\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        restore-all | redis-restore-all | disaster-recovery)
            if [[ $cur == -* ]]; then _redisctl_words $'--merge\n--replace-all\n--dir\n--no-safety-backup\n--override\n--passphrase-file\n--server\n--wait\n--resume\n--rewrite\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_file; fi
            ;;
        restore-aof | redis-restore-aof)
            if [[ $cur == -* ]]; then _redisctl_words $'--merge\n--replace-all\n--dir\n--no-safety-backup\n--override\n--passphrase-file\n--server\n--wait\n--until\n--work-dir\n--load-wait\n--truncated\n--replay\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_file; fi
            ;;
        restore-config | redis-restore-config)
            if [[ $cur == -* ]]; then _redisctl_words $'--dir\n--passphrase-file\n--rewrite\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        restore-rdb | redis-restore-rdb | redis-restore)
            if [[ $cur == -* ]]; then _redisctl_words $'--merge\n--replace-all\n--dir\n--no-safety-backup\n--override\n--passphrase-file\n--server\n--wait\n--resume\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_file; fi
            ;;
        resume | redis-resume)
            if [[ $cur == -* ]]; then _redisctl_words $'--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        resync-replica | redis-resync-replica | resync)
            if [[ $cur == -* ]]; then _redisctl_words $'--full\n--wait\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        return-home | redis-return-home | failback)
            if [[ $cur == -* ]]; then _redisctl_words $'--avoid\n--from\n--engine\n--hold\n--override\n--handover-timeout\n--settle\n--keep-services\n--no-probe\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        role | redis-role)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        scale-replicas | redis-scale-replicas)
            if [[ $cur == -* ]]; then _redisctl_words $'--wait\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        scale-sentinels | redis-scale-sentinels)
            if [[ $cur == -* ]]; then _redisctl_words $'--wait\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        schema)
            if [[ $cur == -* ]]; then _redisctl_words "$flags3"; else _redisctl_words $'AofRewrite\nBackgroundSave\nBackup\nBackupCheck\nBackupList\nBackupPlan\nBigKeys\nClientSettings\nClients\nConfig\nConfigChange\nConfigDiff\nConfigOrigin\nConfigRestore\nDataDiff\nDatabaseSizes\nDeleteCheck\nDoctor\nDrillReport\nEvent\nExec\nExplanation\nFlush\nForwardEvent\nHaproxyCheck\nHaproxyConfig\nHistory\nInfo\nKeys\nKubernetesEvent\nKubernetesEvents\nLatency\nLogLine\nMakeTargets\nManifestCheck\nMasterInfo\nMemory\nMetrics\nMetricsRules\nMigrationStatus\nMonitorLine\nOperationResult\nPersistence\nPing\nPlan\nPodList\nReach\nReplicaLag\nReplicationInfo\nRole\nSentinelView\nServices\nShell\nSlowLog\nSnapshot\nSnapshotList\nStats\nStatus\nUpgradeCheck\nUpgradeVerify\nVersion\nWait\nWatchEvent'; fi
            ;;
        sentinel | redis-sentinel)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_words $'masters\nreplicas\nsentinels\ncheck\nreset\nset\nsync'; fi
            ;;
        sentinel-check | redis-sentinel-check)
            if [[ $cur == -* ]]; then _redisctl_words "$flags4"; else _redisctl_live; fi
            ;;
        sentinel-reset | redis-sentinel-reset)
            if [[ $cur == -* ]]; then _redisctl_words $'--wait\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        sentinel-set | redis-sentinel-set)
            if [[ $cur == -* ]]; then _redisctl_words $'--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        sentinel-sync | redis-sentinel-sync)
            if [[ $cur == -* ]]; then _redisctl_words $'--like\n--wait\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        services | redis-services)
            if [[ $cur == -* ]]; then _redisctl_words "$flags4"; else _redisctl_live; fi
            ;;
        shell | redis-shell | bash)
            if [[ $cur == -* ]]; then _redisctl_words $'--container\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        slowlog | redis-slowlog)
            if [[ $cur == -* ]]; then _redisctl_words $'--limit\n--by-command'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        snapshot-create | redis-snapshot-create | create-pvc-snapshot)
            if [[ $cur == -* ]]; then _redisctl_words $'--class\n--wait\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        snapshot-list | redis-snapshot-list)
            if [[ $cur == -* ]]; then _redisctl_words "$flags1"; else _redisctl_live; fi
            ;;
        snapshot-restore | redis-snapshot-restore | restore-from-pvc-snapshot)
            if [[ $cur == -* ]]; then _redisctl_words $'--merge\n--replace-all\n--dir\n--no-safety-backup\n--override\n--passphrase-file\n--server\n--wait\n--load-wait\n--storage-class\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else :; fi
            ;;
        stats | redis-stats | top)
            if [[ $cur == -* ]]; then _redisctl_words $'--over\n--watch\n--duration'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        status | redis-status | check-replication)
            if [[ $cur == -* ]]; then _redisctl_words $'--mermaid'$'\n'"$flags4"; else _redisctl_live; fi
            ;;
        switchover | redis-switchover)
            if [[ $cur == -* ]]; then _redisctl_words $'--promote\n--avoid\n--from\n--engine\n--hold\n--override\n--handover-timeout\n--settle\n--keep-services\n--no-probe\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        upgrade-check | redis-upgrade-check | pre-upgrade-check)
            if [[ $cur == -* ]]; then _redisctl_words $'--max-bytes\n--dir\n--max-age'$'\n'"$flags4"; else _redisctl_live; fi
            ;;
        upgrade-manifests | redis-upgrade-manifests)
            if [[ $cur == -* ]]; then _redisctl_words "$flags4"; else _redisctl_file; fi
            ;;
        upgrade-rollback | redis-upgrade-rollback)
            if [[ $cur == -* ]]; then _redisctl_words $'--container\n--wait\n--max-bytes\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        upgrade-run | redis-upgrade-run)
            if [[ $cur == -* ]]; then _redisctl_words $'--image\n--container\n--wait\n--max-bytes\n--override\n--dry-run\n--yes\n--confirm\n--step'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        upgrade-verify | redis-upgrade-verify | post-upgrade-check | validate-upgrade)
            if [[ $cur == -* ]]; then _redisctl_words $'--max-bytes\n--fewer-keys'$'\n'"$flags4"; else _redisctl_file; fi
            ;;
        uri | redis-uri)
            if [[ $cur == -* ]]; then _redisctl_words $'--for\n--database\n--reads\n--outside\n--haproxy\n--haproxy-tls\n--with-secrets'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        version | redis-version)
            if [[ $cur == -* ]]; then _redisctl_words $'--client'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        wait | redis-wait)
            if [[ $cur == -* ]]; then _redisctl_words $'--for\n--interval'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        watch | redis-watch)
            if [[ $cur == -* ]]; then _redisctl_words $'--interval\n--duration'$'\n'"$flags1"; else _redisctl_live; fi
            ;;
        backup)
            [[ $cur == -* ]] || _redisctl_words $'all\naof\nconfig\nk8s\nlist\nrdb\nshow\nverify'
            ;;
        config)
            [[ $cur == -* ]] || _redisctl_words $'diff\nget\norigin\nset'
            ;;
        data)
            [[ $cur == -* ]] || _redisctl_words $'diff'
            ;;
        drill)
            [[ $cur == -* ]] || _redisctl_words $'allow\nhang\nisolate\nkill\nlist\nshow\nstop\nswitch'
            ;;
        haproxy)
            [[ $cur == -* ]] || _redisctl_words $'check\ngenerate'
            ;;
        label)
            [[ $cur == -* ]] || _redisctl_words $'sync'
            ;;
        migrate)
            [[ $cur == -* ]] || _redisctl_words $'back\ncancel\nfinish\nrelay\nstart\nstatus\nswitch'
            ;;
        password)
            [[ $cur == -* ]] || _redisctl_words $'rotate\nsync'
            ;;
        restore)
            [[ $cur == -* ]] || _redisctl_words $'all\naof\nconfig\nrdb'
            ;;
        scale)
            [[ $cur == -* ]] || _redisctl_words $'replicas\nsentinels'
            ;;
        snapshot)
            [[ $cur == -* ]] || _redisctl_words $'create\nlist\nrestore'
            ;;
        upgrade)
            [[ $cur == -* ]] || _redisctl_words $'check\nmanifests\nrollback\nrun\nverify'
            ;;
    esac
}

complete -F _redisctl redisctl
