# Runs the long tests on a tag, builds its packages, and attaches them to a draft release. It needs only GitHub's own runners.
# Publishing the draft pushes the image and the chart.
name: Release

on:
  push:
    tags: ["v*"]
  release:
    types: [published]

permissions:
  contents: write

jobs:
  long:
    if: github.event_name == 'push'
    permissions:
      contents: read
    uses: ./.github/workflows/long.yml
    with:
      hosted-only: true

  release:
    needs: long
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The version comes from git describe.
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x # go.mod names the first patch release, which lacks the security fixes.
          check-latest: true
      - run: make test
      - run: make dist SOURCE_URL="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME"
      - env:
          GH_TOKEN: ${{ github.token }}
          NOTES: >-
            See CHANGELOG.md. The tests of the image, Compose and the chart on real Docker, Podman and Kubernetes (`make long-containers`)
            are not part of the gate for this release. They need a private runner, and run in the weekly workflow "Long tests".
        run: find dist -maxdepth 1 -type f -print0 | xargs -0 gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "$NOTES"

  # It waits until a person has published the draft, and uses the binaries of the release's archives.
  containers:
    if: github.event_name == 'release'
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
      - uses: docker/setup-qemu-action@v3 # The Containerfile runs the binary once.
      - uses: azure/setup-helm@v4
      - env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release download "$GITHUB_REF_NAME" --dir dist --pattern '*_linux_*.tar.gz'
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
      - run: deploy/container/publish.sh "ghcr.io/${GITHUB_REPOSITORY,,}" "${GITHUB_REF_NAME#v}" amd64 arm64
