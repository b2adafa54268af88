# Turns compose.yaml into your own shop, with the settings in deploy/.env. docs/operate/compose.md has the commands.
x-backup: &backup
  # Docker creates BACKUP_DIR for root.
  user: "0"
  cap_drop: [ALL]
  cap_add: [DAC_OVERRIDE]
  security_opt: ["no-new-privileges:true"]
  read_only: true
  # A new or restored shop has some minutes to start. A failed attempt is repeated.
  entrypoint: [sh, -c, 'while sleep "$$PAUSE"; do sh /daily-backup "$$1"; done', sh]
  stop_signal: SIGKILL
  healthcheck: {disable: true}
  restart: unless-stopped
  logging: {driver: json-file, options: {max-size: 10m, max-file: "5"}}
  depends_on: {secrets: {condition: service_completed_successfully}}

x-backup-folder: &backup-folder {type: bind, source: "${BACKUP_DIR:-./backups}", target: /backups, bind: {create_host_path: true}}

services:
  backup-inventory:
    <<: *backup
    image: ${SHOP_IMAGE:-storefront}
    command: [inventory]
    environment:
      PAUSE: 5m
      INVENTORY_ENDPOINTS: inventory:7000
      INVENTORY_TLS_CA: /secrets/ca.pem
      INVENTORY_TLS_CERT: /secrets/cert.pem
      INVENTORY_TLS_KEY: /secrets/key.pem
    volumes: [*backup-folder, "./docker/daily-backup:/daily-backup:ro", "inventory-1-secrets:/secrets:ro"]
  backup-databases:
    <<: *backup
    image: ${POSTGRES_IMAGE:-docker.io/library/postgres:15-trixie}
    command: [databases]
    environment: {PAUSE: 20s, BACKUP_KEEP: "${BACKUP_KEEP:-14}"}
    volumes: [*backup-folder, "./docker/daily-backup:/daily-backup:ro", "postgres-secrets:/secrets:ro", "pictures:/pictures:ro"]
  # Checks the settings, and writes each service's variables into its secrets. Its instances in all regions read them there.
  secrets:
    command: [deploy, secrets, /secrets, --settings, /shop/.env]
    volumes: ["./.env:/shop/.env:ro"]
  # Only the demo has these.
  mailbox: {profiles: [demo]}
  seed: {profiles: [demo]}
