package main

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/client"
)

// wantImport runs an import, and compares each item's status and the beginning of its reason.
func (n *served) wantImport(t *testing.T, want map[string]string, args ...string) {
	t.Helper()
	wantCode := exitDone
	code, stdout, stderr := command(t, append([]string{"import", "--source-token", testKey, "--output", "json", "--addr", n.url, "--key", testKey}, args...)...)
	got := map[string]string{}
	for _, it := range parseImport(t, stdout).Items {
		got[it.Name] = strings.TrimSuffix(fmt.Sprintf("%s: %s", it.Status, it.Reason), ": ")
		if strings.Contains(want[it.Name], ": ") && strings.HasPrefix(got[it.Name], want[it.Name]) {
			got[it.Name] = want[it.Name]
		}
		if it.Status == "skipped" {
			wantCode = exitFailed
		}
	}
	if diff := cmp.Diff(want, got); diff != "" || code != wantCode {
		t.Errorf("exit code %d, %s\n%s", code, stderr, diff)
	}
}

const oneColumn = `"schema":{"type":"struct","schema-id":0,"fields":[{"id":1,"name":"x","type":"int","required":false}]}`

func viewVersion(sql string) string {
	return fmt.Sprintf(`"view-version":{"version-id":1,"timestamp-ms":%d,"schema-id":0,"summary":{},"default-namespace":["a"],
		"representations":[{"type":"sql","sql":%q,"dialect":"spark"}]}`, time.Now().UnixMilli(), sql)
}

// A table is present only if it has all commits of the source, whichever was changed last.
func TestImportComparesAncestry(t *testing.T) {
	t.Parallel()
	old := serveInProcess(t)
	target := serveInProcess(t, "allow-locations", "file://"+old.root)
	const in = "/v1/default/namespaces/a"
	commit := func(n *served, path string, updates ...string) {
		n.post(t, in+path, `{"requirements":[],"updates":[`+strings.Join(updates, ",")+`]}`)
	}
	snapshots := 0
	appendTo := func(n *served, table string, times int) {
		for range times {
			snapshots++
			commit(n, "/tables/"+table, fmt.Sprintf(`{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"sequence-number":%[1]d,"timestamp-ms":%d,
				"manifest-list":%q,"summary":{"operation":"append"},"schema-id":0}}`, snapshots, time.Now().UnixMilli(), n.emptyManifestList(t, in+"/tables/"+table)),
				fmt.Sprintf(`{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}`, snapshots))
		}
	}
	replace := func(n *served, view, sql string) {
		commit(n, "/views/"+view, `{"action":"add-view-version",`+viewVersion(sql)+`}`, `{"action":"set-current-view-version","view-version-id":-1}`)
	}
	const (
		setProperty = `{"action":"set-properties","updates":{"a":"b"}}`
		forked      = "skipped: it may have been changed both here and at the source"
	)
	want := map[string]string{
		"same": "present", "ahead": "present", "behind": "importable: it was changed", "forked": forked, "forked_by_property": forked,
		// The metadata logs of these have one entry, and views have none.
		"short_ahead": forked, "short_forked": forked, "short_rolled_back": forked, "short_property": forked,
		"view_ahead": forked, "view_behind": "importable: it was changed", "view_forked": forked,
	}
	old.post(t, "/v1/default/namespaces", `{"namespace":["a"]}`)
	registered, first := map[string]string{}, map[string]int{}
	for name := range want {
		registered[name], first[name] = "registered", snapshots+1
		switch kind, _, _ := strings.Cut(name, "_"); kind {
		case "view":
			old.post(t, in+"/views", `{"name":"`+name+`",`+oneColumn+`,"properties":{},`+viewVersion("SELECT 1")+`}`)
			continue
		case "short":
			old.post(t, in+"/tables", `{"name":"`+name+`",`+oneColumn+`,"properties":{"write.metadata.previous-versions-max":"1"}}`)
		default:
			old.post(t, in+"/tables", `{"name":"`+name+`",`+oneColumn+`}`)
		}
		appendTo(old, name, 2)
	}
	target.wantImport(t, registered, old.url)

	for _, name := range []string{"behind", "forked", "short_forked"} {
		appendTo(old, name, 1)
	}
	commit(old, "/tables/forked_by_property", setProperty)
	commit(old, "/tables/short_property", setProperty)
	commit(old, "/tables/short_rolled_back", fmt.Sprintf(`{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}`, first["short_rolled_back"]))
	replace(old, "view_behind", "SELECT 2")
	replace(old, "view_forked", "SELECT 2")
	for _, name := range []string{"ahead", "forked", "forked_by_property", "short_ahead", "short_forked", "short_rolled_back", "short_property"} {
		appendTo(target, name, 3)
	}
	replace(target, "view_ahead", "SELECT 3")
	replace(target, "view_forked", "SELECT 3")
	target.wantImport(t, want, old.url, "--dry-run")
	want["behind"], want["view_behind"] = "updated", "updated"
	target.wantImport(t, want, old.url)
}

// No table stays in the warehouse without its labels.
func TestImportOfLabels(t *testing.T) {
	t.Parallel()
	old := serveInProcess(t)
	target := serveInProcess(t, "allow-locations", "file://"+old.root)
	const in = "/v1/default/namespaces/a"
	old.post(t, "/v1/default/namespaces", `{"namespace":["a"]}`)
	old.post(t, in+"/views", `{"name":"v",`+oneColumn+`,"properties":{},`+viewVersion("SELECT 1")+`}`)
	old.post(t, in+"/tables", `{"name":"t",`+oneColumn+`}`)
	old.run(t, exitDone, "view", "label", "a.v", "pii=yes")
	old.run(t, exitDone, "table", "label", "a.t", "pii=yes", "tier=gold")
	old.run(t, exitDone, "table", "label", "a.t", "mask=", "--column", "x")
	both := func(result string) map[string]string { return map[string]string{"t": result, "v": result} }
	wantAbsent := func() {
		t.Helper()
		for _, path := range []string{"/tables/t", "/views/v"} {
			if code, _ := request(t, testKey, http.MethodGet, target.url+in+path, ""); code != http.StatusNotFound {
				t.Errorf("%s has status %d", path, code)
			}
		}
	}
	wantLabels := func() {
		t.Helper()
		for kind, name := range map[string]string{"table": "a.t", "view": "a.v"} {
			var theirs, ours client.Labels
			old.asJSON(t, &theirs, kind, "show", name)
			target.asJSON(t, &ours, kind, "show", name)
			if ours.Labels["pii"] != "yes" || !cmp.Equal(theirs.Labels, ours.Labels) || !cmp.Equal(theirs.ColumnLabels, ours.ColumnLabels) {
				t.Errorf("%s has %v, want %v", name, ours, theirs)
			}
		}
	}

	// A writer may register, but not label.
	var writer struct{ Key string }
	target.asJSON(t, &writer, "key", "create", "etl", "--group", "writer")
	target.wantImport(t, both("skipped: its labels can't be set"), old.url, "--key", writer.Key, "--dry-run")
	target.wantImport(t, both("skipped: its labels can't be set"), old.url, "--key", writer.Key)
	wantAbsent()

	// Other catalogs allow other keys.
	odd := old.inFront(t, func(w http.ResponseWriter, r *http.Request) bool {
		code, response := request(t, testKey, http.MethodGet, old.url+r.URL.RequestURI(), "")
		return reply(w, code, strings.ReplaceAll(response, `"pii"`, `"personal data"`))
	})
	target.wantImport(t, both("skipped: it was removed again because its labels can't be set: Invalid label"), odd)
	wantAbsent()

	target.wantImport(t, both("registered"), old.url)
	wantLabels()
	target.run(t, exitDone, "table", "label", "a.t", "owner=nansen")
	target.wantImport(t, both("present"), old.url)

	// A killed import can leave a table without labels.
	for _, query := range []string{"table=t", "view=v"} {
		request(t, testKey, http.MethodDelete, target.url+"/management/v1/labels?namespace=a&"+query, "")
	}
	target.wantImport(t, both("present: it lacks labels of the source"), old.url, "--dry-run")
	target.wantImport(t, both("present: its labels were missing, and were added"), old.url)
	wantLabels()

	target.run(t, exitDone, "table", "label", "a.t", "tier=silver")
	target.wantImport(t, map[string]string{"t": `skipped: it lacks labels of the source: "tier"="gold";`, "v": "present"}, old.url)
}
