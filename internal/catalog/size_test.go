package catalog

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/test/helpers/client"
	"github.com/floeberg/floeberg/test/helpers/long"
)

// grown makes a table of n snapshots with summaries as Spark writes them.
func (s *site) grown(t testing.TB, c *Catalog, id Identifier, n int) {
	t.Helper()
	mustTable(t, c, append(append([]string{}, id.Namespace...), id.Name)...)
	const each = 1000
	now := time.Now().UnixMilli()
	for first := 1; first <= n; first += each {
		var ups []string
		last := min(first+each-1, n)
		for i := first; i <= last; i++ {
			ups = append(ups, s.addSnapshot(int64(i), int64(i-1), int64(i), now))
		}
		ups = append(ups, fmt.Sprintf(`{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":%d}`, last))
		if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", commit(t, id, `[]`, "["+strings.Join(ups, ",")+"]")); err != nil {
			t.Fatalf("grow to %d snapshots: %v", last, err)
		}
	}
}

func (s *site) addSnapshot(id, parent, sequence, nowMs int64) string {
	parentField := ""
	if parent != 0 {
		parentField = fmt.Sprintf(`"parent-snapshot-id":%d,`, parent)
	}
	summary, err := json.Marshal(map[string]string{
		"operation": "append", "added-data-files": "12", "added-records": "1048576", "added-files-size": "73400320",
		"changed-partition-count": "3", "total-records": "9876543210", "total-files-size": "987654321012", "total-data-files": "123456",
		"total-delete-files": "0", "total-position-deletes": "0", "total-equality-deletes": "0", "spark.app.id": "application_1700000000000_0001",
		"engine-name": "spark", "engine-version": "4.1.0", "app-id": "application_1700000000000_0001",
	})
	if err != nil {
		s.t.Fatal(err)
	}
	return fmt.Sprintf(`{"action":"add-snapshot","snapshot":{"snapshot-id":%d,%s"sequence-number":%d,"timestamp-ms":%d,`+
		`"manifest-list":%q,"summary":%s,"schema-id":0}}`,
		id, parentField, sequence, nowMs, client.WriteManifestList(s.root+"/ns/t/metadata/snap-1-1-0b2e8e0e-7f0c-4c9e-9a55-cd3f4ee0a7e2.avro"), summary)
}

// wideSchema returns the JSON of a schema with 900+more columns.
func wideSchema(more int) string {
	fields := make([]string, 900+more)
	for i := range fields {
		fields[i] = fmt.Sprintf(`{"id":%d,"name":"column_%05d","required":false,"type":"string","doc":"from source"}`, i+1, i)
	}
	return `{"type":"struct","schema-id":0,"fields":[` + strings.Join(fields, ",") + `]}`
}

// storeWithLargeHead stores a table again, with its schemas and properties in the head. It returns the size of the head.
func (s *site) storeWithLargeHead(table *Table) int {
	s.t.Helper()
	parsed, err := iceberg.ParseTable(docOf(table))
	if err != nil {
		s.t.Fatal(err)
	}
	parts := state.PartsOf(table.ID)
	p := &ledger.Plan{}
	p.Write(command.DeleteKeys(parts.Start, parts.End))
	metadata.WriteParts(p, table.ID, parsed, iceberg.Changes{Put: parsed.Parts()})
	if _, err := s.log.Propose(s.t.Context(), &command.Transaction{Writes: p.Writes}); err != nil {
		s.t.Fatal(err)
	}
	return len(parsed.Head())
}

// TestAppendToAWideTable begins with a large head that has many old schemas of many columns and a large property.
// The next change moves these out of the head, so that later appends write few bytes.
func TestAppendToAWideTable(t *testing.T) {
	long.UnderRace(t)
	t.Parallel()
	for _, version := range []string{"1", "2"} {
		t.Run("format "+version, func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			c, id := s.node(), ident("ns", "t")
			mustNamespace(t, c, "ns")
			_, err := c.CreateTable(t.Context(), ledger.Change{}, "", CreateTable{Identifier: id, Schema: json.RawMessage(wideSchema(0)), Properties: map[string]string{
				"format-version": version, "large": strings.Repeat("x", 300_000),
			}})
			if err != nil {
				t.Fatal(err)
			}
			var size int
			change := func(updates string) {
				t.Helper()
				s.log.ahead(func(tx *command.Transaction) { size = proto.Size(tx) })
				if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", commit(t, id, `[]`, updates)); err != nil {
					t.Fatal(err)
				}
			}
			const schemas = 60
			var adds []string
			for i := 1; i <= schemas; i++ {
				adds = append(adds, `{"action":"add-schema","schema":`+wideSchema(i)+`}`)
			}
			change("[" + strings.Join(adds, ",") + `,{"action":"set-current-schema","schema-id":-1}]`)
			before := s.storeWithLargeHead(mustLoad(t, c, "ns", "t"))
			c = s.node() // The first node has cached the table.
			change(`[{"action":"set-properties","updates":{"a":"b"}}]`)
			moved := size
			sequence := int64(0)
			if version == "2" {
				sequence = 1
			}
			change("[" + s.addSnapshot(1, 0, sequence, time.Now().UnixMilli()) + `,{"action":"set-snapshot-ref","ref-name":"main","type":"branch","snapshot-id":1}]`)
			t.Logf("the large head has %d bytes; the log gets %d for the first change, and %d for an append", before, moved, size)
			if before < 4_000_000 || moved < 4_000_000 || size > 4<<10 {
				t.Error("the sizes are wrong")
			}
			doc := docOf(mustLoad(t, c, "ns", "t"))
			if again := docOf(mustLoad(t, s.node(), "ns", "t")); !bytes.Equal(doc, again) {
				t.Error("another node has another document")
			}
			var got struct {
				Schemas    []json.RawMessage
				Properties map[string]string
			}
			if err := json.Unmarshal(doc, &got); err != nil || len(got.Schemas) != schemas+1 || len(got.Properties["large"]) != 300_000 || got.Properties["a"] != "b" {
				t.Errorf("%v, %d schemas", err, len(got.Schemas))
			}
			if found, err := c.VerifyTable(t.Context(), ledger.Read{}, "", id); err != nil || !found.Matches {
				t.Errorf("%+v, %v", found, err)
			}
		})
	}
}

func BenchmarkCommit(b *testing.B) {
	for _, n := range []int{1, 100, 1000, 10_000} {
		b.Run(fmt.Sprint("snapshots=", n), func(b *testing.B) {
			s := newSite(b)
			c := s.node()
			mustNamespace(b, c, "ns")
			id := ident("ns", "t")
			s.grown(b, c, id, n)
			next := int64(n)
			for b.Loop() {
				if _, err := c.CommitTable(b.Context(), ledger.Change{}, "", s.appendSnapshot(id, next+1, next, next+1)); err != nil {
					b.Fatal(err)
				}
				next++
			}
		})
	}
}

func BenchmarkLoadWithoutCache(b *testing.B) {
	for _, n := range []int{1, 100, 1000, 10_000} {
		b.Run(fmt.Sprint("snapshots=", n), func(b *testing.B) {
			s := newSite(b)
			c := s.node()
			mustNamespace(b, c, "ns")
			s.grown(b, c, ident("ns", "t"), n)
			for b.Loop() {
				b.StopTimer()
				fresh := s.node()
				b.StartTimer()
				mustLoad(b, fresh, "ns", "t")
			}
		})
	}
}
