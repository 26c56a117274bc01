package provenance_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/deletion/provenance"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/storage"
)

const (
	dir       = "s3://lake/t/metadata/"
	tableUUID = "11111111-1111-1111-1111-111111111111"
	hourMs    = 3_600_000
)

var own = provenance.Own{Mark: provenance.Mark{Table: "aaaaaaaa", Cluster: "cccccccc"}}

func ownFile(version int) string {
	return dir + iceberg.MetadataFileName(version, own.Mark.Apply(tableUUID), false)
}

func file(version int, writer string) string {
	return dir + iceberg.MetadataFileName(version, writer, false)
}

// metadata returns table metadata with snapshot 1 and a child snapshot whose id is head. All entries of its metadata log
// are dated at hour 1.
func metadata(t *testing.T, uuid string, hour, head int, log ...string) *iceberg.Table {
	t.Helper()
	for i, location := range log {
		log[i] = fmt.Sprintf(`{"timestamp-ms":%d,"metadata-file":%q}`, hourMs, location)
	}
	const snapshot = `"sequence-number":1,"timestamp-ms":1,"manifest-list":"s3://lake/t/l","summary":{"operation":"append"}`
	table, err := iceberg.ParseTable(fmt.Appendf(nil, `{"format-version":2,"table-uuid":%q,"location":"s3://lake/t","last-sequence-number":9,"last-updated-ms":%d,
		"last-column-id":0,"current-schema-id":0,"schemas":[{"type":"struct","schema-id":0,"fields":[]}],"default-spec-id":0,"partition-specs":[{"spec-id":0,"fields":[]}],
		"last-partition-id":999,"default-sort-order-id":0,"sort-orders":[{"order-id":0,"fields":[]}],"current-snapshot-id":%d,
		"snapshots":[{"snapshot-id":1,%s},{"snapshot-id":%[3]d,"parent-snapshot-id":1,%[4]s}],"metadata-log":[%s]}`, uuid, hour*hourMs, head, snapshot, strings.Join(log, ",")))
	if err != nil {
		t.Fatal(err)
	}
	return table
}

// In all cases, the table was registered at version 6, and reached its current version 8 at hour 5.
func TestForeignCommits(t *testing.T) {
	t.Parallel()
	line := []string{file(5, "source"), file(6, "source"), ownFile(7)}
	table := metadata(t, tableUUID, 5, 2, slices.Clone(line)...)
	// Some catalogs put no version into the names.
	unnumbered := provenance.New(own, table, dir+"a.metadata.json", nil)
	if !unnumbered.IsForeign(storage.Object{Location: dir + "b.metadata.json"}, metadata(t, tableUUID, 5, 2, dir+"a.metadata.json")) {
		t.Error("a commit on top of the current file is not foreign")
	}
	for name, tc := range map[string]struct {
		location string
		content  *iceberg.Table
		foreign  bool
	}{
		"higher version":                {file(9, "x"), metadata(t, tableUUID, 1, 2), true},
		"unreadable higher version":     {file(9, "x"), nil, true},
		"another table":                 {file(9, "x"), metadata(t, strings.ReplaceAll(tableUUID, "1", "2"), 9, 2), false},
		"failed commit here":            {ownFile(9), nil, false},
		"name without a version":        {dir + "v9.metadata.json", metadata(t, tableUUID, 5, 2, ownFile(8)), true},
		"bare UUID":                     {dir + tableUUID + ".metadata.json", metadata(t, tableUUID, 1, 2), false},
		"abandoned by a register here":  {strings.Replace(ownFile(7), "aaaa", "bbbb", 1), metadata(t, tableUUID, 1, 3, file(6, "source")), false},
		"earlier version":               {file(4, "source"), metadata(t, tableUUID, 1, 3, file(3, "source")), false},
		"old branch that is still used": {file(4, "x"), metadata(t, tableUUID, 6, 3, file(3, "source")), true},
		"second commit of a branch":     {file(8, "x"), metadata(t, tableUUID, 1, 2, file(7, "x")), true},
		"failed commit of the source":   {file(6, "x"), metadata(t, tableUUID, 1, 3, file(5, "source")), false},
		"late commit to an old version": {file(6, "x"), metadata(t, tableUUID, 2, 2, file(5, "source")), true},
		"commit beside one here":        {file(7, "x"), metadata(t, tableUUID, 1, 3, file(6, "source")), true},
		"client's copy of a commit":     {file(7, "x"), metadata(t, tableUUID, 1, 2, file(6, "source")), false},
	} {
		var listed []storage.Object
		for _, location := range append([]string{tc.location, ownFile(8)}, line...) {
			listed = append(listed, storage.Object{Location: location})
		}
		h := provenance.New(own, table, ownFile(8), listed)
		if got := slices.ContainsFunc(h.Suspects(nil), func(o storage.Object) bool { return h.IsForeign(o, tc.content) }); got != tc.foreign {
			t.Errorf("%s: foreign is %t", name, got)
		}
	}
}
