# The settings that all regions share. Add the file of the region: -f regions/all.yaml -f regions/eu.yaml
shop:
  url: https://shop.example
  adminUrl: https://admin.shop.example
# Set these here, and not for one region. Each region also needs the secrets `smtp` and, with Stripe, `stripe`.
payments: {provider: none}
mail: {from: ""}
inventory:
  nodes: {eu: [1], us: [2], ap: [3]}
  # The leader is beside PostgreSQL, because a checkout needs both.
  leaderRegion: eu
  # For round trips of up to 220 ms
  heartbeatMs: 308
  electionMs: 1100
postgres:
  # Only the region eu creates it.
  create: false
  host: postgres-rw.shop-eu.svc.clusterset.local
pictures: {url: "s3://shop-pictures/pictures"}
ingress:
  enabled: true
  annotations: {cert-manager.io/cluster-issuer: letsencrypt}
serviceExports: true
network:
  # Pod networks of all regions. They must not overlap.
  otherRegions: [10.1.0.0/16, 10.2.0.0/16, 10.3.0.0/16]
