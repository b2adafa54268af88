# PostgreSQL with Patroni, etcd and HAProxy, for a standby in another region (`postgres.patroni` of the chart).
#
#   docker build -t storefront-patroni:15 -f deploy/docker/patroni.Dockerfile deploy/docker
FROM debian:12-slim
RUN groupadd --gid 999 postgres && useradd --uid 999 --gid 999 --no-create-home postgres && \
    apt-get update && apt-get install -y --no-install-recommends etcd-client etcd-server haproxy patroni postgresql-15 python3-etcd && \
    rm -rf /var/lib/apt/lists/* /var/lib/postgresql/15
ENV PATH=/usr/lib/postgresql/15/bin:$PATH PGHOST=/tmp PATRONICTL_CONFIG_FILE=/etc/patroni/patroni.yaml
USER 999
