# `page`: shoppers notice it, or will soon. `ticket`: look at it this week. Each runbook is a file of this repository.
groups:
  - name: error-budget
    rules:
      # At this speed, the budget of 30 days lasts for two days. The short window ends the alert soon after the failure.
      # The last line requires ten failures, from one rate every 30 s. So a single failed checkout at night is no alert.
      - alert: ErrorBudgetBurnsFast
        expr: >-
          sli:error_ratio:1h / on (sli) group_right () slo:budget > 14.4
          and sli:error_ratio:5m / on (sli) group_right () slo:budget > 14.4
          and on (sli) sum_over_time(sli:errors:rate5m[1h]) * 30 >= 10
        labels: {severity: '{{ if eq $labels.objective "99.9" }}page{{ else }}ticket{{ end }}'}
        annotations:
          summary: "{{ $labels.sli }} fail {{ $value | humanize }} times as often as the objective of {{ $labels.objective }} % allows"
          runbook_url: docs/runbooks/error-budget.md
      - alert: ErrorBudgetBurns
        expr: >-
          sli:error_ratio:6h / on (sli) group_right () slo:budget > 6
          and sli:error_ratio:30m / on (sli) group_right () slo:budget > 6
          and on (sli) sum_over_time(sli:errors:rate5m[6h]) * 30 >= 10
        labels: {severity: '{{ if eq $labels.objective "99.9" }}page{{ else }}ticket{{ end }}'}
        annotations:
          summary: "{{ $labels.sli }} fail {{ $value | humanize }} times as often as the objective of {{ $labels.objective }} % allows"
          runbook_url: docs/runbooks/error-budget.md
      - alert: ErrorBudgetBurnsSlowly
        expr: >-
          sli:error_ratio:3d / on (sli) group_right () slo:budget > 1
          and sli:error_ratio:6h / on (sli) group_right () slo:budget > 1
          and on (sli) sum_over_time(sli:errors:rate5m[3d]) * 30 >= 10
        labels: {severity: ticket}
        annotations:
          summary: "At this rate, {{ $labels.sli }} miss the objective of {{ $labels.objective }} % this month"
          runbook_url: docs/runbooks/error-budget.md

  - name: processes
    rules:
      - alert: ServiceDown
        expr: up{job="shop"} == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "{{ $labels.service }} in {{ $labels.region }} ({{ $labels.instance }}) does not answer"
          runbook_url: docs/runbooks/service-down.md
      - alert: RegionLost
        # If the processes of a region vanish from Prometheus, they have no value `up` at all.
        expr: >-
          max by (region) (up{job="shop"}) == 0
          or count by (region) (last_over_time(up{job="shop"}[6h])) unless count by (region) (up{job="shop"})
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "No process of the region {{ $labels.region }} answers"
          runbook_url: docs/runbooks/region-loss.md
      - alert: CertificateExpires
        expr: tls_certificate_not_after_seconds - time() < 7 * 86400
        labels: {severity: page}
        annotations:
          summary: "The certificate of {{ $labels.service }} in {{ $labels.region }} expires in {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks/certificate.md
      - alert: CertificateAuthorityExpires
        expr: min(tls_ca_not_after_seconds) - time() < 30 * 86400
        labels: {severity: page}
        annotations:
          summary: "The certificate authority of the shop expires in {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks/certificate.md
      - alert: RegionCannotSell
        expr: max by (region) (edge_region_can_sell) == 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The edges in {{ $labels.region }} reach no instance of orders that can sell, or have no valid certificate"
          runbook_url: docs/runbooks/region-partition.md

  - name: inventory
    rules:
      - alert: InventoryHasNoLeader
        # Crashed nodes have no metrics.
        expr: (max(inventory_has_leader) or vector(0)) == 0
        for: 30s
        labels: {severity: page}
        annotations:
          summary: "The inventory has no leader, so all checkouts fail"
          runbook_url: docs/runbooks/no-leader.md
      - alert: InventoryLeaderChangesOften
        expr: max(increase(inventory_leader_changes_total[15m])) > 2
        labels: {severity: ticket}
        annotations:
          summary: "The inventory changed its leader {{ $value | humanize }} times in 15 minutes"
          runbook_url: docs/runbooks/leader-loss.md
      - alert: InventoryNodeUnhealthy
        expr: max by (node) (inventory_node_unhealthy) == 1
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "Inventory node {{ $labels.node }} makes no progress, or has a bad disk, clock or link"
          runbook_url: docs/runbooks/unhealthy-node.md
      - alert: InventoryNodeLags
        # A Prometheus that sees only one node compares it with what the leader told it.
        expr: >-
          scalar(max(inventory_applied_index)) - inventory_applied_index > 10000
          or inventory_leader_commit_index - inventory_applied_index > 10000
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "The inventory node in {{ $labels.region }} lags {{ $value | humanize }} entries"
          runbook_url: docs/runbooks/leader-pause.md
      - alert: InventoryDiskFull
        expr: inventory_alarm{alarm=~"no_space|no_memory"} == 1
        labels: {severity: page}
        annotations:
          summary: "The inventory node in {{ $labels.region }} has no disk space or memory, so it refuses reservations"
          runbook_url: docs/runbooks/disk-full.md
      - alert: InventoryNotReconciled
        expr: max(inventory_alarm{alarm="restored"}) == 1
        labels: {severity: page}
        annotations:
          summary: "The inventory was restored, and sells nothing until it is reconciled"
          runbook_url: docs/runbooks/quorum-loss.md
      - alert: InventoryDiskFillsUp
        expr: predict_linear(inventory_disk_free_bytes[6h], 2 * 86400) < 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          summary: "The disk of the inventory node in {{ $labels.region }} will be full within two days"
          runbook_url: docs/runbooks/disk-full.md
      - alert: InventoryMemoryFillsUp
        expr: inventory_memory_bytes / inventory_memory_max_bytes > 0.75
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The inventory node in {{ $labels.region }} uses {{ $value | humanizePercentage }} of the memory at which it refuses reservations"
          runbook_url: docs/runbooks/disk-full.md
      - alert: ClockWrong
        # The first metric keeps its last value after a node is removed.
        expr: abs(inventory_peer_clock_ahead_ms) > 1000 and on (instance) inventory_alarm{alarm="clock_skew"} == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The clocks of inventory node {{ $labels.peer }} and of the node in {{ $labels.region }} differ by {{ $value }} ms"
          runbook_url: docs/runbooks/clock-skew.md
      - alert: LedgerClockAhead
        expr: max(inventory_alarm{alarm="ledger_clock_ahead"}) == 1
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The clock of the inventory's ledger is ahead, so holds end late"
          runbook_url: docs/runbooks/clock-skew.md

  - name: orders
    rules:
      - alert: OrdersWaitForPostgres
        expr: sum by (region) (rate(orders_checkouts_total{outcome="accepted"}[1m])) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          summary: "The region {{ $labels.region }} accepts orders and cannot record them in PostgreSQL"
          runbook_url: docs/runbooks/postgres-loss.md
      - alert: StandbyLags
        expr: max by (primary) (orders_database_standby_lag_seconds * on (instance) group_left (primary) (orders_database_primary == 1)) > 30
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "A standby is {{ $value | humanizeDuration }} behind PostgreSQL's primary in {{ $labels.primary }}"
          runbook_url: docs/runbooks/standby.md
      - alert: StandbyLost
        expr: >-
          max by (primary) (orders_database_primary == 1)
          and on () max(orders_database_standbys) < max(max_over_time(orders_database_standbys[1d]))
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "PostgreSQL's primary in {{ $labels.primary }} has lost a standby"
          runbook_url: docs/runbooks/standby.md
      - alert: PostgresWentBackInTime
        expr: max(orders_restored_orders) > 0 or max(orders_database_loss) > 0
        labels: {severity: page}
        annotations:
          summary: "PostgreSQL lost {{ $value }} orders. The shop has recorded them again, and holds invoice numbers"
          runbook_url: docs/runbooks/postgres-rewind.md
      # These counters begin at 0 with each process. Otherwise `increase` would miss their first event.
      - alert: OrderNeedsAttention
        expr: >-
          sum by (region) (increase(orders_poisoned_total[1h])) > 0
          or sum by (region) (increase(orders_sold_twice_total[1h])) > 0
          or sum by (region) (increase(orders_payments_failed_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Staff must decide about an order in {{ $labels.region }}"
          runbook_url: docs/runbooks/order-needs-attention.md
      - alert: PaymentsRefused
        # Declined cards have another outcome.
        expr: sum by (region) (increase(orders_payment_authorisations_total{outcome="refused"}[15m])) > 0
        labels: {severity: page}
        annotations:
          summary: "The payment provider refuses the shop's key or requests in {{ $labels.region }}"
          runbook_url: docs/runbooks/payments-refused.md
      - alert: QuoteHookFails
        expr: sum by (region) (increase(orders_quote_hook_calls_total{outcome=~"fallback|refused"}[15m])) > 0
        labels: {severity: ticket}
        annotations:
          summary: "Quotes in {{ $labels.region }} lack the tax and shipping rates of the quote hook"
          runbook_url: docs/runbooks/quote-hook.md
      - alert: EventsDelayed
        # The instance that sends the events changes while a sink fails, and the others report 0.
        expr: >-
          max by (region, sink) (orders_events_lag_seconds) > 300 or max by (region, sink) (orders_events_parked) > 0
          or max by (region, sink) (orders_events_missed) > 0 or max by (region) (orders_outbox_rows / orders_outbox_rows_max) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "A receiver of the events of orders gets them too late, or not at all"
          runbook_url: docs/runbooks/events-delayed.md
      - alert: MessagesDelayed
        expr: notifications_oldest_waiting_seconds > 600
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "An e-mail or SMS has waited for {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks/messages-delayed.md

  - name: backups
    rules:
      # kube-state-metrics has these metrics, so the alert works only on Kubernetes.
      - alert: BackupMissing
        expr: >-
          time() - (kube_cronjob_status_last_successful_time{cronjob="backup"} or kube_cronjob_created{cronjob="backup"}) > 2 * 86400
        labels: {severity: ticket}
        annotations:
          summary: "The last backup in {{ $labels.namespace }} is {{ $value | humanizeDuration }} old"
          runbook_url: docs/runbooks/backup-missing.md

  - name: accounts
    rules:
      # Shoppers without an e-mail address cannot sign in until the next hour. The other reasons are refusals of single clients.
      - alert: SmsLimitReached
        expr: sum(increase(accounts_sms_refused_total{reason="shop"}[10m])) > 0
        labels: {severity: page}
        annotations:
          summary: "The shop has sent as many sign-in codes by SMS as --sms-per-hour allows"
          runbook_url: docs/runbooks/sms-limit.md

  - name: edges
    rules:
      - alert: CheckoutsSlow
        expr: >-
          histogram_quantile(0.95, sum by (region, le)
          (rate(http_request_duration_seconds_bucket{service="edge", method="POST", route=~"/checkout|/v1/orders/checkout"}[5m]))) > 2
        for: 5m
        labels: {severity: page}
        annotations:
          summary: "One of 20 checkouts in {{ $labels.region }} takes more than {{ $value | humanizeDuration }}"
          runbook_url: docs/runbooks/slow-region.md
      - alert: CheckoutsSentAway
        expr: sum by (region) (rate(edge_checkouts_sent_away_total[5m])) > 0
        for: 5m
        labels: {severity: ticket}
        annotations:
          summary: "The waiting line in {{ $labels.region }} is full"
          runbook_url: docs/runbooks/flash-sale.md
      - alert: StockOutdated
        expr: edge_stock_current == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "Pages in {{ $labels.region }} show an old stock"
          runbook_url: docs/runbooks/region-partition.md
      - alert: RedisDown
        expr: edge_purges_followed == 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The edge in {{ $labels.region }} does not reach its Redis"
          runbook_url: docs/runbooks/redis-loss.md
      - alert: SearchIndexOutdated
        expr: increase(catalog_index_errors_total[15m]) > 3
        labels: {severity: ticket}
        annotations:
          summary: "The catalog in {{ $labels.region }} cannot update its search index"
          runbook_url: docs/runbooks/search-index.md
      # A job that retries a bad item every few minutes succeeds in between.
      - alert: JobFailing
        expr: increase(background_failures_total[6m]) > 0
        for: 15m
        labels: {severity: ticket}
        annotations:
          summary: "The job {{ $labels.work }} of {{ $labels.instance }} in {{ $labels.region }} keeps failing"
          runbook_url: docs/runbooks/job-failing.md
      - alert: JobStalled
        expr: time() > background_deadline_timestamp_seconds
        for: 1m
        labels: {severity: ticket}
        annotations:
          summary: "The job {{ $labels.work }} of {{ $labels.instance }} in {{ $labels.region }} hangs"
          runbook_url: docs/runbooks/job-failing.md
      - alert: CartsUnsaved
        expr: time() - background_last_success_timestamp_seconds{work="carts"} > 60
        for: 2m
        labels: {severity: ticket}
        annotations:
          summary: "Carts in {{ $labels.region }} are unsaved for {{ $value | humanizeDuration }}; a failover would lose them"
          runbook_url: docs/runbooks/job-failing.md
