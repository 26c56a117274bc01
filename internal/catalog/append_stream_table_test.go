package catalog

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/ledger"
)

// The content types of files, as manifests encode them.
const dataFile, positionDeletes, equalityDeletes = 0, 1, 2

// filePathID is the id of the column file_path of position deletes.
const filePathID = 2147483546

// streamRow is a row of a data file. An equality delete sets only key, and a position delete sets only file and position.
type streamRow struct {
	key, value int
	file       string
	position   int
}

// streamedTable is a test table that receives upserts in the form in which Flink writes them. Its manifests are real files, but the rows of
// its data files and delete files exist only in memory.
type streamedTable struct {
	*maintainedTable
	rows   map[string][]streamRow // by file
	model  map[int]int
	lastID int64
}

// newStreamedTable returns a table with the commits of three Flink checkpoints.
func newStreamedTable(t *testing.T, version int) *streamedTable {
	t.Helper()
	s := &streamedTable{maintainedTable: &maintainedTable{site: newSite(t), id: ident("ns", "t")}, rows: map[string][]streamRow{}, model: map[int]int{}}
	s.c = s.node()
	mustNamespace(t, s.c, "ns")
	succeeded(s.c.CreateTable(t.Context(), ledger.Change{}, "", CreateTable{
		Identifier: s.id, Schema: json.RawMessage(testSchema),
		Properties: map[string]string{"format-version": fmt.Sprint(version), "floeberg.rebase-appends": "true"},
	}))
	for key := range 3 {
		s.send(s.upsert(key, key+1, key))
	}
	return s
}

// streamChange is a snapshot before its manifests are written.
type streamChange struct {
	summary map[string]string
	added   []*manifest.Record
	// If merge is true, all files are written to new manifests. The status function returns the new status of each
	// old file, and whether it stays listed. If status is nil, all old files are kept.
	merge  bool
	status func(*manifest.Record) (status manifest.Status, listed bool)
	// upserted has the new value of each key, and -1 if the key is deleted.
	upserted map[int]int

	req CommitTable
}

func (s *streamedTable) file(content int64, rows ...streamRow) *manifest.Record {
	r := manifest.NewRecord()
	r.Content, r.Path, r.Format, r.Records, r.Size = content, fmt.Sprintf("s3://b/%d.parquet", len(s.rows)), "PARQUET", int64(len(rows)), 100
	switch {
	case content == equalityDeletes:
		r.EqualityIDs = []int64{1}
	case content == positionDeletes && s.load().FormatVersion() > 2:
		r.Format, r.ReferencedFile, r.ContentOffset, r.ContentSize = "PUFFIN", rows[0].file, 4, 40
	case content == positionDeletes:
		r.Bounds = [2][]manifest.Pair[string]{{{ID: filePathID, Value: rows[0].file}}, {{ID: filePathID, Value: rows[len(rows)-1].file}}}
	}
	s.rows[r.Path] = rows
	return r
}

// upsert returns the commit of a Flink checkpoint. A key that occurs twice gets a position delete.
func (s *streamedTable) upsert(keys ...int) *streamChange {
	c := &streamChange{summary: map[string]string{"operation": "overwrite", "flink.job-id": "job"}, upserted: map[int]int{}}
	var rows, repeated []streamRow
	for i, key := range keys {
		c.upserted[key] = 100*len(s.rows) + i
		rows = append(rows, streamRow{key: key, value: c.upserted[key]})
	}
	c.added = []*manifest.Record{s.file(dataFile, rows...), s.file(equalityDeletes, rows...)}
	for i, key := range keys {
		if slices.Contains(keys[i+1:], key) {
			repeated = append(repeated, streamRow{file: c.added[0].Path, position: i})
		}
	}
	if repeated != nil {
		c.added = append(c.added, s.file(positionDeletes, repeated...))
	}
	return c
}

func (s *streamedTable) deletion(key int) *streamChange {
	return &streamChange{summary: map[string]string{"operation": "delete"}, upserted: map[int]int{key: -1}, added: []*manifest.Record{s.file(equalityDeletes, streamRow{key: key})}}
}

// scan returns the live and the deleted rows of main, with their files and positions. It applies deletes as the specification requires.
func (s *streamedTable) scan() (live, deleted []streamRow) {
	t := s.load()
	main, _ := t.CurrentSnapshotID()
	_, records := s.records(t, main)
	for _, data := range records {
		for i, row := range s.rows[data.Path] {
			row.file, row.position = data.Path, i
			hides := func(d *manifest.Record) bool {
				return slices.ContainsFunc(s.rows[d.Path], func(x streamRow) bool {
					return d.Content == equalityDeletes && d.SequenceNumber > data.SequenceNumber && x.key == row.key ||
						d.Content == positionDeletes && d.SequenceNumber >= data.SequenceNumber && x.file == row.file && x.position == i
				})
			}
			switch {
			case data.Content != dataFile:
			case slices.ContainsFunc(records, hides):
				deleted = append(deleted, row)
			default:
				live = append(live, row)
			}
		}
	}
	return live, deleted
}

// maintenance returns a compaction of all files, or a conversion of all deletes into position deletes.
func (s *streamedTable) maintenance(work string) *streamChange {
	live, deleted := s.scan()
	c := &streamChange{summary: map[string]string{"operation": "replace", iceberg.MaintenanceKey: work}, merge: true}
	c.status = func(r *manifest.Record) (manifest.Status, bool) {
		if work == iceberg.DeletesWork && r.Content == dataFile {
			return manifest.FileExisting, true
		}
		return manifest.FileDeleted, true
	}
	if work == iceberg.DeletesWork {
		c.summary["operation"] = "overwrite"
		byFile := map[string][]streamRow{}
		for _, row := range deleted {
			byFile[row.file] = append(byFile[row.file], row)
		}
		for _, file := range slices.Sorted(maps.Keys(byFile)) {
			c.added = append(c.added, s.file(positionDeletes, byFile[file]...))
		}
	} else {
		c.added = []*manifest.Record{s.file(dataFile, live...)}
	}
	next, _ := s.load().Numbers()
	for _, r := range c.added {
		r.SequenceNumber = next - 1
	}
	return c
}

// write writes the manifests of a change on top of main.
func (s *streamedTable) write(c *streamChange) *streamChange {
	t := s.load()
	s.lastID++
	h := manifest.ListHeader{Version: t.FormatVersion(), SnapshotID: s.lastID}
	h.ParentID, _ = t.CurrentSnapshotID()
	h.SequenceNumber, h.FirstRowID = t.Numbers()
	list, old := s.records(t, h.ParentID)
	list, records := withFiles(list), slices.Clone(c.added)
	if c.merge {
		list = nil
		for _, r := range old {
			listed := true
			if r.Status = manifest.FileExisting; c.status != nil {
				r.Status, listed = c.status(r)
			}
			if listed {
				records = append(records, r)
			}
		}
	}
	for _, deletes := range []bool{false, true} {
		w := succeeded(manifest.NewLayout(t, t.PartitionSpecs()[0])).NewWriter(deletes, h.SnapshotID, h.SequenceNumber)
		for _, r := range records {
			if deletes == (r.Content != dataFile) {
				noError(w.Add(r))
			}
		}
		body, own, err := w.Finish(fmt.Sprintf("%s/metadata/%d-%t.avro", t.Location(), h.SnapshotID, deletes))
		if noError(err); own.Files()+own.DeletedFiles > 0 {
			noError(os.WriteFile(pathOf(own.Path), body, 0o600))
			list = append(list, own)
		}
	}
	body, rowIDs, err := manifest.ListOf(h, list)
	location := fmt.Sprintf("%s/metadata/snap-%d-x.avro", t.Location(), h.SnapshotID)
	noError(os.WriteFile(pathOf(location), succeeded(body, err), 0o600))
	snapshot := map[string]any{
		"snapshot-id": h.SnapshotID, "sequence-number": h.SequenceNumber, "timestamp-ms": time.Now().UnixMilli(), "manifest-list": location, "summary": c.summary,
	}
	if h.ParentID >= 0 {
		snapshot["parent-snapshot-id"] = h.ParentID
	}
	if h.Version > 2 {
		snapshot["first-row-id"], snapshot["added-rows"] = h.FirstRowID, rowIDs
	}
	c.req = s.adding(succeeded(json.Marshal(snapshot)), "main")
	return c
}

// try commits a change, after writing its manifests if they don't exist yet. It then compares the table with the model.
func (s *streamedTable) try(c *streamChange) error {
	s.t.Helper()
	if c.req.Body == nil {
		s.write(c)
	}
	_, err := s.commit(s.t.Context(), c.req)
	if err == nil {
		maps.Copy(s.model, c.upserted)
		maps.DeleteFunc(s.model, func(_, value int) bool { return value < 0 })
	}
	live, _ := s.scan()
	got := map[int]int{}
	for _, row := range live {
		got[row.key] = row.value
	}
	if len(live) != len(s.model) || !maps.Equal(got, s.model) {
		s.t.Fatalf("the table has %v, want %v", live, s.model)
	}
	s.checkRowIDs()
	return err
}

func (s *streamedTable) send(c *streamChange) {
	s.t.Helper()
	if err := s.try(c); err != nil {
		s.t.Fatal(err)
	}
}

func (s *streamedTable) checkRowIDs() {
	s.t.Helper()
	t, taken := s.load(), map[int64]bool{}
	main, _ := t.CurrentSnapshotID()
	_, records := s.records(t, main)
	_, next := t.Numbers()
	for _, r := range records {
		for id := r.FirstRowID; t.FormatVersion() > 2 && r.Content == dataFile && id < r.FirstRowID+r.Records; id++ {
			if id < 0 || id >= next || taken[id] {
				s.t.Fatalf("row id %d of %s is taken or not reserved", id, r.Path)
			}
			taken[id] = true
		}
	}
}
