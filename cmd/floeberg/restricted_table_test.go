package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
)

// serveWithSecrets returns a node whose table a.t has a value in each part of its metadata, and the revision before its rows.
// The table a.gone is dropped.
func serveWithSecrets(t *testing.T) (n *served, start string) {
	t.Helper()
	n = serveInProcess(t)
	n.says(t, exitDone, "namespace create a")
	n.newTable(t, "a", "gone")
	n.post(t, "/v1/default/namespaces/a/tables", `{"name":"t","properties":{"format-version":"3","comment":"people","previous_metadata_location":"s3://b/SECRET",
		"spark.sql.statistics.colStats.id.max":"SECRET","numRows":"54321"},"schema":{"type":"struct","fields":[
		{"id":1,"name":"id","type":"long","required":true},{"id":2,"name":"email","type":"string","required":false,"initial-default":"SECRET"}]}}`)
	start = n.newestPointInTime(t)
	n.post(t, "/v1/default/namespaces/a/tables/t", fmt.Sprintf(`{"requirements":[],"updates":[
		{"action":"add-snapshot","snapshot":{"snapshot-id":1,"sequence-number":1,"timestamp-ms":%d,"manifest-list":%q,"first-row-id":0,"added-rows":54321,
			"summary":{"operation":"append","added-records":"54321","total-records":"54321","partitions.email=SECRET":"added-records=1"}}},
		{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":1}]}`, time.Now().UnixMilli(), n.emptyList(t, "t", 1)))
	n.says(t, exitDone, "table drop a.gone --yes")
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
			code, stdout, stderr := n.command(t, strings.Fields(line)...)
			if code == exitUsage {
				t.Errorf("%s: %s", line, stderr)
			}
			all[line] = fmt.Sprint(code, "\n", squeezed(valuesAndFiles.ReplaceAllString(stdout+stderr, "")))
		}
		return all
	}
	without := results()
	n.says(t, exitDone, "mask create a --column id")
	if diff := cmp.Diff(without, results()); diff != "" {
		t.Error(diff)
	}
	n.says(t, exitFailed, "table head a.t", "mask of column id")
	for _, line := range []string{
		"table undrop a.gone", "table update a.gone --property k=v", "table rename a.gone a.back", "table rebuild a.back --yes", "undo a.t --to " + start + " --yes",
	} {
		n.says(t, exitDone, line)
	}
	file, _ := n.run(t, exitDone, "table", "unregister", "a.back", "--yes")
	n.says(t, exitDone, "table register a.back "+file, "a mask hides")
	n.says(t, exitDone, "table register a.back --overwrite "+file)
	n.says(t, exitDone, "table drop a.back --purge --now --yes")
}

func TestRestrictedUsersSeeTheOutline(t *testing.T) {
	t.Parallel()
	for _, restriction := range []string{"mask create a --column id", "filter create a --column id --in 1"} {
		t.Run(restriction, func(t *testing.T) {
			t.Parallel()
			n, start := serveWithSecrets(t)
			var key management.NewKey
			n.asJSON(t, &key, "key", "create", "ann")
			// She owns the tables, but not the name that the restriction is on.
			n.says(t, exitDone, "grant own a.t --to key:ann")
			n.says(t, exitDone, restriction)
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
					_, stdout, stderr := command(t, slices.Concat(strings.Fields(line), output, []string{"--addr", n.url, "--key", key.Key})...)
					if got := stdout + stderr; output == nil && !strings.Contains(got, want) || regexp.MustCompile(hidden).MatchString(got) {
						t.Errorf("%s %s must have %q, and nothing hidden:\n%s", line, output, want, got)
					}
				}
			}
		})
	}
}
