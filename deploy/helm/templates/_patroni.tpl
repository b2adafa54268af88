{{/* Not empty if this region has a server of PostgreSQL under Patroni. */}}
{{- define "patroni.has-server" -}}
{{- if has .Values.region .Values.postgres.patroni.regions }}true{{ end }}
{{- end }}

{{/* Not empty if CloudNativePG runs PostgreSQL in this region. */}}
{{- define "storefront.has-cnpg" -}}
{{- if and .Values.postgres.create (not .Values.postgres.patroni.regions) }}true{{ end }}
{{- end }}

{{/* JSON object with the domain of each region. */}}
{{- define "patroni.domains" -}}
{{- $domains := dict }}
{{- range .Values.regions }}{{ $_ := set $domains .name .domain }}{{ end }}
{{- toJson $domains }}
{{- end }}

{{/* The regions with a member of etcd, as a JSON list. */}}
{{- define "patroni.voters" -}}
{{- .Values.postgres.patroni.etcd.regions | default (include "patroni.domains" . | fromJson | keys | sortAlpha) | toJson }}
{{- end }}

{{/* Passwords of Patroni, for its server and for `patronictl`. */}}
{{- define "patroni.environment" -}}
{{- range $variable, $key := dict "SUPERUSER" "superuser" "REPLICATION" "replication" "RESTAPI" "rest" }}
- name: PATRONI_{{ $variable }}_PASSWORD
  valueFrom: {secretKeyRef: {name: patroni, key: {{ $key }}}}
{{- end }}
- {name: PATRONI_RESTAPI_USERNAME, value: patroni}
{{- end }}

{{- define "patroni.mounts" -}}
- {name: tmp, mountPath: /tmp}
- {name: patroni, mountPath: /etc/patroni, readOnly: true}
- {name: postgres-certificate, mountPath: /secrets/postgres, readOnly: true}
{{- end }}

{{- define "patroni.volumes" -}}
- {name: tmp, emptyDir: {}}
- name: patroni
  configMap: {name: patroni, defaultMode: 0555}
- name: postgres-certificate
  secret: {secretName: certificate-postgres, defaultMode: 0440}
{{- end }}
