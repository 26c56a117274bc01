package ui_test

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/ui"
)

type object = map[string]any

// tableResponse returns the API's response for a table with snapshots and refs.
func tableResponse(t *testing.T, snapshots []object, current int, refs object, fields ...object) string {
	t.Helper()
	raw, err := json.Marshal(object{"metadata-location": "m", "metadata": object{
		"format-version": 2, "location": "s3://b/t", "current-schema-id": 0, "schemas": []object{{"schema-id": 0, "fields": fields}},
		"partition-specs": []object{{"spec-id": 0, "fields": []object{}}}, "sort-orders": []object{{"order-id": 0, "fields": []object{}}},
		"snapshots": snapshots, "current-snapshot-id": current, "refs": refs,
	}})
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func snapshot(id, parent int, summary object) object {
	s := object{"snapshot-id": id, "timestamp-ms": 1_700_000_000_000 + id*3_600_000, "summary": summary}
	if parent != 0 {
		s["parent-snapshot-id"] = parent
	}
	return s
}

func ref(kind string, id int) object { return object{"type": kind, "snapshot-id": id} }

func TestLongHistory(t *testing.T) {
	t.Parallel()
	const count = 10_000
	var all []object
	refs := object{"main": ref("branch", count)}
	for id := 1; id <= count; id++ {
		all = append(all, snapshot(id, id-1, object{"operation": "append", "total-records": fmt.Sprint(id * 1000), "total-data-files": fmt.Sprint(id), "total-files-size": fmt.Sprint(id * 1_000_000)}))
		if id%10 == 0 {
			refs[fmt.Sprintf("tag-with-a-long-name-%d", id)] = ref("tag", id)
		}
	}
	fields := make([]object, 3000)
	for i := range fields {
		fields[i] = object{"id": i + 1, "name": fmt.Sprintf("column_%d", i), "type": "string", "doc": strings.Repeat("words ", 20)}
	}
	a := newAPI()
	a.responses["GET /v1/default/namespaces/a/tables/it%27s"] = tableResponse(t, all, count, refs, fields...)
	const page = "/ui/catalog/table?in=a&in=it%27s"
	wantWords(t, get(t, a, page), "Rows: 10,000,000 Size: 10 GB", "Many small files: 10,000, of 1 MB on average",
		"Maintain now", "column_0 | string", "Show all 3,000 columns")
	wantWords(t, get(t, a, page+"&tab=details&refs=0"), "main | branch | 10000 |")
	w := get(t, a, page+"&tab=snapshots")
	wantWords(t, w, "Many snapshots: 10,000", "Maintain now", "10,000 snapshots", "10000 current")
	wantText(t, w, http.StatusOK, "Size: last 10 GB, highest 10 GB.")
	wantText(t, get(t, a, nextPage(w)), http.StatusOK, "<code>9975</code>")
	wantWords(t, get(t, a, page+"&tab=snapshots&snapshot=10"), "Snapshot 10", "tag tag-with-a-long-name-10", "Parent: 9", "total-data-files: 10", "FROM floeberg.a.`it's` VERSION AS OF 10")
	wantWords(t, get(t, a, page+"&tab=snapshots&snapshot=x"), "no such snapshot")
	for _, odd := range []string{"&tab=snapshots&snapshots=10000", "&tab=columns&columns=-1", "&tab=details&refs=x"} {
		wantText(t, get(t, a, page+odd), http.StatusOK)
	}
}

// summaryOf parses a snapshot summary from space-separated pairs of the form name=value.
func summaryOf(text string) object {
	summary := object{}
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		summary[name] = value
	}
	return summary
}

// Each row count is exact, or is marked as an estimate or an upper bound. The parent snapshot has a million rows.
func TestRowsOfSnapshots(t *testing.T) {
	t.Parallel()
	const (
		clean     = " total-delete-files=0 total-position-deletes=0 total-equality-deletes=0"
		positions = " total-delete-files=1 total-position-deletes=668000 total-equality-deletes=0"
	)
	for name, c := range map[string]struct{ parent, summary, want string }{
		"append":         {clean, "operation=append added-records=10 total-records=1000010" + clean, "+10 | 1,000,010"},
		"whole files":    {clean, "operation=delete deleted-records=668000 total-records=332000" + clean, "−668,000 | 332,000"},
		"copy on write":  {clean, "operation=overwrite added-records=82000 deleted-records=750000 total-records=332000" + clean, "−668,000 | 332,000"},
		"update":         {clean, "operation=overwrite added-records=500 deleted-records=500 total-records=1000000" + clean, "0 | 1,000,000"},
		"no row matches": {positions, "operation=delete total-records=1000000" + positions, "0 | at most 1,000,000"},
		"merge on read": {
			clean, "operation=delete added-delete-files=1 added-position-deletes=668000 total-records=1000000" + positions,
			"668,000 position deletes | at most 1,000,000",
		},
		"deletion vector is replaced": {
			positions, "operation=delete added-delete-files=1 removed-delete-files=1 added-position-deletes=668010 removed-position-deletes=668000 " +
				"total-records=1000000 total-delete-files=1 total-position-deletes=668010 total-equality-deletes=0",
			"668,010 position deletes in place of 668,000 | at most 1,000,000",
		},
		"DuckDB repeats earlier deletes": {
			positions, "operation=delete added-delete-files=1 removed-delete-files=0 added-position-deletes=668010 " +
				"total-records=1000000 total-delete-files=2 total-position-deletes=1336010 total-equality-deletes=0",
			"at most 668,010 new position deletes | at most 1,000,000",
		},
		"upsert": {
			clean, "operation=overwrite added-records=5 added-delete-files=1 added-equality-deletes=5 total-records=1000005 total-delete-files=1 total-equality-deletes=5",
			"5 written, 5 equality deletes | at most 1,000,005",
		},
		"file with deleted rows is removed": {
			positions, "operation=delete deleted-records=700000 total-records=300000" + positions, "at most 700,000 in removed files | at most 300,000",
		},
		"compaction leaves delete files": {positions, "operation=replace added-records=332000 deleted-records=1000000 total-records=332000" + positions, "0 | at most 332,000"},
		"only totals":                    {"", "operation=delete total-records=332000", "−668,000 | 332,000"},
		"counts disagree":                {clean, "operation=overwrite added-records=7 total-records=7", "unknown | 7"},
		"added is no number":             {clean, "operation=overwrite added-records=NaN deleted-records=40", "unknown | unknown"},
		"negative deletes":               {clean, "operation=append added-records=1 total-records=1000001 total-delete-files=-1", "+1 | at most 1,000,001"},
		"no counts":                      {clean, "operation=delete total-records=-5", "unknown | unknown"},
	} {
		t.Run(name, func(t *testing.T) {
			a := newAPI()
			a.responses[tableAPI] = tableResponse(t, []object{snapshot(1, 0, summaryOf("total-records=1000000"+c.parent)), snapshot(2, 1, summaryOf(c.summary))}, 2, nil)
			wantWords(t, get(t, a, tablePage+"&tab=snapshots"), "| "+c.want+" |")
			_, rows, _ := strings.Cut(c.want, " | ")
			wantWords(t, get(t, a, tablePage), "Rows: "+rows+" Size")
		})
	}
}

// The second writer's clock is behind, so the second snapshot seems older than its parent. The page must still show the snapshots in commit
// order.
func TestClocksOfWritersDiffer(t *testing.T) {
	t.Parallel()
	var all []object
	for i, rows := range []string{"900", "200", "30"} {
		s := snapshot(i+1, i, object{"total-records": rows})
		s["sequence-number"] = i + 1
		all = append(all, s)
	}
	all[1]["timestamp-ms"] = 1_600_000_000_000
	a := newAPI()
	a.responses[tableAPI] = tableResponse(t, all, 3, nil)
	w := get(t, a, tablePage+"&tab=snapshots")
	wantText(t, w, http.StatusOK, "Rows: last 30, highest 900.")
	wantWords(t, w, "−170 | 30 | unknown | 2 |", "−700 | 200 | unknown | 1 |")
}

// tableWithHistory requests the console's page of a table. For this page, the console requests all snapshots from the API, and the given
// callback handles that request. The callback also receives a recorder with the part of the page that the console has sent so far.
func tableWithHistory(t *testing.T, history func(w http.ResponseWriter, page *httptest.ResponseRecorder)) *httptest.ResponseRecorder {
	t.Helper()
	const table = "/v1/default/namespaces/a/tables/b"
	a, page := newAPI(), httptest.NewRecorder()
	a.responses["GET "+table] = tableResponse(t, []object{snapshot(2, 1, object{"total-records": "1234"})}, 2, object{"main": ref("branch", 2)}, object{"id": 1, "name": "tonnage", "type": "long"})
	r := httptest.NewRequest(http.MethodGet, tablePage+"&tab=snapshots", nil)
	r.AddCookie(&http.Cookie{Name: "floeberg_key", Value: key})
	ui.New(ui.Options{SignIn: true, NodeID: "n1", Logger: slog.New(slog.DiscardHandler)})(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == table && r.URL.Query().Get("snapshots") != "refs" && r.Header.Get("Authorization") == "Bearer "+key {
			history(w, page)
		} else {
			a.ServeHTTP(w, r)
		}
	})).ServeHTTP(page, r)
	return page
}

func TestTableIsSentBeforeItsHistory(t *testing.T) {
	t.Parallel()
	page := tableWithHistory(t, func(w http.ResponseWriter, page *httptest.ResponseRecorder) {
		if !page.Flushed {
			t.Error("the page waits for the history")
		}
		wantText(t, page, http.StatusOK, "Schemas", "Loading")
		fmt.Fprint(w, tableResponse(t, []object{snapshot(1, 0, object{"operation": "overwrite"}), snapshot(2, 1, nil)}, 2, nil))
	})
	wantText(t, page, http.StatusOK, ">overwrite</td>", ">current<", "</html>")
}

// The page shows the table even if loading its history fails, and never shows a partial history.
func TestHistoryResponses(t *testing.T) {
	t.Parallel()
	const begin = `{"metadata":{"snapshots":[{"snapshot-id":1}`
	text := func(body string) func(http.ResponseWriter) {
		return func(w http.ResponseWriter) { fmt.Fprint(w, body) }
	}
	for name, c := range map[string]struct {
		response func(http.ResponseWriter)
		want     string
	}{
		"empty list": {text(`{"metadata":{"snapshots":[]}}`), "no snapshot yet"},
		"no list":    {text(`{"metadata":{"properties":{"snapshots":"1"}}}`), "no snapshot yet"},
		"refused":    {func(w http.ResponseWriter) { refuse(w, http.StatusForbidden, "ForbiddenException", "no <b>") }, "can't be shown: no &lt;b&gt;"},
		"cut off":    {text(begin), "Try again"},
		"no JSON":    {text("<html>"), "Try again"},
		"aborted":    {func(w http.ResponseWriter) { fmt.Fprint(w, begin+"]"); panic(http.ErrAbortHandler) }, "Try again"},
	} {
		t.Run(name, func(t *testing.T) {
			page := tableWithHistory(t, func(w http.ResponseWriter, _ *httptest.ResponseRecorder) { c.response(w) })
			wantText(t, page, http.StatusOK, "Schemas", c.want, "</html>")
			if strings.Contains(page.Body.String(), "Change in rows") {
				t.Error("the page shows snapshots")
			}
		})
	}
}

// Only the response with the history may exceed 32 MiB, because the console decodes it as a stream.
func TestLargeResponses(t *testing.T) {
	t.Parallel()
	padding := strings.Repeat("x", 1<<20)
	page := tableWithHistory(t, func(w http.ResponseWriter, _ *httptest.ResponseRecorder) {
		fmt.Fprint(w, `{"metadata":{"snapshots":[`)
		for id := 1; id <= 33; id++ {
			fmt.Fprintf(w, `{"snapshot-id":%d,"manifest-list":"%s"},`, id, padding)
		}
		fmt.Fprint(w, `{"snapshot-id":34}]}}`)
	})
	wantText(t, page, http.StatusOK, "<code>34</code>")

	a := newAPI()
	a.responses["GET /v1/default/namespaces/a/views/v"] = strings.Repeat(padding, 33)
	wantText(t, visit{path: "/ui/catalog/view?in=a&in=v", key: key}.of(t, a, withKeys), http.StatusBadGateway, "too large for the console")
}

// The client skips the snapshot log, and must still decode the fields that follow it.
func TestSnapshotLogIsSkipped(t *testing.T) {
	t.Parallel()
	table := tableResponse(t, []object{snapshot(1, 0, object{"total-records": "1234"})}, 1, nil)
	for _, entries := range []string{``, `{"snapshot-id":1,"timestamp-ms":2},{"snapshot-id":1,"timestamp-ms":3}`, `{"x":[1]}`, `{"x":"]"}`, `{"x":"\"]"}`} {
		a := newAPI()
		a.responses["GET /v1/default/namespaces/a/tables/b"] = strings.Replace(table, `,"snapshots":`,
			`,"properties":{"p":",\"snapshot-log\":[kept]"},"snapshot-log":[`+entries+`],"snapshots":`, 1)
		wantText(t, visit{path: "/ui/catalog/table?in=a&in=b", key: key}.of(t, a, withKeys), http.StatusOK, "<dd>1,234</dd>")
		wantText(t, get(t, a, tablePage+"&tab=details"), http.StatusOK, "[kept]")
	}
}

// Each branch has its own lane. Metadata from other writers can have cycles and missing parents.
func TestSnapshotGraph(t *testing.T) {
	t.Parallel()
	a := newAPI()
	page := func(current int, refs object, snapshots ...object) string {
		a.responses["GET /v1/default/namespaces/a/tables/b"] = tableResponse(t, snapshots, current, refs)
		w := get(t, a, tablePage+"&tab=snapshots")
		wantText(t, w, http.StatusOK, `class="graph"`)
		return w.Body.String()
	}
	lines := func(page string) (out []string) {
		_, page, _ = strings.Cut(page, `class="graph"`)
		for _, found := range regexp.MustCompile(`<path d="([^"]*)"`).FindAllStringSubmatch(page, -1) {
			out = append(out, found[1])
		}
		return out
	}
	branched := page(3, object{"main": ref("branch", 3), "dev": ref("branch", 4), "<b>": ref("tag", 1)}, snapshot(1, 0, nil), snapshot(2, 1, nil), snapshot(3, 2, nil), snapshot(4, 2, nil))
	if got, want := fmt.Sprint(lines(branched)), "[M9 39V39L9 65 M27 13V39L9 65 M9 65V65L9 91]"; got != want {
		t.Errorf("the lines are %s, want %s", got, want)
	}
	for _, text := range []string{`class="branch">dev`, `class="tag">&lt;b&gt;`, "<code>2</code>"} {
		if !strings.Contains(branched, text) {
			t.Errorf("%s is missing", text)
		}
	}
	twoBranches := object{"main": ref("branch", 2), "dev": ref("branch", 2)}
	if got := lines(page(2, twoBranches, snapshot(1, 2, nil), snapshot(2, 1, nil))); len(got) != 1 {
		t.Errorf("a circle has the lines %q", got)
	}
	if got := lines(page(2, twoBranches, snapshot(2, 1, nil))); len(got) != 0 {
		t.Errorf("an expired parent has the lines %q", got)
	}
}

func TestFirstPageOfAStreamReadsOnlyItsNewestSnapshots(t *testing.T) {
	t.Parallel()
	a := newAPI()
	a.responses["GET /v1/default/namespaces/a/tables/b"] = tableResponse(t, []object{snapshot(1, 0, object{"operation": "overwrite"}), snapshot(2, 1, nil)}, 2, object{"main": ref("branch", 2)})
	a.responses["GET /management/v1/warehouses/default/namespaces/a/tables/b/snapshots"] = `{"total":7200,"snapshots":[{"id":2,"parent_id":1,"timestamp_ms":1}]}`
	wantWords(t, get(t, a, tablePage+"&tab=snapshots"), "Many snapshots: 7,200", "Show the whole history", "7,200 snapshots")
	wantWords(t, get(t, a, tablePage+"&tab=snapshots&snapshots=0"), "2 snapshots", "overwrite")
}
