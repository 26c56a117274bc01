//go:build engines

package cluster_test

import (
	"net/http"
	"regexp"
	"slices"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestHistoryPage runs the examples in docs/history.md. It also installs and tests the Cedar policy on that page.
func TestHistoryPage(t *testing.T) {
	t.Parallel()
	nodes := start(t, cluster.Options{Nodes: 1})
	c, address, blocks := nodes.Client(), nodes.Nodes[0].URL, manual.Blocks(t, "history.md", "")
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "sales", "orders"))
	examples := map[string]string{}
	for _, b := range blocks {
		examples[b.Language] = b.Text
	}
	// The first block needs a terminal: TestTranscriptOfHistoryPage in cmd/floeberg/tables runs it.
	listing := regexp.MustCompile(`^TABLE +ROWS.*\nsales\.orders .*\n$`)
	if printed := follow(t, address, blocks[1:]); !slices.ContainsFunc(printed, listing.MatchString) {
		t.Errorf("no block lists the table as it was: %q", printed)
	}

	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPut, Path: "/management/v1/policies?warehouse=default", Body: client.Object{"text": examples["cedar"]}})
	if code, _, stderr := floeberg(t, address, "table", "label", "sales.orders", "protected=yes"); code != 0 {
		t.Fatal(stderr)
	}
	must.Do(t, c, http.StatusForbidden, client.Request{Method: http.MethodDelete, Path: c.TablePath("sales", "orders")})
}
