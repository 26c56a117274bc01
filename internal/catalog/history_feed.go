package catalog

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// A page of the feed ends after scanning maxFeedScan timeline entries, or after maxFeedBytes bytes of updates, even if the page has
// few changes.
const maxFeedScan, maxFeedBytes = 20_000, 4 << 20

// Position is a place in the feed: after a revision, or within it.
type Position struct {
	Revision uint64 `json:"r"`
	// Transaction is the id of the revision's timeline entry, or 0 if it is unknown.
	Transaction uint64 `json:"t,omitempty"`
	// Next is the number of the next change to return within Revision. It is 0 if the position is after the revision's last change.
	Next int `json:"n,omitempty"`
}

// FeedQuery asks for the changes of a warehouse.
type FeedQuery struct {
	// After is the position at which the page begins. If After is nil, the page begins at the time Since. If Since is zero too, the
	// page begins at the oldest change.
	After *Position
	Since time.Time
	Size  int
	// Names selects the changes at or below these paths, unless it is empty.
	Names []Path
	// Wants filters changes before they are authorized and described. UUIDs, if not empty, limits the feed to these tables and views.
	Wants       func(*Change) bool
	UUIDs       []string
	Permissions Permissions
}

// FeedPage has changes in the order of the log.
type FeedPage struct {
	Changes []*Change
	// InRevision maps each revision to the number of its selected changes, including those on other pages.
	InRevision map[uint64]int
	Next       Position
	// AtEnd is true if no further change is known.
	AtEnd bool
	Index uint64

	bytes int
}

// Feed returns one page of the changes of a warehouse.
func (h *History) Feed(ctx context.Context, read ledger.Read, warehouse string, q FeedQuery) (*FeedPage, error) {
	var known uint64
	if q.After != nil {
		known = q.After.Revision
	}
	v, err := h.ledger.ViewWith(ctx, read, known)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	wh, err := h.warehouse(v, warehouse)
	if err != nil {
		return nil, err
	}
	page := &FeedPage{InRevision: map[uint64]int{}, AtEnd: true, Index: v.Index}
	if page.Next, err = q.start(v, wh.Name); err != nil {
		return nil, err
	}
	start, scanned, caller := page.Next, 0, newViewer(q.Permissions, wh.Name)
	after := start.Revision
	if start.Next != 0 {
		after--
	}
	keys, err := caller.keysBelow(wh.Name, q.Names...)
	if err != nil {
		return nil, err
	}
	revisions, err := h.index.since(ctx, v, after, keys...)
	if err != nil {
		return nil, err
	}
	err = eachRevision(ctx, v, wh.Name, revisions, func(e *state.TimelineEntry, changes []*Change) (bool, error) {
		changes, err := q.selected(v, changes, caller)
		if err != nil {
			return false, err
		}
		count := len(changes)
		if e.Revision == start.Revision {
			changes = slices.DeleteFunc(changes, func(c *Change) bool { return c.Number < start.Next })
		}
		// A revision is split only if it does not fit on a page of its own.
		if scanned++; scanned > maxFeedScan || len(page.Changes) > 0 && (len(page.Changes)+len(changes) > q.Size || page.bytes > maxFeedBytes) {
			page.AtEnd = false
			return false, h.advance(ctx, v, &page.Next, after, e.Revision-1)
		}
		if count > 0 {
			page.InRevision[e.Revision] = count
		}
		page.Next = Position{Revision: e.Revision, Transaction: e.ID}
		err = page.add(v, changes, q.Size)
		return page.AtEnd, err
	})
	if err != nil || !page.AtEnd {
		return page, err
	}
	return page, h.advance(ctx, v, &page.Next, after, v.Revision)
}

// advance moves p to the newest timeline entry in the range (after, end]. Without this, a consumer that gets no changes would keep its
// old position, which would eventually be trimmed from history.
func (h *History) advance(ctx context.Context, v *state.View, p *Position, after, end uint64) error {
	lists, err := h.index.lists(ctx, v, after, end, everyRevision)
	if len(lists) == 0 {
		return err
	}
	revision := lists[0][len(lists[0])-1]
	newest, err := v.EntryAfter(revision - 1)
	if err != nil {
		return ledger.Unreadable(err)
	}
	if newest != nil && newest.Revision == revision { // Another warehouse may have lost the entry.
		*p = Position{Revision: newest.Revision, Transaction: newest.ID}
	}
	return nil
}

// add adds the changes of one revision until the page is full.
func (p *FeedPage) add(v *state.View, changes []*Change, size int) error {
	for i, change := range changes {
		if i > 0 && (len(p.Changes) == size || p.bytes > 2*maxFeedBytes) {
			p.Next.Next, p.AtEnd = change.Number, false
			break
		}
		if err := change.describe(v); err != nil {
			return err
		}
		for _, update := range change.Updates {
			p.bytes += len(update)
		}
		p.Changes = append(p.Changes, change)
	}
	return nil
}

func (q *FeedQuery) selected(v *state.View, changes []*Change, caller viewer) ([]*Change, error) {
	changes = slices.DeleteFunc(changes, func(c *Change) bool {
		named := len(q.Names) == 0 || slices.ContainsFunc(q.Names, c.touches)
		return !named || c.Verb == purgeVerb || !q.Wants(c)
	})
	changes, err := visibleChanges(v, changes, caller)
	if len(q.UUIDs) > 0 {
		changes = slices.DeleteFunc(changes, func(c *Change) bool { return !slices.Contains(q.UUIDs, c.UUID) })
	}
	return changes, err
}

// start returns the position at which a page begins. It returns a refusal if history lacks changes that came after that position.
func (q *FeedQuery) start(v *state.View, warehouse string) (Position, error) {
	if err := ledger.RequireHistory(v); err != nil {
		return Position{}, err
	}
	created, err := createdAt(v, warehouse)
	if err != nil {
		return Position{}, err
	}
	if v, err = ledger.InWarehouse(v, warehouse); err != nil {
		return Position{}, err
	}
	if q.After != nil {
		if q.After.Revision < created {
			return Position{}, ledger.Refuse(ledger.KindGone, "The position is before warehouse %s was created; start without a token", warehouse)
		}
		return *q.After, q.After.check(v)
	}
	revision := v.History.Oldest
	if !q.Since.IsZero() {
		before := q.Since.UnixMilli() - 1
		// A time before the start of history is acceptable if the warehouse did not exist or was empty at that start. No change of the
		// warehouse is missing then.
		empty, err := v.At(revision).Empty(state.NamespacesOf(warehouse))
		if err != nil {
			return Position{}, ledger.Unreadable(err)
		}
		if before < int64(v.History.OldestMs) && created <= revision && (v.History.OldestID != 0 || !empty) {
			return Position{}, ledger.Forgotten(v)
		}
		if revision, err = v.RevisionAt(uint64(max(before, 0))); err != nil {
			return Position{}, ledger.Unreadable(err)
		}
	}
	return Position{Revision: max(revision, created)}, nil
}

func (p Position) check(v *state.View) error {
	if p.Revision < v.History.Oldest || p.Revision == v.History.Oldest && p.Next != 0 {
		return ledger.Refuse(ledger.KindGone, "Changes after the position were deleted from the history, whose oldest point in time is %s (r%d); list the tables again, and follow from there",
			state.Time(v.History.OldestMs).Format(time.RFC3339Nano), v.History.Oldest)
	}
	if err := ledger.CheckRevision(v, p.Revision); err != nil || p.Transaction == 0 {
		return err
	}
	found := v.History.OldestID
	if p.Revision > v.History.Oldest {
		e, err := v.EntryAfter(p.Revision - 1)
		completeAfter, errComplete := v.CompleteAfter()
		switch found = 0; {
		case err != nil || errComplete != nil:
			return ledger.Unreadable(errors.Join(err, errComplete))
		case e != nil && e.Revision == p.Revision:
			found = e.ID
		case p.Revision <= completeAfter: // The entry was of another warehouse, which has lost it.
			return nil
		}
	}
	if found != p.Transaction {
		return ledger.Refuse(ledger.KindGone, "The position is of another cluster, or of changes that a restore has removed; list the tables again, and follow from there")
	}
	return nil
}

// AwaitChange waits until this node has applied a log entry that is newer than the given index. It returns an error if the wait fails.
func (h *History) AwaitChange(ctx context.Context, index uint64) error {
	return h.ledger.WaitApplied(ctx, index+1)
}
