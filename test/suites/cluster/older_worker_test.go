//go:build upgrades

package cluster_test

import (
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
	"github.com/floeberg/floeberg/test/helpers/must"
	"github.com/floeberg/floeberg/test/helpers/process"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

// TestWorkerOfAnotherRelease runs a node of this version with a remote worker of the last release, and the other way round. After a column is
// dropped, the worker must rewrite a data file and delete the old file. The old file is in a former write.data.path of the table, and the
// worker can learn this path only from the node.
func TestWorkerOfAnotherRelease(t *testing.T) {
	t.Parallel()
	needProcesses(t)
	current, err := cluster.Binary()
	noErrors(t, err)
	released := cluster.LastRelease.MustBinary(t)
	for name, binaries := range map[string]struct{ node, worker string }{
		"older worker": {current, released},
		"older node":   {released, current},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := start(t, cluster.Options{Nodes: 1, Binary: binaries.node, Args: []string{"--worker-memory-mb", "0"}})
			c, n := s.Client(), s.Nodes[0]
			startWorker(t, binaries.worker, n)

			ns := must.Namespace(t, c)
			table, _ := must.Table(t, c, ns)
			commit := func(body client.Object) {
				t.Helper()
				must.Do(t, c, http.StatusOK, client.Request{Method: http.MethodPost, Path: c.TablePath(ns, table), Body: body})
			}
			update := func(updates ...client.Object) {
				t.Helper()
				commit(client.Object{"requirements": []client.Object{}, "updates": updates})
			}
			firstPath, secondPath := s.Warehouse()+"/first", s.Warehouse()+"/second"
			update(client.SetProperty("write.data.path", firstPath), client.SetProperty("history.expire.max-snapshot-age-ms", "0"))
			commit(rowstest.Overwrite(t, must.Load(t, c, ns, table), firstPath, rowstest.Row{ID: 1, Data: new("secret")}, rowstest.Row{ID: 2}))
			onlyID := client.Object{"type": "struct", "fields": []client.Object{{"id": 1, "name": "id", "type": "long", "required": true}}}
			update(
				client.SetProperty("write.data.path", secondPath),
				client.Object{"action": "add-schema", "schema": onlyID},
				client.Object{"action": "set-current-schema", "schema-id": -1},
			)

			outputOf(t, n, "maintenance update --delete-delay 0s")
			printed := outputOf(t, n, "table maintain --rewrite "+ns+"."+table)
			if left := rowsBelow(t, firstPath); len(left) != 0 {
				t.Errorf("the old file still has the rows %v:\n%s", left, printed)
			}
			if got, want := rowsBelow(t, secondPath), []rowstest.Row{{ID: 1}, {ID: 2}}; !slices.Equal(got, want) {
				t.Errorf("the new file has the rows %v, want %v:\n%s", got, want, printed)
			}
			outputOf(t, n, "table verify "+ns+"."+table)
		})
	}
}

// startWorker runs a remote worker for a node until the test ends.
func startWorker(t *testing.T, binary string, n *cluster.Node) {
	t.Helper()
	worker := exec.CommandContext(t.Context(), binary, "worker", "--addr", n.URL)
	worker.Env = append(os.Environ(), "FLOEBERG_KEY="+cluster.Key)
	worker.Stderr = t.Output()
	noErrors(t, process.Start(worker))
	t.Cleanup(func() { _ = worker.Wait() })
}

// rowsBelow returns the rows of all Parquet files below a location in a local warehouse.
func rowsBelow(t *testing.T, location string) (all []rowstest.Row) {
	t.Helper()
	err := filepath.WalkDir(strings.TrimPrefix(location, "file://"), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".parquet" {
			return err
		}
		rows, err := parquet.ReadFile[rowstest.Row](path)
		all = append(all, rows...)
		return err
	})
	noErrors(t, err)
	return all
}
