package catalog

import (
	"cmp"

	"github.com/floeberg/floeberg/fsm/state"
	"github.com/floeberg/floeberg/internal/ledger"
)

// purgeEvent records that a principal has started the purge of a table that was dropped earlier. The kind does not begin with "table",
// because the event changes no table of the catalog. So only History.Changes lists it, with the verb purgeVerb.
const purgeEvent, purgeVerb = "dropped.purge", "purge"

// recordPurge adds the purge of a dropped table to the history.
func (p *plan) recordPurge(o *object) error {
	p.Event(eventOf(purgeEvent, p.wh, o.path.Identifier(), o.record))
	if o.hasEnded() { // The last name may have left the history already.
		return p.keepLastName(o)
	}
	return nil
}

// purgeVisible reports whether the caller may see a purge. The table's last name and labels decide, as they do for a dropped table.
func (c *Change) purgeVisible(v *state.View, caller viewer) (bool, error) {
	last, known, err := v.LastName(c.event.Id)
	if err != nil {
		return false, ledger.Unreadable(err)
	}
	if !known {
		return false, nil
	}
	name := LabelledName{c.Path, cmp.Or(last.Labels, &state.Labels{})}
	c.Visibility, err = caller.sees(ObjectVersion{
		Kind: TableObject, Warehouse: c.event.Warehouse, Names: []LabelledName{name}, Dropped: true, DroppedBy: last.DroppedBy,
	})
	return err == nil && c.Visibility != Invisible, err
}
