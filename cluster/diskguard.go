package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/floeberg/floeberg/cluster/raftstore"
	"github.com/floeberg/floeberg/internal/base/backoff"
	"github.com/floeberg/floeberg/internal/base/disk"
	"github.com/floeberg/floeberg/internal/base/tick"
)

// DiskWatch tracks the accesses to a node's disk that are in progress; *disk.Watch implements it.
type DiskWatch interface {
	// Do carries out an access.
	Do(a disk.Access, do func() error) error
	// Overdue returns how long the oldest pending access has been waiting, for each group of files, such as the Raft
	// log.
	Overdue() map[disk.Part]time.Duration
}

const (
	// diskProbeInterval is the pause between two probes of the disk.
	diskProbeInterval = time.Second
	// diskCheckInterval is how often a node looks for an access that hangs.
	diskCheckInterval = 250 * time.Millisecond
	// An access counts as hung after hangHeartbeats heartbeat timeouts, but not before minHang.
	hangHeartbeats = 6
	minHang        = 2 * time.Second
	// fasterBy is a speed ratio. If a quorum of voters has disks that are this many times faster than this node's disk, this node withdraws and
	// leaves the work to that quorum. The ratio is large because an election needs eight sequential syncs, which take long on slow disks.
	fasterBy = 16
	// hopelessAfter limits how long a node tolerates a hanging disk. If the disk hangs for longer, the node refuses requests, even if no other
	// nodes can take over.
	hopelessAfter = 15 * time.Second
)

// diskGuard withdraws this node while its disk hangs: the node gives up leadership, starts no elections and refuses
// requests. Only runProbes may block on the disk. The section "A disk that hangs" of DESIGN.md has the reasons.
type diskGuard struct {
	self, dir string
	hangAfter time.Duration
	watch     DiskWatch
	consensus interface {
		term() uint64
		servers() ([]raft.Server, error)
		resign()
		withdraw(*withdrawal)
	}
	setCandidacy func(may bool)
	logFails     func() bool
	lastSync     func() *raftstore.Sync
	status       func(ctx context.Context, id, address string) (*StatusResponse, error)
	logger       *slog.Logger

	// probed is how long the last probe took, in nanoseconds.
	probed atomic.Int64
	// free is the free space of the disk.
	free disk.Gauge[int64]
	// hang is nil while the disk works.
	hang atomic.Pointer[hang]
	// withdrawn is when this node withdrew; zero if it is not withdrawn. replaced is set once a quorum with faster
	// disks was found during the current hang. Only run uses these fields.
	withdrawn time.Time
	replaced  bool
}

// hang describes the slowest access to a disk.
type hang struct {
	part disk.Part
	took time.Duration
}

// String describes the hang. The text is safe to show to unauthenticated clients.
func (h hang) String() string {
	return fmt.Sprintf("disk hangs: an access to the %s has taken %s", h.part, h.took.Round(time.Second))
}

// runProbes writes to the disk periodically, so that even an idle node knows whether its disk works. This matters when the leader's
// disk hangs: the followers then receive no entries, and would not use their disks at all.
func (g *diskGuard) runProbes(ctx context.Context) {
	probe := &disk.Probe{Folder: g.dir}
	defer probe.Close()
	for ctx.Err() == nil {
		pause, began := tick.Next(diskProbeInterval), time.Now()
		g.probed.Store(int64(g.measure(probe)))
		backoff.Sleep(ctx, pause-time.Since(began))
	}
}

// measure returns how long it takes to write and sync a small amount of data. If the Raft log has just been synced, measure returns the
// duration of that sync and skips the probe.
func (g *diskGuard) measure(probe *disk.Probe) time.Duration {
	if last := g.lastSync(); last != nil && time.Since(last.Began) < diskProbeInterval {
		return last.Took
	}
	began := time.Now()
	if err := g.watch.Do(disk.Access{Part: disk.DataFolder}, probe.Write); err != nil {
		g.logger.Debug("probing the disk failed", "error", err) // a failing disk is detected by the writes to the Raft log
	}
	return time.Since(began)
}

// waiting returns the access that has been waiting longest.
func (g *diskGuard) waiting() (longest hang) {
	for part, took := range g.watch.Overdue() {
		if took > longest.took {
			longest = hang{part, took}
		}
	}
	return longest
}

// slowest returns the access that has been waiting longest, or the last probe if that took longer. Including the probe
// prevents a slow disk from appearing healthy between two accesses.
func (g *diskGuard) slowest() hang {
	h := g.waiting()
	if probed := time.Duration(g.probed.Load()); probed > h.took {
		return hang{disk.DataFolder, probed}
	}
	return h
}

// syncMs returns how long this node's disk needs for a write, for StatusResponse.
func (g *diskGuard) syncMs() uint32 {
	if g.logFails() {
		return math.MaxUint32
	}
	return uint32(min(max(g.slowest().took.Milliseconds(), 1), math.MaxUint32))
}

// freeBytes returns the free space of the disk. If the disk does not respond, freeBytes returns the last known value. The result is 0 if the
// free space is unknown.
func (g *diskGuard) freeBytes() uint64 {
	// Keep the timeout short: a leader that hands over waits only briefly for the status of its successor.
	free, _ := g.free.Get(100*time.Millisecond, func() (int64, error) { return disk.Free(g.dir) }) // 0 after an error
	return uint64(free)
}

// problem describes the hang; "" if the disk works.
func (g *diskGuard) problem() string {
	if h := g.hang.Load(); h != nil {
		return h.String()
	}
	return ""
}

// hangsFor returns the length of the hang; 0 if the disk works.
func (g *diskGuard) hangsFor() time.Duration {
	if h := g.hang.Load(); h != nil {
		return h.took
	}
	return 0
}

func (g *diskGuard) run(ctx context.Context) {
	suspect := false
	for backoff.Sleep(ctx, tick.Next(diskCheckInterval)) {
		if g.hang.Load() == nil {
			// Require two failed checks in a row, because every pending access looks hung right after the process was paused.
			was := suspect
			if suspect = g.waiting().took >= g.hangAfter; !was || !suspect {
				continue
			}
		}
		suspect = false
		g.check(ctx)
	}
}

// check begins, continues or ends the withdrawal. It is called if the disk hangs now, or hung at the last check.
func (g *diskGuard) check(ctx context.Context) {
	h := g.slowest()
	if h.took < g.hangAfter {
		g.setCandidacy(true)
		g.consensus.withdraw(nil)
		g.withdrawn, g.replaced = time.Time{}, false
		if g.hang.Swap(nil) != nil {
			g.logger.Info("the disk works again")
		}
		return
	}
	if g.hang.Swap(&h) == nil {
		// Defer the warning, because the process's log output may go to the hanging disk and block.
		defer g.logger.Warn("the disk hangs; check it", "part", string(h.part), "for", h.took)
	}
	voters, others := g.askVoters(ctx)
	replaceable := countFaster(others, min(h.took, g.slowest().took)) >= quorum(voters)
	g.setCandidacy(!replaceable)
	if g.replaced = g.replaced || replaceable; !g.replaced && !g.isHopeless() {
		g.consensus.withdraw(nil)
		g.withdrawn = time.Time{}
		return
	}
	first := g.withdrawn.IsZero()
	if first {
		g.withdrawn = time.Now()
	}
	g.consensus.withdraw(&withdrawal{since: g.withdrawn, reason: h.String(), leader: leaderAmong(others, g.consensus.term())})
	if replaceable {
		g.consensus.resign()
	}
	if first {
		g.logger.Error("this node refuses requests until its disk works again", "part", string(h.part), "others_take_over", replaceable)
	}
}

// isHopeless reports whether the hang has lasted too long to be explained by a slow disk. The limit grows with the duration of the
// last probe. A hang of the audit log is ignored, because all nodes may share the audit log's disk, and they can serve reads
// without the audit log.
func (g *diskGuard) isHopeless() bool {
	limit := max(hopelessAfter, g.hangAfter, fasterBy*time.Duration(g.probed.Load()))
	for part, took := range g.watch.Overdue() {
		if part != disk.AuditLog && took >= limit {
			return true
		}
	}
	return false
}

// askVoters returns the total number of voters, and the status of each voter except this node.
func (g *diskGuard) askVoters(ctx context.Context) (voters int, others []memberStatus) {
	servers, err := g.consensus.servers()
	if err != nil {
		return 0, nil
	}
	ctx, cancel := context.WithTimeout(ctx, g.hangAfter/2)
	defer cancel()
	asked := slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool { return !isVoter(s) || string(s.ID) == g.self })
	return len(votersOf(servers)), fromEach(asked, func(s raft.Server) memberStatus {
		status, err := g.status(ctx, string(s.ID), string(s.Address))
		return memberStatus{server: s, status: status, err: err}
	})
}

// countFaster counts the members that are able to lead and have a much faster disk than this node. The parameter own is this node's sync time.
// A member must sync more than fasterBy times as fast.
func countFaster(members []memberStatus, own time.Duration) (n int) {
	for _, m := range members {
		takes := time.Duration(m.status.GetDiskSyncMs()) * time.Millisecond
		// A node without a term has lost its data, and does not vote.
		if m.err == nil && m.status.GetTerm() > 0 && m.status.GetState() != raft.Shutdown.String() && takes*fasterBy < own {
			n++
		}
	}
	return n
}

// leaderAmong returns the member that leads in the highest term, ignoring terms before the given one. It returns the
// zero value if there is no such member.
func leaderAmong(members []memberStatus, term uint64) (leader raft.Server) {
	for _, m := range members {
		if m.status.GetState() == raft.Leader.String() && m.status.GetTerm() >= term {
			leader, term = m.server, m.status.GetTerm()
		}
	}
	return leader
}
