//go:build !race

package iceberg_test

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
)

func repeated(n int, format string) string {
	var out strings.Builder
	for i := range n {
		fmt.Fprintf(&out, format+",", i+1000)
	}
	return strings.TrimSuffix(out.String(), ",")
}

func liveHeap() int64 {
	var stats runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&stats)
	return int64(stats.HeapAlloc)
}

// The heap that is in use at the end of a commit must be below the estimate. The estimate must also leave room for the commit's copies in the
// Raft log.
func TestCostsCoverTheHeap(t *testing.T) { //nolint:paralleltest // it measures the heap
	columns := func(n int) string {
		return `{"type":"struct","fields":[` + repeated(n, `{"id":%[1]d,"name":"%[1]x","type":"int","required":false}`) + `]}`
	}
	within := func(id int, name, inner string) string {
		return fmt.Sprintf(`{"type":"struct","fields":[{"id":%d,"type":%s,"required":false,"name":%q}]}`, id, inner, name)
	}
	deep := columns(1000)
	for id := range 90 {
		deep = within(id+2, "a name of some length", deep)
	}
	addSchema := func(schema string) string { return `{"action":"add-schema","schema":` + schema + `}` }
	env := iceberg.Env{NowMs: 1, NewUUID: func() string { return "6e2f2cd3-7c1f-4bb7-a3c0-5b1d2d9a4c11" }}
	base, err := iceberg.NewTable(env, iceberg.CreateSpec{Location: "file:///t", Schema: []byte(columns(1))})
	if err != nil {
		t.Fatal(err)
	}
	for name, updates := range map[string]string{
		"many properties": `{"action":"set-properties","updates":{` + repeated(30_000, `"%x":""`) + `}}`,
		"a long value":    `{"action":"set-properties","updates":{"k":"` + strings.Repeat("v", 1<<20) + `"}}`,
		"many updates":    repeated(10_000, `{"action":"set-properties","updates":{"k":"%d"}}`),
		"a wide schema":   addSchema(columns(10_000)),
		"a deep schema":   addSchema(deep),
		"a long name":     addSchema(within(2, strings.Repeat("n", 5000), columns(1000))),
	} {
		before := liveHeap()
		body := []byte("[" + updates + "]")
		ups, err := iceberg.ParseUpdates(t.Context(), body)
		if err != nil {
			t.Fatal(name, err)
		}
		table, changes, err := iceberg.Apply(t.Context(), env, base, nil, ups)
		if err != nil {
			t.Fatal(name, err)
		}
		doc := table.Pieces(false)
		held, cost := liveHeap()-before, iceberg.BodyCost([]byte(`{"updates":`+string(body)+`}`))
		if held+8*int64(len(body)) > cost || cost > 16*held {
			t.Errorf("%s: %d bytes take %d of memory, and the estimate is %d", name, len(body), held, cost)
		}
		runtime.KeepAlive([]any{body, ups, table, changes, doc, updates})
	}
}

func TestCostOfAHistoryIsItsText(t *testing.T) {
	t.Parallel()
	elements := repeated(1000, `{"snapshot-id":%d,"summary":{"a":"\",{","b":"2","c":"3"}}`)
	history, other := []byte(`{"snapshots":[`+elements+`]}`), []byte(`{"sort-orders":[`+elements+`]}`)
	if cheap, dear := iceberg.FileCost(history), iceberg.FileCost(other); cheap > 8*int64(len(history)) || dear < 3*cheap {
		t.Errorf("%d bytes cost %d as snapshots and %d elsewhere", len(history), cheap, dear)
	}
	for _, invalid := range []string{`"`, `{"\`, `}}{`, strings.Repeat("{", 20_000)} {
		if iceberg.FileCost([]byte(invalid)) <= 0 {
			t.Errorf("%.10q costs nothing", invalid)
		}
	}
}
