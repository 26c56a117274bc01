# The checks for new and changed lines only. check.sh runs them.
version: "2"

run:
  relative-path-mode: gomod

linters:
  default: none
  enable: [gocritic, lll]
  settings:
    gocritic:
      disable-all: true
      enabled-checks: [ruleguard]
      settings:
        ruleguard:
          rules: ${base-path}/test/tools/habits/rules.go
          failOn: all
    lll:
      line-length: 160
  exclusions:
    generated: lax
    rules:
      # A struct tag can't be wrapped.
      - linters: [lll]
        source: ' `\w+:".*"`'

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false
