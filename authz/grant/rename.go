package grant

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Rename is the move of a table or view to another name of its warehouse.
type Rename struct {
	From, To authz.Resource
	// ShowsFrom and ShowsTo are true if the caller may see the grants of that name.
	ShowsFrom, ShowsTo bool
}

// RenameWarnings says who loses and who gains access by a rename. It names only holders that the caller may see.
func (g *Grants) RenameWarnings(ctx context.Context, read ledger.Read, q Rename) ([]string, error) {
	v, err := g.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	before, after := access{}, access{}
	for e, err := range state.All[state.Grants](v, state.GrantsOf(q.From.Warehouse)) {
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		n, err := state.ParseGrantKey(e.Key)
		if err != nil {
			return nil, ledger.Unreadable(err)
		}
		before.add(n, e.Record, q.From)
		after.add(n, e.Record, q.To)
	}
	var warnings []string
	if lost := before.beyond(after, q.ShowsFrom); lost != "" {
		warnings = append(warnings, "grants stay with the old name, so this access ends: "+lost)
	}
	if gained := after.beyond(before, q.ShowsTo); gained != "" {
		warnings = append(warnings, "the new name has other grants, so this access begins: "+gained)
	}
	return warnings, nil
}

// access has the highest level of each holder on a name.
type access map[Holder]authz.Level

func (a access) add(n state.GrantName, rec *state.Grants, on authz.Resource) {
	if !authz.GrantedOn(n).Covers(on) {
		return
	}
	h := holderOf(n, rec)
	for _, one := range rec.GetGrants() {
		if level := authz.Level(one.GetLevel()); level.Rank() > a[h].Rank() {
			a[h] = level
		}
	}
}

// beyond names or counts the holders that have a higher level than in another access. It returns "" if there are none.
func (a access) beyond(other access, named bool) string {
	var texts []string
	for h := range maps.Keys(a) {
		if a[h].Rank() > other[h].Rank() {
			texts = append(texts, fmt.Sprintf("%s (%s)", h, a[h]))
		}
	}
	if !named && len(texts) > 0 {
		return fmt.Sprintf("%d of the groups, keys and users; an owner sees them with floeberg grants", len(texts))
	}
	slices.Sort(texts)
	return someOf(texts)
}
