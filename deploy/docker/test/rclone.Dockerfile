# rclone from Debian's packages, for tests without an image registry.
FROM debian:12-slim
RUN apt-get update && apt-get install -y --no-install-recommends rclone && rm -rf /var/lib/apt/lists/*
ENTRYPOINT ["rclone"]
