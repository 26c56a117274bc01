package raftstore

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"testing"

	"github.com/hashicorp/raft"
)

// withSnapshots returns a directory with a log, and with snapshots at the given indexes.
func withSnapshots(t *testing.T, entries uint64, indexes ...uint64) string {
	t.Helper()
	dir := wholeLog(t, entries)
	s, err := openIn(dir)
	if err != nil {
		t.Fatal(err)
	}
	servers := raft.Configuration{Servers: []raft.Server{{ID: "node-1", Address: "10.0.0.1:1"}}}
	_, transport := raft.NewInmemTransport("10.0.0.1:1")
	for _, index := range indexes {
		sink, err := s.snapshots.Create(1, index, 3, servers, 1, transport)
		if err != nil {
			t.Fatal(err)
		}
		_, err = io.WriteString(sink, "the state, as it was then")
		if err := errors.Join(err, sink.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if err := s.Close(); err != nil {
		t.Fatal(err)
	}
	return dir
}

func indexes(t *testing.T, s *Store) (out []uint64) {
	t.Helper()
	metas, err := s.snapshots.List()
	if err != nil {
		t.Fatal(err)
	}
	for _, m := range metas {
		out = append(out, m.Index)
	}
	return out
}

// Other goroutines can list the snapshots while raft finishes a new snapshot and removes old ones.
func TestSnapshotsAreListedMeanwhile(t *testing.T) {
	t.Parallel()
	s, err := openIn(withSnapshots(t, 10, 5))
	if err != nil {
		t.Fatal(err)
	}
	_, transport := raft.NewInmemTransport("10.0.0.1:1")
	var listing sync.WaitGroup
	done := make(chan struct{})
	for range 4 {
		listing.Go(func() {
			for {
				if _, err := s.snapshots.List(); err != nil {
					t.Error(err)
					return
				}
				select {
				case <-done:
					return
				default:
				}
			}
		})
	}
	for index := range uint64(50) {
		sink, err := s.snapshots.Create(1, 10+index, 3, raft.Configuration{}, 1, transport)
		if err != nil {
			t.Fatal(err)
		}
		if err := sink.Close(); err != nil {
			t.Error(err)
		}
	}
	close(done)
	listing.Wait()
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// A new snapshot is kept even if there are snapshots with higher indexes, which the node has received but could not restore.
func TestNewSnapshotIsKept(t *testing.T) {
	t.Parallel()
	cases := map[string]struct{ written, want []uint64 }{
		"in order":                {[]uint64{10, 20, 30}, []uint64{30, 20}},
		"after one later one":     {[]uint64{10, 50, 30}, []uint64{50, 30}},
		"after two later ones":    {[]uint64{50, 60, 30}, []uint64{60, 50, 30}},
		"until the next one":      {[]uint64{50, 60, 30, 20}, []uint64{60, 50, 20}},
		"until the node moves on": {[]uint64{50, 60, 30, 70}, []uint64{70, 60}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, err := openIn(withSnapshots(t, 10, c.written...))
			if err != nil {
				t.Fatal(err)
			}
			if got := indexes(t, s); !slices.Equal(got, c.want) {
				t.Errorf("usable are %v, want %v", got, c.want)
			}
			if ids, err := s.files.ids(); err != nil || len(ids) != len(c.want) {
				t.Errorf("on disk are %v, %v; want %v", ids, err, c.want)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

func damageFile(t *testing.T, pattern string, change func([]byte) []byte) {
	t.Helper()
	found, err := filepath.Glob(pattern)
	if err != nil || len(found) != 1 {
		t.Fatalf("%s: %v, %v", pattern, found, err)
	}
	data, err := os.ReadFile(found[0])
	if err == nil {
		err = os.WriteFile(found[0], change(data), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// If the newest snapshot is damaged, the node restores the previous one, provided that the log still has all entries after it.
func TestDamagedSnapshots(t *testing.T) {
	t.Parallel()
	flip := func(at int) func([]byte) []byte {
		return func(b []byte) []byte { b[at] ^= 0x01; return b }
	}
	digit := func(b []byte) []byte { // an index that is believable
		at := bytes.Index(b, []byte(`"Index":50`)) + len(`"Index":`)
		b[at] = '4'
		return b
	}
	cases := map[string]struct {
		file   string
		change func([]byte) []byte
		// applied is the state machine's applied index.
		applied uint64
		want    []uint64
	}{
		"description, state is there": {metaFile, digit, 60, []uint64{30}},
		"description, state is lost":  {metaFile, digit, 0, []uint64{30}},
		"description cut short":       {metaFile, func(b []byte) []byte { return b[:20] }, 60, []uint64{30}},
		"its checksum":                {sumFile, flip(3), 60, []uint64{30}},
		"rows, state is lost":         {stateFile, flip(5), 0, []uint64{30}},
		"rows cut short":              {stateFile, func(b []byte) []byte { return b[:5] }, 0, []uint64{30}},
		"rows, state is there":        {stateFile, flip(5), 60, []uint64{50, 30}},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := withSnapshots(t, 60, 30, 50)
			damageFile(t, filepath.Join(dir, snapshotFolder, "3-50-*", c.file), c.change)
			s, err := openIn(dir)
			if err != nil {
				t.Fatal(err)
			}
			noRestore, err := s.Check(&behind{applied: c.applied})
			if err != nil || noRestore != (c.applied > 0) {
				t.Errorf("no restore %t, %v", noRestore, err)
			}
			if got := indexes(t, s); !slices.Equal(got, c.want) {
				t.Errorf("usable are %v, want %v", got, c.want)
			}
			kept, err := filepath.Glob(filepath.Join(dir, damagedFolder, "3-50-*", "*"))
			if err != nil || len(c.want) == 1 && len(kept) < 2 {
				t.Errorf("kept: %v, %v", kept, err)
			}
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		})
	}
}

// The test deletes the start of the log and damages the snapshot, so neither can rebuild the state. If the state is lost, Check returns
// ErrLogLost. An intact state still passes Check.
func TestNoUsableSnapshot(t *testing.T) {
	t.Parallel()
	dir := withSnapshots(t, 60, 50)
	s, err := openIn(dir)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Log().DeleteRange(1, 40), s.Close()); err != nil {
		t.Fatal(err)
	}
	damageFile(t, filepath.Join(dir, snapshotFolder, "*", stateFile), func(b []byte) []byte { b[1] ^= 1; return b })
	if s, err = openIn(dir); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Check(&behind{applied: 60}); err != nil {
		t.Errorf("the state is newer, and needs no snapshot: %v", err)
	}
	if _, err := s.Check(&behind{}); !errors.Is(err, ErrLogLost) {
		t.Errorf("the state is lost: %v", err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// A damaged snapshot is not sent.
func TestDamagedSnapshotIsNotSent(t *testing.T) {
	t.Parallel()
	dir := withSnapshots(t, 60, 50)
	s, err := openIn(dir)
	if err != nil {
		t.Fatal(err)
	}
	metas, err := s.snapshots.List()
	if err != nil || len(metas) != 1 {
		t.Fatal(metas, err)
	}
	damageFile(t, filepath.Join(dir, snapshotFolder, "*", stateFile), func(b []byte) []byte { b[1] ^= 1; return b })
	if _, _, err := s.snapshots.Open(metas[0].ID); !errors.Is(err, ErrDamaged) {
		t.Errorf("opened with %v", err)
	}
	select {
	case <-s.files.lost:
	default:
		t.Error("nobody was told that another one is needed")
	}
	if got := indexes(t, s); len(got) != 0 {
		t.Errorf("it is still there: %v", got)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}

// A snapshot whose state file is missing is replaced like a damaged snapshot. Otherwise a leader would try to send it forever.
func TestSnapshotWithoutItsContent(t *testing.T) {
	t.Parallel()
	s, err := openIn(withSnapshots(t, 60, 30, 50))
	must(t, err)
	metas, err := s.snapshots.List()
	must(t, err, os.Remove(s.files.path(metas[0].ID, stateFile)))
	if _, _, err := s.snapshots.Open(metas[0].ID); !errors.Is(err, ErrDamaged) || !slices.Equal(indexes(t, s), []uint64{30}) {
		t.Errorf("opened with %v; usable are %v", err, indexes(t, s))
	}
	must(t, s.Close())
}

// Raft may report an error after it has given a snapshot its final name. Such a snapshot is complete, and must not be truncated.
func TestCompleteSnapshotIsNotDiscarded(t *testing.T) {
	t.Parallel()
	s := newTestStore(t)
	sink, err := s.files.Create(1, 5, 3, raft.Configuration{}, 1, nil)
	if err != nil {
		t.Fatal(err)
	}
	sealing := sink.(*sealingSink)
	_, err = io.WriteString(sink, "the state")
	if err := errors.Join(err, sealing.SnapshotSink.Close(), sealing.discard(), sink.Close()); err != nil {
		t.Fatal(err)
	}
	if state, err := os.ReadFile(s.files.path(sink.ID(), stateFile)); string(state) != "the state" {
		t.Errorf("the snapshot has %q: %v", state, err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
}
