//go:build integration

package schedules

import (
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/floeberg/floeberg/cluster"
)

// step is an action that a schedule can take. It picks the nodes to act on, and does nothing if no node is eligible.
type step struct {
	weight int
	do     func(*run)
}

// families are the steps, in groups that a schedule includes or omits as a whole. A schedule with few families tests each family more thoroughly. All
// schedules include the first family.
var families = [][]step{
	{{3, (*run).crashSome}, {2, (*run).crashAndStart}, {1, (*run).stopOne}, {1, (*run).restartOne}, {6, (*run).startSome}, {1, (*run).restoreHealth}},
	{{2, (*run).cutOneWay}, {2, (*run).cutAllWays}, {3, (*run).partition}, {4, (*run).heal}},
	{{2, (*run).jumpClocks}, {4, (*run).leapClocks}, {2, (*run).correctClocks}, {1, (*run).setTime}},
	{{2, (*run).hangDisk}, {1, (*run).hangState}, {1, (*run).slowDisks}, {3, (*run).healDisks}},
	{{2, (*run).removeOne}, {2, (*run).addOne}, {2, (*run).demoteOne}, {1, (*run).promoteOne}, {2, (*run).transfer}, {2, (*run).replaceOne}},
	{{3, (*run).copyOne}, {3, (*run).loseFile}, {2, (*run).rollBack}, {1, (*run).replaceOne}, {1, (*run).rollBackUnseen}, {1, (*run).rollBackSeen}},
	{{2, (*run).recoverOne}},
	{{2, (*run).backUp}, {2, (*run).restore}},
	{{2, (*run).imageAll}, {2, (*run).revertAll}, {1, (*run).revertApart}},
}

func drawSteps(random *rand.Rand, count int) (steps []step) {
	var urn []step
	for i, family := range families {
		if i == 0 || random.IntN(5) < 2 {
			for _, s := range family {
				urn = append(urn, slices.Repeat([]step{s}, s.weight)...)
			}
		}
	}
	for range count {
		steps = append(steps, oneOf(random, urn...))
	}
	return steps
}

// some returns one, two or all of the matching nodes.
func (r *run) some(holds func(*node) bool) []*node {
	nodes := r.shuffled(holds)
	return nodes[:min(len(nodes), oneOf(r.random, 1, 1, 1, 2, 2, len(r.nodes)))]
}

func (r *run) crashSome() {
	if nodes := r.some(isRunning); len(nodes) > 0 {
		r.journal.step("crash", "%s", named(nodes...))
		r.crash(nodes...)
	}
}

func (r *run) crashAndStart() {
	if nodes := r.some(isRunning); len(nodes) > 0 {
		r.journal.step("crash and start", "%s", named(nodes...))
		r.crash(nodes...)
		for _, n := range nodes {
			r.start(n)
		}
	}
}

func (r *run) stopOne() {
	if n := r.pick(isRunning); n != nil {
		r.journal.step("stop", "%s", named(n))
		r.stop(n)
	}
}

func (r *run) restartOne() {
	if n := r.pick(isRunning); n != nil {
		r.journal.step("restart", "%s", named(n))
		r.stop(n)
		r.start(n)
	}
}

func (r *run) startSome() {
	for _, n := range r.some(isStopped) {
		r.journal.step("start", "%s", n)
		r.start(n)
	}
}

func (r *run) cut(from, to []*node) {
	for _, a := range from {
		for _, b := range to {
			r.c.Cut(a.index, b.index)
		}
	}
}

func (r *run) cutOneWay() {
	nodes := r.shuffled(isUsed)[:2]
	if r.random.IntN(2) == 0 {
		slices.Reverse(nodes)
	}
	r.journal.step("cut one way", "%s can't call %s", named(nodes[0]), named(nodes[1]))
	r.cut(nodes[:1], nodes[1:])
}

// cutAllWays picks a node and blocks either all its outgoing calls or all its incoming calls.
func (r *run) cutAllWays() {
	nodes := r.shuffled(isUsed)
	from, to := nodes[:1], nodes[1:]
	if r.random.IntN(2) == 0 {
		from, to = to, from
	}
	r.journal.step("cut one way", "%s can't call %s", named(from...), named(to...))
	r.cut(from, to)
}

func (r *run) partition() {
	nodes := r.shuffled(isUsed)
	at := 1 + r.random.IntN(len(nodes)/2)
	a, b := nodes[:at], nodes[at:]
	if r.random.IntN(4) == 0 {
		b = b[1:] // this node reaches both sides
	}
	r.journal.step("partition", "%s | %s", named(a...), named(b...))
	r.cut(a, b)
	r.cut(b, a)
}

func (r *run) heal() {
	r.journal.step("heal", "the network")
	for _, n := range r.nodes {
		r.c.Heal(n.index)
	}
}

func (r *run) jumpClocks() {
	nodes := r.some(isUsed)
	by := oneOf(r.random, 2*time.Second, 20*time.Second, 2*time.Minute, 5*time.Hour) * oneOf[time.Duration](r.random, -1, 1)
	r.journal.step("clock jump", "%s by %s", named(nodes...), by)
	for _, n := range nodes {
		n.clock.Add(int64(by))
	}
}

// isCalm reports whether there is exactly one cluster, and no undetected data loss is possible. Only then may the operator change members and data
// directories. Otherwise a step could destroy the only node that can detect a loss.
func (r *run) isCalm() bool {
	return r.model.currentTimeline() != nil && !r.split && !r.model.mayFork()
}

// changeMember sends a membership change to a random node. It sometimes uses a short deadline, so that the change is still
// in progress during the next step.
func (r *run) changeMember(kind string, change func(*cluster.Membership, context.Context, string) error) {
	target, asked := r.pick(isUsed), r.pick(isRunning)
	if asked == nil || !r.isCalm() {
		return
	}
	if kind == "remove" {
		r.founders, target.removalAsked = 0, true
	}
	target.demotionAsked = target.demotionAsked || kind == "demote"
	what := named(target) + " through " + named(asked)
	ctx, cancel := context.WithTimeout(context.Background(), oneOf(r.random, 10*time.Millisecond, 2*time.Second, 2*time.Second))
	defer cancel()
	err := change(asked.process.node.Membership, ctx, target.id)
	r.journal.step(kind, "%s: %v", what, err)
}

func (r *run) removeOne()  { r.changeMember("remove", (*cluster.Membership).Remove) }
func (r *run) demoteOne()  { r.changeMember("demote", (*cluster.Membership).Demote) }
func (r *run) promoteOne() { r.changeMember("promote", (*cluster.Membership).Promote) }
func (r *run) transfer()   { r.changeMember("transfer", (*cluster.Membership).Transfer) }

// addOne starts the spare machine, or brings a removed node back.
func (r *run) addOne() {
	n := r.pick(func(n *node) bool { return !n.used || isRemoved(n) && r.mayLose(n) })
	if n == nil || !r.isCalm() {
		return
	}
	r.journal.step("add", "%s", n)
	r.empty(n)
	r.start(n)
}
