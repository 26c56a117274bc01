package api_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
)

// noise returns pseudo-random text that has nothing in common with the text for another seed.
func noise(seed, size int) string {
	r := rand.New(rand.NewPCG(uint64(seed), 1))
	text := make([]byte, size)
	for i := range text {
		text[i] = byte('a' + r.IntN(26))
	}
	return string(text)
}

func TestHistoryDoesNotCopyWhatIsUnchanged(t *testing.T) {
	t.Parallel()
	const size, changes = 300_000, 20
	large := noise(0, size)
	around := func(i int) client.Object { return client.Object{"a": fmt.Sprint("v", i), "z": fmt.Sprint("v", i)} }
	setAround := func(i int) client.Object {
		return commitOf(client.Object{"action": "set-properties", "updates": around(i)})
	}
	table := func(l *lake, version string, field client.Object, properties client.Object) {
		field["id"], field["name"], field["type"], field["required"], properties["format-version"] = 1, "id", "long", false, version
		l.do(200, "POST", "/v1/default/namespaces/n/tables", client.Object{
			"name": "t", "schema": client.Object{"type": "struct", "fields": []client.Object{field}}, "properties": properties,
		})
	}
	for name, c := range map[string]struct {
		path, route string
		create      func(*lake)
		change      func(int) client.Object
	}{
		"table":            {"/tables/t", "", func(l *lake) { table(l, "2", client.Object{}, client.Object{"large": large}) }, setAround},
		"schema, format 1": {"/tables/t", "", func(l *lake) { table(l, "1", client.Object{"doc": large}, client.Object{}) }, setAround},
		"view": {"/views/v", "", func(l *lake) {
			l.do(200, "POST", "/v1/default/namespaces/n/views", client.Object{"name": "v", "schema": json.RawMessage(column), "view-version": client.Object{
				"version-id": 1, "timestamp-ms": 1, "schema-id": 0, "summary": client.Object{}, "default-namespace": levels("n"),
				"representations": []client.Object{{"type": "sql", "dialect": "spark", "sql": large}},
			}})
		}, setAround},
		"namespace": {"", "/properties", func(l *lake) {
			l.do(200, "POST", "/v1/default/namespaces/n/properties", client.Object{"updates": client.Object{"large": large}})
		}, func(i int) client.Object { return client.Object{"updates": around(i)} }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLake(t)
			c.create(l)
			before, then := l.history().Bytes, map[string]int{}
			for i := range changes {
				l.do(200, "POST", "/v1/default/namespaces/n"+c.path+c.route, c.change(i))
				then[l.now()] = i
			}
			if grown := l.history().Bytes - before; grown > 2*size { // Occasionally a change stores the whole value.
				t.Errorf("%d changes take %d bytes", changes, grown)
			}
			for at, i := range then {
				got := l.do(200, "GET", "/v1/default@"+at+"/namespaces/n"+c.path, nil).Body.String()
				if !strings.Contains(got, large) || !strings.Contains(got, fmt.Sprintf(`"z":"v%d"`, i)) {
					t.Errorf("%s does not have change %d", at, i)
				}
			}
		})
	}
}

// crowdedLake returns a lake whose history is limited to 1 MB. The default warehouse and the warehouse "busy" each have a table n.t.
func crowdedLake(t *testing.T) *lake {
	t.Helper()
	l := newLake(t)
	l.do(204, "PATCH", "/management/v1/history", client.Object{"max_bytes": 1 << 20})
	l.do(200, "POST", "/management/v1/warehouses", client.Object{"name": "busy", "root": l.Made() + "/busy"})
	l.do(200, "POST", "/v1/busy/namespaces", client.Object{"namespace": levels("n")})
	l.do(200, "POST", "/v1/busy/namespaces/n/tables", client.Object{"name": "t", "schema": json.RawMessage(column)})
	l.create("n.t", "")
	return l
}

// flood adds 100 KB of history with each commit, and returns the point in time after each commit.
func (l *lake) flood(warehouse string, commits int) (times []string) {
	for i := range commits {
		l.do(200, "POST", pathOf(warehouse, "table", "n.t"), commitOf(client.SetProperty("p", noise(i, 100_000))))
		times = append(times, l.now())
	}
	return times
}

func TestNoWarehousePushesOutTheLastDayOfAnother(t *testing.T) {
	t.Parallel()
	l := crowdedLake(t)
	old := l.now()
	l.append("n.t", "main")
	l.pass(2 * day)
	good, rows := l.now(), l.load("n.t").Metadata.Current()
	l.append("n.t", "main")
	l.pass(23 * time.Hour)
	first := l.flood("busy", 1)[0]
	_, quietToken := l.feed("admin", "default", client.Object{})
	_, busyToken := l.feed("admin", "busy", client.Object{})
	if h := l.history(); h.CutBySize {
		t.Errorf("before the limit is reached: %+v", h)
	}
	times := l.flood("busy", 25)
	l.pass(0)

	h := l.history()
	if h.Bytes > h.MaxBytes || h.Bytes < h.MaxBytes/2 || !h.CutBySize || h.ReachSeconds > 3600 || len(h.Shortened) != 1 || h.Shortened[0].Warehouse != "busy" {
		t.Fatalf("%+v", h)
	}
	oldest := fmt.Sprint("r", h.Shortened[0].OldestRevision)
	kept := slices.Index(times, oldest)
	for i, at := range times {
		if i >= kept {
			l.refused(200, noise(i, 100_000), "GET", pathOf("busy@"+at, "table", "n.t"), nil)
		} else {
			l.refused(410, "("+oldest+")", "GET", pathOf("busy@"+at, "table", "n.t"), nil)
		}
	}
	l.refused(410, "of warehouse busy", "GET", "/v1/config?warehouse=busy@2h", nil)
	l.refused(410, oldest, "GET", "/v1/busy@"+first+"/namespaces", nil)
	l.refused(410, oldest, "POST", "/management/v1/warehouses/busy/undo", l.undoOf("n.t", first))
	l.refused(410, oldest, "POST", "/v1/busy/events", client.Object{"continuation-token": busyToken})
	l.refused(410, oldest, "POST", "/v1/busy/events", client.Object{"since-timestamp-ms": time.Now().Add(2 * day).UnixMilli()})
	l.refused(200, "commit", "GET", "/management/v1/warehouses/busy/namespaces/n/tables/t/history", nil)
	if events, _ := l.feed("admin", "busy", client.Object{}); len(events) != len(times)-1-kept {
		t.Errorf("%d events after %s, in %+v", len(events), oldest, h)
	}

	l.do(410, "GET", pathOf("default@"+old, "table", "n.t"), nil)
	l.do(200, "GET", "/v1/config?warehouse=default@1d", nil)
	l.do(200, "POST", ownPath+"/undo", l.undoOf("n.t", good))
	if got := l.load("n.t").Metadata.Current(); got != rows {
		t.Errorf("snapshot %d after the undo, want %d", got, rows)
	}
	if events, _ := l.feed("admin", "default", client.Object{"continuation-token": quietToken}); len(events) != 1 {
		t.Errorf("a consumer of the quiet warehouse gets %v", typesOf(events))
	}

	l.pass(8 * day)
	if h := l.history(); h.CutBySize || h.Bytes != 0 || h.Shortened != nil {
		t.Errorf("after the age limit: %+v", h)
	}
}

func TestBusyWarehousesShareTheSizeLimit(t *testing.T) {
	t.Parallel()
	l := crowdedLake(t)
	own, other := l.flood("default", 12), l.flood("busy", 24)
	l.pass(0)
	for warehouse, times := range map[string][]string{"default": own, "busy": other} {
		l.do(200, "GET", pathOf(warehouse+"@"+times[len(times)-5], "table", "n.t"), nil)
		l.do(410, "GET", pathOf(warehouse+"@"+times[len(times)-7], "table", "n.t"), nil)
	}
	l.do(204, "PATCH", "/management/v1/history", client.Object{"max_bytes": 2 << 20})
	if h := l.history(); h.CutBySize || len(h.Shortened) != 2 {
		t.Errorf("after the limit was raised: %+v", h)
	}
}

func TestEndOfADroppedTableCountsForItsWarehouse(t *testing.T) {
	t.Parallel()
	l := crowdedLake(t)
	for i := range 2 {
		l.do(200, "POST", pathOf("busy", "table", "n.t"), commitOf(client.SetProperty(fmt.Sprint("p", i), noise(i, 600_000))))
	}
	l.do(204, "DELETE", pathOf("busy", "table", "n.t"), nil)
	l.pass(7*day - time.Hour)
	good := l.now()
	l.append("n.t", "main")
	l.pass(2 * time.Hour)
	l.pass(0)
	if h := l.history(); h.Bytes > h.MaxBytes || len(h.Shortened) != 1 {
		t.Errorf("%+v", h)
	}
	l.do(200, "POST", ownPath+"/undo", l.undoOf("n.t", good))
}
