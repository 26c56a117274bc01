package main

import (
	"net"
	"net/http"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/cmd/floeberg/cli"
)

func TestMissingNameLeadsBack(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.says(t, exitDone, "table rename a.t a.u")
	n.says(t, exitFailed, "table show a.t", "Table does not exist", "renamed it to a.u", "floeberg undo a.t")
	n.says(t, exitDone, "table drop a.u --yes")
	n.says(t, exitFailed, "table show a.u", "Table does not exist", "comes back with: floeberg table undrop a.u")
	n.says(t, exitDone, "namespace drop a --yes")
	n.says(t, exitFailed, "table list a", "floeberg namespace undrop a")
	n.says(t, exitDone, "history forget --yes")
	if _, stderr := n.run(t, exitFailed, "table", "show", "a.u"); strings.Contains(stderr, "undrop") {
		t.Errorf("after the history was erased: %s", stderr)
	}
}

func TestMisplacedCommandsNameTheRightOne(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"undrop a.t": "floeberg table undrop a.t", "undrop table a.t": "floeberg table undrop a.t", "undrop": "floeberg table undrop NAME",
		"table undo a.t": "floeberg undo a.t", "table undo a.t --to 10m": "floeberg undo a.t", "history a.t": "floeberg table history a.t",
		"namespace history a": "floeberg events a", "history shwo": "did you mean show",
	} {
		if code, _, stderr := command(t, strings.Fields(line)...); code != exitUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
	}
}

func TestWaitFollowsTheRowsOfAName(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	n.write(t, "t", 1, `"operation":"append"`)
	since := n.newestPointInTime(t)
	n.write(t, "t", 2, `"operation":"replace"`)
	n.swap(t, "t")
	n.says(t, exitDone, "table wait a.t --since "+since, "rename-table", "from a.t__tmp")
}

func TestErrorsNameTheNextStep(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.fill(t)
	n.fillViews(t)
	n.says(t, exitFailed, "table show sales.latest", "it is a view", "floeberg view show sales.latest")
	n.says(t, exitUsage, "namespace create b -y", "asks for no confirmation")
	n.says(t, exitUsage, "namespace create b --yes", "asks for no confirmation")
	if _, body := request(t, "fb_expired", http.MethodGet, n.url+"/v1/config", ""); !strings.Contains(body, "floeberg login") {
		t.Errorf("an engine gets %s", body)
	}

	var key management.NewKey
	n.asJSON(t, &key, "key", "create", "etl")
	etl := &served{url: n.url, key: key.Key}
	etl.says(t, exitFailed, "table list", "floeberg: you have no access", "ask an owner for a grant")
	n.says(t, exitDone, "namespace create a")
	n.says(t, exitDone, "grant write a --to key:etl")
	if _, stderr := etl.run(t, exitFailed, "table", "show", "sales.latest"); strings.Contains(stderr, "view") {
		t.Errorf("a hidden view is revealed: %s", stderr)
	}
	n.newTable(t, "a", "t")
	etl.says(t, exitDone, "table drop a.t --purge --yes")
	etl.says(t, exitFailed, "table undrop a.t", "purged", "ask an owner")
}

// The failure is made up, because a developer's own node may listen at the default address.
func TestNoNodeAtTheDefaultAddress(t *testing.T) {
	t.Parallel()
	cmd, connect := cli.RemoteCommand("try", "", "")
	cmd.RunE = cli.Connected(connect, func(*cobra.Command, *cli.Remote, []string) error {
		return &net.OpError{Op: "dial", Addr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 8181}, Err: syscall.ECONNREFUSED}
	})
	cmd.SilenceErrors, cmd.SilenceUsage = true, true
	cmd.SetArgs([]string{"--addr", cli.DefaultAddr})
	if err := cmd.Execute(); err == nil || !strings.Contains(err.Error(), "floeberg login URL") {
		t.Errorf("got %v", err)
	}
}

func TestPrintedCommandsKeepTheWarehouse(t *testing.T) {
	t.Parallel()
	lake := "file://" + t.TempDir()
	n := serveInProcess(t, "warehouse-locations", lake)
	n.runAll(t, "warehouse create finance --root "+lake+"/finance", "namespace create a --warehouse finance")
	n.post(t, "/v1/finance/namespaces/a/tables", `{"name":"t","schema":`+ordersSchema+`}`)
	before := n.newestPointInTime(t)
	n.says(t, exitDone, "table drop a.t --warehouse finance --yes", "floeberg table undrop a.t --warehouse finance")
	n.says(t, exitDone, "undo a.t --warehouse finance --yes --to "+before, "floeberg undo a.t --warehouse finance --to r")
}
