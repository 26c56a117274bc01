//go:build long_clients

package conformance_test

import (
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestTrinoSortsWithSpillFiles writes and optimizes a sorted table whose rows don't fit into the sort buffer. Trino then writes spill
// files into the table's directory, and must delete them with its vended credentials.
func TestTrinoSortsWithSpillFiles(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, onMinIO(t, 1))
	node, err := url.Parse(c.Nodes[0].URL)
	if err != nil {
		t.Fatal(err)
	}
	// Behind this proxy, the catalog doesn't recognize Iceberg's Java library.
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		r.SetURL(node)
		r.Out.Header.Del("X-Client-Version")
	}})
	t.Cleanup(proxy.Close)
	settings := snippet(t, "Trino", node.String(), cluster.Key) + "iceberg.writer-sort-buffer-size=1MB\n"
	catalogs := map[string]string{"lake": settings, "unrecognized": strings.ReplaceAll(settings, node.String(), proxy.URL)}
	trino := trinoClient{t: t, http: http.DefaultClient, url: newTrinoTools(t).start(t, catalogs)}

	const rows = " SELECT uuid(), a * b FROM UNNEST(sequence(1, 400)) x(a), UNNEST(sequence(1, 500)) y(b)"
	trino.want("ann", "CREATE SCHEMA sorted", trinoAccepts)
	trino.want("ann", "CREATE TABLE sorted.t (id uuid, n bigint) WITH (sorted_by = ARRAY['n'])", trinoAccepts)
	trino.want("ann", "INSERT INTO sorted.t"+rows, trinoAccepts)
	trino.want("ann", "INSERT INTO sorted.t"+rows, trinoAccepts)
	trino.want("ann", "ALTER TABLE sorted.t EXECUTE optimize", trinoAccepts)
	trino.want("ann", "SELECT count(DISTINCT id) FROM sorted.t", "[400000]")
	trino.want("ann", `SELECT count(*) FROM sorted."t$snapshots" WHERE operation = 'replace'`, "[1]")

	// These failures show that both statements spill.
	for _, statement := range []string{"INSERT INTO unrecognized.sorted.t" + rows, "ALTER TABLE unrecognized.sorted.t EXECUTE optimize"} {
		trino.want("ann", "INSERT INTO sorted.t VALUES (uuid(), 0)", trinoAccepts) // An optimize skips a single file.
		trino.want("ann", statement, "error: Error committing write")
	}
}
