package main

import (
	"net/http"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/floeberg/floeberg/api/management"
)

// wantActivation checks whether an output asks for cluster activate.
func wantActivation(t *testing.T, output string, want bool) {
	t.Helper()
	if strings.Contains(output, "floeberg cluster activate") != want {
		t.Errorf("want cluster activate %v in:\n%s", want, output)
	}
}

func TestRecoverySaysWhatIsLeft(t *testing.T) {
	t.Parallel()
	n := newLoneNode(t, filepath.Join(t.TempDir(), "data"))
	cli := func(args ...string) string {
		t.Helper()
		code, stdout, stderr := command(t, append(args, "--addr", n.url, "--key", testKey)...)
		if code != exitDone {
			t.Fatalf("%v: %d %s", args, code, stderr)
		}
		return stdout
	}
	p := n.start(t)
	recoverNode := func() string {
		t.Helper()
		p.end(t, syscall.SIGTERM)
		stdout := cli("cluster", "recover", "--data-dir", n.dir, "--yes")
		p = n.start(t)
		return stdout
	}
	stdout := recoverNode()
	wantActivation(t, stdout, true)
	if id := regexp.MustCompile(`(?m)^cluster +(\S+)`).FindStringSubmatch(cli("cluster", "status"))[1]; !strings.Contains(stdout, "new cluster id "+id) || !strings.Contains(stdout, "tokens") {
		t.Errorf("the id %s or the tokens are missing in:\n%s", id, stdout)
	}

	wantActivation(t, cli("cluster", "status"), true) // although no purge waits
	if status := cli("cluster", "status"); !strings.Contains(status, "purges-paused") {
		t.Errorf("the code is missing in:\n%s", status)
	}
	n.want(t, http.StatusOK, "PATCH", "/management/v1/warehouses/default", `{"maintenance":"all"}`)
	cli("cluster", "activate", "--dry-run")
	wantActivation(t, cli("maintenance", "status"), true)
	cli("cluster", "activate")
	wantActivation(t, cli("cluster", "status")+cli("maintenance", "status"), false)

	// Each of the two older commands releases one hold.
	recoverNode()
	cli("maintenance", "resume")
	wantActivation(t, cli("cluster", "status"), true)
	cli("history", "set", "--release-purges")
	wantActivation(t, cli("cluster", "status"), false)

	cli("maintenance", "pause")
	recoverNode()
	if said := cli("cluster", "activate"); !strings.Contains(said, "floeberg maintenance resume") {
		t.Errorf("an operator's pause must stay: %s", said)
	}
	wantActivation(t, cli("cluster", "status"), false)
}

func TestRestoreSaysWhatIsLeft(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	first, second := serveInProcess(t, "snapshot-store", store), serveInProcess(t)
	// The command would also start a task, and a cluster with tasks accepts no restore.
	if code, response := request(t, testKey, "PATCH", first.url+"/management/v1/warehouses/default", `{"maintenance":"all"}`); code != http.StatusOK {
		t.Fatalf("%d %s", code, response)
	}
	var made management.Backup
	first.asJSON(t, &made, "backup", "create")
	stdout, _ := second.run(t, exitDone, "backup", "restore", made.ID, "--from", store, "--cluster-id", made.ClusterID, "--yes")
	wantActivation(t, stdout, true)
	if !strings.Contains(stdout, "new cluster id") || !strings.Contains(stdout, "grants") {
		t.Errorf("the new id or the revoked grants are missing in:\n%s", stdout)
	}
	stdout, _ = first.run(t, exitDone, "backup", "restore", made.ID, "--yes")
	if wantActivation(t, stdout, true); strings.Contains(stdout, "new cluster id") {
		t.Errorf("a cluster that restores its own backup keeps its id:\n%s", stdout)
	}
}
