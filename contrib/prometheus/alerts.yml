# Alerts for a cluster that is scraped with `params: { quorate: [""] }` (docs/monitoring.md). Each job is one cluster.
# `quoratectl diagnose` gives more detail. Each runbook_url is a path in Quorate's repository.
#
# One fault should raise one alert. A rule for a symptom therefore waits longer than the rules for its causes, and is
# muted by them through the series ALERTS. A warning never mutes a critical alert, because nobody would be paged.
groups:
  - name: quorate
    rules:
      # Members
      - alert: QuorateWithoutLeader
        # The value is the number of members that respond. A stopped member has no metrics, so a cluster is also
        # recognized by the members that it has had, and by the name of its job. A learner has no election timer, so it
        # never notices that its leader is gone.
        expr: |-
          (
            count by (job) (etcd_server_id)
            or 0 * count by (job) (
              last_over_time(etcd_server_id[1d])
              or up and on (job, instance) last_over_time(etcd_server_id[7d])
              or up{job=~"(.*[/-])?quorate"}
            )
          )
          unless on (job) (etcd_server_has_leader == 1 unless etcd_server_is_learner == 1)
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} is unavailable: {{ if eq $value 0.0 }}no member responds{{ else }}it has no leader, and {{ $value }} of its members respond{{ end }}."
          description: "Start the members that are down to restore the quorum. If all are running, check the network between them with quoratectl diagnose."
          runbook_url: docs/recovery.md#without-a-quorum
      - alert: QuorateMemberDown
        # A job without Quorate's own metrics has only etcd's, which name a member by its ID.
        expr: |-
          (
            max by (job, To, name) (quorate_peer_connected) == 0
            or label_replace(label_replace(
              min by (job, Remote) (etcd_network_known_peers) == 1
              unless on (job, Remote) etcd_network_active_peers > 0
              unless on (job) quorate_peer_connected,
            "To", "$1", "Remote", "(.*)"), "name", "$1", "Remote", "(.*)")
          )
          unless on (job, To) label_replace(etcd_server_id, "To", "$1", "server_id", "(.*)")
          unless on (job) ALERTS{alertstate="firing",alertname="QuorateWithoutLeader"}
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Member {{ $labels.name }} of {{ $labels.job }} is down."
          description: "Neither its peers nor Prometheus can reach it, so the cluster tolerates one failure fewer, unless it is a learner. Start it, or replace it."
          runbook_url: docs/troubleshooting.md#a-member-does-not-start-or-exits
      - alert: QuorateMemberNotScraped
        expr: |-
          (up and on (job, instance) last_over_time(etcd_server_id[7d]) or up{job=~"(.*[/-])?quorate"}) == 0
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(WithoutLeader|MemberDown)"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Prometheus cannot scrape {{ $labels.instance }}, although no member is known to be down."
          description: "Its faults would go unnoticed. Check its --listen-metrics-urls, or remove the target if the member has been removed."
          runbook_url: docs/monitoring.md#scrape-with-prometheus
      - alert: QuorateMetricsMissing
        # Only Quorate reports Node as its runtime, so a member that runs etcd does not count.
        expr: |-
          count by (job) (
            etcd_server_go_version{server_go_version=~"node-.*"} and on (job, instance) etcd_server_id
            unless on (job, instance) quorate_event_loop_active_seconds_total
          )
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} scrapes {{ $value }} of its members without Quorate's own metrics."
          description: 'Faults of disks, links, certificates and backups would go unnoticed. Add params: { quorate: [""] } to the job, and drop no quorate_ metric.'
          runbook_url: docs/monitoring.md#scrape-with-prometheus
      - alert: QuorateClustersShareJob
        expr: count by (job) (etcd_server_is_leader == 1) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has {{ $value }} leaders, so it scrapes several clusters, or one member twice."
          description: "Give each cluster its own job. Otherwise a healthy cluster hides the outage of another."
          runbook_url: docs/monitoring.md#scrape-with-prometheus
      - alert: QuorateMemberRestarting
        expr: |-
          changes(process_start_time_seconds[15m]) > 3
          and on (job, instance) last_over_time(etcd_server_id[15m])
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has started {{ $value }} times in 15 minutes."
          description: "Read the end of its log, and look in the kernel's log for an out-of-memory kill."
          runbook_url: docs/troubleshooting.md#a-member-does-not-start-or-exits
      - alert: QuorateMemberWithoutLeader
        expr: |-
          etcd_server_has_leader == 0 and on (job) (etcd_server_has_leader == 1 unless etcd_server_is_learner == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is cut off from the leader."
          description: "It cannot serve writes, and the cluster tolerates one failure fewer. Run quoratectl diagnose with the endpoints of all members."
          runbook_url: docs/troubleshooting.md#faulty-links
      - alert: QuorateManyElections
        # Each restart excuses one change. A pod can restart at a new address, and then appears as a new target.
        expr: |-
          max by (job) (increase(etcd_server_leader_changes_seen_total[15m]))
          > 3 + sum by (job) (
            changes(process_start_time_seconds[15m])
            + (1 + 0 * last_over_time(process_start_time_seconds[15m]) unless process_start_time_seconds offset 15m)
            or changes(process_start_time_seconds[15m])
          )
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has changed its leader {{ $value | humanize }} times in 15 minutes."
          description: "Writes stall during each election. Check for disk latency, network latency or CPU saturation with quoratectl diagnose."
          runbook_url: docs/troubleshooting.md#frequent-leader-elections
      - alert: QuorateWitnessNotRedundant
        # A member that is down or cut off has its own alert.
        expr: |-
          min by (job) (quorate_witness_redundant) == 0
          unless on (job) quorate_peer_connected == 0
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(WithoutLeader|DiskFull|DiskStalled)"}
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} may not survive the next failure of a member."
          description: "A member serves alone, or cannot use the witness. Run quoratectl witness status, and restart no member meanwhile."
          runbook_url: docs/two-machines.md#status

      # Network
      - alert: QuorateLinkCut
        expr: |-
          count by (job) (
            quorate_peer_connected == 0
            and on (job, To) (quorate_peer_connected == 1 or label_replace(etcd_server_id, "To", "$1", "server_id", "(.*)"))
          )
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(WithoutLeader|MemberWithoutLeader)"}
        for: 4m
        labels: { severity: warning }
        annotations:
          summary: "In {{ $labels.job }}, running members cannot connect:{{ range printf `quorate_peer_connected{job=%q} == 0` $labels.job | query }} {{ .Labels.instance }} to {{ .Labels.name }};{{ end }} the cluster still has a leader."
          description: "Run quoratectl diagnose, which tells a refused certificate from a fault of the network."
          runbook_url: docs/troubleshooting.md#faulty-links
      - alert: QuorateSlowLink
        expr: max by (job) (quorate_peer_round_trip_seconds) > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "In {{ $labels.job }}, links are slow:{{ range printf `quorate_peer_round_trip_seconds{job=%q} > 0.1` $labels.job | query }} {{ .Labels.instance }} to {{ .Labels.name }};{{ end }} a round trip takes up to {{ $value | humanizeDuration }}."
          description: "Check the network. If this latency is expected, raise --heartbeat-interval and --election-timeout on all members."
          runbook_url: docs/troubleshooting.md#faulty-links
      - alert: QuorateClocksApart
        expr: max by (job) (abs(quorate_peer_clock_difference_seconds)) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "In {{ $labels.job }}, clocks differ:{{ range printf `abs(quorate_peer_clock_difference_seconds{job=%q}) > 1` $labels.job | query }} {{ .Labels.instance }} to {{ .Labels.name }};{{ end }} they are up to {{ $value | humanizeDuration }} apart."
          description: "Synchronize the clocks with NTP."
          runbook_url: docs/reference/diagnosis.md#members-and-links

      # Disks and data
      - alert: QuorateDiskFull
        expr: quorate_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is full: it rejects writes that add data."
          description: "Free some space, and the member recovers by itself. Never delete its WAL files."
          runbook_url: docs/troubleshooting.md#a-disk-is-full-or-stalled
      - alert: QuorateDiskFilling
        expr: |-
          min by (job, instance) (
            quorate_disk_free_bytes / quorate_disk_size_bytes < 0.1 and quorate_disk_free_bytes < 10 * 2^30
            or quorate_disk_free_bytes / quorate_disk_size_bytes < 0.4 and predict_linear(quorate_disk_free_bytes[1h], 4 * 3600) < 0
              and quorate_disk_free_bytes offset 1h
          )
          unless on (job, instance) ALERTS{alertstate="firing",alertname="QuorateDiskFull"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is filling: {{ $value | humanizePercentage }} of it is free."
          description: "It is nearly full, or will be within four hours. Free some space, or enlarge the disk."
          runbook_url: docs/troubleshooting.md#a-disk-is-full-or-stalled
      - alert: QuorateDiskStalled
        expr: |-
          max by (job, instance) (quorate_service_level{cause="disk-stalled"}) > 0
          unless on (job, instance) quorate_disk_full == 1
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "The disk of {{ $labels.instance }} is stalled."
          description: "The member sends its clients elsewhere, and recovers when the disk does. Check the device."
          runbook_url: docs/troubleshooting.md#a-disk-is-full-or-stalled
      - alert: QuorateSlowDisk
        expr: |-
          histogram_quantile(0.5, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.05
          or histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow: WAL syncs take {{ $value | humanizeDuration }}."
          description: "The median exceeds 50 ms, or the 99th percentile 500 ms. Move the WAL to a dedicated or faster disk (--wal-dir), or check for competing I/O."
          runbook_url: docs/troubleshooting.md#high-latency
      - alert: QuorateSlowCommits
        expr: |-
          histogram_quantile(0.99, sum by (job, instance, le) (rate(etcd_disk_backend_commit_duration_seconds_bucket[5m]))) > 0.25
          unless on (job, instance) ALERTS{alertstate="firing",alertname=~"Quorate(SlowDisk|DiskStalled|DiskFull)"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Commits to the database of {{ $labels.instance }} take up to {{ $value | humanizeDuration }}."
          description: "Check the disk of the data directory for competing I/O, and the member for a shortage of CPU time."
          runbook_url: docs/troubleshooting.md#high-latency
      - alert: QuorateRefusesWrites
        expr: max by (job) (etcd_debugging_server_alarms{alarm_type="NOSPACE"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has reached its quota (NOSPACE): writes that add data are rejected."
          description: "Compact the history, defragment, then run quoratectl alarm disarm. Or raise the quota with quoratectl config set quota-backend-bytes SIZE."
          runbook_url: docs/troubleshooting.md#the-database-has-reached-its-quota
      - alert: QuorateNearQuota
        expr: |-
          max by (job) (
            (quorate_mvcc_quota_used_bytes or etcd_mvcc_db_total_size_in_bytes) / (etcd_server_quota_backend_bytes > 0)
          ) > 0.8
          unless on (job) ALERTS{alertstate="firing",alertname="QuorateRefusesWrites"}
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} uses {{ $value | humanizePercentage }} of its quota."
          description: "At 100 % writes are rejected. Compact the history and defragment, delete unneeded keys, or raise the quota with quoratectl config set quota-backend-bytes SIZE."
          runbook_url: docs/troubleshooting.md#the-database-has-reached-its-quota
      - alert: QuoratePrefixQuotaNearlyFull
        expr: |-
          max by (job, prefix) (
            quorate_quota_used_bytes / quorate_quota_limit_bytes > 0.8
            or quorate_quota_used_keys / quorate_quota_limit_keys > 0.8
          )
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The prefix '{{ $labels.prefix }}' of {{ $labels.job }} uses {{ $value | humanizePercentage }} of its quota."
          description: "At 100 % its writes are rejected. Delete unneeded keys and compact, or raise the limit with quoratectl quota set."
          runbook_url: docs/reference/quotas.md#refusals
      - alert: QuorateGrowingFast
        # The first hour of a member, in which it receives its data, gives no trend.
        expr: |-
          count by (job) (
            predict_linear(quorate_mvcc_quota_used_bytes[4h], 4 * 3600) > (etcd_server_quota_backend_bytes > 0)
            and quorate_mvcc_quota_used_bytes offset 1h
          )
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(RefusesWrites|NearQuota)"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} will reach its quota within four hours if it keeps growing."
          description: "Check that its history is compacted. quoratectl du and quoratectl top show which keys and clients add the data."
          runbook_url: docs/troubleshooting.md#the-database-has-reached-its-quota
      - alert: QuorateFragmented
        expr: |-
          min by (job) (
            etcd_mvcc_db_total_size_in_use_in_bytes / etcd_mvcc_db_total_size_in_bytes < 0.5
            and etcd_mvcc_db_total_size_in_use_in_bytes > 100 * 2^20
          )
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(RefusesWrites|DiskFull|DiskFilling)"}
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: "A database of {{ $labels.job }} uses only {{ $value | humanizePercentage }} of its file."
          description: "The member has not defragmented itself. Run quoratectl defrag --cluster, which says why if it fails."
          runbook_url: docs/reference/storage.md#defragmentation
      - alert: QuorateDataDiffers
        expr: max by (job, server_id) (etcd_debugging_server_alarms{alarm_type="CORRUPT"}) == 1
        labels: { severity: critical }
        annotations:
          summary: "Member {{ $labels.server_id }} is inconsistent with the rest of {{ $labels.job }} (CORRUPT)."
          description: "Run quoratectl member repair {{ $labels.server_id }}. If the ID is 0, no majority agrees: run quoratectl diagnose."
          runbook_url: docs/recovery.md#repair-on-request
      - alert: QuorateCorruptionNotRepaired
        expr: quorate_corruption_detected == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has corrupt data that is not repaired yet."
          description: "Run quoratectl diagnose. A large repair takes time; without a healthy member, restore a backup."
          runbook_url: docs/recovery.md#corruption
      - alert: QuorateProbableBug
        expr: max by (job) (quorate_probable_bug_detected) == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} cannot read a record, probably because of a bug."
          description: "Run quoratectl diagnose, and report it. Overwriting the key and compacting removes the record."
          runbook_url: docs/reference/repair.md#a-probable-bug
      - alert: QuorateMemberRepaired
        expr: time() - quorate_repair_timestamp_seconds < 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has repaired corrupt data within the last day."
          description: "Check its disk and memory (see dmesg). A member that needs more than three repairs in a week stops."
          runbook_url: docs/recovery.md#automatic-repair

      # Load
      - alert: QuorateMemberBusy
        expr: rate(quorate_event_loop_active_seconds_total[5m]) > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time: requests are waiting for CPU time."
          description: "Look for frequent or large requests (quoratectl top). Spread clients over the members, or use a faster CPU."
          runbook_url: docs/troubleshooting.md#who-loads-the-cluster
      - alert: QuorateShortOfMemory
        expr: max_over_time(quorate_memory_pressure[1m]) == 2
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is short of memory: it rejects writes that add data."
          description: "Raise its memory limit, or find the client that holds the memory."
          runbook_url: docs/troubleshooting.md#a-member-is-short-of-memory
      - alert: QuorateSlowWatcher
        expr: quorate_watch_lag_revisions > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A watcher at {{ $labels.instance }} is {{ $value }} revisions behind."
          description: "Its client reads too slowly, and a compaction will cancel the watch. Watch fewer keys, or process events asynchronously."
          runbook_url: docs/troubleshooting.md#who-loads-the-cluster
      - alert: QuorateFewFileDescriptors
        expr: process_open_fds / process_max_fds > 0.7 and on (job, instance) etcd_server_has_leader
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          description: "The member reserves some descriptors and rejects new clients before they run out. Raise LimitNOFILE= in its unit, or find the client that opens too many connections."
          runbook_url: docs/sizing.md#connections

      # Symptoms that no cause above explains
      - alert: QuorateMemberBehind
        expr: |-
          max by (job, name) (quorate_peer_lag_entries > 5000 and quorate_peer_connected == 1)
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(DiskFull|DiskStalled|SlowDisk|SlowLink|CorruptionNotRepaired)"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.name }} of {{ $labels.job }} is {{ $value }} entries behind."
          description: "Until it catches up, the cluster tolerates one failure fewer. Check its disk and network latency."
          runbook_url: docs/troubleshooting.md#high-latency
      - alert: QuorateFaultMasked
        # A lasting disconnection has its own alerts, and a member that has just started may send its clients away.
        expr: |-
          count by (job) (max_over_time(quorate_peer_link_fault[1m]) > 0 or max_over_time(quorate_service_level[1m]) > 0)
          unless on (job) max_over_time(quorate_peer_connected[1m]) == 0
          unless on (job) (changes(process_start_time_seconds[2m]) > 0 or etcd_server_id unless etcd_server_id offset 2m)
          unless on (job) ALERTS{alertname="QuorateMemberBehind"}
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(WithoutLeader|MemberWithoutLeader|MemberDown|LinkCut|SlowLink|DiskFull|DiskStalled|CorruptionNotRepaired)"}
        for: 6m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} is working around a faulty link or member."
          description: "Clients may notice nothing, but one more failure can stop the cluster. Run quoratectl diagnose with the endpoints of all members."
          runbook_url: docs/monitoring.md#masked-faults
      - alert: QuorateRequestsFailing
        # FailedPrecondition is a healthy member's answer to a needless login, or to a user or lease that already exists.
        # So is ResourceExhausted while nearly all of a member's are for tenants at their quotas, which raises only warnings.
        expr: |-
          max by (job) (
            sum by (job, grpc_method) (
              rate(grpc_server_handled_total{grpc_service=~"etcdserverpb.*",grpc_type="unary",grpc_code=~"Unknown|Internal|Unavailable|DataLoss|DeadlineExceeded"}[2m])
              or rate(grpc_server_handled_total{grpc_service=~"etcdserverpb.*",grpc_type="unary",grpc_code="ResourceExhausted"}[2m])
              unless on (job, instance) (
                sum by (job, instance) (rate(quorate_quota_refusals_total[2m]))
                > 0.9 * sum by (job, instance) (rate(grpc_server_handled_total{grpc_code="ResourceExhausted"}[2m]))
              )
            )
            / sum by (job, grpc_method) (rate(grpc_server_handled_total{grpc_service=~"etcdserverpb.*",grpc_type="unary"}[2m]))
          ) > 0.05
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(WithoutLeader|MemberWithoutLeader|DiskFull|DiskStalled|RefusesWrites|DataDiffers|CorruptionNotRepaired|ShortOfMemory)"}
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests of one method fail in {{ $labels.job }}."
          description: "The dashboard's panel of failed requests has the status, and quoratectl trace --failed has examples."
          runbook_url: docs/troubleshooting.md#requests-fail
      - alert: QuorateSomeRequestsFailing
        # In the KV service, FailedPrecondition means that clients use a learner. Some of them then try another member.
        expr: |-
          max by (job) (
            sum by (job, grpc_method) (
              rate(grpc_server_handled_total{grpc_service=~"etcdserverpb.*",grpc_type="unary",grpc_code=~"Unknown|ResourceExhausted|Internal|Unavailable|DataLoss|DeadlineExceeded"}[2m])
              or rate(grpc_server_handled_total{grpc_service="etcdserverpb.KV",grpc_type="unary",grpc_code="FailedPrecondition"}[2m])
            )
            / sum by (job, grpc_method) (rate(grpc_server_handled_total{grpc_service=~"etcdserverpb.*",grpc_type="unary"}[2m]))
          ) > 0.01
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(RequestsFailing|WithoutLeader|MemberWithoutLeader|ManyElections|LinkCut|SlowLink|DiskFull|DiskStalled|SlowDisk|RefusesWrites|DataDiffers|CorruptionNotRepaired|ShortOfMemory|FaultMasked)"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests of one method fail in {{ $labels.job }}."
          description: "The dashboard's panel of failed requests has the status, and quoratectl trace --failed has examples."
          runbook_url: docs/troubleshooting.md#requests-fail
      - alert: QuorateProposalsFailing
        expr: |-
          sum by (job) (rate(etcd_server_proposals_failed_total[2m])) > 1
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(RequestsFailing|SomeRequestsFailing|WithoutLeader|MemberWithoutLeader|ManyElections|LinkCut|SlowLink|DiskFull|DiskStalled|SlowDisk|RefusesWrites|DataDiffers|CorruptionNotRepaired|ShortOfMemory|FaultMasked)"}
        for: 16m
        labels: { severity: warning }
        annotations:
          summary: "In {{ $labels.job }}, {{ $value | humanize }} writes a second are not committed in time."
          description: "Run quoratectl diagnose. A write also counts if its client stops waiting, so check the timeouts of the clients."
          runbook_url: docs/troubleshooting.md#requests-fail
      - alert: QuorateSlowRequests
        expr: |-
          max by (job) (histogram_quantile(0.99, sum by (job, type, le) (
            rate(etcd_server_request_duration_seconds_bucket{type=~"Range|ReadonlyTxn|Put|DeleteRange|Txn|LeaseGrant"}[2m])
          ))) > 0.15
          unless on (job) ALERTS{alertstate="firing",alertname=~"Quorate(RequestsFailing|MemberBusy|SlowCommits|WithoutLeader|MemberWithoutLeader|ManyElections|LinkCut|SlowLink|DiskFull|DiskStalled|SlowDisk|RefusesWrites|DataDiffers|CorruptionNotRepaired|ShortOfMemory|FaultMasked)"}
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "In {{ $labels.job }}, the slowest 1% of the requests of one type take {{ $value | humanizeDuration }}."
          description: "Run quoratectl trace, which lists the slow requests and shows where their time went."
          runbook_url: docs/troubleshooting.md#high-latency

      # Certificates
      - alert: QuorateCertificateNearlyExpired
        expr: |-
          min by (job, subject, serial) (
            (quorate_certificate_expiry_timestamp_seconds{source!="client"} - time())
            < (quorate_certificate_expiry_timestamp_seconds - quorate_certificate_warning_timestamp_seconds) / 5
          )
        labels: { severity: critical }
        annotations:
          summary: "The certificate {{ $labels.subject }} (serial {{ $labels.serial }}) in {{ $labels.job }} has {{ $value | humanizeDuration }} left."
          description: "New connections fail once it has expired. Renew it now, or remove it from the file if it is an authority on which nothing depends."
          runbook_url: docs/security.md#rotate-certificates
      - alert: QuorateCertificateExpiring
        expr: |-
          min by (job, subject, serial) (
            (quorate_certificate_expiry_timestamp_seconds - time()) and (quorate_certificate_warning_timestamp_seconds <= time())
          )
          unless on (job, subject, serial) ALERTS{alertname="QuorateCertificateNearlyExpired"}
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The certificate {{ $labels.subject }} (serial {{ $labels.serial }}) in {{ $labels.job }} has {{ $value | humanizeDuration }} left."
          description: "Renew it. A member reads its new files without a restart; a client has to connect again. quoratectl diagnose names the file."
          runbook_url: docs/security.md#rotate-certificates

      # Audit log
      - alert: QuorateAuditLinesDropped
        expr: increase(quorate_audit_lines_total{result="dropped"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: "Requests to {{ $labels.instance }} are missing from its audit log."
          description: "The disk of --audit-log is full, failing or too slow. The member's log has the error. Free space, or narrow the audit log."
          runbook_url: docs/reference/audit-log.md#the-file

      # Backup
      - alert: QuorateBackupBehind
        expr: max by (job) (quorate_backup_lag_seconds > quorate_backup_max_lag_seconds)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The backup of {{ $labels.job }} is {{ $value | humanizeDuration }} behind."
          description: "Newer writes cannot be restored. Run quoratectl backup status, and check the backup target and its credentials."
          runbook_url: docs/backup.md#monitor-and-verify-the-archive
      - alert: QuorateBackupFailing
        expr: |-
          count by (job) (quorate_backup_failing == 1)
          unless on (job) ALERTS{alertstate="firing",alertname="QuorateBackupBehind"}
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "In {{ $labels.job }}, {{ $value }} of the members cannot use the backup target."
          description: "Run quoratectl backup status for the error. All members need the same target, key and permissions."
          runbook_url: docs/backup.md#monitor-and-verify-the-archive
      - alert: QuorateBackupWithoutUploader
        expr: |-
          max by (job) (quorate_backup_uploader) == 0
          unless on (job) ALERTS{alertstate="firing",alertname="QuorateWithoutLeader"}
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No member of {{ $labels.job }} uploads backups."
          description: "Only the leader uploads. Check that all members have --backup-url."
          runbook_url: docs/backup.md#monitor-and-verify-the-archive
      - alert: QuorateBackupVerificationFailed
        expr: max by (job) (quorate_backup_verification_failed) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The last verification of the backup of {{ $labels.job }} has failed."
          description: "Some points cannot be restored. Run quoratectl backup status for the reason. The alert ends with a verification that succeeds."
          runbook_url: docs/backup.md#monitor-and-verify-the-archive
      - alert: QuorateBackupNotVerified
        # The time is 0 before the first verification, so the long wait also gives a new archive a day for that.
        expr: time() - max by (job) (quorate_backup_verified_timestamp_seconds) > 86400
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: "The backup of {{ $labels.job }} has not been verified for two days."
          description: "A corrupt object would go unnoticed. Check the timer or CronJob that runs quorateutl backup verify, and that it may write to the archive."
          runbook_url: docs/backup.md#monitor-and-verify-the-archive
