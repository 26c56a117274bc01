package maintenance_test

import (
	"testing"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// An undo must not leave an ancestor of main in the table if a snapshot between that ancestor and main has expired. Before Iceberg 1.10,
// Java's expiry treats such an ancestor as rolled back, and deletes the files that the ancestor has added.
func TestUndoLeavesNoAncestorBehindAGap(t *testing.T) {
	t.Parallel()
	for name, afterExpiry := range map[string]bool{"to a moment before the expiry": false, "to a moment after it": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				first, early := l.overwrite(""), l.pointInTime()
				l.overwrite("")
				last, late := l.overwrite(""), l.pointInTime()
				l.pass(6 * day)
				if l.expect(worker.Expire, "expired 2 snapshots"); afterExpiry {
					late = l.pointInTime()
				}
				l.check(l.undo(early))
				l.wantSnapshots(last.id, first.id)
				returned := l.pointInTime()
				l.check(l.undo(late))
				l.wantSnapshots(last.id)

				l.pass(2 * day)
				l.check(l.undo(returned))
				l.wantSnapshots(last.id, first.id)
			})
		})
	}
}

func TestBorrowedFileStaysWhileItsSnapshotCanReturn(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		lent := l.overwrite("")
		l.overwrite("")
		l.pass(6 * day)
		l.expect(worker.Expire, "expired 1 snapshot")
		l.pass(day)
		source, copied := l.location, l.create("copy", nil)
		swap := func(out, in, location string) {
			l.rename("t", out)
			l.rename(in, "t")
			l.location = location
		}
		swap("source", "copy", copied)
		good, then := l.overwrite("", lent.data), l.pointInTime()
		l.maintain(only(worker.Manifests))
		wrong := l.expireBehind()
		l.maintain(only(worker.Expire))
		swap("copy", "source", source)
		l.pass(2 * day)
		l.expect(worker.Expire, "expire done", "kept 1 file that another table may need")

		swap("source", "copy", copied)
		l.check(l.undo(catalog.Undo{Path: catalog.Path{"ns", "t"}, To: then.To}))
		if l.wantSnapshots(wrong.id, good.id); !l.exists(lent.data) {
			t.Error("the snapshot has returned without its data file")
		}
	})
}
