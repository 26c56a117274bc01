package maintenance_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func ignoring(part worker.Part, guards ...string) maintenance.Request {
	return maintenance.Request{Parts: []worker.Part{part}, Ignore: guards}
}

func (l *lake) rename(from, to string) {
	l.t.Helper()
	_, err := l.cat.RenameTable(l.t.Context(), ledger.Change{}, "", ident(from), ident(to))
	l.check(err)
}

// recreate drops t without a purge, and creates it again at the same location.
func (l *lake) recreate() {
	l.t.Helper()
	l.pass(time.Hour)
	_, err := l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("t"), false)
	l.check(err)
	l.create("t", nil)
}

func (l *lake) exists(location string) bool {
	_, err := os.Stat(path(location))
	return err == nil
}

func TestFilesFromBeforeTheTableAreNoOrphans(t *testing.T) {
	t.Parallel()
	inSite(t, func(_ *testing.T, s *site) {
		l := &lake{site: s}
		var earlier []string
		for i := range 150 {
			earlier = append(earlier, l.write(fmt.Sprintf("%s/ns/t/data/%s%d.parquet", s.root, byWriter, i), nil))
		}
		l.pass(time.Hour)
		l.location, l.node = s.create("t", nil), &node{name: "a", work: l.work}
		s.start(l.node)
		l.withoutDelay()
		current := l.overwrite("", earlier[0])
		l.write(l.location+"/data/"+byWriter+"orphan.parquet", nil)
		l.pass(4 * day)
		for range 2 {
			l.expect(worker.Orphans, "orphans done", "kept 149 files from before the table", "--only orphans --ignore older-than-table")
		}
		l.wantData(current.files(), earlier)

		l.contains(l.maintain(ignoring(worker.Orphans, "older-than-table")), "orphans skipped", "--ignore most-files-unused")

		// One run with --ignore is enough, even if orphans from an earlier run still wait for deletion. Later runs without --ignore don't restart
		// the delete delay.
		l.configure(maintenance.SettingsChange{DeleteDelay: new(7 * day)})
		l.write(l.location+"/data/"+byWriter+"second.parquet", nil)
		l.pass(4 * day)
		l.expect(worker.Orphans, "found 1 orphan file")
		l.contains(l.maintain(ignoring(worker.Orphans, "older-than-table", "most-files-unused")), "found 150 orphan files")
		l.pass(6 * day)
		l.expect(worker.Orphans, "deleted 0 files")
		l.pass(2 * day)
		l.expect(worker.Orphans, "deleted 150 files")
		l.wantData(current.files(), earlier[:1])
	})
}

func TestSuccessorExpiresAndSparesTheDroppedTable(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		taken := l.overwrite("")
		l.recreate()
		l.overwrite("")
		l.pass(time.Hour)
		dropped := l.files()
		l.recreate()
		l.set("write.metadata.previous-versions-max", "1")
		old := l.overwrite("", taken.data)
		current := l.overwrite("")
		l.pass(6 * day)
		l.expect(worker.Expire, "expire done", "expired 1 snapshot")
		for range 2 {
			l.contains(l.maintain(maintenance.Request{Parts: []worker.Part{worker.Orphans}, Force: true}), "orphans done", "--ignore older-than-table,other-table")
		}
		for _, location := range append(dropped, current.files()...) {
			if !l.exists(location) {
				t.Errorf("%s was deleted", location)
			}
		}
		if l.exists(old.data) {
			t.Error("the expired data file of the successor is still there")
		}
		for range 2 {
			l.maintain(ignoring(worker.Orphans, "older-than-table", "other-table"))
		}
		l.wantData(current.files())
	})
}

func TestLiveFileBehindALinkStays(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		elsewhere := t.TempDir()
		mounted, linked := l.write(l.location+"/data/"+byWriter+"mounted.parquet", nil), l.write(l.location+"/data/"+byWriter+"linked.parquet", nil)
		l.check(os.Symlink(path(linked), filepath.Join(elsewhere, "other-name.parquet")))
		l.overwrite("", mounted, linked)
		current := l.overwrite("", "file:///mnt/of/the/client/t/data/"+byWriter+"mounted.parquet", "file://"+elsewhere+"/other-name.parquet")
		l.pass(6 * day)
		for range 2 {
			l.maintain(only(worker.Expire, worker.Orphans))
		}
		l.wantData(current.files(), []string{mounted, linked})
	})
}

func TestExpiryKeepsFilesWhileAnotherTableUsesThem(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(l *lake, asOther func(func()))
		stays  bool
	}{
		"its snapshot expires": {func(l *lake, asOther func(func())) { asOther(func() { l.expect(worker.Expire, "expired 1 snapshot") }) }, false},
		"it is purged":         {func(l *lake, _ func(func())) { l.drop("other") }, false},
		"it is dropped": {func(l *lake, _ func(func())) {
			l.try(l.cat.DropTable(l.t.Context(), ledger.Change{}, "", ident("other"), false))
			l.trimAfter(8 * day)
		}, true},
		"it is unregistered": {func(l *lake, _ func(func())) {
			l.try(l.cat.UnregisterTable(l.t.Context(), ledger.Change{}, "", ident("other")))
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				l.withoutDelay()
				l.pass(time.Hour)
				lent, unused, asOther := l.overwrite(""), l.overwrite(""), l.withOther()
				l.overwrite("")
				asOther(func() { l.overwrite("", lent.data); l.overwrite("") })
				l.pass(6 * day)
				l.contains(l.maintain(ignoring(worker.Expire, "other-table")), "expire done", "kept 1 file that another table may need")
				if !l.exists(lent.data) || l.exists(unused.data) {
					t.Fatalf("the expiry has left %v", l.files())
				}
				c.change(l, asOther)
				l.trimAfter(time.Hour)
				for range 2 {
					l.expect(worker.Orphans, "orphans done")
				}
				if l.exists(lent.data) != c.stays {
					t.Errorf("the file exists: %t", !c.stays)
				}
			})
		})
	}
}

// lend creates the table "copy", and commits a snapshot to it that refers to a data file of t.
func (l *lake) lend(file string) {
	l.t.Helper()
	source := l.location
	l.location = l.create("copy", nil)
	l.rename("t", "source")
	l.rename("copy", "t")
	l.overwrite("", file)
	l.rename("t", "copy")
	l.rename("source", "t")
	l.location = source
}

func TestUseOutlastsARegisterWithOverwrite(t *testing.T) {
	t.Parallel()
	for _, replaced := range [][]string{{"t"}, {"copy"}, {"t", "copy"}} {
		inLake(t, func(t *testing.T, l *lake) {
			lent := l.overwrite("")
			l.lend(lent.data)
			for _, name := range replaced {
				stored, err := l.cat.LoadTable(t.Context(), "", ident(name), catalog.LoadOptions{})
				l.check(err)
				file := l.write(stored.Location+"/metadata/00009-copy.metadata.json", bytes.Join(stored.Metadata, nil))
				_, err = l.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident(name), MetadataLocation: file, Overwrite: true})
				l.check(err)
				l.try(l.schedule.Adopt(t.Context(), ledger.Change{}, "", ident(name), false))
			}
			l.purgeLender(lent)
		})
	}
}

// purgeLender purges t. It checks that the data file of the given snapshot survives, because another table uses that file.
func (l *lake) purgeLender(lent snapshot) {
	l.t.Helper()
	unused := l.overwrite("")
	l.drop("t")
	if l.trimAfter(0); !l.exists(lent.data) || l.exists(unused.data) {
		l.t.Fatalf("the purge has left %v", l.files())
	}
}

func TestNodeDeletesNoFileOfABorrowerThatTheWorkerNames(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		l.withoutDelay()
		lent, _ := l.twoOldSnapshots()
		l.lend(lent.data)
		l.replaceNode(func(reply *worker.Reply) { reply.Files = nil })
		l.expect(worker.Expire, "expire done")
		if !l.exists(lent.data) || l.exists(lent.list) {
			t.Errorf("the run has left %v", l.files())
		}
	})
}

// fork captures the table's current version, and returns a function. The returned function writes the metadata file that another catalog
// would commit on top of the captured version.
func fork(l *lake) func() {
	now, meta := l.load()
	head, _ := meta.CurrentSnapshotID()
	return func() {
		at := l.log.NowMs()
		doc := fmt.Sprintf(`{"format-version":2,"table-uuid":%q,"location":%q,"last-sequence-number":99,"last-updated-ms":%d,"last-column-id":2,
			"current-schema-id":0,"schemas":[%s],"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],"last-partition-id":999,
			"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],"current-snapshot-id":99,
			"snapshots":[{"snapshot-id":99,"parent-snapshot-id":%d,"sequence-number":99,"timestamp-ms":%[3]d,
				"manifest-list":"%[2]s/l","summary":{"operation":"append"}}],
			"metadata-log":[{"timestamp-ms":%[6]d,"metadata-file":%[7]q}]}`,
			meta.UUID(), l.location, at, schema, head, meta.LastUpdatedMs(), now.MetadataLocation)
		l.write(strings.TrimSuffix(now.MetadataLocation, filepath.Base(now.MetadataLocation))+"00003-other.metadata.json", []byte(doc))
	}
}

func TestOwnCommitsHideNoOtherCatalog(t *testing.T) {
	t.Parallel()
	const compaction = `,"operation":"replace","floeberg.maintenance":"compact"`
	for name, tc := range map[string]struct {
		history func(*lake)
		outcome string
	}{
		"compaction follows": {func(l *lake) { fork(l)(); l.overwrite(compaction); l.overwrite(compaction) }, "--ignore other-catalog"},
		"long after a commit here": {func(l *lake) {
			commit := fork(l)
			l.overwrite("")
			l.pass(time.Hour)
			commit()
			l.overwrite("")
		}, "--ignore other-catalog"},
		"a client follows here": {func(l *lake) { fork(l)(); l.overwrite("") }, "--ignore other-catalog"},
		"a failed commit is repeated": {func(l *lake) {
			now, _ := l.load()
			fork(l)()
			l.check(os.Rename(path(l.location+"/metadata/00003-other.metadata.json"), path(strings.Replace(now.MetadataLocation, "/00002-", "/00003-", 1))))
			l.overwrite(compaction)
			l.overwrite("")
		}, "expire done"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				l.overwrite("")
				l.overwrite("")
				tc.history(l)
				l.pass(6 * day)
				l.expect(worker.Expire, tc.outcome)
			})
		})
	}
}
