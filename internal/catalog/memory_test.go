package catalog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/internal/base/budget"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/ledger"
)

// limited returns the context of a request with a memory limit of about the given number of bytes.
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
	if text := ledger.MessageOf(err); !strings.Contains(text, "--memory-mb") || !strings.Contains(text, "remove-schemas") {
		t.Errorf("no mends in %q", text)
	}
	remove := commit(t, id, `[]`, `[{"action":"remove-schemas","schema-ids":[1,2,3,4,5,6,7,8,9,10,11,12,13,14,15,16,17,18,19,20]}]`)
	for _, req := range []CommitTable{remove, add} {
		if _, err := c.CommitTable(limited(t, 1<<20), ledger.Change{}, "", req); err != nil {
			t.Errorf("the mend: %v", err)
		}
	}
}

// The manual promises that metadata files of these sizes can be read with --memory-mb 256. The test checks that each file needs at most 64 MB.
func TestFilesThatFitInto64MB(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	for name, cost := range map[string]int64{
		"16 MB of snapshots": 16 * iceberg.FileCost(s.manySnapshots(t, "t", 1<<20)),
		"50,000 columns":     10 * iceberg.FileCost(withSchemas(s.document("t", ""), 5, 1000)),
	} {
		if cost > 64<<20 {
			t.Errorf("%s need %d MB", name, cost>>20)
		}
	}
}

// withHistory registers a table whose snapshot list is about size bytes of JSON.
func (s *site) withHistory(t *testing.T, c *Catalog, name string, size int) Identifier {
	t.Helper()
	id := ident("ns", name)
	doc := bytes.ReplaceAll(s.manySnapshots(t, name, size), []byte("/ns/t/"), []byte("/"+name+"/"))
	file := s.write(t, name+"/metadata/1.metadata.json", doc)
	if _, err := c.RegisterTable(t.Context(), ledger.Change{}, "", register(id, file)); err != nil {
		t.Fatal(err)
	}
	return id
}

func TestVerifyAndRebuildWithLittleMemory(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	id := s.withHistory(t, c, "t", 400<<10)
	found, err := c.VerifyTable(limited(t, 1<<20), ledger.Read{}, "", id)
	if found != nil || ledger.KindOf(err) != ledger.KindTooLarge || !strings.Contains(ledger.MessageOf(err), "not checked") {
		t.Errorf("verify: %+v, %v", found, err)
	}
	small := s.node(func(o *Options) { o.Ledger = ledger.New(s.log, ledger.Options{MaxChangeBytes: 100 << 10}) })
	_, err = small.RebuildTable(t.Context(), ledger.Change{}, "", id)
	if ledger.KindOf(err) != ledger.KindTooLarge || !strings.Contains(ledger.MessageOf(err), "register the copy with overwrite") {
		t.Errorf("rebuild: %v", err)
	}
	again := register(id, s.write(t, "t/metadata/copy.metadata.json", docOf(mustLoad(t, c, "ns", "t"))))
	again.Overwrite = true
	if made, err := c.RegisterTable(t.Context(), ledger.Change{}, "", again); err != nil || made.MetadataLocation != again.MetadataLocation {
		t.Errorf("the mend: %v", err)
	}
}

func TestCommitToALongHistoryBesideAGreedyClient(t *testing.T) {
	t.Parallel()
	synctest.Test(t, commitBesideAGreedyClient)
}

func commitBesideAGreedyClient(t *testing.T) {
	s := newSite(t)
	c := s.node(func(o *Options) { o.CacheBytes = 400 << 10 })
	mustNamespace(t, c, "ns")
	a, b := s.withHistory(t, c, "a", 400<<10), s.withHistory(t, c, "b", 400<<10)
	memory, greedy := budget.NewMemory(budget.Limits{Total: 2 << 20}), budget.Owner{Principal: "greedy"}
	if err := errors.Join(memory.Open(greedy).Grow(1<<20), memory.Open(greedy).Grow(1<<19)); err != nil {
		t.Fatal(err)
	}
	request := func() (context.Context, context.CancelFunc) {
		return context.WithCancel(context.WithValue(t.Context(), budget.ContextKey{}, memory.Open(budget.Owner{})))
	}
	// When a request ends, it releases the memory that it has borrowed.
	for _, id := range []Identifier{a, b} {
		ctx, end := request()
		_, err := c.CommitTable(ctx, ledger.Change{}, "", setProperty(t, id, "k", "1"))
		if end(); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()
	}
	// The cache has no room for both tables.
	ctx, end := request()
	defer end()
	_, err := c.CommitTransaction(ctx, ledger.Change{}, "", []CommitTable{setProperty(t, a, "k", "2"), setProperty(t, b, "k", "2")})
	wantKind(t, err, ledger.KindBusy)
}

func TestTablesOfATransactionCountTogether(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	a, b := s.withHistory(t, c, "a", 200<<10), s.withHistory(t, c, "b", 200<<10)
	both := []CommitTable{setProperty(t, a, "k", "v"), setProperty(t, b, "k", "v")}
	_, err := c.CommitTransaction(limited(t, 300<<10), ledger.Change{}, "", both)
	wantKind(t, err, ledger.KindTooLarge)
	if _, err := c.CommitTransaction(limited(t, 100<<10), ledger.Change{}, "", both[:1]); err != nil {
		t.Errorf("one table of any size: %v", err)
	}
	if _, err := c.CommitTransaction(limited(t, 1<<20), ledger.Change{}, "", both); err != nil {
		t.Errorf("with enough memory: %v", err)
	}
}

func TestRepeatAfterARenameCountsTheFile(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	id := s.withHistory(t, c, "t", 200<<10)
	repeat := func(ctx context.Context) error {
		_, err := c.CommitTable(ctx, keyed("key", "commit"), "", setProperty(t, id, "k", "v"))
		return err
	}
	first := repeat(t.Context())
	_, renamed := c.RenameTable(t.Context(), ledger.Change{}, "", id, ident("ns", "u"))
	if err := errors.Join(first, renamed, repeat(limited(t, 1<<20))); err != nil {
		t.Fatal(err)
	}
	wantKind(t, repeat(limited(t, 100<<10)), ledger.KindCommitUnknown)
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
