package worker

import (
	"context"
	"io"
	"sync"

	"github.com/floeberg/floeberg/internal/base/wording"
	"github.com/floeberg/floeberg/internal/iceberg"
	"github.com/floeberg/floeberg/internal/maintenance/rewrite"
)

// groupsAtOnce limits the groups that are rewritten at once, unless the worker has more CPUs.
const groupsAtOnce = 8

// compactPool rewrites groups in parallel. Its goroutines use only the store, so the calls to the node stay sequential.
// It has one place for each CPU. Small groups share a place, because they mostly wait for the store.
type compactPool struct {
	worker *worker
	table  *iceberg.Table
	groups []rewrite.Group

	memory groupMemory
	// capacity is the memory of all places, and reserved that of the running attempts.
	capacity, reserved int64
	// oversized has an element for each attempt that has outgrown its reserved memory. Its capacity is the number of places.
	oversized chan struct{}

	started, running int
	// ended receives finished attempts. Its capacity is the number of attempts that may run at once.
	ended chan groupAttempt
}

// groupAttempt is one call of rewrite.Compact.
type groupAttempt struct {
	group    rewrite.Group
	made     *rewrite.Compacted
	uploaded []string
	reserved int64
	// err is the error of this attempt. The field earlier is the most severe error of the group's previous attempts.
	err, earlier error
}

// attemptStore records the uploads of one attempt, so that they can be deleted if it fails.
type attemptStore struct {
	inputStore

	mu sync.Mutex
	// uploaded may be read once all uploads have returned.
	uploaded []string
}

// Upload is safe for concurrent use.
func (s *attemptStore) Upload(ctx context.Context, location string, body io.Reader) (int64, error) {
	path, err := confine(s.folders, location)
	if err != nil {
		return 0, err
	}
	s.mu.Lock()
	s.uploaded = append(s.uploaded, path)
	s.mu.Unlock()
	return s.inputStore.Upload(ctx, path, body)
}

func (w *worker) newCompactPool(t *iceberg.Table, groups []rewrite.Group) *compactPool {
	places := max(min(w.parallelism, len(groups)), 1)
	memory := newGroupMemory(t, places)
	return &compactPool{
		worker: w, table: t, groups: groups, memory: memory, capacity: int64(places) * memory.place,
		oversized: make(chan struct{}, places), ended: make(chan groupAttempt, max(places, groupsAtOnce)),
	}
}

// next waits until any group has finished, and returns that group's result. The result is nil if nothing in the group was rewritten. If a file
// is refused, the group is retried without that file. The most severe such refusal is returned together with the result.
func (p *compactPool) next(ctx context.Context) (*rewrite.Compacted, error) {
	for ; p.canStart(); p.started++ {
		g := p.groups[p.started]
		p.worker.step(ctx, "compact: group %d of %d, with %s", p.started+1, len(p.groups), wording.Counted(g.Before.Files, "file"))
		p.start(ctx, g, nil)
	}
	for {
		a := <-p.ended
		p.running, p.reserved = p.running-1, p.reserved-a.reserved
		if a.err == nil {
			return a.made, a.earlier
		}
		if err := p.worker.discard(ctx, a.uploaded); err != nil {
			return nil, causeOf(a.err, err)
		}
		mostSevere := rewrite.MostSevere(a.earlier, a.err)
		g, more := a.group.Without(a.err)
		if !more {
			return nil, mostSevere
		}
		p.start(ctx, g, mostSevere)
	}
}

// canStart reports whether the next group may start. Groups with KeepsFiles never run together with other groups,
// because they must not share a commit.
func (p *compactPool) canStart() bool {
	if p.started == len(p.groups) || p.running == cap(p.ended) {
		return false
	}
	if p.running == 0 {
		return true
	}
	g := &p.groups[p.started]
	return g.KeepsFiles == p.groups[p.started-1].KeepsFiles && p.reserved+p.memory.of(g) <= p.capacity
}

func (p *compactPool) start(ctx context.Context, g rewrite.Group, earlier error) {
	own := *p.worker.store // The copy is not affected when the worker reloads the table.
	store := &attemptStore{inputStore: inputStore{&own}}
	reserved := p.memory.of(&g)
	p.running, p.reserved = p.running+1, p.reserved+reserved
	// The group gets the same share of the space for sorting as of the pool's memory.
	shares := min(int((p.capacity+reserved-1)/reserved), len(p.groups))
	admission := &admission{oversized: p.oversized, reserved: reserved}
	g.Admit = admission.admit
	go func() {
		made, err := rewrite.Compact(ctx, store, p.table, g, dataFolder(p.table), shares)
		admission.end()
		p.ended <- groupAttempt{group: g, made: made, uploaded: store.uploaded, reserved: reserved, err: err, earlier: earlier}
	}()
}

// drain waits for all started groups that p.next has not yet returned. It deletes the new files of those groups.
func (p *compactPool) drain(ctx context.Context) {
	for ; p.running > 0; p.running-- {
		_ = p.worker.discard(ctx, (<-p.ended).uploaded) // Orphan removal finds any files that this fails to delete.
	}
}
