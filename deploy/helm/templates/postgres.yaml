{{- if include "storefront.has-cnpg" . }}
{{- $databases := list "accounts" "catalog" "notifications" "orders" }}
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: postgres
  labels: {{- include "storefront.labels" (list . "postgres") | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec:
  instances: {{ .Values.postgres.instances }}
  storage:
    size: {{ .Values.postgres.storage.size }}
    {{- with .Values.postgres.storage.storageClassName }}
    storageClass: {{ . }}
    {{- end }}
  resources: {{- toYaml .Values.postgres.resources | nindent 4 }}
  # The services keep their connections, so a polite shutdown would only wait for its time limit of three minutes.
  smartShutdownTimeout: 1
  postgresql:
    parameters: {max_connections: {{ .Values.postgres.maxConnections | quote }}}
    {{- if gt (int .Values.postgres.instances) 1 }}
    # A standby has each order before the shopper gets the confirmation. While no standby works, the primary continues alone.
    synchronous: {method: any, number: 1, dataDurability: preferred}
    {{- end }}
  managed:
    roles:
      {{- range $databases }}
      - {name: {{ . }}, login: true, passwordSecret: {name: database-{{ . }}}}
      {{- end }}
{{- range $databases }}
---
apiVersion: postgresql.cnpg.io/v1
kind: Database
metadata:
  name: {{ . }}
  labels: {{- include "storefront.labels" (list $ "postgres") | nindent 4 }}
spec:
  name: {{ . }}
  owner: {{ . }}
  cluster: {name: postgres}
{{- end }}
{{- end }}
