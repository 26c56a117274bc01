# CI runs the same targets as developers.

SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := build
.DELETE_ON_ERROR:
MAKEFLAGS += --no-print-directory
# Targets would compete for the processors, and installers for the lock of apt.
.NOTPARALLEL:

# Tools are installed at fixed versions, outside of the checkout. Packages of the system are only installed with INSTALL_PACKAGES=yes.
export FLOEBERG_TOOLS ?= $(HOME)/.cache/floeberg-tools

# All builds share compiled packages, whatever folder the checkout is in.
export GOFLAGS += -trimpath
# The binary and the tests are linked without debug information, so the compiler need not generate it.
export GOFLAGS += -gcflags=all=-dwarf=false

# The commit, its time and the version: from git, or in an archive of the source from the file that git filled.
SOURCE  := $(shell if [ -e .git ]; then git log -1 --format='%H %ct' && git describe --tags --always --dirty; \
	else sed -nE 's/^var version = "([^$$]+)"$$/\1/p' cmd/floeberg/version.go; fi)
VERSION ?= $(lastword $(SOURCE))
LDFLAGS := -s -w -X "main.version=$(wordlist 1,2,$(SOURCE)) $(VERSION)"
BIN     := bin/floeberg

# SOURCE_URL is the web address of the published source, such as https://HOST/OWNER/REPO/blob/TAG. Without it, runbook links name the installed manual.
LDFLAGS += $(if $(SOURCE_URL),-X github.com/floeberg/floeberg/internal/base/health.manualURL=$(SOURCE_URL))

# Only the race detector needs a C compiler.
export CGO_ENABLED := 0

# An untagged test runs in `make test`. Any other test file has the build tag of its target (test/README.md).
# .golangci.yml repeats the tags.
CI_TAGS     := integration upgrades faults engines
LONG_PARTS  := clients cluster console dbt faults grants hive install maintenance months outages protocol random settings stores streams together trino upgrades
TARGET_TAGS := $(CI_TAGS) containers release aged distant $(LONG_PARTS:%=long_%)
commas       = $(shell echo $(1) | tr ' ' ,)
ALL_TAGS     = $(call commas,$(TARGET_TAGS) long)
# TAGGED prints the arguments for go test that run only the tests of one tag.
TAGGED := go run ./test/tools/findtests tagged

# These suites start many processes, so they run after the other packages of their target.
TEST_SUITE         := ./test/suites/failover
INTEGRATION_SUITES := ./test/suites/cluster ./test/suites/icebergo ./test/suites/scale ./test/suites/release
FAULTS_SUITE       := ./test/suites/faults
ENGINES_SUITES     := ./test/conformance ./test/suites/console
# UNIT has all other packages with untagged tests.
UNIT = $$(go list -f '{{if or .TestGoFiles .XTestGoFiles}}{{.ImportPath}}{{end}}' ./... | grep -vxF "$$(go list $(TEST_SUITE))")
# Packages in which goroutines share data. CI checks those that every commit goes through. The packages that take longest come first.
RACE      := ./cluster/... ./internal/catalog/... ./fsm/... ./internal/ledger/...
LONG_RACE := ./internal/app/... $(RACE) ./internal/maintenance/... ./api/... ./internal/storage/... ./internal/tasks/... \
	./authz/grant/... ./authz/identity/... ./authz/login/... ./authz/rule/... ./internal/secret/... ./ops/...

# Most tests wait more than they compute, so more of them run at a time than two processors would allow.
# Tests that need all processors don't call t.Parallel.
UNIT_TEST    := go test -v -vet=off -p 3 -parallel 4 -timeout 15m
PROCESS_TEST := FLOEBERG_BIN=$(CURDIR)/$(BIN) go test -v -vet=off -count=1 -p 1 -parallel 3 -timeout 30m

.PHONY: help
help: ## List the targets
	@sed -nE 's/^([a-z-]+):.*## (.*)/\1\t\2/p' $(MAKEFILE_LIST) | expand -t 16

.PHONY: run
run: build ## Start three nodes with sample tables on this machine; Ctrl-C deletes their tables
	$(BIN) dev --demo

.PHONY: build
build: ## Build the static, stripped program in bin/
	go build -trimpath -ldflags '$(LDFLAGS)' -o $(BIN) ./cmd/floeberg

IMAGE  ?= floeberg
ENGINE ?= $(shell command -v docker || command -v podman)

# IMAGE_BINARY names a binary for Linux that is already built. Podman's default format would drop the health check.
.PHONY: image
image: ## Build the container image IMAGE (floeberg) for Linux, with Docker or ENGINE=podman
	$(if $(ENGINE),,$(error make image needs Docker or Podman))
	mkdir -p bin/image
ifdef IMAGE_BINARY
	cp -f '$(IMAGE_BINARY)' bin/image/floeberg
else
	GOOS=linux go build -trimpath -ldflags '$(LDFLAGS)' -o bin/image/floeberg ./cmd/floeberg
endif
	chmod 755 bin/image/floeberg
	BUILDAH_FORMAT=docker $(ENGINE) build $(IMAGE_FLAGS) --file deploy/container/Containerfile --tag '$(IMAGE)' bin/image

.PHONY: check
check: format ## Test the packages that differ from BASE (HEAD), then their users, until one fails; for the edit loop
	@test/tools/check.sh $(or $(BASE),HEAD) $(ALL_TAGS) $(UNIT_TEST)

.PHONY: test
test: format build ## Run the unit tests, and three real nodes with a killed leader; needs only Go and make
	packages=$(UNIT); $(UNIT_TEST) $$packages | test/tools/quiet.sh
	$(PROCESS_TEST) $(TEST_SUITE)
	@echo 'make test passed. make test-all runs all that CI runs (see test/README.md).'

# The linter's cache names files by their absolute paths, so checkouts that shared it would report each other's findings.
.PHONY: lint
lint: export GOLANGCI_LINT_CACHE := $(FLOEBERG_TOOLS)/lint-cache/$(firstword $(shell pwd | cksum))
lint: generated assigned ## Run the linters, and check the generated code and the workflows; needs git and micromamba
	@linter=$$(test/tools/golangci-lint.sh); "$$linter" run --allow-parallel-runners ./...
	@test/tools/habits/check.sh $(ALL_TAGS)
	@linter=$$(test/tools/actionlint.sh); "$$linter" .github/workflows/*.yml

.PHONY: integration
integration: test-tools build ## Test whole clusters, and with an S3 server and an identity provider
	tests=$$($(TAGGED) -except '$(INTEGRATION_SUITES)' integration); $(UNIT_TEST) $$tests | test/tools/quiet.sh
	tests=$$($(TAGGED) integration $(INTEGRATION_SUITES)); $(PROCESS_TEST) -p 2 $$tests

.PHONY: upgrades
upgrades: test-tools build ## Test with the stored data of each release, and the nodes of the last; needs a clone with its whole history
	tests=$$($(TAGGED) upgrades); $(PROCESS_TEST) -p 2 $$tests

# Without the threshold, the race detector maps its memory anew for each large allocation. The page
# faults then take as long as the tests, and leaders lose their leases.
.PHONY: race long-race
race: ## Run the race detector; needs a C compiler
race: RACE_ARGS := -tags integration $(RACE)
long-race: RACE_ARGS := -tags integration,long -timeout 1h $(LONG_RACE)
race long-race: test-tools
	@test/tools/compiler.sh
	GORACE='suppressions=$(CURDIR)/test/tools/race-suppressions.txt clear_shadow_mmap_threshold=1073741824 atexit_sleep_ms=0' \
		CGO_ENABLED=1 $(UNIT_TEST) -race -skip '^Fuzz' $(RACE_ARGS) | test/tools/quiet.sh

.PHONY: faults
faults: faults-tools build ## Test with partitions, failing disks and wrong clocks; needs Linux and root
	tests=$$($(TAGGED) -except '$(FAULTS_SUITE)' faults); $(PROCESS_TEST) -p 3 $$tests
	tests=$$($(TAGGED) faults $(FAULTS_SUITE)); $(PROCESS_TEST) -parallel 5 $$tests

# The console's tests use the processor that the first test of test/conformance leaves idle.
.PHONY: engines
engines: scripts engines-tools build ## Test with query engines, the proxy and a browser; needs root, Java, Python, Node.js, Chromium
	tests=$$($(TAGGED) -except '$(ENGINES_SUITES)' engines); $(PROCESS_TEST) -p 4 $$tests
	tests=$$($(TAGGED) engines $(ENGINES_SUITES)); $(PROCESS_TEST) -p 2 -parallel 4 $$tests

.PHONY: containers
containers: containers-tools build ## Test the image, Compose and the chart on Docker, Podman and Kubernetes; needs root and cgroups v1
	tests=$$($(TAGGED) containers); $(PROCESS_TEST) -timeout 2h $$tests

.PHONY: test-all
test-all: ## Run test, lint, integration, upgrades, race, faults and engines, as CI does
	$(MAKE) test
	$(MAKE) lint
	$(MAKE) integration
	$(MAKE) upgrades
	$(MAKE) race
	$(MAKE) faults
	$(MAKE) engines

LONG_TARGETS := $(LONG_PARTS:%=long-%) long-race long-containers

.PHONY: long list-long $(LONG_TARGETS)
long: ## Run the slow tests that CI leaves out or shortens: all parts, also after a failure
	@status=0; results=; \
	for target in $(LONG_TARGETS); do \
		echo "== make $$target =="; began=$$SECONDS; result=passed; \
		$(MAKE) $$target || result=FAILED status=1; \
		results+="make $$target $$result in $$(((SECONDS - began + 30) / 60)) min\n"; \
	done; \
	printf '\n%b' "$$results"; exit $$status

list-long: ## List the parts of long, each of which is a target
	@echo $(LONG_TARGETS)

# Long tests use the code of CI's tests, so those files are compiled too. The tag "long" selects the full sizes.
# The packages run one after the other: beside another one, Trino needs minutes to start on two processors.
$(LONG_PARTS:%=long-%): long-%: build
	tests=$$($(TAGGED) -with $(call commas,$(CI_TAGS) long) long_$*); $(PROCESS_TEST) -timeout 90m $$tests

long-containers: containers

# The tools of each part. The rule for tool-NAME runs test/tools/NAME.sh; python-NAME and jars-NAME install the
# dependencies of test/conformance/NAME.
long-clients: shell-tools spark-tools trino-tools tool-minio tool-haproxy python-pyiceberg python-duckdb python-clickhouse old-pyiceberg-tools spark3-tools
long-cluster: tool-otelcol
long-console: shell-tools tool-prometheus tool-chromium tool-axe tool-dex tool-keycloak python-pyiceberg
long-dbt: shell-tools spark-tools trino-tools tool-minio tool-s3server tool-haproxy tool-trino python-dbt python-duckdb
long-faults: faults-tools tool-haproxy
long-grants: tool-minio
long-hive: spark-tools trino-tools tool-minio python-hive metastore-tools
long-install: machine-tools
long-maintenance: spark-tools trino-tools reader-tools tool-minio python-pyiceberg python-duckdb python-clickhouse python-parquet
long-months: reader-tools tool-minio
long-outages: machine-tools spark-tools tool-trino python-duckdb
long-protocol: tool-s3server tool-haproxy jars-rck python-pyiceberg old-pyiceberg-tools python-schemathesis
long-random: tool-minio
long-settings: machine-tools tool-dex
long-stores: machine-tools spark-tools tool-trino tool-haproxy tool-ceph tool-garage tool-seaweedfs tool-rclone python-duckdb
long-stores: tool-gcsserver tool-azurite kms-tools
long-streams: spark-tools trino-tools tool-minio tool-haproxy python-duckdb flink-tools kafka-tools
long-together: spark-tools python-duckdb
long-trino: shell-tools spark-tools trino-tools tool-s3server tool-trino
long-upgrades: tool-s3server tool-minio

.PHONY: format
format:
	@unformatted=$$(gofmt -l .); \
	if [ -n "$$unformatted" ]; then echo "not formatted, run gofmt -w on:" $$unformatted; exit 1; fi

.PHONY: scripts
scripts: ## Check the Python and shell files; a part of engines
	test/tools/scripts.sh

.PHONY: assigned
assigned:
	go run ./test/tools/findtests check $(TARGET_TAGS)

.PHONY: tools
tools: test-tools engines-tools ## Install the tools of CI, and the last release's program
	@test/tools/golangci-lint.sh
	@test/tools/actionlint.sh
	@test/tools/templ.sh
	@go run ./test/tools/releases

# Only tools that Go builds belong here.
.PHONY: test-tools
test-tools:
	@test/tools/s3server.sh
	@test/tools/oidcserver.sh

.PHONY: faults-tools
faults-tools:
	@[ "$$(uname) $$(id -u)" = 'Linux 0' ] || { echo 'the fault tests need Linux and root' >&2; exit 1; }
	@test/tools/s3server.sh
	@test/tools/prometheus.sh

.PHONY: engines-tools
engines-tools: test-tools machine-tools spark-tools trino-tools reader-tools old-pyiceberg-tools jars-rck
engines-tools: $(addprefix tool-,dex seaweedfs haproxy prometheus chromium axe)
engines-tools: $(addprefix python-,duckdb clickhouse parquet hive)

.PHONY: containers-tools
containers-tools: tool-runtimes shell-tools $(addprefix tool-,compose kubernetes helm seaweedfs prometheus minio) reader-tools
	@command -v ip || test/tools/apt.sh iproute2

tool-%:
	@test/tools/$*.sh

python-%:
	@test/tools/python.sh test/conformance/$*/requirements.txt

jars-%:
	@test/tools/maven.sh test/conformance/$*/pom.xml

.PHONY: shell-tools machine-tools trino-tools java17-tools spark-tools spark3-tools reader-tools old-pyiceberg-tools flink-tools kafka-tools metastore-tools kms-tools
shell-tools:
	@for tool in curl jq openssl; do command -v $$tool || test/tools/apt.sh $$tool; done

machine-tools: shell-tools tool-debian tool-nfpm tool-minio python-pyiceberg

trino-tools: jars-trino

java17-tools:
	@test/tools/java.sh 17

spark-tools: jars-spark java17-tools
	@test/tools/python.sh test/conformance/spark/requirements.txt test/conformance/pyiceberg/requirements.txt

spark3-tools: java17-tools
	@test/tools/python.sh test/conformance/spark/spark3.txt

reader-tools:
	@test/tools/python.sh test/conformance/pyiceberg/requirements.txt test/conformance/duckdb/requirements.txt

old-pyiceberg-tools:
	@test/tools/python.sh test/conformance/pyiceberg/requirements-old.txt

flink-tools kafka-tools: %-tools: jars-%
	@test/tools/maven.sh test/conformance/$*/iceberg.xml

kms-tools:
	@test/tools/python.sh test/servers/awskms/requirements.txt

metastore-tools: tool-postgres java17-tools
	@for name in hive3 hive4 postgres; do test/tools/maven.sh test/hiveserver/$$name.xml; done

.PHONY: chaos
chaos: faults-tools build ## Inject random faults for CHAOS_FOR (10m); CHAOS_SEED repeats a printed seed
	$(PROCESS_TEST) -timeout 0 -tags faults ./test/suites/faults -run '^TestChaos$$' -chaos $(or $(CHAOS_FOR),10m) -seed $(or $(CHAOS_SEED),0)

.PHONY: schedules
schedules: ## Search SCHEDULES (10000) schedules of faults in virtual time, from seed SCHEDULES_SEED (1001) on
	cd test/suites/schedules && go test -tags integration -timeout 0 -schedules $(or $(SCHEDULES),10000) -seed $(or $(SCHEDULES_SEED),1001) -failures 20

.PHONY: losses
losses: faults-tools build ## Run the whole table of losses, of which integration and faults run a part; needs Linux and root
	$(PROCESS_TEST) -tags integration,faults,long -timeout 1h ./test/suites/losses ./test/suites/cluster ./test/suites/faults -run '^TestLosses$$' -all-losses

.PHONY: scale
scale: build ## Test snapshots, restores and new nodes with SCALE_TABLES (1000000) tables, at SCALE_RATE (200) commits a second
	SCALE_TABLES=$(or $(SCALE_TABLES),1000000) $(PROCESS_TEST) -tags integration,long_cluster -timeout 6h ./test/suites/scale

# AGED has more arguments, such as "-dir /var/tmp/aged" to keep the catalogs for the next run, or "-tables 2000 -only /ui/".
.PHONY: aged
aged: build ## Measure requests, starts and maintenance on aged catalogs of 2,000 and 20,000 tables; needs Linux
	@test/tools/minio.sh
	$(PROCESS_TEST) -tags aged -timeout 2h ./test/suites/aged -bench Aged -benchtime 1x $(AGED)

# CASES is a regular expression, such as "columns|expiry". FLOEBERG_BIN selects another binary, such as that of a release.
.PHONY: distant
distant: $(if $(FLOEBERG_BIN),,build) ## Measure maintenance on a MinIO 20 ms away, TURNS (1) times, beside DuckDB; needs Linux
	@test/tools/minio.sh
	@python=$$(test/tools/python.sh test/conformance/pyiceberg/requirements.txt test/conformance/duckdb/requirements.txt); \
	FLOEBERG_BIN=$(abspath $(or $(FLOEBERG_BIN),$(BIN))) go test -v -vet=off -tags distant -timeout 2h ./test/suites/distant \
		-bench 'Maintenance/($(or $(CASES),.))' -benchtime $(or $(TURNS),1)x -python "$$python"

# COMPARE has more arguments, such as "-operations append,table-load -rounds 6", or "-release 0.2" for an earlier release.
BENCHSTAT := v0.0.0-20260929162123-406019bb8b68

.PHONY: bench
bench: limits ## Check the limits of time, and compare the speed of this program with the last release's
	@benchstat=$$(test/tools/gotool.sh benchstat golang.org/x/perf/cmd/benchstat $(BENCHSTAT)); \
	FLOEBERG_BIN=$(CURDIR)/$(BIN) go run ./test/suites/compare -released $(COMPARE) >bin/bench.txt; \
	"$$benchstat" -col '/program@(released this)' bin/bench.txt

# A benchmark named BenchmarkLimit… fails if something takes too long. It needs a calm machine.
.PHONY: limits
limits: test-tools build
	$(PROCESS_TEST) -tags $(call commas,$(CI_TAGS)) -run '^$$' -bench '^BenchmarkLimit' -benchtime 1x ./test/servers/... ./test/suites/...

# append-shared is left out: floeberg bench can't write manifests into a store, and test/suites/compare measures a busy table itself.
ON_STORE := -duration 1500ms -operations namespace-create,table-list,table-load,commit-properties,append,transaction,mixed,table-rename,table-create

.PHONY: rival
rival: build ## Measure with TLS, also through HAProxy, beside rustberg, and write the tables into docs/benchmarks.md
	@rustberg=$$(test/tools/rustberg.sh); haproxy=$$(test/tools/haproxy.sh); minio=$$(test/tools/minio.sh); \
	compare() { FLOEBERG_BIN=$(CURDIR)/$(BIN) go run ./test/suites/compare -rustberg "$$rustberg" -haproxy "$$haproxy" -page docs/benchmarks.md "$$@" $(COMPARE); }; \
	compare -minio "$$minio" $(ON_STORE); \
	compare -nodes 1

.PHONY: failover
failover: build ## Measure failovers and idle CPU time beside etcd, and draw docs/failover.svg; needs Linux and micromamba
	@test/tools/etcd.sh
	$(PROCESS_TEST) -tags upgrades ./test/suites/failover -run '^$$' -bench BesideEtcd -benchtime 1x -chart $(CURDIR)/docs/failover.svg

PLATFORMS := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64

.PHONY: release
release: dist ## Build a release and test it; needs Debian, root and micromamba
	tests=$$($(TAGGED) release); go test -v -count=1 -timeout 30m $$tests -dist $(CURDIR)/dist

.PHONY: dist
dist: ## Build the archives and packages of a release in dist/
	VERSION='$(VERSION)' LDFLAGS='$(LDFLAGS)' SOURCE_DATE_EPOCH=$(word 2,$(SOURCE)) deploy/package/build.sh $(PLATFORMS)

.PHONY: fuzz
fuzz: ## Run each fuzz target for FUZZTIME (30s)
	test/tools/fuzz.sh $(or $(FUZZTIME),30s)

# Not a part of test: its result changes without a change here, and it needs the vulnerability
# database, from the network or a local copy (VULNDB=file:///…).
.PHONY: vulnerabilities
vulnerabilities: ## Look for known vulnerabilities in the code that the program calls
	@checker=$$(test/tools/govulncheck.sh); "$$checker" $(if $(VULNDB),-db '$(VULNDB)') ./...

.PHONY: generate
generate: ## Generate the Go code of all .proto and .templ files, and two pages of the manual
	test/tools/generate.sh
	go test ./cmd/floeberg -run '^TestGeneratedPages$$' -update

.PHONY: man
man: ## Write the man pages into dist/man
	go test -count=1 -ldflags '-X github.com/floeberg/floeberg/cmd/floeberg.version=$(VERSION)' \
		./cmd/floeberg -run '^TestManPages$$' -man '$(CURDIR)/dist/man'

.PHONY: generated
generated:
	test/tools/generate.sh --check

.PHONY: clean
clean: ## Remove what was built in the checkout
	rm -rf bin dist
