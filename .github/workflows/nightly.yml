# Each job only prepares a machine for `.ci/nightly JOB`.
name: Nightly

on:
  schedule: [{cron: "23 1 * * *"}]
  workflow_dispatch:

permissions: {contents: read}

env:
  TEST_SEED: ${{ github.run_id }}
  CLUSTER_MINUTES: 60

jobs:
  build:
    runs-on: ubuntu-latest
    container: rust:1.100-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: Swatinem/rust-cache@v2
      - run: .ci/nightly build
      - uses: actions/upload-artifact@v7
        with:
          name: optimized
          path: |
            target/release/storefront
            target/release/deploy

  debian:
    name: ${{ matrix.job }}
    needs: build
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix:
        job: ["tests:1/4", "tests:2/4", "tests:3/4", "tests:4/4", kafka, alerts, bench-etcd, fuzz-targets, upgrade, speed, cluster-guide,
              cluster-faults, machines, machines-bookworm, bad-luck, coverage, advisories, clients, nextjs, schemathesis,
              drills]
        debian: [bookworm]
        # This one also shows that Debian 13 can build and run the shop.
        include: [{job: search, debian: trixie}]
    container:
      image: rust:1.100-${{ matrix.debian }}
      # Tests mount folders for empty installations of Debian. The cluster's nodes need control groups, a module of the kernel, and a disk that
      # is no overlay.
      options: --privileged --cgroupns=host
      volumes: ["/lib/modules:/lib/modules:ro", /var/cache/storefront-cluster, /var/cache/storefront-lab]
    timeout-minutes: 240
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 0}
      - run: git config --global --add safe.directory '*'
      - run: rustup component add clippy rustfmt llvm-tools
      - uses: taiki-e/install-action@v2
        with: {tool: "cargo-nextest,cargo-deny,cargo-llvm-cov"}
      - run: apt-get update && apt-get install -y --no-install-recommends jq prometheus python3-venv
      - if: matrix.job == 'nextjs'
        run: apt-get install -y --no-install-recommends chromium
      - uses: mamba-org/setup-micromamba@v2
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      - uses: actions/setup-node@v6
        with: {node-version: 26}
      - uses: actions/download-artifact@v8
        with: {name: optimized, path: target/optimized}
      - run: chmod +x target/optimized/*
      # The binaries of the last release never change.
      - if: matrix.job == 'speed'
        uses: actions/cache@v6
        with:
          key: last-release-${{ hashFiles('deploy/contract/*/commands.json') }}
          path: |
            target/compare/*/release/*
            !target/compare/*/release/build
            !target/compare/*/release/deps
      - run: OPTIMIZED=target/optimized .ci/nightly ${{ matrix.job }}
      - if: failure() || matrix.job == 'coverage'
        uses: actions/upload-artifact@v7
        with:
          name: job-${{ strategy.job-index }}
          path: |
            target/chaos
            target/coverage.json
            /var/cache/storefront-cluster/state/log

  # With the binaries of the published image
  containers:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends nftables
      - run: sudo pip install --break-system-packages podman-compose==1.6.0
      - run: docker build --target programs --output programs -f deploy/docker/Dockerfile .
      - run: sudo PROGRAMS=programs .ci/nightly containers
