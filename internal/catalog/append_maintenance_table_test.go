package catalog

import (
	"bytes"
	"context"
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
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// maintainedTable is a test table with the rebasing of appends turned off. It has five appends, each with a manifest that can be merged.
type maintainedTable struct {
	*site
	c  *Catalog
	id Identifier
	// partition is the partition of the next append.
	partition []manifest.PartitionValue
}

func newMaintainedTable(t *testing.T, version int) *maintainedTable {
	t.Helper()
	return newMaintainedTableOf(t, CreateTable{Schema: json.RawMessage(testSchema), Properties: map[string]string{"format-version": fmt.Sprint(version)}})
}

func newMaintainedTableOf(t *testing.T, create CreateTable, partition ...manifest.PartitionValue) *maintainedTable {
	t.Helper()
	m := &maintainedTable{site: newSite(t), id: ident("ns", "t"), partition: partition}
	m.c = m.node()
	mustNamespace(t, m.c, "ns")
	create.Identifier = m.id
	succeeded(m.c.CreateTable(t.Context(), ledger.Change{}, "", create))
	for id := range int64(5) {
		succeeded(m.commit(t.Context(), m.prepare(id+1, "main", false)))
	}
	return m
}

func (m *maintainedTable) load() *iceberg.Table {
	return succeeded(iceberg.ParseTable(docOf(mustLoad(m.t, m.c, "ns", "t"))))
}

func (m *maintainedTable) commit(ctx context.Context, req CommitTable) (*Table, error) {
	return m.c.CommitTable(ctx, ledger.Change{}, "", req)
}

func (m *maintainedTable) read(location string) *bytes.Reader {
	return bytes.NewReader(succeeded(os.ReadFile(pathOf(location))))
}

// records returns the manifests of a snapshot and their files.
func (m *maintainedTable) records(t *iceberg.Table, snapshot int64) (list []manifest.Listed, records []*manifest.Record) {
	s, ok := t.Snapshot(snapshot)
	if !ok {
		return nil, nil
	}
	list = succeeded(manifest.ReadListed(m.read(s.ManifestList)))
	for _, l := range list {
		for r, err := range succeeded(manifest.NewLayout(t, t.PartitionSpecs()[0])).Records(m.read(l.Path), &l.File) {
			records = append(records, succeeded(r, err))
		}
	}
	return list, records
}

// prepare writes the manifests for an append of one file, and returns the commit. The given branch must point to the same snapshot as main. If
// the parameter merge is true, all files go into one manifest.
func (m *maintainedTable) prepare(id int64, branch string, merge bool) CommitTable {
	return m.prepareOn(m.load(), id, branch, merge)
}

// prepareSeveral writes a chain of consecutive appends to the branch main, and returns them as one commit.
func (m *maintainedTable) prepareSeveral(merge bool, ids ...int64) CommitTable {
	var all struct {
		Requirements json.RawMessage   `json:"requirements"`
		Updates      []json.RawMessage `json:"updates"`
	}
	t := m.load()
	for _, id := range ids {
		var one map[string][]json.RawMessage
		req := m.prepareOn(t, id, "main", merge)
		noError(json.Unmarshal(req.Body, &one))
		if all.Updates = append(all.Updates, one["updates"]...); all.Requirements == nil {
			all.Requirements = succeeded(json.Marshal(one["requirements"]))
		}
		next, _, err := iceberg.Apply(m.t.Context(), iceberg.Env{NowMs: time.Now().UnixMilli()}, t, nil, req.Updates)
		t = succeeded(next, err)
	}
	return commitBody(m.t, m.id, string(succeeded(json.Marshal(all))))
}

func (m *maintainedTable) prepareOn(t *iceberg.Table, id int64, branch string, merge bool) CommitTable {
	h := manifest.ListHeader{Version: t.FormatVersion(), SnapshotID: id}
	h.ParentID, _ = t.CurrentSnapshotID()
	h.SequenceNumber, h.FirstRowID = t.Numbers()
	w := succeeded(manifest.NewLayout(t, t.PartitionSpecs()[0])).NewWriter(false, id, h.SequenceNumber)
	r := manifest.NewRecord()
	r.Path, r.Format, r.Records, r.Size = fmt.Sprintf("%s/data/%d.parquet", t.Location(), id), "PARQUET", 10, 100
	r.Partition = m.partition
	noError(w.Add(r))
	list, records := m.records(t, h.ParentID)
	if merge {
		for _, r := range records {
			r.Status = manifest.FileExisting
			noError(w.Add(r))
		}
		list = nil
	}
	body, own, err := w.Finish(fmt.Sprintf("%s/metadata/%d-m0.avro", t.Location(), id))
	noError(err)
	noError(os.WriteFile(pathOf(own.Path), body, 0o600))
	body, rowIDs, err := manifest.ListOf(h, append(list, own))
	noError(err)
	location := fmt.Sprintf("%s/metadata/snap-%d-x.avro", t.Location(), id)
	noError(os.WriteFile(pathOf(location), body, 0o600))
	snapshot := map[string]any{
		"snapshot-id": id, "sequence-number": h.SequenceNumber, "timestamp-ms": time.Now().UnixMilli(), "manifest-list": location,
		"schema-id": 0, "summary": map[string]string{"operation": "append", "added-records": "10", "total-records": fmt.Sprint(10 * (len(records) + 1))},
	}
	if h.ParentID >= 0 {
		snapshot["parent-snapshot-id"] = h.ParentID
	}
	if h.Version > 2 {
		snapshot["first-row-id"], snapshot["added-rows"] = h.FirstRowID, rowIDs
	}
	return m.adding(succeeded(json.Marshal(snapshot)), branch)
}

// adding returns the commit that adds a snapshot to a branch.
func (m *maintainedTable) adding(snapshot []byte, branch string) CommitTable {
	var s struct {
		ID     int64  `json:"snapshot-id"`
		Parent *int64 `json:"parent-snapshot-id"`
	}
	noError(json.Unmarshal(snapshot, &s))
	return commitBody(m.t, m.id, fmt.Sprintf(`{"requirements":[{"type":"assert-ref-snapshot-id","ref":%[1]q,"snapshot-id":%[2]s}],"updates":[
		{"action":"add-snapshot","snapshot":%[3]s},{"action":"set-snapshot-ref","ref-name":%[1]q,"type":"branch","snapshot-id":%[4]d}]}`,
		branch, succeeded(json.Marshal(s.Parent)), snapshot, s.ID))
}

// merging returns the commit that merges the manifests.
func (m *maintainedTable) merging() CommitTable {
	t := m.load()
	return m.adding(succeeded(rewrite.MergeManifests(m.t.Context(), m.st, t, t.Location()+"/metadata", false)).Snapshot, "main")
}

// checkFiles fails the test unless a snapshot has exactly the files of the given appends. Each file must have
// the sequence number of its append, and row ids that no other file has.
func (m *maintainedTable) checkFiles(snapshot int64, appends ...int64) {
	m.t.Helper()
	t := m.load()
	_, records := m.records(t, snapshot)
	_, nextRowID := t.Numbers()
	var got []int64
	rowIDs := map[int64]bool{}
	for _, r := range records {
		s, _ := t.Snapshot(r.SnapshotID)
		if got = append(got, s.ID); r.SequenceNumber != s.SequenceNumber || r.FileSequenceNumber != s.SequenceNumber {
			m.t.Errorf("snapshot %+v has added %+v", s, r)
		}
		for id := r.FirstRowID; t.FormatVersion() > 2 && id < r.FirstRowID+r.Records; id++ {
			if rowIDs[id] || id < *s.FirstRowID || id >= nextRowID {
				m.t.Fatalf("row id %d of %s is taken or not reserved: %v", id, r.Path, slices.Sorted(maps.Keys(rowIDs)))
			}
			rowIDs[id] = true
		}
	}
	if slices.Sort(got); !slices.Equal(got, appends) {
		m.t.Errorf("snapshot %d has the files of %v, want %v", snapshot, got, appends)
	}
	if total := t.SnapshotSummary(snapshot)["total-records"]; total != fmt.Sprint(10*len(appends)) {
		m.t.Errorf("snapshot %d counts %s rows", snapshot, total)
	}
}

func noError(err error) {
	if err != nil {
		panic(err)
	}
}

func succeeded[T any](v T, err error) T {
	noError(err)
	return v
}
