package warehouses_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

func TestCreateWarnsOfNodesWithoutTheStore(t *testing.T) {
	t.Parallel()
	locations := t.TempDir()
	n := clitest.StartNode(t, "warehouse-locations", locations)
	create := func(name string, status func(http.ResponseWriter)) (stderr string) {
		t.Helper()
		address := n.StartProxy(t, func(w http.ResponseWriter, r *http.Request) bool {
			if status == nil || !strings.HasSuffix(r.URL.Path, "/status") {
				return false
			}
			status(w)
			return true
		})
		code, _, stderr := clitest.Command(t, "warehouse", "create", name, "--root", locations+"/"+name, "--maintenance", "all",
			"--addr", address, "--key", clitest.AdminKey)
		if code != clitest.ExitDone {
			t.Errorf("%s: exit code %d: %s", name, code, stderr)
		}
		return stderr
	}
	if stderr := create("works", nil); stderr != "" {
		t.Errorf("a store that works: %s", stderr)
	}

	var polls atomic.Int32
	stderr := create("fails", func(w http.ResponseWriter) {
		status := management.WarehouseStatus{Problems: map[string]string{"n2": "refused", "n3": "denied"}, Unknown: []string{"n4"}}
		if polls.Add(1) == 1 {
			status = management.WarehouseStatus{Checking: []string{"n2", "n3"}}
		}
		w.Header().Set("Content-Type", "application/json")
		if err := json.NewEncoder(w).Encode(status); err != nil {
			t.Error(err)
		}
	})
	for _, want := range []string{"node n2 can't use the store, and leaves the load balancer's rotation", "node n3 can't", "denied", "n4 does not respond"} {
		if !strings.Contains(stderr, want) {
			t.Errorf("want %q in: %s", want, stderr)
		}
	}

	stderr = create("hidden", func(w http.ResponseWriter) { w.WriteHeader(http.StatusForbidden) })
	if !strings.Contains(stderr, "it is unknown whether all nodes can use its store") {
		t.Errorf("without the permission for the status: %s", stderr)
	}
}
