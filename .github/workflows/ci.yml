name: CI

on:
  push: {branches: [main]}
  pull_request:

permissions: {contents: read}

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    # The tests run as root on Debian 12, and install PostgreSQL and Redis by themselves.
    container: rust:1.100-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: rustup component add clippy rustfmt
      - uses: Swatinem/rust-cache@v2
      - uses: taiki-e/install-action@v2
        with: {tool: "cargo-nextest,cargo-deny"}
      - run: .ci/run

  chart:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: actions/setup-python@v7
        with: {python-version: "3.13"}
      - run: pip install -r deploy/helm/requirements.txt
      - run: python3 deploy/helm/check.py
      - run: sudo apt-get update && sudo apt-get install --yes --no-install-recommends prometheus
      - run: promtool test rules deploy/observability/alerts-test.yml
