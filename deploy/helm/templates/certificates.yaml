{{- if and .Values.certificates.enabled .Values.certificates.create }}
{{- $issuer := .Values.certificates.issuer | default (dict "kind" "Issuer" "name" "storefront") }}
{{- if not .Values.certificates.issuer }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: storefront
  labels: {{- include "storefront.labels" (list . "certificates") | nindent 4 }}
spec:
  ca: {secretName: storefront-ca}
{{- end }}
{{- /* Processes identify each other by a URI, because their addresses change. */}}
{{- $names := dict }}
{{- range $name, $service := .Values.services }}
{{- if and $service.replicas (ne $name "mailbox") }}{{ $_ := set $names $name (printf "client/%s" $name) }}{{ end }}
{{- end }}
{{- if include "backup.enabled" . }}{{ $_ := set $names "backup" "client/backup" }}{{ end }}
{{- if .Values.drills.enabled }}{{ $_ := set $names "drill" "client/drill" }}{{ end }}
{{- if .Values.postgres.patroni.regions }}{{ $_ := merge $names (dict "toolbox" "client/operator" "postgres" "") }}{{ end }}
{{- range $pod, $id := index .Values.inventory.nodes .Values.region }}
{{- $_ := set $names (printf "inventory-%d" $pod) (printf "node/%v" $id) }}
{{- end }}
{{- range $name, $uri := $names }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  labels: {{- include "storefront.labels" (list $ "certificates") | nindent 4 }}
spec:
  secretName: certificate-{{ $name }}
  issuerRef: {{- toYaml $issuer | nindent 4 }}
  commonName: {{ $name }}
  {{- if $uri }}
  uris: [storefront://inventory/{{ $uri }}]
  {{- else }}
  {{- /* PostgreSQL, Patroni and etcd know only host names. etcd connects to itself. */}}
  {{- $domain := get (include "patroni.domains" $ | fromJson) $.Values.region }}
  dnsNames: [postgres, postgres.{{ $domain }}, etcd.{{ $domain }}, localhost]
  ipAddresses: [127.0.0.1]
  {{- end }}
  usages: [digital signature, server auth, client auth]
  # Processes use renewed files without a restart.
  duration: 2160h
  renewBefore: 720h
  privateKey: {algorithm: ECDSA, size: 256, encoding: PKCS8, rotationPolicy: Always}
{{- end }}
{{- end }}
