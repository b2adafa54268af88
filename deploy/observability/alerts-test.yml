# promtool test rules alerts-test.yml
rule_files: [rules/alerts.yml, rules/error-budget.yml]
evaluation_interval: 30s
tests:
  - name: a healthy shop has no alert
    interval: 15s
    input_series:
      - {series: 'up{job="shop", region="eu", service="orders"}', values: 1x300}
      - {series: 'edge_checkouts_total{region="eu", status="201"}', values: 0+15x300}
      # One failed checkout of 4,500.
      - {series: 'edge_checkouts_total{region="eu", status="503"}', values: 0x100 1x200}
      - {series: 'http_request_duration_seconds_count{region="eu", service="edge", status="200"}', values: 0+150x300}
      - {series: 'http_request_duration_seconds_bucket{region="eu", service="edge", method="POST", route="/checkout", le="0.5"}', values: 0+15x300}
      - {series: 'http_request_duration_seconds_bucket{region="eu", service="edge", method="POST", route="/checkout", le="+Inf"}', values: 0+15x300}
      - {series: 'orders_checkouts_total{region="eu", outcome="placed"}', values: 0+15x300}
      - {series: 'orders_payments_failed_total{region="eu", reason="never"}', values: 1x300}
      - {series: 'orders_quote_hook_calls_total{region="eu", outcome="ok"}', values: 0+15x300}
      - {series: 'orders_payment_authorisations_total{region="eu", outcome="declined"}', values: 0+1x300}
      - {series: 'orders_events_lag_seconds{region="eu", sink="kafka"}', values: 1x300}
      - {series: 'orders_outbox_rows{region="eu"}', values: 10x300}
      - {series: 'orders_outbox_rows_max{region="eu"}', values: 100x300}
      - {series: 'notifications_oldest_waiting_seconds{region="eu"}', values: 20x300}
      - {series: 'inventory_has_leader{region="eu"}', values: 1x300}
      - {series: 'inventory_has_leader{region="us"}', values: 0x300}
      - {series: 'inventory_leader_changes_total{region="eu"}', values: 0x100 1x200}
      - {series: 'inventory_applied_index{region="eu"}', values: 0+1000x300}
      - {series: 'inventory_applied_index{region="us"}', values: 0+999x300}
      - {series: 'inventory_alarm{region="eu", alarm="no_space"}', values: 0x300}
      - {series: 'inventory_disk_free_bytes{region="eu"}', values: 100000000000-1000x300}
      - {series: 'inventory_memory_bytes{region="eu"}', values: 740x300}
      - {series: 'inventory_memory_max_bytes{region="eu"}', values: 1000x300}
      - {series: 'inventory_alarm{region="eu", alarm="clock_skew"}', values: 0x300}
      - {series: 'inventory_alarm{region="eu", alarm="ledger_clock_ahead"}', values: 0x300}
      - {series: 'inventory_node_unhealthy{region="eu", node="2"}', values: 0x300}
      - {series: 'inventory_peer_clock_ahead_ms{region="eu", peer="2"}', values: -20x300}
      - {series: 'inventory_peer_clock_ahead_ms{region="eu", peer="removed"}', values: -2000x300}
      - {series: 'tls_certificate_not_after_seconds{region="eu", service="orders"}', values: 864000x300}
      - {series: 'tls_ca_not_after_seconds{region="eu", service="orders"}', values: 8640000x300}
      - {series: 'edge_region_can_sell{region="eu"}', values: 1x300}
      - {series: 'inventory_alarm{region="eu", alarm="restored"}', values: 0x300}
      - {series: 'orders_database_primary{instance="orders", primary="us"}', values: 1x300}
      - {series: 'orders_database_standby_lag_seconds{instance="orders"}', values: 0.08x300}
      - {series: 'orders_database_standbys{instance="orders"}', values: 1x300}
      - {series: 'orders_restored_orders{region="eu"}', values: 0x300}
      - {series: 'edge_stock_current{region="eu"}', values: 1x300}
      - {series: 'edge_purges_followed{region="eu"}', values: 1x300}
      - {series: 'kube_cronjob_created{namespace="shop-eu", cronjob="backup"}', values: -900000x300}
      - {series: 'kube_cronjob_status_last_successful_time{namespace="shop-eu", cronjob="backup"}', values: -80000x300}
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 75m, exp_samples: []}
      - expr: sli:error_ratio:1h{sli="checkouts"} < bool 0.001
        eval_time: 75m
        exp_samples: [{labels: '{sli="checkouts"}', value: 1}]

  - name: a crash of all inventory nodes is a page
    interval: 15s
    input_series:
      - {series: 'up{job="shop", region="eu", service="inventory"}', values: 1x10 0x10}
      - {series: 'inventory_has_leader{region="eu"}', values: 1x10 stale}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing", severity="page", alertname="InventoryHasNoLeader"})
        eval_time: 5m
        exp_samples: [{labels: '{alertname="InventoryHasNoLeader"}', value: 1}]

  - name: a region whose pods vanish is lost
    interval: 30s
    input_series:
      - {series: 'up{job="shop", region="eu", instance="a"}', values: 1x20 stale}
      - {series: 'up{job="shop", region="us", instance="b"}', values: 1x400}
    promql_expr_test:
      - expr: count by (region) (ALERTS{alertname="RegionLost", alertstate="firing"})
        eval_time: 30m
        exp_samples: [{labels: '{region="eu"}', value: 1}]
      - expr: count by (region) (ALERTS{alertname="RegionLost", alertstate="firing"})
        eval_time: 180m
        exp_samples: [{labels: '{region="eu"}', value: 1}]

  - name: an order needs attention soon after a restart of orders
    interval: 30s
    input_series:
      # Three failures of a process that ends after an hour. The next process has one after 10 minutes.
      - {series: 'orders_poisoned_total{region="eu", instance="old"}', values: 3x120 stale}
      - {series: 'orders_poisoned_total{region="eu", instance="new"}', values: _x120 0x20 1x200}
    promql_expr_test:
      - {expr: 'ALERTS{alertname="OrderNeedsAttention", alertstate="firing"}', eval_time: 65m, exp_samples: []}
      - expr: count(ALERTS{alertname="OrderNeedsAttention", alertstate="firing"})
        eval_time: 75m
        exp_samples: [{labels: '{}', value: 1}]
      - expr: count(ALERTS{alertname="OrderNeedsAttention", alertstate="firing"})
        eval_time: 125m
        exp_samples: [{labels: '{}', value: 1}]

  - name: a Prometheus that sees one node notices that it lags
    interval: 30s
    input_series:
      - {series: 'inventory_applied_index{region="us"}', values: 1000x30}
      - {series: 'inventory_leader_commit_index{region="us"}', values: 90000x30}
    promql_expr_test:
      - expr: count by (region) (ALERTS{alertname="InventoryNodeLags", alertstate="firing"})
        eval_time: 10m
        exp_samples: [{labels: '{region="us"}', value: 1}]

  - name: every alert fires
    interval: 15s
    input_series:
      - {series: 'up{job="shop", region="eu", service="orders"}', values: 0x300}
      - {series: 'edge_checkouts_total{region="eu", status="201"}', values: 0+15x300}
      - {series: 'edge_checkouts_total{region="eu", status="503"}', values: 0+1x300}
      - {series: 'http_request_duration_seconds_bucket{region="eu", service="edge", method="POST", route="/checkout", le="2.5"}', values: 0+1x300}
      - {series: 'http_request_duration_seconds_bucket{region="eu", service="edge", method="POST", route="/checkout", le="10"}', values: 0+15x300}
      - {series: 'http_request_duration_seconds_bucket{region="eu", service="edge", method="POST", route="/checkout", le="+Inf"}', values: 0+15x300}
      - {series: 'edge_checkouts_sent_away_total{region="eu"}', values: 0+1x300}
      - {series: 'orders_checkouts_total{region="eu", outcome="accepted"}', values: 0+1x300}
      - {series: 'orders_poisoned_total{region="eu"}', values: 0x280 1x20}
      - {series: 'orders_quote_hook_calls_total{region="eu", outcome="fallback"}', values: 0x280 1x20}
      - {series: 'orders_payment_authorisations_total{region="eu", outcome="refused"}', values: 0x280 1x20}
      - {series: 'accounts_sms_refused_total{region="eu", reason="shop"}', values: 0x280 1x20}
      # No backup has ever succeeded.
      - {series: 'kube_cronjob_created{namespace="shop-eu", cronjob="backup"}', values: -180000x300}
      - {series: 'orders_events_lag_seconds{region="eu", sink="kafka"}', values: 600x300}
      - {series: 'notifications_oldest_waiting_seconds{region="eu"}', values: 0+15x300}
      - {series: 'inventory_has_leader{region="eu"}', values: 0x300}
      - {series: 'inventory_leader_changes_total{region="eu"}', values: 0+0.1x300}
      - {series: 'inventory_applied_index{region="eu"}', values: 0+1000x300}
      - {series: 'inventory_applied_index{region="us"}', values: 0+900x300}
      - {series: 'inventory_alarm{region="eu", alarm="no_space"}', values: 1x300}
      - {series: 'inventory_disk_free_bytes{region="eu"}', values: 100000000000-100000000x300}
      - {series: 'inventory_memory_bytes{region="eu"}', values: 760x300}
      - {series: 'inventory_memory_max_bytes{region="eu"}', values: 1000x300}
      - {series: 'inventory_alarm{region="eu", alarm="clock_skew"}', values: 1x300}
      - {series: 'inventory_alarm{region="eu", alarm="ledger_clock_ahead"}', values: 1x300}
      - {series: 'inventory_node_unhealthy{region="eu", node="2"}', values: 1x300}
      - {series: 'inventory_peer_clock_ahead_ms{region="eu", peer="2"}', values: -2000x300}
      - {series: 'tls_certificate_not_after_seconds{region="eu", service="orders"}', values: 86400x300}
      - {series: 'tls_ca_not_after_seconds{region="eu", service="orders"}', values: 864000x300}
      - {series: 'edge_region_can_sell{region="eu"}', values: 0x300}
      - {series: 'inventory_alarm{region="eu", alarm="restored"}', values: 1x300}
      - {series: 'orders_database_primary{instance="orders", primary="us"}', values: 1x300}
      - {series: 'orders_database_standby_lag_seconds{instance="orders"}', values: 60x300}
      - {series: 'orders_database_standbys{instance="orders"}', values: 2x100 1x200}
      - {series: 'orders_restored_orders{region="eu"}', values: 3x300}
      - {series: 'edge_stock_current{region="eu"}', values: 0x300}
      - {series: 'edge_purges_followed{region="eu"}', values: 0x300}
      - {series: 'background_failures_total{region="eu", work="captures"}', values: 0+0.1x300}
      - {series: 'background_deadline_timestamp_seconds{region="eu", work="documents"}', values: 1800x300}
      - {series: 'background_last_success_timestamp_seconds{region="eu", work="carts"}', values: 0x300}
      - {series: 'catalog_index_errors_total{region="eu"}', values: 0+0.1x300}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 75m
        exp_samples:
          - {labels: '{alertname="BackupMissing"}', value: 1}
          - {labels: '{alertname="CartsUnsaved"}', value: 1}
          - {labels: '{alertname="CertificateAuthorityExpires"}', value: 1}
          - {labels: '{alertname="CertificateExpires"}', value: 1}
          - {labels: '{alertname="CheckoutsSentAway"}', value: 1}
          - {labels: '{alertname="CheckoutsSlow"}', value: 1}
          - {labels: '{alertname="ClockWrong"}', value: 1}
          # For both objectives.
          - {labels: '{alertname="ErrorBudgetBurns"}', value: 2}
          - {labels: '{alertname="ErrorBudgetBurnsFast"}', value: 2}
          - {labels: '{alertname="ErrorBudgetBurnsSlowly"}', value: 2}
          - {labels: '{alertname="EventsDelayed"}', value: 1}
          - {labels: '{alertname="InventoryDiskFillsUp"}', value: 1}
          - {labels: '{alertname="InventoryDiskFull"}', value: 1}
          - {labels: '{alertname="InventoryHasNoLeader"}', value: 1}
          - {labels: '{alertname="InventoryLeaderChangesOften"}', value: 1}
          - {labels: '{alertname="InventoryMemoryFillsUp"}', value: 1}
          - {labels: '{alertname="InventoryNodeLags"}', value: 1}
          - {labels: '{alertname="InventoryNodeUnhealthy"}', value: 1}
          - {labels: '{alertname="InventoryNotReconciled"}', value: 1}
          - {labels: '{alertname="JobFailing"}', value: 1}
          - {labels: '{alertname="JobStalled"}', value: 1}
          - {labels: '{alertname="LedgerClockAhead"}', value: 1}
          - {labels: '{alertname="MessagesDelayed"}', value: 1}
          - {labels: '{alertname="OrderNeedsAttention"}', value: 1}
          - {labels: '{alertname="OrdersWaitForPostgres"}', value: 1}
          - {labels: '{alertname="PaymentsRefused"}', value: 1}
          - {labels: '{alertname="PostgresWentBackInTime"}', value: 1}
          - {labels: '{alertname="QuoteHookFails"}', value: 1}
          - {labels: '{alertname="RedisDown"}', value: 1}
          - {labels: '{alertname="RegionCannotSell"}', value: 1}
          - {labels: '{alertname="RegionLost"}', value: 1}
          - {labels: '{alertname="SearchIndexOutdated"}', value: 1}
          - {labels: '{alertname="ServiceDown"}', value: 1}
          - {labels: '{alertname="SmsLimitReached"}', value: 1}
          - {labels: '{alertname="StandbyLags"}', value: 1}
          - {labels: '{alertname="StandbyLost"}', value: 1}
          - {labels: '{alertname="StockOutdated"}', value: 1}
      - expr: count by (severity) (ALERTS{alertname="ErrorBudgetBurnsFast", alertstate="firing"})
        eval_time: 75m
        exp_samples: [{labels: '{severity="page"}', value: 1}, {labels: '{severity="ticket"}', value: 1}]
