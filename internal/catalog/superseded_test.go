package catalog

import (
	"context"
	"fmt"
	"iter"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/catalog/metadata"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

type listCounter struct {
	metadata.Store
	listings atomic.Int64
}

func (l *listCounter) List(ctx context.Context, location string) iter.Seq2[storage.Object, error] {
	l.listings.Add(1)
	return l.Store.List(ctx, location)
}

func TestBusyTableSharesListings(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	store := &listCounter{Store: s.st}
	c := s.node(func(o *Options) { o.Stores = oneStore(store) })
	mustNamespace(t, c, "ns")
	mustTable(t, c, "ns", "t")
	set := func(key, value string) {
		if _, err := c.CommitTable(t.Context(), ledger.Change{}, "", setProperty(t, ident("ns", "t"), key, value)); err != nil {
			t.Fatal(err)
		}
	}
	set("write.metadata.delete-after-commit.enabled", "true")
	began := time.Now()
	for i := range 140 {
		set("k", fmt.Sprint(i))
	}
	c.janitorIdle(t)
	if got, took := store.listings.Load(), time.Since(began); got > 2+2*int64(took/time.Second) {
		t.Errorf("%d listings in %s", got, took)
	}
	if got := len(s.files()); got != 101 {
		t.Errorf("%d metadata files stay, want the current one and 100 before it", got)
	}
}
