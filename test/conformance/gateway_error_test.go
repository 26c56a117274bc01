//go:build engines || long_clients

package conformance_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// TestCommitBehindAGatewayError runs engines with their own defaults and vended credentials, through a proxy that turns each response to
// a commit into a 502 or 504. The engine may take that for a failure, and try to delete the commit's files.
func TestCommitBehindAGatewayError(t *testing.T) {
	t.Parallel()
	options := onMinIO(t, 1)
	c := cluster.Start(t, options)
	duckdb := startDuckDB(t, c.Nodes[0].URL)
	duckdb.ask(t, "CREATE SCHEMA floeberg.sales")
	for _, engine := range []string{"duckdb", "clickhouse"} {
		for status, maintenance := range map[int]string{http.StatusBadGateway: "all", http.StatusGatewayTimeout: "off"} {
			t.Run(engine+"/"+strconv.Itoa(status)+"/maintenance "+maintenance, func(t *testing.T) {
				if engine != "duckdb" || status != http.StatusGatewayTimeout {
					long.Only(t)
				}
				mustCommand(t, c, "warehouse", "update", "default", "--maintenance", maintenance)
				table := fmt.Sprintf("sales.%s_%d", engine, status)
				duckdb.ask(t, "CREATE TABLE floeberg."+table+" (id integer)")
				proxy := startFaultyProxy(t, c.Nodes[0].URL)
				for range cap(proxy.commits) {
					proxy.commits <- func(w http.ResponseWriter, _ *http.Request, forward func() *httptest.ResponseRecorder) {
						forward()
						http.Error(w, http.StatusText(status), status)
					}
				}
				runJob(t, environment(t, engine), engine+"/default_insert.py", map[string]any{
					"catalog": "http://" + proxy.address, "key": cluster.Key, "table": table, "store": strings.TrimPrefix(options.S3.Endpoint, "http://"),
				})
				if len(proxy.commits) == cap(proxy.commits) {
					t.Fatal("the engine has sent no commit")
				}
				expectRows(t, "the rows", duckdb.ask(t, "SELECT id::VARCHAR FROM floeberg."+table), []string{"2"})
			})
		}
	}
}
