{{- $programs := dict "edge" (list "storefront-edge") "orders" (list "orders" "serve") "catalog" (list "catalog" "serve") "accounts" (list "accounts" "serve")
  "notifications" (list "notifications" "serve") "admin" (list "admin") "mailbox" (list "mailbox") }}
{{- /* Keys that sign or verify the tokens of shoppers and staff. */}}
{{- $keys := dict "edge" (list "token-keys" "guest-keys") "orders" (list "token-keys") "catalog" (list "token-keys")
  "notifications" (list "token-keys") "accounts" (list "token-keys" "shopper-keys" "staff-keys") }}
{{- range $name, $service := .Values.services }}
{{- $component := list $ $name "ScheduleAnyway" }}
{{- $has_database := has $name (list "orders" "catalog" "accounts" "notifications") }}
{{- $has_redis := has $name (list "edge" "orders" "catalog" "notifications") }}
{{- $secrets := concat (get $keys $name | default list) ($service.secrets | default list) }}
{{- if and (eq $name "orders") (eq ($.Values.payments).provider "stripe") }}
{{- $secrets = append $secrets $.Values.payments.secret | uniq }}
{{- end }}
{{- if $service.replicas }}
{{- $defaults := include (printf "environment.%s" $name) $ | fromYaml }}
{{- $variables := include "storefront.variables" (merge (dict) ($service.environment | default dict) $defaults | toYaml) }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  # The autoscaler sets the number of pods. If an upgrade added or removed a number here, Kubernetes would stop most of them.
  strategy: {rollingUpdate: {maxSurge: 25%, maxUnavailable: 0}}
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "storefront.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "storefront.labels" $component | nindent 8 }}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "9000"
        {{- if eq $name "orders" }}
        kubectl.kubernetes.io/default-container: orders
        {{- end }}
    spec:
      {{- include "storefront.pod" (list $ 10001) | nindent 6 }}
      serviceAccountName: {{ $service.serviceAccount | default "default" }}
      # The edge finishes open requests for up to 30 s.
      terminationGracePeriodSeconds: 45
      {{- include "storefront.spread" $component | nindent 6 }}
      {{- if eq $name "orders" }}
      initContainers:
        # While a new pod waits here for the upgrade of the inventory, the rollout stops no old one.
        - name: check-inventory
          {{- include "storefront.image" $ | nindent 10 }}
          command:
            - bash
            - -c
            - |
              trap 'exit 1' TERM
              # Some network plugins open the way for a new pod only after seconds.
              until orders check-inventory --timeout 15s; do
                test $? -eq 4 || break
                # With no other pod to sell, waiting would close the region. The check can mistake a node that is down for an old one.
                timeout 5 bash -c ': </dev/tcp/orders/8000' || break
                sleep 5
              done
          {{- include "storefront.container" $ | nindent 10 }}
          env: {{- $variables | nindent 12 }}
          resources: {{- toYaml $service.resources | nindent 12 }}
          volumeMounts:
            {{- include "storefront.certificate-mount" $ | nindent 12 }}
            {{- range $secrets }}
            - {name: {{ . }}, mountPath: /secrets/{{ . }}, readOnly: true}
            {{- end }}
      {{- end }}
      containers:
        - name: {{ $name }}
          {{- include "storefront.image" $ | nindent 10 }}
          command: {{ get $programs $name | toJson }}
          {{- include "storefront.container" $ | nindent 10 }}
          env:
            {{- include "storefront.password" (list "ADMIN_TOKEN" "admin-token") | nindent 12 }}
            {{- if $has_database }}
            {{- include "storefront.password" (list "PGPASSWORD" (printf "database-%s" $name)) | nindent 12 }}
            {{- end }}
            {{- if $has_redis }}
            {{- include "storefront.password" (list "REDIS_PASSWORD" "redis") | nindent 12 }}
            {{- end }}
            {{- if eq $name "orders" }}
            {{- include "storefront.password" (list "SHOP_SECRET" "shop-secret") | nindent 12 }}
            {{- end }}
            {{- if eq $name "catalog" }}
            - name: POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            {{- end }}
            {{- if and (eq $name "notifications") (not $.Values.services.mailbox.replicas) }}
            - name: SMTP_URL
              valueFrom: {secretKeyRef: {name: smtp, key: url}}
            {{- end }}
            {{- $variables | nindent 12 }}
          ports:
            - {name: http, containerPort: 8000}
            - {name: admin, containerPort: 9000}
            {{- if eq $name "mailbox" }}
            - {name: smtp, containerPort: 2525}
            {{- end }}
          {{- include "storefront.probes" $ | nindent 10 }}
          # Gives proxies and the cluster's network time to stop sending new connections.
          lifecycle: {preStop: {sleep: {seconds: 5}}}
          resources: {{- toYaml $service.resources | nindent 12 }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if ne $name "mailbox" }}
            {{- include "storefront.certificate-mount" $ | nindent 12 }}
            {{- end }}
            {{- range $secrets }}
            - {name: {{ . }}, mountPath: /secrets/{{ . }}, readOnly: true}
            {{- end }}
            {{- if eq $name "catalog" }}
            - {name: data, mountPath: /data}
            {{- if not $.Values.pictures.url }}
            - {name: pictures, mountPath: /pictures}
            {{- end }}
            {{- end }}
      volumes:
        - {name: tmp, emptyDir: {}}
        {{- if ne $name "mailbox" }}
        {{- include "storefront.certificate" (list $ (printf "certificate-%s" $name)) | nindent 8 }}
        {{- end }}
        {{- range $secrets }}
        - name: {{ . }}
          secret: {secretName: {{ . }}, defaultMode: 0440}
        {{- end }}
        {{- if eq $name "catalog" }}
        # The search index. A new pod copies it from another catalog, or creates it from PostgreSQL.
        - {name: data, emptyDir: {}}
        {{- if not $.Values.pictures.url }}
        - {name: pictures, persistentVolumeClaim: {claimName: pictures}}
        {{- end }}
        {{- end }}
{{- end }}
{{- end }}
{{- if not .Values.pictures.url }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: pictures
  labels: {{- include "storefront.labels" (list . "catalog") | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "storefront.claim" .Values.pictures.storage | nindent 2 }}
{{- end }}
