//go:build engines

package conformance_test

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/cluster"
)

// BenchmarkShowTables measures SHOW TABLES of 100,000 tables in Trino, with and without the OPA plugin. The user ann has a grant
// on every tenth table, and root sees all tables. The benchmark reports medians in ms.
func BenchmarkShowTables(b *testing.B) {
	const tables, grants, writers, rounds = 100_000, 10_000, 50, 7
	s := newTrinoSite(b, cluster.Options{Nodes: 1}, "", nil)
	s.check(s.send(http.MethodPost, "/v1/default/namespaces", client.Object{"namespace": []string{"big"}}))
	var wg sync.WaitGroup
	errs := make([]error, writers)
	for w := range writers {
		wg.Go(func() {
			for i := w * tables / writers; i < (w+1)*tables/writers && errs[w] == nil; i++ {
				name := fmt.Sprintf("table_%06d", i)
				errs[w] = s.send(http.MethodPost, "/v1/default/namespaces/big/tables", client.Object{"name": name, "schema": client.Schema()})
				if errs[w] == nil && i%(tables/grants) == 0 {
					errs[w] = s.grant("", "read", "big."+name, "group:analysts")
				}
			}
		})
	}
	wg.Wait()
	s.check(errs...)
	with := s.startTrino()
	s.check(os.Remove(s.at("etc/access-control.properties")))
	without := s.startTrino()

	cases := []struct {
		trinoClient
		unit, user string
		rows       int
		took       []time.Duration
	}{{without, "ms/without", "ann", tables, nil}, {with, "ms/grants", "ann", grants, nil}, {with, "ms/all", "root", tables, nil}}
	for b.Loop() {
		for range 2 * rounds { // The first half warms the JVMs up.
			for i := range cases {
				c, start := &cases[i], time.Now()
				if rows, err := c.query(c.user, "SHOW TABLES FROM big"); err != nil || len(rows) != c.rows {
					b.Fatalf("%s: %d rows, %v", c.unit, len(rows), err)
				}
				c.took = append(c.took, time.Since(start))
			}
		}
	}
	for _, c := range cases {
		b.ReportMetric(float64(slices.Sorted(slices.Values(c.took[len(c.took)-rounds:]))[rounds/2].Milliseconds()), c.unit)
	}
}
