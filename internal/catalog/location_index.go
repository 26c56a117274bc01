package catalog

import (
	"bytes"
	"errors"
	"strings"

	"github.com/floeberg/floeberg/fsm/command"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/base/usertext"
	"github.com/floeberg/floeberg/internal/ledger"
	"github.com/floeberg/floeberg/internal/storage"
)

// neighbour is an entry of the index of locations that overlaps a folder and belongs to another
// table or view.
type neighbour struct {
	*state.LocationOwner
	folder string
	// isLocation is true for a current location, and false for another folder of a table.
	isLocation bool
}

func (n neighbour) identifier() Identifier { return Identifier{Namespace: n.Namespace, Name: n.Name} }

// indexed returns the name of a canonical folder in the index. Some stores read a doubled slash as
// one, so the index does.
func indexed(folder string) string {
	start := strings.Index(folder, "://") + len("://")
	for strings.Contains(folder[start:], "//") {
		folder = folder[:start] + strings.ReplaceAll(folder[start:], "//", "/")
	}
	return folder
}

// eachNeighbour calls visit for each entry above, at and below a canonical folder, except those of
// the table or view own, until visit returns an error. The plan applies only if no such entry is
// added meanwhile. The cost grows with the folder's depth and its neighbours, not with the number
// of tables.
func (p *plan) eachNeighbour(folder string, own []byte, visit func(neighbour) error) error {
	folder = indexed(folder)
	root, _ := rootOf(p.wh, folder)
	for _, above := range storage.Ancestors(root, folder) {
		err := p.eachOwner(state.LocationsAt(above), own, func(n neighbour) error {
			if n.Common {
				return nil
			}
			return visit(n)
		})
		if err != nil {
			return err
		}
	}
	return p.eachOwner(state.LocationsBelow(folder), own, visit)
}

// eachOwner is eachNeighbour for one range of the index.
func (p *plan) eachOwner(r state.KeyRange, own []byte, visit func(neighbour) error) error {
	var failed error
	gap, taken := r.Start, ""
	requireEmptyUpTo := func(end []byte) {
		if !bytes.Equal(gap, end) {
			p.Require(command.RangeEmpty(gap, end))
		}
	}
	err := p.View.Scan(r, func(key []byte, value state.Value) bool {
		key = bytes.Clone(key)
		folder, tableID := state.LocationIn(key)
		n := neighbour{LocationOwner: &state.LocationOwner{}, folder: folder, isLocation: tableID == nil}
		if err := state.Decode(value, n.LocationOwner); err != nil {
			failed = ledger.Unreadable(err)
			return false
		}
		// Thousands of tables may share a folder. One more of them changes no decision.
		if folder != taken {
			requireEmptyUpTo(key)
			p.Require(command.KeyUnchanged(key, value.Revision))
		}
		gap = append(bytes.Clone(key), 0)
		if !bytes.Equal(n.Id, own) && !p.leaving[string(n.Id)] {
			taken, failed = folder, visit(n)
		}
		return failed == nil
	})
	if err != nil {
		return ledger.Unreadable(err)
	}
	if failed == nil {
		requireEmptyUpTo(r.End)
	}
	return failed
}

// errEnough ends a search for neighbours early.
var errEnough = errors.New("no more neighbours are needed")

// firstNeighbour returns one neighbour of a folder, or nil if there is none.
func (p *plan) firstNeighbour(folder string, own []byte) (first *neighbour, err error) {
	err = p.eachNeighbour(folder, own, func(n neighbour) error {
		first = &n
		return errEnough
	})
	if first != nil {
		return first, nil
	}
	return nil, err
}

// trial returns a plan that is never proposed, to check locations in a state.
func (c *Catalog) trial(v *state.View, wh *WarehouseInfo) *plan {
	p := c.newPlan(&ledger.Plan{View: v}, wh)
	p.isTrial = true
	return p
}

// occupied is the refusal of a location that has a neighbour. It does not name that one, which may
// be hidden from the caller.
func occupied(location string, n neighbour) error {
	if n.isLocation {
		return ledger.Refuse(ledger.KindAlreadyExists, "Invalid location %q: another table or view lives at it, below it or around it", usertext.Excerpt(location))
	}
	return ledger.Refuse(ledger.KindAlreadyExists,
		"Invalid location %q: another table has files at it, below it or around it; choose another one, or let that table release its folder (floeberg table folders)", usertext.Excerpt(location))
}

// claim assigns a canonical location to the entry id. It may have no neighbours, now or when the
// plan applies, except for the entry old, which id is or replaces.
func (p *plan) claim(canonical string, id, old []byte) error {
	if _, err := p.claimInPlan(canonical, id, true); err != nil {
		return err
	}
	if err := p.eachNeighbour(canonical, old, func(n neighbour) error { return occupied(canonical, n) }); err != nil {
		return err
	}
	return p.Put(state.LocationKey(canonical), &state.LocationOwner{Id: id})
}

// claimInPlan records a folder that the plan assigns, because the state does not have it yet. It
// refuses an overlap with another entry of the plan, unless neither is a current location.
func (p *plan) claimInPlan(folder string, id []byte, isLocation bool) (shared bool, err error) {
	folder = indexed(folder)
	for _, other := range p.claimed {
		switch {
		case bytes.Equal(other.Id, id) || !contains(folder, other.folder) && !contains(other.folder, folder):
		case isLocation || other.isLocation:
			return false, ledger.Refuse(ledger.KindInvalid, "Invalid location %q: another table of the same request lives at it, below it or around it", usertext.Excerpt(folder))
		default:
			shared = true
		}
	}
	p.claimed = append(p.claimed, neighbour{LocationOwner: &state.LocationOwner{Id: id}, folder: folder, isLocation: isLocation})
	return shared, nil
}

// contains is storage.Within for locations that are known to be canonical.
func contains(folder, location string) bool {
	rest, ok := strings.CutPrefix(location, folder)
	return ok && (rest == "" || rest[0] == '/')
}

// requireUnclaimed refuses a canonical file in a folder of another entry than own, whatever the file
// says of itself. It accepts the folder of a table that the caller may write, but no current location.
func (p *plan) requireUnclaimed(file string, own []byte, mayWrite MayWrite) error {
	return p.eachNeighbour(file, own, func(n neighbour) error {
		if n.isLocation || !mayWrite.allows(n) {
			return occupied(file, n)
		}
		return nil
	})
}

// releaseLocation removes an entry's location from the index.
func releaseLocation(canonical string) *command.Write {
	return command.DeleteKey(state.LocationKey(canonical))
}

// move changes an entry's location and returns its canonical form.
func (p *plan) move(rec record, location string) (string, error) {
	canonical, err := confine(p.wh, location)
	if err != nil {
		return "", err
	}
	if canonical == rec.GetLocation() {
		return canonical, nil
	}
	p.Write(releaseLocation(rec.GetLocation()))
	return canonical, p.claim(canonical, rec.GetId(), rec.GetId())
}
