name: Nightly

on:
  schedule: [{cron: "23 1 * * *"}]
  workflow_dispatch:

permissions: {contents: read}

jobs:
  drills:
    runs-on: ubuntu-latest
    # A test starts the shop in empty installations of Debian, and mounts folders for them.
    container: {image: "rust:1.95-bookworm", options: --privileged}
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: rustup component add clippy rustfmt
      - uses: Swatinem/rust-cache@v2
      - uses: taiki-e/install-action@v2
        with: {tool: "cargo-nextest,cargo-deny"}
      - run: apt-get update && apt-get install -y --no-install-recommends prometheus python3-venv
      - run: cargo deploy test --nightly
      - run: deploy/observability/check.py

  # An hour of random faults, each night with another seed. It also shows that Debian 13 can build and run the shop
  everything:
    runs-on: ubuntu-latest
    container: rust:1.95-trixie
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: cargo build --bins
      - run: cargo chaos run everything --for 1h --seed ${{ github.run_number }} --topology three-regions
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: everything, path: target/chaos}

  upgrade:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 2}
      - run: git config --global --add safe.directory '*'
      - run: deploy/upgrade-drill

  # The first steps of docs/operate/kubernetes.md
  cluster:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: docker build -t storefront:0.1.0 -f deploy/docker/Dockerfile .
      - run: kind create cluster && kind load docker-image storefront:0.1.0
      - name: Install the operators
        run: |
          kubectl apply -f https://github.com/cert-manager/cert-manager/releases/latest/download/cert-manager.yaml
          kubectl apply --server-side -f https://raw.githubusercontent.com/cloudnative-pg/cloudnative-pg/main/releases/cnpg-1.30.1.yaml
          kubectl wait --for=condition=Available deployment --all -n cert-manager --timeout=5m
          kubectl wait --for=condition=Available deployment --all -n cnpg-system --timeout=5m
      - name: Create the secrets
        run: |
          mkdir -m 700 secrets
          docker run --rm -u "$(id -u)" -v "$PWD/secrets:/secrets" storefront:0.1.0 deploy secrets /secrets
          kubectl create namespace shop-eu
          deploy/helm/secrets secrets | kubectl apply -n shop-eu -f -
      - run: helm install shop deploy/helm -n shop-eu -f deploy/helm/k3s.yaml --wait --timeout 20m
      - run: helm test shop -n shop-eu
      - if: failure()
        run: kubectl get pods -A -o wide; kubectl get events -n shop-eu; kubectl logs -n shop-eu -l app.kubernetes.io/name=storefront --all-containers --prefix --tail=50

  # Outages of the regions in docs/operate/compose.md, and a restored backup
  containers:
    runs-on: ubuntu-latest
    timeout-minutes: 150
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends nftables
      - run: sudo pip install --break-system-packages podman-compose==1.6.0
      - run: docker build --target programs --output programs -f deploy/docker/Dockerfile .
      - run: sudo PROGRAMS=programs deploy/docker/test.py

  coverage:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    timeout-minutes: 120
    env:
      # Stock, checkout, payment, prices and the rules of the cache: a defect there costs money.
      CRITICAL: /(inventory-raft/src/(ledger|storage|raft|server/batcher)|orders/src/(checkout|payment|pricing|recovery)|storefront-edge/(http-cache/policy/src|src/checkout))
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: rustup component add llvm-tools
      - run: apt-get update && apt-get install -y --no-install-recommends jq
      - uses: taiki-e/install-action@v2
        with: {tool: "cargo-nextest,cargo-llvm-cov"}
      - run: "cargo llvm-cov nextest --no-report -p inventory-raft -p orders -p storefront-edge -p http-cache -p http-cache-policy -- --skip nightly::"
      - run: cargo llvm-cov report --json --summary-only --output-path coverage.json
      - name: Require 80 % of the lines of the critical paths
        run: |
          jq -r --arg critical "$CRITICAL" '
            [.data[0].files[] | select(.filename | test($critical) and (test("tests\\.rs$|/simulation") | not)) | {file: .filename, lines: .summary.lines}]
            | ((map(.lines.covered) | add) * 100 / (map(.lines.count) | add)) as $percent
            | (sort_by(.lines.percent)[:20][] | "\(.lines.percent | floor) % \(.file)"),
              "\($percent | floor) % of all critical lines",
              if $percent < 80 then "too few" | halt_error(1) else empty end' coverage.json
      - uses: actions/upload-artifact@v7
        with: {name: coverage, path: coverage.json}

  # A checkout must not need a tenth more processor time than in the last release, whose contract is in deploy/contract
  speed:
    runs-on: ubuntu-latest
    container: rust:1.95-bookworm
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false, fetch-depth: 0}
      - run: git config --global --add safe.directory '*'
      - run: |
          release=$(git log --no-walk -1 --format=%H $(cd deploy/contract && ls -d */ | tr -d /))
          cargo deploy bench checkout --parts peak --rounds 5 --for 10s --compare "$release" --fail-at 10

  advisories:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: taiki-e/install-action@v2
        with: {tool: cargo-deny}
      - run: cargo deny check advisories
