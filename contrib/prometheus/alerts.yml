# Alerts for a cluster that is scraped with `params: { quorate: [""] }` (docs/monitoring.md).
# The thresholds match those of `quoratectl diagnose`, which gives more detail.
groups:
  - name: quorate
    rules:
      - alert: QuorateWithoutLeader
        expr: max by (job) (etcd_server_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has no leader: writes are unavailable."
          description: "Start the members that are down to restore the quorum. If all are running, check the network between them with quoratectl diagnose."
      - alert: QuorateMemberWithoutLeader
        expr: etcd_server_has_leader == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no leader."
          description: "It cannot serve writes. Check the network between it and the other members."
      - alert: QuorateRefusesWrites
        expr: etcd_debugging_server_alarms{alarm_type="NOSPACE"} == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.job }} has reached its quota (NOSPACE): writes that add data are rejected."
          description: "Compact the history, defragment, then run quoratectl alarm disarm. Or raise --quota-backend-bytes."
      - alert: QuorateDataDiffers
        expr: etcd_debugging_server_alarms{alarm_type="CORRUPT"} == 1
        labels: { severity: critical }
        annotations:
          summary: "Member {{ $labels.server_id }} is inconsistent with the rest of {{ $labels.job }} (CORRUPT)."
          description: "Remove that member, and add it again with an empty data directory."
      - alert: QuorateNearQuota
        expr: (quorate_mvcc_quota_used_bytes or etcd_mvcc_db_total_size_in_bytes) / (etcd_server_quota_backend_bytes > 0) > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota."
          description: "At 100 % writes are rejected. Compact the history and defragment, delete unneeded keys, or raise --quota-backend-bytes."
      - alert: QuorateManyElections
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 3
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} has changed its leader {{ $value | humanize }} times in 15 minutes."
          description: "Writes stall during each election. Check for disk latency, network latency or CPU saturation with quoratectl diagnose."
      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.5, sum by (job, instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m]))) > 0.05
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is slow: median WAL fsync latency is {{ $value | humanizeDuration }}."
          description: "Move the WAL to a dedicated or faster disk (--wal-dir), or check for competing I/O."
      - alert: QuorateLinkCut
        expr: quorate_peer_connected == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot reach member {{ $labels.name }}."
          description: "Start that member if it is down. If it is running, check the network and the firewalls between their peer URLs."
      - alert: QuorateSlowLink
        expr: quorate_peer_round_trip_seconds > 0.1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The round-trip time from {{ $labels.instance }} to member {{ $labels.name }} is {{ $value | humanizeDuration }}."
          description: "Check the network. If this latency is expected, raise --heartbeat-interval and --election-timeout on all members."
      - alert: QuorateFaultMasked
        expr: max by (job, instance, name) (max_over_time(quorate_peer_link_fault[1m])) > 0 or max by (job, instance) (max_over_time(quorate_service_level[1m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} {{ if $labels.name }}has a faulty link to member {{ $labels.name }}{{ else }}sends its clients to other members{{ end }}."
          description: "Clients may notice nothing, but one more failure can stop the cluster. Run quoratectl diagnose with the endpoints of all members."
      - alert: QuorateClocksApart
        expr: abs(quorate_peer_clock_difference_seconds) > 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clocks of {{ $labels.instance }} and member {{ $labels.name }} are {{ $value | humanizeDuration }} apart."
          description: "Synchronize both clocks with NTP."
      - alert: QuorateMemberBehind
        expr: quorate_peer_lag_entries > 5000
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Member {{ $labels.name }} is {{ $value }} entries behind."
          description: "Until it catches up, the cluster tolerates one failure fewer. Check its disk and network latency."
      - alert: QuorateMemberBusy
        expr: rate(quorate_event_loop_active_seconds_total[5m]) > 0.9
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is busy {{ $value | humanizePercentage }} of the time: requests are waiting for CPU time."
          description: "Look for frequent or large requests (quoratectl trace). Spread clients over the members, or use a faster CPU."
      - alert: QuorateSlowWatcher
        expr: quorate_watch_lag_revisions > 10000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A watcher at {{ $labels.instance }} is {{ $value }} revisions behind."
          description: "Its client reads too slowly, and a compaction will cancel the watch. Watch fewer keys, or process events asynchronously."
      - alert: QuorateFewFileDescriptors
        expr: process_open_fds / process_max_fds > 0.7
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors."
          description: "The member reserves some descriptors and rejects new clients before they run out. Raise LimitNOFILE= in its unit, or find the client that opens too many connections."
      - alert: QuorateCorruptionNotRepaired
        expr: quorate_corruption_detected == 1
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} has corrupt data that is not repaired yet."
          description: "Run quoratectl diagnose. A large repair takes time; without a healthy member, restore a backup."
      - alert: QuorateProbableBug
        expr: quorate_probable_bug_detected == 1
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} cannot read a record, probably because of a bug."
          description: "Run quoratectl diagnose, and report it. Overwriting the key and compacting removes the record."
      - alert: QuorateMemberRepaired
        expr: time() - quorate_repair_timestamp_seconds < 86400
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has repaired corrupt data within the last day."
          description: "Check its disk and memory (see dmesg). A member that needs more than three repairs in a week stops."
      - alert: QuorateCertificateExpiring
        expr: (quorate_certificate_expiry_timestamp_seconds - time()) and (quorate_certificate_warning_timestamp_seconds <= time())
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The certificate {{ $labels.subject }} ({{ $labels.source }}) at {{ $labels.instance }} has {{ $value | humanizeDuration }} left."
          description: "Renew it. A member reads its new files without a restart; a client has to connect again. quoratectl diagnose names the file."
      - alert: QuorateCertificateNearlyExpired
        expr: (quorate_certificate_expiry_timestamp_seconds{source!="client"} - time()) < (quorate_certificate_expiry_timestamp_seconds - quorate_certificate_warning_timestamp_seconds) / 5
        labels: { severity: critical }
        annotations:
          summary: "The certificate {{ $labels.subject }} ({{ $labels.source }}) at {{ $labels.instance }} has {{ $value | humanizeDuration }} left."
          description: "New connections fail once it has expired. Renew it now, or remove it from the file if it is an authority on which nothing depends."
      - alert: QuorateBackupBehind
        expr: quorate_backup_lag_seconds > quorate_backup_max_lag_seconds
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The backup of {{ $labels.instance }} is {{ $value | humanizeDuration }} behind."
          description: "Newer writes cannot be restored. Run quoratectl backup status, and check the backup target and its credentials."
      - alert: QuorateBackupFailing
        expr: quorate_backup_failing == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot use the backup target."
          description: "Run quoratectl backup status for the error. All members need the same target, key and permissions."
      - alert: QuorateBackupWithoutUploader
        expr: max by (job) (quorate_backup_uploader) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No member of {{ $labels.job }} uploads backups."
          description: "Only the leader uploads. Check that there is one, and that all members have --backup-url."
      - alert: QuorateBackupVerificationFailed
        expr: max by (job) (quorate_backup_verification_failed) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The last verification of the backup of {{ $labels.job }} has failed."
          description: "Some points cannot be restored. Run quoratectl backup status for the reason. The alert ends with a verification that succeeds."
      - alert: QuorateBackupNotVerified
        # The time is 0 before the first verification, so the long wait also gives a new archive a day for that.
        expr: time() - max by (job) (quorate_backup_verified_timestamp_seconds) > 86400
        for: 26h
        labels: { severity: warning }
        annotations:
          summary: "The backup of {{ $labels.job }} has not been verified for two days."
          description: "A corrupt object would go unnoticed. Check the timer or CronJob that runs quorateutl backup verify, and that it may write to the archive."
      - alert: QuorateWitnessNotRedundant
        expr: min by (job) (quorate_witness_redundant) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.job }} may not survive the next failure of a member."
          description: "A member serves alone, or cannot use the witness. Run quoratectl witness status, and restart no member meanwhile."
