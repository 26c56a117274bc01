package rewrite_test

import (
	"bytes"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/iceberg/manifest"
)

// setColumns changes the schema. Its parameters are the name of the first column, the type of the second column, and further columns as JSON.
func (l *lake) setColumns(key, part, more string) {
	l.update(fmt.Sprintf(`{"action":"add-schema","schema":{"type":"struct","fields":[{"id":1,"name":%q,"required":true,"type":"long"},
		{"id":2,"name":"part","required":false,"type":%q}%s]}},{"action":"set-current-schema","schema-id":-1}`, key, part, more))
	clear(l.layouts)
}

// keyNames maps each file of main to the name of the key column in the header of the file's manifest.
func (l *lake) keyNames() map[string]string {
	names := map[string]string{}
	for _, m := range l.manifests() {
		_, name, _ := strings.Cut(string(succeeded(manifest.HeaderSchema(bytes.NewReader(l.store.files[m.Path])))), `"name":"`)
		for _, f := range l.filesOf(&m) {
			names[f.Path], _, _ = strings.Cut(name, `"`)
		}
	}
	return names
}

// ClickHouse finds the columns of a file by the names in the header of its manifest.
func TestManifestsKeepOldNamesInTheirHeaders(t *testing.T) {
	t.Parallel()
	for _, part := range []string{"int", "long"} {
		l := newLake(t, 2)
		for range 5 {
			large := l.data(0, 10)
			large.Size = 1 << 30
			l.write([]file{large, l.data(0, 10)})
		}
		l.setColumns("id", part, "")
		l.appendFiles(1, 4)
		want := l.keyNames()
		l.commit(succeeded(l.merge()).Snapshot)
		if got := l.keyNames(); !maps.Equal(got, want) || len(l.manifests()) != 5 {
			t.Errorf("after the merge, %d manifests have the names %v, want %v", len(l.manifests()), got, want)
		}
		if again, err := l.merge(); again != nil || err != nil {
			t.Errorf("a second merge returns %+v, %v", again, err)
		}
		done := l.compact()
		l.commitKeepingRows(succeeded(l.replace(done)))
		for _, in := range done[0].Group.Inputs {
			delete(want, in.File.Path)
		}
		want[done[0].Paths[0]] = "id"
		if got := l.keyNames(); !maps.Equal(got, want) {
			t.Errorf("after the compaction, the names are %v, want %v", got, want)
		}
	}
}

func TestManifestsMergeAcrossSchemasWithTheSameNames(t *testing.T) {
	t.Parallel()
	const column = `,{"id":%d,"name":%q,"required":false,"type":"int"}`
	for name, want := range map[string]int{"other": 1, "first": 2} {
		l := newLake(t, 2)
		l.setColumns("key", "int", fmt.Sprintf(column, 3, "first"))
		l.appendFiles(0, 5)
		l.setColumns("key", "long", fmt.Sprintf(column, 4, name))
		l.appendFiles(0, 5)
		if c := succeeded(l.merge()); c.After.Files != int64(want) {
			t.Errorf("with the new column %s, there are %d manifests, want %d", name, c.After.Files, want)
		}
	}
}
