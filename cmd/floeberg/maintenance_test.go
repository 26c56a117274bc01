package main

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// agedTable creates the table a.t with two snapshots, of which one has expired. It returns the manifest list of that one.
func (n *served) agedTable(t *testing.T) (list string) {
	t.Helper()
	n.says(t, exitDone, "namespace create a")
	folder := filepath.Join(n.root, "a", "t")
	n.post(t, "/v1/default/namespaces/a/tables", fmt.Sprintf(`{"name":"t","location":"file://%s","schema":%s,"properties":{"history.expire.max-snapshot-age-ms":"0"}}`, folder, ordersSchema))
	for id := int64(1); id <= 2; id++ {
		list = filepath.Join(folder, "metadata", fmt.Sprint("snap-", id, ".avro"))
		if err := os.WriteFile(list, manifesttest.List(id, nil), 0o600); err != nil {
			t.Fatal(err)
		}
		n.post(t, "/v1/default/namespaces/a/tables/t", fmt.Sprintf(`{"requirements":[],"updates":[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"sequence-number":%[1]d,
			"timestamp-ms":%d,"manifest-list":"file://%s","summary":{"operation":"append"}}},{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]}`,
			id, time.Now().UnixMilli(), list))
	}
	return filepath.Join(folder, "metadata", "snap-1.avro")
}

func isGone(file string) bool {
	_, err := os.Stat(file)
	return os.IsNotExist(err)
}

func TestMaintenanceCommands(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	list := n.agedTable(t)
	n.says(t, exitDone, "table maintain a.t --dry-run", "would expire 1 snapshot", "nothing to compact")
	n.says(t, exitFailed, "table maintain a.t --only vacuum", "must have some of")
	n.says(t, exitFailed, "warehouse update default --maintenance vacuum", "expected all, off or a list")
	n.says(t, exitFailed, "warehouse update default --maintenance-engine spark:15002", "expected sc://")
	n.says(t, exitUsage, "maintenance set", "--interval")
	n.says(t, exitUsage, "maintenance set --delete-delay 500ms", "whole seconds")
	n.says(t, exitFailed, "maintenance set --interval 99999d", "at most")
	n.says(t, exitDone, "maintenance pause", "maintenance resume")
	n.says(t, exitFailed, "table maintain a.t", "paused")
	n.says(t, exitDone, "maintenance resume", "7d, and while a backup needs")
	n.says(t, exitDone, "table maintain a.t --only expire", "expired 1 snapshot; unused files wait until")
	if history, _ := n.run(t, exitDone, "table", "history", "a.t"); strings.Contains(history, "key-") {
		t.Errorf("the history names a key by its id:\n%s", history)
	}
	if isGone(list) {
		t.Fatal("a file was deleted before its delay")
	}
	n.says(t, exitDone, "maintenance set --delete-delay 0s --interval 1s", "1s")
	n.says(t, exitDone, "warehouse update default --maintenance orphans,expire", "expire,orphans")
	await.True(t, "a scheduled run to delete the file", func() bool { return isGone(list) })
	await.True(t, "its audit record", func() bool {
		stdout, _ := n.run(t, exitDone, "audit", "list", "--principal", "maintenance", "--resource", "a.t", "--changes", "-o", "json")
		return strings.Contains(stdout, "expire_done") && strings.Contains(stdout, "deleted 1 file")
	})

	n.post(t, "/v1/default/namespaces/a/tables/t", `{"requirements":[],"updates":[{"action":"set-properties","updates":{"gc.enabled":"false"}}]}`)
	await.True(t, "the table to be skipped", func() bool {
		var m management.Maintenance
		n.asJSON(t, &m, "maintenance", "status")
		return m.SkippedCount == 1
	})
	n.says(t, exitDone, "maintenance status", "a.t", "expire, orphans", "gc.enabled")
	if _, metrics := request(t, testKey, http.MethodGet, n.url+"/metrics", ""); !strings.Contains(metrics, "floeberg_maintenance_backlog_tables ") ||
		!strings.Contains(metrics, "floeberg_maintenance_deleted_files_total 1\n") {
		t.Errorf("the metrics are:\n%s", metrics)
	}
}

// A backup holds the files of its moment, and the cluster that restores it deletes nothing by itself.
func TestMaintenanceAndBackups(t *testing.T) {
	t.Parallel()
	store := "file://" + t.TempDir()
	n := serveInProcess(t, "snapshot-store", store)
	list := n.agedTable(t)
	var made management.Backup
	n.asJSON(t, &made, "backup", "create")
	n.says(t, exitDone, "history set --max-age 1s")
	await.True(t, "the backup to hold the files", func() bool {
		stdout, _ := n.run(t, exitDone, "table", "maintain", "a.t", "--only", "expire")
		return strings.Contains(stdout, "while backups need them")
	})
	second := serveInProcess(t, "warehouse", "file://"+n.root)
	second.run(t, exitDone, "backup", "restore", made.ID, "--from", store, "--cluster-id", made.ClusterID, "--yes")
	second.says(t, exitDone, "maintenance status", "since a restore")
	second.says(t, exitFailed, "table maintain a.t", "since a restore")
	second.says(t, exitDone, "maintenance resume")
	second.says(t, exitDone, "table maintain a.t --only expire", "expired 1 snapshot")
	if isGone(list) {
		t.Error("a file of the backup was deleted")
	}
}

func serveAsProcess(t *testing.T, flags ...string) (*served, *process) {
	t.Helper()
	at := port.Address(t)
	n := &served{url: "http://" + at, root: t.TempDir()}
	node := launch(t, append([]string{"serve", "--data-dir", t.TempDir(), "--warehouse", "file://" + n.root,
		"--http-listen", at, "--cluster-listen", "127.0.0.1:0", "--gossip-listen", "127.0.0.1:0"}, flags...)...)
	await.True(t, "readiness", func() bool {
		code, _ := request(t, testKey, http.MethodGet, n.url+"/ready", "")
		return code == http.StatusOK
	})
	return n, node
}

// A node does a run in a process of its own. Without memory for that, it leaves the run to a remote worker.
func TestWorkers(t *testing.T) {
	t.Parallel()
	for _, memory := range []string{"128", "0"} {
		n, node := serveAsProcess(t, "--worker-memory-mb", memory, "--worker-cpus", "2")
		list := n.agedTable(t)
		if memory == "0" {
			if refused := launch(t, "worker", "--addr", n.url, "--key", testKey+"0"); refused.exit(t) != exitFailed {
				t.Error("a worker goes on with a wrong key")
			}
			launch(t, "worker", "--addr", n.url, "--key", testKey, "--worker-cpus", "2")
		}
		n.says(t, exitDone, "maintenance set --delete-delay 0s")
		n.says(t, exitDone, "table maintain a.t", "expired 1 snapshot; deleted 1 file")
		if remote := strings.Contains(node.stderr.String(), "a remote worker"); !isGone(list) || remote != (memory == "0") {
			t.Errorf("with %s MB, remote is %t", memory, remote)
		}
	}
}

// Trino would optimize orders for Orders. A table that Trino does not support must not fail at each run.
func TestEngineSkips(t *testing.T) {
	t.Parallel()
	trino := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprint(w, `{"id":"q","error":{"errorName":"NOT_SUPPORTED","message":"too new a format"}}`)
	}))
	defer trino.Close()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	for _, name := range []string{"orders", "Orders"} {
		n.post(t, "/v1/default/namespaces/a/tables", `{"name":"`+name+`","schema":`+ordersSchema+`,"properties":{"write.format.default":"orc"}}`)
	}
	n.says(t, exitDone, "warehouse update default --maintenance-engine trino+"+trino.URL)
	n.says(t, exitDone, "table maintain a.Orders --only compact --dry-run", "skipped", "only Parquet", `reads the name "a.Orders" as "a.orders"`)
	n.says(t, exitDone, "table maintain a.Orders --only compact", "skipped", "rename the table")
	n.says(t, exitDone, "table maintain a.orders --only compact", "skipped", "upgrade Trino", "too new a format")
}

// TestHandOver in test/conformance runs the real engines, without TLS.
func TestEngineSecret(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("SSL_CERT_FILE has no effect here")
	}
	trino := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		fmt.Fprintf(w, `{"id":"q","error":{"message":"%s has sent %d characters"}}`, user, len(password))
	}))
	defer trino.Close()
	ca := filepath.Join(t.TempDir(), "ca.crt")
	if err := os.WriteFile(ca, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: trino.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", ca)
	n, _ := serveAsProcess(t, "--maintenance-engine-secret", "hunter2")
	n.says(t, exitDone, "namespace create a")
	n.post(t, "/v1/default/namespaces/a/tables", `{"name":"t","schema":`+ordersSchema+`,"properties":{"write.format.default":"orc"}}`)
	n.says(t, exitDone, "warehouse update default --maintenance-engine trino+"+strings.Replace(trino.URL, "//", "//ops@", 1))
	n.says(t, exitFailed, "table maintain a.t", "ops has sent 7 characters")
}
