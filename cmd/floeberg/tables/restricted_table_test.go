package tables_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/clitest"
)

// serveWithSecrets returns a node whose table a.t has a confidential value in each part of its metadata. The node also has the
// dropped table a.gone. The second result is the revision before the first snapshot of a.t.
func serveWithSecrets(t *testing.T) (n *clitest.Node, start string) {
	t.Helper()
	n = clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	n.CreateTable(t, "a", "gone")
	n.Post(t, "/v1/default/namespaces/a/tables", `{"name":"t","properties":{"format-version":"3","comment":"people","previous_metadata_location":"s3://b/SECRET",
		"spark.sql.statistics.colStats.id.max":"SECRET","numRows":"54321"},"schema":{"type":"struct","fields":[
		{"id":1,"name":"id","type":"long","required":true},{"id":2,"name":"email","type":"string","required":false,"initial-default":"SECRET"}]}}`)
	start = n.NewestPointInTime(t)
	n.Post(t, "/v1/default/namespaces/a/tables/t", fmt.Sprintf(`{"requirements":[],"updates":[
		{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"first-row-id":0,"added-rows":54321,
			"summary":{"operation":"append","added-records":"54321","total-records":"54321","partitions.email=SECRET":"added-records=1"}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":1}]}`, time.Now().UnixMilli(), n.StubManifestList(t, "t", 1)))
	n.Expect(t, clitest.ExitDone, "table drop a.gone --yes")
	return n, start
}

func TestMaskForEveryoneLeavesAnAdminsCommandsAlone(t *testing.T) {
	t.Parallel()
	n, start := serveWithSecrets(t)
	valuesAndFiles := regexp.MustCompile(`(?m)^(metadata |restricted |.*SECRET|.*--unchanged-since|waiting|running).*\n`)
	results := func() map[string]string {
		all := map[string]string{}
		for _, line := range []string{
			"table list", "table list --dropped", "table show a.t", "table snapshots a.t", "table snapshots a.t --limit 0", "table history a.t",
			"table folders a.t", "table reports a.t", "table verify --all", "table wait a.t --since 10m --for 5s",
			"table show a.t --warehouse default@" + start, "table maintain a.t --adopt --dry-run", "search email", "usage", "export", "events --since 10m",
			"undo a --to " + start + " --dry-run", "reclaim --older-than 0s --dry-run",
		} {
			code, stdout, stderr := n.Command(t, strings.Fields(line)...)
			if code == clitest.ExitUsage {
				t.Errorf("%s: %s", line, stderr)
			}
			all[line] = fmt.Sprint(code, "\n", clitest.Squeezed(valuesAndFiles.ReplaceAllString(stdout+stderr, "")))
		}
		return all
	}
	without := results()
	n.Expect(t, clitest.ExitDone, "mask create a --column id")
	if diff := cmp.Diff(without, results()); diff != "" {
		t.Error(diff)
	}
	n.Expect(t, clitest.ExitFailed, "table head a.t", "mask of column id")
	for _, line := range []string{
		"table undrop a.gone", "table update a.gone --property k=v", "table rename a.gone a.back", "table rebuild a.back --yes", "undo a.t --to " + start + " --yes",
	} {
		n.Expect(t, clitest.ExitDone, line)
	}
	file, _ := n.Run(t, clitest.ExitDone, "table", "unregister", "a.back", "--yes")
	n.Expect(t, clitest.ExitDone, "table register a.back "+file, "a mask hides")
	n.Expect(t, clitest.ExitDone, "table register a.back --overwrite "+file)
	n.Expect(t, clitest.ExitDone, "table drop a.back --purge --now --yes")
}

func TestRestrictedUsersSeeTheOutline(t *testing.T) {
	t.Parallel()
	for _, restriction := range []string{"mask create a --column id", "filter create a --column id --in 1"} {
		t.Run(restriction, func(t *testing.T) {
			t.Parallel()
			n, start := serveWithSecrets(t)
			var key management.NewKey
			n.RunJSON(t, &key, "key", "create", "ann")
			// The key owns the table, but not the namespace that has the restriction.
			n.Expect(t, clitest.ExitDone, "grant own a.t --to key:ann")
			n.Expect(t, clitest.ExitDone, restriction)
			hidden, filtered := `SECRET|\.avro|metadata\.json`, strings.HasPrefix(restriction, "filter")
			rows := "54321"
			if filtered {
				hidden, rows = hidden+"|54321", "hidden"
			}
			for line, want := range map[string]string{
				"table list": rows, "table show a.t": "email", "table snapshots a.t": rows, "table snapshots a.t --limit 0": rows, "table history a.t": "append",
				"table show a.t -o json": "people", "table wait a.t --since 10m --for 5s": "a.t", "events --since 10m": "append", "search email": "a.t", "usage": "a.t",
				"search colStats": "", "search numRows": "", "search metadata_location": "",
				"table show a.t --warehouse default@" + start: "email", "undo a.t --to " + start + " --dry-run": "restricts",
				"table verify a.t": "restricts", "table folders a.t": "restricts", "table head a.t": "restricts", "export": "restricts",
				"table update a.t --property k=v": "restricts", "table unregister a.t --yes": "restricts", "undo a.t --to " + start + " --yes": "restricts",
			} {
				for _, output := range [][]string{nil, {"-o", "json"}} {
					_, stdout, stderr := clitest.Command(t, slices.Concat(strings.Fields(line), output, []string{"--addr", n.URL, "--key", key.Key})...)
					got := stdout + stderr
					lacksText := output == nil && !strings.Contains(got, want)
					if lacksText || regexp.MustCompile(hidden).MatchString(got) {
						t.Errorf("%s %s must have %q, and nothing hidden:\n%s", line, output, want, got)
					}
				}
			}
		})
	}
}
