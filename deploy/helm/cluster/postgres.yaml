# One server with the names and labels that CloudNativePG gives a cluster. operators.py fills in the image and the number of connections.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgres}
spec:
  selector: {matchLabels: &labels {cnpg.io/cluster: postgres}}
  template:
    metadata: {labels: *labels}
    spec:
      containers:
        - name: postgres
          image: $image
          command:
            - sh
            - -ec
            - |
              install -d -o postgres -m 700 "$PGDATA"
              install -o postgres -m 600 /etc/ssl/private/ssl-cert-snakeoil.key /tmp/key
              exec docker-entrypoint.sh postgres -c max_connections=$max_connections \
                  -c ssl=on -c ssl_key_file=/tmp/key -c ssl_cert_file=/etc/ssl/certs/ssl-cert-snakeoil.pem
          env:
            - {name: PGUSER, value: postgres}
            - {name: POSTGRES_PASSWORD_FILE, value: /proc/sys/kernel/random/uuid}
          resources: {requests: {cpu: 100m}}
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: postgres-rw}
spec:
  selector: {cnpg.io/cluster: postgres}
  ports: [{port: 5432}]
