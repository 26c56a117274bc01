package rowstest

import (
	"bytes"
	"os"
	"slices"
	"testing"

	"github.com/parquet-go/parquet-go"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
	"github.com/floeberg/floeberg/test/helpers/client"
)

// Read returns the rows of a table's current snapshot, which must have no delete files.
func Read(t testing.TB, table *client.Table) (rows []Row) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	open := func(location string) *bytes.Reader {
		t.Helper()
		body, err := os.ReadFile(pathOf(location))
		check(err)
		return bytes.NewReader(body)
	}
	current := slices.IndexFunc(table.Metadata.Snapshots, func(s client.Snapshot) bool { return s.ID == table.Metadata.Current() })
	if current < 0 {
		return nil
	}
	for listed, err := range manifest.ReadList(open(table.Metadata.Snapshots[current].ManifestList)) {
		check(err)
		for entry, err := range manifest.ReadEntries(open(listed.Path)) {
			check(err)
			if !entry.Removed {
				more, err := parquet.ReadFile[Row](pathOf(entry.Path))
				check(err)
				rows = append(rows, more...)
			}
		}
	}
	return rows
}
