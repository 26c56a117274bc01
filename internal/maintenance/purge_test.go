package maintenance_test

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/tasks"
	"github.com/floeberg/floeberg/test/helpers/manifesttest"
)

func TestPurgeDeletesWhatTheTableRefersTo(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.create("events", nil)
		archive := s.create("events-archive", nil)
		s.fill("events-archive", archive, 2, 3)
		stays := s.files()
		// In the purged table's directory, only unreferenced files remain.
		stays = slices.DeleteFunc(stays, func(f string) bool { return strings.HasPrefix(f, s.root+"/ns/events/") })
		s.fill("events", s.root+"/ns/events", 7, 5)
		stays = append(stays, s.write(s.root+"/ns/events/data/nobody-knows.parquet", nil), s.write(s.root+"/ns/events/metadata/nobody-knows.avro", nil))

		s.drop("events")
		if i := s.task(); i.Status != tasks.Waiting || i.Kind != state.TaskKindPurge || i.Principal != "somebody" ||
			i.Warehouse != "default" || !slices.Equal(i.Namespace, []string{"ns"}) || i.Name != "events" || i.Created.IsZero() || !i.Finished.IsZero() {
			t.Errorf("the new task is %+v", i)
		}
		s.start(&node{name: "a"})
		done := s.awaitDone()
		s.wantFiles(stays)
		// The total is 35 data and delete files, 7 manifests, 7 manifest lists, 2 statistics files and 9 metadata files.
		// The metadata files come from the creation, the 7 snapshots and the statistics commit.
		if done.FilesDeleted != 35+7+7+2+9 || done.FilesKept != 0 || done.Finished.IsZero() || done.Failures != 0 || done.Node != "" {
			t.Errorf("the task ended as %+v", done)
		}
		if _, err := s.cat.LoadTable(t.Context(), "", ident("events-archive"), catalog.LoadOptions{}); err != nil {
			t.Error(err)
		}
	})
}

func TestPurgeStaysBelowTheLocation(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		location := s.create("t", nil)
		other := s.create("t_other", nil)
		s.fill("t_other", other, 1, 2)
		stays := append(slices.DeleteFunc(s.files(), func(f string) bool { return strings.HasPrefix(f, location+"/") }),
			// This data file is outside the table, in a directory that was never one of the table's locations.
			s.write(s.root+"/elsewhere/1.parquet", nil))
		foreign := func(name string) string {
			i := slices.IndexFunc(stays, func(f string) bool { return strings.HasPrefix(f, other+"/metadata/"+name) })
			return stays[i]
		}
		// Write a manifest that lists other tables' files, and a manifest list that refers to another table's manifest.
		m := s.write(location+"/metadata/m.avro", manifesttest.Manifest(1, []manifesttest.Entry{
			{Path: s.write(location+"/data/own.parquet", nil)},
			{Path: s.root + "/elsewhere/1.parquet"},
			{Path: other + "/data/p=0%2F/stranger.parquet"},
			{Path: location + "/../t_other/metadata/x.avro"},
			{Path: location + "//data/own.parquet"},
			{Path: location},
			{Path: location + "/"},
			{Path: "s3://bucket/x"},
			{Path: "not a location"},
			{Path: s.write(location+"/data/removed.parquet", nil), Removed: true},
		}))
		stays = append(stays, location+"/data/removed.parquet")
		list := s.write(location+"/metadata/list.avro", manifesttest.List(1, []manifesttest.File{
			{Path: m}, {Path: foreign("1-m0-")},
		}))
		s.addSnapshot("t", 1, list)
		s.addSnapshot("t", 2, foreign("snap-1-"))
		s.drop("t")
		s.start(&node{name: "a"})
		done := s.awaitDone()
		s.wantFiles(stays)
		if done.FilesKept != 9 || done.FilesDeleted != 1+1+1+3 {
			t.Errorf("the task ended as %+v", done)
		}
	})
}

func TestPurgeInAllOwnFolders(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.create("other", map[string]string{"write.data.path": s.root + "/shared"})
		stays := s.files()
		old := s.create("t", map[string]string{"write.data.path": s.root + "/data", "write.object-storage.path": s.root + "/shared"})
		stays = append(stays, s.write(s.root+"/shared/unknown.parquet", nil), s.write(s.root+"/data/unknown.parquet", nil))
		entries := []manifesttest.Entry{{Path: s.write(s.root+"/shared/1.parquet", nil)}, {Path: s.root + `/data/p=..\..\x/1.parquet`}}
		// Writers put the names and values of partitions into paths without escaping.
		for _, name := range []string{"1", "order#=1/1", "paid?=true/1", `p=dom\user/1`, `p=end\/1`, "p=a%2Fb/1", "/2"} {
			entries = append(entries, manifesttest.Entry{Path: s.write(s.root+"/data/"+name, nil)})
		}
		m := s.write(old+"/metadata/m.avro", manifesttest.Manifest(1, entries))
		s.commit("t", `[{"action":"set-location","location":"`+s.root+`/new"}]`)
		s.addSnapshot("t", 1, s.write(s.root+"/new/metadata/list.avro", manifesttest.List(1, []manifesttest.File{{Path: m}})))
		s.drop("t")
		s.start(&node{name: "a"})
		if done := s.awaitDone(); done.FilesKept != 1 {
			t.Errorf("the task ended as %+v", done)
		}
		s.wantFiles(stays)
		v, err := s.log.State()
		if err != nil {
			t.Fatal(err)
		}
		defer v.Close()
		if ended, err := v.Empty(state.PurgesBelow(s.root)); err != nil || !ended {
			t.Errorf("a folder is still marked as being purged; %v", err)
		}
	})
}

func TestPurgeOfMetadataFilesThatLeftTheLog(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		// A table that was dropped without a purge has left its files at the same location.
		s.create("t", nil)
		if _, err := s.cat.DropTable(t.Context(), ledger.Change{}, "", ident("t"), false); err != nil {
			t.Fatal(err)
		}
		stays := s.files()
		s.create("t", map[string]string{"write.metadata.previous-versions-max": "3"})
		for i := range 10 {
			s.commit("t", `[{"action":"set-properties","updates":{"i":"`+strconv.Itoa(i)+`"}}]`)
		}
		s.drop("t")
		s.start(&node{name: "a"})
		if done := s.awaitDone(); done.FilesDeleted != 11 {
			t.Errorf("the task ended as %+v", done)
		}
		s.wantFiles(stays)
	})
}

func TestPurgeWithoutGarbageCollection(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		location := s.create("t", map[string]string{"gc.enabled": "false"})
		s.fill("t", location, 3, 4)
		data := slices.DeleteFunc(s.files(), func(f string) bool { return !strings.HasPrefix(f, location+"/data/") })
		s.drop("t")
		s.start(&node{name: "a"})
		s.awaitDone()
		s.wantFiles(data)
	})
}

// Tables of format version 1 may name their manifests in the metadata itself.
func TestPurgeOfEmbeddedManifests(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		location := s.create("t", map[string]string{"format-version": "1"})
		m := s.write(location+"/metadata/m.avro", manifesttest.Manifest(1, []manifesttest.Entry{{Path: s.write(location+"/data/1.parquet", nil)}}))
		s.commit("t", `[{"action":"add-snapshot","snapshot":{"snapshot-id":1,"timestamp-ms":`+strconv.FormatUint(s.log.NowMs(), 10)+`,"manifests":["`+m+`"],"summary":{"operation":"append"}}}]`)
		s.drop("t")
		s.start(&node{name: "a"})
		s.awaitDone()
		s.wantFiles(nil)
	})
}

// If a manifest is unreadable, a purge keeps the manifest and the files that refer to the manifest. The task reports the failure, and
// continues once the manifest is repaired.
func TestPurgeOfUnreadableManifest(t *testing.T) {
	t.Parallel()
	for name, body := range map[string][]byte{
		"garbage":   []byte("no Avro file"),
		"cut":       manifesttest.Manifest(1, []manifesttest.Entry{{Path: "x"}})[:400],
		"no path":   manifesttest.Manifest(1, []manifesttest.Entry{{Path: ""}}),
		"encrypted": nil,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inSite(t, func(t *testing.T, s *site) {
				location := s.create("t", nil)
				file := s.write(location+"/data/lost.parquet", nil)
				broken := manifesttest.File{Path: s.write(location+"/metadata/broken.avro", body)}
				if body == nil {
					broken.Key = []byte("key")
				}
				good := s.write(location+"/metadata/good.avro", manifesttest.Manifest(1, []manifesttest.Entry{{Path: s.write(location+"/data/1.parquet", nil)}}))
				lists := []string{
					s.write(location+"/metadata/list1.avro", manifesttest.List(1, []manifesttest.File{{Path: good}})),
					s.write(location+"/metadata/list2.avro", manifesttest.List(2, []manifesttest.File{{Path: good}, broken})),
					s.write(location+"/metadata/list3.avro", manifesttest.List(3, []manifesttest.File{broken, {Path: good}})),
				}
				for i, list := range lists {
					s.addSnapshot("t", int64(i+1), list)
				}
				all := s.files()
				s.drop("t")
				s.start(&node{name: "a"})
				failed := s.await("to fail", func(i tasks.Info) bool { return i.Failures == 1 })
				if failed.Status != tasks.Waiting || !strings.Contains(failed.LastError, broken.Path) || failed.RetryAt.Before(time.Now()) || !failed.Finished.IsZero() {
					t.Errorf("the task failed as %+v", failed)
				}
				gone := []string{location + "/data/1.parquet", good, lists[0]}
				s.wantFiles(slices.DeleteFunc(all, func(f string) bool { return slices.Contains(gone, f) }))
				if body == nil {
					return // An encrypted manifest stays unreadable without its key.
				}
				s.write(broken.Path, manifesttest.Manifest(1, []manifesttest.Entry{{Path: file}}))
				s.awaitDone()
				s.wantFiles(nil)
			})
		})
	}
}

// A purge must keep a truncated manifest or manifest list, and report it. Avro can't detect a truncation at a block boundary. Only the counts
// in the manifest list or the snapshot summary reveal the loss.
func TestPurgeOfCutFile(t *testing.T) {
	t.Parallel()
	for _, cut := range []string{"manifest", "list"} {
		t.Run(cut, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				sound := l.overwrite("")
				lost := l.write(l.location+"/data/lost.parquet", nil)
				s := l.overwrite("", lost)
				file, rest, gone := s.manifest, manifesttest.Manifest(s.id, []manifesttest.Entry{{Path: s.data}}), append(sound.files(), s.data)
				if cut == "list" {
					file, rest, gone = s.list, manifesttest.List(s.id, nil), sound.files()
				}
				whole, err := os.ReadFile(path(file))
				l.check(err)
				l.write(file, rest)
				all := l.files()

				l.drop("t")
				ended := l.await("to end", func(i tasks.Info) bool { return i.Failures > 0 || i.Status == tasks.Done })
				if ended.Status != tasks.Waiting {
					t.Fatalf("the task ended as %+v", ended)
				}
				l.contains(ended.LastError, file+" can't be read", "counts 2", "were kept")
				l.wantFiles(slices.DeleteFunc(all, func(f string) bool { return slices.Contains(gone, f) }))

				l.write(file, whole)
				l.awaitDone()
				l.wantFiles(nil)
			})
		})
	}
}

// Each snapshot summary builds on the previous one, so all later summaries inherit a writer's miscount. The purge must report only one
// manifest list as damaged: the list of the first snapshot with a wrong summary.
func TestPurgeAfterAWrongSummary(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		location := s.create("t", nil)
		var lists []string
		for id := int64(1); id <= 20; id++ {
			lists = append(lists, s.write(fmt.Sprintf("%s/metadata/snap-%d.avro", location, id), manifesttest.List(id, nil)))
			s.commit("t", fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"parent-snapshot-id":%d,"sequence-number":%[1]d,"timestamp-ms":%[3]d,
				"manifest-list":%[4]q,"summary":{"operation":"delete","total-data-files":"%[5]d"}}}]`, id, id-1, s.log.NowMs(), lists[id-1], min(id-1, 1)))
		}
		s.drop("t")
		s.start(&node{name: "a"})
		if i := s.await("to fail twice", func(i tasks.Info) bool { return i.Failures == 2 }); !strings.HasPrefix(i.LastError, "damaged files (1)") || !strings.Contains(i.LastError, lists[1]) {
			t.Fatalf("the task has failed with: %s", i.LastError)
		}
		if err := os.Remove(path(lists[1])); err != nil {
			t.Fatal(err)
		}
		s.awaitDone()
		s.wantFiles(nil)
	})
}

// A purge reads manifest lists in batches. It reads a large manifest using the length recorded in the manifest list.
func TestPurgeOfLargeManifestAndManySnapshots(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		for range 20 {
			l.overwrite("")
		}
		last := l.write(l.location+"/data/last.parquet", nil)
		l.overwrite("", append(slices.Repeat([]string{l.location + "/data/" + strings.Repeat("x", 200)}, 5000), last)...)
		l.drop("t")
		l.awaitDone()
		l.wantFiles(nil)
	})
}

// A purge treats a missing file as already deleted, either by an attempt that crashed or by another client.
func TestPurgeOfMissingFiles(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		location := s.create("t", nil)
		s.fill("t", location, 4, 3)
		for _, f := range s.files() {
			if strings.Contains(f, "/snap-2-") || strings.Contains(f, "/1-m0-") || strings.Contains(f, "/p=0") {
				if err := os.Remove(path(f)); err != nil {
					t.Fatal(err)
				}
			}
		}
		s.drop("t")
		s.start(&node{name: "a"})
		s.awaitDone()
		for _, f := range s.files() {
			if !strings.Contains(f, "/data/p=1%2F/1-") && !strings.Contains(f, "/data/p=2%2F/1-") {
				t.Errorf("%s stays", f)
			}
		}
		gone := s.create("gone", nil)
		if err := os.RemoveAll(path(gone)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // so that the next task has a later timestamp
		s.drop("gone")
		s.awaitDone()
	})
}

func TestPurgeOfCompressedMetadata(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.fill("t", s.create("t", map[string]string{"write.metadata.compression-codec": "gzip"}), 2, 2)
		s.drop("t")
		s.start(&node{name: "a"})
		s.awaitDone()
		s.wantFiles(nil)
	})
}

// The drop returns before any file is deleted. A table with the same name and location can be created while the old
// files are being purged.
func TestTableMadeAnewWhilePurging(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.fill("t", s.create("t", nil), 2, 2)
		s.drop("t")
		before := s.files()
		location := s.create("t", nil)
		s.fill("t", location, 1, 2)
		stays := slices.DeleteFunc(s.files(), func(f string) bool { return slices.Contains(before, f) })
		s.start(&node{name: "a"})
		s.awaitDone()
		s.wantFiles(stays)
	})
}

// A table's files can't be registered while they are being purged. The catalog records the end of the purge, so a registration also
// fails if it read the files before the purge ended.
func TestRegisterMeetsPurge(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.create("t", nil)
		file := s.files()[0]
		register := func() error {
			_, err := s.cat.RegisterTable(t.Context(), ledger.Change{}, "", catalog.RegisterTable{Identifier: ident("again"), MetadataLocation: file})
			return err
		}
		ended := func() bool {
			v, err := s.log.State()
			if err != nil {
				t.Fatal(err)
			}
			defer v.Close()
			_, ok, err := v.Get(state.PurgesEndedKey())
			if err != nil {
				t.Fatal(err)
			}
			return ok
		}
		s.drop("t")
		if err := register(); ledger.KindOf(err) != ledger.KindAlreadyExists || ended() {
			t.Errorf("before the purge: %v", err)
		}
		s.start(&node{name: "a", deleting: func(*node, []string) error {
			if err := register(); ledger.KindOf(err) != ledger.KindAlreadyExists {
				t.Errorf("amid the purge: %v", err)
			}
			return nil
		}})
		s.awaitDone()
		if err := register(); ledger.KindOf(err) != ledger.KindNotFound || !ended() {
			t.Errorf("after the purge: %v", err)
		}
		s.write(file, nil)
		if err := register(); ledger.KindOf(err) == ledger.KindAlreadyExists {
			t.Errorf("the place is not free: %v", err)
		}
	})
}

// A metadata file that can't be read is kept, and the task's error names it.
func TestPurgeOfUnreadableMetadata(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		s.create("t", nil)
		file := s.write(s.files()[0], []byte("{}"))
		s.drop("t")
		s.start(&node{name: "a"})
		if i := s.await("to fail twice", func(i tasks.Info) bool { return i.Failures == 2 }); !strings.Contains(i.LastError, file) {
			t.Errorf("the error does not name the file: %s", i.LastError)
		}
		s.wantFiles([]string{file})
	})
}
