package catalog

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Maintenance commits and stream commits are rebased over each other, and neither gets a conflict.
func TestStreamAndMaintenanceFollowEachOther(t *testing.T) {
	t.Parallel()
	for _, version := range []int{2, 3} {
		t.Run(fmt.Sprint(version), func(t *testing.T) {
			t.Parallel()
			s, random := newStreamedTable(t, version), rand.New(rand.NewPCG(51, uint64(version)))
			checkpoint := func() *streamChange {
				if random.IntN(4) == 0 {
					return s.deletion(random.IntN(6))
				}
				return s.upsert(random.IntN(6), random.IntN(6), random.IntN(6), random.IntN(6))
			}
			for round := range 12 {
				maintenance := s.write(s.maintenance([]string{iceberg.DeletesWork, "compact"}[round%2]))
				for range round % 3 {
					s.send(checkpoint())
				}
				late := checkpoint()
				late.merge = round%4 > 1
				s.write(late)
				for _, c := range []*streamChange{maintenance, maintenance, late, late} {
					s.send(c)
				}
			}
		})
	}
}

// deleteByPosition returns a commit that removes the row with the given key by a position delete.
func (s *streamedTable) deleteByPosition(key int) *streamChange {
	c := s.deletion(key)
	live, _ := s.scan()
	for _, row := range live {
		if row.key == key {
			c.added[0] = s.file(positionDeletes, row)
		}
	}
	return c
}

func TestMaintenanceFollowsPositionDeletesOfMissedFiles(t *testing.T) {
	t.Parallel()
	s := newStreamedTable(t, 2)
	compaction := s.write(s.maintenance("compact"))
	s.send(s.upsert(1, 7))
	s.send(s.deleteByPosition(1))
	s.send(compaction)
}

// otherCommits are commits that don't qualify as stream commits. Each conflicts with a maintenance commit, regardless of their order.
var otherCommits = map[string]func(*streamedTable) *streamChange{
	"position deletes for an old file": func(s *streamedTable) *streamChange { return s.deleteByPosition(3) },
	"position deletes for several files": func(s *streamedTable) *streamChange {
		c, old := s.upsert(8, 8), s.deleteByPosition(3).added[0]
		both := c.added[2]
		s.rows[both.Path] = append(s.rows[both.Path], s.rows[old.Path]...)
		both.ReferencedFile, both.Bounds = "", [2][]manifest.Pair[string]{{{ID: filePathID, Value: c.added[0].Path}}, {{ID: filePathID, Value: "z"}}}
		c.upserted[3] = -1
		return c
	},
	"files removed":  func(s *streamedTable) *streamChange { return s.overwriteAll(true) },
	"files left out": func(s *streamedTable) *streamChange { return s.overwriteAll(false) },
	"old sequence number": func(s *streamedTable) *streamChange {
		c := s.deletion(9)
		c.added[0].SequenceNumber = 2
		return c
	},
	"key that the schema lacks": func(s *streamedTable) *streamChange {
		c := s.deletion(1)
		c.added[0].EqualityIDs = []int64{99}
		return c
	},
}

// overwriteAll returns a commit that replaces all rows. If the parameter listed is true, the commit's manifests list the removed files as
// deleted. Otherwise they omit those files.
func (s *streamedTable) overwriteAll(listed bool) *streamChange {
	c := s.upsert(0)
	c.merge, c.status = true, func(*manifest.Record) (manifest.Status, bool) { return manifest.FileDeleted, listed }
	c.upserted[1], c.upserted[2], c.upserted[3] = -1, -1, -1
	return c
}

func TestOtherCommitsConflictWithMaintenance(t *testing.T) {
	t.Parallel()
	for name, other := range otherCommits {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for version, work := range map[int]string{2: "compact", 3: iceberg.DeletesWork} {
				for first := range 2 {
					s := newStreamedTable(t, version)
					both := []*streamChange{s.write(s.maintenance(work)), s.write(other(s))}
					s.send(both[first])
					wantKind(t, s.try(both[1-first]), ledger.KindCommitFailed)
				}
			}
		})
	}
}

func TestLateStreamCommitIsRefused(t *testing.T) {
	t.Parallel()
	for name, prepare := range map[string]func(*streamedTable, *streamChange){
		"own sequence number": func(s *streamedTable, late *streamChange) { late.added[1].SequenceNumber = 4; s.write(late) },
		"own row ids":         func(s *streamedTable, late *streamChange) { late.added[0].FirstRowID = 9; s.write(late) },
		"needs the conflict":  func(s *streamedTable, late *streamChange) { s.write(late).req.Rebase = RebaseNever },
		"append first": func(s *streamedTable, late *streamChange) {
			s.write(late).req.Rebase = RebaseAlways
			other := s.upsert(7)
			other.summary, other.added = map[string]string{"operation": "append"}, other.added[:1]
			s.send(other)
			wantKind(s.t, s.try(late), ledger.KindCommitFailed)
		},
		"overwrite that claims to be maintenance first": func(s *streamedTable, late *streamChange) {
			s.write(late)
			other := s.upsert(7)
			other.summary = map[string]string{"operation": "overwrite", iceberg.MaintenanceKey: iceberg.DeletesWork, "added-data-files": "1"}
			s.send(other)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newStreamedTable(t, 3)
			late := s.upsert(1, 2)
			prepare(s, late)
			s.send(s.maintenance("compact"))
			wantKind(t, s.try(late), ledger.KindCommitFailed)
		})
	}
}

// If compacted files inherit their sequence number, the compaction gets a conflict with a stream commit. After a rebase, the files would be
// newer than the stream's equality deletes, so those deletes would not apply to them.
func TestCompactionWithNewSequenceNumberConflictsWithStream(t *testing.T) {
	t.Parallel()
	s := newStreamedTable(t, 2)
	compaction := s.maintenance("compact")
	compaction.added[0].SequenceNumber = -1
	s.write(compaction)
	s.send(s.upsert(1))
	wantKind(t, s.try(compaction), ledger.KindCommitFailed)
}
