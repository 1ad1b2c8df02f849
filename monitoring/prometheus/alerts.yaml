# What to do when one of these fires: docs/monitoring.md has a section of the same name for each.
groups:
  - name: webhook
    rules:
      - alert: WebhookUndeliveredGrowing
        # The same figure comes from every node, so the greatest is taken and not the sum.
        expr: max(webhook_undelivered) > 100 and max(webhook_undelivered) > 1.2 * max(webhook_undelivered offset 15m)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} events are undelivered, a fifth more than 15 minutes ago."
          runbook: docs/monitoring.md#webhookundeliveredgrowing

      - alert: WebhookAttemptsLate
        expr: histogram_quantile(0.99, sum by (le) (rate(webhook_attempt_lateness_seconds_bucket[5m]))) > 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "One attempt in a hundred begins {{ $value | humanizeDuration }} after it could."
          runbook: docs/monitoring.md#webhookattemptslate

      - alert: WebhookEventsTurnedAway
        expr: sum(increase(webhook_events_rejected_total{reason="outbox_full"}[5m])) > 0
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanize }} events were turned away within five minutes: their subscriptions hold as many as they may."
          runbook: docs/monitoring.md#webhookeventsturnedaway

      - alert: WebhookSubscriptionsSuspended
        # Not by phase: new data wakes a dead endpoint's subscription again and again.
        expr: max(webhook_subscriptions_failing) > 0
        for: 5m
        labels: { severity: info }
        annotations:
          summary: "{{ $value }} subscriptions deliver nothing: their endpoints failed the first attempt and every retry."
          runbook: docs/monitoring.md#webhooksubscriptionssuspended

      - alert: WebhookManySuspensions
        # For the first time since their last delivery: endpoints that stay dead are suspended again with each new event.
        expr: sum(increase(webhook_subscriptions_suspended_total{first="true"}[15m])) > 10
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanize }} subscriptions were suspended within 15 minutes: look for a cause that they share."
          runbook: docs/monitoring.md#webhookmanysuspensions

      - alert: WebhookJournalFailing
        expr: min by (instance) (webhook_health{check="journal"}) == 0 or sum by (instance) (increase(webhook_journal_failures_total[5m])) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The journal does not work for {{ $labels.instance }}: events are turned away as overloaded."
          runbook: docs/monitoring.md#webhookjournalfailing

      - alert: WebhookMemoryFull
        # Subscriptions come and go while memory is scarce, and the figure with them.
        expr: max by (instance) (max_over_time(webhook_memory_used[5m])) >= 0.5
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Queued events are using {{ $value | humanizePercentage }} of the memory budget on {{ $labels.instance }}: subscriptions with a large backlog get Overloaded."
          runbook: docs/monitoring.md#webhookmemoryfull

      - alert: WebhookNodeCannotSend
        expr: min by (instance) (webhook_health{check="delivery"}) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} accepts events but cannot send them: it lacks something itself."
          runbook: docs/monitoring.md#webhooknodecannotsend

      - alert: WebhookNodeUnreachable
        expr: max(webhook_cluster_unreachable) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} members of the cluster are unreachable and not removed."
          runbook: docs/monitoring.md#webhooknodeunreachable

      - alert: WebhookNodeNotInCluster
        # Longer than a restart after a crash (50 s) or a graceful shutdown (90 s).
        expr: min by (instance) (webhook_health{check="member"}) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is running but is not a cluster member. Its /healthz/ready and its log say why."
          runbook: docs/monitoring.md#webhooknodenotincluster

      - alert: WebhookNodeDown
        expr: up{job="webhook"} == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus."
          runbook: docs/monitoring.md#webhooknodedown

      - alert: WebhookCertificateEnding
        expr: webhook_certificate_remaining_seconds < 14 * 86400
        labels: { severity: warning }
        annotations:
          summary: "The certificate for {{ $labels.certificate }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}."
          runbook: docs/monitoring.md#webhookcertificateending

      - alert: WebhookSummaryLagging
        expr: max by (instance) (webhook_summary_lag_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Lists and counts of {{ $labels.instance }} are {{ $value | humanizeDuration }} behind."
          runbook: docs/monitoring.md#webhooksummarylagging
