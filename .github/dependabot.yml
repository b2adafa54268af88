# Proposes updates each week. Compatible ones share a pull request, so that CI runs once for them.
version: 2
updates:
  - package-ecosystem: cargo
    directories: [/, /storefront-edge/fuzz]
    schedule: {interval: weekly}
    # Most security fixes are in crates that only Cargo.lock names.
    allow: [{dependency-type: all}]
    groups:
      crates: {patterns: ["*"], update-types: [minor, patch]}
    ignore:
      # Old and new nodes must form one cluster, so an update needs the upgrade drill.
      - dependency-name: openraft*

  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: weekly}
    groups:
      actions: {patterns: ["*"]}

  # Another major version of PostgreSQL cannot open an existing volume.
  - package-ecosystem: docker
    directories: [/deploy/docker, /deploy/helm]
    schedule: {interval: weekly}
    ignore:
      - {dependency-name: "*postgres", update-types: ["version-update:semver-major"]}

  - package-ecosystem: docker-compose
    directory: /deploy
    schedule: {interval: weekly}
    ignore:
      - {dependency-name: "*postgres", update-types: ["version-update:semver-major"]}

  - package-ecosystem: pip
    directories: [/deploy/helm, /orders/tests/*]
    schedule: {interval: weekly}
    groups:
      python: {patterns: ["*"]}
