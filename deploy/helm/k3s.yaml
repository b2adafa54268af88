# A small shop on one machine, for example with K3s: one pod for each service, and e-mails appear in a mailbox.
services:
  edge: &small
    replicas: 1
    maxReplicas: 1
    resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 512Mi}}
  orders: *small
  catalog: *small
  accounts: *small
  notifications: *small
  admin: *small
  mailbox: *small
inventory:
  storage: {size: 2Gi}
  resources: {requests: {cpu: 50m, memory: 128Mi}, limits: {memory: 512Mi}}
  maxMemoryBytes: "210000000"
postgres:
  instances: 1
  storage: {size: 5Gi}
  resources: {requests: {cpu: 100m, memory: 256Mi}, limits: {memory: 1Gi}}
redis:
  resources: {requests: {cpu: 20m, memory: 64Mi}, limits: {memory: 384Mi}}
pictures:
  storage: {size: 1Gi, accessMode: ReadWriteOnce}
seed: {enabled: true}
