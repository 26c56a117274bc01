package rows

import (
	"context"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/format"

	"github.com/floeberg/floeberg/internal/iceberg/scan"
)

var errNoFieldIDs = refuse("the file has no field ids, and the table has no %s", mappingProperty)

// file is a Parquet file whose footer has been read.
type file struct {
	source *source
	footer *format.FileMetaData
	root   *node
	// mapped is true if the field ids are from the table's name mapping.
	mapped bool
}

// openFile reads and checks the footer of a file. records is the number of rows that the file must have.
func openFile(src *source, records int64, mapping nameMapping) (f *file, err error) {
	defer recoverDecoder(&err)
	opened, err := parquet.OpenFile(src, src.size, parquet.SkipMagicBytes(true), parquet.SkipPageIndex(true), parquet.SkipBloomFilters(true))
	if err != nil {
		return nil, src.explain(err)
	}
	footer := opened.Metadata()
	f = &file{source: src, footer: footer}
	var leaves []*node
	if f.root, leaves, err = parseTree(footer.Schema); err != nil {
		return nil, err
	}
	if f.mapped = !f.root.hasIDs(); f.mapped {
		if mapping == nil {
			return nil, errNoFieldIDs
		}
		if err := mapping.apply(f.root); err != nil {
			return nil, err
		}
	}
	return f, checkRowGroups(footer, leaves, records)
}

// openDeleteFile opens a Parquet file of position or equality deletes.
func openDeleteFile(ctx context.Context, store Store, d *scan.File) (*file, error) {
	src, err := newSource(ctx, store, d.Path, d.Size)
	if err != nil {
		return nil, err
	}
	return openFile(src, d.Records, nil)
}

func checkRowGroups(footer *format.FileMetaData, leaves []*node, records int64) error {
	rows := int64(0)
	for g := range footer.RowGroups {
		group := &footer.RowGroups[g]
		if group.NumRows < 0 || group.NumRows > footer.NumRows-rows || len(group.Columns) != len(leaves) {
			return damaged("row group %d has %d rows and %d columns", g, group.NumRows, len(group.Columns))
		}
		rows += group.NumRows
		for i, leaf := range leaves {
			switch chunk := &group.Columns[i]; {
			case chunk.FilePath != "" || chunk.CryptoMetadata.Value != nil:
				return refuse("column %s is encrypted or in another file", leaf.Name)
			case chunk.MetaData.Type != leaf.Type.V:
				return damaged("column %s has two types", leaf.Name)
			case chunk.MetaData.Codec == format.Lz4 || chunk.MetaData.Codec == format.LZO:
				return refuse("column %s has the codec %s, which is not supported", leaf.Name, chunk.MetaData.Codec)
			}
		}
	}
	if rows != records || footer.NumRows != records {
		return damaged("it has %d rows by its footer, %d by its row groups and %d by the manifest", footer.NumRows, rows, records)
	}
	return nil
}
