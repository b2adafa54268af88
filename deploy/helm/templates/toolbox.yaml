{{- /* An operator's shell, with `region` and `patronictl`. It accepts no connections. */}}
{{- if .Values.postgres.patroni.regions }}
{{- $component := list . "toolbox" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: toolbox
  labels: {{- include "storefront.labels" $component | nindent 4 }}
spec:
  replicas: 1
  selector:
    matchLabels: {{- include "storefront.selector" $component | nindent 6 }}
  template:
    metadata:
      labels: {{- include "storefront.labels" $component | nindent 8 }}
      annotations: {kubectl.kubernetes.io/default-container: shell}
    spec:
      {{- include "storefront.pod" (list . 999) | nindent 6 }}
      terminationGracePeriodSeconds: 1
      initContainers:
        - name: programs
          {{- include "storefront.image" . | nindent 10 }}
          {{- include "storefront.container" . | nindent 10 }}
          command:
            - sh
            - -ec
            - |
              cp -RP /usr/local/bin/. /programs
              cat >/programs/region <<'END'
              #!/bin/sh
              exec deploy region --endpoints "$INVENTORY" "$@"
              END
              chmod +x /programs/region
          volumeMounts:
            - {name: programs, mountPath: /programs}
      containers:
        - name: shell
          image: {{ .Values.postgres.patroni.image }}
          {{- include "storefront.container" . | nindent 10 }}
          command: [sleep, infinity]
          env:
            {{- include "patroni.environment" . | nindent 12 }}
            {{- include "storefront.password" (list "PGPASSWORD" "database-orders") | nindent 12 }}
            {{- include "storefront.variables" (include "environment.inventoryctl" .) | nindent 12 }}
            - {name: INVENTORY, value: {{ include "environment.inventory" . | quote }}}
            - {name: DATABASE_URL, value: {{ include "environment.database" (list . "orders") | quote }}}
            - {name: SWITCHOVER_COMMAND, value: 'patronictl switchover --force --candidate "postgres-$TO"'}
            - {name: HOME, value: /tmp}
          resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 1Gi}}
          volumeMounts:
            {{- include "patroni.mounts" . | nindent 12 }}
            {{- include "storefront.certificate-mount" . | nindent 12 }}
            - {name: programs, mountPath: /usr/local/bin, readOnly: true}
      volumes:
        {{- include "patroni.volumes" . | nindent 8 }}
        {{- include "storefront.certificate" (list . "certificate-toolbox") | nindent 8 }}
        - {name: programs, emptyDir: {}}
{{- end }}
