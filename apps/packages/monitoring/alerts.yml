# Prometheus alerting rules. They expect the members under job="lockstep". Validate changes with `promtool check rules`.
groups:
  - name: lockstep
    rules:
      - alert: LockstepNoLeader
        expr: max by (job) (etcd_server_has_leader{job="lockstep"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: The cluster has no leader and cannot accept writes
          description: A majority of the members must be running and able to reach each other. Start the members that are down.
      - alert: LockstepWritesRefused
        expr: max by (job, alarm_type) (etcd_debugging_server_alarms{job="lockstep"}) > 0
        labels: {severity: critical}
        annotations:
          summary: 'Writes are rejected because of a {{ $labels.alarm_type }} alarm'
          description: 'For NOSPACE, compact the key-value store or erase rows of the service, and then run lockstep alarm disarm. For CORRUPT, replace the member that lockstep status shows.'
      - alert: LockstepMemberDown
        expr: up{job="lockstep"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} is down or unreachable'
          description: Prometheus cannot scrape this member. The cluster keeps serving as long as the other members form a quorum.
      - alert: LockstepStoreNearlyFull
        expr: etcd_mvcc_db_total_size_in_use_in_bytes{job="lockstep"} / (etcd_server_quota_backend_bytes{job="lockstep"} > 0) > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The store of {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota'
          description: Compact old revisions, or raise --quota-backend-bytes. When the store reaches the quota, all members reject puts.
      - alert: LockstepDiskNearlyFull
        expr: lockstep_disk_free_bytes{job="lockstep"} < 512e6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The disk of {{ $labels.instance }} has {{ $value | humanize1024 }}B left'
          description: Enlarge the disk, or remove unrelated files from it. The member rejects puts when less than about 32 MB is free.
      - alert: LockstepLeaderChangesOften
        expr: increase(etcd_server_leader_changes_seen_total{job="lockstep"}[15m]) >= 4
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} has seen {{ $value | humanize }} leader changes in 15 minutes'
          description: Check for slow fsyncs, for network problems between the members, and for machines that are short of CPU.
      - alert: LockstepSlowDisk
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="lockstep"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'p99 WAL fsync latency is {{ $value | humanizeDuration }} on {{ $labels.instance }}'
          description: Every write waits for an fsync on a majority of the members. Put the WAL on a dedicated disk with --wal-dir.
      - alert: LockstepRequestsFail
        expr: >-
          sum by (job, grpc_service, grpc_method)
          (rate(grpc_server_handled_total{job="lockstep",grpc_code=~"Unavailable|Internal|DataLoss|DeadlineExceeded"}[5m]))
          / sum by (job, grpc_service, grpc_method) (rate(grpc_server_handled_total{job="lockstep"}[5m])) > 0.05
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $value | humanizePercentage }} of {{ $labels.grpc_method }} requests fail'
          description: Check the members' logs for the cause.
      - alert: LockstepFewDescriptors
        expr: process_open_fds{job="lockstep"} / process_max_fds{job="lockstep"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors'
          description: Raise LimitNOFILE, or find out which client opens so many connections.
      - alert: LockstepClientsWaitForMemory
        expr: rate(lockstep_client_memory_waits_total{job="lockstep"}[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: 'Clients of {{ $labels.instance }} are waiting for memory'
          description: Look for clients that request large ranges or read their responses slowly, or raise --memory-limit.
      - alert: LockstepKeyMemoryNearlyFull
        expr: lockstep_key_memory_bytes{job="lockstep"} / lockstep_key_memory_max_bytes{job="lockstep"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'The keys of {{ $labels.instance }} use {{ $value | humanizePercentage }} of their memory'
          description: Erase rows, or raise --memory-limit. At the limit the member raises NOSPACE.
      - alert: LockstepHandlerDisabled
        expr: max by (job, method) (lockstep_service_disabled_method{job="lockstep"}) > 0
        labels: {severity: critical}
        annotations:
          summary: 'The handler {{ $labels.method }} is disabled, because it has crashed or failed twice'
          description: The members' logs have the cause. Deploy a fixed build, or run `lockstep crashes enable`.
      - alert: LockstepUnfinishedWork
        expr: max by (job, kind, name) (lockstep_service_unfinished_work{job="lockstep",kind!~"filling|converting|retrying|upgrade|migrating|erasing|undeclared"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: 'A service has work that waits or has failed: {{ $labels.kind }} {{ $labels.name }}'
          description: Run `lockstep doctor`, which gives the reason and the remedy.
      - alert: LockstepIdempotencyKeysNearLimit
        expr: max by (job) (lockstep_service_idempotency_keys{job="lockstep"} / lockstep_service_idempotency_keys_max{job="lockstep"}) > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: 'A service will soon refuse writes with new idempotency keys'
          description: Raise count_max in the service's idempotency_keys(), or shorten their lifetime.
