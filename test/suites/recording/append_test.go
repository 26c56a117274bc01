package recording

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

const schema = `{"type":"struct","fields":[{"id":1,"name":"key","required":true,"type":"long"}]}`

type row struct {
	Key int64 `parquet:"key,id(1)"`
}

func pathOf(location string) string { return strings.TrimPrefix(location, "file://") }

func writeFile(location string, body []byte) {
	noError(os.MkdirAll(filepath.Dir(pathOf(location)), 0o700))
	noError(os.WriteFile(pathOf(location), body, 0o600))
}

// appendTo writes the files of an append of one row, as a client does, and returns the commit.
func (s *sequence) appendTo(t *iceberg.Table) object {
	id := s.random.Int64()
	h := manifest.ListHeader{Version: t.FormatVersion(), SnapshotID: id}
	h.ParentID, _ = t.CurrentSnapshotID()
	h.SequenceNumber, h.FirstRowID = t.Numbers()
	var list []manifest.Listed
	var parent any
	if head, ok := t.Snapshot(h.ParentID); ok {
		body, err := os.ReadFile(pathOf(head.ManifestList))
		if err != nil { // the table was registered again after its purge
			return object{}
		}
		parent = h.ParentID
		for _, l := range succeeded(manifest.ReadListed(bytes.NewReader(body))) {
			if l.Files() > 0 {
				list = append(list, l)
			}
		}
	}

	var data bytes.Buffer
	noError(parquet.Write(&data, []row{{id}}))
	r := manifest.NewRecord()
	folder, given := t.Property("write.data.path")
	if !given {
		folder = t.Location() + "/data"
	}
	r.Path, r.Format, r.Records, r.Size = fmt.Sprintf("%s/%019d.parquet", folder, id), "PARQUET", 1, int64(data.Len())
	writeFile(r.Path, data.Bytes())
	w := succeeded(manifest.NewLayout(t, t.PartitionSpecs()[0])).NewWriter(false, id, h.SequenceNumber)
	noError(w.Add(r))
	body, own, err := w.Finish(fmt.Sprintf("%s/metadata/%d-m0.avro", t.Location(), id))
	noError(err)
	writeFile(own.Path, body)
	list = append(list, own)
	body, rowIDs, err := manifest.ListOf(h, list)
	noError(err)
	location := fmt.Sprintf("%s/metadata/snap-%d-x.avro", t.Location(), id)
	writeFile(location, body)

	var files int64
	for _, l := range list {
		files += l.Files()
	}
	snapshot := object{
		"snapshot-id": id, "parent-snapshot-id": parent, "sequence-number": h.SequenceNumber, "timestamp-ms": s.NowMs(), "manifest-list": location, "schema-id": 0,
		"summary": object{"operation": "append", "added-data-files": "1", "total-data-files": fmt.Sprint(files)},
	}
	if h.Version > 2 {
		snapshot["first-row-id"], snapshot["added-rows"] = h.FirstRowID, rowIDs
	}
	return object{
		"requirements": []object{{"type": "assert-ref-snapshot-id", "ref": "main", "snapshot-id": parent}},
		"updates":      []object{{"action": "add-snapshot", "snapshot": snapshot}, {"action": "set-snapshot-ref", "ref-name": "main", "type": "branch", "snapshot-id": id}},
	}
}
