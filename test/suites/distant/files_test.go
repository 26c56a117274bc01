//go:build distant

package distant_test

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"runtime"
	"strconv"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/base/parallel"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// shape describes the data files of a table. The files take turns in the partitions; 0 is a table without partitions.
type shape struct{ files, rows, columns, partitions int }

const partitionColumn = 1

func columnName(column int) string { return fmt.Sprintf("c%03d", column) }

func (s shape) partitionOf(file int) int32 { return int32(file % max(s.partitions, 1)) }

// columnKind is a type with random values.
type columnKind struct {
	iceberg string
	parquet parquet.Node
	value   func(random uint64) parquet.Value
}

func text(prefix string, n uint64) parquet.Value {
	return parquet.ByteArrayValue(strconv.AppendUint([]byte(prefix), n, 16))
}

// columnKinds are a key, an amount, a label and a token. A value takes about 4.5 bytes in a file.
var columnKinds = []columnKind{
	{"long", parquet.Leaf(parquet.Int64Type), func(n uint64) parquet.Value { return parquet.Int64Value(int64(n >> 24)) }},
	{"double", parquet.Leaf(parquet.DoubleType), func(n uint64) parquet.Value { return parquet.DoubleValue(float64(n%1e6) / 100) }},
	{"string", parquet.Encoded(parquet.String(), &parquet.RLEDictionary), func(n uint64) parquet.Value { return text("label ", n%300) }},
	{"string", parquet.Encoded(parquet.String(), &parquet.Plain), func(n uint64) parquet.Value { return text("", n) }},
}

func kindOf(column int, partition int32) columnKind {
	if column == partitionColumn {
		return columnKind{"int", parquet.Leaf(parquet.Int32Type), func(uint64) parquet.Value { return parquet.Int32Value(partition) }}
	}
	return columnKinds[column%len(columnKinds)]
}

// creation returns the body of the request that creates a table of this shape.
func (s shape) creation(name string) client.Object {
	fields, partitions := []client.Object{}, []client.Object{}
	for c := range s.columns {
		fields = append(fields, client.Object{"id": c + 1, "name": columnName(c), "type": kindOf(c, 0).iceberg, "required": false})
	}
	if s.partitions > 0 {
		partitions = append(partitions, client.Object{"source-id": partitionColumn + 1, "name": columnName(partitionColumn), "transform": "identity"})
	}
	return client.Object{"name": name, "schema": client.Object{"type": "struct", "fields": fields}, "partition-spec": client.Object{"fields": partitions}}
}

// generate returns the data files. They are the same in each call, and each has one row group.
func (s shape) generate(b *testing.B) [][]byte {
	columns := parquet.Group{}
	for c := range s.columns {
		columns[columnName(c)] = parquet.FieldID(parquet.Optional(kindOf(c, 0).parquet), c+1)
	}
	schema, files := parquet.NewSchema("table", columns), make([][]byte, s.files)
	check(b, parallel.Each(b.Context(), parallel.AtOnce(runtime.NumCPU()), files, func(_ context.Context, file int, _ []byte) (err error) {
		files[file], err = s.encode(schema, file)
		return err
	}))
	return files
}

func (s shape) encode(schema *parquet.Schema, file int) ([]byte, error) {
	var body bytes.Buffer
	w := parquet.NewWriter(&body, schema, parquet.Compression(&parquet.Zstd))
	random, batch := rand.NewPCG(uint64(file), 0), make([]parquet.Value, min(s.rows, 4096))
	for c, column := range w.ColumnWriters() {
		kind := kindOf(c, s.partitionOf(file))
		for left := s.rows; left > 0; left -= len(batch) {
			values := batch[:min(left, len(batch))]
			for i := range values {
				values[i] = kind.value(random.Uint64()).Level(0, 1, c)
			}
			if _, err := column.WriteRowValues(values); err != nil {
				return nil, err
			}
		}
	}
	err := w.Close()
	return body.Bytes(), err
}
