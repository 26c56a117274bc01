package iceberg

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/floeberg/floeberg/internal/iceberg/formaterr"
	"github.com/floeberg/floeberg/internal/iceberg/internal/jsonread"
)

// The properties that decide which snapshots expire. The defaults are those of the reference implementation.
const (
	propMaxSnapshotAge = "history.expire.max-snapshot-age-ms"
	propMinSnapshots   = "history.expire.min-snapshots-to-keep"
	propMaxRefAge      = "history.expire.max-ref-age-ms"

	defaultMaxSnapshotAgeMs = 5 * 24 * 60 * 60 * 1000
)

// PropEraseWithin is the property that sets the time within which deleted data must be erased from the store.
const PropEraseWithin = "floeberg.erase-within"

// IsDeadline reports whether a value of PropEraseWithin asks for erasure. "off" overrides an inherited deadline.
func IsDeadline(value string) bool { return value != "" && !strings.EqualFold(value, "off") }

// Expiry lists the snapshots and references that a table's retention settings remove at a given time.
type Expiry struct {
	// Snapshots are in the order of the document. Refs are names of branches and tags.
	Snapshots []Snapshot
	Refs      []string
	// Held counts the snapshots that are retained only for the sake of a writer's position (a checkpoint or an offset). The position
	// may be in the summary of such a snapshot, or in an earlier snapshot that the writer reaches through it. HeldBy lists the summary
	// keys that may hold these positions. To let the snapshots expire, name their key in PropIgnoreSummaryKeys.
	Held   int
	HeldBy []string
	// Stalled is true if a writer's position also blocks the expiry of later snapshots of other writers. These
	// snapshots accumulate until the stalled writer commits again.
	Stalled bool
	// HeldForBranches counts the additional snapshots that are retained only because they connect main with a branch
	// that is ahead of main.
	HeldForBranches int
	// HeldStaged lists the staged commits that are retained only because they may still be published.
	HeldStaged []StagedCommit
	// HeldForReaders counts the additional snapshots that are retained only because a streaming reader may resume from
	// them.
	HeldForReaders int
	// BlocksUpserts is true if Flink's upserts are blocked because a snapshot still has the id of an expired parent. Any expiry commit
	// removes that id.
	BlocksUpserts bool
	// NextMs is the earliest time at which further snapshots or references may expire without a commit, or math.MaxInt64.
	NextMs int64
}

// HasWork reports whether an expiry would change the table.
func (e *Expiry) HasWork() bool { return len(e.Snapshots)+len(e.Refs) > 0 || e.BlocksUpserts }

// DelayEnd returns the time at which a delay that began at sinceMs ends. It lets the caller exclude periods from the
// delay. With a nil DelayEnd, the delay ends at sinceMs+delayMs.
type DelayEnd func(sinceMs, delayMs uint64) uint64

// expirer is the state of one call of Expiry.
type expirer struct {
	Expiry
	t         *Table
	nowMs     int64
	delayEnd  DelayEnd
	snapshots map[int64]Snapshot
	// kept is the set of retained snapshots. onBranch is the set of all ancestors of the retained branches.
	kept, onBranch map[int64]bool
}

// Expiry applies the specification's retention policy, with five additions that retain more snapshots:
//
//   - A snapshot's age counts from when it stopped being the head of its branch, because queries could start to
//     read it until then. If main was removed, the age of its last head counts from the table's last update.
//   - The last snapshot whose summary may hold a writer's checkpoint is retained. See keepPositions.
//   - An append is retained while only compactions follow it, because a streaming reader may be waiting at it. This does not
//     apply if PropEraseWithin sets a deadline, or if a minimum number of snapshots is set (but see PropKeepForReaders).
//   - A branch that is ahead of main retains all its snapshots back to the head of main, because a fast-forward needs
//     them. This does not apply if the branch has its own retention settings.
//   - A staged commit is retained until main moves. See StagedCommits.
func (t *Table) Expiry(nowMs int64, delayEnd DelayEnd) (*Expiry, error) {
	maxAge, minKept, maxRefAge, err := t.retention()
	if err != nil {
		return nil, err
	}
	e := &expirer{Expiry: Expiry{NextMs: math.MaxInt64}, t: t, nowMs: nowMs, delayEnd: delayEnd, snapshots: map[int64]Snapshot{}, kept: map[int64]bool{}, onBranch: map[int64]bool{}}
	var all []Snapshot
	for s, err := range t.AllSnapshots() {
		if err != nil {
			return nil, err
		}
		e.snapshots[s.ID], all = s, append(all, s)
	}
	mainAge := maxAge
	var branches [][]Snapshot
	var forReaders, forBranches []Snapshot
	_, hasMinKept := t.properties[propMinSnapshots]
	addsToReaders := minKept > 1 && t.properties[PropKeepForReaders] != ""
	for _, ref := range t.allRefs() {
		head, ok := e.snapshots[ref.SnapshotID]
		if !ok {
			return nil, formaterr.Invalidf("Snapshot %d of %s %s is not in the table", ref.SnapshotID, ref.Type, ref.name)
		}
		if ref.name != MainBranch && !e.young(head.TimestampMs, valueOr(ref.MaxRefAgeMs, maxRefAge)) {
			e.Refs = append(e.Refs, ref.name)
			continue
		}
		e.kept[head.ID] = true
		if ref.Type != Branch {
			continue
		}
		age, line := valueOr(ref.MaxSnapshotAgeMs, maxAge), e.ancestors(head)
		if ref.name == MainBranch {
			mainAge = age
		}
		e.keepBranch(line, age, valueOr(ref.MinSnapshotsToKeep, int(min(minKept, math.MaxInt32))))
		branches = append(branches, line)
		if ref.MaxSnapshotAgeMs == nil && ref.MinSnapshotsToKeep == nil {
			toMain := slices.IndexFunc(line, func(s Snapshot) bool { return s.ID == t.currentSnapshotID })
			forBranches = append(forBranches, line[:toMain+1]...)
		}
		if (!hasMinKept || addsToReaders) && !IsDeadline(t.properties[PropEraseWithin]) && ref.MinSnapshotsToKeep == nil {
			forReaders = append(forReaders, e.backToReaders(line, age)...)
		}
	}
	formerHeads := e.keepFormerHeads(mainAge)
	for _, s := range all {
		if !e.kept[s.ID] && !e.onBranch[s.ID] && e.young(s.TimestampMs, maxAge) {
			e.kept[s.ID] = true
		}
	}
	for _, head := range formerHeads { // An undo may restore a former head, whose writers then need their positions.
		if !e.onBranch[head.ID] {
			branches = append(branches, e.ancestors(head))
		}
	}
	e.keepPositions(branches, all)
	e.HeldForBranches = e.keep(forBranches)
	for _, c := range t.StagedCommits() {
		if !e.kept[c.SnapshotID] {
			e.kept[c.SnapshotID], e.HeldStaged = true, append(e.HeldStaged, c)
		}
	}
	e.HeldForReaders, e.BlocksUpserts = e.keep(forReaders), len(t.blockingUpserts()) > 0
	for _, s := range all {
		if !e.kept[s.ID] {
			e.Snapshots = append(e.Snapshots, s)
		}
	}
	return &e.Expiry, nil
}

// retention returns the table's own retention settings, as opposed to those of a branch or tag.
func (t *Table) retention() (maxAge, minKept, maxRefAge int64, err error) {
	number := func(name string, otherwise, least int64) int64 {
		text, given := t.properties[name]
		if !given {
			return otherwise
		}
		n, failed := strconv.ParseInt(text, 10, 64)
		if failed != nil || n < least {
			err = formaterr.Invalidf("Invalid property %s: expected a whole number of at least %d, not %s", name, least, jsonread.Excerpt([]byte(text)))
		}
		return n
	}
	maxAge, minKept, maxRefAge = number(propMaxSnapshotAge, defaultMaxSnapshotAgeMs, 0), number(propMinSnapshots, 1, 1), number(propMaxRefAge, math.MaxInt64, 0)
	return maxAge, minKept, maxRefAge, err
}

func valueOr[T any](value *T, otherwise T) T {
	if value == nil {
		return otherwise
	}
	return *value
}

// young reports whether timeMs is at most maxAgeMs in the past. If so, it lowers NextMs to the time at which that age
// is exceeded.
func (e *expirer) young(timeMs, maxAgeMs int64) bool {
	if timeMs >= math.MaxInt64-maxAgeMs {
		return true
	}
	end := timeMs + maxAgeMs
	if e.delayEnd != nil && timeMs > 0 && maxAgeMs > 0 {
		end = int64(min(e.delayEnd(uint64(timeMs), uint64(maxAgeMs)), math.MaxInt64-1))
	}
	if end < e.nowMs {
		return false
	}
	e.NextMs = min(e.NextMs, end+1)
	return true
}

// ancestors returns a snapshot and its ancestors, the newest first.
func (e *expirer) ancestors(s Snapshot) (line []Snapshot) {
	for ok := true; ok && len(line) < len(e.snapshots); s, ok = e.snapshots[s.Parent()] { // parents may form a cycle
		line = append(line, s)
		e.onBranch[s.ID] = true
	}
	return line
}

// keepBranch retains all snapshots of a branch from its head back to the oldest one within the maximum age. Timestamps may be out of
// order because the clocks of writers differ. A snapshot in that range is retained even if it seems too old, so that the branch has no
// gaps.
func (e *expirer) keepBranch(line []Snapshot, maxAgeMs int64, minKept int) {
	last := len(line) - 1
	for last >= minKept && !e.young(max(line[last].TimestampMs, line[last-1].TimestampMs), maxAgeMs) {
		last--
	}
	e.keep(line[:last+1])
}

// keepFormerHeads retains and returns the snapshots that were the head of main within the last maxAgeMs, the newest
// first. After a rollback or a replacement, only the snapshot log shows when a snapshot stopped being the head.
// Removing main adds no log entry, so the table's last update time is used instead.
func (e *expirer) keepFormerHeads(maxAgeMs int64) (heads []Snapshot) {
	untilMs := e.t.lastUpdatedMs
	for _, entry := range slices.Backward(e.t.SnapshotLog()) {
		if s, ok := e.snapshots[entry.SnapshotID]; ok && !e.kept[s.ID] && e.young(untilMs, maxAgeMs) {
			e.kept[s.ID], heads = true, append(heads, s)
		}
		untilMs = entry.TimestampMs
	}
	return heads
}

// keep marks snapshots as retained, and returns how many of them were not marked before.
func (e *expirer) keep(snapshots []Snapshot) (added int) {
	for _, s := range snapshots {
		if !e.kept[s.ID] {
			e.kept[s.ID] = true
			added++
		}
	}
	return added
}

// backToReaders returns the snapshots of a branch from its head back to the oldest append at which a streaming reader may be waiting.
// Spark's reader stays at an append while only compactions follow, and fails permanently if that append expires. So the age of such an
// append is measured from the next snapshot that changes rows.
func (e *expirer) backToReaders(line []Snapshot, maxAgeMs int64) []Snapshot {
	last, changedMs := 0, int64(math.MaxInt64)
	for i, s := range line {
		if s.Operation == "append" && i > 0 && !line[i-1].ChangesRows() && e.young(changedMs, maxAgeMs) {
			last = i
		}
		if s.ChangesRows() {
			changedMs = s.TimestampMs
		}
	}
	return line[:last+1]
}

// PropKeepForReaders is never stored in a table. The catalog may add it when it merges a table's inherited properties. If it is set, the
// snapshots that streaming and incremental readers need are retained even if a minimum number of snapshots is configured.
const PropKeepForReaders = "floeberg.keep-for-readers"

// NewestRemoved returns the newest snapshot of base that t lacks, or nil.
func (t *Table) NewestRemoved(base *Table) (newest *Snapshot, _ error) {
	for _, it := range snapshotsOnlyIn(base, t) {
		s, err := parseSnapshot(it.raw)
		if err != nil {
			return nil, formaterr.Corrupt(err)
		}
		if newest == nil || s.TimestampMs > newest.TimestampMs {
			newest = &s
		}
	}
	return newest, nil
}
