package fsm_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/floeberg/floeberg/fsm/state"
)

// The cache must retain blocks even if it is configured as small as one memtable, as in these tests and on nodes with little memory.
func TestSmallCacheKeepsBlocks(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	const rows = 400 // enough for the tables in memory to reach their full size
	for i := uint64(1); i <= rows; i++ {
		applyTransaction(t, m, i, i, transaction(i, put(fmt.Sprint(i), strings.Repeat("x", 10<<10))))
	}
	if err := m.Flush(); err != nil {
		t.Fatal(err)
	}
	hits := func() int64 {
		metrics, err := m.Metrics()
		if err != nil {
			t.Fatal(err)
		}
		return metrics.Engine.BlockCache.Hits
	}
	v, err := m.View()
	if err != nil {
		t.Fatal(err)
	}
	defer v.Close()
	const scans = 100
	before := hits()
	for range scans {
		if err := v.Scan(state.KeyRange{Start: key("1"), End: key("10")}, func([]byte, state.Value) bool { return true }); err != nil {
			t.Fatal(err)
		}
	}
	if n := hits() - before; n < scans {
		t.Errorf("%d scans of one row have found %d blocks in the cache", scans, n)
	}
}
