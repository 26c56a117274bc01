//go:build engines

package cluster_test

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/test/client"
	"github.com/floeberg/floeberg/test/cluster"
	"github.com/floeberg/floeberg/test/must"
)

// TestHistoryPage follows docs/history.md, with its policy and its consumer.
func TestHistoryPage(t *testing.T) {
	t.Parallel()
	nodes := start(t, cluster.Options{Nodes: 1})
	c, address, page := nodes.Client(), nodes.Nodes[0].URL, manualPage(t, "history.md")
	must.Do(t, c, http.StatusOK, client.NamespaceRequest(c, nil, "sales"))
	must.Do(t, c, http.StatusOK, client.CreateTableRequest(c, "sales", "orders"))
	var blocks []block
	programs := map[string]string{}
	for _, m := range regexp.MustCompile("(?ms)^```(\\w+)\n(.*?)^```$").FindAllStringSubmatch(page, -1) {
		if programs[m[1]] = m[2]; m[1] == "sh" {
			blocks = append(blocks, block{script: m[2]})
		}
	}
	if printed := follow(t, address, blocks); !slices.Contains(printed, "TABLE\nsales.orders\n") {
		t.Errorf("no block lists the table as it was: %q", printed)
	}

	snapshot := must.Append(t, c, "sales", "orders").Metadata.Current()
	consumer := exec.CommandContext(t.Context(), "python3", "-c", programs["python"]+`print([s["snapshot-id"] for _, s in new_snapshots("sales.orders")[0]])`)
	consumer.Env = append(os.Environ(), "FLOEBERG_ADDR="+address, "FLOEBERG_KEY="+cluster.Key)
	if out, err := consumer.CombinedOutput(); err != nil || strings.TrimSpace(string(out)) != fmt.Sprint([]int64{snapshot}) {
		t.Errorf("the consumer has printed %s, %v", out, err)
	}

	must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPut, Path: "/management/v1/policies?warehouse=default", Body: client.Object{"text": programs["cedar"]}})
	if code, _, stderr := floeberg(t, address, "table", "label", "sales.orders", "protected=yes"); code != 0 {
		t.Fatal(stderr)
	}
	must.Do(t, c, http.StatusForbidden, client.Request{Method: http.MethodDelete, Path: c.TablePath("sales", "orders")})
}
