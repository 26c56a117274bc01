package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm"
	"github.com/floeberg/floeberg/internal/storage"
	"github.com/floeberg/floeberg/internal/storage/storepath"
	"github.com/floeberg/floeberg/ops/archive"
)

// Log is the Raft log of the node that writes to a repository; *cluster.Node implements it.
type Log interface {
	// Fingerprint identifies the last applied entry.
	Fingerprint() fsm.Fingerprint
	// HasApplied reports whether an entry is part of this node's state.
	HasApplied(fsm.Fingerprint) bool
	// CatchUp waits until this node has applied all entries that were committed before the call.
	CatchUp(ctx context.Context) error
}

// Revert reports that the backup store has log entries which the cluster lacks, for example because the nodes were
// started from old disk images. Later backups then begin a new line, a separately numbered series.
type Revert struct {
	// Finding is the name of the mark that revealed the revert. A mark is an object in the backup store that records a log entry. Repeated
	// checks report the same Finding until the new line has begun.
	Finding string
	// Index is an entry that the store has and the cluster lacks.
	Index uint64
	// Line is the number of the new backup line, which separates later backups from the lost history.
	Line uint64
}

const (
	marksFolder = "marks"
	markName    = "%d-%d-%d-%x-%x"
)

// mark records that a backup line has reached a log entry. All its data is in the object's name, so reading it needs no
// encryption key.
type mark struct {
	line uint64
	fsm.Fingerprint
}

func (m mark) name() string {
	return fmt.Sprintf(markName, m.line, m.Index, m.Term, m.Content, m.Opening)
}

func compareMarks(a, b mark) int {
	return cmp.Or(cmp.Compare(a.line, b.line), cmp.Compare(a.Term, b.Term), cmp.Compare(a.Index, b.Index))
}

func (v *Repository) marksFolder() string {
	return storepath.Join(ClusterFolder(v.opts.Root, v.opts.ClusterID), marksFolder)
}

// marks returns the marks in the store, oldest first.
func (v *Repository) marks(ctx context.Context) (marks []mark, _ error) {
	for object, err := range v.opts.Store.List(ctx, v.marksFolder()) {
		if err != nil {
			return nil, err
		}
		var m mark
		name := path.Base(object.Location)
		if _, err := fmt.Sscanf(name, markName, &m.line, &m.Index, &m.Term, &m.Content, &m.Opening); err == nil && m.name() == name {
			marks = append(marks, m)
		}
	}
	slices.SortFunc(marks, compareMarks)
	return marks, nil
}

// impliedMarks derives a mark from the newest snapshot or log segment, whichever is later. It covers backups by older
// binaries, which write no marks.
func (v *Repository) impliedMarks(ctx context.Context) (marks []mark, _ error) {
	l, err := v.List(ctx)
	if err != nil {
		return nil, err
	}
	if current := l.OfLine(l.Line); len(current) > 0 {
		marks = append(marks, mark{l.Line, fsm.Fingerprint{Index: current[0].Index, Term: current[0].Term}})
	}
	log, err := v.Archive(l.Line)
	if err != nil {
		return nil, err
	}
	segments, err := log.List(ctx)
	for _, s := range segments {
		marks = append(marks, mark{l.Line, fsm.Fingerprint{Index: s.Last, Term: s.Term}})
	}
	slices.SortFunc(marks, compareMarks)
	return marks[max(0, len(marks)-1):], err
}

// Mark checks the store for a Revert, and returns the backup line to which this node's log belongs. It also writes a mark for the
// last applied entry. Call Mark after producing a snapshot or log segment and before publishing that data, so that the mark is at
// least as new as every entry in that data.
func (v *Repository) Mark(ctx context.Context) (line uint64, err error) {
	if v.opts.Log == nil {
		return 0, nil
	}
	stored, err := v.marks(ctx)
	known, term := stored, v.opts.Log.Fingerprint().Term
	if err == nil && (len(stored) == 0 || v.comparedTerm.Load() != term) { // The leader of an earlier term may have left no marks.
		known, err = v.impliedMarks(ctx)
		known = slices.SortedStableFunc(slices.Values(append(known, stored...)), compareMarks)
	}
	if err == nil {
		line, err = v.lineAfter(ctx, known)
	}
	if err != nil {
		return 0, err
	}
	v.comparedTerm.Store(term)
	own := mark{line, v.opts.Log.Fingerprint()}
	if slices.Contains(stored, own) {
		return line, nil
	}
	if err := v.opts.Store.Put(ctx, storepath.Join(v.marksFolder(), own.name()), []byte("\n")); err != nil && !errors.Is(err, storage.ErrExists) {
		return 0, err
	}
	// Delete the earlier marks, but keep the newest of them, so that a concurrent listing always finds a mark.
	var old []string
	for _, m := range stored[:max(0, len(stored)-1)] {
		old = append(old, storepath.Join(v.marksFolder(), m.name()))
	}
	if len(old) > 0 {
		_ = v.opts.Store.DeleteMany(ctx, old) // The next call retries, and Prune reports failing deletions.
	}
	return line, nil
}

// lineAfter chooses the backup line for new backups. If this node has applied every marked entry of the newest line,
// that line continues. Otherwise lineAfter reports a Revert and returns the next line number.
func (v *Repository) lineAfter(ctx context.Context, marks []mark) (uint64, error) {
	if len(marks) == 0 {
		return 0, nil
	}
	line := marks[len(marks)-1].line
	lacking := func() (mark, bool) {
		for _, m := range slices.Backward(marks) {
			if m.line == line && !v.opts.Log.HasApplied(m.Fingerprint) {
				return m, true
			}
		}
		return mark{}, false
	}
	if _, lacks := lacking(); !lacks {
		return line, nil
	}
	// This node may merely be behind, for example as a deposed leader, so catch up first. Every marked entry was committed before
	// the marks were listed. So if the node still lacks a marked entry after catching up, the cluster was reverted.
	if err := v.opts.Log.CatchUp(ctx); err != nil {
		return 0, fmt.Errorf("compare the backup store with the log: %w", err)
	}
	m, lacks := lacking()
	if !lacks {
		return line, nil
	}
	// Record the revert in the cluster's state first. Once the new line has a mark, the revert can't be detected again.
	if err := v.opts.Reverted(ctx, Revert{Finding: m.name(), Index: m.Index, Line: line + 1}); err != nil {
		return 0, fmt.Errorf("the backup store has entry %d, which the cluster lacks: %w", m.Index, err)
	}
	return line + 1, nil
}

// Archive returns the archived log of a line.
func (v *Repository) Archive(line uint64) (*archive.Archive, error) {
	opts := archive.Options{Store: v.opts.Store, Folder: ClusterFolder(v.opts.Root, v.opts.ClusterID), ClusterID: v.opts.ClusterID}
	if line > 0 {
		opts.Folder = storepath.Join(opts.Folder, fmt.Sprint("line-", line))
	}
	if v.opts.Keys != nil {
		opts.Keys = v.opts.Keys
	}
	return archive.Open(opts)
}

// LastWrite returns approximately when the cluster last wrote to the store, by the store's clock. It uses the time of the newest mark, because
// the cluster updates its mark with each snapshot and log segment.
func (v *Repository) LastWrite(ctx context.Context) (last time.Time, _ error) {
	for object, err := range v.opts.Store.List(ctx, v.marksFolder()) {
		if err != nil {
			return last, err
		}
		if object.Modified.After(last) {
			last = object.Modified
		}
	}
	return last, nil
}
