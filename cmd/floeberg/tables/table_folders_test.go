package tables_test

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

func TestVerifyGivesTheCommandThatAddsAFolder(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.CreateTable(t, "a", "t")
	var table client.Table
	n.RunJSON(t, &table, "table", "show", "a.t")
	hive, manifest, list := table.Location+"_hive", table.Location+"/metadata/m0.avro", table.Location+"/metadata/snap.avro"
	for location, body := range map[string][]byte{
		manifest: manifesttest.Manifest(1, []manifesttest.Entry{{Path: hive + "/day=1/f"}, {Path: hive + "/day=2/f"}}),
		list:     manifesttest.List(1, []manifesttest.File{{Path: manifest}}),
	} {
		if err := os.WriteFile(strings.TrimPrefix(location, "file://"), body, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	n.Post(t, "/v1/default/namespaces/a/tables/t", fmt.Sprintf(`{"requirements":[],"updates":[{"action":"add-snapshot","snapshot":{"snapshot-id":1,
		"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"summary":{"operation":"overwrite"}}}]}`, time.Now().UnixMilli(), list))

	n.Expect(t, clitest.ExitFailed, "table verify --all", hive, "1 of 1 tables", "--add")
	stdout, stderr := n.Run(t, clitest.ExitFailed, "table", "verify", "a.t")
	_, fix, _ := strings.Cut(stderr, "run floeberg ")
	if strings.Contains(stdout, "matches") || !strings.Contains(stdout, hive+"  2") || fix == "" {
		t.Fatal(stdout, stderr)
	}
	n.Expect(t, clitest.ExitDone, fix, hive, "added")
	n.Expect(t, clitest.ExitDone, "table verify a.t", "matches")
	n.Expect(t, clitest.ExitDone, "table directories a.t --yes --release "+hive)
	n.Expect(t, clitest.ExitFailed, "table verify a.t", hive)
}
