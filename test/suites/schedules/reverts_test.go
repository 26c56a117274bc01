//go:build integration

package schedules

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
	"github.com/floeberg/floeberg/test/helpers/damage"
)

// images holds a copy of each node's data directory, like snapshots of virtual machines. It also holds the model's state
// from the time of the copies.
type images struct {
	timeline *timeline
	// kept is the state that was acknowledged or read before the first image was taken, so no revert may lose it.
	kept     point
	machines []machineImage

	// These fields are captured at the last image. refused is indexed by change id.
	known     point
	sums      map[uint64]checksum
	revisions map[revision]*change
	refused   []*timeline
}

// machineImage holds what the test knew about a node when the node's data directory was copied.
type machineImage struct {
	used, damaged, forgetful bool
	shown                    point
}

func (r *run) imageDir(n *node) string { return r.c.Dir(n.index) + ".image" }

// takeImages copies the data directory of each node in use. It calls the function wait between consecutive copies.
func (r *run) takeImages(wait func()) *images {
	m := r.model
	all := &images{timeline: m.currentTimeline(), machines: make([]machineImage, len(r.nodes))}
	all.kept = locked(m, func() point { return all.timeline.known })
	for i, n := range r.shuffled(isUsed) {
		if i > 0 {
			wait()
		}
		m.update(func() {
			all.known, all.sums, all.revisions = all.timeline.known, maps.Clone(all.timeline.sums), maps.Clone(m.revisions)
			all.refused = nil
			for _, c := range m.changes {
				all.refused = append(all.refused, c.refusedIn)
			}
		})
		all.machines[n.index] = machineImage{true, n.damaged, n.forgetful, m.shownBy(n.id)}
		r.c.CopyDir(n.index, r.imageDir(n))
	}
	return all
}

// revertTo puts the images back, and starts the nodes. The model forgets all that happened after the last image.
func (r *run) revertTo(all *images, mayFork bool) {
	r.crash(r.nodes...)
	for _, n := range r.nodes {
		r.empty(n)
		was := all.machines[n.index]
		n.used, n.damaged, n.forgetful, n.oldCopy = was.used, was.damaged, was.forgetful, ""
		if was.used {
			r.must(damage.Copy(r.imageDir(n), r.c.Dir(n.index)))
		}
	}
	r.backup, r.mayHaveLost = nil, true
	m, l := r.model, all.timeline
	m.update(func() {
		l.known, l.sums, l.mayFork = all.known, maps.Clone(all.sums), mayFork
		m.revisions, m.repeats = maps.Clone(all.revisions), nil
		for _, c := range m.changes {
			if c.refusedIn = nil; c.id < len(all.refused) {
				c.refusedIn = all.refused[c.id]
			}
		}
		for _, n := range r.nodes {
			m.shown[n.id] = all.machines[n.index].shown
		}
	})
	r.startAll()
}

// imageAll takes images of all machines at the same time.
func (r *run) imageAll() {
	if r.isCalm() {
		r.journal.step("images", "of all machines at the same moment")
		r.images = r.takeImages(func() {})
	}
}

// revertAll reverts all machines to images that were taken at the same time. To the nodes this looks like a crash at the time of the images,
// so all invariants must still hold afterwards. The backup store is not reverted.
func (r *run) revertAll() {
	if r.images == nil || r.images.timeline != r.model.currentTimeline() {
		if !r.isCalm() {
			return
		}
		r.imageAll()
		r.pause(between(r.random, 0, 2*time.Second))
	}
	backsUp := r.random.IntN(2) == 0
	if backsUp {
		r.backUp()
	}
	if r.isCalm() {
		r.journal.step("revert", "all machines to %v", r.images.known)
		r.revertTo(r.images, false)
		if backsUp {
			r.pause(between(r.random, time.Second, 5*time.Second))
			r.backUp()
		}
	}
}

// revertApart reverts the machines to images that were taken seconds apart. The nodes with the earlier images then count as
// old copies. Changes made after the first image may therefore be lost, and the cluster may need a recovery.
func (r *run) revertApart() {
	if !r.isCalm() {
		return
	}
	if r.restoreHealth(); slices.ContainsFunc(r.nodes, func(n *node) bool { return n.used && !r.isSound(n) }) {
		return
	}
	r.journal.step("images apart", "of all machines")
	r.images = nil // the new images overwrite the earlier ones
	all := r.takeImages(func() {
		if r.random.IntN(4) == 0 {
			r.crashAndStart()
		}
		r.pause(oneOf(r.random, 50*time.Millisecond, time.Second, memoryTime))
	})
	r.pause(between(r.random, 0, time.Second))
	r.journal.step("revert apart", "all machines to images from %v to %v", all.kept, all.known)
	r.revertTo(all, true)
	for _, n := range r.nodes {
		n.reverted = true
	}
	r.restoreHealth()
	for _, n := range r.nodes {
		n.reverted = false
	}
	r.demandChanges(all.kept)
}

// demandChanges fails the schedule unless the cluster contains all changes of the given state.
func (r *run) demandChanges(kept point) {
	r.await("a read after the revert", func() string {
		n := r.pick(isReady)
		if n == nil {
			return "no node is ready"
		}
		var seen point
		if err := request(func(ctx context.Context) (err error) {
			seen, err = n.process.read(ctx, cluster.Linearizable)
			return err
		}); err != nil {
			return err.Error()
		}
		for i, c := range seen.tables {
			if !c.includes(kept.tables[i]) {
				r.fatalf("%s shows %v, and all images were taken after %v", n, seen, kept)
			}
		}
		return ""
	})
}
