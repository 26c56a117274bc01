package maintenance_test

import (
	"context"
	"os"
	"sync"
	"testing"
	"time"

	"github.com/floeberg/floeberg/internal/maintenance/worker"
)

// traffic counts the requests to a distant store. Each request lasts one tick of virtual time, so concurrent requests begin at the same instant.
type traffic struct {
	mu     sync.Mutex
	rounds map[time.Time]int
}

// requestCounts has the number of all requests, of those in a row, and of the most at once.
type requestCounts struct{ all, inARow, atOnce int }

func (c *traffic) request() {
	c.mu.Lock()
	if c.rounds == nil {
		c.rounds = map[time.Time]int{}
	}
	c.rounds[time.Now()]++
	c.mu.Unlock()
	<-time.After(time.Millisecond)
}

func (c *traffic) counts() (counts requestCounts) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.rounds {
		counts = requestCounts{counts.all + n, counts.inARow + 1, max(counts.atOnce, n)}
	}
	return counts
}

// inDistantLake runs a test in a lake whose workers count their requests of one operation, such as "get".
func inDistantLake(t *testing.T, operation string, test func(*testing.T, *lake, *traffic)) {
	t.Helper()
	inSite(t, func(t *testing.T, s *site) {
		l, requests := &lake{site: s, location: s.create("t", nil)}, &traffic{}
		observe := func(observed string, _ time.Duration, _ error) {
			if observed == operation {
				requests.request()
			}
		}
		s.start(&node{name: "a", work: func(ctx context.Context, node worker.Node) error {
			return l.work(ctx, func(ctx context.Context, c *worker.Call) (*worker.Reply, error) {
				reply, err := node(ctx, c)
				if err == nil && reply.Order != nil {
					reply.Order.Storage.Observe = observe
				}
				return reply, err
			})
		}})
		test(t, l, requests)
	})
}

func TestFullRunReadsEachManifestTwice(t *testing.T) {
	t.Parallel()
	inDistantLake(t, "get", func(t *testing.T, l *lake, requests *traffic) {
		const appends = 20
		for id := range int64(appends) {
			l.add(l.dataFile(&id))
		}
		l.contains(l.maintain(only(worker.AllParts()...)), "compacted 20 data files", "expire done", "orphans done")
		// The run adds one file of each kind. It reads an old manifest list only once, because a compaction does not need it.
		const dataFiles, manifests, lists = appends + 1, 2 * (appends + 1), appends + 3
		if got := requests.counts().all; got != dataFiles+manifests+lists {
			t.Errorf("the run has read %d files, want %d", got, dataFiles+manifests+lists)
		}
	})
}

func TestWalkReadsListsAndManifestsAhead(t *testing.T) {
	t.Parallel()
	inDistantLake(t, "get", func(t *testing.T, l *lake, requests *traffic) {
		const snapshots = 96
		for id := range int64(snapshots) {
			l.add(l.dataFile(&id))
		}
		l.contains(l.maintain(only(worker.Orphans)), "orphans done")
		// Each round trip has the manifests of 32 snapshots, and the lists of the next 32.
		if got, want := requests.counts(), (requestCounts{all: 2 * snapshots, inARow: 4, atOnce: 64}); got != want {
			t.Errorf("the requests are %+v, want %+v", got, want)
		}
	})
}

func TestCleanupNoticesAManifestThatWasLostDuringTheRun(t *testing.T) {
	t.Parallel()
	for _, part := range []worker.Part{worker.Expire, worker.Orphans} {
		t.Run(string(part), func(t *testing.T) {
			t.Parallel()
			inLake(t, func(_ *testing.T, l *lake) {
				l.add(l.dataFiles(1)...)
				l.add(l.dataFiles(2)...)
				l.pass(6 * day)
				lost := l.manifests()[0].Path
				l.once(func(c *worker.Call) bool { return c.Op == worker.OpResult }, func() error { return os.Remove(path(lost)) })
				l.contains(l.maintain(only(worker.Compact, part)), "compact done", string(part)+" skipped", lost+" is missing")
				l.wantSnapshots(1, 2)
			})
		})
	}
}
