//go:build distant

package distant_test

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/internal/iceberg/types"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/must"
)

// table collects the files and snapshots of a new table in memory, until commit sends them.
type table struct {
	*site
	name    string
	shape   shape
	created *client.Table
	layout  *manifest.Layout

	data, deletes []*manifest.Record
	manifests     []manifest.Listed // of the last snapshot
	snapshots     int64             // also the id and the sequence number of the last snapshot
	objects       []minio.SnowballObject
	updates       []client.Object
}

// newTable creates a table. Its data files are in no snapshot yet.
func (s *site) newTable(of shape, files [][]byte) *table {
	t := &table{site: s, name: client.NewName("t"), shape: of}
	create := client.Request{Method: http.MethodPost, Path: s.api.NamespacePath(s.namespace) + "/tables", Body: of.creation(t.name)}
	response := must.Do(s.b, s.api, http.StatusOK, create)
	var body struct{ Metadata json.RawMessage }
	check(s.b, response.Decode(&body))
	metadata, err := iceberg.ParseTable(body.Metadata)
	check(s.b, err)
	t.created = must.TableOf(s.b, response)
	t.layout, err = manifest.NewLayout(metadata, metadata.PartitionSpecs()[0])
	check(s.b, err)
	for i, file := range files {
		r := t.newRecord(fmt.Sprintf("data/in-%d.parquet", i), file, of.rows)
		for c := range of.columns {
			r.Counts[manifest.ColumnSize] = append(r.Counts[manifest.ColumnSize], manifest.Pair[int64]{ID: int64(c + 1), Value: int64(len(file) / of.columns)})
		}
		if of.partitions > 0 {
			value, _ := (&types.Type{Kind: types.KindInt}).ReadValue(string(binary.LittleEndian.AppendUint32(nil, uint32(of.partitionOf(i)))))
			r.Partition = []manifest.PartitionValue{{Value: value, Valid: true}}
		}
		t.data = append(t.data, r)
	}
	return t
}

func (t *table) locate(name string) string { return t.created.Metadata.Location + "/" + name }

func (t *table) write(name string, body []byte) (location string) {
	key := strings.TrimPrefix(t.locate(name), "s3://"+bucket+"/")
	t.objects = append(t.objects, minio.SnowballObject{Key: key, Size: int64(len(body)), Content: bytes.NewReader(body)})
	return t.locate(name)
}

func (t *table) newRecord(name string, body []byte, rows int) *manifest.Record {
	r := manifest.NewRecord()
	r.Path, r.Format, r.Records, r.Size = t.write(name, body), "PARQUET", int64(rows), int64(len(body))
	return r
}

// addSnapshot adds a snapshot with one new manifest.
func (t *table) addSnapshot(operation string, files []*manifest.Record) {
	id := t.snapshots + 1
	w := t.layout.NewWriter(files[0].Content != 0, id, id)
	for _, r := range files {
		check(t.b, w.Add(r))
	}
	name := fmt.Sprintf("metadata/%d-m0.avro", id)
	body, listed, err := w.Finish(t.locate(name))
	check(t.b, err)
	t.write(name, body)
	t.manifests = append(t.manifests, listed)
	body, _, err = manifest.ListOf(manifest.ListHeader{Version: 2, SnapshotID: id, ParentID: t.snapshots, SequenceNumber: id}, t.manifests)
	check(t.b, err)
	var dataFiles int64
	for _, m := range t.manifests {
		if !m.Deletes {
			dataFiles += m.AddedFiles
		}
	}
	snapshot := t.created.NewSnapshot(id, t.snapshots, id)
	snapshot["manifest-list"] = t.write(fmt.Sprintf("metadata/snap-%d.avro", id), body)
	snapshot["summary"] = client.Object{"operation": operation, "total-data-files": strconv.FormatInt(dataFiles, 10)}
	t.snapshots, t.updates = id, append(t.updates, client.Object{"action": "add-snapshot", "snapshot": snapshot})
}

// deleteRow deletes the row at a position from each data file. It writes one delete file for each, as a MERGE does.
func (t *table) deleteRow(position int64) {
	const pathID = 2147483546
	type row struct {
		Path     string `parquet:"file_path,id(2147483546)"`
		Position int64  `parquet:"pos,id(2147483545)"`
	}
	first := len(t.deletes)
	for _, data := range t.data {
		var body bytes.Buffer
		check(t.b, parquet.Write(&body, []row{{data.Path, position}}, parquet.DefaultEncodingFor(parquet.ByteArray, &parquet.Plain)))
		r := t.newRecord(fmt.Sprintf("data/merge-%d-deletes.parquet", len(t.deletes)), body.Bytes(), 1)
		bound := []manifest.Pair[string]{{ID: pathID, Value: data.Path}}
		r.Content, r.Partition, r.Bounds = 1, data.Partition, [2][]manifest.Pair[string]{bound, bound}
		t.deletes = append(t.deletes, r)
	}
	t.addSnapshot("delete", t.deletes[first:])
}

// commit uploads the files as one archive, which MinIO unpacks, and adds all snapshots in one commit.
func (t *table) commit() {
	objects := make(chan minio.SnowballObject, len(t.objects))
	for _, o := range t.objects {
		objects <- o
	}
	close(objects)
	options := minio.SnowballOptions{InMemory: true, Opts: minio.PutObjectOptions{DisableContentSha256: true}}
	check(t.b, t.near.PutObjectsSnowball(t.b.Context(), bucket, options, objects))
	must.Do(t.b, t.api, http.StatusOK, client.CommitRequest(t.api, t.namespace, t.name, nil, append(t.updates, client.SetRef("main", t.snapshots))))
	t.objects, t.updates = nil, nil
}

func (t *table) load() *client.Table { return must.Load(t.b, t.api, t.namespace, t.name) }
