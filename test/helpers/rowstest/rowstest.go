// Package rowstest writes and reads real rows for tables in a local directory.
package rowstest

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// Row is a row of client.Schema.
type Row struct {
	ID   int64   `parquet:"id,id(1)"`
	Data *string `parquet:"data,optional,id(2)"`
}

// Overwrite writes the rows to one Parquet file in the given directory. The directory "" stands for the table's location. Overwrite returns
// the body of a commit that makes this file the table's only data file. If the table is partitioned, each partition field of the file has the
// value 120.
func Overwrite[T any](t testing.TB, table *client.Table, directory string, rows ...T) client.Object {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	write := func(location string, body []byte) {
		check(os.MkdirAll(filepath.Dir(pathOf(location)), 0o700))
		check(os.WriteFile(pathOf(location), body, 0o600))
	}
	document, err := os.ReadFile(pathOf(table.MetadataLocation))
	check(err)
	if strings.HasSuffix(table.MetadataLocation, ".gz.metadata.json") {
		compressed, err := gzip.NewReader(bytes.NewReader(document))
		check(err)
		document, err = io.ReadAll(compressed)
		check(err)
	}
	meta, err := iceberg.ParseTable(document)
	check(err)
	h := manifest.ListHeader{Version: meta.FormatVersion(), SnapshotID: client.NewSnapshotID(), SequenceNumber: table.Metadata.LastSequenceNumber + 1}

	var data bytes.Buffer
	check(parquet.Write(&data, rows))
	r := manifest.NewRecord()
	r.Path = fmt.Sprintf("%s/%d.parquet", cmp.Or(directory, table.Metadata.Location), h.SnapshotID)
	r.Format, r.Records, r.Size = "PARQUET", int64(len(rows)), int64(data.Len())
	for range meta.PartitionSpecs()[0].Fields {
		value, _ := (&types.Type{Kind: types.KindInt}).ReadValue(string([]byte{120, 3: 0}))
		r.Partition = append(r.Partition, manifest.PartitionValue{Value: value, Valid: true})
	}
	write(r.Path, data.Bytes())

	layout, err := manifest.NewLayout(meta, meta.PartitionSpecs()[0])
	check(err)
	w := layout.NewWriter(false, h.SnapshotID, h.SequenceNumber)
	check(w.Add(r))
	body, listed, err := w.Finish(fmt.Sprintf("%s/metadata/%d-m0.avro", table.Metadata.Location, h.SnapshotID))
	check(err)
	write(listed.Path, body)
	body, _, err = manifest.ListOf(h, []manifest.Listed{listed})
	check(err)
	snapshot := table.NewSnapshot(h.SnapshotID, table.Metadata.Current(), h.SequenceNumber)
	snapshot["summary"] = client.Object{"operation": "overwrite"}
	write(fmt.Sprint(snapshot["manifest-list"]), body)
	return client.Object{"requirements": []client.Object{}, "updates": []client.Object{{"action": "add-snapshot", "snapshot": snapshot}, client.SetRef("main", h.SnapshotID)}}
}

func pathOf(location string) string { return strings.TrimPrefix(location, "file://") }
