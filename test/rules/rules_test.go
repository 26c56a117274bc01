// Package rules checks which packages may import which, what the program links, and
// how comments are written.
package rules

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	pathpkg "path"
	"slices"
	"strings"
	"sync"
	"testing"
)

const module = "github.com/floeberg/floeberg"

// pkg has the fields that these tests read from `go list -json`.
type pkg struct {
	ImportPath   string
	Imports      []string
	TestImports  []string
	XTestImports []string // of the tests in package x_test
	Deps         []string // without those of tests
	CgoFiles     []string
	Standard     bool
}

// listed returns the packages of the module and their dependencies, as they are
// built for the program: without cgo.
var listed = sync.OnceValues(func() (map[string]pkg, error) {
	cmd := exec.Command("go", "list", "-deps", "-json=ImportPath,Imports,TestImports,XTestImports,Deps,CgoFiles,Standard", module+"/...")
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, errors.Join(err, errors.New(stderr.String()))
	}
	packages := map[string]pkg{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			return packages, nil
		} else if err != nil {
			return nil, err
		}
		packages[p.ImportPath] = p
	}
})

func packages(t *testing.T) map[string]pkg {
	t.Helper()
	all, err := listed()
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// forTests has the packages that only tests use.
const forTests = module + "/test"

// below reports whether path is the package pkg or below it.
func below(path, pkg string) bool { return path == pkg || strings.HasPrefix(path, pkg+"/") }

// reaches lists groups of packages: a package and all packages below it that are not
// listed themselves. The value lists the other groups that it may import, directly or
// through others; nil allows all. Add new groups here.
var reaches = map[string][]string{
	"cmd":                      nil,
	"internal/app":             nil,
	"cmd/floeberg/certs":       {"internal/base/disk", "internal/base/tlsfiles"},
	"internal/config":          {"authz", "cluster", "fsm", "internal/base/disk", "internal/iceberg", "internal/ledger", "internal/base/newest", "internal/secret", "internal/storage", "internal/base/tlsfiles", "ops", "internal/base/peers"}, // it checks keys and the audit log's settings
	"internal/iceberg":         {},
	"internal/base/aws":        {},
	"internal/base/background": {},
	"internal/base/disk":       {},
	"internal/base/gzipjoin":   {},
	"internal/datadir":         {"internal/base/disk"},
	"internal/base/newest":     {},
	"internal/base/trace":      {},
	"internal/base/usertext":   {},
	"internal/base/peers":      {},
	"internal/storage":         {},
	"cmd/floeberg/bench":       {"api", "internal/iceberg"},
	"cmd/floeberg/importer":    {"api", "internal/iceberg", "internal/storage", "internal/base/usertext"},
	"internal/base/tlsfiles":   {},
	"ops":                      {"internal/base/disk", "internal/base/peers", "internal/base/tlsfiles"},
	"ops/archive":              {"fsm", "internal/storage"},
	"ops/backup":               {"fsm", "internal/storage"},
	"ops/audit/heads":          {"cluster", "fsm", "internal/base/disk", "internal/ledger", "internal/base/tlsfiles", "ops", "internal/base/peers"},
	"ops/restore":              {"cluster", "fsm", "internal/base/disk", "internal/ledger", "internal/storage", "internal/base/tlsfiles", "ops/archive", "ops/backup"},
	"ops/recovery":             {"cluster", "fsm", "internal/datadir", "internal/base/disk", "internal/base/tlsfiles"},
	"fsm":                      {},
	"cluster":                  {"fsm", "internal/base/disk", "internal/base/tlsfiles"},
	"authz":                    {"fsm", "internal/iceberg", "internal/base/newest"}, // restrictions of reads are written in the format's terms
	"authz/identity":           {"authz", "cluster", "fsm", "internal/base/disk", "internal/iceberg", "internal/ledger", "internal/base/newest", "internal/base/tlsfiles"},
	"authz/policy":             {"authz", "cluster", "fsm", "internal/base/disk", "internal/iceberg", "internal/ledger", "internal/base/newest", "internal/base/tlsfiles"},
	"internal/ledger":          {"cluster", "fsm", "internal/base/disk", "internal/base/tlsfiles"},
	"internal/catalog":         {"cluster", "fsm", "internal/base/disk", "internal/iceberg", "internal/ledger", "internal/base/newest", "internal/storage", "internal/base/tlsfiles"},
	"internal/catalog/search":  {"cluster", "fsm", "internal/base/disk", "internal/iceberg", "internal/ledger", "internal/base/tlsfiles"},
	"internal/secret":          {"cluster", "fsm", "internal/base/disk", "internal/ledger", "internal/base/tlsfiles", "internal/base/peers"},
	"internal/warehouse":       {"cluster", "fsm", "internal/base/disk", "internal/ledger", "internal/base/newest", "internal/secret", "internal/storage", "internal/base/tlsfiles", "internal/base/peers"},
	"internal/catalog/access":  {"cluster", "fsm", "internal/base/disk", "internal/ledger", "internal/base/newest", "internal/secret", "internal/storage", "internal/base/tlsfiles", "internal/base/peers", "internal/warehouse"},
	"internal/catalog/planner": {"cluster", "fsm", "internal/base/background", "internal/base/disk", "internal/iceberg", "internal/ledger", "internal/base/newest", "internal/secret", "internal/storage", "internal/base/tlsfiles",
		"internal/base/peers", "internal/warehouse"},
	"internal/app/bootstrap": {"authz", "authz/identity", "cluster", "fsm", "internal/catalog", "internal/ledger", "internal/config", "internal/datadir", "internal/base/disk",
		"internal/iceberg", "internal/base/newest", "internal/secret", "internal/storage", "internal/base/tlsfiles", "internal/warehouse", "ops", "internal/base/peers"},
	"internal/tasks": {"cluster", "fsm", "internal/base/disk", "internal/iceberg", "internal/ledger", "internal/storage", "internal/base/tlsfiles"},
	"api": {"internal/catalog/access", "authz", "authz/identity", "authz/policy", "cluster", "fsm", "internal/catalog", "internal/ledger", "internal/base/disk", "internal/iceberg", "internal/base/newest", "internal/catalog/planner", "internal/catalog/search", "internal/secret",
		"internal/storage", "internal/base/tlsfiles", "internal/warehouse", "ops", "ops/archive", "ops/backup", "ops/restore", "internal/base/peers"},
	"docs": {},
	"ui": {"api", "docs", "internal/catalog/access", "authz", "authz/identity", "authz/policy", "cluster", "fsm", "internal/catalog", "internal/ledger", "internal/base/disk", "internal/iceberg", "internal/base/newest", "internal/catalog/planner", "internal/catalog/search", "internal/secret",
		"internal/storage", "internal/base/tlsfiles", "internal/warehouse", "ops", "ops/archive", "ops/backup", "ops/restore", "internal/base/peers"},

	// These connect parts of a node for internal/app.
	"internal/app/metrics":  nil,
	"internal/app/operator": nil,
	"internal/app/backups":  nil,
}

// shared are the groups that every group may import.
var shared = []string{"internal/base/aws", "internal/base/background", "internal/base/gzipjoin", "internal/base/trace", "internal/base/usertext"}

// groupOf returns the group of a package: "test" for packages that only tests use, ""
// for other modules, and the package itself if reaches does not list it.
func groupOf(path string) string {
	if below(path, forTests) {
		return "test"
	}
	path, ours := strings.CutPrefix(path, module+"/")
	if !ours {
		return ""
	}
	for r := path; r != "."; r = pathpkg.Dir(r) {
		if _, ok := reaches[r]; ok {
			return r
		}
	}
	return path
}

// TestArrows checks that each group reaches only the groups that reaches allows.
func TestArrows(t *testing.T) {
	t.Parallel()
	for path, p := range packages(t) {
		from := groupOf(path)
		if from == "" || from == "test" {
			continue
		}
		allowed, known := reaches[from]
		if !known {
			t.Errorf("%s is in no group: add it to reaches", from)
			continue
		}
		if allowed == nil {
			continue
		}
		deps := p.Deps
		if from == "cluster" { // its tests, too, replicate bytes whose meaning they don't know
			imports := slices.Concat(p.TestImports, p.XTestImports)
			deps = append(slices.DeleteFunc(imports, func(dep string) bool { return groupOf(dep) == "test" }), deps...)
		}
		for _, dep := range deps {
			to := groupOf(dep)
			if to == "" || to == from {
				continue
			}
			if !slices.Contains(allowed, to) && !slices.Contains(shared, to) {
				t.Errorf("%s depends on %s: reaches does not allow %s to import %s", path, dep, from, to)
			}
		}
	}
}

// TestHomes checks that a library is imported only by the packages that wrap it, so
// that it can be replaced there.
func TestHomes(t *testing.T) {
	t.Parallel()
	for library, homes := range map[string][]string{
		"filippo.io/age":                   {"ops/backup"},
		"github.com/coreos/go-oidc":        {"authz"},
		"github.com/gin-gonic/gin":         {"api"},
		"github.com/go-jose/go-jose":       {"authz"},
		"github.com/hashicorp/raft":        {"cluster", "fsm"},
		"github.com/hashicorp/raft-boltdb": {"cluster"},
		"github.com/hashicorp/memberlist":  {"cluster"},
		"github.com/hashicorp/go-msgpack":  {"cluster"},
		"github.com/cockroachdb/pebble":    {"fsm"},
		"github.com/cedar-policy":          {"authz/cedar"},
		"github.com/Azure":                 {"internal/storage"},
		"github.com/openbao":               {"internal/secret"},
		"github.com/minio/minio-go":        {"internal/storage"},
		"golang.org/x/crypto":              {"internal/secret"},
		"golang.org/x/oauth2":              {"authz/authn/oidc", "internal/storage", "api/client"},
		"golang.org/x/time":                {"api"},
		"github.com/spf13/cobra":           {"cmd"},
		"github.com/mattn/go-isatty":       {"cmd"},
		"github.com/prometheus":            {"ops", "internal/app", "cmd/floeberg/bench"},
	} {
		for path, p := range packages(t) {
			from := groupOf(path)
			if from == "" || from == "test" {
				continue
			}
			imports := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
			switch library {
			case "github.com/hashicorp/raft", "github.com/go-jose/go-jose":
				imports = p.Imports // tests make log entries and tokens
			}
			for _, imported := range imports {
				atHome := slices.ContainsFunc(homes, func(home string) bool { return below(path, module+"/"+home) })
				if below(imported, library) && !atHome {
					t.Errorf("%s imports %s; only %v may", path, imported, homes)
				}
			}
		}
	}
}

// TestClient checks that the client of the commands depends on no other package of
// the module: it must be able to talk to a server of another version.
func TestClient(t *testing.T) {
	t.Parallel()
	p, ok := packages(t)[module+"/api/client"]
	if !ok {
		t.Fatal("the package api/client is missing")
	}
	for _, dep := range p.Deps {
		if groupOf(dep) != "" {
			t.Errorf("the client depends on %s", dep)
		}
	}
}

// banned lists packages that the code of a group must not import itself, and why. It
// may depend on them through others.
var banned = []struct {
	group   string
	imports []string
	reason  string
}{
	{"cmd", []string{module + "/api/rest", module + "/api/serve", module + "/internal/catalog"}, "commands talk to a node through api/client"},
	{"cmd", []string{module + "/cluster"}, "internal/app makes the nodes"},
	{"cmd", []string{module + "/fsm", module + "/internal/storage"}, "commands read a catalog over HTTP, not its files"},
	{"fsm", []string{"crypto/rand", "math/rand"}, "the state machine is deterministic"},
	{"fsm", []string{"net"}, "the state machine does no I/O except through Pebble"},
	{"internal/catalog", []string{"net/http"}, "only api knows HTTP statuses"},
	{"internal/ledger", []string{"net/http"}, "only api knows HTTP statuses"},
	{"internal/iceberg", []string{"net", "os"}, "the format does no I/O"},
}

// TestBanned checks that no group imports a package that is banned there.
func TestBanned(t *testing.T) {
	t.Parallel()
	for path, p := range packages(t) {
		for _, b := range banned {
			for _, imported := range p.Imports {
				if groupOf(path) == b.group && slices.ContainsFunc(b.imports, func(pkg string) bool { return below(imported, pkg) }) {
					t.Errorf("%s must not import %s: %s", path, imported, b.reason)
				}
			}
		}
	}
}

// TestFormat checks that internal/iceberg needs the standard library only, and
// the compression of Avro files.
func TestFormat(t *testing.T) {
	t.Parallel()
	all := packages(t)
	for path, p := range all {
		if groupOf(path) != "internal/iceberg" {
			continue
		}
		for _, imported := range p.Imports {
			codec := path == module+"/internal/iceberg/manifest" && below(imported, "github.com/klauspost/compress")
			if !all[imported].Standard && !codec && groupOf(imported) != "internal/iceberg" {
				t.Errorf("%s imports %s: the format needs the standard library only", path, imported)
			}
		}
	}
}

// TestProgram checks that the program links no heavy library, nothing that needs cgo,
// and no package for tests.
func TestProgram(t *testing.T) {
	t.Parallel()
	program, ok := packages(t)[module+"/cmd/floeberg"]
	if !ok {
		t.Fatal("the package cmd/floeberg is missing")
	}
	for _, dep := range program.Deps {
		for _, unwanted := range []string{
			"github.com/apache/iceberg-go", "github.com/apache/arrow", "gocloud.dev", "cloud.google.com/go/storage", "github.com/aws/aws-sdk-go",
			"google.golang.org/api",
			"google.golang.org/grpc", "net/http/httptest", "github.com/google/go-cmp", "pgregory.net/rapid", forTests,
		} {
			if below(dep, unwanted) {
				t.Errorf("the program links %s", dep)
			}
		}
		if files := packages(t)[dep].CgoFiles; len(files) > 0 {
			t.Errorf("the program links %s, which needs cgo", dep)
		}
	}
}
