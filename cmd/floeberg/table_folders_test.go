package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

func TestVerifyGivesTheCommandThatAddsAFolder(t *testing.T) {
	t.Parallel()
	n := serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "t")
	var table client.Table
	n.asJSON(t, &table, "table", "show", "a.t")
	hive, manifest, list := table.Location+"_hive", table.Location+"/metadata/m0.avro", table.Location+"/metadata/snap.avro"
	for location, body := range map[string][]byte{
		manifest: manifesttest.Manifest(1, []manifesttest.Entry{{Path: hive + "/day=1/f"}, {Path: hive + "/day=2/f"}}),
		list:     manifesttest.List(1, []manifesttest.File{{Path: manifest}}),
	} {
		if err := os.WriteFile(strings.TrimPrefix(location, "file://"), body, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n.post(t, "/v1/default/namespaces/a/tables/t", fmt.Sprintf(`{"requirements":[],"updates":[{"action":"add-snapshot","snapshot":{"snapshot-id":1,
		"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"overwrite"}}}]}`, time.Now().UnixMilli(), list))

	n.says(t, exitFailed, "table verify --all", hive, "1 of 1 tables", "--add")
	stdout, stderr := n.run(t, exitFailed, "table", "verify", "a.t")
	_, fix, _ := strings.Cut(stderr, "run floeberg ")
	if strings.Contains(stdout, "matches") || !strings.Contains(stdout, hive+"  2") || fix == "" {
		t.Fatal(stdout, stderr)
	}
	n.says(t, exitDone, fix, hive, "added")
	n.says(t, exitDone, "table verify a.t", "matches")
	n.says(t, exitDone, "table directories a.t --yes --release "+hive)
	n.says(t, exitFailed, "table verify a.t", hive)
}
