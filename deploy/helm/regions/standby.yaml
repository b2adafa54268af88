# The primary of PostgreSQL in eu, and a synchronous standby in us. For all regions, after their own file (docs/operate/kubernetes-standby.md)
postgres:
  host: postgres-rw
  maxConnections: 1400
  patroni: {regions: [eu, us]}
backup:
  objectStore: {url: "s3://shop-backups/shop"}
