# One image with all programs of the shop. `command` selects the program.
#
#   docker build -t storefront -f deploy/docker/Dockerfile .
#
# `--build-context programs=FOLDER` packages programs that are built already.
# The build stays on Debian 12, because its programs must also run there, as in the image of Patroni.
ARG RUST_IMAGE=rust:1.100-slim-bookworm
ARG BASE_IMAGE=debian:13-slim

FROM ${RUST_IMAGE} AS build
RUN apt-get update && apt-get install -y --no-install-recommends g++ make perl && rm -rf /var/lib/apt/lists/*
WORKDIR /src
COPY . .
# The chart can send events to Kafka.
ARG FEATURES=orders/kafka-tls
RUN CARGO_PROFILE_RELEASE_DEBUG=line-tables-only CARGO_PROFILE_RELEASE_LTO=thin CARGO_PROFILE_RELEASE_OPT_LEVEL=3 \
    cargo build --locked --release -p storefront --features "$FEATURES"
# Each program is a link to `storefront`, which contains them all.
RUN target/release/storefront package-files /package && mv /package/programs /programs && mkdir /symbols && \
    strip -o /programs/storefront target/release/storefront && objcopy --only-keep-debug target/release/storefront /symbols/storefront.debug

# Debuggers and profilers need these files to name functions and lines.
FROM scratch AS symbols
COPY --from=build /symbols /

FROM scratch AS programs
COPY --from=build /programs /

FROM ${BASE_IMAGE}
# New volumes get the owner of their folder in the image.
RUN apt-get update && apt-get install -y --no-install-recommends ca-certificates && rm -rf /var/lib/apt/lists/* && \
    useradd --uid 10001 --no-create-home shop && cd / && install -d -o shop -g shop data pictures secrets && cd secrets && \
    install -d -o shop -g shop accounts admin catalog edge inventory-1 inventory-2 inventory-3 notifications orders postgres
COPY --from=programs / /usr/local/bin/
COPY deploy/docker/storefront-seed /usr/local/bin/
COPY deploy/local/assets/demo-shop.json /usr/local/share/storefront/
ENV LISTEN=0.0.0.0:8000 ADMIN=0.0.0.0:9000 DATA_DIR=/data
USER 10001
EXPOSE 8000 9000
HEALTHCHECK --interval=5s --start-period=60s CMD ["check-ready"]
