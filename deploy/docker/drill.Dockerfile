# The tools with which drills break a shop in containers (docs/operate/sites.md).
#
#   docker build -t storefront-faults --target faults -f deploy/docker/drill.Dockerfile deploy/docker     for Compose
#   docker build -t storefront-drill:0.5.0 --build-arg SHOP_IMAGE=storefront:0.5.0 -f deploy/docker/drill.Dockerfile deploy/docker
ARG SHOP_IMAGE=storefront
# kubectl supports clusters within one minor version of its own.
ARG KUBECTL_IMAGE=registry.k8s.io/kubectl:v1.36.5

FROM ${SHOP_IMAGE} AS faults
USER 0
RUN apt-get update && apt-get install -y --no-install-recommends nftables && rm -rf /var/lib/apt/lists/*
USER 10001

FROM ${KUBECTL_IMAGE} AS kubectl

FROM faults
COPY --from=kubectl /bin/kubectl /usr/local/bin/
