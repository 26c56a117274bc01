package archive_test

import (
	"context"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/provider"
	"github.com/floeberg/floeberg/ops/archive"
)

// hookedStore calls beforeGet for each download. Its listing reports listedSize for each object, unless that is 0.
type hookedStore struct {
	archive.Store
	listedSize int64
	beforeGet  func(location string) error
}

func (s *hookedStore) Get(ctx context.Context, location string, maxBytes int64) ([]byte, error) {
	if err := s.beforeGet(location); err != nil {
		return nil, err
	}
	return s.Store.Get(ctx, location, maxBytes)
}

func (s *hookedStore) List(ctx context.Context, location string) iter.Seq2[storage.Object, error] {
	return func(yield func(storage.Object, error) bool) {
		for object, err := range s.Store.List(ctx, location) {
			object.Size = max(object.Size, s.listedSize)
			if !yield(object, err) {
				return
			}
		}
	}
}

// withSegments returns an archive in which each segment has one entry.
func withSegments(t *testing.T, count uint64) (place, *hookedStore) {
	t.Helper()
	root := t.TempDir()
	files, err := provider.Open("file://"+root, storage.Config{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = files.Close() })
	store := &hookedStore{Store: files, beforeGet: func(string) error { return nil }}
	p := place{over(t, store, "file://"+root+"/"+clusterID, nil), filepath.Join(root, clusterID, "log")}
	for i := uint64(1); i <= count; i++ {
		p.write(t, 1, entries(t, 1, i, i))
	}
	return p, store
}

func TestSegmentsAreReadAhead(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		size   int64
		after  uint64
		rounds []int
	}{
		"small":            {0, 2, []int{32, 2}},
		"large":            {10 << 20, 28, []int{3, 3, 2}},
		"above the budget": {40 << 20, 34, []int{1, 1}},
	} {
		synctest.Test(t, func(t *testing.T) {
			const segments = 36
			p, store := withSegments(t, segments)
			requests := make(chan chan struct{}, segments)
			store.listedSize, store.beforeGet = c.size, func(string) error {
				response := make(chan struct{})
				requests <- response
				<-response
				return nil
			}
			var got []fsm.Entry
			var err error
			go func() { got, err = p.after(t, c.after, 1) }()
			var rounds []int
			for synctest.Wait(); len(requests) > 0; synctest.Wait() {
				rounds = append(rounds, len(requests))
				for range len(requests) {
					close(<-requests)
				}
			}
			same(t, name, entries(t, 1, c.after+1, segments), got, err)
			if !slices.Equal(rounds, c.rounds) {
				t.Errorf("%s: the downloads of each round trip are %v, want %v", name, rounds, c.rounds)
			}
		})
	}
}

// A restore to an earlier point in time must not fail because of a later segment.
func TestErrorsOfLaterSegmentsKeepTheirPlace(t *testing.T) {
	t.Parallel()
	p, store := withSegments(t, 6)
	fourth, errStore := p.files(t)[3], errors.New("the store failed")
	stopsAtFourth := func(want error) {
		t.Helper()
		got, err := p.after(t, 0, 0)
		if !errors.Is(err, want) || len(got) != 3 {
			t.Errorf("got %d entries and %v, want 3 and %v", len(got), err, want)
		}
	}
	store.beforeGet = func(location string) error {
		if strings.HasSuffix(location, fourth) {
			return errStore
		}
		return nil
	}
	stopsAtFourth(errStore)
	store.beforeGet = func(string) error { return nil }
	if err := os.Truncate(filepath.Join(p.dir, fourth), 10); err != nil {
		t.Fatal(err)
	}
	stopsAtFourth(archive.ErrDamaged)
	if err := os.Remove(filepath.Join(p.dir, fourth)); err != nil {
		t.Fatal(err)
	}
	stopsAtFourth(archive.ErrGap)
}

func TestCopyOfASegmentInASubdirectory(t *testing.T) {
	t.Parallel()
	p, _ := withSegments(t, 6)
	copied := t.TempDir()
	if err := errors.Join(os.CopyFS(copied, os.DirFS(p.dir)), os.Rename(copied, filepath.Join(p.dir, "copy"))); err != nil {
		t.Fatal(err)
	}
	got, err := p.after(t, 0, 0)
	same(t, "beside the copies", entries(t, 1, 1, 6), got, err)
}
