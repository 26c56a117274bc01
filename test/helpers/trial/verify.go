package trial

import (
	"net/http"
	"time"

	"github.com/floeberg/floeberg/test/helpers/await"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// Expectation is the effect of a fault that clients may notice.
type Expectation int

const (
	// NoFailure means that every request must succeed as if there was no fault.
	NoFailure Expectation = iota
	// Trouble means that requests may be refused or have an unknown outcome. The error response must correctly say which of the two happened.
	Trouble
)

// Verify waits until all nodes are ready, and stops the load. It checks that all responses were valid, that the history
// is linearizable, that no acknowledged change is lost, that all nodes have the same state, and that all metadata files
// exist.
func (tr *Trial) Verify(expect Expectation) {
	t, c, l := tr.t, tr.cluster, tr.Load
	t.Helper()
	tr.must(c.AwaitReady(Context(t)))
	tr.Stop()
	if _, err := l.Last(Context(t), c.Client()); err != nil {
		t.Error(err)
	}
	report := l.Report()
	t.Log(report)
	tr.reportErrors("wrong answer", report.Wrong)
	if expect == NoFailure {
		tr.reportErrors("failed request", report.Failed)
	}
	began := time.Now()
	if err := l.History.Check(await.Timeout); err != nil {
		t.Error(err)
	}
	t.Logf("checked %d operations in %s", l.History.Len(), time.Since(began).Round(time.Millisecond))
	if gaps := tr.Gaps(); len(gaps) > 0 {
		t.Logf("longest time without a write after each fault: %v", gaps)
	}
	if err := c.Verify(Context(t)); err != nil {
		t.Error(err)
	}
	tr.verifyFiles()
}

func (tr *Trial) reportErrors(what string, errs []error) {
	tr.t.Helper()
	for i, err := range errs {
		if i == 10 {
			tr.t.Errorf("… %d in total: %s", len(errs), what)
			return
		}
		tr.t.Errorf("%s: %v", what, err)
	}
}

// verifyFiles checks that the metadata file of every table exists.
func (tr *Trial) verifyFiles() {
	t, c := tr.t, tr.cluster
	t.Helper()
	ctx, all := Context(t), c.Client()
	store, err := c.Store()
	tr.must(err)
	defer store.Close()
	paths, err := c.Tables(ctx, tr.Load.Namespace())
	tr.must(err)
	for _, path := range paths {
		res, err := all.Do(ctx, client.Request{Method: http.MethodGet, Path: path})
		tr.must(err)
		table, err := res.Table()
		tr.must(err)
		if found, err := store.Exists(ctx, table.MetadataLocation); err != nil || !found {
			t.Errorf("metadata file of %s, %s: exists: %v, %v", path, table.MetadataLocation, found, err)
		}
	}
}
