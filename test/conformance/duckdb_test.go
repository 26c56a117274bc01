//go:build engines

package conformance_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestDuckDB runs one SQL job on the reference server and on floeberg, and compares the
// results.
func TestDuckDB(t *testing.T) {
	t.Parallel()
	python := tool(t, "python.sh", "duckdb/requirements.txt")
	ref := startReference(t)
	c := cluster.Start(t, cluster.Options{})
	rotation := c.Rotate(t)
	out := filepath.Join(t.TempDir(), "results.json")
	attach := snippet(t, "DuckDB", rotation.URL, cluster.Key)
	runJob(t, python, "duckdb/job.py", map[string]any{"out": out, "attach": map[string]string{
		// Attach the reference server with the same options.
		"theirs":   strings.NewReplacer(rotation.URL, ref.URL, "floeberg", "theirs").Replace(attach),
		"floeberg": attach + attach, // A notebook runs its cells again.
	}})
	steps := readSteps(t, out)
	compare(t, steps["theirs"], steps["floeberg"], duckDBDifferences())
	c.AllServed(t, rotation)
}

// TestDuckDBBesideAWriter runs transactions that begin before another client's commit, on a store with and without STS.
func TestDuckDBBesideAWriter(t *testing.T) {
	t.Parallel()
	python := environment(t, "duckdb")
	for name, flags := range map[string][]string{"vended credentials": nil, "without STS": {"--own-credentials"}} {
		t.Run(name, func(t *testing.T) {
			elsewhere := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				t.Errorf("DuckDB asks its default store for %s", r.URL)
				w.WriteHeader(http.StatusForbidden)
			}))
			defer elsewhere.Close()
			options := onMinIO(t, 1)
			if flags != nil {
				options.Args = nil
			}
			attach := snippet(t, "DuckDB", cluster.Start(t, options).Nodes[0].URL, cluster.Key, flags...)
			attach = strings.NewReplacer("ACCESS_KEY_ID", options.S3.AccessKey, "SECRET_ACCESS_KEY", options.S3.SecretKey).Replace(attach)
			runJob(t, python, "duckdb/beside_writer.py", map[string]any{"attach": attach, "elsewhere": elsewhere.Listener.Addr().String()})
		})
	}
}

// duckDBDifferences returns the steps in which floeberg deliberately differs from the reference server.
func duckDBDifferences() map[string]difference {
	listed := map[string]difference{}
	list := func(why string, wants map[string]string) {
		for name, want := range wants {
			listed[name] = difference{why: why, want: want}
		}
	}
	list("a staged create leaves metadata/ in place, where DuckDB writes; the reference server leaves nothing", map[string]string{
		"staged 1": "[[10]]", "staged 2": "[[0, 4], [1, 3], [2, 3]]", "staged 3": "[]",
	})
	list("the reference server adds a property of its own, created-at, to a table that is staged", map[string]string{
		"tables 27": "[[3]]",
	})
	list("DuckDB parts levels with 0x1F whatever separator is advertised, and the HTTP server of the reference refuses that", map[string]string{
		"nested 2": "[]", "nested 3": "[]", "nested 4": "[[1]]", "nested 5": "[[1]]", "nested 7": "[]", "nested 8": "[]", "nested 9": "[]",
		"nested 6": `{"refused": "TransactionException: TransactionContext Error: Failed to commit: Failed to commit Iceberg transaction: ` +
			`Request to '<url>' returned a non-200 status code (Conflict_409), with reason: Conflict, NamespaceNotEmptyException"}`,
	})
	for _, number := range []int{4, 5} {
		for i, want := range []string{"[]", "[]", "[[1]]", "[[1]]", "[]", "[]"} {
			list("the HTTP server of the reference refuses paths with an encoded percent sign or slash", map[string]string{
				fmt.Sprintf("names %d %d", number, i+1): want,
			})
		}
	}
	return listed
}
