package maintenance_test

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/maintenance"
	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// idRow is a row of t. The column is optional, so that a file can have a null in spite of the table's schema.
type idRow struct {
	ID *int64 `parquet:"id,optional,id(1)"`
}

// dataFile writes a Parquet file with one row. Its entry shows all columns, so the planner does not open it.
func (l *lake) dataFile(id *int64) *manifest.Record {
	l.t.Helper()
	var body bytes.Buffer
	l.check(parquet.Write(&body, []idRow{{id}}))
	r := manifest.NewRecord()
	r.Path, r.Format, r.Records, r.Size = l.write(l.location+"/data/"+uuid.NewString()+".parquet", body.Bytes()), "PARQUET", 1, int64(body.Len())
	r.Counts[manifest.ColumnSize] = []manifest.Pair[int64]{{ID: 1, Value: 1}, {ID: 2, Value: 1}}
	return r
}

func (l *lake) dataFiles(ids ...int64) (files []*manifest.Record) {
	for _, id := range ids {
		files = append(files, l.dataFile(&id))
	}
	return files
}

func (l *lake) read(location string) *bytes.Reader {
	l.t.Helper()
	body, err := os.ReadFile(path(location))
	l.check(err)
	return bytes.NewReader(body)
}

func (l *lake) manifests() []manifest.Listed {
	l.t.Helper()
	_, t := l.load()
	id, _ := t.CurrentSnapshotID()
	head, ok := t.Snapshot(id)
	if !ok {
		return nil
	}
	list, err := manifest.ReadListed(l.read(head.ManifestList))
	l.check(err)
	return list
}

// add commits a snapshot that adds data files or delete files. Files with a partition belong to the second spec.
func (l *lake) add(files ...*manifest.Record) { l.addAs("overwrite", files...) }

func (l *lake) addAs(operation string, files ...*manifest.Record) {
	l.t.Helper()
	l.commit("t", l.prepareAdd(operation, len(files[0].Partition), files...))
}

// prepareAdd writes the manifests of a snapshot, and returns the updates of its commit.
func (l *lake) prepareAdd(operation string, spec int, files ...*manifest.Record) string {
	l.t.Helper()
	l.lastID++
	_, t := l.load()
	h, parent := manifest.ListHeader{Version: t.FormatVersion(), SnapshotID: l.lastID}, "null"
	if id, ok := t.CurrentSnapshotID(); ok {
		parent = fmt.Sprint(id)
	}
	h.SequenceNumber, _ = t.Numbers()
	layout, err := manifest.NewLayout(t, t.PartitionSpecs()[spec])
	l.check(err)
	w := layout.NewWriter(files[0].Content != 0, h.SnapshotID, h.SequenceNumber)
	for _, r := range files {
		l.check(w.Add(r))
	}
	body, listed, err := w.Finish(fmt.Sprintf("%s/metadata/"+byWriter+"%d-m0.avro", l.location, h.SnapshotID))
	l.check(err)
	l.write(listed.Path, body)
	body, _, err = manifest.ListOf(h, append(l.manifests(), listed))
	l.check(err)
	list := l.write(fmt.Sprintf("%s/metadata/snap-"+byWriter+"%d.avro", l.location, h.SnapshotID), body)
	return fmt.Sprintf(`[{"action":"add-snapshot","snapshot":{"snapshot-id":%d,"parent-snapshot-id":%s,"sequence-number":%d,"timestamp-ms":%d,
		"manifest-list":%q,"summary":{"operation":%q},"schema-id":%d}},{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%[1]d}]`,
		h.SnapshotID, parent, h.SequenceNumber, l.log.NowMs(), list, operation, t.Schema(nil).ID())
}

// newIDs returns the sorted rows of the files that the last snapshot has added, and the number of all data files.
func (l *lake) newIDs() (ids []int64, files int) {
	l.t.Helper()
	_, t := l.load()
	head, _ := t.CurrentSnapshotID()
	for _, listed := range l.manifests() {
		m, err := manifest.Read(l.read(listed.Path), &listed.File)
		l.check(err)
		for i := 0; i < m.Len() && !listed.Deletes; i++ {
			if files++; m.Number(manifest.SnapshotID, i) != head {
				continue
			}
			location, _ := m.Text(manifest.Path, i)
			rows, err := parquet.ReadFile[idRow](path(location))
			l.check(err)
			for _, r := range rows {
				ids = append(ids, *r.ID)
			}
		}
	}
	slices.Sort(ids)
	return ids, files
}

func (l *lake) addColumn(typ string) {
	l.commit("t", fmt.Sprintf(`[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":"id","required":true,"type":"long"},
		{"id":3,"name":"added","required":false,"type":%q}]}},{"action":"set-current-schema","schema-id":-1}]`, typ))
}

// deleteByAddedUUID commits equality deletes by the column of addColumn. They match no row.
func (l *lake) deleteByAddedUUID() {
	l.t.Helper()
	type keyRow struct {
		Key uuid.UUID `parquet:"added,uuid,id(3)"`
	}
	var body bytes.Buffer
	l.check(parquet.Write(&body, []keyRow{{uuid.UUID{1}}}))
	r := manifest.NewRecord()
	r.Path, r.Format, r.Records, r.Size = l.write(l.location+"/data/deletes.parquet", body.Bytes()), "PARQUET", 1, int64(body.Len())
	r.Content, r.EqualityIDs = 2, []int64{3}
	l.add(r)
}

func (l *lake) nameEngine() {
	l.t.Helper()
	l.setEngine("sc://spark.invalid:15002")
}

func (l *lake) setEngine(url string) {
	l.t.Helper()
	warehouse, err := state.Encode(&state.Warehouse{Name: "default", Root: l.root, MaintenanceEngine: url})
	l.check(err)
	_, err = l.log.Propose(l.t.Context(), &command.Transaction{Writes: []*command.Write{command.PutValue(state.WarehouseKey("default"), warehouse)}})
	l.check(err)
}

func TestFileThatCannotBeCompactedKeepsOnlyItself(t *testing.T) {
	t.Parallel()
	for reason, spoil := range map[string]func(*lake, *manifest.Record){
		"the format orc":     func(_ *lake, r *manifest.Record) { r.Format = "ORC" },
		"more than once":     func(l *lake, r *manifest.Record) { l.add(r) },
		"bytes, but":         func(_ *lake, r *manifest.Record) { r.Size *= 2 },
		"another size":       func(_ *lake, r *manifest.Record) { r.Size = 50 << 20 },
		"restore the file":   func(l *lake, r *manifest.Record) { l.check(os.Remove(path(r.Path))) },
		"has a null":         func(l *lake, r *manifest.Record) { *r = *l.dataFile(nil) },
		"table has alone":    func(l *lake, r *manifest.Record) { r.Path = l.location + "_2/" + uuid.NewString() },
		"the format avro":    func(l *lake, r *manifest.Record) { l.deleteFrom(r, "AVRO") },
		"lacks the column p": func(l *lake, r *manifest.Record) { l.deleteFrom(r, "PARQUET") },
	} {
		t.Run(reason, func(t *testing.T) {
			t.Parallel()
			inLake(t, func(t *testing.T, l *lake) {
				for _, ids := range [][]int64{{1, 2}, {3, 4}} {
					bad := l.dataFile(new(int64(9)))
					spoil(l, bad)
					l.add(append(l.dataFiles(ids...), bad)...)
				}
				l.add(l.dataFiles(5)...)
				l.expect(worker.Compact, "compact partial: compacted 5 data files", reason)
				if ids, _ := l.newIDs(); !slices.Equal(ids, []int64{1, 2, 3, 4, 5}) {
					t.Errorf("the new files have the rows %v", ids)
				}
				if made := slices.DeleteFunc(l.files(), func(f string) bool { return !strings.HasSuffix(f, "-00001.parquet") }); len(made) != 1 {
					t.Errorf("the attempts have left %v", made)
				}
				if again := l.maintain(only(worker.Compact)); strings.Contains(again, "compact failed") || strings.Contains(again, "compacted") {
					t.Errorf("the next run has the result %s", again)
				}
			})
		})
	}
}

// deleteFrom commits a position delete file for a data file of the next snapshot. It has the path, but no position.
func (l *lake) deleteFrom(data *manifest.Record, format string) {
	type pathRow struct {
		Path string `parquet:"file_path,id(2147483546)"`
	}
	var body bytes.Buffer
	l.check(parquet.Write(&body, []pathRow{{data.Path}}))
	r := manifest.NewRecord()
	r.Path, r.Records, r.Size = l.write(l.location+"/data/"+uuid.NewString()+".deletes", body.Bytes()), 1, int64(body.Len())
	data.SequenceNumber = 1
	r.Content, r.Format, r.ReferencedFile = 1, format, data.Path
	l.add(r)
}

func TestFilterChangesAreAllowedUnlessThePropertyIsFalse(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		dryRun := maintenance.Request{Parts: []worker.Part{worker.Compact}, DryRun: true}
		l.add(l.dataFiles(1, 2, 3, 4, 5)...)
		l.set(worker.PropAllowFilterChanges, "false")
		l.contains(l.maintain(dryRun), "would compact 5")

		l.addColumn("double")
		l.expect(worker.Compact, "compact skipped", "the double column added", "--ignore filter-changes")
		l.commit("t", fmt.Sprintf(`[{"action":"remove-properties","removals":[%q]}]`, worker.PropAllowFilterChanges))
		l.contains(l.maintain(dryRun), "would compact 5")
		l.set(worker.PropAllowFilterChanges, "false")
		l.contains(l.maintain(ignoring(worker.Compact, "filter-changes")), "compact done: compacted 5")
	})
}

// Spark ignores these deletes, so its compaction would bring their rows back for all clients.
func TestEqualityDeletesByUUIDNeedTheOperator(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		dryRun := maintenance.Request{Parts: []worker.Part{worker.Compact}, DryRun: true}
		l.nameEngine()
		l.add(l.dataFiles(1, 2, 3, 4, 5)...)
		l.addColumn("uuid")
		l.deleteByAddedUUID()
		l.contains(l.maintain(dryRun), "compact skipped", "by a uuid", "--ignore equality-deletes")

		for _, last := range []func(*worker.Call) bool{atStep("planning"), func(c *worker.Call) bool { return c.Op == worker.OpResult }} {
			l.once(last, func() error { return errors.New("the table needs more memory than 1 MB") })
			l.contains(l.maintain(dryRun), "compact failed")
		}

		l.set("write.format.default", "orc")
		l.contains(l.maintain(ignoring(worker.Compact, "equality-deletes")), "compact skipped", "only Parquet", "no engine gets the table", "by a uuid")

		l.set("write.format.default", "parquet")
		l.contains(l.maintain(ignoring(worker.Compact, "equality-deletes")), "compact done: compacted 5")
	})
}

func TestDeletesOfAFileThatStaysAreReplaced(t *testing.T) {
	t.Parallel()
	inLake(t, func(t *testing.T, l *lake) {
		withIDs := func(from, to int64) *manifest.Record {
			var all []idRow
			for id := from; id < to; id++ {
				all = append(all, idRow{&id})
			}
			var body bytes.Buffer
			l.check(parquet.Write(&body, all))
			r := l.dataFile(nil)
			r.Path, r.Records, r.Size = l.write(r.Path+"-rows", body.Bytes()), to-from, int64(body.Len())
			return r
		}
		deleteIDs := func(from, to int64) {
			r := withIDs(from, to)
			r.Content, r.EqualityIDs = 2, []int64{1}
			l.add(r)
		}
		compact := maintenance.Request{Parts: []worker.Part{worker.Compact}}
		l.add(withIDs(0, 100))
		deleteIDs(0, 2)
		deleteIDs(1, 3)
		l.contains(l.maintain(maintenance.Request{Parts: compact.Parts, DryRun: true}), "compact done: would merge the deletes of 1 data file")
		l.contains(l.maintain(compact), "compact done: replaced 2 delete files by 1")
		deleteIDs(2, 3)
		l.contains(l.maintain(compact), "compact done: removed 1 delete file")
		l.contains(l.maintain(compact), "compact done: nothing to compact")
		deleteIDs(3, 98)
		l.contains(l.maintain(compact), "compact done: compacted 1 data file")
		if ids, files := l.newIDs(); !slices.Equal(ids, []int64{98, 99}) || files != 1 {
			t.Errorf("%d files are left, with the new rows %v", files, ids)
		}
	})
}

// The catalog can't rebase a snapshot without a sequence number, so the worker must write its manifests again.
func TestFormat1IsMaintainedBesideOtherCommits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		meanwhile func(*lake)
		files     int
	}{
		"nothing": {func(*lake) {}, 1},
		"append":  {func(l *lake) { l.add(l.dataFiles(6)...) }, 2},
		"upgrade": {func(l *lake) { l.commit("t", `[{"action":"upgrade-format-version","format-version":2}]`) }, 1},
		"upgrade and append": {func(l *lake) {
			l.commit("t", `[{"action":"upgrade-format-version","format-version":2}]`)
			l.add(l.dataFiles(6)...)
		}, 2},
	} {
		for _, part := range []worker.Part{worker.Manifests, worker.Compact} {
			t.Run(name+" "+string(part), func(t *testing.T) {
				t.Parallel()
				inLakeWith(t, map[string]string{"format-version": "1"}, func(t *testing.T, l *lake) {
					for _, r := range l.dataFiles(1, 2, 3, 4, 5) {
						l.add(r)
					}
					l.once(func(c *worker.Call) bool { return c.Op == worker.OpCommit }, func() error { c.meanwhile(l); return nil })
					if part == worker.Manifests {
						l.expect(part, fmt.Sprintf("done: merged %d manifests", 4+c.files))
						if _, files := l.newIDs(); files != 4+c.files || len(l.manifests()) != 1 {
							t.Errorf("%d manifests have %d files", len(l.manifests()), files)
						}
						return
					}
					if strings.HasPrefix(name, "upgrade") {
						l.expect(part, "no longer that of the plan")
						return
					}
					l.expect(part, "done: compacted 5 data files")
					if ids, files := l.newIDs(); !slices.Equal(ids, []int64{1, 2, 3, 4, 5}) || files != c.files {
						t.Errorf("the table has %d files, and the new ones have the rows %v", files, ids)
					}
				})
			})
		}
	}
}

func TestDryRunOfRewriteCountsEachFileOnce(t *testing.T) {
	t.Parallel()
	inLake(t, func(_ *testing.T, l *lake) {
		l.deleteOneRow(false)
		for id := range int64(6) {
			l.add(parquetOf(l, idRow{&id}))
		}
		request := maintenance.Request{DryRun: true, Parts: []worker.Part{worker.Compact}}
		l.contains(l.maintain(request), "would compact 7 data files")
		request.Rewrite = true
		got := l.maintain(request)
		l.contains(got, "would rewrite 1 data file")
		l.contains(got, "would compact 6 data files")
	})
}
