# Prometheus alert rules for simple-failover. See ../docs/reference/metrics.md.
# Use one scrape job per cluster, with a name that starts with "sfo".
groups:
  - name: simple-failover
    rules:
      - alert: SfoAgentDown
        expr: up{job=~"sfo.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The agent at {{ $labels.instance }} cannot be scraped"
          description: "On that appliance, run: systemctl status sfo-agent"

      - alert: SfoObservationStale
        expr: time() - sfo_observation_timestamp_seconds > 120
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "The metrics of {{ $labels.appliance }} are outdated"
          description: "Check its clock. On {{ $labels.appliance }}, run: sfo status"

      - alert: SfoApplianceDown
        expr: |
          min by (job, member) (sfo_member_up) == 0
          unless max by (job, member) (sfo_member_maintenance) == 1
        for: 30s
        labels:
          severity: warning
        annotations:
          summary: "Appliance {{ $labels.member }} is not responding"
          description: "On another appliance, run: sfo status"

      - alert: SfoGroupNotServed
        expr: max by (job, group) (sfo_group_serving) == 0
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "No appliance reports that it fully serves group {{ $labels.group }}"
          description: "On a standby, run: sfo check {{ $labels.group }}"

      - alert: SfoGroupServedTwice
        expr: sum by (job, group) (sfo_group_serving) > 1
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "Several appliances serve group {{ $labels.group }}"
          description: "See the runbook on split brain. On each appliance, run: sfo status {{ $labels.group }}"

      - alert: SfoGroupNeedsAttention
        expr: sfo_group_state{state="needs_attention"} == 1
        labels:
          severity: critical
        annotations:
          summary: "Group {{ $labels.group }} needs attention on {{ $labels.appliance }}"
          description: "On {{ $labels.appliance }}, run: sfo status {{ $labels.group }}"

      # Snapshot replication and asynchronous mirrors lose writes by design.
      - alert: SfoFailoverNotReady
        expr: |
          sfo_failover_reasons{weight!="warns", code!~"BY-SNAPSHOTS|MIRROR-ASYNC"}
          and on (job, instance, group) sfo_group_role{role="standby"} == 1
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Group {{ $labels.group }} is not ready to fail over: {{ $labels.code }}"
          description: "On {{ $labels.appliance }}, run: sfo check {{ $labels.group }}"

      - alert: SfoMirrorDegraded
        expr: |
          sfo_replica_state{state="replicating"} == 0
          and on (job, instance, group) sfo_group_role{role="active"} == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Volume {{ $labels.group }}/{{ $labels.volume }} is not replicating"
          description: "On {{ $labels.appliance }}, run: sfo volume show {{ $labels.group }}/{{ $labels.volume }}"

      - alert: SfoVolumeFailed
        expr: sfo_replica_state{state=~"blocked|failed"} == 1
        for: 30s
        labels:
          severity: critical
        annotations:
          summary: "Volume {{ $labels.group }}/{{ $labels.volume }} is {{ $labels.state }} on {{ $labels.appliance }}"
          description: "On {{ $labels.appliance }}, run: sfo volume show {{ $labels.group }}/{{ $labels.volume }}"

      - alert: SfoResyncStalled
        expr: max by (job, group, volume) (sfo_resync_rate_bytes_per_second) == 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The resync of {{ $labels.group }}/{{ $labels.volume }} makes no progress"
          description: "Check the storage network and the disks. Run: sfo volume show {{ $labels.group }}/{{ $labels.volume }}"

      - alert: SfoVolumeNearlyFull
        expr: sfo_volume_used_bytes / sfo_volume_size_bytes > 0.9
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "Volume {{ $labels.group }}/{{ $labels.volume }} is {{ $value | humanizePercentage }} full"
          description: "Delete data, or enlarge the volume with sfo volume grow."

      - alert: SfoBackupStale
        expr: min by (job, source, stored_on) (time() - sfo_backup_timestamp_seconds) > 3600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The config backup of {{ $labels.source }} on {{ $labels.stored_on }} is over an hour old"
          description: "On {{ $labels.source }}, run: sfo backup now"

      - alert: SfoBackupInvalid
        expr: min by (job, source, stored_on) (sfo_backup_valid) == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The config backup of {{ $labels.source }} on {{ $labels.stored_on }} is invalid"
          description: "On {{ $labels.source }}, run: sfo backup now"

      - alert: SfoServiceFailed
        expr: sfo_service_last_run_success == 0
        labels:
          severity: warning
        annotations:
          summary: "Job {{ $labels.service }} of group {{ $labels.group }} failed"
          description: "On {{ $labels.appliance }}, run: sfo job show {{ $labels.group }} {{ $labels.service }}"

      - alert: SfoServiceOverdue
        expr: sfo_service_overdue == 1
        for: 2m
        labels:
          severity: warning
        annotations:
          summary: "Snapshot or copy {{ $labels.service }} of group {{ $labels.group }} is overdue"
          description: "On {{ $labels.appliance }}, run: sfo status {{ $labels.group }}"

      - alert: SfoRaidDegraded
        expr: sfo_raid_degraded == 1
        labels:
          severity: warning
        annotations:
          summary: "The RAID below volume {{ $labels.group }}/{{ $labels.volume }} on {{ $labels.appliance }} is degraded"
          description: "On {{ $labels.appliance }}, run: sfo status {{ $labels.group }}"

      - alert: SfoDrillFailed
        expr: sfo_drill_success == 0
        labels:
          severity: warning
        annotations:
          summary: "The last drill of group {{ $labels.group }} on {{ $labels.appliance }} failed"
          description: "On {{ $labels.appliance }}, run: sfo drill {{ $labels.group }}"

      - alert: SfoAutoFailoverStopped
        expr: sfo_auto_failover_stopped == 1
        labels:
          severity: critical
        annotations:
          summary: "Automatic failover of group {{ $labels.group }} has stopped"
          description: "On {{ $labels.appliance }}, run: sfo status {{ $labels.group }}"

      - alert: SfoAutoFailoverUnavailable
        expr: sfo_auto_failover_unavailable == 1
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "Automatic failover of group {{ $labels.group }} is unavailable"
          description: "On {{ $labels.appliance }}, run: sfo status {{ $labels.group }}"

      - alert: SfoOperationFailed
        expr: sfo_operation_success == 0 and time() - sfo_operation_end_timestamp_seconds < 3600
        labels:
          severity: warning
        annotations:
          summary: "The {{ $labels.operation }} of group {{ $labels.group }} failed"
          description: "On {{ $labels.appliance }}, run: sfo history {{ $labels.group }} -v"

      - alert: SfoCertificateExpiring
        expr: sfo_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels:
          severity: warning
        annotations:
          summary: "The {{ $labels.certificate }} certificate on {{ $labels.appliance }} expires within 30 days"
          description: "On {{ $labels.appliance }}, run: sfo cert renew"
