package catalog

import (
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/ledger"
)

// marked returns a copy of req with additional members in the summary of its snapshot.
func marked(t testing.TB, req CommitTable, members string) CommitTable {
	t.Helper()
	return rewritten(t, req, `"engine":"x"`, `"engine":"x",`+members)
}

// A mark is an entry in a snapshot's summary by which a writer recognizes its own commits. An append is late if other commits came after the
// snapshot on which it is based. If one of those commits has the same mark, the late append gets a conflict.
func TestMarkedAppendsHappenOnce(t *testing.T) {
	t.Parallel()
	flink := func(job, operator string, checkpoint int) string {
		return fmt.Sprintf(`"flink.job-id":%q,"flink.operator-id":%q,"flink.max-committed-checkpoint-id":"%d"`, job, operator, checkpoint)
	}
	const stream = `"spark.sql.streaming.epochId":"3","spark.sql.streaming.queryId":`
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	for i, test := range []struct {
		first, late string
		rebased     bool
	}{
		{`"published-wap-id":"a","source-snapshot-id":"41"`, `"published-wap-id":"a","source-snapshot-id":"42"`, false},
		{`"published-wap-id":"a","source-snapshot-id":"41"`, `"published-wap-id":"b","source-snapshot-id":"42"`, true},
		{`"wap.id":"a"`, `"published-wap-id":"a"`, false},
		{`"source-snapshot-id":"42"`, `"source-snapshot-id":"42"`, false},
		{`"k":"v"`, `"source-snapshot-id":"2"`, false}, // the source itself became current
		{flink("j", "o", 7), flink("j", "o", 7), false},
		{flink("j", "o", 8), flink("j", "o", 7), false},
		{flink("j", "o", 7), flink("k", "o", 7), true},
		{flink("j", "o", 7), flink("j", "p", 7), true},
		{`"kafka.connect.offsets.control.a":"{\"0\":12}"`, `"kafka.connect.offsets.control.a":"{\"0\":14}"`, false},
		{`"kafka.connect.offsets.control.a":"{\"0\":12}"`, `"kafka.connect.offsets.control.b":"{\"0\":12}"`, true},
		{stream + `"q"`, stream + `"q"`, false},
		{stream + `"q"`, stream + `"r"`, true},
		{`"etl.Batch-Id":"7"`, `"etl.Batch-Id":"7"`, false},
		{`"etl.Batch-Id":"7"`, `"etl.Batch-Id":"8"`, true},
		{`"app-id":"a","partitions.batch=1":"added-records=10"`, `"app-id":"a","partitions.batch=1":"added-records=10"`, true},
	} {
		a := s.appendable(c, 2, fmt.Sprint("t", i))
		// The writer has seen its mark in the first snapshot, so that snapshot causes no conflict.
		if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", marked(t, a.onto(a.seen(c), 1), test.late)); err != nil {
			t.Fatal(err)
		}
		seen := a.seen(c)
		if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", marked(t, a.onto(seen, 2), test.first)); err != nil {
			t.Fatal(err)
		}
		a.append(c, seen, 3)
		_, err := c.CommitTable(t.Context(), ledger.Change{}, "", marked(t, a.onto(seen, 4), test.late))
		switch {
		case err == nil && test.rebased:
			a.check(c, 1, 2, 3, 4)
		case ledger.KindOf(err) == ledger.KindCommitFailed && !test.rebased:
			a.check(c, 1, 2, 3)
		default:
			t.Errorf("%s after %s: %v", test.late, test.first, err)
		}
	}
}

// If an append has missed a snapshot that was removed since, the catalog can't compare their marks. So an append with a mark gets a
// conflict.
func TestMarkOfRemovedSnapshot(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	a := s.appendable(c, 2, "t")
	empty := a.seen(c)
	a.append(c, empty, 1)
	a.append(c, empty, 2)
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", commit(t, a.id, `[]`, `[{"action":"remove-snapshots","snapshot-ids":[1]}]`)); err != nil {
		t.Fatal(err)
	}
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", marked(t, a.onto(empty, 3), `"published-wap-id":"a"`))
	wantKind(t, err, ledger.KindCommitFailed)
	a.append(c, empty, 4)
}

// A late append gets a conflict if another append has added the same data file meanwhile. This also holds after a
// compaction, if the path is spelled differently, and on a node that did not commit the other append.
func TestDataFileIsAddedOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	leader := s.node()
	mustNamespace(t, leader, "ns")
	a := s.appendable(leader, 2, "t")
	a.append(leader, a.seen(leader), 1)
	seen := a.seen(leader)
	adding, merging := *a, *a
	adding.file, merging.merges = "s3://lake/imported.parquet", true
	adding.append(leader, seen, 2)
	merging.append(leader, a.seen(leader), 3)
	for i, c := range []*Catalog{leader, s.node()} {
		for range 2 {
			_, err := c.CommitTable(t.Context(), ledger.Change{}, "", adding.onto(seen, 4))
			wantKind(t, err, ledger.KindCommitFailed)
			adding.file = strings.Replace(adding.file, "s3:", "s3a:", 1)
		}
		a.append(c, seen, int64(5+i))
	}
}

// If two appends in one batch have the same file or the same mark, one of them gets a conflict.
func TestRepeatsInOneBatch(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	a := s.appendable(c, 2, "t")
	empty := a.seen(c)
	adding := *a
	adding.file = "s3://lake/imported.parquet"
	const mark = `"published-wap-id":"a"`
	pairs := [][2]CommitTable{
		{adding.onto(empty, 2), adding.onto(empty, 3)},
		{marked(t, a.onto(empty, 4), mark), marked(t, a.onto(empty, 5), mark)},
	}
	outcomes := []chan error{make(chan error, 2), make(chan error, 2)}
	s.log.ahead(func(*command.Transaction) {
		for i, pair := range pairs {
			for _, req := range pair {
				go func() {
					_, err := c.CommitTable(t.Context(), ledger.Change{}, "", req)
					outcomes[i] <- err
				}()
			}
		}
		awaitWaiting(t, c, 4)
	})
	a.append(c, empty, 1)
	for _, outcome := range outcomes {
		if kinds := ledger.KindOf(<-outcome) + ledger.KindOf(<-outcome); kinds != ledger.KindCommitFailed {
			t.Errorf("the refusals of a pair are %q, want one conflict", kinds)
		}
	}
	if got := a.seen(c).Snapshots; len(got) != 3 {
		t.Errorf("the table has the snapshots %+v", got)
	}
}
