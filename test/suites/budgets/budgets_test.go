//go:build integration

// Package budgets_test compares the work that each main operation causes with budgets.txt.
package budgets_test

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"text/tabwriter"

	"github.com/floeberg/floeberg/test/servers/s3server"
)

var update = flag.Bool("update", false, "write the measured counts into "+budgetFile)

const budgetFile = "budgets.txt"

const preface = `# What one request may cost on one node. A commit that raises a count must give the reason.
# To write the current counts: go test -tags integration ./test/suites/budgets -update
#
# gets, iterators   Pebble reads of one key, and of a range
# scanned, written  Pebble rows
# syncs             of the Raft journal, the audit log and a local warehouse, before the response
# audit             audit records
# store             calls to the warehouse's store
# allocations       including the test client's. They may differ by 10 %; all other counts are exact
#
# The grantee is in 30 groups, of which one has a grant on the namespace. Changes have an Idempotency-Key.
`

// TestBudgets measures each operation, and compares the counts with budgets.txt. The counters for these measurements are global to the
// process, so no test in this package runs in parallel.
func TestBudgets(t *testing.T) {
	s3 := s3server.Start(t)
	s3.CreateBucket(t, "lake")
	onS3 := func(prefix string) map[string]string {
		return map[string]string{
			"warehouse": "s3://lake/" + prefix, "s3-endpoint": s3.Endpoint, "s3-region": s3.Region,
			"s3-access-key-id": s3.AccessKey, "s3-secret-access-key": s3.SecretKey,
		}
	}
	budgets := readBudgets(t)
	var current strings.Builder
	table := tabwriter.NewWriter(&current, 0, 0, 2, ' ', 0)
	for _, scenario := range []struct {
		name     string
		settings map[string]string
		grantee  bool
	}{
		{"s3/admin", onS3("admin"), false},
		{"s3/grantee", onS3("grantee"), true},
		{"local/admin", nil, false},
	} {
		n := startNode(t, scenario.settings)
		user := n.admin
		if scenario.grantee {
			user = n.grantee(t)
		}
		fmt.Fprintf(table, "\n# operation\t%s\n", strings.Join(columns[:], "\t"))
		for _, op := range operations(t, user) {
			name := scenario.name + "/" + op.name
			got, want := n.measure(t, user, op), budgets[name]
			if difference := got[allocations] - want[allocations]; max(difference, -difference) <= want[allocations]/10 {
				got[allocations] = want[allocations]
			}
			fmt.Fprint(table, name)
			for i, column := range columns {
				fmt.Fprint(table, "\t", got[i])
				// A count below the budget fails too, because the unused budget would hide the next increase.
				if got[i] != want[i] && !*update {
					t.Errorf("%s: %s = %d, budget %d", name, column, got[i], want[i])
				}
			}
			fmt.Fprintln(table)
		}
		n.stop(t)
	}
	if err := table.Flush(); err != nil {
		t.Fatal(err)
	}
	switch {
	case t.Failed():
		t.Logf("If this is intended, run `go test -tags integration ./test/suites/budgets -update` and give the reason in the commit. "+
			"The counts are now:\n%s", &current)
	case *update:
		if err := os.WriteFile(budgetFile, []byte(preface+current.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func readBudgets(t *testing.T) map[string]cost {
	t.Helper()
	text, err := os.ReadFile(budgetFile)
	if err != nil {
		t.Fatal(err)
	}
	budgets := map[string]cost{}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if len(fields) != 1+len(columns) || fields[0] == "#" {
			continue
		}
		var budget cost
		for i := range budget {
			if budget[i], err = strconv.ParseInt(fields[1+i], 10, 64); err != nil {
				t.Fatalf("%s: %s: %v", budgetFile, fields[0], err)
			}
		}
		budgets[fields[0]] = budget
	}
	return budgets
}
