# One region of the shop. docs/operate/kubernetes.md explains the installation.

# Name of this region
region: eu
# All regions of the shop, the nearest first. Other regions reach a service at SERVICE.DOMAIN. Leave the list empty if there is only one region.
regions: []
# - {name: eu, domain: shop-eu.svc.clusterset.local}

image:
  repository: storefront
  # Default: the version of the chart
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

shop:
  # Addresses for browsers. Cookies need TLS if an address starts with https. Passkeys belong to the domain
  url: http://localhost:8080
  adminUrl: http://localhost:8081
  # The country of the business, such as "US". A new shop gets its currency, market and tax rates. Without `seed`, it takes no orders until it has one
  country: ""

# The same in all regions: `orders` sells nothing without the shop's provider (docs/merchants/payments.md)
payments:
  # none or stripe
  provider: none
  # A secret with Stripe's `key`, and the `webhook` endpoint's signing secret
  secret: stripe
  # checkout or shipment
  capture: checkout

# The secret `smtp` has the `url` of the mail server
mail:
  # The sender's address. Default: shop@localhost
  from: ""

# The autoscaler adds pods, from `replicas` to `maxReplicas`, while they use more than `cpuPercent` of the requested processors.
# Each service also accepts:
#   environment: {NAME: value}   further settings, which `PROGRAM --help` lists
#   secrets: [NAME]              secrets whose files appear in /secrets/NAME
#   serviceAccount: NAME         for access to a cloud's storage
services:
  edge:
    replicas: 2
    maxReplicas: 20
    cpuPercent: 60
    resources: {requests: {cpu: 500m, memory: 256Mi}, limits: {memory: 1Gi}}
  orders:
    replicas: 2
    maxReplicas: 10
    cpuPercent: 60
    resources: {requests: {cpu: 500m, memory: 128Mi}, limits: {memory: 512Mi}}
  catalog:
    replicas: 2
    maxReplicas: 6
    cpuPercent: 70
    resources: {requests: {cpu: 250m, memory: 256Mi}, limits: {memory: 1Gi}}
  accounts:
    replicas: 2
    maxReplicas: 6
    cpuPercent: 70
    resources: {requests: {cpu: 100m, memory: 64Mi}, limits: {memory: 256Mi}}
  notifications:
    replicas: 2
    maxReplicas: 4
    cpuPercent: 70
    resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
  admin:
    replicas: 2
    maxReplicas: 4
    cpuPercent: 70
    resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
  # Receives the shop's e-mails and shows them on a page, for a shop without customers
  mailbox:
    replicas: 0
    maxReplicas: 0
    cpuPercent: 70
    resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 128Mi}}

inventory:
  # Ids of the nodes in each region, in order of the pods: inventory-0, inventory-1, ... All regions have the same list.
  # An id belongs to one volume forever. A node with a new volume needs a new id.
  nodes: {eu: [1, 2, 3]}
  # Creates the cluster at the first start. Set it to false when you replace or add a node
  bootstrap: true
  # Upgrades the nodes before the services, and keeps their version during a rollback (docs/operate/upgrades.md). Default: the tag of `image`
  tag: ""
  # First guess of the region of PostgreSQL's primary, for the leader and for requests about placed orders
  leaderRegion: ""
  # An upgrade that restarts the nodes fails while one of them is down, because Kubernetes would stop a second one. `true` upgrades anyway
  upgradeWithoutNode: false
  # At least 1.4 and 5 times the longest round trip between regions, in milliseconds
  heartbeatMs: 100
  electionMs: 400
  # Spreads the nodes evenly over the machines, also if there is only one. With ScheduleAnyway, a drain can leave a majority on one machine
  whenUnsatisfiable: DoNotSchedule
  storage: {size: 20Gi, storageClassName: null}
  resources: {requests: {cpu: "1", memory: 512Mi}, limits: {memory: 4Gi}}
  # With more memory, a node refuses new reservations. Set it to about 40 % of the memory limit, because a node that installs a snapshot
  # has its state in memory twice. This value carries 500,000 orders a day below the alert at 75 %; five-million-orders.yaml has more
  maxMemoryBytes: "1600000000"

postgres:
  # Creates a cluster with CloudNativePG. With false, `host` names an existing server
  create: true
  # The chart refuses to create an empty PostgreSQL beside an existing inventory. `true` allows it, for a restore. Set it back afterwards
  startEmpty: false
  instances: 3
  host: postgres-rw
  port: 5432
  options: sslmode=require
  # With all pods of all regions, `orders` needs 28 connections for each pod, `accounts` 16, `catalog` 8 and `notifications` 4
  maxConnections: 600
  # `pg_dump` of this image makes the backups. Its version must not be older than the server
  image: postgres:18
  storage: {size: 50Gi, storageClassName: null}
  resources: {requests: {cpu: "1", memory: 1Gi}, limits: {memory: 4Gi}}
  # In place of CloudNativePG: a primary and a synchronous standby in different regions (docs/operate/kubernetes-standby.md)
  patroni:
    # The regions with a server. The first one creates the databases. All regions have the same list
    regions: []
    # Built from deploy/docker/patroni.Dockerfile
    image: storefront-patroni:15
    # Pods of HAProxy behind `postgres-rw`
    routers: 2
    etcd:
      # The regions with a member. Default: all
      regions: []
      # `true` for a new member of a running etcd
      joins: false
      storage: {size: 2Gi, storageClassName: null}
      resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}

redis:
  # Creates a server. With false, `url` names an existing one, such as rediss://:$(REDIS_PASSWORD)@HOST:6379
  create: true
  url: redis://:$(REDIS_PASSWORD)@redis:6379
  image: redis:7.4
  memory: 256mb
  storage: {size: 2Gi, storageClassName: null}
  resources: {requests: {cpu: 100m, memory: 384Mi}, limits: {memory: 768Mi}}

# The events of orders for other programs
kafka:
  # Creates one broker
  create: false
  # Existing brokers, host:port
  brokers: []
  # Namespaces whose pods may read the events from the broker of the chart
  consumerNamespaces: []
  image: apache/kafka:4.1.0
  storage: {size: 10Gi, storageClassName: null}
  resources: {requests: {cpu: 250m, memory: 1Gi}, limits: {memory: 2Gi}}

# Pictures that merchants and shoppers upload
pictures:
  # S3-compatible store such as s3://bucket/pictures. All regions must use the same one
  url: ""
  # Without a url, a volume has the pictures. Its access mode must be ReadWriteMany if the catalogs run on several machines
  storage: {size: 10Gi, accessMode: ReadWriteMany, storageClassName: null}

# TLS between all processes
certificates:
  enabled: true
  # cert-manager issues the certificates. With false, you create the secrets certificate-NAME (docs/operate/kubernetes.md)
  create: true
  # An existing issuer, {kind, name}. Default: an issuer with the key in the secret `storefront-ca`
  issuer: {}

network:
  policies: true
  # Networks of the proxies in front of the edges, such as the pods of an ingress controller. Edges read a shopper's address from their X-Forwarded-For,
  # and set secure cookies because of their X-Forwarded-Proto. If a proxy is missing, all its shoppers share one limit, so include a CDN.
  # Default: none for an edge that is a LoadBalancer with its own certificate, and otherwise all private IPv4 networks, which lack 100.64.0.0/10
  # trustedProxies: [10.42.0.0/16]
  # Pod networks of the other regions
  otherRegions: []
  # Namespaces of Prometheus and of CloudNativePG's operator
  monitoringNamespace: monitoring
  postgresOperatorNamespace: cnpg-system

# Routes the host names of shop.url and shop.adminUrl to the edges and the dashboard
ingress:
  enabled: false
  className: ""
  # With cert-manager: cert-manager.io/cluster-issuer: NAME
  annotations:
    # Customer and order files have up to 256 MiB, and ingress-nginx would refuse more than 1 MB
    nginx.ingress.kubernetes.io/proxy-body-size: 257m
    # The edges of a lost machine count as ready for 50 s. After this many seconds, instead of 5, ingress-nginx tries another one
    nginx.ingress.kubernetes.io/proxy-connect-timeout: "2"

# Makes services visible to other clusters (Multi-Cluster Services API)
serviceExports: false

# Imports demo products with stock at the first installation
seed:
  enabled: false
  # Stock locations, separated by commas. Default: REGION-1
  locations: ""

# Runs `chaos` against the shop (docs/operate/sites.md)
drills:
  # In one region only. Creates the CronJob `drill`, which can sign tokens of staff, and has the password of the database `orders`
  enabled: false
  # Without one, start it by hand: kubectl create job drill-1 --from=cronjob/drill
  schedule: ""
  # Such as [run, region-loss, --region, us] or [run, /site/experiment.toml]
  arguments: [watch, --for, 10m]
  # The text of /site/experiment.toml
  experiment: ""
  # An existing PersistentVolumeClaim for the reports. Without one, the pod's log has only the verdict
  reports: ""
  # URLs of the edges by region, such as {us: "https://us.shop.example"}. Default: their services, without TLS
  edges: {}
  # In each region. Lets drills add containers to its pods, which kill, pause and isolate them. A change restarts all pods
  allowFaults: false
  # For faults. Built from deploy/docker/drill.Dockerfile
  image: storefront-drill:0.5.0
  # The namespace of the CronJob. Default: this one
  namespace: ""
  # For regions in other clusters: a secret whose file `config` has a context with the name of each region
  kubeconfig: ""
  resources: {requests: {cpu: 250m, memory: 128Mi}, limits: {memory: 2Gi}}

backup:
  # In one region only. Default: on, unless there are several regions. Needs room for all backups of `keepDays`
  enabled: null
  # You copy the backups off the cluster yourself. Without this or `objectStore`, the dashboard lists a problem
  isCopied: false
  # Another region saves the backups, and lists that problem
  inOtherRegion: false
  schedule: "17 3 * * *"
  keepDays: 14
  # Secrets whose files appear in /secrets/NAME, for `sslrootcert` in `postgres.options`
  secrets: []
  storage: {size: 100Gi, storageClassName: null}
  # Copies each backup to an S3-compatible store, so that it outlives its region
  objectStore:
    # Such as s3://shop-backups/shop
    url: ""
    # Default: Amazon S3
    endpoint: ""
    # A secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. It may also have other variables of rclone, such as RCLONE_S3_REGION
    secret: backup-store
    image: rclone/rclone:1.75.2
