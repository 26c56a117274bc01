# Runs the same targets as .ci/run, side by side.
name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x # go.mod names the first patch release, which lacks the security fixes.
          check-latest: true
      - run: make test

  targets:
    name: ${{ matrix.target }}
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        target: [lint, integration, upgrades, race, faults, engines]
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The released binaries are built from the history.
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x # go.mod names the first patch release, which lacks the security fixes.
          check-latest: true
      - uses: mamba-org/setup-micromamba@v2
      - if: matrix.target == 'engines'
        uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - if: matrix.target == 'engines'
        uses: actions/setup-python@v5
        with:
          python-version-file: .python-version
      - if: matrix.target == 'engines'
        uses: actions/setup-node@v4
        with:
          node-version: 26
      - if: matrix.target == 'engines'
        name: Install Maven 3.10
        run: |
          mvn --batch-mode --quiet dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin "-DoutputDirectory=$RUNNER_TEMP"
          echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >> "$GITHUB_PATH"
      - name: make ${{ matrix.target }}
        env:
          TARGET: ${{ matrix.target }}
        # The fault and engine tests need root.
        run: |
          sudo git config --global --add safe.directory "$PWD"
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" INSTALL_PACKAGES=yes make "$TARGET"
