//go:build engines

package cluster_test

import (
	"net/http"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/manual"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// TestFeedPage runs the examples in docs/feed.md. The page's feed consumer must report two events: a write to a table, and the replacement of that
// table by renames. It must not report a property change, or a write to the replacement table before the renames.
func TestFeedPage(t *testing.T) {
	t.Parallel()
	nodes := start(t, cluster.Options{Nodes: 1})
	c, address := nodes.Client(), nodes.Nodes[0].URL
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	for _, name := range []string{"orders", "new"} {
		must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "sales", name))
		must.Append(t, c, "sales", name)
	}
	must.Do(t, c, http.StatusOK, client.CommitRequest(c, "sales", "orders", nil, []client.Object{client.SetProperty("a", "b")}))
	for _, names := range [][2]string{{"sales.orders", "sales.old"}, {"sales.new", "sales.orders"}} {
		if code, _, stderr := floeberg(t, address, "table", "rename", names[0], names[1]); code != 0 {
			t.Fatal(stderr)
		}
	}
	blocks := manual.Blocks(t, "feed.md", "")
	var source string
	for _, b := range blocks {
		if b.Language != "sh" {
			source = b.Text
		}
	}
	follow(t, address, blocks)

	consumer := exec.CommandContext(t.Context(), "python3", "-c", source+`print(*changes_of_rows("sales.orders")[0])`)
	consumer.Env = append(os.Environ(), "FLOEBERG_ADDR="+address, "FLOEBERG_KEY="+cluster.Key)
	out, err := consumer.CombinedOutput()
	revisions := strings.Fields(string(out))
	if err != nil || len(revisions) != 2 {
		t.Fatalf("the consumer has printed %s, %v", out, err)
	}
	if _, next, _ := floeberg(t, address, "table", "wait", "sales.orders", "--since", "r"+revisions[0], "--for", "1m"); !strings.Contains(next, " r"+revisions[1]+" ") {
		t.Errorf("the consumer has printed %s, and table wait %s", out, next)
	}
}
