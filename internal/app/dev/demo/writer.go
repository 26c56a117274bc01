package demo

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/floeberg/floeberg/api/client"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
)

// counts has the numbers in a snapshot's summary.
type counts = map[string]int64

// writer commits the snapshots of a table. It must be the table's only writer.
type writer struct {
	table
	api      *client.Client
	location string
	layout   *manifest.Layout

	snapshotID int64 // -1 before the first commit
	manifests  []manifest.Listed
	totals     counts
	firstFile  string
}

func createTable(ctx context.Context, api *client.Client, t table) (*writer, error) {
	namespace, name := t.name.Split()
	request := object{"name": name, "schema": schemaOf(t.columns), "properties": object{"comment": t.comment, "format-version": "2"}}
	if t.partitionedBy != 0 {
		request["partition-spec"] = object{"spec-id": 0, "fields": []object{
			{"source-id": t.partitionedBy, "field-id": types.FirstPartitionFieldID, "name": "day", "transform": "day"},
		}}
	}
	if err := api.PostCatalog(ctx, request, namespace, "tables"); err != nil {
		return nil, err
	}
	created, err := client.Load[json.RawMessage](ctx, api, client.KindTable, t.name)
	if err != nil {
		return nil, err
	}
	metadata, err := iceberg.ParseTable(created.Metadata)
	if err != nil {
		return nil, err
	}
	layout, err := manifest.NewLayout(metadata, metadata.PartitionSpecs()[0])
	return &writer{table: t, api: api, location: metadata.Location(), layout: layout, snapshotID: -1, totals: counts{}}, err
}

// writeDay commits the changes of a day. The rows have times on date, and the snapshot has the time at.
func (w *writer) writeDay(ctx context.Context, day int, date, at time.Time) error {
	if w.deleted > 0 && day == days-1 {
		return w.deleteRows(ctx, at)
	}
	rows := make([]row, w.added(day))
	if len(rows) == 0 {
		return nil
	}
	firstID, interval := w.totals["records"]+1, oneDay/time.Duration(len(rows))
	for i := range rows {
		rows[i] = row{id: firstID + int64(i), day: day, index: i, at: date.Add(time.Duration(i) * interval).Truncate(time.Second)}
	}
	file, err := writeParquet(w.location, w.columns, func(i int) int { return i + 1 }, rows)
	if err != nil {
		return err
	}
	if w.partitionedBy != 0 {
		value, valid := (&types.Type{Kind: types.KindDate}).ReadValue(string(binary.LittleEndian.AppendUint32(nil, uint32(epochDay(date)))))
		file.Partition = []manifest.PartitionValue{{Value: value, Valid: valid}}
	}
	w.firstFile = cmp.Or(w.firstFile, file.Path)
	return w.commit(ctx, at, file, w.summary("append", counts{"data-files": 1, "records": file.Records, "files-size": file.Size}))
}

// deleteRows commits position deletes for the first rows of an unpartitioned table.
func (w *writer) deleteRows(ctx context.Context, at time.Time) error {
	rows := make([]row, w.deleted)
	for i := range rows {
		rows[i].index = i
	}
	file, err := writeParquet(w.location, []column{
		{name: "file_path", kind: "string", value: func(row) any { return w.firstFile }},
		{name: "pos", kind: "long", value: func(r row) any { return int64(r.index) }},
	}, func(i int) int { return manifest.PathField - i }, rows)
	if err != nil {
		return err
	}
	const positionDeletes = 1
	file.Content = positionDeletes
	added := counts{"delete-files": 1, "position-delete-files": 1, "position-deletes": file.Records, "files-size": file.Size}
	return w.commit(ctx, at, file, w.summary("delete", added))
}

// summary updates the totals, and returns the summary of a snapshot.
func (w *writer) summary(operation string, added counts) object {
	summary := object{"operation": operation, "changed-partition-count": "1"}
	for name, n := range added {
		summary["added-"+name] = fmt.Sprint(n)
		w.totals[name] += n
	}
	for _, name := range []string{"records", "data-files", "files-size", "delete-files", "position-deletes", "equality-deletes"} {
		summary["total-"+name] = fmt.Sprint(w.totals[name])
	}
	return summary
}

// commit adds a snapshot with one more file.
func (w *writer) commit(ctx context.Context, at time.Time, file *manifest.Record, summary object) error {
	h := manifest.ListHeader{Version: 2, SnapshotID: rand.Int64(), ParentID: w.snapshotID, SequenceNumber: int64(len(w.manifests) + 1)}
	list, err := w.writeManifests(h, file)
	if err != nil {
		return err
	}
	snapshot := object{
		"snapshot-id": h.SnapshotID, "sequence-number": h.SequenceNumber, "schema-id": 0,
		"timestamp-ms": at.UnixMilli(), "manifest-list": list, "summary": summary,
	}
	unchanged := object{"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": nil}
	if h.ParentID >= 0 {
		snapshot["parent-snapshot-id"], unchanged["snapshot-id"] = h.ParentID, h.ParentID
	}
	w.snapshotID = h.SnapshotID
	namespace, name := w.name.Split()
	return w.api.PostCatalog(ctx, object{"requirements": []object{unchanged}, "updates": []object{
		{"action": "add-snapshot", "snapshot": snapshot},
		{"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": h.SnapshotID},
	}}, namespace, "tables", name)
}

// writeManifests writes a manifest for a file and the snapshot's manifest list. It returns the location of the list.
func (w *writer) writeManifests(h manifest.ListHeader, file *manifest.Record) (string, error) {
	file.SnapshotID = h.SnapshotID
	entries := w.layout.NewWriter(file.Content != 0, h.SnapshotID, h.SequenceNumber)
	if err := entries.Add(file); err != nil {
		return "", err
	}
	content, listed, err := entries.Finish(fmt.Sprintf("%s/metadata/%d-m0.avro", w.location, h.SnapshotID))
	if err != nil {
		return "", err
	}
	if err := writeFile(listed.Path, content); err != nil {
		return "", err
	}
	w.manifests = append(w.manifests, listed)
	if content, _, err = manifest.ListOf(h, w.manifests); err != nil {
		return "", err
	}
	list := fmt.Sprintf("%s/metadata/snap-%d.avro", w.location, h.SnapshotID)
	return list, writeFile(list, content)
}
