package raftstore

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// residentBytes returns how much of a mapped file counts as memory of this process.
func residentBytes(t *testing.T, path string) int {
	t.Helper()
	maps, err := os.ReadFile("/proc/self/smaps")
	if err != nil {
		t.Fatal(err)
	}
	_, mapping, _ := strings.Cut(string(maps), path+"\n")
	_, size, _ := strings.Cut(mapping, "\nRss:")
	var kB int
	if _, err := fmt.Sscan(size, &kB); err != nil {
		t.Fatalf("%s is not mapped: %v", path, err)
	}
	return kB << 10
}

func TestLongLogDoesNotStayInMemory(t *testing.T) {
	t.Parallel()
	const batches, batchSize, entryBytes, limit = 100, 160, 2 << 10, 16 << 20
	s := newTestStore(t)
	defer s.Close()
	log := s.Log()
	var last uint64
	for range batches {
		entries := make([]*raft.Log, batchSize)
		for i := range entries {
			last++
			entries[i] = &raft.Log{Index: last, Term: 1, Data: fmt.Appendf(nil, "%*d", entryBytes, last)}
		}
		if err := log.StoreLogs(entries); err != nil {
			t.Fatal(err)
		}
	}
	if n := residentBytes(t, s.path()); n > 1<<20 {
		t.Errorf("after the writes, %d MB of the log are in memory", n>>20)
	}

	most := 0
	for index := uint64(1); index <= last; index++ {
		var entry raft.Log
		if err := log.Read(index, &entry); err != nil || strings.TrimSpace(string(entry.Data)) != fmt.Sprint(index) {
			t.Fatalf("entry %d has %q, error %v", index, entry.Data, err)
		}
		if index%1000 == 0 {
			most = max(most, residentBytes(t, s.path()))
		}
	}
	if most > limit {
		t.Errorf("during the reads, %d MB of the log were in memory", most>>20)
	}
}
