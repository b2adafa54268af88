{{- /* `postgres-rw` leads to the server that Patroni calls the primary, in whichever region. */}}
{{- if .Values.postgres.patroni.regions }}
{{- $domains := include "patroni.domains" . | fromJson }}
{{- $component := list . "postgres-rw" "ScheduleAnyway" }}
{{- $servers := list }}
{{- range .Values.postgres.patroni.regions }}
{{- $servers = append $servers (printf "server %s postgres.%s:5432" . (get $domains .)) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: postgres-rw
  labels: {{- include "storefront.labels" $component | nindent 4 }}
data:
  haproxy.cfg: |
    global
        maxconn {{ .Values.postgres.maxConnections }}
        nbthread 1
        log stdout format raw daemon notice
    resolvers cluster
        parse-resolv-conf
    defaults
        mode tcp
        log global
        retries 1
        timeout connect 2s
        timeout check 2s
        timeout client 1h
        timeout server 1h
    listen postgres
        bind :5432
        option httpchk
        http-check connect port 8008 ssl
        http-check send meth OPTIONS uri /primary
        http-check expect status 200
        # Closed sessions make the pools connect to the new primary.
        default-server check inter 1s fastinter 500ms downinter 1s rise 1 fall 3 on-marked-down shutdown-sessions
        default-server ca-file /secrets/postgres/ca.crt verifyhost postgres resolvers cluster init-addr libc,none
        {{- join "\n" $servers | nindent 8 }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: postgres-rw
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  replicas: {{ .Values.postgres.patroni.routers }}
  strategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
  selector:
    matchLabels: {{- include "storefront.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "storefront.labels" $component | nindent 8 }}
      annotations: {storefront/servers: {{ join "," $servers | sha256sum }}}
    spec:
      {{- include "storefront.pod" (list . 999) | nindent 6 }}
      {{- include "storefront.spread" $component | nindent 6 }}
      containers:
        - name: haproxy
          image: {{ .Values.postgres.patroni.image }}
          {{- include "storefront.container" . | nindent 10 }}
          command: [haproxy, -W, -db, -f, /etc/haproxy/haproxy.cfg]
          ports:
            - {name: postgres, containerPort: 5432}
          # A new HAProxy takes every server for the primary until its first check.
          readinessProbe: {tcpSocket: {port: postgres}, initialDelaySeconds: 5, periodSeconds: 5}
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {requests: {cpu: 50m, memory: 64Mi}, limits: {memory: 256Mi}}
          volumeMounts:
            - {name: settings, mountPath: /etc/haproxy, readOnly: true}
            - {name: authority, mountPath: /secrets/postgres, readOnly: true}
      volumes:
        - {name: settings, configMap: {name: postgres-rw}}
        - name: authority
          secret: {secretName: certificate-postgres, items: [{key: ca.crt, path: ca.crt}]}
---
apiVersion: v1
kind: Service
metadata:
  name: postgres-rw
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  selector: {{- include "storefront.selector" $component | nindent 4 }}
  ports:
    - {name: postgres, port: 5432, targetPort: postgres}
{{- end }}
