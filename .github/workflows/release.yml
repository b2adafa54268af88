# A tag such as v1.2.0 publishes archives, Debian packages, a chart, an SBOM, and images.
# Set the repository's variable IMAGE_REGISTRY to the host of a registry. For another one than GitHub's, also set IMAGE_REGISTRY_USER and the secret
# IMAGE_REGISTRY_TOKEN.
name: Release

on:
  push: {tags: ["v*.*.*"]}

permissions: {contents: read}

jobs:
  build:
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    permissions: {contents: read, packages: write}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: docker/setup-buildx-action@v4
      - uses: docker/login-action@v4
        with:
          registry: ${{ vars.IMAGE_REGISTRY }}
          username: ${{ vars.IMAGE_REGISTRY_USER || github.actor }}
          password: ${{ secrets.IMAGE_REGISTRY_TOKEN || github.token }}
      - uses: docker/metadata-action@v6
        id: image
        with:
          images: ${{ vars.IMAGE_REGISTRY }}/${{ github.repository }}
          tags: type=semver,pattern={{version}},suffix=-${{ matrix.arch }}
          flavor: latest=false
      - name: Build the programs, and keep their symbols for debuggers
        uses: docker/build-push-action@v7
        with:
          context: .
          file: deploy/docker/Dockerfile
          target: symbols
          # Outside of the context. Otherwise, the next step would build everything again.
          outputs: type=local,dest=/tmp/symbols
          provenance: false
      - uses: actions/upload-artifact@v7
        with: {name: "symbols-${{ matrix.arch }}", path: /tmp/symbols}
      - name: Get the programs
        uses: docker/build-push-action@v7
        with:
          context: .
          file: deploy/docker/Dockerfile
          target: programs
          outputs: type=local,dest=programs
          # Otherwise, the folder gets a file with the provenance, and the image a copy of it.
          provenance: false
      - name: Build the image from the same programs
        uses: docker/build-push-action@v7
        with:
          context: .
          file: deploy/docker/Dockerfile
          build-contexts: programs=programs
          # The image's SBOM lists Debian's packages. The release has another one with the crates.
          sbom: true
          provenance: mode=max
          push: true
          tags: ${{ steps.image.outputs.tags }}

  # On Debian 12, because the program needs at least the C library of the machine that built it.
  packages:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container: rust:1.100-bookworm
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - name: The tag is the version in Cargo.toml
        run: grep -qxF "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: cargo deploy package archive deb
        env: {CARGO_PROFILE_RELEASE_LTO: thin, CARGO_PROFILE_RELEASE_OPT_LEVEL: "3"}
      - uses: actions/upload-artifact@v7
        with: {name: "programs-${{ matrix.runner }}", path: target/packages}

  publish:
    needs: [build, packages]
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions: {contents: write, packages: write, id-token: write, attestations: write}
    env:
      TAG: ${{ github.ref_name }}
    steps:
      - uses: actions/checkout@v7
        with: {persist-credentials: false}
      - uses: docker/login-action@v4
        with:
          registry: ${{ vars.IMAGE_REGISTRY }}
          username: ${{ vars.IMAGE_REGISTRY_USER || github.actor }}
          password: ${{ secrets.IMAGE_REGISTRY_TOKEN || github.token }}
      - uses: docker/metadata-action@v6
        id: image
        with:
          images: ${{ vars.IMAGE_REGISTRY }}/${{ github.repository }}
          tags: type=semver,pattern={{version}}
          flavor: latest=false
      - name: Join the images of both architectures
        run: docker buildx imagetools create --tag "$IMAGE" "$IMAGE-amd64" "$IMAGE-arm64"
        env: {IMAGE: "${{ steps.image.outputs.tags }}"}
      - uses: actions/download-artifact@v8
        with: {pattern: "programs-*", path: release, merge-multiple: true}
      - uses: anchore/sbom-action@v0
        with: {path: ., format: cyclonedx-json, output-file: release/storefront.cdx.json, upload-artifact: false, upload-release-assets: false}
      - run: helm package deploy/helm --version "${TAG#v}" --app-version "${TAG#v}" --destination release
      - run: cd release && sha256sum -- * > SHA256SUMS
      - uses: actions/attest-build-provenance@v4
        with: {subject-path: "release/*"}
      - run: gh release create "$TAG" --verify-tag --generate-notes release/*
        env: {GH_TOKEN: "${{ github.token }}"}
