package tables_test

import (
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/clitest"
	"github.com/floeberg/floeberg/test/helpers/rowstest"
)

const (
	eventsLayout = `"schema":{"type":"struct","fields":[{"id":1,"name":"id","type":"long","required":true},{"id":3,"name":"at","type":"date","required":false}]},
		"partition-spec":{"fields":[{"source-id":3,"name":"month","transform":"month"}]}`
	setRetention = "table update a.t --property floeberg.retain-rows=400d --property floeberg.retain-by=at"
)

// serveWithEvents returns a node whose table a.t has three rows of January 1980, and the table's UUID.
func serveWithEvents(t *testing.T) (*clitest.Node, string) {
	t.Helper()
	n := clitest.StartNode(t)
	n.Expect(t, clitest.ExitDone, "namespace create a")
	_, created := clitest.Request(t, clitest.AdminKey, http.MethodPost, n.URL+"/v1/default/namespaces/a/tables", `{"name":"t",`+eventsLayout+`}`)
	var table client.Table
	if err := json.Unmarshal([]byte(created), &table); err != nil {
		t.Fatal(err)
	}
	body, _ := json.Marshal(rowstest.Overwrite(t, &table, "", make([]rowstest.Row, 3)...))
	n.Post(t, "/v1/default/namespaces/a/tables/t", string(body))
	return n, table.Metadata.UUID
}

func TestRowRetentionAsksFirst(t *testing.T) {
	t.Parallel()
	n, _ := serveWithEvents(t)
	wantNoRule := func() {
		t.Helper()
		if shown, _ := n.RunLine(t, clitest.ExitDone, "table show a.t"); !regexp.MustCompile(`row retention:? +none`).MatchString(shown) {
			t.Error(shown)
		}
	}
	n.Expect(t, clitest.ExitFailed, "namespace update a --property floeberg.retain-rows=400d", "set it on each table")
	n.Expect(t, clitest.ExitFailed, "warehouse update default --property floeberg.retain-rows=400d", "don't inherit")
	n.Expect(t, clitest.ExitFailed, "warehouse update default --maintenance retain", "expected all, off")
	n.Expect(t, clitest.ExitFailed, "table update a.t --property floeberg.retain-rows=400d", "floeberg.retain-by", "Possible columns: at")
	n.Expect(t, clitest.ExitUsage, setRetention, "1 partition", "3 of 3 rows", "from 1980-01-01 to 1980-01-31", "--yes")
	wantNoRule()
	n.Expect(t, clitest.ExitDone, setRetention+" --yes", "--only retain --ignore expired-rows")
	n.Expect(t, clitest.ExitDone, "table maintain a.t", "most of the table")
	before := n.NewestPointInTime(t)
	n.Expect(t, clitest.ExitDone, "table maintain a.t --only retain --ignore expired-rows", "removed 1 partition")
	n.Expect(t, clitest.ExitDone, "table show a.t", "400d by at", "last run: removed 1 partition")
	n.Expect(t, clitest.ExitDone, "table history a.t", "delete -3 rows")
	n.ConsolePage(t, "/ui/catalog/table?in=a&in=t&tab=snapshots", nil, "−3")
	n.Expect(t, clitest.ExitDone, "undo a.t --dry-run --to "+before, "older than 400 days again")
	n.SwapTable(t, "t")
	wantNoRule()
}

func TestConsoleAsksBeforeRowRetention(t *testing.T) {
	t.Parallel()
	n, uuid := serveWithEvents(t)
	set := func(name, value, confirmed string, texts ...string) string {
		t.Helper()
		return n.ConsolePage(t, "/ui/catalog/table/properties?in=a&in=t",
			url.Values{"uuid": {uuid}, "name": {name}, "value": {value}, "confirmed": {confirmed}}, texts...)
	}
	set("floeberg.retain-by", "at", "", "The change was saved")
	prompt := set("floeberg.retain-rows", "400d", "", "Nothing was changed yet", "3 of 3 rows")
	confirmed := regexp.MustCompile(`name="confirmed" value="(\w+)"`).FindStringSubmatch(prompt)[1]
	set("floeberg.retain-rows", "4d", confirmed, "Nothing was changed yet")
	set("floeberg.retain-rows", "400d", confirmed, "The change was saved")
	n.ConsolePage(t, "/ui/catalog/table?in=a&in=t&tab=details", nil, "400d by at")
	n.ConsolePage(t, "/ui/catalog/table/maintain?in=a&in=t", nil, "Old partitions are removed")
	n.Expect(t, clitest.ExitDone, "table maintain a.t --only retain", "skipped")
	n.ConsolePage(t, "/ui/catalog/table/maintain?in=a&in=t", nil, "3 of 3 rows", `name="expired" value="400d by at"`)
	n.ConsolePage(t, "/ui/catalog/table/maintain?in=a&in=t", url.Values{"expired": {"900d by at"}}, "Nothing was removed")
	n.ConsolePage(t, "/ui/catalog/table/maintain?in=a&in=t", url.Values{"expired": {"400d by at"}})
	await.True(t, "the removal", func() bool {
		shown, _ := n.RunLine(t, clitest.ExitDone, "table show a.t")
		return strings.Contains(shown, "removed 1 partition")
	})
}

func TestOnlyOwnersChangeRowRetention(t *testing.T) {
	t.Parallel()
	n, _ := serveWithEvents(t)
	var owner, writer management.NewKey
	n.RunJSON(t, &owner, "key", "create", "olga")
	n.RunJSON(t, &writer, "key", "create", "will")
	n.Expect(t, clitest.ExitDone, "grant own a.t --to key:olga")
	n.Expect(t, clitest.ExitDone, "grant write a --to key:will")
	before := n.NewestPointInTime(t)
	n.RunLine(t, clitest.ExitDone, setRetention+" --yes --key "+owner.Key)

	const rule = `{"floeberg.retain-rows":"1d","floeberg.retain-by":"at"}`
	const commit = `"requirements":[],"updates":[{"action":"set-properties","updates":` + rule + `}]`
	for body, path := range map[string]string{
		`{` + commit + `}`: "namespaces/a/tables/t",
		`{"requirements":[],"updates":[{"action":"remove-properties","removals":["floeberg.retain-rows"]}]}`: "namespaces/a/tables/t",
		`{"table-changes":[{"identifier":{"namespace":["a"],"name":"t"},` + commit + `}]}`:                   "transactions/commit",
		`{"name":"new","properties":` + rule + `,` + eventsLayout + `}`:                                      "namespaces/a/tables",
		`{"name":"new","stage-create":true,"properties":` + rule + `,` + eventsLayout + `}`:                  "namespaces/a/tables",
	} {
		_, got := clitest.Request(t, writer.Key, http.MethodPost, n.URL+"/v1/default/"+path, body)
		if !strings.Contains(got, "ForbiddenException") || !strings.Contains(got, "grant own") {
			t.Errorf("%s: %s", body, got)
		}
	}
	n.RunLine(t, clitest.ExitFailed, "undo a.t --yes --to "+before+" --key "+writer.Key)
	n.RunLine(t, clitest.ExitDone, "table update a.t --property k=v --key "+writer.Key)

	n.Expect(t, clitest.ExitDone, "table maintain a.t", "3 of 3 rows")
	n.Expect(t, clitest.ExitDone, "filter create a --column id --in 1")
	for line, code := range map[string]int{"table show a.t": clitest.ExitDone, setRetention: clitest.ExitFailed} {
		if stdout, stderr := n.RunLine(t, code, line+" --key "+owner.Key); strings.Contains(stdout+stderr, "3 rows") {
			t.Errorf("%s reveals a count under a filter: %s%s", line, stdout, stderr)
		}
	}
}
