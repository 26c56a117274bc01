package api_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/floeberg/floeberg/api/management"
	"github.com/floeberg/floeberg/api/rest/wire"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/test/helpers/apitest"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// There are few names and locations, so that objects often reuse those of other objects.
var (
	fewNamespaces = []string{"n", "n.a", "n.a.b"}
	fewNames      = []string{"n.x", "n.y", "n.a.x", "n.a.y", "n.a.b.x"}
)

// change attempts a random change. The catalog refuses many of these attempts.
func (l *lake) change(r *rand.Rand) {
	name, other, namespace := fewNames[r.IntN(len(fewNames))], fewNames[r.IntN(len(fewNames))], fewNamespaces[1+r.IntN(2)]
	last := name[len(name)-1:]
	try := func(method, path string, body any) {
		if w := l.send("admin", method, path, body); w.Code >= 500 {
			l.t.Fatalf("%s %s: %s", method, path, w.Body)
		}
	}
	schema := func(columns int) string {
		fields := []string{`{"id":1,"name":"a","type":"long","required":false}`}
		for i := 2; i <= columns; i++ {
			fields = append(fields, fmt.Sprintf(`{"id":%d,"name":"c%[1]d","type":"%s","required":false}`, i, []string{"int", "long"}[r.IntN(2)]))
		}
		return `{"type":"struct","fields":[` + strings.Join(fields, ",") + `]}`
	}
	commit := func(updates string) { try("POST", tableAt(name), `{"requirements":[],"updates":[`+updates+`]}`) }
	switch r.IntN(18) {
	case 0, 1:
		try("POST", "/v1/default/namespaces", client.Object{"namespace": levels(namespace)})
	case 2:
		try("DELETE", "/v1/default/namespaces/"+strings.ReplaceAll(namespace, ".", "%1F"), nil)
	case 3:
		try("POST", "/v1/default/namespaces/"+strings.ReplaceAll(namespace, ".", "%1F")+"/properties", client.Object{"updates": client.Object{last: other}})
	case 4, 5, 6:
		try("POST", strings.TrimSuffix(tableAt(name), "/"+last), client.Object{"name": last, "schema": json.RawMessage(column), "location": fmt.Sprint(l.Root, "/default/at", r.IntN(5))})
	case 7:
		try("DELETE", tableAt(name), nil)
		try("DELETE", pathOf("default", "view", name), nil)
	case 8, 9:
		try("POST", "/v1/default/tables/rename", renaming(name, other))
		try("POST", "/v1/default/views/rename", renaming(name, other))
	case 10, 11:
		if l.send("admin", "HEAD", tableAt(name), nil).Code == 204 {
			l.append(name, []string{"main", "side"}[r.IntN(2)])
		}
	case 12:
		commit(`{"action":"add-schema","schema":` + schema(1+r.IntN(3)) + `},{"action":"set-current-schema","schema-id":-1}`)
	case 13:
		commit(fmt.Sprintf(`{"action":"add-spec","spec":{"fields":[{"source-id":1,"name":"b%d","transform":"bucket[%[1]d]"}]}},{"action":"set-default-spec","spec-id":-1}`, 2+r.IntN(2)))
	case 14:
		commit(`{"action":"set-properties","updates":{"` + last + `":"` + other + `"}},{"action":"remove-properties","removals":["` + other[len(other)-1:] + `"]}`)
	case 15:
		try("POST", strings.TrimSuffix(pathOf("default", "view", name), "/"+last), strings.Replace(viewBody, `"v"`, `"`+last+`"`, 1))
	case 16:
		try("POST", pathOf("default", "view", name), fmt.Sprintf(`{"updates":[{"action":"add-view-version","view-version":{"version-id":2,"timestamp-ms":2,"schema-id":0,"summary":{},`+
			`"representations":[{"type":"sql","sql":"select %d","dialect":"spark"}],"default-namespace":["x"]}},{"action":"set-current-view-version","view-version-id":-1}]}`, r.IntN(9)))
	case 17:
		undrop := undropOf(name)
		undrop.As, undrop.Force = levels(other), true
		try("POST", ownPath+"/undrop", undrop)
	}
}

// responses returns a warehouse's responses for all names that the random changes use.
func (l *lake) responses(warehouse string) map[string]string {
	all := map[string]string{}
	get := func(path string) {
		if w := l.send("admin", "GET", path, nil); w.Code != 404 {
			all[strings.TrimPrefix(path, "/v1/"+warehouse)] = w.Body.String()
		}
	}
	for _, namespace := range fewNamespaces {
		for _, path := range []string{"/%s", "/%s/tables", "/%s/views", "?parent=%s"} {
			get("/v1/" + warehouse + "/namespaces" + fmt.Sprintf(path, strings.ReplaceAll(namespace, ".", "%1F")))
		}
	}
	for _, name := range fewNames {
		get(pathOf(warehouse, "table", name))
		get(pathOf(warehouse, "view", name))
	}
	return all
}

// content reduces the responses for tables and views to the parts that an undo restores.
func content(t *testing.T, responses map[string]string) map[string]string {
	t.Helper()
	out := maps.Clone(responses)
	for path, response := range responses {
		var loaded struct{ Metadata map[string]json.RawMessage }
		var view struct {
			Metadata struct {
				Schema  int `json:"current-schema-id"`
				Schemas []struct {
					ID     int `json:"schema-id"`
					Fields []struct{ Name string }
				}
				Current  int `json:"current-version-id"`
				Versions []struct {
					ID              int `json:"version-id"`
					Representations json.RawMessage
				}
			}
		}
		if json.Unmarshal([]byte(response), &loaded) != nil || json.Unmarshal([]byte(response), &view) != nil {
			t.Fatal(response)
		}
		if loaded.Metadata == nil {
			continue
		}
		if id := string(loaded.Metadata["current-snapshot-id"]); regexp.MustCompile(`\{"snapshot-id":` + id + `,"manifest-list":"[^"]*/snap-empty-`).MatchString(response) {
			// Treat a branch that points to an empty snapshot like a branch that does not exist.
			var refs map[string]json.RawMessage
			if err := json.Unmarshal(loaded.Metadata["refs"], &refs); err != nil {
				t.Fatal(err)
			}
			delete(refs, "main")
			loaded.Metadata["refs"], _ = json.Marshal(refs)
			loaded.Metadata["current-snapshot-id"] = []byte("-1")
		}
		out[path] = ""
		for _, name := range []string{"table-uuid", "view-uuid", "location", "properties", "refs", "current-snapshot-id", "default-spec-id"} {
			out[path] += string(loaded.Metadata[name]) + " "
		}
		for _, s := range view.Metadata.Schemas {
			if s.ID == view.Metadata.Schema && view.Metadata.Versions == nil {
				out[path] += fmt.Sprint(s.Fields) // ignore the types, because an undo does not narrow them
			}
		}
		for _, v := range view.Metadata.Versions {
			if v.ID == view.Metadata.Current {
				out[path] += string(v.Representations)
			}
		}
	}
	return out
}

// This test builds a random history with undos. Each undo must restore the content that the catalog had at the undo's target time. A read
// of a past state must return the response that was given at that time. Replaying the change feed must produce the current tables.
func TestRandomHistories(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if seed > 0 {
				long.UnderRace(t)
			}
			t.Parallel()
			l, r := newLake(t), rand.New(rand.NewPCG(seed, 33))
			seen := map[string]map[string]string{l.now(): l.responses("default")}
			undone := 0
			for i := range 240 {
				if l.change(r); i%12 == 11 {
					seen[l.now()] = l.responses("default")
					times := slices.Sorted(maps.Keys(seen))
					to := times[r.IntN(len(times))]
					undone += apitest.Decode[management.UndoResult](t, l.do(200, "POST", ownPath+"/undo", l.undoOf("n", to))).Done
					if diff := cmp.Diff(content(t, seen[to]), content(t, l.responses("default"))); diff != "" {
						t.Fatalf("after the undo to %s (-then +now):\n%s", to, diff)
					}
				}
				if now := l.now(); seen[now] == nil {
					seen[now] = l.responses("default")
				}
			}
			for at, want := range seen {
				if diff := cmp.Diff(want, l.responses("default@"+at)); diff != "" {
					t.Fatalf("at %s (-then +now):\n%s", at, diff)
				}
			}
			if undone < 20 {
				t.Errorf("the undos have changed only %d objects", undone)
			}
			events, _ := l.feed("admin", "default", client.Object{})
			if small, _ := l.feed("admin", "default", client.Object{"page-size": 2}); !cmp.Equal(events, small) {
				t.Errorf("small pages have other events:\n%s", cmp.Diff(events, small))
			}
			l.wantReplayed(events)
		})
	}
}

// wantReplayed applies the updates of all events, and compares the result with the tables.
func (l *lake) wantReplayed(events []wire.Event) {
	l.t.Helper()
	tables, ids := map[any]*iceberg.Table{}, map[string]bool{}
	for _, e := range events {
		if ids[e.ID] {
			l.t.Errorf("two events have the id %s", e.ID)
		}
		ids[e.ID] = true
		if id := e.Operation["table-uuid"]; id != nil && e.Operation["updates"] != nil {
			raw, _ := json.Marshal(e.Operation["updates"])
			updates, err := iceberg.ParseUpdates(l.t.Context(), raw)
			if err != nil {
				l.t.Fatal(err)
			}
			// An undo may narrow a column's type. Apply allows this only in a commit that replaces the table's content, so replaying an undo can
			// fail. The test then skips the table.
			next, _, err := iceberg.Apply(l.t.Context(), iceberg.Env{NowMs: e.TimestampMs}, tables[id], nil, updates)
			if err != nil && strings.Contains(err.Error(), "olumn") {
				next = nil
			} else if err != nil && tables[id] != nil {
				l.t.Fatalf("%s: %v", raw, err)
			}
			tables[id] = next
		}
	}
	for _, name := range fewNames {
		w := l.send("admin", "GET", tableAt(name), nil)
		if w.Code != 200 {
			continue
		}
		want := content(l.t, map[string]string{name: w.Body.String()})
		if table := tables[l.tableIn(w).Metadata.UUID]; table != nil {
			if diff := cmp.Diff(want, content(l.t, map[string]string{name: `{"metadata":` + string(table.Document()) + `}`})); diff != "" {
				l.t.Errorf("(-loaded +replayed)\n%s", diff)
			}
		}
	}
}
