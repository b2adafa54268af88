{{- if include "backup.enabled" . }}
{{- $component := list . "backup" }}
{{- /* The image of PostgreSQL has no authorities, and libpq needs a file with them. Other modes must not have it: `require` would then check the certificate, too. */}}
{{- $needs_authorities := and (contains "sslmode=verify" .Values.postgres.options) (not (contains "sslrootcert" .Values.postgres.options)) }}
{{- $job := "- {name: JOB, valueFrom: {fieldRef: {fieldPath: \"metadata.labels['job-name']\"}}}" }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: backup
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  schedule: {{ .Values.backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {{- include "storefront.labels" $component | nindent 12 }}
        spec:
          {{- include "storefront.pod" (list . 10001) | nindent 10 }}
          restartPolicy: Never
          initContainers:
            # The inventory first. `orders reconcile --since` then repeats what only PostgreSQL has.
            - name: inventory
              {{- include "storefront.image" . | nindent 14 }}
              {{- include "storefront.container" . | nindent 14 }}
              # Somebody may start a second job by hand, so each job has a folder of its own. A failed job leaves it to its next attempt, or to a
              # later job. No part of a backup takes 12 hours.
              command:
                - sh
                - -ec
                - |
                  find /backup -mindepth 1 -maxdepth 1 '(' -name new -o -name 'unfinished-*' ')' -mmin +720 -exec rm -r {} +
                  rm -rf "/backup/unfinished-$JOB"
                  mkdir "/backup/unfinished-$JOB"
                  {{- if $needs_authorities }}
                  cp "${SSL_CERT_FILE:-/etc/ssl/certs/ca-certificates.crt}" /authorities/all.crt
                  {{- end }}
                  # Some network plugins open the way for a new pod only after seconds.
                  for attempt in 1 2 3 4 5 6; do
                      date -u +%Y-%m-%dT%H:%M:%SZ >"/backup/unfinished-$JOB/time"
                      if inventoryctl snapshot save "/backup/unfinished-$JOB/inventory"; then exit; fi
                      sleep 5
                  done
                  exit 1
              env:
                {{- $job | nindent 16 }}
                {{- include "storefront.variables" (include "environment.inventoryctl" .) | nindent 16 }}
              volumeMounts:
                - {name: backup, mountPath: /backup}
                {{- if $needs_authorities }}
                - {name: authorities, mountPath: /authorities}
                {{- end }}
                {{- include "storefront.certificate-mount" . | nindent 16 }}
            {{- range list "orders" "accounts" "catalog" "notifications" }}
            - name: {{ . }}
              {{- /* `pg_restore` of the server reads no dump of a later version. */}}
              image: {{ $.Values.postgres.patroni.regions | empty | ternary $.Values.postgres.image $.Values.postgres.patroni.image }}
              {{- include "storefront.container" $ | nindent 14 }}
              command: [pg_dump, --format=custom, '--file=/backup/unfinished-$(JOB)/{{ . }}.dump', {{ include "environment.database" (list $ .) | quote }}]
              env:
                {{- $job | nindent 16 }}
                {{- include "storefront.password" (list "PGPASSWORD" (printf "database-%s" .)) | nindent 16 }}
                {{- if $needs_authorities }}
                - {name: PGSSLROOTCERT, value: /authorities/all.crt}
                {{- end }}
              volumeMounts:
                - {name: backup, mountPath: /backup}
                {{- if $needs_authorities }}
                - {name: authorities, mountPath: /authorities, readOnly: true}
                {{- end }}
                {{- range $.Values.backup.secrets }}
                - {name: {{ . }}, mountPath: /secrets/{{ . }}, readOnly: true}
                {{- end }}
            {{- end }}
          {{- if not .Values.backup.objectStore.url }}
          containers:
          {{- end }}
            - name: finish
              {{- include "storefront.image" . | nindent 14 }}
              {{- include "storefront.container" . | nindent 14 }}
              # Only complete backups have a date as their name.
              command:
                - sh
                - -ec
                - |
                  mv -T "/backup/unfinished-$JOB" "/backup/$(date -u +%Y-%m-%dT%H%M%SZ)"
                  find /backup -mindepth 1 -maxdepth 1 -name '2???-??-??T??????Z' -mtime +{{ .Values.backup.keepDays }} -exec rm -r {} +
              env:
                {{- $job | nindent 16 }}
              volumeMounts:
                - {name: backup, mountPath: /backup}
          {{- if .Values.backup.objectStore.url }}
          containers:
            - name: upload
              {{- include "backup.rclone" . | nindent 14 }}
              # `time` comes last and goes first, so a backup that has it is complete.
              command:
                - sh
                - -ec
                - |
                  rclone copy /backup "$STORE" --filter '- time' --filter '+ /2*/*' --filter '- **'
                  rclone copy /backup "$STORE" --include '/2*/time'
                  rclone lsf "$STORE" --max-depth 2 --recursive --files-only --include '/2???-??-??T??????Z/time' --min-age {{ add1 .Values.backup.keepDays }}d | while read -r file; do
                      rclone deletefile "$STORE/$file"
                      rclone delete "$STORE/${file%/time}"
                  done
          {{- end }}
          volumes:
            - {name: backup, persistentVolumeClaim: {claimName: backup}}
            {{- if $needs_authorities }}
            - {name: authorities, emptyDir: {}}
            {{- end }}
            {{- range .Values.backup.secrets }}
            - name: {{ . }}
              secret: {secretName: {{ . }}, defaultMode: 0440}
            {{- end }}
            {{- include "storefront.certificate" (list . "certificate-backup") | nindent 12 }}
{{- if .Values.backup.objectStore.url }}
---
# Never runs by itself: kubectl create job fetch --from=cronjob/fetch-backup
apiVersion: batch/v1
kind: CronJob
metadata:
  name: fetch-backup
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  suspend: true
  schedule: "@yearly"
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels: {{- include "storefront.labels" $component | nindent 12 }}
        spec:
          {{- include "storefront.pod" (list . 10001) | nindent 10 }}
          restartPolicy: Never
          containers:
            - name: fetch
              {{- include "backup.rclone" . | nindent 14 }}
              command:
                - sh
                - -ec
                - |
                  name=$(rclone lsf "$STORE" --max-depth 2 --recursive --files-only --include '/2*/time' | sort | tail -n 1)
                  name=${name%/time}
                  test -n "$name" || { echo "Found no complete backup in $STORE" >&2 && exit 1; }
                  rclone copy "$STORE/$name" "/backup/unfinished-$name"
                  rm -rf "/backup/$name"
                  mv "/backup/unfinished-$name" "/backup/$name"
                  echo "$name"
          volumes:
            - {name: backup, persistentVolumeClaim: {claimName: backup}}
{{- end }}
---
{{- /* Most storage classes bind a volume when its first pod starts, and `helm install --wait` waits for that. A Job cannot change, so its name follows its pod. */}}
{{- $pod := include "backup.binding-pod" . }}
apiVersion: batch/v1
kind: Job
metadata:
  name: bind-backup-{{ sha256sum $pod | trunc 8 }}
  labels: {{- include "storefront.labels" (list . "bind-backup") | nindent 4 }}
spec:
  template:
    spec: {{- $pod | nindent 6 }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backup
  labels: {{- include "storefront.labels" $component | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
spec: {{- include "storefront.claim" .Values.backup.storage | nindent 2 }}
{{- end }}
