{{- /* PostgreSQL in several regions. Patroni elects the primary through etcd, and keeps one standby synchronous. */}}
{{- if .Values.postgres.patroni.regions }}
{{- $domains := include "patroni.domains" . | fromJson }}
{{- $voters := include "patroni.voters" . | fromJsonArray }}
{{- range concat .Values.postgres.patroni.regions $voters }}
{{- if not (hasKey $domains .) }}{{ fail (printf "postgres.patroni names the region %q, which `regions` lacks" .) }}{{ end }}
{{- end }}
{{- if not .Values.certificates.enabled }}{{ fail "postgres.patroni needs certificates.enabled, because etcd accepts its clients by their certificates" }}{{ end }}
{{- if and (.Capabilities.APIVersions.Has "postgresql.cnpg.io/v1") (lookup "postgresql.cnpg.io/v1" "Cluster" .Release.Namespace "postgres") }}
{{- fail "CloudNativePG has the data of this shop, and Patroni would start without it. See docs/operate/kubernetes-standby.md" }}
{{- end }}
{{- $component := list . "postgres" }}
{{- $host := printf "postgres.%s" (get $domains .Values.region) }}
{{- $databases := list "accounts" "catalog" "notifications" "orders" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: patroni
  labels: {{- include "storefront.labels" $component | nindent 4 }}
data:
  patroni.yaml: |
    scope: shop
    name: postgres-{{ .Values.region }}
    restapi:
      listen: 0.0.0.0:8008
      connect_address: {{ $host }}:8008
      certfile: /secrets/postgres/tls.crt
      keyfile: /secrets/postgres/tls.key
      cafile: /secrets/postgres/ca.crt
    # With `etcd3`, Patroni before 3.0.3 can overwrite the leader key of its successor.
    etcd:
      # The API v2 reads without a quorum, and another region's member can still have an old leader key.
      use_proxies: true
      hosts: [{{ range $nth, $name := ternary (list .Values.region) $voters (has .Values.region $voters) }}{{ if $nth }}, {{ end }}"etcd.{{ get $domains $name }}:2379"{{ end }}]
      protocol: https
      cacert: /secrets/postgres/ca.crt
      cert: /secrets/postgres/tls.crt
      key: /secrets/postgres/tls.key
    {{- /* Without this section, a server waits for another one. */}}
    {{- if eq .Values.region (first .Values.postgres.patroni.regions) }}
    bootstrap:
      initdb: [{encoding: UTF8}, {locale: C.UTF-8}, data-checksums]
      post_bootstrap: /etc/patroni/create-databases
      dcs:
        # Patroni 3.2 and later allow no shorter lease.
        ttl: 20
        loop_wait: 2
        retry_timeout: 9
        primary_start_timeout: 10
        # Without etcd, the primary continues while it reaches all other servers.
        failsafe_mode: true
        # Without a standby, the primary continues alone. Patroni then promotes no other server until it has caught up.
        synchronous_mode: true
        postgresql:
          use_pg_rewind: true
          parameters:
            max_connections: {{ .Values.postgres.maxConnections }}
            wal_keep_size: 512MB
            # A lost region must not fill the disk of the primary.
            max_slot_wal_keep_size: 10GB
    {{- end }}
    postgresql:
      listen: 0.0.0.0:5432
      connect_address: {{ $host }}:5432
      data_dir: /data/postgres
      pgpass: /tmp/pgpass
      use_unix_socket: true
      use_unix_socket_repl: true
      authentication:
        superuser: {username: postgres, sslmode: verify-full, sslrootcert: /secrets/postgres/ca.crt}
        replication: {username: replicator, sslmode: verify-full, sslrootcert: /secrets/postgres/ca.crt}
      pg_hba:
        - local all all trust
        - local replication all trust
        - hostssl all all all scram-sha-256
        - hostssl replication replicator all scram-sha-256
      parameters:
        storefront.region: {{ .Values.region }}
        unix_socket_directories: /tmp
        ssl: "on"
        ssl_cert_file: /secrets/postgres/tls.crt
        ssl_key_file: /secrets/postgres/tls.key
        # The sessions of a lost region hold their locks until the server notices it.
        tcp_keepalives_idle: 10
        tcp_keepalives_interval: 3
        tcp_keepalives_count: 3
        tcp_user_timeout: 20000
      recovery_conf:
        # Patroni hides its own variables from PostgreSQL. Another exit code, as for a missing script, would end the recovery.
        restore_command: >-
          PATRONI_RESTAPI_USERNAME=patroni PATRONI_RESTAPI_PASSWORD="$REST_PASSWORD" sh /etc/patroni/renew-standby.sh want
          --datadir=/data/postgres --config=/etc/patroni/patroni.yaml --scope=shop --name=postgres-{{ .Values.region }} --segment=%f; exit 1
      create_replica_methods: [renew_standby]
      renew_standby: {command: sh /etc/patroni/renew-standby.sh install}
      # A failed primary may have transactions that the new one lacks. No client got a confirmation of them.
      remove_data_directory_on_rewind_failure: true
      remove_data_directory_on_diverged_timelines: true
    watchdog: {mode: "off"}
  renew-standby.sh: {{ .Files.Get "files/renew-standby.sh" | toJson }}
  create-databases: |
    #!/bin/sh
    set -eu
    for name in {{ join " " $databases }}; do
        psql --no-psqlrc --quiet --set=ON_ERROR_STOP=1 --set=name=$name "$1" <<'END'
    \set password `cat /secrets/database-:name/password`
    create role :"name" login password :'password';
    create database :"name" owner :"name";
    END
    done
    psql --no-psqlrc --quiet --command='grant pg_read_all_stats to orders' "$1"
{{- if include "patroni.has-server" . }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  replicas: 1
  serviceName: postgres
  selector:
    matchLabels: {{- include "storefront.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "storefront.labels" $component | nindent 8 }}
    spec:
      {{- include "storefront.pod" (list . 999) | nindent 6 }}
      containers:
        - name: postgres
          image: {{ .Values.postgres.patroni.image }}
          {{- include "storefront.container" . | nindent 10 }}
          # The signal makes Patroni and PostgreSQL read changed settings and renewed certificates.
          command: [sh, -c, 'while sleep 600; do kill -HUP $$$$; done & exec patroni /etc/patroni/patroni.yaml']
          env: {{- include "patroni.environment" . | nindent 12 }}
            - name: REST_PASSWORD
              valueFrom: {secretKeyRef: {name: patroni, key: rest}}
          ports:
            - {name: postgres, containerPort: 5432}
            - {name: patroni, containerPort: 8008}
          # A standby waits for the first primary, which `helm install` of another region may create later.
          readinessProbe: {httpGet: {port: patroni, path: /liveness, scheme: HTTPS}, periodSeconds: 5, timeoutSeconds: 3}
          resources: {{- toYaml .Values.postgres.resources | nindent 12 }}
          volumeMounts:
            {{- include "patroni.mounts" . | nindent 12 }}
            - {name: data, mountPath: /data}
            - {name: shared-memory, mountPath: /dev/shm}
            {{- range $databases }}
            - {name: database-{{ . }}, mountPath: /secrets/database-{{ . }}, readOnly: true}
            {{- end }}
      volumes:
        {{- include "patroni.volumes" . | nindent 8 }}
        - {name: shared-memory, emptyDir: {medium: Memory}}
        {{- range $databases }}
        - name: database-{{ . }}
          secret: {secretName: database-{{ . }}, defaultMode: 0440}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "storefront.claim" .Values.postgres.storage | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  name: postgres
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  publishNotReadyAddresses: true
  selector: {{- include "storefront.selector" $component | nindent 4 }}
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
    - {name: patroni, port: 8008, targetPort: patroni}
{{- end }}
{{- end }}
