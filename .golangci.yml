# Which package may import which is checked by test/suites/rules.
version: "2"

run:
  build-tags: [
    integration, upgrades, faults, engines, containers, release, aged, distant, long, long_clients, long_cluster, long_console, long_dbt,
    long_faults, long_grants, long_hive, long_install, long_maintenance, long_months, long_outages, long_protocol, long_random,
    long_settings, long_stores, long_streams, long_together, long_trino, long_upgrades
  ]

linters:
  default: none
  enable:
    - bodyclose # an open response body holds its connection
    - errcheck # errors must be handled or dropped explicitly
    - errorlint # wrapped errors need %w, errors.Is and errors.As
    - forbidigo # no clock and no environment in the deterministic packages
    - gocheckcompilerdirectives # a misspelled directive is silently a comment
    - govet
    - ineffassign # an assigned value that is never read is often a bug
    - misspell
    - nilerr # returning nil although err is not nil
    - nolintlint # each exception names its linter and gives a reason
    - revive # exported names need doc comments
    - sloglint # one style of log calls
    - staticcheck
    - unconvert # needless conversions
    - unused # dead code

  settings:
    errcheck:
      exclude-functions:
        # Their errors are always nil.
        - (*bytes.Buffer).Write
        - (*strings.Builder).WriteString
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.(Now|Since|Until|After|AfterFunc|Sleep|Tick|NewTimer|NewTicker)$
          msg: nodes would diverge; pass the time in
        - pattern: ^os\.(Getenv|LookupEnv|Environ|Hostname)$
          msg: nodes would diverge; pass the setting in
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
          arguments: [disableStutteringCheck]
        - name: package-comments
    sloglint:
      kv-only: true
    staticcheck:
      # QF checks are matters of taste; revive does the work of ST1000.
      checks: [all, -QF*, -ST1000]

  exclusions:
    generated: lax
    rules:
      # Only these packages must compute the same on every node.
      - path-except: ^(fsm|internal/iceberg)/
        linters: [forbidigo]
      - path: _test\.go$
        linters: [forbidigo, bodyclose, misspell]
      # storage.ReadResponse closes these bodies, and the linter does not look into other packages.
      - path: ^internal/storage/gcs/
        linters: [bodyclose]
      # These errors change nothing: the data was read, or the connection ends anyway.
      - linters: [errcheck]
        text: "Error return value of .*(Close|Fprint(ln|f)?|RemoveAll|SetDeadline|SetReadDeadline|SetWriteDeadline).* is not checked"

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable: [gofmt]
