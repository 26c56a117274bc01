// Package rules checks which packages may import which, what the binary links, and how comments are written.
package rules

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"os"
	"os/exec"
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
	XTestImports []string // the imports of the external test package
	Deps         []string // without the dependencies of tests
	CgoFiles     []string
	Standard     bool
}

// listed returns the packages of the module and their dependencies, as they are built for the binary: without cgo.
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

// forTests is the import path prefix of the packages that only tests use.
const forTests = module + "/test"

// below reports whether path is the package pkg or below it.
func below(path, pkg string) bool { return path == pkg || strings.HasPrefix(path, pkg+"/") }

// topPackageOf returns the top-level package of a package: "test" for packages that only tests use, and "" for other
// modules.
func topPackageOf(path string) string {
	path, ours := strings.CutPrefix(path, module+"/")
	if !ours {
		return ""
	}
	folders := strings.Split(path, "/")
	if folders[0] == "internal" {
		return "internal/" + folders[1]
	}
	return folders[0]
}

// product returns the packages of the module that are not only for tests.
func product(t *testing.T) map[string]pkg {
	t.Helper()
	all := maps.Clone(packages(t))
	maps.DeleteFunc(all, func(path string, _ pkg) bool { return topPackageOf(path) == "" || topPackageOf(path) == "test" })
	return all
}

// TestHomes checks that a library is imported only by the packages that wrap it, so that replacing the library changes only these packages.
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
		"github.com/Azure":                 {"internal/storage/azure"},
		"github.com/parquet-go":            {"internal/iceberg/rows", "internal/app/dev/demo"},
		"github.com/RoaringBitmap":         {"internal/iceberg/rows"},
		"github.com/openbao":               {"internal/secret"},
		"github.com/minio/minio-go":        {"internal/storage/s3"},
		"golang.org/x/crypto":              {"internal/secret"},
		"golang.org/x/oauth2":              {"authz/authn/oidc", "internal/storage/gcs", "api/client"},
		"golang.org/x/time":                {"api"},
		"github.com/spf13/cobra":           {"cmd"},
		"github.com/yuin/goldmark":         {"internal/base/manual"},
		"github.com/mattn/go-isatty":       {"cmd"},
		"github.com/prometheus":            {"ops", "internal/app", "cmd/floeberg/bench"},
	} {
		for path, p := range product(t) {
			imports := slices.Concat(p.Imports, p.TestImports, p.XTestImports)
			switch library {
			case "github.com/hashicorp/raft", "github.com/go-jose/go-jose", "github.com/parquet-go":
				imports = p.Imports // tests may import these to create log entries, tokens and data files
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

// TestClient checks that the packages of the Go API depend on no server code: no Raft, Pebble, Cedar or Gin. Applications that use the API
// should not link that code, and the client must also work with a server of another version.
func TestClient(t *testing.T) {
	t.Parallel()
	all := packages(t)
	own := ours("api/management", "api/jsonbody", "ops/audit", "ops/backup/record", "internal/warehouse/defaults")
	others := append(ours("internal/base"), "github.com/google/uuid", "golang.org/x/oauth2", "golang.org/x/sys", "golang.org/x/text")
	for _, path := range ours("api/client", "api/management") {
		p, ok := all[path]
		if !ok {
			t.Fatalf("the package %s is missing", path)
		}
		for _, dep := range p.Deps {
			if !all[dep].Standard && !slices.Contains(own, dep) && !belowAny(dep, others) {
				t.Errorf("%s depends on %s", path, dep)
			}
		}
	}
}

// TestFormat checks that internal/iceberg depends only on the standard library and on a few other libraries. The allowed libraries handle
// JSON, Parquet and Roaring bitmaps, or compress Avro files and temporary files. The package rows also uses the shared reading ahead.
func TestFormat(t *testing.T) {
	t.Parallel()
	all := packages(t)
	for path, p := range all {
		if topPackageOf(path) != "internal/iceberg" {
			continue
		}
		for _, imported := range p.Imports {
			codec := belowAny(path, []string{module + "/internal/iceberg/manifest", module + "/internal/iceberg/rows"}) && below(imported, "github.com/klauspost/compress")
			forRows := belowAny(imported, []string{"github.com/parquet-go", "github.com/RoaringBitmap"}) // TestHomes restricts their importers
			readsAhead := path == module+"/internal/iceberg/rows" && imported == module+"/internal/base/pipeline"
			if !all[imported].Standard && !codec && !forRows && !readsAhead && topPackageOf(imported) != "internal/iceberg" {
				t.Errorf("%s imports %s: the format needs the standard library only", path, imported)
			}
		}
	}
}

// TestBinary checks that the binary links no heavy library, nothing that needs cgo, and no package for tests.
func TestBinary(t *testing.T) {
	t.Parallel()
	binary, ok := packages(t)[module+"/cmd/floeberg"]
	if !ok {
		t.Fatal("the package cmd/floeberg is missing")
	}
	for _, dep := range binary.Deps {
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
