region: eu
regions:
  - {name: eu, domain: shop-eu.svc.clusterset.local}
  - {name: us, domain: shop-us.svc.clusterset.local}
  - {name: ap, domain: shop-ap.svc.clusterset.local}
# Enough for all pods of three regions.
postgres: {create: true, host: postgres-rw, maxConnections: 1400}
backup: {enabled: true}
