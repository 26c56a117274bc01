package rest_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/test/helpers/apitest"
)

// BenchmarkGrants compares two kinds of requests: those that a policy permits, and those that a grant permits. The catalog has
// 10,000 grants and 100,000 tables. The two kinds alternate, so that noise affects them alike.
func BenchmarkGrants(b *testing.B) {
	const tableCount, grantCount = 100_000, 10_000
	s := newSite(b)
	h := s.node("n1")
	createNamespace(b, h, "a")
	ask{method: "POST", path: tables, body: createTableBody("t")}.want(b, h, 200)
	v, err := s.Log.State()
	if err != nil {
		b.Fatal(err)
	}
	entry, _, _, err := v.Table("default", []string{"a"}, "t")
	v.Close()
	if err != nil {
		b.Fatal(err)
	}
	// All names share the metadata of one table.
	entryBytes, _ := state.Encode(entry)
	read, _ := state.Encode(&state.Grants{Grants: []*state.Grant{{Level: "read"}}})
	name := func(i int) string { return fmt.Sprintf("table_%06d", i%grantCount*(tableCount/grantCount)) }
	var writes []*command.Write
	for i := range tableCount {
		writes = append(writes, command.PutValue(state.TableKey("default", []string{"a"}, fmt.Sprintf("table_%06d", i)), entryBytes))
	}
	for i := range grantCount {
		writes = append(writes, command.PutValue(state.GrantName{Warehouse: "default", Holder: "group:team", Namespace: []string{"a"}, Entry: name(i)}.Key(), read))
	}
	for batch := range slices.Chunk(writes, 1000) {
		if _, err := s.Log.Propose(b.Context(), &command.Transaction{Writes: batch}); err != nil {
			b.Fatal(err)
		}
	}
	if err := s.Log.Machine().Flush(); err != nil {
		b.Fatal(err)
	}
	s.GiveKey("member", "staff", "team", "berlin")
	server := httptest.NewServer(h)
	b.Cleanup(server.Close)
	for _, of := range []struct {
		name string
		path func(i int) string
	}{
		{"load of one table", func(int) string { return tables + "/" + name(0) }},
		{"load of all in turn", func(i int) string { return tables + "/" + name(i) }},
		{"first page", func(int) string { return tables + "?pageToken=&pageSize=1000" }},
	} {
		b.Run(of.name, func(b *testing.B) {
			var took [2][]time.Duration
			for i := 0; b.Loop(); i++ {
				// The principals alternate in being the first to load a table.
				for _, who := range []int{i % 2, 1 - i%2} {
					took[who] = append(took[who], timedGet(b, server, of.path(i), []string{"reader", "member"}[who]))
				}
			}
			slices.Sort(took[0])
			slices.Sort(took[1])
			policy, grant := took[0][b.N/2], took[1][b.N/2]
			b.ReportMetric(float64(policy.Microseconds()), "policy-µs")
			b.ReportMetric(float64(grant.Microseconds()), "grant-µs")
			b.ReportMetric(float64(grant)/float64(policy), "ratio")
		})
	}
}

func timedGet(b *testing.B, server *httptest.Server, path, as string) time.Duration {
	r, err := http.NewRequestWithContext(b.Context(), http.MethodGet, server.URL+path, nil)
	if err != nil {
		b.Fatal(err)
	}
	r.Header.Set("Authorization", "Bearer "+apitest.KeyOf(as))
	start := time.Now()
	res, err := server.Client().Do(r)
	if err != nil {
		b.Fatal(err)
	}
	defer res.Body.Close()
	if body, err := io.ReadAll(res.Body); err != nil || res.StatusCode != http.StatusOK {
		b.Fatalf("%s: %d %s, %v", path, res.StatusCode, body, err)
	}
	return time.Since(start)
}
