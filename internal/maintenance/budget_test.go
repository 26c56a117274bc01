package maintenance_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// TestWholeRunReadsAhead has the budget for all parts together, so one step that reads its files one at a time exceeds it.
func TestWholeRunReadsAhead(t *testing.T) {
	t.Parallel()
	inDistantLake(t, "get", func(t *testing.T, l *lake, requests *traffic) {
		const appends, budget = 64, 12
		for id := range int64(appends) {
			l.add(l.dataFile(&id))
		}
		l.contains(l.maintain(only(worker.AllParts()...)), "compacted 64 data files", "expire done", "orphans done")
		if got := requests.counts(); got.inARow > budget {
			t.Errorf("the reads are %+v, want at most %d in a row", got, budget)
		}
	})
}
