//go:build long_cluster && linux

package soak_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

const rowsPerFile = 10

// text is the value of each row. It is long, so that the column bounds in the manifests fill the manifest cache within twenty minutes.
var text = strings.Repeat("x", 1500)

// row is a row of client.Schema.
type row struct {
	ID   int64   `parquet:"id,id(1)"`
	Data *string `parquet:"data,optional,id(2)"`
}

// dataFile returns the bytes of a Parquet file. All data files in the test have this content.
var dataFile = sync.OnceValues(func() ([]byte, error) {
	rows := make([]row, rowsPerFile)
	for i := range rows {
		rows[i] = row{ID: int64(i), Data: &text}
	}
	var data bytes.Buffer
	err := parquet.Write(&data, rows)
	return data.Bytes(), err
})

// appendRows does what an engine does: it loads a table, writes a Parquet file, a manifest and a manifest list, and commits.
func (w *workload) appendRows(name string) error {
	res, err := w.send("loads", client.Get(w.client.TablePath(namespace, name)))
	if err != nil {
		return err
	}
	table, err := res.Table()
	if err != nil {
		return err
	}
	id := client.NewSnapshotID()
	added, err := writeManifest(res, table, id)
	if err != nil {
		return err
	}
	manifests, err := currentManifests(table)
	if err != nil {
		return err
	}
	manifests = append(manifests, added)
	list, _, err := manifest.ListOf(manifest.ListHeader{
		Version: table.Metadata.FormatVersion, SnapshotID: id, ParentID: table.Metadata.Current(), SequenceNumber: added.SequenceNumber,
	}, manifests)
	if err != nil {
		return err
	}
	var files int64
	for _, m := range manifests {
		files += m.Files()
	}
	requirements, updates := table.Append("main", id)
	snapshot := updates[0]["snapshot"].(client.Object)
	snapshot["summary"] = client.Object{
		"operation": "append", "added-data-files": "1", "added-records": strconv.Itoa(rowsPerFile), "total-data-files": fmt.Sprint(files),
	}
	if err := writeFile(snapshot["manifest-list"].(string), list); err != nil {
		return err
	}
	res, err = w.send("appends", client.CommitRequest(w.client, namespace, name, requirements, updates))
	if res != nil && res.Status == http.StatusConflict {
		return nil // maintenance committed first
	}
	return err
}

// writeManifest writes a data file and its manifest for the next snapshot of a loaded table.
func writeManifest(loaded *client.Response, table *client.Table, snapshot int64) (none manifest.Listed, err error) {
	var response struct{ Metadata json.RawMessage }
	if err := loaded.Decode(&response); err != nil {
		return none, err
	}
	parsed, err := iceberg.ParseTable(response.Metadata)
	if err != nil {
		return none, err
	}
	layout, err := manifest.NewLayout(parsed, parsed.PartitionSpecs()[0])
	if err != nil {
		return none, err
	}

	data, err := dataFile()
	if err != nil {
		return none, err
	}
	r := manifest.NewRecord()
	r.Path, r.Format, r.Records, r.Size = fmt.Sprintf("%s/data/%d.parquet", table.Metadata.Location, snapshot), "PARQUET", rowsPerFile, int64(len(data))
	bounds := []manifest.Pair[string]{{ID: 2, Value: text}}
	r.Bounds = [2][]manifest.Pair[string]{bounds, bounds}
	if err := writeFile(r.Path, data); err != nil {
		return none, err
	}

	writer := layout.NewWriter(false, snapshot, table.Metadata.LastSequenceNumber+1)
	if err := writer.Add(r); err != nil {
		return none, err
	}
	body, listed, err := writer.Finish(fmt.Sprintf("%s/metadata/%d-m0.avro", table.Metadata.Location, snapshot))
	if err != nil {
		return none, err
	}
	return listed, writeFile(listed.Path, body)
}

func currentManifests(table *client.Table) ([]manifest.Listed, error) {
	for _, s := range table.Metadata.Snapshots {
		if s.ID == table.Metadata.Current() {
			list, err := os.ReadFile(strings.TrimPrefix(s.ManifestList, "file://"))
			if err != nil {
				return nil, err
			}
			return manifest.ReadListed(bytes.NewReader(list))
		}
	}
	return nil, nil
}

func writeFile(location string, content []byte) error {
	path := strings.TrimPrefix(location, "file://")
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o644)
}
