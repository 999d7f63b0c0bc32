# Alert rules for Prometheus (2.x and 3.x): rule_files: [alerts.yml]
# The annotations say what each alert means and what to do; see also ../node.md.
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
          description: "Bring nodes back that hold some, the wiped ones aside: most of what looks lost is a node that is off. holdfast check and holdfast whatif, on a machine of the vault, say which snapshots are concerned."
      - alert: HoldfastMarginLow
        # Where a code has no more than one shard to spare that is as it should be.
        expr: min by (job) (holdfast_segment_min_margin) <= 1 and on (job) max by (job) (holdfast_segments_below_target) > 0
        for: 15m
        labels:
          severity: critical
        annotations:
          summary: "a segment can lose {{ $value }} more shards"
          description: "Repair puts such segments first. If this stays, nodes are missing and nobody has room for what they held: bring them back, or add an operator."
      - alert: HoldfastRepairStuck
        expr: max by (job) (holdfast_segments_below_target) > 0 and on (job) max by (job) (holdfast_repair_oldest_seconds) > 172800
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} segments lack shards, and the first has waited for repair for two days"
          description: "A reboot costs nothing and is waited for (repair_after). Two days are too long: see repair in holdfast node status, and whether some operator has room."
      - alert: HoldfastBackupOld
        expr: time() - holdfast_backup_last_success_timestamp_seconds > 93600
        labels:
          severity: critical
        annotations:
          summary: "the last backup of {{ $labels.source }} is {{ $value | humanizeDuration }} old"
          description: "Backups are written once a day here: change 93600 (26 hours) to your rhythm. Run the backup by hand and read what it says."
      - alert: HoldfastSourceOverdue
        expr: time() - max by (device, host, paths) (holdfast_source_due_timestamp_seconds) > 0
        labels:
          severity: critical
        annotations:
          summary: "no backup of {{ $labels.host }}:{{ $labels.paths }} since it was due {{ $value | humanizeDuration }} ago"
          description: "It is late by its own rhythm, as some machine of the vault has seen it. Run the backup by hand and read what it says."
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
        expr: up{job=~".*holdfast.*"} == 0
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "the node at {{ $labels.instance }} does not answer"
          description: "Others wait for it (repair_after, a day by default) before they rebuild what it held. Start it."
      - alert: HoldfastNodeStuck
        expr: holdfast_node_state{state="paused"} == 1 or holdfast_alert{severity="critical"} > 0
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "the node at {{ $labels.instance }} does not do its part"
          description: "holdfast node status says why, and what to do."
      - alert: HoldfastNodeShut
        expr: holdfast_reachable == 0
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "no other node can dial the one at {{ $labels.instance }}"
          description: "It gets no new shards, and after repair_after what it holds is rebuilt elsewhere. Let its port through firewall and router: holdfast node status says which."
      - alert: HoldfastVolumePaused
        expr: holdfast_volume_state{state="paused"} == 1
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "volume {{ $labels.volume }} of {{ $labels.instance }} is not there"
          description: "Its marker is missing: mostly a disk that is not mounted. Nothing is written in its place. Mount it, and the node goes on by itself."
      - alert: HoldfastDiskErrors
        expr: increase(holdfast_volume_io_errors_total[1h]) > 0 or increase(holdfast_shards_corrupt_total[1d]) > 0 or increase(holdfast_shards_lost_total[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "the disk of {{ $labels.instance }} gives back something else than was written"
          description: "Shards that were found corrupt or gone are rebuilt elsewhere. Look at the disk's own health (smartctl), and drain the volume before it is gone."
      - alert: HoldfastDiskFull
        # A volume that is away or drains has nothing free either.
        expr: holdfast_volume_free_bytes / holdfast_volume_allocated_bytes < 0.05 and ignoring (state) holdfast_volume_state{state="serving"} == 1
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "volume {{ $labels.volume }} of {{ $labels.instance }} has {{ $value | humanizePercentage }} left"
          description: "A full node keeps and serves what it has, and takes nothing new. Offer more, or add a volume."
      - alert: HoldfastScrubStale
        expr: time() - holdfast_volume_scrub_last_complete_timestamp_seconds > 3888000
        labels:
          severity: warning
        annotations:
          summary: "the volumes of {{ $labels.instance }} were not read through for 45 days"
          description: "Rot that nobody reads is found late. Raise scrub_rate in node.toml, or run holdfast node scrub --now."
      - alert: HoldfastClock
        expr: holdfast_clock_doubt == 1 or abs(holdfast_clock_offset_seconds) > 60
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "the clock of {{ $labels.instance }} is wrong, or not believed"
          description: "Until it is set right the node consents to no deletion and erases nothing. See The clock in docs/node.md."
      - alert: HoldfastVotesLost
        expr: holdfast_ledger_lost_voters > 0
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} members of the vaults of {{ $labels.instance }} have lost their votes"
          description: "Too many of them, and a vault takes no backup any more. node status names the vault: its owner gives the members new keys with holdfast vault change --renew."
      - alert: HoldfastLimitNear
        expr: holdfast_limit_used_ratio >= 0.9
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of what it keeps for others"
          description: "holdfast node status names the limit: vaults, vote keys, or the entries of a vault. Strangers may have used it up: see Admission in docs/node.md."
      - alert: HoldfastCertificateExpires
        expr: holdfast_certificate_expiry_timestamp_seconds - time() < 2592000
        labels:
          severity: warning
        annotations:
          summary: "the certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: "holdfast node request, holdfast operator certify, holdfast node certificate: the node need not stop."
      - alert: HoldfastAuditsFail
        expr: increase(holdfast_audit_failed_total[1d]) > 0
        labels:
          severity: warning
        annotations:
          summary: "holders that {{ $labels.instance }} has audited do not have what they should"
          description: "What is missing is repaired without you. The table of holders on the node's page says whose it was."
      - alert: HoldfastShardsMissing
        expr: holdfast_standing_missing_shards > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "others say that {{ $labels.instance }} lacks {{ $value }} of its shards"
          description: "They are rebuilt elsewhere, and the node gets fewer new ones. Look at the disk; holdfast node scrub --now finds what is left of the damage."
      - alert: HoldfastNotFound
        expr: holdfast_provide_overdue_records > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "{{ $value }} vaults of {{ $labels.instance }} cannot be found through it"
          description: "The node could not announce them to the network: it is cut off, or its bootstrap nodes are gone."
