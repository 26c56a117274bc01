# Runs all parts of make long, side by side.
name: Long tests

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
  workflow_call:
    inputs:
      hosted-only:
        description: Leave out the parts that need a private runner.
        type: boolean
        default: false

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v4
      - id: list
        shell: bash
        env:
          LEFT_OUT: ${{ inputs.hosted-only && 'long-containers' || '' }}
        run: |
          parts=$(make list-long | jq -Rc 'split(" ") - [env.LEFT_OUT]')
          echo "parts=$parts" >>"$GITHUB_OUTPUT"

  part:
    name: ${{ matrix.target }}
    needs: list
    # The container tests need cgroups v1, which hosted runners lack.
    runs-on: ${{ (matrix.target == 'long-containers' && vars.CONTAINERS_RUNNER) || 'ubuntu-24.04' }}
    timeout-minutes: 120
    strategy:
      fail-fast: false
      matrix:
        target: ${{ fromJSON(needs.list.outputs.parts) }}
    steps:
      - if: matrix.target == 'long-containers' && vars.CONTAINERS_RUNNER == ''
        name: Require a runner with cgroups v1
        run: |
          echo '::error::The container tests did not run. Set the repository variable CONTAINERS_RUNNER to the label of a runner with cgroups v1.'
          exit 1
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0 # The released binaries are built from the history.
      - uses: actions/setup-go@v5
        with:
          go-version: 1.27.x # go.mod names the first patch release, which lacks the security fixes.
          check-latest: true
      - uses: mamba-org/setup-micromamba@v2
      - uses: actions/setup-java@v4
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-python@v5
        with:
          python-version-file: .python-version
      - uses: actions/setup-node@v4
        with:
          node-version: 26
      - name: Install Maven 3.10
        run: |
          mvn --batch-mode --quiet dependency:unpack -Dartifact=org.apache.maven:apache-maven:3.10.3:tar.gz:bin "-DoutputDirectory=$RUNNER_TEMP"
          echo "$RUNNER_TEMP/apache-maven-3.10.3/bin" >> "$GITHUB_PATH"
      - name: make ${{ matrix.target }}
        env:
          TARGET: ${{ matrix.target }}
        run: |
          sudo git config --global --add safe.directory "$PWD"
          sudo env "PATH=$PATH" "JAVA_HOME=$JAVA_HOME" INSTALL_PACKAGES=yes make "$TARGET"
      - if: always() && runner.environment == 'self-hosted'
        name: Let the next checkout delete the files of root
        run: sudo chown -R "$(id -u)" .
