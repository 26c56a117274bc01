package rules

import (
	"slices"
	"strings"
	"testing"
)

// anyBelow stands for all packages that come later in topPackages.
const anyBelow = "*"

// topPackage is a directory directly below the module's root or directly below internal/. It includes all packages in its subdirectories.
type topPackage struct {
	name string
	// imports lists the other top-level packages that this package imports directly, except internal/base.
	imports string
}

// topPackages lists the top-level packages in order. Each package imports only packages that come later in the list, so there is no cycle.
var topPackages = []topPackage{
	{"cmd", "internal/app internal/install api internal/config ops authz internal/inherit internal/secret internal/storage internal/iceberg internal/datadir"},
	{"internal/app", anyBelow},
	{"internal/install", anyBelow},
	{"ui", "api ops authz"},
	{"api", "internal/maintenance internal/catalog ops authz internal/tasks internal/warehouse internal/inherit internal/secret internal/ledger cluster fsm internal/storage internal/iceberg"},
	{"internal/config", "internal/maintenance ops authz internal/warehouse internal/secret cluster internal/storage internal/datadir"},
	{"internal/maintenance", "internal/catalog internal/deletion internal/claims internal/tasks internal/inherit internal/ledger fsm internal/storage internal/iceberg"},
	{"internal/catalog", "internal/deletion internal/claims internal/tasks internal/warehouse internal/inherit internal/ledger cluster fsm internal/storage internal/iceberg"},
	{"internal/deletion", "internal/ledger fsm internal/storage internal/iceberg"},
	{"ops", "internal/ledger cluster fsm internal/storage internal/datadir"},
	{"authz", "internal/ledger fsm internal/iceberg"},
	{"internal/tasks", "internal/ledger cluster fsm"},
	{"internal/warehouse", "internal/claims internal/inherit internal/secret internal/ledger fsm internal/storage"},
	{"internal/claims", "internal/ledger fsm"},
	{"internal/inherit", "internal/ledger fsm internal/iceberg"},
	{"internal/secret", "internal/ledger cluster fsm"},
	{"internal/ledger", "cluster fsm"},
	{"cluster", "fsm"},
	{"fsm", ""},
	{"internal/storage", ""},
	{"internal/iceberg", ""},
	{"internal/datadir", ""},
	{"internal/base", ""},
	{"deploy", ""},
}

// TestImportOrder checks that the imports between top-level packages are exactly those that topPackages lists.
func TestImportOrder(t *testing.T) {
	t.Parallel()
	level := func(name string) int {
		return slices.IndexFunc(topPackages, func(p topPackage) bool { return p.name == name })
	}
	used := map[[2]string]bool{}
	for path, p := range product(t) {
		from := topPackageOf(path)
		if level(from) < 0 {
			t.Errorf("%s is in no top-level package: move it below one, or add %s to topPackages", path, from)
			continue
		}
		imports := p.Imports
		if from == "cluster" { // its tests, too, replicate bytes whose meaning they don't know
			tests := slices.Concat(p.TestImports, p.XTestImports)
			imports = append(slices.DeleteFunc(tests, func(path string) bool { return topPackageOf(path) == "test" }), imports...)
		}
		allowed := strings.Fields(topPackages[level(from)].imports)
		for _, imported := range imports {
			to := topPackageOf(imported)
			used[[2]string{from, to}] = true
			switch {
			case to == "" || to == from || to == "internal/base":
			case level(to) < level(from):
				t.Errorf("%s imports %s, which is not below it", path, imported)
			case !slices.Contains(allowed, to) && !slices.Contains(allowed, anyBelow):
				t.Errorf("%s imports %s: topPackages does not allow %s to import %s", path, imported, from, to)
			}
		}
	}
	for _, p := range topPackages {
		for to := range strings.FieldsSeq(p.imports) {
			if to != anyBelow && !used[[2]string{p.name, to}] {
				t.Errorf("%s does not import %s any more: remove it from topPackages", p.name, to)
			}
		}
	}
}

// banned lists the forbidden imports that topPackages can't express. Each entry forbids the packages in a directory to
// import the listed packages directly.
var banned = []struct {
	folder  string
	except  []string
	imports []string
	reason  string
}{
	{"cmd", nil, ours("api/rest", "api/serve"), "commands talk to a node through api/client"},
	{"cmd", ours("cmd/floeberg/importer", "cmd/floeberg/apply"), ours("internal/storage"), "commands read a catalog over HTTP, not its files"},
	{"cmd/floeberg/apply", nil, ours("internal/storage/provider"), "it compares locations, and opens no store"},
	{"cmd/floeberg/bench", nil, ours("internal/app", "internal/config", "ops"), "it measures any catalog"},
	{"ui", nil, ours("api/serve", "api/admin"), "the console is a client, and takes too long to compile again after each change of the catalog"},
	{"authz", ours("authz/grant", "authz/identity", "authz/login", "authz/policy", "authz/rule"), ours("internal/ledger"), "a decision reads the state that it is given"},
	{"ops", ours("ops/restore", "ops/recovery", "ops/audit/heads"), ours("internal/ledger", "cluster"), "snapshots and logs can be read without a cluster"},
	{"fsm", nil, []string{"crypto/rand", "math/rand"}, "the state machine is deterministic"},
	{"fsm", nil, append(ours("internal/base"), "net"), "the state machine does no I/O except through Pebble"},
	{"internal/catalog", ours("internal/catalog/access"), []string{"net/http"}, "only api knows HTTP statuses"},
	{"internal/maintenance", ours("internal/maintenance/engine"), []string{"net/http"}, "only api knows HTTP statuses"},
	{"internal/catalog", nil, ours("internal/iceberg/rows"), "the catalog reads no rows, and needs no Parquet"},
	{"internal/maintenance/worker", nil, ours("internal/catalog", "internal/ledger"), "a worker has no state, and asks its node"},
	{"internal/ledger", nil, []string{"net/http"}, "only api knows HTTP statuses"},
	{"internal/iceberg", nil, []string{"net", "os"}, "the format does no I/O"},
}

// ours converts directories of this module to import paths.
func ours(folders ...string) (paths []string) {
	for _, folder := range folders {
		paths = append(paths, module+"/"+folder)
	}
	return paths
}

func belowAny(path string, pkgs []string) bool {
	return slices.ContainsFunc(pkgs, func(pkg string) bool { return below(path, pkg) })
}

// TestBanned checks that no package has a forbidden import. The variable "banned" lists the forbidden imports.
func TestBanned(t *testing.T) {
	t.Parallel()
	for path, p := range product(t) {
		for _, b := range banned {
			if !belowAny(path, ours(b.folder)) || belowAny(path, b.except) {
				continue
			}
			for _, imported := range p.Imports {
				if belowAny(imported, b.imports) {
					t.Errorf("%s must not import %s: %s", path, imported, b.reason)
				}
			}
		}
	}
}

// TestOnlyMainImportsTheManual checks that an edit of a page compiles no other package again.
func TestOnlyMainImportsTheManual(t *testing.T) {
	t.Parallel()
	for path, p := range packages(t) {
		imports := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
		if slices.Contains(imports, module) && path != module+"/cmd/floeberg" {
			t.Errorf("%s imports the embedded manual: pass it an fs.FS instead", path)
		}
	}
}
