//go:build !race

package archive

import (
	"bytes"
	"runtime"
	"testing"

	"github.com/floeberg/floeberg/fsm"
)

// A leader writes a segment every few seconds, so a large buffer for each segment would permanently increase the leader's heap.
func TestSegmentNeedsLittleMemory(t *testing.T) {
	const noCommand = 1 // the data of such an entry is not decoded
	entries := []fsm.Entry{{Index: 1, Term: 1, Type: noCommand, Data: bytes.Repeat([]byte("entry"), 60_000)}}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	if _, _, err := encodeSegment("cluster", 0, entries); err != nil {
		t.Fatal(err)
	}
	runtime.ReadMemStats(&after)
	if n := after.TotalAlloc - before.TotalAlloc; n > 4<<20 {
		t.Errorf("a segment of 300 kB has allocated %d MB", n>>20)
	}
}
