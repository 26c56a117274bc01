package catalog

import (
	"fmt"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// replacing returns a commit like CREATE OR REPLACE TABLE: its snapshot has no parent, and it has no requirement on the branch main.
func (m *maintainedTable) replacing(id int64) CommitTable {
	removal := commit(m.t, m.id, `[]`, `[{"action":"remove-snapshot-ref","ref-name":"main"}]`)
	empty, _, err := iceberg.Apply(m.t.Context(), iceberg.Env{NowMs: time.Now().UnixMilli()}, m.load(), nil, removal.Updates)
	req := m.prepareOn(succeeded(empty, err), id, "main", false)
	req.Requirements = nil
	return req
}

func TestReplacementFollowsMaintenance(t *testing.T) {
	t.Parallel()
	for _, version := range []int{2, 3} {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			t.Parallel()
			m := newMaintainedTable(t, version)
			late, later := m.replacing(6), m.replacing(7)
			succeeded(m.commit(t.Context(), m.merging()))
			for range 2 {
				succeeded(m.commit(t.Context(), late))
			}
			_, err := m.commit(t.Context(), later) // It has missed a client's commit too.
			wantKind(t, err, ledger.KindCommitFailed)
			m.c.janitorIdle(t)
			main, _ := m.load().CurrentSnapshotID()
			m.checkFiles(main, 6)
		})
	}
}
