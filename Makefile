# CI runs the same targets as developers.

SHELL := /usr/bin/env bash
.SHELLFLAGS := -euo pipefail -c
.DEFAULT_GOAL := build
.DELETE_ON_ERROR:
MAKEFLAGS += --no-print-directory

# Tools are installed at fixed versions, outside of the checkout. Packages of the system are only installed with INSTALL_PACKAGES=yes.
export FLOEBERG_TOOLS ?= $(HOME)/.cache/floeberg-tools

# All builds share compiled packages, whatever folder the checkout is in.
export GOFLAGS += -trimpath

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

# The target that runs a test (test/README.md). A test file with the build tag "faults" or "engines" belongs to that target, like
# these directories.
FAULTS  := ./test/suites/faults
ENGINES := ./test/conformance ./test/suites/console
CONTAINERS := ./test/suites/containers
# Tests of the built binary. Those that need a released one have a name that matches UPGRADES.
PROCESSES := ./test/suites/cluster ./test/suites/failover ./test/suites/icebergo ./test/suites/scale ./test/suites/release
UPGRADES  := Release|Upgrade|OlderNodes|MixedCluster
KILLED    := ^TestLeaderKilled$$
OTHERS     = go list ./... | grep -vxFf <(go list $(FAULTS) $(ENGINES) $(CONTAINERS) $(PROCESSES))
# `make test` has the product's packages and the rules for its source. `make integration` has the other suites, the tests of the
# helpers, and the packages with a test that needs a server.
UNIT        = $$(go list ./... | grep -v /floeberg/test/) ./test/suites/rules
INTEGRATION = $$({ $(OTHERS) | grep /floeberg/test/ | grep -v /rules$$; test/tools/servers.sh; } | sort -u)
# Packages in which goroutines share data. The packages that take longest come first.
RACE := ./internal/app/... ./cluster/... ./internal/catalog/... ./internal/maintenance/... ./api/... ./internal/storage/... ./fsm/... ./internal/tasks/... \
	./authz/identity/... ./internal/secret/... ./ops/...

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
check: format ## Vet and test the packages that differ from BASE (HEAD); for the edit loop
	@changed=$$(test/tools/changed.sh $(or $(BASE),HEAD)); [ -n "$$changed" ] || { echo 'no package has changed'; exit; }; \
	go vet -tags faults,engines $$changed; FLOEBERG_TEST_SERVERS=no $(UNIT_TEST) -short $$changed | test/tools/quiet.sh

.PHONY: test
test: format build ## Run go vet, the unit tests, and three real nodes with a killed leader; needs only Go and make
	go vet $(UNIT)
	FLOEBERG_TEST_SERVERS=no $(UNIT_TEST) $(UNIT) | test/tools/quiet.sh
	$(PROCESS_TEST) ./test/suites/failover -run '$(KILLED)'
	@echo 'make test passed. make test-all runs all that CI runs (see test/README.md).'

# The linter's cache names files by their absolute paths, so checkouts that shared it would report each other's findings.
.PHONY: lint
lint: export GOLANGCI_LINT_CACHE := $(FLOEBERG_TOOLS)/lint-cache/$(firstword $(shell pwd | cksum))
lint: generated assigned ## Run the linters, and check the generated code and the workflows; needs git and micromamba
	@linter=$$(test/tools/golangci-lint.sh); "$$linter" run --allow-parallel-runners ./...
	@linter=$$(test/tools/actionlint.sh); "$$linter" .github/workflows/*.yml

.PHONY: integration
integration: test-tools build ## Test whole clusters, and with an S3 server and an identity provider
	$(UNIT_TEST) $(INTEGRATION) | test/tools/quiet.sh
	$(PROCESS_TEST) -p 2 $(PROCESSES) -skip '$(UPGRADES)|$(KILLED)'

.PHONY: upgrades
upgrades: test-tools build ## Test with the data and the nodes of each release; needs a clone with its whole history
	$(PROCESS_TEST) -p 2 $(PROCESSES) -run '$(UPGRADES)'

# Without the threshold, the race detector maps its memory anew for each large allocation. The page
# faults then take as long as the tests, and leaders lose their leases.
.PHONY: race
race: test-tools ## Run the race detector; needs a C compiler
	@test/tools/compiler.sh
	GORACE='suppressions=$(CURDIR)/test/tools/race-suppressions.txt clear_shadow_mmap_threshold=1073741824 atexit_sleep_ms=0' \
		CGO_ENABLED=1 $(UNIT_TEST) -race -skip '^Fuzz' $(RACE) | test/tools/quiet.sh

.PHONY: faults
faults: faults-tools build ## Test with partitions, failing disks and wrong clocks; needs Linux and root
	tests=$$(test/tools/tagged.sh faults $(FAULTS)); $(PROCESS_TEST) -p 3 -tags faults $$tests
	$(PROCESS_TEST) -parallel 5 -tags faults $(FAULTS)

# The console's tests use the processor that the first test of test/conformance leaves idle.
.PHONY: engines
engines: scripts engines-tools build ## Test with query engines, cloud emulators and a browser; needs root, Java, Python, Node.js, Chromium
	tests=$$(test/tools/tagged.sh engines $(ENGINES)); $(PROCESS_TEST) -p 4 -tags engines $$tests
	$(PROCESS_TEST) -p 2 -parallel 4 -tags engines $(ENGINES)

.PHONY: containers
containers: containers-tools build ## Test the image, Compose and the chart on Docker, Podman and Kubernetes; needs root and cgroups v1
	$(PROCESS_TEST) -timeout 2h $(CONTAINERS)

# One after the other, also with make -j: they would compete for the processors.
.PHONY: test-all
test-all: ## Run test, lint, integration, upgrades, race, faults and engines, as CI does
	$(MAKE) test
	$(MAKE) lint
	$(MAKE) integration
	$(MAKE) upgrades
	$(MAKE) race
	$(MAKE) faults
	$(MAKE) engines

# The tests that use test/helpers/long, and the race detector with the tests that it leaves out in CI.
# The packages run one after the other: beside another one, Trino needs minutes to start on two processors.
.PHONY: long
long: faults-tools long-tools build ## Run the slow tests that CI leaves out or shortens; needs all that race, faults, engines and containers need
	tests=$$(test/tools/long.sh); FLOEBERG_TEST_LONG=1 $(PROCESS_TEST) -timeout 3h -tags faults,engines $$tests
	FLOEBERG_TEST_LONG=1 $(MAKE) race
	$(MAKE) containers

.PHONY: format
format:
	@unformatted=$$(gofmt -l .); \
	if [ -n "$$unformatted" ]; then echo "not formatted, run gofmt -w on:" $$unformatted; exit 1; fi

.PHONY: scripts
scripts: ## Check the Python and shell files; a part of engines
	test/tools/scripts.sh

.PHONY: assigned
assigned:
	test/tools/assigned.sh $(RACE)

.PHONY: tools
tools: test-tools engines-tools ## Install the tools of all tests, and the released programs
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
engines-tools: test-tools
	@test/tools/dex.sh
	@test/tools/otelcol.sh
	@test/tools/minio.sh
	@test/tools/seaweedfs.sh
	@test/tools/gcsserver.sh
	@test/tools/azurite.sh
	@for tool in curl jq openssl; do command -v $$tool || test/tools/apt.sh $$tool; done
	@test/tools/haproxy.sh
	@test/tools/debian.sh
	@test/tools/nfpm.sh
	@test/tools/prometheus.sh
	@test/tools/chromium.sh
	@test/tools/axe.sh
	@test/tools/java25.sh
	@test/tools/maven.sh test/conformance/rck/pom.xml
	@test/tools/maven.sh test/conformance/spark/pom.xml
	@test/tools/maven.sh test/conformance/trino/pom.xml
	@test/tools/maven.sh test/conformance/flink/pom.xml
	@test/tools/maven.sh test/conformance/flink/iceberg.xml
	@test/tools/python.sh test/servers/awskms/requirements.txt
	@test/tools/python.sh test/conformance/pyiceberg/requirements.txt
	@test/tools/python.sh test/conformance/pyiceberg/requirements-old.txt
	@test/tools/python.sh test/conformance/schemathesis/requirements.txt
	@test/tools/python.sh test/conformance/spark/requirements.txt test/conformance/pyiceberg/requirements.txt
	@test/tools/python.sh test/conformance/duckdb/requirements.txt
	@test/tools/python.sh test/conformance/pyiceberg/requirements.txt test/conformance/duckdb/requirements.txt
	@test/tools/python.sh test/conformance/clickhouse/requirements.txt
	@test/tools/python.sh test/conformance/parquet/requirements.txt
	@test/tools/python.sh test/conformance/hive/requirements.txt

.PHONY: containers-tools
containers-tools:
	@test/tools/runtimes.sh
	@for tool in curl jq openssl; do command -v $$tool || test/tools/apt.sh $$tool; done
	@command -v ip || test/tools/apt.sh iproute2
	@test/tools/compose.sh
	@test/tools/kubernetes.sh
	@test/tools/helm.sh
	@test/tools/seaweedfs.sh
	@test/tools/prometheus.sh
	@test/tools/minio.sh
	@test/tools/python.sh test/conformance/pyiceberg/requirements.txt test/conformance/duckdb/requirements.txt

.PHONY: long-tools
long-tools: engines-tools
	@test/tools/trino.sh
	@test/tools/keycloak.sh
	@test/tools/python.sh test/conformance/dbt/requirements.txt
	@test/tools/rclone.sh
	@test/tools/ceph.sh
	@test/tools/garage.sh
	@test/tools/python.sh test/conformance/spark/spark3.txt
	@test/tools/maven.sh test/conformance/kafka/pom.xml
	@test/tools/maven.sh test/conformance/kafka/iceberg.xml
	@test/tools/maven.sh test/hiveserver/hive3.xml
	@test/tools/maven.sh test/hiveserver/hive4.xml
	@test/tools/maven.sh test/hiveserver/postgres.xml
	@test/tools/postgres.sh

.PHONY: chaos
chaos: faults-tools build ## Inject random faults for CHAOS_FOR (10m); CHAOS_SEED repeats a printed seed
	$(PROCESS_TEST) -timeout 0 -tags faults ./test/suites/faults -run '^TestChaos$$' -chaos $(or $(CHAOS_FOR),10m) -seed $(or $(CHAOS_SEED),0)

.PHONY: schedules
schedules: ## Search SCHEDULES (10000) schedules of faults in virtual time, from seed SCHEDULES_SEED (1001) on
	cd test/suites/schedules && go test -timeout 0 -schedules $(or $(SCHEDULES),10000) -seed $(or $(SCHEDULES_SEED),1001) -failures 20

.PHONY: losses
losses: faults-tools build ## Run the whole table of losses, of which test and faults run a part; needs Linux and root
	FLOEBERG_TEST_LONG=1 $(PROCESS_TEST) -timeout 1h ./test/suites/losses ./test/suites/cluster ./test/suites/faults -run '^TestLosses$$' -all-losses

.PHONY: scale
scale: build ## Test snapshots, restores and new nodes with SCALE_TABLES (1000000) tables
	FLOEBERG_TEST_LONG=1 SCALE_TABLES=$(or $(SCALE_TABLES),1000000) $(PROCESS_TEST) -timeout 6h ./test/suites/scale

# AGED has more arguments, such as "-dir /var/tmp/aged" to keep the catalogs for the next run, or "-tables 2000 -only /ui/".
.PHONY: aged
aged: build ## Measure requests, starts and maintenance on aged catalogs of 2,000 and 20,000 tables; needs Linux
	@test/tools/minio.sh
	$(PROCESS_TEST) -timeout 2h ./test/suites/aged -bench Aged -benchtime 1x $(AGED)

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
	$(PROCESS_TEST) -tags faults,engines -run '^$$' -bench '^BenchmarkLimit' -benchtime 1x \
		$$(git grep -l '^func BenchmarkLimit' -- '*_test.go' | sed 's|^|./|; s|/[^/]*$$||' | sort -u)

# append-shared is left out: floeberg bench can't write manifests into a store, and test/suites/compare measures a busy table itself.
ON_STORE := -duration 1500ms -connections 1,10,50,100,200 -operations namespace-create,table-list,table-load,commit-properties,append,transaction,mixed,table-rename,table-create

.PHONY: rival
rival: build ## Measure beside rustberg and write the tables into docs/benchmarks.md
	@rustberg=$$(test/tools/rustberg.sh); minio=$$(test/tools/minio.sh); \
	FLOEBERG_BIN=$(CURDIR)/$(BIN) go run ./test/suites/compare -rustberg "$$rustberg" -page docs/benchmarks.md -minio "$$minio" $(ON_STORE) $(COMPARE); \
	FLOEBERG_BIN=$(CURDIR)/$(BIN) go run ./test/suites/compare -rustberg "$$rustberg" -page docs/benchmarks.md $(COMPARE)

.PHONY: failover
failover: build ## Measure failovers and idle CPU time beside etcd, and draw docs/failover.svg; needs Linux and micromamba
	@test/tools/etcd.sh
	$(PROCESS_TEST) ./test/suites/failover -run '^$$' -bench BesideEtcd -benchtime 1x -chart $(CURDIR)/docs/failover.svg

PLATFORMS := linux/amd64 linux/arm64 darwin/amd64 darwin/arm64

.PHONY: release
release: dist ## Build a release and test it; needs Debian, root and micromamba
	go test -v -count=1 -timeout 30m ./test/suites/release -run 'Reproducible|GoInstall|Packages|Runbook|Container|Chart' -dist $(CURDIR)/dist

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
