{{- if .Values.redis.create }}
{{- $component := list . "redis" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  replicas: 1
  serviceName: redis
  selector:
    matchLabels: {{- include "storefront.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "storefront.labels" $component | nindent 8 }}
    spec:
      {{- include "storefront.pod" (list . 999) | nindent 6 }}
      initContainers:
        - name: repair
          image: {{ .Values.redis.image }}
          {{- include "storefront.container" . | nindent 10 }}
          {{- /* Kubernetes expands variables in a command, and turns each doubled dollar sign into one. */}}
          command: [sh, -c, {{ .Files.Get "files/repair-redis.sh" | replace "$" "$$" | toJson }}, repair-redis, /data]
          resources: {{- toYaml .Values.redis.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
      containers:
        - name: redis
          image: {{ .Values.redis.image }}
          {{- include "storefront.container" . | nindent 10 }}
          # Carts that wait for PostgreSQL have no expiry, so eviction must be limited to volatile keys.
          command: [redis-server, /secrets/redis/redis.conf, --dir, /data, --appendonly, "yes", --save, "", --maxmemory, {{ .Values.redis.memory }},
            --maxmemory-policy, volatile-lru]
          env:
            {{- include "storefront.password" (list "REDISCLI_AUTH" "redis") | nindent 12 }}
          ports:
            - {name: redis, containerPort: 6379}
          readinessProbe: {exec: {command: [redis-cli, ping]}, periodSeconds: 5}
          livenessProbe: {tcpSocket: {port: redis}, periodSeconds: 10}
          resources: {{- toYaml .Values.redis.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: redis, mountPath: /secrets/redis, readOnly: true}
      volumes:
        - name: redis
          secret: {secretName: redis, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {{- include "storefront.claim" .Values.redis.storage | nindent 8 }}
---
apiVersion: v1
kind: Service
metadata:
  name: redis
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  selector: {{- include "storefront.selector" $component | nindent 4 }}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
{{- end }}
