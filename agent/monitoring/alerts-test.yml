# Unit tests of the alert rules: promtool test rules alerts-test.yml
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: an agent is down; other jobs are ignored
    interval: 1m
    input_series:
      - series: 'up{job="sfo", instance="a"}'
        values: 1 0x90
      - series: 'up{job="sfo", instance="b"}'
        values: 1x90
      - series: 'up{job="node", instance="a"}'
        values: 0x90
    alert_rule_test:
      - {alertname: SfoAgentDown, eval_time: 1m, exp_alerts: []}
      - alertname: SfoAgentDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: sfo, instance: a}
            exp_annotations:
              summary: "The agent at a cannot be scraped"
              description: "On that appliance, run: systemctl status sfo-agent"

  - name: an observation is no longer renewed
    interval: 1m
    input_series:
      - series: 'sfo_observation_timestamp_seconds{job="sfo", instance="a", appliance="a"}'
        values: 0x90
      - series: 'sfo_observation_timestamp_seconds{job="sfo", instance="b", appliance="b"}'
        values: 0+60x90
    alert_rule_test:
      - {alertname: SfoObservationStale, eval_time: 4m, exp_alerts: []}
      - alertname: SfoObservationStale
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: a, appliance: a}
            exp_annotations:
              summary: "The metrics of a are outdated"
              description: "Check its clock. On a, run: sfo status"

  - name: a silent member is reported unless it is in maintenance
    interval: 1m
    input_series:
      - series: 'sfo_member_up{job="sfo", instance="a", appliance="a", member="b"}'
        values: 1 0x90
      - series: 'sfo_member_up{job="sfo", instance="b", appliance="b", member="b"}'
        values: 1x90
      - series: 'sfo_member_maintenance{job="sfo", instance="a", appliance="a", member="b"}'
        values: 0x90
      - series: 'sfo_member_up{job="sfo", instance="a", appliance="a", member="c"}'
        values: 0x90
      - series: 'sfo_member_maintenance{job="sfo", instance="a", appliance="a", member="c"}'
        values: 1x90
    alert_rule_test:
      - {alertname: SfoApplianceDown, eval_time: 1m, exp_alerts: []}
      - alertname: SfoApplianceDown
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, member: b}
            exp_annotations:
              summary: "Appliance b is not responding"
              description: "On another appliance, run: sfo status"

  - name: the active appliance disappears until the standby takes over
    interval: 1m
    input_series:
      - series: 'sfo_group_serving{job="sfo", instance="a", appliance="a", group="g1"}'
        values: 1 stale
      - series: 'sfo_group_serving{job="sfo", instance="b", appliance="b", group="g1"}'
        values: 0 0 0 1x90
    alert_rule_test:
      - {alertname: SfoGroupNotServed, eval_time: 3m, exp_alerts: []}
      - alertname: SfoGroupNotServed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: sfo, group: g1}
            exp_annotations:
              summary: "No appliance reports that it fully serves group g1"
              description: "On a standby, run: sfo check g1"

  - name: two appliances serve one group
    interval: 1m
    input_series:
      - series: 'sfo_group_serving{job="sfo", instance="a", appliance="a", group="g1"}'
        values: 1x90
      - series: 'sfo_group_serving{job="sfo", instance="b", appliance="b", group="g1"}'
        values: 0 1x90
    alert_rule_test:
      - {alertname: SfoGroupServedTwice, eval_time: 1m, exp_alerts: []}
      - alertname: SfoGroupServedTwice
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: sfo, group: g1}
            exp_annotations:
              summary: "Several appliances serve group g1"
              description: "See the runbook on split brain. On each appliance, run: sfo status g1"

  - name: a group needs attention
    interval: 1m
    input_series:
      - series: 'sfo_group_state{job="sfo", instance="a", appliance="a", group="g1", state="needs_attention"}'
        values: 0 1x90
      - series: 'sfo_group_state{job="sfo", instance="a", appliance="a", group="g2", state="normal"}'
        values: 1x90
    alert_rule_test:
      - {alertname: SfoGroupNeedsAttention, eval_time: 0m, exp_alerts: []}
      - alertname: SfoGroupNeedsAttention
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, job: sfo, instance: a, appliance: a, group: g1, state: needs_attention}
            exp_annotations:
              summary: "Group g1 needs attention on a"
              description: "On a, run: sfo status g1"

  - name: only unintended obstacles on a standby count
    interval: 1m
    input_series:
      - series: 'sfo_group_role{job="sfo", instance="a", appliance="a", group="g1", role="standby"}'
        values: 0x90
      - series: 'sfo_group_role{job="sfo", instance="b", appliance="b", group="g1", role="standby"}'
        values: 1x90
      - series: 'sfo_failover_reasons{job="sfo", instance="a", appliance="a", group="g1", code="NO-BACKUP", weight="blocks"}'
        values: 1x90
      - series: 'sfo_failover_reasons{job="sfo", instance="b", appliance="b", group="g1", code="NO-BACKUP", weight="blocks"}'
        values: 1x90
      - series: 'sfo_failover_reasons{job="sfo", instance="b", appliance="b", group="g1", code="BACKUP-OLD", weight="warns"}'
        values: 1x90
      - series: 'sfo_failover_reasons{job="sfo", instance="b", appliance="b", group="g1", code="BY-SNAPSHOTS", weight="lossy"}'
        values: 1x90
    alert_rule_test:
      - {alertname: SfoFailoverNotReady, eval_time: 4m, exp_alerts: []}
      - alertname: SfoFailoverNotReady
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: b, appliance: b, group: g1, code: NO-BACKUP, weight: blocks}
            exp_annotations:
              summary: "Group g1 is not ready to fail over: NO-BACKUP"
              description: "On b, run: sfo check g1"

  - name: a degraded mirror is reported once, by the active appliance
    interval: 1m
    input_series:
      - series: 'sfo_group_role{job="sfo", instance="a", appliance="a", group="g1", role="active"}'
        values: 1x90
      - series: 'sfo_group_role{job="sfo", instance="b", appliance="b", group="g1", role="active"}'
        values: 0x90
      - series: 'sfo_replica_state{job="sfo", instance="a", appliance="a", group="g1", volume="tank", state="replicating"}'
        values: 0x90
      - series: 'sfo_replica_state{job="sfo", instance="b", appliance="b", group="g1", volume="tank", state="replicating"}'
        values: 0x90
      - series: 'sfo_replica_state{job="sfo", instance="a", appliance="a", group="g1", volume="logs", state="replicating"}'
        values: 1x90
    alert_rule_test:
      - {alertname: SfoMirrorDegraded, eval_time: 1m, exp_alerts: []}
      - alertname: SfoMirrorDegraded
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: a, appliance: a, group: g1, volume: tank, state: replicating}
            exp_annotations:
              summary: "Volume g1/tank is not replicating"
              description: "On a, run: sfo volume show g1/tank"

  - name: writes are blocked
    interval: 1m
    input_series:
      - series: 'sfo_replica_state{job="sfo", instance="a", appliance="a", group="g1", volume="tank", state="blocked"}'
        values: 0 1x90
      - series: 'sfo_replica_state{job="sfo", instance="a", appliance="a", group="g1", volume="logs", state="solo"}'
        values: 1x90
    alert_rule_test:
      - {alertname: SfoVolumeFailed, eval_time: 1m, exp_alerts: []}
      - alertname: SfoVolumeFailed
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: critical, job: sfo, instance: a, appliance: a, group: g1, volume: tank, state: blocked}
            exp_annotations:
              summary: "Volume g1/tank is blocked on a"
              description: "On a, run: sfo volume show g1/tank"

  - name: a resync stalls
    interval: 1m
    input_series:
      - series: 'sfo_resync_rate_bytes_per_second{job="sfo", instance="a", appliance="a", group="g1", volume="tank", phase="copying"}'
        values: 0x90
      - series: 'sfo_resync_rate_bytes_per_second{job="sfo", instance="a", appliance="a", group="g1", volume="logs", phase="copying"}'
        values: 1000x90
    alert_rule_test:
      - {alertname: SfoResyncStalled, eval_time: 9m, exp_alerts: []}
      - alertname: SfoResyncStalled
        eval_time: 10m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, group: g1, volume: tank}
            exp_annotations:
              summary: "The resync of g1/tank makes no progress"
              description: "Check the storage network and the disks. Run: sfo volume show g1/tank"

  - name: a volume fills up
    interval: 1m
    input_series:
      - series: 'sfo_volume_used_bytes{job="sfo", instance="a", appliance="a", group="g1", volume="tank"}'
        values: 95x90
      - series: 'sfo_volume_size_bytes{job="sfo", instance="a", appliance="a", group="g1", volume="tank"}'
        values: 100x90
      - series: 'sfo_volume_used_bytes{job="sfo", instance="a", appliance="a", group="g1", volume="logs"}'
        values: 89x90
      - series: 'sfo_volume_size_bytes{job="sfo", instance="a", appliance="a", group="g1", volume="logs"}'
        values: 100x90
    alert_rule_test:
      - {alertname: SfoVolumeNearlyFull, eval_time: 4m, exp_alerts: []}
      - alertname: SfoVolumeNearlyFull
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: a, appliance: a, group: g1, volume: tank}
            exp_annotations:
              summary: "Volume g1/tank is 95% full"
              description: "Delete data, or enlarge the volume with sfo volume grow."

  - name: config backups stop
    interval: 1m
    input_series:
      - series: 'sfo_backup_timestamp_seconds{job="sfo", instance="b", appliance="b", source="a", stored_on="b"}'
        values: 0x90
      - series: 'sfo_backup_timestamp_seconds{job="sfo", instance="a", appliance="a", source="b", stored_on="a"}'
        values: 0+60x90
    alert_rule_test:
      - {alertname: SfoBackupStale, eval_time: 65m, exp_alerts: []}
      - alertname: SfoBackupStale
        eval_time: 66m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, source: a, stored_on: b}
            exp_annotations:
              summary: "The config backup of a on b is over an hour old"
              description: "On a, run: sfo backup now"

  - name: a config backup is damaged
    interval: 1m
    input_series:
      - series: 'sfo_backup_valid{job="sfo", instance="b", appliance="b", source="a", stored_on="b"}'
        values: 0x90
      - series: 'sfo_backup_valid{job="sfo", instance="a", appliance="a", source="a", stored_on="b"}'
        values: 1x90
    alert_rule_test:
      - {alertname: SfoBackupInvalid, eval_time: 4m, exp_alerts: []}
      - alertname: SfoBackupInvalid
        eval_time: 5m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, source: a, stored_on: b}
            exp_annotations:
              summary: "The config backup of a on b is invalid"
              description: "On a, run: sfo backup now"

  - name: a job fails
    interval: 1m
    input_series:
      - series: 'sfo_service_last_run_success{job="sfo", instance="a", appliance="a", group="g1", service="hourly"}'
        values: 1 0x90
    alert_rule_test:
      - {alertname: SfoServiceFailed, eval_time: 0m, exp_alerts: []}
      - alertname: SfoServiceFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: a, appliance: a, group: g1, service: hourly}
            exp_annotations:
              summary: "Job hourly of group g1 failed"
              description: "On a, run: sfo job show g1 hourly"

  - name: a copy is overdue until a run succeeds
    interval: 1m
    input_series:
      - series: 'sfo_service_overdue{job="sfo", instance="a", appliance="a", group="g1", service="offsite"}'
        values: 0 1x5 0
    alert_rule_test:
      - {alertname: SfoServiceOverdue, eval_time: 2m, exp_alerts: []}
      - alertname: SfoServiceOverdue
        eval_time: 3m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: a, appliance: a, group: g1, service: offsite}
            exp_annotations:
              summary: "Snapshot or copy offsite of group g1 is overdue"
              description: "On a, run: sfo status g1"
      - {alertname: SfoServiceOverdue, eval_time: 7m, exp_alerts: []}

  - name: a failed operation is reported for an hour
    interval: 1m
    input_series:
      - series: 'sfo_operation_success{job="sfo", instance="a", appliance="a", group="g1", operation="failover"}'
        values: 0x90
      - series: 'sfo_operation_end_timestamp_seconds{job="sfo", instance="a", appliance="a", group="g1", operation="failover"}'
        values: 0x90
      - series: 'sfo_operation_success{job="sfo", instance="a", appliance="a", group="g1", operation="start"}'
        values: 1x90
      - series: 'sfo_operation_end_timestamp_seconds{job="sfo", instance="a", appliance="a", group="g1", operation="start"}'
        values: 0x90
    alert_rule_test:
      - {alertname: SfoOperationFailed, eval_time: 60m, exp_alerts: []}
      - alertname: SfoOperationFailed
        eval_time: 59m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: a, appliance: a, group: g1, operation: failover}
            exp_annotations:
              summary: "The failover of group g1 failed"
              description: "On a, run: sfo history g1 -v"

  - name: a certificate enters its last 30 days
    interval: 1m
    input_series:
      - series: 'sfo_certificate_expiry_timestamp_seconds{job="sfo", instance="a", appliance="a", certificate="appliance"}'
        values: 2592090x90
      - series: 'sfo_certificate_expiry_timestamp_seconds{job="sfo", instance="a", appliance="a", certificate="authority"}'
        values: 99999999x90
    alert_rule_test:
      - {alertname: SfoCertificateExpiring, eval_time: 1m, exp_alerts: []}
      - alertname: SfoCertificateExpiring
        eval_time: 2m
        exp_alerts:
          - exp_labels: {severity: warning, job: sfo, instance: a, appliance: a, certificate: appliance}
            exp_annotations:
              summary: "The appliance certificate on a expires within 30 days"
              description: "On a, run: sfo cert renew"

  - name: a drill fails, and automatic failover stops
    interval: 1m
    input_series:
      - series: 'sfo_drill_success{appliance="b", group="files"}'
        values: 1 0
      - series: 'sfo_auto_failover_unavailable{appliance="b", group="files"}'
        values: 1 1
      - series: 'sfo_auto_failover_stopped{appliance="b", group="files"}'
        values: 0 1
      - series: 'sfo_raid_degraded{appliance="b", group="files", volume="tank"}'
        values: 0 1
    alert_rule_test:
      - {alertname: SfoRaidDegraded, eval_time: 0m, exp_alerts: []}
      - alertname: SfoRaidDegraded
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, appliance: b, group: files, volume: tank}
            exp_annotations:
              summary: "The RAID below volume files/tank on b is degraded"
              description: "On b, run: sfo status files"
      - {alertname: SfoDrillFailed, eval_time: 0m, exp_alerts: []}
      - alertname: SfoDrillFailed
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, appliance: b, group: files}
            exp_annotations:
              summary: "The last drill of group files on b failed"
              description: "On b, run: sfo drill files"
      - {alertname: SfoAutoFailoverUnavailable, eval_time: 0m, exp_alerts: []}
      - alertname: SfoAutoFailoverUnavailable
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: warning, appliance: b, group: files}
            exp_annotations:
              summary: "Automatic failover of group files is unavailable"
              description: "On b, run: sfo status files"
      - {alertname: SfoAutoFailoverStopped, eval_time: 0m, exp_alerts: []}
      - alertname: SfoAutoFailoverStopped
        eval_time: 1m
        exp_alerts:
          - exp_labels: {severity: critical, appliance: b, group: files}
            exp_annotations:
              summary: "Automatic failover of group files has stopped"
              description: "On b, run: sfo status files"
