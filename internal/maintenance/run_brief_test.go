package maintenance_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

func TestRunWithNothingToDoMakesFewRequests(t *testing.T) {
	t.Parallel()
	inSite(t, func(t *testing.T, s *site) {
		var requests atomic.Int64
		l := &lake{site: s, location: s.create("t", map[string]string{"write.metadata.previous-versions-max": "5"})}
		s.start(&node{name: "a", work: func(ctx context.Context, node worker.Node) error {
			return l.work(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
				reply, err := node(ctx, c)
				if err == nil && reply.Order != nil {
					reply.Order.Storage.Observe = func(string, time.Duration, error) { requests.Add(1) }
				}
				return reply, err
			})
		}})
		const appended = `,"operation":"append"`
		wantMeasured := func() {
			t.Helper()
			if u := l.stored()["t"].Stats; u.Files != int64(len(l.files())) {
				t.Errorf("with %d files, the figures are %v", len(l.files()), u)
			}
		}
		for range 30 {
			l.overwrite(appended)
		}
		l.keepScheduling()
		l.setNamespace("all")
		l.wantRunsAfter(time.Hour, 1)

		requests.Store(0)
		l.overwrite(appended)
		l.wantRunsAfter(time.Hour, 2)
		if n, s := requests.Load(), l.status(); n != 2 || s.SkippedCount != 0 {
			t.Errorf("%d requests for one list and one manifest; the status is %+v", n, s)
		}
		l.wantRunsAfter(day, 3)
		wantMeasured()

		l.overwrite(appended + `,"added-files-size":"100000000"`)
		l.wantRunsAfter(time.Hour, 4)
		wantMeasured()
	})
}
