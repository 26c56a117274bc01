package demo

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// writeParquet writes a file into a table's location, and returns its entry for a manifest. fieldID returns the id of the column at an index.
func writeParquet(location string, columns []column, fieldID func(int) int, rows []row) (*manifest.Record, error) {
	nodes := map[string]parquet.Node{
		"long": parquet.Leaf(parquet.Int64Type), "string": parquet.String(), "date": parquet.Date(),
		"timestamptz": parquet.Timestamp(parquet.Microsecond), money: parquet.Decimal(2, 9, parquet.Int32Type),
	}
	group, byName := parquet.Group{}, map[string]column{}
	for i, c := range columns {
		group[c.name], byName[c.name] = parquet.FieldID(parquet.Encoded(nodes[c.kind], &parquet.Plain), fieldID(i)), c
	}
	values := make([]parquet.Row, len(rows))
	for position, field := range group.Fields() { // sorted by name
		c := byName[field.Name()]
		for i, r := range rows {
			values[i] = append(values[i], parquet.ValueOf(c.value(r)).Level(0, 0, position))
		}
	}
	var file bytes.Buffer
	w := parquet.NewWriter(&file, parquet.NewSchema("table", group), parquet.Compression(&parquet.Zstd), parquet.DataPageVersion(1))
	if _, err := w.WriteRows(values); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	r := manifest.NewRecord()
	r.Path, r.Format = location+"/data/"+uuid.NewString()+".parquet", "PARQUET"
	r.Records, r.Size = int64(len(rows)), int64(file.Len())
	return r, writeFile(r.Path, file.Bytes())
}

func writeFile(location string, content []byte) error {
	path := strings.TrimPrefix(location, "file://")
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o600)
}
