package rest_test

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/floeberg/floeberg/test/helpers/process"
)

// BenchmarkChange measures each kind of change through the whole handler chain, with
// authorization, audit log, metadata files and the state machine, but without Raft.
func BenchmarkChange(b *testing.B) {
	const rename = `{"source":{"namespace":["a"],"name":%q},"destination":{"namespace":["a"],"name":%q}}`
	type change struct {
		name    string
		status  int
		prepare func(b *testing.B, h http.Handler, n int) // creates the objects for n changes
		request func(i int) ask
	}
	create := func(i int) ask {
		return ask{method: "POST", path: tables, body: createTableBody(fmt.Sprint("t", i))}
	}
	createAll := func(b *testing.B, h http.Handler, n int) {
		for i := range n {
			create(i).want(b, h, 200)
		}
	}
	createSome := func(b *testing.B, h http.Handler, _ int) { createAll(b, h, 2) }
	set := func(table, i int) string {
		return fmt.Sprintf(`{"identifier":{"namespace":["a"],"name":"t%d"},"requirements":[],"updates":[{"action":"set-properties","updates":{"k":"%d"}}]}`, table, i)
	}
	for _, c := range []change{
		{"namespace-create", 200, nil, func(i int) ask {
			return ask{method: "POST", path: "/v1/default/namespaces", body: fmt.Sprintf(`{"namespace":["n%d"]}`, i)}
		}},
		{"table-create", 200, nil, create},
		{"table-rename", 204, createSome, func(i int) ask {
			from, to := "t0", "moved"
			if i%2 == 1 {
				from, to = to, from
			}
			return ask{method: "POST", path: "/v1/default/tables/rename", body: fmt.Sprintf(rename, from, to)}
		}},
		{"table-drop", 204, createAll, func(i int) ask { return ask{method: "DELETE", path: fmt.Sprint(tables, "/t", i)} }},
		{"commit", 200, createSome, func(i int) ask {
			return ask{method: "POST", path: tables + "/t0", body: set(0, i)}
		}},
		{"transaction", 204, createSome, func(i int) ask {
			return ask{method: "POST", path: "/v1/default/transactions/commit", body: `{"table-changes":[` + set(0, i) + `,` + set(1, i) + `]}`}
		}},
	} {
		b.Run(c.name, func(b *testing.B) {
			s := newSite(b)
			h, _, _ := audited(b, s)
			createNamespace(b, h, "a")
			if c.prepare != nil {
				c.prepare(b, h, b.N)
			}
			b.ReportAllocs()
			b.ResetTimer()
			before := process.ProcessorTime(b)
			for i := range b.N {
				c.request(i).want(b, h, c.status)
			}
			b.ReportMetric(float64((process.ProcessorTime(b)-before).Nanoseconds())/float64(b.N), "cpu-ns/op")
		})
	}
}
