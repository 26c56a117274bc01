package grant

import (
	"context"
	"fmt"
	"slices"

	"github.com/floeberg/floeberg/authz"
	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// Rename describes the renaming of a table or view within its warehouse.
type Rename struct {
	From, To authz.Resource
	// ShowsFrom and ShowsTo are true if the caller may see the grants on From and on To, respectively.
	ShowsFrom, ShowsTo bool
}

// RenameWarnings returns warnings about the holders that lose or gain access through a rename. It names only holders that the caller may see.
func (g *Grants) RenameWarnings(ctx context.Context, read ledger.Read, q Rename) ([]string, error) {
	v, err := g.Ledger.View(ctx, read)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	before, err := g.accessTo(v, q.From)
	if err != nil {
		return nil, err
	}
	after, err := g.accessTo(v, q.To)
	if err != nil {
		return nil, err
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

// grantee is a holder, or the members of a group in one tenant.
type grantee struct {
	Holder
	tenant string
}

// access maps each grantee to the highest level that its grants give on one table or view name.
type access map[grantee]authz.Level

func (g *Grants) accessTo(v *state.View, on authz.Resource) (access, error) {
	a := access{}
	byHolder, err := Over(v, on, func(_, _ string) bool { return true })
	for _, grants := range byHolder {
		for _, one := range grants {
			if to := (grantee{g.Named(v, one.Holder), one.Tenant}); one.Level.Rank() > a[to].Rank() {
				a[to] = one.Level
			}
		}
	}
	return a, err
}

// beyond compares the receiver with the parameter "other", and describes the grantees that have a higher level in the receiver. If named is
// true, the text lists these grantees. Otherwise it gives only their number. The text is "" if there are no such grantees.
func (a access) beyond(other access, named bool) string {
	var texts []string
	for to, level := range a {
		switch {
		case level.Rank() <= max(other[to].Rank(), other[grantee{Holder: to.Holder}].Rank()):
		case to.tenant != "":
			texts = append(texts, fmt.Sprintf("%s in tenant %s (%s)", to.Holder, to.tenant, level))
		default:
			texts = append(texts, fmt.Sprintf("%s (%s)", to.Holder, level))
		}
	}
	if !named && len(texts) > 0 {
		return fmt.Sprintf("%d of the groups, keys and users; an owner sees them with floeberg grants", len(texts))
	}
	slices.Sort(texts)
	return SomeOf(texts)
}
