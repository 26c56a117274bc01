package catalog

import (
	"cmp"
	"sync"
	"sync/atomic"

	"github.com/floeberg/floeberg/internal/base/background"
)

// maxHelpers bounds the calls to stores that all transactions of a node make beside their own one. It leaves a quarter of
// the calls that a store runs at a time to other requests.
const maxHelpers = 48

// sideBySide calls do with each number below n, and returns the first error by number. The caller works too, so it never waits
// for a helper to be free. After an error no more calls begin. Those under way go on, because a write that is cancelled may
// land after its file was deleted.
func (f *files) sideBySide(n int, do func(i int) error) error {
	errs := make([]error, n)
	var next atomic.Int64
	var failed atomic.Bool
	call := func(i int) (err error) {
		defer background.Recover(f.logger, &err)
		return do(i)
	}
	work := func() {
		for i := int(next.Add(1)) - 1; i < n && !failed.Load(); i = int(next.Add(1)) - 1 {
			if errs[i] = call(i); errs[i] != nil {
				failed.Store(true)
			}
		}
	}
	var helpers sync.WaitGroup
	for started := 1; started < n && f.helpers.TryAcquire(1); started++ {
		helpers.Go(func() {
			defer f.helpers.Release(1)
			work()
		})
	}
	work()
	helpers.Wait()
	return cmp.Or(errs...)
}
