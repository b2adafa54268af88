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
      - uses: mamba-org/setup-micromamba@v2
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      # oidc-provider needs URL.parse, which Debian 12's Node.js 18 lacks.
      - uses: actions/setup-node@v6
        with: {node-version: 22}
      - run: cargo deploy test --nightly
      - run: cargo nextest run -p orders --features kafka nightly::kafka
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

  # The commands of docs/operate/kubernetes.md, and an hour of purchases while pods, nodes and regions fail
  cluster:
    runs-on: ubuntu-latest
    strategy:
      fail-fast: false
      matrix: {test: [guide, faults 60]}
    container:
      image: rust:1.95-bookworm
      # The nodes need control groups, a module of the kernel, and a disk that is no overlay.
      options: --privileged --cgroupns=host
      volumes: ["/lib/modules:/lib/modules:ro", /var/cache/storefront-cluster]
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: mamba-org/setup-micromamba@v2
        with: {micromamba-binary-path: /usr/local/bin/micromamba, init-shell: none}
      # Unoptimised programs of three regions need more processors than the runner has.
      - run: cargo build --release -p storefront
      - run: PROGRAMS=target/release deploy/helm/cluster/run ${{ matrix.test }}
      - if: failure()
        uses: actions/upload-artifact@v7
        with: {name: "cluster ${{ matrix.test }}", path: /var/cache/storefront-cluster/state/log}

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
      CRITICAL: /(inventory-raft/src/(ledger|storage|raft|server/batcher)|orders/(checkout/src/(checkout|payment_recovery)|payments|pricing|records/src/(payment|recovery))|storefront-edge/(http-cache/policy/src|gateway/src/checkout))
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - run: rustup component add llvm-tools
      - run: apt-get update && apt-get install -y --no-install-recommends jq
      - uses: taiki-e/install-action@v2
        with: {tool: "cargo-nextest,cargo-llvm-cov"}
      - run: "cargo llvm-cov nextest --no-report -p inventory-raft -p 'orders*' -p 'storefront-edge*' -p http-cache -p http-cache-policy -- --skip nightly::"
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
