groups:
- name: redisctl
  rules:
  - alert: RedisNoMaster
    expr: "label_join(label_join(label_join(max without (namespace, instance, pod) (redisctl_finding{severity=~'critical', code=~'NO_MASTER'}), 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "1m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has no master"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisTwoMasters
    expr: "label_join(label_join(label_join(max without (namespace, instance, pod) (redisctl_finding{severity=~'critical', code=~'SPLIT_BRAIN|UNRELATED_MASTERS'}) unless on (redis_namespace, redis_instance) redisctl_finding{severity='critical', code=~'NO_MASTER'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "1m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has several masters"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisSentinelsWithoutMajority
    expr: "label_join(label_join(label_join(max without (namespace, instance, pod) (redisctl_finding{severity=~'critical', code=~'SENTINEL_NO_QUORUM'}) unless on (redis_namespace, redis_instance) redisctl_finding{severity='critical', code=~'NO_MASTER|SPLIT_BRAIN|UNRELATED_MASTERS'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "2m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has too few Sentinels for a failover"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisNodeDown
    expr: "label_join(label_join(label_join(max without (namespace, instance, pod) (redisctl_finding{severity=~'critical|warning', code=~'NODE_UNREACHABLE|NODE_NOT_RUNNING|NODE_DENIED|NODE_ERROR'}) unless on (redis_namespace, redis_instance) redisctl_finding{severity='critical', code=~'NO_MASTER|SPLIT_BRAIN|UNRELATED_MASTERS|SENTINEL_NO_QUORUM'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "2m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has a node that does not answer: {{ $labels.redis_pod }}"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisReplicaLinkDown
    expr: "label_join(label_join(label_join(max without (namespace, instance, pod) (redisctl_finding{severity=~'critical', code=~'REPLICA_LINK_DOWN'}) unless on (redis_namespace, redis_instance) redisctl_finding{severity='critical', code=~'NO_MASTER|SPLIT_BRAIN|UNRELATED_MASTERS|SENTINEL_NO_QUORUM|NODE_UNREACHABLE|NODE_NOT_RUNNING|NODE_DENIED|NODE_ERROR'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "2m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has a replica that is disconnected from its master: {{ $labels.redis_pod }}"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisCriticalFinding
    expr: "label_join(label_join(label_join(max without (namespace, instance, pod) (redisctl_finding{severity='critical', code!~'NO_MASTER|SPLIT_BRAIN|UNRELATED_MASTERS|SENTINEL_NO_QUORUM|NODE_UNREACHABLE|NODE_NOT_RUNNING|NODE_DENIED|NODE_ERROR|REPLICA_LINK_DOWN'}) unless on (redis_namespace, redis_instance) redisctl_finding{severity='critical', code=~'NO_MASTER|SPLIT_BRAIN|UNRELATED_MASTERS|SENTINEL_NO_QUORUM|NODE_UNREACHABLE|NODE_NOT_RUNNING|NODE_DENIED|NODE_ERROR|REPLICA_LINK_DOWN'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "5m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has a critical problem: {{ $labels.code }}"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisReplicaMissing
    expr: "label_join(label_join(label_join(max by (redis_namespace, redis_instance) (redis_connected_slaves{role='master', redis_instance!=''}) < floor(quantile_over_time(0.5, max by (redis_namespace, redis_instance) (redis_connected_slaves{role='master', redis_instance!=''})[1d:1m])) unless on (redis_namespace, redis_instance) redisctl_finding{code=~'NO_MASTER|SPLIT_BRAIN|UNRELATED_MASTERS|SENTINEL_NO_QUORUM|NODE_UNREACHABLE|NODE_NOT_RUNNING|NODE_DENIED|NODE_ERROR|REPLICA_LINK_DOWN'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "5m"
    labels:
      severity: warning
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has fewer replicas than usual"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisReplicaLag
    expr: "label_join(label_join(label_join(max by (redis_namespace, redis_instance) (redis_master_repl_offset{role='master', redis_instance!=''}) - on (redis_namespace, redis_instance) group_right max without (namespace, instance, pod) (redis_slave_repl_offset) > 10485760 unless on (redis_namespace, redis_instance) redisctl_finding{severity='critical', code=~'NO_MASTER|SPLIT_BRAIN|UNRELATED_MASTERS|SENTINEL_NO_QUORUM|NODE_UNREACHABLE|NODE_NOT_RUNNING|NODE_DENIED|NODE_ERROR|REPLICA_LINK_DOWN'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "5m"
    labels:
      severity: warning
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has a lagging replica: {{ $labels.redis_pod }}, {{ $value | humanize1024 }}B"
      description: "redisctl replication-info{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisBackupTooOld
    expr: "label_join(label_join(label_join(time() - max without (namespace, instance, pod) (max_over_time(redisctl_last_backup_timestamp_seconds[15m])) > 93600, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "10m"
    labels:
      severity: warning
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has no recent complete backup"
      description: "redisctl backup rdb{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisRecordingStalled
    expr: "label_join(label_join(label_join(time() - max without (namespace, instance, pod) (redisctl_last_recording_timestamp_seconds) > 150 < 86400 or time() - max without (namespace, instance, pod) (redisctl_last_recording_timestamp_seconds) > 150 and on (redis_namespace, redis_instance) redisctl_backup_store_up{store='recordings'}, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "1m"
    labels:
      severity: warning
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} is no longer recorded: read the recorder's log"
      description: "redisctl status{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisBackupStoreUnreadable
    expr: "label_join(label_join(label_join(max without (namespace, instance, pod) (redisctl_backup_store_up) == 0, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "10m"
    labels:
      severity: warning
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has {{ $labels.store }} of unknown age"
      description: the log of redisctl metrics --serve says why the store cannot be read
  - alert: RedisGuardAlarm
    expr: "label_join(label_join(label_join(max by (redis_namespace, redis_instance, code) (redisctl_guard_alarm{code!='WRITES_LOST'}), 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "2m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has a problem that its guard cannot repair: {{ $labels.code }}"
      description: "redisctl status{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisWritesLost
    expr: "label_join(label_join(label_join(max by (redis_namespace, redis_instance) (redisctl_guard_alarm{code='WRITES_LOST'} or redisctl_finding{code='WRITES_LOST'}), 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "0m"
    labels:
      severity: warning
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has lost acknowledged writes in a failover or a restart"
      description: "redisctl status{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisGuardNotObserving
    expr: "label_join(label_join(label_join(time() - max by (redis_namespace, redis_instance) (max_over_time(redisctl_guard_last_observation_timestamp_seconds{redis_instance!=''}[1d])) > 180, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "2m"
    labels:
      severity: critical
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} has no working guard"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisGuardCannotFence
    expr: "label_join(label_join(label_join(max by (redis_namespace, redis_instance) (redisctl_guard_can_fence) == 0, 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "30m"
    labels:
      severity: warning
    annotations:
      summary: "{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }} would need a person if the master's Kubernetes node failed"
      description: "redisctl doctor{{ if $labels.redis_namespace }} -n {{ $labels.redis_namespace }} --instance {{ $labels.redis_instance }}{{ else }} with the same --host or --sentinel flags as redisctl metrics{{ end }}"
  - alert: RedisMetricsMissing
    expr: "label_join(label_join(label_join((max by (redis_namespace, redis_instance) (max_over_time(redisctl_up{redis_instance!=''}[1d])) unless on (redis_namespace, redis_instance) redisctl_up == 1) or (absent(redisctl_up) unless on () max by (redis_namespace, redis_instance) (max_over_time(redisctl_up{redis_instance!=''}[1d]))), 'namespace', '', 'redis_namespace'), 'instance', '', 'redis_instance'), 'pod', '', 'redis_pod')"
    for: "10m"
    labels:
      severity: critical
    annotations:
      summary: "{{ if $labels.redis_instance }}{{ with $labels.redis_namespace }}{{ . }}/{{ end }}{{ $labels.redis_instance }}{{ else }}Redis{{ end }} has no metrics, so no other alert can fire"
      description: check the pod or process that runs redisctl metrics --serve
  - alert: RedisMetricsOutdated
    expr: "max by (namespace, instance) (redisctl_up{redis_instance=''} or redisctl_guard_active{redis_instance=''})"
    for: "10m"
    labels:
      severity: warning
    annotations:
      summary: "the metrics of {{ $labels.instance }} lack the label redis_instance, which alerts need"
      description: upgrade its exporter and its guard
