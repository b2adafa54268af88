{{/*
Settings of the services: environment.SERVICE has the variables of its program. A test compares their names with `--help`.
Passwords come from secrets, see deployments.yaml.
*/}}

{{- define "environment.edge" -}}
REGION: {{ .Values.region }}
CATALOG: {{ include "storefront.addresses" (list . "catalog" 8000) }}
ORDERS: {{ include "storefront.addresses" (list . "orders" 8000 "names") }}
{{- with .Values.inventory.leaderRegion }}
DATABASE_REGION: {{ . }}
{{- end }}
{{- range $region := include "storefront.regions" . | fromJsonArray | rest }}
{{- if eq .name $.Values.inventory.leaderRegion }}
BESIDE_DATABASE: {{ range $nth, $service := list "accounts" "catalog" "notifications" }}{{ if $nth }},{{ end }}{{ include "storefront.address" (list $region $service 8000) }}{{ end }}
{{- end }}
{{- end }}
ACCOUNTS: {{ include "storefront.addresses" (list . "accounts" 8000) }}
NOTIFICATIONS: {{ include "storefront.addresses" (list . "notifications" 8000) }}
INVENTORY: {{ range $nth, $node := include "storefront.nodes" . | fromJsonArray }}{{ if $nth }},{{ end }}{{ .region }}={{ .client }}{{ end }}
REDIS_URL: {{ .Values.redis.url }}
PURGE_REDIS: {{ include "environment.all-redis" . }}
SHOP_URL: {{ .Values.shop.url }}
GUEST_KEY_FILE: /secrets/guest-keys/guest-keys.json
TOKEN_KEYS_FILE: /secrets/token-keys/token-keys.json
{{- with include "environment.proxies" (list . "edge") }}
TRUSTED_PROXIES: {{ . }}
{{- end }}
{{ include "environment.inventory-tls" . }}
{{ include "environment.service-tls" . }}
{{- end }}

{{- define "environment.orders" -}}
REGION: {{ .Values.region }}
DATABASE_URL: {{ include "environment.database" (list . "orders") }}
REDIS_URL: {{ .Values.redis.url }}
INVENTORY: {{ include "environment.inventory" . }}
ORDERS: {{ include "storefront.addresses" (list . "orders" 8000) }}
CATALOG: {{ include "storefront.addresses" (list . "catalog" 8000) }}
TOKEN_KEYS_FILE: /secrets/token-keys/token-keys.json
SHOP_URL: {{ .Values.shop.url }}
REQUIRE_COUNTRY: {{ not .Values.seed.enabled }}
{{- with .Values.shop.country }}
SHOP_COUNTRY: {{ quote . }}
{{- end }}
{{- if eq (.Values.payments).provider "stripe" }}
PAYMENTS: stripe
PAYMENT_KEY_FILE: /secrets/{{ .Values.payments.secret }}/key
PAYMENT_WEBHOOK_SECRET_FILE: /secrets/{{ .Values.payments.secret }}/webhook
CAPTURE: {{ .Values.payments.capture }}
{{- end }}
{{- with include "storefront.brokers" . }}
EVENTS_KAFKA: {{ . }}
{{- end }}
{{ include "environment.inventory-tls" . }}
{{ include "environment.service-tls" . }}
{{- end }}

{{- define "environment.catalog" -}}
REGION: {{ .Values.region }}
DATABASE_URL: {{ include "environment.database" (list . "catalog") }}
REDIS_URL: {{ .Values.redis.url }}
INVENTORY: {{ include "environment.inventory" . }}
ORDERS: {{ include "storefront.addresses" (list . "orders" 8000) }}
PICTURES: {{ .Values.pictures.url | default "/pictures" }}
DATA_DIR: /data
# Catalogs of all regions copy the search index from the one that writes it.
ADVERTISE: $(POD_IP):8000
TOKEN_KEYS_FILE: /secrets/token-keys/token-keys.json
{{ include "environment.inventory-tls" . }}
{{ include "environment.service-tls" . }}
{{- end }}

{{- define "environment.accounts" -}}
REGION: {{ .Values.region }}
DATABASE_URL: {{ include "environment.database" (list . "accounts") }}
ORDERS: {{ include "storefront.addresses" (list . "orders" 8000) }}
CATALOG: {{ include "storefront.addresses" (list . "catalog" 8000) }}
NOTIFICATIONS: {{ include "storefront.addresses" (list . "notifications" 8000) }}
SHOPPER_KEY_FILE: /secrets/shopper-keys/shopper-keys.json
STAFF_KEY_FILE: /secrets/staff-keys/staff-keys.json
TOKEN_KEYS_FILE: /secrets/token-keys/token-keys.json
SHOP_URL: {{ .Values.shop.url }}
ADMIN_URL: {{ .Values.shop.adminUrl }}
{{ include "environment.service-tls" . }}
{{- end }}

{{- define "environment.notifications" -}}
REGION: {{ .Values.region }}
DATABASE_URL: {{ include "environment.database" (list . "notifications") }}
REDIS_URL: {{ .Values.redis.url }}
ORDERS: {{ include "storefront.addresses" (list . "orders" 8000) }}
CATALOG: {{ include "storefront.addresses" (list . "catalog" 8000) }}
PUBLIC_URL: {{ .Values.shop.url }}
ADMIN_URL: {{ .Values.shop.adminUrl }}
TOKEN_KEYS_FILE: /secrets/token-keys/token-keys.json
{{- with (.Values.mail).from }}
MAIL_FROM: {{ quote . }}
{{- end }}
{{- if .Values.services.mailbox.replicas }}
SMTP_URL: smtp://mailbox:2525
{{- end }}
{{ include "environment.service-tls" . }}
{{- end }}

{{- define "environment.admin" -}}
REGION: {{ .Values.region }}
ACCOUNTS: {{ include "storefront.addresses" (list . "accounts" 8000) }}
ORDERS: {{ include "storefront.addresses" (list . "orders" 8000) }}
CATALOG: {{ include "storefront.addresses" (list . "catalog" 8000) }}
NOTIFICATIONS: {{ include "storefront.addresses" (list . "notifications" 8000) }}
EDGES: {{ include "storefront.addresses" (list . "edge-admin" 9000) }}
PEER_LISTEN: 0.0.0.0:8001
DASHBOARDS: {{ include "storefront.addresses" (list . "admin-peer" 8001) }}
{{- $is_uploaded := and (include "backup.enabled" .) .Values.backup.objectStore.url }}
{{- $has_other := and .Values.backup.inOtherRegion (not (include "backup.enabled" .)) }}
BACKUPS_STAY_LOCAL: {{ or $is_uploaded $has_other .Values.backup.isCopied .Values.seed.enabled | empty }}
ADMIN_URL: {{ .Values.shop.adminUrl }}
{{- with include "environment.proxies" (list . "admin") }}
TRUSTED_PROXIES: {{ . }}
{{- end }}
{{ include "environment.service-tls" . }}
{{- end }}

{{- define "environment.mailbox" -}}
REGION: {{ .Values.region }}
SMTP_LISTEN: 0.0.0.0:2525
{{- end }}

{{- define "environment.inventory-raft" -}}
REGION: {{ .Values.region }}
LISTEN: 0.0.0.0:7000
RAFT_LISTEN: 0.0.0.0:7001
DATA_DIR: /data
HEARTBEAT_MS: {{ .Values.inventory.heartbeatMs }}
ELECTION_MS: {{ .Values.inventory.electionMs }}
MAX_MEMORY_BYTES: {{ .Values.inventory.maxMemoryBytes | quote }}
{{- with .Values.inventory.leaderRegion }}
LEADER_REGION: {{ . }}
{{- end }}
{{- if .Values.certificates.enabled }}
INVENTORY_TLS_CA: /secrets/certificates/$(POD)/ca.crt
INVENTORY_TLS_CERT: /secrets/certificates/$(POD)/tls.crt
INVENTORY_TLS_KEY: /secrets/certificates/$(POD)/tls.key
{{- else }}
INVENTORY_PLAINTEXT: true
{{- end }}
{{- end }}

{{- define "environment.inventoryctl" -}}
INVENTORY_ENDPOINTS: {{ include "environment.inventory" . }}
{{ include "environment.inventory-tls" . }}
{{- end }}

{{- define "environment.inventory-tls" -}}
{{- if .Values.certificates.enabled -}}
INVENTORY_TLS_CA: /secrets/certificate/ca.crt
INVENTORY_TLS_CERT: /secrets/certificate/tls.crt
INVENTORY_TLS_KEY: /secrets/certificate/tls.key
{{- else -}}
INVENTORY_PLAINTEXT: true
{{- end }}
{{- end }}

{{- define "environment.service-tls" -}}
{{- if .Values.certificates.enabled -}}
SERVICE_TLS_CA: /secrets/certificate/ca.crt
SERVICE_TLS_CERT: /secrets/certificate/tls.crt
SERVICE_TLS_KEY: /secrets/certificate/tls.key
{{- end }}
{{- end }}

{{- define "environment.peers" -}}
{{- range $nth, $node := include "storefront.nodes" . | fromJsonArray }}{{ if $nth }},{{ end }}{{ .id }}={{ .region }}@{{ .client }}@{{ .raft }}{{ end }}
{{- end }}

{{- define "environment.inventory" -}}
{{- range $nth, $node := include "storefront.nodes" . | fromJsonArray }}{{ if $nth }},{{ end }}{{ .client }}{{ end }}
{{- end }}

{{/*
Networks whose X-Forwarded-For a service believes: (root, name). A load balancer that passes TLS through cannot set that header,
so a value there is the client's own.
*/}}
{{- define "environment.proxies" -}}
{{- $values := (index . 0).Values }}
{{- $service := get $values.services (index . 1) }}
{{- $is_public := and (eq ($service.type | default "") "LoadBalancer") (hasKey ($service.environment | default dict) "TLS_CERT") }}
{{- if hasKey $values.network "trustedProxies" }}
{{- join "," $values.network.trustedProxies }}
{{- else if or $values.ingress.enabled (not $is_public) -}}
10.0.0.0/8,172.16.0.0/12,192.168.0.0/16
{{- end }}
{{- end }}

{{/* URL of a database, whose role has the same name: (root, name). */}}
{{- define "environment.database" -}}
{{- with (index . 0).Values.postgres -}}
postgres://{{ index $ 1 }}@{{ .host }}:{{ .port }}/{{ index $ 1 }}?{{ .options }}
{{- end }}
{{- end }}

{{/* Redis of each region. A purge reaches the edges through it. */}}
{{- define "environment.all-redis" -}}
{{- $urls := list }}
{{- range include "storefront.regions" . | fromJsonArray }}
{{- $url := .redis | default (printf "redis://:$(REDIS_PASSWORD)@%s" (include "storefront.address" (list . "redis" 6379))) }}
{{- $urls = append $urls (printf "%s=%s" .name (eq .name $.Values.region | ternary $.Values.redis.url $url)) }}
{{- end }}
{{- join "," $urls }}
{{- end }}

{{- define "storefront.brokers" -}}
{{- if .Values.kafka.create }}kafka:9092{{ else }}{{ join "," .Values.kafka.brokers }}{{ end }}
{{- end }}
