# Builds the packages of a tag, and attaches them to a draft release.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The version comes from git describe.
      - uses: actions/setup-go@v5
        with:
          go-version-file: go.mod
      - run: make test
      - run: make dist
      - env:
          GH_TOKEN: ${{ github.token }}
        run: find dist -maxdepth 1 -type f -print0 | xargs -0 gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes 'See CHANGELOG.md.'
