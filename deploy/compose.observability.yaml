# Adds Prometheus, Grafana, Loki and Jaeger to compose.yaml. docs/operate/observability.md explains the commands.
x-logging: &logging
  driver: json-file
  options: {max-size: 10m, max-file: "5"}

services:
  prometheus:
    image: docker.io/prom/prometheus:v3.16.0
    command: [--config.file=/etc/prometheus/prometheus.yml, --storage.tsdb.path=/prometheus, --storage.tsdb.retention.time=35d]
    restart: unless-stopped
    logging: *logging
    ports: ["127.0.0.1:9090:9090"]
    networks: &networks [default, backbone]
    volumes:
      - ./observability/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./observability/rules:/etc/prometheus/rules:ro
      - ./observability/targets/${TARGETS:-one-region}.json:/etc/prometheus/targets.json:ro
      - prometheus:/prometheus

  # Everybody on this machine may look at the dashboards and search the logs.
  grafana:
    image: docker.io/grafana/grafana:13.2.4
    restart: unless-stopped
    logging: *logging
    environment:
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Editor
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /var/lib/grafana/dashboards/shoppers.json
    ports: ["127.0.0.1:3000:3000"]
    networks: *networks
    volumes:
      - ./observability/grafana/provisioning:/etc/grafana/provisioning:ro
      - ./observability/dashboards:/var/lib/grafana/dashboards:ro

  loki:
    image: docker.io/grafana/loki:3.7.9
    restart: unless-stopped
    logging: *logging
    networks: *networks
    volumes: ["loki:/loki"]

  # Reads the logs from Docker. Its access to the socket is equal to root on this machine.
  alloy:
    image: docker.io/grafana/alloy:v1.21.0
    command: [run, --storage.path=/var/lib/alloy, /etc/alloy/config.alloy]
    restart: unless-stopped
    logging: *logging
    networks: *networks
    volumes:
      - ./observability/alloy.config:/etc/alloy/config.alloy:ro
      - /var/run/docker.sock:/var/run/docker.sock:ro

  # Keeps traces in memory.
  jaeger:
    image: docker.io/jaegertracing/jaeger:2.21.0
    restart: unless-stopped
    logging: *logging
    ports: ["127.0.0.1:16686:16686"]
    networks: *networks

networks:
  backbone:
  # podman-compose refuses a network that no file declares.
  default: {}

volumes:
  loki:
  prometheus:
