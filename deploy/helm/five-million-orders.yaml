# CPU, memory and storage for five million orders a day. They are calculated (docs/operate/sizing.md), and not tested at this size.
inventory:
  # A node keeps two days of orders. Ten million take 5.7 GB after a restart, and memos and notes of checkouts 0.5 GB. That is just below
  # the alert at 75 %. A large catalog needs more
  maxMemoryBytes: "8500000000"
  resources: {requests: {cpu: "1", memory: 10Gi}, limits: {memory: 20Gi}}
  # For the log, and for snapshots of that state. Kubernetes applies it only to a new installation
  storage: {size: 50Gi}
postgres:
  # For the fourfold peak. The other services scale out within their default limits
  resources: {requests: {cpu: "7", memory: 8Gi}, limits: {memory: 16Gi}}
  # An order adds up to 15 KB, so this lasts for about two months. Then enlarge it, or archive orders
  storage: {size: 5Ti}
