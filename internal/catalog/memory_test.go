package catalog

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/ledger"
)

// limited returns the context of a request that may need the given memory.
func limited(t *testing.T, bytes int64) context.Context {
	t.Helper()
	account := budget.NewMemory(budget.Limits{Total: bytes / 2 * 3}).Open(budget.Owner{})
	return context.WithValue(t.Context(), budget.ContextKey{}, account)
}

// withSchemas adds old schemas to a document.
func withSchemas(doc []byte, schemas, columns int) []byte {
	fields := make([]string, columns)
	for i := range fields {
		fields[i] = fmt.Sprintf(`{"id":%d,"name":"column_%d","required":false,"type":"string"}`, i+1, i)
	}
	all := []byte(testSchema)
	for id := range schemas {
		all = fmt.Appendf(all, `,{"type":"struct","schema-id":%d,"fields":[%s]}`, id+1, strings.Join(fields, ","))
	}
	doc = bytes.Replace(doc, []byte(`"last-column-id":2`), fmt.Appendf(nil, `"last-column-id":%d`, columns), 1)
	return bytes.Replace(doc, []byte(testSchema), all, 1)
}

func TestOldSchemasOnlyLimitChangesOfTheSchema(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c, id := s.node(), ident("ns", "t")
	mustNamespace(t, c, "ns")
	file := s.write(t, "t/metadata/1.metadata.json", withSchemas(s.document("t", ""), 30, 100))
	if _, err := c.RegisterTable(t.Context(), ledger.Change{}, "", register(id, file)); err != nil {
		t.Fatal(err)
	}
	for i, req := range []CommitTable{
		s.appendSnapshot(id, 1, 0, 1),
		commit(t, id, `[]`, `[{"action":"set-snapshot-ref","ref-name":"audited","type":"tag","snapshot-id":1}]`),
		setProperty(t, id, "k", "v"),
	} {
		if _, err := c.CommitTable(limited(t, 1<<20), ledger.Change{}, "", req); err != nil {
			t.Errorf("commit %d: %v", i, err)
		}
	}
	add := commit(t, id, `[]`, `[{"action":"add-schema","schema":{"type":"struct","fields":[{"id":101,"name":"new","required":false,"type":"long"}]}}]`)
	_, err := c.CommitTable(limited(t, 1<<20), ledger.Change{}, "", add)
	wantKind(t, err, ledger.KindTooLarge)
}

func TestRegisterSkipsAnEarlierFileThatNeverFits(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	earlier := s.write(t, "t/metadata/1.metadata.json", withSchemas(s.document("t", ""), 30, 100))
	file := s.write(t, "t/metadata/2.metadata.json", s.document("t", fmt.Sprintf(`,"metadata-log":[{"timestamp-ms":1,"metadata-file":%q}]`, earlier)))
	if _, err := c.RegisterTable(limited(t, 1<<20), ledger.Change{}, "", register(ident("ns", "t"), file)); err != nil {
		t.Error(err)
	}
}
