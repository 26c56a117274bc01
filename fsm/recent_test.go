package fsm_test

import (
	"strconv"
	"sync"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
)

// TestViewsBetweenWrites reads keys while each entry changes them. A view must return the values at its own log index, even if
// other views read older or newer states at the same time.
func TestViewsBetweenWrites(t *testing.T) {
	t.Parallel()
	m := open(t, vfs.NewMem())
	const entries = 2000
	// Each entry writes its index to the first key. An entry with an even index also writes it to the second key, and an odd
	// one deletes that key.
	check := func(v *state.View) {
		for i, want := range []uint64{v.Index, v.Index * (1 - v.Index%2)} {
			got, ok, err := v.Get(key(strconv.Itoa(i)))
			if err != nil || ok != (want > 0) || ok && string(got.Data) != strconv.FormatUint(want, 10) {
				t.Errorf("key %d after entry %d: %q, %v, %v", i, v.Index, got.Data, ok, err)
			}
		}
	}
	done := make(chan struct{})
	var readers sync.WaitGroup
	for range 4 {
		readers.Go(func() {
			var old *state.View
			for {
				v, err := m.View()
				if err != nil {
					t.Error(err)
					return
				}
				check(v)
				if old != nil {
					check(old)
					old.Close()
				}
				old = v
				select {
				case <-done:
					old.Close()
					return
				default:
				}
			}
		})
	}
	for index := uint64(1); index <= entries; index++ {
		text := strconv.FormatUint(index, 10)
		writes := []any{put("0", text), put("1", text), present("0")}
		if index == 1 {
			writes = writes[:2]
		}
		if index%2 == 1 {
			writes[1] = del("1")
		} else {
			writes = append(writes, absent("1"))
		}
		if got := applyTransaction(t, m, index, index, transaction(index, writes...)); got.Outcome != command.Applied {
			t.Errorf("entry %d: %+v", index, got)
		}
	}
	close(done)
	readers.Wait()
	verify(t, m)
}
