//go:build long_clients

package conformance_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// TestConnectPageWithJavaEngines runs the Connect page's first read and first write with Spark, Trino and Flink, twice each.
func TestConnectPageWithJavaEngines(t *testing.T) {
	t.Parallel()
	c := cluster.Start(t, onMinIO(t, 1))
	url := c.Nodes[0].URL
	code := connectPageCode(t, url, cluster.Key)
	rows := 0
	// follow takes a function that runs statements, and returns the rows of the last one.
	follow := func(engine string, run func(statements []string) []string) {
		t.Helper()
		runStep := func(step string) string {
			statements := strings.Split(strings.TrimSuffix(code[step+" for "+engine], ";\n"), ";\n")
			return strings.Join(run(statements), "\n")
		}
		for range 2 {
			rows++
			if got := runStep("the first write"); strings.Count(got, "Fram") != rows {
				t.Errorf("%s: want %d rows in:\n%s", engine, rows, got)
			}
		}
		if got := runStep("the first read"); !strings.Contains(got, "sandbox") {
			t.Errorf("%s lists only:\n%s", engine, got)
		}
	}

	trino := trinoClient{t, newTrinoTools(t).start(t, map[string]string{"floeberg": snippet(t, "Trino", url, cluster.Key)}), http.DefaultClient}
	follow("Trino", func(statements []string) (last []string) {
		for _, statement := range statements {
			var err error
			if last, err = trino.query("root", statement); err != nil {
				t.Fatalf("Trino: %s: %v", statement, err)
			}
		}
		return last
	})
	spark := startSpark(t, url)
	follow("Spark", func(statements []string) (last []string) {
		for _, statement := range statements {
			last = spark.ask(t, statement)
		}
		return last
	})
	flink := startFlink(t, c, flinkCatalog(t, url))
	follow("Flink", func(statements []string) []string {
		if strings.HasPrefix(statements[0], "SET ") { // only Flink's SQL client has this statement
			statements = statements[1:]
		}
		return flink.batch(t, statements...)
	})
}
