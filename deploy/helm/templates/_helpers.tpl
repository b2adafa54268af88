{{/* Labels that select the pods of a component: (root, component). */}}
{{- define "storefront.selector" -}}
app.kubernetes.io/name: storefront
app.kubernetes.io/instance: {{ (index . 0).Release.Name }}
app.kubernetes.io/component: {{ index . 1 }}
{{- end }}

{{- define "storefront.labels" -}}
{{ include "storefront.selector" . }}
app.kubernetes.io/version: {{ (index . 0).Chart.AppVersion | quote }}
helm.sh/chart: storefront-{{ (index . 0).Chart.Version }}
{{- end }}

{{- define "storefront.image" -}}
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
{{- end }}

{{/* Settings of every pod: (root, user id). */}}
{{- define "storefront.pod" -}}
automountServiceAccountToken: false
{{- if (index . 0).Values.drills.allowFaults }}
{{- /* Process 1 of a container ignores SIGKILL and SIGSTOP from inside its pod. */}}
shareProcessNamespace: true
{{- end }}
{{- /* Otherwise, Kubernetes adds variables such as KAFKA_PORT, which programs take for their own settings. */}}
enableServiceLinks: false
{{- /* Names of other regions have more than two dots. With the default of 5, each lookup first fails several times. */}}
dnsConfig: {options: [{name: ndots, value: "2"}]}
securityContext:
  runAsNonRoot: true
  runAsUser: {{ index . 1 }}
  runAsGroup: {{ index . 1 }}
  fsGroup: {{ index . 1 }}
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with (index . 0).Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- end }}

{{- define "storefront.container" -}}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Spreads the pods of a component over zones and machines: (root, component, whenUnsatisfiable for machines). */}}
{{- define "storefront.spread" -}}
topologySpreadConstraints:
  - maxSkew: 1
    topologyKey: topology.kubernetes.io/zone
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels: {{- include "storefront.selector" . | nindent 8 }}
  - maxSkew: 1
    topologyKey: kubernetes.io/hostname
    whenUnsatisfiable: {{ index . 2 }}
    labelSelector:
      matchLabels: {{- include "storefront.selector" . | nindent 8 }}
{{- end }}

{{/* A start may take long, because the process reads its log or creates a search index. */}}
{{- define "storefront.probes" -}}
startupProbe: {httpGet: {path: /livez, port: admin}, periodSeconds: 1, failureThreshold: 900}
livenessProbe: {httpGet: {path: /livez, port: admin}, periodSeconds: 10, failureThreshold: 3}
readinessProbe: {httpGet: {path: /readyz, port: admin}, periodSeconds: 2, failureThreshold: 2}
{{- end }}

{{/* Variables as a list, from a map in YAML. */}}
{{- define "storefront.variables" -}}
{{- $variables := list }}
{{- range $name, $value := fromYaml . }}
{{- $variables = append $variables (printf "- {name: %s, value: %s}" $name ($value | toString | quote)) }}
{{- end }}
{{- join "\n" $variables }}
{{- end }}

{{/* Variable with a password: (variable, secret). */}}
{{- define "storefront.password" -}}
- name: {{ index . 0 }}
  valueFrom: {secretKeyRef: {name: {{ index . 1 }}, key: password}}
{{- end }}

{{/* JSON list of the regions, this one first. Without a domain, names belong to this namespace. */}}
{{- define "storefront.regions" -}}
{{- $own := list }}
{{- $others := list }}
{{- range .Values.regions }}
{{- if eq .name $.Values.region }}{{ $own = list . }}{{ else }}{{ $others = append $others . }}{{ end }}
{{- end }}
{{- if and .Values.regions (not $own) }}{{ fail (printf "regions has no entry for the region %q" .Values.region) }}{{ end }}
{{- concat ($own | default (list (dict "name" .Values.region))) $others | toJson }}
{{- end }}

{{/* Address of a service in a region: (region, service, port). */}}
{{- define "storefront.address" -}}
{{- $domain := (index . 0).domain }}
{{- index . 1 }}{{ with $domain }}.{{ . }}{{ end }}:{{ index . 2 }}
{{- end }}

{{/* Addresses of a service in all regions, this one first: (root, service, port, "names" for REGION=HOST:PORT). */}}
{{- define "storefront.addresses" -}}
{{- $root := index . 0 }}
{{- $call := . }}
{{- $addresses := list }}
{{- range include "storefront.regions" $root | fromJsonArray }}
{{- /* The short name works while the names of other clusters do not. */}}
{{- $region := eq .name $root.Values.region | ternary (dict "name" .name) . }}
{{- $address := include "storefront.address" (list $region (index $call 1) (index $call 2)) }}
{{- $addresses = append $addresses (len $call | eq 4 | ternary (printf "%s=%s" .name $address) $address) }}
{{- end }}
{{- join "," $addresses }}
{{- end }}

{{/* JSON list of all inventory nodes, those of this region first. Every process must know a node by the same address. */}}
{{- define "storefront.nodes" -}}
{{- $nodes := list }}
{{- range $region := include "storefront.regions" . | fromJsonArray }}
{{- range $pod, $id := index $.Values.inventory.nodes .name }}
{{- $name := printf "inventory-%d" $pod }}
{{- $client := include "storefront.address" (list $region $name 7000) }}
{{- $raft := include "storefront.address" (list $region $name 7001) }}
{{- $nodes = append $nodes (dict "id" $id "region" $region.name "client" $client "raft" $raft) }}
{{- end }}
{{- end }}
{{- toJson $nodes }}
{{- end }}

{{/* A volume with the certificate of a process: (root, secret). */}}
{{- define "storefront.certificate" -}}
{{- if (index . 0).Values.certificates.enabled -}}
- name: certificate
  secret: {secretName: {{ index . 1 }}, defaultMode: 0440}
{{- end }}
{{- end }}

{{- define "storefront.certificate-mount" -}}
{{- if .Values.certificates.enabled -}}
- {name: certificate, mountPath: /secrets/certificate, readOnly: true}
{{- end }}
{{- end }}

{{- define "storefront.claim" -}}
accessModes: [{{ .accessMode | default "ReadWriteOnce" }}]
{{- with .storageClassName }}
storageClassName: {{ . }}
{{- end }}
resources: {requests: {storage: {{ .size }}}}
{{- end }}

{{/* Components of this region and the pods of the other regions, as the sources of a network policy: (root, components). */}}
{{- define "storefront.callers" -}}
- podSelector:
    matchLabels: {app.kubernetes.io/name: storefront, app.kubernetes.io/instance: {{ (index . 0).Release.Name }}}
    matchExpressions: [{key: app.kubernetes.io/component, operator: In, values: {{ index . 1 | toJson }}}]
{{- range (index . 0).Values.network.otherRegions }}
- ipBlock: {cidr: {{ . }}}
{{- end }}
{{- end }}

{{/* Not empty if this region saves the backups. */}}
{{- define "backup.enabled" -}}
{{- $enabled := .Values.backup.enabled }}
{{- if kindIs "bool" $enabled | ternary $enabled (le (len .Values.regions) 1) }}true{{ end }}
{{- end }}

{{- define "backup.binding-pod" -}}
{{ include "storefront.pod" (list . 10001) }}
restartPolicy: Never
containers:
  - name: bind
    {{- include "storefront.image" . | nindent 4 }}
    {{- include "storefront.container" . | nindent 4 }}
    command: ["true"]
    volumeMounts: [{name: backup, mountPath: /backup}]
volumes: [{name: backup, persistentVolumeClaim: {claimName: backup}}]
{{- end }}

{{/* A container whose rclone reaches the object store of the backups as $STORE. */}}
{{- define "backup.rclone" -}}
{{- with .Values.backup.objectStore -}}
image: {{ .image }}
{{ include "storefront.container" $ }}
envFrom: [{secretRef: {name: {{ .secret }}}}]
env:
  - {name: STORE, value: {{ .url | replace "s3://" ":s3:" | quote }}}
  - {name: RCLONE_CONFIG, value: /dev/null}
  - {name: RCLONE_S3_ENV_AUTH, value: "true"}
  - {name: RCLONE_S3_NO_CHECK_BUCKET, value: "true"}
  - {name: RCLONE_S3_PROVIDER, value: {{ .endpoint | empty | ternary "AWS" "Other" }}}
  - {name: RCLONE_S3_ENDPOINT, value: {{ .endpoint | quote }}}
volumeMounts:
  - {name: backup, mountPath: /backup}
{{- end }}
{{- end }}
