package api_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

func structOf(fields ...string) string {
	return `{"type":"struct","fields":[` + strings.Join(fields, ",") + `]}`
}

func field(id int, typ string, required bool) string {
	if !strings.HasPrefix(typ, "{") {
		typ = `"` + typ + `"`
	}
	return fmt.Sprintf(`{"id":%d,"name":"c%[1]d","required":%t,"type":%s}`, id, required, typ)
}

func setSchema(schema string) string {
	return `{"action":"add-schema","schema":` + schema + `},{"action":"set-current-schema","schema-id":-1}`
}

const removeMain = `{"action":"remove-snapshot-ref","ref-name":"main"},`

func (l *lake) alter(name string, updates ...string) {
	l.t.Helper()
	l.do(200, "POST", tableAt(name), `{"requirements":[],"updates":[`+strings.Join(updates, ",")+`]}`)
}

func (l *lake) undo(name, to string) {
	l.t.Helper()
	l.do(200, "POST", ownPath+"/undo", l.undoOf(name, to))
}

// layout has the parts of a table's metadata that must be consistent with each other.
type layout struct {
	SchemaID int `json:"current-schema-id"`
	Schemas  []struct {
		ID          int `json:"schema-id"`
		Fields      json.RawMessage
		Identifiers []int `json:"identifier-field-ids"`
	}
	Specs     []struct{ Fields []struct{ Name string } } `json:"partition-specs"`
	Orders    []json.RawMessage                          `json:"sort-orders"`
	Current   int64                                      `json:"current-snapshot-id"`
	Snapshots []struct {
		ID int64 `json:"snapshot-id"`
	}
	Log []struct {
		ID int64 `json:"snapshot-id"`
	} `json:"snapshot-log"`
}

func (l *lake) layout(name string) layout {
	l.t.Helper()
	return apitest.Decode[struct{ Metadata layout }](l.t, l.do(200, "GET", tableAt(name), nil)).Metadata
}

func (m layout) columns() string {
	for _, s := range m.Schemas {
		if s.ID == m.SchemaID {
			return fmt.Sprintf(`{"type":"struct","fields":%s}`, s.Fields)
		}
	}
	return ""
}

// write adds a snapshot without files to the branch main. The snapshot records the table's current schema id, as snapshots from real clients
// do.
func (l *lake) write(name string) int64 {
	l.t.Helper()
	id, table := client.NewSnapshotID(), l.load(name)
	_, updates := table.Append("main", id)
	snapshot := updates[0]["snapshot"].(client.Object)
	snapshot["schema-id"], snapshot["timestamp-ms"] = l.layout(name).SchemaID, time.Now().UnixMilli()
	if err := l.Store.Put(l.t.Context(), snapshot["manifest-list"].(string), manifesttest.List(id, nil)); err != nil {
		l.t.Fatal(err)
	}
	l.do(200, "POST", tableAt(name), commitOf(updates...))
	return id
}

// An undo never narrows a column, because writers may still use any schema that the table has had since the undo's
// target time.
func TestUndoNarrowsNoColumn(t *testing.T) {
	t.Parallel()
	one := func(typ string, required bool) string { return structOf(field(1, typ, required)) }
	list := func(typ string, required bool) string {
		return one(fmt.Sprintf(`{"type":"list","element-id":2,"element":%q,"element-required":%t}`, typ, required), true)
	}
	for name, tc := range map[string]struct {
		then        string
		later       []string
		after, kept string
	}{
		"int":            {one("int", true), []string{one("long", true)}, one("long", true), "[column c1 as long]"},
		"float":          {one("float", false), []string{one("double", false)}, one("double", false), "[column c1 as double]"},
		"decimal":        {one("decimal(5, 2)", false), []string{one("decimal(9, 2)", false), one("decimal(7, 2)", false)}, one("decimal(9, 2)", false), "[column c1 as decimal(9, 2)]"},
		"optional":       {one("int", true), []string{one("int", false)}, one("int", false), "[column c1 without NOT NULL]"},
		"in a list":      {list("int", true), []string{list("long", false)}, list("long", false), "[column c1.element as long column c1.element without NOT NULL]"},
		"dropped":        {one("int", true), []string{structOf(field(2, "int", true))}, one("int", false), "[column c1 without NOT NULL]"},
		"dropped struct": {one(structOf(field(2, "int", true)), false), []string{structOf(field(3, "int", true))}, one(structOf(field(2, "int", true)), false), "[]"},
		"narrowed":       {one("long", false), []string{one("int", true)}, one("long", false), "[]"},
		"another type":   {one("string", false), []string{one("date", false)}, one("string", false), "[]"},
		"date":           {one("date", false), []string{one("timestamp", false)}, one("date", false), "[]"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t)
			l.do(200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","schema":`+tc.then+`}`)
			l.write("n.t")
			at := l.now()
			for _, schema := range tc.later {
				l.alter("n.t", removeMain+setSchema(schema))
				l.write("n.t")
			}
			if kept := fmt.Sprint(l.preview("admin", "n.t", at, "").Steps[0].Kept); kept != tc.kept {
				t.Errorf("the preview keeps %s, want %s", kept, tc.kept)
			}
			l.undo("n.t", at)
			if got := l.layout("n.t").columns(); got != tc.after {
				t.Errorf("got %s, want %s", got, tc.after)
			}
			done := l.now()
			if l.undo("n.t", at); l.now() != done {
				t.Error("the same undo has changed the table again")
			}
		})
	}
}

func TestUndoSaysThatAnOptionalColumnIdentifiesNoRow(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.do(200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","schema":{"type":"struct","identifier-field-ids":[1],"fields":[`+field(1, "int", true)+`]}}`)
	at := l.now()
	l.alter("n.t", setSchema(structOf(field(1, "int", false))))
	p := l.preview("admin", "n.t", at, "")
	if s := p.Steps[0]; !strings.Contains(fmt.Sprint(s.Warnings), "identifier fields") || len(s.Actions) > 0 || !p.Whole() {
		t.Errorf("%+v", p)
	}
}

func TestUndoRemovesWhatDoesNotFitAndCanBeUndone(t *testing.T) {
	t.Parallel()
	const layoutBy = `{"action":"add-spec","spec":{"fields":[{"source-id":%d,"name":"part","transform":%q}]}},{"action":"set-default-spec","spec-id":-1},
		{"action":"add-sort-order","sort-order":{"order-id":1,"fields":[{"source-id":%[1]d,"transform":%[2]q,"direction":"asc","null-order":"nulls-first"}]}},
		{"action":"set-default-sort-order","sort-order-id":-1}`
	asDate := removeMain + setSchema(structOf(field(1, "date", false)))
	for name, tc := range map[string]struct {
		change          string
		fields, ordered int // numbers of fields in the remaining partition specs and sort orders
		snapshots       int
	}{
		"month of a text":  {asDate + "," + fmt.Sprintf(layoutBy, 1, "month"), 0, 0, 1},
		"bucket of a date": {asDate + "," + fmt.Sprintf(layoutBy, 1, "bucket[2]"), 0, 1, 1},
		"no partitions":    {asDate, 0, 0, 1},
		"later column":     {setSchema(structOf(field(1, "string", false), field(2, "int", false))) + "," + fmt.Sprintf(layoutBy, 2, "identity"), 0, 0, 1},
		"all fits":         {fmt.Sprintf(layoutBy, 1, "truncate[2]"), 1, 1, 2},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t)
			l.do(200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","schema":`+structOf(field(1, "string", false))+`}`)
			good, at := l.write("n.t"), l.now()
			l.alter("n.t", tc.change)
			bad, changed, before := l.write("n.t"), l.now(), l.layout("n.t")
			if told := fmt.Sprint(l.preview("admin", "n.t", at, "").Steps[0].Warnings); strings.Contains(told, "removes 1 of the later snapshots") != (tc.snapshots == 1) {
				t.Error(told)
			}
			l.undo("n.t", at)
			m, fields := l.layout("n.t"), 0
			for _, spec := range m.Specs {
				fields += len(spec.Fields)
			}
			if m.Current != good || len(m.Snapshots) != tc.snapshots || fields != tc.fields || len(m.Specs) != len(before.Specs) || len(m.Orders) != 1+tc.ordered || m.Log[0].ID != good {
				t.Errorf("%+v", m)
			}
			l.do(200, "GET", pathOf("default@"+changed, "table", "n.t"), nil)
			l.refused(200, `"matches":true`, "GET", ownPath+"/namespaces/n/tables/t/verify", nil)

			l.undo("n.t", changed)
			if m = l.layout("n.t"); m.Current != bad || m.columns() != before.columns() || fmt.Sprint(m.Specs) != fmt.Sprint(before.Specs) ||
				!slices.EqualFunc(m.Orders, before.Orders, func(a, b json.RawMessage) bool { return string(a) == string(b) }) {
				t.Errorf("got %+v, want %+v", m, before)
			}
		})
	}
}

func TestTagWithoutItsSnapshotStopsNoUndo(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	tag := func(name string, id int64) {
		l.alter("n.t", fmt.Sprintf(`{"action":"set-snapshot-ref","ref-name":%q,"type":"tag","snapshot-id":%d}`, name, id))
	}
	old := l.write("n.t")
	tag("moved", old)
	tag("removed", old)
	good, at := l.write("n.t"), l.now()
	tag("moved", good)
	l.alter("n.t", fmt.Sprintf(`{"action":"remove-snapshots","snapshot-ids":[%d]}`, old))
	l.write("n.t")
	if kept := fmt.Sprint(l.preview("admin", "n", at, "").Steps[0].Kept); kept != "[today's tag moved the removal of tag removed]" {
		t.Error(kept)
	}
	if l.undo("n", at); l.layout("n.t").Current != good {
		t.Errorf("%+v", l.layout("n.t"))
	}
}

func TestPreviewCountsRowsAndNamesStreams(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	write := func(summary client.Object) {
		_, updates := l.load("n.t").Append("main", client.NewSnapshotID())
		updates[0]["snapshot"].(client.Object)["summary"] = summary
		l.do(200, "POST", tableAt("n.t"), commitOf(updates...))
	}
	write(client.Object{"operation": "append", "total-records": "10", "flink.job-id": "early"})
	at := l.now()
	write(client.Object{"operation": "delete", "total-records": "10", "total-position-deletes": "7", "total-delete-files": "1", "flink.job-id": "late"})
	p := l.preview("admin", "n.t", at, "")
	s := &p.Steps[0]
	if now, after := p.RowsByName()(s); now != "at most 10" || after != "10" {
		t.Errorf("%s rows become %s", now, after)
	}
	if told := fmt.Sprint(s.Warnings); !strings.Contains(told, "Flink job late, can't resume") || !strings.Contains(told, "Streaming readers") {
		t.Error(told)
	}
}

func TestPreviewNamesNoStreamsOfABatchTable(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	l.write("n.t")
	at := l.now()
	l.write("n.t")
	if warnings := l.preview("admin", "n.t", at, "").Steps[0].Warnings; len(warnings) > 0 {
		t.Errorf("the undo has the warnings %q", warnings)
	}
}

func TestUndoKeepsTheProtectionOfSharedFiles(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.create("n.t", "")
	at := l.now()
	l.alter("n.t", `{"action":"set-properties","updates":{"gc.enabled":"false","a":"b"}}`)
	kept := l.preview("admin", "n.t", at, "").Steps[0].Kept
	l.undo("n.t", at)
	if left := l.load("n.t").Metadata.Properties; left["gc.enabled"] != "false" || left["a"] != "" || fmt.Sprint(kept) != "[gc.enabled=false]" {
		t.Errorf("the table has %v, and the preview keeps %v", left, kept)
	}
}

// A new column can't take the name of an earlier partition field, because Java clients could not load such a table.
func TestNoColumnGetsTheNameOfAnEarlierPartitionField(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.do(200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","schema":`+structOf(field(1, "int", false))+`}`)
	at := l.now()
	l.alter("n.t", `{"action":"add-spec","spec":{"fields":[{"source-id":1,"name":"c2","transform":"bucket[2]"}]}},{"action":"set-default-spec","spec-id":-1}`)
	l.undo("n.t", at)
	l.refused(400, "give the column another one", "POST", tableAt("n.t"), `{"requirements":[],"updates":[`+setSchema(structOf(field(1, "int", false), field(2, "int", false)))+`]}`)
}

func TestUndoWarnsThatDuckDBCantAddAColumn(t *testing.T) {
	t.Parallel()
	l := newLake(t)
	l.do(200, "POST", "/v1/default/namespaces/n/tables", `{"name":"t","schema":`+structOf(field(1, "string", false))+`}`)
	oneColumn := l.now()
	l.alter("n.t", setSchema(structOf(field(1, "string", false), field(2, "int", false))))
	twoColumns := l.now()
	l.write("n.t")
	for at, warns := range map[string]bool{oneColumn: true, twoColumns: false} {
		warnings := fmt.Sprint(l.preview("admin", "n.t", at, "").Steps[0].Warnings)
		if strings.Contains(warnings, "DuckDB can't add") != warns {
			t.Errorf("the undo to %s has the warnings %s", at, warnings)
		}
	}
}
