# promtool test rules alerts.test.yaml
rule_files: [alerts.yaml]
evaluation_interval: 30s

tests:
  - interval: 1m
    input_series:
      - { series: 'webhook_undelivered{instance="a"}', values: '200x15 300x40' }
      - { series: 'webhook_undelivered{instance="b"}', values: '200x15 300x40' }
    alert_rule_test:
      - { eval_time: 15m, alertname: WebhookUndeliveredGrowing, exp_alerts: [] }
      - eval_time: 28m
        alertname: WebhookUndeliveredGrowing
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: '300 events are queued, over 20% more than 15 minutes ago.', runbook: docs/monitoring.md#webhookundeliveredgrowing }
      - { eval_time: 45m, alertname: WebhookUndeliveredGrowing, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'webhook_subscriptions_behind{instance="a"}', values: '0x4 2x15 0x10' }
      - { series: 'webhook_subscriptions_behind{instance="b"}', values: '0x4 2x15 0x10' }
    alert_rule_test:
      - { eval_time: 14m, alertname: WebhookSubscriptionsBehind, exp_alerts: [] }
      - eval_time: 16m
        alertname: WebhookSubscriptionsBehind
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: 'Subscriptions behind: 2. Either their queues are waiting for memory, or their endpoints are slow.', runbook: docs/monitoring.md#webhooksubscriptionsbehind }
      - { eval_time: 22m, alertname: WebhookSubscriptionsBehind, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'webhook_subscriptions_problems{kind="filter_passes_nothing",instance="a"}', values: '0x4 2x15' }
      - { series: 'webhook_subscriptions_problems{kind="filter_passes_nothing",instance="b"}', values: '0x4 2x15' }
      - { series: 'webhook_subscriptions_problems{kind="deferred",instance="a"}', values: '3x20' }
    alert_rule_test:
      - { eval_time: 14m, alertname: WebhookSubscriptionsMisconfigured, exp_alerts: [] }
      - eval_time: 16m
        alertname: WebhookSubscriptionsMisconfigured
        exp_alerts:
          - exp_labels: { severity: warning, kind: filter_passes_nothing }
            exp_annotations:
              summary: 'Subscriptions with the problem filter_passes_nothing: 2.'
              runbook: docs/monitoring.md#webhooksubscriptionsmisconfigured

  - interval: 1m
    input_series:
      - { series: 'webhook_attempt_lateness_seconds_bucket{le="10",instance="a"}', values: '0+90x20' }
      - { series: 'webhook_attempt_lateness_seconds_bucket{le="30",instance="a"}', values: '0+100x20' }
      - { series: 'webhook_attempt_lateness_seconds_bucket{le="+Inf",instance="a"}', values: '0+100x20' }
    alert_rule_test:
      - { eval_time: 5m, alertname: WebhookAttemptsLate, exp_alerts: [] }
      - eval_time: 15m
        alertname: WebhookAttemptsLate
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: 'Delivery attempts are starting 28s late (99th percentile).', runbook: docs/monitoring.md#webhookattemptslate }

  - interval: 1m
    input_series:
      # A backfill, whose rejections are retried, runs throughout.
      - { series: 'webhook_events_rejected_total{reason="outbox_full",instance="a"}', values: '0+500x30' }
      - { series: 'webhook_events_rejected_final_total{reason="outbox_full",instance="a"}', values: '0x10 6x20' }
      - { series: 'webhook_events_rejected_final_total{reason="no_subscription",instance="a"}', values: '0+9x30' }
      - { series: 'webhook_events_rejected_final_total{reason="invalid",instance="a"}', values: '0x20 100x10' }
      - { series: 'webhook_events_rejected_final_total{reason="invalid",instance="b"}', values: '0x20 30x10' }
    alert_rule_test:
      - { eval_time: 12m, alertname: WebhookEventsRejected, exp_alerts: [] }
      - eval_time: 22m
        alertname: WebhookEventsRejected
        exp_alerts:
          - exp_labels: { severity: critical, reason: invalid }
            exp_annotations: { summary: 'About 130 events were rejected as invalid in the last 5 minutes. They are lost unless the senders correct and resend them.', runbook: docs/monitoring.md#webhookeventsrejected }
      - { eval_time: 30m, alertname: WebhookEventsRejected, exp_alerts: [] }
      - { eval_time: 10m, alertname: WebhookEventsTurnedAway, exp_alerts: [] }
      - eval_time: 12m
        alertname: WebhookEventsTurnedAway
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: 'About 6 events were rejected in the last 5 minutes because their queues are full and not draining. They are lost unless the senders keep them.', runbook: docs/monitoring.md#webhookeventsturnedaway }
      - { eval_time: 20m, alertname: WebhookEventsTurnedAway, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'webhook_subscriptions_failing{instance="a"}', values: '0x5 2x20' }
      - { series: 'webhook_subscriptions{phase="idle",instance="a"}', values: '7x25' }
    alert_rule_test:
      - { eval_time: 9m, alertname: WebhookSubscriptionsSuspended, exp_alerts: [] }
      - eval_time: 12m
        alertname: WebhookSubscriptionsSuspended
        exp_alerts:
          - exp_labels: { severity: info }
            exp_annotations: { summary: 'Failing subscriptions: 2. Either their regular retries have failed, or those retries are waiting for memory.', runbook: docs/monitoring.md#webhooksubscriptionssuspended }

  - interval: 1m
    input_series:
      - { series: 'webhook_subscriptions_suspended_total{first="true",instance="a"}', values: '0x10 30x20' }
      - { series: 'webhook_subscriptions_suspended_total{first="false",instance="a"}', values: '0+20x30' }
    alert_rule_test:
      - { eval_time: 9m, alertname: WebhookManySuspensions, exp_alerts: [] }
      - eval_time: 20m
        alertname: WebhookManySuspensions
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: 'About 30 subscriptions were suspended in the last 15 minutes. Look for a common cause.', runbook: docs/monitoring.md#webhookmanysuspensions }

  - interval: 30s
    input_series:
      - { series: 'webhook_health{check="journal",instance="a"}', values: '1x4 0x20' }
      - { series: 'webhook_health{check="member",instance="a"}', values: '0x24' }
      - { series: 'webhook_health{check="delivery",instance="b"}', values: '1x4 0x20' }
      - { series: 'webhook_journal_failures_total{instance="b"}', values: '0x4 5x20' }
      - { series: 'webhook_health{check="heartbeat",instance="c"}', values: '1x4 0x20' }
    alert_rule_test:
      - { eval_time: 2m, alertname: WebhookJournalFailing, exp_alerts: [] }
      - eval_time: 4m
        alertname: WebhookJournalFailing
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations: { summary: 'The journal is failing on a: events are being rejected as Overloaded. Read its /healthz/ready before you restart it.', runbook: docs/monitoring.md#webhookjournalfailing }
          - exp_labels: { severity: critical, instance: b }
            exp_annotations: { summary: 'The journal is failing on b: events are being rejected as Overloaded. Read its /healthz/ready before you restart it.', runbook: docs/monitoring.md#webhookjournalfailing }
          - exp_labels: { severity: critical, instance: c }
            exp_annotations: { summary: 'The journal is failing on c: events are being rejected as Overloaded. Read its /healthz/ready before you restart it.', runbook: docs/monitoring.md#webhookjournalfailing }
      - { eval_time: 2m, alertname: WebhookNodeCannotSend, exp_alerts: [] }
      - eval_time: 4m
        alertname: WebhookNodeCannotSend
        exp_alerts:
          - exp_labels: { severity: critical, instance: b }
            exp_annotations: { summary: 'b cannot deliver events because of a local fault. Its log names the cause.', runbook: docs/monitoring.md#webhooknodecannotsend }

  - interval: 30s
    input_series:
      - { series: 'webhook_health{check="schema",instance="a"}', values: '0x10' }
      - { series: 'webhook_health{check="keys",instance="b"}', values: '0x10' }
      - { series: 'webhook_health{check="keys",instance="starts"}', values: '0 1x9' }
      - { series: 'webhook_health{check="sharding",instance="c"}', values: '1x2 0x8' }
    alert_rule_test:
      - { eval_time: 30s, alertname: WebhookNodeCannotWork, exp_alerts: [] }
      - eval_time: 2m
        alertname: WebhookNodeCannotWork
        exp_alerts:
          - exp_labels: { severity: critical, instance: a, check: schema }
            exp_annotations: { summary: 'a is failing its schema check. Its /healthz/ready names the fix.', runbook: docs/monitoring.md#webhooknodecannotwork }
          - exp_labels: { severity: critical, instance: b, check: keys }
            exp_annotations: { summary: 'b is failing its keys check. Its /healthz/ready names the fix.', runbook: docs/monitoring.md#webhooknodecannotwork }
      - { eval_time: 1m, alertname: WebhookShardingStuck, exp_alerts: [] }
      - eval_time: 2m
        alertname: WebhookShardingStuck
        exp_alerts:
          - exp_labels: { severity: critical, instance: c }
            exp_annotations: { summary: 'Sharding is stuck on c: some or all subscriptions have stopped.', runbook: docs/monitoring.md#webhookshardingstuck }

  - interval: 1m
    input_series:
      - { series: 'webhook_health{check="durability",instance="a"}', values: '1x2 0x3 1x3' }
      - { series: 'webhook_health{check="durability",instance="b"}', values: '1x2 0x3 1x3' }
    alert_rule_test:
      - { eval_time: 2m, alertname: WebhookDatabaseNotDurable, exp_alerts: [] }
      - eval_time: 3m
        alertname: WebhookDatabaseNotDurable
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: "The database server is not syncing its commits, so a crash can lose accepted events. A node's /healthz/ready names the setting.", runbook: docs/monitoring.md#webhookdatabasenotdurable }
      - { eval_time: 8m, alertname: WebhookDatabaseNotDurable, exp_alerts: [] }

  - interval: 30s
    input_series:
      - { series: 'webhook_memory_used{instance="a"}', values: '0.4x4 0.6x40' }
      - { series: 'webhook_memory_deduplication_used{instance="a"}', values: '1x4 1.5x40' }
      - { series: 'webhook_memory_deduplication_used{instance="b"}', values: '1x4 1.3x2 1.1x40' }
      - { series: 'webhook_cluster_unreachable{instance="a"}', values: '0x2 1x10' }
      - { series: 'up{job="webhook",instance="b"}', values: '1x2 0x10' }
      - { series: 'webhook_summary_lag_seconds{instance="a"}', values: '0+30x40' }
    alert_rule_test:
      - { eval_time: 1m, alertname: WebhookNodeUnreachable, exp_alerts: [] }
      - eval_time: 3m
        alertname: WebhookNodeUnreachable
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: 'Unreachable members: 1. They have not been removed from the cluster yet.', runbook: docs/monitoring.md#webhooknodeunreachable }
      - eval_time: 4m
        alertname: WebhookNodeDown
        exp_alerts:
          - exp_labels: { severity: critical, job: webhook, instance: b }
            exp_annotations: { summary: 'b is not responding to Prometheus scrapes.', runbook: docs/monitoring.md#webhooknodedown }
      - { eval_time: 5m, alertname: WebhookMemoryFull, exp_alerts: [] }
      - eval_time: 10m
        alertname: WebhookMemoryFull
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations: { summary: 'Queued events are using 60% of the memory budget on a: subscriptions with a large backlog get Overloaded.', runbook: docs/monitoring.md#webhookmemoryfull }
      - eval_time: 7m
        alertname: WebhookDeduplicationMemoryFull
        exp_alerts:
          - exp_labels: { severity: critical, instance: a }
            exp_annotations: { summary: 'Deduplication windows are using 150% of their memory budget on a: retries are late, and from 150% events get Overloaded.', runbook: docs/monitoring.md#webhookdeduplicationmemoryfull }
      - { eval_time: 2m, alertname: WebhookSummaryLagging, exp_alerts: [] }
      - eval_time: 10m
        alertname: WebhookSummaryLagging
        exp_alerts:
          - exp_labels: { severity: warning, instance: a }
            exp_annotations: { summary: 'Subscription lists and counts on a are 10m 0s behind.', runbook: docs/monitoring.md#webhooksummarylagging }

  - interval: 1m
    input_series:
      # The first loss is repaired within a minute. The second lacks events, and one node lacks proof for the third.
      - { series: 'webhook_database_loss{instance="a",since="s1",until="u1"}', values: '2 0x8' }
      - { series: 'webhook_database_loss{instance="a",since="s2",until="u2"}', values: '_x5 2 1x3' }
      - { series: 'webhook_database_loss{instance="a",since="s3",until="u3"}', values: '_x5 2 0x3' }
      - { series: 'webhook_database_loss{instance="b",since="s3",until="u3"}', values: '_x5 2x4' }
    alert_rule_test:
      - { eval_time: 0m, alertname: WebhookDatabaseLossRepaired, exp_alerts: [] }
      - { eval_time: 4m, alertname: WebhookDatabaseLostRecords, exp_alerts: [] }
      - eval_time: 8m
        alertname: WebhookDatabaseLossRepaired
        exp_alerts:
          - exp_labels: { severity: warning, since: s1, until: u1 }
            exp_annotations: { summary: "The database's loss from s1 to u1 is repaired.", runbook: docs/monitoring.md#webhookdatabaselossrepaired }
      - eval_time: 8m
        alertname: WebhookDatabaseLostRecords
        exp_alerts:
          - exp_labels: { severity: critical, since: s2, until: u2 }
            exp_annotations: { summary: "The database's loss from s2 to u2 is incomplete. Events may be missing.", runbook: docs/monitoring.md#webhookdatabaselostrecords }
          - exp_labels: { severity: critical, since: s3, until: u3 }
            exp_annotations: { summary: "The database's loss from s3 to u3 is incomplete. Events may be missing, and so may changes: the overview names the nodes.", runbook: docs/monitoring.md#webhookdatabaselostrecords }

  - interval: 1m
    input_series:
      # One node leaves service discovery, and the other fails before it leaves. Later, a job with another name finds a node.
      - { series: 'up{job="webhook",instance="a"}', values: '1x2 stale' }
      - { series: 'up{job="webhook",instance="b"}', values: '1x2 0x6 stale' }
      - { series: 'webhook_health{check="member",job="webhook",instance="b"}', values: '1x2 stale' }
      - { series: 'webhook_health{check="member",job="pods",instance="c"}', values: '_x15 1x10' }
    alert_rule_test:
      - { eval_time: 11m, alertname: WebhookNoNodes, exp_alerts: [] }
      - eval_time: 13m
        alertname: WebhookNoNodes
        exp_alerts:
          - exp_labels: { severity: critical, job: webhook }
            exp_annotations: { summary: 'Prometheus is finding no nodes to scrape, so the other node alerts cannot fire.', runbook: docs/monitoring.md#webhooknonodes }
      - { eval_time: 20m, alertname: WebhookNoNodes, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'webhook_certificate_remaining_seconds{certificate="https",instance="a"}', values: '1296000x5 864000x5' }
    alert_rule_test:
      - { eval_time: 5m, alertname: WebhookCertificateEnding, exp_alerts: [] }
      - eval_time: 10m
        alertname: WebhookCertificateEnding
        exp_alerts:
          - exp_labels: { severity: warning, certificate: https, instance: a }
            exp_annotations: { summary: 'The https certificate on a expires in 10d 0h 0m 0s.', runbook: docs/monitoring.md#webhookcertificateending }

  - interval: 30s
    input_series:
      - { series: 'webhook_health{check="member",instance="never-joins"}', values: '0x20' }
      - { series: 'webhook_health{check="member",instance="restarts"}', values: '1 0x2 1x17' }
    alert_rule_test:
      - { eval_time: 90s, alertname: WebhookNodeNotInCluster, exp_alerts: [] }
      - eval_time: 150s
        alertname: WebhookNodeNotInCluster
        exp_alerts:
          - exp_labels: { severity: critical, instance: never-joins }
            exp_annotations: { summary: 'never-joins is running but is not a cluster member. Its /healthz/ready and its log say why.', runbook: docs/monitoring.md#webhooknodenotincluster }

  - interval: 1m
    input_series:
      - { series: 'webhook_node_start_time_seconds{instance="loops"}', values: '0 60 stale 180 240 300x20' }
      - { series: 'webhook_node_start_time_seconds{instance="upgraded"}', values: '0 60 60 180x22' }
    alert_rule_test:
      - { eval_time: 4m, alertname: WebhookNodeRestarting, exp_alerts: [] }
      - eval_time: 6m
        alertname: WebhookNodeRestarting
        exp_alerts:
          - exp_labels: { severity: critical, instance: loops }
            exp_annotations:
              summary: 'loops has restarted 4 times in the last 15 minutes. Its log says why.'
              runbook: docs/monitoring.md#webhooknoderestarting
      - { eval_time: 20m, alertname: WebhookNodeRestarting, exp_alerts: [] }

  - interval: 1m
    input_series:
      # From 13 hours to 15 hours, then a complete sweep.
      - { series: 'webhook_retention_sweep_age_seconds{instance="a"}', values: '46800+60x120 60' }
    alert_rule_test:
      - { eval_time: 70m, alertname: WebhookRetentionOverdue, exp_alerts: [] }
      - eval_time: 80m
        alertname: WebhookRetentionOverdue
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: 'No retention sweep has completed in the last 14 hours, so expired payloads may not be deleted in time.', runbook: docs/monitoring.md#webhookretentionoverdue }
      - { eval_time: 122m, alertname: WebhookRetentionOverdue, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'webhook_outboxes_silent{instance="a"}', values: '3x2 0x6 1x10' }
      - { series: 'webhook_outboxes_silent{instance="b"}', values: '3x2 0x6 1x10' }
    alert_rule_test:
      - { eval_time: 2m, alertname: WebhookOutboxSilent, exp_alerts: [] }
      - { eval_time: 14m, alertname: WebhookOutboxSilent, exp_alerts: [] }
      - eval_time: 16m
        alertname: WebhookOutboxSilent
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: 'Silent outboxes: 1. A relay or service has stopped writing checkpoints, and may not be sending events.', runbook: docs/monitoring.md#webhookoutboxsilent }

  - interval: 1m
    input_series:
      - { series: 'up{job="webhook-relay",instance="working"}', values: '1x10' }
      - { series: 'up{job="webhook-relay",instance="locked-out"}', values: '1x10' }
      - { series: 'up{job="webhook-relay",instance="dead"}', values: '1 0x9' }
      - { series: 'webhook_outbox_oldest_age_seconds{job="webhook-relay",instance="working",database="db"}', values: '0x10' }
      - { series: 'webhook_outbox_oldest_age_seconds{job="webhook-relay",instance="locked-out",database="db"}', values: '0 stale' }
      - { series: 'webhook_outbox_oldest_age_seconds{job="webhook-relay",instance="dead",database="db"}', values: '0 stale' }
    alert_rule_test:
      - { eval_time: 2m, alertname: WebhookRelayDown, exp_alerts: [] }
      - eval_time: 4m
        alertname: WebhookRelayDown
        exp_alerts:
          - exp_labels: { severity: critical, job: webhook-relay, instance: locked-out }
            exp_annotations: { summary: 'The relay locked-out cannot read its database.', runbook: docs/monitoring.md#webhookrelaydown }
          - exp_labels: { severity: critical, job: webhook-relay, instance: dead }
            exp_annotations: { summary: 'The relay dead is not responding to Prometheus scrapes.', runbook: docs/monitoring.md#webhookrelaydown }

  - interval: 1m
    input_series:
      - { series: 'webhook_outbox_stalled_age_seconds{database="db/stuck",instance="a"}', values: '0+60x20' }
      - { series: 'webhook_outbox_stalled_age_seconds{database="db/stuck",instance="b"}', values: '0+60x20' }
      - { series: 'webhook_outbox_stalled_age_seconds{database="db/busy",instance="a"}', values: '5x20' }
      - { series: 'webhook_outbox_oldest_age_seconds{database="db/abandoned",instance="a"}', values: '9000000+60x20' }
      - { series: 'webhook_outbox_stalled_age_seconds{database="db/abandoned",instance="a"}', values: '0x13 90000x1 0x4' }
      - { series: 'webhook_outbox_oldest_age_seconds{database="db/both",instance="a"}', values: '9000000+60x20' }
      - { series: 'webhook_outbox_stalled_age_seconds{database="db/both",instance="a"}', values: '0+60x20' }
    alert_rule_test:
      - { eval_time: 14m, alertname: WebhookOutboxStuck, exp_alerts: [] }
      - eval_time: 16m
        alertname: WebhookOutboxStuck
        exp_alerts:
          - exp_labels: { severity: critical, database: db/stuck }
            exp_annotations: { summary: 'An event in the outbox in db/stuck has been unsent for 16m 0s.', runbook: docs/monitoring.md#webhookoutboxstuck }
          - exp_labels: { severity: critical, database: db/both }
            exp_annotations: { summary: 'An event in the outbox in db/both has been unsent for 16m 0s.', runbook: docs/monitoring.md#webhookoutboxstuck }

  - interval: 1m
    input_series:
      - { series: 'webhook_outbox_stray_tables{database="db/tenants",instance="a"}', values: '2x9 0x5' }
      - { series: 'webhook_outbox_stray_tables{database="db/tenants",instance="b"}', values: '2x9 0x5' }
      - { series: 'webhook_outbox_stray_tables{database="db/starting",instance="a"}', values: '0x3 1x2 0x8' }
    alert_rule_test:
      - { eval_time: 4m, alertname: WebhookOutboxStrayTable, exp_alerts: [] }
      - eval_time: 6m
        alertname: WebhookOutboxStrayTable
        exp_alerts:
          - exp_labels: { severity: critical, database: db/tenants }
            exp_annotations: { summary: 'Stray outbox tables: 2. The outbox in db/tenants has found events in other schemas that are not being sent.', runbook: docs/monitoring.md#webhookoutboxstraytable }
      - { eval_time: 10m, alertname: WebhookOutboxStrayTable, exp_alerts: [] }

  - interval: 1m
    input_series:
      - { series: 'webhook_outboxes_incomplete{instance="a"}', values: '0x4 1x10' }
      - { series: 'webhook_outboxes_incomplete{instance="b"}', values: '0x4 1x10' }
    alert_rule_test:
      - { eval_time: 4m, alertname: WebhookOutboxIncomplete, exp_alerts: [] }
      - eval_time: 8m
        alertname: WebhookOutboxIncomplete
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: 'Incomplete outboxes: 1. The cluster may have lost events that were not resent, or may be running on an empty database.', runbook: docs/monitoring.md#webhookoutboxincomplete }

  - interval: 1m
    input_series:
      - { series: 'webhook_outbox_resent_total{receipt="duplicate",job="restarted"}', values: '0x9 50x80' }
      - { series: 'webhook_outbox_recovered_total{job="restarted"}', values: '0x90' }
      - { series: 'webhook_outbox_recovered_total{job="running"}', values: '0x9 7x80' }
      - { series: 'webhook_outbox_recovered_total{job="started-late"}', values: '_x10 7x80' }
      - { series: 'webhook_outbox_unrecoverable_total{job="running"}', values: '0x9 1x80' }
    alert_rule_test:
      - { eval_time: 9m, alertname: WebhookOutboxRecoveredEvents, exp_alerts: [] }
      - eval_time: 12m
        alertname: WebhookOutboxRecoveredEvents
        exp_alerts:
          - exp_labels: { severity: warning, job: running }
            exp_annotations: { summary: 'The cluster had lost accepted events, and the outbox of running has resent them.', runbook: docs/monitoring.md#webhookoutboxrecoveredevents }
          - exp_labels: { severity: warning, job: started-late }
            exp_annotations: { summary: 'The cluster had lost accepted events, and the outbox of started-late has resent them.', runbook: docs/monitoring.md#webhookoutboxrecoveredevents }
      - { eval_time: 80m, alertname: WebhookOutboxRecoveredEvents, exp_alerts: [] }
      - { eval_time: 9m, alertname: WebhookOutboxCannotRecover, exp_alerts: [] }
      - eval_time: 80m
        alertname: WebhookOutboxCannotRecover
        exp_alerts:
          - exp_labels: { severity: critical, job: running }
            exp_annotations: { summary: 'The cluster has lost events that the outbox of running no longer keeps.', runbook: docs/monitoring.md#webhookoutboxcannotrecover }

  - interval: 1m
    input_series:
      - { series: 'webhook_outbox_sent_total{receipt="accepted",job="emptied"}', values: '0+10x60 600x30' }
      - { series: 'webhook_outbox_sent_total{receipt="no_subscription",job="emptied"}', values: '0+90x60 5500+100x30' }
      - { series: 'webhook_outbox_sent_total{receipt="accepted",job="busier"}', values: '0+10x60 700+100x30' }
      - { series: 'webhook_outbox_sent_total{receipt="no_subscription",job="busier"}', values: '0+90x60 6300+900x30' }
    alert_rule_test:
      - { eval_time: 60m, alertname: WebhookNoSubscriptionSurge, exp_alerts: [] }
      - eval_time: 70m
        alertname: WebhookNoSubscriptionSurge
        exp_alerts:
          - exp_labels: { severity: critical, job: emptied }
            exp_annotations: { summary: 'The share of events from emptied that are rejected as NoSubscription has risen sharply.', runbook: docs/monitoring.md#webhooknosubscriptionsurge }

  # increase() extrapolates, so these counts are fractions until the summary rounds them.
  - interval: 61s
    input_series:
      - { series: 'webhook_events_rejected_final_total{reason="outbox_full"}', values: '0x18 5x10' }
      - { series: 'webhook_events_rejected_final_total{reason="invalid"}', values: '0x18 5x10' }
      - { series: 'webhook_subscriptions_suspended_total{first="true"}', values: '0x18 11x10' }
    alert_rule_test:
      - eval_time: 21m
        alertname: WebhookEventsTurnedAway
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: 'About 6 events were rejected in the last 5 minutes because their queues are full and not draining. They are lost unless the senders keep them.', runbook: docs/monitoring.md#webhookeventsturnedaway }
      - eval_time: 21m
        alertname: WebhookEventsRejected
        exp_alerts:
          - exp_labels: { severity: critical, reason: invalid }
            exp_annotations: { summary: 'About 6 events were rejected as invalid in the last 5 minutes. They are lost unless the senders correct and resend them.', runbook: docs/monitoring.md#webhookeventsrejected }
      - eval_time: 21m
        alertname: WebhookManySuspensions
        exp_alerts:
          - exp_labels: { severity: critical }
            exp_annotations: { summary: 'About 12 subscriptions were suspended in the last 15 minutes. Look for a common cause.', runbook: docs/monitoring.md#webhookmanysuspensions }

  # Emails fail every 16 minutes, on alternating nodes, until one node sends them.
  - interval: 1m
    input_series:
      - { series: 'webhook_emails_total{outcome="failed",instance="a"}', values: '0x4 1x31 2x40' }
      - { series: 'webhook_emails_total{outcome="failed",instance="b"}', values: '0x20 1x56' }
      - { series: 'webhook_emails_total{outcome="sent",instance="b"}', values: '0x44 2x32' }
    alert_rule_test:
      - { eval_time: 29m, alertname: WebhookEmailsFailing, exp_alerts: [] }
      - eval_time: 44m
        alertname: WebhookEmailsFailing
        exp_alerts:
          - exp_labels: { severity: warning }
            exp_annotations: { summary: 'Emails to customers are failing. Either the mail server or account has a problem, or a contact address is wrong.', runbook: docs/monitoring.md#webhookemailsfailing }
      - { eval_time: 46m, alertname: WebhookEmailsFailing, exp_alerts: [] }
      - { eval_time: 75m, alertname: WebhookEmailsFailing, exp_alerts: [] }

  # One mailbox keeps refusing, and the server is unreachable once.
  - interval: 1m
    input_series:
      - { series: 'webhook_emails_total{outcome="refused",instance="a"}', values: '0+1x60' }
      - { series: 'webhook_emails_total{outcome="failed",instance="a"}', values: '0x4 1x55' }
      - { series: 'webhook_emails_total{outcome="sent",instance="a"}', values: '0x60' }
    alert_rule_test:
      - { eval_time: 23m, alertname: WebhookEmailsFailing, exp_alerts: [] }
      - { eval_time: 31m, alertname: WebhookEmailsFailing, exp_alerts: [] }
      - { eval_time: 60m, alertname: WebhookEmailsFailing, exp_alerts: [] }
