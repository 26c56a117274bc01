package ui_test

import (
	"encoding/json"
	"fmt"
	"html"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/authz"
)

const tableAPI, tablePage = "GET /v1/default/namespaces/a/tables/b", "/ui/catalog/table?in=a&in=b"

var tags = regexp.MustCompile(`<[^>]*>`)

// wantWords checks the text of a page without its tags. In texts, "|" stands for the end of a cell.
func wantWords(t *testing.T, w *httptest.ResponseRecorder, texts ...string) {
	t.Helper()
	_, main, _ := strings.Cut(w.Body.String(), "<main")
	main = strings.NewReplacer("</td>", " | ", "</th>", " | ", "</dt>", ": ", "</dd>", " ", "</h2>", " ", `<small class="below">`, " ", "</div>", " ", `<a class="button`, ` <a class="button`).Replace(main)
	words := strings.Join(strings.Fields(html.UnescapeString(tags.ReplaceAllString(main, ""))), " ")
	for _, text := range texts {
		if w.Code != http.StatusOK || !strings.Contains(words, text) {
			t.Errorf("status %d, and %q is missing in: %s", w.Code, text, words)
		}
	}
}

// nextPage returns the address of the button More, or "".
func nextPage(w *httptest.ResponseRecorder) string {
	found := regexp.MustCompile(`href="([^"#]*)[^"]*" aria-label="More`).FindStringSubmatch(w.Body.String())
	if found == nil {
		return ""
	}
	return html.UnescapeString(found[1])
}

// tableWithSchemas returns a fake API with a table whose schemas have ids from 0 upwards. The last schema is the current one.
func tableWithSchemas(labels string, fields ...string) *api {
	schemas := make([]string, len(fields))
	for id, list := range fields {
		schemas[id] = fmt.Sprintf(`{"schema-id":%d,"fields":[%s]}`, id, list)
	}
	a := newAPI()
	a.responses[tableAPI] = fmt.Sprintf(`{"metadata":{"current-schema-id":%d,"schemas":[%s],"partition-specs":[{"spec-id":0}],"sort-orders":[{"order-id":0}]},
		"labels":{"fields":[%s]}}`, len(fields)-1, strings.Join(schemas, ","), labels)
	return a
}

func TestNestedColumns(t *testing.T) {
	t.Parallel()
	a := tableWithSchemas(`{"field-id":5,"labels":{"pii":"yes"}},{"field-id":7,"labels":{"unit":"<EUR>"}},{"field-id":9,"labels":{"free":"text"}}`, `
		{"id":1,"name":"shipping","type":{"type":"struct","fields":[{"id":5,"name":"street","type":"string","doc":"With number"}]}},
		{"id":2,"name":"shipping.street","type":"int","required":true},
		{"id":3,"name":"items","type":{"type":"list","element-id":6,"element-required":true,"element":{"type":"struct","fields":[{"id":7,"name":"price","type":"double"}]}}},
		{"id":4,"name":"notes","type":{"type":"map","key-id":8,"key":"string","value-id":9,"value":"string"}}`)
	wantText(t, get(t, a, tablePage+"&tab=columns"), http.StatusOK, `/labels?in=a&amp;in=b&amp;warehouse=default&amp;field=7"`)
	a.responses[whoami] = caller(authz.ActionGetConfig, authz.ActionLoadTable) // this user sees no links to add labels
	wantWords(t, get(t, a, tablePage+"&tab=columns"), "4 columns with 5 nested fields",
		"shipping.street | string | With number | pii: yes | 5 |", "shipping.street | int required | | | 2 |", "items.element | struct required |",
		"items.element.price | double | | unit: <EUR> |", "notes.key | string required |", "notes.value | string | | free: text |")
	filtered := get(t, a, tablePage+"&tab=columns&filter=PII")
	wantWords(t, filtered, "The filter matches 1", "With number")
	if strings.Contains(filtered.Body.String(), "price") {
		t.Error("the filter is not applied")
	}
	wantWords(t, get(t, a, tablePage+"&tab=columns&schema=x"), "There is no such schema")
	wantText(t, get(t, a, tablePage+"&tab=nothing"), http.StatusNotFound)
}

func TestSchemaHistory(t *testing.T) {
	t.Parallel()
	a := tableWithSchemas("",
		`{"id":1,"name":"id","type":"int","required":true},{"id":2,"name":"note","type":"string"},{"id":3,"name":"to","type":{"type":"struct","fields":[{"id":4,"name":"city","type":"string"}]}}`,
		`{"id":1,"name":"id","type":"long"},{"id":5,"name":"note","type":"date"},{"id":3,"name":"shipping","type":{"type":"struct","fields":[{"id":4,"name":"city","type":"string","doc":"Town"}]}}`,
		`{"id":5,"name":"note","type":"date"},{"id":1,"name":"id","type":"long"},{"id":3,"name":"shipping","type":{"type":"struct","fields":[{"id":4,"name":"city","type":"string","doc":"Town"}]}}`)
	wantWords(t, get(t, a, tablePage+"&tab=schemas"), "Schema 2 current 3 columns with 1 nested field. 1 change since schema 1.", "all columns | order changed |",
		"6 changes since schema 0", "id | type changed | int | long |", "id | nulls changed | required | optional |", "note | added | | date, optional |",
		"note | dropped | string, optional | |", "shipping | renamed | to | shipping |", "shipping.city | comment changed | | Town |", "It is the oldest schema")
	wantWords(t, get(t, a, tablePage+"&tab=columns&schema=0"), "These are the columns of schema 0", "to.city | string | | | 4 |")
	wantNoText(t, get(t, a, tablePage+"&tab=schemas"), "Back to schema")

	a.responses[tableAPI] = strings.Replace(a.responses[tableAPI], `"current-schema-id":2`, `"current-schema-id":0`, 1)
	wantWords(t, get(t, a, tablePage+"&tab=schemas"), "Back to schema 0 current", "from the newest schema, 2.", "to | renamed | shipping | to |", "Schema 2 3 columns")
}

// The More button reaches all rows of a list. visit.send checks the size of each page on the way.
func TestLongListsAreComplete(t *testing.T) {
	t.Parallel()
	var columns, schemas []string
	for id := 1; id <= 600; id++ {
		columns = append(columns, fmt.Sprintf(`{"id":%d,"name":"c%[1]d_","type":"int","doc":%q}`, id, strings.Repeat(`"`, id%50/49*200_000)))
		if id <= 60 {
			schemas = append(schemas, columns[id-1])
		}
	}
	wide := tableWithSchemas("", "", strings.Join(columns, ","))
	for path, c := range map[string]struct {
		api  *api
		row  string
		want int
	}{
		"&tab=columns":          {wide, `>c\d+_</th>`, 600},
		"&tab=schemas&schema=1": {wide, `>c\d+_</th>`, 600},
		"&tab=schemas":          {tableWithSchemas("", schemas...), `<h2>Schema \d+`, 60},
	} {
		seen, rows := map[string]bool{}, 0
		for next := tablePage + path; next != ""; {
			w := visit{path: next, key: key}.send(t, c.api, withKeys)
			for _, row := range regexp.MustCompile(c.row).FindAllString(w.Body.String(), -1) {
				seen[row], rows = true, rows+1
			}
			next = nextPage(w)
		}
		if len(seen) != c.want || rows != c.want {
			t.Errorf("%s shows %d rows, of which %d differ; want %d", path, rows, len(seen), c.want)
		}
	}
	wantWords(t, get(t, wide, tablePage+"&tab=schemas"), "600 changes since schema 0. Show all changes")
}

func TestAccessAndChanges(t *testing.T) {
	t.Parallel()
	a := tableWithSchemas("", "")
	const b = `{"kind":"Table","warehouse":"default","namespace":["a"],"name":"b"}`
	a.responses["GET /management/v1/audit"] = `{"missing":[{"node":"n2","reason":"down"}],"records":[
		{"event":"outcome","status":403,"operation":"DropTable","principal":"k2","request_id":"r1","error":"Twice","object":` + b + `},
		{"event":"decision","decision":"deny","operation":"DropTable","principal":"k2","principal_name":"eve","request_id":"r1","object":` + b + `},
		{"event":"outcome","status":204,"operation":"DropTable","principal":"k2","request_id":"r1","object":` + b + `},
		{"event":"outcome","status":404,"operation":"DropTable","principal":"k3","request_id":"r1","object":` + b + `},
		{"event":"outcome","status":409,"action":"CommitTable","principal":"k1","resource":` + b + `},
		{"event":"outcome","status":200,"operation":"CreateTable","object":{"kind":"Table","namespace":["a","b"],"name":"inner"}},
		{"event":"outcome","status":204,"operation":"RenameTable","object":{"kind":"Table","namespace":["a"],"name":"old"},"to":` + b + `}]}`
	changes := get(t, a, tablePage+"&tab=changes")
	wantWords(t, changes, "Records of node n2 are missing", "eve | denied |", "CommitTable |", "k1 | conflict |", "RenameTable from a.old to a.b |")
	wantWords(t, changes, "k2 | done |", "k3 | refused |") // clients choose the ids of their requests
	wantNoText(t, changes, "Twice")
	if strings.Contains(changes.Body.String(), "CreateTable") {
		t.Error("a change in a namespace of the same name is shown")
	}

	a.responses[whoami] = caller(authz.ActionGetConfig, authz.ActionLoadTable)
	reader := get(t, a, tablePage+"&tab=access")
	wantWords(t, reader, "may read", "may not write", "may not drop")
	if strings.Contains(reader.Body.String(), "tab=changes") {
		t.Error("a reader is offered the changes")
	}
}

func TestViewVersions(t *testing.T) {
	t.Parallel()
	version := func(id int, sql string) object {
		return object{
			"version-id": id, "schema-id": 0, "timestamp-ms": id * 1000, "summary": object{"engine-name": "trino", "engine-version": "470"},
			"representations": []object{{"type": "sql", "dialect": "trino", "sql": sql}},
		}
	}
	raw, err := json.Marshal(object{"metadata": object{
		"current-version-id": 2, "schemas": []object{{"schema-id": 0, "fields": []object{{"id": 1, "name": "n", "type": "int"}}}},
		"versions": []object{version(1, "SELECT 1 < 2"), version(2, "SELECT 2"), version(3, strings.Repeat("'", 200_000))},
	}})
	if err != nil {
		t.Fatal(err)
	}
	a := newAPI()
	a.responses["GET /v1/default/namespaces/a/views/v"] = string(raw)
	const page = "/ui/catalog/view?in=a&in=v"
	wantWords(t, get(t, a, page), "SQL for trino", "SELECT 2", "Current version: 2")
	wantWords(t, get(t, a, page+"&tab=columns"), "n | int |")
	wantWords(t, get(t, a, page+"&tab=versions"), "too long for this page", "Version 2 current 1970-01-01 00:00:02 UTC · by trino 470 · 1 column", "SELECT 1 < 2")
}
