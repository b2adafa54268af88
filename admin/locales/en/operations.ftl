## operations.html

operations-read-only-operators-test = Read only. Operators test failures with <code>chaos run</code>.
operations-200-or-more-orders = 200 or more orders wait for the database.
operations-orders-wait-for-database = { $orders_to_record ->
    [one] { $orders_to_record } order waits for the database.
   *[other] { $orders_to_record } orders wait for the database.
 }
operations-they-are-accepted = They are accepted, and no order is lost.
operations-problems = Problems in detail: { $count }
operations-regions = Regions
operations-term = Term { $term }
operations-region = Region
operations-only-region = Main region
operations-replication = Replication
operations-delay = Delay
operations-leader = Leader
operations-no-answer = No response
operations-copy = Replica
operations-unknown = unknown
operations-behind-by = behind by { $entries_behind }
operations-up-to-date = up to date
operations-sells = Sells
operations-drained = Drained
operations-cannot-sell = Cannot sell
operations-database = Database
operations-primary = Region of the primary
operations-standby = Standby { $name }
operations-synchronous-standby = Synchronous standby { $name }
operations-standby-lag = lag of { $ms } ms, { $bytes } B
operations-no-standby = PostgreSQL has no standby, so it could not survive the loss of its primary.
operations-certificates = Certificates
operations-certificate-expires = First expiry of a certificate for orders ({ $region })
operations-ca-expires = Expiry of the certificate authority
operations-renew-now = Renew now
operations-backlog = Backlog
operations-orders-to-record = Orders to record
operations-200-or-more = 200 or more
operations-events-to-deliver = Events to deliver
operations-refunds-to-pay-out = Refunds to pay out
operations-returned-units-to-put = Returned units to restock
operations-error-budget = Error budget
operations-goal-99-9 = Goal: 99.9 % of checkouts
operations-checkouts = Checkouts
operations-failed = Failed
operations-allowed = { $allowed } allowed
operations-used-error-budget = Used error budget
operations-budget-used = { $failed } of { $allowed }
operations-of-edges-answer = { $answered } of { $edges } edges answer.
operations-edges-count-since-their = The edges count since their last start. With Prometheus, you also see the last 30 days.
operations-last-drills = Last drills
operations-drill = Drill
operations-result = Result
operations-checkouts-back-after = Checkout recovery time
operations-lost-orders = Lost orders
operations-report = Report
operations-aborted = Aborted
operations-proves-nothing = Inconclusive
operations-passed = Passed
operations-not-tested = not tested
operations-not-before-end = not before the end
operations-no-pause = no pause
operations-report-of = Report of { $name }
operations-jobs = Background jobs
operations-jobs-healthy = Jobs without a recent failure: { $count }
operations-jobs-unknown = Instances that do not report their jobs: { $count }
operations-job = Job
operations-job-last-success = Last success
operations-job-running = Running
operations-job-failing = Failing
operations-job-stalled = Stalled
operations-job-failed-recently = Failed recently
operations-jobs-failing = Jobs with errors: { $count }
operations-jobs-in-outage = (expected during an outage; they retry by themselves)
operations-jobs-recovered = Jobs that run again after a failure: { $count }
operations-backlog-unknown = The rest of the backlog is unknown, because the database of the orders cannot be read.
operations-open-runbook = Open the runbook

## operations/summary.rs

operations-regions-down = { $count ->
    [one] Region { $regions } is down or cut off.
   *[other] Regions { $regions } are down or cut off.
 }
operations-regions-unreachable = This dashboard cannot reach { $regions }.
operations-regions-sell = { $regions } { $count ->
    [one] is
   *[other] are
 } selling.
operations-regions-evacuated = { $regions } { $count ->
    [one] is
   *[other] are
 } evacuated.
operations-regions-cannot-sell = Customers cannot buy in { $regions }.
operations-shop-sells = The shop is selling.
operations-shop-cannot-sell = Customers cannot buy right now.
operations-sales-unknown = It is unknown whether the shop is selling, because its order service is not responding.
operations-lacks-country = The shop takes no orders until it has a country.
operations-no-quorum = Too few of the inventory's servers respond, so customers cannot buy here.
operations-electing = The inventory is failing over, so checkouts wait. That usually takes a few seconds.
operations-failing-over = The database is failing over to its standby. Meanwhile, sign-in and shipping pause.
operations-database-down = The database is not responding. Accepted orders are kept, but sign-in and shipping do not work.
operations-no-reserve = The shop could not survive another loss.
operations-advice-restart = Ask whoever runs your servers to bring back { $regions }, and postpone other maintenance.
operations-advice-wait = Reload this page in a minute. If nothing has changed, tell whoever runs your servers.
operations-advice-follow = Something needs attention; the details are below. Follow the runbook, or send it to whoever runs your servers.
operations-advice-unknown = The state of the regions is unknown. Reload this page in a minute.
operations-advice-none = There is nothing to do.

## sign_in_unavailable.html

operations-sign-in-unknown = Your sign-in cannot be checked right now
operations-sign-in-lacks-database = The shop's database is not responding. If it has a standby, that usually takes over within a minute.
operations-sign-in-lacks-accounts = The service that checks sign-ins is not responding.
operations-customers-can-buy = Customers can still buy.
operations-sign-in-retries = This page reloads by itself. If it stays for more than a minute, tell whoever runs your servers.
