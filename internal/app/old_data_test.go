package app_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"path/filepath"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz/identity"
	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/datadir"
	"github.com/floeberg/floeberg/test/helpers/await"
)

// oldDataDir returns the data directory of a single node, at a command version that this binary does not write. It has the default
// warehouse and adminKey.
func oldDataDir(t *testing.T) string {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	machine, err := fsm.Open(fsm.Options{Dir: filepath.Join(dir, datadir.State), NewestCommand: command.OldestWritten - 1})
	check(err)
	n, err := cluster.Start(t.Context(), cluster.Options{
		ID: "n1", Dir: filepath.Join(dir, datadir.Raft), Version: "test", HTTPAdvertise: "http://n1",
		Listen: "127.0.0.1:0", GossipListen: "127.0.0.1:0", BootstrapExpect: 1, Halt: func(err error) { t.Error(err) },
	}, machine)
	check(err)
	await.True(t, "the cluster's id", func() bool { return n.ClusterID() != "" })
	writes, err := identity.BootstrapKey(adminKey, n.NowMs())
	check(err)
	warehouse, err := state.Encode(&state.Warehouse{Name: "default", Root: "file://" + t.TempDir()})
	check(err)
	_, err = n.ProposeAtAnyVersion(t.Context(), &command.Transaction{Writes: append(writes, command.PutValue(state.WarehouseKey("default"), warehouse))})
	check(err)
	check(n.Shutdown(t.Context()))
	check(machine.Close())
	return dir
}

func TestOldDataIsReadWithATokenAndBackedUp(t *testing.T) {
	t.Parallel()
	const namespaces, newKey = "/v1/default/namespaces", "fb_test_fedcba9876543210"
	set := flags{"upgrade": "manual", "backup-store": t.TempDir()}
	n := startReady(t, oldDataDir(t), set)
	n.stop(t)
	set["bootstrap-key"] = newKey
	n = startReady(t, n.dir, set)

	res, err := n.client.PostForm(n.URL()+"/v1/oauth/tokens", url.Values{"grant_type": {"client_credentials"}, "client_secret": {adminKey}})
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	var token struct {
		Text string `json:"access_token"`
	}
	if err := json.NewDecoder(res.Body).Decode(&token); err != nil || token.Text == "" {
		t.Fatalf("no token: %s, %v", res.Status, err)
	}
	n.key = token.Text
	n.must(t, http.StatusOK, "GET", namespaces, "")
	n.must(t, http.StatusServiceUnavailable, "POST", namespaces, `{"namespace":["a"]}`)
	await.True(t, "a backup", func() bool {
		return strings.Contains(n.must(t, http.StatusOK, "GET", "/management/v1/backups", ""), `"sha256"`)
	})
	if records := n.must(t, http.StatusOK, "GET", "/management/v1/audit?action=CreateKey", ""); strings.Contains(records, `"bootstrap-key"`) {
		t.Errorf("the waiting key has audit records: %s", records)
	}

	n.must(t, http.StatusOK, "POST", "/management/v1/cluster/upgrade/finish", "")
	n.key = newKey
	await.True(t, "a change with the new bootstrap key", func() bool {
		code, _ := n.try(t, "POST", namespaces, `{"namespace":["a"]}`)
		return code == http.StatusOK
	})
}
