package tables_test

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/port"
)

// Each node keeps only the reports that it has received, so the command asks all nodes. One unreachable node does not make it fail.
func TestReportsOfAllNodes(t *testing.T) {
	t.Parallel()
	n := clitest.StartNode(t)
	n.CreateDamagedTables(t)
	const scan = `{"report-type":"scan-report","table-name":"sound","snapshot-id":7,"filter":{"type":"true"},
		"schema-id":0,"projected-field-ids":[],"projected-field-names":[],
		"metrics":{"total-planning-duration":{"count":1,"time-unit":"nanoseconds","total-duration":2500000},
		"result-data-files":{"unit":"count","value":3},"skipped-data-files":{"unit":"count","value":0}}}`
	code, response := clitest.Request(t, clitest.AdminKey, http.MethodPost, n.URL+"/v1/default/namespaces/wrecks/tables/sound/metrics", scan)
	if code != http.StatusNoContent {
		t.Fatalf("%d %s", code, response)
	}
	dead := "http://" + port.Address(t)
	args := []string{"table", "reports", "wrecks.sound", "--addr", dead + "," + n.URL, "--key", clitest.AdminKey}
	code, stdout, stderr := clitest.Command(t, args...)
	if code != clitest.ExitDone || strings.Count(stderr, "\n") != 1 || !strings.Contains(stderr, dead) {
		t.Errorf("exit code %d, %q", code, stderr)
	}
	last := strings.Fields(clitest.LastLine(stdout))
	if diff := cmp.Diff([]string{n.URL, "scan", "7", "total-planning-duration=2.5ms", "result-data-files=3"}, last[1:]); diff != "" {
		t.Error(diff)
	}
	_, stdout, _ = clitest.Command(t, append(args, "--output", "json")...)
	var got []struct {
		Address string
		Sent    struct {
			TableName string `json:"table-name"`
		}
	}
	if err := json.Unmarshal([]byte(stdout), &got); err != nil || len(got) != 1 || got[0].Address != n.URL || got[0].Sent.TableName != "sound" {
		t.Errorf("%v, %s", err, stdout)
	}
	for _, refused := range [][]string{{"table", "reports", "wrecks.nothing"}, {"table", "reports", "wrecks.sound", "--addr", dead}} {
		code, stdout, stderr := clitest.Command(t, append(args[3:len(args):len(args)], refused...)...)
		if code != clitest.ExitFailed || stdout != "" || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%v: exit code %d, %q %q", refused, code, stdout, stderr)
		}
	}
}
