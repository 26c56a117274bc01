//go:build !race

// These tests have documents of many MB. The race detector makes them ten times slower, and changes the size of the heap.

package catalog

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/internal/ledger"
)

func skipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("too slow for a short run")
	}
}

func TestAppendCostsTheSameHoweverLongTheHistory(t *testing.T) {
	t.Parallel()
	skipIfShort(t)
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	id := ident("ns", "t")
	s.grown(t, c, id, 10_000)
	sizes := make(chan int, 1)
	s.log.mu.Lock()
	s.log.before = func(tx *command.Transaction) error {
		sizes <- proto.Size(tx)
		return nil
	}
	s.log.mu.Unlock()
	if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", s.appendSnapshot(id, 10_001, 10_000, 10_001)); err != nil {
		t.Fatal(err)
	}
	size := <-sizes
	t.Logf("append to 10,000 snapshots: %d bytes in the log", size)
	if size >= 16<<10 {
		t.Errorf("an append takes %d bytes of the log", size)
	}
	if n := snapshots(t, docOf(mustLoad(t, s.node(), "ns", "t"))); n != 10_001 {
		t.Errorf("%d snapshots are there", n)
	}
}

func TestPartTooLargeForTheLog(t *testing.T) {
	t.Parallel()
	skipIfShort(t)
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	mustTable(t, c, "ns", "t")
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, ident("ns", "t"), "big", strings.Repeat("x", command.MaxValueBytes)))
	wantKind(t, err, ledger.KindTooLarge)
	c.janitorIdle(t)
	if files := s.files(); len(files) != 1 {
		t.Errorf("its file stays: %v", files)
	}
}

func TestTransactionTooLargeForTheLog(t *testing.T) {
	t.Parallel()
	skipIfShort(t)
	s := newSite(t)
	c := s.node()
	s.tables(t, c, "a", "b")
	big := strings.Repeat("x", ledger.MaxTransactionBytes/2)
	_, err := c.CommitTransaction(t.Context(), ledger.Change{}, "", []CommitTable{setProperty(t, ident("ns", "a"), "k", big), setProperty(t, ident("ns", "b"), "k", big)})
	wantKind(t, err, ledger.KindTooLarge)
	s.wantFiles(t, 2, c)
}

func TestTransactionTooLargeForTheMemory(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	c := s.node(func(o *Options) { o.Ledger = ledger.New(s.log, ledger.Options{MaxChangeBytes: 100 << 10}) })
	s.tables(t, c, "a")
	_, err := c.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, ident("ns", "a"), "k", strings.Repeat("x", 100<<10)))
	wantKind(t, err, ledger.KindTooLarge)
	s.wantFiles(t, 1, c)
}

func TestPartOfARegisteredTableTooLarge(t *testing.T) {
	t.Parallel()
	skipIfShort(t)
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	summary := strings.Repeat("x", command.MaxValueBytes)
	doc := s.document("big", fmt.Sprintf(`,"snapshots":[{"snapshot-id":1,"sequence-number":0,"timestamp-ms":%d,"manifest-list":"%s/l.avro","summary":{"operation":"append","x":%q}}]`, time.Now().UnixMilli(), s.root, summary))
	_, err := c.RegisterTable(t.Context(), ledger.Change{}, "", register(ident("ns", "big"), s.write(t, "big/1", doc)))
	wantKind(t, err, ledger.KindTooLarge)
	s.wantNoStrayParts(t)
}

// registerLarge registers and loads a document of the given size. It returns the peak growth of the heap in bytes.
func registerLarge(t testing.TB, bytes int) uint64 {
	t.Helper()
	s := newSite(t)
	c := s.node()
	mustNamespace(t, c, "ns")
	location := s.write(t, "big/metadata/1.metadata.json", s.manySnapshots(t, "big", bytes))
	runtime.GC()
	var before runtime.MemStats
	runtime.ReadMemStats(&before)
	var mu sync.Mutex
	grown := uint64(0)
	s.log.mu.Lock()
	s.log.before = func(*command.Transaction) error {
		mu.Lock()
		defer mu.Unlock()
		var now runtime.MemStats
		runtime.ReadMemStats(&now)
		grown = max(grown, now.HeapAlloc-min(before.HeapAlloc, now.HeapAlloc))
		return nil
	}
	s.log.mu.Unlock()
	begun := time.Now()
	made, err := c.RegisterTable(t.Context(), ledger.Change{}, "", register(ident("ns", "big"), location))
	if err != nil {
		t.Fatal(err)
	}
	registered := time.Since(begun)
	begun = time.Now()
	if got := mustLoad(t, s.node(), "ns", "big"); len(docOf(got)) != len(docOf(made)) {
		t.Errorf("%d bytes are loaded of %d", len(docOf(got)), len(docOf(made)))
	}
	t.Logf("%d MB: registered in %v, loaded in %v, the heap grew by %d MB at most", bytes>>20, registered, time.Since(begun), grown>>20)
	return grown
}

func TestMemoryOfALargeRegister(t *testing.T) { //nolint:paralleltest // it measures the heap
	skipIfShort(t)
	const size = 48 << 20
	if grown := registerLarge(t, size); grown > 8*size {
		t.Errorf("the heap grew by %d MB for a document of %d MB", grown>>20, size>>20)
	}
}

func BenchmarkRegister250MB(b *testing.B) {
	for b.Loop() {
		b.ReportMetric(float64(registerLarge(b, 250<<20)>>20), "heap-MB")
	}
}
