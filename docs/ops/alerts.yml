# Alert rules for Prometheus (2.x and 3.x): rule_files: [alerts.yml]
# The annotations say what each alert means and what to do; see also ../guides/node.md.
groups:
  - name: holdfast-data
    rules:
      - alert: HoldfastSegmentsUnrecoverable
        expr: max by (job) (holdfast_segments_unrecoverable) > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} segments have fewer shards than it takes to rebuild them"
          description: "Bring back the nodes that still hold shards: data that looks lost is usually on a node that is switched off. holdfast check and holdfast whatif, on a machine of the vault, show which snapshots are affected."
      - alert: HoldfastMarginLow
        # Where a code has no more than one shard to spare that is as it should be.
        expr: min by (job) (holdfast_segment_min_margin) <= 1 and on (job) max by (job) (holdfast_segments_below_target) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "a segment can lose {{ $value }} more shards"
          description: "These segments are repaired first. If the alert persists, nodes are missing and no other node has space for their shards: bring them back, or add an operator."
      - alert: HoldfastRepairStuck
        expr: max by (job) (holdfast_segments_below_target) > 0 and on (job) max by (job) (holdfast_repair_oldest_seconds) > 172800
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} segments lack shards, and the oldest has waited for repair for two days"
          description: "Repair waits for repair_after so that a reboot causes no traffic, but two days is too long. Check repair in holdfast node status, and whether any operator has free space."
      - alert: HoldfastBackupOld
        expr: time() - holdfast_backup_last_success_timestamp_seconds > 93600
        labels:
          severity: critical
        annotations:
          summary: "the last backup of {{ $labels.source }} is {{ $value | humanizeDuration }} old"
          description: "This rule assumes daily backups: change 93600 (26 hours) to match your schedule. Run the backup by hand and check its output."
      - alert: HoldfastVaultNotSafe
        expr: min by (instance, vault) (holdfast_status_safe) == 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "vault {{ $labels.vault }} is not safe, or its status has failed on {{ $labels.instance }}"
          description: "Run holdfast status on that machine: its first line gives the reason and the next step."
      - alert: HoldfastVaultCritical
        expr: max by (instance, vault, kind) (holdfast_status_concerns{severity="critical"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "vault {{ $labels.vault }} needs a person now: {{ $labels.kind }}"
          description: "holdfast status on {{ $labels.instance }} gives the cause and the next step."
      - alert: HoldfastVaultWarning
        expr: max by (instance, vault, kind) (holdfast_status_concerns{severity="warning"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "vault {{ $labels.vault }} needs a person within days: {{ $labels.kind }}"
          description: "holdfast status on {{ $labels.instance }} gives the cause and the next step."
      - alert: HoldfastStatusOld
        expr: time() - max by (instance, vault) (holdfast_status_time_seconds) > 93600
        labels:
          severity: warning
        annotations:
          summary: "the last status of {{ $labels.vault }} on {{ $labels.instance }} is {{ $value | humanizeDuration }} old"
          description: "Check the timer that runs holdfast status --metrics-textfile. This rule assumes a daily run: change 93600 (26 hours) to match your schedule."
      - alert: HoldfastVaultEnds
        expr: min by (instance, vault, kind) (holdfast_status_end_timestamp_seconds) - time() < 5184000
        labels:
          severity: warning
        annotations:
          summary: "vault {{ $labels.vault }} relies on a {{ $labels.kind }} that ends within 60 days, or has ended"
          description: "Run holdfast status on that machine: it names the operator or the device, and the command that renews."
      - alert: HoldfastNewsOpen
        expr: max by (instance) (holdfast_vault_news_open) > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} reports a deletion or a lowering of protection that can still be stopped"
          description: "holdfast news on that machine says how to veto or undo it. If it is intended, run holdfast news --seen."
      - alert: HoldfastNewsIncomplete
        expr: min by (instance, vault) (holdfast_status_news_complete) == 0
        for: 1h
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} cannot rule out a deletion in vault {{ $labels.vault }}"
          description: "Run holdfast status on that machine: a warning says what the members have not shown."
      - alert: HoldfastDrillFailed
        expr: max by (vault) (holdfast_drill_failed + holdfast_drill_overdue) > 0
        labels:
          severity: critical
        annotations:
          summary: "a restore drill of {{ $labels.vault }} has failed or is overdue"
          description: "holdfast status names the drill and its device. Run the same drill there and check its output."
      - alert: HoldfastSourceOverdue
        expr: time() - max by (device, host, paths) (holdfast_source_due_timestamp_seconds) > 0
        labels:
          severity: critical
        annotations:
          summary: "no backup of {{ $labels.host }}:{{ $labels.paths }} since it was due {{ $value | humanizeDuration }} ago"
          description: "A machine of the vault reports that this source is late compared with its usual interval. Run the backup by hand and check its output."
      - alert: HoldfastSourceEmpty
        expr: holdfast_backup_empty_paths > 0
        labels:
          severity: critical
        annotations:
          summary: "{{ $value }} paths of {{ $labels.source }} were empty in the last backup"
          description: "They held files before: a disk is not mounted, most likely. Earlier snapshots have the files."
  - name: holdfast-node
    rules:
      - alert: HoldfastNodeDown
        expr: up{job=~".*holdfast.*",job!~".*gateway.*"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "the node at {{ $labels.instance }} does not answer"
          description: "Start it. Other nodes wait for repair_after (a day by default), then rebuild its shards."
      - alert: HoldfastNodeStuck
        expr: holdfast_node_state{state="paused"} == 1 or holdfast_alert{severity="critical"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "the node at {{ $labels.instance }} is paused or has a critical alert"
          description: "holdfast node status says why, and what to do."
      - alert: HoldfastNodeWarning
        expr: max by (instance, category) (holdfast_alert{severity="warning"}) > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "the node at {{ $labels.instance }} needs a person within days: {{ $labels.category }}"
          description: "holdfast node status gives the cause and the next step."
      - alert: HoldfastNodeShut
        expr: holdfast_reachable == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "no other node can dial the one at {{ $labels.instance }}"
          description: "It gets no new shards, and after repair_after its shards are rebuilt elsewhere. Open its port in the firewall and router; holdfast node status names the port."
      - alert: HoldfastVolumePaused
        expr: holdfast_volume_state{state="paused"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "volume {{ $labels.volume }} of {{ $labels.instance }} is missing"
          description: "Its marker is missing: usually the disk is not mounted. Nothing is written to its path. Mount it and the node resumes automatically."
      - alert: HoldfastDiskErrors
        expr: increase(holdfast_volume_io_errors_total[1h]) > 0 or increase(holdfast_shards_corrupt_total[1d]) > 0 or increase(holdfast_shards_lost_total[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "the disk of {{ $labels.instance }} has corrupted or lost data"
          description: "Shards that were found corrupt or gone are rebuilt elsewhere. Look at the disk's own health (smartctl), and drain the volume before the disk fails."
      - alert: HoldfastDiskFull
        # A volume that is away or drains has nothing free either.
        expr: holdfast_volume_free_bytes / holdfast_volume_allocated_bytes < 0.05 and ignoring (state) holdfast_volume_state{state="serving"} == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "volume {{ $labels.volume }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          description: "A full node keeps and serves its data but accepts no more. Raise the capacity or add a volume."
      - alert: HoldfastScrubStale
        expr: time() - holdfast_volume_scrub_last_complete_timestamp_seconds > 3888000
        labels:
          severity: warning
        annotations:
          summary: "the volumes of {{ $labels.instance }} have not been scrubbed for 45 days"
          description: "Without a scrub, corruption is found late. Raise scrub_rate in node.toml, or run holdfast node scrub --now."
      - alert: HoldfastClock
        expr: holdfast_clock_doubt == 1 or abs(holdfast_clock_offset_seconds) > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the clock of {{ $labels.instance }} is wrong or not trusted"
          description: "Until it is corrected, the node approves no deletion and erases nothing. See The clock in docs/guides/node.md."
      - alert: HoldfastVotesLost
        expr: holdfast_ledger_lost_voters > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} members of the vaults of {{ $labels.instance }} have lost their votes"
          description: "If too many do, the vault accepts no more backups. node status names the vault: its owner gives the members new keys with holdfast vault change --renew."
      - alert: HoldfastLimitNear
        expr: holdfast_limit_used_ratio >= 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of one of its limits"
          description: "holdfast node status names the limit: vaults, vote keys, or the entries of a vault. Unknown clients may have used it up: see Admission in docs/guides/node.md."
      - alert: HoldfastCertificateExpires
        expr: holdfast_certificate_expiry_timestamp_seconds - time() < 5184000
        labels:
          severity: warning
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "Renew it while the node runs: holdfast operator certify --key FILE --dir DIR. Without a valid certificate the node receives no backups and no repairs."
      - alert: HoldfastAuditsFail
        expr: increase(holdfast_audit_failed_total[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "holders that {{ $labels.instance }} has audited are missing shards"
          description: "Missing shards are repaired automatically. The table of holders on the node's page shows which holders lost them."
      - alert: HoldfastShardsMissing
        expr: holdfast_standing_missing_shards > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "other nodes report that {{ $labels.instance }} lacks {{ $value }} of its shards"
          description: "They are rebuilt elsewhere, and the node gets fewer new ones. Look at the disk; holdfast node scrub --now finds any remaining damage."
      - alert: HoldfastNotFound
        expr: holdfast_provide_overdue_records > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} vaults of {{ $labels.instance }} cannot be found through it"
          description: "The node could not announce them to the network: it is cut off, or its bootstrap nodes are gone."
  - name: holdfast-gateway
    rules:
      - alert: HoldfastGatewayDown
        expr: up{job=~".*holdfast.*",job=~".*gateway.*"} == 0
        for: 2m
        labels:
          severity: critical
        annotations:
          summary: "the S3 gateway {{ $labels.instance }} does not answer"
          description: "Start it. If its machine is lost, run holdfast serve s3 --take-over on another one."
      - alert: HoldfastGatewayNotReady
        expr: holdfast_gateway_ready == 0 unless holdfast_gateway_standby == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "the S3 gateway {{ $labels.instance }} refuses writes"
          description: "Its log gives the reason, and holdfast status says which nodes do not answer."
      - alert: HoldfastGatewayFull
        expr: holdfast_gateway_full == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "the S3 gateway {{ $labels.instance }} refuses uploads for lack of space"
          description: "Reads and deletions go on. Ask the operators for more space; holdfast status on its machine has the details."
      - alert: HoldfastLogSilent
        expr: max by (instance, database) (holdfast_gateway_log_age_seconds) > 300 or max by (instance, database) (holdfast_status_log_age_seconds) > 300
        labels:
          severity: critical
        annotations:
          summary: "the log of database {{ $labels.database }} has been silent for five minutes"
          description: "Its newest changes cannot be restored. holdfast status on the database's machine gives the cause."
      - alert: HoldfastGatewayCritical
        expr: max by (instance) (holdfast_gateway_concerns_by_severity{severity="critical"}) > 0
        labels:
          severity: critical
        annotations:
          summary: "the gateway {{ $labels.instance }} needs a person now"
          description: "Its log and holdfast status on its machine give the cause and the next step. holdfast_gateway_concerns has the kind."
      - alert: HoldfastGatewayWarning
        expr: max by (instance) (holdfast_gateway_concerns_by_severity{severity="warning"}) > 0
        labels:
          severity: warning
        annotations:
          summary: "the gateway {{ $labels.instance }} needs a person within days"
          description: "Its log and holdfast status on its machine give the cause and the next step. holdfast_gateway_concerns has the kind."
      - alert: HoldfastGatewayNotCommitting
        expr: holdfast_gateway_uncommitted_age_seconds > 3 * 3600
        labels:
          severity: warning
        annotations:
          summary: "the S3 gateway {{ $labels.instance }} has not committed for three hours"
          description: "Its newest writes are neither audited nor repaired. Its log says why; a long backup of the same device delays commits."
      - alert: HoldfastGatewayLostWrites
        expr: holdfast_gateway_losses_total > 0
        labels:
          severity: critical
        annotations:
          summary: "the S3 gateway {{ $labels.instance }} has lost acknowledged writes"
          description: "More nodes have lost data than the vault allows for. Send the last hour's objects again, and run holdfast check."
      - alert: HoldfastGatewayErrors
        expr: sum by (instance) (rate(holdfast_s3_requests_total{status=~"500|503"}[5m])) > 0.05 * sum by (instance) (rate(holdfast_s3_requests_total[5m]))
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the S3 gateway {{ $labels.instance }} fails more than 5% of its requests"
          description: "Its access log has the error codes. SlowDown means too many transfers, and ServiceUnavailable too few nodes."
      - alert: HoldfastGatewayHoldersBehind
        expr: holdfast_gateway_rows_behind > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "holders lack the newest writes of the S3 gateway {{ $labels.instance }}"
          description: "These writes survive fewer failures than the vault allows for. holdfast status says which nodes do not answer."
