# Three regions as namespaces of one cluster, to try them. It comes last: -f k3s.yaml -f regions/all.yaml -f regions/eu.yaml -f regions/one-cluster.yaml
regions:
  - {name: eu, domain: shop-eu.svc.cluster.local}
  - {name: us, domain: shop-us.svc.cluster.local}
  - {name: ap, domain: shop-ap.svc.cluster.local}
shop:
  url: http://localhost:8080
  adminUrl: http://localhost:8081
postgres: {host: postgres-rw.shop-eu.svc.cluster.local}
# PostgreSQL then has the pictures, and each region a cache of them.
pictures: {url: ""}
ingress: {enabled: false}
serviceExports: false
# The pod network of K3s. Without it, the network policies separate the regions.
network: {otherRegions: [10.42.0.0/16]}
# One region is enough to import the demo products.
seed: {enabled: false}
# A trial needs no backups.
backup: {enabled: false}
